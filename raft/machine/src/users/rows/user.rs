//! Row of a user's counters.
//!
//! Layout: `31 | slot BE16 | user NUL`.
//! Owns: the size of the user's index and of its departures, so that their bounds are checked without a scan; the
//! version of what threads have to know of the user.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{Millis, UserId};

row_key! {
    pub struct UserKey[0x31, slot(user)] => UserRow { user: UserId }
}

messenger_proto::wire_struct! {
    /// The counts.
    #[derive(Default)]
    pub struct UserRow {
        /// Entries of the index that are no tombstones.
        1 => threads: u32,
        /// Departures that are kept.
        2 => departures: u32,
        /// No departure that is kept is older; so that a scan for the oldest need not step over those dropped before.
        3 => departures_from: Millis,
        /// The version of what threads have to know of the user, and the one in which its devices changed.
        4 => snapshot_version: u64,
        5 => devices_version: u64,
        /// Likewise of its profile.
        6 => profile_version: u64,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(threads: u32, departures: u32, from: u64, versions: (u64, u64, u64)) {
            let (snapshot_version, devices_version, profile_version) = versions;
            let departures_from = Millis(from);
            row_round_trips(&UserRow {
                threads, departures, departures_from, snapshot_version, devices_version, profile_version,
            });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = UserKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x31, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
