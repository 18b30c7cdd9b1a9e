//! The backup location in the cluster status.
//!
//! Owns: whether the location would be lost together with the data, and whether all nodes share it.
//! Must not know: which backups it contains.
//! Invariants: a bucket receives no request, and a directory that does not respond delays the status only briefly.

use futures_util::future::join_all;
use messenger_backup::timelines::Location;
use messenger_base::config::Config;
use messenger_base::operator_api::{BackupsRow, NodeRow, NodeStanding};
use messenger_proto::feature::Feature;
use messenger_proto::ids::NodeId;
use messenger_proto::meta::ClusterState;
use messenger_storage::objects::is_same_medium;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::timeout;

/// How long the status waits for the records in a directory.
const READ_WITHIN: Duration = Duration::from_secs(1);
/// Running nodes renew their records every few seconds, so one that is this much older than the newest is no longer written.
const STALE_MS: u64 = 5 * 60 * 1_000;

/// The location of the backups that a node makes.
pub struct BackupLocation {
    location: Location,
    place: String,
    /// Whether it shares a medium with the data directory, and with file storage.
    shares: Arc<OnceLock<(bool, bool)>>,
}

impl BackupLocation {
    /// Returns `None` unless the backup location is among the `locations` that the node writes to.
    #[must_use]
    pub fn find(config: &Config, locations: Vec<Location>) -> Option<Self> {
        let location = locations.into_iter().find(|location| matches!(location, Location::Backups(_)))?;
        let (place, shares) = (config.backup.as_ref()?.place.clone(), Arc::new(OnceLock::new()));
        let data = config.node.data_dir.to_string_lossy().into_owned();
        let (own, files, result) =
            (place.clone(), config.media.as_ref().map(|it| it.place.clone()), Arc::clone(&shares));
        // A network file system may not respond.
        tokio::task::spawn_blocking(move || {
            result
                .get_or_init(|| (is_same_medium(&own, &data), files.is_some_and(|files| is_same_medium(&own, &files))));
        });
        Some(Self { location, place, shares })
    }

    pub(super) async fn row(&self, record: &ClusterState, nodes: &[NodeRow]) -> BackupsRow {
        let mut unshared_nodes = Vec::new();
        // The nodes of a standby write no records.
        if !self.place.contains("://") && record.version.has(Feature::Timelines) && record.standby().is_none() {
            unshared_nodes = timeout(READ_WITHIN, self.unshared_nodes(record, nodes)).await.unwrap_or_default();
        }
        let (shares_data_disk, shares_file_storage) = self.shares.get().copied().unwrap_or_default();
        BackupsRow { place: self.place.clone(), shares_data_disk, shares_file_storage, unshared_nodes }
    }

    /// Every node records its run in the location, so a missing record shows that it writes elsewhere, or not at all.
    async fn unshared_nodes(&self, record: &ClusterState, nodes: &[NodeRow]) -> Vec<u64> {
        let read = |node: u64| async move {
            let run = self.location.with_records(|records| async move { records.last_run(record, NodeId(node)).await });
            (node, run.await.ok().flatten().map(|run| run.at))
        };
        let reads: Vec<_> =
            nodes.iter().filter(|node| node.state == NodeStanding::Active).map(|node| read(node.id)).collect();
        let runs = join_all(reads).await;
        let newest = runs.iter().filter_map(|(_, at)| *at).max().unwrap_or(0);
        runs.into_iter().filter(|(_, at)| at.is_none_or(|at| newest - at > STALE_MS)).map(|(node, _)| node).collect()
    }
}
