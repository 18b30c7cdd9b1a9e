//! `messenger-chaos counts`: the allocations, rows and calls that a message or a wake costs a simulated cluster.
//!
//! Owns: what is counted, and the report.
//! Must not know: what nodes do with a request.
//! Invariants: the clients' work is not counted, and no count depends on the speed of the machine.

use super::chat_load::{Load, NODES, Pairs, start_cluster};
use super::launch::Place;
use super::play::settle_metrics;
use super::recorder::{ByKind, NodeRecorder, Series};
use super::scale::{allow_files, start_large};
use super::wake_load::{Operation, SETTLE, Users};
use super::world::World;
use crate::workload::Seed;
use clap::Args;
use messenger_tests::cluster::Size;
use messenger_tests::dormancy::WATCHED;
use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};
use tokio::time::sleep;

/// The file in which the simulation's process leaves its counts.
const COUNTS: &str = "counts.json";
const QUERY_READS: &str = "database_reads_by_queries";
/// The numbers of unchanged threads with which waking is counted.
const THREADS: [usize; 2] = [10, 100];
/// How often each user repeats an operation after its warm-up.
const REPEATS: u64 = 3;
/// Reconnects are last, because their presence updates would otherwise be counted for a later operation.
const OPERATIONS: [(&str, Operation); 3] =
    [("list", Operation::List), ("unread", Operation::Unread), ("reconnect", Operation::Reconnect)];
/// Long enough for threads to become dormant, and for nodes to end the subscriptions of the last connection.
const ASLEEP: Duration = Duration::from_secs(35);

/// Counts per message or operation, by name. They are totals of all nodes, unless the name ends in `per_replica`. A count of zero
/// is omitted. The counts of waking have the operation and the number of threads as a prefix, as in `list_100.peer_calls`.
pub type Counts = BTreeMap<String, f64>;

type Totals = BTreeMap<String, u64>;

/// What to count.
#[derive(Debug, Clone, Copy, Args)]
pub struct Options {
    /// Count a reconnect, a thread list and an unread count with 10 and 100 unchanged threads, instead of a message
    #[arg(long, conflicts_with_all = ["clients", "messages", "in_flight", "pause", "payload"])]
    pub waking: bool,
    /// With --waking: connect with `activity=watched` to this many nodes, and count the first operation after the threads became
    /// dormant
    #[arg(long, value_name = "NODES", requires = "waking", value_parser = clap::value_parser!(u16).range(3..=128))]
    pub dormant: Option<u16>,
    /// The senders. Only the number of shards applies to waking.
    #[command(flatten)]
    pub load: Load,
}

/// Runs a load in a new process of `program`.
///
/// # Errors
/// If there is no C compiler, or the simulation fails.
pub fn run(program: &Path, Options { waking, dormant, load }: Options) -> Result<Counts, Box<dyn Error>> {
    let mut arguments =
        if waking { vec!["--waking".into(), format!("--shards={}", load.shards)] } else { load.arguments() };
    if let Some(nodes) = dormant {
        allow_files(nodes, 1)?;
        arguments.push(format!("--dormant={nodes}"));
    }
    Ok(serde_json::from_slice(&Place::measure(program, "simulate-counts", &arguments, Seed(1), COUNTS)?)?)
}

/// Runs a load and prints its counts.
///
/// # Errors
/// As [`run`].
pub fn report(options: Options) -> Result<(), Box<dyn Error>> {
    let counts = run(&std::env::current_exe()?, options)?;
    let nodes = options.dormant.unwrap_or(NODES);
    println!("Per {}, over all {nodes} nodes:", if options.waking { "operation" } else { "message" });
    for (name, count) in counts {
        println!("{count:>12.2}  {name}");
    }
    if !cfg!(debug_assertions) {
        println!("Allocations are counted only by an unoptimized build.");
    }
    Ok(())
}

/// Runs the simulation in this process, which [`run`] has started.
///
/// # Errors
/// If the directory is not writable.
pub fn simulate(home: &Path, Options { waking, dormant, load }: Options) -> io::Result<()> {
    settle_metrics();
    let recorder = NodeRecorder::default();
    let _recording = metrics::set_default_local_recorder(&recorder);
    let counts = match dormant {
        Some(nodes) => per_first_wake(home, Size { nodes, shards: load.shards }, &recorder),
        None if waking => per_wake(home, load.shards, &recorder),
        None => per_message(home, load, &recorder),
    }?;
    fs::write(home.join(COUNTS), serde_json::to_vec(&counts)?)
}

