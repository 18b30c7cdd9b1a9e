//! Tests of threads: creation, members, roles, invites and the thread list.

pub(crate) mod changed_threads;
mod dormancy;
pub(crate) mod group_admin;
pub(crate) mod inbox;
pub(crate) mod index;
pub(crate) mod invites;
pub(crate) mod member_snapshot;
pub(crate) mod membership;
mod service_accounts;
mod succession;
pub(crate) mod thread_limits;
pub(crate) mod updating;
