//! Shown users: those whom this node's devices see as online or away.
//!
//! Owns: the users that devices here were told are online or away, and from which leader's memory that comes.
//! Must not know: devices, streams, how leaders are asked.
//! Invariants: at most [`SHOWN_MAX`] users are listed; a leader is not believed after a later one; a shard whose
//! leader may have begun with an empty memory, or was not reached, is to be told whom the node shows.

use super::moved_to;
use super::provisional::Provisional;
use messenger_proto::ephemeral::{Presence, PresenceAnswer, PresenceStatus};
use messenger_proto::ids::{Leadership, ShardId, UserId};
use messenger_proto::slot::Slot;
use messenger_proto::split::SlotTable;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// Users listed at most. One that is not listed may be shown for longer than it should when its leader dies with it.
const SHOWN_MAX: usize = 65_536;

#[derive(Debug, Default)]
struct Shown {
    /// The latest that was heard of.
    latest: Leadership,
    /// The one whose memory holds all of `users`, if any does for sure.
    known_in: Option<Leadership>,
    users: BTreeSet<UserId>,
    /// The first user of the next sample.
    next_sampled: Option<UserId>,
    /// The users who were offline in the last sample.
    doubted: BTreeSet<UserId>,
}

/// The users that are shown, by their shard.
#[derive(Debug, Default)]
pub(crate) struct ShownUsers {
    shards: BTreeMap<ShardId, Shown>,
    count: usize,
    /// The users who are shown as offline, but may not be.
    pub(crate) provisional: Provisional,
}

impl ShownUsers {
    /// A leader says how a user is, and `listened` whether anyone here is told. Whether to believe it.
    pub(crate) fn hear(&mut self, shard: ShardId, told_in: Leadership, of: &Presence, listened: bool) -> bool {
        let shown = self.shards.entry(shard).or_default();
        if told_in < shown.latest {
            return false;
        }
        shown.latest = told_in;
        shown.doubted.remove(&of.user);
        if of.status != PresenceStatus::Offline && listened {
            if shown.users.is_empty() {
                shown.known_in = Some(told_in);
            }
            if self.count < SHOWN_MAX && shown.users.insert(of.user.clone()) {
                self.count += 1;
            }
        } else if shown.users.remove(&of.user) {
            self.count -= 1;
        }
        true
    }

    /// Accepts a change from a replaced leader. The current leader may not know the user, so it must be sent the list.
    pub(crate) fn hear_late(&mut self, shard: ShardId, of: &Presence, listened: bool) {
        let latest = self.shards.entry(shard).or_default().latest;
        self.hear(shard, latest, of, listened);
        self.checked(shard, None);
    }

    /// Lists users under the shards that splits have moved them to. The leaders of those shards must then be sent their lists.
    pub(super) fn regroup(&mut self, slots: &SlotTable) {
        let mut moved = Vec::new();
        for (shard, shown) in &mut self.shards {
            shown.doubted.retain(|user| moved_to(slots, *shard, user).is_none());
            moved.extend(shown.users.extract_if(.., |user| moved_to(slots, *shard, user).is_some()));
        }
        for user in moved {
            let shown = self.shards.entry(slots.shard_of(Slot::of_user(&user))).or_default();
            shown.known_in = None;
            if !shown.users.insert(user) {
                self.count -= 1;
            }
        }
    }

    /// The shards that users are shown of.
    pub(super) fn shards(&self) -> Vec<ShardId> {
        self.shards.iter().filter(|(_, shown)| !shown.users.is_empty()).map(|(shard, _)| *shard).collect()
    }

    /// The next `count` users of a shard, in rotation, and those who were offline in the last sample.
    pub(super) fn sample(&mut self, shard: ShardId, count: usize) -> Vec<UserId> {
        let Some(shown) = self.shards.get_mut(&shard) else { return Vec::new() };
        let start = shown.next_sampled.take().map_or(Bound::Unbounded, Bound::Included);
        let mut users = shown.users.range((start, Bound::Unbounded)).cloned();
        let sample: BTreeSet<_> = users.by_ref().take(count).chain(shown.doubted.iter().cloned()).collect();
        shown.next_sampled = users.next();
        sample.into_iter().collect()
    }

    /// Removes the users who are offline in two consecutive samples, so the leader has had time to publish that. It removes none if
    /// the leader must be sent the whole list.
    pub(super) fn prune(&mut self, shard: ShardId, answer: &PresenceAnswer) {
        let Some(shown) = self.shards.get_mut(&shard).filter(|it| it.known_in == Some(answer.leadership())) else {
            return;
        };
        let doubted = std::mem::take(&mut shown.doubted);
        for of in answer.people.iter().filter(|of| of.status == PresenceStatus::Offline) {
            if doubted.contains(&of.user) {
                self.count -= usize::from(shown.users.remove(&of.user));
            } else {
                shown.doubted.insert(of.user.clone());
            }
        }
    }

    /// Whom to tell a leader of.
    pub(super) fn unknown_in(&self, shard: ShardId, leadership: Leadership) -> Vec<UserId> {
        let shown = self.shards.get(&shard).filter(|shown| shown.known_in != Some(leadership));
        shown.map(|shown| shown.users.iter().cloned().collect()).unwrap_or_default()
    }

