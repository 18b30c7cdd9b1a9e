//! Row of a user who joined a channel through a user group.
//!
//! Layout: `4e | thread | user NUL`.
//! Owns: which of the user's stays a group began.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{Seq, ThreadId, UserId};

row_key! {
    pub struct GroupJoinKey[0x4e, slot(thread)] => GroupJoinRow {
        /// The channel.
        thread: ThreadId,
        user: UserId,
    }
}

messenger_proto::wire_struct! {
    /// The event that added the user. The row outlives that stay while the user is in an attached group.
    pub struct GroupJoinRow {
        1 => joined: Seq,
        /// The user left the channel's groups while the channel was deleted, so a restore does not renew that stay.
        2800 [ThreadDeletion] => is_revoked: bool,
    }
}
