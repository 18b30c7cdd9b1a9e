//! `messenger bench chat` and `messenger bench xmpp`.
//!
//! Owns: their arguments, and printing each measurement as soon as it ends.
//! Must not know: how load is generated.

use super::{Transport, Window, clients, print_json, ready};
use crate::bench::{
    self, Chat, ChatEvent, ChatMode, ChatObserver, ChatReport, ChatTarget, DELIVERY_P95_MS, GROUP_SIZE_MAX,
    MessengerTarget, PAYLOAD_MIN, SEND_P95_MS, Workload, XmppTarget,
};
use crate::cli::terminal::spinner;
use crate::cli::token::duration;
use crate::cli::{CliError, DataArgs, Output, ServerArgs};
use crate::dev_key::DevKey;
use clap::builder::RangedU64ValueParser;
use clap::{Args, ValueEnum};
use serde_json::json;
use std::time::Duration;

const CHAT_EXAMPLES: &str = "\
Each pair has a sender, and a receiver who is online over a WebSocket. Every message goes to a random thread.
In an open loop, latency is measured from the time at which a send was scheduled. The command exits with an error if an
accepted message is not delivered.

Examples:
  messenger bench chat --pids 1234,1235,1236
  messenger bench chat --mode open --output json
  messenger bench chat --groups 0 --no-read
  messenger bench chat --transport socket
  messenger bench chat --rate 1000 --rounds 6 --seconds 5s";

const XMPP_EXAMPLES: &str = "\
The server must serve the domain localhost without TLS, support stream management (XEP-0198), and have the accounts s0 and r0,
s1 and r1, and so on for every pair. `make bench` sets up ejabberd that way.

Examples:
  messenger bench xmpp --server 127.0.0.1:5222 --mode open";

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Mode {
    /// Each sender waits for its response before it sends again
    Closed,
    /// After the closed loop, find the highest rate with sends within 100 ms and deliveries within 200 ms at p95
    Open,
}

fn between(least: usize, most: usize) -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(least as u64..=most as u64)
}

#[derive(Debug, Args)]
struct LoadArgs {
    /// Number of pairs of users, each with a 1:1 thread
    #[arg(long, default_value = "2000", value_parser = clients)]
    pairs: usize,
    /// Message size in bytes
    #[arg(long, default_value_t = 256, value_parser = between(PAYLOAD_MIN, 65_536))]
    payload: usize,
    /// How sends are scheduled
    #[arg(long, value_enum, default_value = "closed")]
    mode: Mode,
    /// Run an open loop at this many messages per second, instead of --mode
    #[arg(long, conflicts_with = "mode", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    rate: Option<u32>,
    /// Number of concurrent sends in a closed loop
    #[arg(long, default_value = "256", value_parser = clients)]
    senders: usize,
    /// Maximum number of concurrent sends in an open loop
    #[arg(long, default_value = "1024", value_parser = clients)]
    connections: usize,
    /// Number of consecutive measurements in the closed loop or at --rate
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    rounds: u32,
    /// Number of rates that --mode open tries; each halves the remaining range
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u32).range(1..=20))]
    steps: u32,
    /// Measurement duration at each of those rates
    #[arg(long, default_value = "5s", value_parser = duration)]
    step_seconds: Duration,
    /// Ids of local server processes whose processor time is measured
    #[arg(long, value_delimiter = ',')]
    pids: Vec<u32>,
    #[command(flatten)]
    window: Window,
}

/// Measure realistic traffic: many users and threads, with receivers that acknowledge and mark messages as read
#[derive(Debug, Args)]
#[command(after_help = CHAT_EXAMPLES)]
pub struct ChatArgs {
    /// Number of groups, whose members are taken from the pairs
    #[arg(long, default_value_t = 100, value_parser = between(0, 100_000))]
    groups: usize,
    /// Number of members of a group, including its sender
    #[arg(long, default_value_t = 8, value_parser = between(2, GROUP_SIZE_MAX))]
    group_size: usize,
    /// Percentage of messages that go to groups
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u8).range(0..=100))]
    group_percent: u8,
    /// Only acknowledge messages; do not mark them as read
    #[arg(long)]
    no_read: bool,
    /// How messages are sent; with socket, senders are online and also receive receipts
    #[arg(long, value_enum, default_value = "rest")]
    transport: Transport,
    #[command(flatten)]
    load: LoadArgs,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

