//! Row of a thread of a user who was deleted during a legal hold.
//!
//! Layout: `5c | slot BE16 | user NUL | thread 16`.
//! Owns: the entry that replaces the one in the user's index, so that an export and the hold's release still reach the thread.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::{ThreadId, UserId};

row_key! {
    pub struct RetainedThreadKey[0x5c, slot(user)] => Nothing { user: UserId, thread: ThreadId }
}
