//! Storage interface of the state machine, with an overlay for uncommitted writes.
//!
//! Owns: the narrow view of storage that rules may use, and the overlay in which a batch's commands see each other.
//! Must not know: RocksDB, groups, files.
//! Invariants: keys are relative to the shard; an overlay changes nothing below it; equal writes in equal order give
//! equal digests.

use super::memo::Memos;
use super::writes::Buffers;
pub use super::writes::{Decoded, Write, Writes};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::ops::{Bound, ControlFlow};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Storage failed; fatal to the node.
#[derive(Debug, thiserror::Error)]
#[error("state tables: {0}")]
pub struct TableError(pub String);

/// Which way a scan goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// Ascending keys.
    Forward,
    /// Descending keys.
    Backward,
}

/// What a scan calls for every row.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>;

/// Decodes the rows of one family.
pub type Decoder = fn(Bytes) -> Result<Decoded, TableError>;

/// A row in the form in which storage has it.
#[derive(Debug, Clone)]
pub enum Found {
    /// The stored bytes.
    Encoded(Bytes),
    /// The result of the family's [`Decoder`].
    Decoded(Decoded),
}

/// An ordered map of rows. Rules use it as a trait object, so that they are compiled once, in this crate.
pub trait Tables {
    /// The row at `key`.
    ///
    /// # Errors
    /// [`TableError`] when storage fails.
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError>;

    /// Calls `visit` for the rows of `from..to` in the given direction until it breaks.
    ///
    /// # Errors
    /// [`TableError`] when storage fails.
    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError>;

    /// The row at `key`. Storage that caches decoded rows calls `decoder` for a row that is not cached yet.
    ///
    /// # Errors
    /// [`TableError`] when storage fails or the row is corrupt.
    fn get_decoded(&self, key: &[u8], _decoder: Decoder) -> Result<Option<Found>, TableError> {
        Ok(self.get(key)?.map(Found::Encoded))
    }

    /// The row at `key` through at least its first field, if that is in memory. `None` does not mean that there is no row.
    fn cached_first_field(&self, _key: &[u8]) -> Option<Bytes> {
        None
    }

    /// As [`Self::get`], but it may return only the outline of an [offloaded](crate::cold) row, which needs no file storage.
    ///
    /// # Errors
    /// [`TableError`] when storage fails.
    fn get_outline(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.get(key)
    }

    /// As [`Self::scan`], with the rows of [`Self::get_outline`].
    ///
    /// # Errors
    /// [`TableError`] when storage fails.
    fn scan_outlines(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.scan(from, to, direction, visit)
    }

    /// Whether the latest error was caused by a block that is not loaded. If so, the query may continue without it; see
    /// [`crate::cold::optional`].
    fn skip_missed_block(&self) -> bool {
        false
    }

    /// Whether the query has missed a block that will be fetched. The query is then repeated, so the rest of this attempt only
    /// needs to find the other blocks of its page.
    fn awaits_blocks(&self) -> bool {
        false
    }

    /// The memos of threads, if these rows are frozen and storage keeps any.
    fn memos(&self) -> Option<&dyn Memos> {
        None
    }
}

/// Rows in memory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemoryTables(pub BTreeMap<Vec<u8>, Bytes>);

impl MemoryTables {
    /// Takes an overlay's writes.
    pub fn absorb(&mut self, writes: Writes) {
        for (key, write) in writes.0 {
            match write.value {
                // The value is copied because it is part of a larger allocation.
                Some(value) => self.0.insert(key.to_vec(), Bytes::copy_from_slice(&value)),
                None => self.0.remove(&key[..]),
            };
        }
    }
}

impl Tables for MemoryTables {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        Ok(self.0.get(key).cloned())
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        if from >= to {
            return Ok(());
        }
        let mut range = self.0.range::<[u8], _>((Bound::Included(from), Bound::Excluded(to)));
        loop {
            let row = match direction {
                Direction::Forward => range.next(),
                Direction::Backward => range.next_back(),
            };
            match row {
                Some((key, value)) if visit(key, value).is_continue() => {}
                _ => return Ok(()),
            }
        }
    }
}

/// Writes not yet stored, over the rows that are.
pub struct Overlay<'a> {
    base: &'a dyn Tables,
    writes: Writes,
    digest: Option<u64>,
    pub(super) buffers: Buffers,
}

impl<'a> Overlay<'a> {
    /// An overlay without writes, and without a digest.
    pub fn new(base: &'a dyn Tables) -> Self {
        Self { base, writes: Writes::default(), digest: None, buffers: Buffers::default() }
    }

    /// An overlay without writes, whose digest continues an earlier one.
    #[must_use]
    pub fn with_digest(base: &'a dyn Tables, digest: u64) -> Self {
        Self { digest: Some(digest), ..Self::new(base) }
    }

