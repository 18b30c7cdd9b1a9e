//! Command line of `messenger-chaos`.
//!
//! Owns: its commands, what they print, and their exit statuses.
//! Must not know: what is done to a cluster, or what is right.

mod arguments;
mod help;
mod rollback;
mod values;

use self::arguments::{PlaceArgs, ProveArgs, ReplayArgs, RollbackArgs, RunArgs, ShrinkArgs, SimArgs};
use self::help::{
    EXIT_STATUS, PROVE_EXAMPLES, REPLAY_EXAMPLES, RUN_EXAMPLES, SHRINK_EXAMPLES, SIM_EXAMPLES, SIM_STATUS,
};
use crate::called;
use crate::chart;
use crate::proof;
use crate::report::{self, Played, Verdict};
use crate::rollback::plan::{CASES, Case};
use crate::round::{self, Plan, Planned};
use crate::scenarios::{SCENARIOS, Scenario};
use crate::shrink::{Chosen, shrink};
use crate::sim::regions::round_trips;
use crate::sim::{self, Story, cost, counts, day, regions, scale};
use crate::workload::Seed;
use clap::{Parser, Subcommand};
use messenger_tests::cluster::binary;
use rand::RngExt;
use std::error::Error;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;

/// A round is no longer than this, so that each can be played again by itself.
const ROUND_MAX: Duration = Duration::from_mins(2);

/// Inject faults into a cluster and check the responses that clients received against its final state.
#[derive(Debug, Parser)]
#[command(name = "messenger-chaos", version, after_help = EXIT_STATUS)]
struct Cli {
    #[command(subcommand)]
    command: Commands,
}

#[derive(Debug, Subcommand)]
enum Commands {
    /// Start clusters, put them under load and inject faults
    #[command(after_help = format!("{RUN_EXAMPLES}\n\n{EXIT_STATUS}"))]
    Run(RunArgs),
    /// Replay the faults of an earlier round with the same timing
    #[command(after_help = format!("{REPLAY_EXAMPLES}\n\n{EXIT_STATUS}"))]
    Replay(ReplayArgs),
    /// Find the smallest set of faults that reproduces a failure
    #[command(after_help = SHRINK_EXAMPLES)]
    Shrink(ShrinkArgs),
    /// Inject known bugs into nodes and verify that the expected invariant detects each one
    #[command(after_help = PROVE_EXAMPLES)]
    Prove(ProveArgs),
    /// Simulate whole clusters on one thread, deterministically for each seed
    #[command(after_help = format!("{SIM_EXAMPLES}\n\n{SIM_STATUS}"))]
    Sim(SimArgs),
    /// Grow a cluster of real processes under load, stop one of its three zones, and check every invariant
    #[command(after_help = help::GROW_HELP)]
    Grow {
        /// Final number of nodes, from 4 to 32
        #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u16).range(4..=32))]
        nodes: u16,
        /// Seed of the client workload
        #[arg(long, value_name = "N", default_value_t = 1)]
        seed: u64,
        #[command(flatten)]
        place: PlaceArgs,
    },
    /// Start nodes on old copies and emptied disks, restore backups, and check that history never goes back unnoticed
    #[command(after_help = help::ROLLBACK_HELP)]
    Rollback(RollbackArgs),
    /// Simulate one seed in this process
    #[command(hide = true)]
    Simulate {
        /// Working directory
        directory: PathBuf,
        /// Random seed
        seed: u64,
        /// Initial nodes
        nodes: u16,
        /// Duration in seconds
        length: u64,
        /// Faults to inject
        only: Option<Chosen>,
    },
    /// Count instructions or cache misses per message in a simulated cluster, by function; requires Valgrind and an
    /// optimised build
    Cost {
        #[command(flatten)]
        load: cost::Load,
        /// Count misses in a 512 KiB L2 cache instead of instructions
        #[arg(long)]
        misses: bool,
        /// Output directory for the profile, for use with profile viewers
        #[arg(long, value_name = "DIR", default_value = ".messenger/cost")]
        report: PathBuf,
    },
    /// Send the load that `cost` measures, in this process
    #[command(hide = true)]
    Count {
        /// Working directory
        directory: PathBuf,
        #[command(flatten)]
        load: cost::Load,
    },
    /// Count allocations, rows, log entries and peer calls per message or wake in a simulated cluster
    Counts(counts::Options),
    /// Run the simulation of `counts` in this process
    #[command(hide = true)]
    SimulateCounts {
        /// Working directory
        directory: PathBuf,
        #[command(flatten)]
        options: counts::Options,
    },
    /// Run a test scenario of a large cluster in this process
    #[command(hide = true)]
    SimulateLarge {
        /// Working directory
        directory: PathBuf,
        /// What happens to the cluster
        #[arg(value_enum)]
        scenario: sim::large::Scenario,
    },
    /// Simulate three distant zones, and measure elections, delivery times and the recovery from losing a zone
    #[command(after_help = help::REGIONS_HELP)]
    Regions(regions::Options),
    /// Run the simulation of `regions` in this process
    #[command(hide = true)]
    SimulateRegions {
        /// Working directory
        directory: PathBuf,
        #[command(flatten)]
        options: regions::Options,
    },
    /// Simulate three distant zones, and count the round trips of common requests
    #[command(after_help = help::ROUND_TRIPS_HELP)]
    RoundTrips(round_trips::Options),
    /// Run the simulation of `round-trips` in this process
    #[command(hide = true)]
    SimulateRoundTrips {
        /// Working directory
        directory: PathBuf,
        #[command(flatten)]
        options: round_trips::Options,
    },
    /// Simulate clusters of several sizes at the same load per node, and compare the work of a node
    #[command(after_help = help::SCALE_HELP)]
    Scale(scale::Options),
    /// Run one simulation of `scale` in this process
    #[command(hide = true)]
    SimulateScale {
        /// Working directory
        directory: PathBuf,
        /// Number of nodes
        nodes: u16,
        #[command(flatten)]
        setup: scale::Setup,
    },
    /// Simulate a day with a node failure every hour and a rolling upgrade, and report the service levels
    #[command(after_help = help::DAY_HELP)]
    Day(day::Report),
    /// Run the simulation of `day` in this process
    #[command(hide = true)]
    SimulateDay {
        /// Working directory
        directory: PathBuf,
        #[command(flatten)]
        options: day::Options,
    },
    /// List the scenarios of `run` and the cases of `rollback`
    List,
}

