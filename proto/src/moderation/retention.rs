//! Retention: the maximum age of messages in the cluster and in one thread, and legal holds.
//!
//! Owns: their commands, queries, jobs and limits.
//! Must not know: how a message is erased, or who is a server admin.
//! Invariants: everything here requires version 8. The cluster's maximum age is a row in the shard that owns
//! [`crate::webhook::registry_slot`], not a node setting. Other shards receive it inside [`EraseOldMessages`], so all replicas
//! erase the same messages.

use crate::ids::{Millis, ThreadId, UserId};
use crate::job::JobKind;
use crate::thread_policy::MaxAge;

/// The highest maximum age: 50 years.
pub const MAX_AGE_MAX_S: u32 = 50 * 365 * 24 * 60 * 60;
/// The maximum length of the reason for a legal hold, in bytes.
pub const HOLD_REASON_MAX: usize = 512;

/// The job that enforces one thread's maximum age. Its payload is a [`RetentionRun`], and each run adds the next.
pub const THREAD_RETENTION: JobKind = JobKind::of("thread_retention");
/// The job that enforces the cluster's maximum age in all shards. Its payload is a [`RetentionRun`], and each run adds the next.
pub const CLUSTER_RETENTION: JobKind = JobKind::of("cluster_retention");

crate::wire_struct! {
    /// One run of a retention job.
    pub struct RetentionRun {
        /// When the job was due. Only the run that was scheduled last adds a successor, so jobs do not multiply.
        1 => due: Millis,
        /// Where the cluster's job continues.
        2 => from: SweepCursor,
    }
}

crate::wire_struct! {
    /// A position in a pass over all threads of the cluster.
    #[derive(Default, Copy)]
    pub struct SweepCursor { 1 => shard: u32, 2 => after: Option<ThreadId> }
}

crate::wire_struct! {
    /// Sets or removes a thread's maximum age.
    pub struct SetThreadMaxAge {
        1 => thread: ThreadId,
        2 => actor: UserId,
        3 => max_age: MaxAge,
        /// The actor is a server admin, and need not be a member.
        4 => as_server_admin: bool,
    }
}

crate::wire_struct! {
    /// Sets or removes the cluster's maximum age.
    pub struct SetClusterMaxAge { 1 => max_age: MaxAge }
}

crate::wire_struct! {
    /// Reads the cluster's maximum age.
    pub struct ClusterMaxAgeQuery {}
}

crate::wire_struct! {
    /// Erases a batch of a thread's messages that are older than its own or the cluster's maximum age, unless it is held.
    pub struct EraseOldMessages {
        1 => thread: ThreadId,
        /// The cluster's maximum age in seconds, if the cluster's job sends the command.
        2 => cluster_max_age_s: Option<u32>,
        /// [`RetentionRun::due`], if the thread's job sends the command.
        3 => run: Option<Millis>,
    }
}

crate::wire_struct! {
    /// Whether more messages are due than one batch erased.
    pub struct RetentionProgress { 1 => more: bool }
}

crate::wire_struct! {
    /// Schedules the next run of the cluster's job.
    pub struct ContinueRetention {
        /// [`RetentionRun::due`] of the run that ends.
        1 => run: Millis,
        /// Where the next run continues, or `None` if the pass is complete.
        2 => from: Option<SweepCursor>,
    }
}

crate::wire_struct! {
    /// Examines a bounded number of a shard's threads for messages that are older than a maximum age.
    pub struct OverdueThreadsQuery { 1 => max_age_s: u32, 2 => after: Option<ThreadId> }
}

crate::wire_struct! {
    /// The threads that have such messages and are not held.
    pub struct OverdueThreads {
        1 => threads: Vec<ThreadId>,
        /// The last thread that was examined, or `None` at the end of the shard.
        2 => next: Option<ThreadId>,
    }
}

crate::wire_struct! {
    /// Places a legal hold, replaces its reason, or releases it. The gateway has checked that the actor is a server admin.
    pub struct SetLegalHold { 1 => thread: ThreadId, 2 => actor: UserId, 3 => held: bool, 4 => reason: Option<String> }
}

crate::wire_struct! {
    /// A legal hold.
    pub struct LegalHold { 1 => by: UserId, 2 => at: Millis, 3 => reason: Option<String> }
}

crate::wire_struct! {
    /// Lists a shard's held threads in order of slot and id. The limit is up to one more than [`crate::limits::PAGE_MAX`].
    pub struct LegalHoldsQuery { 1 => after: Option<ThreadId>, 2 => limit: u32 }
}

crate::wire_struct! {
    /// A thread and its hold.
    pub struct HeldThread { 1 => thread: ThreadId, 2 => title: Option<String>, 3 => hold: LegalHold }
}

crate::wire_struct! {
    /// Held threads.
    pub struct LegalHolds { 1 => threads: Vec<HeldThread> }
}
