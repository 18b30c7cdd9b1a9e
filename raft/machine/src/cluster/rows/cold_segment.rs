//! Row of a segment that a shard may reference. The segment's object is not deleted while such a row exists.
//!
//! Layout: `fb | segment BE128`.
//! Owns: the key and the value.
//! Must not know: when the row is written or read; see [`crate::cold`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::cold::SegmentId;

row_key! {
    pub struct ColdSegmentKey[0xfb] => ColdSegmentRow { segment: SegmentId }
}

messenger_proto::wire_struct! {
    /// A segment.
    pub struct ColdSegmentRow {
        /// The total length of its blocks.
        1 => bytes: u64,
        /// Its writer has committed all of them.
        2 => is_complete: bool,
    }
}
