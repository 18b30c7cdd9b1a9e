//! The writes of an overlay, and the memory that holds them.
//!
//! Owns: the ordered map of writes, and buffers that let many keys and values share one allocation.
//! Must not know: what rows mean, or where they are stored.
//! Invariants: a decoded row equals the result of decoding the bytes that it accompanies.

use bytes::{Bytes, BytesMut};
use std::any::Any;
use std::collections::{BTreeMap, btree_map};
use std::iter::Map;
use std::ops::{Bound, Range};
use std::sync::Arc;

/// The size of the allocations that keys and values share. A slice keeps its whole chunk in memory.
const CHUNK_BYTES: usize = 4_096;
/// The initial capacity for encoding a value.
const SCRATCH_BYTES: usize = 1_024;

/// A row of any family in decoded form.
pub type Decoded = Arc<dyn Any + Send + Sync>;

/// The new state of one row.
#[derive(Debug, Clone)]
pub struct Write {
    /// `None` deletes the row.
    pub value: Option<Bytes>,
    /// The value in decoded form, if its family is cached that way.
    pub decoded: Option<Decoded>,
}

/// Rows that were put (`Some`) or deleted (`None`), in key order.
#[derive(Debug, Clone, Default)]
pub struct Writes(pub(super) BTreeMap<Bytes, Write>);

type Borrowed<'a> = (&'a Bytes, &'a Option<Bytes>);
type Project<'a> = fn((&'a Bytes, &'a Write)) -> Borrowed<'a>;

impl Writes {
    /// The number of rows.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether no row was written.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The keys and values.
    pub fn iter(&self) -> Map<btree_map::Iter<'_, Bytes, Write>, Project<'_>> {
        self.0.iter().map(|(key, write)| (key, &write.value))
    }

    /// The keys.
    pub fn keys(&self) -> impl Iterator<Item = &[u8]> {
        self.0.keys().map(|key| &key[..])
    }

    /// The keys and values, with the decoded rows.
    pub fn entries(&self) -> impl Iterator<Item = (&[u8], &Write)> {
        self.0.iter().map(|(key, write)| (&key[..], write))
    }

    /// The keys and values in a range, whose start must not be after its end.
    pub fn range<K: AsRef<[u8]>>(&self, keys: Range<K>) -> Map<btree_map::Range<'_, Bytes, Write>, Project<'_>> {
        let Range { start, end } = keys;
        let bounds = (Bound::Included(start.as_ref()), Bound::Excluded(end.as_ref()));
        self.0.range::<[u8], _>(bounds).map(|(key, write)| (key, &write.value))
    }
}

impl<'a> IntoIterator for &'a Writes {
    type Item = Borrowed<'a>;
    type IntoIter = Map<btree_map::Iter<'a, Bytes, Write>, Project<'a>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// The memory for keys and values. It passes from one command to the next.
#[derive(Default)]
pub(crate) struct Buffers {
    scratch: Vec<u8>,
    chunk: BytesMut,
}

fn copy_into(chunk: &mut BytesMut, bytes: &[u8]) -> Bytes {
    if chunk.capacity() < bytes.len() {
        *chunk = BytesMut::with_capacity(CHUNK_BYTES.max(bytes.len()));
    }
    chunk.extend_from_slice(bytes);
    chunk.split().freeze()
}

impl Buffers {
    /// Copies a key.
    pub(super) fn copy(&mut self, bytes: &[u8]) -> Bytes {
        copy_into(&mut self.chunk, bytes)
    }

    /// Returns the bytes that `encode` appends.
    pub(super) fn encode(&mut self, encode: &dyn Fn(&mut Vec<u8>)) -> Bytes {
        self.scratch.clear();
        self.scratch.reserve(SCRATCH_BYTES);
        encode(&mut self.scratch);
        if self.scratch.len() > CHUNK_BYTES / 2 {
            // Copying a large value costs more than a new buffer.
            return std::mem::take(&mut self.scratch).into();
        }
        copy_into(&mut self.chunk, &self.scratch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn later_values_do_not_change_earlier_ones(lengths in proptest::collection::vec(0..2 * CHUNK_BYTES, 1..20)) {
            let mut buffers = Buffers::default();
            let values: Vec<Vec<u8>> = (0..).zip(lengths).map(|(byte, length)| vec![byte; length]).collect();
            let store = |value: &Vec<u8>| (buffers.copy(value), buffers.encode(&|buf| buf.extend_from_slice(value)));
            let stored: Vec<_> = values.iter().map(store).collect();
            for (value, (copied, encoded)) in values.iter().zip(stored) {
                prop_assert!(copied == *value && encoded == *value);
            }
        }
    }
}
