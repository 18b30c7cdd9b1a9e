//! Row of a thread's rules, maximum age and metadata.
//!
//! Layout: `d8 | thread`.
//! Owns: the settings that all members can see.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::thread::SetBy;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::ThreadId;
use messenger_proto::metadata::Metadata;
use messenger_proto::thread_policy::ThreadPolicy;

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadPolicyKey {
    /// The thread.
    pub thread: ThreadId,
}

impl Key for ThreadPolicyKey {
    const TAG: u8 = 0xd8;
    type Row = ThreadPolicyRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()? })
    }
}

messenger_proto::wire_struct! {
    /// The policy, and what a block needs to hide a change of the metadata.
    #[derive(Default)]
    pub struct ThreadPolicyRow {
        1 => policy: Option<ThreadPolicy>,
        /// Who wrote the current metadata.
        2 => written: Option<SetBy>,
        /// Whether a member blocked that user at the time.
        3 => was_blocked: bool,
        /// The metadata that such members see instead, and who wrote it.
        4 => earlier: Option<Metadata>,
        5 => earlier_written: Option<SetBy>,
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
            let key = |id| ThreadPolicyKey { thread: ThreadId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
            prop_assert_eq!(key(a).encode()[0], 0xd8);
        }
    }
}
