//! The comparison of a node's disk and timeline with file storage and the backup location.
//!
//! A single server starts on last week's disk. File storage has the record of a run that this disk lacks, so the node begins a new
//! timeline before it starts any shard. Only then does it supersede the record, and allow deletions.
//!
//! Owns: when the locations are read and written, and when this node must stop or begin a timeline.
//! Must not know: the format of the records, or what waits for a confirmation.
//! Invariants: a record of a run that the disk lacks stays until the cluster has a later timeline, so a crash only repeats the
//! detection. An unavailable location does not stop the node, but nothing is deleted there until it has been compared.

use futures_util::future::{join_all, select_all};
use messenger_backup::timelines::{Location, LocationError, Takeover, was_promoted};
use messenger_base::api::time::Rfc3339;
use messenger_base::readiness::Readiness;
use messenger_base::rpc::meta::MetaClient;
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, NodeId};
use messenger_proto::meta::ClusterState;
use messenger_proto::timeline::{BeginTimeline, TimelineCause, TimelineId};
use messenger_raft::clock::HybridClock;
use messenger_raft::group::host::{Host, HostError};
use messenger_raft::transport::Runs;
use messenger_storage::timeline_records::{Owner, RENEW_EVERY, RunRecord, SILENT_AFTER, TimelineRecords, WrittenRuns};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

/// How often a record is read while its node may still be running.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// How long the meta group may take to confirm that this node's record is current.
const RECORD_WITHIN: Duration = Duration::from_secs(5);

/// Why a node must stop.
#[derive(Debug)]
pub(crate) enum Stop {
    /// A later timeline owns a location.
    Superseded(String),
    /// Another process runs on a newer copy of the data directory.
    Duplicate(String),
}

/// Why a comparison did not finish.
enum Interrupted {
    Stop(Stop),
    Unavailable(String),
}

impl From<LocationError> for Interrupted {
    fn from(error: LocationError) -> Self {
        Self::Unavailable(error.to_string())
    }
}

impl From<Refusal> for Interrupted {
    fn from(refusal: Refusal) -> Self {
        Self::Unavailable(refusal.detail)
    }
}

#[derive(Default)]
struct Progress {
    /// Whether the disk is known to be no older than the location.
    is_compared: bool,
    is_failing: bool,
    written: Option<WrittenRuns>,
}

/// The locations of one node.
pub(crate) struct HistoryWatch {
    locations: Vec<(Location, Mutex<Progress>)>,
    host: Host,
    meta: MetaClient,
    runs: Runs,
    clock: HybridClock,
    readiness: Readiness,
    /// The last change on this disk when the node started.
    changed_at: Millis,
}

fn superseded(location: &Location, owner: &Owner, record: &ClusterState) -> String {
    format!(
        "{location} belongs to timeline {}, which began with a {} at {} and has superseded this node's timeline. To return \
         to this cluster instead, stop the other one, and delete the folder {} there; see docs/troubleshooting/copies.md",
        owner.timeline,
        owner.cause,
        Rfc3339(Millis(owner.began_at)),
        TimelineRecords::owner_folder(record)
    )
}

async fn owner_of(location: &Location, record: &ClusterState) -> Result<Option<Owner>, LocationError> {
    location.with_records(|records| async move { records.owner(record).await }).await
}

/// Fails if a restore has replaced the cluster. Call it before the node connects to peers, which may belong to the new cluster.
pub(crate) async fn check_not_replaced(locations: &[Location], record: &ClusterState) -> Result<(), String> {
    // The locations of a standby belong to its primary.
    if record.standby().is_some() {
        return Ok(());
    }
    let owners = join_all(locations.iter().map(|location| owner_of(location, record))).await;
    for (location, owner) in locations.iter().zip(owners) {
        if let Some(owner) = owner.ok().flatten().filter(|owner| !owner.is_of(record) && owner.supersedes(record)) {
            return Err(superseded(location, &owner, record));
        }
    }
    Ok(())
}

