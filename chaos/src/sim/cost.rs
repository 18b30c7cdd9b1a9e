//! Instructions or cache misses that a message costs the nodes of a cluster, counted by Valgrind.
//!
//! Owns: the load, what of it is counted, and where the instructions go.
//! Must not know: what nodes do with a message.
//! Invariants: what clients do is not counted, nor what comes before each of them has sent something.

use super::faults::ready;
use super::launch::{LOG, Place, last_panic};
use super::play::settle_metrics;
use super::world::{TURN, World};
use crate::workload::Seed;
use clap::Args;
use messenger_tests::cluster::{Endpoints, Size};
use messenger_tests::device::{Device, base64};
use messenger_tests::socket::{Next, Socket};
use serde_json::json;
use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

/// What is counted, and within what, as Valgrind names functions.
const COUNTED: &str = "*sim::world::World::nodes_turn*";
const WHILE: &str = "*sim::cost::send_counted*";
const PROFILE: &str = "callgrind.out";
/// First- and second-level caches as many servers have them for each core. The third level is shared, and often busy with others' data.
const CACHES: [&str; 4] = ["--cache-sim=yes", "--I1=32768,8,64", "--D1=32768,8,64", "--LL=524288,8,64"];
/// Where a process begins.
const ENTRY: &str = "__libc_start_main";
/// Lines of a list.
const SHOWN: usize = 40;
/// Nobody waits longer for an answer, by the simulated clock.
const WITHIN: Duration = Duration::from_secs(30);
/// Frames that a client acknowledges together.
const ACK_EVERY: u64 = 64;
/// Messages of each client that are not counted.
const WARM_UP: u64 = 3;
const NODES: u16 = 3;

/// Closed-loop clients, each sending to a separate thread.
#[derive(Debug, Clone, Args)]
pub struct Load {
    /// Number of clients
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=4_096))]
    clients: u32,
    /// Number of measured messages per client
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    messages: u64,
    /// Send over a socket with this many messages in flight per client [default: send over HTTP]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=256))]
    in_flight: Option<u64>,
    /// Message size in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 256)]
    payload: usize,
    /// Number of shards
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..=64))]
    shards: u32,
    /// Count misses in a 512 KiB L2 cache instead of instructions
    #[arg(long)]
    misses: bool,
}

/// What is counted, and as which of Valgrind's events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Unit {
    name: &'static str,
    events: &'static [&'static str],
}

const INSTRUCTIONS: Unit = Unit { name: "instructions", events: &["Ir"] };
const MISSES: Unit = Unit { name: "cache misses", events: &["ILmr", "DLmr", "DLmw"] };

impl Load {
    fn arguments(&self) -> Vec<String> {
        // Only Valgrind needs to know of misses.
        let Self { clients, messages, in_flight, payload, shards, misses: _ } = self;
        let mut all = vec![
            format!("--clients={clients}"),
            format!("--messages={messages}"),
            format!("--payload={payload}"),
            format!("--shards={shards}"),
        ];
        all.extend(in_flight.map(|count| format!("--in-flight={count}")));
        all
    }
}

/// Instructions or misses of a function.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Count {
    own: u64,
    /// With those of all that it calls; more often than once where it calls itself.
    all: u64,
}

/// Instructions or misses of the nodes, by function.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cost {
    unit: Unit,
    messages: u64,
    functions: BTreeMap<String, Count>,
}

/// The module or crate that a function is in.
fn part_of(function: &str) -> String {
    let name = function.trim_start_matches(|c: char| !c.is_alphanumeric() && c != '_');
    let name = name.strip_prefix("dyn ").unwrap_or(name);
    let end = name.find(|c: char| !c.is_alphanumeric() && c != '_' && c != ':').unwrap_or(name.len());
    let mut path = name[..end].split("::").filter(|part| !part.is_empty());
    match (path.next(), path.next(), path.next()) {
        (Some(own), Some(module), Some(_)) if own.starts_with("messenger_") => format!("{own}::{module}"),
        (Some(first), Some(_), _) => first.to_owned(),
        _ => "the system's libraries".to_owned(),
    }
}

