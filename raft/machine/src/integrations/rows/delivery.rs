//! Row of a delivery.
//!
//! Layout: `b3 | webhook 16 | status u8 | delivery 16`.
//! Owns: the row's key and value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::delivery::{Delivery, DeliveryId, DeliveryStatus};
use messenger_proto::webhook::WebhookId;

row_key! {
    pub struct DeliveryKey[0xb3] => Delivery {
        webhook: WebhookId,
        status: DeliveryStatus,
        /// The delivery.
        id: DeliveryId,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let key = DeliveryKey { webhook: WebhookId(7), status: DeliveryStatus::Dead, id: DeliveryId(9) };
        assert_eq!(key.encode(), [[0xb3].as_slice(), &7_u128.to_be_bytes(), &[3], &9_u128.to_be_bytes()].concat());
        assert_eq!(DeliveryKey { status: DeliveryStatus::Missed, ..key }.encode()[17], 4);
    }
}
