//! Benchmark of idle sockets: their memory cost.
//!
//! Owns: opening them, answering pings, and reading the memory of the processes they are connected to.
//! Must not know: which process serves which socket.
//! Invariants: what the cluster makes for a user that it did not know, and what a node keeps of a token, is there before memory is
//! read first, unless `new_users` is set.

use super::fleet::{FleetError, device, run_name, user};
use super::inbox::{post, unexpected};
use super::load::{Progress, on_own_thread};
use super::processes::processor_time;
use super::send_socket::{Counted, kind};
use futures_util::{StreamExt, TryStreamExt, stream};
use http::{HeaderValue, Method};
use messenger_client::{
    Answer, Call, ClientError, Connection, Rest, RestConfig, Servers, Socket, SocketConfig, TokenSource,
};
use messenger_devkey::{DevKey, Grant};
use messenger_proto::ids::UserId;
use serde::Serialize;
use serde_json::json;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// Of a handshake.
const LIMIT: Duration = Duration::from_secs(30);
/// Handshakes at once.
const WIDTH: usize = 32;
/// The servers' allocators come to rest.
const SETTLE: Duration = Duration::from_secs(3);
/// Longer than a node keeps the subscriptions of a closed socket.
const UNSUBSCRIBED_AFTER: Duration = Duration::from_secs(32);
/// The most threads that are requested to become dormant at a time. A node drops the requests that do not fit its queue.
const DORMANT_AT_ONCE: usize = 20_000;
/// Longer than a node needs for those.
const DORMANT_AFTER: Duration = Duration::from_secs(8);

/// What to hold.
#[derive(Debug, Clone)]
pub struct IdleSockets {
    /// Spread over these.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// How many.
    pub count: usize,
    /// How long, once all are open.
    pub hold: Duration,
    /// Processes whose memory is read before and after.
    pub pids: Vec<u32>,
    /// Whether each user's first request is its socket, so that the memory includes what a node keeps for a new user.
    pub new_users: bool,
    /// The number of groups of each user.
    pub threads: usize,
    /// How many of the sockets share each group; at least 1.
    pub sharing: usize,
    /// Whether the sockets connect with `activity=watched`, and so skip their dormant threads.
    pub watched: bool,
}

/// What they cost.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct IdleReport {
    /// Open at the end.
    pub open: usize,
    /// That could not be opened, or closed meanwhile.
    pub lost: usize,
    /// The time to open them all.
    pub opened_in_s: f64,
    /// Resident memory of the processes named, before; all together.
    pub resident_before_kib: Option<u64>,
    /// The same with all sockets open.
    pub resident_after_kib: Option<u64>,
    /// The difference by the socket, in bytes.
    pub bytes_per_socket: Option<f64>,
    /// The same for those of the second half alone: the first ones also make the servers use memory that they had reserved.
    pub bytes_per_further_socket: Option<f64>,
    /// The cores that the processes used in the second half of the time for which all sockets were held.
    pub cores: Option<f64>,
}

/// Resident memory of some processes; `None` if there are none or one cannot be read.
pub(super) fn resident_kib(pids: &[u32]) -> Option<u64> {
    let one = |pid: &u32| {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
        resident_of(&status)
    };
    if pids.is_empty() { None } else { pids.iter().map(one).sum() }
}

fn resident_of(status: &str) -> Option<u64> {
    let line = status.lines().find(|line| line.starts_with("VmRSS:"))?;
    line.split_whitespace().nth(1)?.parse().ok()
}

/// Opens and holds sockets; `progress` is told how many are open.
///
/// # Errors
/// [`FleetError`] if a token or a thread cannot be created.
pub async fn idle_sockets(config: IdleSockets, progress: Progress) -> Result<IdleReport, FleetError> {
    on_own_thread(move || run(config, progress)).await?
}

async fn run(config: IdleSockets, progress: Progress) -> Result<IdleReport, FleetError> {
    let name = run_name();
    let devices = (0..config.count).map(|number| settings(&config, &name, number)).collect::<Result<Vec<_>, _>>()?;
    if !config.new_users {
        // Whose request fails is counted with the sockets that can't be opened.
        stream::iter(&devices).map(introduce).buffer_unordered(WIDTH).for_each(|_| async {}).await;
    }
    if config.threads > 0 {
        prepare_threads(&config, &name, &devices).await?;
        // Otherwise, the first reading would include some of the memory that is to be measured.
        sleep(UNSUBSCRIBED_AFTER).await;
    }
    let settle = SETTLE.min(config.hold);
    sleep(settle).await;
    let mut sockets = Sockets { open: Rc::default(), holding: JoinSet::new(), lost: 0, opening_took: Duration::ZERO };
    let (first, further) = devices.split_at(config.count / 2);
    let before = resident_kib(&config.pids);
    sockets.open_all(first, config.watched, &progress).await;
    sleep(settle).await;
    let (at_half, half) = (resident_kib(&config.pids), sockets.open.get());
    sockets.open_all(further, config.watched, &progress).await;
    sleep(settle).await;
    let after = resident_kib(&config.pids);
    sleep((config.hold / 2).saturating_sub(settle)).await;
    let (used, since) = (processor_time(&config.pids), Instant::now());
    sleep(config.hold / 2).await;
    let used = processor_time(&config.pids).zip(used).map(|(total, before)| total.saturating_sub(before));
    let cores = used.map(|used| used.div_duration_f64(since.elapsed().max(Duration::from_millis(1))));
    let Sockets { open, mut holding, lost, opening_took } = sockets;
    let held = open.get();
    holding.shutdown().await;
    Ok(IdleReport {
        open: held,
        lost: lost + (config.count - lost).saturating_sub(held),
        opened_in_s: opening_took.as_secs_f64(),
        resident_before_kib: before,
        resident_after_kib: after,
        bytes_per_socket: each(before, after, held),
        bytes_per_further_socket: each(at_half, after, held.saturating_sub(half)),
        cores,
    })
}

