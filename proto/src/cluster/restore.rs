//! Encoding of a shard's rows in backups and restores.
//!
//! Owns: how rows are strung together, the command that takes them in, and the digest by which both ends know that they have
//! the same.
//! Must not know: what is in a row, where rows are kept meanwhile.
//! Invariants: rows strung together one after another are rows strung together, so that they may be cut anywhere between two;
//! a digest is that of all rows in their order.

use crate::ids::{BackupId, Millis};
use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64_with_seed;

crate::wire_struct! {
    /// A row as its shard has it.
    pub struct Row { 1 => key: Bytes, 2 => value: Bytes }
}

crate::wire_struct! {
    /// Rows in the order of their keys.
    pub struct Rows { 1 => rows: Vec<Row> }
}

crate::wire_struct! {
    /// Has a shard that nothing ever happened in take rows of a backup, in their order; those it has already are passed over.
    pub struct LoadRows {
        1 => backup: BackupId,
        /// When the backup was begun: none of its rows is from before that and unknown to it.
        2 => made_at: Millis,
        /// How many rows of the shard come before these.
        3 => after: u64,
        /// [`Rows`]; none to ask how many it has.
        4 => rows: Bytes,
        /// There are no more: what it has must be these.
        5 => whole: Option<Whole>,
        /// If it has all, the answer waits until what follows from them in other shards has happened.
        6 => settled: bool,
    }
}

crate::wire_struct! {
    /// All rows of a shard.
    pub struct Whole {
        1 => rows: u64,
        /// [`chain`] over all of them, from 0.
        2 => digest: u64,
    }
}

crate::wire_struct! {
    /// How far a shard is with the rows of a backup.
    pub struct Loaded {
        /// Rows that it has taken.
        1 => rows: u64,
        /// These are all.
        2 => whole: bool,
    }
}

crate::wire_struct! {
    /// See [`crate::meta::MetaCommand::ConfirmRestore`].
    pub struct ConfirmRestore {}
}

crate::wire_struct! {
    /// Makes a shard store the [`crate::timeline::HistoryStamp`] of the batch, and resume its work if its timeline is confirmed.
    pub struct ResumeDeletions {}
}

crate::wire_struct! {
    /// Records what `messenger restore` has selected, so that it can resume on any machine. Only that command reads the text.
    pub struct NoteRestore { 1 => note: String }
}

/// The digest of all rows up to this one.
#[must_use]
pub fn chain(digest: u64, key: &[u8], value: &[u8]) -> u64 {
    xxh3_64_with_seed(value, xxh3_64_with_seed(key, digest))
}

/// Appends a row to those strung together.
pub fn push(key: &[u8], value: &[u8], rows: &mut Vec<u8>) {
    use crate::wire::Field;
    let row = Row { key: Bytes::copy_from_slice(key), value: Bytes::copy_from_slice(value) };
    vec![row].write(1, rows);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;

    #[test]
    fn rows_can_be_strung_together_and_cut_between_two() {
        let mut strung = Vec::new();
        push(b"a", b"", &mut strung);
        let cut = strung.len();
        push(b"", b"b", &mut strung);
        let row = |key: &'static [u8], value: &'static [u8]| Row { key: key.into(), value: value.into() };
        let (first, second) = (row(b"a", b""), row(b"", b"b"));
        assert_eq!(Rows::from_wire(&strung).unwrap().rows, [first.clone(), second.clone()]);
        assert_eq!(Rows::from_wire(&strung[..cut]).unwrap().rows, [first]);
        assert_eq!(Rows::from_wire(&strung[cut..]).unwrap().rows, [second]);
        assert_ne!(chain(0, b"a", b""), chain(0, b"", b"a"));
        assert_ne!(chain(chain(0, b"a", b"b"), b"c", b"d"), chain(chain(0, b"c", b"d"), b"a", b"b"));
    }
}
