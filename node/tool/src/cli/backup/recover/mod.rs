//! `messenger recover`: creates a backup from the data directories that survived a lost majority.
//!
//! Owns: its arguments, the order of the steps, and the confirmation.
//! Must not know: how sources are chosen or read.
//! Invariants: the data directories are never modified. Nothing is written before the confirmation.

mod report;

use super::source::{Note, build};
use super::{AS_OF_HELP, AsOf, KeyArgs, PLACE_HELP};
use crate::cli::{CliError, Output, terminal};
use clap::Args;
use messenger_backup::manifest::Manifest;
use messenger_backup::recovery::{Fallback, Plan, RecoveryError, Source, SurvivingFiles, Survivors};
use messenger_backup::{BackupStore, BackupStoreError, Spares, latest_of};
use messenger_proto::ids::{BackupId, Millis, StoreId};
use messenger_raft::store::OpenError;
use messenger_storage::media::Media;
use nix::sys::stat::{Mode, umask};
use std::io::IsTerminal;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::task::block_in_place;

const EXAMPLES: &str = "Examples:
  messenger recover /var/lib/messenger --dry-run
  messenger recover /var/lib/messenger --to /var/backups/recovered --reuse-media s3://chat-files/prod
  messenger recover /mnt/node-2 /mnt/node-5 --fallback s3://bucket/messenger --to s3://bucket/recovered

Use this command when a majority of a shard's replicas is permanently lost. It reads the data directories of stopped
nodes without modifying them, shows what may be lost, and writes a backup. Load that backup into a new cluster with
`messenger restore`. If the command is interrupted, run it again. See docs/troubleshooting/recover.md.";

/// Create a backup from the surviving data directories of a cluster that has lost its majority
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RecoverArgs {
    /// Data directory of each surviving node (`node.data_dir`), or a copy of it
    #[arg(value_name = "DIR", required = true)]
    directories: Vec<PathBuf>,
    /// Backup location to write to
    #[arg(long, value_name = "PLACE", required_unless_present = "dry_run", help = PLACE_HELP)]
    to: Option<String>,
    /// Location of earlier backups, for shards that have no newer surviving replica
    #[arg(long, value_name = "PLACE")]
    fallback: Option<String>,
    /// Backup in --fallback to use [default: the cluster's newest state there]
    #[arg(long, value_name = "ID", requires = "fallback")]
    backup: Option<BackupId>,
    /// Earlier state of --fallback
    #[arg(long, value_name = "TIME", requires = "fallback", help = AS_OF_HELP)]
    as_of: Option<AsOf>,
    /// Copy photos and files into the backup from the old file storage (`media.place`)
    #[arg(long, value_name = "PLACE")]
    media: Option<String>,
    /// Keep photos and files in the old file storage for the new cluster, and lock the old cluster out of it
    #[arg(long, value_name = "PLACE", conflicts_with = "media")]
    reuse_media: Option<String>,
    /// Continue even if some shards have neither a replica nor a backup; their threads and users are lost
    #[arg(long)]
    allow_missing_shards: bool,
    /// Show what may be lost, and write nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    key: KeyArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

impl From<RecoveryError> for CliError {
    fn from(error: RecoveryError) -> Self {
        let text = error.to_string().replace('\n', " ");
        match error {
            RecoveryError::Open(OpenError::Locked(_)) => Self::WrongData(format!("{text}: stop the node first")),
            RecoveryError::Mismatch(_) => Self::WrongData(text),
            RecoveryError::Open(OpenError::Corrupt { .. }) | RecoveryError::Unreadable(_) => Self::CorruptData(text),
            RecoveryError::Open(OpenError::Io { .. }) => Self::Storage(text),
            RecoveryError::Open(
                OpenError::NewerFormat { .. } | OpenError::OlderFormat { .. } | OpenError::OldEntries(_),
            )
            | RecoveryError::Version(_) => Self::Version(text),
            RecoveryError::Insufficient(_) => Self::Usage(text),
            RecoveryError::Store(error) => error.into(),
        }
    }
}

fn now() -> Millis {
    Millis(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64)
}

/// Runs the command.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: RecoverArgs) -> Result<(), CliError> {
    // The backup contains the cluster secret.
    umask(Mode::from_bits_truncate(0o077));
    let survivors = block_in_place(|| Survivors::open(&args.directories))?;
    let mut files = SurvivingFiles { media: open_media(&args, &survivors).await?, ..SurvivingFiles::default() };
    let mut fallback = None;
    if let Some(place) = &args.fallback {
        let store = args.key.open_as_of(place, args.as_of.as_ref()).await?;
        let (store, manifest) = Box::pin(newest_state(store, args.backup, &survivors)).await?;
        // A backup without files can use the copies of an earlier one.
        files.backup_has_files = manifest.files().is_some() || store.newest(|it| it.files().is_some()).await?.is_some();
        files.backups = Some(Spares::new(&store));
        fallback = Some(Fallback::open(&store, manifest).await?);
    }
    let spinner = terminal::spinner("reading the shards");
    let plan = block_in_place(|| Plan::new(&survivors, fallback.as_ref(), now()));
    spinner.finish_and_clear();
    let mut plan = plan?;
    plan.check_history(&files).await?;
    report::plan(&args, &survivors, &plan, &files);
    let Some(place) = args.to.as_ref().filter(|_| !args.dry_run) else {
        report::result(&args, &survivors, &plan, None);
        return Ok(());
    };
    confirm(&args, &plan)?;

    let store = args.key.make(place).await?;
    // This precedes the manifest, so that no backup exists whose files the old cluster can still delete.
    if let (Some(place), Some(media)) = (&args.reuse_media, &files.media) {
        let fenced = media.fence(survivors.cluster, &store_ids(&survivors)).await;
        fenced.map_err(|error| CliError::Failed(format!("{place}: {error}")))?;
    }
    let copies_files = args.reuse_media.is_none() && (files.media.is_some() || files.backup_has_files);
    let bar = terminal::count("shards", plan.shards.len() as u64);
    let written = plan.write(&store, &files, copies_files, now(), || bar.inc(1)).await;
    bar.finish_and_clear();
    report::result(&args, &survivors, &plan, Some(&written?));
    Ok(())
}

