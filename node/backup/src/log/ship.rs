//! Shipping of a node's log entries and new files.
//!
//! Owns: which entries a node ships, and when its replicas may purge them.
//! Must not know: when a shipment is due, or which backups exist.
//! Invariants: every shipment starts from the progress objects, so it can be cancelled at any point. A leader ships whatever is
//! missing. A follower ships only what its leader cannot: entries before a snapshot, or those of a leader that has stopped shipping.
//! Files are copied separately, so they never delay the log.

use super::super::manifest::Origin;
use super::super::store::{BackupStore, BackupStoreError};
use super::idle::IdleRounds;
use super::parts::{PartQueue, is_cold};
use super::progress::{Progress, Span};
use super::records::{KEPT_VERSIONS, Records};
use super::scan::{Contents, inspect, parts_of};
use super::segments::{LogRun, LogSegment, new_place, seal};
use super::source::{ShardLog, unreadable};
use super::timeline::Evidence;
use bytes::Bytes;
use futures_util::future::join_all;
use messenger_proto::asset::AssetId;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, NodeId};
use messenger_proto::meta::ClusterState;
use messenger_proto::wire::Wire;
use messenger_raft::blocking;
use messenger_raft::clock::HybridClock;
use messenger_storage::media::Media;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::timeout;

/// The approximate maximum size of a segment. A slow link makes progress in steps of this size.
const SEGMENT_BYTES: usize = 4 << 20;
/// An idle node contacts the location in one of this many rounds.
pub const IDLE_ROUNDS: u32 = 6;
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
    /// The location has entries that the logs lack. Nothing is shipped until the cluster has begun a new timeline.
    pub found_rollback: bool,
}

impl State {
    /// Ends the slowdown if peers have shipped entries of other shards, because the least recent shard determines a standby's lag.
    fn note_peers(&mut self, records: &Records, shards: &[(u32, &dyn ShardLog)]) {
        let is_other = |shard: u32| shards.iter().all(|(own, _)| *own != shard);
        let others = records.intact.values().fold(0_u64, |sum, peer| sum.wrapping_add(peer.sum_of_last(is_other)));
        if std::mem::replace(&mut self.others, others) != others {
            self.rounds = IdleRounds::default();
        }
    }

    /// The evidence that applies to the cluster's timeline.
    fn evidence_for(&self, record: &ClusterState) -> Evidence {
        let (known, began_at) = (self.evidence.clone().unwrap_or_default(), record.timeline().began_at.0);
        if known.timeline >= began_at { known } else { Evidence::none(began_at) }
    }

    /// Remembers a new version of this node's progress, and deletes the oldest.
    async fn add_version(&mut self, store: &BackupStore, place: Place) {
        self.versions.push_back(place);
        if self.versions.len() > KEPT_VERSIONS
            && let Some(oldest) = self.versions.pop_front()
        {
            store.discard(&oldest).await;
        }
    }
}

/// Ships the log of one node.
pub struct Shipper {
    node: NodeId,
    clock: HybridClock,
    parts: PartQueue,
    state: Mutex<State>,
}

/// What a node remembers between shipments.
#[derive(Default)]
struct State {
    /// `None` until the location has been read.
    evidence: Option<Evidence>,
    /// The progress objects after the last shipment, if that succeeded, and when it began to read them.
    records: Option<(Records, u64)>,
    /// The versions that this process has written, and has yet to delete.
    versions: VecDeque<Place>,
    /// The last shipped entry of each shard, if the last shipment succeeded and left no part to copy.
    shipped: Option<BTreeMap<u32, u64>>,
    rounds: IdleRounds,
    /// The sum of the last shipped indexes of the shards that only this node's peers have.
    others: u64,
}

/// A shipment that is being assembled.
#[derive(Default)]
struct Draft {
    /// The progress of this node and its peers, once this shipment is stored.
    progress: Progress,
    segment: LogSegment,
    /// The entries in the segment, which are its summary.
    added: Progress,
    bytes: usize,
    /// The segments of cold history that the runs reference.
    cold: BTreeSet<(AssetId, u64)>,
}

type Shards<'a> = Vec<(u32, &'a dyn ShardLog)>;

