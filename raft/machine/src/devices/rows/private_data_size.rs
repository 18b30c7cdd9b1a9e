//! Row that counts the bytes that a user's devices keep for each other.
//!
//! Layout: `91 | slot BE16 | user NUL`.
//! Owns: the count.
//! Must not know: what may be kept.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PrivateDataSizeKey {
    /// Whose it is.
    pub user: UserId,
}

impl Key for PrivateDataSizeKey {
    const TAG: u8 = 0x91;
    type Row = PrivateDataSizeRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// Bytes of all names and values.
    #[derive(Default)]
    pub struct PrivateDataSizeRow { 1 => bytes: u64 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in user(), b in user()) {
            let key = |user| PrivateDataSizeKey { user };
            keys_keep_order(&key(a), &key(b), |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(bytes: u64) {
            row_round_trips(&PrivateDataSizeRow { bytes });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = PrivateDataSizeKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x91, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
