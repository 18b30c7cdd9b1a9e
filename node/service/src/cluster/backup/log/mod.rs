//! Continuous backup: the shards' Raft logs in the backup location.
//!
//! A backup has shard 3 as of entry 100. Its leader ships entries 91 to 140 in a segment, and then records that range in its
//! progress object. A restore to 12:00 applies entries from 101 to the backup's rows, stops at the first one with a later
//! timestamp, and stores the result as an ordinary backup.
//!
//! Owns: the objects under `log/CLUSTER/`, and their pruning.
//! Must not know: when nodes ship, or how a backup is restored.
//! Invariants: a segment is stored before a progress object names its entries. Committed entries are the same on every replica, so
//! duplicates are harmless and nodes need no coordination.
//!
//! | Object | Contents |
//! |---|---|
//! | `segments/TIME-RANDOM` | Entries of several shards, which one node read before `TIME` |
//! | `progress/NODE` | The ranges that a node has shipped; only that node writes it |
//! | `files/FILE.PART` | A part of a new file |

mod history;
mod progress;
mod replay;
mod segments;
mod ship;
mod source;
#[cfg(test)]
mod tests;

pub use history::{History, Plan, Window, has_gap};
pub use replay::replay;
pub use segments::verify;
pub use ship::{Shipment, Shipper};
pub use source::ShardLog;

use super::lease::Lease;
use super::manifest::Origin;
use super::store::{BackupStore, BackupStoreError};
use futures_util::future::try_join_all;
use messenger_proto::asset::AssetId;
use messenger_proto::cold::SegmentId;
use messenger_proto::ids::Millis;
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::BTreeMap;

pub(super) const LOG: &str = "log";
const SEGMENTS: &str = "segments";
const PROGRESS: &str = "progress";
const FILES: &str = "files";

/// The tolerated difference between the clocks of two nodes.
const NODE_SKEW_MS: u64 = 60_000;
/// The tolerated difference between the clocks of the cluster and the backup location.
const STORE_SKEW_MS: u64 = 3_600_000;
/// Objects that are transferred or deleted concurrently.
const CONCURRENCY: usize = 8;

fn name_of(Origin { cluster, incarnation }: Origin) -> String {
    incarnation.map_or_else(|| cluster.to_string(), |incarnation| format!("{cluster}-{incarnation}"))
}

fn folder(origin: Origin, kind: &str) -> String {
    format!("{LOG}/{}/{kind}", name_of(origin))
}

fn part_place(origin: Origin, file: AssetId, part: u64) -> Place {
    Place::from(format!("{}/{file}.{part:016x}", folder(origin, FILES)))
}

/// The segments of cold history that were shipped with a cluster's log.
pub(super) async fn cold_segments(
    store: &BackupStore,
    origin: Origin,
) -> Result<BTreeMap<SegmentId, Place>, BackupStoreError> {
    let shipped = store.list(&folder(origin, FILES)).await?.into_iter().filter_map(|object| {
        let (file, part) = object.location.filename()?.split_once('.')?;
        let segment = SegmentId::of_part(file.parse().ok()?, u64::from_str_radix(part, 16).ok()?)?;
        Some((segment, object.location))
    });
    Ok(shipped.collect())
}

/// Deletes the segments and files that precede each cluster's oldest backup, and returns their bytes. A cluster without a backup
/// needs none of them: the lease ensures that its next backup starts later.
pub(super) async fn prune(
    store: &BackupStore,
    oldest: &BTreeMap<Origin, Millis>,
    lease: &Lease,
) -> Result<u64, BackupStoreError> {
    let oldest: BTreeMap<String, u64> = oldest.iter().map(|(origin, time)| (name_of(*origin), time.0)).collect();
    let mut objects = store.list(LOG).await?;
    objects.retain(|object| is_obsolete(object, &oldest));
    for batch in objects.chunks(CONCURRENCY) {
        lease.check()?;
        let deletions: Vec<_> = batch.iter().map(|object| store.delete(&object.location)).collect();
        try_join_all(deletions).await?;
    }
    Ok(objects.iter().map(|object| object.size).sum())
}

fn is_obsolete(object: &ObjectMeta, oldest: &BTreeMap<String, u64>) -> bool {
    let path: Vec<&str> = object.location.as_ref().split('/').collect();
    let (cluster, written, skew) = match path[..] {
        [_, cluster, SEGMENTS, _] => (cluster, segments::time_of(&object.location), NODE_SKEW_MS),
        [_, cluster, FILES, _] => (cluster, u64::try_from(object.last_modified.timestamp_millis()).ok(), STORE_SKEW_MS),
        _ => return false,
    };
    written.is_some_and(|written| oldest.get(cluster).is_none_or(|oldest| written.saturating_add(skew) < *oldest))
}
