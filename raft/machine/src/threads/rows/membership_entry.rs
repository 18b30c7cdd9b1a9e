//! Row of an entry in a signed group's membership log.
//!
//! Layout: `d6 | thread | position`.
//! Owns: the entry, and the size of the log up to it.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::ThreadId;
use messenger_proto::membership_log::MembershipEntry;

row_key! {
    #[derive(Copy)]
    pub struct MembershipEntryKey[0xd6, slot(thread)] => MembershipEntryRow { thread: ThreadId, position: u32 }
}

messenger_proto::wire_struct! {
    /// An entry, and the total size of it and all earlier entries.
    pub struct MembershipEntryRow { 1 => entry: MembershipEntry, 2 => log_bytes: u64 }
}
