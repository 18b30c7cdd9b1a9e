//! `messenger serve`: one node.
//!
//! Owns: the command's flags and the mapping of start-up errors to lines and statuses.
//! Must not know: how a node is put together (see [`messenger_node::boot`]).

use super::backup::{CreateOptions, create, line, missing_files_warning};
use super::cert::TrustArgs;
use super::credential::CredentialArgs;
use super::exit::CliError;
use super::operators::AdminArgs;
use indicatif::ProgressBar;
use messenger_base::config::{Config, Overrides};
use messenger_base::variables::{self, UnknownVariable};
use messenger_client::ServerUrl;
use messenger_gateway::Pages;
use messenger_node::boot::{self, BootError, Join, Joining, MakeBackup};
use messenger_proto::version::Versions;
use nix::sys::stat::{Mode, umask};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Run one node; SIGTERM drains and stops it
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  messenger serve --config node.toml
  MESSENGER_LOG=debug messenger serve --config node.toml
  messenger serve --config new.toml --join http://10.0.0.1:7601

A configuration without cluster.nodes describes a node that joins an existing cluster. It sets the cluster id and,
under [node], zone, client_addr, peer_addr, admin_addr and data_dir; the cluster assigns the node id. --join and the
credential in --credential-file (`messenger credential NAME --role join`) are required on the first start and ignored
afterwards.

Nodes can share one file: --host (MESSENGER_HOST) selects the entry of cluster.nodes whose peer_addr has that host. A
node that is not listed joins with ports 7401, 7501 and 7601 on that host. The first listed node bootstraps the
cluster. `messenger config check` reports all problems in a configuration, and `config print` prints the effective
configuration.

To change a node's addresses or zone, edit its configuration and restart it. If all nodes move at once, pass the new
peer_addr of one node to every node with --contact.

Flags override MESSENGER_* variables, which override the file. An empty variable is treated as unset.

SIGTERM or Ctrl-C drains the node, which then exits with status 0; a second signal stops it immediately, with status
11. SIGHUP reloads the file and applies [limits], [rate_limits], [proxies], [web], allowed_origins, token keys,
operators and certificates; if anything is invalid, nothing changes. The log lists changed settings that require a
restart. Under systemd (Type=notify), the node reports readiness and shutdown, and sends watchdog notifications.")]
pub struct ServeArgs {
    /// The node's configuration file
    #[arg(long, env = "MESSENGER_CONFIG", value_name = "FILE")]
    config: PathBuf,
    /// Join a running cluster through the admin URL of any of its nodes; repeatable or comma-separated, tried in order
    #[arg(long, env = "MESSENGER_JOIN", value_name = "URL", value_delimiter = ',')]
    join: Vec<ServerUrl>,
    /// Support one additional version that has no features, for upgrade tests
    #[arg(long, hide = true)]
    rehearse_next_version: bool,
    #[command(flatten)]
    credential: CredentialArgs,
    /// For HTTPS to other nodes' admin listeners, trust the CA certificates in this PEM file instead of `tls.peer.ca`;
    /// `MESSENGER_CA` does the same for --join, and adds to `tls.peer.ca` for scheduled backups
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    #[command(flatten)]
    overrides: Overrides,
}

/// Whom to ask. Who has authorities vouch for nodes has them vouch for operators' listeners too, if nothing else is said.
fn joining(args: &ServeArgs, config: &Config) -> Joining {
    let inherited = variables::value("MESSENGER_CA");
    let trust = TrustArgs::default().or(args.ca.as_deref()).or(inherited.as_deref().map(Path::new));
    let (admins, credential) = (args.join.clone(), args.credential.clone());
    let authorities = config.tls.peer.as_ref().map(|files| files.ca.clone());
    Box::new(move || {
        let unusable = |error: CliError| BootError::Config(error.to_string());
        let trust = trust.trust_or(authorities.as_deref()).map_err(unusable)?;
        let admins = admins.into_iter().map(|admin| admin.trusting(&trust)).collect();
        Ok(Join { admins, credential: credential.authorization().map_err(unusable)? })
    })
}

