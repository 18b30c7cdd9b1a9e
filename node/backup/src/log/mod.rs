//! Continuous backup: the shards' Raft logs in the backup location.
//!
//! A backup has shard 3 as of entry 100. Its leader ships entries 91 to 140 in a segment, and then records that range in its
//! progress object. A restore to 12:00 applies entries from 101 to the backup's rows, stops at the first one with a later
//! timestamp, and loads the result like an ordinary backup.
//!
//! Owns: the objects under `log/CLUSTER/`, and their pruning.
//! Must not know: when nodes ship, or how a backup is restored.
//! Invariants: a segment is stored before a progress object names its entries. Committed entries are the same on every replica, so
//! duplicates are harmless and nodes need no coordination.
//!
//! | Object | Contents |
//! |---|---|
//! | `segments/TIME-RANDOM` | Entries of several shards, which one node read before `TIME` |
//! | `progress/…` | The ranges that each node has shipped; see `records.rs` |
//! | `files/FILE.PART` | A part of a new file, or a new segment of cold history |
//! | `audit/NODE-LOG/…` | Records of a node's audit log, also without a continuous backup |
//! | `demoted-TIME`, `resumed-TIME` | The cluster was demoted, or accepts changes again |
//! | `damaged-ID` | The scrubber found this backup damaged while it was the newest. Up to release 0.5.0, `damaged` held the id. |

mod audit;
mod audit_records;
mod follow;
mod history;
mod idle;
mod parts;
mod plan;
mod progress;
mod records;
mod replay;
mod scan;
mod segments;
mod ship;
mod source;
#[cfg(test)]
mod tests;
mod timeline;

pub(super) use audit::{CopyState, Uploads, audit, shipped_after};
pub use audit_records::{AuditReader, AuditWriter};
pub use follow::{Follower, PrimaryState, is_shipped_after, observe_primary, record_demotion};
pub use history::{History, Window, has_gap};
pub use idle::IdleRounds;
pub use parts::CopyBeforeDeletion;
pub use plan::{Plan, SavedPlan};
pub(super) use records::superseded_progress;
pub use replay::replay;
pub use ship::{IDLE_ROUNDS, Shipment, Shipper};
pub use source::ShardLog;

use super::files::part_at;
use super::manifest::{Manifest, Origin};
use super::store::{BackupStore, BackupStoreError, if_readable, modified};
use messenger_proto::cold::SegmentId;
use messenger_proto::ids::{BackupId, ClusterId, Millis};
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::BTreeMap;

pub(super) const LOG: &str = "log";
pub(super) const SEGMENTS: &str = "segments";
const PROGRESS: &str = "progress";
const FILES: &str = "files";
const AUDIT: &str = "audit";
const DAMAGED: &str = "damaged";

/// The tolerated difference between the clocks of two nodes.
const NODE_SKEW_MS: u64 = 60_000;
/// The tolerated difference between the clocks of the cluster and the backup location.
pub(super) const STORE_SKEW_MS: u64 = 3_600_000;
/// Objects that are transferred or deleted concurrently.
const CONCURRENCY: usize = 8;

fn name_of(Origin { cluster, incarnation }: Origin) -> String {
    incarnation.map_or_else(|| cluster.to_string(), |incarnation| format!("{cluster}-{incarnation}"))
}

fn folder(origin: Origin, kind: &str) -> String {
    format!("{LOG}/{}/{kind}", name_of(origin))
}

pub(super) fn file_folder(origin: Origin) -> String {
    folder(origin, FILES)
}

/// The folders with the shipped files of all clusters.
pub(super) async fn file_folders(store: &BackupStore) -> Result<Vec<String>, BackupStoreError> {
    Ok(store.subfolders(LOG).await?.iter().map(|cluster| format!("{cluster}/{FILES}")).collect())
}

/// The segments of cold history in one of those folders.
pub(super) async fn cold_segments(
    store: &BackupStore,
    folder: &str,
) -> Result<Vec<(SegmentId, Place)>, BackupStoreError> {
    let shipped = store.list(folder).await?.into_iter().filter_map(|object| {
        let (file, part) = part_at(&object.location)?;
        Some((SegmentId::of_part(file, part)?, object.location))
    });
    Ok(shipped.collect())
}

/// Counts the log segments that clusters with this id shipped after a time.
pub(super) async fn count_segments_after(
    store: &BackupStore,
    cluster: ClusterId,
    time: Millis,
) -> Result<usize, BackupStoreError> {
    let mut count = 0;
    for log in store.subfolders(LOG).await? {
        if log.as_ref().starts_with(&format!("{LOG}/{cluster}")) {
            count += store.list_after(&format!("{log}/{SEGMENTS}"), &format!("{:015}", time.0)).await?.len();
        }
    }
    Ok(count)
}

