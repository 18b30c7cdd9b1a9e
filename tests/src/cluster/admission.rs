//! Admission of tests that use a cluster.
//!
//! Owns: how many of them run at once.
//! Must not know: what a test does.
//! Invariants: a test is admitted once, and leaves when its thread ends; no test waits longer than [`WAIT_MAX`].
//!
//! Most tests spend their time waiting for timers, so many can run at once. Others saturate the processors, and nodes that are not
//! scheduled in time lose their leaders. Beyond two tests per core, a test therefore starts only while there is idle time.

use crate::wait;
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// Tests per core that run regardless of the load.
const ALWAYS_PER_CORE: usize = 2;
/// The interval over which idle time is measured.
const WINDOW: Duration = Duration::from_millis(300);
/// The percentage of processor time that must be idle.
const IDLE_PERCENT: u64 = 20;
/// A test that starts a cluster on a second thread waits while it is already admitted, so the wait must end.
const WAIT_MAX: Duration = Duration::from_mins(1);

static RUNNING: AtomicUsize = AtomicUsize::new(0);
/// Held by the next test to be admitted.
static QUEUE: Mutex<()> = Mutex::new(());

thread_local! {
    static PERMIT: Permit = Permit::acquire();
}

/// Waits until the test on this thread may run. Later calls return at once.
pub(super) fn enter() {
    PERMIT.with(|_| ());
}

struct Permit;

impl Permit {
    fn acquire() -> Self {
        let deadline = Instant::now() + WAIT_MAX;
        let always = thread::available_parallelism().map_or(1, NonZeroUsize::get) * ALWAYS_PER_CORE;
        let _next = QUEUE.lock().unwrap_or_else(PoisonError::into_inner);
        let (mut since, mut before) = (Instant::now(), Ticks::now());
        while RUNNING.load(Ordering::Relaxed) >= always && Instant::now() < deadline {
            thread::sleep(wait::PAUSE);
            if since.elapsed() >= WINDOW {
                let now = Ticks::now();
                if now.was_idle_since(before) {
                    break;
                }
                (since, before) = (Instant::now(), now);
            }
        }
        RUNNING.fetch_add(1, Ordering::Relaxed);
        Self
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        RUNNING.fetch_sub(1, Ordering::Relaxed);
    }
}

/// The processor time of the machine since it started.
#[derive(Debug, Clone, Copy)]
struct Ticks {
    /// Includes the time of processes with a lowered priority, which yield to tests.
    idle: u64,
    total: u64,
}

impl Ticks {
    fn now() -> Self {
        Self::parse(&std::fs::read_to_string("/proc/stat").unwrap_or_default())
    }

    fn parse(stat: &str) -> Self {
        let mut fields = stat.split_whitespace().skip(1).map(|field| field.parse::<u64>().unwrap_or(0));
        let all: [u64; 8] = std::array::from_fn(|_| fields.next().unwrap_or(0));
        let [_user, nice, _system, idle, io_wait, ..] = all;
        Self { idle: nice + idle + io_wait, total: all.iter().sum() }
    }

    fn was_idle_since(self, before: Self) -> bool {
        self.idle.saturating_sub(before.idle) * 100 > self.total.saturating_sub(before.total) * IDLE_PERCENT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn low_priority_work_counts_as_idle_time_and_other_work_does_not() {
        let before = Ticks::parse("cpu  100 100 100 100 0 0 0 0 0 0\ncpu0 1 2 3 4");
        let was_idle = |stat| Ticks::parse(stat).was_idle_since(before);
        assert!(was_idle("cpu  130 100 110 120 0 0 0 0 0 0"));
        assert!(was_idle("cpu  130 120 110 100 0 0 0 0 0 0"));
        assert!(!was_idle("cpu  145 100 110 105 0 0 0 0 0 0"));
        assert!(!was_idle("cpu  100 100 100 105 0 0 0 55 0 0"), "the hypervisor took the time");
        assert!(!Ticks::parse("").was_idle_since(Ticks::parse("")), "the load is unknown");
    }
}
