//! Row of a message version that a legal hold preserves.
//!
//! Layout: `64 | thread | message's seq BE64 | writing event's seq BE64`.
//! Owns: the row's key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use crate::engine::rows::of_message::OfMessage;
use messenger_proto::ids::ThreadId;
use messenger_proto::preserved::{PreservedVersion, VersionPosition};

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct PreservedVersionKey {
    /// The thread.
    pub thread: ThreadId,
    /// The version.
    pub position: VersionPosition,
}

impl Key for PreservedVersionKey {
    const TAG: u8 = 0x64;
    type Row = PreservedVersion;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).seq(self.position.message).seq(self.position.written);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, position: VersionPosition { message: key.seq()?, written: key.seq()? } })
    }
}

impl OfMessage for PreservedVersionKey {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{seq, thread};
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::ids::Seq;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key((thread, message, written): (ThreadId, Seq, Seq)) -> PreservedVersionKey {
        PreservedVersionKey { thread, position: VersionPosition { message, written } }
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in (thread(), seq(), seq()), b in (thread(), seq(), seq())) {
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes: [&[u8]; 4] = [&[0x64, 0x0a, 0x73], &[7; 16], &5u64.to_be_bytes(), &9u64.to_be_bytes()];
        assert_eq!(key((ThreadId([7; 16]), Seq(5), Seq(9))).encode(), bytes.concat());
    }
}
