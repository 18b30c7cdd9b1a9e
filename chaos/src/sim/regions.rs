//! `messenger-chaos regions`: a simulated cluster of three distant zones.
//!
//! Owns: the options, starting the simulation's process, and comparing its figures with the targets.
//! Must not know: how the figures are measured (see [`measure`]).
//! Invariants: all times are simulated, so the figures do not depend on the machine and include no processor time.

mod load;
mod measure;
mod requests;
pub mod round_trips;

use super::launch::Place;
use crate::report::Verdict;
use crate::workload::Seed;
use clap::Args;
use serde_json::{Value, json};
use std::error::Error;
use std::path::Path;
use std::{fmt, fs, io};

/// The file in which the simulation's process leaves its figures.
const FIGURES: &str = "regions.json";
/// The target for the 95th percentile of delivery.
const DELIVERY_TARGET_MS: u64 = 500;
/// The target for the pause of writes after a zone is lost.
const RESUME_TARGET_MS: u64 = 5_000;

/// The network, the nodes' settings and the load.
#[derive(Debug, Clone, Args)]
pub struct Options {
    /// Round trip between zones 1 and 2
    #[arg(long, value_name = "MS", default_value_t = 80, value_parser = clap::value_parser!(u64).range(..=1_000))]
    pub near_ms: u64,
    /// Round trip between zone 3 and each of the others
    #[arg(long, value_name = "MS", default_value_t = 150, value_parser = clap::value_parser!(u64).range(..=1_000))]
    pub far_ms: u64,
    /// The nodes' `cluster.round_trip_ms`
    #[arg(long, value_name = "MS", default_value_t = 150, value_parser = clap::value_parser!(u64).range(..=300))]
    pub round_trip_ms: u64,
    /// Numbers of the zones for `cluster.leader_zones`, such as 1,2 [default: no preference]
    #[arg(long, value_name = "ZONES", value_delimiter = ',', value_parser = clap::value_parser!(u16).range(1..=3))]
    pub leader_zones: Vec<u16>,
    /// Duration of the steady load, in simulated seconds
    #[arg(long, value_name = "N", default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    pub seconds: u32,
    /// Pairs of users; each sends one message per second
    #[arg(long, value_name = "N", default_value_t = 54, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    pub pairs: u16,
    /// Number of shards
    #[arg(long, value_name = "N", default_value_t = 6, value_parser = clap::value_parser!(u32).range(1..=64))]
    pub shards: u32,
    /// Random seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
}

impl Options {
    fn arguments(&self) -> Vec<String> {
        let Self { near_ms, far_ms, round_trip_ms, leader_zones, seconds, pairs, shards, seed } = self;
        let mut all = vec![
            format!("--near-ms={near_ms}"),
            format!("--far-ms={far_ms}"),
            format!("--round-trip-ms={round_trip_ms}"),
            format!("--seconds={seconds}"),
            format!("--pairs={pairs}"),
            format!("--shards={shards}"),
            format!("--seed={seed}"),
        ];
        all.extend(leader_zones.iter().map(|zone| format!("--leader-zones={zone}")));
        all
    }
}

/// The results of one simulation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Figures {
    /// Messages that were delivered during the steady load, which is all that were sent.
    pub messages: u64,
    /// Vote requests during the steady load. Every election sends at least one.
    pub votes_under_load: u64,
    /// Vote requests while zones were lost and came back.
    pub votes_in_outages: u64,
    /// The median, the 95th percentile and the maximum of the time from a send until the receiver has the message.
    pub delivery_ms: Vec<u64>,
    /// For each zone, the time from its loss until every thread had accepted a new message.
    pub resumed_ms: Vec<u64>,
}

impl Figures {
    fn to_json(&self) -> Value {
        json!([self.messages, self.votes_under_load, self.votes_in_outages, self.delivery_ms, self.resumed_ms])
    }

    fn parse(text: &[u8]) -> serde_json::Result<Self> {
        let (messages, votes_under_load, votes_in_outages, delivery_ms, resumed_ms) = serde_json::from_slice(text)?;
        Ok(Self { messages, votes_under_load, votes_in_outages, delivery_ms, resumed_ms })
    }

    /// Whether there was no election under load, and deliveries and failovers were fast enough.
    #[must_use]
    pub fn meet_the_targets(&self) -> bool {
        self.votes_under_load == 0
            && self.delivery_ms.get(1).is_some_and(|p95| *p95 <= DELIVERY_TARGET_MS)
            && self.resumed_ms.iter().all(|resumed| *resumed <= RESUME_TARGET_MS)
    }
}

impl fmt::Display for Figures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "messages delivered: {}", self.messages)?;
        writeln!(f, "vote requests under load: {} (target: 0, no election)", self.votes_under_load)?;
        let delivery = ["p50", "p95", "max"].iter().zip(&self.delivery_ms).map(|(name, ms)| format!("{name} {ms} ms"));
        writeln!(f, "delivery: {} (target: p95 {DELIVERY_TARGET_MS} ms)", delivery.collect::<Vec<_>>().join(", "))?;
        for (zone, ms) in (1..).zip(&self.resumed_ms) {
            writeln!(f, "writes resumed after losing zone-{zone}: {ms} ms (target: {RESUME_TARGET_MS} ms)")?;
        }
        write!(f, "vote requests during the outages: {}", self.votes_in_outages)
    }
}

/// Runs the simulation in a process of `program`, whose command `simulate-regions` calls [`simulate`].
///
/// # Errors
/// When there is no C compiler, or the simulation aborts: the cluster did not start or recover, or a message was not delivered.
pub fn run(program: &Path, options: &Options) -> Result<Figures, Box<dyn Error>> {
    let figures = Place::measure(program, "simulate-regions", &options.arguments(), Seed(options.seed), FIGURES)?;
    Ok(Figures::parse(&figures)?)
}

/// Runs the simulation and prints its figures.
///
/// # Errors
/// As [`run`].
pub fn report(options: &Options) -> Result<Verdict, Box<dyn Error>> {
    let figures = run(&std::env::current_exe()?, options)?;
    println!("{figures}");
    Ok(if figures.meet_the_targets() { Verdict::Kept } else { Verdict::Late })
}

/// Simulates in this process, which [`run`] has started.
///
/// # Errors
/// When the directory cannot be written.
pub fn simulate(directory: &Path, options: Options) -> io::Result<()> {
    fs::write(directory.join(FIGURES), measure::measure(directory, options)?.to_json().to_string())
}
