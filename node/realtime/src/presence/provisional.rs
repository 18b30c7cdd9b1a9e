//! The users whom a new leader has reported as offline to this node's devices.
//!
//! Their connections may not have registered with that leader yet. It publishes them when they do, unless it is replaced first. Its
//! successor must therefore receive this list.
//!
//! Owns: the list, and which leadership knows each entry.
//! Must not know: devices, clocks, or how leaders are called.
//! Invariants: at most [`PROVISIONAL_MAX`] users are listed. An entry is removed when the user's status is published, or when a leader that
//! knows the entry has lasted for [`NEW`].

use super::moved_to;
use super::table::NEW;
use lru::LruCache;
use messenger_proto::ids::{Leadership, ShardId, UserId};
use messenger_proto::slot::Slot;
use messenger_proto::split::SlotTable;
use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use tokio::time::Instant;

/// The most users in the list.
const PROVISIONAL_MAX: usize = 65_536;
/// The number of publications that are remembered. If one is evicted during a lookup, its update may be repeated.
const PUBLISHED_MAX: NonZeroUsize = NonZeroUsize::new(4_096).unwrap();

#[derive(Debug)]
struct Entry {
    /// The leadership that knows the entry, if any.
    known_in: Option<Leadership>,
    /// The start of the last lookup that reported the user as offline.
    asked_at: Instant,
}

#[derive(Debug)]
struct Shard {
    latest: Leadership,
    /// When `latest` first responded to this node.
    since: Instant,
    users: BTreeMap<UserId, Entry>,
}

impl Shard {
    fn is_established(&self, leadership: Leadership, now: Instant) -> bool {
        leadership == self.latest && now.saturating_duration_since(self.since) >= NEW
    }
}

/// The list, by shard.
#[derive(Debug)]
pub(crate) struct Provisional {
    shards: BTreeMap<ShardId, Shard>,
    count: usize,
    /// The times of the latest calls of [`Self::note_published`].
    published: LruCache<UserId, Instant>,
}

impl Default for Provisional {
    fn default() -> Self {
        Self { shards: BTreeMap::new(), count: 0, published: LruCache::new(PUBLISHED_MAX) }
    }
}

/// Records that a leadership has responded, and returns its shard.
fn observe(shards: &mut BTreeMap<ShardId, Shard>, id: ShardId, leadership: Leadership, now: Instant) -> &mut Shard {
    let shard = shards.entry(id).or_insert_with(|| Shard { latest: leadership, since: now, users: BTreeMap::new() });
    if leadership > shard.latest {
        (shard.latest, shard.since) = (leadership, now);
    }
    shard
}

