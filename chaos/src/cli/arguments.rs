//! Arguments of the commands that inject faults.
//!
//! Owns: their names, defaults and help.
//! Must not know: what the commands do.

use super::values::{case, duration, mistake, named, seeds};
use crate::rollback::plan::Case;
use crate::scenarios::Scenario;
use crate::shrink::Chosen;
use clap::Args;
use messenger_proto::bug_injection::Bug;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Debug, Args)]
pub(super) struct SimArgs {
    /// Seeds to simulate: a range that excludes its end, or a single seed
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    pub(super) seeds: Range<u64>,
    /// Initial nodes, from 3 to 8
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u16).range(3..=8))]
    pub(super) nodes: u16,
    /// Fault injection duration per seed, in simulated time
    #[arg(long = "for", value_name = "DURATION", value_parser = duration, default_value = "60s")]
    pub(super) length: Duration,
    /// Inject only the faults with these numbers, such as 0,3,7, or none
    #[arg(long, value_name = "NUMBERS")]
    pub(super) only: Option<Chosen>,
    /// Output directory for the logs and records of failed seeds
    #[arg(long, value_name = "DIR", default_value = ".messenger/sim")]
    pub(super) report: PathBuf,
}

#[derive(Debug, Args)]
pub(super) struct RunArgs {
    /// Scenario to run, see `list` [default: all scenarios in sequence]
    #[arg(long, value_name = "NAME", value_parser = named)]
    pub(super) scenario: Option<&'static Scenario>,
    /// Seed that determines the faults, their targets and the client workload [default: random]
    #[arg(long, value_name = "N")]
    pub(super) seed: Option<u64>,
    /// Total fault injection duration; long runs are split into rounds of up to two minutes
    #[arg(long = "for", value_name = "DURATION", value_parser = duration, default_value = "60s")]
    pub(super) length: Duration,
    #[command(flatten)]
    pub(super) place: PlaceArgs,
}

#[derive(Debug, Args)]
pub(super) struct ReplayArgs {
    /// The `round.json` file of the round to replay
    pub(super) file: PathBuf,
    #[command(flatten)]
    pub(super) place: PlaceArgs,
}

#[derive(Debug, Args)]
pub(super) struct ShrinkArgs {
    /// The `round.json` file of a round that violated an invariant
    #[arg(required_unless_present = "seed", conflicts_with = "seed")]
    pub(super) file: Option<PathBuf>,
    /// Attempts per subset of faults, because real nodes are not deterministic
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) tries: u32,
    /// Seed of a failed simulation
    #[arg(long, value_name = "N")]
    pub(super) seed: Option<u64>,
    /// Initial nodes of that simulation
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u16).range(3..=8))]
    pub(super) nodes: u16,
    /// Fault injection duration of that simulation
    #[arg(long = "for", value_name = "DURATION", value_parser = duration, default_value = "60s")]
    pub(super) length: Duration,
    #[command(flatten)]
    pub(super) place: PlaceArgs,
}

#[derive(Debug, Args)]
pub(super) struct ProveArgs {
    /// Bug to inject [default: all bugs in sequence]
    #[arg(long, value_name = "NAME", value_parser = mistake)]
    pub(super) bug: Option<Bug>,
    #[command(flatten)]
    pub(super) place: PlaceArgs,
}

#[derive(Debug, Args)]
pub(super) struct RollbackArgs {
    /// Fixed case to run, see `list`; repeatable [default: all cases, then the random rounds]
    #[arg(long, value_name = "NAME", value_parser = case, conflicts_with_all = ["seeds", "rounds"])]
    pub(super) case: Vec<&'static Case>,
    /// Run only random rounds, with these seeds: a range that excludes its end, or a single seed
    #[arg(long, value_name = "A..B", value_parser = seeds, conflicts_with = "rounds")]
    pub(super) seeds: Option<Range<u64>>,
    /// Number of random rounds that follow the fixed cases
    #[arg(long, value_name = "N", default_value_t = 3)]
    pub(super) rounds: u32,
    #[command(flatten)]
    pub(super) place: PlaceArgs,
}

#[derive(Debug, Args)]
pub(super) struct PlaceArgs {
    /// Path of the `messenger` binary [default: next to this program]
    #[arg(long, value_name = "FILE", env = "MESSENGER_BIN")]
    pub(super) messenger: Option<PathBuf>,
    /// Output directory for the report, with one subdirectory per round
    #[arg(long, value_name = "DIR", default_value = ".messenger/chaos")]
    pub(super) report: PathBuf,
}
