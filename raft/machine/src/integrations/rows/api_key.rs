//! Row of an API key.
//!
//! Layout: `80 | slot BE16 | user NUL | device NUL`.
//! Owns: what is kept of the key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::api_key::ApiKey;
use messenger_proto::ids::{DeviceId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ApiKeyKey {
    /// The user.
    pub user: UserId,
    /// The device that the API key is.
    pub device: DeviceId,
}

impl Key for ApiKeyKey {
    const TAG: u8 = 0x80;
    type Row = ApiKey;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).device(&self.device);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, device: key.device()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{device, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::api_key::KeyScope;
    use messenger_proto::ids::Millis;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = ApiKeyKey> {
        (user(), device()).prop_map(|(user, device)| ApiKeyKey { user, device })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(hash: [u8; 32], name: Option<String>, networks: Vec<String>, at: u64, used: Option<u64>) {
            row_round_trips(&ApiKey {
                hash: hash.to_vec().into(),
                name,
                scopes: KeyScope::ALL.to_vec(),
                networks,
                created_at: Millis(at),
                expires_at: Some(Millis(at / 2)),
                used_at: used.map(Millis),
                issuer: None,
                by_operator: false,
            });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ApiKeyKey { user: UserId::new("alice").unwrap(), device: DeviceId::new("d").unwrap() };
        assert_eq!(key.encode(), [&[0x80, 0x16, 0xb0], b"alice\0d\0".as_slice()].concat());
    }
}
