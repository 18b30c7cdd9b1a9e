//! `messenger-chaos scale`: the work of a node in clusters of several sizes, at the same load per node.
//!
//! Owns: the options, the figures, and starting one process per size.
//! Must not know: how the figures are measured (see [`measure`]).
//! Invariants: all figures are counts or simulated times, so they do not depend on the machine.

mod listeners;
mod load;
mod measure;
mod outages;
mod tables;
mod windows;

pub(super) use measure::{settle, start_large};

use super::launch::Place;
use super::machine::NODES_MAX;
use crate::report::Verdict;
use crate::workload::Seed;
use clap::{Args, value_parser};
use messenger_tool::cli::Output;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::path::Path;
use std::time::Instant;
use std::{fs, io};
use tables::{Comparison, Select};

/// The file in which a simulation's process leaves its figures.
const FIGURES: &str = "scale.json";

/// The sizes to compare, and the output format.
#[derive(Debug, Clone, Args)]
pub struct Options {
    /// Cluster sizes, from 3 to 128 nodes
    #[arg(long, value_name = "SIZES", value_delimiter = ',', default_value = "3,12,48")]
    #[arg(value_parser = value_parser!(u16).range(3..=i64::from(NODES_MAX)))]
    nodes: Vec<u16>,
    #[command(flatten)]
    setup: Setup,
    /// Fail if a node's mean writes to peer sockets under load grow by more than this factor from the baseline to the largest size
    #[arg(long, value_name = "FACTOR", value_parser = factor)]
    max_write_ratio: Option<f64>,
    /// Fail if the calls of the busiest node, idle or under load, grow by more than this factor
    #[arg(long, value_name = "FACTOR", value_parser = factor)]
    max_busiest_ratio: Option<f64>,
    /// Output format; text prints Markdown tables
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t)]
    output: Output,
}

fn factor(text: &str) -> Result<f64, &'static str> {
    text.parse::<f64>().ok().filter(|factor| *factor > 0.0).ok_or("expected a positive number, such as 1.25")
}

impl Options {
    /// Prints each ratio that exceeds its limit.
    fn judge(&self, comparison: &Comparison<'_>) -> Verdict {
        let ratio = |select: Select, row: &str| {
            comparison.ratios_of(select).and_then(|rows| rows.get(row).copied()).unwrap_or_default()
        };
        let writes = ratio(|figures| &figures.loaded.resources, "peer_socket_writes").mean;
        let idle = ratio(|figures| &figures.idle.calls, "total").busiest;
        let loaded = ratio(|figures| &figures.loaded.calls, "total").busiest;
        let mut verdict = Verdict::Kept;
        for (name, ratio, limit) in [
            ("writes to peer sockets under load", writes, self.max_write_ratio),
            ("calls of the busiest idle node", idle, self.max_busiest_ratio),
            ("calls of the busiest node under load", loaded, self.max_busiest_ratio),
        ] {
            if let Some(limit) = limit.filter(|limit| ratio > *limit) {
                eprintln!("{name} grew {ratio:.2} times, which exceeds the limit of {limit}");
                verdict = Verdict::Late;
            }
        }
        verdict
    }
}

/// The settings that are the same for every size.
#[derive(Debug, Clone, Copy, Args, Serialize)]
pub struct Setup {
    /// Connected users per node; each sends a message every 5 seconds
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = value_parser!(u16).range(2..=200))]
    pub users: u16,
    /// Length of the idle and the loaded window, from 5 to 120 simulated seconds; multiples of 15 cover periodic work evenly
    #[arg(long, value_name = "N", default_value_t = 15, value_parser = value_parser!(u16).range(5..=120))]
    pub seconds: u16,
    /// Connect one more device to each node, with a thread in every shard, so that every node subscribes to every shard
    #[arg(long)]
    pub every_shard: bool,
    /// Also measure the longest wait of a send while one node loses its packets, is paused or is killed
    #[arg(long)]
    pub faults: bool,
    /// Random seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
}

impl Setup {
    fn arguments(self, nodes: u16) -> Vec<String> {
        let Self { users, seconds, every_shard, faults, seed } = self;
        let mut all = vec![
            nodes.to_string(),
            format!("--users={users}"),
            format!("--seconds={seconds}"),
            format!("--seed={seed}"),
        ];
        all.extend(every_shard.then(|| "--every-shard".to_owned()));
        all.extend(faults.then(|| "--faults".to_owned()));
        all
    }
}

