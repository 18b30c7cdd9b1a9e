//! Shipping of a node's log entries and new files.
//!
//! Owns: which entries a node ships, and when its replicas may purge them.
//! Must not know: when a shipment is due, or which backups exist.
//! Invariants: every shipment starts from the progress objects, so it can be cancelled at any point. A leader ships whatever is
//! missing. A follower ships only what its leader cannot: entries before a snapshot, or those of a leader that has stopped shipping.
//! Files are copied separately, so they never delay the log.

use super::super::manifest::Origin;
use super::super::store::{BackupStore, BackupStoreError};
use super::progress::{Progress, Span, SplitPoint};
use super::segments::{LogRun, LogSegment, new_place, seal};
use super::source::{ShardLog, unreadable};
use super::{CONCURRENCY, part_place};
use crate::files::media::Media;
use bytes::Bytes;
use futures_util::future::join_all;
use messenger_machine::cold::codec;
use messenger_proto::asset::AssetId;
use messenger_proto::cold::SegmentId;
use messenger_proto::command::{CommandBatch, Op};
use messenger_proto::ids::{Millis, NodeId};
use messenger_proto::meta::ClusterState;
use messenger_proto::split::Split;
use messenger_proto::wire::Wire;
use messenger_raft::blocking;
use messenger_raft::clock::HybridClock;
use rand::seq::SliceRandom;
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;
use tokio::time::timeout;

/// The approximate maximum size of a segment.
const SEGMENT_BYTES: usize = 16 << 20;
/// The parts that can wait to be copied. Further ones are left to the next backup.
const PENDING_MAX: usize = 20_000;
/// How long a shipment waits for its segments of cold history.
const COLD_WITHIN: Duration = Duration::from_secs(30);

/// The result of a shipment.
#[derive(Debug, Clone, Copy)]
pub struct Shipment {
    /// The size of its entries.
    pub bytes: u64,
    /// Whether the segment was full, so that the next shipment is due at once.
    pub is_full: bool,
    /// The time through which all shards of this node are shipped; `None` if a shard has shipped nothing.
    pub through: Option<Millis>,
}

/// Ships the log of one node.
pub struct Shipper {
    node: NodeId,
    clock: HybridClock,
    media: Option<Media>,
    copies_files: bool,
    pending: Mutex<BTreeSet<(AssetId, u64)>>,
    resume_pending: Once,
}

/// A shipment that is being assembled.
struct Draft {
    /// The progress of this node and its peers, once this shipment is stored.
    progress: Progress,
    runs: Vec<LogRun>,
    bytes: usize,
    /// The segments of cold history that the runs reference.
    cold: BTreeSet<(AssetId, u64)>,
}

/// What a run's commands mean for the backup.
#[derive(Default)]
struct Contents {
    last_stamp: u64,
    commits: Vec<(Split, SplitPoint)>,
    parts: Vec<(AssetId, u64)>,
}

fn is_cold((file, part): &(AssetId, u64)) -> bool {
    SegmentId::of_part(*file, *part).is_some()
}

fn inspect(run: &LogRun) -> Result<Contents, BackupStoreError> {
    let mut contents = Contents::default();
    for (index, batch) in (run.after + 1..).zip(&run.batches).filter(|(_, batch)| !batch.is_empty()) {
        let batch = CommandBatch::decode_from(batch.clone()).map_err(unreadable)?;
        contents.last_stamp = batch.stamp.0;
        for command in &batch.commands {
            match &command.op {
                Op::CommitSplit(op) => {
                    let point = SplitPoint { index, time: batch.stamp.0, parent: run.shard, at: op.split.at };
                    contents.commits.push((op.split, point));
                }
                Op::CommitBlocks(op) => contents.parts.push(op.segment.as_part()),
                Op::ExtendAsset(op) => contents.parts.extend(op.parts.iter().map(|part| (op.asset, *part))),
                Op::ProcessedAsset(op) => {
                    contents.parts.extend(op.parts.iter().map(|part| (op.asset, *part)));
                    contents.parts.extend(op.thumbnail.as_ref().map(|made| (made.asset, made.part)));
                }
                _ => {}
            }
        }
    }
    Ok(contents)
}

