//! Building a backup of a point in time from an earlier backup and the shipped log.
//!
//! Owns: the order in which shards are replayed, where each one stops, and where its files are found.
//! Must not know: what an entry does, or how the result is restored.
//! Invariants: the manifest is written last, so an interruption leaves only unreferenced chunks. Memory holds the changes of up to
//! [`CHECKPOINT_BYTES`] of one shard's log.

use super::super::files::{self, FileSource};
use super::super::fresh_id;
use super::super::make::{MakeError, Making};
use super::super::manifest::{Manifest, Origin, ShardEntry, format_of};
use super::super::offline::BackupRows;
use super::super::store::{BackupStore, BackupStoreError};
use super::history::Plan;
use super::part_place;
use super::segments::LogReader;
use bytes::Bytes;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::BackupSplit;
use messenger_machine::replay::Replay;
use messenger_proto::asset::AssetId;
use messenger_proto::command::CommandBatch;
use messenger_proto::ids::{BackupId, LogIndex, Millis};
use messenger_proto::version::{Version, Versions};
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::num::NonZeroUsize;
use std::sync::Arc;

/// After this much log, a shard's rows are stored to free the memory of its changes.
const CHECKPOINT_BYTES: usize = 128 << 20;
/// Every command looks up a random deduplication row, so a long replay must keep those chunks in memory.
const CACHED_CHUNKS: NonZeroUsize = NonZeroUsize::new(4_096).expect("it is not zero");

fn failed(error: impl Display) -> BackupStoreError {
    BackupStoreError::Damaged(format!("cannot replay the log: {error}"))
}

fn check_version(version: Version) -> Result<(), BackupStoreError> {
    if Versions::SPOKEN.contains(version) {
        return Ok(());
    }
    let advice = "use the release that the cluster ran";
    Err(BackupStoreError::Unusable(format!("this release cannot replay data version {}: {advice}", version.0)))
}

/// Executes a plan, and stores the result as a new backup in the same location. `progress` is called after each shard.
///
/// # Errors
/// [`BackupStoreError::Damaged`] if a chunk or a log entry is missing, or the location's error.
pub async fn replay(store: &BackupStore, plan: &Plan, progress: impl Fn()) -> Result<Manifest, BackupStoreError> {
    let version = Version(plan.base.store_format);
    check_version(version)?;
    let (backup, log) = (fresh_id(plan.time()), LogReader::open(store, &plan.base).await?);
    let making = Making::begin(store, backup).await?;
    let shards = plan.base.shards.iter().map(|entry| (entry.shard, entry.clone())).collect();
    let built = Builder { store, plan, making: &making, log, shards, version }.build(backup, progress).await;
    match built {
        Ok(manifest) => making.finish(&manifest).await.map(|()| manifest),
        Err(error) => {
            making.give_up().await;
            Err(error)
        }
    }
}

struct Builder<'a> {
    store: &'a BackupStore,
    plan: &'a Plan,
    making: &'a Making,
    log: LogReader,
    /// The initial rows of the shards that have not been replayed yet.
    shards: BTreeMap<u32, ShardEntry>,
    /// The highest data version so far.
    version: Version,
}

