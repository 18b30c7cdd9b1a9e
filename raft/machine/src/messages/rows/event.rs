//! Row of a thread event that is no message.
//!
//! Layout: `14 | thread | seq BE64`.
//! Owns: the event as it was, free of ciphertext.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{Millis, Rev, Seq, ThreadId};

/// Replaces the emoji in the events of an erased thread.
pub(crate) const ERASED_EMOJI: &str = "?";

row_key! {
    #[derive(Copy)]
    pub struct EventKey[0x14, slot(thread)] => EventRow {
        thread: ThreadId,
        /// The event's number.
        seq: Seq,
    }
}

messenger_proto::wire_struct! {
    /// An event.
    pub struct EventRow {
        1 => rev: Rev,
        2 => at: Millis,
        /// Neither a message nor a receipt; it names the message it is about, and holds nothing that one says.
        3 => body: ThreadEventBody,
        /// If the event is about a message, the event that last changed that message before it, or 0 if none did.
        4 [ThreadRestore] => previous: Option<Seq>,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::row_round_trips;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(rev: u64, at: u64, by in user()) {
            let body = ThreadEventBody::ParticipantRemoved(messenger_proto::event::ParticipantRemoved {
                by: by.clone(),
                user: by.clone(),
                promoted: Some(by),
                count: None, is_deletion: false });
            row_round_trips(&EventRow { rev: Rev(rev), at: Millis(at), body, previous: Some(Seq(rev % 2)) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = EventKey { thread: ThreadId([7; 16]), seq: Seq(5) };
        let bytes: [&[u8]; 4] = [&[0x14], &[0x0a, 0x73], &[7; 16], &5u64.to_be_bytes()];
        assert_eq!(key.encode(), bytes.concat());
    }
}
