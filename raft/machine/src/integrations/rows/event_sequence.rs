//! Row that numbers a user's webhook events.
//!
//! Layout: `b6 | slot BE16 | user NUL`.
//! Owns: the row's key and value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct EventSequenceKey {
    /// The user.
    pub user: UserId,
}

impl Key for EventSequenceKey {
    const TAG: u8 = 0xb6;
    type Row = EventSequenceRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// The number of the user's last event, not counting the numbers that a restore skipped.
    #[derive(Default)]
    pub struct EventSequenceRow { 1 => last: u64 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = EventSequenceKey> {
        user().prop_map(|user| EventSequenceKey { user })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = EventSequenceKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0xb6, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
