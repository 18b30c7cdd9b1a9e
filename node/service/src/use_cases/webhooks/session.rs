//! The password on which a person's webhooks and incoming webhooks depend.
//!
//! Owns: the password mark that such a credential records.
//! Must not know: where the mark is stored or compared.
//! Invariants: a device that a new password has signed out never obtains that password's mark.

use messenger_base::auth::{Holder, Identity};
use messenger_proto::accounts::Account;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::keys::DeviceStatusQuery;
use messenger_router::Router;
use tokio::time::Instant;

/// The mark for a credential that the caller creates. It is `None` for a program and for a user without an account. `account`
/// must have been read before this call.
pub(crate) async fn password_mark(
    (identity, account): (&Identity, Option<&Account>),
    router: &Router,
    deadline: Instant,
) -> Result<Option<u64>, Refusal> {
    let Some(account) = account.filter(|_| identity.holder == Holder::Device) else { return Ok(None) };
    // The password may have changed since the request was authenticated, and the cache of revocations may not show that yet.
    let query = DeviceStatusQuery { user: identity.user.clone(), device: identity.device.clone() };
    if router.ask(query, deadline).await?.revoked_at.is_some_and(|at| identity.issued_at <= at) {
        return Err(Refusal::new(ErrorCode::DeviceRevoked, "The device was signed out. Sign in again."));
    }
    Ok(Some(account.password_mark()))
}
