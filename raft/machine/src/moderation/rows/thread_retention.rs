//! Row of the progress of retention in a thread.
//!
//! Layout: `dc | thread`.
//! Owns: how far messages are erased, and which job continues.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Millis, Seq, ThreadId};

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadRetentionKey {
    /// The thread.
    pub thread: ThreadId,
}

impl Key for ThreadRetentionKey {
    const TAG: u8 = 0xdc;
    type Row = ThreadRetentionRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()? })
    }
}

messenger_proto::wire_struct! {
    /// The progress.
    #[derive(Default)]
    pub struct ThreadRetentionRow {
        /// Every message up to this event is erased.
        1 => erased_to: Seq,
        /// When the thread's latest job is or was due.
        2 => run: Millis,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in any::<[u8; 16]>(), b in any::<[u8; 16]>()) {
            let key = |id| ThreadRetentionKey { thread: ThreadId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
            prop_assert_eq!(key(a).encode()[0], 0xdc);
        }
    }
}
