//! `messenger dev`: a local cluster of real processes.
//!
//! Owns: the layout of its directory, its children and what it prints.
//! Must not know: what a node does inside; it only starts `messenger serve` and asks `/readyz`.
//! Invariants: it restarts no child and does not outlive them; no child outlives it (each watches a pipe it holds); the
//! directory, once made, starts the same cluster again.

mod children;
mod isolation;
mod layout;
mod mail;

use super::exit::{CliError, INCOMPLETE};
use children::{Children, addresses_are_free, ports_are_free};
pub use layout::Layout;
use messenger_base::config::{ConfigError, check_origin};
use messenger_proto::ids::BackupId;
use messenger_raft::store::migrations;
use std::path::PathBuf;
use std::time::Duration;

/// How long the nodes may take until they are ready.
const READY_WITHIN: Duration = Duration::from_mins(1);
/// How long a drain may take before the children are killed.
const DRAIN_WITHIN: Duration = Duration::from_secs(20);
/// The file that records a completed restore.
const RESTORED: &str = "restored";

/// Run a local cluster on 127.0.0.1 until interrupted
#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  messenger dev\n  messenger dev --nodes 5 --shards 64 --data /tmp/cluster --base-port 9000\n  messenger dev --origin http://localhost:3000\n  messenger dev --data /tmp/restored --base-port 9000 --restore /var/backups/messenger"
)]
pub struct DevArgs {
    /// Number of nodes, 1 to 9
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=layout::NODES_MAX.cast_signed()))]
    nodes: u16,
    /// Number of shards of a new cluster; turns automatic splitting off [default: two per node, split automatically]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=4096))]
    shards: Option<u32>,
    /// Data directory of the cluster
    #[arg(long, env = "MESSENGER_HOME", default_value = ".messenger")]
    data: PathBuf,
    /// Client port of the first node; peer ports are 100 higher and admin ports 200 higher
    #[arg(long, default_value_t = 7401, value_parser = clap::value_parser!(u16).range(1024..=65000))]
    base_port: u16,
    #[arg(
        long = "origin",
        value_name = "URL",
        value_delimiter = ',',
        value_parser = origin,
        help = "Browser origin allowed to use the API; repeatable or comma-separated. Saved for later starts \
             [default: http://localhost:5173]"
    )]
    origins: Vec<String>,
    #[arg(
        long,
        value_name = "PLACE",
        help = "Location for photos and files, such as s3://BUCKET/PREFIX with credentials from the AWS_* \
             environment variables. Saved for later starts [default: a directory next to the nodes' data]"
    )]
    media: Option<String>,
    /// When creating the cluster, restore the latest state from this location; the cluster then never sends push
    /// notifications or mail
    #[arg(long, value_name = "PLACE")]
    restore: Option<String>,
    /// Restore this backup, without the log that follows it
    #[arg(long, value_name = "ID", requires = "restore")]
    backup: Option<BackupId>,
    /// Restore a continuous backup to this time, as with `messenger restore --at`
    #[arg(long, value_name = "TIME", requires = "restore")]
    at: Option<String>,
    /// Earlier state of the location
    #[arg(long, value_name = "TIME", requires = "restore", help = super::backup::AS_OF_HELP)]
    as_of: Option<super::backup::AsOf>,
    /// Make the cluster a standby of the one that backs up to that location; a promotion fences that cluster
    #[arg(long, requires = "restore", conflicts_with_all = ["at", "as_of"])]
    standby: bool,
    /// Neither copy nor check photos and files
    #[arg(long, requires = "restore")]
    no_files: bool,
    #[command(flatten)]
    key: super::backup::KeyArgs,
}

/// An origin as browsers send it; people copy addresses with a slash behind them.
fn origin(text: &str) -> Result<String, ConfigError> {
    let text = text.strip_suffix('/').unwrap_or(text);
    check_origin(text).map(|()| text.to_owned())
}

/// Starts the cluster, prints how to try it, and waits for a signal or for the last node to end.
///
/// # Errors
/// [`CliError`] when the directory can't be used, a node can't start or isn't ready in time.
pub async fn run(args: DevArgs) -> Result<(), CliError> {
    // The location may be gone once it has been restored.
    if let Some(place) = args.restore.as_deref().filter(|_| !args.data.join(RESTORED).exists()) {
        Box::pin(args.key.open_as_of(place, args.as_of.as_ref())).await?.require_secret_keys()?;
    }
    let mut interrupts = Interrupts::new()?;
    if !Layout::exists(&args.data) {
        // Keys of a cluster that never began would sign for whoever holds the port.
        ports_are_free(&layout::peers(args.nodes, args.base_port))?;
    }
    let layout = Layout::prepare(&args.data, args.nodes, args.shards, args.base_port, args.restore.is_some())?;
    layout.allow(&args.origins)?;
    args.media.as_deref().map_or(Ok(()), |place| layout.keep_files_in(place))?;
    if let Some(place) = args.restore.as_deref().filter(|_| args.standby) {
        isolation::follow_backups(&layout, place, args.key.key_file.as_deref())?;
    }
    addresses_are_free(&layout)?;
    tokio::task::block_in_place(|| migrate(&layout))?;
    isolation::apply(&layout)?;
    if args.restore.is_some() && args.media.is_some() {
        say("warning: this cluster takes --media over, so a stopped cluster that used it cannot start again");
    }
    let mut children = Children::start(&layout)?;
    messenger_erased::spawn(mail::show(layout.mail_dir()));
    let ready = async {
        if let Some(place) = &args.restore {
            restore(&layout, place, &args).await?;
        }
        children.ready(&layout, READY_WITHIN, args.standby).await?;
        finalize(&layout).await
    };
    let ready = tokio::select! {
        ready = ready => ready,
        () = interrupts.next() => { stop(&mut children, &mut interrupts).await; return Ok(()) }
    };
    if let Err(error) = ready {
        stop(&mut children, &mut interrupts).await;
        return Err(error);
    }
    {
        use std::io::Write;
        let _ = writeln!(std::io::stdout(), "{}", layout.how_to_try(|node| children.process_of(node)));
    }
    loop {
        tokio::select! {
            left = children.next_death(&layout) => if left == 0 {
                return Err(CliError::Failed("all nodes have exited".into()));
            },
            () = interrupts.next() => break,
        }
    }
    stop(&mut children, &mut interrupts).await;
    Ok(())
}

