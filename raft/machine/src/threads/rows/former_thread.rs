//! Row of a thread that a user has left.
//!
//! Layout: `3b | slot BE16 | user NUL | thread 16`.
//! Owns: one tombstone of a user's index.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FormerThreadKey {
    /// The user.
    pub user: UserId,
    /// The thread.
    pub thread: ThreadId,
}

impl Key for FormerThreadKey {
    const TAG: u8 = 0x3b;
    type Row = FormerThreadRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).bare_thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, thread: key.bare_thread()? })
    }
}

messenger_proto::wire_struct! {
    /// Kept so that a late, older change is known to be older.
    pub struct FormerThreadRow {
        /// The thread event that removed the user.
        1 => source_seq: Seq,
        /// When the user's shard learned of it: its departure's time, if that is still kept.
        2 => left_at: Millis,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{thread, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = FormerThreadKey> {
        (user(), thread()).prop_map(|(user, thread)| FormerThreadKey { user, thread })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(seq: u64, left_at: u64) {
            row_round_trips(&FormerThreadRow { source_seq: Seq(seq), left_at: Millis(left_at) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = FormerThreadKey { user: UserId::new("alice").unwrap(), thread: ThreadId([7; 16]) };
        let bytes: [&[u8]; 3] = [&[0x3b, 0x16, 0xb0], b"alice\0", &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
