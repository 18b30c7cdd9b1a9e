//! Row of a user who is banned from a thread.
//!
//! Layout: `da | thread | user NUL`.
//! Owns: who banned the user, and when.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Millis, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BanKey {
    /// The thread.
    pub thread: ThreadId,
    /// The user.
    pub user: UserId,
}

impl Key for BanKey {
    const TAG: u8 = 0xda;
    type Row = BanRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, user: key.user()? })
    }
}

messenger_proto::wire_struct! {
    /// A ban.
    pub struct BanRow { 1 => by: UserId, 2 => at: Millis }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(thread in any::<[u8; 16]>(), a in "[a-z]{3,6}", b in "[a-z]{3,6}") {
            let key = |user: &str| BanKey { thread: ThreadId(thread), user: UserId::new(user).unwrap() };
            keys_keep_order(&key(&a), &key(&b), |key| Slot::of_thread(key.thread).get());
            prop_assert_eq!(key(&a).encode()[0], 0xda);
        }
    }
}
