//! Commands, queries and values of threads: creation, members, roles, invites and the thread list.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod dormancy;
pub(crate) mod encryption;
pub mod inbox;
pub mod member_snapshot;
pub mod membership_log;
pub mod thread_deletion;
pub mod thread_id;
pub mod thread_invite;
pub mod thread_limits;
pub mod thread_policy;
pub mod thread_restore;
pub mod thread_update;
