//! Row of a service account's thread, in order of activity.
//!
//! Layout: `88 | slot BE16 | user NUL | requested u8 | inverted time BE64 | thread 16`.
//! Owns: that order. The value is a copy of the thread's entry in the index.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use super::user_thread::UserThreadRow;
use crate::engine::rows::key::{KeyRange, KeyWriter, row_key};
use messenger_proto::ids::{Millis, ThreadId, UserId};

row_key! {
    pub struct RecentThreadKey[0x88, slot(user)] => UserThreadRow {
        user: UserId,
        /// Message requests are a separate list.
        requested: bool,
        /// The complement of the time of the latest activity, so that the newest sorts first.
        inverted_time: u64,
        thread: ThreadId,
    }
}

impl RecentThreadKey {
    /// The key of a thread that was last active at `at`.
    #[must_use]
    pub fn new(user: &UserId, requested: bool, at: Millis, thread: ThreadId) -> Self {
        Self { user: user.clone(), requested, inverted_time: !at.0, thread }
    }

    /// The keys of one of a user's two lists.
    #[must_use]
    pub fn list(user: &UserId, requested: bool) -> KeyRange {
        KeyWriter::of::<Self>().slotted_user(user).part(&requested).range()
    }

    /// The time of the thread's latest activity.
    #[must_use]
    pub fn active_at(&self) -> Millis {
        Millis(!self.inverted_time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let key = RecentThreadKey::new(&UserId::new("alice").unwrap(), true, Millis(5), ThreadId([7; 16]));
        let bytes: [&[u8]; 5] = [&[0x88, 0x16, 0xb0], b"alice\0", &[1], &(u64::MAX - 5).to_be_bytes(), &[7; 16]];
        assert_eq!((key.encode(), key.active_at()), (bytes.concat(), Millis(5)));
    }
}
