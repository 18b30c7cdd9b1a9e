//! Row of a member's state in a reply thread.
//!
//! Layout: `e2 | thread | user NUL | root BE64`.
//! Owns: whether the member follows the root, and how far the member has read its replies.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use crate::threads::rows::head::LastMessage;
use messenger_proto::ids::{Seq, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FollowedRootKey {
    /// The thread.
    pub thread: ThreadId,
    /// The member.
    pub user: UserId,
    /// The root.
    pub root: Seq,
}

impl Key for FollowedRootKey {
    const TAG: u8 = 0xe2;
    type Row = FollowedRootRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).user(&self.user).seq(self.root);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, user: key.user()?, root: key.seq()? })
    }
}

messenger_proto::wire_struct! {
    /// A member's state. The row outlives an unfollow, so that a root's author is not made a follower again.
    #[derive(Default)]
    pub struct FollowedRootRow {
        1 => following: bool,
        /// The last reply that was read.
        2 => read: Option<LastMessage>,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = FollowedRootKey> {
        (0u8..3, "[a-c]{1,3}", any::<u64>()).prop_map(|v| FollowedRootKey {
            thread: ThreadId([v.0; 16]),
            user: UserId::new(&v.1).unwrap(),
            root: Seq(v.2),
        })
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes =
            FollowedRootKey { thread: ThreadId([7; 16]), user: UserId::new("al").unwrap(), root: Seq(2) }.encode();
        assert_eq!((bytes[0], &bytes[3..19], &bytes[19..]), (0xe2, &[7; 16][..], &b"al\0\0\0\0\0\0\0\0\x02"[..]));
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }
}
