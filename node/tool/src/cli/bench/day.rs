//! `messenger bench day`.
//!
//! Owns: its arguments, progress while it runs, and printing the results.
//! Must not know: which requests the users send, or how they are measured.

use super::{print_json, ready};
use crate::bench::{self, DayLoad, DayReport, KindCost, Population};
use crate::cli::terminal::spinner;
use crate::cli::token::duration;
use crate::cli::{CliError, DataArgs, Output, ServerArgs};
use crate::dev_key::DevKey;
use clap::{Args, value_parser};
use std::collections::BTreeSet;
use std::time::Duration;

const EXAMPLES: &str = "\
New users wake in four cohorts. They connect, list their threads, read, send and disconnect with the requests of the TypeScript SDK.
Each kind of work runs separately. Its cost is the CPU time of the nodes, including deferred work, minus their idle rate. `other` is
the remaining requests of a wake, such as those for profiles and blocks. `nothing new` shows the cost of an operation for a device
that has missed nothing, the first time and when it is repeated.

The command takes several minutes, and leaves the threads behind. Run it on an otherwise idle cluster from `messenger dev`.

Examples:
  messenger bench day --pids 1234,1235,1236
  messenger bench day --pids 1234,1235,1236 --web --output json
  messenger bench day --pids 1234,1235,1236 --threads 100 --groups-only --rounds 0";

/// Measure the server CPU time of a user's day, and of waking with nothing new
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[allow(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct DayArgs {
    /// Ids of the local server processes whose CPU time is measured
    #[arg(long, required = true, value_delimiter = ',')]
    pids: Vec<u32>,
    /// Number of shards in the cluster. A trickle of messages keeps each active, as other users would
    #[arg(long, default_value_t = 6, value_parser = value_parser!(u16).range(1..=512))]
    shards: u16,
    /// Number of users
    #[arg(long, default_value = "200", default_value_if("quick", "true", "12"), value_parser = value_parser!(u16).range(4..=5_000))]
    users: u16,
    /// Number of threads of every user [default: from 10 to --max-threads, and few for most users]
    #[arg(long, value_parser = value_parser!(u16).range(1..=10_000))]
    threads: Option<u16>,
    /// Number of threads of the user who has the most
    #[arg(long, default_value = "1000", default_value_if("quick", "true", "30"), value_parser = value_parser!(u16).range(10..=10_000))]
    max_threads: u16,
    /// Create only groups of four [default: 50% 1:1 threads, 40% groups of four, and 10% channels of 20]
    #[arg(long)]
    groups_only: bool,
    /// Random seed for the members of threads and the destinations of messages
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Add the requests that the web client sends after each connection
    #[arg(long)]
    web: bool,
    /// Wakes per user and day
    #[arg(long, default_value_t = 40, value_parser = value_parser!(u16).range(1..))]
    wakes: u16,
    /// Unread threads that a user opens per day
    #[arg(long, default_value_t = 40)]
    reads: u16,
    /// Messages that a user sends per day
    #[arg(long, default_value_t = 40)]
    messages: u16,
    /// Measured wakes per user, which are scaled to a day; 0 measures only waking with nothing new
    #[arg(long, default_value = "2", default_value_if("quick", "true", "1"))]
    rounds: u16,
    /// Number of users with a request in flight
    #[arg(long, default_value_t = 32, value_parser = value_parser!(u16).range(1..))]
    concurrency: u16,
    /// Also measure a wake with one request at a time, as in a large cluster whose shards are too quiet to batch
    #[arg(long)]
    unbatched: bool,
    /// Time for deferred work, such as presence updates, after sockets close
    #[arg(long, default_value = "15s", default_value_if("quick", "true", "1s"), value_parser = duration)]
    settle: Duration,
    /// Default to 12 users, up to 30 threads, 1 round and 1s to settle; the results are rough
    #[arg(long)]
    quick: bool,
    /// Before each phase, print it as JSON and wait for a line on standard input, so that a script can keep several runs in step
    #[arg(long)]
    lockstep: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

/// Runs the command.
pub(super) async fn day(args: DayArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    let pids = Vec::from_iter(BTreeSet::from_iter(args.pids));
    let processes = pids.len();
    // A user has a socket and some HTTP connections.
    bench::raise_file_limit(4 * usize::from(args.users))?;
    ready(&servers, Duration::from_secs(30)).await?;
    let load = DayLoad {
        servers,
        key: DevKey::load(&args.data.data)?,
        pids,
        shards: args.shards,
        population: Population {
            users: args.users.into(),
            threads: args.threads.map(usize::from),
            threads_max: args.max_threads.into(),
            groups_only: args.groups_only,
            seed: args.seed,
        },
        web: args.web,
        wakes: args.wakes.into(),
        reads: args.reads.into(),
        messages: args.messages.into(),
        rounds: args.rounds.into(),
        concurrency: args.concurrency.into(),
        unbatched: args.unbatched,
        settle: args.settle,
    };
    let spinner = spinner("creating the threads");
    let shown = spinner.clone();
    let progress = move |phase: String| {
        if args.lockstep {
            outln!("{}", serde_json::json!({"phase": phase}));
            let _ = std::io::stdin().read_line(&mut String::new());
        }
        shown.set_message(phase);
    };
    let report = bench::day(load, progress).await;
    spinner.finish_and_clear();
    let report = report?;
    if args.output == Output::Json {
        return print_json(&report);
    }
    print_text(&report, processes);
    if args.quick {
        outln!("\nThese results are rough, because --quick does not wait for all deferred work.");
    }
    Ok(())
}

fn print_text(report: &DayReport, processes: usize) {
    outln!("{} users with {:.0} threads on average", report.users, report.mean_threads);
    outln!(
        "CPU time of the {processes} process(es) in --pids, minus their idle rate of {:.3} cores",
        report.idle_cores
    );
    for (title, day) in [("one user", &report.day), ("unbatched", &report.unbatched_day)] {
        let Some(day) = day else { continue };
        outln!("\n{:<12} {:>10} {:>10} {:>12}", title, "per day", "ms each", "ms per day");
        for cost in &day.kinds {
            outln!("{}", row(cost));
        }
        outln!("{:<34} {:>12.1}", "total", day.total_ms);
        outln!("{}  (not in the total; the SDK counts unread messages itself)", row(&day.unread));
    }
    outln!("\n{:<12} {:>10} {:>12}", "nothing new", "first ms", "repeated ms");
    for cost in &report.nothing_new {
        outln!("{:<12} {:>10.2} {:>12.2}", cost.kind, cost.first_ms, cost.repeated_ms);
    }
    if report.failed_connections > 0 {
        outln!("\n{} connections failed and were attempted again", report.failed_connections);
    }
}

fn row(cost: &KindCost) -> String {
    format!("{:<12} {:>10.1} {:>10.2} {:>12.1}", cost.kind, cost.per_day, cost.operation_ms, cost.day_ms)
}
