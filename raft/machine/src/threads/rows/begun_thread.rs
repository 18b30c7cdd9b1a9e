//! Row of a pending thread creation.
//!
//! Layout: `3c | slot BE16 | user NUL | thread`.
//! Owns: since when.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Millis, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BegunThreadKey {
    /// The user.
    pub user: UserId,
    /// The thread.
    pub thread: ThreadId,
}

impl Key for BegunThreadKey {
    const TAG: u8 = 0x3c;
    type Row = BegunThreadRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).bare_thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, thread: key.bare_thread()? })
    }
}

messenger_proto::wire_struct! {
    /// When it began.
    pub struct BegunThreadRow { 1 => at: Millis }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{thread, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = BegunThreadKey> {
        (user(), thread()).prop_map(|(user, thread)| BegunThreadKey { user, thread })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(at: u64) {
            row_round_trips(&BegunThreadRow { at: Millis(at) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = BegunThreadKey { user: UserId::new("alice").unwrap(), thread: ThreadId([7; 16]) };
        assert_eq!(key.encode(), [&[0x3c, 0x16, 0xb0], b"alice\0".as_slice(), &[7; 16]].concat());
    }
}
