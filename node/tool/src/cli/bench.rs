//! `messenger bench`: runs the benchmarks.
//!
//! Owns: the arguments of each measurement, progress while it runs, and printing what it gave.
//! Must not know: how load is made.

mod channel;
mod chat;
mod day;
mod encrypted_group;
mod fan_out;
mod files;
mod inbox;
mod overload;
mod peers;
mod planner;
mod reading;
mod receipts;
mod search;
mod streams;
mod webhooks;

use self::channel::ChannelArgs;
use self::chat::{ChatArgs, XmppArgs};
use self::day::DayArgs;
use self::encrypted_group::EncryptedGroupArgs;
use self::fan_out::FanOutArgs;
use self::files::FilesArgs;
use self::inbox::InboxArgs;
use self::overload::OverloadArgs;
use self::peers::{EtcdArgs, NatsArgs};
use self::planner::PlannerArgs;
use self::reading::{ReadArgs, ReconnectArgs};
use self::receipts::ReceiptsArgs;
use self::search::SearchArgs;
use self::streams::StreamsArgs;
use self::webhooks::WebhooksArgs;
use super::terminal::{bar, spinner};
use super::token::duration;
use super::{CliError, DataArgs, Output, ServerArgs};
use crate::bench::{
    self, Deliver, DeliverReport, Fleet, FleetConfig, IdleSockets, Machine, Plan, Progress, SendReport,
};
use crate::dev_key::DevKey;
use clap::{Args, Subcommand, ValueEnum};
use indicatif::ProgressBar;
use messenger_client::Servers;
use serde::Serialize;
use std::io::Read;
use std::path::PathBuf;
use std::time::Duration;

const SEND_EXAMPLES: &str = "\
Examples:
  messenger bench send
  messenger bench send --clients 16,64,256 --transport rest,socket --seconds 20s
  messenger bench send --transport socket --in-flight 16
  messenger bench send --server http://127.0.0.1:7401 --clients 256 --output json";

const DELIVER_EXAMPLES: &str = "\
Examples:
  messenger bench deliver --rate 1000 --seconds 20
  messenger bench deliver --transport rest --pairs 128 --output json";

const IDLE_EXAMPLES: &str = "\
Examples:
  messenger bench idle-sockets --count 10000 --seconds 30 --pids 1234,1235,1236";

const COMPARE_EXAMPLES: &str = "\
Examples:
  messenger bench send --clients 64 --output json > runs.jsonl
  messenger bench etcd --clients 64 --output json >> runs.jsonl
  messenger bench compare runs.jsonl";

/// Benchmark a running cluster
#[derive(Debug, Args)]
pub struct BenchArgs {
    #[command(subcommand)]
    command: BenchCommand,
}

#[derive(Debug, Subcommand)]
enum BenchCommand {
    Chat(ChatArgs),
    Day(DayArgs),
    Send(SendArgs),
    Deliver(DeliverArgs),
    FanOut(FanOutArgs),
    Channel(ChannelArgs),
    Inbox(InboxArgs),
    Streams(StreamsArgs),
    EncryptedGroup(EncryptedGroupArgs),
    IdleSockets(IdleArgs),
    Read(ReadArgs),
    Search(SearchArgs),
    Receipts(ReceiptsArgs),
    Reconnect(ReconnectArgs),
    Overload(OverloadArgs),
    Files(FilesArgs),
    Webhooks(WebhooksArgs),
    Planner(PlannerArgs),
    Xmpp(XmppArgs),
    Etcd(EtcdArgs),
    Nats(NatsArgs),
    Compare(CompareArgs),
}

/// The transport used to send messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Transport {
    /// One keep-alive connection per client
    Rest,
    /// One realtime WebSocket per client
    Socket,
}

#[derive(Debug, Args)]
struct Window {
    /// Measurement duration: a number with the unit s, m or h
    #[arg(long, default_value = "10s", value_parser = duration)]
    seconds: Duration,
    /// Warm-up duration before the measurement
    #[arg(long, default_value = "2s", value_parser = duration)]
    warmup: Duration,
    /// Maximum time to wait for all nodes to be ready
    #[arg(long, default_value = "30s", value_parser = duration)]
    wait: Duration,
    /// Output format; json prints one object per line
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

impl Window {
    fn plan(&self) -> Plan {
        Plan { warmup: self.warmup, measured: self.seconds }
    }
}

/// Measure send throughput and latency with closed-loop senders
#[derive(Debug, Args)]
#[command(after_help = SEND_EXAMPLES)]
pub struct SendArgs {
    /// Number of senders, each waiting for its ack; comma-separated values run in sequence
    #[arg(long, default_value = "64", value_delimiter = ',', value_parser = clients)]
    clients: Vec<usize>,
    /// Number of threads to send to, spread over the shards [default: one per client]
    #[arg(long)]
    threads: Option<usize>,
    /// Message size in bytes
    #[arg(long, default_value_t = 256, value_parser = payload)]
    payload: usize,
    /// Transport; comma-separated values run in sequence
    #[arg(long, value_enum, default_value = "rest", value_delimiter = ',')]
    transport: Vec<Transport>,
    /// Messages in flight per sender over a socket; REST always has one
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=256))]
    in_flight: u16,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
    #[command(flatten)]
    window: Window,
}

