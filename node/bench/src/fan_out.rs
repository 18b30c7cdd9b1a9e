//! Benchmark of fan-out: messages of one group to all its members.
//!
//! Owns: members who listen and acknowledge, senders among them, counting deliveries, and the processor time of the servers.
//! Must not know: how results are printed.
//! Invariants: all members are up to date before anything is sent; nothing outside the window is counted.

use super::fleet::{FleetError, device, run_name, user};
use super::load::{Plan, Progress, on_own_thread};
use super::payload::Payload;
use super::processes::processor_time;
use super::send_socket::{Counted, kind};
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_client::{ClientError, Draft, NewThread, Rest, RestConfig, Servers, SocketConfig, fresh_key};
use messenger_devkey::{DevKey, Grant};
use messenger_proto::ids::{ClientSeq, ThreadId, UserId};
use serde::Serialize;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

/// Of a handshake, and of one send.
const LIMIT: Duration = Duration::from_secs(30);
/// Handshakes at once.
const WIDTH: usize = 64;
/// After a refused send.
const PAUSE: Duration = Duration::from_millis(20);

/// What to run.
#[derive(Debug, Clone)]
pub struct FanOut {
    /// Members are spread over these.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// Members of the group, each with one device online.
    pub members: usize,
    /// How many of them send, each one message after the other.
    pub senders: usize,
    /// Bytes of a message.
    pub payload: usize,
    /// Processes whose processor time is read.
    pub pids: Vec<u32>,
}

/// What it gave.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct FanOutReport {
    /// Members of the group.
    pub members: usize,
    /// The measured time.
    pub seconds: f64,
    /// Messages accepted within it.
    pub sent: u64,
    /// Messages that came to a device within it, all devices together.
    pub deliveries: u64,
    /// Messages by the second.
    pub sent_per_s: f64,
    /// Deliveries by the second.
    pub deliveries_per_s: f64,
    /// Sends that were refused or failed.
    pub failed: u64,
    /// Processor time of the processes named.
    pub cpu_seconds: Option<f64>,
    /// Deliveries by the second of processor time.
    pub deliveries_per_cpu_second: Option<f64>,
}

#[derive(Default)]
struct Counts {
    sent: Cell<u64>,
    failed: Cell<u64>,
    delivered: Cell<u64>,
    lost: Cell<usize>,
}

fn count(cell: &Cell<u64>) {
    cell.set(cell.get() + 1);
}

/// Measures it; `progress` is told how many messages have come to a device.
///
/// # Errors
/// [`FleetError`] when the cluster does not do what it is asked, or a member's socket closes.
pub async fn fan_out(config: FanOut, plan: Plan, progress: Progress) -> Result<FanOutReport, FleetError> {
    on_own_thread(move || run(config, plan, progress)).await?
}

/// A socket that is up to date.
async fn online(config: &FanOut, user: UserId, number: usize) -> Result<Counted, FleetError> {
    let (server, token) = (config.servers.at(number).clone(), config.key.mint(&Grant::full(user, device(0)))?.into());
    let settings = SocketConfig { server, token, device: device(0), last_seen: None, limit: LIMIT };
    Ok(Counted::caught_up(&settings).await?)
}

async fn listen(mut socket: Counted, counts: Rc<Counts>) {
    while let Ok(text) = socket.next().await {
        if kind(&text) == "msg" {
            count(&counts.delivered);
        }
    }
    counts.lost.set(counts.lost.get() + 1);
}

async fn send(rest: Rest, thread: ThreadId, payload: usize, counts: Rc<Counts>) {
    let mut payload = Payload::new(payload);
    for number in 0.. {
        let draft = Draft::new(ClientSeq(number), payload.fill().to_vec());
        if rest.send(thread, &draft).await.is_ok() {
            count(&counts.sent);
        } else {
            count(&counts.failed);
            sleep(PAUSE).await;
        }
    }
}

async fn run(config: FanOut, plan: Plan, progress: Progress) -> Result<FanOutReport, FleetError> {
    let run = run_name();
    let users: Vec<UserId> = (0..config.members).map(|number| user(&run, "m", number)).collect();
    let rest = |number: usize, user: &UserId| {
        let token = config.key.clone().source(Grant::full(user.clone(), device(1)));
        let servers = Servers::new(vec![config.servers.at(number).clone()]).unwrap_or_else(|_| config.servers.clone());
        Rest::new(RestConfig { deadline: LIMIT, ..RestConfig::new(servers, token) })
    };
    let Some((first, others)) = users.split_first() else {
        return Err(ClientError::Protocol("the group has no members".into()).into());
    };
    let thread =
        rest(0, first).create_thread(&NewThread::group(Some("fan-out".into()), others), &fresh_key()).await?.id;
    let connections = users.iter().enumerate().map(|(number, user)| online(&config, user.clone(), number));
    let sockets: Vec<Counted> = stream::iter(connections).buffer_unordered(WIDTH).try_collect().await?;
    let (counts, mut tasks) = (Rc::new(Counts::default()), JoinSet::new());
    for socket in sockets {
        tasks.spawn_local(listen(socket, Rc::clone(&counts)));
    }
    for (number, user) in users.iter().enumerate().take(config.senders) {
        tasks.spawn_local(send(rest(number, user), thread, config.payload, Rc::clone(&counts)));
    }
    let began = Instant::now();
    sleep_until(began + plan.warmup).await;
    let (opened, cpu_before) = (Instant::now(), processor_time(&config.pids));
    let before = (counts.sent.get(), counts.failed.get(), counts.delivered.get());
    while opened.elapsed() < plan.measured {
        sleep(Duration::from_millis(100).min(plan.measured)).await;
        progress(began.elapsed(), counts.delivered.get() - before.2);
    }
    let used =
        cpu_before.zip(processor_time(&config.pids)).map(|(before, after)| after.saturating_sub(before).as_secs_f64());
    let (seconds, deliveries) = (opened.elapsed().as_secs_f64(), counts.delivered.get() - before.2);
    let lost = counts.lost.get();
    tasks.shutdown().await;
    if lost > 0 {
        return Err(ClientError::Closed(format!("{lost} of {} sockets", config.members)).into());
    }
    let sent = counts.sent.get() - before.0;
    Ok(FanOutReport {
        members: config.members,
        seconds,
        sent,
        deliveries,
        sent_per_s: sent as f64 / seconds,
        deliveries_per_s: deliveries as f64 / seconds,
        failed: counts.failed.get() - before.1,
        cpu_seconds: used,
        deliveries_per_cpu_second: used.filter(|used| *used > 0.0).map(|used| deliveries as f64 / used),
    })
}
