//! The callback that reports the end of a task.
//!
//! Owns: its body, its id, and who may use which URL.
//! Must not know: how a request is signed, sent or retried.
//! Invariants: every attempt has the same id. No callback is sent for a task that was deleted. A host in
//! `webhooks.allowed_hosts` receives only the callbacks of users who may manage webhooks.

use super::run::{load, step_deadline};
use crate::actor::Actor;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::TaskView;
use messenger_base::auth::{Holder, Scope};
use messenger_outbound::webhooks::{SignedRequest, WebhookSender};
use messenger_proto::accounts::{AccountQuery, ServerRole};
use messenger_proto::api_key::{API_KEYS_PAGE_MAX, ApiKey, ApiKeysQuery, KeyScope};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::export::TaskId;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::slot::Slot;
use messenger_raft::group::jobs::kinds::Failure;
use messenger_router::Router;
use serde::Serialize;
use tokio::time::Instant;

const RESTRICTED: &str = "has a host that only admins and API keys with the webhooks scope may use";

#[derive(Serialize)]
struct Body<'a> {
    id: &'a str,
    r#type: String,
    created_at: Rfc3339,
    timestamp: Rfc3339,
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant: Option<&'a str>,
    data: TaskView<'a>,
}

async fn is_admin(router: &Router, user: &UserId, deadline: Instant) -> Result<bool, Refusal> {
    let account = router.ask(AccountQuery { user: user.clone() }, deadline).await?.account;
    Ok(account.is_some_and(|account| account.role() == ServerRole::Admin))
}

/// Checks that the cluster may send the actor's callback to a URL.
///
/// # Errors
/// A refusal that names `callback_url`; a shard's refusal.
pub async fn check_callback_url(actor: Actor<'_>, sender: &WebhookSender, url: &str) -> Result<(), Refusal> {
    let invalid = |why| Refusal { field: Some("callback_url".into()), ..Refusal::new(ErrorCode::InvalidRequest, why) };
    sender.check_url(url).map_err(invalid)?;
    let is_allowed = match actor.identity.holder {
        _ if !sender.is_exempt(url) => true,
        Holder::Key { .. } | Holder::Backend(_) => actor.identity.scopes.contains(Scope::Webhooks),
        Holder::Device => is_admin(actor.router, &actor.identity.user, actor.deadline).await?,
        _ => false,
    };
    if is_allowed { Ok(()) } else { Err(invalid(RESTRICTED)) }
}

/// Whether a user is an admin, or has a valid API key that may manage webhooks.
async fn manages_webhooks(router: &Router, user: &UserId, now: Millis) -> Result<bool, Refusal> {
    if !user.is_backend() {
        return Ok(is_admin(router, user, step_deadline()).await? || has_webhook_key(router, user, now).await?);
    }
    // A backend's key is stored under the backend of the same name, either in the tenant or outside tenants.
    let outside = user.local_id().within(None).to_backend();
    Ok(has_webhook_key(router, user, now).await? || has_webhook_key(router, &outside, now).await?)
}

async fn has_webhook_key(router: &Router, user: &UserId, now: Millis) -> Result<bool, Refusal> {
    let query = ApiKeysQuery { user: Some(user.clone()), after: None, limit: API_KEYS_PAGE_MAX };
    let qualifies = |key: &ApiKey| {
        key.scopes.iter().any(|scope| matches!(scope, KeyScope::Webhooks | KeyScope::Backend))
            && key.expires_at.is_none_or(|end| now < end)
    };
    let keys = router.ask_at(Slot::of_user(user), query, step_deadline()).await?.keys;
    Ok(keys.iter().any(|listed| qualifies(&listed.key)))
}

/// Makes one attempt to send a task's callback. `failures` is the number of earlier attempts.
///
/// # Errors
/// A [`Failure`] that states whether and when the attempt is repeated.
pub async fn send_callback(
    router: &Router,
    sender: &WebhookSender,
    (user, id): (UserId, TaskId),
    (failures, now): (u32, Millis),
) -> Result<(), Failure> {
    let Some(task) = load(router, &user, id).await.map_err(Failure::new)? else { return Ok(()) };
    let Some(callback) = &task.callback else { return Ok(()) };
    // Since the task began, the operator may have listed the host, or the user may have lost the role or the key.
    if sender.is_exempt(&callback.url) && !manages_webhooks(router, &user, now).await.map_err(Failure::new)? {
        return Err(Failure::for_good(format!("the callback URL {RESTRICTED}")));
    }
    let (id, ended_at) = (format!("task_{id}"), Rfc3339(task.ended_at.unwrap_or(now)));
    let body = serde_json::to_string(&Body {
        id: &id,
        r#type: format!("task.{}", task.state.as_str()),
        created_at: ended_at,
        timestamp: ended_at,
        tenant: user.tenant_name(),
        data: TaskView::of(&task),
    });
    let (body, secrets) = (body.map_err(Failure::for_good)?, [&callback.secret[..]]);
    let request = SignedRequest { url: &callback.url, id: &id, body, secrets: &secrets, now, timeout: None };
    sender.callback(request, failures).await
}
