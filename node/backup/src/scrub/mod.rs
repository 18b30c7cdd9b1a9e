//! The scrubber, which checks and repairs segments of cold history, files and backups.
//!
//! A *pass* is a series of steps of a [`check::Checker`]. Its cursor and findings are stored in the shard with the cluster's
//! registries, and any node can report that state, or start a pass by replacing it. That shard's leader enqueues one `scrub` job after
//! another until the pass has finished.
//!
//! Owns: reading and writing the state, and the use cases of operators.
//! Must not know: what a step checks.
//! Invariants: between passes, the scrubber only lists the backups, examines failed reads, and reports its status.

pub mod budget;
pub mod check;
pub mod findings;
mod inventory;
mod job;
mod media;
mod progress;
mod restorable;
mod schedule;
#[cfg(test)]
mod tests;

use crate::BackupStore;
use crate::manifest::Origin;
use job::PassCache;
use messenger_base::auth::Clock;
use messenger_base::config::{BackupConfig, Config, ScrubConfig};
use messenger_base::operator_api::{ScrubActivity, ScrubStatus};
use messenger_machine::rows::{self, scrub_state::ScrubStateKey, storage_inventory::StorageInventoryKey};
use messenger_machine::tables::{TableError, Tables};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::request::CommandHeader;
use messenger_proto::scrub::{SaveScrubState, ScrubState, ScrubStateQuery, StorageInventory};
use messenger_proto::webhook::registry_slot;
use messenger_raft::blocking;
use messenger_raft::group::host::Host;
use messenger_router::Router;
use messenger_storage::media::Media;
use restorable::RestorableCache;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

/// The time between two reads of the state from this node's replica.
const TICK: Duration = Duration::from_secs(1);
/// The deadline of one request to the shard.
const REQUEST_WITHIN: Duration = Duration::from_secs(5);
/// How long the cluster status waits for the state.
const SUMMARY_WITHIN: Duration = Duration::from_millis(500);
/// How long opening the backup location may take.
const OPEN_WITHIN: Duration = Duration::from_secs(10);

/// The state of passes, and the inventory.
type Stored = (ScrubState, StorageInventory);

/// A node's access to the scrubber.
pub struct Scrubber {
    config: ScrubConfig,
    backup: Option<BackupConfig>,
    host: Host,
    router: Arc<Router>,
    media: Option<Media>,
    clock: Clock,
    restorable: RestorableCache,
    cache: Mutex<Option<PassCache>>,
}

impl Scrubber {
    /// Creates the scrubber of a node. It schedules no pass until [`Self::follow`] is called.
    #[must_use]
    pub fn new(config: &Config, host: Host, router: Router, media: Option<Media>, clock: Clock) -> Self {
        let (config, backup) = (config.scrub.clone(), config.backup.clone());
        let (restorable, cache) = (RestorableCache::default(), Mutex::default());
        Self { config, backup, host, router: Arc::new(router), media, clock, restorable, cache }
    }

