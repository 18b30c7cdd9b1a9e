//! JSON responses of the webhook routes, which the operator API shares.
//!
//! Owns: the shapes and their schemas.
//! Must not know: who may see them.
//! Invariants: only [`WebhookView::with_secret`] includes a secret, and it is never the previous one.

use crate::parse::cursor::NextCursor;
use messenger_base::api::time::Rfc3339;
use messenger_integrations::webhooks::management::{ListenerRequest, LoggedDelivery, QueueStatus, WebhookManager};
use messenger_outbound::webhooks::signing::secret_text;
use messenger_proto::delivery::{Attempt, DeadReason, DeliveryId};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, TenantId, UserId};
use messenger_proto::webhook::{EventType, PayloadVersion, Webhook, WebhookId};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

/// An endpoint that receives events.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Webhook")]
pub struct WebhookView {
    id: String,
    /// Null for a listener.
    url: Option<String>,
    description: Option<String>,
    /// The event types that the webhook subscribes to.
    events: Vec<&'static str>,
    api_version: &'static str,
    /// A second version in which every event is also delivered.
    next_api_version: Option<&'static str>,
    /// `thin` or `fat`.
    payload: &'static str,
    /// Whether the webhook receives all threads and users, or only the threads that its owner is in.
    all_threads: bool,
    /// Present and true if the webhook receives the events of every tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    all_tenants: Option<bool>,
    /// The tenant whose events the webhook receives. Absent outside tenants.
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant: Option<TenantId>,
    /// Null if an operator created the webhook.
    owner_id: Option<UserId>,
    enabled: bool,
    /// `requested`, `failing`, `unauthorized`, or `gone` if the endpoint returned 410.
    disabled_reason: Option<&'static str>,
    /// Since when nearly all deliveries have failed. The webhook is disabled a day later.
    failing_since: Option<Rfc3339>,
    created_at: Rfc3339,
    /// When a listener ends unless it is renewed.
    expires_at: Option<Rfc3339>,
    /// Until when requests are also signed with the previous secret.
    previous_secret_expires_at: Option<Rfc3339>,
    /// The signing secret. Present only when the webhook is created or its secret is rotated.
    #[serde(skip_serializing_if = "Option::is_none")]
    secret: Option<String>,
    /// Present when the webhook is retrieved or listed, and when a replay is started.
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<StatusView>,
}

impl WebhookView {
    /// The settings alone.
    #[must_use]
    pub fn of(webhook: Webhook, now: Millis) -> Self {
        let tenant = webhook.tenant();
        let previous_until = webhook.previous_secret.map(|previous| previous.until);
        Self {
            id: webhook.id.to_string(),
            url: webhook.url,
            description: webhook.description,
            events: webhook.events.into_iter().map(EventType::as_str).collect(),
            api_version: webhook.version.as_str(),
            next_api_version: webhook.next_version.map(PayloadVersion::as_str),
            payload: if webhook.fat { "fat" } else { "thin" },
            all_threads: webhook.all_threads,
            all_tenants: webhook.all_tenants.then_some(true),
            tenant,
            owner_id: webhook.owner,
            enabled: webhook.disabled.is_none(),
            disabled_reason: webhook.disabled.map(|disabled| disabled.reason.as_str()),
            failing_since: webhook.notices.failing_since.map(Rfc3339),
            created_at: Rfc3339(webhook.created_at),
            expires_at: webhook.expires_at.map(Rfc3339),
            previous_secret_expires_at: previous_until.filter(|until| *until > now).map(Rfc3339),
            secret: None,
            status: None,
        }
    }

    /// The settings and the secret.
    #[must_use]
    pub fn with_secret(webhook: Webhook, now: Millis) -> Self {
        Self { secret: Some(secret_text(&webhook.secret)), ..Self::of(webhook, now) }
    }

    /// The settings and the state of the queues.
    pub async fn with_status(manager: &WebhookManager<'_>, webhook: Webhook) -> Self {
        let status = manager.statuses(&[webhook.id]).await.first().map(StatusView::of);
        Self { status, ..Self::of(webhook, manager.now) }
    }
}

