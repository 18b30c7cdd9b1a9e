//! The processor time of webhook deliveries.
//!
//! The HTTP client runs its connections in tasks that it spawns, so timing an attempt's future would miss most of the work. The
//! webhook threads run nothing but deliveries, so their clocks cover those tasks, and stop while an endpoint is slow.
//!
//! Owns: reading the processor clocks of threads, and the part of a log entry that belongs to webhooks.
//! Must not know: the budget that is charged.
//! Invariants: [`take_threads_time`] returns each period once. Every time is zero in a simulation.

use crate::blocking;
use messenger_proto::command::{Command, Op};
use messenger_proto::delivery::BATCH_MAX;
use nix::time::{ClockId, clock_gettime};
use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The time that the webhook threads have reported and that no batch has been charged.
static UNCHARGED_NANOS: AtomicU64 = AtomicU64::new(0);

thread_local! {
    /// On a webhook thread, its processor time at its last report.
    static REPORTED: Cell<Option<Duration>> = const { Cell::new(None) };
}

/// The processor time that this thread has used.
fn thread_time() -> Duration {
    if blocking::is_here() {
        return Duration::ZERO;
    }
    clock_gettime(ClockId::CLOCK_THREAD_CPUTIME_ID).map_or(Duration::ZERO, Duration::from)
}

/// Runs `work`, and also returns its processor time.
pub(super) fn timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let began = thread_time();
    (work(), thread_time().saturating_sub(began))
}

/// Makes the current thread a webhook thread.
pub(super) fn register_thread() {
    REPORTED.set(Some(Duration::ZERO));
}

/// Reports the time that the current thread has used since its last report, if it is a webhook thread.
pub(super) fn report_thread() {
    if let Some(reported) = REPORTED.get() {
        let now = thread_time();
        REPORTED.set(Some(now));
        UNCHARGED_NANOS.fetch_add(now.saturating_sub(reported).as_nanos() as u64, Ordering::Relaxed);
    }
}

/// The time that the webhook threads have reported since the previous call, for any webhook and shard.
pub(super) fn take_threads_time() -> Duration {
    if blocking::is_here() { Duration::ZERO } else { Duration::from_nanos(UNCHARGED_NANOS.swap(0, Ordering::Relaxed)) }
}

/// Applies a log entry, and also returns the time of its commands about deliveries, if it has any. The state machine has no clock,
/// so the time of an entry with other commands is divided, with each outcome counted as one command.
pub(in crate::group) fn timed_entry<T>(commands: &[Command], apply: impl FnOnce() -> T) -> (T, Option<Duration>) {
    let (mut deliveries, mut others) = (0, 0);
    for command in commands {
        match &command.op {
            Op::SettleDeliveries(op) => deliveries += op.outcomes.len() as u32,
            Op::SweepDeliveries(_) => deliveries += BATCH_MAX as u32,
            _ => others += 1,
        }
    }
    if deliveries == 0 {
        return (apply(), None);
    }
    let (applied, time) = timed(apply);
    (applied, Some(time.saturating_mul(deliveries) / (deliveries + others)))
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use messenger_proto::delivery::{QueueTestEvent, SweepDeliveries};
    use messenger_proto::request::CommandHeader;
    use messenger_proto::webhook::WebhookId;

    pub(crate) const WORK: Duration = Duration::from_millis(40);

    /// Uses [`WORK`] of processor time.
    pub(crate) fn work() {
        let end = thread_time() + WORK;
        while thread_time() < end {
            std::hint::spin_loop();
        }
    }

    #[test]
    fn webhooks_are_charged_only_their_part_of_a_log_entry() {
        let webhook = WebhookId(1);
        let mut commands = vec![CommandHeader::INTERNAL.with(QueueTestEvent { webhook }); 3 * BATCH_MAX];
        assert_eq!(timed_entry(&commands, || ()).1, None);
        commands.push(CommandHeader::INTERNAL.with(SweepDeliveries { webhook }));
        let time = timed_entry(&commands, work).1.unwrap();
        assert!((WORK / 4..WORK).contains(&time), "{time:?}");
    }

    #[test]
    fn a_simulation_reads_no_clock() {
        work();
        blocking::work_here(Duration::ZERO);
        assert_eq!([thread_time(), take_threads_time()], [Duration::ZERO; 2]);
    }
}
