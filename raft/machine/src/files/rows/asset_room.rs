//! Row that counts the bytes that a user's assets take.
//!
//! Layout: `a3 | slot BE16 | user NUL`.
//! Owns: the count.
//! Must not know: how many there may be.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AssetRoomKey {
    /// Whose they are.
    pub user: UserId,
}

impl Key for AssetRoomKey {
    const TAG: u8 = 0xa3;
    type Row = AssetRoomRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// Bytes of all of them, each counted as [`messenger_proto::asset::Asset::room`] says.
    #[derive(Default)]
    pub struct AssetRoomRow { 1 => bytes: u64 }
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
            let key = |user| AssetRoomKey { user };
            keys_keep_order(&key(a), &key(b), |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(bytes: u64) {
            row_round_trips(&AssetRoomRow { bytes });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = AssetRoomKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0xa3, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
