//! Building a backup of a point in time from an earlier backup and the shipped log.
//!
//! Owns: the order in which shards are replayed, and where each one stops.
//! Must not know: what an entry does, or how the result is restored.
//! Invariants: the location is only read, and changed chunks go to a temporary file. Memory holds the changes of up to
//! [`CHECKPOINT_BYTES`] of one shard's log.

use super::super::files;
use super::super::make::{MadeShard, MakeError, Making};
use super::super::manifest::{Manifest, ShardEntry, format_of};
use super::super::offline::BackupRows;
use super::super::store::{BackupStore, BackupStoreError};
use super::plan::Plan;
use super::segments::LogReader;
use bytes::Bytes;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::BackupSplit;
use messenger_machine::migrations::REPLAYABLE;
use messenger_machine::replay::Replay;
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

fn check_version(supported: Versions, version: Version) -> Result<(), BackupStoreError> {
    if supported.contains(version) {
        return Ok(());
    }
    let advice = "use the release that the cluster ran";
    Err(BackupStoreError::Unusable(format!("this release cannot replay data version {}: {advice}", version.0)))
}

/// Executes a plan. Returns a backup that exists only in the returned view of the location. `progress` is called after each shard.
///
/// # Errors
/// [`BackupStoreError::Damaged`] if a chunk or a log entry is missing, or the location's error.
pub async fn replay(
    store: &BackupStore,
    plan: &Plan,
    progress: impl Fn(),
) -> Result<(BackupStore, Manifest), BackupStoreError> {
    let version = Version(plan.base.store_format);
    check_version(Versions::READABLE, version)?;
    let (store, log) = (store.of(plan.base.generation()).with_scratch()?, LogReader::open(store, plan).await?);
    let making = Making::new(&store, None);
    for entry in &plan.base.shards {
        // These chunks are verified when their rows are read.
        let chunks = store.listed(entry).await?;
        making.reuse().chunks.extend(chunks.iter().map(|chunk| ((entry.shard, chunk.name), true)));
    }
    let shards = plan.base.shards.iter().map(|entry| (entry.shard, entry.clone())).collect();
    let manifest =
        Box::pin(Builder { store: &store, plan, making: &making, log, shards, version }.build(plan.id(), progress))
            .await?;
    Ok((store, manifest))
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
        splits.extend(plan.route.splits.iter().map(|split| BackupSplit { parent: split.parent, at: split.at }));
        let count = plan.shards.len() as u32;
        // A child has a higher id than its parent, so its initial rows exist by its turn.
        for shard in 0..count {
            let initial =
                self.shards.remove(&shard).ok_or_else(|| failed(format!("no split creates shard {shard}")))?;
            let mut entry = self.shard(initial).await?;
            if plan.route.files {
                entry.files = Some(files::count(self.store, &entry, |_| true).await?);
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
            last_split: plan.route.splits.iter().rfind(|split| split.parent == shard).map_or(0, |split| split.index),
            cutoff: plan.route.cutoff.map(Millis),
            time: plan.base.made_at.0,
            version: self.version,
            unsaved_bytes: 0,
        };
        while cursor.applied < cursor.last {
            let Some(batches) = self.log.read(shard, cursor.applied).await? else {
                let (index, time) = (cursor.applied + 1, Rfc3339(cursor.time));
                let advice = format!("choose a time before {time}, or a backup with --backup and without --at");
                return Err(failed(format!(
                    "entry {index} of shard {shard} is damaged or missing, so {} entries cannot be applied; {advice}",
                    cursor.last - cursor.applied
                )));
            };
            let work = move || cursor.advance(&batches).map(|child| (cursor, child));
            let (advanced, child) = tokio::task::spawn_blocking(work).await.map_err(failed)??;
            cursor = advanced;
            if let Some((child, rows)) = child {
                if plan.shards.get(child as usize).is_none_or(|planned| planned.after != cursor.applied) {
                    return Err(failed(format!("the split that created shard {child} is not recorded")));
                }
                let initial = saved(self.making.rows(child, LogIndex(cursor.applied), Arc::new(rows)).await)?;
                self.shards.insert(child, initial);
            }
            if cursor.unsaved_bytes >= CHECKPOINT_BYTES || (cursor.unsaved_bytes > 0 && cursor.applied == cursor.last) {
                entry = saved(self.making.changed_rows(&entry, LogIndex(cursor.applied), cursor.rows).await)?;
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
}

fn saved(made: Result<MadeShard, MakeError>) -> Result<ShardEntry, BackupStoreError> {
    match made {
        Ok(made) => Ok(made.entry),
        Err(MakeError::Store(error)) => Err(error),
        Err(error) => Err(failed(error)),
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
            check_version(REPLAYABLE, CommandBatch::version_of(batch))?;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_is_replayed_only_if_the_rules_of_its_version_exist() {
        let replays = |version: u32| {
            let (time, version) = (Millis(1), Version(version));
            let batch = CommandBatch { stamp: time, version, commands: vec![], traced: vec![], history: None };
            let rows = Replay::lost(time);
            let mut cursor =
                Cursor { rows, applied: 0, last: 1, last_split: 0, cutoff: None, time, version, unsaved_bytes: 0 };
            cursor.advance(&[batch.to_wire().into()]).is_ok()
        };
        assert_eq!([9, 10, 11].map(replays), [false, true, true]);
    }
}
