//! Message search on the replicas of this node.
//!
//! When a message is applied, the hook records in the [`backlog`] that its thread has changed. Within two seconds the [`indexer`]
//! reads the thread's new rows and commits them to the index. A search ([`answer`]) takes candidates from the index, adds the
//! changes that are still in the backlog, and checks each against the rows.
//!
//! Owns: the state that the apply path, the indexer and searches share.
//! Must not know: the index format, or who may read a message.
//! Invariants: the apply path never waits for the index, and no failure of the index stops the node. A node that stores no readable
//! thread has no index files, threads or timers.

mod answer;
mod backlog;
mod documents;
mod indexer;
mod reader;

pub use messenger_search::{Query, QueryError};
pub(crate) use reader::{IndexReader, Waiting};

use backlog::Backlog;
use messenger_proto::event::Event;
use messenger_proto::ids::ShardId;
use messenger_search::Snapshot;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{Notify, Semaphore, watch};

/// The maximum number of searches that run at once, if the node has as many processors.
const SEARCHES_MAX: usize = 8;

/// The location and the memory of a node's index.
#[derive(Debug, Clone)]
pub struct SearchOptions {
    /// The directory, which only the index uses.
    pub directory: PathBuf,
    /// The memory for indexing, at least 32 MiB. Half is for the write buffer, an eighth for the backlog, an eighth for the rows
    /// of one round, and the rest is left for merges.
    pub memory_bytes: usize,
}

impl SearchOptions {
    fn buffer_bytes(&self) -> usize {
        self.memory_bytes / 2
    }

    fn backlog_bytes(&self) -> usize {
        self.memory_bytes / 8
    }

    fn round_bytes(&self) -> usize {
        self.memory_bytes / 8
    }
}

/// The search index of a node. Cheap to clone.
#[derive(Clone)]
pub struct Search(Arc<Shared>);

struct Shared {
    options: SearchOptions,
    state: Mutex<State>,
    /// Starts the indexer's next round early.
    wake: Notify,
    /// Changes after each round.
    rounds: watch::Sender<()>,
    searches: Arc<Semaphore>,
}

/// The backlog and the snapshot change together, so every applied change is in at least one of them.
struct State {
    backlog: Backlog,
    snapshot: Option<Snapshot>,
    /// The number of times that the snapshot was withdrawn, after which any thread may be missing from the index.
    withdrawals: u64,
    /// The index may contain the documents of threads that this node no longer stores.
    needs_sweep: bool,
    /// A search failed, so the files must be validated.
    is_suspect: bool,
}

impl Search {
    pub(crate) fn new(options: SearchOptions) -> Self {
        let backlog = Backlog::new(options.backlog_bytes());
        let state = Mutex::new(State { backlog, snapshot: None, withdrawals: 0, needs_sweep: true, is_suspect: false });
        let searches = crate::blocking::cores().clamp(2, SEARCHES_MAX);
        let searches = Arc::new(Semaphore::new(searches));
        Self(Arc::new(Shared { options, state, wake: Notify::new(), rounds: watch::Sender::new(()), searches }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn suspect(&self, error: &dyn std::fmt::Display) {
        tracing::warn!(%error, "a search failed; validating the search index");
        self.state().is_suspect = true;
        self.0.wake.notify_one();
    }

    /// Records the events that a replica has applied.
    pub(crate) fn note(&self, shard: ShardId, events: &[Event]) {
        let mut changes = events.iter().filter_map(backlog::Change::of).peekable();
        if changes.peek().is_none() {
            return;
        }
        let mut state = self.state();
        changes.for_each(|change| state.backlog.note(shard, change));
        // The indexer has a timer only while the index is open.
        let is_waiting = state.snapshot.is_none() && state.backlog.threads() > 0;
        if is_waiting || state.backlog.is_filling() {
            self.0.wake.notify_one();
        }
    }

    /// Compares all of a shard's threads with the index, because its replica starts or its rows were replaced.
    pub(crate) fn rescan(&self, shard: ShardId) {
        let mut state = self.state();
        state.backlog.rescan(shard);
        // A snapshot from after a split lacks the child's threads, and the child may never be stored here.
        state.needs_sweep = true;
        self.0.wake.notify_one();
    }

    /// Removes the documents of a replica that was destroyed.
    pub(crate) fn remove(&self, shard: ShardId) {
        let mut state = self.state();
        state.backlog.remove(shard);
        state.needs_sweep = true;
        self.0.wake.notify_one();
    }
}
