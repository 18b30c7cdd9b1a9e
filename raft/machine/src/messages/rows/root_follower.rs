//! Row of a follower under a root.
//!
//! Layout: `e3 | thread | root BE64 | user NUL`.
//! Owns: the index that lists a root's followers, for notifications.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Seq, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct RootFollowerKey {
    /// The thread.
    pub thread: ThreadId,
    /// The root.
    pub root: Seq,
    /// The follower.
    pub user: UserId,
}

impl Key for RootFollowerKey {
    const TAG: u8 = 0xe3;
    type Row = Nothing;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).seq(self.root).user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, root: key.seq()?, user: key.user()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = RootFollowerKey> {
        (0u8..3, any::<u64>(), "[a-c]{1,3}").prop_map(|v| RootFollowerKey {
            thread: ThreadId([v.0; 16]),
            root: Seq(v.1),
            user: UserId::new(&v.2).unwrap(),
        })
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes =
            RootFollowerKey { thread: ThreadId([7; 16]), root: Seq(1), user: UserId::new("al").unwrap() }.encode();
        assert_eq!((bytes[0], &bytes[3..19], &bytes[19..]), (0xe3, &[7; 16][..], &b"\0\0\0\0\0\0\0\x01al\0"[..]));
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }
}
