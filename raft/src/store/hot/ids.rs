//! Bloom filter of the command ids that a group remembers.
//!
//! The filter is filled from the database while the group applies commands, a limited number of rows per write, so a start
//! scans nothing. A full filter is rebuilt in a size that fits the remaining ids. A group whose ids exceed the node's budget
//! has no filter for a while, and relies on the database's own filters.
//!
//! Owns: the filter, its construction, and its share of the node's budget.
//! Must not know: what a command id is remembered for.
//! Invariants: every stored id that sorts before the scan position is in the filter, and no other id is reported as new.

use messenger_machine::caching::COMMAND_ID_TAG;
use messenger_machine::tables::{Direction, TableError, Tables};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use xxhash_rust::xxh3::xxh3_64;

/// Rows that are scanned between two writes.
const SCAN_ROWS: usize = 512;
/// The smallest filter. A filter holds one id per byte, at which about 3% of new ids need a lookup.
const BYTES_MIN: usize = 4 * 1024;
/// A new filter has this many bytes per remaining id.
const GROWTH: usize = 4;
/// After the budget was exceeded, the next attempt waits for this many new ids per byte that was requested.
const BACKOFF: usize = 4;

/// The bytes that the filters of a node may still allocate.
#[derive(Clone)]
pub(super) struct FilterBudget(Arc<AtomicUsize>);

impl FilterBudget {
    pub(super) fn new(bytes: usize) -> Self {
        Self(Arc::new(AtomicUsize::new(bytes)))
    }

    fn allocate(&self, bytes: usize) -> Option<Bits> {
        let words = bytes / 8;
        self.0.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(words * 8)).ok()?;
        Some(Bits { words: vec![0; words], budget: self.clone() })
    }
}

/// The bits of one id are all in one word, so an access touches one cache line.
struct Bits {
    words: Vec<u64>,
    budget: FilterBudget,
}

impl Bits {
    fn bytes(&self) -> usize {
        self.words.len() * 8
    }

    fn locate(&self, key: &[u8]) -> (usize, u64) {
        let hash = xxh3_64(key);
        let mask = (0..4).fold(0_u64, |mask, part| mask | (1 << ((hash >> (6 * part)) & 63)));
        ((hash >> 24) as usize % self.words.len(), mask)
    }

    fn insert(&mut self, key: &[u8]) {
        let (word, mask) = self.locate(key);
        self.words[word] |= mask;
    }

    fn may_contain(&self, key: &[u8]) -> bool {
        let (word, mask) = self.locate(key);
        self.words[word] & mask == mask
    }
}

impl Drop for Bits {
    fn drop(&mut self) {
        self.budget.0.fetch_add(self.bytes(), Ordering::Relaxed);
    }
}

/// The filter of one group.
#[derive(Default)]
pub(super) struct IdFilter {
    bits: Option<Bits>,
    /// The first key that has not been scanned; `None` once the scan is complete.
    unscanned: Option<Vec<u8>>,
    /// Whether a part was scanned since the last write.
    has_scanned: bool,
    inserted: usize,
    deleted: usize,
    /// New ids to wait for before a filter is allocated again.
    backoff: usize,
}

impl IdFilter {
    /// Whether the key certainly does not exist.
    pub(super) fn is_new(
        &mut self,
        key: &[u8],
        budget: &FilterBudget,
        stored: &impl Tables,
    ) -> Result<bool, TableError> {
        if self.backoff == 0 && self.bits.as_ref().is_none_or(|bits| self.inserted > bits.bytes()) {
            self.restart(budget);
        }
        if !std::mem::replace(&mut self.has_scanned, true) {
            self.scan(stored)?;
        }
        let is_scanned = self.unscanned.as_deref().is_none_or(|unscanned| key < unscanned);
        Ok(is_scanned && self.bits.as_ref().is_some_and(|bits| !bits.may_contain(key)))
    }

    /// Records that a key was put or deleted.
    pub(super) fn written(&mut self, key: &[u8], exists: bool) {
        self.has_scanned = false;
        match &mut self.bits {
            Some(bits) if exists => {
                bits.insert(key);
                self.inserted += 1;
            }
            Some(_) => self.deleted += 1,
            None => self.backoff = self.backoff.saturating_sub(usize::from(exists)),
        }
    }

    fn restart(&mut self, budget: &FilterBudget) {
        let bytes = self.inserted.saturating_sub(self.deleted).saturating_mul(GROWTH).max(BYTES_MIN);
        // The old filter returns its bytes to the budget first.
        *self = Self::default();
        self.bits = budget.allocate(bytes);
        self.unscanned = Some(vec![COMMAND_ID_TAG]);
        if self.bits.is_none() {
            self.backoff = bytes.saturating_mul(BACKOFF);
        }
    }

    fn scan(&mut self, stored: &impl Tables) -> Result<(), TableError> {
        let (Some(bits), Some(from)) = (&mut self.bits, &self.unscanned) else { return Ok(()) };
        let (mut rows, mut next) = (0, None);
        stored.scan(from, &[COMMAND_ID_TAG + 1], Direction::Forward, &mut |key, _| {
            if rows == SCAN_ROWS {
                next = Some(key.to_vec());
                return ControlFlow::Break(());
            }
            bits.insert(key);
            rows += 1;
            ControlFlow::Continue(())
        })?;
        self.inserted += rows;
        self.unscanned = next;
        Ok(())
    }
}
