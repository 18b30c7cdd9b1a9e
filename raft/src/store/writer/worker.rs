//! The state of the log writer: writes batches of tasks, syncs them, and answers them.
//!
//! Owns: batching, the encoding of tasks, when a sync is due, and the cache of written entries.
//! Must not know: who submits tasks.
//! Invariants: tasks are written in the order of the queue, by whichever thread holds the lock. Only the writer's own thread syncs.

use super::{Queued, Task};
use crate::blocking;
use crate::entry::{Entry, encode_entry};
use crate::store::codec;
use crate::store::engine::Engine;
use crate::store::entries::{Submission, weight};
use crate::store::error::StoreError;
use crate::store::group::Group;
use crate::store::keys::{self, Kind, Standing};
use crate::store::mark::SyncedMark;
use crate::store::metrics;
use crate::store::options::Moment;
use crate::store::write_times::WriteTimer;
use rocksdb::WriteBatch;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Arc, Mutex, mpsc};
use std::time::{Duration, Instant};
use tokio::sync::Notify;

/// This many tasks are synced without waiting longer.
const DEFERRED_TASKS_MAX: usize = 8;

const POISONED: &str = "a panic during a write ends the log writer";

/// Raises the fatal signal if the thread panics.
struct Sentinel(Arc<Engine>);

impl Drop for Sentinel {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.fatal.raise("writing the log", "the log writer panicked");
        }
    }
}

/// What the writer does next.
enum Next {
    Sync,
    /// Sleeps until it is woken, or for this long.
    Sleep(Option<Duration>),
    End,
}

pub(super) struct Worker {
    engine: Arc<Engine>,
    mark: SyncedMark,
    tasks: mpsc::Receiver<Queued>,
    write_timer: Arc<WriteTimer>,
    /// Tasks that are written and not yet answered, oldest first.
    written: Vec<Queued>,
    /// The result of their write, if they must be synced before anything else is written.
    due: Option<Result<(), StoreError>>,
    /// When their deferred sync is due.
    sync_at: Option<Instant>,
    /// When the sleeping writer wakes by itself.
    wakes_at: Option<Instant>,
    /// Whether a batch was written since the writer last went to sleep.
    was_busy: bool,
    /// Written entries that are still in memory, oldest first.
    cached: VecDeque<(Arc<Group>, u64, Submission, usize)>,
    cached_bytes: usize,
    buffer: Vec<u8>,
}

/// The writer's thread.
pub(super) fn run(worker: &Mutex<Worker>) {
    let _sentinel = Sentinel(Arc::clone(&worker.lock().expect(POISONED).engine));
    loop {
        let mut locked = worker.lock().expect(POISONED);
        match locked.next() {
            Next::Sync => locked.finish(),
            Next::Sleep(limit) => {
                drop(locked);
                limit.map_or_else(std::thread::park, std::thread::park_timeout);
            }
            Next::End => return,
        }
    }
}

/// Runs the writer as a task, for a simulation, in which a sync takes simulated time.
pub(super) async fn take_turns(worker: Arc<Mutex<Worker>>, wake: Arc<Notify>) {
    loop {
        let next = worker.lock().expect(POISONED).next();
        match next {
            Next::Sync => {
                tokio::time::sleep(blocking::sync_here().unwrap_or_default()).await;
                worker.lock().expect(POISONED).finish();
            }
            Next::Sleep(limit) => drop(tokio::time::timeout(limit.unwrap_or(Duration::MAX), wake.notified()).await),
            Next::End => return,
        }
    }
}

impl Worker {
    pub(super) fn new(
        engine: Arc<Engine>,
        mark: SyncedMark,
        tasks: mpsc::Receiver<Queued>,
        write_timer: Arc<WriteTimer>,
    ) -> Self {
        Self {
            engine,
            mark,
            tasks,
            write_timer,
            written: Vec::new(),
            due: None,
            sync_at: None,
            wakes_at: None,
            was_busy: false,
            cached: VecDeque::new(),
            cached_bytes: 0,
            buffer: Vec::new(),
        }
    }