fn per_message(home: &Path, load: Load, recorder: &NodeRecorder) -> io::Result<Counts> {
    let (mut world, pairs) = Pairs::start(home, load);
    let before = totals(recorder, &world)?;
    let _connected = pairs.run(&mut world);
    Ok(per_operation(&before, totals(recorder, &world)?, load.total()))
}

fn per_wake(home: &Path, shards: u32, recorder: &NodeRecorder) -> io::Result<Counts> {
    let (mut world, cluster) = start_cluster(home, shards);
    let sets = THREADS.map(|threads| Users::create(&mut world, &cluster, threads, ""));
    // A warm cache may need no reads, so only the setup shows that this counter works.
    assert!(totals(recorder, &world)?[QUERY_READS] > 0, "the reads of queries are not counted");
    let mut counts = Counts::new();
    for (name, operation) in OPERATIONS {
        for (threads, users) in THREADS.into_iter().zip(&sets) {
            // The first reconnect replays the other members' read markers, and the second finds the threads unchanged.
            users.run(&mut world, operation, 1);
            users.run(&mut world, operation, 1);
            let before = totals(recorder, &world)?;
            let operations = users.run(&mut world, operation, REPEATS);
            let added = per_operation(&before, totals(recorder, &world)?, operations);
            counts.extend(added.into_iter().map(|(counter, count)| (format!("{name}_{threads}.{counter}"), count)));
        }
    }
    Ok(counts)
}

/// The counts include the nodes' idle work, which dominates the totals of a large cluster. Compare the calls by kind.
fn per_first_wake(home: &Path, size: Size, recorder: &NodeRecorder) -> io::Result<Counts> {
    let (mut world, cluster) = start_large(home, size)?;
    let sets = THREADS.map(|threads| Users::create(&mut world, &cluster, threads, WATCHED));
    for users in &sets {
        users.run(&mut world, Operation::Reconnect, 1);
    }
    world.live(async { sleep(ASLEEP).await });
    let mut counts = Counts::new();
    for (name, operation) in OPERATIONS {
        for (threads, users) in THREADS.into_iter().zip(&sets) {
            let before = totals(recorder, &world)?;
            let operations = users.run(&mut world, operation, 1);
            if matches!(operation, Operation::Reconnect) {
                world.live(async { sleep(SETTLE).await });
            }
            let added = per_operation(&before, totals(recorder, &world)?, operations);
            counts.extend(added.into_iter().map(|(counter, count)| (format!("{name}_{threads}.{counter}"), count)));
        }
    }
    Ok(counts)
}

#[allow(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn per_operation(before: &Totals, after: Totals, operations: u64) -> Counts {
    let divide = |(name, total): (String, u64)| {
        let added = total - before.get(&name).copied().unwrap_or_default();
        let replicas = if name.ends_with("per_replica") { NODES.into() } else { 1 };
        (added > 0).then(|| (name, added as f64 / (operations * replicas) as f64))
    };
    after.into_iter().filter_map(divide).collect()
}

/// All counts since the cluster started.
fn totals(recorder: &NodeRecorder, world: &World) -> io::Result<Totals> {
    let nodes = || world.nodes.keys().copied();
    let sum = |series: &Series| nodes().map(|node| series.of(node)).sum::<u64>();
    // Both ends count a call.
    let of_all_kinds = |by_kind: &ByKind| by_kind.borrow().values().map(|series| sum(series)).sum::<u64>() / 2;
    let sockets = nodes().map(|node| world.page.peer_io(node)).collect::<io::Result<Vec<_>>>()?;
    let mut totals = vec![
        ("log_entries_per_replica", sum(&recorder.entries)),
        ("rows_written_per_replica", sum(&recorder.rows_written)),
        ("database_reads_per_replica", sum(&recorder.row_reads)),
        (QUERY_READS, sum(&recorder.query_reads)),
        ("peer_calls", of_all_kinds(&recorder.calls)),
        ("peer_bytes", of_all_kinds(&recorder.bytes)),
        ("peer_socket_writes", sockets.iter().map(|socket| socket.writes).sum()),
    ];
    if cfg!(debug_assertions) {
        let allocations = nodes().map(|node| world.page.allocations(node)).collect::<io::Result<Vec<_>>>()?;
        totals.push(("allocations", allocations.iter().map(|node| node.count).sum()));
        totals.push(("allocated_bytes", allocations.iter().map(|node| node.bytes).sum()));
    }
    let calls = recorder.calls.borrow();
    let by_kind = calls.iter().map(|(kind, series)| (format!("peer_calls.{kind}"), sum(series) / 2));
    Ok(totals.into_iter().map(|(name, total)| (name.to_owned(), total)).chain(by_kind).collect())
}
