//! Leases on a backup store, which keep pruning apart from backups in progress.
//!
//! A lease is the object `running/JOB-ID`. Each renewal adds `JOB-ID.NUMBER`. Its holder ends it by deleting these objects or, if
//! it cannot, by adding `JOB-ID.end`.
//!
//! Owns: those objects, and which job must wait for which.
//! Must not know: what either job does.
//! Invariants: any number of backups may be made at once, because what they share has the same name and content. Chunks are
//! deleted only while none is being made, since a new backup relies on those that it finds. A lease that has not been renewed for
//! [`DEAD_AFTER`] has expired. All times are the store's own.

use super::store::{BackupStore, BackupStoreError, modified};
use bytes::Bytes;
use messenger_proto::ids::{BackupId, Millis};
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

const RUNNING: &str = "running";
const END: &str = ".end";
/// Between two renewals.
const RENEW_EVERY: Duration = Duration::from_mins(1);
/// A lease expires if it is not renewed for this long.
const DEAD_AFTER: Duration = Duration::from_mins(10);
/// How long a holder relies on a renewal.
pub(super) const SAFE_FOR: Duration = Duration::from_mins(5);
/// Between two checks whether another job has ended.
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// What is being done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Job {
    /// A backup is being made.
    Backup,
    /// Chunks are being deleted.
    Prune,
}

impl Job {
    fn of(name: &str) -> Self {
        if name.starts_with("backup-") { Self::Backup } else { Self::Prune }
    }

    /// Whether it has to wait for another one.
    fn waits_for(self, other: Self) -> bool {
        self == Self::Prune || other == Self::Prune
    }
}

/// The `JOB-ID` of an object.
fn lease_of(object: &ObjectMeta) -> &str {
    let name = object.location.filename().unwrap_or_default();
    name.split_once('.').map_or(name, |(lease, _)| lease)
}

/// The leases that have neither ended nor expired.
fn active(objects: &[ObjectMeta], now: Millis) -> BTreeSet<&str> {
    let is_recent = |it: &&ObjectMeta| Duration::from_millis(now.0.saturating_sub(modified(it).0)) < DEAD_AFTER;
    let mut leases: BTreeSet<&str> = objects.iter().filter(is_recent).map(lease_of).collect();
    for end in objects.iter().filter(|object| object.location.as_ref().ends_with(END)) {
        leases.remove(lease_of(end));
    }
    leases
}

/// The backups that are being made. Such a backup can still be withdrawn after its manifest is written.
pub(super) async fn backups_in_progress(store: &BackupStore, now: Millis) -> Result<Vec<BackupId>, BackupStoreError> {
    let objects = store.list(RUNNING).await?;
    Ok(active(&objects, now).into_iter().filter_map(|lease| lease.strip_prefix("backup-")?.parse().ok()).collect())
}

/// The writer of one lease's objects.
struct Holder {
    store: BackupStore,
    name: String,
    writes: AtomicU64,
}

impl Holder {
    fn place(&self, number: u64) -> Place {
        let suffix = if number == 0 { String::new() } else { format!(".{number}") };
        format!("{RUNNING}/{}{suffix}", self.name).into()
    }

    async fn renew(&self) -> Result<Place, BackupStoreError> {
        let number = self.writes.fetch_add(1, Relaxed);
        let place = self.place(number);
        self.store.put(&place, Bytes::from_static(b"\n")).await?;
        // The previous object remains, because a listing that is in progress can miss the new one.
        if let Some(superseded) = number.checked_sub(2) {
            self.store.discard(&self.place(superseded)).await;
        }
        Ok(place)
    }