/// The timeline that follows a rollback. The abandoned history was active until at least `after`.
pub(crate) fn rollback(branched_at: Millis, after: Millis) -> BeginTimeline {
    BeginTimeline { id: TimelineId(rand::random()), parent: None, cause: TimelineCause::Rollback, branched_at, after }
}

impl HistoryWatch {
    pub(crate) fn new(
        locations: Vec<Location>,
        (host, meta): (&Host, &MetaClient),
        runs: &Runs,
        (clock, readiness): (&HybridClock, &Readiness),
    ) -> Result<Self, HostError> {
        Ok(Self {
            locations: locations.into_iter().map(|location| (location, Mutex::default())).collect(),
            host: host.clone(),
            meta: meta.clone(),
            runs: runs.clone(),
            clock: clock.clone(),
            readiness: readiness.clone(),
            changed_at: host.last_change()?,
        })
    }

    pub(crate) fn locations(&self) -> Vec<Location> {
        self.locations.iter().map(|(location, _)| location.clone()).collect()
    }

    fn node(&self) -> NodeId {
        self.host.node()
    }

    /// The timeline that the cluster must begin, if a location that responds shows that the disk is old.
    pub(crate) async fn find_rollback(&self, record: &ClusterState) -> Result<Option<BeginTimeline>, Stop> {
        let mut latest = None;
        for found in join_all(self.locations.iter().map(|(location, _)| self.lost_run(location, record))).await {
            match found {
                Ok(time) => latest = latest.max(time),
                Err(Interrupted::Stop(stop)) => return Err(stop),
                Err(Interrupted::Unavailable(_)) => {}
            }
        }
        Ok(latest.map(|after| rollback(self.changed_at, after)))
    }

    /// The time of a record that is ahead of the disk. If it is recent, this waits to see whether its writer is still running.
    async fn lost_run(&self, location: &Location, record: &ClusterState) -> Result<Option<Millis>, Interrupted> {
        let read = || location.with_records(|records| async move { records.last_run(record, self.node()).await });
        let Some(run) = read().await?.filter(|run| !self.runs.has(&run.progress())) else { return Ok(None) };
        let until = Instant::now() + SILENT_AFTER;
        // A run that precedes the timeline was examined when the timeline began.
        while run.at >= record.timeline().began_at.0 && run.is_recent(self.clock.agreed()) && Instant::now() < until {
            sleep(POLL_EVERY).await;
            if read().await?.is_some_and(|later| later != run) {
                return Err(Interrupted::Stop(Stop::Duplicate(format!(
                    "node {} runs on an old copy of its data directory, and the original is still using {location}",
                    self.node()
                ))));
            }
        }
        Ok(Some(Millis(run.at)))
    }

    /// Fails unless this node may add and prune backups: its disk is current, and no other timeline owns their location.
    pub(crate) async fn check_owns_backups(&self) -> Result<(), String> {
        let record = self.host.record().borrow().clone();
        for (location, progress) in self.locations.iter().filter(|(it, _)| matches!(it, Location::Backups(_))) {
            let owner = owner_of(location, &record).await.map_err(|error| error.to_string())?;
            if record.is_unconfirmed() || owner.is_some_and(|owner| owner.excludes(&record)) {
                return Err(format!("{location} belongs to another timeline"));
            }
            if !progress.lock().await.is_compared {
                return Err(format!("the data directory may be older than {location}"));
            }
        }
        Ok(())
    }

    /// Compares and renews every location once.
    pub(crate) async fn renew(&self) -> Result<(), Stop> {
        join_all(self.locations.iter().map(|(location, progress)| self.renew_one(location, progress)))
            .await
            .into_iter()
            .collect()
    }

