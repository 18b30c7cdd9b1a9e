//! The records by which file storage and the backup location identify the history that they belong to.
//!
//! Owns: the objects under `timelines/`.
//! Must not know: when they are written, or what a node does about them.
//! Invariants: clusters that do not descend from the same bootstrap use different folders, and never affect each other.
//!
//! | Object | Contents |
//! |---|---|
//! | `timelines/LINEAGE/current` | The newest timeline of a cluster and of those that were restored from it |
//! | `timelines/LINEAGE/runs/CLUSTER/NODE/PERIOD` | How far a node's data directory has come; only that node writes it |

use crate::objects::read_if_exists;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_proto::ids::{ClusterId, Millis, NodeId, RunId};
use messenger_proto::meta::{ClusterState, Run};
use messenger_raft::types::RunProgress;
use object_store::path::Path as Place;
use object_store::{Error, ObjectStore, ObjectStoreExt};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::sync::Arc;
use std::time::Duration;

const TIMELINES: &str = "timelines";
/// How often a node renews its [`RunRecord`].
pub const RENEW_EVERY: Duration = Duration::from_secs(10);
/// A node that has not renewed its record for this long counts as stopped.
pub const SILENT_AFTER: Duration = Duration::from_secs(22);
/// A record gets a new name after this time, because some versioned buckets refuse a key after 10,000 writes.
const PERIOD_MS: u64 = 12 * 3_600_000;
/// The number of records that are read concurrently.
const CONCURRENCY: usize = 8;

/// The name of one creation of a cluster. A restored cluster has another name, even if it has the same id.
pub(crate) fn cluster_name(cluster: &ClusterState) -> String {
    match cluster.incarnation {
        Some(incarnation) => format!("{}-{incarnation}", cluster.cluster),
        None => cluster.cluster.to_string(),
    }
}

/// The timeline that a location belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owner {
    /// See [`cluster_name`].
    cluster: String,
    /// The timeline's id.
    pub timeline: String,
    parent: Option<String>,
    /// Why it began.
    pub cause: String,
    /// When it began, in milliseconds.
    pub began_at: u64,
    branched_at: u64,
}

impl Owner {
    fn of(record: &ClusterState) -> Self {
        let timeline = record.timeline();
        Self {
            cluster: cluster_name(record),
            timeline: timeline.id.to_string(),
            parent: timeline.parent.map(|parent| parent.to_string()),
            cause: timeline.cause.as_str().into(),
            began_at: timeline.began_at.0,
            branched_at: timeline.branched_at.0,
        }
    }

    /// Whether this is a timeline of the cluster itself, and not of one that a restore created or replaced.
    #[must_use]
    pub fn is_of(&self, record: &ClusterState) -> bool {
        self.cluster == cluster_name(record)
    }

    /// Whether it began after the cluster's timeline.
    #[must_use]
    pub fn supersedes(&self, record: &ClusterState) -> bool {
        self.began_at > record.timeline().began_at.0
    }

    /// Whether it began after the timeline that a standby follows.
    #[must_use]
    pub fn has_superseded(&self, standby: &messenger_proto::standby::StandbyState) -> bool {
        self.began_at > standby.base_began_at.0 && self.timeline != standby.timeline.to_string()
    }

    /// Whether the cluster must not delete anything in the location: it is superseded, or has not taken the location over yet.
    #[must_use]
    pub fn excludes(&self, record: &ClusterState) -> bool {
        self.supersedes(record) || (self.precedes(record) && !self.is_of(record))
    }

    /// Whether it began before the cluster's timeline.
    #[must_use]
    pub fn precedes(&self, record: &ClusterState) -> bool {
        self.began_at < record.timeline().began_at.0
    }
}

/// How far a node's data directory had come at some time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunRecord {
    run: u64,
    run_id: u128,
    synced: u64,
    /// The time of the record, in milliseconds.
    pub at: u64,
    /// False if the node had stopped or was stopping.
    is_serving: bool,
}

impl RunRecord {
    /// A record of the present.
    #[must_use]
    pub fn new(RunProgress { run, synced }: RunProgress, now: Millis, is_serving: bool) -> Self {
        Self { run: run.number, run_id: u128::from_be_bytes(run.id.0), synced, at: now.0, is_serving }
    }

    /// What the data directory must contain.
    #[must_use]
    pub fn progress(&self) -> RunProgress {
        RunProgress { run: Run { number: self.run, id: RunId(self.run_id.to_be_bytes()) }, synced: self.synced }
    }

    /// Whether the node may still be serving.
    #[must_use]
    pub fn is_recent(&self, now: Millis) -> bool {
        self.is_serving && Duration::from_millis(now.0.abs_diff(self.at)) < SILENT_AFTER
    }
}

/// The encryption of a location's objects.
pub trait Cipher: Send + Sync {
    /// The object to store.
    fn seal(&self, content: Bytes) -> BoxFuture<'_, Result<Bytes, String>>;
    /// The content of an object, or `None` if it is damaged. A key that does not match the location is an error.
    fn open<'a>(&'a self, place: &'a Place, object: Bytes) -> BoxFuture<'a, Result<Option<Bytes>, String>>;
}

fn failed(why: String) -> Error {
    Error::Generic { store: TIMELINES, source: why.into() }
}

