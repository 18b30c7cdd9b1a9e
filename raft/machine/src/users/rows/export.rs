//! Row of a user's export.
//!
//! Layout: `87 | slot BE16 | user NUL`.
//! Owns: the row's place; what it holds is said in [`Export`].
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::export::Export;
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExportKey {
    /// The user.
    pub user: UserId,
}

impl Key for ExportKey {
    const TAG: u8 = 0x87;
    type Row = Export;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::export::{ExportSize, TaskId};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = ExportKey> {
        user().prop_map(|user| ExportKey { user })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(id: u128, threads: u32, of: Option<u32>, events: u64) {
            row_round_trips(&Export { id: TaskId(id), size: ExportSize { threads, of, events } });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ExportKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x87, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
