//! `messenger backup`: makes, lists, verifies and prunes backups.
//!
//! Owns: its arguments, and what is printed.
//! Must not know: how a backup is made or kept.
//! Invariants: this process reads from nodes and writes to where backups are kept, so that nodes need neither a way there nor
//! credentials for it; what it writes to a directory is readable by its owner alone.

mod as_of;
mod audit;
mod create;
mod delete;
mod fetch;
mod key;
mod list;
mod moment;
pub mod recover;
pub mod restore;
mod source;
mod standby;
mod storage;
pub mod threads;
mod totp_keys;
mod verify;

pub(super) use as_of::{AS_OF_HELP, AsOf};
pub use create::{CreateOptions, Made, create};
pub(super) use key::KeyArgs;

use super::operators::AdminArgs;
use super::{CliError, Output, terminal};
use clap::{Args, Subcommand};
use messenger_backup::manifest::Manifest;
use messenger_backup::{BackupStore, BackupStoreError, PROTECTED_DAYS, PrunePolicy, Restorer, fresh_id, prune};
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::{BackupId, Millis};
use nix::sys::stat::{Mode, umask};
use serde_json::json;
use std::path::PathBuf;
use std::time::{Instant, SystemTime, UNIX_EPOCH};
pub(super) use storage::ClusterFiles;

const CREATE_EXAMPLES: &str = "Examples:
  messenger backup create /var/backups/messenger
  messenger backup create /var/backups/messenger --no-files
  AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=… messenger backup create s3://bucket/messenger
  AWS_ENDPOINT=http://10.0.0.9:9000 messenger backup create s3://bucket/messenger

The cluster keeps serving requests during the backup. Only data that changed since earlier backups is read and
written. Run the command on a host that can reach the admin_addr of every node. A backup contains the cluster's
secret and message metadata (who writes to whom), so encrypt it with --key-file or protect it like the nodes' disks.";

const LIST_EXAMPLES: &str = "\
Examples:
  messenger backup list /var/backups/messenger
  messenger backup list s3://bucket/messenger --output json

A backup whose manifest cannot be read is listed as (damaged), or as (locked) if its key is missing. The command then
exits with status 6 or 2, respectively.";

const VERIFY_EXAMPLES: &str = "Examples:
  messenger backup verify /var/backups/messenger
  messenger backup verify s3://bucket/messenger --backup 01K8ZB2M5T9Q4W7X3V6N0PRSEH
  messenger backup verify /var/backups/messenger --media s3://chat-files/prod

Reads all backups with their files and logs, and lists damaged or missing data. It needs the secret keys, and
reports which of them are still needed. Exits with status 6 on damage, with status 2 if it skipped data whose secret
key is missing, and with status 14 if a backup refers to a file that has no copy in the location.";

const PRUNE_EXAMPLES: &str = "Examples:
  messenger backup prune /var/backups/messenger --keep 14 --dry-run
  messenger backup prune /var/backups/messenger --keep 14

Also deletes files that only the deleted backups included, the log before the oldest remaining backup, and data left
by interrupted backups. Older backups are kept until a later one is verified to have all of its messages. Needs the
secret keys of all backups. Fails while a backup is in progress.

If any backup was made with only a public key, a compromised node could add forged ones. The command then also keeps
all backups that the location received in the last 14 days, or --keep-days, and the last one before them. With
--keep-days 0, only --keep applies.";

/// Create, list, verify and prune backups
#[derive(Debug, Args)]
pub struct BackupArgs {
    #[command(subcommand)]
    command: BackupCommand,
}

