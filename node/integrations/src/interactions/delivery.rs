//! Delivery of an interaction to its bot, and the wait for the acknowledgement.
//!
//! Owns: the choice between the handler, the bot's webhook and its connection; the limits on time and concurrency.
//! Must not know: whether the user may interact, or what the bot does with its token.
//! Invariants: an interaction is sent once, to one recipient, and is never retried. If this node dies, the user's request fails and
//! the token stays valid.

use super::model::{Interaction, Outcome, Source};
use super::{Interactions, bot_unavailable, members};
use crate::webhooks::is_authorized;
use bytes::Bytes;
use messenger_admission::budgets::Claimant;
use messenger_base::api::interactions::{InteractionFrame, InteractionView};
use messenger_base::api::time::Rfc3339;
use messenger_base::metric_names::{INTERACTION_SECONDS, INTERACTIONS};
use messenger_base::rpc::endpoints::Inbox;
use messenger_outbound::webhooks::{SignedRequest, Verdict};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ConnectionId, UserId};
use messenger_proto::webhook::{EventType, Webhook, WebhooksQuery};
use messenger_router::impact::Impact;
use serde::Serialize;
use std::sync::Weak;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long a bot has to acknowledge an interaction.
pub(super) const ACKNOWLEDGE_WITHIN: Duration = Duration::from_secs(3);

impl Interactions {
    pub(super) async fn deliver(
        &self,
        id: ConnectionId,
        interaction: &Interaction,
        deadline: Instant,
    ) -> Result<Outcome, Refusal> {
        self.wait_for_bot(deadline, |deadline| self.route(id, interaction, deadline)).await
    }

    /// Runs `send` within the limits on time and concurrency, and records its outcome.
    pub(super) async fn wait_for_bot<T, F: Future<Output = Result<T, Refusal>>>(
        &self,
        deadline: Instant,
        send: impl FnOnce(Instant) -> F,
    ) -> Result<T, Refusal> {
        let _claim = self.0.waiting.take(Claimant::current(), 1).inspect_err(|_| {
            metrics::counter!(INTERACTIONS, "outcome" => "overloaded").increment(1);
        })?;
        let started = Instant::now();
        let deadline = deadline.min(started + ACKNOWLEDGE_WITHIN);
        let result = timeout_at(deadline, send(deadline)).await;
        let result = result.unwrap_or_else(|_| Err(bot_unavailable()));
        let outcome = if result.is_ok() { "acknowledged" } else { "unacknowledged" };
        metrics::counter!(INTERACTIONS, "outcome" => outcome).increment(1);
        metrics::histogram!(INTERACTION_SECONDS).record(started.elapsed());
        result
    }

    async fn route(&self, id: ConnectionId, interaction: &Interaction, deadline: Instant) -> Result<Outcome, Refusal> {
        if let Some(handler) = self.0.handler.get().and_then(Weak::upgrade)
            && let Some(result) = handler.deliver(interaction, deadline).await
        {
            return result;
        }
        let bot = &interaction.bot;
        let mut inbox = self.connections().open(bot.clone(), id);
        if let Some(webhook) = self.webhook_of(bot, deadline).await? {
            let body = payload(&webhook, interaction)?;
            Impact::Change.record();
            // The request continues in its own task, because closing it after an early acknowledgement could cancel the bot's handler.
            let posted = messenger_erased::spawn(self.clone().post(webhook, interaction.id.clone(), body));
            return tokio::select! {
                biased;
                outcome = acknowledgement(&mut inbox) => outcome,
                posted = posted => posted.unwrap_or(false).then_some(Outcome::Accepted).ok_or_else(bot_unavailable),
            };
        }
        let frame = members(&InteractionFrame { interaction: interaction.view() })?;
        let author = match &interaction.source {
            Source::Message(message) => Some(&message.device),
            Source::Private(_) | Source::Form(_) => None,
        };
        if !self.connections().push_to_one((bot, author), frame, deadline).await? {
            return Err(bot_unavailable());
        }
        acknowledgement(&mut inbox).await
    }

    /// The bot's newest enabled webhook for interactions. Its credential is checked now, without waiting for the periodic check.
    async fn webhook_of(&self, bot: &UserId, deadline: Instant) -> Result<Option<Webhook>, Refusal> {
        if !self.0.sender.config().enabled {
            return Ok(None);
        }
        let mut webhooks = self.0.router.ask(WebhooksQuery {}, deadline).await?.webhooks;
        webhooks.retain(|webhook| {
            is_owned_by(webhook, bot)
                && webhook.events.contains(&EventType::InteractionCreated)
                && webhook.url.is_some()
                && webhook.disabled.is_none()
        });
        webhooks.sort_by_key(|webhook| std::cmp::Reverse(webhook.created_at));
        for webhook in webhooks {
            if is_authorized(&self.0.router, &webhook, self.now()).await? {
                return Ok(Some(webhook));
            }
        }
        Ok(None)
    }

    /// Returns whether the webhook responded with 2xx.
    async fn post(self, webhook: Webhook, id: String, body: String) -> bool {
        let now = self.now();
        let previous = webhook.previous_secret.iter().filter(|previous| now < previous.until);
        let secrets: Vec<&[u8]> = std::iter::once(&*webhook.secret).chain(previous.map(|old| &*old.secret)).collect();
        let request = SignedRequest {
            url: webhook.url.as_deref().unwrap_or_default(),
            id: &id,
            body,
            secrets: &secrets,
            now,
            timeout: Some(ACKNOWLEDGE_WITHIN),
        };
        let exchange = self.0.sender.post(request).await;
        let is_delivered = exchange.verdict() == Verdict::Delivered;
        if !is_delivered {
            tracing::debug!(webhook = %webhook.id, error = %exchange.summary(), "failed to deliver an interaction");
        }
        is_delivered
    }
}

/// Whether a webhook is the bot's. A backend's webhook for all tenants belongs to that backend in every tenant.
fn is_owned_by(webhook: &Webhook, bot: &UserId) -> bool {
    let serves_backend = webhook.all_tenants && bot.is_backend();
    webhook.owner.as_ref().is_some_and(|owner| owner == bot || (serves_backend && owner.local() == bot.local()))
}

/// The envelope of other webhook events, without `sequence`, because an interaction has no position in a log.
#[derive(Serialize)]
struct Envelope<'a> {
    id: &'a str,
    r#type: &'static str,
    created_at: Rfc3339,
    timestamp: Rfc3339,
    api_version: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant: Option<&'a str>,
    data: InteractionView<'a>,
}

fn payload(webhook: &Webhook, interaction: &Interaction) -> Result<String, Refusal> {
    let envelope = Envelope {
        id: &interaction.id,
        r#type: EventType::InteractionCreated.as_str(),
        created_at: Rfc3339(interaction.created_at),
        timestamp: Rfc3339(interaction.created_at),
        api_version: webhook.version.as_str(),
        tenant: interaction.user.tenant_name(),
        data: interaction.view(),
    };
    serde_json::to_string(&envelope).map_err(|error| Refusal::new(ErrorCode::Internal, error.to_string()))
}

/// Waits for the outcome that the node of the bot's response forwards.
async fn acknowledgement(inbox: &mut Inbox) -> Result<Outcome, Refusal> {
    let request = inbox.next().await;
    let outcome = serde_json::from_slice(&request.body).map_err(|_| bot_unavailable())?;
    let _ = request.reply.send(Bytes::new());
    Ok(outcome)
}
