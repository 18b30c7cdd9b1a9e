//! Building a backup of a point in time from an earlier backup and the shipped log.
//!
//! Owns: the order in which shards are replayed, and where each one stops.
//! Must not know: what an entry does, or how the result is restored.
//! Invariants: the location is only read, and changed chunks go to a temporary file. All shards together hold up to
//! [`CACHED_CHUNKS`] chunks in memory, and the changes of about [`CHECKPOINT_BYTES`] of log.

use super::super::files;
use super::super::make::{MadeShard, MakeError, Making};
use super::super::manifest::{Manifest, ShardEntry, format_of};
use super::super::offline::BackupRows;
use super::super::store::{BackupStore, BackupStoreError};
use super::plan::Plan;
use super::segments::LogReader;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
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
use tokio::sync::{Mutex, Semaphore, SemaphorePermit};

/// The maximum number of shards that are replayed at the same time.
const SHARDS: usize = 4;
/// After its [`Share`] of this much log, a shard's rows are stored to free the memory of its changes.
const CHECKPOINT_BYTES: usize = 128 << 20;
/// Every command looks up a random deduplication row, so a long replay must keep those chunks in memory.
const CACHED_CHUNKS: usize = 4_096;

/// The part of the replay's memory that one shard uses until its next checkpoint, counted in chunks.
struct Share<'a>(SemaphorePermit<'a>);

impl<'a> Share<'a> {
    /// Waits until all of a shard's chunks can be cached. A shard that exceeds the cache is replayed alone.
    async fn wait(memory: &'a Semaphore, chunks: usize) -> Result<Self, BackupStoreError> {
        let chunks = chunks.clamp(CACHED_CHUNKS / SHARDS, CACHED_CHUNKS);
        memory.acquire_many(chunks as u32).await.map(Self).map_err(failed)
    }

    fn chunks(&self) -> NonZeroUsize {
        NonZeroUsize::new(self.0.num_permits()).unwrap_or(NonZeroUsize::MIN)
    }

    fn log_bytes(&self) -> usize {
        CHECKPOINT_BYTES / CACHED_CHUNKS * self.0.num_permits()
    }
}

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
    check_version(Versions::READABLE, Version(plan.base.store_format))?;
    let (store, log) = (store.of(plan.base.generation()).with_scratch()?, LogReader::open(store, plan).await?);
    let making = Making::new(&store, None);
    for entry in &plan.base.shards {
        // These chunks are verified when their rows are read.
        let chunks = store.listed(entry).await?;
        making.reuse().chunks.extend(chunks.iter().map(|chunk| ((entry.shard, chunk.name), true)));
    }
    let (log, memory) = (Mutex::new(log), Semaphore::new(CACHED_CHUNKS));
    let manifest =
        Box::pin(Builder { store: &store, plan, making: &making, log, memory }.build(plan.id(), progress)).await?;
    Ok((store, manifest))
}

struct Builder<'a> {
    store: &'a BackupStore,
    plan: &'a Plan,
    making: &'a Making,
    log: Mutex<LogReader>,
    /// Has a permit for each of the [`CACHED_CHUNKS`].
    memory: Semaphore,
}

/// A shard after its replay.
struct Replayed {
    entry: ShardEntry,
    /// The initial rows of the shards that were split from it.
    children: Vec<ShardEntry>,
    /// The highest data version of its entries and of the base.
    version: Version,
}

