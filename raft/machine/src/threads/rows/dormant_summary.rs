//! Row of a dormant thread in a device's thread list, at the user's shard.
//!
//! Layout: `89 | slot BE16 | user NUL | thread 16 | device NUL`.
//! Owns: that copy. It contains the thread's last message, so its deletion must be followed by an erasure from the disk.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, ThreadId, UserId};

row_key! {
    pub struct DormantSummaryKey[0x89, slot(user)] => DormantSummaryRow { user: UserId, thread: ThreadId, device: DeviceId }
}

messenger_proto::wire_struct! {
    /// The copy.
    pub struct DormantSummaryRow {
        /// An encoded [`messenger_proto::model::ThreadSummary`].
        1 => summary: Bytes,
    }
}
