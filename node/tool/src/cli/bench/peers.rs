//! `messenger bench etcd` and `messenger bench nats`: the same load on other systems.
//!
//! Owns: their arguments.
//! Must not know: how load is made, or how those systems are started.

use super::{Window, clients, follow, payload, print_runs};
use crate::bench::{self, EtcdLoad, NatsLoad};
use crate::cli::CliError;
use clap::Args;

const ETCD_EXAMPLES: &str = "\
Examples:
  messenger bench etcd
  messenger bench etcd --endpoint http://127.0.0.1:2379 --clients 16,64,256 --output json";

const NATS_EXAMPLES: &str = "\
Examples:
  messenger bench nats --server 127.0.0.1:4222 --replicas 1
  messenger bench nats --clients 64,256,1024 --output json";

/// Run the same closed-loop load against etcd: each put writes a new key
#[derive(Debug, Args)]
#[command(after_help = ETCD_EXAMPLES)]
pub struct EtcdArgs {
    /// Client URL of an etcd member; repeatable or comma-separated
    #[arg(
        long = "endpoint",
        value_delimiter = ',',
        default_value = "http://127.0.0.1:23791,http://127.0.0.1:23792,http://127.0.0.1:23793"
    )]
    endpoints: Vec<String>,
    /// HTTP/2 connections per member, shared by the clients
    #[arg(long, default_value_t = 1)]
    connections: usize,
    /// Number of closed-loop clients; comma-separated values run in sequence
    #[arg(long, default_value = "64", value_delimiter = ',', value_parser = clients)]
    clients: Vec<usize>,
    /// Value size in bytes
    #[arg(long, default_value_t = 256, value_parser = payload)]
    payload: usize,
    #[command(flatten)]
    window: Window,
}

/// Run the same closed-loop load against NATS: each publish waits for the stream's acknowledgement
#[derive(Debug, Args)]
#[command(after_help = NATS_EXAMPLES)]
pub struct NatsArgs {
    /// Address of a NATS server; repeatable or comma-separated
    #[arg(long = "server", value_delimiter = ',', default_value = "127.0.0.1:14221,127.0.0.1:14222,127.0.0.1:14223")]
    servers: Vec<String>,
    /// Number of stream replicas
    #[arg(long, default_value_t = 3)]
    replicas: usize,
    /// Number of closed-loop publishers, each with one connection; comma-separated values run in sequence
    #[arg(long, default_value = "64", value_delimiter = ',', value_parser = clients)]
    clients: Vec<usize>,
    /// Message size in bytes
    #[arg(long, default_value_t = 256, value_parser = payload)]
    payload: usize,
    #[command(flatten)]
    window: Window,
}

/// Runs `messenger bench etcd`.
///
/// # Errors
/// [`CliError`].
pub(super) async fn etcd(args: EtcdArgs) -> Result<(), CliError> {
    let mut reports = Vec::new();
    for clients in args.clients {
        let load = EtcdLoad {
            endpoints: args.endpoints.clone(),
            clients,
            connections: args.connections,
            payload: args.payload,
            plan: args.window.plan(),
            wait: args.window.wait,
        };
        let (bar, progress) = follow(&format!("etcd, {clients} clients"), args.window.plan());
        let report = bench::etcd_put(load, progress).await;
        bar.finish_and_clear();
        reports.push(report.map_err(CliError::Unreachable)?);
    }
    print_runs(args.window.output, &reports)
}

/// Runs `messenger bench nats`.
///
/// # Errors
/// [`CliError`].
pub(super) async fn nats(args: NatsArgs) -> Result<(), CliError> {
    bench::raise_file_limit(args.clients.iter().copied().max().unwrap_or(0))?;
    let mut reports = Vec::new();
    for clients in args.clients {
        let load = NatsLoad {
            servers: args.servers.clone(),
            clients,
            replicas: args.replicas,
            payload: args.payload,
            plan: args.window.plan(),
            wait: args.window.wait,
        };
        let (bar, progress) = follow(&format!("NATS, {clients} clients"), args.window.plan());
        let report = bench::nats_publish(load, progress).await;
        bar.finish_and_clear();
        reports.push(report.map_err(CliError::Unreachable)?);
    }
    print_runs(args.window.output, &reports)
}
