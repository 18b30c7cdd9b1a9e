//! Exponential backoff with jitter.
//!
//! Owns: exponential pauses with jitter, pure given a source of randomness.
//! Must not know: what is tried.
//! Invariants: a pause never exceeds the ceiling; after as many failures as there are servers the pauses grow.

use std::time::Duration;

/// The initial and maximum delay of a [`Backoff`]. The defaults are 50 ms and 3 s.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pause {
    /// The initial delay, before jitter is applied.
    pub first: Duration,
    /// The maximum delay.
    pub ceiling: Duration,
}

impl Default for Pause {
    fn default() -> Self {
        Self { first: Duration::from_millis(50), ceiling: Duration::from_secs(3) }
    }
}

/// Exponential backoff with jitter. It counts failures and computes the delay before each retry.
#[derive(Debug, Clone)]
pub struct Backoff {
    pause: Pause,
    free: u32,
    failures: u32,
}

impl Backoff {
    /// Creates a backoff whose delay starts to double after the first `free` failures. Pass the number of servers, so
    /// that each is tried quickly once.
    #[must_use]
    pub fn new(pause: Pause, free: usize) -> Self {
        Self { pause, free: u32::try_from(free).unwrap_or(u32::MAX), failures: 0 }
    }

    /// Records a failure and returns the delay before the next attempt. `unit` is a random number in `0.0..1.0`, which
    /// scales the delay to between 50% and 100%.
    pub fn next(&mut self, unit: f64) -> Duration {
        let doublings = self.failures.saturating_sub(self.free.saturating_sub(1)).min(16);
        self.failures = self.failures.saturating_add(1);
        let base = self.pause.first.saturating_mul(1 << doublings).min(self.pause.ceiling);
        // Half fixed, half random: clients that failed together do not come back together.
        base.mul_f64(0.5 + unit.clamp(0.0, 1.0) / 2.0)
    }

    /// Like [`Backoff::next`], but generates the random number itself.
    pub fn next_random(&mut self) -> Duration {
        self.next(rand::random::<f64>())
    }

    /// Resets the delay to its initial value.
    pub fn reset(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn pauses_double_after_each_server_had_its_turn() {
        let pause = Pause { first: Duration::from_millis(100), ceiling: Duration::from_secs(1) };
        let mut backoff = Backoff::new(pause, 3);
        let millis: Vec<_> = (0..8).map(|_| backoff.next(1.0).as_millis()).collect();
        assert_eq!(millis, [100, 100, 100, 200, 400, 800, 1000, 1000]);
        backoff.reset();
        assert_eq!(backoff.next(0.0).as_millis(), 50);
    }

    proptest! {
        #[test]
        fn a_pause_stays_between_half_and_whole(unit in 0.0..1.0f64, failures in 0usize..200) {
            let pause = Pause::default();
            let mut backoff = Backoff::new(pause, 1);
            for _ in 0..failures {
                backoff.next(unit);
            }
            let next = backoff.next(unit);
            prop_assert!(next >= pause.first / 2 && next <= pause.ceiling);
        }
    }
}
