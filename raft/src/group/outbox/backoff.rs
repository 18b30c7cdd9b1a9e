//! Backoff for shards that don't answer.
//!
//! Owns: for each shard that failed, when it may be tried again.
//! Must not know: rows, how a shard is reached.
//! Invariants: the pause doubles with every try that fails, up to the maximum of [`PAUSES`], and one answer ends it; failures of
//! tries that were under way together count as one; a shard that is backing off is tried by one row at a time.

use messenger_proto::ids::ShardId;
use messenger_proto::rpc::Backoff;
use std::collections::{HashMap, HashSet};
use std::future::pending;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The delays between failed attempts.
pub(super) const PAUSES: Backoff = Backoff { min: Duration::from_millis(20), max: Duration::from_secs(1) };

/// See [`Backoffs::is_unreachable`].
const UNREACHABLE_AFTER: Duration = Duration::from_secs(2);

/// Where a row is to go; `None` while nobody knows.
pub(super) type Target = Option<ShardId>;

/// Whether a row may go now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Turn {
    /// Its target answers, as far as is known.
    Go,
    /// Its target's pause is over; this row may try it, alone.
    Probe,
    /// Its target is backing off.
    Wait,
}

#[derive(Debug)]
struct Failing {
    since: Instant,
    until: Instant,
    failed_probes: u32,
    probing: bool,
}

/// How long to leave rows alone that can't go, if it took so long to read them all: most of the time is for something else.
pub(super) fn patience(reading: Duration) -> Duration {
    (reading * 4).max(PAUSES.min)
}

/// Resolves at a time; never without one.
pub(super) async fn at(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => pending().await,
    }
}

/// The shards that do not answer; as many as the cluster has at most.
#[derive(Debug, Default)]
pub(super) struct Backoffs(HashMap<Target, Failing>);

impl Backoffs {
    /// Whether a row for `target` may go.
    pub(super) fn turn(&self, target: Target, now: Instant) -> Turn {
        match self.0.get(&target) {
            None => Turn::Go,
            Some(backoff) if backoff.probing || backoff.until > now => Turn::Wait,
            Some(_) => Turn::Probe,
        }
    }

    /// Whether a target has failed without interruption for longer than a brief error lasts.
    pub(super) fn is_unreachable(&self, target: Target, now: Instant) -> bool {
        self.0.get(&target).is_some_and(|failing| now >= failing.since + UNREACHABLE_AFTER)
    }

    /// A row goes to a target whose pause is over.
    pub(super) fn probing(&mut self, target: Target) {
        if let Some(backoff) = self.0.get_mut(&target) {
            backoff.probing = true;
        }
    }

    /// A row did not arrive; `probe` tells whether it was the only one under way.
    pub(super) fn failed(&mut self, target: Target, probe: bool, now: Instant) {
        let first = Failing { since: now, until: now + PAUSES.min, failed_probes: 0, probing: false };
        let backoff = self.0.entry(target).or_insert(first);
        if probe {
            backoff.failed_probes = backoff.failed_probes.saturating_add(1);
            backoff.until = now + PAUSES.step(backoff.failed_probes);
            backoff.probing = false;
        }
    }

    /// Dates a failing target's failures back to the start of a call that has failed.
    pub(super) fn has_failed_since(&mut self, target: Target, began: Instant) {
        if let Some(failing) = self.0.get_mut(&target) {
            failing.since = failing.since.min(began);
        }
    }

    /// The target has split. It is healthy, so the pause only waits for the new slot table and does not grow.
    pub(super) fn has_split(&mut self, target: Target, now: Instant) {
        self.arrived(target);
        self.failed(target, false, now);
    }

    /// A row arrived: the target answers. Whether it was backing off.
    pub(super) fn arrived(&mut self, target: Target) -> bool {
        self.0.remove(&target).is_some()
    }

    /// Forgets the targets that have no rows any more, and returns whether there were any.
    pub(super) fn keep(&mut self, wanted: &HashSet<Target>) -> bool {
        let before = self.0.len();
        self.0.retain(|target, backoff| backoff.probing || wanted.contains(target));
        self.0.len() < before
    }

    /// When the next target may be tried again that is not being tried.
    pub(super) fn next(&self) -> Option<Instant> {
        self.0.values().filter(|backoff| !backoff.probing).map(|backoff| backoff.until).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DEAD: Target = Some(ShardId(1));
    const ALIVE: Target = Some(ShardId(2));

    #[test]
    fn a_target_that_fails_is_tried_ever_more_rarely_and_holds_back_no_other() {
        let (mut backoffs, mut now) = (Backoffs::default(), Instant::now());
        let begun = now;
        assert_eq!(backoffs.turn(DEAD, now), Turn::Go);
        backoffs.failed(DEAD, false, now);
        let mut pauses = Vec::new();
        for _ in 0..8 {
            let until = backoffs.next().unwrap();
            assert_eq!(backoffs.turn(DEAD, now), Turn::Wait);
            assert_eq!(backoffs.turn(ALIVE, now), Turn::Go);
            pauses.push((until - now).as_millis());
            now = until;
            assert_eq!(backoffs.turn(DEAD, now), Turn::Probe);
            backoffs.probing(DEAD);
            assert_eq!((backoffs.turn(DEAD, now), backoffs.next()), (Turn::Wait, None), "one at a time");
            backoffs.failed(DEAD, true, now);
        }
        assert_eq!(pauses, [20, 40, 80, 160, 320, 640, 1_000, 1_000]);
        assert!(now > begun);
        assert!(backoffs.arrived(DEAD) && !backoffs.arrived(ALIVE));
        assert_eq!((backoffs.turn(DEAD, now), backoffs.next()), (Turn::Go, None));
    }

    #[test]
    fn a_target_without_rows_is_forgotten_unless_one_is_under_way() {
        let (mut backoffs, now) = (Backoffs::default(), Instant::now());
        backoffs.failed(DEAD, false, now);
        backoffs.failed(ALIVE, false, now);
        backoffs.probing(ALIVE);
        backoffs.keep(&HashSet::new());
        assert_eq!((backoffs.turn(DEAD, now), backoffs.turn(ALIVE, now)), (Turn::Go, Turn::Wait));
        backoffs.failed(DEAD, false, now);
        backoffs.keep(&HashSet::from([DEAD]));
        assert_eq!(backoffs.turn(DEAD, now), Turn::Wait);
    }

    #[test]
    fn the_pause_for_a_target_that_has_split_does_not_grow() {
        let (mut backoffs, now) = (Backoffs::default(), Instant::now());
        for _ in 0..4 {
            backoffs.has_split(ALIVE, now);
            assert_eq!(backoffs.next(), Some(now + PAUSES.min));
            backoffs.probing(ALIVE);
        }
    }

    #[test]
    fn what_fails_together_fails_once() {
        let (mut backoffs, now) = (Backoffs::default(), Instant::now());
        for _ in 0..32 {
            backoffs.failed(DEAD, false, now);
        }
        assert_eq!(backoffs.next(), Some(now + PAUSES.min));
        backoffs.probing(DEAD);
        backoffs.failed(DEAD, false, now);
        assert_eq!(backoffs.next(), None, "a straggler does not end the probe");
    }
}
