//! Row of where a device is reached that has no connection.
//!
//! Layout: `92 | slot BE16 | user NUL | device NUL`.
//! Owns: the row's place; what it says is in [`PushTarget`].
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::push::PushTarget;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PushTargetKey {
    /// Whose it is.
    pub user: UserId,
    /// The device.
    pub device: DeviceId,
}

impl Key for PushTargetKey {
    const TAG: u8 = 0x92;
    type Row = PushTarget;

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
    use bytes::Bytes;
    use messenger_proto::ids::Millis;
    use messenger_proto::push::{PushKeys, PushPlatform};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = PushTargetKey> {
        (user(), device()).prop_map(|(user, device)| PushTargetKey { user, device })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(
            platform in prop::sample::select(PushPlatform::ALL), address: String, keys: Option<[u8; 16]>,
            app_version: Option<String>, at: u64,
        ) {
            let keys = keys.map(|auth| PushKeys { public_key: Bytes::from_static(&[4; 65]), auth: auth.to_vec().into() });
            row_round_trips(&PushTarget { platform, address, keys, app_version, registered_at: Millis(at) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = PushTargetKey { user: UserId::new("alice").unwrap(), device: DeviceId::new("d").unwrap() };
        assert_eq!(key.encode(), [&[0x92, 0x16, 0xb0], b"alice\0d\0".as_slice()].concat());
    }
}
