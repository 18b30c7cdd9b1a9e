//! Row of a thread's invite links and pending requests to join.
//!
//! Layout: `d9 | thread`.
//! Owns: both lists, which are bounded and change together.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::ThreadId;
use messenger_proto::thread_invite::{JoinRequest, ThreadInvite};

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadInvitesKey {
    /// The thread.
    pub thread: ThreadId,
}

impl Key for ThreadInvitesKey {
    const TAG: u8 = 0xd9;
    type Row = ThreadInvitesRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()? })
    }
}

messenger_proto::wire_struct! {
    /// Invites and requests, oldest first. Every request names one of the invites.
    #[derive(Default)]
    pub struct ThreadInvitesRow { 1 => invites: Vec<ThreadInvite>, 2 => requests: Vec<JoinRequest> }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in any::<[u8; 16]>(), b in any::<[u8; 16]>()) {
            let key = |id| ThreadInvitesKey { thread: ThreadId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
            prop_assert_eq!(key(a).encode()[0], 0xd9);
        }
    }
}