/// Measure latency from the start of a send to delivery on an online device
#[derive(Debug, Args)]
#[command(after_help = DELIVER_EXAMPLES)]
pub struct DeliverArgs {
    /// Total messages per second
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    rate: u32,
    /// Number of sender and receiver pairs; each pair has one thread and uses two different nodes
    #[arg(long, default_value = "64", value_parser = clients)]
    pairs: usize,
    /// Message size in bytes, at least 8
    #[arg(long, default_value_t = 256, value_parser = payload)]
    payload: usize,
    /// Transport used by senders
    #[arg(long, value_enum, default_value = "socket")]
    transport: Transport,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
    #[command(flatten)]
    window: Window,
}

/// Hold idle sockets open to measure their cost on the server
#[derive(Debug, Args)]
#[command(after_help = IDLE_EXAMPLES)]
pub struct IdleArgs {
    /// Number of sockets
    #[arg(long, default_value_t = 1000)]
    count: usize,
    /// How long to keep the sockets open
    #[arg(long, default_value = "10s", value_parser = duration)]
    seconds: Duration,
    /// Ids of local server processes whose memory use is measured before and after
    #[arg(long, value_delimiter = ',')]
    pids: Vec<u32>,
    /// Connect users that the cluster has not seen yet, and include their memory in the result
    #[arg(long)]
    new_users: bool,
    /// Number of groups to create for each user
    #[arg(long, default_value_t = 0, conflicts_with = "new_users")]
    threads: usize,
    /// Number of sockets that share each group
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=250))]
    sharing: u8,
    /// Connect with activity=watched, as the web client does
    #[arg(long)]
    watched: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

/// Compare results of `bench send`, `bench etcd` and `bench nats` in a Markdown table
#[derive(Debug, Args)]
#[command(after_help = COMPARE_EXAMPLES)]
pub struct CompareArgs {
    /// File of results, one JSON object per line [default: standard input]
    file: Option<PathBuf>,
}

fn clients(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(number @ 1..=100_000) => Ok(number),
        _ => Err("expected 1 to 100000".into()),
    }
}

fn payload(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(size @ 0..=65_536) => Ok(size),
        _ => Err("expected 0 to 65536 bytes".into()),
    }
}

/// Runs the command.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: BenchArgs) -> Result<(), CliError> {
    match args.command {
        BenchCommand::Chat(args) => chat::chat(args).await,
        BenchCommand::Day(args) => day::day(args).await,
        BenchCommand::Send(args) => send(args).await,
        BenchCommand::Deliver(args) => deliver(args).await,
        BenchCommand::Streams(args) => streams::streams(args).await,
        BenchCommand::FanOut(args) => fan_out::fan_out(args).await,
        BenchCommand::Channel(args) => channel::channel(args).await,
        BenchCommand::Inbox(args) => inbox::inbox(args).await,
        BenchCommand::EncryptedGroup(args) => encrypted_group::encrypted_group(args).await,
        BenchCommand::IdleSockets(args) => idle(args).await,
        BenchCommand::Read(args) => reading::read(args).await,
        BenchCommand::Search(args) => search::search(args).await,
        BenchCommand::Receipts(args) => receipts::receipts(args).await,
        BenchCommand::Reconnect(args) => reading::reconnect(args).await,
        BenchCommand::Overload(args) => overload::overload(args).await,
        BenchCommand::Files(args) => files::files(args).await,
        BenchCommand::Webhooks(args) => webhooks::webhooks(args).await,
        BenchCommand::Planner(args) => planner::planner(&args),
        BenchCommand::Xmpp(args) => chat::xmpp(args).await,
        BenchCommand::Etcd(args) => peers::etcd(args).await,
        BenchCommand::Nats(args) => peers::nats(args).await,
        BenchCommand::Compare(args) => compare(&args),
    }
}

/// A bar that follows a run.
#[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
fn follow(title: &str, plan: Plan) -> (ProgressBar, Progress) {
    let bar = bar(title, plan.warmup + plan.measured);
    let shown = bar.clone();
    let follow = move |since: std::time::Duration, done: u64| {
        shown.set_position(since.as_millis() as u64);
        let window = since.saturating_sub(plan.warmup).as_secs_f64();
        shown.set_prefix(if window > 0.0 { format!("{:.0}/s", done as f64 / window) } else { "warming up".into() });
    };
    (bar, Box::new(follow))
}

fn print_json<T: Serialize>(value: &T) -> Result<(), CliError> {
    outln!("{}", serde_json::to_string(value).map_err(|e| CliError::Failed(e.to_string()))?);
    Ok(())
}

fn print_runs(output: Output, reports: &[SendReport]) -> Result<(), CliError> {
    match output {
        Output::Json => reports.iter().try_for_each(print_json),
        Output::Text => {
            out!("{}", bench::table(reports));
            Ok(())
        }
    }
}

