//! Row of a range of spent key numbers that the device's own row has no room for.
//!
//! Layout: `39 | slot BE16 | user NUL | device NUL | kind u8 | last BE64`.
//! Owns: finding the range that a number is in.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::prekey::{byte_of, kind_of};
use crate::engine::rows::key::{Key, KeyRange, KeyReader, KeyWriter};
use messenger_proto::ids::{DeviceId, KeyId, UserId};
use messenger_proto::keys::KeyKind;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SpentKey {
    /// The user.
    pub user: UserId,
    /// The device.
    pub device: DeviceId,
    /// The kind.
    pub kind: KeyKind,
    /// The last number of the range.
    pub last: KeyId,
}

impl SpentKey {
    /// The ranges of a device and kind that end with `number` or later: it is in the first of them or in none.
    #[must_use]
    pub fn since(user: &UserId, device: &DeviceId, kind: KeyKind, number: KeyId) -> KeyRange {
        let mut all = KeyWriter::of::<Self>();
        all.slotted_user(user).device(device).byte(byte_of(kind));
        let to = all.range().to;
        KeyRange { from: all.number(number.0).range().from, to }
    }
}

impl Key for SpentKey {
    const TAG: u8 = 0x39;
    type Row = SpentRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).device(&self.device).byte(byte_of(self.kind)).number(self.last.0);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self {
            user: key.slotted_user()?,
            device: key.device()?,
            kind: key.byte().and_then(kind_of)?,
            last: key.number().map(KeyId)?,
        })
    }
}

messenger_proto::wire_struct! {
    /// Where the range begins.
    pub struct SpentRow { 1 => first: KeyId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{device, number, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = SpentKey> {
        let kind = prop_oneof![Just(KeyKind::OneTime), Just(KeyKind::PqOneTime)];
        (user(), device(), kind, number()).prop_map(|(user, device, kind, last)| SpentKey {
            user,
            device,
            kind,
            last: KeyId(last),
        })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(first: u64) {
            row_round_trips(&SpentRow { first: KeyId(first) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let (user, device) = (UserId::new("alice").unwrap(), DeviceId::new("d").unwrap());
        let key = SpentKey { user, device, kind: KeyKind::PqOneTime, last: KeyId(5) };
        let bytes: [&[u8]; 4] = [&[0x39, 0x16, 0xb0], b"alice\0d\0", &[2], &5u64.to_be_bytes()];
        assert_eq!(key.encode(), bytes.concat());
    }
}
