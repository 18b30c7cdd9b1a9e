//! `messenger-chaos round-trips`: the sequential round trips between zones that common requests take.
//!
//! Owns: the options, the simulated cluster, and the report.
//! Must not know: the requests and their budgets (see [`super::requests`]).
//! Invariants: all leaders are in zone 1 and the client is in zone 3. All zones are equally far apart and work takes almost no
//! simulated time, so the duration of a request counts its round trips.

use super::measure::{configure, settle};
use super::requests::{self, Stopwatch};
use crate::links::{Links, Topology, Way};
use crate::report::Verdict;
use crate::sim::launch::Place;
use crate::sim::play::settle_metrics;
use crate::sim::recorder::NodeRecorder;
use crate::sim::world::{BASE_PORT, TURN, World};
use crate::workload::Seed;
use clap::Args;
use messenger_tests::cluster::{Size, ports};
use serde::{Deserialize, Serialize};
use std::error::Error;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use std::{fmt, fs, io};

/// The file in which the simulation's process leaves its counts.
const COUNTS: &str = "round-trips.json";
const ZONES: u16 = 3;
const LEADER_ZONES: [u16; 1] = [1];

/// The cluster and the client.
#[derive(Debug, Clone, Copy, Args)]
pub struct Options {
    /// Round trip between any two zones
    #[arg(long, value_name = "MS", default_value_t = 200, value_parser = clap::value_parser!(u64).range(100..=300))]
    pub round_trip_ms: u64,
    /// Number of nodes in each of the three zones
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=2))]
    pub zone_nodes: u16,
    /// Number of shards
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u32).range(1..=64))]
    pub shards: u32,
    /// Simulated seconds between two requests, in which caches can expire
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(..=30))]
    pub pause_seconds: u64,
    /// Random seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
}

/// The cost of one request.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Count {
    /// The request.
    pub name: String,
    /// Its duration, divided by the round trip.
    pub round_trips: f64,
    /// The permitted number of round trips.
    pub budget: u32,
    /// The calls of the client's node during the request, including background work, with their times.
    pub calls: Vec<String>,
}

impl Count {
    /// Whether the request met its budget. Disk syncs and batching add fractions of a round trip, so the count is rounded.
    #[must_use]
    pub fn is_within_budget(&self) -> bool {
        self.round_trips.round() <= f64::from(self.budget)
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>6.2}  {} (budget: {})", self.round_trips, self.name, self.budget)?;
        if self.is_within_budget() {
            return Ok(());
        }
        write!(f, " is over its budget. Calls of the client's node:")?;
        self.calls.iter().try_for_each(|calls| write!(f, "\n          {calls}"))
    }
}

/// Runs the simulation in a process of `program`, whose command `simulate-round-trips` calls [`simulate`].
///
/// # Errors
/// If there is no C compiler, the cluster does not start, or a request fails.
pub fn run(program: &Path, options: Options) -> Result<Vec<Count>, Box<dyn Error>> {
    let Options { round_trip_ms, zone_nodes, shards, pause_seconds, seed } = options;
    let arguments = [
        format!("--round-trip-ms={round_trip_ms}"),
        format!("--zone-nodes={zone_nodes}"),
        format!("--shards={shards}"),
        format!("--pause-seconds={pause_seconds}"),
    ];
    Ok(serde_json::from_slice(&Place::measure(program, "simulate-round-trips", &arguments, Seed(seed), COUNTS)?)?)
}

/// Runs the simulation and prints its counts.
///
/// # Errors
/// As [`run`].
pub fn report(options: Options) -> Result<Verdict, Box<dyn Error>> {
    let counts = run(&std::env::current_exe()?, options)?;
    println!("Round trips of {} ms, from a zone without leaders:", options.round_trip_ms);
    for count in &counts {
        println!("{count}");
    }
    Ok(if counts.iter().all(Count::is_within_budget) { Verdict::Kept } else { Verdict::Late })
}

fn zone_of(node: u16) -> u16 {
    (node - 1) % ZONES + 1
}

/// Runs the simulation in this process, which [`run`] has started.
///
/// # Errors
/// If the directory is not writable.
pub fn simulate(home: &Path, options: Options) -> io::Result<()> {
    settle_metrics();
    let recorder = Rc::new(NodeRecorder::default());
    let _recording = metrics::set_default_local_recorder(&*recorder);
    let (nodes, round_trip) = (ZONES * options.zone_nodes, Duration::from_millis(options.round_trip_ms));
    let (mut world, cluster) = World::new(home, Size { nodes, shards: options.shards }, TURN);
    configure(&cluster, options.round_trip_ms, &LEADER_ZONES)?;
    let topology = Topology::full(BASE_PORT + ports::PEER_OFFSET);
    let links = Links::on(world.around.runtime(), topology, Way::default());
    world.page.lay_ways(topology)?;
    for from in cluster.nodes() {
        let mut config = fs::read_to_string(cluster.config(from))?;
        for to in cluster.nodes() {
            config = config.replace(&format!("zone-{to}"), &format!("zone-{}", zone_of(to)));
            if zone_of(from) != zone_of(to) {
                links.change(from, to, |way| way.delay = round_trip / 2);
            }
        }
        fs::write(cluster.config(from), config)?;
    }
    let pause = Duration::from_secs(options.pause_seconds);
    let stopwatch = Stopwatch { recorder: Rc::clone(&recorder), node: nodes, round_trip, pause, counts: Vec::new() };
    let counts = world.live(async move {
        let leaders: Vec<u16> = cluster.nodes().filter(|node| LEADER_ZONES.contains(&zone_of(*node))).collect();
        settle(&cluster, &leaders).await;
        Box::pin(requests::count(&cluster, stopwatch)).await
    });
    fs::write(home.join(COUNTS), serde_json::to_vec(&counts)?)
}
