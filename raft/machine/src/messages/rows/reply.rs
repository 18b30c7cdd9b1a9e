//! Row of a reply under its root.
//!
//! Layout: `e1 | thread | root BE64 | seq BE64`.
//! Owns: the index that lists a root's replies in order.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Seq, ThreadId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReplyKey {
    /// The thread.
    pub thread: ThreadId,
    /// The root.
    pub root: Seq,
    /// The reply.
    pub seq: Seq,
}

impl Key for ReplyKey {
    const TAG: u8 = 0xe1;
    type Row = Nothing;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).seq(self.root).seq(self.seq);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, root: key.seq()?, seq: key.seq()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = ReplyKey> {
        (0u8..3, any::<u64>(), any::<u64>()).prop_map(|v| ReplyKey {
            thread: ThreadId([v.0; 16]),
            root: Seq(v.1),
            seq: Seq(v.2),
        })
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes = ReplyKey { thread: ThreadId([7; 16]), root: Seq(1), seq: Seq(2) }.encode();
        assert_eq!(
            (bytes[0], &bytes[3..19], &bytes[19..]),
            (0xe1, &[7; 16][..], &b"\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02"[..])
        );
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }
}
