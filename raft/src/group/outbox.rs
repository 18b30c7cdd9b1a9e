//! Outbox for effects on other shards: the leader delivers, followers only store the rows.
//!
//! Owns: the life of the workers that carry a group's outbox rows to the shards they are for (see [`dispatcher`]) and tell
//! threads of their members (see [`member_updates`]), and the barrier that an answer waits at until that is done.
//! Must not know: how another shard is reached (see [`CrossShard`]).
//! Invariants: delivery is at least once and receivers are idempotent, so a death between delivery and the removal of
//! a row only repeats it; a row leaves the outbox only after its receiver acknowledged it on disk at a majority.
//!
//! These rows are no jobs (see [`super::jobs`]): answers wait for them, so they go at once and in bulk, are removed many at a
//! time, and pause by the shard that does not answer, not row by row.

mod backoff;
mod block_updates;
mod dispatcher;
mod member_updates;

use super::outcome::Proposed;
use super::proposer::Proposer;

use crate::store::GroupReader;
use block_updates::DueAccounts;
use dispatcher::Dispatcher;
use futures_util::future::{BoxFuture, join_all};
use member_updates::MemberUpdates;
use messenger_machine::tables::TableError;
use messenger_proto::command::{IndexMembership, Op, OutboxBarrier};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{ShardId, ThreadId, UserId};
use messenger_proto::member_snapshot::MemberSnapshot;
use messenger_proto::request::CommandHeader;
use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, watch};

/// The most users whose marks are skipped. Responses wait for those of further users until their deadline.
const UNREACHABLE_MAX: usize = 100_000;

/// Why it is not certain that something arrived at another shard. It is tried again, whatever this says.
#[derive(Debug, Clone, thiserror::Error)]
pub enum NotArrived {
    /// The node is starting, and has no way to other shards yet.
    #[error("the node is starting")]
    Starting,
    /// The shard was not reached, or refused.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

impl NotArrived {
    /// Whether nothing but a fault explains it: what is delivered is never refused for what it says, so a refusal that
    /// trying again does not mend holds its rows back until someone looks.
    fn is_strange(&self) -> bool {
        matches!(self, Self::Refused(refusal) if !refusal.code.retryable())
    }

    /// Whether the shard has split, and this node does not have the new slot table yet.
    fn is_wrong_shard(&self) -> bool {
        matches!(self, Self::Refused(refusal) if refusal.is_wrong_shard())
    }
}

/// The result of recording in this group's log that something was delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Recorded {
    Yes,
    /// The shard has split, and some of the rows belong to the child, whose leader delivers them again.
    Moved,
    No,
}

async fn record(proposer: &Proposer, op: impl Into<Op>) -> Recorded {
    match proposer.propose_own(&CommandHeader::INTERNAL.with(op)).await {
        Ok(Proposed::Applied(Ok(_))) => Recorded::Yes,
        Ok(Proposed::Applied(Err(refusal))) if refusal.is_wrong_shard() => Recorded::Moved,
        _ => Recorded::No,
    }
}

/// The result of delivering a membership change: the snapshot of a new member, if there is one.
pub type Delivered = Result<Option<MemberSnapshot>, NotArrived>;

/// The way to other shards' leaders.
pub trait CrossShard: Send + Sync + 'static {
    /// The user's shard: changes for one shard arrive or fail together. `None` while it is not known.
    fn shard_of(&self, user: &UserId) -> Option<ShardId>;

    /// Has a change of membership applied at the user's shard, and returns what that says of a new member.
    ///
    /// Resolves to an error when that is not certain; the caller tries again.
    fn deliver(&self, change: IndexMembership) -> BoxFuture<'_, Delivered>;

    /// Delivers changes for one shard, in a single call if possible. Returns one result per change, in the same order.
    fn deliver_all(&self, changes: Vec<IndexMembership>) -> BoxFuture<'_, Vec<Delivered>> {
        Box::pin(join_all(changes.into_iter().map(|change| self.deliver(change))))
    }

    /// The thread's shard; `None` while it is not known.
    fn shard_of_thread(&self, thread: ThreadId) -> Option<ShardId>;

    /// The threads of `other` that a service account is also in. They only receive a changed block early, so any may be omitted.
    fn shared_threads(&self, _account: UserId, _other: UserId) -> BoxFuture<'_, Result<Vec<ThreadId>, NotArrived>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Applies a user's member snapshot at up to [`messenger_proto::limits::MEMBER_SNAPSHOT_THREADS_MAX`] threads of one shard. If
    /// that shard has split, this may fail with [`Refusal::wrong_shard`], and the caller groups the threads again.
    ///
    /// Resolves to an error as [`CrossShard::deliver`].
    fn tell(
        &self,
        user: UserId,
        snapshot: MemberSnapshot,
        threads: Vec<ThreadId>,
    ) -> BoxFuture<'_, Result<(), NotArrived>>;
}

