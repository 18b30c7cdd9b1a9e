//! Recent notices: those that a replica can replay, and those that a node has delivered.
//!
//! Owns: the bounds of both lists, and recognizing a notice that is repeated or outdated.
//! Must not know: how notices travel.
//! Invariants: only a user's latest presence change is kept, and typing is never kept. The oldest entries are evicted first.

use super::notice::{Notice, Rank};
use super::queue::weight;
use crate::hub::Listeners;
use crate::mailbox::MailboxId;
use lru::LruCache;
use messenger_proto::ephemeral::Ephemeral;
use messenger_proto::ids::UserId;
use std::sync::Arc;

/// The approximate size of the notices that a node keeps for replays.
const RETAINED_BYTES: usize = 8 << 20;
/// The approximate size of the record of deliveries.
const DELIVERED_BYTES: usize = 16 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Subject {
    Presence(UserId),
    Setting(u64),
}

impl Subject {
    fn of(notice: &Notice) -> Option<Self> {
        match &notice.item {
            Ephemeral::Typing(_) | Ephemeral::Chunk(_) => None,
            Ephemeral::Presence(change) => Some(Self::Presence(change.of.user.clone())),
            Ephemeral::Privacy(_) | Ephemeral::Block(_) => Some(Self::Setting(notice.number)),
        }
    }
}

/// Values with their sizes.
struct Bounded<V, const BYTES: usize> {
    entries: LruCache<Subject, (V, usize)>,
    bytes: usize,
}

impl<V, const BYTES: usize> Default for Bounded<V, BYTES> {
    fn default() -> Self {
        Self { entries: LruCache::unbounded(), bytes: 0 }
    }
}

impl<V, const BYTES: usize> Bounded<V, BYTES> {
    fn get(&self, subject: &Subject) -> Option<&V> {
        self.entries.peek(subject).map(|(value, _)| value)
    }

    fn put(&mut self, subject: Subject, value: V, bytes: usize) {
        self.bytes += bytes;
        self.bytes -= self.entries.put(subject, (value, bytes)).map_or(0, |(_, bytes)| bytes);
        while self.bytes > BYTES
            && let Some((_, (_, bytes))) = self.entries.pop_lru()
        {
            self.bytes -= bytes;
        }
    }
}

/// The notices that this node has forwarded.
#[derive(Default)]
pub(super) struct Retained(Bounded<Arc<Notice>, RETAINED_BYTES>);

impl Retained {
    /// Keeps a notice. Returns `false` if a later one has superseded it.
    pub(super) fn keep(&mut self, notice: &Notice) -> bool {
        let is_latest = self.is_latest(notice);
        if let Some(subject) = Subject::of(notice).filter(|_| is_latest) {
            self.0.put(subject, Arc::new(notice.clone()), weight(notice));
        }
        is_latest
    }

    pub(super) fn is_latest(&self, notice: &Notice) -> bool {
        Subject::of(notice).and_then(|subject| self.0.get(&subject)).is_none_or(|kept| kept.rank() <= notice.rank())
    }

    /// Drops the presence change that this one supersedes. This one may have taken another path.
    pub(super) fn supersede(&mut self, notice: &Notice) {
        let is_older = |subject: &Subject| self.0.get(subject).is_some_and(|kept| kept.rank() < notice.rank());
        if let Some(subject) = Subject::of(notice).filter(is_older) {
            self.0.bytes -= self.0.entries.pop(&subject).map_or(0, |(_, bytes)| bytes);
        }
    }

    /// The recent ones, oldest first.
    pub(super) fn all(&self) -> Vec<Arc<Notice>> {
        self.0
            .entries
            .iter()
            .rev()
            .map(|(_, (notice, _))| notice)
            .filter(|notice| notice.is_recent())
            .cloned()
            .collect()
    }
}

/// The notices that this node has delivered, each presence change with the mailboxes that received it.
#[derive(Default)]
pub(super) struct Delivered(Bounded<(Option<Rank>, Vec<MailboxId>), DELIVERED_BYTES>);

impl Delivered {
    /// Records a notice, and removes the listeners that have already received it. Returns whether to deliver it.
    pub(super) fn admit(&mut self, notice: &Notice, listeners: &mut Listeners) -> bool {
        let Some(subject) = Subject::of(notice) else { return true };
        let mut mailboxes = Vec::new();
        if let Some((rank, served)) = self.0.get(&subject).filter(|(rank, _)| *rank >= notice.rank()) {
            listeners.exclude(served);
            if *rank > notice.rank() || listeners.is_empty() {
                return false;
            }
            mailboxes.clone_from(served);
        }
        mailboxes.extend(listeners.ids());
        let bytes = 256 + size_of_val(&mailboxes[..]);
        self.0.put(subject, (notice.rank(), mailboxes), bytes);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ephemeral::{Presence, PresenceChange};
    use messenger_proto::ids::{NodeId, ShardId, Term};

    fn change(user: usize, shard: u32, term: u64, number: u64) -> Notice {
        let (of, shard, term) =
            (Presence::unknown(UserId::new(&format!("u{user}")).unwrap()), ShardId(shard), Term(term));
        let change = PresenceChange {
            of,
            threads: vec![],
            shard,
            term,
            leader: NodeId(1),
            away: vec![],
            version: 0,
            omits_dormant: false,
        };
        Notice { number, published: std::time::Instant::now(), item: Ephemeral::Presence(change) }
    }

    #[test]
    fn a_change_never_follows_a_later_one() {
        let in_order = [change(1, 0, 5, 80), change(1, 0, 5, 81), change(1, 0, 6, 2), change(1, 3, 1, 1)];
        let (mut retained, mut delivered) = (Retained::default(), Delivered::default());
        let mut accepts = |notice: &Notice| [retained.keep(notice), delivered.admit(notice, &mut Listeners::default())];
        for (index, notice) in in_order.iter().enumerate() {
            assert_eq!(accepts(notice), [true; 2]);
            assert!(in_order[..index].iter().all(|earlier| accepts(earlier) == [false; 2]));
        }
        retained.supersede(&change(1, 3, 1, 2));
        assert_eq!((retained.all().len(), retained.0.bytes), (0, 0));
    }

    #[test]
    fn the_oldest_notices_are_evicted() {
        let (mut retained, capacity) = (Retained::default(), RETAINED_BYTES / weight(&change(0, 0, 1, 1)));
        for user in 1..=capacity + 2 {
            retained.keep(&change(user, 0, 1, user as u64));
        }
        assert_eq!((retained.all().len(), retained.all()[0].number), (capacity, 3));
    }
}