/// Migrates the data of a release that is too old for the nodes to start on.
fn migrate(layout: &Layout) -> Result<(), CliError> {
    let directories: Vec<PathBuf> = layout.nodes.iter().map(|node| layout.data_dir(node)).collect();
    // A node reports a directory that it cannot read.
    if directories.iter().any(|directory| migrations::is_old(directory).unwrap_or(false))
        && let Some(migrated) = migrations::migrate(&directories, &[])?
    {
        say(&super::migrate::summary(&migrated, false));
    }
    Ok(())
}

/// Puts the newest version in force: one program runs all nodes, so none is left that would not speak it.
async fn finalize(layout: &Layout) -> Result<(), CliError> {
    let output = operate(layout, &["cluster", "finalize"])?.output().await?;
    if !output.status.success() {
        say(&format!("the newest version is not active yet: {}", String::from_utf8_lossy(&output.stderr).trim()));
    }
    Ok(())
}

/// A command of this program, for an operator of this cluster.
fn operate(layout: &Layout, arguments: &[&str]) -> Result<tokio::process::Command, CliError> {
    let mut command = tokio::process::Command::new(std::env::current_exe()?);
    command.args(arguments).args(["--admin", &layout.admin_urls()]).env("MESSENGER_HOME", layout.root());
    // Those are for another cluster; this one's own is found in its directory.
    command.env_remove("MESSENGER_CREDENTIAL_FILE").env_remove("MESSENGER_CREDENTIAL");
    command.kill_on_drop(true);
    Ok(command)
}

/// Has the nodes take a backup in, by the command that anyone would use.
async fn restore(layout: &Layout, place: &str, args: &DevArgs) -> Result<(), CliError> {
    let (backup, at, no_files) = (args.backup, args.at.as_deref(), args.no_files);
    let as_of = args.as_of.as_ref().map(|as_of| format!("--as-of={}", as_of.text));
    let asked = format!("{place} {backup:?}{}{}", at.unwrap_or_default(), as_of.as_deref().unwrap_or_default());
    // The place may be gone by the next start.
    let done = layout.root().join(RESTORED);
    if std::fs::read_to_string(&done).is_ok_and(|done| done == asked) {
        return Ok(());
    }
    // A local cluster has its own encryption key.
    let mut command = operate(layout, &["restore", place, "--ignore-missing-totp-keys"])?;
    if let Some(file) = &args.key.key_file {
        command.arg("--key-file").arg(file);
    }
    if let Some(backup) = backup {
        command.args(["--backup", &backup.to_string()]);
    }
    if let Some(at) = at {
        command.args(["--at", at]);
    }
    command.args(as_of);
    if args.standby {
        command.arg("--standby");
    }
    if no_files {
        command.arg("--no-files");
    }
    let status = command.status().await?;
    // The command has reported what an incomplete restore lacks, and the rest can be examined.
    if !status.success() && status.code() != Some(INCOMPLETE.into()) {
        return Err(CliError::Failed(format!("cannot restore from {place}")));
    }
    std::fs::write(done, asked)?;
    Ok(())
}

/// Tells the terminal, if it is still there: one that was closed must not end the cluster.
fn say(line: &str) {
    use std::io::Write;
    let _ = writeln!(std::io::stderr(), "{line}");
}

async fn stop(children: &mut Children, interrupts: &mut Interrupts) {
    say("stopping; press Ctrl-C again to stop immediately");
    children.terminate();
    tokio::select! {
        () = children.all_ended() => {}
        () = tokio::time::sleep(DRAIN_WITHIN) => say(&format!("killing nodes not drained within {DRAIN_WITHIN:?}")),
        () = interrupts.next() => {}
    }
    children.kill().await;
}

struct Interrupts {
    interrupt: tokio::signal::unix::Signal,
    terminate: tokio::signal::unix::Signal,
}

impl Interrupts {
    fn new() -> Result<Self, CliError> {
        use tokio::signal::unix::{SignalKind, signal};
        let failed = |error: std::io::Error| CliError::Failed(format!("cannot listen for signals: {error}"));
        Ok(Self {
            interrupt: signal(SignalKind::interrupt()).map_err(failed)?,
            terminate: signal(SignalKind::terminate()).map_err(failed)?,
        })
    }

    async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
    }
}