    /// Writes one batch on a thread that must not sync. Returns whether the writer will do the rest in time without being woken.
    pub(super) fn write_queued(&mut self) -> bool {
        if self.due.is_none()
            && let Ok(first) = self.tasks.try_recv()
        {
            self.begin(first);
        }
        self.due.is_none() && self.sync_at.is_none_or(|due| self.wakes_at.is_some_and(|at| at <= due))
    }

    /// Writes what is queued, until a sync is due or the queue is empty.
    fn next(&mut self) -> Next {
        self.wakes_at = None;
        while self.due.is_none() {
            let has_ended = match self.tasks.try_recv() {
                Ok(first) => {
                    self.begin(first);
                    continue;
                }
                Err(error) => error == mpsc::TryRecvError::Disconnected,
            };
            let now = Instant::now();
            match self.sync_at {
                Some(at) if has_ended || at <= now => {
                    self.write_timer.begin();
                    self.due = Some(Ok(()));
                }
                None if has_ended => return Next::End,
                sync_at => {
                    // A busy writer sets its timer in advance, so that the next deferred write need not wake it.
                    let in_advance = std::mem::take(&mut self.was_busy).then(|| now + self.engine.options.sync_delay);
                    self.wakes_at = sync_at.or(in_advance);
                    return Next::Sleep(self.wakes_at.map(|at| at - now));
                }
            }
        }
        Next::Sync
    }

    /// Writes a batch that starts with `first`, and decides when it is synced.
    fn begin(&mut self, first: Queued) {
        self.write_timer.begin();
        self.was_busy = true;
        let mut written = std::mem::take(&mut self.written);
        let start = written.len();
        self.gather(first, &mut written);
        let result = self.write(&written[start..]);
        self.written = written;
        let may_defer = result.is_ok()
            && self.written.len() < DEFERRED_TASKS_MAX
            && self.written.iter().any(|queued| queued.task.waits_for_disk())
            && !self.written.iter().any(|queued| queued.task.is_urgent())
            && !self.engine.owes_a_sync();
        if !may_defer {
            self.due = Some(result);
            return;
        }
        // Other writers request a sync only if the queue is empty.
        for Queued { permit, .. } in &mut self.written {
            drop(permit.0.split(permit.0.num_permits()));
        }
        self.sync_at.get_or_insert(Instant::now() + self.engine.options.sync_delay);
        self.write_timer.end();
    }

    /// Syncs the written tasks, and answers them.
    fn finish(&mut self) {
        let Some(written) = self.due.take() else { return };
        let mut tasks = std::mem::take(&mut self.written);
        let result = &written.and_then(|()| self.sync(&tasks));
        self.sync_at = None;
        self.write_timer.end();
        for Queued { group, submission, task, permit } in tasks.drain(..) {
            if let (Ok(()), Task::Append { entries, .. }) = (result, &task) {
                self.note_cached(&group, entries, submission);
            }
            task.finish(&group, result.clone());
            if result.is_err() {
                group.note_failed();
            }
            drop(permit.0);
        }
        self.written = tasks;
        self.evict();
    }

    /// Adds `first` and the tasks behind it, up to the size of a batch.
    fn gather(&self, first: Queued, tasks: &mut Vec<Queued>) {
        let mut bytes = first.permit.0.num_permits();
        tasks.push(first);
        while bytes < self.engine.options.batch_bytes
            && let Ok(next) = self.tasks.try_recv()
        {
            bytes += next.permit.0.num_permits();
            tasks.push(next);
        }
    }

    fn write(&mut self, tasks: &[Queued]) -> Result<(), StoreError> {
        self.engine.fatal.check()?;
        let bytes: usize = tasks.iter().map(|queued| queued.permit.0.num_permits()).sum();
        let mut batch = WriteBatch::with_capacity_bytes(bytes);
        for queued in tasks {
            self.encode(queued, &mut batch);
        }
        let number = self.mark.next().to_be_bytes();
        for (family, key) in keys::BATCH {
            batch.put_cf(self.engine.family(family), key, number);
        }
        metrics::batch(tasks.len(), batch.size_in_bytes());
        self.engine.reach(Moment::Writing)?;
        self.engine.write(batch)?;
        for queued in tasks {
            queued.group.note_written(queued.submission);
        }
        Ok(())
    }

