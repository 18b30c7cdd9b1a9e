//! Use cases of webhooks: creating, reading, changing and deleting them.
//!
//! Owns: who may manage which webhook, and which settings are consistent.
//! Must not know: HTTP, JSON, or how an event is queued and sent.
//! Invariants: a webhook that the caller may not manage is reported as missing. Only admins, backends and operators have access
//! to a webhook that receives all threads, and only operators to one of another tenant. After a change, the registry is copied
//! to the shards before the call returns, unless a shard is slow; the registry's job then completes the copy.

mod deliveries;
mod listener;
mod selection;
mod status;

pub use deliveries::{DeliveryPage, LoggedDelivery, REPLAY_MAX};
pub use listener::{LISTENER_BATCH_MAX, ListenerRequest, ListenerResult};
pub use selection::EventSelector;
pub use status::QueueStatus;

use crate::webhooks::sync;
use messenger_base::auth::Identity;
use messenger_outbound::webhooks::{WebhookSender, signing};
use messenger_proto::accounts::{AccountQuery, ServerRole};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::model::TextChange;
use messenger_proto::request::{CommandHeader, Replied};
use messenger_proto::webhook::{
    ChangeWebhook, CreateWebhook, DeleteWebhook, DisabledReason, EventType, KeyChange, Notices, PayloadVersion,
    VersionChange, Webhook, WebhookId, WebhooksQuery,
};
use messenger_router::Router;
use messenger_service::access::credentials::CreatingSession;
use messenger_service::actor::Actor;
use messenger_service::actor::idempotency::{BodyHash, IdempotencyKey, Origin, PostPath};
use std::time::Duration;
use tokio::time::Instant;

/// How long a change waits for the shards to receive it.
const SYNC_WITHIN: Duration = Duration::from_secs(3);

/// The caller who manages webhooks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authority {
    /// `None` for an operator.
    user: Option<UserId>,
    /// The API key of the request.
    key: Option<DeviceId>,
    /// The user of that key, if the caller is a backend.
    key_owner: Option<UserId>,
    /// The session of a person.
    session: CreatingSession,
    is_admin: bool,
}

impl Authority {
    /// An operator with the `full` role.
    pub const OPERATOR: Self = Self {
        user: None,
        key: None,
        key_owner: None,
        session: CreatingSession { password_mark: None, issuer: None },
        is_admin: true,
    };

    /// The authority of a caller whose scopes have been checked. The role is read from the account and not from the token,
    /// so a role that was removed stops working immediately.
    ///
    /// # Errors
    /// [`ErrorCode::Forbidden`] for a person who is not an admin; a shard's refusal.
    pub async fn of(identity: &Identity, router: &Router, deadline: Instant) -> Result<Self, Refusal> {
        let account = router.ask(AccountQuery { user: identity.user.clone() }, deadline).await?.account;
        let is_admin =
            identity.user.is_plain() && account.as_ref().is_some_and(|account| account.role() == ServerRole::Admin);
        let key = identity.key_owner().map(|_| identity.device.clone());
        let key_owner = identity.key_owner().filter(|_| identity.user.is_backend()).cloned();
        if !is_admin && key.is_none() {
            let detail = "Managing webhooks requires the admin role, or an API key with the webhooks scope.";
            return Err(Refusal::new(ErrorCode::Forbidden, detail));
        }
        let session =
            CreatingSession::with_account(Actor::internal(identity, router, deadline), account.as_deref()).await?;
        Ok(Self { user: Some(identity.user.clone()), key, key_owner, session, is_admin })
    }

    fn manages(&self, webhook: &Webhook) -> bool {
        // A Slack app is changed through its manifest.
        if webhook.slack.is_some() {
            return false;
        }
        let Some(user) = &self.user else { return true };
        if !user.is_in(webhook.tenant().as_ref()) {
            return false;
        }
        if user.is_backend() {
            // Outside tenants, the other webhooks belong to the cluster's admins and bots.
            user.tenant_name().is_some() || webhook.key_owner.is_some()
        } else if self.is_admin {
            !webhook.all_tenants
        } else {
            self.owns(webhook) && !webhook.all_threads
        }
    }

    /// A key for one tenant and a key for all tenants can have the same backend id, so the key's user must match too.
    fn owns(&self, webhook: &Webhook) -> bool {
        webhook.owner == self.user && webhook.key_owner == self.key_owner
    }

