//! Run history of a data directory: one row for each start, by which outdated copies are detected.
//!
//! Owns: this node's runs, the latest run that each other node was met in, and the note that the directory is outdated.
//! Must not know: how nodes tell each other of their runs.
//! Invariants: a run is on disk before anyone hears of it, and so is every batch that is said to be synced: so only a copy
//! made before lacks what others know of this node. A directory that was found outdated stays so.

use super::engine::{Engine, read_error};
use super::error::StoreError;
use super::mark::SyncedMark;
use super::{Inner, Store, keys};
use crate::types::{Run, RunProgress};
use messenger_proto::ids::{NodeId, RunId, StoreId};
use messenger_proto::timeline::BeginTimeline;
use messenger_proto::wire::Wire;
use messenger_proto::wire_struct;
use rocksdb::WriteBatch;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

/// Runs that a directory remembers. Of an earlier one it can't be said any more that it is missing.
const RUNS_KEPT: u64 = 1_000;

wire_struct! {
    /// A run of this node, and the last batch of the log that it began with.
    struct RunRow { 1 => id: RunId, 2 => began_at: u64 }
}

wire_struct! {
    /// The latest run that another node was met in.
    struct PeerRow { 1 => store: StoreId, 2 => number: u64, 3 => id: RunId, 4 => synced: u64 }
}

/// How far the log writer has come.
pub(super) struct Batches {
    /// The last batch that there was when the directory was opened.
    found: u64,
    synced: Arc<AtomicU64>,
}

impl Batches {
    pub(super) fn of(mark: &SyncedMark) -> Self {
        Self { found: mark.last(), synced: mark.told() }
    }
}

/// The runs of an open data directory, from the first that is remembered to the one that goes on.
pub struct RunHistory {
    // Whoever tells others of runs does not keep the directory open.
    store: Weak<Inner>,
    own: Run,
    runs: BTreeMap<u64, RunRow>,
    synced: Arc<AtomicU64>,
}

impl Store {
    /// Why the directory is outdated; `None` unless that was found before.
    ///
    /// # Errors
    /// [`StoreError`] when it can't be read.
    pub fn outdated(&self) -> Result<Option<String>, StoreError> {
        let why = self.0.engine.get(keys::META, keys::OUTDATED)?;
        Ok(why.map(|why| String::from_utf8_lossy(&why).into_owned()))
    }

    /// Records that the cluster needs a new timeline, because this node has discarded history. On disk when it returns.
    pub(crate) fn require_timeline(&self, timeline: &BeginTimeline) -> Result<(), StoreError> {
        let mut batch = WriteBatch::default();
        batch.put_cf(self.0.engine.family(keys::META), keys::REQUIRED_TIMELINE, timeline.to_wire());
        self.0.engine.write(batch)?;
        self.0.engine.sync()
    }

    /// Deletes the record of [`Store::require_timeline`]. On disk when it returns.
    pub(crate) fn clear_required_timeline(&self) -> Result<(), StoreError> {
        let mut batch = WriteBatch::default();
        batch.delete_cf(self.0.engine.family(keys::META), keys::REQUIRED_TIMELINE);
        self.0.engine.write(batch)?;
        self.0.engine.sync()
    }

    /// The argument of the last call to [`Store::require_timeline`].
    pub(crate) fn required_timeline(&self) -> Result<Option<BeginTimeline>, StoreError> {
        let row = self.0.engine.get(keys::META, keys::REQUIRED_TIMELINE)?;
        let timeline = row.map(|row| BeginTimeline::from_wire(&row)).transpose();
        timeline.map_err(|error| StoreError::Corrupt(format!("cannot read the required timeline: {error}")))
    }

    /// Begins a run: once for each start, before this node says anything to others. On disk when it returns.
    ///
    /// # Errors
    /// [`StoreError`] when the runs can't be read or written.
    pub fn begin_run(&self) -> Result<RunHistory, StoreError> {
        let engine = &self.0.engine;
        let mut runs: BTreeMap<u64, RunRow> = read(engine, keys::RUNS)?.into_iter().collect();
        let last = runs.last_key_value().map_or(0, |(number, _)| *number);
        let number = last.checked_add(1).ok_or_else(|| StoreError::Corrupt("invalid run number".into()))?;
        let synced = Arc::clone(&self.0.batches.synced);
        let began_at = self.0.batches.found.max(synced.load(Ordering::Acquire));
        let (id, meta) = (RunId(rand::random()), engine.family(keys::META));
        let row = RunRow { id, began_at };
        let mut batch = WriteBatch::default();
        batch.put_cf(meta, keys::run(number), row.to_wire());
        runs.insert(number, row);
        let kept = runs.split_off(&number.saturating_sub(RUNS_KEPT - 1));
        for forgotten in runs.keys() {
            batch.delete_cf(meta, keys::run(*forgotten));
        }
        engine.write(batch)?;
        engine.sync()?;
        Ok(RunHistory { store: Arc::downgrade(&self.0), own: Run { number, id }, runs: kept, synced })
    }
}

