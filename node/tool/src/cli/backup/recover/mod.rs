//! `messenger recover`: creates a backup from the data directories that survived a lost majority.
//!
//! Owns: its arguments, the order of the steps, and the confirmation.
//! Must not know: how sources are chosen or read.
//! Invariants: the data directories are never modified. Before the confirmation, only the replay of a shipped log writes anything.

mod report;

use super::{KeyArgs, PLACE_HELP};
use crate::cli::{CliError, Output, terminal};
use clap::Args;
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::{BackupId, Millis, StoreId};
use messenger_raft::store::OpenError;
use messenger_service::cluster::backup::log::{History, replay};
use messenger_service::cluster::backup::manifest::Manifest;
use messenger_service::cluster::backup::recovery::{Fallback, Plan, RecoveryError, Source, SurvivingFiles, Survivors};
use messenger_service::cluster::backup::{BackupStore, BackupStoreError};
use messenger_service::files::media::Media;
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
            RecoveryError::Open(OpenError::NewerFormat { .. } | OpenError::OlderFormat { .. })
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
    let mut files = SurvivingFiles { media: open_media(&args, &survivors).await?, backup: None, segments: None };
    let mut fallback = None;
    if let Some(place) = &args.fallback {
        let store = args.key.open(place).await?;
        let mut manifest = choose_backup(&store, args.backup, &survivors).await?;
        if args.backup.is_none() && manifest.cluster_id == survivors.cluster {
            manifest = with_shipped_log(&store, manifest, args.dry_run).await?;
        }
        files.segments = Some(store.clone());
        files.backup = manifest.files().and(manifest.slot_table()).map(|table| (store.clone(), table));
        fallback = Some(Fallback::open(&store, manifest).await?);
    }
    let spinner = terminal::spinner("reading the shards");
    let plan = block_in_place(|| Plan::new(&survivors, fallback.as_ref(), now()));
    spinner.finish_and_clear();
    let plan = plan?;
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
    let copies_files = args.reuse_media.is_none() && (files.media.is_some() || files.backup.is_some());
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

/// Brings a backup up to date with the log of a continuous backup. The result is stored in the same location.
async fn with_shipped_log(store: &BackupStore, backup: Manifest, is_dry_run: bool) -> Result<Manifest, CliError> {
    let history = History::read_all(store).await?.into_iter().find(|history| history.origin() == backup.origin());
    let Some(latest) = history.map(|history| history.latest()) else { return Ok(backup) };
    // One shard that has shipped nothing since the backup must not discard the log of the others.
    let is_newer = latest.time() > backup.made_at.0 || (latest.has_entries() && !backup.replayed);
    if !is_newer {
        return Ok(backup);
    }
    let time = Rfc3339(latest.time());
    if is_dry_run {
        eprintln!("note: {store} also has the changes up to {time}, which a dry run does not read");
        return Ok(backup);
    }
    eprintln!("replaying the log in {store} to {time}; --backup {} skips this", backup.backup_id);
    Ok(Box::pin(replay(store, &latest, || {})).await?)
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
