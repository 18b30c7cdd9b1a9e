//! Retention: the maximum age of messages in the cluster and in one thread, and legal holds.
//!
//! Owns: their commands, queries, jobs and limits.
//! Must not know: how a message is erased, or who is a server admin.
//! Invariants: the cluster's maximum age is a row in the shard that owns
//! [`crate::webhook::registry_slot`], not a node setting. Other shards receive it inside [`EraseOldMessages`], so all replicas
//! erase the same messages.

use crate::ids::{Millis, Seq, ShardId, TenantId, ThreadId, UserId};
use crate::job::{JobId, JobKind};
use crate::thread_policy::MaxAge;

/// The highest maximum age: 50 years.
pub const MAX_AGE_MAX_S: u32 = 50 * 365 * 24 * 60 * 60;
/// How much longer than a maximum age a message is kept if it may carry a group key: eight days. Senders use a key for up to seven.
pub const KEY_MESSAGE_GRACE_MS: u64 = 8 * 24 * 60 * 60 * 1_000;
/// The number of pending maximum ages that the cluster status lists.
pub const PENDING_AGES_MAX: usize = 100;
/// The maximum length of the reason for a legal hold, in bytes.
pub const HOLD_REASON_MAX: usize = 512;

/// The job that enforces one thread's maximum age. Its payload is a [`RetentionRun`], and each run adds the next.
pub const THREAD_RETENTION: JobKind = JobKind::of("thread_retention");
/// The job that activates a thread's pending maximum age. It runs like [`THREAD_RETENTION`]. As a separate kind, its queue lists
/// the threads that have a pending age.
pub const PENDING_RETENTION: JobKind = JobKind::of("pending_retention");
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
        /// The seconds for which the change is pending, if it shortens the age.
        5 => delay_s: Option<u32>,
    }
}

crate::wire_struct! {
    /// Sets or removes the cluster's maximum age.
    pub struct SetClusterMaxAge {
        1 => max_age: MaxAge,
        /// The seconds for which the change is pending, if it shortens the age.
        2 => delay_s: Option<u32>,
    }
}

crate::wire_struct! {
    /// A shorter maximum age that has not taken effect yet.
    pub struct PendingMaxAge {
        1 => seconds: u32,
        2 => effective_at: Millis,
        /// The job that activates it.
        3 => job: JobId,
        /// The user whom the thread's event will name. `None` for the cluster.
        4 => by: Option<UserId>,
    }
}

crate::wire_struct! {
    /// The active and the pending maximum age of a thread or of the cluster.
    #[derive(Default)]
    pub struct MaxAgeSetting {
        1 => seconds: Option<u32>,
        2 => pending: Option<PendingMaxAge>,
        /// A server admin set the thread's age, so the thread's admins cannot change it.
        3 [ChannelAuthority] => is_locked: bool,
    }
}

impl MaxAgeSetting {
    /// When a change to `seconds` that is requested at `now` takes effect, or `None` if it does so immediately. Repeating the
    /// pending change does not postpone it.
    #[must_use]
    pub fn delayed_until(&self, seconds: u32, delay_s: u32, now: Millis) -> Option<Millis> {
        if delay_s == 0 || self.seconds.is_some_and(|active| active <= seconds) {
            return None;
        }
        let until = Millis(now.0.saturating_add(u64::from(delay_s) * 1_000));
        let repeated = self.pending.as_ref().filter(|pending| pending.seconds == seconds);
        Some(repeated.map_or(until, |pending| pending.effective_at.min(until)))
    }
}

crate::wire_struct! {
    /// See [`crate::rpc::NodeCall::PendingAges`].
    pub struct PendingAgesQuery {}
}

crate::wire_struct! {
    /// A pending maximum age, and where it will apply.
    #[derive(Copy, PartialOrd, Ord)]
    pub struct PendingAge {
        1 => effective_at: Millis,
        /// `None` for the cluster.
        2 => thread: Option<ThreadId>,
        3 => seconds: u32,
    }
}

crate::wire_struct! {
    /// The pending maximum ages in some shards.
    #[derive(Default)]
    pub struct PendingAges {
        1 => shards: Vec<ShardId>,
        2 => ages: Vec<PendingAge>,
        /// Some ages were omitted.
        3 => has_more: bool,
    }
}

impl PendingAges {
    /// Adds the ages of other shards. Keeps the cluster's age and the earliest of the threads', up to [`PENDING_AGES_MAX`] in all.
    pub fn merge(&mut self, other: Self) {
        self.shards.extend(other.shards);
        self.ages.extend(other.ages);
        self.ages.sort_unstable_by_key(|age| (age.thread.is_some(), *age));
        self.ages.dedup();
        self.has_more |= other.has_more || self.ages.len() > PENDING_AGES_MAX;
        self.ages.truncate(PENDING_AGES_MAX);
    }
}

crate::wire_struct! {
    /// Reads the cluster's [`MaxAgeSetting`].
    pub struct ClusterRetentionQuery {}
}

crate::wire_struct! {
    /// Reads a thread's [`MaxAgeSetting`].
    pub struct ThreadRetentionQuery {
        1 => thread: ThreadId,
        /// A user who must be an admin of the thread. `None` if the caller has checked access.
        2 => admin: Option<UserId>,
        /// Hides a thread of another tenant than this user's.
        2660 [Tenants] => viewer: Option<UserId>,
    }
}

crate::wire_struct! {
    /// Counts, in a bounded number of rows, the messages that were sent up to a time.
    pub struct ErasableQuery {
        /// `None` for all threads of the shard.
        1 => thread: Option<ThreadId>,
        2 => sent_until: Millis,
        3 => from: Option<CountCursor>,
        /// Also count held threads, so that the result does not reveal a legal hold.
        4 => includes_held: bool,
        /// Without `thread`, counts only this tenant's threads.
        2660 [Tenants] => tenant: Option<TenantId>,
    }
}

crate::wire_struct! {
    /// Where a count continues.
    #[derive(Copy)]
    pub struct CountCursor { 1 => thread: ThreadId, 2 => after: Seq }
}

crate::wire_struct! {
    /// A page of a count.
    pub struct Erasable { 1 => messages: u64, 2 => next: Option<CountCursor> }
}

crate::wire_struct! {
    /// Reads the cluster's maximum age.
    pub struct ClusterMaxAgeQuery {}
}

crate::wire_struct! {
    /// Erases a batch of a thread's messages that are older than its own or the cluster's maximum age, unless it is held.
    pub struct EraseOldMessages {
        1 => thread: ThreadId,
        /// The maximum age of the cluster or of the thread's tenant in seconds, if that one's job sends the command.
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
    pub struct OverdueThreadsQuery {
        1 => max_age_s: u32,
        2 => after: Option<ThreadId>,
        /// Examines only this tenant's threads.
        2660 [Tenants] => tenant: Option<TenantId>,
    }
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
    pub struct LegalHoldsQuery {
        1 => after: Option<ThreadId>,
        2 => limit: u32,
        /// Lists only the holds in this user's tenant. `None` lists those of all tenants.
        2660 [Tenants] => viewer: Option<UserId>,
    }
}

crate::wire_struct! {
    /// A thread and its hold.
    pub struct HeldThread { 1 => thread: ThreadId, 2 => title: Option<String>, 3 => hold: LegalHold }
}

crate::wire_struct! {
    /// Held threads.
    pub struct LegalHolds {
        1 => threads: Vec<HeldThread>,
        /// The last thread that was examined, if the shard stopped early because of other tenants' holds.
        2660 [Tenants] => stopped_at: Option<ThreadId>,
    }
}
