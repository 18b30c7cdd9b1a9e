//! The validity of credentials that admins created.
//!
//! Owns: comparing a credential's issuer with the current state of that admin's account.
//! Must not know: what the credential grants, or where it is stored.

use messenger_proto::accounts::{Account, AccountQuery};
use messenger_proto::credentials::Issuer;
use messenger_proto::error::Refusal;
use messenger_proto::ids::UserId;
use messenger_router::Router;
use tokio::time::Instant;

/// The account of a user, if there is one.
pub(crate) async fn account(
    router: &Router,
    user: &UserId,
    deadline: Instant,
) -> Result<Option<Box<Account>>, Refusal> {
    Ok(router.ask(AccountQuery { user: user.clone() }, deadline).await?.account)
}

/// Whether a credential that an admin created is still valid.
pub(crate) async fn is_honored(router: &Router, issuer: &Issuer, deadline: Instant) -> Result<bool, Refusal> {
    Ok(account(router, &issuer.user, deadline).await?.is_some_and(|account| account.honors_as_admin(Some(issuer))))
}
