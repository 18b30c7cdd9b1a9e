//! Row of a message that a member deleted for themselves.
//!
//! Layout: `e4 | thread | user NUL | seq BE64`.
//! Owns: the marker that hides the message from that member.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Seq, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct OwnDeletionKey {
    /// The thread.
    pub thread: ThreadId,
    /// The member.
    pub user: UserId,
    /// The message.
    pub seq: Seq,
}

impl Key for OwnDeletionKey {
    const TAG: u8 = 0xe4;
    type Row = Nothing;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).user(&self.user).seq(self.seq);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, user: key.user()?, seq: key.seq()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = OwnDeletionKey> {
        (0u8..3, "[a-c]{1,3}", any::<u64>()).prop_map(|v| OwnDeletionKey {
            thread: ThreadId([v.0; 16]),
            user: UserId::new(&v.1).unwrap(),
            seq: Seq(v.2),
        })
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes =
            OwnDeletionKey { thread: ThreadId([7; 16]), user: UserId::new("al").unwrap(), seq: Seq(2) }.encode();
        assert_eq!((bytes[0], &bytes[3..19], &bytes[19..]), (0xe4, &[7; 16][..], &b"al\0\0\0\0\0\0\0\0\x02"[..]));
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }
}
