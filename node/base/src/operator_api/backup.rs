//! JSON of backups and restores.
//!
//! Owns: what is to be known of a cluster besides its shards' rows, and how far a new one is that takes a backup in.
//! Must not know: how rows are read, sent or kept.
//! Invariants: the cluster's secret is shown by nothing that writes these for people.

use super::{Level, Trouble};
use crate::api::time::Rfc3339;
use messenger_proto::ids::ShardId;
use messenger_proto::split::{SlotTable, Split};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A text that is not to be shown.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Hidden(pub String);

impl fmt::Debug for Hidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(hidden)")
    }
}

/// A completed split. A list of them is oldest first, and they created the last shards.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupSplit {
    /// The shard that was split.
    pub parent: u32,
    /// The first slot of the new shard.
    pub at: u32,
}

impl BackupSplit {
    /// The splits as a restored cluster of `shards` shards records them. Their number is 0, because they never happened there.
    #[must_use]
    pub fn restored(shards: u32, splits: &[Self]) -> Vec<Split> {
        let first_child = shards.saturating_sub(splits.len() as u32);
        let split = |(child, split): (u32, &Self)| Split {
            number: 0,
            parent: ShardId(split.parent),
            child: ShardId(child),
            at: split.at,
        };
        (first_child..shards).zip(splits).map(split).collect()
    }

    /// The slot table of `shards` shards after these splits; `None` if the splits do not fit the shards.
    #[must_use]
    pub fn table(shards: u32, splits: &[Self]) -> Option<SlotTable> {
        SlotTable::new(shards as usize, &Self::restored(shards, splits))
    }
}

/// What `GET /admin/backup` says of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupSource {
    /// 32 hexadecimal digits.
    pub cluster_id: String,
    /// What was drawn when the cluster was made, 32 hexadecimal digits; none of clusters of the first release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incarnation: Option<String>,
    /// Its timeline, unless that is its first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeline: Option<String>,
    /// What time it is there.
    pub now: Rfc3339,
    /// How many shards it has.
    pub shards: u32,
    /// The splits that created the last shards.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub splits: Vec<BackupSplit>,
    /// The format of their rows.
    pub store_format: u32,
    /// The cluster's secret, base64.
    pub secret: Hidden,
}

/// The body of `POST /admin/restore`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RestoreRequest {
    /// The backup's ULID.
    pub backup_id: String,
    /// When it was begun.
    pub made_at: Rfc3339,
    /// How many shards it has.
    pub shards: u32,
    /// The splits that created the last shards.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub splits: Vec<BackupSplit>,
    /// The format of their rows.
    pub store_format: u32,
    /// The secret of the cluster that it is of, base64.
    pub secret: Hidden,
    /// The timeline that it is of, which becomes the parent of the new one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeline: Option<String>,
    /// Whether `messenger recover` wrote it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub recovered: bool,
    /// Whether the cluster becomes a standby, which follows the log after the backup.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub standby: bool,
}

/// What it is answered with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreBegun {
    /// The backup's ULID.
    pub backup_id: String,
    /// How many nodes the shards are on.
    pub nodes: usize,
    /// All of it was taken in before: there is nothing left to do.
    pub restored: bool,
    /// Whether an operator has yet to confirm this restore.
    pub unconfirmed: bool,
    /// Why the old cluster is not fenced from file storage or the backup location.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The response of `POST /admin/restore/confirm`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreConfirmed {
    /// False if the cluster was not restored, or was already confirmed.
    pub was_waiting: bool,
}

/// What `GET /admin/restore` says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreKnown {
    /// The ULID of the backup that the cluster began with, or is to go on with; `None` where there is none.
    pub backup_id: Option<String>,
    /// The ids of this node's keys for authenticator secrets. `None` without accounts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encryption_key_ids: Option<Vec<u64>>,
    /// The cluster's own id.
    pub cluster_id: String,
    /// The text of the last `POST /admin/restore/note`, which is empty before the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// How far a shard is, and what rows that were sent are answered with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowsTaken {
    /// Rows that it has.
    pub rows: u64,
    /// These are all.
    pub whole: bool,
}

/// The backup location in the cluster status, as the responding node sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BackupsRow {
    /// `backup.place`.
    pub place: String,
    /// Whether it is on the same disk as the node's data directory.
    pub shares_data_disk: bool,
    /// Whether it is on the same disk, or in the same bucket, as file storage.
    pub shares_file_storage: bool,
    /// The running nodes that do not write to this directory.
    pub unshared_nodes: Vec<u64>,
}

impl BackupsRow {
    /// What the status, the console and `messenger doctor` report about the location.
    #[must_use]
    pub fn troubles(&self) -> Vec<Trouble> {
        let place = &self.place;
        let nodes: Vec<String> = self.unshared_nodes.iter().map(|node| format!("node {node}")).collect();
        let unshared = (!nodes.is_empty()).then(|| Trouble {
            level: Level::Bad,
            what: format!("The backup location {place} is not shared with, or not writable by, {}", nodes.join(", ")),
            advice:
                "Set backup.place on every node to the same bucket or shared file system (docs/operating/restore.md)."
                    .into(),
        });
        let shared = match (self.shares_data_disk, self.shares_file_storage, place.contains("://")) {
            (true, ..) => Some((Level::Warn, "on the same disk as the data")),
            (_, true, false) => Some((Level::Warn, "on the same disk as file storage")),
            (_, true, true) => Some((Level::Note, "in the same bucket as file storage")),
            _ => None,
        };
        let shared = shared.map(|(level, location)| Trouble {
            level,
            what: format!("The backups in {place} are {location}, and would be lost with it"),
            advice: "Set backup.place to another disk or bucket (docs/operating/restore.md).".into(),
        });
        unshared.into_iter().chain(shared).collect()
    }
}
