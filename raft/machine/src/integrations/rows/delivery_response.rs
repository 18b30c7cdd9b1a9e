//! Row of an endpoint's response to an event about a message. It is stored with the message because it may quote it.
//!
//! Layout: `b5 | slot BE16 | thread 16 | seq BE64 | webhook 16 | delivery 16`.
//! Owns: the row's key and value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use crate::engine::rows::of_message::OfMessage;
use messenger_proto::delivery::DeliveryId;
use messenger_proto::ids::{Seq, ThreadId};
use messenger_proto::webhook::WebhookId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeliveryResponseKey {
    /// The message's thread.
    pub thread: ThreadId,
    /// The message's number.
    pub seq: Seq,
    /// The webhook.
    pub webhook: WebhookId,
    /// The delivery.
    pub id: DeliveryId,
}

impl Key for DeliveryResponseKey {
    const TAG: u8 = 0xb5;
    type Row = DeliveryResponseRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).seq(self.seq).wide(self.webhook.0).wide(self.id.0);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self {
            thread: key.thread()?,
            seq: key.seq()?,
            webhook: WebhookId(key.wide()?),
            id: DeliveryId(key.wide()?),
        })
    }
}

impl OfMessage for DeliveryResponseKey {}

messenger_proto::wire_struct! {
    /// The start of the response's body.
    pub struct DeliveryResponseRow { 1 => body: String }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{seq, thread};
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = DeliveryResponseKey> {
        (thread(), seq(), 0..3_u128, any::<u128>()).prop_map(|(thread, seq, webhook, id)| DeliveryResponseKey {
            thread,
            seq,
            webhook: WebhookId(webhook),
            id: DeliveryId(id),
        })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_thread(key.thread).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let (thread, seq) = (ThreadId([7; 16]), Seq(5));
        let key = DeliveryResponseKey { thread, seq, webhook: WebhookId(8), id: DeliveryId(9) }.encode();
        let parts = [[7; 16].as_slice(), &5_u64.to_be_bytes(), &8_u128.to_be_bytes(), &9_u128.to_be_bytes()].concat();
        assert_eq!((key[0], &key[3..]), (0xb5, parts.as_slice()));
    }
}
