//! The records by which file storage and the backup location identify the history that they belong to.
//!
//! Owns: the objects under `timelines/`.
//! Must not know: when they are written, or what a node does about them.
//! Invariants: clusters that do not descend from the same bootstrap use different folders, and never affect each other. No object
//! is overwritten, and none needs to be deleted, so the credentials of a node need neither permission.
//!
//! | Object | Contents |
//! |---|---|
//! | `timelines/LINEAGE/owner/BEGAN-RANDOM` | A timeline of a cluster, or of one that was restored from it; the newest owns the location |
//! | `timelines/LINEAGE/runs/CLUSTER/NODE/hour-HOUR/TIME` | How far a node's data directory has come; only that node writes it |

use crate::objects::{Creator, is_denied, read_if_exists};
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
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

const TIMELINES: &str = "timelines";
/// How often a node renews its [`RunRecord`].
pub const RENEW_EVERY: Duration = Duration::from_secs(10);
/// A node that has not renewed its record for this long counts as stopped.
pub const SILENT_AFTER: Duration = Duration::from_secs(22);
/// The records of each hour have a separate folder, so that finding the newest takes two short listings.
const HOUR_MS: u64 = 3_600_000;
/// A node keeps its previous record too, for a reader that has just listed it.
const KEPT_RUNS: usize = 2;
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

/// The records that a node has written last, and has not deleted.
#[derive(Debug, Clone, Copy)]
pub struct WrittenRuns {
    last: u64,
    previous: Option<u64>,
    may_delete: bool,
}

/// The result of decrypting a record.
pub enum Opened {
    /// Its content.
    Content(Bytes),
    /// It is damaged.
    Damaged,
    /// It needs a key that this node does not have.
    OtherKey,
}

/// The encryption of a location's objects.
pub trait Cipher: Send + Sync {
    /// The object to store.
    fn seal(&self, content: Bytes) -> BoxFuture<'_, Result<Bytes, String>>;
    /// Decrypts an object. A key that does not match the location is an error.
    fn open<'a>(&'a self, place: &'a Place, object: Bytes) -> BoxFuture<'a, Result<Opened, String>>;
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

fn run_place(folder: &str, time: u64) -> Place {
    format!("{folder}/hour-{}/{time}", time / HOUR_MS).into()
}

/// The first number in the last component of a path.
fn number_in(place: &Place) -> Option<u64> {
    place.filename()?.split('-').find_map(|word| word.parse().ok())
}

fn newest_first(mut places: Vec<Place>) -> Vec<Place> {
    places.sort_unstable_by_key(|place| std::cmp::Reverse(number_in(place)));
    places
}

fn parse<T: DeserializeOwned>(place: &Place, opened: Option<Opened>) -> Option<T> {
    let content = match opened? {
        Opened::Content(content) => content,
        Opened::Damaged => Bytes::new(),
        Opened::OtherKey => return None,
    };
    let parsed = serde_json::from_slice(&content);
    parsed.inspect_err(|error| tracing::warn!(%error, %place, "ignoring a damaged timeline record")).ok()
}

impl TimelineRecords {
    /// The records in a store, which are encrypted if there is a cipher.
    pub fn new(store: Arc<dyn ObjectStore>, cipher: Option<Arc<dyn Cipher>>) -> Self {
        Self { store, cipher }
    }

    /// The folder that [`Self::owner`] reads.
    #[must_use]
    pub fn owner_folder(record: &ClusterState) -> String {
        format!("{}/owner", lineage(record))
    }

    async fn read(&self, place: &Place) -> Result<Option<Opened>, Error> {
        let Some(object) = read_if_exists(&*self.store, place).await? else { return Ok(None) };
        let Some(cipher) = &self.cipher else { return Ok(Some(Opened::Content(object))) };
        cipher.open(place, object).await.map(Some).map_err(failed)
    }

    async fn write(&self, place: &Place, value: &impl Serialize) -> Result<(), Error> {
        let mut content = Bytes::from(serde_json::to_vec(value).map_err(|error| failed(error.to_string()))?);
        if let Some(cipher) = &self.cipher {
            content = cipher.seal(content).await.map_err(failed)?;
        }
        Creator::default().create(&*self.store, place, content).await.map(drop)
    }

    async fn list(&self, folder: &str) -> Result<Vec<Place>, Error> {
        self.store.list(Some(&folder.into())).map_ok(|object| object.location).try_collect().await
    }

    async fn subfolders(&self, folder: &str) -> Result<Vec<Place>, Error> {
        Ok(self.store.list_with_delimiter(Some(&folder.into())).await?.common_prefixes)
    }

    /// The last records in a node's folder, newest first.
    async fn last_places(&self, folder: &str) -> Result<Vec<Place>, Error> {
        let mut places = Vec::new();
        for hour in newest_first(self.subfolders(folder).await?) {
            places.extend(newest_first(self.list(hour.as_ref()).await?));
            if places.len() >= KEPT_RUNS {
                break;
            }
        }
        places.truncate(KEPT_RUNS);
        Ok(places)
    }

