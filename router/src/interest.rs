//! Changes to the topics of a subscription, and which of them the source has confirmed.
//!
//! Owns: the changes that have not been sent, and when an addition counts as confirmed.
//! Must not know: channels, sources, or the whole set of topics, which the subscriber stores.
//! Invariants: pure; the changes to one topic are sent in order or combined, so the number of topics bounds the queue; a stamp is
//! covered only by a change that leaves nothing unsent.

use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::rpc::InterestChange;
use std::collections::VecDeque;
use tokio::time::Instant;

/// Topics in one change at most: about 100 KB.
const CHANGE_MAX: usize = 4_096;
/// Changes on their way at most; what comes meanwhile is sent together.
const UNDER_WAY_MAX: usize = 16;

/// What a subscriber can hear about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Topic {
    /// Everything in a thread.
    Thread(ThreadId),
    /// Changes to a user's index.
    User(UserId),
    /// The notices of a user's presence. It has no events.
    Presence(UserId),
}

/// The number of an addition of topics. The subscriber assigns it, and each must be greater than the last.
pub type Stamp = u64;

/// The stamp of the topics that a subscription opens with.
pub const INITIAL_STAMP: Stamp = 1;

/// A topic, and whether it is added or removed.
type Edit = (Topic, bool);

/// The changes that wait to be sent.
#[derive(Debug, Default)]
pub(crate) struct Unsent {
    /// Oldest first.
    edits: VecDeque<Edit>,
    /// The length of `edits` after the last compaction.
    compacted: usize,
    /// A new source receives a change even if there are no topics, because its confirmation triggers the reset.
    greet: bool,
    latest: Stamp,
}

impl Unsent {
    pub(crate) fn add(&mut self, topics: Vec<Topic>, stamp: Stamp) {
        self.latest = self.latest.max(stamp);
        self.push(topics, true);
    }

    pub(crate) fn remove(&mut self, topics: Vec<Topic>) {
        self.push(topics, false);
    }

    fn push(&mut self, topics: Vec<Topic>, is_added: bool) {
        self.edits.extend(topics.into_iter().map(|topic| (topic, is_added)));
        if self.edits.len() > 2 * self.compacted.max(CHANGE_MAX) {
            let edits = std::mem::take(&mut self.edits);
            self.compact(edits.into());
        }
    }

    fn compact(&mut self, edits: Vec<Edit>) {
        self.edits = combined(edits).into();
        self.compacted = self.edits.len();
    }

    /// Queues every topic for a new source. The waiting edits follow them, because they may be newer than the list.
    pub(crate) fn start_over(&mut self, topics: Vec<Topic>) {
        let waiting = std::mem::take(&mut self.edits);
        let edits = topics.into_iter().map(|topic| (topic, true)).chain(waiting).collect();
        // Otherwise, each source that ends early would leave another copy of the list.
        self.compact(edits);
        (self.greet, self.latest) = (true, self.latest.max(INITIAL_STAMP));
    }

    /// Whether there is something to send.
    pub(crate) fn has_news(&self) -> bool {
        self.greet || !self.edits.is_empty()
    }

    /// The next change to send, and the stamp that its confirmation covers if it leaves nothing unsent.
    fn take(&mut self, version: u64) -> (InterestChange, Option<Stamp>) {
        let mut change = InterestChange { version, ..InterestChange::default() };
        let edits: Vec<Edit> = if self.edits.len() > CHANGE_MAX {
            self.edits.drain(..CHANGE_MAX).collect()
        } else {
            self.compacted = 0;
            std::mem::take(&mut self.edits).into()
        };
        for edit in combined(edits) {
            match edit {
                (Topic::Thread(thread), true) => change.add_threads.push(thread),
                (Topic::Thread(thread), false) => change.remove_threads.push(thread),
                (Topic::User(user), true) => change.add_users.push(user),
                (Topic::User(user), false) => change.remove_users.push(user),
                (Topic::Presence(user), true) => change.add_presences.push(user),
                (Topic::Presence(user), false) => change.remove_presences.push(user),
            }
        }
        self.greet = false;
        (change, self.edits.is_empty().then_some(self.latest))
    }
}

/// The last edit of each topic. A session's threads arrive in order of id, so sorting usually takes one pass.
fn combined(mut edits: Vec<Edit>) -> Vec<Edit> {
    // The sort is stable, so a topic's edits keep their order.
    edits.sort_by(|left, right| left.0.cmp(&right.0));
    edits.dedup_by(|later, earlier| {
        let is_same = later.0 == earlier.0;
        if is_same {
            earlier.1 = later.1;
        }
        is_same
    });
    edits
}

/// The changes one source has been sent and not yet put in force.
#[derive(Debug, Default)]
pub(crate) struct UnderWay {
    version: u64,
    changes: VecDeque<Change>,
}

#[derive(Debug)]
struct Change {
    version: u64,
    covers: Option<Stamp>,
    sent_at: Instant,
}

impl UnderWay {
    /// Whether another change may be sent.
    pub(crate) fn has_room(&self) -> bool {
        self.changes.len() < UNDER_WAY_MAX
    }

