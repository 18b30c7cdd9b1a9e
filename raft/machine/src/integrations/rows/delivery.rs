//! Row of a delivery.
//!
//! Layout: `b3 | webhook 16 | status u8 | delivery 16`.
//! Owns: the row's key and value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::delivery::{Delivery, DeliveryId, DeliveryStatus};
use messenger_proto::webhook::WebhookId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeliveryKey {
    /// The webhook.
    pub webhook: WebhookId,
    /// Its status.
    pub status: DeliveryStatus,
    /// The delivery.
    pub id: DeliveryId,
}

impl Key for DeliveryKey {
    const TAG: u8 = 0xb3;
    type Row = Delivery;

    fn write(&self, key: &mut KeyWriter) {
        let status = match self.status {
            DeliveryStatus::Pending => 0,
            DeliveryStatus::Retrying => 1,
            DeliveryStatus::Delivered => 2,
            DeliveryStatus::Dead => 3,
        };
        key.wide(self.webhook.0).byte(status).wide(self.id.0);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        let webhook = WebhookId(key.wide()?);
        let status = *DeliveryStatus::ALL.get(usize::from(key.byte()?))?;
        Some(Self { webhook, status, id: DeliveryId(key.wide()?) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = DeliveryKey> {
        (0..3_u128, proptest::sample::select(DeliveryStatus::ALL), any::<u128>())
            .prop_map(|(webhook, status, id)| DeliveryKey { webhook: WebhookId(webhook), status, id: DeliveryId(id) })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |_| 0);
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = DeliveryKey { webhook: WebhookId(7), status: DeliveryStatus::Dead, id: DeliveryId(9) };
        assert_eq!(key.encode(), [[0xb3].as_slice(), &7_u128.to_be_bytes(), &[3], &9_u128.to_be_bytes()].concat());
    }
}