    /// Returns whether a new webhook receives all threads, after checking that the caller may receive what it requests.
    fn check_reach(&self, new: &NewWebhook) -> Result<bool, Refusal> {
        let is_backend = self.key_owner.is_some();
        let is_in_tenant = self.user.as_ref().is_some_and(|user| user.tenant_name().is_some());
        if new.all_tenants && (is_in_tenant || !is_backend) {
            let detail = "all_tenants requires a backend key for all tenants, and no Messenger-Tenant header.";
            return Err(Refusal::new(ErrorCode::Forbidden, detail));
        }
        let sees_all = self.is_admin || is_backend;
        let all_threads = new.all_threads.unwrap_or(sees_all);
        if all_threads && !sees_all {
            return Err(Refusal::new(ErrorCode::Forbidden, "Only an admin's webhook can receive all threads."));
        }
        if !all_threads && self.user.is_none() {
            return Err(invalid("all_threads", "must be true, because an operator is not a member of any thread"));
        }
        if !all_threads && is_backend {
            return Err(invalid("all_threads", "must be true, because a backend is not a member of any thread"));
        }
        Ok(all_threads)
    }

    fn origin(&self, path: PostPath, key: Option<&IdempotencyKey>) -> Origin {
        self.user.as_ref().map_or_else(|| Origin::of_operator(path, key), |user| Origin::of(user, path, key))
    }
}

/// A webhook to create.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewWebhook {
    /// `None` for a listener.
    pub url: Option<String>,
    /// What it is for.
    pub description: Option<String>,
    /// The events that it subscribes to.
    pub events: Vec<EventSelector>,
    /// `None` for the current version.
    pub version: Option<PayloadVersion>,
    /// Whether payloads include the resource.
    pub fat: bool,
    /// `None` for everything that the caller may receive.
    pub all_threads: Option<bool>,
    /// Whether it receives the events of every tenant.
    pub all_tenants: bool,
}

impl NewWebhook {
    fn body_hash(&self) -> u64 {
        let mut hash = BodyHash::new("webhook");
        hash.optional(self.url.as_deref());
        hash.optional(self.description.as_deref());
        hash.list(self.events.iter().map(|selector| selector.name()));
        hash.optional(self.version.map(PayloadVersion::as_str));
        hash.integer(u64::from(self.fat));
        hash.integer(self.all_threads.map_or(2, u64::from));
        // Stored hashes from before this field must stay valid.
        if self.all_tenants {
            hash.integer(1);
        }
        hash.finish()
    }
}

/// The settings to change. A field that is `None` stays unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WebhookChanges {
    /// The endpoint.
    pub url: Option<String>,
    /// What the webhook is for.
    pub description: Option<TextChange>,
    /// The events that it subscribes to.
    pub events: Option<Vec<EventSelector>>,
    /// The payload version.
    pub version: Option<PayloadVersion>,
    /// The second payload version.
    pub next_version: Option<VersionChange>,
    /// Whether payloads include the resource.
    pub fat: Option<bool>,
    /// Whether it receives events.
    pub enabled: Option<bool>,
}

/// The webhook use cases of one request.
pub struct WebhookManager<'a> {
    /// The caller.
    pub authority: Authority,
    /// The shard router.
    pub router: &'a Router,
    /// Has the operator's settings.
    pub sender: &'a WebhookSender,
    /// When the request began.
    pub now: Millis,
    /// When the request must have ended.
    pub deadline: Instant,
}