impl Cost {
    /// Reads a profile (<https://valgrind.org/docs/manual/cl-format.html>): a function's name stands where its number comes first.
    fn read(profile: &str, messages: u64, unit: Unit) -> Self {
        let (mut names, mut counts) = (BTreeMap::new(), BTreeMap::<&str, Count>::new());
        let (mut function, mut calls, mut columns) = ("", false, Vec::new());
        for line in profile.lines() {
            if let Some(events) = line.strip_prefix("events: ") {
                columns = events.split(' ').map(|event| unit.events.contains(&event)).collect();
            } else if let Some(named) = line.strip_prefix("fn=").or_else(|| line.strip_prefix("cfn=")) {
                let (number, name) = named.split_once(' ').unwrap_or((named, ""));
                if !name.is_empty() {
                    names.insert(number, name);
                }
                if line.starts_with("fn=") {
                    function = number;
                }
            } else if line.starts_with("calls=") {
                calls = true;
            } else if line.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '+' | '-' | '*')) {
                // After the position; zeros at the end are left out.
                let costs = line.split(' ').skip(1).zip(&columns).filter(|(_, is_counted)| **is_counted);
                let cost: u64 = costs.filter_map(|(cost, _)| cost.parse::<u64>().ok()).sum();
                let count = counts.entry(function).or_default();
                count.all += cost;
                count.own += if std::mem::take(&mut calls) { 0 } else { cost };
            }
        }
        let mut functions = BTreeMap::<_, Count>::new();
        for (number, count) in counts {
            let name = names.get(number).copied().unwrap_or_default();
            // Whoever calls what is counted is given all of it once more.
            if !name.starts_with(ENTRY) {
                let sum = functions.entry(name.to_owned()).or_default();
                (sum.own, sum.all) = (sum.own + count.own, sum.all + count.all);
            }
        }
        Self { unit, messages, functions }
    }

    /// A line each for those that take the most.
    fn list<'a>(
        &self,
        f: &mut fmt::Formatter<'_>,
        counts: impl Iterator<Item = (&'a str, u64)>,
        title: &str,
    ) -> fmt::Result {
        let mut counts: Vec<_> = counts.collect();
        counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        writeln!(f, "\n{title}")?;
        for (name, count) in counts.into_iter().take(SHOWN) {
            writeln!(f, "{:>9}  {name}", count / self.messages.max(1))?;
        }
        Ok(())
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let total: u64 = self.functions.values().map(|count| count.own).sum();
        writeln!(f, "{} {} per message, over all nodes", total / self.messages.max(1), self.unit.name)?;
        let mut parts: BTreeMap<String, u64> = BTreeMap::new();
        for (function, count) in &self.functions {
            *parts.entry(part_of(function)).or_default() += count.own;
        }
        self.list(f, parts.iter().map(|(part, count)| (part.as_str(), *count)), "by module and crate:")?;
        let functions = || self.functions.iter().map(|(name, count)| (name.as_str(), count));
        self.list(f, functions().map(|(name, count)| (name, count.own)), "by function:")?;
        let own = functions().filter(|(name, _)| name.contains("messenger_"));
        self.list(f, own.map(|(name, count)| (name, count.all)), "by function, including callees:")
    }
}

/// Counts, in a process of its own that Valgrind runs. The profile is kept in `report`.
///
/// # Errors
/// When there is no Valgrind or no C compiler; what went wrong in that process.
pub fn count(load: &Load, report: &Path) -> Result<Cost, Box<dyn Error>> {
    let (place, seed) = (Place::new()?, Seed(1));
    let directory = place.room(seed)?;
    let profile = directory.join(PROFILE);
    let unit = if load.misses { MISSES } else { INSTRUCTIONS };
    let mut command = Command::new("valgrind");
    command
        .args(["--tool=callgrind", "--collect-atstart=no", "--dump-line=no"])
        .args(CACHES.iter().filter(|_| load.misses))
        .args([format!("--toggle-collect={COUNTED}"), format!("--zero-before={WHILE}")])
        .arg(format!("--callgrind-out-file={}", profile.display()))
        .arg(std::env::current_exe()?)
        .arg("count")
        .arg(&directory)
        .args(load.arguments());
    let status = place.run(command, &directory, seed).map_err(|error| format!("valgrind: {error}"))?;
    if !status.success() {
        return Err(format!("{status}: {}", last_panic(&directory.join(LOG))).into());
    }
    let kept = report.join(PROFILE);
    std::fs::copy(&profile, &kept)?;
    let profile = std::fs::read(&kept)?;
    Ok(Cost::read(&String::from_utf8_lossy(&profile), u64::from(load.clients) * load.messages, unit))
}

/// A client, and how many messages it has sent.
struct Client {
    device: Device,
    thread: String,
    socket: Option<Socket>,
    heard: u64,
    sent: u64,
}

impl Client {
    async fn new(cluster: Arc<Endpoints>, number: u32, over_socket: bool) -> Self {
        let node = u16::try_from(number % u32::from(NODES)).map_or(1, |node| node + 1);
        let device = cluster.device(node, &format!("sender-{number}"), "phone");
        let thread = device.one_to_one(&format!("reader-{number}")).await;
        let socket = if over_socket { Some(device.connect().await) } else { None };
        Self { device, thread, socket, heard: 0, sent: 0 }
    }

