//! Row of a member whom a thread's deletion has removed.
//!
//! Layout: `a6 | thread | user NUL`.
//! Owns: what restoring the member requires.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::model::Role;

row_key! {
    pub struct DeletedMemberKey[0xa6, slot(thread)] => DeletedMemberRow { thread: ThreadId, user: UserId }
}

messenger_proto::wire_struct! {
    /// The member's role before the deletion.
    pub struct DeletedMemberRow { 1 => role: Role }
}
