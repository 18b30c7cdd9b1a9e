//! Processor time and memory of local node processes.
//!
//! Owns: reading them from the kernel, and waiting until the processes are idle.
//! Must not know: what the nodes are doing.
//! Invariants: a figure is `None` unless it covers every process.

use nix::time::clock_getcpuclockid;
use nix::unistd::Pid;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The interval in which idleness is judged. It is longer than the delay before the index commits a message.
const IDLE_INTERVAL: Duration = Duration::from_secs(3);
/// The processor time that an idle node may use in that interval.
const IDLE_TIME: Duration = Duration::from_millis(120);
/// The longest wait for idle nodes.
const IDLE_WITHIN: Duration = Duration::from_mins(2);

fn read_all<T>(pids: &[u32], read: impl Fn(&u32) -> Option<T>) -> Option<Vec<T>> {
    pids.iter().map(read).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())
}

/// The largest `RssAnon` among the processes, in KiB. It excludes mapped files, which the kernel can evict.
pub(super) fn anonymous_kib(pids: &[u32]) -> Option<u64> {
    let read = |pid: &u32| {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
        status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?.split_whitespace().next()?.parse::<u64>().ok()
    };
    read_all(pids, read)?.into_iter().max()
}

/// The total processor time of the processes, including their threads that have ended.
pub(super) fn processor_time(pids: &[u32]) -> Option<Duration> {
    // `/proc` counts in ticks of 10 ms, which is too coarse for short phases.
    let read = |pid: &u32| {
        let clock = clock_getcpuclockid(Pid::from_raw(i32::try_from(*pid).ok()?)).ok()?;
        clock.now().ok().map(Duration::from)
    };
    Some(read_all(pids, read)?.into_iter().sum())
}

/// Waits until the processes have finished their background work. Returns `false` if they have not after [`IDLE_WITHIN`].
pub(super) async fn wait_idle(pids: &[u32]) -> bool {
    let deadline = Instant::now() + IDLE_WITHIN;
    while let Some(before) = processor_time(pids).filter(|_| Instant::now() < deadline) {
        sleep(IDLE_INTERVAL).await;
        if processor_time(pids).is_some_and(|after| after.saturating_sub(before) <= IDLE_TIME * pids.len() as u32) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_read_for_all_processes_or_for_none() {
        let own = std::process::id();
        assert!(anonymous_kib(&[own]).unwrap() > 0 && processor_time(&[own]).is_some());
        assert_eq!((anonymous_kib(&[]), processor_time(&[own, u32::MAX])), (None, None));
    }
}