    async fn send(mut self, load: Arc<Load>, messages: u64) -> Self {
        let text = "x".repeat(load.payload);
        let (first, last) = (self.sent + 1, self.sent + messages);
        let Some(socket) = &mut self.socket else {
            for number in first..=last {
                let key = format!("{}-{number}", self.thread);
                let answer = self.device.try_send(&self.thread, &key, number, &text).await.expect("an answer");
                assert_eq!(answer.status, 202, "{answer:?}");
            }
            return Self { sent: last, ..self };
        };
        let ciphertext = base64(&text);
        let (mut next, mut answered) = (first, 0);
        while answered < messages {
            while next <= last && next - first - answered < load.in_flight.unwrap_or(1) {
                let frame = json!({"t": "send", "request_id": next.to_string(), "thread_id": self.thread,
                    "client_seq": next, "ciphertext": ciphertext});
                assert!(socket.try_say(&frame).await, "the connection is open");
                next += 1;
            }
            let Next::Frame(frame) = socket.next_within(WITHIN).await else { panic!("there is no answer") };
            assert_ne!(frame["t"], "error", "{frame}");
            answered += u64::from(frame["t"] == "sent");
            self.heard += 1;
            if self.heard.is_multiple_of(ACK_EVERY) {
                socket.try_say(&json!({"t": "client_ack", "frame_seq": frame["frame_seq"]})).await;
            }
        }
        Self { sent: last, ..self }
    }
}

async fn all<T: 'static>(each: impl Iterator<Item = impl Future<Output = T> + 'static>) -> Vec<T> {
    let mut under_way = JoinSet::new();
    for one in each {
        under_way.spawn_local(one);
    }
    under_way.join_all().await
}

/// Sends what is counted, in this process, which [`count`] has started.
pub fn send(home: &Path, load: Load) {
    settle_metrics();
    let (mut world, cluster) = World::new(home, Size { nodes: NODES, shards: load.shards }, TURN);
    let load = Arc::new(load);
    let (clients, over_socket) = (load.clients, load.in_flight.is_some());
    let clients = world.live(async move {
        ready(&cluster).await;
        all((0..clients).map(|number| Client::new(Arc::clone(&cluster), number, over_socket))).await
    });
    let warm = Arc::clone(&load);
    let clients = world.live(all(clients.into_iter().map(move |client| client.send(Arc::clone(&warm), WARM_UP))));
    send_counted(&mut world, clients, &load);
}

/// Valgrind knows it by its name.
#[inline(never)]
fn send_counted(world: &mut World, clients: Vec<Client>, load: &Arc<Load>) {
    let load = Arc::clone(load);
    world.live(all(clients.into_iter().map(move |client| client.send(Arc::clone(&load), load.messages))));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn functions_belong_to_modules_of_ours_and_to_crates_of_others() {
        for (function, part) in [
            ("messenger_raft::machine::apply::run", "messenger_raft::machine"),
            ("<messenger_node::gateway::Call as core::future::Future>::poll", "messenger_node::gateway"),
            ("<&dyn tracing::Subscriber as X>::enter", "tracing"),
            ("rocksdb::MemTable::Get(rocksdb::LookupKey const&)", "rocksdb"),
            ("__memcpy_avx_unaligned_erms", "the system's libraries"),
        ] {
            assert_eq!(part_of(function), part, "{function}");
        }
    }

    #[test]
    fn a_profile_is_read() {
        let profile = "events: Ir\n\nfn=(1) a::b::c\n0 5\ncfn=(2) memcpy\ncalls=3 0\n0 40\n+2 1\n\nfn=(2)\n0 40\n\n\
                       fn=(3) __libc_start_main@@GLIBC_2.34\n0 46\n";
        let cost = Cost::read(profile, 2, INSTRUCTIONS);
        let counts = [("a::b::c", Count { own: 6, all: 46 }), ("memcpy", Count { own: 40, all: 40 })];
        assert_eq!(cost.functions, counts.map(|(name, count)| (name.to_owned(), count)).into());
        assert!(cost.to_string().starts_with("23 instructions per message"), "{cost}");
    }

    #[test]
    fn misses_are_those_of_the_second_level() {
        let profile = "events: Ir Dr I1mr ILmr DLmr DLmw\n\nfn=(1) a::b::c\n0 500 90 70 3 2 1\n+4 80 10 5 4\n* 7\n";
        let cost = Cost::read(profile, 2, MISSES);
        assert_eq!(cost.functions, [("a::b::c".to_owned(), Count { own: 10, all: 10 })].into());
        assert!(cost.to_string().starts_with("5 cache misses per message"), "{cost}");
    }
}