    /// The current status.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn status(&self) -> Result<ScrubStatus, Refusal> {
        let state = if self.is_active() { Some(self.load_all().await?) } else { None };
        Ok(ScrubStatus { restorable: self.newest_restorable().await, ..self.describe(state.as_ref()) })
    }

    /// The status within a second, even during an outage. It may be slightly out of date.
    pub async fn summary(&self) -> ScrubStatus {
        let read = async {
            self.is_active().then_some(())?;
            match self.load_local().await {
                Some(state) => Some(state),
                None => self.load_all().await.ok(),
            }
        };
        let (state, restorable) = tokio::join!(timeout(SUMMARY_WITHIN, read), self.newest_restorable());
        ScrubStatus { restorable, ..self.describe(state.ok().flatten().as_ref()) }
    }

    /// Starts a pass. It replaces a running one, which would miss recent damage to what it has already checked. A full pass
    /// reads everything, and any other stays within the budget.
    ///
    /// # Errors
    /// The shard's refusal, or the reason why no pass can run.
    pub async fn start(&self, is_full: bool) -> Result<ScrubStatus, Refusal> {
        self.require_active()?;
        if !is_full {
            self.router.require(Feature::ScrubBudget)?;
        }
        let inventory = self.load_inventory().await?;
        let deadline = Instant::now() + REQUEST_WITHIN;
        loop {
            let mut state = self.load().await?;
            progress::begin(&mut state, true, (self.clock)());
            if let Some(pass) = state.pass.as_mut().filter(|_| is_full) {
                pass.cursor = check::full_pass().into();
            }
            match self.save(&state, REQUEST_WITHIN).await {
                Ok(state) => {
                    return Ok(ScrubStatus {
                        restorable: self.newest_restorable().await,
                        ..self.describe(Some(&(state, inventory)))
                    });
                }
                Err(refusal) if refusal.code == ErrorCode::Conflict && Instant::now() < deadline => {}
                Err(refusal) => return Err(refusal),
            }
        }
    }

    /// Compares the backup location with the expected backups now, so that a new backup is expected from then on.
    ///
    /// # Errors
    /// The error of the shard or the location.
    pub async fn check_backups(&self) -> Result<ScrubStatus, Refusal> {
        let mut ignored = BTreeSet::new();
        let compared = timeout(OPEN_WITHIN, Box::pin(self.compare_backups(false, &mut ignored))).await;
        compared.map_err(|_| outage("backup.place did not respond"))??;
        Ok(self.describe(self.load_all().await.ok().as_ref().filter(|_| self.is_active())))
    }

    /// Accepts the loss of the backups and the log that are missing, which ends their alert.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn forget_missing(&self) -> Result<ScrubStatus, Refusal> {
        self.require_active()?;
        self.change_inventory(&|inventory| {
            inventory.backups.retain(|backup| !backup.is_missing);
            for backup in inventory.backups.iter_mut().filter(|backup| backup.lacks_log) {
                (backup.lacks_log, backup.log_objects, backup.log_bytes) = (false, 0, 0);
            }
        })
        .await?;
        self.status().await
    }

    fn leads(&self) -> bool {
        self.host.shard(self.router.shard_of(registry_slot())).is_some_and(|replica| replica.leads())
    }

    /// The interval of scheduled passes; 0 suspends them. On an unconfirmed timeline, only an operator's pass runs.
    fn every_s(&self) -> u32 {
        if self.host.record().borrow().is_unconfirmed() { 0 } else { self.config.every_seconds }
    }

    fn is_unused(&self) -> bool {
        self.media.is_none() && self.backup.is_none()
    }

    /// Whether the node has joined its cluster, and stored data can be checked.
    fn is_active(&self) -> bool {
        let has_joined = self.host.record().borrow().epoch > 0;
        has_joined && self.require_active().is_ok()
    }

    fn require_active(&self) -> Result<(), Refusal> {
        if self.is_unused() {
            let detail = "There is nothing to check: the node has no [media] or [backup] section.";
            return Err(Refusal::new(ErrorCode::Conflict, detail));
        }
        if self.host.record().borrow().restore.is_some() {
            return Err(Refusal::new(ErrorCode::Conflict, "Stored data cannot be checked during a restore."));
        }
        Ok(())
    }

    fn origin(&self) -> Origin {
        Origin::of(&self.host.record().borrow())
    }

    fn describe(&self, state: Option<&Stored>) -> ScrubStatus {
        let every_seconds = self.config.every_seconds;
        let state = match state {
            Some((state, inventory)) => {
                let (now, used) = ((self.clock)(), state.budget.clone().unwrap_or_default());
                let status = progress::status(state, inventory, self.every_s(), now);
                let expects_backups = self.backup.is_some() && self.router.has(Feature::BackupInventory);
                return ScrubStatus {
                    every_seconds,
                    budget: self.router.has(Feature::ScrubBudget).then(|| budget::status(&used, &self.config, now)),
                    backups: expects_backups.then(|| progress::expected_backups(inventory)),
                    unpruned_backups: self
                        .backup
                        .as_ref()
                        .map_or(0, |config| progress::unpruned(inventory, config, now)),
                    ..status
                };
            }
            None if self.is_unused() => ScrubActivity::Unused,
            None if !self.is_active() => ScrubActivity::Inactive,
            None => ScrubActivity::Unknown,
        };
        ScrubStatus { state, every_seconds, ..ScrubStatus::default() }
    }

    async fn load(&self) -> Result<ScrubState, Refusal> {
        let stored = self.router.ask(ScrubStateQuery {}, Instant::now() + REQUEST_WITHIN).await?;
        Ok(progress::of_cluster(*stored, self.origin().incarnation))
    }

    async fn load_all(&self) -> Result<Stored, Refusal> {
        Ok((self.load().await?, self.load_inventory().await?))
    }

    /// Reads this node's replica, if it has one. That needs no majority, and does not wake an idle shard.
    async fn read_local<T: Send + 'static>(&self, read: fn(&dyn Tables) -> Result<T, TableError>) -> Option<T> {
        let replica = self.host.shard(self.router.shard_of(registry_slot()))?;
        blocking::run(move || read(&replica.reader().view())).await.ok()?.ok()
    }

    async fn load_local(&self) -> Option<Stored> {
        let rows = self
            .read_local(|tables| Ok((rows::get(tables, &ScrubStateKey)?, rows::get(tables, &StorageInventoryKey)?)));
        let ((state, stored), incarnation) = (rows.await?, self.origin().incarnation);
        let (state, stored) = (state.unwrap_or_default(), stored.unwrap_or_default());
        Some((progress::of_cluster(state, incarnation), inventory::of_cluster(stored, incarnation)))
    }

    /// Stores and returns the next revision. After an error, the same call can be repeated.
    async fn save(&self, state: &ScrubState, within: Duration) -> Result<ScrubState, Refusal> {
        let next = ScrubState { revision: state.revision + 1, ..state.clone() };
        let save = SaveScrubState { state: Box::new(next.clone()) };
        self.router.run(CommandHeader::INTERNAL, save, Instant::now() + within).await?;
        Ok(next)
    }
}

fn outage(detail: impl std::fmt::Display) -> Refusal {
    Refusal::new(ErrorCode::StorageUnavailable, detail.to_string())
}

async fn open_backups(config: BackupConfig) -> Result<BackupStore, Refusal> {
    // A directory may be on a disk that does not respond.
    let opened = timeout(OPEN_WITHIN, blocking::run(move || BackupStore::configured(&config))).await;
    opened.map_err(|_| outage("backup.place did not respond"))?.map_err(outage)?.map_err(outage)
}
