//! Row that orders a current member of a channel.
//!
//! Layout: `d0 | thread | role u8 | joined BE64 | user NUL`.
//! Owns: the order of a channel's members: admins first, and then by the event that added them.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change. Since version 8.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::channel::MemberPlace;
use messenger_proto::ids::ThreadId;
use messenger_proto::model::Role;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChannelMemberKey {
    /// The channel.
    pub thread: ThreadId,
    /// The member's position.
    pub place: MemberPlace,
}

impl ChannelMemberKey {
    /// The byte that stands for a role.
    #[must_use]
    pub fn rank(role: Role) -> u8 {
        match role {
            Role::Admin => 1,
            Role::Member => 2,
        }
    }
}

impl Key for ChannelMemberKey {
    const TAG: u8 = 0xd0;
    type Row = Nothing;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).byte(Self::rank(self.place.role)).seq(self.place.joined).user(&self.place.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        let (thread, rank) = (key.thread()?, key.byte()?);
        let role = Role::ALL.iter().copied().find(|role| Self::rank(*role) == rank)?;
        Some(Self { thread, place: MemberPlace { role, joined: key.seq()?, user: key.user()? } })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{seq, thread, user};
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::ids::{Seq, UserId};
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = ChannelMemberKey> {
        (thread(), prop::sample::select(Role::ALL), seq(), user()).prop_map(|(thread, role, joined, user)| {
            ChannelMemberKey { thread, place: MemberPlace { role, joined, user } }
        })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of_thread(key.thread).get());
            keys_keep_order(&a, &ChannelMemberKey { thread: a.thread, ..b }, |_| 0);
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let place = MemberPlace { role: Role::Member, joined: Seq(3), user: UserId::new("al").unwrap() };
        let bytes: [&[u8]; 4] = [&[0xd0, 0x0a, 0x73], &[7; 16], &[2, 0, 0, 0, 0, 0, 0, 0, 3], b"al\0"];
        assert_eq!(ChannelMemberKey { thread: ThreadId([7; 16]), place }.encode(), bytes.concat());
    }
}
