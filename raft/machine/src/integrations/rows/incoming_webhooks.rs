//! Row of a thread's incoming webhooks.
//!
//! Layout: `c0 | thread`.
//! Owns: the list of the thread's incoming webhooks.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::ThreadId;
use messenger_proto::incoming_webhook::IncomingWebhooks;

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct IncomingWebhooksKey {
    /// The thread.
    pub thread: ThreadId,
}

impl Key for IncomingWebhooksKey {
    const TAG: u8 = 0xc0;
    type Row = IncomingWebhooks;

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
    use crate::engine::rows::key::tests::thread;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in thread(), b in thread()) {
            let [a, b] = [a, b].map(|thread| IncomingWebhooksKey { thread });
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes: [&[u8]; 2] = [&[0xc0, 0x0a, 0x73], &[7; 16]];
        assert_eq!(IncomingWebhooksKey { thread: ThreadId([7; 16]) }.encode(), bytes.concat());
    }
}