/// How the node backs its cluster up: as `messenger backup create` does, through nodes' listeners for operators. An
/// inherited variable may belong to another cluster, so none replaces the configured CA or supplies the credential.
fn backing_up(args: &ServeArgs, config: &Config) -> MakeBackup {
    let trust = TrustArgs::default().or(args.ca.as_deref());
    let inherited = variables::value("MESSENGER_CA").filter(|_| args.ca.is_none()).map(PathBuf::from);
    let operator = config.backup.as_ref().and_then(|backup| backup.operator.clone());
    let (data, authorities) = (config.node.data_dir.clone(), config.tls.peer.as_ref().map(|files| files.ca.clone()));
    let scheme = if config.tls.admin.is_some() { "https" } else { "http" };
    let options = CreateOptions { full: false, files: config.backup.as_ref().is_some_and(|backup| backup.files) };
    Box::new(move |store, listeners, stop| {
        let trust = trust.clone().or(authorities.as_deref()).adding(inherited.as_deref());
        let admin = AdminArgs::of_node(scheme, &listeners, trust, operator.clone(), data.clone())
            .map(AdminArgs::ignoring_variables);
        Box::pin(async move {
            let stop = async { CliError::Failed(stop.await) };
            let made = async { create(&store, &admin?, options, |_| ProgressBar::hidden(), stop).await };
            let manifest = made.await.map_err(|error| error.to_string())?.manifest;
            if let Some(warning) = missing_files_warning(&manifest) {
                tracing::warn!("{warning}");
            }
            Ok(line(&manifest))
        })
    })
}

/// Replaces this process with a new one that has the same id and arguments. Returns only if that fails.
fn restart(why: &str) -> CliError {
    tracing::info!("{why}");
    let error = match std::env::current_exe() {
        Ok(program) => Command::new(program).args(std::env::args_os().skip(1)).exec(),
        Err(error) => error,
    };
    CliError::Failed(format!("{why}, but that failed: {error}"))
}

/// Runs the node; `unknown` are variables that have no effect on it.
///
/// # Errors
/// [`CliError`] when it can't start, or had to stop.
pub fn run(args: &ServeArgs, unknown: &[UnknownVariable]) -> Result<(), CliError> {
    let loaded = Config::load(&args.config, &args.overrides).map_err(|error| CliError::Config(error.to_string()))?;
    let config = Config { file: Some(args.config.clone()), ..loaded };
    boot::start_logging(&config.log);
    for variable in unknown {
        tracing::warn!("{variable}");
    }
    let again = (args.config.clone(), args.overrides.clone());
    let reload = Box::new(move || Config::load(&again.0, &again.1));
    let join = (!args.join.is_empty()).then(|| joining(args, &config));
    let backup = backing_up(args, &config);
    if config.backup.is_some() {
        // What it writes to a directory is for its owner.
        umask(Mode::from_bits_truncate(0o077));
    }
    let spoken = Versions::SPOKEN;
    let versions = if args.rehearse_next_version { spoken.rehearsing() } else { spoken };
    boot::run(config, join, backup, reload, versions, Pages::new(messenger_web::FILES)).map_err(|error| {
        let line = error.to_string();
        match error {
            BootError::Restart => restart(&line),
            BootError::Config(_) => CliError::Config(line),
            BootError::Address { .. } => CliError::Address(line),
            BootError::WrongData(_) => CliError::WrongData(line),
            BootError::CorruptData(_) => CliError::CorruptData(line),
            BootError::Storage(_) => CliError::Storage(line),
            BootError::Refused(_) | BootError::Outdated(_) => CliError::Refused(line),
            BootError::Version(_) => CliError::Version(line),
            BootError::Unreachable(_) => CliError::Unreachable(line),
            BootError::CutShort { .. } => CliError::CutShort(line),
            BootError::Runtime(_) => CliError::Failed(line),
        }
    })
}
