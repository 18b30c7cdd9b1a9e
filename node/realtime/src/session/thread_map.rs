//! A dense map from thread ids to a session's state.
//!
//! A session receives its threads in order of id, which would leave the nodes of a `BTreeMap` half empty. This map stores sorted
//! chunks instead, and fills each before it starts the next.
//!
//! Owns: the storage of the entries, and how much spare capacity it keeps.
//! Must not know: what the values mean.
//! Invariants: entries are sorted by id within and across chunks; a chunk holds from 1 to [`CHUNK_MAX`] entries, which bounds the
//! entries that an insertion or removal moves.

use messenger_proto::ids::ThreadId;

/// The most entries in one chunk.
const CHUNK_MAX: usize = 64;
/// A chunk's capacity grows by this many entries.
const GROWTH: usize = 8;

/// Values by thread, in order of id.
#[derive(Debug)]
pub(super) struct ThreadMap<V> {
    chunks: Vec<Vec<(ThreadId, V)>>,
}

impl<V> ThreadMap<V> {
    pub(super) fn new() -> Self {
        Self { chunks: Vec::new() }
    }

    /// The chunk and the index of a thread's entry, or those at which it belongs.
    fn find(&self, thread: &ThreadId) -> Result<(usize, usize), (usize, usize)> {
        let Some((_, earlier)) = self.chunks.split_last() else { return Err((0, 0)) };
        let chunk = earlier.partition_point(|entries| entries.last().is_some_and(|(last, _)| last < thread));
        match self.chunks[chunk].binary_search_by(|(id, _)| id.cmp(thread)) {
            Ok(index) => Ok((chunk, index)),
            Err(index) => Err((chunk, index)),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.chunks.iter().map(Vec::len).sum()
    }

    pub(super) fn contains_key(&self, thread: &ThreadId) -> bool {
        self.find(thread).is_ok()
    }

    pub(super) fn get(&self, thread: &ThreadId) -> Option<&V> {
        let (chunk, index) = self.find(thread).ok()?;
        Some(&self.chunks[chunk][index].1)
    }

    pub(super) fn get_mut(&mut self, thread: &ThreadId) -> Option<&mut V> {
        let (chunk, index) = self.find(thread).ok()?;
        Some(&mut self.chunks[chunk][index].1)
    }

    /// Adds or replaces a thread's value.
    pub(super) fn insert(&mut self, thread: ThreadId, value: V) {
        let (mut chunk, mut index) = match self.find(&thread) {
            Ok((chunk, index)) => {
                self.chunks[chunk][index].1 = value;
                return;
            }
            Err(location) => location,
        };
        if self.chunks.is_empty() || index == CHUNK_MAX {
            // The thread follows all others, and no chunk has space for it.
            (chunk, index) = (self.chunks.len(), 0);
            self.chunks.push(Vec::new());
        } else if self.chunks[chunk].len() == CHUNK_MAX {
            let upper = self.chunks[chunk].split_off(CHUNK_MAX / 2);
            self.chunks[chunk].shrink_to_fit();
            self.chunks.insert(chunk + 1, upper);
            if index > CHUNK_MAX / 2 {
                (chunk, index) = (chunk + 1, index - CHUNK_MAX / 2);
            }
        }
        let entries = &mut self.chunks[chunk];
        if entries.len() == entries.capacity() {
            entries.reserve_exact(GROWTH);
        }
        entries.insert(index, (thread, value));
    }

    pub(super) fn remove(&mut self, thread: &ThreadId) -> Option<V> {
        let (chunk, index) = self.find(thread).ok()?;
        let entries = &mut self.chunks[chunk];
        let (_, value) = entries.remove(index);
        if entries.is_empty() {
            self.chunks.remove(chunk);
        } else {
            entries.shrink_to(entries.len().next_multiple_of(GROWTH));
        }
        Some(value)
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &ThreadId> {
        self.chunks.iter().flatten().map(|(thread, _)| thread)
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = (ThreadId, &mut V)> {
        self.chunks.iter_mut().flatten().map(|(thread, value)| (*thread, value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    fn thread(number: u16) -> ThreadId {
        ThreadId(u128::from(number).to_be_bytes())
    }

    #[test]
    fn threads_that_arrive_in_order_leave_little_spare_capacity() {
        for count in [1, 100, 15_000] {
            let mut map = ThreadMap::new();
            for number in 0..count {
                map.insert(thread(number), number);
            }
            let capacity: usize = map.chunks.iter().map(Vec::capacity).sum();
            assert_eq!(capacity, usize::from(count).next_multiple_of(GROWTH));
            assert_eq!(map.chunks.len(), usize::from(count).div_ceil(CHUNK_MAX));
        }
    }

    proptest! {
        #[test]
        fn it_behaves_as_an_ordered_map(
            initial in 0_u16..200,
            steps in prop::collection::vec((0_u8..4, 0_u16..400), 0..400),
        ) {
            let (mut map, mut model) = (ThreadMap::new(), BTreeMap::new());
            let in_order = (0..initial).map(|number| (1, 2 * number));
            for (value, (step, number)) in in_order.chain(steps).enumerate() {
                let id = thread(number);
                if step == 0 {
                    prop_assert_eq!(map.remove(&id), model.remove(&id));
                } else {
                    map.insert(id, value);
                    model.insert(id, value);
                }
                prop_assert!(map.chunks.iter().all(|entries| (1..=CHUNK_MAX).contains(&entries.len())));
            }
            prop_assert!(map.keys().eq(model.keys()));
            for id in (0..400).map(thread) {
                prop_assert_eq!(map.get(&id), model.get(&id));
                prop_assert_eq!(map.remove(&id), model.remove(&id));
            }
            prop_assert!(map.chunks.is_empty());
        }
    }
}