async fn ready(servers: &Servers, wait: Duration) -> Result<(), CliError> {
    let spinner = spinner("waiting for the cluster");
    let outcome = bench::wait_ready(servers, wait).await;
    spinner.finish_and_clear();
    Ok(outcome?)
}

async fn send(args: SendArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    let most = args.clients.iter().copied().max().unwrap_or(0);
    bench::raise_file_limit(most)?;
    ready(&servers, args.window.wait).await?;
    // A cluster that has just been made has its key by now.
    let key = DevKey::load(&args.data.data)?;
    let mut reports = Vec::new();
    for clients in args.clients {
        for transport in &args.transport {
            let threads = args.threads.unwrap_or(clients).max(1);
            let config = FleetConfig { servers: servers.clone(), key: key.clone(), clients, threads };
            let setting_up = spinner(&format!("creating {threads} threads"));
            let fleet = Fleet::set_up(&config).await;
            setting_up.finish_and_clear();
            let (bar, progress) = follow(&format!("{clients} clients"), args.window.plan());
            let report = match transport {
                Transport::Rest => bench::send_rest(fleet?, args.payload, args.window.plan(), progress).await,
                Transport::Socket => {
                    let in_flight = args.in_flight.into();
                    bench::send_socket(fleet?, args.payload, in_flight, args.window.plan(), progress).await
                }
            };
            bar.finish_and_clear();
            reports.push(report?);
        }
    }
    print_runs(args.window.output, &reports)
}

async fn deliver(args: DeliverArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    let key = DevKey::load(&args.data.data)?;
    bench::raise_file_limit(2 * args.pairs)?;
    ready(&servers, args.window.wait).await?;
    let config = Deliver {
        servers,
        key,
        rate: args.rate,
        pairs: args.pairs,
        payload: args.payload,
        rest: args.transport == Transport::Rest,
        warmup: args.window.warmup,
        measured: args.window.seconds,
    };
    let (bar, progress) = follow("delivering", args.window.plan());
    let report = bench::deliver(config, progress).await;
    bar.finish_and_clear();
    let report = report?;
    match args.window.output {
        Output::Json => print_json(&report),
        Output::Text => {
            out!("{}", deliver_text(&report));
            Ok(())
        }
    }
}

fn deliver_text(report: &DeliverReport) -> String {
    let latencies = report.latencies;
    format!(
        "{} pairs over {}, target {} messages/s, {:.0} s\n\
         sent {}, received {}, missing {}, errors {:?}\n\
         send-to-delivery latency: p50 {:.2} ms, p95 {:.2} ms, p99 {:.2} ms, max {:.2} ms\n\
         load generator lag: {:.2} ms (p99)\n",
        report.pairs,
        report.transport,
        report.rate,
        report.seconds,
        report.sent,
        report.received,
        report.missing,
        report.errors,
        latencies.p50_ms,
        latencies.p95_ms,
        latencies.p99_ms,
        latencies.max_ms,
        report.lag_p99_ms
    )
}

async fn idle(args: IdleArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    let key = DevKey::load(&args.data.data)?;
    bench::raise_file_limit(args.count)?;
    ready(&servers, Duration::from_secs(30)).await?;
    let spinner = spinner("opening sockets");
    let shown = spinner.clone();
    let progress: Progress = Box::new(move |_, open| shown.set_message(format!("{open} sockets open")));
    let IdleArgs { count, seconds: hold, pids, new_users, threads, sharing, watched, .. } = args;
    let config = IdleSockets { servers, key, count, hold, pids, new_users, threads, sharing: sharing.into(), watched };
    let report = bench::idle_sockets(config, progress).await;
    spinner.finish_and_clear();
    let report = report?;
    if args.output == Output::Json {
        return print_json(&report);
    }
    outln!("{} sockets open, {} lost, opened in {:.1} s", report.open, report.lost, report.opened_in_s);
    if let Some(bytes) = report.bytes_per_socket {
        outln!("server memory grew by {bytes:.0} bytes per socket");
    }
    if let Some(bytes) = report.bytes_per_further_socket {
        outln!("for the second half of the sockets: {bytes:.0} bytes per socket");
    }
    if let Some(cores) = report.cores {
        outln!("the servers used {cores:.3} cores to hold them");
    }
    Ok(())
}

fn compare(args: &CompareArgs) -> Result<(), CliError> {
    let mut text = String::new();
    match &args.file {
        Some(path) => {
            text = messenger_base::files::text(path).map_err(|error| CliError::Failed(error.to_string()))?;
        }
        None => drop(std::io::stdin().read_to_string(&mut text)?),
    }
    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
    let runs = lines.map(|(number, line)| {
        serde_json::from_str(line)
            .map_err(|e| CliError::Failed(format!("line {} is not a benchmark result: {e}", number + 1)))
    });
    let runs: Vec<SendReport> = runs.collect::<Result<_, _>>()?;
    out!("{}", bench::compare(&runs, &Machine::this()));
    Ok(())
}
