//! The senders of the chat benchmark.
//!
//! Owns: when each message is due, retries, and the processor time of a measurement.
//! Must not know: a system's protocol.
//! Invariants: in an open loop, a message is timed from when it was due, even if no connection was free then. A measurement ends
//! within a bounded time after its window.

use super::ChatReport;
use super::ledger::Ledger;
use super::workload::body;
use crate::fleet::FleetError;
use crate::load::{Failure, Plan, thread_cpu};
use crate::payload::Payload;
use crate::processes::processor_time;
use std::cell::Cell;
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The deadline of a send with its retries, of a step of the setup, and of the wait for the last deliveries.
pub(super) const LIMIT: Duration = Duration::from_secs(30);
/// The pause before a send is retried.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// How long after the window an overdue message may still be sent.
const GRACE: Duration = Duration::from_secs(1);

/// A message to send. Every attempt has the same number and body.
pub(super) struct Message {
    pub(super) thread: usize,
    pub(super) number: u64,
    pub(super) body: String,
}

/// A system whose users are set up and whose receivers report to the ledger.
pub(super) trait System: 'static {
    /// What a sender keeps between its messages.
    type Connection: 'static;

    /// The state of the sender with this number.
    fn connection(&self, sender: usize) -> Self::Connection;

    /// Makes one attempt, and returns when the system has stored the message.
    fn send(&self, connection: &mut Self::Connection, message: &Message) -> impl Future<Output = Result<(), Failure>>;
}

/// When messages are due.
#[derive(Debug, Clone, Copy)]
pub(super) enum Pace {
    /// One message to each thread, as fast as possible.
    EachThread,
    /// As soon as a sender is free.
    Closed,
    /// Evenly spaced, at this rate per second.
    Open(u32),
}

/// Hands out the messages of one measurement to its senders.
struct Schedule {
    pace: Pace,
    began: Instant,
    ends: Instant,
    taken: Cell<u64>,
    ledger: Rc<Ledger>,
}

impl Schedule {
    /// The number of messages that an open loop schedules.
    fn total(&self, rate: u32) -> u64 {
        (self.ends - self.began).as_millis() as u64 * u64::from(rate) / 1_000
    }

    /// The thread and due time of the next message.
    fn take(&self, now: Instant) -> Option<(usize, Instant)> {
        let (index, workload) = (self.taken.get(), &self.ledger.workload);
        let next = match self.pace {
            Pace::EachThread => (index < workload.threads() as u64).then_some((index as usize, now)),
            Pace::Closed => (now < self.ends).then(|| (workload.pick(), now)),
            Pace::Open(rate) => (index < self.total(rate) && now < self.ends + GRACE)
                .then(|| (workload.pick(), self.began + Duration::from_secs_f64(index as f64 / f64::from(rate)))),
        }?;
        self.taken.set(index + 1);
        Some(next)
    }
}

/// Senders that keep their connections from one measurement to the next.
pub(super) struct Traffic<S: System> {
    system: Rc<S>,
    ledger: Rc<Ledger>,
    idle: Vec<S::Connection>,
    pids: Vec<u32>,
}

impl<S: System> Traffic<S> {
    pub(super) fn new(system: S, ledger: Rc<Ledger>, pids: Vec<u32>) -> Self {
        Self { system: Rc::new(system), ledger, idle: Vec::new(), pids }
    }

    /// Delivers one message in every thread, so that no measurement includes the cost of a user's first message.
    pub(super) async fn prime(&mut self, senders: usize) -> Result<(), FleetError> {
        let now = Instant::now();
        let (_, tasks) = self.start(Pace::EachThread, senders, now, now);
        let ChatReport { unsent, missing, errors, .. } = self.finish(tasks).await;
        if unsent + missing == 0 {
            return Ok(());
        }
        Err(FleetError::Invalid(format!(
            "of the first messages, {unsent} were not accepted and {missing} were not delivered; errors: {errors:?}"
        )))
    }