    /// The leader was told, or was not reached: then something may have been missed.
    pub(super) fn checked(&mut self, shard: ShardId, known_in: Option<Leadership>) {
        if let Some(shown) = self.shards.get_mut(&shard) {
            shown.known_in = known_in;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{NodeId, Term};

    const SHARD: ShardId = ShardId(3);

    fn leads(term: u64, node: u64) -> Leadership {
        Leadership { term: Term(term), leader: NodeId(node) }
    }

    fn presence(user: &str, status: PresenceStatus) -> Presence {
        Presence { user: UserId::new(user).unwrap(), status, last_seen: None }
    }

    fn names(users: &[UserId]) -> Vec<&str> {
        users.iter().map(UserId::as_str).collect()
    }

    #[test]
    fn a_leader_with_another_memory_is_told_who_is_shown() {
        let mut shown_users = ShownUsers::default();
        assert!(shown_users.hear(SHARD, leads(1, 1), &presence("a", PresenceStatus::Online), true));
        assert!(shown_users.hear(SHARD, leads(1, 1), &presence("b", PresenceStatus::Away), true));
        assert!(shown_users.hear(SHARD, leads(1, 1), &presence("c", PresenceStatus::Online), false));
        assert_eq!(shown_users.shards(), [SHARD]);
        assert!(shown_users.unknown_in(SHARD, leads(1, 1)).is_empty(), "it said so itself");
        assert_eq!(names(&shown_users.unknown_in(SHARD, leads(2, 1))), ["a", "b"]);
        shown_users.checked(SHARD, Some(leads(2, 1)));
        assert!(shown_users.unknown_in(SHARD, leads(2, 1)).is_empty());
        shown_users.checked(SHARD, None);
        assert_eq!(names(&shown_users.unknown_in(SHARD, leads(2, 1))), ["a", "b"]);
        assert!(shown_users.hear(SHARD, leads(2, 1), &presence("a", PresenceStatus::Offline), true));
        assert!(
            shown_users.hear(SHARD, leads(2, 1), &presence("b", PresenceStatus::Away), false),
            "nobody listens any more"
        );
        assert!(shown_users.shards().is_empty() && shown_users.count == 0);
    }

    #[test]
    fn an_earlier_leader_is_not_believed_after_a_later_one() {
        let mut shown_users = ShownUsers::default();
        assert!(shown_users.hear(SHARD, leads(2, 1), &presence("a", PresenceStatus::Online), true));
        assert!(!shown_users.hear(SHARD, leads(1, 1), &presence("a", PresenceStatus::Offline), true));
        assert_eq!(shown_users.shards(), [SHARD]);
        assert!(
            shown_users.hear(ShardId(4), leads(1, 1), &presence("b", PresenceStatus::Online), true),
            "terms are a shard's own"
        );
    }

    #[test]
    fn two_leaders_of_one_term_are_told_apart() {
        let mut shown_users = ShownUsers::default();
        assert!(shown_users.hear(SHARD, leads(1, 1), &presence("a", PresenceStatus::Online), true));
        assert_eq!(names(&shown_users.unknown_in(SHARD, leads(1, 2))), ["a"], "the second one has another memory");
        assert!(shown_users.hear(SHARD, leads(1, 2), &presence("b", PresenceStatus::Online), true));
        assert!(!shown_users.hear(SHARD, leads(1, 1), &presence("b", PresenceStatus::Offline), true));
    }

    #[test]
    fn a_split_moves_users_to_the_new_shard_once() {
        let (parent, child) = (ShardId(0), ShardId(1));
        let slot = |name: &str| Slot::of_user(&UserId::new(name).unwrap()).get();
        let mut users = ["a", "b", "c"];
        users.sort_by_key(|name| slot(name));
        let split = messenger_proto::split::Split { number: 1, parent, child, at: slot(users[1]).into() };
        let mut shown_users = ShownUsers::default();
        for user in users {
            shown_users.hear(parent, leads(1, 1), &presence(user, PresenceStatus::Online), true);
        }
        shown_users.hear(child, leads(1, 1), &presence(users[2], PresenceStatus::Away), true);
        shown_users.regroup(&SlotTable::new(1, &[]).unwrap());
        assert_eq!(shown_users.count, 4, "a table without the child moves nobody");
        shown_users.regroup(&SlotTable::new(2, &[split]).unwrap());
        assert_eq!(names(&shown_users.unknown_in(parent, leads(2, 1))), users[..1]);
        users[1..].sort_unstable();
        assert_eq!(names(&shown_users.unknown_in(child, leads(1, 1))), users[1..]);
        assert_eq!(shown_users.count, 3);
    }

    #[test]
    fn samples_rotate_and_only_a_leader_that_has_the_list_prunes_it() {
        let mut shown_users = ShownUsers::default();
        for user in ["a", "b", "c"] {
            shown_users.hear(SHARD, leads(1, 1), &presence(user, PresenceStatus::Online), true);
        }
        let samples = [(); 3].map(|()| names(&shown_users.sample(SHARD, 2)).concat());
        assert_eq!(samples, ["ab", "c", "ab"]);
        for (term, left) in [(2, 3), (1, 3), (1, 2)] {
            let people = vec![presence("a", PresenceStatus::Offline), presence("b", PresenceStatus::Away)];
            shown_users.prune(SHARD, &PresenceAnswer { term: Term(term), leader: NodeId(1), people });
            assert_eq!(shown_users.count, left);
        }
    }

    #[test]
    fn it_lists_a_bounded_number() {
        let mut shown_users = ShownUsers::default();
        for n in 0..=SHOWN_MAX {
            shown_users.hear(SHARD, leads(1, 1), &presence(&format!("u{n}"), PresenceStatus::Online), true);
        }
        assert_eq!(shown_users.unknown_in(SHARD, leads(2, 1)).len(), SHOWN_MAX);
    }
}
