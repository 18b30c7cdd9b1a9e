//! Least-recently-used cache with a byte limit, shared by the groups of a node.
//!
//! Owns: storage and eviction of entries, and the accounting of their memory.
//! Must not know: what keys and values mean.
//! Invariants: an entry is returned only for the owner and key that it was stored under; the entries never exceed the limit.

use super::{Owner, STRIPES, lock};
use lru::LruCache;
use std::sync::{Mutex, MutexGuard};

/// Approximate bytes of an entry besides its key and value: the list node, the table slot and the allocator's rounding.
const ENTRY_OVERHEAD: usize = 160;

/// A value whose memory is accounted for.
pub(super) trait Weighted: Clone {
    /// The bytes that the value holds on the heap.
    fn heap_bytes(&self) -> usize;
}

struct Entry<V> {
    owner: Owner,
    key: Box<[u8]>,
    value: V,
}

impl<V: Weighted> Entry<V> {
    fn bytes(&self) -> usize {
        ENTRY_OVERHEAD + self.key.len() + self.value.heap_bytes()
    }

    fn is(&self, owner: Owner, key: &[u8]) -> bool {
        self.owner == owner && *self.key == *key
    }
}

struct Stripe<V> {
    /// Indexed by hash, so that a lookup allocates nothing. Entries with equal hashes replace each other.
    entries: LruCache<u64, Entry<V>>,
    bytes: usize,
}

impl<V: Weighted> Stripe<V> {
    fn evict_to(&mut self, limit: usize) {
        while self.bytes > limit
            && let Some((_, entry)) = self.entries.pop_lru()
        {
            self.bytes -= entry.bytes();
        }
    }
}

/// The cache. It allocates memory as it fills.
pub(super) struct Pool<V> {
    stripes: [Mutex<Stripe<V>>; STRIPES],
    stripe_bytes: usize,
}

impl<V: Weighted> Pool<V> {
    pub(super) fn new(bytes: usize) -> Self {
        let stripes = std::array::from_fn(|_| Mutex::new(Stripe { entries: LruCache::unbounded(), bytes: 0 }));
        Self { stripes, stripe_bytes: bytes / STRIPES }
    }

    fn stripe(&self, hash: u64) -> MutexGuard<'_, Stripe<V>> {
        lock(&self.stripes[hash as usize % STRIPES])
    }

    pub(super) fn get(&self, owner: Owner, key: &[u8]) -> Option<V> {
        self.read(owner, key, V::clone)
    }

    /// Calls `read` with the value of an entry, while its stripe is locked.
    pub(super) fn read<T>(&self, owner: Owner, key: &[u8], read: impl FnOnce(&V) -> T) -> Option<T> {
        let hash = owner.hash(key);
        self.stripe(hash).entries.get(&hash).filter(|entry| entry.is(owner, key)).map(|entry| read(&entry.value))
    }

    /// Passes the value of an entry, if there is one, to `change`, and stores what it returns. The stripe stays locked meanwhile.
    pub(super) fn replace(&self, owner: Owner, key: &[u8], change: impl FnOnce(Option<V>) -> Option<V>) {
        let hash = owner.hash(key);
        let mut stripe = self.stripe(hash);
        let removed = stripe.entries.pop(&hash);
        stripe.bytes -= removed.as_ref().map_or(0, Entry::bytes);
        let (stored_key, value) = removed.filter(|entry| entry.is(owner, key)).map(|it| (it.key, it.value)).unzip();
        if let Some(value) = change(value) {
            let entry = Entry { owner, key: stored_key.unwrap_or_else(|| key.into()), value };
            stripe.bytes += entry.bytes();
            stripe.entries.put(hash, entry);
            stripe.evict_to(self.stripe_bytes);
        }
    }

    pub(super) fn insert(&self, owner: Owner, key: &[u8], value: V) {
        let (hash, entry) = (owner.hash(key), Entry { owner, key: key.into(), value });
        let mut stripe = self.stripe(hash);
        stripe.bytes += entry.bytes();
        if let Some(replaced) = stripe.entries.put(hash, entry) {
            stripe.bytes -= replaced.bytes();
        }
        stripe.evict_to(self.stripe_bytes);
    }

    /// Replaces the value of an entry, if there is one. The entry is removed if `change` returns `None`.
    pub(super) fn update(&self, owner: Owner, key: &[u8], change: impl FnOnce(&V) -> Option<V>) {
        let hash = owner.hash(key);
        let stripe = &mut *self.stripe(hash);
        let Some(entry) = stripe.entries.peek_mut(&hash).filter(|entry| entry.is(owner, key)) else { return };
        stripe.bytes -= entry.bytes();
        if let Some(value) = change(&entry.value) {
            entry.value = value;
            stripe.bytes += entry.bytes();
            stripe.evict_to(self.stripe_bytes);
        } else {
            stripe.entries.pop(&hash);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;

    impl Weighted for Option<Bytes> {
        fn heap_bytes(&self) -> usize {
            self.as_ref().map_or(0, Bytes::len)
        }
    }

    #[test]
    fn all_owners_share_one_limit_and_unused_entries_are_evicted_first() {
        const LIMIT: usize = 256 * 1024;
        let pool = Pool::<Option<Bytes>>::new(LIMIT);
        let row = |length: usize| Some(Bytes::from(vec![0; length]));
        pool.insert(Owner(0), b"busy", None);
        for number in 0..5_000_u64 {
            let (owner, key) = (Owner(number % 7), number.to_be_bytes());
            pool.insert(owner, &key, None);
            pool.insert(owner, &key, row(10));
            pool.replace(owner, &key, |old| old.map(|_| row(20)));
            pool.update(owner, &key, |_| (!number.is_multiple_of(5)).then(|| row(500)));
            assert_eq!(pool.get(Owner(0), b"busy"), Some(None));
        }
        assert_eq!(pool.get(Owner(1), &1_u64.to_be_bytes()), None);
        assert_eq!(pool.get(Owner(1), b"busy"), None);
        let mut total = 0;
        for stripe in pool.stripes.iter().map(lock) {
            assert_eq!(stripe.bytes, stripe.entries.iter().map(|(_, entry)| entry.bytes()).sum::<usize>());
            total += stripe.bytes;
        }
        assert!((LIMIT * 9 / 10..=LIMIT).contains(&total), "{total}");
    }
}