fn is_shipped(shipped: &BTreeMap<u32, u64>, shard: u32, log: &dyn ShardLog) -> bool {
    log.leader().is_some() && shipped.get(&shard) >= Some(&log.applied())
}

impl Shipper {
    /// A shipper that also copies new segments of cold history from `media`, and new files if `copies_files` is set.
    #[must_use]
    pub fn new(node: NodeId, clock: HybridClock, media: Option<Media>, copies_files: bool) -> Self {
        Self { node, clock, parts: PartQueue::new(media, copies_files), state: Mutex::default() }
    }

    /// The number of file parts that wait to be copied.
    #[must_use]
    pub fn pending_parts(&self) -> usize {
        self.parts.pending().len()
    }

    /// This node and those that share a shard with it. Ignoring a former replica's progress can only cause duplicates.
    fn peers(&self, record: &ClusterState, replicas: &[&dyn ShardLog]) -> BTreeSet<u64> {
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

    /// Ships up to one segment. A follower ships new entries if its shard has shipped nothing for `patience`. Unless that is
    /// zero, an idle node skips most shipments, which would only extend the restorable period.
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
        let shards: Shards<'_> = replicas.iter().filter_map(|replica| Some((replica.shard()?, *replica))).collect();
        let state = &mut *self.state.lock().await;
        let is_idle = state
            .shipped
            .as_ref()
            .is_some_and(|shipped| shards.iter().all(|(shard, log)| is_shipped(shipped, *shard, *log)));
        if state.rounds.skips(is_idle && !patience.is_zero(), IDLE_ROUNDS) {
            return Ok(Shipment {
                bytes: 0,
                is_full: false,
                through: Some(self.clock.agreed()),
                found_rollback: false,
            });
        }
        state.shipped = None;
        let (peers, Millis(now)) = (self.peers(record, replicas), self.clock.agreed());
        let mut records = Box::pin(self.read_progress(store, record, &peers, now, state)).await?;
        let shipment = Box::pin(self.ship_next(store, record, shards, &mut records, patience, state)).await?;
        state.records = Some((records, now));
        Ok(shipment)
    }

    /// Reads the progress of `peers`, and follows them to a later timeline.
    async fn read_progress(
        &self,
        store: &BackupStore,
        record: &ClusterState,
        peers: &BTreeSet<u64>,
        now: u64,
        state: &mut State,
    ) -> Result<Records, BackupStoreError> {
        let (origin, earlier) = (Origin::of(record), state.records.take());
        // Nodes of earlier releases write no versions, so only a full listing shows their progress.
        let read_at = earlier.as_ref().map(|(_, time)| *time).filter(|_| record.version.has(Feature::Timelines));
        let earlier = earlier.map(|(records, _)| records).unwrap_or_default();
        let records = earlier.read_again(store, origin, Some(peers), read_at, now).await?;
        let (timeline, node) = (records.timeline(), self.node.0);
        match &state.evidence {
            None => {
                let known = records.timelines().remove(&timeline).unwrap_or_default();
                state.evidence = Some(Box::pin(Evidence::gather(store, origin, timeline, &known)).await?);
                let pending = records.intact.get(&(timeline, node)).into_iter().flat_map(|own| &own.pending_parts);
                self.parts.add(pending.map(|(file, part)| (AssetId(*file), *part)));
            }
            Some(evidence) if evidence.timeline < timeline => state.evidence = Some(Evidence::none(timeline)),
            Some(_) => {}
        }
        Ok(records)
    }