    pub(super) async fn measure(&mut self, pace: Pace, senders: usize, plan: Plan) -> ChatReport {
        let began = Instant::now();
        let (opens, ends) = (began + plan.warmup, began + plan.warmup + plan.measured);
        self.ledger.open(opens..ends);
        let (schedule, tasks) = self.start(pace, senders, began, ends);
        sleep_until(opens).await;
        let before = (processor_time(&self.pids), thread_cpu());
        sleep_until(ends).await;
        let after = (processor_time(&self.pids), thread_cpu());
        let mut report = self.finish(tasks).await;
        if let Pace::Open(rate) = pace {
            report.rate = Some(rate);
            report.unsent += schedule.total(rate) - schedule.taken.get();
            report.within_limits &= report.unsent == 0;
        }
        let delivered = report.delivered_per_s * report.seconds;
        let per_message = |before: Option<Duration>, after: Option<Duration>| {
            let spent = after?.saturating_sub(before?);
            (delivered > 0.0).then(|| (spent.as_secs_f64() * 1e6 / delivered).round())
        };
        ChatReport {
            server_cpu_us: per_message(before.0, after.0),
            load_cpu_us: per_message(before.1, after.1),
            ..report
        }
    }

    fn start(
        &mut self,
        pace: Pace,
        senders: usize,
        began: Instant,
        ends: Instant,
    ) -> (Rc<Schedule>, JoinSet<S::Connection>) {
        let schedule = Rc::new(Schedule { pace, began, ends, taken: Cell::new(0), ledger: Rc::clone(&self.ledger) });
        let mut tasks = JoinSet::new();
        for sender in 0..senders {
            let connection = self.idle.pop().unwrap_or_else(|| self.system.connection(sender));
            tasks.spawn_local(send_scheduled(Rc::clone(&self.system), connection, Rc::clone(&schedule)));
        }
        (schedule, tasks)
    }

    async fn finish(&mut self, tasks: JoinSet<S::Connection>) -> ChatReport {
        self.idle.extend(tasks.join_all().await);
        let deadline = Instant::now() + LIMIT;
        while !self.ledger.is_drained() && Instant::now() < deadline {
            sleep(Duration::from_millis(2)).await;
        }
        self.ledger.close()
    }
}

async fn send_scheduled<S: System>(
    system: Rc<S>,
    mut connection: S::Connection,
    schedule: Rc<Schedule>,
) -> S::Connection {
    let ledger = &schedule.ledger;
    let mut payload = Payload::new(ledger.workload.payload);
    while let Some((thread, due)) = schedule.take(Instant::now()) {
        if due > Instant::now() {
            sleep_until(due).await;
        }
        let number = ledger.sending(thread, due);
        let message = Message { thread, number, body: body(number, &mut payload) };
        let attempts = async {
            while let Err(Failure { code, again }) = system.send(&mut connection, &message).await {
                ledger.error(&code);
                if !again {
                    return false;
                }
                sleep(RETRY_PAUSE).await;
            }
            true
        };
        match timeout(LIMIT, attempts).await {
            Ok(true) => ledger.accepted(due, Instant::now()),
            Ok(false) => {
                ledger.abandoned(number);
                sleep(RETRY_PAUSE).await;
            }
            Err(_) => {
                ledger.error("timed_out");
                ledger.abandoned(number);
                // Otherwise an unresponsive system would delay the setup by one deadline for every thread.
                break;
            }
        }
    }
    connection
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::Workload;
    use tokio::task::LocalSet;

    /// Stores and delivers a message in 10 ms.
    struct Slow(Rc<Ledger>);

    impl System for Slow {
        type Connection = ();

        fn connection(&self, _: usize) {}

        async fn send(&self, (): &mut (), message: &Message) -> Result<(), Failure> {
            sleep(Duration::from_millis(10)).await;
            self.0.arrived(message.number, message.thread, Instant::now());
            Ok(())
        }
    }

    /// Measures ten seconds with one sender, which can send 100 messages a second.
    async fn measure(pace: Pace) -> ChatReport {
        let workload = Workload { pairs: 5, groups: 0, group_size: 2, group_percent: 0, payload: 16 };
        let ledger = Rc::new(Ledger::new(workload));
        let mut traffic = Traffic::new(Slow(Rc::clone(&ledger)), ledger, Vec::new());
        let plan = Plan { warmup: Duration::ZERO, measured: Duration::from_secs(10) };
        LocalSet::new().run_until(traffic.measure(pace, 1, plan)).await
    }

    #[tokio::test(start_paused = true)]
    async fn an_open_loop_counts_the_wait_for_a_free_sender() {
        let closed = measure(Pace::Closed).await;
        assert!((90.0..=100.0).contains(&closed.delivered_per_s) && closed.send.max_ms < 12.0, "{closed:?}");
        let below = measure(Pace::Open(50)).await;
        assert!(below.within_limits && (49.0..=50.0).contains(&below.delivered_per_s), "{below:?}");
        let above = measure(Pace::Open(200)).await;
        assert!(!above.within_limits && above.send.p50_ms > 1_000.0 && above.unsent > 800, "{above:?}");
    }
}