/// The records in one location.
#[derive(Clone)]
pub struct TimelineRecords {
    store: Arc<dyn ObjectStore>,
    cipher: Option<Arc<dyn Cipher>>,
}

/// A restore keeps the cluster's secret, so its hash identifies a cluster and all that were restored from it.
fn lineage(record: &ClusterState) -> String {
    let hash = Sha256::new().chain_update(TIMELINES).chain_update(&record.secret).finalize();
    format!("{TIMELINES}/{:032x}", hash.iter().take(16).fold(0, |number, byte| number << 8 | u128::from(*byte)))
}

fn runs_of(record: &ClusterState, node: NodeId) -> String {
    format!("{}/runs/{}/{node}", lineage(record), cluster_name(record))
}

impl TimelineRecords {
    /// The records in a store, which are encrypted if there is a cipher.
    pub fn new(store: Arc<dyn ObjectStore>, cipher: Option<Arc<dyn Cipher>>) -> Self {
        Self { store, cipher }
    }

    /// The object that [`Self::owner`] reads.
    #[must_use]
    pub fn owner_object(record: &ClusterState) -> String {
        format!("{}/current", lineage(record))
    }

    async fn read<T: DeserializeOwned>(&self, place: &Place) -> Result<Option<T>, Error> {
        let Some(mut content) = read_if_exists(&*self.store, place).await? else { return Ok(None) };
        if let Some(cipher) = &self.cipher {
            content = cipher.open(place, content).await.map_err(failed)?.unwrap_or_default();
        }
        let parsed = serde_json::from_slice(&content);
        Ok(parsed.inspect_err(|error| tracing::warn!(%error, %place, "ignoring a damaged timeline record")).ok())
    }

    async fn write(&self, place: &Place, value: &impl Serialize) -> Result<(), Error> {
        let mut content = Bytes::from(serde_json::to_vec(value).map_err(|error| failed(error.to_string()))?);
        if let Some(cipher) = &self.cipher {
            content = cipher.seal(content).await.map_err(failed)?;
        }
        self.store.put(place, content.into()).await.map(drop)
    }

    async fn list(&self, folder: &str) -> Result<Vec<Place>, Error> {
        self.store.list(Some(&folder.into())).map_ok(|object| object.location).try_collect().await
    }

    async fn read_runs(&self, places: Vec<Place>) -> Result<Vec<RunRecord>, Error> {
        let reads = stream::iter(places).map(|place| async move { self.read(&place).await });
        Ok(reads.buffer_unordered(CONCURRENCY).try_collect::<Vec<_>>().await?.into_iter().flatten().collect())
    }

    /// The newest timeline that has used this location.
    ///
    /// # Errors
    /// The store's error.
    pub async fn owner(&self, record: &ClusterState) -> Result<Option<Owner>, Error> {
        self.read(&Self::owner_object(record).into()).await
    }

    /// Records the cluster's timeline as the newest.
    ///
    /// # Errors
    /// The store's error.
    pub async fn set_owner(&self, record: &ClusterState) -> Result<(), Error> {
        self.write(&Self::owner_object(record).into(), &Owner::of(record)).await
    }

    /// The last record of one of the cluster's nodes.
    ///
    /// # Errors
    /// The store's error.
    pub async fn last_run(&self, record: &ClusterState, node: NodeId) -> Result<Option<RunRecord>, Error> {
        let runs = self.read_runs(self.list(&runs_of(record, node)).await?).await?;
        Ok(runs.into_iter().max_by_key(|run| run.at))
    }

    /// The records of the nodes of the other clusters in the lineage.
    ///
    /// # Errors
    /// The store's error.
    pub async fn other_runs(&self, record: &ClusterState) -> Result<Vec<RunRecord>, Error> {
        let (mut places, own) = (self.list(&format!("{}/runs", lineage(record))).await?, cluster_name(record));
        places.retain(|place| place.parts().all(|part| part.as_ref() != own));
        self.read_runs(places).await
    }

    /// Writes a node's record. `previous` is the last one that this process has written.
    ///
    /// # Errors
    /// The store's error.
    pub async fn record_run(
        &self,
        (record, node): (&ClusterState, NodeId),
        run: &RunRecord,
        previous: Option<&RunRecord>,
    ) -> Result<(), Error> {
        let (folder, period) = (runs_of(record, node), run.at / PERIOD_MS);
        let place = Place::from(format!("{folder}/{period}"));
        self.write(&place, run).await?;
        if previous.is_none_or(|previous| previous.at / PERIOD_MS != period) {
            for old in self.list(&folder).await?.iter().filter(|old| **old != place) {
                if let Err(error) = self.store.delete(old).await {
                    tracing::debug!(%error, "failed to delete an old run record");
                }
            }
        }
        Ok(())
    }

    /// Whether a cluster with this id has used the location.
    ///
    /// # Errors
    /// The store's error.
    pub async fn has_cluster(&self, cluster: ClusterId) -> Result<bool, Error> {
        let id = cluster.to_string();
        // Clusters of earlier releases have left only their claims in file storage.
        let places = [self.list(TIMELINES).await?, self.list("clusters").await?].concat();
        Ok(places.iter().any(|place| place.parts().any(|part| part.as_ref().starts_with(&id))))
    }
}