    /// A lease that this one must wait for, after `own` was written. Both are written before either is listed, so at least one of
    /// two holders sees the other.
    async fn conflict(&self, own: &Place) -> Result<Option<String>, BackupStoreError> {
        let store = &self.store;
        let mut objects = store.list(RUNNING).await?;
        let Some(now) = objects.iter().find(|object| object.location == *own).map(modified) else {
            return Err(BackupStoreError::Damaged(format!("{own} was not stored in {store}")));
        };
        objects.retain(|it| lease_of(it) != self.name && Job::of(&self.name).waits_for(Job::of(lease_of(it))));
        let conflict = active(&objects, now).first().map(ToString::to_string);
        if conflict.is_none() {
            // The end of a lease is deleted last, so that an interruption does not revive the lease.
            objects.sort_by_key(|object| object.location.as_ref().ends_with(END));
            for object in &objects {
                if !store.discard(&object.location).await {
                    break;
                }
            }
        }
        Ok(conflict)
    }

    async fn release(&self) {
        let listed = self.store.list(RUNNING).await;
        let mut is_deleted = listed.is_ok();
        for object in listed.unwrap_or_default() {
            if is_deleted && lease_of(&object) == self.name {
                is_deleted = self.store.discard(&object.location).await;
            }
        }
        let end = Place::from(format!("{RUNNING}/{}{END}", self.name));
        if !is_deleted && let Err(error) = self.store.put(&end, Bytes::from_static(b"\n")).await {
            tracing::debug!(%error, "failed to end a lease; it expires in 10 minutes");
        }
    }
}

/// A lease that is renewed until this is dropped.
pub(super) struct Lease {
    holder: Arc<Holder>,
    renewed_at: watch::Receiver<Instant>,
    _renews: AbortOnDropHandle<()>,
}

impl Lease {
    /// Begins a job, unless another one conflicts with it.
    pub(super) async fn begin(store: &BackupStore, job: Job, id: BackupId) -> Result<Self, BackupStoreError> {
        let name = format!("{}-{id}", if job == Job::Backup { "backup" } else { "prune" });
        let (holder, begun) = (Arc::new(Holder { store: store.clone(), name, writes: 0.into() }), Instant::now());
        let own = Box::pin(holder.renew()).await?;
        let error = match Box::pin(holder.conflict(&own)).await {
            Ok(None) => {
                let (told, renewed_at) = watch::channel(begun);
                let renews = AbortOnDropHandle::new(messenger_erased::spawn(renew(Arc::clone(&holder), told)));
                return Ok(Self { holder, renewed_at, _renews: renews });
            }
            Ok(Some(other)) => {
                let is_pruning = Job::of(&other) == Job::Prune;
                let what = if is_pruning { "old backups are being pruned" } else { "a backup is in progress" };
                BackupStoreError::Busy(format!(
                    "{what} in {store} (a lease expires 10 minutes after a crash): try again later (lease file: \
                     {RUNNING}/{other})"
                ))
            }
            Err(error) => error,
        };
        Box::pin(holder.release()).await;
        Err(error)
    }

    /// Fails if the lease may have expired. Call it before each deletion.
    pub(super) fn check(&self) -> Result<(), BackupStoreError> {
        if self.renewed_at.borrow().elapsed() < SAFE_FOR {
            return Ok(());
        }
        Err(BackupStoreError::Busy(format!("{} was unreachable for too long: try again", self.holder.store)))
    }

    /// Waits for any pruning that found this lease expired, or is about to see it. Returns when the lease was last renewed.
    pub(super) async fn alone(&self) -> Result<Instant, BackupStoreError> {
        loop {
            let renewed_at = Instant::now();
            let own = Box::pin(self.holder.renew()).await?;
            if Box::pin(self.holder.conflict(&own)).await?.is_none() {
                return Ok(renewed_at);
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Ends the lease. If that fails, it expires.
    pub(super) async fn end(self) {
        let Self { holder, _renews: renews, .. } = self;
        drop(renews);
        Box::pin(holder.release()).await;
    }
}

async fn renew(holder: Arc<Holder>, told: watch::Sender<Instant>) {
    loop {
        sleep(RENEW_EVERY).await;
        let begun = Instant::now();
        if holder.renew().await.is_ok() {
            told.send_replace(begun);
        }
    }
}
