//! `messenger doctor`: checks a node and names the fix for each problem.
//!
//! Owns: the arguments, the list of checks, their deadline, and the exit status.
//! Must not know: how a check reaches its verdict.
//! Invariants: every check reports at least one finding; a check that cannot run is skipped and never passes; nothing is
//! written before the process has switched to the node's user.

mod certificates;
mod cluster;
mod host;
mod node;
mod permissions;
mod process;
mod public_url;
mod redundancy;
mod report;
mod restore;
mod scrub;
mod services;
mod settings;
mod sign_in;
mod upload;
mod websocket;

use super::credential::CredentialArgs;
use super::{CliError, Output};
use clap::Args;
use futures_util::future::join_all;
use messenger_base::config::Overrides;
use messenger_client::ServerUrl;
use node::LocalNode;
use public_url::PublicUrl;
use report::{Finding, Report};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

const INSTALLED_CONFIG: &str = "/etc/messenger/node.toml";
const DAY_SECONDS: u64 = 86_400;

const EXAMPLES: &str = "Examples:
  sudo messenger doctor
  sudo messenger doctor --url https://chat.example.org --output json
  docker compose exec node-1 messenger doctor

Run it on the node's host or in its container. The node can be running or stopped.

Reads node.env, cluster/operator.secret and cluster/ca/ca.pem from the directory of the configuration file, if they
exist. When run as root, it then switches to the node's user.

Exits with status 1 if a check fails, and with status 3 if the configuration cannot be loaded.";

/// Check a node and its host, and show how to fix each problem
#[derive(Debug, Args)]
#[command(after_help = help())]
pub struct DoctorArgs {
    /// The node's configuration file
    #[arg(long, env = "MESSENGER_CONFIG", value_name = "FILE", default_value = INSTALLED_CONFIG)]
    config: PathBuf,
    /// The URL that users open; repeatable or comma-separated [default: web.servers, tls.acme.names, or the node's
    /// client address]
    #[arg(long, value_name = "URL", value_delimiter = ',')]
    url: Vec<PublicUrl>,
    /// Admin URL of this node [default: its admin address in the configuration]
    #[arg(long, value_name = "URL")]
    admin: Option<ServerUrl>,
    /// Trust the CA certificates in this PEM file, in addition to the cluster's and the system's
    #[arg(long, env = "MESSENGER_CA", value_name = "FILE")]
    ca: Option<PathBuf>,
    #[command(flatten)]
    credential: CredentialArgs,
    /// The directory or bucket that contains the backups [default: backup.place]
    #[arg(long, value_name = "PLACE")]
    backups: Option<String>,
    /// Also exit with status 1 if there is a warning or a skipped check
    #[arg(long)]
    strict: bool,
    /// Timeout of each check, in seconds
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=600))]
    timeout: u64,
    /// Output format
    #[arg(long, value_enum, default_value_t = Output::Text)]
    output: Output,
    #[command(flatten)]
    overrides: Overrides,
}

type Check = fn(&LocalNode) -> Vec<Finding>;

/// Each check runs on a separate thread, so a hung file system blocks neither the other checks nor the deadline.
const CHECKS: &[(&str, Check)] = &[
    ("configuration", services::configuration),
    ("node", |node| wait_for(cluster::readiness(node))),
    ("settings", |node| wait_for(settings::check(node))),
    ("open-files", host::open_files),
    ("clock", |node| wait_for(cluster::clock(node))),
    ("disk-sync", host::disk_sync),
    ("disk-space", host::disk_space),
    ("certificates", |node| wait_for(certificates::check(node))),
    ("peers", |node| wait_for(cluster::peers(node))),
    ("redundancy", |node| wait_for(redundancy::check(node))),
    ("restore", |node| wait_for(restore::check(node))),
    ("storage", |node| wait_for(services::storage(node))),
    ("scrub", |node| wait_for(scrub::check(node))),
    ("mail", |node| wait_for(services::mail(node))),
    ("ldap", |node| wait_for(services::ldap(node))),
    ("sign-in", |node| wait_for(sign_in::check(node))),
    ("websocket", |node| wait_for(websocket::check(node))),
    ("upload", |node| wait_for(upload::check(node))),
    ("backup", |node| wait_for(services::backup(node))),
    ("backup-location", |node| wait_for(restore::backup_location(node))),
];

fn help() -> String {
    let names: Vec<&str> = CHECKS.iter().map(|(name, _)| *name).collect();
    let lines: Vec<String> = names.chunks(7).map(|line| line.join(", ")).collect();
    format!("Checks:\n  {}\n\n{EXAMPLES}", lines.join(",\n  "))
}

fn wait_for(check: impl Future<Output = Vec<Finding>>) -> Vec<Finding> {
    Handle::current().block_on(check)
}

/// Runs the command.
///
/// # Errors
/// [`CliError::Failed`] when a check fails, and [`CliError::Config`] when the configuration cannot be loaded.
pub async fn run(args: DoctorArgs) -> Result<(), CliError> {
    let (output, strict, limit) = (args.output, args.strict, Duration::from_secs(args.timeout));
    let mut report = Report::default();
    let node = match bounded(limit, move || LocalNode::load(args).map(Arc::new)).await.and_then(|loaded| loaded) {
        Ok(node) => node,
        Err(error) => {
            let fix = "Correct the file or option, select the node's file with --config, or run the command with sudo.";
            report.add("configuration", vec![Finding::failed(error.to_string(), fix)]);
            report.print(output);
            return Err(CliError::Config("the configuration could not be loaded, so no other check was run".into()));
        }
    };
    let running = CHECKS.iter().map(|&(name, check)| {
        let node = Arc::clone(&node);
        async move { (name, bounded(limit, move || check(&node)).await) }
    });
    for (name, outcome) in join_all(running).await {
        let fix = "Look for a hung disk or mount (`dmesg`) or a firewall that drops packets, or raise --timeout.";
        report.add(name, outcome.unwrap_or_else(|error| vec![Finding::failed(error.to_string(), fix)]));
    }
    report.print(output);
    report.outcome(strict)
}

async fn bounded<T: Send + 'static>(limit: Duration, work: impl FnOnce() -> T + Send + 'static) -> Result<T, CliError> {
    let finished = timeout(limit, spawn_blocking(work)).await;
    let finished =
        finished.map_err(|_| CliError::Failed(format!("the check timed out after {} s", limit.as_secs())))?;
    finished.map_err(|error| CliError::Failed(format!("the check did not finish: {error}")))
}

fn now_seconds() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_names_every_check() {
        let command = DoctorArgs::augment_args(clap::Command::new("doctor"));
        let help = command.get_after_help().unwrap().to_string();
        let listed: Vec<_> = help.split([' ', ',', '\n']).collect();
        for (name, _) in CHECKS {
            assert!(listed.contains(name), "{name} is missing from {help}");
        }
    }

    #[tokio::test]
    async fn a_blocked_check_times_out() {
        let (release, blocked) = std::sync::mpsc::channel::<()>();
        let outcome = bounded(Duration::from_millis(10), move || blocked.recv().is_ok()).await;
        drop(release);
        assert!(outcome.unwrap_err().to_string().contains("timed out"));
    }
}
