//! Row of a user whose threads have yet to receive the member snapshot.
//!
//! Layout: `29 | slot BE16 | user NUL`.
//! Owns: the queue between a user's shard and the shards of the user's threads.
//! Must not know: what they are told; that is read when they are told.
//! Invariants: the tag and the layout never change; the value only gains fields; there is one row per user, however
//! often the member snapshot changed.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct MemberSnapshotDueKey {
    /// The user.
    pub user: UserId,
}

impl Key for MemberSnapshotDueKey {
    const TAG: u8 = 0x29;
    type Row = MemberSnapshotDueRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// How far it is.
    pub struct MemberSnapshotDueRow {
        /// The version that threads are to have.
        1 => version: u64,
        /// The version that all of them have.
        2 => told: u64,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = MemberSnapshotDueKey> {
        user().prop_map(|user| MemberSnapshotDueKey { user })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(version: u64, told: u64) {
            row_round_trips(&MemberSnapshotDueRow { version, told });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = MemberSnapshotDueKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x29, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
