//! Row of a thread in a user's index.
//!
//! Layout: `30 | slot BE16 | user NUL | thread 16`.
//! Owns: one entry of the index.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::dormancy::{CaughtUpDevice, ThreadOverview};
use messenger_proto::ids::{DeviceId, MessageId, Millis, Seq, ThreadId, UserId};

row_key! {
    pub struct UserThreadKey[0x30, slot(user)] => UserThreadRow { user: UserId, thread: ThreadId }
}

messenger_proto::wire_struct! {
    /// The entry.
    pub struct UserThreadRow {
        /// The thread event that says so.
        1 => source_seq: Seq,
        /// It is a request that the user has not accepted.
        2 => requested: bool,
        /// The server can read the thread.
        3 => readable: bool,
        /// The thread is a channel.
        30 => channel: bool,
        /// The latest activity that the thread has reported, or 0 before its first report. Set exactly if the thread has a row
        /// in [`super::recent_thread`].
        50 => active_at: Option<Millis>,
        /// The start of the latest period of dormancy that a mark has ended.
        51 [Dormancy] => marked: Option<Millis>,
        52 [Dormancy] => dormant: Option<Box<DormantState>>,
    }
}

messenger_proto::wire_struct! {
    /// What a user's shard knows of a dormant thread.
    pub struct DormantState {
        /// The state is valid only in this history.
        1 => history: u64,
        2 => overview: ThreadOverview,
        /// Oldest first. Each can have a row in [`super::dormant_summary`].
        3 => devices: Vec<CaughtUpDevice>,
    }
}

impl UserThreadRow {
    /// Whether the members see each other's presence, which they do not in a request or a channel.
    pub(crate) fn shares_presence(&self) -> bool {
        !(self.requested || self.channel)
    }

    /// The thread's state, if it is dormant in this history.
    pub(crate) fn dormant_in(&self, history: u64) -> Option<&DormantState> {
        self.dormant.as_deref().filter(|state| state.history == history)
    }

    /// Whether a resume of the thread would return nothing to a device that presents `last_seen`.
    pub(crate) fn is_caught_up(&self, history: u64, device: &DeviceId, last_seen: Option<MessageId>) -> bool {
        self.dormant_in(history).is_some_and(|state| state.devices.iter().any(|known| known.covers(device, last_seen)))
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
        fn rows_round_trip(seq: u64, requested: bool) {
            let active_at = requested.then_some(Millis(seq % 2));
            row_round_trips(&UserThreadRow { source_seq: Seq(seq), requested, readable: !requested, channel: false, active_at, marked: active_at, dormant: None });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = UserThreadKey { user: UserId::new("alice").unwrap(), thread: ThreadId([7; 16]) };
        let bytes: [&[u8]; 3] = [&[0x30, 0x16, 0xb0], b"alice\0", &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
