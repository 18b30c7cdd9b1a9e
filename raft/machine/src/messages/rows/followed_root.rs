//! Row of a member's state in a reply thread.
//!
//! Layout: `e2 | thread | user NUL | root BE64`.
//! Owns: whether the member follows the root, and how far the member has read its replies.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use crate::threads::rows::head::LastMessage;
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};

row_key! {
    pub struct FollowedRootKey[0xe2, slot(thread)] => FollowedRootRow {
        thread: ThreadId,
        /// The member.
        user: UserId,
        root: Seq,
    }
}

messenger_proto::wire_struct! {
    /// A member's state. The row outlives an unfollow, so that a root's author is not made a follower again.
    #[derive(Default)]
    pub struct FollowedRootRow {
        1 => following: bool,
        /// The last reply that was read.
        2 => read: Option<LastMessage>,
        /// When the member last changed the row in a thread that had been [dormant](crate::threads::dormancy).
        3 [Dormancy] => updated_at: Option<Millis>,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let bytes =
            FollowedRootKey { thread: ThreadId([7; 16]), user: UserId::new("al").unwrap(), root: Seq(2) }.encode();
        assert_eq!((bytes[0], &bytes[3..19], &bytes[19..]), (0xe2, &[7; 16][..], &b"al\0\0\0\0\0\0\0\0\x02"[..]));
    }
}
