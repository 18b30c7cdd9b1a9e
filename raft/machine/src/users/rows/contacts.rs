//! Row of whom a user lets bring it into threads.
//!
//! Layout: `41 | slot BE16 | user NUL`.
//! Owns: the user's choice.
//! Must not know: when the row is written or read; who is a stranger.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::UserId;
use messenger_proto::inbox::Contacts;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ContactsKey {
    /// The user.
    pub user: UserId,
}

impl Key for ContactsKey {
    const TAG: u8 = 0x41;
    type Row = ContactsRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// The choice.
    pub struct ContactsRow { 1 => contacts: Contacts }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::wire::Wire;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = ContactsKey> {
        user().prop_map(|user| ContactsKey { user })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(contacts in prop::sample::select(Contacts::ALL)) {
            row_round_trips(&ContactsRow { contacts });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ContactsKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x41, 0x16, 0xb0], b"alice\0".as_slice()].concat());
        assert_eq!(ContactsRow { contacts: Contacts::Nobody }.to_wire(), [0x08, 3]);
    }
}
