//! Use cases of service accounts.
//!
//! Owns: reading and changing the designation.
//! Must not know: who may change it, or what follows from it.

use crate::actor::idempotency::Origin;
use messenger_proto::accounts::AccountQuery;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::UserId;
use messenger_proto::request::CommandHeader;
use messenger_proto::service_accounts::{ServiceAccountQuery, SetServiceAccount};
use messenger_router::Router;
use tokio::time::Instant;

/// Whether a user is a service account.
///
/// # Errors
/// The shard's refusal.
pub async fn is_service(router: &Router, user: &UserId, deadline: Instant) -> Result<bool, Refusal> {
    if !router.has(Feature::ServiceAccounts) {
        return Ok(false);
    }
    Ok(router.ask(ServiceAccountQuery { user: user.clone() }, deadline).await?.is_service)
}

/// Makes a user a service account, or an ordinary user again. The user need not have signed in yet.
///
/// # Errors
/// `conflict` for a guest; `not_found` for a deleted user; `unavailable` before version 11; the shard's refusal.
pub async fn set(router: &Router, user: &UserId, is_service: bool, deadline: Instant) -> Result<(), Refusal> {
    let Origin { id, retention } = Origin::minted();
    let header = CommandHeader { id, retention, body_hash: 0, bearer: None };
    router.run(header, SetServiceAccount { user: user.clone(), is_service }, deadline).await.map(drop)
}

/// As [`set`], for a user who has an account or a profile.
///
/// # Errors
/// `not_found` for any other user; those of [`set`].
pub async fn set_existing(router: &Router, user: &UserId, is_service: bool, deadline: Instant) -> Result<(), Refusal> {
    let known = router.ask(AccountQuery { user: user.clone() }, deadline).await?;
    if known.account.is_none() && known.profile.is_none() {
        return Err(Refusal::new(ErrorCode::NotFound, "The user does not exist or has never signed in."));
    }
    set(router, user, is_service, deadline).await
}
