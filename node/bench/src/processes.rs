//! Processor time and memory of local node processes.
//!
//! Owns: reading them from `/proc`, and waiting until the processes are idle.
//! Must not know: what the nodes are doing.
//! Invariants: a figure is `None` unless it covers every process.

use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The unit of times in `/proc/PID/stat` (`USER_HZ` is 100 on Linux).
const TICK: Duration = Duration::from_millis(10);
/// The interval in which idleness is judged. It is longer than the delay before the index commits a message.
const IDLE_INTERVAL: Duration = Duration::from_secs(3);
/// The processor time that an idle node may use in that interval.
const IDLE_TIME: Duration = Duration::from_millis(120);
/// The longest wait for idle nodes.
const IDLE_WITHIN: Duration = Duration::from_mins(2);

fn read_all<T>(pids: &[u32], file: &str, parse: fn(&str) -> Option<T>) -> Option<Vec<T>> {
    let read = |pid: &u32| parse(&std::fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?);
    pids.iter().map(read).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())
}

/// The largest `RssAnon` among the processes, in KiB. It excludes mapped files, which the kernel can evict.
pub(super) fn anonymous_kib(pids: &[u32]) -> Option<u64> {
    let parse = |status: &str| {
        status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?.split_whitespace().next()?.parse::<u64>().ok()
    };
    read_all(pids, "status", parse)?.into_iter().max()
}

/// The total processor time of the processes, including their threads that have ended.
pub(super) fn processor_time(pids: &[u32]) -> Option<Duration> {
    Some(read_all(pids, "stat", time_of)?.into_iter().sum())
}

fn time_of(stat: &str) -> Option<Duration> {
    // The command name can contain spaces and parentheses; `utime` and `stime` are the 12th and 13th fields after it.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(11).map(str::parse::<u32>);
    Some(TICK * fields.next()?.ok()? + TICK * fields.next()?.ok()?)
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
        assert_eq!(time_of("7 (a) b) S 1 7 7 0 -1 4194560 9 0 0 0 120 30 5 5 20"), Some(Duration::from_millis(1_500)));
        assert_eq!(time_of("7 (a) S 1"), None);
        let own = std::process::id();
        assert!(anonymous_kib(&[own]).unwrap() > 0 && processor_time(&[own]).is_some());
        assert_eq!((anonymous_kib(&[]), processor_time(&[own, u32::MAX])), (None, None));
    }
}
