//! Adaptive concurrency limit for sends.
//!
//! A cluster that is asked for more than it can do gets no more done by taking all of it in: everyone only waits longer. So
//! once most messages are late, and everyone who asks would wait longer than [`LONG`] if all were let in, no more are let in
//! than were answered in [`AIM`] of late (Little's law); from then on the bound doubles every [`DOUBLES`], until it is so again
//! or it is met no more. That is how TCP finds out what a path can carry.
//!
//! Clients that each wait for an answer before they send again are so many and no more. To refuse some of them would gain
//! nothing: they come back, and wait longer.
//!
//! Owns: the rule, what is under way, and how long it took of late.
//! Must not know: who asks, what for, nor what a refusal looks like.
//! Invariants: there is always room for [`LEAST`]; a few that wait for a slow disk turn nobody away; nor does a cluster that is
//! slow without being busy, if its messages take less than [`LONG`].

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// What takes longer is late.
const LATE: Duration = Duration::from_millis(300);
/// How long everyone who asks may wait before some are refused.
const LONG: Duration = Duration::from_millis(1_500);
/// After so long, who was refused asks again; who does so sooner is taken for several.
const RETRY: Duration = Duration::from_secs(1);
/// How long messages are to take after there was less room made for them.
const AIM: Duration = Duration::from_millis(150);
/// In so long, room for twice as many is tried.
const DOUBLES: Duration = Duration::from_secs(2);
/// There is always room for so many.
const LEAST: f64 = 64.0;
/// Messages that ended are looked at together, as many as do so in so long,
const INTERVAL: Duration = Duration::from_millis(250);
/// but no fewer than these,
const ENDED: u32 = 32;
/// unless that took longer than this.
const STALE: Duration = Duration::from_secs(2);

/// What a node carries out; a cheap handle to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct Queue(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The time that a send spends between regions, which is no sign of load.
    transit: Duration,
    under_way: u32,
    /// To how much room was reduced, and when last.
    reduced: Option<(f64, Instant)>,
    interval: Option<Interval>,
    /// Whether there were too many in the interval before.
    was_busy: bool,
    refused: Refused,
}

/// How many were refused of late.
#[derive(Debug, Default)]
struct Refused {
    /// In the last [`RETRY`] that is over.
    returning: f64,
    /// Since then.
    count: u32,
    since: Option<Instant>,
}

impl Refused {
    /// How many will ask again.
    fn returning(&mut self, now: Instant) -> f64 {
        let since = *self.since.get_or_insert(now);
        if now - since >= RETRY {
            self.returning = f64::from(self.count) * RETRY.as_secs_f64() / (now - since).as_secs_f64();
            (self.count, self.since) = (0, Some(now));
        }
        self.returning
    }
}

/// What happened since then.
#[derive(Debug, Clone, Copy)]
struct Interval {
    since: Instant,
    ended: u32,
    late: u32,
    /// Of those that ended; the others' clients gave up.
    answered: u32,
}

/// Room for a message, until this is dropped. How long that was tells how busy the cluster is.
#[derive(Debug)]
pub struct UnderWay {
    queue: Queue,
    /// `None` if it tells nothing.
    began: Option<Instant>,
    was_answered: bool,
}

impl UnderWay {
    /// It waited for something else than its turn.
    pub fn tells_nothing(mut self) {
        self.began = None;
    }

    /// It was carried out, or refused for what it is.
    pub fn answered(mut self) {
        self.was_answered = true;
    }
}

impl Queue {
    /// Allows for one round trip to the leader and one to a majority.
    pub(super) fn allow_for(&self, round_trip: Duration) {
        self.state().transit = 2 * round_trip;
    }

    /// Whether another one may come.
    pub(super) fn has_room(&self) -> bool {
        self.state().has_room(Instant::now())
    }

    /// One is begun, so long after it was let in; whoever was is not turned away any more.
    pub(super) fn begin(&self, after: Duration) -> UnderWay {
        let now = Instant::now();
        self.enter(Some(now.checked_sub(after).unwrap_or(now)))
    }

    /// One is looked at before it is begun, which takes room, too.
    pub(super) fn hold(&self) -> UnderWay {
        self.enter(None)
    }

