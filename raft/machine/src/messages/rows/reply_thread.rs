//! Row of a root that has replies.
//!
//! Layout: `e0 | thread | root BE64`.
//! Owns: the number of replies and the latest one, so that unread replies are found without reading the root.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{MessageId, Seq, ThreadId};
use messenger_proto::replies::ReplySummary;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReplyThreadKey {
    /// The thread.
    pub thread: ThreadId,
    /// The root.
    pub root: Seq,
}

impl Key for ReplyThreadKey {
    const TAG: u8 = 0xe0;
    type Row = ReplyThreadRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).seq(self.root);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, root: key.seq()? })
    }
}

messenger_proto::wire_struct! {
    /// A root and its replies.
    pub struct ReplyThreadRow {
        1 => root: MessageId,
        2 => replies: ReplySummary,
        /// The event of the last reply.
        3 => last_seq: Seq,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = ReplyThreadKey> {
        (0u8..3, any::<u64>()).prop_map(|v| ReplyThreadKey { thread: ThreadId([v.0; 16]), root: Seq(v.1) })
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes = ReplyThreadKey { thread: ThreadId([7; 16]), root: Seq(1) }.encode();
        assert_eq!((bytes[0], &bytes[3..19], &bytes[19..]), (0xe0, &[7; 16][..], &b"\0\0\0\0\0\0\0\x01"[..]));
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }
}
