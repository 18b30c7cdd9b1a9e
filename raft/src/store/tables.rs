//! Row storage of a group, as its state machine reads and writes it.
//!
//! Owns: the machine's [`Tables`] over the database: the rows as they are for applying, and frozen views for queries.
//! Must not know: what the rows mean.
//! Invariants: a row of another group or generation is never seen; a view does not change, and belongs to the applied
//! position it names.

use super::codec::{self, AppliedRow};
use super::engine::{Engine, bounds, read_error};
use super::error::StoreError;
use super::hot::{HotRows, MemoView};
use super::keys::{self, Generation, STATE_PREFIX, Standing};
use super::reads::StateReads;
use super::touched::Changes;
use super::{Inner, LogId, metrics};
use crate::types::GroupId;
use bytes::Bytes;
use messenger_machine::memo::Memos;
use messenger_machine::tables::{Decoder, Direction, Found, TableError, Tables, Visit, Writes};
use messenger_proto::ids::LogIndex;
use rocksdb::{DB, DBPinnableSlice, DBRawIterator, SnapshotWithThreadMode, WriteBatch};
use std::cell::Cell;
use std::sync::Arc;
use xxhash_rust::xxh3::Xxh3;

fn row_key(prefix: [u8; STATE_PREFIX], key: &[u8]) -> Vec<u8> {
    let mut full = Vec::with_capacity(STATE_PREFIX + key.len());
    full.extend_from_slice(&prefix);
    full.extend_from_slice(key);
    full
}

/// Calls `access` with the database key of a row, which is on the stack unless it is unusually long.
fn with_row_key<R>(prefix: [u8; STATE_PREFIX], key: &[u8], access: impl FnOnce(&[u8]) -> R) -> R {
    let mut buffer = [0; 160];
    let Some(full) = buffer.get_mut(..STATE_PREFIX + key.len()) else { return access(&row_key(prefix, key)) };
    full[..STATE_PREFIX].copy_from_slice(&prefix);
    full[STATE_PREFIX..].copy_from_slice(key);
    access(full)
}

fn owned(row: Result<Option<DBPinnableSlice<'_>>, StoreError>) -> Result<Option<Bytes>, TableError> {
    Ok(row?.map(|row| Bytes::copy_from_slice(&row)))
}

/// The rows as they are; for the one who writes them.
pub(super) struct GroupRows<'a> {
    engine: &'a Engine,
    hot: &'a HotRows,
    generation: Generation,
    prefix: [u8; STATE_PREFIX],
    /// The lookups and scans that reached the database.
    pub(super) reads: Cell<u64>,
}

impl<'a> GroupRows<'a> {
    pub(super) fn new(engine: &'a Engine, hot: &'a HotRows, group: GroupId, generation: Generation) -> Self {
        Self { engine, hot, generation, prefix: keys::state_prefix(group, generation), reads: Cell::new(0) }
    }

    /// The database key of a row.
    fn key(&self, key: &[u8]) -> Vec<u8> {
        row_key(self.prefix, key)
    }

    /// Has a batch of writes put and delete rows.
    pub(super) fn write(&self, writes: &Writes, batch: &mut WriteBatch) {
        let state = self.engine.family(keys::STATE);
        for (key, value) in writes {
            with_row_key(self.prefix, key, |key| match value {
                Some(value) => batch.put_cf(state, key, value),
                None => batch.delete_cf(state, key),
            });
        }
    }
}

impl Tables for GroupRows<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.hot.get(self.generation, key, &Uncached(self))
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        Uncached(self).scan(from, to, direction, visit)
    }

    fn get_decoded(&self, key: &[u8], decoder: Decoder) -> Result<Option<Found>, TableError> {
        self.hot.get_decoded(self.generation, key, decoder, &Uncached(self))
    }

    fn cached_first_field(&self, key: &[u8]) -> Option<Bytes> {
        self.hot.first_field(self.generation, key)
    }
}

/// The same rows, read from the database.
struct Uncached<'a>(&'a GroupRows<'a>);

impl Uncached<'_> {
    fn begin_read(&self) -> StateReads<'_> {
        self.0.reads.update(|reads| reads + 1);
        StateReads { engine: self.0.engine, snapshot: None }
    }
}

impl Tables for Uncached<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        with_row_key(self.0.prefix, key, |key| owned(self.begin_read().get(key)))
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        if from >= to {
            return Ok(());
        }
        Ok(self.begin_read().scan(&self.0.key(from), &self.0.key(to), direction, visit)?)
    }
}

/// Reads a group's rows; cheap to clone.
#[derive(Clone)]
pub struct GroupReader {
    store: Arc<Inner>,
    group: GroupId,
}

impl GroupReader {
    pub(super) fn new(store: Arc<Inner>, group: GroupId) -> Self {
        Self { store, group }
    }

    /// Raises the signal that the process must end: rows can't be read that must be there.
    pub fn fail(&self, doing: &str, reason: &str) {
        // The signal is what matters; nobody waits for the error.
        let _ = self.store.engine.fatal.raise(doing, reason);
    }

    /// Says that all rows are about to be read, so that it is noted from here on what changes.
    pub fn note_changes(&self) {
        if let Ok(group) = self.store.group(self.group) {
            group.touched().look();
        }
    }

    /// Which rows may have been written since the entry at `index`; `None` if that is not known: nobody read them all about
    /// then through [`GroupReader::note_changes`], or not in this process.
    #[must_use]
    pub fn changes_since(&self, index: LogIndex) -> Option<Changes> {
        self.store.group(self.group).ok()?.touched().since(index.0)
    }

