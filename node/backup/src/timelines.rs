//! The locations that record a cluster's timeline, and the operator's confirmation of a new one.
//!
//! Owns: when a timeline takes a location over from another cluster, and recording the confirmation.
//! Must not know: what waits for the confirmation, or how a node compares its disk with a location.
//! Invariants: a cluster that is running loses a location only on an operator's explicit request, so a trial restore cannot stop
//! production. The confirmation is one write to the cluster record, after every location belongs to the timeline.

use crate::BackupStore;
use messenger_base::config::BackupConfig;
use messenger_base::rpc::meta::MetaClient;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ClusterId, Millis};
use messenger_proto::meta::{ClusterState, MetaCommand};
use messenger_proto::restore::ConfirmRestore;
use messenger_raft::blocking;
use messenger_storage::media::Media;
use messenger_storage::timeline_records::TimelineRecords;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::{Instant, timeout};

/// How long an unavailable location delays a start or an operator's request.
const RESPOND_WITHIN: Duration = Duration::from_secs(4);

/// A location did not respond, or rejected a request.
#[derive(Debug, thiserror::Error)]
#[error("{location} is unavailable: {reason}")]
pub struct LocationError {
    location: String,
    reason: String,
}

/// File storage or the backup location; cheap to clone.
#[derive(Clone)]
pub enum Location {
    /// `media.place`.
    Files(Media),
    /// `backup.place`, which is opened at its first use.
    Backups(Arc<(BackupConfig, OnceCell<BackupStore>)>),
}

/// The result of [`Location::take_over`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Takeover {
    /// No older timeline owns the location.
    Done,
    /// The old cluster was serving a moment ago, and may have crashed.
    Undecided,
    /// The old cluster is still serving.
    InUse,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Files(media) => write!(f, "file storage ({})", media.config().place),
            Self::Backups(backups) => write!(f, "the backup location ({})", backups.0.place),
        }
    }
}

impl Location {
    /// The locations of a node. A node that only monitors backups may be unable to write to their location.
    #[must_use]
    pub fn configured(media: Option<&Media>, backup: Option<&BackupConfig>) -> Vec<Self> {
        let backup = backup.filter(|backup| backup.is_continuous() || backup.every_seconds > 0);
        let backups = backup.map(|backup| Self::Backups(Arc::new((backup.clone(), OnceCell::new()))));
        media.cloned().map(Self::Files).into_iter().chain(backups).collect()
    }

    async fn backups((config, store): &(BackupConfig, OnceCell<BackupStore>)) -> Result<&BackupStore, String> {
        let open = || async {
            let config = config.clone();
            // A directory may be on a disk that does not respond.
            let opened = blocking::run(move || BackupStore::configured(&config)).await;
            opened.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
        };
        store.get_or_try_init(open).await
    }

    async fn bounded<T>(&self, work: impl Future<Output = Result<T, String>>) -> Result<T, LocationError> {
        let result = timeout(RESPOND_WITHIN, Box::pin(work)).await.unwrap_or_else(|_| Err("it did not respond".into()));
        result.map_err(|reason| LocationError { location: self.to_string(), reason: reason.replace('\n', " ") })
    }

    /// Reads or writes the location's records, within a time limit.
    ///
    /// # Errors
    /// [`LocationError`].
    pub async fn with_records<T, F>(&self, work: impl FnOnce(TimelineRecords) -> F) -> Result<T, LocationError>
    where
        F: Future<Output = Result<T, object_store::Error>>,
    {
        self.bounded(async {
            let records = match self {
                Self::Files(media) => media.timeline_records(),
                Self::Backups(backups) => Self::backups(backups).await?.timeline_records(),
            };
            work(records).await.map_err(|error| error.to_string())
        })
        .await
    }