impl Provisional {
    /// Lists the users whom a lookup that started at `asked_at` reported as offline, unless the leader is established.
    pub(super) fn note_offline<'a>(
        &mut self,
        (id, leadership): (ShardId, Leadership),
        users: impl Iterator<Item = &'a UserId>,
        asked_at: Instant,
    ) {
        let shard = observe(&mut self.shards, id, leadership, asked_at);
        if shard.is_established(leadership, asked_at) {
            return;
        }
        // A device prefers a change that arrived during its lookup.
        for user in users.filter(|user| self.published.peek(*user).is_none_or(|at| *at < asked_at)) {
            if let Some(entry) = shard.users.get_mut(user) {
                *entry =
                    Entry { known_in: entry.known_in.min(Some(leadership)), asked_at: entry.asked_at.max(asked_at) };
            } else if self.count < PROVISIONAL_MAX {
                shard.users.insert(user.clone(), Entry { known_in: Some(leadership), asked_at });
                self.count += 1;
            }
        }
    }

    /// Records that a user's status has been delivered to the devices that were listening at `at`.
    pub(crate) fn note_published(&mut self, id: ShardId, user: &UserId, at: Instant) {
        self.published.put(user.clone(), at);
        if let Some(shard) = self.shards.get_mut(&id)
            && shard.users.get(user).is_some_and(|entry| entry.asked_at <= at)
        {
            shard.users.remove(user);
            self.count -= 1;
        }
    }

    /// The shards that have entries.
    pub(super) fn shards(&self) -> impl Iterator<Item = ShardId> {
        self.shards.iter().filter(|(_, shard)| !shard.users.is_empty()).map(|(id, _)| *id)
    }

    /// Returns the entries that a leadership does not know. The caller must send them, or call [`Self::note_unsent`].
    pub(super) fn take_unknown(&mut self, id: ShardId, leadership: Leadership, now: Instant) -> Vec<UserId> {
        let shard = observe(&mut self.shards, id, leadership, now);
        let mut unknown = Vec::new();
        for (user, entry) in &mut shard.users {
            if entry.known_in.replace(leadership) != Some(leadership) {
                unknown.push(user.clone());
            }
        }
        if unknown.is_empty() && shard.is_established(leadership, now) {
            self.count -= std::mem::take(&mut shard.users).len();
        }
        unknown
    }

    /// Records that the leader may not have received these entries.
    pub(super) fn note_unsent(&mut self, id: ShardId, users: &[UserId]) {
        let Some(shard) = self.shards.get_mut(&id) else { return };
        for user in users {
            if let Some(entry) = shard.users.get_mut(user) {
                entry.known_in = None;
            }
        }
    }

    /// Moves entries to the shards that own their users after a split.
    pub(super) fn regroup(&mut self, slots: &SlotTable, now: Instant) {
        let mut moved = Vec::new();
        for (id, shard) in &mut self.shards {
            moved.extend(shard.users.extract_if(.., |user, _| moved_to(slots, *id, user).is_some()));
        }
        for (user, entry) in moved {
            let child = observe(&mut self.shards, slots.shard_of(Slot::of_user(&user)), Leadership::default(), now);
            self.count -= usize::from(child.users.insert(user, Entry { known_in: None, ..entry }).is_some());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{NodeId, Term};
    use messenger_proto::split::Split;
    use std::time::Duration;

    const SHARD: ShardId = ShardId(0);

    fn term(term: u64) -> Leadership {
        Leadership { term: Term(term), leader: NodeId(1) }
    }

    fn ann() -> [UserId; 1] {
        [UserId::new("ann").unwrap()]
    }

    fn with_ann(now: Instant) -> Provisional {
        let mut list = Provisional::default();
        list.note_offline((SHARD, term(1)), ann().iter(), now);
        list
    }

    #[test]
    fn each_successor_receives_an_entry_until_one_is_established() {
        let now = Instant::now();
        let mut list = with_ann(now);
        assert_eq!(list.take_unknown(SHARD, term(1), now), []);
        assert_eq!(list.take_unknown(SHARD, term(2), now + NEW), ann());
        assert_eq!(list.take_unknown(SHARD, term(2), now + NEW), []);
        assert_eq!(list.take_unknown(SHARD, term(3), now + NEW), ann());
        list.note_unsent(SHARD, &ann());
        assert_eq!(list.take_unknown(SHARD, term(3), now + 2 * NEW), ann());
        assert_eq!(list.take_unknown(SHARD, term(3), now + 2 * NEW), []);
        list.note_offline((SHARD, term(3)), ann().iter(), now + 2 * NEW);
        assert_eq!((list.shards().count(), list.count), (0, 0));
    }

    #[test]
    fn a_late_result_of_a_replaced_leader_is_sent_again() {
        let now = Instant::now();
        let mut list = with_ann(now);
        assert_eq!(list.take_unknown(SHARD, term(2), now), ann());
        list.note_offline((SHARD, term(1)), ann().iter(), now);
        assert_eq!(list.take_unknown(SHARD, term(2), now), ann());
    }

    #[test]
    fn a_publication_removes_an_entry_only_if_the_device_received_it() {
        let (now, step) = (Instant::now(), Duration::from_millis(1));
        let mut list = with_ann(now);
        list.note_published(SHARD, &ann()[0], now + step);
        list.note_offline((SHARD, term(1)), ann().iter(), now);
        assert_eq!((list.shards().count(), list.count), (0, 0));
        list.note_offline((SHARD, term(1)), ann().iter(), now + 2 * step);
        list.note_published(SHARD, &ann()[0], now + step);
        assert_eq!(list.take_unknown(SHARD, term(2), now + 2 * step), ann());
    }

    #[test]
    fn the_leader_of_a_child_receives_the_entries_that_a_split_moved() {
        let split = Split { number: 1, parent: SHARD, child: ShardId(1), at: Slot::of_user(&ann()[0]).get().into() };
        let now = Instant::now();
        let mut list = with_ann(now);
        list.regroup(&SlotTable::new(2, &[split]).unwrap(), now);
        assert_eq!(list.shards().collect::<Vec<_>>(), [ShardId(1)]);
        assert_eq!(list.take_unknown(ShardId(1), term(1), now), ann());
    }

    #[test]
    fn the_list_is_bounded() {
        let users: Vec<_> = (0..=PROVISIONAL_MAX).map(|number| UserId::new(&format!("u{number}")).unwrap()).collect();
        let (mut list, now) = (Provisional::default(), Instant::now());
        list.note_offline((SHARD, term(1)), users.iter(), now);
        assert_eq!(list.take_unknown(SHARD, term(2), now).len(), PROVISIONAL_MAX);
    }
}
