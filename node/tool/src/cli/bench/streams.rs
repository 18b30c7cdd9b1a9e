//! `messenger bench streams`.
//!
//! Owns: its arguments, and printing the results.
//! Must not know: how chunks are appended or timed.

use super::{Window, print_json, ready};
use crate::bench::{self, StreamsLoad};
use crate::cli::terminal::spinner;
use crate::cli::{CliError, DataArgs, Output, ServerArgs};
use crate::dev_key::DevKey;
use clap::{Args, value_parser};

const EXAMPLES: &str = "\
Each reply has its own group, with a bot that appends over a WebSocket and a reader on another node. The command leaves the groups
behind.

Examples:
  messenger bench streams
  messenger bench streams --replies 50 --rate 40 --seconds 20s --output json";

/// Measure how long a chunk of a streamed reply takes to reach its reader
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct StreamsArgs {
    /// Number of replies that stream at once
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(1..=10_000))]
    replies: u32,
    /// Chunks per second of each reply
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u32).range(1..=1_000))]
    rate: u32,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
    #[command(flatten)]
    window: Window,
}

/// Runs the command.
pub(super) async fn streams(args: StreamsArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    bench::raise_file_limit(3 * args.replies as usize)?;
    ready(&servers, args.window.wait).await?;
    let load = StreamsLoad { servers, key: DevKey::load(&args.data.data)?, replies: args.replies, rate: args.rate };
    let spinner = spinner("streaming the replies");
    let report = bench::streams(load, args.window.plan()).await;
    spinner.finish_and_clear();
    let report = report?;
    if args.window.output == Output::Json {
        return print_json(&report);
    }
    let times = report.latencies;
    outln!("{} replies at {} chunks/s: {} chunks, {} lost", report.replies, report.rate, report.chunks, report.lost);
    outln!("append to reader: p50 {:.1} ms, p95 {:.1} ms, p99 {:.1} ms", times.p50_ms, times.p95_ms, times.p99_ms);
    Ok(())
}
