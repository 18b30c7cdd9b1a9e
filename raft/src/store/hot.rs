//! Row cache of a node, used by the applying task of each group.
//!
//! Owns: the division of the cache's memory, and which part answers a lookup of each [`AccessPattern`].
//! Must not know: what rows mean.
//! Invariants: a lookup returns exactly what the database holds, provided that every change within a generation is reported to
//! [`HotRows::written`]; nothing is carried over to another state machine or another generation, which a snapshot or a split
//! starts; all groups together stay within one byte limit.

mod ids;
mod pool;
mod recent;
#[cfg(test)]
mod tests;

use super::keys::Generation;
use bytes::Bytes;
use ids::{FilterBudget, IdFilter};
use messenger_machine::caching::{AccessPattern, first_field};
use messenger_machine::tables::{TableError, Tables};
use pool::{Pool, Weighted};
use recent::RecentValues;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Larger rows are read from the database each time.
const ROW_BYTES: usize = 4_096;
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

impl Weighted for Option<Bytes> {
    fn heap_bytes(&self) -> usize {
        self.as_ref().map_or(0, Bytes::len)
    }
}

/// The memory that the groups of a node share.
pub(crate) struct RowCache {
    owners: AtomicU64,
    /// Rows that were read; `None` for one that does not exist.
    rows: Pool<Option<Bytes>>,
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
            AccessPattern::CommandId | AccessPattern::WriteOnly => stored.get(key),
            AccessPattern::Recent => {
                if let Some(row) = cache.recent.get(owner, key) {
                    return Ok(Some(row));
                }
                let row = stored.get(key)?;
                cache.recent.set(owner, key, row.as_deref());
                Ok(row)
            }
            AccessPattern::Repeated | AccessPattern::RecentFirstField => {
                if let Some(row) = cache.rows.get(owner, key) {
                    return Ok(row);
                }
                let row = stored.get(key)?;
                if row.heap_bytes() <= ROW_BYTES {
                    cache.rows.insert(owner, key, row.clone());
                }
                Ok(row)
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

    /// Records rows that were put (`Some`) or deleted (`None`) in the database.
    pub(crate) fn written<'w>(
        &self,
        generation: Generation,
        writes: impl Iterator<Item = (&'w [u8], Option<&'w Bytes>)>,
    ) {
        let (cache, mut group) = (&*self.cache, self.of(generation));
        let owner = group.owner;
        for (key, value) in writes {
            let value = value.map(|value| &value[..]);
            // The value is copied because it may be part of a larger allocation.
            let update = |_: &Option<Bytes>| {
                value.is_none_or(|value| value.len() <= ROW_BYTES).then(|| value.map(Bytes::copy_from_slice))
            };
            match AccessPattern::of(key) {
                AccessPattern::Repeated => cache.rows.update(owner, key, update),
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
