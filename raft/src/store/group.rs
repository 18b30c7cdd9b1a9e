//! In-memory state of a group's storage.
//!
//! Owns: the group's log and how far its machine is, and the one step in which both memory and the writer's queue change.
//! Must not know: the database, except to load from it once.
//! Invariants: what is submitted to the writer is in memory already, and in the same order.

use super::codec::{self, AppliedRow};
use super::engine::Engine;
use super::entries::{GroupLog, Submission};
use super::error::StoreError;
use super::hot::GroupMemos;
use super::keys::{self, Generation, Standing};
use super::snapshot::Shortage;
use super::split::Preparation;
use super::touched::Touched;
use super::writer::{LogWriter, Permit, Task};
use super::{LogId, SnapshotMeta, StoredMembership};
use crate::entry::Entry;
use crate::trace;
use crate::types::GroupId;
use messenger_proto::split::Extent;
use std::ops::Range;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use tokio::sync::{Notify, RwLock};

/// How far a group's machine is.
#[derive(Clone, Default)]
pub(crate) struct MachineState {
    pub(crate) applied: AppliedRow,
    pub(crate) membership: StoredMembership,
    /// The snapshot that the consensus core knows of.
    pub(crate) snapshot: Option<SnapshotMeta>,
    /// The last generation given to a snapshot being received.
    pub(crate) reserved: Option<Generation>,
    /// What is known of snapshots for which the disk had no room.
    pub(crate) shortage: Shortage,
    /// Whether the group has had a state machine in this process.
    pub(super) has_run: bool,
    /// Whether the consensus core of its last state machine has stopped.
    pub(super) has_stopped: bool,
    /// The extent in the rows, while the group runs.
    pub(super) extent: Option<Extent>,
    pub(super) preparation: Weak<Preparation>,
    /// The size of the rows when they were last measured.
    pub(super) bytes: u64,
    /// The number of commands applied in this process.
    pub(super) commands: u64,
}

impl MachineState {
    fn load(engine: &Engine, group: GroupId) -> Result<Self, StoreError> {
        let membership = engine.get(keys::STATE, &keys::standing(group, Standing::Membership))?;
        Ok(Self {
            applied: engine.applied(group)?,
            membership: membership.map(|row| codec::decode_membership(&row)).transpose()?.unwrap_or_default(),
            ..Self::default()
        })
    }

    /// What a snapshot of now covers.
    pub(crate) fn covers(&self) -> SnapshotMeta {
        SnapshotMeta { last_log_id: self.applied.log_id, last_membership: self.membership.clone() }
    }

    /// A generation that no row has.
    pub(crate) fn reserve(&mut self) -> Generation {
        let highest = self.reserved.max(Some(self.applied.generation)).unwrap_or(Generation::FIRST);
        let next = Generation(highest.0 + 1);
        self.reserved = Some(next);
        next
    }
}

/// A group of this node.
pub(crate) struct Group {
    pub(crate) id: GroupId,
    log: Mutex<GroupLog>,
    machine: Mutex<MachineState>,
    /// Rows written lately.
    touched: Mutex<Touched>,
    pub(super) memos: Arc<GroupMemos>,
    written: Notify,
    /// Shared by the machines that write the group's rows; whoever destroys them waits until there is none.
    pub(crate) writers: Arc<RwLock<()>>,
    /// Shared by the snapshots that are on their way to other replicas, or wait for their turn.
    on_their_way: Arc<()>,
}

impl Group {
    pub(crate) fn load(engine: &Engine, id: GroupId) -> Result<Self, StoreError> {
        let log = Mutex::new(GroupLog::load(engine, id)?);
        let machine = MachineState::load(engine, id)?;
        let touched = Mutex::new(Touched::after(machine.applied.log_id.map_or(0, |id| id.index)));
        let (machine, written) = (Mutex::new(machine), Notify::new());
        let memos = Arc::new(GroupMemos::new(&engine.memo_cache));
        Ok(Self { id, log, machine, touched, memos, written, writers: Arc::default(), on_their_way: Arc::default() })
    }

    /// As long as it is kept, a snapshot of the group is on its way.
    pub(crate) fn send(&self) -> Arc<()> {
        Arc::clone(&self.on_their_way)
    }

    pub(crate) fn is_sent(&self) -> bool {
        Arc::strong_count(&self.on_their_way) > 1
    }

    /// Makes sure that the log can bring the rows up to date: a damaged database may lack the end of either.
    pub(crate) fn check(&self) -> Result<(), StoreError> {
        let (log, applied) = (self.log(), self.machine().applied.log_id);
        let problem = if applied > log.last {
            "has an applied position beyond the end of its log"
        } else if applied < log.purged {
            "has an applied position before the start of its log"
        } else {
            return Ok(());
        };
        let (id, last, purged) = (self.id, log.last, log.purged);
        Err(StoreError::Corrupt(format!("group {id} {problem}: {applied:?}, {purged:?}..{last:?}")))
    }

