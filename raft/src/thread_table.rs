//! A compact hash table by thread id, for the subscriptions to a shard's stream.
//!
//! A node stores every thread of every connected device in such tables. A `HashMap` doubles when it grows, so it can be less than half
//! full, and it never shrinks. This table grows by a fifth, which keeps it 70 to 85% full, and it shrinks after removals.
//!
//! Owns: the hash function, linear probing, and resizing.
//! Must not know: what the values mean.
//! Invariants: a table with entries has an empty bucket, and none lies between an entry and its home bucket. The hash has a random
//! key, because the id of a signed group is a digest of its creator's input, so a client could search for ids that collide.

use messenger_proto::ids::ThreadId;

/// The table grows before it exceeds this load, in percent.
const LOAD_MAX: usize = 85;
/// The load after a resize, in percent.
const LOAD_RESIZED: usize = 70;
/// The buckets that every resize adds, so that a small table is rarely resized.
const SPARE_BUCKETS: usize = 32;
/// An odd number without a pattern: 2^64 divided by the golden ratio.
const MIXER: u64 = 0x9e37_79b9_7f4a_7c15;

/// Values by thread, in no particular order.
#[derive(Debug)]
pub struct ThreadTable<V> {
    buckets: Vec<Option<(ThreadId, V)>>,
    len: usize,
    key: u128,
}

/// A set of threads.
pub type ThreadSet = ThreadTable<()>;

impl<V> Default for ThreadTable<V> {
    fn default() -> Self {
        Self { buckets: Vec::new(), len: 0, key: rand::random() }
    }
}

impl<V> ThreadTable<V> {
    /// The number of threads.
    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether the table has no threads.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Whether the table has a thread.
    #[must_use]
    pub fn contains(&self, thread: ThreadId) -> bool {
        self.find(thread).is_ok()
    }

    /// A thread's value.
    #[must_use]
    pub fn get(&self, thread: ThreadId) -> Option<&V> {
        let index = self.find(thread).ok()?;
        self.buckets[index].as_ref().map(|(_, value)| value)
    }

    /// A thread's value, to be changed.
    #[must_use]
    pub fn get_mut(&mut self, thread: ThreadId) -> Option<&mut V> {
        let index = self.find(thread).ok()?;
        self.buckets[index].as_mut().map(|(_, value)| value)
    }

    /// A thread's value, which `create` supplies if the thread is new.
    pub fn get_or_insert_with(&mut self, thread: ThreadId, create: impl FnOnce() -> V) -> &mut V {
        let mut found = self.find(thread);
        if found.is_err() {
            self.len += 1;
            if self.len * 100 > self.buckets.len() * LOAD_MAX {
                self.resize();
                found = self.find(thread);
            }
        }
        let (Ok(index) | Err(index)) = found;
        &mut self.buckets[index].get_or_insert_with(|| (thread, create())).1
    }

    /// Removes a thread, and returns its value.
    pub fn remove(&mut self, thread: ThreadId) -> Option<V> {
        let mut hole = self.find(thread).ok()?;
        let (_, value) = self.buckets[hole].take()?;
        let mut index = self.after(hole);
        while let Some((id, _)) = &self.buckets[index] {
            // A search for this entry would stop at the hole, unless it starts after it.
            if self.distance(self.home(*id), index) >= self.distance(hole, index) {
                self.buckets.swap(hole, index);
                hole = index;
            }
            index = self.after(index);
        }
        self.len -= 1;
        if self.buckets.len() > 2 * self.ideal_size() {
            // After removals in the order of iteration, the remaining entries have similar hashes, and would form one long run.
            self.key = rand::random();
            self.resize();
        }
        Some(value)
    }

    /// The threads.
    pub fn keys(&self) -> impl Iterator<Item = ThreadId> {
        self.buckets.iter().flatten().map(|(thread, _)| *thread)
    }

