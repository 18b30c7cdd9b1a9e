//! Row of a device's acknowledged position in a thread.
//!
//! Layout: `1a | thread | user NUL | device NUL`.
//! Owns: the place that resume starts from.
//! Must not know: when the row is written or read; use [`crate::messages::positions`] to access it.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{DeviceId, Position, ThreadId, UserId};

row_key! {
    pub struct PositionKey[0x1a, slot(thread)] => PositionRow {
        thread: ThreadId,
        /// The member.
        user: UserId,
        device: DeviceId,
    }
}

messenger_proto::wire_struct! {
    /// The place.
    pub struct PositionRow { 1 => position: Position }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(seq: u64, rev: u64) {
            use messenger_proto::ids::{Rev, Seq};
            row_round_trips(&PositionRow { position: Position { seq: Seq(seq), rev: Rev(rev) } });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = PositionKey {
            thread: ThreadId([7; 16]),
            user: UserId::new("al").unwrap(),
            device: DeviceId::new("d").unwrap(),
        };
        let bytes: [&[u8]; 4] = [&[0x1a], &[0x0a, 0x73], &[7; 16], b"al\0d\0"];
        assert_eq!(key.encode(), bytes.concat());
    }
}