#[derive(Debug, Subcommand)]
enum BackupCommand {
    /// Back up a running cluster
    #[command(after_help = CREATE_EXAMPLES)]
    Create(CreateArgs),
    /// List backups, and the times that a continuous backup can restore
    #[command(after_help = LIST_EXAMPLES)]
    List(ListArgs),
    /// Verify that all backups and listed times can be restored
    #[command(after_help = VERIFY_EXAMPLES)]
    Verify(VerifyArgs),
    /// Print the audit log that the backups include
    #[command(after_help = audit::EXAMPLES)]
    Audit(audit::StoredAuditArgs),
    /// Delete all but the newest backups
    #[command(after_help = PRUNE_EXAMPLES)]
    Prune(PruneArgs),
    /// Delete one backup
    #[command(after_help = delete::EXAMPLES)]
    Delete(delete::DeleteArgs),
    /// Generate a key for encrypted backups
    #[command(after_help = key::KEYGEN_EXAMPLES)]
    Keygen {
        /// File to create for the secret key; FILE.pub receives the public key
        file: PathBuf,
    },
}

const PLACE_HELP: &str = "Backup location: a directory, or s3://BUCKET/PREFIX with credentials from the \
    MESSENGER_BACKUP_AWS_* environment variables, or from AWS_* if none is set";

/// The backup location.
#[derive(Debug, Clone, Args)]
pub(super) struct PlaceArgs {
    /// Backup location
    #[arg(value_name = "PLACE", env = "MESSENGER_BACKUPS", help = PLACE_HELP)]
    pub(super) place: String,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    pub(super) output: Output,
    /// Earlier state of the location
    #[arg(long, value_name = "TIME", help = AS_OF_HELP)]
    as_of: Option<AsOf>,
    #[command(flatten)]
    key: KeyArgs,
}

impl PlaceArgs {
    /// Opens the location for reading.
    pub(super) async fn open(&self) -> Result<BackupStore, CliError> {
        self.key.open_as_of(&self.place, self.as_of.as_ref()).await
    }

    /// Rejects `--as-of`, for a command that changes the location.
    pub(super) fn writable(&self) -> Result<&Self, CliError> {
        if self.as_of.is_some() {
            return Err(CliError::Usage("--as-of applies only to commands that do not change the location".into()));
        }
        Ok(self)
    }

    /// See [`KeyArgs::make`].
    pub(super) async fn make(&self) -> Result<BackupStore, CliError> {
        self.writable()?.key.make(&self.place).await
    }
}

#[derive(Debug, Args)]
struct CreateArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Read all rows instead of only the changes, and verify every stored object that is reused
    #[arg(long)]
    full: bool,
    /// Include photos and files, which is the default; only those that the backup location lacks are copied
    #[arg(long)]
    files: bool,
    /// Omit photos and files, if you back up file storage by other means
    #[arg(long, conflicts_with = "files")]
    no_files: bool,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct ListArgs {
    #[command(flatten)]
    place: PlaceArgs,
}

#[derive(Debug, Args)]
struct VerifyArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Verify only this backup and the log that follows it
    #[arg(long, value_name = "ID")]
    backup: Option<BackupId>,
    /// Also check that the backup's photos and files exist in this media location (`media.place`)
    #[arg(long, value_name = "PLACE")]
    media: Option<String>,
    /// Delete damaged objects, so that nodes that cannot overwrite them write them again
    #[arg(long)]
    remove_damaged: bool,
}

#[derive(Debug, Args)]
struct PruneArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Number of backups to keep for each cluster
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: u32,
    /// Also keep all backups from the last DAYS days [default: 14 if backups are made with a public key, otherwise 0]
    #[arg(long, value_name = "DAYS")]
    keep_days: Option<u16>,
    /// Show what would be deleted, and change nothing
    #[arg(long)]
    dry_run: bool,
}

impl From<BackupStoreError> for CliError {
    fn from(error: BackupStoreError) -> Self {
        let text = error.to_string().replace('\n', " ");
        match error {
            BackupStoreError::Unusable(_) | BackupStoreError::MissingKey(_) => Self::Usage(text),
            BackupStoreError::Busy(_) => Self::Refused(text),
            BackupStoreError::Failed { .. } => Self::Failed(text),
            BackupStoreError::Damaged(_) => Self::CorruptData(text),
        }
    }
}