pub(super) fn segment_folder(origin: Origin) -> String {
    folder(origin, SEGMENTS)
}

/// The time of a log segment, if this is one.
pub(super) fn segment_time(place: &Place) -> Option<Millis> {
    segments::time_of(place).map(Millis)
}

/// Whether a log segment matches its checksum.
pub(super) fn is_intact_segment(object: &bytes::Bytes) -> bool {
    segments::unseal(object).is_some()
}

/// The time and size of a cluster's log segments and shipped files, in order. Pruning deletes none whose time follows the oldest
/// backup. A file has the size 0 here, because a repair can change its stored size.
pub(super) async fn stored_objects(
    store: &BackupStore,
    origin: Origin,
) -> Result<Vec<(Millis, u64)>, BackupStoreError> {
    let (segments, files) = (store.list(&segment_folder(origin)).await?, store.list(&file_folder(origin)).await?);
    let segments = segments.iter().filter_map(|it| Some((segment_time(&it.location)?, it.size)));
    let files = files.iter().filter_map(|it| Some((part_at(&it.location)?.0.created_at(), 0)));
    let mut objects: Vec<_> = segments.chain(files).collect();
    objects.sort_unstable();
    Ok(objects)
}

/// Records that a cluster's newest backup, or the log after it, is damaged. The schedule then replaces it.
///
/// # Errors
/// The location's error.
pub async fn mark_damaged(store: &BackupStore, newest: &Manifest) -> Result<(), BackupStoreError> {
    let id = newest.backup_id;
    store.put(&folder(newest.origin(), &format!("{DAMAGED}-{id}")).into(), id.to_string().into()).await
}

fn marked_by(name: &str) -> Option<BackupId> {
    name.strip_prefix(DAMAGED)?.strip_prefix('-')?.parse().ok()
}

/// The backup of the last call to [`mark_damaged`].
///
/// # Errors
/// The location's error.
pub async fn marked_damaged(store: &BackupStore, origin: Origin) -> Result<Option<BackupId>, BackupStoreError> {
    let (mut marks, _) = store.list_level(&folder(origin, "")).await?;
    marks.retain(|mark| mark.location.filename().is_some_and(|name| name == DAMAGED || marked_by(name).is_some()));
    let Some(last) = marks.into_iter().max_by_key(modified) else { return Ok(None) };
    if let Some(backup) = last.location.filename().and_then(marked_by) {
        return Ok(Some(backup));
    }
    Ok(if_readable(store.get(&last.location).await)?.and_then(|id| String::from_utf8_lossy(&id).parse().ok()))
}

/// The segments and the files that precede the given start of each cluster's log. A cluster without a backup needs none of them:
/// the lease of pruning ensures that its next backup starts later.
pub(super) async fn obsolete(
    store: &BackupStore,
    starts: &BTreeMap<Origin, Millis>,
    only: Option<Origin>,
) -> Result<(Vec<ObjectMeta>, Vec<ObjectMeta>), BackupStoreError> {
    let starts: BTreeMap<String, u64> = starts.iter().map(|(origin, time)| (name_of(*origin), time.0)).collect();
    let mut objects = store.list(&only.map_or_else(|| LOG.to_owned(), |origin| folder(origin, ""))).await?;
    // The oldest audit records are deleted first, so that an interruption leaves no gap.
    objects.sort_unstable_by(|one, other| one.location.cmp(&other.location));
    Ok(objects
        .into_iter()
        .filter(|object| is_obsolete(object, &starts))
        .partition(|object| part_at(&object.location).is_none()))
}

fn is_obsolete(object: &ObjectMeta, oldest: &BTreeMap<String, u64>) -> bool {
    let path: Vec<&str> = object.location.as_ref().split('/').collect();
    let (cluster, written, skew) = match path[..] {
        [_, cluster, SEGMENTS, _] => (cluster, segments::time_of(&object.location), NODE_SKEW_MS),
        [_, cluster, FILES, _] | [_, cluster, AUDIT, _, _] => {
            (cluster, u64::try_from(object.last_modified.timestamp_millis()).ok(), STORE_SKEW_MS)
        }
        [_, cluster, mark] => {
            let demotion = follow::demotion::parse(mark).map(|(time, _)| time);
            (cluster, marked_by(mark).map(|backup| super::begun_at(backup).0).or(demotion), NODE_SKEW_MS)
        }
        _ => return false,
    };
    written.is_some_and(|written| oldest.get(cluster).is_none_or(|oldest| written.saturating_add(skew) < *oldest))
}