/// One quantity across the nodes of a cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct PerNode {
    /// The mean of all nodes.
    pub mean: f64,
    /// The value of the node that has the most.
    pub busiest: f64,
}

/// Quantities by name. Those that are zero on every node are omitted.
pub type Rows = BTreeMap<String, PerNode>;

/// The work of a node during one window.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Work {
    /// Calls made or served per second, by kind and in `total`.
    pub calls: Rows,
    /// Request and response bytes of those calls per second.
    pub bytes: Rows,
    /// Bytes per second in both directions of the connections that a node opened, by connection and zone.
    pub link_bytes: Rows,
    /// Log entries, timer wake-ups and socket writes per second, and open peer connections.
    pub resources: Rows,
}

/// The results for one cluster size.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Figures {
    /// The size.
    pub nodes: u16,
    /// The window in which clients are connected and send nothing.
    pub idle: Work,
    /// The window under load.
    pub loaded: Work,
    /// The writes and bytes of all nodes per message, without those of the idle window.
    pub per_message: BTreeMap<String, f64>,
    /// The frames that clients received during the load and its warm-up, by type.
    pub frames: BTreeMap<String, usize>,
    /// The longest wait of a send during each fault; `None` if a send was never accepted.
    pub longest_wait_ms: BTreeMap<String, Option<u64>>,
}

/// Raises the soft limit on open files, which simulations inherit.
pub(super) fn allow_files(nodes: u16, users: u64) -> Result<(), Box<dyn Error>> {
    // One process holds both ends of up to four connections per pair of nodes and two per user, and every node's files.
    let needed = u64::from(nodes) * (4 * u64::from(nodes) + 4 * users + 40);
    let allowed = rlimit::increase_nofile_limit(needed)?;
    if allowed < needed {
        return Err(format!("{nodes} nodes need up to {needed} open files, but `ulimit -Hn` is {allowed}").into());
    }
    Ok(())
}

/// Measures one size in a process of `program`, whose command `simulate-scale` calls [`simulate`].
///
/// # Errors
/// When there is no C compiler, too few open files are allowed, or the cluster does not start or deliver its load.
pub fn run(program: &Path, nodes: u16, setup: Setup) -> Result<Figures, Box<dyn Error>> {
    allow_files(nodes, setup.users.into())?;
    let figures = Place::measure(program, "simulate-scale", &setup.arguments(nodes), Seed(setup.seed), FIGURES);
    Ok(serde_json::from_slice(&figures.map_err(|error| format!("{nodes} nodes: {error}"))?)?)
}

/// Measures all sizes and prints their comparison.
///
/// # Errors
/// As [`run`], or when a limit is set for a single size.
pub fn report(options: &Options) -> Result<Verdict, Box<dyn Error>> {
    let (program, setup) = (std::env::current_exe()?, options.setup);
    let sizes: BTreeSet<u16> = options.nodes.iter().copied().collect();
    if sizes.len() < 2 && options.max_write_ratio.or(options.max_busiest_ratio).is_some() {
        return Err("a limit on a ratio requires at least two sizes in --nodes".into());
    }
    // Fails before the smaller sizes have taken minutes.
    allow_files(sizes.last().copied().unwrap_or_default(), setup.users.into())?;
    let mut clusters = Vec::new();
    for nodes in sizes {
        let started = Instant::now();
        clusters.push(run(&program, nodes, setup)?);
        eprintln!("simulated {nodes} nodes in {:.0} s", started.elapsed().as_secs_f64());
    }
    let comparison = Comparison { setup, clusters: &clusters };
    match options.output {
        Output::Text => print!("{comparison}"),
        Output::Json => println!("{:#}", json!({"setup": setup, "clusters": clusters, "ratios": comparison.ratios()})),
    }
    Ok(options.judge(&comparison))
}

/// Simulates in this process, which [`run`] has started.
///
/// # Errors
/// When the directory cannot be written.
pub fn simulate(directory: &Path, nodes: u16, setup: Setup) -> io::Result<()> {
    fs::write(directory.join(FIGURES), serde_json::to_vec(&measure::measure(directory, nodes, setup)?)?)
}
