//! Row of an account invite.
//!
//! Layout: `e8 | slot BE16 | user NUL | id 16`.
//! Owns: the row's key, which starts with the admin who created the invite.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::accounts::NameId;
use messenger_proto::administration::AccountInvite;
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AccountInviteKey {
    /// The creator.
    pub user: UserId,
    /// The hash of the code.
    pub id: NameId,
}

impl Key for AccountInviteKey {
    const TAG: u8 = 0xe8;
    type Row = AccountInvite;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).wide(u128::from_be_bytes(self.id.0));
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, id: NameId(key.wide()?.to_be_bytes()) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = AccountInviteKey> {
        (user(), any::<[u8; 16]>()).prop_map(|(user, id)| AccountInviteKey { user, id: NameId(id) })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = AccountInviteKey { user: UserId::new("alice").unwrap(), id: NameId([7; 16]) };
        assert_eq!(key.encode(), [&[0xe8, 0x16, 0xb0], b"alice\0".as_slice(), &[7; 16]].concat());
    }
}