    /// The rows as of now, frozen. Short-lived: while it lives, nothing it sees is reclaimed.
    ///
    /// Should the group's position be unreadable, so is every row.
    #[must_use]
    pub fn view(&self) -> GroupTables<'_> {
        GroupTables::new(&self.store.engine, self.group)
    }

    /// As [`Self::view`], with the memos of unchanged threads.
    #[must_use]
    pub fn query_view(&self) -> QueryTables<'_> {
        let rows = self.view();
        let memos = rows.row().ok().zip(self.store.group(self.group).ok());
        let memos = memos.map(|(row, group)| group.memos.view(row.generation, row.log_id.map_or(0, |at| at.index)));
        QueryTables { rows, memos, reads: Cell::new(0) }
    }
}

/// The frozen view of one query.
pub struct QueryTables<'a> {
    rows: GroupTables<'a>,
    memos: Option<MemoView>,
    reads: Cell<u64>,
}

impl Tables for QueryTables<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.reads.update(|reads| reads + 1);
        self.rows.get(key)
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.reads.update(|reads| reads + 1);
        self.rows.scan(from, to, direction, visit)
    }

    fn memos(&self) -> Option<&dyn Memos> {
        self.memos.as_ref().map(|memos| memos as &dyn Memos)
    }
}

impl Drop for QueryTables<'_> {
    fn drop(&mut self) {
        metrics::query_reads(self.reads.get());
    }
}

/// A frozen view of a group's rows.
pub struct GroupTables<'a> {
    engine: &'a Engine,
    snapshot: SnapshotWithThreadMode<'a, DB>,
    group: GroupId,
    applied: Result<AppliedRow, StoreError>,
}

impl<'a> GroupTables<'a> {
    pub(super) fn new(engine: &'a Engine, group: GroupId) -> Self {
        let snapshot = engine.db().snapshot();
        let applied = StateReads { engine, snapshot: Some(&snapshot) }
            .get(&keys::standing(group, Standing::Applied))
            .and_then(|row| row.map_or_else(|| Ok(AppliedRow::default()), |row| codec::decode_applied(&row)));
        Self { engine, snapshot, group, applied }
    }

    /// A view of a generation that is not in use yet.
    pub(super) fn of_generation(engine: &'a Engine, group: GroupId, generation: Generation) -> Self {
        let applied = Ok(AppliedRow { generation, ..AppliedRow::default() });
        Self { engine, snapshot: engine.db().snapshot(), group, applied }
    }

    /// The last entry whose effects are seen.
    ///
    /// # Errors
    /// [`StoreError`] when it can't be read.
    pub fn applied(&self) -> Result<Option<LogId>, StoreError> {
        Ok(self.row()?.log_id)
    }

    /// The hash chained over every write up to [`GroupTables::applied`]: equal on every replica at one position.
    ///
    /// # Errors
    /// [`StoreError`] when it can't be read.
    pub fn digest(&self) -> Result<u64, StoreError> {
        Ok(self.row()?.digest)
    }

    /// The hash over every row: equal for equal rows, however they came to be. Reads the whole group.
    ///
    /// # Errors
    /// [`StoreError`] when a row can't be read.
    pub fn full_hash(&self) -> Result<u64, StoreError> {
        let mut hash = RowHash::default();
        let mut rows = self.rows()?;
        rows.seek_to_first();
        while let Some((key, value)) = rows.item() {
            hash.add(&key[STATE_PREFIX..], value);
            rows.next();
        }
        rows.status().map_err(|error| read_error(&error))?;
        Ok(hash.finish())
    }

    pub(super) fn row(&self) -> Result<AppliedRow, StoreError> {
        self.applied.clone()
    }

    pub(super) fn membership(&self) -> Result<super::StoredMembership, StoreError> {
        let row = self.reads().get(&keys::standing(self.group, Standing::Membership))?;
        Ok(row.map(|row| codec::decode_membership(&row)).transpose()?.unwrap_or_default())
    }

    /// All rows, keys with their prefix.
    pub(super) fn rows(&self) -> Result<DBRawIterator<'_>, StoreError> {
        let prefix = self.prefix()?;
        let all = bounds(prefix.to_vec(), keys::successor(&prefix));
        Ok(self.snapshot.raw_iterator_cf_opt(self.engine.family(keys::STATE), all))
    }

    fn prefix(&self) -> Result<[u8; STATE_PREFIX], StoreError> {
        Ok(keys::state_prefix(self.group, self.row()?.generation))
    }

    fn reads(&self) -> StateReads<'_> {
        StateReads { engine: self.engine, snapshot: Some(&self.snapshot) }
    }
}

impl Tables for GroupTables<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        with_row_key(self.prefix()?, key, |key| owned(self.reads().get(key)))
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        if from >= to {
            return Ok(());
        }
        let prefix = self.prefix()?;
        Ok(self.reads().scan(&row_key(prefix, from), &row_key(prefix, to), direction, visit)?)
    }
}

/// A hash over rows in key order.
#[derive(Default)]
pub(super) struct RowHash(Xxh3);

impl RowHash {
    pub(super) fn add(&mut self, key: &[u8], value: &[u8]) {
        self.0.update(&(key.len() as u64).to_be_bytes());
        self.0.update(key);
        self.0.update(&(value.len() as u64).to_be_bytes());
        self.0.update(value);
    }

    pub(super) fn finish(&self) -> u64 {
        self.0.digest()
    }
}
