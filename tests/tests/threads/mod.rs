//! Tests of threads: creation, members, roles, invites and the thread list.

mod dormancy;
pub(crate) mod group_callers;
pub(crate) mod readable_threads;
pub(crate) mod thread_limits;
