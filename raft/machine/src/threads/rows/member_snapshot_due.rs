//! Row of a user whose threads have yet to receive the member snapshot.
//!
//! Layout: `29 | slot BE16 | user NUL`.
//! Owns: the queue between a user's shard and the shards of the user's threads.
//! Must not know: what they are told; that is read when they are told.
//! Invariants: the tag and the layout never change; the value only gains fields; there is one row per user, however
//! often the member snapshot changed.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::UserId;

row_key! {
    pub struct MemberSnapshotDueKey[0x29, slot(user)] => MemberSnapshotDueRow { user: UserId }
}

messenger_proto::wire_struct! {
    /// How far it is.
    pub struct MemberSnapshotDueRow {
        /// The version that threads are to have.
        1 => version: u64,
        /// The version that all of them have.
        2 => told: u64,
        /// The version of a change of the blocks. The user's devices are notified once all threads have it.
        3 [DeviceSync] => blocks: u64,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(version: u64, told: u64, blocks: u64) {
            row_round_trips(&MemberSnapshotDueRow { version, told, blocks });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = MemberSnapshotDueKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x29, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
