//! Offline application of log entries to rows that must not be modified.
//!
//! Owns: the changes that the entries make, and the division of the rows when an entry commits a split.
//! Must not know: where the rows and the entries come from, or whether the entries were committed.
//! Invariants: the result equals the rows of a replica that applied the same entries. Memory holds only the changed rows.

use super::meta;
use super::split::{self, Half};
use crate::engine::apply::{Applied, Outputs, apply_for};
use crate::engine::rows::shard::{ShardKey, ShardRow};
use crate::engine::rows::{self, families};
use crate::engine::step::FRESH;
use crate::engine::tables::{Direction, MemoryTables, Overlay, TableError, Tables, Visit, scan_over};
use bytes::Bytes;
use messenger_proto::command::{CommandBatch, CommandResult};
use messenger_proto::ids::{LogIndex, Millis};
use messenger_proto::meta::ClusterState;
use messenger_proto::slot::SLOT_COUNT;
use messenger_proto::split::{Extent, Split};
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;
use std::ops::{Bound, ControlFlow, Range};
use std::sync::Arc;

const ALL_SLOTS: Range<u16> = 0..SLOT_COUNT;

/// The rows of a group after some log entries.
#[derive(Clone)]
pub struct Replay {
    base: Arc<dyn Tables + Send + Sync>,
    /// `None` marks a deleted row.
    changes: BTreeMap<Vec<u8>, Option<Bytes>>,
    /// Rows of other slots are hidden.
    slots: Range<u16>,
}

fn decode(index: LogIndex, batch: &Bytes) -> Result<CommandBatch, TableError> {
    CommandBatch::decode_from(batch.clone())
        .map_err(|error| TableError(format!("log entry {index} is not a command batch: {error}")))
}

impl Replay {
    /// Starts from the rows of `base`.
    #[must_use]
    pub fn new(base: Arc<dyn Tables + Send + Sync>) -> Self {
        Self { base, changes: BTreeMap::new(), slots: ALL_SLOTS }
    }

    /// An empty replacement for a lost shard. Its sequence numbers start beyond any that can have been assigned before `now`.
    #[must_use]
    pub fn lost(now: Millis) -> Self {
        let mut tables = MemoryTables::default();
        let mut overlay = Overlay::new(&tables);
        let ahead = super::restore::numbers_since(Millis(0), now);
        rows::put(&mut overlay, &ShardKey, &ShardRow { ahead, ..FRESH });
        let writes = overlay.into_writes();
        tables.absorb(writes);
        Self::new(Arc::new(tables))
    }

    /// Applies an encoded command batch of a shard. If it commits a split, these rows become the parent's, and the child's are
    /// returned.
    ///
    /// # Errors
    /// [`TableError`] when the batch or a row cannot be read.
    pub fn apply(&mut self, index: LogIndex, batch: &Bytes) -> Result<Option<(Split, Self)>, TableError> {
        let split = self.run(index, &decode(index, batch)?)?.split;
        split.map(|split| Ok((split, self.divide(split)?))).transpose()
    }

    /// Like [`Self::apply`], but returns the result of each command instead of a child.
    ///
    /// # Errors
    /// [`TableError`] when a row cannot be read.
    pub fn results(&mut self, index: LogIndex, batch: &CommandBatch) -> Result<Vec<CommandResult>, TableError> {
        let Applied { results, split, .. } = self.run(index, batch)?;
        split.map(|split| self.divide(split)).transpose()?;
        Ok(results)
    }

    fn run(&mut self, index: LogIndex, batch: &CommandBatch) -> Result<Applied, TableError> {
        self.write(|rows| apply_for(rows, index, batch, Outputs { replies: false, live_events: false }))
    }

    /// Makes these rows the parent's, and returns the child's.
    fn divide(&mut self, split: Split) -> Result<Self, TableError> {
        let mut child = self.clone();
        (self.slots.end, child.slots.start) = (split.at as u16, split.at as u16);
        self.write(|rows| split::settle_half(rows, Half::Lower, split))?;
        child.write(|rows| split::settle_half(rows, Half::Upper, split))?;
        Ok(child)
    }

    /// Applies an encoded command batch of the meta group.
    ///
    /// # Errors
    /// [`TableError`] when the batch or a row cannot be read.
    pub fn apply_meta(&mut self, index: LogIndex, batch: &Bytes) -> Result<(), TableError> {
        self.meta_results(index, &decode(index, batch)?).map(drop)
    }