    fn sync(&mut self, tasks: &[Queued]) -> Result<(), StoreError> {
        if tasks.iter().any(|queued| queued.task.waits_for_disk()) {
            let begun = Instant::now();
            self.engine.sync()?;
            metrics::synced(begun.elapsed());
            self.mark.advance().map_err(|error| self.engine.fatal.raise("recording a sync", &error.to_string()))?;
        }
        Ok(())
    }

    fn encode(&mut self, queued: &Queued, batch: &mut WriteBatch) {
        let group = queued.group.id;
        let [log, meta, state] = [keys::LOG, keys::META, keys::STATE].map(|name| self.engine.family(name));
        let remove = |batch: &mut WriteBatch, gone: &Range<u64>| {
            batch.delete_range_cf(log, keys::log(group, gone.start), keys::log(group, gone.end));
        };
        match &queued.task {
            Task::Append { entries, .. } => {
                for entry in entries {
                    self.buffer.clear();
                    encode_entry(entry, &mut self.buffer);
                    batch.put_cf(log, keys::log(group, entry.log_id.index), &self.buffer);
                }
                // Known to be committed and, from this batch on, in the log.
                let committed = entries.last().and_then(|last| queued.group.log().take_committed(last.log_id.index));
                if let Some(id) = committed {
                    batch.put_cf(meta, keys::meta(group, Kind::Committed), codec::encode_log_id(&id));
                }
            }
            Task::Vote { vote, .. } => batch.put_cf(meta, keys::meta(group, Kind::Vote), codec::encode_vote(vote)),
            Task::Truncate { gone } => remove(batch, gone),
            Task::Purge { gone, upto } => {
                remove(batch, gone);
                batch.put_cf(meta, keys::meta(group, Kind::Purged), codec::encode_log_id(upto));
            }
            Task::Install { applied, membership, gone, .. } => {
                batch.put_cf(state, keys::standing(group, Standing::Applied), codec::encode_applied(applied));
                batch.put_cf(state, keys::standing(group, Standing::Membership), codec::encode_membership(membership));
                if let (Some(gone), Some(at)) = (gone, &applied.log_id) {
                    remove(batch, gone);
                    batch.put_cf(meta, keys::meta(group, Kind::Purged), codec::encode_log_id(at));
                }
            }
            Task::Sync | Task::Barrier { .. } => {}
            Task::Destroy { forgotten, .. } => {
                // All of it, whatever memory says is left.
                batch.delete_range_cf(log, keys::log(group, 0).to_vec(), keys::log_end(group));
                let rows = group.0.to_be_bytes();
                batch.delete_range_cf(state, rows.to_vec(), keys::successor(&rows));
                for kind in Kind::ALL.into_iter().filter(|kind| !kind.outlives_the_group()) {
                    batch.delete_cf(meta, keys::meta(group, kind));
                }
                if let Some(id) = forgotten {
                    batch.put_cf(meta, keys::meta(group, Kind::Forgotten), codec::encode_log_id(id));
                }
            }
        }
    }

    fn note_cached(&mut self, group: &Arc<Group>, entries: &[Entry], submission: Submission) {
        let Some(last) = entries.last() else { return };
        let bytes = entries.iter().map(weight).sum();
        self.cached_bytes += bytes;
        self.cached.push_back((Arc::clone(group), last.log_id.index, submission, bytes));
    }

    fn evict(&mut self) {
        while self.cached_bytes > self.engine.options.log_cache_bytes
            && let Some((group, index, submission, bytes)) = self.cached.pop_front()
        {
            group.log().evict(index, submission);
            self.cached_bytes -= bytes;
        }
    }
}
