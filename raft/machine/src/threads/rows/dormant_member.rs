//! Row of a member whom a dormant thread must mark at its next change.
//!
//! Layout: `2e | thread | user NUL`.
//! Owns: the set of those members.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::{ThreadId, UserId};

row_key! {
    pub struct DormantMemberKey[0x2e, slot(thread)] => Nothing { thread: ThreadId, user: UserId }
}