/// The ids by which the old nodes know their file storage.
fn store_ids(survivors: &Survivors) -> Vec<StoreId> {
    survivors.record.iter().flat_map(|record| &record.nodes).filter_map(|node| node.files).collect()
}

async fn open_media(args: &RecoverArgs, survivors: &Survivors) -> Result<Option<Media>, CliError> {
    let Some(place) = args.media.as_ref().or(args.reuse_media.as_ref()) else { return Ok(None) };
    let media = Media::at(place).await.map_err(|error| CliError::Usage(error.to_string()))?;
    let (ids, failed) = (store_ids(survivors), |error| CliError::Failed(format!("{place}: {error}")));
    let is_own = ids.is_empty()
        || media.is_one_of(&ids).await.map_err(failed)?
        || media.is_fenced(survivors.cluster).await.map_err(failed)?;
    if !is_own {
        return Err(CliError::WrongData(format!("{place} is not the file storage of cluster {}", survivors.cluster)));
    }
    Ok(Some(media))
}

async fn choose_backup(
    store: &BackupStore,
    named: Option<BackupId>,
    survivors: &Survivors,
) -> Result<Manifest, CliError> {
    let backups = match named {
        Some(backup) => vec![backup],
        None => store.backups().await?,
    };
    for backup in backups.into_iter().rev() {
        match store.manifest(backup).await {
            Ok(manifest) if survivors.descends_from(&manifest) => return Ok(manifest),
            Ok(_) => {}
            Err(BackupStoreError::Damaged(why)) if named.is_none() => eprintln!("warning: skipped {why}"),
            Err(error) => return Err(error.into()),
        }
    }
    let what = named.map_or_else(|| format!("{store} contains no"), |backup| format!("{backup} is not a"));
    Err(CliError::WrongData(format!("{what} backup of this cluster ({})", survivors.cluster)))
}

/// The named backup, or else the cluster's newest state in a location, which includes the shipped log.
async fn newest_state(
    store: BackupStore,
    named: Option<BackupId>,
    survivors: &Survivors,
) -> Result<(BackupStore, Manifest), CliError> {
    let chosen = choose_backup(&store, named, survivors).await;
    // A cluster that was restored to a point in time may have no backup yet.
    if let (Err(CliError::WrongData(_)), None, Some(record)) = (&chosen, named, &survivors.record)
        && let Some(restored) = record.restored
        && let Some((plan, _)) = Note::parse(record.restore_note.as_deref()).plan_of(restored)
    {
        return build(&store, &plan.load(&store).await?).await;
    }
    let backup = chosen?;
    if named.is_some() || backup.cluster_id != survivors.cluster || backup.recovered {
        return Ok((store, backup));
    }
    let (plan, warnings) = latest_of(&store, backup.origin()).await?;
    for warning in warnings {
        eprintln!("warning: {warning}");
    }
    let has_log =
        plan.time() > backup.made_at.0 || plan.last_entries().into_iter().ne(backup.shards.iter().map(|it| it.applied));
    if !has_log && plan.base().backup_id == backup.backup_id {
        return Ok((store, backup));
    }
    eprintln!("note: {store} has a log; --backup {} skips it", backup.backup_id);
    build(&store, &plan).await
}

fn confirm(args: &RecoverArgs, plan: &Plan) -> Result<(), CliError> {
    let missing = plan.shards.iter().filter(|shard| shard.source == Source::Missing).count();
    if missing > 0 && !args.allow_missing_shards {
        return Err(CliError::Usage(format!(
            "nothing was recovered: no replica survived for {missing} of {} shards. Add more directories or --fallback, \
             or accept the loss with --allow-missing-shards",
            plan.shards.len()
        )));
    }
    if args.yes {
        return Ok(());
    }
    if std::io::stdin().is_terminal() {
        eprint!("Recover from these sources? [y/N] ");
        let mut reply = String::new();
        std::io::stdin().read_line(&mut reply)?;
        if ["y", "yes"].contains(&reply.trim().to_lowercase().as_str()) {
            return Ok(());
        }
    }
    Err(CliError::Usage("nothing was recovered: confirm at the prompt, or with --yes".into()))
}
