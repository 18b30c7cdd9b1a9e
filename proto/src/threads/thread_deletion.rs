//! Deletion of threads.
//!
//! Owns: the commands that delete, restore and erase a thread, and the list of deleted threads.
//! Must not know: how a shard hides or erases a thread.

use crate::ids::{Millis, ThreadId, UserId};
use crate::job::JobKind;
use crate::model::ThreadKind;

/// The job that continues a thread's deletion, restoration or erasure. It has no payload.
pub const THREAD_DELETION: JobKind = JobKind::of("thread_deletion");
/// The time for which a deleted thread can be restored.
pub const RESTORABLE_MS: u64 = 24 * 60 * 60 * 1_000;

crate::wire_struct! {
    /// Hides a thread, removes its members, and schedules its erasure. Succeeds if the thread is already deleted.
    pub struct DeleteThread {
        1 => thread: ThreadId,
        2 => actor: UserId,
        3 => as_server_admin: bool,
        /// Erases the thread without waiting for [`RESTORABLE_MS`], even if it was deleted earlier. Only a backend sets it.
        4 => erases_now: bool,
    }
}

crate::wire_struct! {
    /// Undoes a deletion whose erasure has not started.
    pub struct RestoreThread { 1 => thread: ThreadId, 2 => actor: UserId, 3 => as_server_admin: bool }
}

crate::wire_struct! {
    /// Executes one batch of [`THREAD_DELETION`].
    pub struct ContinueThreadDeletion {
        1 => thread: ThreadId,
        /// The former members of a one-to-one thread who are under a legal hold. The thread no longer receives their snapshots.
        2 => held_members: Vec<UserId>,
    }
}

crate::wire_struct! {
    /// Returns the state of a thread's deletion.
    pub struct ThreadDeletionQuery { 1 => thread: ThreadId }
}

crate::wire_struct! {
    /// The response to [`ThreadDeletionQuery`].
    pub struct ThreadDeletionState {
        /// The two users of a one-to-one thread, even if its deletion has removed them.
        1 => pair: Vec<UserId>,
        2 => is_erased: bool,
        /// The thread is under a legal hold, as far as its shard knows.
        3 => is_held: bool,
    }
}

crate::wire_struct! {
    /// Returns whether a user is under a legal hold.
    pub struct UserHoldQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// The response to [`UserHoldQuery`].
    pub struct UserHoldState { 1 => is_held: bool }
}

crate::wire_struct! {
    /// Lists the deleted threads of a shard that `viewer` can restore, in order of id.
    pub struct DeletedThreadsQuery {
        1 => viewer: UserId,
        2 => as_server_admin: bool,
        3 => after: Option<ThreadId>,
        4 => limit: u32,
    }
}

crate::wire_struct! {
    /// The response to [`DeletedThreadsQuery`].
    pub struct DeletedThreads {
        1 => threads: Vec<DeletedThread>,
        /// The id up to which the shard has searched, if it has more threads.
        2 => stopped_at: Option<ThreadId>,
    }
}

crate::wire_struct! {
    /// A thread that can be restored.
    pub struct DeletedThread {
        1 => thread: ThreadId,
        2 => kind: ThreadKind,
        3 => title: Option<String>,
        4 => by: UserId,
        5 => at: Millis,
        6 => erase_at: Millis,
    }
}