/// Runs the command.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: BackupArgs) -> Result<(), CliError> {
    // All that is written here is for its owner.
    umask(Mode::from_bits_truncate(0o077));
    match args.command {
        BackupCommand::Create(args) => make(&args).await,
        BackupCommand::List(args) => list::run(&args).await,
        BackupCommand::Verify(args) => verify::run(&args).await,
        BackupCommand::Audit(args) => audit::run(&args).await,
        BackupCommand::Prune(args) => let_go(&args).await,
        BackupCommand::Delete(args) => delete::run(&args).await,
        BackupCommand::Keygen { file } => key::generate(&file),
    }
}

/// Whether somebody wants it to end, from the first time that this is waited for.
async fn interrupted() -> CliError {
    // Only a system that has no signals fails here.
    let _ = tokio::signal::ctrl_c().await;
    CliError::Failed("interrupted; the next backup resumes from this point".into())
}

async fn make(args: &CreateArgs) -> Result<(), CliError> {
    let (store, begun) = (args.place.make().await?, Instant::now());
    let bar = |shards| terminal::count("shards", shards);
    let options = CreateOptions { full: args.full, files: args.files || !args.no_files };
    let Made { manifest, written, read, files_written } =
        create(&store, &args.admin, options, bar, interrupted()).await?;
    if let Some(warning) = missing_files_warning(&manifest) {
        eprintln!("warning: {warning}");
    }
    tokio::select! {
        () = Box::pin(audit::copy(&store, &args.admin, &manifest)) => {}
        _ = interrupted() => eprintln!("warning: interrupted; the next backup copies the rest of the audit log"),
    }
    let seconds = begun.elapsed().as_secs_f64();
    match args.place.output {
        Output::Json => {
            let mut row = row(&manifest);
            row["written_bytes"] = written.into();
            row["read_bytes"] = read.into();
            row["written_file_bytes"] = files_written.into();
            outln!("{row}");
        }
        Output::Text => {
            outln!("{}, {} new, in {seconds:.1} s", line(&manifest), size(written + files_written));
        }
    }
    if manifest.missing_segments() > 0 {
        return Err(CliError::CorruptData(format!("backup {} was stored, but is incomplete", manifest.backup_id)));
    }
    Ok(())
}

fn missing_messages(manifest: &Manifest) -> u64 {
    manifest.shards.iter().map(|shard| shard.missing_messages).sum()
}

/// The warning for a backup that lacks files because file storage had lost them.
pub(super) fn missing_files_warning(manifest: &Manifest) -> Option<String> {
    let (segments, messages) = (manifest.missing_segments(), missing_messages(manifest));
    if segments > 0 {
        return Some(format!(
            "backup {} lacks {messages} old messages: {segments} segments of cold history could not be copied; `messenger backup \
             verify` lists them, and any missing files",
            manifest.backup_id
        ));
    }
    let missing = manifest.files().map(|files| files.missing).filter(|missing| *missing > 0)?;
    Some(format!(
        "backup {} does not include {missing} files that were missing or damaged in file storage; `messenger backup \
         verify` lists them",
        manifest.backup_id
    ))
}

/// Copies the files of a backup that a cluster's file storage lacks.
pub(super) async fn copy_files_back(
    restorer: &mut Restorer<'_, ClusterFiles>,
    manifest: &Manifest,
) -> Result<(), CliError> {
    let bar = terminal::count("files", manifest.files().map_or(0, |files| files.count));
    let result = Box::pin(restorer.files_of(manifest, |files| bar.inc(files))).await;
    bar.finish_and_clear();
    result
}

