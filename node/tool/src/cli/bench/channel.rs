//! `messenger bench channel`.
//!
//! Owns: its arguments, and printing the results.
//! Must not know: how the channels are built or measured.

use super::{print_json, ready};
use crate::bench::{self, ChannelLoad, ChannelReport, CostRatio};
use crate::cli::terminal::spinner;
use crate::cli::{CliError, DataArgs, Output, ServerArgs};
use crate::dev_key::DevKey;
use clap::{Args, value_parser};
use std::time::Duration;

const EXAMPLES: &str = "\
The command builds a large channel, and a small one that has only the online members. It then sends to both and joins both, in
alternating rounds. It leaves both behind as private channels.

Examples:
  messenger bench channel
  messenger bench channel --members 1000 --online 200 --pids 1234,1235,1236 --output json";

/// Measure delivery in a large channel, and compare its sends and joins with those of a small one
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ChannelArgs {
    /// Number of members of the large channel, including those who join during the run
    #[arg(long, default_value_t = 10_000, value_parser = value_parser!(u16).range(2..=10_000))]
    members: u16,
    /// Number of members with an online device
    #[arg(long, default_value_t = 2_000, value_parser = value_parser!(u16).range(1..10_000))]
    online: u16,
    /// Number of messages sent to each channel
    #[arg(long, default_value_t = 100, value_parser = value_parser!(u16).range(1..))]
    messages: u16,
    /// Number of joins of each channel
    #[arg(long, default_value_t = 40, value_parser = value_parser!(u16).range(1..10_000))]
    joins: u16,
    /// Messages or joins per second
    #[arg(long, default_value_t = 5, value_parser = value_parser!(u32).range(1..=1_000))]
    rate: u32,
    /// Ids of local server processes whose CPU time is measured
    #[arg(long, value_delimiter = ',')]
    pids: Vec<u32>,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

/// Runs the command.
pub(super) async fn channel(args: ChannelArgs) -> Result<(), CliError> {
    let [members, online, messages, joins] = [args.members, args.online, args.messages, args.joins].map(usize::from);
    if members < online + joins {
        return Err(CliError::Usage("--members must be at least --online plus --joins".into()));
    }
    let servers = args.server.servers(&args.data)?;
    bench::raise_file_limit(online)?;
    ready(&servers, Duration::from_secs(30)).await?;
    let (key, every) = (DevKey::load(&args.data.data)?, Duration::from_secs(1) / args.rate);
    let load = ChannelLoad { servers, key, members, online, messages, joins, every, pids: args.pids };
    let spinner = spinner("creating the channels");
    let shown = spinner.clone();
    let report = bench::channel(load, move |phase| shown.set_message(phase)).await;
    spinner.finish_and_clear();
    let report = report?;
    if args.output == Output::Json {
        return print_json(&report);
    }
    print_text(&report);
    Ok(())
}

fn print_text(report: &ChannelReport) {
    outln!("{} members online; times in ms", report.online);
    outln!("members  operation  response p50  response p99  reached all p50  reached all p99  server CPU");
    for channel in [&report.large, &report.small] {
        for (name, cost) in [("send", &channel.send), ("join", &channel.join)] {
            outln!(
                "{:>7}  {name:<9}  {:>12.1}  {:>12.1}  {:>15.1}  {:>15.1}  {:>10}",
                channel.members,
                cost.response.p50_ms,
                cost.response.p99_ms,
                cost.reached_all.p50_ms,
                cost.reached_all.p99_ms,
                cost.cpu_ms.map_or("-".to_owned(), |cpu| format!("{cpu:.1}"))
            );
        }
    }
    for (name, CostRatio { response, cpu }) in [("send", report.send_ratio), ("join", report.join_ratio)] {
        let cpu = cpu.map(|cpu| format!(", {cpu:.2} times the CPU time")).unwrap_or_default();
        outln!("a {name} in the large channel takes {response:.2} times as long{cpu}");
    }
    outln!("receipt and presence frames: {}", report.receipt_and_presence_frames);
}
