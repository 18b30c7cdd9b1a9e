//! Row of a thread's legal hold.
//!
//! Layout: `dd | thread`.
//! Owns: who placed the hold, when and why.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::ThreadId;
use messenger_proto::retention::LegalHold;

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct LegalHoldKey {
    /// The thread.
    pub thread: ThreadId,
}

impl Key for LegalHoldKey {
    const TAG: u8 = 0xdd;
    type Row = LegalHold;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()? })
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
            let key = |id| LegalHoldKey { thread: ThreadId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
            prop_assert_eq!(key(a).encode()[0], 0xdd);
        }
    }
}
