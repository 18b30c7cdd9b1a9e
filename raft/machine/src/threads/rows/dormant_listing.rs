//! Row of a dormant thread in a user's thread list, in order of activity.
//!
//! Layout: `8b | slot BE16 | user NUL | history BE64 | requested u8 | inverted time BE64 | thread 16`.
//! Owns: that order.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::{KeyRange, KeyWriter, row_key};
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::query::ThreadActivity;

row_key! {
    pub struct DormantListingKey[0x8b, slot(user)] => Nothing {
        user: UserId,
        history: u64,
        /// Message requests are a separate list.
        requested: bool,
        /// The complement of the time of the latest activity, so that the newest sorts first.
        inverted_time: u64,
        thread: ThreadId,
    }
}

impl DormantListingKey {
    /// The key of a thread in one of a user's two lists.
    #[must_use]
    pub fn new(user: &UserId, history: u64, list: ThreadList, activity: &ThreadActivity) -> Self {
        let requested = list == ThreadList::Requested;
        Self { user: user.clone(), history, requested, inverted_time: !activity.at.0, thread: activity.thread }
    }

    /// The keys of this key's list.
    #[must_use]
    pub fn list(&self) -> KeyRange {
        KeyWriter::of::<Self>().slotted_user(&self.user).part(&self.history).part(&self.requested).range()
    }

    /// The thread, and the time of its latest activity.
    #[must_use]
    pub fn activity(&self) -> ThreadActivity {
        ThreadActivity { thread: self.thread, at: Millis(!self.inverted_time) }
    }
}
