//! A user's lasting knowledge of a signed group, which does not depend on the log that the server presents.
//!
//! Owns: the ids of grants and entries, and the sets of those that were accepted or have ended.
//! Must not know: what a grant permits.
//! Invariants: both sets are sorted and only grow, so the copies of several devices can be merged in any order.

use sha2::{Digest, Sha256};

/// Identifies an entry or a grant. It derives from the hash of the log, and so from a position in it.
pub(super) type Id = [u8; 16];

/// The number of ids of each set that fit in one entry of the backup.
const PART_MAX: usize = 1_500;

/// Derives an id. `base` has a fixed length, and `label` contains no zero byte.
pub(super) fn id_of(base: &[u8], label: &str, detail: &[u8]) -> Id {
    let mut id = [0; 16];
    id.copy_from_slice(&Sha256::digest([label.as_bytes(), &[0], base, detail].concat())[..16]);
    id
}

messenger_proto::wire_struct! {
    /// See the module's description.
    #[derive(Default)]
    pub(in crate::e2e) struct Memory {
        /// Entries that were authorized when they were first read. They stay valid after their author's rights have ended.
        1 => accepted: Vec<Id>,
        /// Grants that have ended. Presenting the log without their end does not bring them back.
        2 => ended: Vec<Id>,
    }
}

fn insert(set: &mut Vec<Id>, ids: &[Id]) {
    for id in ids {
        if let Err(at) = set.binary_search(id) {
            set.insert(at, *id);
        }
    }
}

impl Memory {
    pub(super) fn accept(&mut self, id: Id) {
        insert(&mut self.accepted, &[id]);
    }

    pub(super) fn has_accepted(&self, id: Id) -> bool {
        self.accepted.binary_search(&id).is_ok()
    }

    /// Ends a right, and clears its grants.
    pub(super) fn end(&mut self, grants: &mut Vec<Id>) {
        insert(&mut self.ended, &std::mem::take(grants));
    }

    /// Whether one of a right's grants has not ended.
    pub(super) fn holds(&self, grants: &[Id]) -> bool {
        grants.iter().any(|grant| self.ended.binary_search(grant).is_err())
    }

    pub(in crate::e2e) fn merge(&mut self, other: &Self) {
        insert(&mut self.accepted, &other.accepted);
        insert(&mut self.ended, &other.ended);
    }

    pub(in crate::e2e) fn parts(&self) -> Vec<Self> {
        let part = |set: &[Id], number| set.chunks(PART_MAX).nth(number).unwrap_or_default().to_vec();
        let count = self.accepted.len().max(self.ended.len()).div_ceil(PART_MAX);
        (0..count)
            .map(|number| Self { accepted: part(&self.accepted, number), ended: part(&self.ended, number) })
            .collect()
    }
}