    /// A hash chained over all that was put, deleted and [marked](Self::mark), in order; 0 of an overlay without one.
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.digest.unwrap_or(0)
    }

    fn chain(&mut self, link: impl FnOnce(u64) -> u64) {
        self.digest = self.digest.map(link);
    }

    /// Chains something that is no row into the digest.
    pub fn mark(&mut self, mark: &[u8]) {
        self.chain(|digest| xxh3_64_with_seed(mark, !digest));
    }

    /// Puts a row.
    pub fn put(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.put_bytes(key, value.into());
    }

    /// Puts a row that is already encoded.
    pub fn put_bytes(&mut self, key: impl Into<Bytes>, value: Bytes) {
        self.write(key.into(), Write { value: Some(value), decoded: None });
    }

    /// Puts the row that `encode` appends to a buffer.
    pub(super) fn put_encoded(&mut self, key: &[u8], encode: &dyn Fn(&mut Vec<u8>), decoded: Option<Decoded>) {
        let (key, value) = (self.buffers.copy(key), self.buffers.encode(encode));
        self.write(key, Write { value: Some(value), decoded });
    }

    /// Deletes a row.
    pub fn delete(&mut self, key: impl AsRef<[u8]>) {
        let key = self.buffers.copy(key.as_ref());
        self.write(key, Write { value: None, decoded: None });
    }

    fn write(&mut self, key: Bytes, write: Write) {
        self.chain(|digest| match &write.value {
            Some(value) => xxh3_64_with_seed(value, xxh3_64_with_seed(&key, digest)),
            None => !xxh3_64_with_seed(&key, digest),
        });
        self.writes.0.insert(key, write);
    }

    /// Takes the writes of an overlay over this one.
    pub fn absorb(&mut self, writes: Writes) {
        for (key, write) in writes.0 {
            self.write(key, write);
        }
    }

    /// The writes so far.
    #[must_use]
    pub fn writes(&self) -> &Writes {
        &self.writes
    }

    /// Ends the overlay.
    #[must_use]
    pub fn into_writes(self) -> Writes {
        self.writes
    }
}

impl Tables for Overlay<'_> {
    fn cached_first_field(&self, key: &[u8]) -> Option<Bytes> {
        match self.writes.0.get(key) {
            Some(write) => write.value.clone(),
            None => self.base.cached_first_field(key),
        }
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        match self.writes.0.get(key) {
            Some(write) => Ok(write.value.clone()),
            None => self.base.get(key),
        }
    }

    fn get_decoded(&self, key: &[u8], decoder: Decoder) -> Result<Option<Found>, TableError> {
        match self.writes.0.get(key) {
            Some(Write { decoded: Some(row), .. }) => Ok(Some(Found::Decoded(Arc::clone(row)))),
            Some(write) => Ok(write.value.clone().map(Found::Encoded)),
            None => self.base.get_decoded(key, decoder),
        }
    }

    fn get_outline(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        match self.writes.0.get(key) {
            Some(write) => Ok(write.value.clone()),
            None => self.base.get_outline(key),
        }
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.scan_above(self.base, (from, to), direction, visit)
    }

    fn scan_outlines(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.scan_above(&crate::cold::Outlines(self.base), (from, to), direction, visit)
    }
}

impl Overlay<'_> {
    fn scan_above(
        &self,
        base: &dyn Tables,
        (from, to): (&[u8], &[u8]),
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), TableError> {
        if from >= to {
            return Ok(());
        }
        let own = self.writes.range(from..to).map(|(key, value)| (&key[..], value.as_ref()));
        let base = |visit: Visit<'_>| base.scan(from, to, direction, visit);
        match direction {
            Direction::Forward => scan_over(own, direction, base, visit),
            Direction::Backward => scan_over(own.rev(), direction, base, visit),
        }
    }
}

/// Visits the rows that `base` scans as if `own` had been written over them; both come in `direction`.
pub(crate) fn scan_over<'a>(
    own: impl Iterator<Item = (&'a [u8], Option<&'a Bytes>)>,
    direction: Direction,
    base: impl FnOnce(Visit<'_>) -> Result<(), TableError>,
    visit: Visit<'_>,
) -> Result<(), TableError> {
    let mut own = own.peekable();
    let follows = |a: &[u8], b: &[u8]| match direction {
        Direction::Forward => a > b,
        Direction::Backward => a < b,
    };
    let mut stopped = false;
    base(&mut |key, value| {
        while let Some((own_key, own_value)) = own.next_if(|(own_key, _)| !follows(own_key, key)) {
            if let Some(own_value) = own_value
                && visit(own_key, own_value).is_break()
            {
                stopped = true;
                return ControlFlow::Break(());
            }
            if own_key == key {
                return ControlFlow::Continue(());
            }
        }
        let flow = visit(key, value);
        stopped = flow.is_break();
        flow
    })?;
    while let (false, Some((own_key, own_value))) = (stopped, own.next()) {
        if let Some(own_value) = own_value {
            stopped = visit(own_key, own_value).is_break();
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn rows(
        tables: &dyn Tables,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)> {
        let mut rows = Vec::new();
        tables
            .scan(from, to, direction, &mut |key, value| {
                rows.push((key.to_vec(), value.to_vec()));
                if rows.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })
            .unwrap();
        rows
    }

    proptest! {
        #[test]
        fn an_overlay_reads_as_if_it_were_stored(
            base in proptest::collection::btree_map(proptest::collection::vec(0u8..4, 0..3), any::<u8>(), 0..20),
            writes in proptest::collection::vec((proptest::collection::vec(0u8..4, 0..3), any::<Option<u8>>()), 0..20),
            from in proptest::collection::vec(0u8..4, 0..3),
            to in proptest::collection::vec(0u8..4, 0..3),
            backward in any::<bool>(),
            limit in 1usize..8,
        ) {
            let mut stored = MemoryTables(base.into_iter().map(|(key, value)| (key, Bytes::from(vec![value]))).collect());
            let below = stored.clone();
            let mut overlay = Overlay::new(&below);
            for (key, value) in writes {
                match value {
                    Some(value) => overlay.put(key, vec![value]),
                    None => overlay.delete(key),
                }
            }
            let direction = if backward { Direction::Backward } else { Direction::Forward };
            let seen = rows(&overlay, &from, &to, direction, limit);
            let gets: Vec<_> = (0u8..4).map(|byte| overlay.get(&[byte]).unwrap()).collect();
            stored.absorb(overlay.into_writes());
            prop_assert_eq!(seen, rows(&stored, &from, &to, direction, limit));
            for (byte, got) in (0u8..4).zip(gets) {
                prop_assert_eq!(got, stored.get(&[byte]).unwrap());
            }
        }
    }
}