impl Builder<'_> {
    async fn build(mut self, backup_id: BackupId, progress: impl Fn()) -> Result<Manifest, BackupStoreError> {
        let (plan, mut shards) = (self.plan, Vec::new());
        let mut splits = plan.base.splits.clone();
        splits.extend(plan.splits.iter().map(|split| BackupSplit { parent: split.parent, at: split.at }));
        let count = plan.shards.len() as u32;
        // A child has a higher id than its parent, so its initial rows exist by its turn.
        for shard in 0..count {
            let initial =
                self.shards.remove(&shard).ok_or_else(|| failed(format!("no split creates shard {shard}")))?;
            let mut entry = self.shard(initial).await?;
            let lineage = lineage(shard, count, &splits);
            let source = ShippedFiles { store: self.store.clone(), origin: plan.base.origin(), lineage };
            self.making.segments(&mut entry, &source).await?;
            if plan.files {
                entry.files = Some(self.making.files(&entry, &source).await?.entry);
            }
            shards.push(entry);
            progress();
        }
        Ok(Manifest {
            format: format_of(&shards, &splits),
            backup_id,
            made_at: Rfc3339(plan.time()),
            finished_at: None,
            replayed: true,
            version: env!("CARGO_PKG_VERSION").into(),
            store_format: self.version.0,
            shards,
            splits,
            ..plan.base.clone()
        })
    }

    async fn shard(&mut self, mut entry: ShardEntry) -> Result<ShardEntry, BackupStoreError> {
        let (plan, shard) = (self.plan, entry.shard);
        let mut cursor = Cursor {
            rows: self.open(&entry).await?,
            applied: entry.applied,
            last: plan.shards[shard as usize].last,
            last_split: plan.splits.iter().rfind(|split| split.parent == shard).map_or(0, |split| split.index),
            cutoff: plan.cutoff,
            time: plan.base.made_at.0,
            version: self.version,
            unsaved_bytes: 0,
        };
        while cursor.applied < cursor.last {
            let Some(batches) = self.log.read(shard, cursor.applied).await? else {
                let (index, time) = (cursor.applied + 1, Rfc3339(cursor.time));
                let advice = format!("choose a time before {time}, or restore a backup without --at");
                return Err(failed(format!("entry {index} of shard {shard} is damaged or missing; {advice}")));
            };
            let work = move || cursor.advance(&batches).map(|child| (cursor, child));
            let (advanced, child) = tokio::task::spawn_blocking(work).await.map_err(failed)??;
            cursor = advanced;
            if let Some((child, rows)) = child {
                if plan.shards.get(child as usize).is_none_or(|planned| planned.after != cursor.applied) {
                    return Err(failed(format!("the split that created shard {child} is not recorded")));
                }
                let initial = self.save(child, cursor.applied, rows).await?;
                self.shards.insert(child, initial);
            }
            if cursor.unsaved_bytes >= CHECKPOINT_BYTES || (cursor.unsaved_bytes > 0 && cursor.applied == cursor.last) {
                entry = self.save(shard, cursor.applied, cursor.rows).await?;
                cursor.rows = self.open(&entry).await?;
                cursor.unsaved_bytes = 0;
            }
        }
        self.version = cursor.version;
        Ok(entry)
    }

    async fn open(&self, entry: &ShardEntry) -> Result<Replay, BackupStoreError> {
        Ok(Replay::new(Arc::new(BackupRows::open(self.store, entry).await?.with_cache(CACHED_CHUNKS))))
    }

    async fn save(&self, shard: u32, applied: u64, rows: Replay) -> Result<ShardEntry, BackupStoreError> {
        match self.making.rows(shard, LogIndex(applied), Arc::new(rows)).await {
            Ok(made) => Ok(made.entry),
            Err(MakeError::Store(error)) => Err(error),
            Err(error) => Err(failed(error)),
        }
    }
}

/// A shard during its replay.
struct Cursor {
    rows: Replay,
    applied: u64,
    /// The entry at which the replay ends. It is lowered when the cutoff is reached.
    last: u64,
    /// A new leader's clock can be behind, so the cutoff does not apply before the last planned split.
    last_split: u64,
    cutoff: Option<Millis>,
    /// The timestamp of the last applied entry.
    time: Millis,
    version: Version,
    unsaved_bytes: usize,
}

impl Cursor {
    /// Applies the next batches. It stops after one that commits a split, and returns the child.
    fn advance(&mut self, batches: &[Bytes]) -> Result<Option<(u32, Replay)>, BackupStoreError> {
        for (index, batch) in (self.applied + 1..=self.last).zip(batches) {
            if batch.is_empty() {
                self.applied = index;
                continue;
            }
            check_version(CommandBatch::version_of(batch))?;
            let CommandBatch { stamp, version, .. } = CommandBatch::decode_from(batch.clone()).map_err(failed)?;
            if index > self.last_split && self.cutoff.is_some_and(|cutoff| stamp > cutoff) {
                self.last = self.applied;
                break;
            }
            (self.applied, self.time, self.version) = (index, stamp, self.version.max(version));
            self.unsaved_bytes += batch.len();
            if let Some((split, child)) = self.rows.apply(LogIndex(index), batch).map_err(failed)? {
                return Ok(Some((split.child.0, child)));
            }
        }
        Ok(None)
    }
}

/// A shard, its parent, and so on.
fn lineage(shard: u32, shards: u32, splits: &[BackupSplit]) -> Vec<u32> {
    let splits = BackupSplit::restored(shards, splits);
    let parent = |child: &u32| splits.iter().find(|split| split.child.0 == *child).map(|split| split.parent.0);
    std::iter::successors(Some(shard), parent).collect()
}

/// The parts that were shipped with the log, or that a backup stored for a shard or its ancestors.
struct ShippedFiles {
    store: BackupStore,
    origin: Origin,
    lineage: Vec<u32>,
}

impl FileSource for ShippedFiles {
    type Error = BackupStoreError;

    async fn read(&self, file: AssetId, part: u64) -> Result<Option<Bytes>, BackupStoreError> {
        let mut places = vec![part_place(self.origin, file, part)];
        places.extend(self.lineage.iter().map(|shard| files::place(*shard, file, part)));
        for place in places {
            match self.store.get(&place).await {
                Err(BackupStoreError::Damaged(_)) => {}
                found => return found.map(Some),
            }
        }
        Ok(None)
    }
}
