//! Table of small values that were written recently, shared by the groups of a node.
//!
//! Every message adds entries that are read once or twice, so a write must cost less than the lookup that it saves. Each key
//! maps to one fixed-size slot, which a write overwrites without allocating.
//!
//! Owns: the slots and their layout: owner `LE64`, key length, value length, key, value.
//! Must not know: what keys and values mean.
//! Invariants: a lookup returns the last value that was set for its owner and key, or nothing.

use super::{Owner, STRIPES, lock};
use bytes::Bytes;
use std::sync::Mutex;

const SLOT: usize = 128;
const HEADER: usize = 10;

/// The table. The operating system provides its pages when they are first written.
pub(super) struct RecentValues {
    stripes: [Mutex<Vec<u8>>; STRIPES],
    slots_per_stripe: usize,
}

impl RecentValues {
    pub(super) fn new(bytes: usize) -> Self {
        let slots_per_stripe = (bytes / STRIPES / SLOT).max(1);
        Self { stripes: std::array::from_fn(|_| Mutex::new(vec![0; slots_per_stripe * SLOT])), slots_per_stripe }
    }

    fn with_slot<R>(&self, owner: Owner, key: &[u8], access: impl FnOnce(&mut [u8]) -> R) -> R {
        let hash = owner.hash(key) as usize;
        let start = hash / STRIPES % self.slots_per_stripe * SLOT;
        access(&mut lock(&self.stripes[hash % STRIPES])[start..start + SLOT])
    }

    pub(super) fn get(&self, owner: Owner, key: &[u8]) -> Option<Bytes> {
        self.with_slot(owner, key, |slot| {
            let (stored, rest) = slot[HEADER..].split_at(usize::from(slot[8]));
            let is_match = !stored.is_empty() && stored == key && slot[..8] == owner.0.to_le_bytes();
            is_match.then(|| Bytes::copy_from_slice(&rest[..usize::from(slot[9])]))
        })
    }

    /// Sets the value of a key. `None`, or a value that does not fit, empties the slot.
    pub(super) fn set(&self, owner: Owner, key: &[u8], value: Option<&[u8]>) {
        self.with_slot(owner, key, |slot| {
            let Some(value) = value.filter(|value| HEADER + key.len() + value.len() <= SLOT) else {
                slot[..HEADER].fill(0);
                return;
            };
            slot[..8].copy_from_slice(&owner.0.to_le_bytes());
            (slot[8], slot[9]) = (key.len() as u8, value.len() as u8);
            let (stored, rest) = slot[HEADER..].split_at_mut(key.len());
            stored.copy_from_slice(key);
            rest[..value.len()].copy_from_slice(value);
        });
    }
}