    /// The values.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.buckets.iter().flatten().map(|(_, value)| value)
    }

    /// The bucket that holds a thread, or else the one in which it belongs.
    fn find(&self, thread: ThreadId) -> Result<usize, usize> {
        let mut index = self.home(thread);
        while let Some(Some((id, _))) = self.buckets.get(index) {
            if *id == thread {
                return Ok(index);
            }
            index = self.after(index);
        }
        Err(index)
    }

    /// The bucket at which the search for a thread starts.
    fn home(&self, thread: ThreadId) -> usize {
        let keyed = u128::from_le_bytes(thread.0) ^ self.key;
        let hash = folded_product(folded_product(keyed as u64, (keyed >> 64) as u64), MIXER);
        ((u128::from(hash) * self.buckets.len() as u128) >> 64) as usize
    }

    fn after(&self, index: usize) -> usize {
        if index + 1 == self.buckets.len() { 0 } else { index + 1 }
    }

    /// The steps from one bucket forward to another.
    fn distance(&self, from: usize, to: usize) -> usize {
        if from <= to { to - from } else { to + self.buckets.len() - from }
    }

    fn ideal_size(&self) -> usize {
        self.len * 100 / LOAD_RESIZED + SPARE_BUCKETS
    }

    fn resize(&mut self) {
        let empty = std::iter::repeat_with(|| None).take(self.ideal_size()).collect();
        for entry in std::mem::replace(&mut self.buckets, empty).into_iter().flatten() {
            let (Ok(index) | Err(index)) = self.find(entry.0);
            self.buckets[index] = Some(entry);
        }
    }
}

impl ThreadSet {
    /// Adds a thread, and returns whether it is new.
    pub fn insert(&mut self, thread: ThreadId) -> bool {
        let before = self.len;
        self.get_or_insert_with(thread, || ());
        self.len > before
    }
}

/// Combines both halves of a product, so that every bit of the result depends on both factors.
#[inline]
fn folded_product(left: u64, right: u64) -> u64 {
    let product = u128::from(left) * u128::from(right);
    (product as u64) ^ ((product >> 64) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::{BTreeMap, BTreeSet};

    fn thread(number: u16) -> ThreadId {
        ThreadId(u128::from(number).to_be_bytes())
    }

    /// The mean number of buckets that the search for an entry skips.
    fn mean_displacement(set: &ThreadSet) -> usize {
        set.keys().map(|id| set.distance(set.home(id), set.find(id).unwrap())).sum::<usize>() / set.len()
    }

    #[test]
    fn it_stays_dense_and_its_searches_stay_short() {
        let mut set = ThreadSet::default();
        for number in 0..10_000 {
            assert!(set.insert(thread(number)) && !set.insert(thread(number)));
            assert!(set.buckets.len() <= set.len() * 10 / 7 + SPARE_BUCKETS);
        }
        assert!(mean_displacement(&set) < 10);
        let in_order: Vec<_> = set.keys().collect();
        for id in &in_order[..8_000] {
            set.remove(*id);
        }
        assert!(set.buckets.len() < 3 * set.len() && mean_displacement(&set) < 10);
    }

    proptest! {
        #[test]
        fn it_behaves_as_a_map(steps in prop::collection::vec((0_u8..3, 0_u16..150), 0..300)) {
            let (mut table, mut model) = (ThreadTable::default(), BTreeMap::new());
            for (value, (step, number)) in steps.into_iter().enumerate() {
                let id = thread(number);
                if step == 0 {
                    prop_assert_eq!(table.remove(id), model.remove(&id));
                } else {
                    prop_assert_eq!(*table.get_or_insert_with(id, || value), *model.entry(id).or_insert(value));
                }
                prop_assert_eq!(table.len(), model.len());
            }
            prop_assert_eq!(table.keys().collect::<BTreeSet<_>>(), model.keys().copied().collect::<BTreeSet<_>>());
            for id in (0..150).map(thread) {
                prop_assert_eq!(table.get(id), model.get(&id));
                prop_assert_eq!(table.remove(id), model.remove(&id));
            }
            prop_assert!(table.is_empty() && table.buckets.len() <= 2 * SPARE_BUCKETS);
        }
    }
}
