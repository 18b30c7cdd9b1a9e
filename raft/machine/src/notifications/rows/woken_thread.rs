//! Row of a thread that a user was woken for and has not read since.
//!
//! Layout: `94 | slot BE16 | user NUL | thread 16`.
//! Owns: how far the user was woken; the rows are counted for the icons of apps.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{Millis, ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct WokenThreadKey {
    /// The user.
    pub user: UserId,
    /// The thread.
    pub thread: ThreadId,
}

impl Key for WokenThreadKey {
    const TAG: u8 = 0x94;
    type Row = WokenThreadRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).bare_thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, thread: key.bare_thread()? })
    }
}

messenger_proto::wire_struct! {
    /// How far.
    pub struct WokenThreadRow {
        /// As [`messenger_proto::wake::Burst::until`] of the latest burst.
        1 => until: Millis,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{thread, user};
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = WokenThreadKey> {
        (user(), thread()).prop_map(|(user, thread)| WokenThreadKey { user, thread })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(until: u64) {
            row_round_trips(&WokenThreadRow { until: Millis(until) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = WokenThreadKey { user: UserId::new("alice").unwrap(), thread: ThreadId([7; 16]) };
        let bytes: [&[u8]; 3] = [&[0x94, 0x16, 0xb0], b"alice\0", &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
