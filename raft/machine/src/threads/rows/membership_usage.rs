//! Row of a member's quota in a signed group's membership log.
//!
//! Layout: `d7 | thread | user NUL`.
//! Owns: how much the member has appended while not an admin.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{ThreadId, UserId};

row_key! {
    pub struct MembershipUsageKey[0xd7, slot(thread)] => MembershipUsageRow { thread: ThreadId, user: UserId }
}

messenger_proto::wire_struct! {
    /// The used part of the quota.
    pub struct MembershipUsageRow { 1 => used_bytes: u64 }
}
