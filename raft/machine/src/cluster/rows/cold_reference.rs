//! Row that lists an offloaded block under its segment.
//!
//! Layout: `fc | segment BE128 | thread 16 | last seq BE64`.
//! Owns: the key and the value.
//! Must not know: when the row is written or read; see [`crate::cold`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::cold::{ColdBlock, SegmentId};
use messenger_proto::ids::{Seq, ThreadId};

row_key! {
    pub struct ColdReferenceKey[0xfc] => ColdReferenceRow { segment: SegmentId, thread: ThreadId, last: Seq }
}

messenger_proto::wire_struct! {
    /// The length of the block's offloaded parts.
    pub struct ColdReferenceRow { 1 => length: u32 }
}

impl ColdReferenceKey {
    /// The key of a block.
    #[must_use]
    pub fn of(block: &ColdBlock) -> Self {
        Self { segment: block.location.segment, thread: block.span.thread, last: block.span.last }
    }
}