    async fn last_in(&self, folder: &str) -> Result<Option<RunRecord>, Error> {
        for place in self.last_places(folder).await? {
            if let Some(run) = parse(&place, self.read(&place).await?) {
                return Ok(Some(run));
            }
        }
        Ok(None)
    }

    /// The newest timeline that has used this location.
    ///
    /// # Errors
    /// The store's error.
    pub async fn owner(&self, record: &ClusterState) -> Result<Option<Owner>, Error> {
        for place in newest_first(self.list(&Self::owner_folder(record)).await?) {
            let opened = self.read(&place).await?;
            // A cluster that has replaced this one may have changed the key.
            if matches!(opened, Some(Opened::OtherKey)) && number_in(&place) > Some(record.timeline().began_at.0) {
                return Err(failed(format!("{place} is of a later timeline, and is encrypted with another key")));
            }
            if let Some(owner) = parse(&place, opened) {
                return Ok(Some(owner));
            }
        }
        Ok(None)
    }

    /// Records the cluster's timeline as the newest.
    ///
    /// # Errors
    /// The store's error.
    pub async fn set_owner(&self, record: &ClusterState) -> Result<(), Error> {
        let owner = Owner::of(record);
        let place = format!("{}/{}-{:016x}", Self::owner_folder(record), owner.began_at, rand::random::<u64>());
        self.write(&place.into(), &owner).await
    }

    /// The last record of one of the cluster's nodes.
    ///
    /// # Errors
    /// The store's error.
    pub async fn last_run(&self, record: &ClusterState, node: NodeId) -> Result<Option<RunRecord>, Error> {
        self.last_in(&runs_of(record, node)).await
    }

    /// The records of the nodes of the other clusters in the lineage.
    ///
    /// # Errors
    /// The store's error.
    pub async fn other_runs(&self, record: &ClusterState) -> Result<Vec<RunRecord>, Error> {
        let (mut nodes, own) = (Vec::new(), cluster_name(record));
        for cluster in self.subfolders(&format!("{}/runs", lineage(record))).await? {
            if cluster.filename() != Some(own.as_str()) {
                nodes.extend(self.subfolders(cluster.as_ref()).await?);
            }
        }
        let reads = stream::iter(nodes).map(|node| async move { self.last_in(node.as_ref()).await });
        Ok(reads.buffer_unordered(CONCURRENCY).try_collect::<Vec<_>>().await?.into_iter().flatten().collect())
    }

    /// Writes a node's record. `written` is the result of this process's last successful call.
    ///
    /// # Errors
    /// The store's error.
    pub async fn record_run(
        &self,
        (record, node): (&ClusterState, NodeId),
        run: &RunRecord,
        written: Option<WrittenRuns>,
    ) -> Result<WrittenRuns, Error> {
        let folder = runs_of(record, node);
        let (previous, superseded, mut may_delete) = if let Some(written) = written {
            (Some(written.last), written.previous, written.may_delete)
        } else {
            let places = self.last_places(&folder).await?;
            (places.first().and_then(number_in), places.get(1).and_then(number_in), true)
        };
        // The record must be the newest even if the clock has gone back.
        let last = run.at.max(previous.map_or(0, |time| time.saturating_add(1)));
        self.write(&run_place(&folder, last), run).await?;
        if let Some(time) = superseded.filter(|_| may_delete)
            && let Err(error) = self.store.delete(&run_place(&folder, time)).await
        {
            tracing::debug!(%error, "failed to delete an old run record");
            may_delete = !is_denied(&error);
        }
        Ok(WrittenRuns { last, previous, may_delete })
    }

    /// The run records of all clusters that later ones have superseded.
    ///
    /// # Errors
    /// The store's error.
    pub async fn superseded_runs(&self) -> Result<Vec<Place>, Error> {
        let mut nodes: BTreeMap<String, Vec<Place>> = BTreeMap::new();
        for place in self.list(TIMELINES).await? {
            if let Some(node) = place.as_ref().split_once("/hour-").map(|(node, _)| node.to_owned()) {
                nodes.entry(node).or_default().push(place);
            }
        }
        Ok(nodes.into_values().flat_map(|places| newest_first(places).into_iter().skip(KEPT_RUNS)).collect())
    }

    /// Whether a cluster with this id has used the location.
    ///
    /// # Errors
    /// The store's error.
    pub async fn has_cluster(&self, cluster: ClusterId) -> Result<bool, Error> {
        let id = cluster.to_string();
        // Clusters of earlier releases have left only their claims in file storage.
        let mut places = self.list("clusters").await?;
        for lineage in self.subfolders(TIMELINES).await? {
            places.extend(self.subfolders(&format!("{lineage}/runs")).await?);
        }
        Ok(places.iter().any(|place| place.parts().any(|part| part.as_ref().starts_with(&id))))
    }
}
