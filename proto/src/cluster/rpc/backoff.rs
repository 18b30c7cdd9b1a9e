//! Exponential backoff between a node's retries.
//!
//! Owns: the delay after a number of failures.
//! Must not know: what is retried, or a source of randomness. Callers pass the jitter in, so their decisions can stay pure.
//! Invariants: a delay is at least half of its step, and never exceeds `max`.

use backon::{BackoffBuilder, ExponentialBuilder};
use std::time::Duration;

/// The delay stops growing after this many retries.
const DOUBLINGS_MAX: u32 = 16;

/// Delays that double with each retry, in whole milliseconds.
#[derive(Debug, Clone, Copy)]
pub struct Backoff {
    /// The first step.
    pub min: Duration,
    /// The longest step.
    pub max: Duration,
}

impl Backoff {
    /// The delay before retry `nth`, counted from 0.
    #[must_use]
    pub fn step(self, nth: u32) -> Duration {
        let steps = ExponentialBuilder::new().with_min_delay(self.min).with_max_delay(self.max).without_max_times();
        let step = steps.build().nth(nth.min(DOUBLINGS_MAX) as usize).unwrap_or(self.max);
        // The library multiplies in `f32`, which turns 40 ms into 39.999999 ms.
        Duration::from_millis(((step.as_micros() + 500) / 1_000) as u64).min(self.max)
    }

    /// A delay in the upper half of that step, which `jitter` in `0.0..1.0` selects.
    #[must_use]
    pub fn nth(self, nth: u32, jitter: f64) -> Duration {
        self.step(nth).mul_f64(0.5 + 0.5 * jitter.clamp(0.0, 1.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn steps_double_exactly_and_jitter_shortens_them_by_up_to_half(
            min_ms in 1..100_u64, max_ms in 1..4_000_u64, nth in prop_oneof![0..12_u32, any::<u32>()], jitter in 0.0..1.0,
        ) {
            let backoff = Backoff { min: Duration::from_millis(min_ms), max: Duration::from_millis(max_ms) };
            let step = Duration::from_millis((min_ms << nth.min(DOUBLINGS_MAX)).min(max_ms));
            prop_assert_eq!(backoff.step(nth), step);
            prop_assert!((step / 2..=step).contains(&backoff.nth(nth, jitter)));
        }
    }
}
