//! The primary's shipping progress, which a standby reads from the backup location.
//!
//! Owns: the latest time at which all shards can be cut, and the detection of gaps and of later timelines.
//! Must not know: what the entries contain.
//! Invariants: nodes propagate their hybrid clocks, so a change's cause in another shard was acknowledged before the change's
//! timestamp. The entries from before a cutoff therefore include all of their causes.

use super::super::super::manifest::Origin;
use super::super::super::store::{BackupStore, BackupStoreError};
use super::super::super::timelines::{Location, backup_store};
use super::super::progress::{Progress, Span};
use super::super::records::Records;
use super::{CREATE_AGAIN, within};
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;
use messenger_proto::standby::StandbyState;
use std::collections::BTreeSet;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// One in this many polls lists all progress objects of the hour.
const POLLS_PER_LISTING: u32 = 30;
/// How long an unavailable location delays an operator's request.
const RESPOND_WITHIN: Duration = Duration::from_secs(4);
/// How long a node's pending parts are waited for after its last shipment. The node may have been lost.
const AWAITED_MS: u64 = 24 * 60 * 60 * 1_000;

pub(super) fn origin(standby: &StandbyState) -> Origin {
    Origin { cluster: standby.cluster, incarnation: standby.incarnation }
}

fn unreadable(error: &object_store::Error) -> BackupStoreError {
    BackupStoreError::Unusable(format!("cannot read the timeline records of the backup location: {error}"))
}

fn unused(store: &BackupStore) -> BackupStoreError {
    BackupStoreError::Unusable(format!(
        "{store} has no record of the primary: check that it is mounted, and that backup.place and backup.key_file are the \
         primary's location and secret key"
    ))
}

/// Drops the pending parts of a node that has shipped nothing for a long time before `cut`.
fn expire_pending(node: &mut Progress, cut: Millis) {
    if node.shards.values().flatten().all(|span| span.through.saturating_add(AWAITED_MS) <= cut.0) {
        node.pending_parts.clear();
    }
}

/// The timeline of the standby's backup, and its progress.
fn followed(records: &mut Records, standby: &StandbyState) -> (u64, Progress) {
    for node in records.intact.values_mut() {
        expire_pending(node, standby.complete_until());
    }
    let timelines = records.timelines();
    timelines.into_iter().rfind(|(began_at, _)| *began_at <= standby.base_began_at.0).unwrap_or_default()
}

/// The progress objects that a follower has read, so that most polls list only the recent ones, and read only the new ones.
#[derive(Default)]
pub(super) struct Polled {
    records: Records,
    count: u32,
}

impl Polled {
    async fn read(&mut self, store: &BackupStore, standby: &StandbyState) -> Result<(u64, Progress), BackupStoreError> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs() * 1_000;
        self.count = (self.count + 1) % POLLS_PER_LISTING;
        self.records = std::mem::take(&mut self.records).poll(store, origin(standby), now, self.count == 0).await?;
        Ok(followed(&mut self.records, standby))
    }
}

/// The followed timeline and its progress, unless a later timeline has superseded it.
pub(super) async fn read_current(
    store: &BackupStore,
    record: &ClusterState,
    standby: &StandbyState,
    polled: &mut Polled,
) -> Result<(u64, Progress), BackupStoreError> {
    match store.timeline_records().owner(record).await.map_err(|error| unreadable(&error))? {
        Some(owner) if owner.has_superseded(standby) => Err(BackupStoreError::Unusable(format!(
            "the primary's history continues on timeline {}, after a {}: {CREATE_AGAIN}",
            owner.timeline, owner.cause
        ))),
        Some(_) => polled.read(store, standby).await,
        None => Err(unused(store)),
    }
}

fn span_at(shipped: &Progress, shard: u32, applied: u64) -> Option<&Span> {
    shipped.spans(shard).iter().find(|span| (span.after..=span.last).contains(&applied))
}

/// The last entry that follows `applied` without a gap.
pub(super) fn last_entry(shipped: &Progress, shard: u32, applied: u64) -> u64 {
    span_at(shipped, shard, applied).map_or(applied, |span| span.last)
}

/// The time through which the shards with these positions, and their future children, are all shipped.
pub(super) fn cutoff(shipped: &Progress, applied: &[u64]) -> Millis {
    let through = |shard: u32, applied: u64| span_at(shipped, shard, applied).map_or(0, |span| span.through);
    let shards = (0..).zip(applied).map(|(shard, applied)| through(shard, *applied));
    let children =
        shipped.splits.range(applied.len() as u32..).map(|(child, split)| through(*child, split.index).max(split.time));
    Millis(shards.chain(children).min().unwrap_or(0))
}

