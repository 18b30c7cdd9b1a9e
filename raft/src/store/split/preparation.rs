//! The background copy that precedes a split.
//!
//! Owns: the pace of the copy, the keys that were written meanwhile, and retries when the disk is short of space.
//! Must not know: how the split is committed.
//! Invariants: a key is noted after it is written, and every row before the cursor is either current in the halves or noted; the
//! noted keys are worked off at least once per [`CHANGED_MAX`]; nothing here is needed after a restart.

use super::halves::Halves;
use crate::blocking;
use crate::snapshot::SnapshotError;
use crate::store::group::Group;
use crate::store::keys::Generation;
use crate::store::snapshot::check_room;
use crate::store::writer::Task;
use crate::store::{Inner, StoreError};
use crate::types::GroupId;
use messenger_proto::split::Split;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedRwLockReadGuard, watch};
use tokio::time::{sleep, timeout};

/// With this many changed keys, the copy stops until they are updated.
const CHANGED_MAX: usize = 200_000;
/// The number of changed keys that one write updates.
const UPDATE_KEYS: usize = 128;
/// The pause after a burst of work, which leaves the processors and the disk to requests.
const REST: Duration = Duration::from_millis(3);
/// The time between two updates of finished halves.
const FOLLOW_EVERY: Duration = Duration::from_millis(20);
/// The wait after the files could not be written.
const RETRY_AFTER: Duration = Duration::from_secs(30);
/// The progress of halves that are complete.
const READY: u32 = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pace {
    Background,
    /// The group applies nothing until the copy is complete.
    Urgent,
    Cancelled,
}

/// See the module.
pub(in crate::store) struct Preparation {
    pub(in crate::store) split: Split,
    store: Arc<Inner>,
    group: Arc<Group>,
    source: Generation,
    /// `None` while nothing is being copied.
    changed: Mutex<Option<BTreeSet<Vec<u8>>>>,
    pace: watch::Sender<Pace>,
    percent: watch::Sender<u32>,
    /// Present from when all rows were copied until the commit takes it. Locked while changed keys are on their way.
    complete: tokio::sync::Mutex<Option<Halves>>,
}

impl Preparation {
    /// Starts copying. `writes` keeps the group from being destroyed until the copy has stopped.
    pub(super) fn start(
        store: Arc<Inner>,
        group: Arc<Group>,
        split: Split,
        writes: Arc<OwnedRwLockReadGuard<()>>,
    ) -> Arc<Self> {
        let source = group.machine().applied.generation;
        let (pace, percent) = (watch::Sender::new(Pace::Background), watch::Sender::new(0));
        let (changed, complete) = (Mutex::default(), tokio::sync::Mutex::default());
        let preparation = Arc::new(Self { split, store, group, source, changed, pace, percent, complete });
        let this = Arc::clone(&preparation);
        blocking::take_turns(async move {
            if let Err(error) = this.run().await {
                this.store.engine.fatal.raise("splitting a shard", &error.to_string());
            }
            this.complete.lock().await.take();
            drop(writes);
            if this.was_aborted() {
                this.reclaim();
            }
        });
        preparation
    }

