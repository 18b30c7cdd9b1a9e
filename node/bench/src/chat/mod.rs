//! The chat benchmark: many users and threads, with receivers that are online and acknowledge.
//!
//! Owns: the sequence of measurements on one population, and the search for the highest rate within the latency limits.
//! Must not know: how results are printed, or a system's protocol.
//! Invariants: every system gets the same traffic; each thread has delivered a message before the first measurement.

mod ledger;
mod messenger;
mod socket_sender;
mod traffic;
mod workload;
mod xmpp;

pub use messenger::MessengerTarget;
pub use workload::{GROUP_SIZE_MAX, PAYLOAD_MIN, Workload};
pub use xmpp::XmppTarget;

use self::ledger::Ledger;
use self::traffic::{Pace, System, Traffic};
use super::fleet::FleetError;
use super::load::{Plan, on_own_thread};
use super::report::Latencies;
use serde::Serialize;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

/// The limit on the send latency at p95, in milliseconds.
pub const SEND_P95_MS: f64 = 100.0;
/// The limit on the delivery latency at p95, in milliseconds.
pub const DELIVERY_P95_MS: f64 = 200.0;
/// The upper bound of the search, as a multiple of the closed-loop rate. More connections allow larger batches.
const HEADROOM: f64 = 1.25;
/// The longest warm-up of a search step.
const STEP_WARMUP: Duration = Duration::from_secs(1);

/// The system under test.
#[derive(Debug, Clone)]
pub enum ChatTarget {
    /// A Messenger cluster.
    Messenger(MessengerTarget),
    /// An XMPP server.
    Xmpp(XmppTarget),
}

/// How sends are scheduled.
#[derive(Debug, Clone, Copy)]
pub enum ChatMode {
    /// Each sender waits for its response before it sends again.
    Closed,
    /// Sends are scheduled at this rate per second, regardless of responses.
    Fixed(u32),
    /// A closed-loop measurement, followed by a bisection for the highest fixed rate within the limits.
    Search {
        /// The number of rates to try.
        steps: u32,
        /// The measured time at each rate.
        step: Duration,
    },
}

/// A run of the benchmark.
#[derive(Debug, Clone)]
pub struct Chat {
    /// The system under test.
    pub target: ChatTarget,
    /// The users and threads.
    pub workload: Workload,
    /// How sends are scheduled.
    pub mode: ChatMode,
    /// Concurrent sends in a closed loop.
    pub senders: usize,
    /// The most concurrent sends in an open loop.
    pub connections: usize,
    /// Consecutive closed-loop or fixed-rate measurements. Only the first has a warm-up.
    pub rounds: u32,
    /// The duration of a measurement.
    pub plan: Plan,
    /// Local server processes whose processor time is measured.
    pub pids: Vec<u32>,
}

/// The result of one measurement.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct ChatReport {
    /// The scheduled messages per second; `None` for a closed loop.
    pub rate: Option<u32>,
    /// The measured time.
    pub seconds: f64,
    /// Messages per second that reached their last receiver during that time.
    pub delivered_per_s: f64,
    /// Arrivals per second, counting each receiver of a group message.
    pub arrivals_per_s: f64,
    /// From the scheduled time of a send to its response.
    pub send: Latencies,
    /// From the scheduled time of a send to its arrival at a receiver.
    pub delivery: Latencies,
    /// The servers' processor time per delivered message, in microseconds.
    pub server_cpu_us: Option<f64>,
    /// The same for the load generator.
    pub load_cpu_us: Option<f64>,
    /// Scheduled messages that were not sent in time or were never accepted.
    pub unsent: u64,
    /// Accepted messages that did not reach every receiver.
    pub missing: u64,
    /// Failed attempts and lost receivers, by code.
    pub errors: BTreeMap<String, u64>,
    /// Whether every message was sent and delivered, with both latencies within their limits.
    pub within_limits: bool,
}

/// What a run reports while it continues.
#[derive(Debug)]
pub enum ChatEvent<'a> {
    /// A phase has begun.
    Began(String),
    /// A measurement has ended.
    Measured(&'a ChatReport),
}

/// Receives the events of a run.
pub type ChatObserver = Box<dyn Fn(ChatEvent<'_>) + Send>;

/// Runs the benchmark. A search returns the measurement of the highest rate within the limits, if there was one.
///
/// # Errors
/// [`FleetError`] when the users cannot be set up, or their first messages are not delivered.
pub async fn chat(config: Chat, observer: ChatObserver) -> Result<Option<ChatReport>, FleetError> {
    on_own_thread(move || async move {
        observer(ChatEvent::Began("creating threads and connecting receivers".into()));
        let ledger = Rc::new(Ledger::new(config.workload));
        match &config.target {
            ChatTarget::Messenger(target) => {
                measure(messenger::set_up(target, &ledger).await?, ledger, &config, observer).await
            }
            ChatTarget::Xmpp(target) => measure(xmpp::set_up(target, &ledger).await?, ledger, &config, observer).await,
        }
    })
    .await?
}

async fn measure<S: System>(
    system: S,
    ledger: Rc<Ledger>,
    config: &Chat,
    observer: ChatObserver,
) -> Result<Option<ChatReport>, FleetError> {
    let mut traffic = Traffic::new(system, ledger, config.pids.clone());
    observer(ChatEvent::Began("sending a first message to every thread".into()));
    traffic.prime(config.senders).await?;
    let (pace, senders) = match config.mode {
        ChatMode::Fixed(rate) => (Pace::Open(rate), config.connections),
        ChatMode::Closed | ChatMode::Search { .. } => (Pace::Closed, config.senders),
    };
    let mut top = 0.0_f64;
    for round in 1..=config.rounds {
        observer(ChatEvent::Began(format!("measuring, round {round} of {}", config.rounds)));
        let warmup = if round == 1 { config.plan.warmup } else { Duration::ZERO };
        let report = traffic.measure(pace, senders, Plan { warmup, ..config.plan }).await;
        top = top.max(report.delivered_per_s);
        observer(ChatEvent::Measured(&report));
    }
    let ChatMode::Search { steps, step } = config.mode else { return Ok(None) };
    let plan = Plan { warmup: config.plan.warmup.min(STEP_WARMUP), measured: step };
    #[expect(clippy::cast_sign_loss, reason = "a rate is not negative")]
    let (mut search, mut best) = (Bisection { within: 0, beyond: (top * HEADROOM) as u32 }, None);
    for _ in 0..steps {
        let Some(rate) = search.candidate() else { break };
        observer(ChatEvent::Began(format!("trying {rate} messages a second")));
        let report = traffic.measure(Pace::Open(rate), config.connections, plan).await;
        observer(ChatEvent::Measured(&report));
        search.record(rate, report.within_limits);
        if report.within_limits {
            best = Some(report);
        }
    }
    Ok(best)
}

/// The highest rate known to be within the limits, and the lowest assumed to exceed them.
struct Bisection {
    within: u32,
    beyond: u32,
}

impl Bisection {
    fn candidate(&self) -> Option<u32> {
        Some(self.within.midpoint(self.beyond)).filter(|rate| *rate > self.within)
    }

    fn record(&mut self, rate: u32, is_within: bool) {
        if is_within {
            self.within = rate;
        } else {
            self.beyond = rate;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_ends_at_the_highest_rate_within_the_limits() {
        for capacity in [0, 1, 700, 999] {
            let mut search = Bisection { within: 0, beyond: 1_000 };
            for _ in 0..10 {
                let Some(rate) = search.candidate() else { break };
                search.record(rate, rate <= capacity);
            }
            assert_eq!((search.within, search.candidate()), (capacity, None));
        }
    }
}
