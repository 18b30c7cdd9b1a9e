//! Row of an entry that a user's devices keep for each other.
//!
//! Layout: `90 | slot BE16 | user NUL | name NUL`.
//! Owns: the value.
//! Must not know: what is in it.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use bytes::Bytes;
use messenger_proto::ids::UserId;
use messenger_proto::private_data::DataName;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PrivateDataKey {
    /// Whose it is.
    pub user: UserId,
    /// What it is called.
    pub name: DataName,
}

impl Key for PrivateDataKey {
    const TAG: u8 = 0x90;
    type Row = PrivateDataRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).data_name(&self.name);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, name: key.data_name()? })
    }
}

messenger_proto::wire_struct! {
    /// The entry.
    pub struct PrivateDataRow { 1 => value: Bytes }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = PrivateDataKey> {
        (user(), "[.a-c~]{1,3}|[a-z]{128}")
            .prop_map(|(user, name)| PrivateDataKey { user, name: DataName::new(&name).unwrap() })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(value: Vec<u8>) {
            row_round_trips(&PrivateDataRow { value: value.into() });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = PrivateDataKey { user: UserId::new("alice").unwrap(), name: DataName::new("a.b").unwrap() };
        assert_eq!(key.encode(), [&[0x90, 0x16, 0xb0], b"alice\0a.b\0".as_slice()].concat());
    }
}
