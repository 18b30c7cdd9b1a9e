//! `messenger backup`: makes, lists, verifies and prunes backups.
//!
//! Owns: its arguments, and what is printed.
//! Must not know: how a backup is made or kept.
//! Invariants: this process reads from nodes and writes to where backups are kept, so that nodes need neither a way there nor
//! credentials for it; what it writes to a directory is readable by its owner alone.

mod create;
mod fetch;

pub use create::{Made, create};

use super::operators::AdminArgs;
use super::{CliError, Output, terminal};
use clap::{Args, Subcommand};
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::{BackupId, Millis};
use messenger_service::backup::manifest::Manifest;
use messenger_service::backup::{BackupStore, BackupStoreError, Verified, fresh_id, prune, verify};
use messenger_service::media::Media;
use nix::sys::stat::{Mode, umask};
use serde_json::json;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

const CREATE_EXAMPLES: &str = "Examples:
  messenger backup create /var/backups/messenger
  AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=… messenger backup create s3://bucket/messenger
  AWS_ENDPOINT=http://10.0.0.9:9000 messenger backup create s3://bucket/messenger

The cluster keeps serving requests during the backup. Only data that changed since earlier backups is read and
written. Run the command on a host that can reach the admin_addr of every node. A backup contains the cluster's
secret and message metadata (who writes to whom), so protect it like the nodes' disks.";

const LIST_EXAMPLES: &str = "\
Examples:
  messenger backup list /var/backups/messenger
  messenger backup list s3://bucket/messenger --output json";

const VERIFY_EXAMPLES: &str = "Examples:
  messenger backup verify /var/backups/messenger
  messenger backup verify s3://bucket/messenger --backup 01K8ZB2M5T9Q4W7X3V6N0PRSEH
  messenger backup verify /var/backups/messenger --media s3://chat-files/prod

Reads the entire backup (the newest by default) and lists damaged or missing data.";

const PRUNE_EXAMPLES: &str = "Examples:
  messenger backup prune /var/backups/messenger --keep 14

Also deletes data left by incomplete backups. Fails while a backup is in progress.";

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
    /// List backups
    #[command(after_help = LIST_EXAMPLES)]
    List(ListArgs),
    /// Verify the integrity of a backup
    #[command(after_help = VERIFY_EXAMPLES)]
    Verify(VerifyArgs),
    /// Delete all but the newest backups
    #[command(after_help = PRUNE_EXAMPLES)]
    Prune(PruneArgs),
}

const PLACE_HELP: &str =
    "Backup location: a directory, or s3://BUCKET/PREFIX with credentials from the AWS_* environment variables";

/// The backup location.
#[derive(Debug, Clone, Args)]
pub(super) struct PlaceArgs {
    /// Backup location
    #[arg(value_name = "PLACE", env = "MESSENGER_BACKUPS", help = PLACE_HELP)]
    pub(super) place: String,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    pub(super) output: Output,
}

#[derive(Debug, Args)]
struct CreateArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Read all data, not only the changes since the last backup
    #[arg(long)]
    full: bool,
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
    /// Backup id [default: the newest backup]
    #[arg(long, value_name = "ID")]
    backup: Option<BackupId>,
    /// Also check that the backup's photos and files exist in this media location (`media.place`)
    #[arg(long, value_name = "PLACE")]
    media: Option<String>,
}

#[derive(Debug, Args)]
struct PruneArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Number of backups to keep
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: u32,
}