/// The state of a webhook's queues.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "WebhookQueueStatus")]
struct StatusView {
    /// The number of deliveries that are pending or retrying.
    backlog: u64,
    /// When the oldest of them was queued.
    oldest_queued_at: Option<Rfc3339>,
    dead_letters: u64,
    /// The number of events that occurred while the webhook was disabled, and can still be replayed.
    missed: u64,
    /// When the oldest of them occurred. Each is kept for 30 days.
    oldest_missed_at: Option<Rfc3339>,
    /// Whether a replay has events left to queue.
    is_replaying: bool,
    /// The number of events and dead letters that were dropped because a queue was full, and of missed events that
    /// expired. They cannot be replayed.
    dropped: u64,
    /// When a full queue last dropped one.
    last_dropped_at: Option<Rfc3339>,
    last_success_at: Option<Rfc3339>,
    /// The number of attempts in about the last hour.
    recent_attempts: u64,
    /// How many of those attempts failed.
    recent_failures: u64,
    /// False if part of the cluster did not respond, in which case the numbers may be too low.
    is_complete: bool,
}

impl StatusView {
    fn of(status: &QueueStatus) -> Self {
        Self {
            backlog: status.backlog,
            oldest_queued_at: status.oldest.map(Rfc3339),
            dead_letters: status.dead,
            missed: status.recovery.missed.into(),
            oldest_missed_at: status.recovery.oldest_missed.map(Rfc3339),
            is_replaying: status.recovery.is_replaying,
            dropped: status.dropped,
            last_dropped_at: status.last_dropped_at.map(Rfc3339),
            last_success_at: status.last_success_at.map(Rfc3339),
            recent_attempts: status.recent_attempts,
            recent_failures: status.recent_failures,
            is_complete: status.is_complete,
        }
    }
}

/// The webhooks that you manage, oldest first.
#[derive(Serialize, JsonSchema)]
pub struct WebhookList {
    webhooks: Vec<WebhookView>,
}

impl WebhookList {
    /// Reads the caller's webhooks and the state of their queues.
    ///
    /// # Errors
    /// The registry's refusal.
    pub async fn read(manager: &WebhookManager<'_>) -> Result<Self, Refusal> {
        let webhooks = manager.list().await?;
        let ids: Vec<_> = webhooks.iter().map(|webhook| webhook.id).collect();
        let statuses = manager.statuses(&ids).await;
        let view = |(webhook, status)| WebhookView {
            status: Some(StatusView::of(status)),
            ..WebhookView::of(webhook, manager.now)
        };
        Ok(Self { webhooks: webhooks.into_iter().zip(&statuses).map(view).collect() })
    }
}

/// One event for one webhook.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "WebhookDelivery")]
pub struct DeliveryView {
    id: String,
    /// The `id` in the request body.
    event_id: String,
    /// The event type.
    #[serde(rename = "type")]
    kind: &'static str,
    api_version: &'static str,
    /// `pending`, `retrying`, `delivered`, `dead`, or `missed` if the event occurred while the webhook was disabled.
    state: &'static str,
    /// `rejected`, `exhausted` or `expired`.
    dead_reason: Option<&'static str>,
    /// When the delivery was queued.
    created_at: Rfc3339,
    next_attempt_at: Option<Rfc3339>,
    /// Oldest first.
    attempts: Vec<AttemptView>,
    request: RequestView,
    /// The response to the last attempt, if it had one.
    response: Option<ResponseView>,
}

/// One request to the endpoint.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "WebhookAttempt")]
struct AttemptView {
    at: Rfc3339,
    duration_ms: u32,
    /// The HTTP status, if there was a response.
    status: Option<u32>,
    /// Why there was no response.
    error: Option<String>,
}

/// The request as it would be sent now. It reflects later edits and deletions.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "WebhookLoggedRequest")]
struct RequestView {
    /// The headers, except the timestamp and the signatures.
    headers: BTreeMap<&'static str, String>,
    body: String,
}

/// A response of the endpoint.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "WebhookLoggedResponse")]
struct ResponseView {
    status: u32,
    /// The first 1,024 bytes. Null if the body was empty, or was removed together with the message of the event.
    body: Option<String>,
}