/// Runs the command line of this process.
#[must_use]
pub fn main() -> ExitCode {
    let done = match Cli::parse().command {
        Commands::Run(args) => run(&args),
        Commands::Replay(args) => replay(&args),
        Commands::Shrink(args) => shorten(&args),
        Commands::Grow { nodes, seed, place } => {
            place.prepare().map(|_| crate::growth::run(nodes, Seed(seed), &place.report))
        }
        Commands::Rollback(args) => args.place.prepare().and_then(|_| rollback::run(&args)),
        Commands::Prove(args) => prove(&args),
        Commands::Sim(args) => room(&args.report).and_then(|()| {
            sim::play_all(args.seeds, args.nodes, args.length, args.only.as_ref(), &args.report).map_err(Into::into)
        }),
        Commands::Simulate { directory, seed, nodes, length, only } => {
            let story = Story { seed: Seed(seed), nodes, length: Duration::from_secs(length), only };
            sim::launch::simulate(&directory, story).map(|()| Verdict::Kept).map_err(Into::into)
        }
        Commands::Cost { load, misses, report } => room(&report).and_then(|()| {
            println!("{}", cost::count(load, misses, &report)?);
            Ok(Verdict::Kept)
        }),
        Commands::Count { directory, load } => {
            cost::send(&directory, load);
            Ok(Verdict::Kept)
        }
        Commands::Counts(options) => counts::report(options).map(|()| Verdict::Kept),
        Commands::SimulateCounts { directory, options } => {
            counts::simulate(&directory, options).map(|()| Verdict::Kept).map_err(Into::into)
        }
        Commands::SimulateLarge { directory, scenario } => {
            sim::large::simulate(&directory, scenario).map(|()| Verdict::Kept).map_err(Into::into)
        }
        Commands::Regions(options) => regions::report(&options),
        Commands::SimulateRegions { directory, options } => {
            regions::simulate(&directory, options).map(|()| Verdict::Kept).map_err(Into::into)
        }
        Commands::RoundTrips(options) => round_trips::report(options),
        Commands::SimulateRoundTrips { directory, options } => {
            round_trips::simulate(&directory, options).map(|()| Verdict::Kept).map_err(Into::into)
        }
        Commands::Scale(options) => scale::report(&options),
        Commands::SimulateScale { directory, nodes, setup } => {
            scale::simulate(&directory, nodes, setup).map(|()| Verdict::Kept).map_err(Into::into)
        }
        Commands::Day(report) => report.print(),
        Commands::SimulateDay { directory, options } => {
            day::simulate(&directory, options).map(|()| Verdict::Kept).map_err(Into::into)
        }
        Commands::List => {
            list();
            Ok(Verdict::Kept)
        }
    };
    match done {
        Ok(Verdict::Kept) => ExitCode::SUCCESS,
        Ok(Verdict::Broken) => 1.into(),
        Ok(Verdict::Void) => 3.into(),
        Ok(Verdict::Late) => 4.into(),
        Err(error) => {
            eprintln!("messenger-chaos: {error}");
            2.into()
        }
    }
}