    /// Like [`Self::apply_meta`], and returns the result of each command.
    ///
    /// # Errors
    /// [`TableError`] when a row cannot be read.
    pub fn meta_results(&mut self, index: LogIndex, batch: &CommandBatch) -> Result<Vec<CommandResult>, TableError> {
        Ok(self.write(|rows| meta::apply(rows, index, batch))?.results)
    }

    /// The rows of some of the shard's slots, as a complete shard. The part that is [`Half::Lower`] keeps the shard's statistics.
    ///
    /// # Errors
    /// [`TableError`] when a row cannot be read.
    pub fn narrow(&self, slots: Range<u16>, half: Half) -> Result<Self, TableError> {
        let (from, to) = (slots.start.into(), slots.end.into());
        let mut part = Self { slots, ..self.clone() };
        if let Some(shard) = rows::get(self, &ShardKey)? {
            let extent = Some(Extent { from, to, pending: None, committed: None, settled: 0 });
            part.write(|rows| split::store_half(rows, half, &ShardRow { extent, ..shard }))?;
        }
        Ok(part)
    }

    /// Whether the rows from the key `from` up to the key `to`, which is excluded, are known to be those of the base.
    #[must_use]
    pub fn is_unchanged(&self, from: &[u8], to: &[u8]) -> bool {
        let range = (Bound::Included(from), Bound::Excluded(to));
        self.slots == ALL_SLOTS && from < to && self.changes.range::<[u8], _>(range).next().is_none()
    }

    /// The cluster record, if these are the meta group's rows.
    ///
    /// # Errors
    /// [`TableError`] when it cannot be read.
    pub fn record(&self) -> Result<Option<ClusterState>, TableError> {
        meta::layout::load(self)
    }

    /// The time of the last change, or 0 if there was none.
    ///
    /// # Errors
    /// [`TableError`] when the shard's row cannot be read.
    pub fn clock(&self) -> Result<Millis, TableError> {
        Ok(rows::get(self, &ShardKey)?.map_or(Millis(0), |shard| shard.last))
    }

    /// Whether the shard has only part of a backup's rows.
    ///
    /// # Errors
    /// [`TableError`] when the shard's row cannot be read.
    pub fn is_loading(&self) -> Result<bool, TableError> {
        Ok(rows::get(self, &ShardKey)?.and_then(|shard| shard.load).is_some_and(|load| !load.whole))
    }

    pub(crate) fn write<T>(
        &mut self,
        change: impl FnOnce(&mut Overlay<'_>) -> Result<T, TableError>,
    ) -> Result<T, TableError> {
        let mut overlay = Overlay::new(&*self);
        let result = change(&mut overlay)?;
        let writes = overlay.into_writes();
        for (key, value) in &writes {
            // The value is copied because it is part of a larger allocation.
            self.changes.insert(key.to_vec(), value.as_deref().map(Bytes::copy_from_slice));
        }
        Ok(result)
    }

    fn owns(&self, key: &[u8], value: &[u8]) -> Result<bool, TableError> {
        if self.slots == ALL_SLOTS {
            return Ok(true);
        }
        Ok(families::division(key)?.slot_of(key, value)?.is_none_or(|slot| self.slots.contains(&slot.get())))
    }
}

impl Tables for Replay {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        let value = match self.changes.get(key) {
            Some(changed) => changed.clone(),
            None => self.base.get(key)?,
        };
        let Some(value) = value else { return Ok(None) };
        Ok(self.owns(key, &value)?.then_some(value))
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        if from >= to {
            return Ok(());
        }
        let mut outcome = Ok(());
        let mut visit_owned = |key: &[u8], value: &[u8]| match self.owns(key, value) {
            Ok(true) => visit(key, value),
            Ok(false) => ControlFlow::Continue(()),
            Err(error) => {
                outcome = Err(error);
                ControlFlow::Break(())
            }
        };
        let changes = self.changes.range::<[u8], _>((Bound::Included(from), Bound::Excluded(to)));
        let changes = changes.map(|(key, value)| (&key[..], value.as_ref()));
        let base = |visit: Visit<'_>| self.base.scan(from, to, direction, visit);
        match direction {
            Direction::Forward => scan_over(changes, direction, base, &mut visit_owned)?,
            Direction::Backward => scan_over(changes.rev(), direction, base, &mut visit_owned)?,
        }
        outcome
    }
}
