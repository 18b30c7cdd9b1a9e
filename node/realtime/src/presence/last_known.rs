//! Last known presence of users, from any leader.
//!
//! Owns: the last word on each user, from whichever leader it came, as far as there is room.
//! Must not know: who leads, who is connected.
//! Invariants: at most [`LAST_KNOWN_MAX`] users are remembered; of more, those of whom something was heard last.

use messenger_proto::ephemeral::{Presence, PresenceStatus};
use messenger_proto::ids::{Millis, UserId};
use std::collections::{BTreeMap, HashMap};

/// Users remembered at most, some 200 bytes each.
const LAST_KNOWN_MAX: usize = 65_536;

/// The last word on each user.
#[derive(Debug, Default)]
pub(super) struct LastKnown {
    users: HashMap<UserId, (Presence, u64)>,
    order: BTreeMap<u64, UserId>,
    next: u64,
    /// The entries up to this number are from before the node started. They give a last-seen time, but not what is published now.
    restored: u64,
}

impl LastKnown {
    /// Starts with an earlier process's [`Self::checkpoint`].
    pub(super) fn restore(people: Vec<Presence>) -> Self {
        let mut known = Self::default();
        for presence in people {
            known.hear(presence);
        }
        Self { restored: known.next, ..known }
    }

    /// The last-seen times if all connections ended now, oldest entry first. `seen` gives the time of a user who is not offline.
    pub(super) fn checkpoint(&self, mut seen: impl FnMut(&UserId) -> Millis) -> Vec<Presence> {
        let entries = self.order.values().filter_map(|user| self.users.get(user));
        let ended = entries.filter_map(|(of, _)| {
            let at = if of.status == PresenceStatus::Offline { of.last_seen? } else { seen(&of.user) };
            Some(Presence { last_seen: Some(at), ..Presence::unknown(of.user.clone()) })
        });
        ended.collect()
    }

    /// A number that increases with every change.
    pub(super) fn revision(&self) -> u64 {
        self.next - self.restored
    }

    /// As [`Self::of`], but falls back to the entry from before the node started.
    pub(super) fn latest(&self, user: &UserId) -> Option<&Presence> {
        self.users.get(user).map(|(presence, _)| presence)
    }

    /// Takes what was heard.
    pub(super) fn hear(&mut self, presence: Presence) {
        let user = presence.user.clone();
        self.next += 1;
        if let Some((_, before)) = self.users.insert(user.clone(), (presence, self.next)) {
            self.order.remove(&before);
        }
        self.order.insert(self.next, user);
        while self.users.len() > LAST_KNOWN_MAX
            && let Some((_, oldest)) = self.order.pop_first()
        {
            self.users.remove(&oldest);
        }
    }

    /// [`Self::of`] for every user.
    pub(super) fn all(&self) -> impl Iterator<Item = &Presence> {
        self.users.values().filter(|(_, number)| *number > self.restored).map(|(presence, _)| presence)
    }

    /// The last presence of a user that this process has received.
    pub(super) fn of(&self, user: &UserId) -> Option<&Presence> {
        self.users.get(user).filter(|(_, number)| *number > self.restored).map(|(presence, _)| presence)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(n: usize) -> UserId {
        UserId::new(&format!("u{n}")).unwrap()
    }

    fn offline(n: usize, at: u64) -> Presence {
        Presence { user: user(n), status: PresenceStatus::Offline, last_seen: Some(Millis(at)) }
    }

    #[test]
    fn a_checkpoint_ends_open_sessions_and_omits_hidden_times() {
        let mut known = LastKnown::restore(vec![offline(0, 1), offline(1, 1), offline(2, 1)]);
        assert_eq!((known.of(&user(0)), known.latest(&user(0))), (None, Some(&offline(0, 1))));
        known.hear(Presence::unknown(user(1)));
        known.hear(Presence { status: PresenceStatus::Away, ..Presence::unknown(user(2)) });
        assert_eq!(known.checkpoint(|_| Millis(9)), [offline(0, 1), offline(2, 9)]);
    }

    #[test]
    fn the_last_word_on_those_last_heard_of_is_kept() {
        let mut last_known = LastKnown::default();
        for n in 0..LAST_KNOWN_MAX {
            last_known.hear(offline(n, 1));
        }
        last_known.hear(offline(0, 2));
        last_known.hear(offline(LAST_KNOWN_MAX, 3));
        assert_eq!(last_known.of(&user(0)), Some(&offline(0, 2)));
        assert_eq!(last_known.of(&user(1)), None);
        assert_eq!(last_known.of(&user(LAST_KNOWN_MAX)), Some(&offline(LAST_KNOWN_MAX, 3)));
        assert_eq!((last_known.users.len(), last_known.order.len()), (LAST_KNOWN_MAX, LAST_KNOWN_MAX));
    }
}