fn list() {
    for Scenario { name, about, kinds } in &SCENARIOS {
        println!("{name:<10} {about} ({})", kinds.join(", "));
    }
    println!("\nCases of `rollback`:");
    for Case { name, about, .. } in &CASES {
        println!("{name:<16} {about}");
    }
}

fn run(args: &RunArgs) -> Result<Verdict, Box<dyn Error>> {
    let about = args.place.prepare()?;
    let scenarios: Vec<&Scenario> = args.scenario.map_or(SCENARIOS.iter().collect(), |one| vec![one]);
    let share = args.length / u32::try_from(scenarios.len())?;
    let rounds = u32::try_from(share.as_secs().div_ceil(ROUND_MAX.as_secs()).max(1))?;
    let length = Duration::from_secs((share / rounds).as_secs().max(1));
    let first = args.seed.unwrap_or_else(|| rand::rng().random_range(0..1_000_000));
    let mut played = Vec::new();
    for scenario in scenarios {
        for seed in (0..u64::from(rounds)).map(|n| Seed(first.wrapping_add(n))) {
            let command = format!("run --scenario {} --seed {} --for {}s", scenario.name, seed.0, length.as_secs());
            played.push(play(&args.place.report, scenario.name, seed, &command, &Plan::Draw(scenario, length))?);
            // What is there is worth reading also when somebody ends the run.
            fs::write(args.place.report.join("report.md"), report::write(&about, &played))?;
        }
    }
    println!("\n{}", report::summary(&about, &played));
    Ok(conclude(&args.place.report.join("report.md"), &played))
}

fn read(file: &Path) -> Result<(String, Seed, Vec<Planned>), Box<dyn Error>> {
    let text = fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))?;
    let planned = serde_json::from_str(&text).ok().and_then(|round| report::planned(&round));
    Ok(planned.ok_or_else(|| format!("{} is not a complete round file", file.display()))?)
}

fn replay(args: &ReplayArgs) -> Result<Verdict, Box<dyn Error>> {
    let (scenario, seed, faults) = read(&args.file)?;
    let about = args.place.prepare()?;
    let command = format!("replay {}", args.file.display());
    let name = format!("{scenario}-again");
    let played = vec![play(&args.place.report, &name, seed, &command, &Plan::Again(faults))?];
    // The report of the run that it is from stays as it is.
    let report = args.place.report.join("again.md");
    fs::write(&report, report::write(&about, &played))?;
    Ok(conclude(&report, &played))
}

fn shorten(args: &ShrinkArgs) -> Result<Verdict, Box<dyn Error>> {
    let Some(file) = &args.file else {
        let story =
            Story { seed: Seed(args.seed.unwrap_or_default()), nodes: args.nodes, length: args.length, only: None };
        let Some(shortest) = sim::shorten(&story)? else {
            println!("the seed does not fail");
            return Ok(Verdict::Kept);
        };
        println!("{} {shortest}", called::program());
        return Ok(Verdict::Broken);
    };
    args.place.prepare()?;
    let (scenario, seed, faults) = read(file)?;
    let (mut round, mut worst) = (0, None);
    let all = Chosen(faults.iter().map(|fault| fault.number).collect());
    let mut breaks = |chosen: &Chosen| -> Result<bool, Box<dyn Error>> {
        let some: Vec<Planned> = faults.iter().filter(|fault| chosen.0.contains(&fault.number)).cloned().collect();
        for _ in 0..args.tries {
            round += 1;
            let name = format!("{scenario}-shrunk-{round}");
            let own = args.place.report.join(format!("{name}-{}", seed.0)).join("round.json");
            let plan = Plan::Again(some.clone());
            let played = play(&args.place.report, &name, seed, &format!("replay {}", own.display()), &plan)?;
            if played.verdict() == Verdict::Broken {
                worst = Some(own);
                return Ok(true);
            }
        }
        Ok(false)
    };
    if breaks(&all)? {
        shrink(all, &mut breaks)?;
    }
    let Some(worst) = worst else {
        println!("no invariant was violated in {} rounds with all of the faults", args.tries);
        return Ok(Verdict::Kept);
    };
    println!("{} replay {}", called::program(), worst.display());
    Ok(Verdict::Broken)
}