    /// Resets the state that describes the group's rows, after they have been destroyed.
    pub(super) fn forget_rows(&self) {
        let mut machine = self.machine();
        *machine = MachineState { reserved: machine.reserved, has_run: true, ..MachineState::default() };
        *self.touched() = Touched::default();
        self.memos.clear();
    }

    pub(crate) fn log(&self) -> MutexGuard<'_, GroupLog> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn machine(&self) -> MutexGuard<'_, MachineState> {
        self.machine.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn touched(&self) -> MutexGuard<'_, Touched> {
        self.touched.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the log in memory and hands `task` to the writer, in one step, so that both happen in the same order.
    fn submit(
        self: &Arc<Self>,
        writer: &LogWriter,
        permit: Permit,
        change: impl FnOnce(&mut GroupLog, Submission) -> Result<Option<Task>, StoreError>,
    ) -> Result<(), StoreError> {
        let mut log = self.log();
        let submission = Submission(log.submitted.0 + 1);
        let Some(task) = change(&mut log, submission)? else { return Ok(()) };
        log.submitted = submission;
        let is_committed = task.is_committed();
        writer.push(Arc::clone(self), submission, task, permit);
        drop(log);
        if is_committed {
            writer.write_here();
        } else {
            writer.wake();
        }
        Ok(())
    }

    pub(crate) fn append(
        self: &Arc<Self>,
        writer: &LogWriter,
        permit: Permit,
        entries: Vec<Entry>,
        done: super::IoFlushed,
    ) -> Result<(), StoreError> {
        let spans = trace::of_entries("append", self.id, entries.iter());
        self.submit(writer, permit, |log, submission| {
            log.append(&entries, submission)?;
            Ok(Some(Task::Append { entries, is_committed: log.last <= log.leader_commit, done, spans }))
        })
    }

    pub(crate) fn truncate_after(
        self: &Arc<Self>,
        writer: &LogWriter,
        permit: Permit,
        keep: Option<LogId>,
    ) -> Result<(), StoreError> {
        self.submit(writer, permit, |log, _| {
            let gone = log.truncate_after(keep);
            Ok((!gone.is_empty()).then_some(Task::Truncate { gone }))
        })
    }

    pub(crate) fn purge(self: &Arc<Self>, writer: &LogWriter, permit: Permit, upto: LogId) -> Result<(), StoreError> {
        self.submit(writer, permit, |log, submission| {
            Ok(log.purge(upto, submission).map(|gone| Task::Purge { gone, upto }))
        })
    }

    /// Hands over a task that leaves the log in memory as it is.
    pub(crate) fn hand_over(
        self: &Arc<Self>,
        writer: &LogWriter,
        permit: Permit,
        task: Task,
    ) -> Result<(), StoreError> {
        self.submit(writer, permit, |_, _| Ok(Some(task)))
    }

    /// Puts an installed snapshot in force, and with it ends the log that it covers; see [`GroupLog::cover`].
    pub(crate) fn install(
        self: &Arc<Self>,
        writer: &LogWriter,
        permit: Permit,
        at: LogId,
        matches: bool,
        make: impl FnOnce(Option<Range<u64>>) -> Task,
    ) -> Result<(), StoreError> {
        self.submit(writer, permit, |log, submission| Ok(Some(make(log.cover(at, matches, submission)))))
    }

    /// Forgets the group but for its vote and where its log ended.
    pub(crate) fn destroy(
        self: &Arc<Self>,
        writer: &LogWriter,
        permit: Permit,
        guards_votes: bool,
        done: tokio::sync::oneshot::Sender<Result<(), StoreError>>,
    ) -> Result<(), StoreError> {
        self.submit(writer, permit, |log, _| {
            log.forget();
            if !guards_votes {
                // Any position prevents a second initialization of the group.
                log.forgotten = Some(crate::entry::log_id(0, 0, 0));
            }
            Ok(Some(Task::Destroy { forgotten: log.forgotten, done }))
        })
    }

    /// The writer has written up to a submission.
    pub(crate) fn note_written(&self, submission: Submission) {
        let mut log = self.log();
        log.written = log.written.max(submission);
        drop(log);
        self.written.notify_waiters();
    }

    /// Wakes those who wait for a write that will not come.
    pub(crate) fn note_failed(&self) {
        self.written.notify_waiters();
    }

    /// Waits until the entry at `index` is in the write-ahead log, unless the log does not hold it at all.
    pub(crate) async fn wait_written(&self, engine: &Engine, index: u64) -> Result<(), StoreError> {
        loop {
            let mut notified = pin!(self.written.notified());
            notified.as_mut().enable();
            if !self.log().is_pending(index) {
                return Ok(());
            }
            tokio::select! {
                () = notified => {}
                error = engine.fatal.raised() => return Err(error),
            }
        }
    }
}
