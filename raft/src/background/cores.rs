//! The cores that are available to the node: those that it uses, and those that are idle.
//!
//! A node may share its machine with other nodes or programs. If each of three nodes gave background work a tenth of all cores, that
//! work would get nearly a third of a busy machine.
//!
//! Owns: reading the processor times of the process and the machine.
//! Must not know: the budget.
//! Invariants: the result is between half a core and [`blocking::cores`]. It is the latter if the times cannot be read, and in a
//! simulation.

use crate::blocking;
use nix::time::{ClockId, clock_gettime};
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::time::Duration;
use tokio::time::Instant;

/// The shortest measurement. The machine's idle time advances in steps of [`TICK`].
const INTERVAL: Duration = Duration::from_millis(250);
/// The unit of the times in `/proc/stat`.
const TICK: Duration = Duration::from_millis(10);
/// Background work continues even if other programs leave the node almost nothing.
const MIN: Cores = Cores(50);

/// A number of cores, in hundredths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cores(pub(super) u32);

impl Cores {
    pub(super) const ONE: Self = Self(100);
}

/// The last measurement.
#[derive(Debug, Default)]
pub(super) struct AvailableCores {
    /// When [`available_time`] was last read, and its result.
    reading: Option<(Instant, Option<Duration>)>,
    measured: Option<Cores>,
}

impl AvailableCores {
    /// The mean over the last interval.
    pub(super) fn measure(&mut self, now: Instant) -> Cores {
        let all = Cores(u32::try_from(blocking::cores()).unwrap_or(u32::MAX).saturating_mul(Cores::ONE.0));
        self.measure_with(now, all, available_time)
    }

    fn measure_with(&mut self, now: Instant, all: Cores, read: impl FnOnce() -> Option<Duration>) -> Cores {
        if self.reading.is_none_or(|(at, _)| now >= at + INTERVAL) {
            let time = read();
            self.measured = self.reading.replace((now, time)).and_then(|(at, before)| {
                let hundredths = time?.checked_sub(before?)?.as_micros() * u128::from(Cores::ONE.0);
                u32::try_from(hundredths / (now - at).as_micros()).ok().map(Cores)
            });
        }
        self.measured.map_or(all, |measured| measured.max(MIN).min(all))
    }
}

/// The processor time of this process plus the idle time of the machine, each since its start.
fn available_time() -> Option<Duration> {
    if blocking::is_here() {
        return None;
    }
    let mut totals = String::new();
    BufReader::new(File::open("/proc/stat").ok()?).read_line(&mut totals).ok()?;
    idle_time(&totals)?.checked_add(clock_gettime(ClockId::CLOCK_PROCESS_CPUTIME_ID).ok()?.into())
}

/// The sum of the `idle` and `iowait` fields in the first line of `/proc/stat`; see `proc_stat(5)`.
fn idle_time(totals: &str) -> Option<Duration> {
    let mut ticks = totals.strip_prefix("cpu ")?.split_whitespace().skip(3).map(str::parse::<u64>);
    let idle = ticks.next()?.ok()?.checked_add(ticks.next()?.ok()?)?;
    Some(Duration::from_millis(idle.checked_mul(TICK.as_millis() as u64)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_has_the_cores_that_other_programs_leave_it() {
        let (mut cores, began) = (AvailableCores::default(), Instant::now());
        for (at_ms, time_ms, expected) in [
            (0, Some(5_000), 200),
            (1_000, Some(5_700), 70),
            (1_100, Some(9_000), 70),
            (2_000, Some(5_710), 50),
            (3_000, Some(40_000), 200),
            (4_000, Some(40_900), 90),
            // The `iowait` field can decrease.
            (5_000, Some(40_000), 200),
            (6_000, None, 200),
        ] {
            let (now, time) = (began + Duration::from_millis(at_ms), time_ms.map(Duration::from_millis));
            assert_eq!(cores.measure_with(now, Cores(200), || time), Cores(expected), "at {at_ms} ms");
        }
    }

    #[test]
    fn the_idle_time_includes_waits_for_a_disk() {
        assert_eq!(idle_time("cpu  1 2 3 400 50 6 7 0 0 0\n"), Some(Duration::from_millis(4_500)));
        for invalid in
            ["", "cpu  1 2 3 400", "cpu0 1 2 3 400 50", "cpu  1 2 3 x 5", "cpu  1 2 3 18446744073709551615 1"]
        {
            assert_eq!(idle_time(invalid), None, "{invalid}");
        }
        assert_eq!(available_time().is_some(), cfg!(target_os = "linux"));
    }
}