/// By how many bytes memory grew for each of so many sockets.
fn each(before_kib: Option<u64>, after_kib: Option<u64>, sockets: usize) -> Option<f64> {
    let grown = after_kib?.saturating_sub(before_kib?) as f64 * 1024.0;
    (sockets > 0).then(|| (grown / sockets as f64).round())
}

/// Sockets that are held open.
struct Sockets {
    open: Rc<Cell<usize>>,
    holding: JoinSet<()>,
    /// That could not be opened.
    lost: usize,
    opening_took: Duration,
}

impl Sockets {
    async fn open_all(&mut self, devices: &[SocketConfig], watched: bool, progress: &Progress) {
        let (began, before) = (Instant::now(), self.opening_took);
        let mut opening = stream::iter(devices).map(|device| connect(device, watched)).buffer_unordered(WIDTH);
        while let Some(opened) = opening.next().await {
            match opened {
                Ok(socket) => {
                    self.open.set(self.open.get() + 1);
                    self.holding.spawn_local(hold(Counted::new(socket), Rc::clone(&self.open)));
                }
                Err(_) => self.lost += 1,
            }
            self.opening_took = before + began.elapsed();
            progress(self.opening_took, self.open.get() as u64);
        }
    }
}

fn settings(config: &IdleSockets, name: &str, number: usize) -> Result<SocketConfig, FleetError> {
    let grant = Grant::full(user(name, "i", number), device(0));
    let token = config.key.mint(&grant)?.into();
    Ok(SocketConfig {
        server: config.servers.at(number).clone(),
        token,
        device: grant.device,
        last_seen: None,
        limit: LIMIT,
    })
}

/// Has a device ask its node for something, so that its user and its token are known.
async fn introduce(device: &SocketConfig) -> Option<Answer> {
    let token = HeaderValue::from_str(&format!("Bearer {}", device.token)).ok();
    let call = Call::new(Method::GET, "/v1/threads").authorized(token);
    let asking = async { Connection::open(&device.server, LIMIT).await?.exchange(&call).await };
    timeout(LIMIT, asking).await.ok()?.ok()
}

async fn connect(device: &SocketConfig, watched: bool) -> Result<Socket, ClientError> {
    if watched { Socket::connect_watching(device, None).await } else { Socket::connect(device).await }
}

/// Creates the users' groups. Each device then connects twice, so that its positions are stored and the nodes' caches are filled before
/// memory is read.
async fn prepare_threads(config: &IdleSockets, name: &str, devices: &[SocketConfig]) -> Result<(), FleetError> {
    let create = |first: usize| {
        let others = (first + 1..devices.len().min(first + config.sharing)).map(|number| user(name, "i", number));
        // A group needs a second member, who then never connects.
        let members: Vec<UserId> = if others.len() == 0 { vec![user(name, "c", first)] } else { others.collect() };
        create_threads(&devices[first], members, config.threads)
    };
    let creators = stream::iter((0..devices.len()).step_by(config.sharing));
    creators.map(create).buffer_unordered(WIDTH).try_collect::<()>().await?;
    for some in devices.chunks(DORMANT_AT_ONCE.div_ceil(config.threads)) {
        for _ in 0..2 {
            let visits = stream::iter(some).map(|device| catch_up(device, config.watched));
            visits.buffer_unordered(WIDTH).try_collect::<()>().await?;
        }
        sleep(if config.watched { DORMANT_AFTER } else { Duration::ZERO }).await;
    }
    Ok(())
}

async fn create_threads(device: &SocketConfig, members: Vec<UserId>, count: usize) -> Result<(), FleetError> {
    let servers = Servers::new(vec![device.server.clone()]).map_err(unexpected)?;
    let rest = Rest::new(RestConfig::new(servers, TokenSource::fixed(&device.token)));
    let members: Vec<&str> = members.iter().map(UserId::as_str).collect();
    for _ in 0..count {
        post(&rest, "/v1/threads", &json!({"type": "GROUP", "participants": members})).await?;
    }
    Ok(())
}

/// Connects, acknowledges the replay, and disconnects.
async fn catch_up(device: &SocketConfig, watched: bool) -> Result<(), FleetError> {
    let replay = Counted::after_replay(connect(device, watched).await?);
    let mut socket = timeout(LIMIT, replay).await.map_err(|_| ClientError::TimedOut(LIMIT))??;
    socket.ack().await.map_err(unexpected)?;
    socket.socket.close().await;
    Ok(())
}

async fn hold(mut socket: Counted, open: Rc<Cell<usize>>) {
    let silent = Duration::from_mins(5);
    while let Ok(Ok(frame)) = timeout(silent, socket.next()).await {
        if kind(&frame) == "caught_up" && socket.ack().await.is_err() {
            break;
        }
    }
    open.set(open.get().saturating_sub(1));
}

/// How many files this process may open is raised as far as it goes.
///
/// # Errors
/// [`ClientError::Full`] when `count` sockets do not fit.
pub fn raise_file_limit(count: usize) -> Result<(), ClientError> {
    let wanted = count as u64 + 256;
    match rlimit::increase_nofile_limit(wanted) {
        Ok(limit) if limit >= wanted => Ok(()),
        _ => Err(ClientError::Full),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resident_memory_is_read() {
        assert_eq!(resident_of("Name:\tx\nVmRSS:\t  1234 kB\n"), Some(1234));
        assert_eq!(resident_of("Name:\tx\n"), None);
        assert!(resident_kib(&[std::process::id()]).unwrap() > 0);
        assert_eq!(resident_kib(&[]), None);
    }
}