/// A shard whose later entries are shipped, but not the next ones.
pub(super) fn first_gap(shipped: &Progress, applied: &[u64]) -> Option<u32> {
    (0..).zip(applied).find_map(|(shard, applied)| {
        let last = last_entry(shipped, shard, *applied);
        shipped.spans(shard).iter().any(|span| span.after > last).then_some(shard)
    })
}

/// What the backup location shows of a primary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PrimaryState {
    /// The latest cut that its shipped log allows.
    pub shipped_until: Millis,
    /// One of its nodes has recently recorded that it is serving.
    pub is_running: bool,
    /// The time of its last demotion, unless that was cancelled.
    pub demoted_at: Option<Millis>,
}

/// Reads the state of a standby's primary.
///
/// # Errors
/// [`BackupStoreError`] if the location cannot be read within a few seconds, or has no record of the primary.
pub async fn observe_primary(
    locations: &[Location],
    (record, standby): (&ClusterState, &StandbyState),
    now: Millis,
) -> Result<PrimaryState, BackupStoreError> {
    within(RESPOND_WITHIN, async {
        let store = backup_store(locations).await?;
        // An empty location, such as an unmounted directory, would otherwise look as if the primary had stopped.
        if store.timeline_records().owner(record).await.map_err(|error| unreadable(&error))?.is_none() {
            return Err(unused(&store));
        }
        let runs = store.timeline_records().other_runs(record).await.map_err(|error| unreadable(&error))?;
        let (_, shipped) = followed(&mut Records::read(&store, origin(standby), None).await?, standby);
        let newest = |shard: u32| shipped.spans(shard).last().map_or(0, |span| span.last);
        let applied: Vec<u64> = (0..record.shards.len() as u32).map(newest).collect();
        let is_running = runs.iter().any(|run| run.is_recent(now));
        let demoted_at = super::demotion::demoted_at(&store, origin(standby)).await?;
        Ok(PrimaryState { shipped_until: cutoff(&shipped, &applied), is_running, demoted_at })
    })
    .await
}

/// Whether a cluster has shipped its files, and every change that it acknowledged until `time`.
///
/// # Errors
/// [`BackupStoreError`] if the location cannot be read within a few seconds.
pub async fn is_shipped_after(
    locations: &[Location],
    record: &ClusterState,
    time: Millis,
) -> Result<bool, BackupStoreError> {
    let nodes: BTreeSet<u64> = record.present().map(|node| node.id.0).collect();
    within(RESPOND_WITHIN, async {
        let records = Records::read(&backup_store(locations).await?, Origin::of(record), Some(&nodes)).await?;
        let (_, shipped) = records.timelines().pop_last().unwrap_or_default();
        let is_complete = |shard: u32| shipped.through(shard) > Some(time.0);
        Ok(shipped.pending_parts.is_empty() && (0..record.shards.len() as u32).all(is_complete))
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::super::super::progress::SplitPoint;
    use super::*;

    fn shipped(spans: &[(u32, u64, u64, u64)]) -> Progress {
        let mut progress = Progress::default();
        for &(shard, after, last, through) in spans {
            progress.add(shard, Span { after, last, through });
        }
        progress
    }

    #[test]
    fn the_cut_waits_for_the_slowest_shard_and_for_the_child_of_a_split() {
        let mut progress = shipped(&[(0, 0, 30, 900), (1, 0, 9, 800)]);
        assert_eq!(cutoff(&progress, &[5, 5]), Millis(800));
        assert_eq!(cutoff(&progress, &[5, 10]), Millis(0), "the backup is ahead of the shipped log");
        progress.add_split(2, SplitPoint { index: 10, time: 300, parent: 0, at: 100 });
        assert_eq!(cutoff(&progress, &[5, 5]), Millis(300));
        progress.add(2, Span { after: 10, last: 15, through: 700 });
        assert_eq!([cutoff(&progress, &[5, 5]), cutoff(&progress, &[12, 9, 10])], [Millis(700); 2]);
    }

    #[test]
    fn the_parts_of_a_lost_node_are_awaited_for_a_day() {
        let mut node = Progress { pending_parts: vec![(7, 1)], ..shipped(&[(0, 0, 9, 100), (1, 0, 9, 800)]) };
        expire_pending(&mut node, Millis(799 + AWAITED_MS));
        assert_eq!(node.pending_parts, [(7, 1)]);
        expire_pending(&mut node, Millis(800 + AWAITED_MS));
        assert!(node.pending_parts.is_empty());
    }

    #[test]
    fn the_cut_never_crosses_a_gap() {
        let progress = shipped(&[(0, 0, 9, 800), (1, 0, 20, 300), (1, 30, 50, 900)]);
        assert_eq!((cutoff(&progress, &[5, 5]), last_entry(&progress, 1, 5)), (Millis(300), 20));
        assert_eq!([[5, 20], [5, 25], [5, 30]].map(|applied| first_gap(&progress, &applied)), [Some(1), Some(1), None]);
    }
}
