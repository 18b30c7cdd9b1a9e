//! Backup of a running cluster, through its nodes' listeners for operators.
//!
//! Owns: the order of the steps, and which earlier backup the new one goes on from.
//! Must not know: how a backup is kept, how rows are read, who wants it.
//! Invariants: this process reads from nodes and writes to where backups are kept; one that is stopped leaves no backup, and
//! what it wrote is found by the next.

use super::super::CliError;
use super::super::operators::AdminArgs;
use super::fetch::{self, Earlier};
use super::storage::ClusterFiles;
use futures_util::{StreamExt, TryStreamExt, stream};
use http::Method;
use indicatif::ProgressBar;
use messenger_backup::coverage::Coverage;
use messenger_backup::manifest::{Manifest, Origin, ShardEntry, format_of};
use messenger_backup::{BackupStore, MadeShard, Making, fresh_id};
use messenger_base::operator_api::{BackupSource, BackupSplit};
use messenger_client::Call;
use messenger_proto::ids::{ClusterId, IncarnationId, ShardId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Shards that are backed up at once.
const SHARDS: usize = 2;
/// How often a shard is read again because files disappeared before they were copied.
const REREADS: usize = 2;
/// How often shards are read again, or added, because of splits during the backup.
const SPLIT_ROUNDS: usize = 32;
/// How long the cluster may take to record a split that a shard has committed.
const SPLIT_RECORDED_WITHIN: Duration = Duration::from_mins(2);
/// The time between two checks for that.
const SPLIT_POLL: Duration = Duration::from_millis(200);

/// What a backup reads.
#[derive(Debug, Clone, Copy)]
pub struct CreateOptions {
    /// Read every row, not only those that changed.
    pub full: bool,
    /// Include photos and files.
    pub files: bool,
}

/// A backup that was made.
pub struct Made {
    /// What it says of itself.
    pub manifest: Manifest,
    /// Bytes that were not there before.
    pub written: u64,
    /// Bytes that nodes read.
    pub read: u64,
    /// Bytes of files that were copied.
    pub files_written: u64,
}

/// Creates a backup, unless `stop` resolves first. `bar` makes the progress bar for a number of shards.
///
/// # Errors
/// [`CliError`].
pub async fn create(
    store: &BackupStore,
    admin: &AdminArgs,
    CreateOptions { full, files }: CreateOptions,
    bar: impl Fn(u64) -> ProgressBar,
    stop: impl Future<Output = CliError>,
) -> Result<Made, CliError> {
    let source = describe(admin).await?;
    let unread = |_| CliError::Failed("the cluster returned an invalid cluster id".into());
    let cluster: ClusterId = source.cluster_id.parse().map_err(unread)?;
    let incarnation = source.incarnation.as_deref().map(str::parse::<IncarnationId>).transpose().map_err(unread)?;
    // By the cluster's time: which backup is the newest must not hang on the clock of whoever makes it.
    let backup_id = fresh_id(source.now.0);
    let storage = ClusterFiles::new(admin);
    let making = Making::begin(store, backup_id).await?;
    let bar = bar(source.shards.into());
    let all = async {
        let newest = if full { None } else { store.newest_of(Origin { cluster, incarnation }).await? };
        if let Some(newest) = &newest {
            making.build_on(newest).await?;
        }
        let earlier = newest.and_then(|newest| earlier_shards(newest, &source)).unwrap_or_default();
        let reader = Reader { making: &making, store, admin, storage: &storage, files, earlier: Earlier::of(earlier) };
        let mut read = Box::pin(reader.read_all(&source, &bar)).await?;
        if making.must_repeat() {
            bar.reset();
            read = Box::pin(reader.read_all(&source, &bar)).await?;
        }
        // Rows may be of a version that was put in force meanwhile.
        Ok((read, describe(admin).await?))
    };
    let mut stop = std::pin::pin!(stop);
    let made = tokio::select! {
        made = all => made,
        why = &mut stop => Err(why),
    };
    bar.finish_and_clear();
    let (ReadShards { shards, splits, written, read, files_written }, end) = match made {
        Ok(made) => made,
        Err(error) => {
            making.give_up().await;
            return Err(error);
        }
    };
    let manifest = Manifest {
        format: format_of(&shards, &splits),
        backup_id,
        made_at: source.now,
        finished_at: Some(end.now),
        replayed: false,
        recovered: false,
        public_key_only: false,
        version: env!("CARGO_PKG_VERSION").into(),
        cluster_id: cluster,
        incarnation,
        timeline: source.timeline.as_deref().and_then(|id| id.parse().ok()),
        secret: source.secret,
        store_format: end.store_format,
        shards,
        splits,
    };
    tokio::select! {
        finished = making.finish(&manifest) => finished?,
        why = &mut stop => return Err(why),
    }
    // The cluster then expects the backup from now on. If this fails, it finds the backup within a minute.
    let check = Call::new(Method::POST, "/admin/scrub/backups/check");
    let _ = tokio::time::timeout(std::time::Duration::from_secs(5), admin.ask(&check)).await;
    Ok(Made { manifest, written, read, files_written })
}

async fn describe(admin: &AdminArgs) -> Result<BackupSource, CliError> {
    admin.ask(&Call::new(Method::GET, "/admin/backup?splits=true")).await?.read()
}

/// The shards of an earlier backup, each with the slot after its last, if the cluster's slot table descends from that backup's.
fn earlier_shards(earlier: Manifest, source: &BackupSource) -> Option<Vec<(ShardEntry, u32)>> {
    let later_splits = source.splits.strip_prefix(earlier.splits.as_slice())?;
    let table = earlier.slot_table().filter(|_| earlier.shards.len() + later_splits.len() == source.shards as usize)?;
    let with_end = |entry: ShardEntry| {
        let end = table.slots_of(ShardId(entry.shard)).end;
        (entry, u32::from(end))
    };
    Some(earlier.shards.into_iter().map(with_end).collect())
}

/// Shards that cover every slot exactly once, and the bytes that reading them took.
#[derive(Default)]
struct ReadShards {
    shards: Vec<ShardEntry>,
    splits: Vec<BackupSplit>,
    written: u64,
    read: u64,
    files_written: u64,
}

/// Reads shards, with their files, into a backup.
struct Reader<'a> {
    making: &'a Making,
    store: &'a BackupStore,
    admin: &'a AdminArgs,
    storage: &'a ClusterFiles,
    files: bool,
    earlier: Earlier,
}

