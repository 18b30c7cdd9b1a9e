//! Row of a user who was deleted.
//!
//! Layout: `86 | slot BE16 | user NUL`.
//! Owns: that nobody is this user again, and what of it is yet to be erased.
//! Must not know: when the row is written or read.
//! Invariants: the row is never deleted; the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::accounts::NameId;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::leaving::LeftMessages;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeletedUserKey {
    /// The user.
    pub user: UserId,
}

impl Key for DeletedUserKey {
    const TAG: u8 = 0x86;
    type Row = DeletedUserRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// The deletion.
    pub struct DeletedUserRow {
        1 => at: Millis,
        2 => messages: LeftMessages,
        /// Names that are yet to be released.
        3 => names: Vec<NameId>,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = DeletedUserKey> {
        user().prop_map(|user| DeletedUserKey { user })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(at: u64, messages in prop::sample::select(LeftMessages::ALL), names: Vec<[u8; 16]>) {
            row_round_trips(&DeletedUserRow { at: Millis(at), messages, names: names.into_iter().map(NameId).collect() });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = DeletedUserKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x86, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
