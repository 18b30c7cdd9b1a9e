//! Row of a thread in a user's index.
//!
//! Layout: `30 | slot BE16 | user NUL | thread 16`.
//! Owns: one entry of the index.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Seq, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UserThreadKey {
    /// The user.
    pub user: UserId,
    /// The thread.
    pub thread: ThreadId,
}

impl Key for UserThreadKey {
    const TAG: u8 = 0x30;
    type Row = UserThreadRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).bare_thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, thread: key.bare_thread()? })
    }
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
    use crate::engine::rows::key::tests::{thread, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = UserThreadKey> {
        (user(), thread()).prop_map(|(user, thread)| UserThreadKey { user, thread })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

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