    async fn ship_next(
        &self,
        store: &BackupStore,
        record: &ClusterState,
        shards: Shards<'_>,
        records: &mut Records,
        patience: Duration,
        state: &mut State,
    ) -> Result<Shipment, BackupStoreError> {
        let (origin, node, Millis(now)) = (Origin::of(record), self.node.0, self.clock.agreed());
        state.note_peers(records, &shards);
        let confirmations: Vec<_> = shards.iter().map(|(_, replica)| replica.is_current()).collect();
        let mut shards: Vec<_> = join_all(confirmations).await.into_iter().zip(shards).collect();
        let mut evidence = state.evidence_for(record);
        let expected = evidence.timeline;
        for &(is_current, (shard, replica)) in &shards {
            evidence.compare(shard, replica, is_current, Millis(now)).await?;
        }
        // The evidence is kept until the cluster has begun a timeline, so that a crash repeats the detection.
        if evidence.timeline != expected && record.version.has(Feature::Timelines) {
            return Ok(Shipment { bytes: 0, is_full: false, through: None, found_rollback: true });
        }
        let timeline = state.evidence.insert(evidence.clone()).timeline;
        let (known, stored) =
            (records.timelines().remove(&timeline).unwrap_or_default(), records.intact.get(&(timeline, node)));
        // The shard that is furthest behind goes first, so that a busy one cannot fill every segment.
        shards.sort_by_key(|(_, (shard, _))| known.through(*shard));
        let (mut draft, mut own) =
            (Draft { progress: known.clone(), ..Draft::default() }, stored.cloned().unwrap_or_default());
        for &(is_current, (shard, replica)) in &shards {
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
        let Draft { progress, segment, added, bytes, cold } = draft;
        // These entries drop old messages, so their segments go first. If that fails, they stay pending like files.
        let _ = timeout(COLD_WITHIN, self.parts.copy(store, cold.into_iter().collect())).await;
        if !segment.runs.is_empty() {
            self.put_segment(store, origin, LogSegment { timeline, ..segment }, &added).await?;
        }
        own.splits.clone_from(&progress.splits);
        own.files = self.parts.copies_files;
        own.pending_parts = self.parts.pending().iter().map(|(file, part)| (file.0, *part)).collect();
        if Some(&own) != stored || records.damaged.iter().any(|name| name.node == node) {
            let written = Box::pin(records.append(store, origin, (timeline, node), now, &own)).await?;
            state.add_version(store, written.place(origin)).await;
        }
        let mut shipped = BTreeMap::new();
        for &(_, (shard, replica)) in &shards {
            if let Some((last, _)) = progress.first_missing(shard, replica.start(), u64::MAX) {
                let last = last.min(evidence.purge_limit(shard));
                replica.release(last);
                shipped.insert(shard, last);
            }
        }
        // The leader of an idle shard records its time only occasionally, but has nothing to ship.
        let behind = shards.iter().filter(|(_, (shard, log))| !is_shipped(&shipped, *shard, *log));
        let through = behind.map(|(_, (shard, _))| progress.through(*shard)).min().unwrap_or(Some(now));
        state.shipped = own.pending_parts.is_empty().then_some(shipped);
        Ok(Shipment {
            bytes: bytes as u64,
            is_full: bytes >= SEGMENT_BYTES,
            through: through.map(Millis),
            found_rollback: false,
        })
    }

    async fn put_segment(
        &self,
        store: &BackupStore,
        origin: Origin,
        segment: LogSegment,
        entries: &Progress,
    ) -> Result<(), BackupStoreError> {
        let summary = serde_json::to_vec(&(segment.timeline, entries)).map_err(unreadable)?;
        let segment = LogSegment { copies_files: Some(self.parts.copies_files), ..segment };
        let content = blocking::run(move || seal(segment.to_wire())).await.map_err(unreadable)?;
        store.put_summarized(&new_place(origin, self.clock.agreed()), content, summary.into()).await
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
            let Contents { last_stamp, commits, references } = contents?;
            let parts: Vec<_> = references.values().flatten().flat_map(parts_of).collect();
            // The log also has the commits of cancelled splits, which the shard rejected.
            let newest = replica.newest_split();
            for (split, point) in commits {
                if newest == Some(split) || record.splits.contains(&split) {
                    draft.progress.add_split(split.child.0, point);
                    draft.segment.splits.push(split);
                }
            }
            draft.cold.extend(parts.iter().filter(|part| is_cold(part)));
            self.parts.add(parts.into_iter());
            let span = Span { after, last: run.last(), through: last_stamp };
            draft.progress.add(shard, span);
            draft.added.add(shard, span);
            draft.bytes += run.batches.iter().map(Bytes::len).sum::<usize>();
            draft.segment.runs.push(run);
        }
        Ok(true)
    }

    /// Copies the parts of files that the shipped entries name.
    ///
    /// # Errors
    /// The error of either store; the next call retries the parts that failed.
    pub async fn copy_files(&self, store: &BackupStore) -> Result<(), BackupStoreError> {
        let parts = self.parts.pending().iter().copied().collect();
        self.parts.copy(store, parts).await
    }
}
