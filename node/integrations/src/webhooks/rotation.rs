//! Moves a backend's webhooks to the key that replaces theirs.
//!
//! Owns: which key may succeed another.
//! Must not know: how the old key is revoked, which the caller does afterward.
//! Invariants: the webhooks of a key that has ended are never moved. Each webhook always depends on one of the two keys, so the
//! caller can repeat an interrupted move.

use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::request::CommandHeader;
use messenger_proto::webhook::{ChangeWebhook, KeyChange, WebhooksQuery};
use messenger_router::Router;
use messenger_service::access::api_keys;
use tokio::time::Instant;

/// Makes the webhooks of a backend's key, in all tenants, depend on `successor`, and returns their number.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`] unless `successor` is another valid key of the same backend; [`ErrorCode::Conflict`] if the old key
/// has ended and has webhooks; a shard's refusal.
pub async fn move_to_successor(
    router: &Router,
    (backend, old): (&UserId, &DeviceId),
    successor: &DeviceId,
    now: Millis,
    deadline: Instant,
) -> Result<usize, Refusal> {
    if successor == old || !api_keys::is_valid(router, (backend, successor), now, deadline).await? {
        let refusal = Refusal::new(ErrorCode::InvalidRequest, "must be another valid backend key with the same id");
        return Err(Refusal { field: Some("successor".into()), ..refusal });
    }
    let mut webhooks = router.ask(WebhooksQuery {}, deadline).await?.webhooks;
    webhooks.retain(|webhook| webhook.key_owner.as_ref() == Some(backend) && webhook.key.as_ref() == Some(old));
    if !webhooks.is_empty() && !api_keys::is_valid(router, (backend, old), now, deadline).await? {
        let detail = "The key was revoked or has expired. Review each of its webhooks, and enable it with the new key.";
        return Err(Refusal::new(ErrorCode::Conflict, detail));
    }
    let mut moved = 0;
    for webhook in webhooks {
        let key = Some(KeyChange { to: Some(successor.clone()), password_mark: None, issuer: None });
        let change = ChangeWebhook { id: webhook.id, key, ..ChangeWebhook::default() };
        match router.run(CommandHeader::INTERNAL, change, deadline).await {
            Ok(_) => moved += 1,
            // The webhook was deleted meanwhile.
            Err(refusal) if refusal.code == ErrorCode::NotFound => {}
            Err(refusal) => return Err(refusal),
        }
    }
    Ok(moved)
}
