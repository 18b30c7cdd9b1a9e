//! Row of the periods in which a shard did not change because the cluster was stopped.
//!
//! Layout: `07`.
//! Owns: the key and the value.
//! Must not know: when the row is written or read; see [`crate::history`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::Millis;

row_key! {
    #[derive(Copy)]
    pub struct RunGapsKey[0x07] => RunGaps;
}

messenger_proto::wire_struct! {
    /// The latest gaps between runs.
    #[derive(Default)]
    pub struct RunGaps {
        /// Oldest first.
        1 => gaps: Vec<RunGap>,
        /// The end of the last gap that was dropped to limit the row's size.
        2 => dropped_until: Millis,
    }
}

messenger_proto::wire_struct! {
    /// A period without changes, which excludes both of its bounds.
    #[derive(Copy)]
    pub struct RunGap {
        /// The shard's last change in an earlier run.
        1 => after: Millis,
        /// The start of the run in which it changed next.
        2 => until: Millis,
    }
}