fn prove(args: &ProveArgs) -> Result<Verdict, Box<dyn Error>> {
    let about = args.place.prepare()?;
    let mut verdict = Verdict::Kept;
    let mut table = format!("{about}\n\n| bug | violated invariant | detected after |\n|---|---|---|\n");
    for scene in proof::SCENES.iter().filter(|scene| args.bug.is_none_or(|bug| bug == scene.bug)) {
        let logs = args.place.report.join(format!("proof-{}", scene.bug));
        fs::create_dir_all(&logs)?;
        println!("{}: {}", scene.bug, scene.mistake);
        let proof = scene.passes(&logs).and_then(|()| scene.catches(&logs));
        let noticed = match &proof {
            Ok((found, after)) => {
                println!("detected after {:.1} s: {}", after.as_secs_f64(), found.what);
                format!("{:.1} s", after.as_secs_f64())
            }
            Err(why) => {
                verdict = Verdict::Broken;
                println!("{why}\nthe node logs are in {}", logs.display());
                println!("reproduce with: {} prove --bug {}", called::program(), scene.bug);
                "not proved".to_owned()
            }
        };
        writeln!(table, "| {}: {} | {} | {noticed} |", scene.bug, scene.mistake, scene.promise)?;
    }
    println!("\n{table}");
    Ok(verdict)
}

impl PlaceArgs {
    /// Finds the binary and makes room for the report; what it will be about.
    fn prepare(&self) -> Result<String, Box<dyn Error>> {
        let beside = std::env::current_exe()?.with_file_name("messenger");
        let messenger = fs::canonicalize(self.messenger.as_ref().unwrap_or(&beside))
            .map_err(|error| format!("cannot find the messenger binary; specify it with --messenger: {error}"))?;
        let version = Command::new(&messenger).arg("--version").output();
        let version = version.map_err(|error| format!("{}: {error}", messenger.display()))?;
        let version = String::from_utf8_lossy(&version.stdout).trim().to_owned();
        if !version.starts_with("messenger ") {
            return Err(format!("{} is not a messenger binary", messenger.display()).into());
        }
        binary::choose(messenger);
        room(&self.report)?;
        let cores = std::thread::available_parallelism()?;
        Ok(format!("{version}, three nodes on one machine with {cores} cores."))
    }
}

/// Makes room for what is to be kept.
fn room(report: &Path) -> Result<(), Box<dyn Error>> {
    fs::create_dir_all(report).map_err(|error| format!("{}: {error}", report.display()).into())
}

/// Plays a round and keeps what came of it.
fn play(place: &Path, name: &str, seed: Seed, command: &str, plan: &Plan) -> Result<Played, Box<dyn Error>> {
    println!("\nmessenger-chaos {command}");
    let folder = format!("{name}-{}", seed.0);
    let own = place.join(&folder);
    fs::create_dir_all(&own)?;
    let round = round::play(seed, plan, &own);
    let again = format!("{} {command}", called::program());
    // What is published names no place on this machine.
    let command = format!("messenger-chaos {command}");
    let played = Played { scenario: name.to_owned(), seed, command, folder, round };
    let title = format!("{name}, seed {}", seed.0);
    fs::write(own.join("timeline.svg"), chart::draw(&title, &played.round.record.sends, &played.round.faults))?;
    fs::write(own.join("round.json"), format!("{:#}\n", played.to_json()))?;
    if played.round.conclusion.as_ref().is_ok_and(|conclusion| !conclusion.violations.is_empty()) {
        fs::write(own.join("record.txt"), format!("{:#?}\n", played.round.record))?;
    }
    for complaint in played.complaints() {
        println!("{complaint}");
    }
    if played.verdict() > Verdict::Kept {
        println!("reproduce with: {again}");
        // With no fault in it there is nothing to strike with again.
        if !played.round.faults.is_empty() {
            println!("            or: {} replay {}", called::program(), own.join("round.json").display());
        }
    }
    Ok(played)
}

fn conclude(report: &Path, played: &[Played]) -> Verdict {
    let worst = played.iter().map(Played::verdict).max().unwrap_or(Verdict::Void);
    println!("\n{} rounds, invariants: {}; see {}", played.len(), worst.text(), report.display());
    worst
}

#[cfg(test)]
mod tests {
    use super::values::duration;
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn every_scenario_is_made_of_faults_that_are_there() {
        Cli::command().debug_assert();
        for scenario in &SCENARIOS {
            assert!(scenario.kinds.iter().all(|name| crate::scenarios::kind(name).is_some()), "{}", scenario.name);
        }
    }

    #[test]
    fn a_duration_has_a_unit() {
        assert_eq!(duration("10m"), Ok(Duration::from_mins(10)));
        assert_eq!(duration("90s"), Ok(Duration::from_secs(90)));
        for wrong in ["10", "", "-5s", "0s", "900ms"] {
            assert!(duration(wrong).is_err(), "{wrong}");
        }
    }
}