    /// Whether a cluster with this id has existed.
    ///
    /// # Errors
    /// [`LocationError`].
    pub async fn has_cluster(&self, cluster: ClusterId) -> Result<bool, LocationError> {
        if self.with_records(|records| async move { records.has_cluster(cluster).await }).await? {
            return Ok(true);
        }
        let Self::Backups(backups) = self else { return Ok(false) };
        self.bounded(async {
            let newest = Self::backups(backups).await?.newest(|backup| backup.cluster_id == cluster).await;
            Ok(newest.map_err(|error| error.to_string())?.is_some())
        })
        .await
    }

    /// Records the cluster's timeline, unless another cluster with an older one is still serving. The nodes of that cluster then delete
    /// nothing, and stop. A promoted standby always uses `force`, so that it fences its old primary even in a location that was
    /// unavailable during the promotion.
    ///
    /// # Errors
    /// [`LocationError`].
    pub async fn take_over(&self, record: &ClusterState, now: Millis, force: bool) -> Result<Takeover, LocationError> {
        self.with_records(|records| async move {
            match records.owner(record).await? {
                Some(owner) if !owner.precedes(record) => return Ok(Takeover::Done),
                Some(owner) if !owner.is_of(record) && !force && !was_promoted(record) => {
                    let runs = records.other_runs(record).await?;
                    if let Some(last) = runs.iter().filter(|run| run.is_recent(now)).map(|run| run.at).max() {
                        return Ok(if last > record.timeline().began_at.0 {
                            Takeover::InUse
                        } else {
                            Takeover::Undecided
                        });
                    }
                }
                _ => {}
            }
            records.set_owner(record).await.map(|()| Takeover::Done)
        })
        .await
    }
}

/// Whether the cluster was a standby, and an operator has made it replace its primary.
#[must_use]
pub fn was_promoted(record: &ClusterState) -> bool {
    record.standby_state().is_some_and(|standby| standby.is_promoted)
}

/// The backup location among a node's locations.
pub(crate) async fn backup_store(locations: &[Location]) -> Result<BackupStore, crate::BackupStoreError> {
    for location in locations {
        if let Location::Backups(backups) = location {
            return Location::backups(backups).await.cloned().map_err(crate::BackupStoreError::Unusable);
        }
    }
    Err(crate::BackupStoreError::Unusable("the node has no [backup] section with a continuous backup".into()))
}

fn undecided(location: &Location) -> Refusal {
    Refusal::new(ErrorCode::Unavailable, format!("Checking whether the old cluster still uses {location}."))
}

/// Fences the old cluster at the start of a restore, and returns warnings. An unavailable location does not prevent a restore.
///
/// # Errors
/// `unavailable` for up to [`messenger_storage::timeline_records::SILENT_AFTER`] after the old cluster has crashed.
pub async fn fence_old_cluster(
    locations: &[Location],
    record: &ClusterState,
    now: Millis,
) -> Result<Vec<String>, Refusal> {
    let mut warnings = Vec::new();
    for location in locations {
        match location.take_over(record, now, false).await {
            Ok(Takeover::Done) => {}
            Ok(Takeover::Undecided) => return Err(undecided(location)),
            Ok(Takeover::InUse) => warnings.push(format!(
                "the old cluster is still running on {location}; this restore can be confirmed only after it has stopped"
            )),
            Err(error) => warnings.push(format!("the old cluster is not fenced yet, because {error}")),
        }
    }
    Ok(warnings)
}

/// Checks that the cluster has no restore in progress.
///
/// # Errors
/// `conflict`.
pub fn check_restore_complete(record: &ClusterState) -> Result<(), Refusal> {
    if record.standby().is_some() {
        return Err(Refusal::new(ErrorCode::Conflict, "The cluster is a standby: run `messenger cluster promote`."));
    }
    if record.restore.is_some() {
        return Err(Refusal::new(ErrorCode::Conflict, "The restore is not complete: run `messenger restore` first."));
    }
    Ok(())
}

