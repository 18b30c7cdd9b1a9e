//! Limit on the members who are shown typing in a channel.
//!
//! Owns: which members currently hold one of a channel's [`TYPISTS_MAX`] slots.
//! Must not know: sessions, or how often one member's typing is shown.
//! Invariants: a slot is held for [`TYPING_TTL`] after its member last started typing, even after a stop, so the number of typing
//! frames per device does not depend on how many members type. Up to [`CHANNELS_MAX`] channels are tracked; in others nothing is shown.

use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::TYPING_TTL;
use std::collections::BTreeMap;
use std::time::Instant;

/// Members who are shown typing in one channel at a time.
const TYPISTS_MAX: usize = 3;
/// Channels with typing members at a time.
const CHANNELS_MAX: usize = 4_096;

/// The members who hold a slot in each channel, with the time at which it expires.
#[derive(Debug, Default)]
pub(super) struct ChannelTypists {
    channels: BTreeMap<ThreadId, Vec<(UserId, Instant)>>,
}

impl ChannelTypists {
    /// Whether a member's start or stop may be shown.
    pub(super) fn admits(&mut self, channel: ThreadId, user: &UserId, stop: bool, now: Instant) -> bool {
        if self.channels.len() >= CHANNELS_MAX && !self.channels.contains_key(&channel) {
            self.channels.retain(|_, slots| slots.iter().any(|(_, expires)| *expires > now));
            if self.channels.len() >= CHANNELS_MAX {
                return false;
            }
        }
        let slots = self.channels.entry(channel).or_default();
        slots.retain(|(_, expires)| *expires > now);
        let held = slots.iter().position(|(holder, _)| holder == user);
        if stop {
            return held.is_some();
        }
        if let Some(index) = held {
            slots.swap_remove(index);
        }
        let is_free = slots.len() < TYPISTS_MAX;
        if is_free {
            slots.push((user.clone(), now + TYPING_TTL));
        }
        is_free
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHANNEL: ThreadId = ThreadId([1; 16]);

    fn user(number: usize) -> UserId {
        UserId::new(&format!("user{number}")).unwrap()
    }

    #[test]
    fn only_the_first_members_are_shown_even_if_they_stop_at_once() {
        let (mut typists, now) = (ChannelTypists::default(), Instant::now());
        for number in 0..100 {
            let shown = [false, true].map(|stop| typists.admits(CHANNEL, &user(number), stop, now));
            assert_eq!(shown, [number < TYPISTS_MAX; 2], "member {number}");
        }
        assert!(typists.admits(ThreadId([2; 16]), &user(99), false, now), "each channel has separate slots");
    }

    #[test]
    fn a_member_who_keeps_typing_keeps_the_slot_and_the_others_expire() {
        let (mut typists, now) = (ChannelTypists::default(), Instant::now());
        for number in 0..TYPISTS_MAX {
            assert!(typists.admits(CHANNEL, &user(number), false, now));
        }
        assert!(typists.admits(CHANNEL, &user(0), false, now + TYPING_TTL / 2));
        let admitted = (10..20).filter(|number| typists.admits(CHANNEL, &user(*number), false, now + TYPING_TTL));
        assert_eq!(admitted.count(), TYPISTS_MAX - 1);
    }

    #[test]
    fn the_number_of_tracked_channels_is_bounded() {
        let (mut typists, now) = (ChannelTypists::default(), Instant::now());
        let channel = |number: usize| ThreadId((number as u128).to_be_bytes());
        let admitted = (0..CHANNELS_MAX + 2).filter(|number| typists.admits(channel(*number), &user(0), false, now));
        assert_eq!(admitted.count(), CHANNELS_MAX);
        assert!(typists.admits(CHANNEL, &user(0), false, now + TYPING_TTL));
        assert_eq!(typists.channels.len(), 1);
    }
}
