//! ④ Log writer: one thread with group commit for the logs and votes of all groups.
//!
//! Owns: the queue in front of the disk, group commit, and the answers once something is on disk.
//! Must not know: consensus; why something is written.
//! Invariants: a group's tasks reach the write-ahead log in the order they were submitted; nothing is answered before
//! the sync that covers it; after a failed write or sync nothing is written or synced again, and every task fails; the
//! queue is bounded by bytes, small tasks included.
//!
//! No send waits for entries that a majority already has on disk. They are written immediately, so that they can be applied, but
//! share the next sync of any group. If the writer is idle, the submitting thread writes them itself: that thread is about to write
//! their rows anyway, and the hand-off would wake two threads.

mod worker;

use super::codec::AppliedRow;
use super::engine::Engine;
use super::entries::Submission;
use super::error::StoreError;
use super::group::Group;
use super::mark::SyncedMark;
use super::write_times::WriteTimer;
use super::{IoFlushed, LogId, StoredMembership, Vote};
use crate::blocking;
use crate::entry::Entry;
use messenger_proto::bug_injection::{self, Bug};
use opentelemetry::global::BoxedSpan;
use std::io;
use std::ops::Range;
use std::sync::{Arc, Mutex, Weak, mpsc};
use std::thread::JoinHandle;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, oneshot};
use worker::Worker;

/// Bytes that a task without entries counts for.
const SMALL_TASK: usize = 256;

pub(crate) type Done = oneshot::Sender<Result<(), StoreError>>;

/// What the writer can be asked to write.
pub(crate) enum Task {
    /// Entries that follow the log, and the spans that end with this.
    Append { entries: Vec<Entry>, is_committed: bool, done: IoFlushed, spans: Vec<BoxedSpan> },
    /// A vote.
    Vote { vote: Vote, done: Done },
    /// The log ends where `gone` begins.
    Truncate { gone: Range<u64> },
    /// The log begins after `upto`.
    Purge { gone: Range<u64>, upto: LogId },
    /// Rows of another generation are in force, at a position that the log up to there is no longer needed for.
    Install { applied: AppliedRow, membership: StoredMembership, gone: Option<Range<u64>>, done: Done },
    /// Nothing: what was applied is to reach the disk.
    Sync,
    /// Like `Sync`, and answers once everything written before it is on disk.
    Barrier { done: Done },
    /// The group is gone but for its vote, and where its log ended.
    Destroy { forgotten: Option<LogId>, done: Done },
}

impl Task {
    fn waits_for_disk(&self) -> bool {
        match self {
            Self::Append { .. } if bug_injection::is(Bug::AckBeforeFsync) => false,
            Self::Append { .. }
            | Self::Vote { .. }
            | Self::Install { .. }
            | Self::Sync
            | Self::Barrier { .. }
            | Self::Destroy { .. } => true,
            Self::Truncate { .. } | Self::Purge { .. } => false,
        }
    }

    /// Whether it appends only entries that a majority already has.
    pub(crate) fn is_committed(&self) -> bool {
        matches!(self, Self::Append { is_committed: true, .. })
    }

    fn is_urgent(&self) -> bool {
        self.waits_for_disk() && !self.is_committed()
    }

    fn finish(self, group: &Group, result: Result<(), StoreError>) {
        match self {
            Self::Append { done, spans, .. } => {
                drop(spans);
                done.io_completed(result.map_err(io::Error::from));
            }
            Self::Vote { vote, done } => {
                if result.is_ok() {
                    group.log().vote = Some(vote);
                }
                // Whoever asked may be gone; the vote stands all the same.
                let _ = done.send(result);
            }
            Self::Install { done, .. } | Self::Barrier { done } | Self::Destroy { done, .. } => {
                let _ = done.send(result);
            }
            Self::Truncate { .. } | Self::Purge { .. } | Self::Sync => {}
        }
    }
}

/// Room in the queue.
pub(crate) struct Permit(OwnedSemaphorePermit);

struct Queued {
    group: Arc<Group>,
    submission: Submission,
    task: Task,
    permit: Permit,
}

/// The handle to the log writer; dropping it writes what is queued and ends the writer. Its thread has ended then; a task has
/// yet to.
pub(crate) struct LogWriter {
    queue: Option<mpsc::Sender<Queued>>,
    thread: Option<JoinHandle<()>>,
    worker: Weak<Mutex<Worker>>,
    /// Wakes a writer that is a task.
    wake: Option<Arc<Notify>>,
    room: Arc<Semaphore>,
    capacity: usize,
    /// How long it takes.
    pub(crate) write_timer: Arc<WriteTimer>,
}

impl LogWriter {
    pub(crate) fn start(engine: Arc<Engine>, mark: SyncedMark) -> io::Result<Self> {
        let capacity = engine.options.queue_bytes.min(Semaphore::MAX_PERMITS).min(u32::MAX as usize);
        let (queue, tasks) = mpsc::channel();
        let write_timer = Arc::new(WriteTimer::default());
        let owned = Arc::new(Mutex::new(Worker::new(engine, mark, tasks, Arc::clone(&write_timer))));
        let (worker, mut thread, mut wake) = (Arc::downgrade(&owned), None, None);
        if blocking::is_here() {
            messenger_erased::spawn(worker::take_turns(owned, Arc::clone(wake.insert(Arc::default()))));
        } else {
            thread = Some(std::thread::Builder::new().name("log-writer".into()).spawn(move || worker::run(&owned))?);
        }
        let room = Arc::new(Semaphore::new(capacity));
        Ok(Self { queue: Some(queue), thread, worker, wake, room, capacity, write_timer })
    }

    /// Waits for room for entries of so many bytes.
    pub(crate) async fn admit(&self, bytes: usize) -> Permit {
        // One that is larger than the whole queue goes alone.
        let bytes = (bytes + SMALL_TASK).min(self.capacity);
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        let permit = Arc::clone(&self.room).acquire_many_owned(bytes).await;
        Permit(permit.expect("the semaphore is never closed"))
    }

    /// Bytes that wait for the disk.
    pub(crate) fn queued_bytes(&self) -> usize {
        self.capacity - self.room.available_permits()
    }

    /// Queues a task. The caller must then release the group's log, and call [`Self::wake`] or [`Self::write_here`].
    pub(crate) fn push(&self, group: Arc<Group>, submission: Submission, task: Task, permit: Permit) {
        let queue = self.queue.as_ref().expect("taken only when dropped");
        if let Err(mpsc::SendError(queued)) = queue.send(Queued { group, submission, task, permit }) {
            // The thread is gone only if it panicked, which raised the signal.
            queued.task.finish(&queued.group, Err(StoreError::Read("the log writer has ended".into())));
        }
    }

    /// Wakes the writer.
    pub(crate) fn wake(&self) {
        if let Some(thread) = &self.thread {
            thread.thread().unpark();
        }
        if let Some(wake) = &self.wake {
            wake.notify_one();
        }
    }

    /// Writes what is queued on this thread if the writer is idle, and otherwise wakes it. It never waits for a sync.
    pub(crate) fn write_here(&self) {
        let is_done = |worker: Arc<Mutex<Worker>>| worker.try_lock().is_ok_and(|mut worker| worker.write_queued());
        if !self.worker.upgrade().is_some_and(is_done) {
            self.wake();
        }
    }
}

impl Drop for LogWriter {
    fn drop(&mut self) {
        self.queue.take();
        self.wake();
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::error!("the log writer panicked");
        }
    }
}
