//! Benchmark of overload and recovery.
//!
//! Owns: finding out how much it can do for the same threads, a load that does not wait for answers to go on, and somebody
//! who sends all the time.
//! Must not know: how results are printed.
//! Invariants: a sender has one message under way; what it could not send for that is counted as held back, and not as asked
//! for; who sends all the time is one of many devices, and is refused like them.

use super::fleet::{Fleet, FleetConfig, FleetError, Member};
use super::load::{Plan, Progress, Sender, closed_loop, on_own_thread};
use super::report::{Latencies, Recorder};
use super::send_rest::RestSender;
use messenger_client::Servers;
use messenger_devkey::DevKey;
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::{JoinSet, spawn_local};
use tokio::time::{Instant, sleep, sleep_until};

/// Clients that wait for their answers, and so saturate a cluster without asking for more.
const SATURATING: usize = 128;
/// From where on messages are numbered once that is known.
const LATER: u64 = 1 << 40;
/// After that, until the cluster counts as calm.
const PAUSE: Duration = Duration::from_secs(2);
/// Between two messages of the one who sends all the time.
const PROBE_EVERY: Duration = Duration::from_millis(20);
/// The cluster is well again once so long nothing was refused or late.
const WELL: Duration = Duration::from_secs(1);
/// Late is what takes so many times as long as all but one in a hundred did before.
const LATE: f64 = 2.0;

/// What to run.
#[derive(Debug, Clone)]
pub struct Overload {
    /// The nodes; senders are spread over them.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// How many times as much is asked for as the cluster can do.
    pub times: u32,
    /// Senders, each with a connection and a thread of its own.
    pub clients: usize,
    /// Bytes of a message.
    pub payload: usize,
    /// How long it is looked at before; and how long it may take to be well again.
    pub calm: Duration,
    /// How long it is found out how much the cluster can do, and how long more is asked for.
    pub measured: Duration,
}

/// What it gave.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OverloadReport {
    /// Messages a second that the cluster accepted of clients that wait for their answers.
    pub saturated_per_s: f64,
    /// Messages a second that were sent to it then, refused ones and their repetitions included.
    pub asked_per_s: f64,
    /// Messages a second that could not be sent, since their senders still waited for an answer.
    pub held_back_per_s: f64,
    /// Messages a second that it accepted of those.
    pub accepted_per_s: f64,
    /// How long that took, each from its own attempt.
    #[serde(flatten)]
    pub latencies: Latencies,
    /// All other attempts, by why.
    pub refused: BTreeMap<String, u64>,
    /// How long it took to say so.
    pub refusals: Latencies,
    /// What all but one in a hundred messages took at most before, in milliseconds.
    pub calm_p99_ms: f64,
    /// From the moment when no more was asked for until the cluster was well again; `None` if it was not.
    pub recovered_after_s: Option<f64>,
}

/// Measures it; `progress` is told how many were accepted.
///
/// # Errors
/// [`FleetError`] when the senders can't be set up.
pub async fn overload(config: Overload, progress: Progress) -> Result<OverloadReport, FleetError> {
    on_own_thread(move || run(config, progress)).await?
}

async fn run(config: Overload, progress: Progress) -> Result<OverloadReport, FleetError> {
    let clients = config.clients + 1;
    let fleet = FleetConfig { servers: config.servers, key: config.key, clients, threads: clients };
    let Fleet { run, servers, members } = Fleet::set_up(&fleet).await?;
    let sender = |(at, member): (usize, &Member)| {
        RestSender::new(&run, at, member, servers.clone(), config.payload).numbered_from(LATER)
    };
    let mut senders = members.iter().enumerate().map(sender);

    // To the same threads: a message to one that was quiet costs more than another to one that is busy.
    let in_turn = |at: usize| {
        let own: Vec<&Member> = members.iter().skip(at).step_by(SATURATING).collect();
        RestSender::in_turn(&run, at, servers[at % servers.len()].clone(), &own, servers.clone(), config.payload)
    };
    let saturating = (0..SATURATING.min(clients)).map(in_turn).collect();
    let plan = Plan { warmup: config.measured / 5, measured: config.measured };
    let saturated = closed_loop(saturating, plan, progress).await;
    let saturated_per_s = saturated.recorder.acked() as f64 / config.measured.as_secs_f64();

    sleep(PAUSE).await;
    let probes = Rc::new(RefCell::new(Vec::new()));
    let probing = senders.next().map(|sender| spawn_local(probe(sender, Rc::clone(&probes))));
    sleep(config.calm).await;
    let mut calm = Recorder::default();
    probes.borrow().iter().filter(|probe: &&Probe| probe.accepted).for_each(|probe| calm.success(probe.took()));
    let calm_p99_ms = calm.latencies().p99_ms;

    let rate = (saturated_per_s * f64::from(config.times)).max(1.0);
    let ends = Instant::now() + config.measured;
    let tally = flood(senders.collect(), rate, ends).await;
    sleep_until(ends + config.calm.max(WELL)).await;
    probing.inspect(tokio::task::JoinHandle::abort);
    let late = Duration::from_secs_f64(calm_p99_ms * LATE / 1_000.0);
    let recovered = well_since(&probes.borrow(), ends, late);

    let per_s = |count: u64| count as f64 / config.measured.as_secs_f64();
    Ok(OverloadReport {
        saturated_per_s,
        asked_per_s: per_s(tally.asked),
        held_back_per_s: per_s(tally.held_back),
        accepted_per_s: per_s(tally.accepted_in_time),
        latencies: tally.accepted.latencies(),
        refused: tally.accepted.errors().clone(),
        refusals: tally.refused.latencies(),
        calm_p99_ms,
        recovered_after_s: recovered.map(|after| after.as_secs_f64()),
    })
}