    /// When the oldest change was sent.
    pub(crate) fn oldest(&self) -> Option<Instant> {
        self.changes.front().map(|change| change.sent_at)
    }

    /// The next change, with a version of its own.
    pub(crate) fn send(&mut self, unsent: &mut Unsent, now: Instant) -> InterestChange {
        self.version += 1;
        let (change, covers) = unsent.take(self.version);
        self.changes.push_back(Change { version: self.version, covers, sent_at: now });
        change
    }

    /// Notes that changes up to a version are in force; the stamp that is covered by them, if any.
    pub(crate) fn in_force(&mut self, version: u64) -> Option<Stamp> {
        let mut covered = None;
        while let Some(change) = self.changes.pop_front_if(|change| change.version <= version) {
            covered = change.covers.or(covered);
        }
        covered
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::{BTreeMap, BTreeSet};

    fn thread(id: usize) -> Topic {
        Topic::Thread(ThreadId((id as u128).to_be_bytes()))
    }

    #[test]
    fn a_large_set_goes_in_pieces_and_only_the_last_covers_it() {
        let (mut unsent, mut under_way, now) = (Unsent::default(), UnderWay::default(), Instant::now());
        unsent.add((0..=CHANGE_MAX).map(thread).collect(), 2);
        assert_eq!(under_way.send(&mut unsent, now).add_threads.len(), CHANGE_MAX);
        assert_eq!(under_way.send(&mut unsent, now).add_threads.len(), 1);
        assert!(!unsent.has_news());
        assert_eq!(under_way.in_force(1), None);
        assert_eq!(under_way.in_force(2), Some(2));
        assert_eq!(unsent.edits.capacity(), 0);
    }

    #[test]
    fn without_a_source_the_queue_is_bounded_by_the_topics() {
        let (mut unsent, topics) = (Unsent::default(), || (0..100).map(thread).collect::<Vec<_>>());
        for stamp in 2..200 {
            unsent.add(topics(), stamp);
            unsent.remove(topics());
            assert!(unsent.edits.len() <= 2 * CHANGE_MAX);
        }
        for _ in 0..3 {
            unsent.start_over(topics());
        }
        assert_eq!(unsent.edits.len(), 100);
        assert_eq!(unsent.take(1).0.remove_threads.len(), 100, "a waiting removal overrides the list");
    }

    #[test]
    fn a_new_source_is_greeted_even_without_topics() {
        let mut unsent = Unsent::default();
        assert!(!unsent.has_news());
        unsent.start_over(Vec::new());
        assert!(unsent.has_news());
        let mut under_way = UnderWay::default();
        let change = under_way.send(&mut unsent, Instant::now());
        assert_eq!((change.version, change.add_threads.len()), (1, 0));
        assert!(!unsent.has_news());
        assert_eq!(under_way.in_force(1), Some(INITIAL_STAMP));
    }

    #[test]
    fn a_flood_of_changes_is_held_back() {
        let (mut unsent, mut under_way) = (Unsent::default(), UnderWay::default());
        for id in 0..UNDER_WAY_MAX {
            assert!(under_way.has_room());
            unsent.remove(vec![thread(id)]);
            under_way.send(&mut unsent, Instant::now());
        }
        assert!(!under_way.has_room());
        under_way.in_force(1);
        assert!(under_way.has_room());
    }

    proptest! {
        /// After any sequence, a source that follows the changes has the subscriber's topics, and at any time it has those whose
        /// stamp is covered.
        #[test]
        fn the_source_follows(steps in prop::collection::vec((0_u8..5, 0_usize..6), 1..80)) {
            let (mut unsent, mut under_way) = (Unsent::default(), UnderWay::default());
            let (mut stamps, mut source) = (BTreeMap::<Topic, Stamp>::new(), BTreeSet::new());
            let follow = |change: InterestChange, source: &mut BTreeSet<Topic>| {
                source.extend(change.add_threads.into_iter().map(Topic::Thread));
                for thread in change.remove_threads {
                    source.remove(&Topic::Thread(thread));
                }
                change.version
            };
            for (stamp, (step, id)) in (INITIAL_STAMP + 1..).zip(steps) {
                match step {
                    0 | 1 => {
                        stamps.insert(thread(id), stamp);
                        unsent.add(vec![thread(id)], stamp);
                    }
                    2 => {
                        stamps.remove(&thread(id));
                        unsent.remove(vec![thread(id)]);
                    }
                    3 => {
                        unsent.start_over(stamps.keys().cloned().collect());
                        (under_way, source) = (UnderWay::default(), BTreeSet::new());
                    }
                    _ if unsent.has_news() && under_way.has_room() => {
                        let version = follow(under_way.send(&mut unsent, Instant::now()), &mut source);
                        let covered = under_way.in_force(version).unwrap_or(0);
                        for (topic, added) in &stamps {
                            prop_assert!(*added > covered || source.contains(topic));
                        }
                    }
                    _ => {}
                }
            }
            while unsent.has_news() {
                let version = follow(under_way.send(&mut unsent, Instant::now()), &mut source);
                prop_assert!(under_way.in_force(version).is_some());
            }
            prop_assert_eq!(source, stamps.into_keys().collect::<BTreeSet<_>>());
        }
    }
}