async fn let_go(args: &PruneArgs) -> Result<(), CliError> {
    let store = args.place.writable()?.open().await?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let since = args.keep_days.map(|days| Millis((now as u64).saturating_sub(u64::from(days) * 86_400_000)));
    let policy = PrunePolicy {
        keep: args.keep as usize,
        since,
        only: None,
        trusts_recent: args.keep_days == Some(0),
        is_dry_run: args.dry_run,
    };
    let pruned = prune(&store, policy, fresh_id(Millis(now as u64))).await?;
    for warning in &pruned.warnings {
        eprintln!("warning: {warning}");
    }
    if pruned.protected > 0 && args.keep_days.is_none() {
        eprintln!(
            "note: kept {} backups in addition to --keep, because a backup that is made with a public key replaces no \
             other for {PROTECTED_DAYS} days; --keep-days changes that period",
            pruned.protected
        );
    }
    let backups: Vec<String> = pruned.backups.iter().map(ToString::to_string).collect();
    match args.place.output {
        Output::Json => outln!(
            "{}",
            json!({
                "backups": backups, "chunks": pruned.chunks, "bytes": pruned.bytes,
                "file_parts": pruned.file_parts, "file_bytes": pruned.file_bytes, "log_bytes": pruned.log_bytes,
                "dry_run": args.dry_run, "warnings": pruned.warnings,
            })
        ),
        Output::Text => {
            let verb = if args.dry_run { "would delete" } else { "deleted" };
            for backup in backups.iter().filter(|_| args.dry_run) {
                outln!("{verb} backup {backup}");
            }
            outln!("{verb} {} backups and {} chunks, {}", backups.len(), pruned.chunks, size(pruned.bytes));
            if pruned.log_bytes > 0 {
                outln!("{verb} {} of log", size(pruned.log_bytes));
            }
            if pruned.file_parts > 0 {
                outln!("{verb} {} parts of files, {}", pruned.file_parts, size(pruned.file_bytes));
            }
        }
    }
    Ok(())
}

fn sums(manifest: &Manifest) -> (u64, u64) {
    let of =
        |sum: (u64, u64), shard: &messenger_backup::manifest::ShardEntry| (sum.0 + shard.rows, sum.1 + shard.bytes);
    manifest.shards.iter().fold((0, 0), of)
}

/// A backup for programs: all but the secret.
pub(super) fn row(manifest: &Manifest) -> serde_json::Value {
    let (rows, bytes) = sums(manifest);
    let files = manifest.files().map(|it| json!({ "count": it.count, "bytes": it.bytes, "missing": it.missing }));
    json!({
        "backup_id": manifest.backup_id.to_string(),
        "made_at": manifest.made_at,
        "cluster_id": manifest.cluster_id.to_string(),
        "shards": manifest.shards.len(),
        "rows": rows,
        "bytes": bytes,
        "included_files": files,
        "replayed": manifest.replayed,
        "key": manifest.generation().key().map(|key| key.to_string()),
        "missing_segments": manifest.missing_segments(),
        "missing_messages": missing_messages(manifest),
    })
}

/// And for people.
pub(super) fn line(manifest: &Manifest) -> String {
    let (rows, bytes) = sums(manifest);
    let Manifest { backup_id, made_at: Rfc3339(Millis(ms)), cluster_id, shards, .. } = manifest;
    let made_at = Rfc3339(Millis(ms - ms % 1_000));
    let files = manifest.files().map(|files| format!("  {} files  {}", files.count, size(files.bytes)));
    let (shards, bytes, files) = (shards.len(), size(bytes), files.unwrap_or_default());
    let kind = if manifest.replayed { "  (point in time)" } else { "" };
    let state = if manifest.missing_segments() > 0 { "  (incomplete)" } else { "" };
    let key = manifest.generation().key().map(|key| format!("  key {key}")).unwrap_or_default();
    format!(
        "{backup_id}  {made_at}  cluster {cluster_id}  {shards} shards  {rows} rows  {bytes}{files}{key}{kind}{state}"
    )
}

pub(super) fn size(bytes: u64) -> String {
    indicatif::HumanBytes(bytes).to_string()
}
