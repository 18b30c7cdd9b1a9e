//! Row of a connected device without published keys.
//!
//! Layout: `3d | slot BE16 | user NUL | device NUL`.
//! Owns: since when it is known.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{DeviceId, Millis, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectedDeviceKey {
    /// The user.
    pub user: UserId,
    /// The device.
    pub device: DeviceId,
}

impl Key for ConnectedDeviceKey {
    const TAG: u8 = 0x3d;
    type Row = ConnectedDeviceRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).device(&self.device);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, device: key.device()? })
    }
}

messenger_proto::wire_struct! {
    /// When it connected for the first time.
    pub struct ConnectedDeviceRow { 1 => since: Millis }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{device, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = ConnectedDeviceKey> {
        (user(), device()).prop_map(|(user, device)| ConnectedDeviceKey { user, device })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(since: u64) {
            row_round_trips(&ConnectedDeviceRow { since: Millis(since) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ConnectedDeviceKey { user: UserId::new("alice").unwrap(), device: DeviceId::new("d").unwrap() };
        assert_eq!(key.encode(), [&[0x3d, 0x16, 0xb0], b"alice\0d\0".as_slice()].concat());
    }
}
