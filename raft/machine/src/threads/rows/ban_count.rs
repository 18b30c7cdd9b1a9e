//! Row of the number of users who are banned from a thread.
//!
//! Layout: `db | thread`.
//! Owns: the count by which bans are limited.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::ThreadId;

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct BanCountKey {
    /// The thread.
    pub thread: ThreadId,
}

impl Key for BanCountKey {
    const TAG: u8 = 0xdb;
    type Row = BanCountRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()? })
    }
}

messenger_proto::wire_struct! {
    /// The number of the thread's rows in [`super::ban`].
    #[derive(Default)]
    pub struct BanCountRow { 1 => bans: u32 }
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
            let key = |id| BanCountKey { thread: ThreadId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
            prop_assert_eq!(key(a).encode()[0], 0xdb);
        }
    }
}