impl Builder<'_> {
    async fn build(self, backup_id: BackupId, progress: impl Fn()) -> Result<Manifest, BackupStoreError> {
        let (plan, mut entries) = (self.plan, BTreeMap::new());
        let (mut ready, mut version) = (plan.base.shards.clone(), Version(plan.base.store_format));
        // A child's initial rows exist only when its parent has been replayed.
        while !ready.is_empty() {
            let wave = std::mem::take(&mut ready);
            for shard in self.shards(wave, &progress).await? {
                version = version.max(shard.version);
                ready.extend(shard.children);
                entries.insert(shard.entry.shard, shard.entry);
            }
        }
        let mut shards = Vec::new();
        for shard in 0..plan.shards.len() as u32 {
            shards.push(entries.remove(&shard).ok_or_else(|| failed(format!("no split creates shard {shard}")))?);
        }
        let mut splits = plan.base.splits.clone();
        splits.extend(plan.route.splits.iter().map(|split| BackupSplit { parent: split.parent, at: split.at }));
        Ok(Manifest {
            format: format_of(&shards, &splits),
            backup_id,
            made_at: Rfc3339(plan.time()),
            finished_at: None,
            replayed: true,
            version: env!("CARGO_PKG_VERSION").into(),
            store_format: version.0,
            shards,
            splits,
            ..plan.base.clone()
        })
    }

    /// Replays shards concurrently. If several fail, the error is that of the first in the list.
    async fn shards(&self, initial: Vec<ShardEntry>, progress: &impl Fn()) -> Result<Vec<Replayed>, BackupStoreError> {
        let mut results = stream::iter(initial).map(|entry| Box::pin(self.shard(entry))).buffered(SHARDS);
        let mut replayed = Vec::new();
        while let Some(result) = results.next().await {
            match result {
                Ok(shard) => replayed.push(shard),
                Err(error) => {
                    // The other shards stop at their next checkpoint. Their blocking reads must not outlive the runtime.
                    self.memory.close();
                    results.take(SHARDS).count().await;
                    return Err(error);
                }
            }
            progress();
        }
        Ok(replayed)
    }

    async fn shard(&self, mut entry: ShardEntry) -> Result<Replayed, BackupStoreError> {
        let (plan, shard, mut children) = (self.plan, entry.shard, Vec::new());
        let span = plan.shards.get(shard as usize).ok_or_else(|| failed(format!("the plan lacks shard {shard}")))?;
        let (rows, mut memory) = self.open(&entry).await?;
        let mut cursor = Cursor {
            rows,
            applied: entry.applied,
            last: span.last,
            last_split: plan.route.splits.iter().rfind(|split| split.parent == shard).map_or(0, |split| split.index),
            cutoff: plan.route.cutoff.map(Millis),
            time: plan.base.made_at.0,
            version: Version(plan.base.store_format),
            unsaved_bytes: 0,
        };
        while cursor.applied < cursor.last {
            let batches = self.log.lock().await.read(shard, cursor.applied).await?;
            let Some(batches) = batches else {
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
                children.push(saved(self.making.rows(child, LogIndex(cursor.applied), Arc::new(rows)).await)?);
            }
            let is_done = cursor.applied == cursor.last;
            if cursor.unsaved_bytes >= memory.log_bytes() || (cursor.unsaved_bytes > 0 && is_done) {
                entry = saved(self.making.changed_rows(&entry, LogIndex(cursor.applied), cursor.rows).await)?;
                if is_done {
                    break;
                }
                // The shard may have grown. Waiting for a larger share while holding this one could deadlock.
                drop(memory);
                (cursor.rows, memory) = self.open(&entry).await?;
                cursor.unsaved_bytes = 0;
            }
        }
        if plan.route.files {
            entry.files = Some(files::count(self.store, &entry, |_| true).await?);
        }
        Ok(Replayed { entry, children, version: cursor.version })
    }

    async fn open(&self, entry: &ShardEntry) -> Result<(Replay, Share<'_>), BackupStoreError> {
        let rows = BackupRows::open(self.store, entry).await?;
        let share = Share::wait(&self.memory, rows.chunk_count()).await?;
        Ok((Replay::new(Arc::new(rows.with_cache(share.chunks()))), share))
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
    use futures_util::FutureExt;

    #[test]
    fn concurrent_shards_use_no_more_memory_than_one_large_shard() {
        let memory = Semaphore::new(CACHED_CHUNKS);
        let admit = |chunks: usize| Share::wait(&memory, chunks).now_or_never().map(Result::unwrap);
        for (chunks, concurrent) in [(0, SHARDS), (1_300, 3), (CACHED_CHUNKS, 1), (usize::MAX, 1)] {
            let shares: Vec<_> = std::iter::from_fn(|| admit(chunks)).collect();
            assert_eq!(shares.len(), concurrent, "{chunks} chunks");
            assert!(shares.iter().all(|share| share.chunks().get() >= chunks.min(CACHED_CHUNKS)));
            assert!(shares.iter().map(Share::log_bytes).sum::<usize>() <= CHECKPOINT_BYTES);
        }
        memory.close();
        assert!(Share::wait(&memory, 0).now_or_never().unwrap().is_err());
    }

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
