//! Tenants, and the authority of an application's backend.
//!
//! Owns: the lists of each tenant's threads and users, and the rule that a thread has members of only one tenant.
//! Must not know: how a request names its tenant.
//! Invariants: a thread's tenant is that of its creator, and never changes. A tenant has no row of its own, so it needs no setup.

mod backend_threads;
mod erasure;
mod exported_users;
pub(crate) mod gate;
pub(crate) mod indexes;
pub(crate) mod max_age;
pub(crate) mod rows;
mod settings_erasure;
#[cfg(test)]
mod tests;
mod usage;

use crate::engine::rows::Nothing;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::TableError;
use crate::threads::rows::head::HeadRow;
use messenger_proto::command::Op;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::request::Target;
use rows::tenant_thread::TenantThreadKey;
use rows::tenant_user::TenantUserKey;

/// Places a new thread in its creator's tenant. The caller stores `head`.
pub(crate) fn adopt_thread(step: &mut Step<'_>, (thread, head): (ThreadId, &mut HeadRow), creator: &UserId) {
    head.tenant = creator.tenant();
    if let Some(tenant) = &head.tenant {
        step.put(&TenantThreadKey::new(tenant, thread), &Nothing {});
    }
}

/// Rejects a user who can never be a member of a thread.
pub(crate) fn check_member(head: &HeadRow, user: &UserId) -> Result<(), Stop> {
    if user.is_backend() {
        return refuse(ErrorCode::Forbidden, "a backend key cannot be a participant; act for a user instead");
    }
    if !user.is_in(head.tenant.as_ref()) {
        return refuse(ErrorCode::NotFound, "there is no such user");
    }
    Ok(())
}

/// Lists the user of a command that has stored something, so that exporting or erasing the tenant finds every user.
pub(crate) fn list_user(step: &mut Step<'_>, op: &Op) -> Result<(), TableError> {
    if let Target::User(user) = op.target()
        && user.tenant_name().is_some()
        && !step.rows.writes().is_empty()
    {
        let key = TenantUserKey { user: user.clone() };
        if step.get(&key)?.is_none() && erasure::may_list(step, user, op)? {
            step.put(&key, &Nothing {});
        }
    }
    Ok(())
}
