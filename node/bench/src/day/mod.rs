//! Benchmark of a day: users who wake, catch up, list, read, send and sleep.
//!
//! Owns: the order of the phases, and scaling the measured wakes to a day.
//! Must not know: how results are printed.
//! Invariants: one kind of work runs at a time, so the nodes' processor time in a phase belongs to that kind. Users wake in
//! cohorts, so most messages reach a sleeping device, and every wake follows the sends of other users. A message that is not
//! delivered fails the run.

mod connection;
mod device;
mod meter;
mod population;
mod pulse;
mod setup;

pub use self::population::Population;

use self::device::{Device, Step, Wake};
use self::meter::{Meter, Usage};
use self::pulse::Pulse;
use super::fleet::FleetError;
use super::load::on_own_thread;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_client::Servers;
use messenger_devkey::DevKey;
use serde::Serialize;
use std::time::Duration;

/// The deadline of one request, and of one replay.
const LIMIT: Duration = Duration::from_mins(2);
/// One of this many users is awake at a time.
const COHORTS: usize = 4;
/// The SDK refreshes its lists every six hours, which is this often in a waking day.
const REFRESHES: u64 = 3;
/// How often an operation with nothing new is repeated after the first.
const REPEATS: usize = 5;
/// The nodes have finished their background work when they use less than this multiple of their idle rate before the run.
const SETTLED: f64 = 1.5;
/// The most periods that the benchmark waits for that.
const SETTLING_MAX: usize = 60;

/// What to run.
#[derive(Debug, Clone)]
pub struct DayLoad {
    /// A user's wakes rotate over these nodes.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// The nodes' processes.
    pub pids: Vec<u32>,
    /// The number of shards, which a trickle of messages keeps active; at least 1.
    pub shards: u16,
    /// The users and their threads.
    pub population: Population,
    /// Whether a wake includes the requests that the web client adds to those of the SDK.
    pub web: bool,
    /// Wakes per user and day; at least 1.
    pub wakes: u64,
    /// Unread threads that a user opens per day.
    pub reads: u64,
    /// Messages that a user sends per day.
    pub messages: u64,
    /// Measured wakes per user. With 0, only the operations with nothing new are measured.
    pub rounds: usize,
    /// Devices that have a request in flight at the same time.
    pub concurrency: usize,
    /// Whether one more wake per user is measured with a single request in flight.
    pub unbatched: bool,
    /// The time that the nodes get for deferred work after sockets close. Other phases get a fraction of it.
    pub settle: Duration,
}

/// The cost of one kind of work in a day, in processor time of all nodes.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct KindCost {
    /// `reconnect`, `list`, `other`, `read`, `send` or `unread`.
    pub kind: &'static str,
    /// Operations per user and day.
    pub per_day: f64,
    /// The cost of one operation.
    pub operation_ms: f64,
    /// The cost per user and day.
    pub day_ms: f64,
}

/// The cost of a user's day.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct DayCost {
    /// The sum of `kinds`.
    pub total_ms: f64,
    /// The work that the client causes.
    pub kinds: Vec<KindCost>,
    /// One `GET /v1/unread` per wake. It is not part of the total, because the SDK's stores never request it.
    pub unread: KindCost,
}

/// The cost of an operation when the device already has everything.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct UnchangedCost {
    /// `reconnect`, `list` or `unread`.
    pub kind: &'static str,
    /// A user's first operation of this kind since the wake that found the threads unchanged.
    pub first_ms: f64,
    /// A later one at the same node.
    pub repeated_ms: f64,
}

/// The results of a run. The idle rate is subtracted from all times.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct DayReport {
    /// Whether the web client's requests were included.
    pub web: bool,
    /// The number of users who woke.
    pub users: usize,
    /// The mean number of threads per user.
    pub mean_threads: f64,
    /// The cores that all nodes use while no device is connected. A trickle of messages keeps the shards active meanwhile.
    pub idle_cores: f64,
    /// `None` if no round was measured.
    pub day: Option<DayCost>,
    /// The day with one request at a time, as in a large cluster whose shards are too quiet to batch. `None` unless requested.
    pub unbatched_day: Option<DayCost>,
    /// The operations with nothing new.
    pub nothing_new: Vec<UnchangedCost>,
    /// The messages that devices received during the day, including their own.
    pub deliveries: u64,
    /// Connections that failed and were attempted again.
    pub failed_connections: u64,
}

/// Runs the benchmark; `progress` receives a description of each phase.
///
/// # Errors
/// [`FleetError`] if a request fails, a message is not delivered, or a process cannot be read.
pub async fn day(load: DayLoad, progress: impl Fn(String) + Send + 'static) -> Result<DayReport, FleetError> {
    on_own_thread(move || async move { run(&load, &progress).await }).await?
}