/// Confirms the current timeline, and returns whether the cluster was waiting for that. With `force`, it does so even if another
/// cluster is running on a location, or a location is unavailable.
///
/// # Errors
/// `conflict` while a restore is in progress or a location cannot be taken over; the meta group's refusal. The call can be repeated.
pub async fn confirm(
    meta: &MetaClient,
    locations: &[Location],
    (now, deadline): (Millis, Instant),
    force: bool,
) -> Result<bool, Refusal> {
    let conflict = |detail: String| Err(Refusal::new(ErrorCode::Conflict, detail));
    let record = meta.record(deadline).await?;
    check_restore_complete(&record)?;
    if !record.restore_unconfirmed {
        return Ok(false);
    }
    for location in locations {
        match location.take_over(&record, now, force).await {
            Ok(Takeover::Undecided) => return Err(undecided(location)),
            Ok(Takeover::InUse) => {
                return conflict(format!(
                    "The old cluster is still running on {location}. Stop it first, or use --force to make it stop."
                ));
            }
            Err(error) if !force => return conflict(format!("{error}. Repair it first, or use --force.")),
            Ok(Takeover::Done) | Err(_) => {}
        }
    }
    meta.decide(MetaCommand::ConfirmRestore(ConfirmRestore {}), deadline).await?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{NodeId, RunId};
    use messenger_proto::meta::Run;
    use messenger_proto::standby::{StandbyProgress, StandbyState};
    use messenger_proto::timeline::{Timeline, TimelineCause, TimelineId};
    use messenger_raft::types::RunProgress;
    use messenger_storage::timeline_records::RunRecord;

    fn standby_of(primary: &ClusterState) -> StandbyState {
        StandbyState {
            cluster: primary.cluster,
            incarnation: primary.incarnation,
            timeline: primary.timeline().id,
            base_began_at: Millis(10),
            base_ended_at: Millis(20),
            progress: StandbyProgress::default(),
            is_promoted: false,
        }
    }

    #[tokio::test]
    async fn an_empty_location_is_not_taken_for_a_stopped_primary() {
        let directory = tempfile::tempdir().unwrap();
        let config: BackupConfig = serde_json::from_value(serde_json::json!({ "place": directory.path() })).unwrap();
        let (locations, primary) = (Location::configured(None, Some(&config)), messenger_fixtures::cluster_state());
        let (record, standby) = (ClusterState { cluster: ClusterId([2; 16]), ..primary.clone() }, standby_of(&primary));
        let observe = || crate::log::observe_primary(&locations, (&record, &standby), Millis(200));
        assert!(observe().await.unwrap_err().to_string().contains("no record of the primary"));
        backup_store(&locations).await.unwrap().timeline_records().set_owner(&primary).await.unwrap();
        assert!(!observe().await.unwrap().is_running);
    }

    #[tokio::test]
    async fn only_a_promoted_standby_fences_a_running_cluster_without_force() {
        let directory = tempfile::tempdir().unwrap();
        let config: BackupConfig = serde_json::from_value(serde_json::json!({ "place": directory.path() })).unwrap();
        let (locations, now) = (Location::configured(None, Some(&config)), Millis(200));
        let records = backup_store(&locations).await.unwrap().timeline_records();
        let old = messenger_fixtures::cluster_state();
        let progress = RunProgress { run: Run { number: 1, id: RunId([1; 16]) }, synced: 1 };
        records.set_owner(&old).await.unwrap();
        records.record_run((&old, NodeId(1)), &RunRecord::new(progress, now, true), None).await.unwrap();

        let mut new = ClusterState { cluster: ClusterId([2; 16]), ..old.clone() };
        new.history.get_or_insert_default().timelines.push(Timeline {
            id: TimelineId([2; 16]),
            parent: Some(old.timeline().id),
            cause: TimelineCause::Promotion,
            began_at: Millis(100),
            branched_at: Millis(50),
        });
        assert_eq!(locations[0].take_over(&new, now, false).await.unwrap(), Takeover::InUse);
        assert!(!records.owner(&old).await.unwrap().unwrap().supersedes(&old));

        new.history.get_or_insert_default().standby = Some(StandbyState { is_promoted: true, ..standby_of(&old) });
        assert_eq!(locations[0].take_over(&new, now, false).await.unwrap(), Takeover::Done);
        assert!(records.owner(&old).await.unwrap().unwrap().supersedes(&old));
    }
}
