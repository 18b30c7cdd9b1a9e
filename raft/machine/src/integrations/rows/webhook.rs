//! Row of a webhook, in the registry and in every copy of it.
//!
//! Layout: `b0 | webhook 16`.
//! Owns: the row's key and value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::webhook::{Webhook, WebhookId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct WebhookKey {
    /// The webhook.
    pub webhook: WebhookId,
}

impl Key for WebhookKey {
    const TAG: u8 = 0xb0;
    type Row = Webhook;

    fn write(&self, key: &mut KeyWriter) {
        key.wide(self.webhook.0);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { webhook: WebhookId(key.wide()?) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = WebhookKey> {
        any::<u128>().prop_map(|id| WebhookKey { webhook: WebhookId(id) })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |_| 0);
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        assert_eq!(WebhookKey { webhook: WebhookId(7) }.encode(), [[0xb0].as_slice(), &7_u128.to_be_bytes()].concat());
    }
}