impl Reader<'_> {
    async fn read_all(&self, source: &BackupSource, bar: &ProgressBar) -> Result<ReadShards, CliError> {
        let invalid = || CliError::Failed("the cluster returned an invalid slot table".into());
        let mut coverage = Coverage::new(source.shards, source.splits.clone()).ok_or_else(invalid)?;
        let (mut all, mut entries) = (ReadShards::default(), BTreeMap::new());
        for _ in 0..=SPLIT_ROUNDS {
            let mut reads = stream::iter(coverage.unread()).map(|shard| self.read(shard)).buffered(SHARDS);
            while let Some((made, files_written)) = reads.try_next().await? {
                all.written += made.written;
                all.read += made.read;
                all.files_written += files_written;
                coverage.record(made.entry.shard, made.end_slot);
                entries.insert(made.entry.shard, made.entry);
                bar.inc(1);
            }
            self.follow_splits(&mut coverage).await?;
            match coverage.unread().len() {
                0 => {
                    let (shards, splits) = (entries.into_values().collect(), coverage.splits().to_vec());
                    return Ok(ReadShards { shards, splits, ..all });
                }
                more => bar.inc_length(more as u64),
            }
        }
        Err(CliError::Failed("shards kept splitting during the backup; run it again to continue".into()))
    }

    /// Waits until the cluster has recorded every split that the shards which were read have committed.
    async fn follow_splits(&self, coverage: &mut Coverage) -> Result<(), CliError> {
        let deadline = Instant::now() + SPLIT_RECORDED_WITHIN;
        while coverage.is_behind() {
            if Instant::now() > deadline {
                let why = "timed out waiting for a split to finish; see `messenger cluster status`";
                return Err(CliError::Failed(why.into()));
            }
            sleep(SPLIT_POLL).await;
            match describe(self.admin).await {
                Ok(source) => coverage.catch_up(&source.splits),
                Err(CliError::Unreachable(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Reads a shard and copies its files. Also returns the bytes of files that were copied.
    ///
    /// A file can be deleted, or rewritten without its metadata, between the read of its row and its copy. The shard is then read
    /// again, so that the backup's rows match its files. A file that is missing twice in a row is lost.
    async fn read(&self, shard: u32) -> Result<(MadeShard, u64), CliError> {
        let (making, store, admin) = (self.making, self.store, self.admin);
        let mut made = fetch::shard(making, store, admin, &self.earlier, shard).await?;
        let (mut written, mut missing_files) = (0, BTreeSet::new());
        for reread in 0..=REREADS {
            let segment_bytes = making.segments(&mut made.entry, self.storage).await?;
            made.written += segment_bytes;
            // Segments are rewritten and deleted too.
            let mut is_settled = made.entry.missing_segments == 0;
            if self.files {
                let copied = making.files(&made.entry, self.storage).await?;
                written += copied.written;
                is_settled &= copied.missing.is_subset(&missing_files);
                (made.entry.files, missing_files) = (Some(copied.entry), copied.missing);
            }
            if is_settled || reread == REREADS {
                break;
            }
            // If the shard's first split has happened since, 0 does not match its end, and all of its rows are read.
            let earlier = Earlier::of(vec![(made.entry.clone(), made.end_slot.unwrap_or(0))]);
            let again = fetch::shard(making, store, admin, &earlier, shard).await?;
            made = MadeShard { written: made.written + again.written, read: made.read + again.read, ..again };
        }
        Ok((made, written))
    }
}
