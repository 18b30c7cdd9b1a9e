//! Row of one of a member's own deletions, in the order in which they were made.
//!
//! Layout: `e5 | thread | user NUL | number BE64`.
//! Owns: the list from which the member's other devices catch up.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{MessageId, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct OwnDeletionLogKey {
    /// The thread.
    pub thread: ThreadId,
    /// The member.
    pub user: UserId,
    /// The deletion's number, from 1.
    pub number: u64,
}

impl Key for OwnDeletionLogKey {
    const TAG: u8 = 0xe5;
    type Row = OwnDeletionLogRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).user(&self.user).number(self.number);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, user: key.user()?, number: key.number()? })
    }
}

messenger_proto::wire_struct! {
    /// The deleted message.
    pub struct OwnDeletionLogRow { 1 => message: MessageId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = OwnDeletionLogKey> {
        (0u8..3, "[a-c]{1,3}", any::<u64>()).prop_map(|v| OwnDeletionLogKey {
            thread: ThreadId([v.0; 16]),
            user: UserId::new(&v.1).unwrap(),
            number: v.2,
        })
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes =
            OwnDeletionLogKey { thread: ThreadId([7; 16]), user: UserId::new("al").unwrap(), number: 2 }.encode();
        assert_eq!((bytes[0], &bytes[3..19], &bytes[19..]), (0xe5, &[7; 16][..], &b"al\0\0\0\0\0\0\0\0\x02"[..]));
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }
}