impl Shipper {
    /// A shipper that also copies new segments of cold history from `media`, and new files if `copies_files` is set.
    #[must_use]
    pub fn new(node: NodeId, clock: HybridClock, media: Option<Media>, copies_files: bool) -> Self {
        Self { node, clock, media, copies_files, pending: Mutex::default(), resume_pending: Once::new() }
    }

    fn pending(&self) -> MutexGuard<'_, BTreeSet<(AssetId, u64)>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The number of file parts that wait to be copied.
    #[must_use]
    pub fn pending_parts(&self) -> usize {
        self.pending().len()
    }

    /// This node and those that share a shard with it. Ignoring a former replica's progress can only cause duplicates.
    fn peers(&self, record: &ClusterState, replicas: &[&dyn ShardLog]) -> Vec<u64> {
        let mut nodes = BTreeSet::from([self.node]);
        for replica in replicas {
            let Some(shard) = replica.shard() else { continue };
            nodes.extend(replica.leader());
            if let Some(placed) = record.shards.get(shard as usize) {
                nodes.extend(placed.replicas.iter().copied());
            }
        }
        nodes.into_iter().map(|node| node.0).collect()
    }

    /// Ships up to one segment. A follower ships new entries if its shard has shipped nothing for `patience`.
    ///
    /// # Errors
    /// [`BackupStoreError`]; the next shipment includes the same entries.
    pub async fn ship(
        &self,
        store: &BackupStore,
        record: &ClusterState,
        replicas: &[&dyn ShardLog],
        patience: Duration,
    ) -> Result<Shipment, BackupStoreError> {
        let origin = Origin::of(record);
        let mut nodes = Progress::by_node(store, origin, &self.peers(record, replicas)).await?;
        let known = Progress::union(&nodes);
        let stored = nodes.remove(&self.node.0).unwrap_or_default();
        self.resume_pending.call_once(|| self.enqueue(stored.pending_parts.iter().map(|it| (AssetId(it.0), it.1))));

        let mut shards: Vec<(u32, &dyn ShardLog)> =
            replicas.iter().filter_map(|replica| Some((replica.shard()?, *replica))).collect();
        // The shard that is furthest behind goes first, so that a busy one cannot fill every segment.
        shards.sort_by_key(|(shard, _)| known.through(*shard));
        let now = self.clock.agreed().0;
        let confirmations: Vec<_> = shards.iter().map(|(_, replica)| replica.is_current()).collect();
        let confirmations = join_all(confirmations).await;
        let (mut draft, mut own) =
            (Draft { progress: known.clone(), runs: Vec::new(), bytes: 0, cold: BTreeSet::new() }, stored.clone());
        for (&(shard, replica), is_current) in shards.iter().zip(confirmations) {
            let applied = replica.applied();
            let last = match known.spans(shard).last() {
                Some(newest) if !is_current && Duration::from_millis(now.saturating_sub(newest.through)) < patience => {
                    newest.after.min(applied)
                }
                _ => applied,
            };
            if self.collect(&mut draft, record, (shard, replica), last).await? && is_current {
                draft.progress.add(shard, Span { after: applied, last: applied, through: now });
            }
            if draft.progress.spans(shard) != known.spans(shard) {
                own.shards.insert(shard, draft.progress.spans(shard).to_vec());
            }
        }

        let Draft { progress, runs, bytes, cold } = draft;
        // These entries drop old messages, so their segments go first. If that fails, they stay pending like files.
        let _ = timeout(COLD_WITHIN, self.copy_parts(store, origin, cold.into_iter().collect())).await;
        if !runs.is_empty() {
            let content = blocking::run(move || seal(LogSegment { runs }.to_wire())).await.map_err(unreadable)?;
            store.put(&new_place(origin, self.clock.agreed()), content).await?;
        }
        own.splits.clone_from(&progress.splits);
        own.files = self.media.is_some() && self.copies_files;
        own.pending_parts = self.pending().iter().map(|(file, part)| (file.0, *part)).collect();
        if own != stored {
            own.write(store, origin, self.node).await?;
        }
        for &(shard, replica) in &shards {
            if let Some((shipped, _)) = progress.first_missing(shard, replica.start(), u64::MAX) {
                replica.release(shipped);
            }
        }
        let through = shards.iter().map(|(shard, _)| progress.through(*shard)).min().unwrap_or(Some(now));
        Ok(Shipment { bytes: bytes as u64, is_full: bytes >= SEGMENT_BYTES, through: through.map(Millis) })
    }

