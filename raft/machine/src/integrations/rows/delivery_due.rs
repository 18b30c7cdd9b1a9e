//! Row that orders a retrying delivery by the time of its next attempt.
//!
//! Layout: `b4 | webhook 16 | time BE64 | delivery 16`.
//! Owns: the row's key and value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::delivery::DeliveryId;
use messenger_proto::ids::Millis;
use messenger_proto::webhook::WebhookId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeliveryDueKey {
    /// The webhook.
    pub webhook: WebhookId,
    /// When the attempt is due.
    pub due: Millis,
    /// The delivery.
    pub id: DeliveryId,
}

impl Key for DeliveryDueKey {
    const TAG: u8 = 0xb4;
    type Row = crate::engine::rows::Nothing;

    fn write(&self, key: &mut KeyWriter) {
        key.wide(self.webhook.0).millis(self.due).wide(self.id.0);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { webhook: WebhookId(key.wide()?), due: key.millis()?, id: DeliveryId(key.wide()?) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = DeliveryDueKey> {
        (0..3_u128, any::<u64>(), any::<u128>()).prop_map(|(webhook, due, id)| DeliveryDueKey {
            webhook: WebhookId(webhook),
            due: Millis(due),
            id: DeliveryId(id),
        })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |_| 0);
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = DeliveryDueKey { webhook: WebhookId(7), due: Millis(8), id: DeliveryId(9) };
        let parts = [[0xb4].as_slice(), &7_u128.to_be_bytes(), &8_u64.to_be_bytes(), &9_u128.to_be_bytes()].concat();
        assert_eq!(key.encode(), parts);
    }
}
