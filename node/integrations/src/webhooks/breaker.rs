//! The circuit breaker of one endpoint.
//!
//! Owns: the decision to pause attempts after many failures, and to resume after a successful trial; the pause
//! that an endpoint requests.
//! Must not know: the clock, which callers pass in, or what an attempt is.
//! Invariants: an open breaker admits one trial at a time. A trial that never reports its result does not keep the breaker open
//! forever. Memory does not grow with the number of attempts.

use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// The breaker stays closed until the window has this many attempts, so that a single failure does not open it.
const ATTEMPTS_MIN: u32 = 10;
/// The number of buckets into which the window is divided.
const BUCKETS: u32 = 12;

/// The timings of a breaker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Timings {
    /// The period over which failures are counted.
    pub(super) window: Duration,
    /// The time from opening, or from a failed trial, to the next trial.
    pub(super) pause: Duration,
    /// The longest time that an attempt can take.
    pub(super) attempt: Duration,
}

/// The kind of attempt that the breaker admitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum AttemptKind {
    Normal,
    Trial,
}

/// A change of the breaker's state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Transition {
    Opened,
    Closed,
}

struct Bucket {
    from: Instant,
    attempts: u32,
    failures: u32,
}

/// Opens when at least half of the attempts in its window have failed.
pub(super) struct Breaker {
    timings: Timings,
    buckets: VecDeque<Bucket>,
    /// When the next trial is admitted. `None` while the breaker is closed.
    next_trial: Option<Instant>,
    /// The end of the pause that the endpoint requested.
    paused_until: Option<Instant>,
}

impl Breaker {
    pub(super) fn new(timings: Timings) -> Self {
        Self { timings, buckets: VecDeque::new(), next_trial: None, paused_until: None }
    }

    /// Admits no attempt before `until`, whether the breaker is open or closed.
    pub(super) fn pause(&mut self, until: Instant) {
        self.paused_until = self.paused_until.max(Some(until));
    }

    /// The time until an attempt can be admitted.
    pub(super) fn wait(&self, now: Instant) -> Duration {
        self.next_trial.max(self.paused_until).map_or(Duration::ZERO, |at| at.saturating_duration_since(now))
    }

    /// Admits an attempt, or returns `None` if it has to wait.
    pub(super) fn admit(&mut self, now: Instant) -> Option<AttemptKind> {
        if self.paused_until.is_some_and(|until| now < until) {
            return None;
        }
        let Some(at) = &mut self.next_trial else { return Some(AttemptKind::Normal) };
        (now >= *at).then(|| {
            *at = now + self.timings.attempt + self.timings.pause;
            AttemptKind::Trial
        })
    }

    /// Records the result of an admitted attempt.
    pub(super) fn record(&mut self, attempt_kind: AttemptKind, succeeded: bool, now: Instant) -> Option<Transition> {
        match (self.next_trial, attempt_kind) {
            (None, _) => self.count(succeeded, now),
            // The attempt began before the breaker opened, so it is no evidence of a recovery.
            (Some(_), AttemptKind::Normal) => None,
            (Some(_), AttemptKind::Trial) => {
                self.next_trial = (!succeeded).then(|| now + self.timings.pause);
                succeeded.then_some(Transition::Closed)
            }
        }
    }