    fn changed(&self) -> MutexGuard<'_, Option<BTreeSet<Vec<u8>>>> {
        self.changed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records keys that have just been written.
    pub(super) fn note<'k>(&self, keys: impl Iterator<Item = &'k [u8]>) {
        if let Some(changed) = &mut *self.changed() {
            changed.extend(keys.map(<[u8]>::to_vec));
        }
    }

    fn take_changed(&self) -> Vec<Vec<u8>> {
        let changed = self.changed().as_mut().map(std::mem::take);
        changed.into_iter().flatten().collect()
    }

    fn changed_count(&self) -> usize {
        self.changed().as_ref().map_or(0, BTreeSet::len)
    }

    pub(in crate::store) fn percent(&self) -> u32 {
        *self.percent.borrow()
    }

    /// Whether the group is waiting for the copy.
    pub(super) fn blocks_the_group(&self) -> bool {
        *self.pace.borrow() == Pace::Urgent && self.percent() < READY
    }

    /// Stops the copy and deletes the halves, unless a commit has taken them.
    pub(in crate::store) fn cancel(&self) {
        self.pace.send_replace(Pace::Cancelled);
    }

    fn is_cancelled(&self) -> bool {
        *self.pace.borrow() == Pace::Cancelled
    }

    /// Waits for a time. Returns false, at once, if the copy is cancelled.
    async fn wait(&self, time: Duration) -> bool {
        let mut pace = self.pace.subscribe();
        timeout(time, pace.wait_for(|pace| *pace == Pace::Cancelled)).await.is_err()
    }

    /// Pauses between two bursts, unless the work is urgent. Returns whether the next burst may follow.
    async fn rest(&self) -> bool {
        let (pace, has_room) = (*self.pace.borrow(), self.changed_count() < CHANGED_MAX);
        if pace == Pace::Background && has_room {
            sleep(REST).await;
        }
        pace != Pace::Cancelled && has_room
    }

    fn was_aborted(&self) -> bool {
        let extent = self.group.machine().extent;
        extent.is_some_and(|extent| ![extent.pending, extent.committed].contains(&Some(self.split)))
    }

    /// Frees the disk space of deleted halves.
    fn reclaim(&self) {
        for group in [self.group.id, GroupId::of_shard(self.split.child)] {
            // If this fails, ordinary compaction frees the space later.
            let _ = self.store.engine.reclaim(group);
        }
    }

    async fn run(&self) -> Result<(), StoreError> {
        let shard = self.split.parent;
        loop {
            match self.copy().await {
                Ok(None) => return Ok(()),
                Ok(Some(halves)) => return self.follow(halves).await,
                Err(SnapshotError::Store(error)) => return Err(error),
                Err(error) => tracing::warn!(%shard, %error, "cannot prepare the split; retrying later"),
            }
            *self.changed() = None;
            if self.percent.send_replace(0) > 0 {
                self.reclaim();
            }
            if !self.wait(RETRY_AFTER).await {
                return Ok(());
            }
        }
    }

    /// Copies every row. Returns `None` if it was cancelled.
    async fn copy(&self) -> Result<Option<Halves>, SnapshotError> {
        let (engine, group) = (&self.store.engine, self.group.id);
        check_room(engine.root(), engine.options.disk_reserve_bytes.get(), engine.row_bytes(group, self.source))?;
        let halves = Halves::reserve(&self.store, group, self.source, self.split)?;
        *self.changed() = Some(BTreeSet::new());
        let mut cursor = Some(Vec::new());
        while !self.is_cancelled() {
            let mut changed = self.take_changed();
            let Some(from) = cursor else {
                self.update(&halves, &changed).await?;
                // A commit should find little left to do.
                if changed.len() <= 8 * UPDATE_KEYS || *self.pace.borrow() == Pace::Urgent {
                    return Ok(Some(halves));
                }
                continue;
            };
            // The rows from the cursor on are yet to be read, with these changes.
            changed.truncate(changed.partition_point(|key| *key < from));
            self.update(&halves, &changed).await?;
            cursor = halves.copy_from(&from, || self.rest()).await?;
            self.percent.send_replace(cursor.as_ref().map_or(READY - 1, |key| halves.percent_before(key).max(1)));
        }
        Ok(None)
    }

    /// Keeps complete halves current until they are taken or the copy is cancelled.
    async fn follow(&self, halves: Halves) -> Result<(), StoreError> {
        *self.complete.lock().await = Some(halves);
        self.percent.send_replace(READY);
        while self.wait(FOLLOW_EVERY).await {
            let complete = self.complete.lock().await;
            let Some(halves) = &*complete else { break };
            self.update(halves, &self.take_changed()).await?;
        }
        Ok(())
    }

    async fn update(&self, halves: &Halves, changed: &[Vec<u8>]) -> Result<(), StoreError> {
        let writer = &self.store.writer;
        for keys in changed.chunks(UPDATE_KEYS) {
            halves.update(keys)?;
            if self.store.engine.owes_a_sync() && writer.queued_bytes() == 0 {
                self.group.hand_over(writer, writer.admit(0).await, Task::Sync)?;
            }
        }
        Ok(())
    }

    /// Completes the copy at full speed, and returns halves that equal the group's rows. The group must not apply anything meanwhile.
    pub(super) async fn finish(&self) -> Result<Halves, StoreError> {
        self.pace.send_if_modified(|pace| {
            let hurries = *pace == Pace::Background;
            *pace = if hurries { Pace::Urgent } else { *pace };
            hurries
        });
        let stopped = || StoreError::Read("the replica stopped during a split".into());
        let (mut percent, mut pace) = (self.percent.subscribe(), self.pace.subscribe());
        tokio::select! {
            biased;
            _ = percent.wait_for(|percent| *percent == READY) => {}
            _ = pace.wait_for(|pace| *pace == Pace::Cancelled) => return Err(stopped()),
            error = self.store.engine.fatal.raised() => return Err(error),
        }
        let halves = self.complete.lock().await.take().ok_or_else(stopped)?;
        self.update(&halves, &self.take_changed()).await?;
        Ok(halves)
    }
}
