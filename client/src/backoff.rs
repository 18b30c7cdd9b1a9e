//! Delays between retries.
//!
//! Owns: the client's settings for `backon`.
//! Must not know: what is retried.
//! Invariants: a delay never exceeds the ceiling, and grows only after each server has been tried.

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use std::iter::{Chain, Take};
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

/// Exponential backoff. Each delay is between 50% and 100% of its nominal value, so that clients that failed together
/// do not retry together.
#[derive(Debug)]
pub struct Backoff {
    pause: Pause,
    free: usize,
    delays: Chain<Take<ExponentialBackoff>, ExponentialBackoff>,
}

impl Backoff {
    /// Creates a backoff whose delay starts to double after the first `free` failures. Pass the number of servers, so
    /// that each is tried quickly once.
    #[must_use]
    pub fn new(pause: Pause, free: usize) -> Self {
        // The jitter adds up to 100%.
        let halves = ExponentialBuilder::new().with_min_delay(pause.first / 2).with_max_delay(pause.ceiling / 2);
        let delays = |factor| {
            halves.with_factor(factor).without_max_times().with_jitter().with_jitter_seed(rand::random()).build()
        };
        Self { pause, free, delays: delays(1.0).take(free.saturating_sub(1)).chain(delays(2.0)) }
    }

    /// Records a failure and returns the delay before the next attempt.
    pub fn next_random(&mut self) -> Duration {
        self.delays.next().map_or(self.pause.ceiling, |delay| delay.min(self.pause.ceiling))
    }

    /// Resets the delay to its initial value.
    pub fn reset(&mut self) {
        *self = Self::new(self.pause, self.free);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_double_after_each_server_has_been_tried() {
        let pause = Pause { first: Duration::from_millis(125), ceiling: Duration::from_secs(1) };
        let mut backoff = Backoff::new(pause, 3);
        for _ in 0..100 {
            for nominal in [125, 125, 125, 250, 500, 1000, 1000].map(Duration::from_millis) {
                let delay = backoff.next_random();
                assert!((nominal / 2..=nominal).contains(&delay), "{delay:?} for {nominal:?}");
            }
            backoff.reset();
        }
    }
}