/// A group's outbox at this replica; cheap to clone.
#[derive(Clone)]
pub struct Outbox {
    reader: GroupReader,
    /// For the dispatcher and the member updates.
    wake: Arc<[Notify; 2]>,
    /// Advances whenever rows have left the outbox.
    progress: watch::Sender<u64>,
    /// The users with an undelivered mark whose shards have been failing for a while. No response waits for their marks.
    unreachable: Arc<Mutex<HashSet<UserId>>>,
}

impl Outbox {
    /// An outbox whose worker is yet to be started.
    #[must_use]
    pub fn new(reader: GroupReader) -> Self {
        Self { reader, wake: Arc::default(), progress: watch::Sender::new(0), unreachable: Arc::default() }
    }

    fn unreachable(&self) -> MutexGuard<'_, HashSet<UserId>> {
        self.unreachable.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stops responses from waiting for a user's marks, which are still delivered later.
    fn skip_marks_of(&self, user: &UserId) {
        let mut users = self.unreachable();
        if users.len() < UNREACHABLE_MAX && users.insert(user.clone()) {
            drop(users);
            self.removed();
        }
    }

    fn dispatcher_wake(&self) -> &Notify {
        let [dispatcher, _] = self.wake.as_ref();
        dispatcher
    }

    fn member_updates_wake(&self) -> &Notify {
        let [_, member_updates] = self.wake.as_ref();
        member_updates
    }

    /// Says that rows may have been added, or that this replica may have come to lead.
    pub fn wake(&self) {
        for wake in self.wake.iter() {
            wake.notify_one();
        }
    }

    /// Says that rows were removed, whichever node delivered them: answers may wait here that were begun while this
    /// replica led.
    pub(super) fn removed(&self) {
        self.progress.send_modify(|count| *count += 1);
    }

    /// Advances whenever rows have left; look at the rows after taking it.
    pub(super) fn progress(&self) -> watch::Receiver<u64> {
        self.progress.subscribe()
    }

    fn is_pending(&self, barrier: &OutboxBarrier) -> Result<bool, TableError> {
        let view = self.reader.view();
        let unmarked = messenger_machine::marks_pending(&view, barrier)?;
        let awaits_mark = unmarked.iter().any(|user| !self.unreachable().contains(user));
        Ok(awaits_mark || messenger_machine::outbox_pending(&view, barrier)?)
    }

    /// Waits until no row behind `barrier` is left; the caller bounds the wait.
    pub async fn passed(&self, barrier: &OutboxBarrier) {
        let mut progress = self.progress.subscribe();
        loop {
            progress.mark_unchanged();
            match self.is_pending(barrier) {
                Ok(false) => return,
                Ok(true) => self.wake(),
                Err(error) => self.reader.fail("reading the outbox", &error.to_string()),
            }
            if progress.changed().await.is_err() {
                return;
            }
        }
    }

    /// Delivers rows while `leads` holds; ends when `stopped` resolves.
    pub async fn work(
        self,
        proposer: Proposer,
        cross: Arc<dyn CrossShard>,
        round_trip: Duration,
        leads: impl Fn() -> bool + Send + Sync,
        stopped: impl Future<Output = ()> + Send,
    ) {
        let dispatcher = Dispatcher::new(&self, &proposer, cross.as_ref(), round_trip);
        let accounts = DueAccounts::default();
        let member_updates = MemberUpdates::new(&self, &proposer, cross.as_ref(), &accounts);
        tokio::select! {
            () = dispatcher.run(&leads) => {}
            () = member_updates.run(&leads) => {}
            () = block_updates::run(&self.reader, cross.as_ref(), &accounts, &leads) => {}
            () = stopped => {}
        }
    }
}
