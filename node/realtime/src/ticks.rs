//! Coarse times, so that timers that are close together fire in one wake-up.
//!
//! Owns: the alignment of ticks.
//! Must not know: what is due.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

/// The start of the tick that contains `time`. Ticks of the same length are aligned throughout the process.
pub(crate) fn tick_start(time: Instant, length: Duration) -> Instant {
    let excess = time.saturating_duration_since(*ORIGIN).as_nanos() % length.as_nanos().max(1);
    time.checked_sub(Duration::from_nanos(excess as u64)).unwrap_or(time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_times_of_a_tick_have_the_same_start() {
        let at = |ms| *ORIGIN + Duration::from_millis(ms);
        assert_eq!(
            [49, 50, 51, 99, 100].map(|ms| tick_start(at(ms), Duration::from_millis(50))),
            [0, 50, 50, 50, 100].map(at)
        );
    }
}
