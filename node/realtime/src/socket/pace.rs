//! Pacing of what is delivered to one socket.
//!
//! A write costs a node more than the frames in it. So a device to which much happens is written to only every [`EVERY`], with all
//! that came meanwhile.
//!
//! Owns: when mail may be taken for a socket.
//! Must not know: what mail says, or how it is sent.
//! Invariants: mail waits for [`EVERY`] at most, and not at all where less happens.

use std::time::{Duration, Instant};

/// Between two writes to a device to which much happens.
const EVERY: Duration = Duration::from_millis(20);
/// So many may come at once before that.
const AT_ONCE: u32 = 16;

/// How much one socket was told of late.
#[derive(Debug)]
pub(super) struct Pace {
    /// Each write moves it on by [`EVERY`]; it is behind the clock where less happens.
    paid_until: Instant,
}

impl Pace {
    pub(super) fn new(now: Instant) -> Self {
        Self { paid_until: now }
    }

    /// Until when mail waits, if it does.
    pub(super) fn holds(&self, now: Instant) -> Option<Instant> {
        let ahead = self.paid_until.saturating_duration_since(now).checked_sub(EVERY * AT_ONCE)?;
        (!ahead.is_zero()).then(|| now + ahead)
    }

    /// Mail was taken, to be written at once, perhaps along with something that did not wait. After as much as fits, more may follow:
    /// to wait would gather nothing.
    pub(super) fn wrote(&mut self, now: Instant, is_full: bool) {
        let free = now + EVERY * AT_ONCE;
        let paid = if is_full { self.paid_until } else { self.paid_until.max(now) + EVERY };
        self.paid_until = paid.min(if is_full { free } else { free + EVERY });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Writes for mail that comes every so many milliseconds, so many times, and the longest that one waited.
    fn deliver(every: u32, times: u32) -> (u32, Duration) {
        let began = Instant::now();
        let (mut pace, mut writes, mut longest) = (Pace::new(began), 0, Duration::ZERO);
        let mut held: Option<(Instant, Instant)> = None;
        for at in 0..times * every {
            let now = began + at * MS;
            if at.is_multiple_of(every) && held.is_none() {
                held = Some((now, pace.holds(now).unwrap_or(now)));
            }
            if let Some((since, until)) = held
                && now >= until
            {
                assert_eq!(pace.holds(now), None);
                pace.wrote(now, false);
                (writes, longest, held) = (writes + 1, longest.max(now - since), None);
            }
        }
        (writes, longest)
    }

    #[test]
    fn a_device_to_which_little_happens_is_told_at_once() {
        assert_eq!(deliver(20, 1_000), (1_000, Duration::ZERO));
        let (mut pace, now) = (Pace::new(Instant::now()), Instant::now());
        for _ in 0..AT_ONCE {
            assert_eq!(pace.holds(now), None);
            pace.wrote(now, false);
        }
    }

    #[test]
    fn one_to_which_much_happens_is_written_to_fifty_times_a_second() {
        let (writes, longest) = deliver(2, 5_000);
        assert!((500..=500 + AT_ONCE + 1).contains(&writes), "{writes}");
        assert!(longest > Duration::ZERO && longest <= EVERY, "{longest:?}");
    }

    #[test]
    fn a_backlog_does_not_wait() {
        let now = Instant::now();
        let mut pace = Pace::new(now);
        // As when answers, which are not held, take mail along.
        (0..1_000).for_each(|_| pace.wrote(now, false));
        assert_eq!(pace.holds(now), Some(now + EVERY));
        pace.wrote(now, true);
        assert_eq!(pace.holds(now), None);
    }
}
