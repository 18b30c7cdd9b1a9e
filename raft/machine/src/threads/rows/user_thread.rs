//! Row of a thread in a user's index.
//!
//! Layout: `30 | slot BE16 | user NUL | thread 16`.
//! Owns: one entry of the index.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{Seq, ThreadId, UserId};

row_key! {
    pub struct UserThreadKey[0x30, slot(user)] => UserThreadRow { user: UserId, thread: ThreadId }
}

messenger_proto::wire_struct! {
    /// The entry.
    pub struct UserThreadRow {
        /// The thread event that says so.
        1 => source_seq: Seq,
        /// It is a request that the user has not accepted.
        2 => requested: bool,
        /// The server can read the thread. Since version 8.
        3 => readable: bool,
        /// The thread is a channel. Since version 8.
        30 => channel: bool,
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
        fn rows_round_trip(seq: u64, requested: bool) {
            row_round_trips(&UserThreadRow { source_seq: Seq(seq), requested, readable: !requested, channel: false });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = UserThreadKey { user: UserId::new("alice").unwrap(), thread: ThreadId([7; 16]) };
        let bytes: [&[u8]; 3] = [&[0x30, 0x16, 0xb0], b"alice\0", &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