impl WebhookManager<'_> {
    /// The webhooks that the caller manages, oldest first.
    ///
    /// # Errors
    /// The registry's refusal.
    pub async fn list(&self) -> Result<Vec<Webhook>, Refusal> {
        let mut webhooks = self.router.ask(WebhooksQuery {}, self.deadline).await?.webhooks;
        webhooks.retain(|webhook| self.authority.manages(webhook) && webhook.expires_at.is_none_or(|at| at > self.now));
        webhooks.sort_by_key(|webhook| webhook.created_at);
        Ok(webhooks)
    }

    /// One webhook.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`], also if the caller may not manage it; the registry's refusal.
    pub async fn get(&self, id: WebhookId) -> Result<Webhook, Refusal> {
        let found = self.list().await?.into_iter().find(|webhook| webhook.id == id);
        found.ok_or_else(|| Refusal::new(ErrorCode::NotFound, "The webhook does not exist."))
    }

    /// Creates a webhook. A retry with the same key returns that webhook as it is now.
    ///
    /// # Errors
    /// A refusal that names a field; [`ErrorCode::Forbidden`] for all threads, unless the caller is an admin or a backend,
    /// and for all tenants, unless it is a backend outside tenants;
    /// [`ErrorCode::Conflict`] at a limit; the registry's refusal.
    pub async fn create(&self, new: NewWebhook, key: Option<&IdempotencyKey>) -> Result<Replied<Webhook>, Refusal> {
        let Authority { user, key: api_key, key_owner, session, .. } = self.authority.clone();
        let all_threads = self.authority.check_reach(&new)?;
        self.check_url(new.url.as_deref())?;
        let (origin, body_hash) = (self.authority.origin(PostPath::Webhooks, key), new.body_hash());
        // A retry derives the same id, which is how it finds the webhook that the first attempt created.
        let id = WebhookId(u128::from_be_bytes(origin.id.0));
        let secret = signing::new_secret();
        let webhook = Webhook {
            id,
            owner: user,
            key: api_key,
            all_threads,
            expires_at: new.url.is_none().then(|| listener::lease_from(self.now)),
            url: new.url,
            description: new.description,
            events: self.expand(&new.events, all_threads)?,
            version: new.version.unwrap_or(PayloadVersion::First),
            next_version: None,
            fat: new.fat,
            secret: secret.clone(),
            previous_secret: None,
            disabled: None,
            created_at: self.now,
            backlog_max: self.sender.backlog_max(),
            notices: Notices::default(),
            password_mark: session.password_mark,
            issuer: session.issuer,
            slack: None,
            url_revision: None,
            replay: None,
            all_tenants: new.all_tenants,
            key_owner,
        };
        let create = CreateWebhook { webhook: Box::new(webhook) };
        let replayed = self.router.run(header(origin, body_hash), create, self.deadline).await?.replayed;
        let stored = self.publish(id).await.map_err(|refusal| match refusal.code {
            ErrorCode::NotFound => key_reused("The webhook that this Idempotency-Key created has been deleted."),
            _ => refusal,
        })?;
        if !replayed && stored.secret != secret {
            // The shard has forgotten the key, but the webhook that the key created still has its id.
            return Err(key_reused("This Idempotency-Key has already created a webhook."));
        }
        Ok(Replied { replayed, body: stored })
    }

    /// Changes a webhook's settings.
    ///
    /// # Errors
    /// As [`Self::get`]; a refusal that names a field.
    pub async fn change(&self, id: WebhookId, changes: WebhookChanges) -> Result<Webhook, Refusal> {
        let webhook = self.get(id).await?;
        let WebhookChanges { url, description, events, version, next_version, fat, enabled } = changes;
        if url.is_some() && webhook.url.is_none() {
            return Err(invalid("url", "cannot be set on a listener"));
        }
        let is_owner = self.authority.owns(&webhook);
        let is_redirected = url.is_some() && url != webhook.url;
        if is_redirected && !is_owner && self.authority.user.is_some() {
            // The webhook ends with its owner's access, so the new receiver would outlive this admin's.
            return Err(Refusal::new(
                ErrorCode::Forbidden,
                "Only the owner or an operator can change a webhook's URL.",
            ));
        }
        // A new URL must end with the credential that set it, even if an API key created the webhook.
        let is_confirmed = enabled == Some(true) && (webhook.disabled.is_some() || webhook.key.is_none());
        let has_password = webhook.password_mark.is_some();
        let is_unauthorized = webhook.disabled.as_ref().is_some_and(|it| it.reason == DisabledReason::Unauthorized);
        if enabled == Some(true) && has_password && is_unauthorized && !is_owner {
            let detail = "Only the owner can enable this webhook, after checking its URL.";
            return Err(Refusal::new(ErrorCode::Forbidden, detail));
        }
        let rebinds = (self.authority.key.is_some() && !has_password) || is_redirected || is_confirmed;
        let CreatingSession { password_mark, issuer } = self.authority.session.clone();
        let credential = KeyChange { to: self.authority.key.clone(), password_mark, issuer };
        self.check_url(url.as_deref())?;
        let current = version.unwrap_or(webhook.version);
        if next_version.as_ref().is_some_and(|next| next.to == Some(current)) {
            return Err(invalid("next_api_version", "must differ from api_version"));
        }
        let change = ChangeWebhook {
            id,
            url,
            description,
            events: self.expand(&events.unwrap_or_default(), webhook.all_threads)?,
            version,
            next_version,
            fat,
            disable: (enabled == Some(false)).then_some(DisabledReason::Requested),
            enable: enabled == Some(true),
            key: (is_owner && rebinds).then_some(credential),
            ..ChangeWebhook::default()
        };
        self.router.run(header(Origin::minted(), 0), change, self.deadline).await?;
        self.publish(id).await
    }

    /// Replaces a webhook's secret. The previous one also signs for 24 hours.
    ///
    /// # Errors
    /// As [`Self::get`].
    pub async fn rotate(&self, id: WebhookId, key: Option<&IdempotencyKey>) -> Result<Replied<Webhook>, Refusal> {
        self.get(id).await?;
        let origin = self.authority.origin(PostPath::WebhookSecret(id), key);
        let change = ChangeWebhook { id, secret: Some(signing::new_secret()), ..ChangeWebhook::default() };
        let replayed = self.router.run(header(origin, 0), change, self.deadline).await?.replayed;
        Ok(Replied { replayed, body: self.publish(id).await? })
    }

    /// Deletes a webhook and its deliveries.
    ///
    /// # Errors
    /// As [`Self::get`].
    pub async fn delete(&self, id: WebhookId) -> Result<(), Refusal> {
        self.get(id).await?;
        self.router.run(header(Origin::minted(), 0), DeleteWebhook { id }, self.deadline).await?;
        self.sync().await;
        Ok(())
    }

    /// The selected event types. A wildcard omits those that the cluster's version cannot store yet.
    fn expand(&self, selectors: &[EventSelector], all_threads: bool) -> Result<Vec<EventType>, Refusal> {
        let mut kinds = selection::expand(selectors, all_threads)?;
        if !self.router.has(Feature::ThreadDeletion) {
            let is_named = |kind: EventType| selectors.iter().any(|selector| selector.name() == kind.as_str());
            kinds.retain(|kind| {
                !matches!(kind, EventType::ThreadDeleted | EventType::ThreadRestored) || is_named(*kind)
            });
        }
        Ok(kinds)
    }

    fn check_url(&self, url: Option<&str>) -> Result<(), Refusal> {
        url.map_or(Ok(()), |url| self.sender.check_url(url)).map_err(|why| invalid("url", why))
    }

    /// Reads a webhook that was just written, and copies the registry to the shards.
    async fn publish(&self, id: WebhookId) -> Result<Webhook, Refusal> {
        let webhook = self.get(id).await?;
        self.sync().await;
        Ok(webhook)
    }

    async fn sync(&self) {
        if let Err(refusal) = sync(self.router, self.deadline.min(Instant::now() + SYNC_WITHIN)).await {
            tracing::debug!(%refusal, "a shard did not receive the changed webhooks; a job will retry");
        }
    }
}