impl From<LoggedDelivery> for DeliveryView {
    fn from(LoggedDelivery { delivery, headers, body }: LoggedDelivery) -> Self {
        let status = delivery.attempts.last().and_then(|attempt| attempt.status);
        let attempt =
            |Attempt { at, duration_ms, status, error }| AttemptView { at: Rfc3339(at), duration_ms, status, error };
        Self {
            id: delivery.id.to_string(),
            event_id: delivery.event.id.to_string(),
            kind: delivery.event.kind.as_str(),
            api_version: delivery.version.as_str(),
            state: delivery.status.as_str(),
            dead_reason: delivery.dead.map(DeadReason::as_str),
            created_at: Rfc3339(delivery.id.queued_at()),
            next_attempt_at: delivery.due.map(Rfc3339),
            attempts: delivery.attempts.into_iter().map(attempt).collect(),
            request: RequestView { headers: headers.into_iter().collect(), body },
            response: status.map(|status| ResponseView { status, body: delivery.response }),
        }
    }
}

/// A page of deliveries, newest first.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "WebhookDeliveryPage")]
pub struct DeliveryList {
    deliveries: Vec<DeliveryView>,
    next_cursor: NextCursor,
}

impl DeliveryList {
    /// A page, with the cursor of the next one.
    #[must_use]
    pub fn of(deliveries: Vec<LoggedDelivery>, next_cursor: Option<String>) -> Self {
        Self { deliveries: deliveries.into_iter().map(Into::into).collect(), next_cursor: NextCursor(next_cursor) }
    }
}

/// A delivery that was queued.
#[derive(Serialize, JsonSchema)]
pub struct QueuedDelivery {
    /// The id of the new delivery. In rare cases, such as a change of leader, it is null although the delivery was queued.
    delivery_id: Option<String>,
}

impl From<Option<DeliveryId>> for QueuedDelivery {
    fn from(id: Option<DeliveryId>) -> Self {
        Self { delivery_id: id.map(|id| id.to_string()) }
    }
}

/// The outcome for each dead letter, in the order of the request.
#[derive(Serialize, JsonSchema)]
pub struct ReplayResults {
    results: Vec<ReplayResult>,
}

/// The outcome for one dead letter.
#[derive(Serialize, JsonSchema)]
struct ReplayResult {
    /// The id of the dead letter.
    id: String,
    /// The id of the delivery that replaces it, if it is known.
    delivery_id: Option<String>,
    /// Null if the dead letter was queued again.
    error: Option<ErrorCode>,
}

impl ReplayResults {
    /// Replays these dead letters of a webhook.
    ///
    /// # Errors
    /// `not_found` for the webhook; the registry's refusal.
    pub async fn replay(
        manager: &WebhookManager<'_>,
        webhook: WebhookId,
        ids: Vec<DeliveryId>,
    ) -> Result<Self, Refusal> {
        let outcomes = manager.replay(webhook, ids.clone()).await?;
        let result = |(id, outcome): (DeliveryId, Result<Option<DeliveryId>, Refusal>)| ReplayResult {
            id: id.to_string(),
            error: outcome.as_ref().err().map(|refusal| refusal.code),
            delivery_id: outcome.ok().flatten().map(|id| id.to_string()),
        };
        Ok(Self { results: ids.into_iter().zip(outcomes).map(result).collect() })
    }
}

/// The requests that a listener has not reported yet, oldest first.
#[derive(Serialize, JsonSchema)]
pub struct ListenerRequests {
    requests: Vec<ListenerRequestView>,
}

/// A signed request. Forward it unchanged with the POST method.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ListenerRequest")]
struct ListenerRequestView {
    delivery_id: String,
    /// The event type.
    #[serde(rename = "type")]
    kind: &'static str,
    headers: BTreeMap<&'static str, String>,
    body: String,
}

impl From<Vec<ListenerRequest>> for ListenerRequests {
    fn from(requests: Vec<ListenerRequest>) -> Self {
        let view = |ListenerRequest { id, kind, headers, body }| ListenerRequestView {
            delivery_id: id.to_string(),
            kind: kind.as_str(),
            headers: headers.into_iter().collect(),
            body,
        };
        Self { requests: requests.into_iter().map(view).collect() }
    }
}
