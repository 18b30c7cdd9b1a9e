//! Row of a dormant thread that counts as unread for a user.
//!
//! Layout: `8c | slot BE16 | user NUL | history BE64 | thread 16`.
//! Owns: the set of those threads. The value is a copy of the overview in the thread's index entry.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::key::row_key;
use messenger_proto::dormancy::ThreadOverview;
use messenger_proto::ids::{ThreadId, UserId};

row_key! {
    pub struct DormantUnreadKey[0x8c, slot(user)] => ThreadOverview { user: UserId, history: u64, thread: ThreadId }
}
