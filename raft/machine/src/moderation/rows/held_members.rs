//! Row of a one-to-one thread's members who are under a legal hold.
//!
//! Layout: `5d | thread`.
//! Owns: the members whose snapshots report a hold. The row exists only if there is one.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{ThreadId, UserId};

row_key! {
    #[derive(Copy)]
    pub struct HeldMembersKey[0x5d, slot(thread)] => HeldMembersRow { thread: ThreadId }
}

messenger_proto::wire_struct! {
    /// One or both members.
    #[derive(Default)]
    pub struct HeldMembersRow { 1 => users: Vec<UserId> }
}
