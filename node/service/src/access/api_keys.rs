//! Use cases of API keys.
//!
//! Owns: making, listing and revoking them.
//! Must not know: who may; how a request for any of it looks.
//! Invariants: a key's text is given to who makes it, once; once a revocation is answered, no node goes by the key.

use crate::access::credentials::CreatingSession;
use crate::access::issuers;
use crate::access::revocations::Revocations;
use crate::actor::Actor;
use messenger_base::auth::{ApiKeyText, Identity};
use messenger_base::config::Network;
use messenger_proto::api_key::{
    API_KEYS_PAGE_MAX, ApiKey, ApiKeyQuery, ApiKeysQuery, CreateApiKey, DeleteApiKey, KeyScope, ListedApiKey,
    StopApiKey,
};
use messenger_proto::command::{Bearer, Retention};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, DeviceId, Millis, UserId};
use messenger_proto::moderation::SuspensionQuery;
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_router::Router;
use tokio::time::Instant;

/// A key to be made.
#[derive(Debug, Clone)]
pub struct NewApiKey {
    /// Whose.
    pub user: UserId,
    /// What it is for.
    pub name: Option<String>,
    /// What it lets its bearer do.
    pub scopes: Vec<KeyScope>,
    /// Where it may be used from; anywhere, if there are none.
    pub networks: Vec<Network>,
    /// Until when it is good, if not for ever.
    pub expires_at: Option<Millis>,
}

fn once(bearer: Option<Bearer>) -> CommandHeader {
    CommandHeader { id: CommandId(rand::random()), retention: Retention::Minted, body_hash: 0, bearer }
}

/// Creates a key for an operator, or for `admin`, with whose session and role it then ends. A key with the `backend` scope is
/// stored under the [backend](UserId::to_backend) of that name, which no token and no client can name.
///
/// # Errors
/// [`ErrorCode::Conflict`] when the user has too many; an invalid request if `scim` is not the only
/// scope; the shard's refusal.
pub async fn create(
    router: &Router,
    mut new: NewApiKey,
    admin: Option<&Identity>,
    deadline: Instant,
) -> Result<ApiKeyText, Refusal> {
    if new.scopes.contains(&KeyScope::Backend) {
        new.user = new.user.to_backend();
    }
    let text = ApiKeyText::draw(new.user.clone());
    store(router, new, &text, admin, deadline).await?;
    Ok(text)
}

/// [`create`] for a key that the caller has drawn.
///
/// # Errors
/// A shard's refusal.
pub async fn store(
    router: &Router,
    new: NewApiKey,
    text: &ApiKeyText,
    admin: Option<&Identity>,
    deadline: Instant,
) -> Result<(), Refusal> {
    if new.scopes.contains(&KeyScope::Scim) && new.scopes.len() > 1 {
        let refusal = Refusal::new(ErrorCode::InvalidRequest, "must not combine scim with another scope");
        return Err(Refusal { field: Some("scopes".into()), ..refusal });
    }
    let issuer = match admin {
        Some(identity) => CreatingSession::of_admin(Actor::internal(identity, router, deadline)).await?.issuer,
        None => None,
    };
    let NewApiKey { user, name, scopes, networks, expires_at } = new;
    let key = ApiKey {
        hash: text.hash(),
        name,
        scopes,
        networks: networks.into_iter().map(String::from).collect(),
        created_at: Millis(0),
        expires_at,
        used_at: None,
        issuer,
        by_operator: admin.is_none(),
        is_replaced: false,
    };
    let create = CreateApiKey { user, device: text.device.clone(), key: key.into() };
    router.run(once(None), create, deadline).await.map(drop)
}

/// All keys of a user.
///
/// # Errors
/// The shard's refusal.
pub async fn of_user(router: &Router, user: &UserId, deadline: Instant) -> Result<Vec<ListedApiKey>, Refusal> {
    let query = ApiKeysQuery { user: Some(user.clone()), after: None, limit: API_KEYS_PAGE_MAX };
    Ok(router.ask_at(Slot::of_user(user), query, deadline).await?.keys)
}

/// Whether a key exists, has not expired, and has neither been suspended nor ended with its issuer. It reads the shards, not a cache.
///
/// # Errors
/// A shard's refusal.
pub async fn is_valid(
    router: &Router,
    (user, device): (&UserId, &DeviceId),
    now: Millis,
    deadline: Instant,
) -> Result<bool, Refusal> {
    let key = router.ask(ApiKeyQuery { user: user.clone(), device: device.clone() }, deadline).await?.key;
    let Some(key) = key.filter(|key| key.expires_at.is_none_or(|end| now < end)) else { return Ok(false) };
    // A key that has ended with the admin who created it may not have been deleted yet.
    if let Some(issuer) = &key.issuer
        && !issuers::is_honored(router, issuer, deadline).await?
    {
        return Ok(false);
    }
    Ok(!router.ask(SuspensionQuery { user: user.clone() }, deadline).await?.covers(device))
}

/// Deletes a key that has ended with its admin. From version 12, its settings are kept for a takeover.
pub(crate) async fn stop(
    (router, revocations): (&Router, &Revocations),
    stop: StopApiKey,
    deadline: Instant,
) -> Result<(), Refusal> {
    let (user, device) = (stop.user.clone(), stop.device.clone());
    if !router.has(Feature::KeyTakeover) {
        return revoke((router, revocations), None, (user, device), deadline).await;
    }
    let done = router.run(once(None), stop, deadline).await;
    revocations.forget_everywhere(&user, &device).await;
    done.map(drop)
}

/// Takes a key back; one that there is not any more is fine.
///
/// # Errors
/// The shard's refusal.
pub async fn revoke(
    (router, revocations): (&Router, &Revocations),
    bearer: Option<Bearer>,
    (user, device): (UserId, DeviceId),
    deadline: Instant,
) -> Result<(), Refusal> {
    let delete = DeleteApiKey { user: user.clone(), device: device.clone() };
    let done = router.run(once(bearer), delete, deadline).await;
    // Also when nobody knows whether it was done.
    revocations.forget_everywhere(&user, &device).await;
    done.map(drop)
}
