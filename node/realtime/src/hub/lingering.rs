//! The order in which lingering topics expire.
//!
//! A topic *lingers* after its last session has ended: it stays subscribed, so a device that returns needs no request to the shard.
//!
//! Owns: the limits on how long, and how many, topics linger.
//! Must not know: which topics have a listener again. Their entries stay queued, and the caller ignores them.
//! Invariants: every lingering topic has an entry; entries are in order of time.

use messenger_proto::ids::ShardId;
use messenger_router::Topic;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// How long a topic lingers. It is rounded up to a whole second, so that topics expire together.
pub(super) const LINGER: Duration = Duration::from_secs(30);
/// The most entries on a node.
pub(super) const LINGERING_MAX: usize = 200_000;
/// The most entries that expire by age in one step, because the caller holds the hub's lock.
const EXPIRED_AT_ONCE: usize = 4_096;

/// A time, in whole seconds since the queue was created.
pub(super) type Second = u32;

/// Topics by shard, each with the time at which it began to linger.
pub(super) type Expired = BTreeMap<ShardId, Vec<(Topic, Second)>>;

/// The queue of lingering topics.
#[derive(Debug)]
pub(super) struct Lingering {
    entries: VecDeque<(Topic, ShardId, Second)>,
    capacity: usize,
    origin: Instant,
}

impl Lingering {
    pub(super) fn new(capacity: usize, origin: Instant) -> Self {
        Self { entries: VecDeque::new(), capacity, origin }
    }

    pub(super) fn second(&self, now: Instant) -> Second {
        now.saturating_duration_since(self.origin).as_secs() as Second
    }

    pub(super) fn push(&mut self, shard: ShardId, topics: Vec<Topic>, second: Second) {
        self.entries.extend(topics.into_iter().map(|topic| (topic, shard, second)));
    }

    /// When the oldest entry expires.
    pub(super) fn due(&self) -> Option<Instant> {
        self.entries.front().map(|(_, _, second)| self.origin + Duration::from_secs(u64::from(*second) + 1) + LINGER)
    }

    /// Removes the oldest entries: all that exceed the capacity, and a bounded number of those that are due.
    pub(super) fn take_expired(&mut self, now: Instant) -> Expired {
        let (mut expired, mut count) = (Expired::new(), 0);
        while self.entries.len() > self.capacity
            || (count < EXPIRED_AT_ONCE && self.due().is_some_and(|due| due <= now))
        {
            let Some((topic, shard, second)) = self.entries.pop_front() else { break };
            expired.entry(shard).or_default().push((topic, second));
            count += 1;
        }
        if count > 0 && self.entries.len() <= self.entries.capacity() / 4 {
            self.entries.shrink_to(2 * self.entries.len());
        }
        expired
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::ThreadId;

    #[test]
    fn many_topics_expire_in_steps_and_leave_no_memory() {
        let (shard, origin) = (ShardId(1), Instant::now());
        let mut lingering = Lingering::new(LINGERING_MAX, origin);
        lingering.push(shard, vec![Topic::Thread(ThreadId([1; 16])); EXPIRED_AT_ONCE + 1], 0);
        assert!(lingering.take_expired(origin + LINGER).is_empty());
        let due = lingering.due().unwrap();
        assert_eq!([(); 2].map(|()| lingering.take_expired(due)[&shard].len()), [EXPIRED_AT_ONCE, 1]);
        assert_eq!((lingering.due(), lingering.entries.capacity()), (None, 0));
    }
}