#[derive(Default)]
struct Tally {
    asked: u64,
    held_back: u64,
    /// While more was asked for.
    accepted_in_time: u64,
    accepted: Recorder,
    refused: Recorder,
}

/// Sends so many messages a second, whatever becomes of them.
async fn flood(senders: Vec<RestSender>, rate: f64, ends: Instant) -> Tally {
    let tally = Rc::new(RefCell::new(Tally::default()));
    let (began, count) = (Instant::now(), senders.len().max(1));
    let every = Duration::from_secs_f64(count as f64 / rate);
    let mut tasks = JoinSet::new();
    for (number, sender) in senders.into_iter().enumerate() {
        let first = began + every.mul_f64(number as f64 / count as f64);
        tasks.spawn_local(send_regardless(sender, first, every, ends, Rc::clone(&tally)));
    }
    // Those that still wait for an answer then are waited for: it has a deadline.
    while tasks.join_next().await.is_some() {}
    tally.take()
}

async fn send_regardless(
    mut sender: RestSender,
    first: Instant,
    every: Duration,
    ends: Instant,
    tally: Rc<RefCell<Tally>>,
) {
    let mut due = first;
    while due < ends {
        sleep_until(due).await;
        let began = Instant::now();
        let outcome = sender.send_one().await;
        let mut tally = tally.borrow_mut();
        tally.asked += 1;
        match outcome {
            Ok(_) => {
                tally.accepted.success(began.elapsed());
                tally.accepted_in_time += u64::from(Instant::now() < ends);
            }
            Err(failure) => {
                tally.accepted.error(&failure.code);
                tally.refused.success(began.elapsed());
            }
        }
        due += every;
        while due < Instant::now().min(ends) {
            tally.held_back += 1;
            due += every;
        }
    }
}

/// One message of the one who sends all the time.
#[derive(Debug, Clone, Copy)]
struct Probe {
    began: Instant,
    ended: Instant,
    accepted: bool,
}

impl Probe {
    fn took(&self) -> Duration {
        self.ended - self.began
    }
}

async fn probe(mut sender: RestSender, probes: Rc<RefCell<Vec<Probe>>>) {
    loop {
        let began = Instant::now();
        let accepted = sender.send_one().await.is_ok();
        probes.borrow_mut().push(Probe { began, ended: Instant::now(), accepted });
        sleep(PROBE_EVERY).await;
    }
}

/// How long after `ends` the first stretch of [`WELL`] began in which everything was accepted, and in time.
fn well_since(probes: &[Probe], ends: Instant, late: Duration) -> Option<Duration> {
    let mut since = ends;
    for probe in probes.iter().filter(|probe| probe.ended >= ends) {
        if !probe.accepted || probe.took() > late {
            since = probe.ended;
        } else if probe.ended >= since + WELL {
            return Some(since - ends);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn well_is_who_was_well_for_a_while() {
        let ends = Instant::now() + WELL;
        let at = |ms: i64| ends - WELL + Duration::from_millis((1_000 + ms).unsigned_abs());
        let probe = |began: i64, took: i64, accepted| Probe { began: at(began), ended: at(began + took), accepted };
        let calm = |from: i64, to: i64| (from..to).step_by(20).map(move |began| probe(began, 5, true));
        let since = |probes: &mut dyn Iterator<Item = Probe>| {
            well_since(&probes.collect::<Vec<_>>(), ends, Duration::from_millis(50)).map(|after| after.as_millis())
        };
        assert_eq!(since(&mut calm(-500, 1_100)), Some(0));
        assert_eq!(
            since(&mut [probe(-900, 1_600, true)].into_iter().chain(calm(700, 2_000))),
            Some(700),
            "it had begun before"
        );
        assert_eq!(since(&mut calm(0, 800).chain([probe(800, 900, false)]).chain(calm(1_700, 3_000))), Some(1_700));
        assert_eq!(since(&mut calm(0, 900)), None, "it was not looked at for long enough");
    }
}
