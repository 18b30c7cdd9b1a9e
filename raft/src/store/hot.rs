//! Row cache of a node, used by the applying task of each group.
//!
//! Owns: the division of the cache's memory, and which part answers a lookup of each [`AccessPattern`].
//! Must not know: what rows mean.
//! Invariants: a lookup returns exactly what the database holds, provided that every change within a generation is reported to
//! [`HotRows::written`]; nothing is carried over to another state machine or another generation, which a snapshot or a split
//! starts; all groups together stay within one byte limit.

mod ids;
mod memos;
mod pool;
mod recent;
#[cfg(test)]
mod tests;

pub(crate) use memos::{GroupMemos, MemoCache, MemoView};

use super::keys::Generation;
use bytes::Bytes;
use ids::{FilterBudget, IdFilter};
use messenger_machine::caching::{AccessPattern, first_field};
use messenger_machine::tables::{Decoded, Decoder, Found, TableError, Tables, Write};
use pool::{Pool, Weighted};
use recent::RecentValues;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Larger rows are read from the database each time.
const ROW_BYTES: usize = 4_096;
/// The estimated heap memory of a decoded row, per byte of its encoding.
const DECODED_GROWTH: usize = 4;
/// Each shared table has this many locks, so that groups rarely wait for each other.
const STRIPES: usize = 16;
/// Recent values are read within seconds, so a larger table would only occupy the processor's caches.
const RECENT_BYTES_MAX: usize = 4 << 20;

/// Identifies the rows of one group until they are invalidated. Entries of an earlier owner are unreachable and age out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Owner(u64);