impl RunHistory {
    /// The run that goes on, and how far it is.
    #[must_use]
    pub fn own(&self) -> RunProgress {
        RunProgress { run: self.own, synced: self.synced.load(Ordering::Acquire) }
    }

    /// Whether the directory has a run that somebody knows, and all that was synced in it; also if that run is too long ago to
    /// tell.
    #[must_use]
    pub fn has(&self, known: &RunProgress) -> bool {
        let number = known.run.number;
        if self.runs.first_key_value().is_some_and(|(oldest, _)| number < *oldest) {
            return true;
        }
        let after = number.checked_add(1).and_then(|next| self.runs.get(&next)).map(|next| next.began_at);
        let reached = after.unwrap_or_else(|| self.own().synced);
        self.runs.get(&number).is_some_and(|run| run.id == known.run.id) && known.synced <= reached
    }

    /// Notes for good that the directory is outdated. On disk when it returns, unless storage fails: then the next start finds
    /// out anew.
    pub fn condemn(&self, why: &str) {
        let noted = self.write(true, |engine, batch| batch.put_cf(engine.family(keys::META), keys::OUTDATED, why));
        if let Err(error) = noted {
            tracing::warn!(%error, "failed to mark the data directory as outdated");
        }
    }

    /// The latest run that each other node was met in, with the data directory it ran on.
    ///
    /// # Errors
    /// [`StoreError`] when they can't be read.
    pub fn peers(&self) -> Result<Vec<(NodeId, StoreId, RunProgress)>, StoreError> {
        let rows = read::<PeerRow>(&self.open()?.engine, keys::PEER_RUNS)?;
        let peer = |(node, row): (u64, PeerRow)| {
            let PeerRow { store, number, id, synced } = row;
            (NodeId(node), store, RunProgress { run: Run { number, id }, synced })
        };
        Ok(rows.into_iter().map(peer).collect())
    }

    /// Remembers the latest runs of other nodes; on disk when it returns if `synced`.
    ///
    /// # Errors
    /// [`StoreError`] when storage fails or the directory is closed.
    pub fn note_peers(&self, peers: &[(NodeId, StoreId, RunProgress)], synced: bool) -> Result<(), StoreError> {
        self.write(synced, |engine, batch| {
            for (node, store, RunProgress { run: Run { number, id }, synced }) in peers {
                let row = PeerRow { store: *store, number: *number, id: *id, synced: *synced };
                batch.put_cf(engine.family(keys::META), keys::peer_run(*node), row.to_wire());
            }
        })
    }

    fn open(&self) -> Result<Arc<Inner>, StoreError> {
        self.store.upgrade().ok_or_else(|| StoreError::Read("the data directory is closed".into()))
    }

    fn write(&self, synced: bool, fill: impl FnOnce(&Engine, &mut WriteBatch)) -> Result<(), StoreError> {
        let store = self.open()?;
        let mut batch = WriteBatch::default();
        fill(&store.engine, &mut batch);
        store.engine.write(batch)?;
        if synced { store.engine.sync() } else { Ok(()) }
    }
}

/// The rows of a range, by number.
fn read<R: Wire>(engine: &Engine, (from, to): ([u8; 1], [u8; 1])) -> Result<Vec<(u64, R)>, StoreError> {
    let mut rows = engine.iterate(keys::META, from.to_vec(), to.to_vec());
    rows.seek_to_first();
    let mut found = Vec::new();
    while let (Some(key), Some(value)) = (rows.key(), rows.value()) {
        let row = keys::parse_numbered(key).zip(R::from_wire(value).ok());
        found.push(row.ok_or_else(|| StoreError::Corrupt("a run can't be read".into()))?);
        rows.next();
    }
    rows.status().map_err(|error| read_error(&error))?;
    Ok(found)
}
