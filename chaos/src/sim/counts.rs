//! `messenger-chaos counts`: the allocations, rows and calls that a message costs a simulated cluster.
//!
//! Owns: what is counted, and the report.
//! Must not know: what nodes do with a message.
//! Invariants: the clients' work is not counted, and no count depends on the speed of the machine.

use super::chat_load::{Load, NODES, Pairs};
use super::launch::Place;
use super::play::settle_metrics;
use super::recorder::{ByKind, NodeRecorder, Series};
use super::world::World;
use crate::workload::Seed;
use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use std::{fs, io};

/// The file in which the simulation's process leaves its counts.
const COUNTS: &str = "counts.json";

/// Counts per message, by name. They are totals of all nodes, unless the name ends in `per_replica`.
pub type Counts = BTreeMap<String, f64>;

/// Runs a load in a new process of `program`.
///
/// # Errors
/// If there is no C compiler, or the simulation fails.
pub fn run(program: &Path, load: Load) -> Result<Counts, Box<dyn Error>> {
    Ok(serde_json::from_slice(&Place::measure(program, "simulate-counts", &load.arguments(), Seed(1), COUNTS)?)?)
}

/// Runs a load and prints its counts.
///
/// # Errors
/// As [`run`].
pub fn report(load: Load) -> Result<(), Box<dyn Error>> {
    let counts = run(&std::env::current_exe()?, load)?;
    println!("Per message, over all {NODES} nodes:");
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
#[allow(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
pub fn simulate(home: &Path, load: Load) -> io::Result<()> {
    settle_metrics();
    let recorder = NodeRecorder::default();
    let _recording = metrics::set_default_local_recorder(&recorder);
    let (mut world, pairs) = Pairs::start(home, load);
    let before = totals(&recorder, &world)?;
    let _connected = pairs.run(&mut world);
    let per_message = |(name, total): (String, u64)| {
        let added = total - before.get(&name).copied().unwrap_or_default();
        let replicas = if name.ends_with("per_replica") { NODES.into() } else { 1 };
        (added > 0).then(|| (name, added as f64 / (load.total() * replicas) as f64))
    };
    let counts: Counts = totals(&recorder, &world)?.into_iter().filter_map(per_message).collect();
    fs::write(home.join(COUNTS), serde_json::to_vec(&counts)?)
}

/// All counts since the cluster started.
fn totals(recorder: &NodeRecorder, world: &World) -> io::Result<BTreeMap<String, u64>> {
    let sum = |series: &Series| (1..=NODES).map(|node| series.of(node)).sum::<u64>();
    // Both ends count a call.
    let of_all_kinds = |by_kind: &ByKind| by_kind.borrow().values().map(|series| sum(series)).sum::<u64>() / 2;
    let sockets = (1..=NODES).map(|node| world.page.peer_io(node)).collect::<io::Result<Vec<_>>>()?;
    let mut totals = vec![
        ("log_entries_per_replica", sum(&recorder.entries)),
        ("rows_written_per_replica", sum(&recorder.rows_written)),
        ("database_reads_per_replica", sum(&recorder.row_reads)),
        ("peer_calls", of_all_kinds(&recorder.calls)),
        ("peer_bytes", of_all_kinds(&recorder.bytes)),
        ("peer_socket_writes", sockets.iter().map(|socket| socket.writes).sum()),
    ];
    if cfg!(debug_assertions) {
        let allocations = (1..=NODES).map(|node| world.page.allocations(node)).collect::<io::Result<Vec<_>>>()?;
        totals.push(("allocations", allocations.iter().map(|node| node.count).sum()));
        totals.push(("allocated_bytes", allocations.iter().map(|node| node.bytes).sum()));
    }
    let calls = recorder.calls.borrow();
    let by_kind = calls.iter().map(|(kind, series)| (format!("peer_calls.{kind}"), sum(series) / 2));
    Ok(totals.into_iter().map(|(name, total)| (name.to_owned(), total)).chain(by_kind).collect())
}