impl Owner {
    fn hash(self, key: &[u8]) -> u64 {
        xxh3_64_with_seed(key, self.0)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A row in the cache.
#[derive(Clone)]
enum Cached {
    Absent,
    Encoded(Bytes),
    /// The row, and its encoded length.
    Decoded(Decoded, usize),
}

impl Cached {
    /// The entry for a row that was written, unless the row is too large.
    fn of_write(write: &Write) -> Option<Self> {
        match (&write.value, &write.decoded) {
            (None, _) => Some(Self::Absent),
            (Some(value), _) if value.len() > ROW_BYTES => None,
            (Some(value), Some(row)) => Some(Self::Decoded(Arc::clone(row), value.len())),
            // The value is copied because it is part of a larger allocation.
            (Some(value), None) => Some(Self::Encoded(Bytes::copy_from_slice(value))),
        }
    }
}

impl Weighted for Cached {
    fn heap_bytes(&self) -> usize {
        match self {
            Self::Absent => 0,
            Self::Encoded(value) => value.len(),
            Self::Decoded(row, length) => size_of_val(&**row) + DECODED_GROWTH * length,
        }
    }
}

/// The memory that the groups of a node share.
pub(crate) struct RowCache {
    owners: AtomicU64,
    /// Rows that were read, including absent ones.
    rows: Pool<Cached>,
    recent: RecentValues,
    filters: FilterBudget,
}

impl RowCache {
    pub(crate) fn new(bytes: usize) -> Self {
        Self {
            owners: AtomicU64::new(0),
            rows: Pool::new(bytes / 2),
            recent: RecentValues::new((bytes / 8).min(RECENT_BYTES_MAX)),
            filters: FilterBudget::new(bytes / 4),
        }
    }

    fn empty_group(&self, generation: Generation) -> GroupCache {
        let owner = Owner(self.owners.fetch_add(1, Ordering::Relaxed));
        GroupCache { generation, owner, ids: IdFilter::default() }
    }
}

struct GroupCache {
    generation: Generation,
    owner: Owner,
    ids: IdFilter,
}

/// One group's access to the cache.
pub(crate) struct HotRows {
    cache: Arc<RowCache>,
    group: Mutex<GroupCache>,
}

impl HotRows {
    pub(crate) fn new(cache: &Arc<RowCache>) -> Self {
        Self { cache: Arc::clone(cache), group: Mutex::new(cache.empty_group(Generation::FIRST)) }
    }

    fn of(&self, generation: Generation) -> MutexGuard<'_, GroupCache> {
        let mut group = lock(&self.group);
        if group.generation != generation {
            *group = self.cache.empty_group(generation);
        }
        group
    }

    /// The row at `key`, from memory if possible and otherwise from `stored`.
    pub(crate) fn get(
        &self,
        generation: Generation,
        key: &[u8],
        stored: &impl Tables,
    ) -> Result<Option<Bytes>, TableError> {
        let (cache, mut group) = (&*self.cache, self.of(generation));
        let owner = group.owner;
        match AccessPattern::of(key) {
            AccessPattern::CommandId if group.ids.is_new(key, &cache.filters, stored)? => Ok(None),
            AccessPattern::CommandId | AccessPattern::WriteOnly | AccessPattern::Decoded => stored.get(key),
            AccessPattern::Recent => {
                if let Some(row) = cache.recent.get(owner, key) {
                    return Ok(Some(row));
                }
                let row = stored.get(key)?;
                cache.recent.set(owner, key, row.as_deref());
                Ok(row)
            }
            AccessPattern::Repeated | AccessPattern::RecentFirstField => {
                match cache.rows.get(owner, key) {
                    Some(Cached::Absent) => return Ok(None),
                    Some(Cached::Encoded(row)) => return Ok(Some(row)),
                    Some(Cached::Decoded(..)) | None => {}
                }
                let row = stored.get(key)?;
                if row.as_ref().is_none_or(|row| row.len() <= ROW_BYTES) {
                    cache.rows.insert(owner, key, row.clone().map_or(Cached::Absent, Cached::Encoded));
                }
                Ok(row)
            }
        }
    }

    /// See [`Tables::get_decoded`].
    pub(crate) fn get_decoded(
        &self,
        generation: Generation,
        key: &[u8],
        decoder: Decoder,
        stored: &impl Tables,
    ) -> Result<Option<Found>, TableError> {
        if AccessPattern::of(key) != AccessPattern::Decoded {
            return Ok(self.get(generation, key, stored)?.map(Found::Encoded));
        }
        let (rows, owner) = (&self.cache.rows, self.of(generation).owner);
        let value = match rows.get(owner, key) {
            Some(Cached::Absent) => return Ok(None),
            Some(Cached::Decoded(row, _)) => return Ok(Some(Found::Decoded(row))),
            Some(Cached::Encoded(value)) => Some(value),
            None => stored.get(key)?,
        };
        match value {
            None => {
                rows.insert(owner, key, Cached::Absent);
                Ok(None)
            }
            Some(value) if value.len() > ROW_BYTES => Ok(Some(Found::Encoded(value))),
            Some(value) => {
                let (length, row) = (value.len(), decoder(value)?);
                rows.insert(owner, key, Cached::Decoded(Arc::clone(&row), length));
                Ok(Some(Found::Decoded(row)))
            }
        }
    }

    /// See [`Tables::cached_first_field`].
    pub(crate) fn first_field(&self, generation: Generation, key: &[u8]) -> Option<Bytes> {
        if AccessPattern::of(key) != AccessPattern::RecentFirstField {
            return None;
        }
        self.cache.recent.get(self.of(generation).owner, key)
    }

    /// Records rows that were put or deleted in the database.
    pub(crate) fn written<'w>(&self, generation: Generation, writes: impl Iterator<Item = (&'w [u8], &'w Write)>) {
        let (cache, mut group) = (&*self.cache, self.of(generation));
        let owner = group.owner;
        for (key, write) in writes {
            let (value, update) = (write.value.as_deref(), |_: &Cached| Cached::of_write(write));
            match AccessPattern::of(key) {
                AccessPattern::Repeated | AccessPattern::Decoded => cache.rows.update(owner, key, update),
                AccessPattern::Recent => cache.recent.set(owner, key, value),
                AccessPattern::RecentFirstField => {
                    cache.rows.update(owner, key, update);
                    cache.recent.set(owner, key, value.and_then(first_field));
                }
                AccessPattern::CommandId => group.ids.written(key, value.is_some()),
                AccessPattern::WriteOnly => {}
            }
        }
    }
}