impl From<BackupStoreError> for CliError {
    fn from(error: BackupStoreError) -> Self {
        let text = error.to_string().replace('\n', " ");
        match error {
            BackupStoreError::Unusable(_) => Self::Usage(text),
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
        BackupCommand::List(args) => list(&args).await,
        BackupCommand::Verify(args) => check(&args).await,
        BackupCommand::Prune(args) => let_go(&args).await,
    }
}

/// Whether somebody wants it to end, from the first time that this is waited for.
async fn interrupted() -> CliError {
    // Only a system that has no signals fails here.
    let _ = tokio::signal::ctrl_c().await;
    CliError::Failed("interrupted; the next backup resumes from this point".into())
}

async fn make(args: &CreateArgs) -> Result<(), CliError> {
    let (store, begun) = (BackupStore::make(&args.place.place)?, Instant::now());
    let bar = |shards| terminal::count("shards", shards);
    let Made { manifest, written, read } = create(&store, &args.admin, args.full, bar, interrupted()).await?;
    let seconds = begun.elapsed().as_secs_f64();
    match args.place.output {
        Output::Json => {
            let mut row = row(&manifest);
            row["written_bytes"] = written.into();
            row["read_bytes"] = read.into();
            outln!("{row}");
        }
        Output::Text => {
            outln!("{}, {} new, in {seconds:.1} s", line(&manifest), size(written));
        }
    }
    Ok(())
}

/// A backup that was named, or else the newest.
pub(super) async fn chosen(store: &BackupStore, backup: Option<BackupId>) -> Result<Manifest, CliError> {
    let newest = match backup {
        Some(backup) => Some(backup),
        None => store.backups().await?.pop(),
    };
    let none = || CliError::Usage(format!("no backup found in {store}"));
    Ok(store.manifest(newest.ok_or_else(none)?).await?)
}

async fn list(args: &ListArgs) -> Result<(), CliError> {
    let store = BackupStore::open(&args.place.place)?;
    let mut rows = Vec::new();
    for backup in store.backups().await? {
        match store.manifest(backup).await {
            Ok(manifest) if args.place.output == Output::Text => outln!("{}", line(&manifest)),
            Ok(manifest) => rows.push(row(&manifest)),
            // The others may be good.
            Err(error) => eprintln!("messenger: {error}"),
        }
    }
    if args.place.output == Output::Json {
        outln!("{}", json!({ "backups": rows }));
    }
    Ok(())
}

async fn check(args: &VerifyArgs) -> Result<(), CliError> {
    let store = BackupStore::open(&args.place.place)?;
    let manifest = chosen(&store, args.backup).await?;
    let media = match &args.media {
        Some(place) => Some(Media::at(place).await.map_err(|error| CliError::Usage(error.to_string()))?),
        None => None,
    };
    let bar = terminal::count("shards", manifest.shards.len() as u64);
    let found = verify(&store, &manifest, media.as_ref(), || bar.inc(1)).await?;
    bar.finish_and_clear();
    let Verified { faults, files, file_bytes, missing_files } = found;
    match args.place.output {
        Output::Json => outln!(
            "{}",
            json!({
                "backup_id": manifest.backup_id.to_string(), "faults": faults, "files": files, "file_bytes": file_bytes,
                "missing_files": media.is_some().then_some(&missing_files),
            })
        ),
        Output::Text => faults.iter().chain(&missing_files).for_each(|fault| outln!("{fault}")),
    }
    if !faults.is_empty() {
        return Err(CliError::CorruptData(format!(
            "backup {} cannot be restored: {} chunks are damaged or missing. Delete the damaged chunks; the next \
             backup rewrites the data that the cluster still has",
            manifest.backup_id,
            faults.len()
        )));
    }
    if !missing_files.is_empty() {
        return Err(CliError::CorruptData(format!(
            "backup {} can be restored, but {} of its {files} photos and files are missing: they were deleted \
             after the backup, or lost",
            manifest.backup_id,
            missing_files.len()
        )));
    }
    if args.place.output == Output::Text {
        outln!("{}: intact", line(&manifest));
        match media {
            Some(_) => outln!("all {files} photos and files are present, {}", size(file_bytes)),
            None if files > 0 => {
                outln!(
                    "the backup references {files} photos and files, {}, which are stored separately; check them \
                     with --media PLACE",
                    size(file_bytes)
                );
            }
            None => {}
        }
    }
    Ok(())
}

async fn let_go(args: &PruneArgs) -> Result<(), CliError> {
    let store = BackupStore::open(&args.place.place)?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let pruned = prune(&store, args.keep as usize, fresh_id(Millis(now as u64))).await?;
    let backups: Vec<String> = pruned.backups.iter().map(ToString::to_string).collect();
    match args.place.output {
        Output::Json => outln!("{}", json!({ "backups": backups, "chunks": pruned.chunks, "bytes": pruned.bytes })),
        Output::Text => {
            outln!("deleted {} backups and {} chunks, {}", backups.len(), pruned.chunks, size(pruned.bytes));
        }
    }
    Ok(())
}

fn sums(manifest: &Manifest) -> (u64, u64) {
    let of = |sum: (u64, u64), shard: &messenger_service::backup::manifest::ShardEntry| {
        (sum.0 + shard.rows, sum.1 + shard.bytes)
    };
    manifest.shards.iter().fold((0, 0), of)
}

/// A backup for programs: all but the secret.
pub(super) fn row(manifest: &Manifest) -> serde_json::Value {
    let (rows, bytes) = sums(manifest);
    json!({
        "backup_id": manifest.backup_id.to_string(),
        "made_at": manifest.made_at,
        "cluster_id": manifest.cluster_id.to_string(),
        "shards": manifest.shards.len(),
        "rows": rows,
        "bytes": bytes,
    })
}

/// And for people.
pub(super) fn line(manifest: &Manifest) -> String {
    let (rows, bytes) = sums(manifest);
    let Manifest { backup_id, made_at: Rfc3339(Millis(ms)), cluster_id, shards, .. } = manifest;
    let made_at = Rfc3339(Millis(ms - ms % 1_000));
    format!("{backup_id}  {made_at}  cluster {cluster_id}  {} shards  {rows} rows  {}", shards.len(), size(bytes))
}

fn size(bytes: u64) -> String {
    indicatif::HumanBytes(bytes).to_string()
}
