//! Row of the number of dead jobs of a kind.
//!
//! Layout: `2c | kind NUL`.
//! Owns: the count that bounds them, and by it which kinds have any.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::key::{Key, KeyReader, KeyWriter};
use messenger_proto::job::JobKind;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeadJobsKey {
    /// Of which kind.
    pub kind: JobKind,
}

impl Key for DeadJobsKey {
    const TAG: u8 = 0x2c;
    type Row = DeadJobsRow;

    fn write(&self, key: &mut KeyWriter) {
        key.job_kind(&self.kind);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { kind: key.job_kind()? })
    }
}

messenger_proto::wire_struct! {
    /// The count; without a row it is 0.
    #[derive(Default)]
    pub struct DeadJobsRow { 1 => count: u32 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::job_kind;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in job_kind(), b in job_kind(), count: u32) {
            keys_keep_order(&DeadJobsKey { kind: a }, &DeadJobsKey { kind: b }, |_| 0);
            row_round_trips(&DeadJobsRow { count });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        assert_eq!(DeadJobsKey { kind: JobKind::of("mail") }.encode(), b"\x2cmail\0");
    }
}
