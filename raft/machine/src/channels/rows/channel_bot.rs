//! Row that lists a member of a channel who has slash commands.
//!
//! Layout: `d3 | thread | user NUL`.
//! Owns: the list of such members.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change. Since version 8.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::{ThreadId, UserId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChannelBotKey {
    /// The channel.
    pub thread: ThreadId,
    /// The member.
    pub user: UserId,
}

impl Key for ChannelBotKey {
    const TAG: u8 = 0xd3;
    type Row = Nothing;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, user: key.user()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{thread, user};
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in (thread(), user()), b in (thread(), user())) {
            let [a, b] = [a, b].map(|(thread, user)| ChannelBotKey { thread, user });
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes: [&[u8]; 3] = [&[0xd3, 0x0a, 0x73], &[7; 16], b"al\0"];
        let key = ChannelBotKey { thread: ThreadId([7; 16]), user: UserId::new("al").unwrap() };
        assert_eq!(key.encode(), bytes.concat());
    }
}