    /// Renews the records until this node must stop.
    pub(crate) async fn follow(&self) -> Stop {
        if self.locations.is_empty() {
            return std::future::pending().await;
        }
        let follow = async |location, progress| loop {
            sleep(RENEW_EVERY).await;
            if let Err(stop) = self.renew_one(location, progress).await {
                return stop;
            }
        };
        select_all(self.locations.iter().map(|(location, progress)| Box::pin(follow(location, progress)))).await.0
    }

    /// Records the end of the run, after the node's last write.
    pub(crate) async fn finish(&self) {
        let record = self.host.record().borrow().clone();
        join_all(self.locations.iter().map(async |(location, progress)| {
            let mut progress = progress.lock().await;
            if progress.written.is_some()
                && let Err(error) = self.write(location, &mut progress, &record, false).await
            {
                tracing::warn!(%error, "failed to record the end of this node's run");
            }
        }))
        .await;
    }

    async fn renew_one(&self, location: &Location, progress: &Mutex<Progress>) -> Result<(), Stop> {
        let mut progress = progress.lock().await;
        let result = Box::pin(self.try_renew(location, &mut progress)).await;
        let was_failing = std::mem::replace(&mut progress.is_failing, result.is_err());
        match result {
            Err(Interrupted::Stop(stop)) => return Err(stop),
            Err(Interrupted::Unavailable(why)) if !was_failing => {
                tracing::warn!(why, "cannot record this node's run, so a rollback may go unnoticed there; retrying");
            }
            Ok(()) | Err(Interrupted::Unavailable(_)) => {}
        }
        Ok(())
    }

    async fn try_renew(&self, location: &Location, progress: &mut Progress) -> Result<(), Interrupted> {
        let mut record = ClusterState::clone(&self.host.record().borrow());
        // A cluster that waits for a backup has neither its secret nor its timeline yet, and a standby only reads.
        if record.shards.is_empty() || record.standby().is_some() {
            return Ok(());
        }
        if !progress.is_compared {
            if let Some(after) = self.lost_run(location, &record).await? {
                if !record.version.has(Feature::Timelines) {
                    return Err(Interrupted::Unavailable(format!(
                        "the data directory is older than {location}; nothing is deleted there until `messenger cluster finalize`"
                    )));
                }
                self.meta.begin_timeline(rollback(self.changed_at, after)).await?;
                record = self.meta.known_record().await?;
            }
            progress.is_compared = true;
        }
        match owner_of(location, &record).await? {
            Some(owner) if owner.supersedes(&record) => {
                // This node may only be behind its own cluster.
                let is_own =
                    owner.is_of(&record) && !owner.supersedes(&self.meta.record(Instant::now() + RECORD_WITHIN).await?);
                if !is_own {
                    return Err(Interrupted::Stop(Stop::Superseded(superseded(location, &owner, &record))));
                }
            }
            // Only a restore, its confirmation or a promotion takes a location from another cluster.
            Some(owner) if !owner.is_of(&record) && record.is_unconfirmed() && !was_promoted(&record) => {}
            Some(owner) if !owner.precedes(&record) => {}
            _ => {
                if location.take_over(&record, self.clock.agreed(), false).await? != Takeover::Done {
                    return Err(Interrupted::Unavailable(format!(
                        "another cluster is running on {location}; stop one of them"
                    )));
                }
            }
        }
        // The first record precedes readiness, but the node is about to serve.
        let is_serving = progress.written.is_none() || self.readiness.is_serving() || self.readiness.is_misconfigured();
        self.write(location, progress, &record, is_serving).await?;
        if let Location::Files(media) = location {
            media.allow_deletions(true);
        }
        Ok(())
    }

    async fn write(
        &self,
        location: &Location,
        progress: &mut Progress,
        record: &ClusterState,
        is_serving: bool,
    ) -> Result<(), LocationError> {
        let (run, previous) = (RunRecord::new(self.runs.progress(), self.clock.agreed(), is_serving), progress.written);
        let write =
            |records: TimelineRecords| async move { records.record_run((record, self.node()), &run, previous).await };
        progress.written = Some(location.with_records(write).await?);
        Ok(())
    }
}