/// Run the load of `bench chat --groups 0 --no-read` against an XMPP server
#[derive(Debug, Args)]
#[command(after_help = XMPP_EXAMPLES)]
pub struct XmppArgs {
    /// Address of the server's client listener
    #[arg(long, default_value = "127.0.0.1:5222")]
    server: String,
    /// Password of the benchmark's accounts
    #[arg(long, default_value = "bench")]
    password: String,
    #[command(flatten)]
    load: LoadArgs,
}

/// Runs `bench chat`.
pub(super) async fn chat(args: ChatArgs) -> Result<(), CliError> {
    let ChatArgs { groups, group_size, group_percent, no_read, transport, load, server, data } = args;
    let servers = server.servers(&data)?;
    ready(&servers, load.window.wait).await?;
    let over_socket = transport == Transport::Socket;
    let target = MessengerTarget { servers, key: DevKey::load(&data.data)?, read: !no_read, over_socket };
    bench::raise_file_limit(load.pairs + if over_socket { load.pairs } else { load.senders.max(load.connections) })?;
    let workload = Workload { pairs: load.pairs, groups, group_size, group_percent, payload: load.payload };
    run(ChatTarget::Messenger(target), workload, load).await
}

/// Runs `bench xmpp`.
pub(super) async fn xmpp(args: XmppArgs) -> Result<(), CliError> {
    let XmppArgs { server, password, load } = args;
    bench::raise_file_limit(2 * load.pairs)?;
    let workload = Workload { pairs: load.pairs, groups: 0, group_size: 2, group_percent: 0, payload: load.payload };
    run(ChatTarget::Xmpp(XmppTarget { server, password }), workload, load).await
}

async fn run(target: ChatTarget, workload: Workload, load: LoadArgs) -> Result<(), CliError> {
    let LoadArgs { mode, rate, senders, connections, rounds, steps, step_seconds, pids, window, .. } = load;
    if window.seconds.is_zero() || step_seconds.is_zero() {
        return Err(CliError::Failed("--seconds and --step-seconds must be at least 1s".into()));
    }
    let mode = match (rate, mode) {
        (Some(rate), _) => ChatMode::Fixed(rate),
        (None, Mode::Closed) => ChatMode::Closed,
        (None, Mode::Open) => ChatMode::Search { steps, step: step_seconds },
    };
    let (spinner, output) = (spinner("setting up"), window.output);
    let (shown, (report_missing, missing)) = (spinner.clone(), tokio::sync::watch::channel(0));
    let observer: ChatObserver = Box::new(move |event| match event {
        ChatEvent::Began(phase) => shown.set_message(phase),
        ChatEvent::Measured(report) => {
            report_missing.send_modify(|missing| *missing += report.missing);
            shown.suspend(|| match output {
                Output::Json => outln!("{}", json!(report)),
                Output::Text => out!("{}", text(report)),
            });
        }
    });
    let config = Chat { target, workload, mode, senders, connections, rounds, plan: window.plan(), pids };
    let best = bench::chat(config, observer).await;
    spinner.finish_and_clear();
    let best = best?;
    if matches!(mode, ChatMode::Search { .. }) {
        let limits = format!("sends within {SEND_P95_MS} ms and deliveries within {DELIVERY_P95_MS} ms at p95");
        match (output, best.as_ref().and_then(|report| report.rate)) {
            (Output::Json, _) => print_json(&json!({ "highest_within_limits": best }))?,
            (Output::Text, Some(rate)) => outln!("highest rate with {limits}: {rate}/s"),
            (Output::Text, None) => outln!("no rate that was tried kept {limits}"),
        }
    }
    let missing = *missing.borrow();
    if missing > 0 {
        return Err(CliError::Failed(format!("{missing} accepted messages were not delivered")));
    }
    Ok(())
}

fn text(report: &ChatReport) -> String {
    let ChatReport { delivered_per_s, send, delivery, unsent, missing, errors, .. } = report;
    let pace = report.rate.map_or_else(|| "closed loop".to_owned(), |rate| format!("open loop at {rate}/s"));
    let mut lines = vec![format!("{pace}: {delivered_per_s:.0} messages delivered per second")];
    for (name, of) in [("send", send), ("delivery", delivery)] {
        lines.push(format!("  {name}: p50 {:.1} ms, p95 {:.1} ms, p99 {:.1} ms", of.p50_ms, of.p95_ms, of.p99_ms));
    }
    for (name, micros) in [("server", report.server_cpu_us), ("load generator", report.load_cpu_us)] {
        lines.extend(micros.map(|micros| format!("  {name} processor time: {micros:.0} µs per message")));
    }
    if unsent + missing > 0 || !errors.is_empty() {
        lines.push(format!("  not sent: {unsent}, not delivered: {missing}, errors: {errors:?}"));
    }
    lines.join("\n") + "\n"
}