    fn count(&mut self, succeeded: bool, now: Instant) -> Option<Transition> {
        let Timings { window, pause, .. } = self.timings;
        self.buckets.retain(|bucket| now < bucket.from + window);
        let failures = u32::from(!succeeded);
        match self.buckets.back_mut().filter(|bucket| now < bucket.from + window / BUCKETS) {
            Some(bucket) => (bucket.attempts, bucket.failures) = (bucket.attempts + 1, bucket.failures + failures),
            None => self.buckets.push_back(Bucket { from: now, attempts: 1, failures }),
        }
        let attempts: u32 = self.buckets.iter().map(|bucket| bucket.attempts).sum();
        let failures: u32 = self.buckets.iter().map(|bucket| bucket.failures).sum();
        (!succeeded && attempts >= ATTEMPTS_MIN && failures >= attempts.div_ceil(2)).then(|| {
            self.buckets.clear();
            self.next_trial = Some(now + pause);
            Transition::Opened
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SECOND: Duration = Duration::from_secs(1);
    const TIMINGS: Timings =
        Timings { window: Duration::from_mins(1), pause: Duration::from_secs(30), attempt: Duration::from_secs(5) };

    /// Records `count` equal results, and returns whether the breaker opened.
    fn opens(breaker: &mut Breaker, count: u32, succeeded: bool, now: Instant) -> bool {
        (0..count).any(|_| breaker.record(AttemptKind::Normal, succeeded, now) == Some(Transition::Opened))
    }

    #[test]
    fn it_opens_when_half_of_the_attempts_in_a_minute_fail() {
        let (mut breaker, start) = (Breaker::new(TIMINGS), Instant::now());
        assert!(!opens(&mut breaker, 20, true, start));
        assert!(!opens(&mut breaker, 19, false, start + 59 * SECOND));
        assert_eq!(breaker.admit(start + 59 * SECOND), Some(AttemptKind::Normal));
        assert!(opens(&mut breaker, 1, false, start + 59 * SECOND));
        assert_eq!((breaker.admit(start + 60 * SECOND), breaker.wait(start + 60 * SECOND)), (None, 29 * SECOND));
    }

    #[test]
    fn old_attempts_and_a_few_failures_do_not_count() {
        let (mut breaker, start) = (Breaker::new(TIMINGS), Instant::now());
        assert!(!opens(&mut breaker, 9, false, start));
        assert!(!opens(&mut breaker, 1, false, start + 60 * SECOND));
        assert!(!opens(&mut breaker, 1_000, true, start + 60 * SECOND));
        assert!(opens(&mut breaker, 10, false, start + 120 * SECOND));
    }

    #[test]
    fn one_trial_at_a_time_decides_whether_it_closes() {
        let (mut breaker, start) = (Breaker::new(TIMINGS), Instant::now());
        let at = |seconds: u32| start + seconds * SECOND;
        assert!(opens(&mut breaker, 10, false, start));
        assert_eq!(breaker.record(AttemptKind::Normal, true, at(1)), None, "a late success");
        assert_eq!([29, 30, 31].map(|second| breaker.admit(at(second))), [None, Some(AttemptKind::Trial), None]);
        assert_eq!(breaker.record(AttemptKind::Trial, false, at(32)), None);
        assert_eq!([61, 62].map(|second| breaker.admit(at(second))), [None, Some(AttemptKind::Trial)]);
        // That trial is abandoned, as happens when its shard's leader changes.
        assert_eq!([96, 97].map(|second| breaker.admit(at(second))), [None, Some(AttemptKind::Trial)]);
        assert_eq!(breaker.record(AttemptKind::Trial, true, at(98)), Some(Transition::Closed));
        assert!(!opens(&mut breaker, 9, false, at(98)), "earlier failures are forgotten");
    }

    #[test]
    fn a_requested_pause_ends_without_a_trial_and_is_never_shortened() {
        let (mut breaker, start) = (Breaker::new(TIMINGS), Instant::now());
        breaker.pause(start + 9 * SECOND);
        breaker.pause(start + SECOND);
        assert_eq!((breaker.wait(start), breaker.admit(start + 8 * SECOND)), (9 * SECOND, None));
        assert_eq!(breaker.admit(start + 9 * SECOND), Some(AttemptKind::Normal));
    }

    proptest! {
        #[test]
        fn waits_and_memory_are_bounded(steps in prop::collection::vec((0..8_000_u64, any::<bool>()), 0..300)) {
            let (mut breaker, mut now) = (Breaker::new(TIMINGS), Instant::now());
            for (elapsed_ms, succeeded) in steps {
                now += Duration::from_millis(elapsed_ms);
                let (wait, attempt_kind) = (breaker.wait(now), breaker.admit(now));
                prop_assert_eq!(wait.is_zero(), attempt_kind.is_some());
                if let Some(attempt_kind) = attempt_kind {
                    breaker.record(attempt_kind, succeeded, now);
                }
                prop_assert!(breaker.wait(now) <= TIMINGS.pause && breaker.buckets.len() <= BUCKETS as usize);
            }
        }
    }
}