    fn enter(&self, began: Option<Instant>) -> UnderWay {
        self.state().under_way += 1;
        UnderWay { queue: self.clone(), began, was_answered: false }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for UnderWay {
    fn drop(&mut self) {
        let mut state = self.queue.state();
        state.under_way = state.under_way.saturating_sub(1);
        if let Some(began) = self.began {
            let now = Instant::now();
            state.ended(now - began, self.was_answered, now);
        }
    }
}

impl State {
    fn has_room(&mut self, now: Instant) -> bool {
        let has_room = self.reduced.is_none_or(|(to, at)| {
            let doubled = (now - at).as_secs_f64() / DOUBLES.as_secs_f64();
            f64::from(self.under_way) < to * doubled.exp2()
        });
        self.refused.count += u32::from(!has_room);
        has_room
    }

    fn ended(&mut self, took: Duration, was_answered: bool, now: Instant) {
        let fresh = Interval { since: now, ended: 0, late: 0, answered: 0 };
        let interval = self.interval.get_or_insert(fresh);
        if now - interval.since > STALE {
            (*interval, self.was_busy) = (fresh, false);
        }
        interval.ended += 1;
        interval.late += u32::from(took > LATE + self.transit);
        interval.answered += u32::from(was_answered);
        let Interval { since, ended, late, answered } = *interval;
        if now - since < INTERVAL || ended < ENDED {
            return;
        }
        *interval = fresh;
        let a_second = |count: u32| f64::from(count) / (now - since).as_secs_f64();
        let everyone = f64::from(self.under_way) + self.refused.returning(now);
        let is_busy = 2 * late > ended && everyone > a_second(answered) * LONG.as_secs_f64();
        // Once may be a slow start, or a pause of the disk.
        if std::mem::replace(&mut self.was_busy, is_busy) && is_busy {
            self.reduced = Some(((a_second(answered) * (AIM + self.transit).as_secs_f64()).max(LEAST), now));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::VecDeque;

    const MS: Duration = Duration::from_millis(1);

    /// A node that answers one message in a millisecond, though none sooner than after `delay`.
    struct Node {
        state: State,
        now: Instant,
        delay: Duration,
        /// When each that waits came.
        waiting: VecDeque<Instant>,
    }

    /// What became of some.
    #[derive(Debug, Default)]
    struct Outcome {
        refused: u32,
        answered: u32,
        slowest: Duration,
    }

    impl Node {
        fn new(delay: Duration) -> Self {
            Self { state: State::default(), now: Instant::now(), delay, waiting: VecDeque::new() }
        }

        /// So many messages come in ten milliseconds, for so long.
        fn asked(&mut self, rate: u64, seconds: u64) -> Outcome {
            let mut outcome = Outcome::default();
            for tick in 0..seconds * 1_000 {
                for _ in tick * rate / 10..(tick + 1) * rate / 10 {
                    if self.state.has_room(self.now) {
                        self.state.under_way += 1;
                        self.waiting.push_back(self.now);
                    } else {
                        outcome.refused += 1;
                    }
                }
                self.now += MS;
                if let Some(began) = self.waiting.pop_front_if(|began| self.now - *began >= self.delay) {
                    outcome.answered += 1;
                    outcome.slowest = outcome.slowest.max(self.now - began);
                    self.state.under_way -= 1;
                    self.state.ended(self.now - began, true, self.now);
                }
            }
            outcome
        }
    }

    #[test]
    fn of_three_times_too_many_it_answers_what_it_can_and_in_time() {
        let mut node = Node::new(MS);
        assert_eq!(node.asked(10, 10).refused, 0, "all that it can do is not too much");
        let outcome = node.asked(30, 5);
        assert!(outcome.slowest < 2 * LONG, "the first to wait: {outcome:?}");
        let outcome = node.asked(30, 30);
        assert!(outcome.refused > 59_000 && outcome.answered == 30_000, "{outcome:?}");
        assert!(outcome.slowest < 2 * LATE, "{outcome:?}");
        node.asked(9, 5);
        assert_eq!(node.asked(9, 10).refused, 0, "soon all are taken in again");
    }

    impl Node {
        /// So many clients, those that wait already included, each wait for an answer before they ask again, and for a second after a
        /// refusal.
        fn each_waits(&mut self, clients: usize, seconds: u64) -> Outcome {
            let mut outcome = Outcome::default();
            let mut idle: VecDeque<Instant> = vec![self.now; clients - self.waiting.len()].into();
            for _ in 0..seconds * 1_000 {
                while idle.pop_front_if(|until| *until <= self.now).is_some() {
                    if self.state.has_room(self.now) {
                        self.state.under_way += 1;
                        self.waiting.push_back(self.now);
                    } else {
                        outcome.refused += 1;
                        idle.push_back(self.now + 1_000 * MS);
                    }
                }
                self.now += MS;
                if let Some(began) = self.waiting.pop_front() {
                    outcome.answered += 1;
                    outcome.slowest = outcome.slowest.max(self.now - began);
                    self.state.under_way -= 1;
                    self.state.ended(self.now - began, true, self.now);
                    idle.push_front(self.now);
                }
            }
            outcome
        }
    }

    #[test]
    fn who_waits_for_answers_is_let_in_unless_there_are_too_many() {
        let mut node = Node::new(MS);
        node.each_waits(10, 5);
        let outcome = node.each_waits(1_200, 60);
        assert!(outcome.refused == 0 && outcome.slowest > 2 * LATE, "{outcome:?}");
        // Even if the node has been as busy as it may be for minutes.
        let outcome = node.each_waits(3_000, 60);
        assert!(outcome.refused > 0 && outcome.answered == 60_000, "{outcome:?}");
    }

    #[test]
    fn after_a_flood_all_who_wait_for_answers_are_let_in_again() {
        let mut node = Node::new(MS);
        node.asked(10, 5);
        assert!(node.asked(30, 10).refused > 0);
        node.each_waits(1_000, 20);
        assert_eq!(node.each_waits(1_000, 20).refused, 0);
    }

    #[test]
    fn slow_is_not_busy() {
        let mut node = Node::new(LATE + LATE / 5);
        let outcome = node.asked(9, 60);
        assert!(outcome.slowest > LATE && outcome.refused == 0, "{outcome:?}");
    }

    #[test]
    fn a_few_that_are_late_turn_nobody_away() {
        let (mut state, mut now) = (State::default(), Instant::now());
        for number in 0..10_000 {
            let took = if number % 3 == 0 { LATE * 10 } else { MS };
            now += MS;
            state.ended(took, true, now);
        }
        assert!(state.reduced.is_none(), "{state:?}");
        for _ in 0..ENDED * 4 {
            now += 2 * STALE / ENDED;
            state.ended(LATE * 2, true, now);
        }
        assert!(state.reduced.is_none(), "nor do those that come one by one: {state:?}");
    }

    #[test]
    fn one_pause_turns_nobody_away() {
        let (mut state, mut now) = (State { under_way: 900, ..State::default() }, Instant::now());
        for _ in 0..20 {
            // All wait for the disk, and the next ones are quick.
            now += LATE * 4;
            (0..ENDED * 2).for_each(|_| state.ended(LATE * 4, true, now));
            for _ in 0..1_000 {
                now += MS;
                state.ended(MS, true, now);
            }
        }
        assert!(state.reduced.is_none(), "{state:?}");
    }

    #[test]
    fn who_gives_up_is_under_way_no_more() {
        let queue = Queue::default();
        let both = [queue.begin(Duration::ZERO), queue.begin(MS)];
        assert_eq!(queue.state().under_way, 2);
        drop(both);
        queue.hold().tells_nothing();
        let state = queue.state();
        assert_eq!((state.under_way, state.interval.map(|interval| interval.ended)), (0, Some(2)));
    }

    #[test]
    fn those_who_gave_up_were_not_answered() {
        for was_answered in [true, false] {
            let (mut state, mut now) = (State { under_way: 600, ..State::default() }, Instant::now());
            for _ in 0..2_000 {
                now += MS;
                state.ended(800 * MS, was_answered, now);
            }
            assert_eq!(state.reduced.is_none(), was_answered, "{state:?}");
        }
    }
}