    /// Adds a replica's unshipped entries up to `last`, and returns whether that included all of them.
    async fn collect(
        &self,
        draft: &mut Draft,
        record: &ClusterState,
        (shard, replica): (u32, &dyn ShardLog),
        last: u64,
    ) -> Result<bool, BackupStoreError> {
        while let Some((after, upto)) = draft.progress.first_missing(shard, replica.start(), last) {
            if draft.bytes >= SEGMENT_BYTES {
                return Ok(false);
            }
            let batches = replica.batches(after, upto, SEGMENT_BYTES - draft.bytes);
            let run = LogRun { shard, after, batches: batches.await? };
            if run.batches.is_empty() {
                return Ok(false);
            }
            let (contents, run) = blocking::run(move || (inspect(&run), run)).await.map_err(unreadable)?;
            let Contents { last_stamp, commits, parts } = contents?;
            // The log also has the commits of cancelled splits, which the shard rejected.
            let newest = replica.newest_split();
            for (split, point) in commits {
                if newest == Some(split) || record.splits.contains(&split) {
                    draft.progress.add_split(split.child.0, point);
                }
            }
            draft.cold.extend(parts.iter().filter(|part| is_cold(part)));
            self.enqueue(parts.into_iter());
            draft.progress.add(shard, Span { after, last: run.last(), through: last_stamp });
            draft.bytes += run.batches.iter().map(Bytes::len).sum::<usize>();
            draft.runs.push(run);
        }
        Ok(true)
    }

    fn enqueue(&self, parts: impl Iterator<Item = (AssetId, u64)>) {
        if self.media.is_none() {
            return;
        }
        let mut parts = parts.filter(|part| self.copies_files || is_cold(part));
        let mut pending = self.pending();
        let free = PENDING_MAX.saturating_sub(pending.len());
        pending.extend(parts.by_ref().take(free));
        let skipped = parts.count();
        if skipped > 0 {
            tracing::warn!(skipped, "too many file parts are waiting; only the next backup will include the new ones");
        }
    }

    /// Copies the parts of files that the shipped entries name.
    ///
    /// # Errors
    /// The error of either store; the next call retries the parts that failed.
    pub async fn copy_files(&self, store: &BackupStore, origin: Origin) -> Result<(), BackupStoreError> {
        let parts = self.pending().iter().copied().collect();
        self.copy_parts(store, origin, parts).await
    }

    async fn copy_parts(
        &self,
        store: &BackupStore,
        origin: Origin,
        mut parts: Vec<(AssetId, u64)>,
    ) -> Result<(), BackupStoreError> {
        let Some(media) = &self.media else { return Ok(()) };
        // In a fixed order, the parts of one unreadable file would look like an outage and end every pass.
        parts.shuffle(&mut rand::rng());
        let mut outcome = Ok(());
        for batch in parts.chunks(CONCURRENCY) {
            let copies: Vec<_> = batch.iter().map(|part| self.copy_part(store, origin, media, *part)).collect();
            let results = join_all(copies).await;
            let is_outage = results.iter().all(Result::is_err);
            outcome = results.into_iter().fold(outcome, Result::and);
            if is_outage {
                break;
            }
        }
        outcome
    }

    async fn copy_part(
        &self,
        store: &BackupStore,
        origin: Origin,
        media: &Media,
        (file, part): (AssetId, u64),
    ) -> Result<(), BackupStoreError> {
        // A part that does not exist has been deleted or replaced since.
        let content = media.export_part(file, part).await.map_err(|error| BackupStoreError::Unusable(error.detail))?;
        match (SegmentId::of_part(file, part), &content) {
            (Some(segment), Some(object)) if !codec::is_intact(segment, object) => {
                return Err(BackupStoreError::Unusable(format!("segment {segment} of cold history is damaged")));
            }
            (Some(segment), None) => {
                tracing::warn!(%segment, "a segment of cold history was deleted before it was backed up");
            }
            _ => {}
        }
        if let Some(content) = content {
            store.put(&part_place(origin, file, part), content).await?;
        }
        self.pending().remove(&(file, part));
        Ok(())
    }
}
