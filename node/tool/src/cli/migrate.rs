//! `messenger migrate`: converts the data directories of a stopped cluster whose version this release no longer runs.
//!
//! Owns: its arguments, and what is printed.
//! Must not know: how a directory is converted.

use super::{CliError, terminal};
use clap::Args;
use messenger_backup::recovery::RecoveryError;
use messenger_proto::ids::NodeId;
use messenger_proto::version::Version;
use messenger_raft::store::migrations::{self, KEPT_DAYS, Migrated, MigrationError, ORIGINAL};
use nix::unistd::geteuid;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

const EXAMPLES: &str = "Examples:
  messenger migrate /mnt/node-1 /mnt/node-2 /mnt/node-3 --dry-run
  messenger migrate /mnt/node-1 /mnt/node-2 /mnt/node-3
  messenger migrate /mnt/node-1 /mnt/node-3 --without 2

Stop all nodes, and make their data directories available on one host. The command converts them in place, and keeps
each original in `before-migration` inside its directory. If it is interrupted, run it again. A single server and
`messenger dev` migrate their data when they start. See docs/operating/upgrade.md.";

/// Convert the data directories of a cluster that is too old for a rolling upgrade
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct MigrateArgs {
    /// Data directory of every node (`node.data_dir`), or a copy that will replace it
    #[arg(value_name = "DIR", required = true)]
    directories: Vec<PathBuf>,
    /// Id of a node whose data is permanently lost; repeatable
    #[arg(long, value_name = "NODE")]
    without: Vec<u64>,
    /// Check the directories, and modify nothing
    #[arg(long)]
    dry_run: bool,
}

impl From<MigrationError> for CliError {
    fn from(error: MigrationError) -> Self {
        match error {
            MigrationError::Open(error) => RecoveryError::Open(error).into(),
            MigrationError::MissingNodes(_) => Self::Usage(error.to_string()),
            MigrationError::Unusable(why) => Self::WrongData(why),
        }
    }
}

/// Runs the command.
///
/// # Errors
/// [`CliError`].
pub fn run(args: &MigrateArgs) -> Result<(), CliError> {
    let lost: Vec<NodeId> = args.without.iter().copied().map(NodeId).collect();
    let is_foreign =
        |path: &&PathBuf| path.join("format").metadata().is_ok_and(|file| file.uid() != geteuid().as_raw());
    if let Some(path) = args.directories.iter().find(is_foreign).filter(|_| !args.dry_run) {
        let why = "belongs to another user, whose node could not open the new files: run the command as that user";
        return Err(CliError::Usage(format!("{} {why}", path.display())));
    }
    let spinner = terminal::spinner("reading the shards");
    let result = if args.dry_run { migrations::preview } else { migrations::migrate }(&args.directories, &lost);
    spinner.finish_and_clear();
    let Some(migrated) = result? else {
        outln!("nothing to migrate: this release can start on these directories");
        return Ok(());
    };
    outln!("{}", summary(&migrated, args.dry_run));
    if !args.dry_run {
        eprintln!("each directory keeps its original in `{ORIGINAL}`, which its node deletes after {KEPT_DAYS} days");
        let removal = if lost.is_empty() { "" } else { " replace the lost nodes," };
        eprintln!("next: start every node on its directory,{removal} and run `messenger cluster finalize`");
    }
    Ok(())
}

/// The result, with a line for each entry or command that was skipped.
pub(super) fn summary(Migrated { from, entries, skipped }: &Migrated, is_dry_run: bool) -> String {
    let verb = if is_dry_run { "would migrate" } else { "migrated" };
    let pending = match entries {
        0 => String::new(),
        _ => format!("; log entries that the nodes apply at their start: {entries}"),
    };
    let result = format!("{verb} format {from} to {}{pending}", Version::FLOOR);
    skipped.iter().fold(result, |text, skipped| format!("{text}\nskipped in {skipped}"))
}
