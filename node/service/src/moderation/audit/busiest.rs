//! Top threads by messages, over the last one to two minutes.
//!
//! Owns: counts of messages by thread over the last one to two minutes.
//! Must not know: who sends, what is said, what time it is.
//! Invariants: at most [`KEPT`] threads of a minute are counted, however many there are (Metwally, Agrawal and El Abbadi,
//! "Efficient computation of frequent and top-k elements in data streams", 2005): a new one takes the place of the one with
//! the fewest, and its count begins there. So a thread with more than one in [`KEPT`] messages of a minute is always among
//! them, and what is told of one is never too much.

use messenger_proto::ids::{Millis, ThreadId};
use std::collections::{BTreeMap, BTreeSet};

/// Threads that are counted at a time.
const KEPT: usize = 256;
/// What is counted together.
const MINUTE_MS: u64 = 60_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Count {
    /// At most so many.
    most: u64,
    /// Of which so many may have been others'.
    doubtful: u64,
}

/// The counts of a minute.
#[derive(Debug, Default)]
struct Minute {
    counts: BTreeMap<ThreadId, Count>,
    order: BTreeSet<(u64, ThreadId)>,
}

impl Minute {
    fn note(&mut self, thread: ThreadId) {
        let known = self.counts.get(&thread).copied();
        let count = match known {
            Some(count) => {
                self.order.remove(&(count.most, thread));
                count
            }
            None if self.counts.len() < KEPT => Count { most: 0, doubtful: 0 },
            None => {
                let Some((fewest, former)) = self.order.pop_first() else { return };
                self.counts.remove(&former);
                Count { most: fewest, doubtful: fewest }
            }
        };
        let count = Count { most: count.most + 1, ..count };
        self.order.insert((count.most, thread));
        self.counts.insert(thread, count);
    }
}

/// The busiest threads of a node.
#[derive(Debug, Default)]
pub struct Busiest {
    minute: u64,
    now: Minute,
    before: Minute,
}

impl Busiest {
    /// Counts a message.
    pub fn note(&mut self, thread: ThreadId, at: Millis) {
        self.turn(at);
        self.now.note(thread);
    }

    /// Those with the most messages, and how many an hour that comes to, at least.
    pub fn top(&mut self, count: usize, at: Millis) -> Vec<(ThreadId, u64)> {
        self.turn(at);
        let mut sums: BTreeMap<ThreadId, u64> = BTreeMap::new();
        for (thread, count) in self.now.counts.iter().chain(&self.before.counts) {
            *sums.entry(*thread).or_default() += count.most - count.doubtful;
        }
        let over_ms = MINUTE_MS + at.0 % MINUTE_MS;
        let hourly = |sum: u64| sum.saturating_mul(60 * MINUTE_MS) / over_ms;
        let mut all: Vec<_> = sums.into_iter().map(|(thread, sum)| (thread, hourly(sum))).collect();
        all.sort_by(|(a, more), (b, less)| less.cmp(more).then(a.cmp(b)));
        all.truncate(count);
        all
    }

    fn turn(&mut self, at: Millis) {
        let minute = at.0 / MINUTE_MS;
        if minute > self.minute {
            let past = std::mem::take(&mut self.now);
            self.before = if minute == self.minute + 1 { past } else { Minute::default() };
            self.minute = minute;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn thread(n: u16) -> ThreadId {
        ThreadId(u128::from(n).to_be_bytes())
    }

    #[test]
    fn what_is_told_is_of_the_last_minutes() {
        let mut busiest = Busiest::default();
        let start = 1_000 * MINUTE_MS;
        for n in 0..30 {
            busiest.note(thread(n % 3 / 2), Millis(start + 100));
        }
        let half = Millis(start + MINUTE_MS + MINUTE_MS / 2);
        assert_eq!(busiest.top(9, half), [(thread(0), 800), (thread(1), 400)], "20 and 10 in a minute and a half");
        assert_eq!(busiest.top(1, half).len(), 1);
        assert_eq!(busiest.top(9, Millis(start + 2 * MINUTE_MS)), []);
        busiest.note(thread(7), Millis(start));
        assert_eq!(busiest.top(9, Millis(start)).len(), 1, "a clock that was set back stops nothing");
    }

    proptest! {
        /// Many threads with a message each, and a few that talk.
        #[test]
        fn who_talks_much_is_there_and_nothing_is_told_too_much(
            sent in prop::collection::vec(prop_oneof![3 => 0_u16..2_000, 1 => 0_u16..4], 0..6_000)
        ) {
            let (mut minute, mut truth) = (Minute::default(), BTreeMap::<ThreadId, u64>::new());
            for n in &sent {
                minute.note(thread(*n));
                *truth.entry(thread(*n)).or_default() += 1;
            }
            prop_assert!(minute.counts.len() <= KEPT && minute.order.len() == minute.counts.len());
            prop_assert_eq!(minute.counts.values().map(|count| count.most).sum::<u64>(), sent.len() as u64);
            for (thread, count) in &minute.counts {
                let real = truth[thread];
                prop_assert!(count.most - count.doubtful <= real && real <= count.most);
            }
            for (thread, real) in &truth {
                prop_assert!(*real * KEPT as u64 <= sent.len() as u64 || minute.counts.contains_key(thread));
            }
        }
    }
}