/// What the measured wakes used, by kind of work.
#[derive(Default)]
struct DayUsage {
    reconnect: Usage,
    list: Usage,
    other: Usage,
    unread: Usage,
    read: Usage,
    send: Usage,
}

async fn run(load: &DayLoad, progress: &impl Fn(String)) -> Result<DayReport, FleetError> {
    let meter = Meter::start(&load.pids)?;
    let pulse = Pulse::create(load).await?;
    if meter.is_unused() {
        return Err(FleetError::Invalid("the processes in --pids did no work; pass the ids of the nodes".into()));
    }
    tokio::select! {
        error = pulse.run() => Err(error),
        report = measure(load, meter, progress) => report,
    }
}

async fn measure<'a>(load: &'a DayLoad, meter: Meter<'a>, progress: &impl Fn(String)) -> Result<DayReport, FleetError> {
    let mut bench = Bench { load, meter, concurrency: load.concurrency, unloaded: Usage::default() };
    bench.announce("measuring the empty cluster".into(), progress).await?;
    bench.unloaded = bench.meter.lap(0, load.settle / 3).await?;
    progress("creating the threads".into());
    let mut devices = setup::create(load).await?;
    progress("connecting for the first time".into());
    bench.phase(&mut devices, &[Step::Reconnect, Step::ReadAll], load.settle / 3).await?;
    // The second connection receives the receipts of the other members. The third finds nothing new, so its threads become dormant.
    bench.phase(&mut devices, &[Step::Reconnect], load.settle / 3).await?;
    bench.phase(&mut devices, &[Step::Reconnect], load.settle).await?;

    let (nothing_new, mut idle) = bench.nothing_new(&mut devices, progress).await?;
    let (mut usage, mut unbatched) = (DayUsage::default(), DayUsage::default());
    if load.rounds > 0 || load.unbatched {
        idle = bench.rounds(&mut devices, &mut usage, &mut unbatched, progress).await?;
        bench.phase(&mut devices, &[Step::Reconnect], Duration::ZERO).await?;
    }
    Ok(DayReport {
        web: load.web,
        users: devices.len(),
        mean_threads: devices.iter().map(|device| device.threads.len() as f64).sum::<f64>() / devices.len() as f64,
        idle_cores: idle.cores(),
        day: (load.rounds > 0).then(|| usage.per_day(load.wakes, idle)),
        unbatched_day: load.unbatched.then(|| unbatched.per_day(load.wakes, idle)),
        nothing_new,
        deliveries: deliveries(&devices)?,
        failed_connections: devices.iter().map(|device| device.failed_connections).sum(),
    })
}

/// The number of delivered messages, if every device has received all of its own and those of the others.
fn deliveries(devices: &[Device<'_>]) -> Result<u64, FleetError> {
    let expected: u64 = devices.iter().map(|device| device.expected_deliveries).sum();
    let received: u64 = devices.iter().map(|device| device.received.borrow().count).sum();
    if received == expected {
        return Ok(received);
    }
    Err(FleetError::Invalid(format!("the devices received {received} messages instead of {expected}")))
}

struct Bench<'a> {
    load: &'a DayLoad,
    meter: Meter<'a>,
    concurrency: usize,
    /// The idle rate before the users existed.
    unloaded: Usage,
}