fn header(origin: Origin, body_hash: u64) -> CommandHeader {
    CommandHeader { id: origin.id, retention: origin.retention, body_hash, bearer: None }
}

fn invalid(field: &str, complaint: &str) -> Refusal {
    Refusal { field: Some(field.into()), ..Refusal::new(ErrorCode::InvalidRequest, complaint) }
}

fn key_reused(detail: &str) -> Refusal {
    Refusal::new(ErrorCode::IdempotencyKeyReused, detail)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::webhooks::tests::webhook;

    /// A caller with an API key. A backend's key belongs to `ops`.
    fn caller(name: &str, is_admin: bool) -> Authority {
        let user = UserId::from_internal(name).unwrap();
        let key_owner = user.is_backend().then(|| UserId::new("ops").unwrap());
        Authority { user: Some(user), key: DeviceId::new("key").ok(), key_owner, is_admin, ..Authority::OPERATOR }
    }

    /// A backend and a bot of one tenant, another tenant's backend, the backend outside tenants, an admin and an operator.
    fn callers() -> [Authority; 6] {
        let [backend, bot, foreign, outside] = ["a:ops!", "a:bot", "b:ops!", "ops!"].map(|name| caller(name, false));
        [backend, bot, foreign, outside, caller("root", true), Authority::OPERATOR]
    }

    #[test]
    fn only_an_operator_manages_the_webhook_of_another_tenant() {
        for (owner, all_tenants, expected) in [
            ("a:ops!", false, [true, false, false, false, false, true]),
            ("a:bot", false, [true, true, false, false, false, true]),
            ("bot", false, [false, false, false, false, true, true]),
            ("ops!", false, [false, false, false, true, true, true]),
            ("ops!", true, [false, false, false, true, false, true]),
        ] {
            let Authority { user, key_owner, .. } = caller(owner, false);
            let all_threads = key_owner.is_some();
            let webhook = Webhook { owner: user, key_owner, all_threads, all_tenants, ..webhook("") };
            assert_eq!(callers().map(|caller| caller.manages(&webhook)), expected, "{owner} {all_tenants}");
        }
    }

    #[test]
    fn only_a_backend_outside_tenants_creates_a_webhook_for_all_tenants() {
        let reach = |all_threads, all_tenants| {
            let (url, description, events) = (None, None, Vec::new());
            let new = NewWebhook { url, description, events, version: None, fat: false, all_threads, all_tenants };
            callers().map(|caller| caller.check_reach(&new).ok())
        };
        assert_eq!(reach(None, true), [None, None, None, Some(true), None, None]);
        assert_eq!(reach(None, false), [true, false, true, true, true, true].map(Some));
        assert_eq!(reach(Some(false), false), [None, Some(false), None, None, Some(false), None]);
    }
}
