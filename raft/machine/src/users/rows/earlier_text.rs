//! Row of a message's text before an edit that is hidden from some members.
//!
//! Layout: `25 | thread | seq BE64 | edit BE64`.
//! Owns: the text, once for all who see it; who that is, is in [`super::seen_version`].
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields; a row stays only while somebody sees it.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use crate::engine::rows::of_message::OfMessage;
use bytes::Bytes;
use messenger_proto::ids::{Seq, ThreadId};

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct EarlierTextKey {
    /// The thread.
    pub thread: ThreadId,
    /// The message.
    pub seq: Seq,
    /// The edit that replaced the text.
    pub edit: Seq,
}

impl Key for EarlierTextKey {
    const TAG: u8 = 0x25;
    type Row = EarlierTextRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).seq(self.seq).seq(self.edit);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, seq: key.seq()?, edit: key.seq()? })
    }
}

impl OfMessage for EarlierTextKey {}

messenger_proto::wire_struct! {
    /// The text.
    pub struct EarlierTextRow {
        1 => ciphertext: Bytes,
        /// The JSON of the card that accompanied it. Since version 9.
        800 => card: Option<String>,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{seq, thread};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = EarlierTextKey> {
        (thread(), seq(), seq()).prop_map(|(thread, seq, edit)| EarlierTextKey { thread, seq, edit })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_thread(key.thread).get());
        }

        #[test]
        fn rows_round_trip(ciphertext: Vec<u8>) {
            row_round_trips(&EarlierTextRow { ciphertext: ciphertext.into(), card: None });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = EarlierTextKey { thread: ThreadId([7; 16]), seq: Seq(5), edit: Seq(9) };
        let bytes: [&[u8]; 4] = [&[0x25, 0x0a, 0x73], &[7; 16], &5u64.to_be_bytes(), &9u64.to_be_bytes()];
        assert_eq!(key.encode(), bytes.concat());
    }
}