impl Bench<'_> {
    /// Measures the idle nodes, and returns the lower of this rate and an earlier one. Compactions and indexing can outlast the
    /// settling time, and would raise the rate.
    async fn lower_idle(&mut self, earlier: Usage) -> Result<Usage, FleetError> {
        let idle = self.meter.lap(0, self.load.settle).await?;
        Ok(if earlier.cores() < idle.cores() { earlier } else { idle })
    }

    /// Waits for the background work of earlier phases, announces the next phase, and returns the idle rate.
    async fn settle(&mut self, next: &str, progress: &impl Fn(String)) -> Result<Usage, FleetError> {
        for _ in 0..SETTLING_MAX {
            if self.meter.lap(0, self.load.settle / 3).await?.cores() < SETTLED * self.unloaded.cores() {
                break;
            }
        }
        self.announce(next.into(), progress).await?;
        self.meter.lap(0, self.load.settle).await
    }

    /// Announces a phase. `progress` can block the pulse, so the shards get time to become active again.
    async fn announce(&mut self, phase: String, progress: &impl Fn(String)) -> Result<(), FleetError> {
        progress(phase);
        self.meter.lap(0, self.load.settle / 3).await.map(drop)
    }

    /// Measures the operations of devices that have missed nothing, while no user sends. Returns their costs and the idle rate.
    async fn nothing_new(
        &mut self,
        devices: &mut [Device<'_>],
        progress: &impl Fn(String),
    ) -> Result<(Vec<UnchangedCost>, Usage), FleetError> {
        let idle = self.settle("measuring operations with nothing new", progress).await?;
        let mut usages = Vec::new();
        for (kind, step, deferred) in [
            ("list", Step::FirstPage, Duration::ZERO),
            ("unread", Step::Unread, Duration::ZERO),
            ("reconnect", Step::Reconnect, self.load.settle),
        ] {
            let first = self.phase(devices, &[step], deferred).await?;
            usages.push((kind, first, self.phase(devices, &[step; REPEATS], deferred).await?));
        }
        let idle = self.lower_idle(idle).await?;
        let cost = |(kind, first, repeated): (&'static str, Usage, Usage)| UnchangedCost {
            kind,
            first_ms: first.operation_ms(idle),
            repeated_ms: repeated.operation_ms(idle),
        };
        Ok((usages.into_iter().map(cost).collect(), idle))
    }

    /// Measures the wakes of a day, and returns the idle rate.
    async fn rounds(
        &mut self,
        devices: &mut [Device<'_>],
        usage: &mut DayUsage,
        unbatched: &mut DayUsage,
        progress: &impl Fn(String),
    ) -> Result<Usage, FleetError> {
        let load = self.load;
        // The first round fills the devices' lists and leaves them with missed messages.
        progress("warming up".into());
        self.round(devices, 0, Duration::ZERO, &mut DayUsage::default()).await?;
        self.meter.lap(0, load.settle).await?;
        let idle = self.settle("measuring the idle rate", progress).await?;
        for round in 1..=load.rounds {
            self.announce(format!("round {round} of {}", load.rounds), progress).await?;
            self.round(devices, round, load.settle, usage).await?;
        }
        if load.unbatched {
            self.announce("a round with one request at a time".into(), progress).await?;
            self.concurrency = 1;
            self.round(devices, load.rounds + 1, load.settle, unbatched).await?;
            self.concurrency = load.concurrency;
        }
        self.lower_idle(idle).await
    }

    /// Runs each step on all devices, and allows `deferred` for the work that the nodes postpone.
    async fn phase(
        &mut self,
        devices: &mut [Device<'_>],
        steps: &[Step],
        deferred: Duration,
    ) -> Result<Usage, FleetError> {
        let mut operations = 0;
        for &step in steps {
            let runs = stream::iter(devices.iter_mut().map(|device| device.run(step)));
            let counts: Vec<u64> = runs.buffer_unordered(self.concurrency).try_collect().await?;
            operations += counts.iter().sum::<u64>();
        }
        self.meter.lap(operations, deferred).await
    }

    /// Wakes every user once, one cohort after another.
    async fn round(
        &mut self,
        devices: &mut [Device<'_>],
        round: usize,
        settle: Duration,
        usage: &mut DayUsage,
    ) -> Result<(), FleetError> {
        let users = devices.len();
        for (number, device) in devices.iter_mut().enumerate() {
            let mut wake = self.load.wake((round * users + number) as u64);
            wake.refreshes |= round == 0;
            device.prepare(wake, number + round)?;
        }
        // By default, the waits cover the storing of positions (4 s), receipts (1 s) and presence after a close (10 s).
        for cohort in devices.chunks_mut(users.div_ceil(COHORTS)) {
            usage.reconnect += self.phase(cohort, &[Step::Connect], settle / 3).await?;
            usage.list += self.phase(cohort, &[Step::List], Duration::ZERO).await?;
            usage.other += self.phase(cohort, &[Step::Other], Duration::ZERO).await?;
            usage.unread += self.phase(cohort, &[Step::Unread], Duration::ZERO).await?;
            usage.read += self.phase(cohort, &[Step::Read], settle / 10).await?;
            usage.send += self.phase(cohort, &[Step::Send], settle / 3).await?;
            usage.reconnect += self.phase(cohort, &[Step::Close], settle).await?;
        }
        Ok(())
    }
}

impl DayLoad {
    /// The wake with this number among those of all users.
    fn wake(&self, number: u64) -> Wake {
        let share = |per_day: u64| per_day * (number + 1) / self.wakes - per_day * number / self.wakes;
        Wake { refreshes: share(REFRESHES) > 0, reads: share(self.reads), messages: share(self.messages) }
    }
}

impl DayUsage {
    fn per_day(&self, wakes: u64, idle: Usage) -> DayCost {
        let user_days = self.reconnect.operations as f64 / wakes as f64;
        let cost = |(kind, usage): (&'static str, Usage)| KindCost {
            kind,
            per_day: usage.operations as f64 / user_days,
            operation_ms: usage.operation_ms(idle),
            day_ms: usage.net_ms(idle) / user_days,
        };
        let Self { reconnect, list, other, unread, read, send } = *self;
        let kinds = [("reconnect", reconnect), ("list", list), ("other", other), ("read", read), ("send", send)];
        let kinds = Vec::from(kinds.map(cost));
        DayCost { total_ms: kinds.iter().map(|kind| kind.day_ms).sum(), kinds, unread: cost(("unread", unread)) }
    }
}
