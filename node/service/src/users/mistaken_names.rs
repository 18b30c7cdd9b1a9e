//! Usernames that a request passes where a user id belongs.
//!
//! Owns: whether the cluster knows a user id, and the error for a username.
//! Must not know: what the request does with the user.
//! Invariants: an id that no user has yet stays valid, because an external issuer can introduce it later. It is rejected only if it
//! is the username of an account. The name is never resolved, because anyone could then register the id of a future user as a name.

use crate::access::api_keys;
use crate::actor::Actor;
use crate::users::names::Username;
use futures_util::future::try_join_all;
use messenger_proto::accounts::{AccountQuery, NameQuery};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::keys::DevicesQuery;
use messenger_proto::moderation::SuspensionQuery;
use messenger_proto::query::UserThreadsQuery;
use messenger_router::Router;
use tokio::time::Instant;

/// Whether a user has or had an account, a profile, a key, a thread or a device.
///
/// # Errors
/// The shard's refusal.
pub async fn is_known(router: &Router, user: &UserId, deadline: Instant) -> Result<bool, Refusal> {
    let known = router.ask(AccountQuery { user: user.clone() }, deadline).await?;
    if known.account.is_some()
        || known.profile.is_some()
        || !api_keys::of_user(router, user, deadline).await?.is_empty()
    {
        return Ok(true);
    }
    let threads = UserThreadsQuery { user: user.clone(), left_since: Some(Millis(0)), accepted: false };
    let threads = router.ask(threads, deadline).await?;
    if !(threads.threads.is_empty() && threads.left.is_empty()) {
        return Ok(true);
    }
    Ok(!router.ask(DevicesQuery { user: user.clone() }, deadline).await?.devices.is_empty())
}

/// Whether an id has the form that built-in accounts get, which needs no lookup.
fn is_generated(id: &UserId) -> bool {
    id.as_str().strip_prefix('u').is_some_and(|hex| hex.len() == 24 && hex.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// The account whose username is `id`, unless a user has that id.
async fn intended_user(router: &Router, id: &UserId, deadline: Instant) -> Result<Option<UserId>, Refusal> {
    // Usernames exist only outside tenants.
    if is_generated(id) || !id.is_plain() {
        return Ok(None);
    }
    let Ok(username) = Username::new(id.as_str()) else { return Ok(None) };
    for name in username.ids() {
        if let Some(holder) = router.ask(NameQuery { name }, deadline).await?.holder {
            return Ok((!is_known(router, id, deadline).await?).then_some(holder.user));
        }
    }
    Ok(None)
}

fn refusal(field: &str, name: &UserId) -> Refusal {
    let detail = format!("needs a user id, but {name} is a username; find the id with GET /v1/users/search?q={name}");
    Refusal { field: Some(field.to_owned()), ..Refusal::new(ErrorCode::InvalidRequest, detail) }
}

/// Rejects the usernames among `ids`. A guest receives no error for a user whom the guest cannot see.
///
/// # Errors
/// `invalid_request` for `field`; a shard's refusal.
pub async fn reject(actor: Actor<'_>, field: &str, ids: &[UserId]) -> Result<(), Refusal> {
    let intended = try_join_all(ids.iter().map(|id| intended_user(actor.router, id, actor.deadline))).await?;
    for (id, user) in ids.iter().zip(intended) {
        if let Some(user) = user
            && actor.sees(&user).await?
        {
            return Err(refusal(field, id));
        }
    }
    Ok(())
}

/// Rejects a username as the subject of a suspension, unless the request lifts a suspension that exists.
///
/// # Errors
/// `invalid_request`; a shard's refusal.
pub async fn check_suspension(router: &Router, id: &UserId, suspended: bool, deadline: Instant) -> Result<(), Refusal> {
    if intended_user(router, id, deadline).await?.is_some()
        && (suspended || router.ask(SuspensionQuery { user: id.clone() }, deadline).await?.since.is_none())
    {
        return Err(refusal("user_id", id));
    }
    Ok(())
}
