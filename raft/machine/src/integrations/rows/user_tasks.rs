//! Row that counts a user's tasks.
//!
//! Layout: `ca | slot BE16 | user NUL`.
//! Owns: the key and the value.
//! Must not know: the limits that the counts are compared with.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UserTasksKey {
    /// The user.
    pub user: UserId,
}

impl Key for UserTasksKey {
    const TAG: u8 = 0xca;
    type Row = UserTasksRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// The number of stored tasks, and how many of them are running.
    #[derive(Default)]
    pub struct UserTasksRow { 1 => stored: u32, 2 => running: u32 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in user(), b in user()) {
            let (a, b) = (UserTasksKey { user: a }, UserTasksKey { user: b });
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(stored: u32, running: u32) {
            row_round_trips(&UserTasksRow { stored, running });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = UserTasksKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0xca, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
