//! Deletion of parts and segments from file storage.
//!
//! Owns: whether this cluster may delete anything, and the only calls that delete such objects.
//! Must not know: which objects are still needed.
//! Invariants: a node deletes nothing while its timeline is unconfirmed or superseded, or before it has compared its disk with the
//! store. A standby deletes only what its primary has deleted.

use super::inventory::unavailable;
use super::{Media, refused};
use crate::timeline_records::TimelineRecords;
use messenger_proto::asset::AssetId;
use messenger_proto::cold::SegmentId;
use messenger_proto::error::{ErrorCode, Refusal};
use object_store::path::Path as Place;
use object_store::{Error, ObjectStore, ObjectStoreExt};
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Permission to delete objects, which only this module grants.
pub(super) struct Deleter<'a>(&'a dyn ObjectStore);

impl Deleter<'_> {
    /// Deletes an object. Returns false if the store reports that it did not exist.
    pub(super) async fn delete(&self, place: &Place) -> Result<bool, Refusal> {
        match self.0.delete(place).await {
            Ok(()) => Ok(true),
            Err(Error::NotFound { .. }) => Ok(false),
            Err(error) => Err(refused(&error)),
        }
    }

    /// Deletes the temporary file of an unfinished write to a directory, if it still exists.
    pub(super) async fn delete_temporary(&self, path: &Path) -> Result<(), Refusal> {
        match tokio::fs::remove_file(path).await {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(unavailable(error)),
            _ => Ok(()),
        }
    }
}

/// A step that must succeed before a file or a segment is deleted.
#[async_trait::async_trait]
pub trait DeletionGuard: Send + Sync {
    /// Returns an error to postpone the deletion.
    async fn permit(&self, media: &Media, file: AssetId, part: u64) -> Result<(), Refusal>;
}

impl Media {
    /// Sets the guard. Call it before any job runs.
    pub fn guard_deletions(&self, guard: impl DeletionGuard + 'static) {
        self.0.guard.get_or_init(|| Box::new(guard));
    }

    /// Allows or forbids deletions. A node forbids them until it has compared its disk with [`Media::timeline_records`].
    pub fn allow_deletions(&self, is_allowed: bool) {
        self.0.may_delete.store(is_allowed, Ordering::Release);
    }

    /// The records of the timeline that this store belongs to.
    #[must_use]
    pub fn timeline_records(&self) -> TimelineRecords {
        TimelineRecords::new(Arc::clone(&self.0.store), None)
    }

    /// Lets the guard copy a part that is about to be replaced. A failure does not keep the part, which may have a photo's position.
    pub async fn back_up_part(&self, file: AssetId, part: u64) {
        if let Err(refusal) = self.check_guard(file, part).await {
            tracing::warn!(%file, %refusal, "failed to back up a file before it was processed");
        }
    }

    pub(super) async fn check_guard(&self, file: AssetId, part: u64) -> Result<(), Refusal> {
        let Some(guard) = self.0.guard.get() else { return Ok(()) };
        guard.permit(self, file, part).await
    }

    /// Checks that the cluster's timeline is confirmed. A store that was opened outside a node has no record, and passes.
    ///
    /// # Errors
    /// [`ErrorCode::Conflict`] until the confirmation; [`ErrorCode::Unavailable`] while the node is starting.
    pub fn check_restore_confirmed(&self) -> Result<(), Refusal> {
        let Some(late) = self.0.record.get() else { return Ok(()) };
        match late.get().map(|record| record.borrow().clone()).filter(|record| record.epoch > 0) {
            None => Err(Refusal::new(ErrorCode::Unavailable, "the node is starting")),
            Some(record) if record.is_unconfirmed() => Err(Refusal::new(
                ErrorCode::Conflict,
                "A new timeline deletes nothing in file storage until you run `messenger cluster confirm-restore`.",
            )),
            Some(_) => Ok(()),
        }
    }

    /// Deletes a part or a segment that the primary of this standby has deleted. The caller must not pass a part of a file if the
    /// primary uses this store.
    ///
    /// # Errors
    /// The store's error.
    pub async fn delete_followed(&self, file: AssetId, part: u64) -> Result<(), Refusal> {
        let place = match SegmentId::of_part(file, part) {
            Some(segment) => super::segments::place(&self.history_root()?, segment),
            None => Self::place(file, part),
        };
        Deleter(&*self.0.store).delete(&place).await.map(drop)
    }

    pub(super) async fn deleter(&self) -> Result<Deleter<'_>, Refusal> {
        self.check_restore_confirmed()?;
        if !self.0.may_delete.load(Ordering::Acquire) {
            return Err(unavailable("the node has not compared its data directory with file storage yet"));
        }
        if let Some(record) = self.0.record.get().and_then(|late| late.get()).map(|record| record.borrow().clone()) {
            let owner = self.timeline_records().owner(&record).await.map_err(|error| refused(&error))?;
            if owner.is_some_and(|owner| owner.excludes(&record)) {
                return Err(unavailable("file storage belongs to another timeline"));
            }
        }
        self.check_fence().await?;
        Ok(Deleter(&*self.0.store))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use messenger_base::config::MediaConfig;
    use messenger_fixtures::cluster_state;
    use messenger_proto::meta::{ClusterState, Restore};
    use object_store::memory::InMemory;
    use std::sync::Arc;
    use tokio::sync::watch;

    #[tokio::test]
    async fn a_restored_cluster_deletes_no_part_until_it_is_confirmed() {
        let (media, id) =
            (Media::unsandboxed(Arc::new(InMemory::new()), MediaConfig::kept_in(String::new())), AssetId(7));
        let (record, receiver) = watch::channel(Arc::new(cluster_state()));
        media.use_record(Arc::new(receiver.into()));
        let part = media.keep(id, Bytes::from_static(b"kept")).await.unwrap();
        let object = media.objects_of(id).await.unwrap().remove(0);
        for (state, code) in [
            (ClusterState { epoch: 0, ..cluster_state() }, ErrorCode::Unavailable),
            (ClusterState { restore: Some(Restore { backup: None }), ..cluster_state() }, ErrorCode::Conflict),
            (ClusterState { restore_unconfirmed: true, ..cluster_state() }, ErrorCode::Conflict),
        ] {
            record.send_replace(Arc::new(state));
            media.drop_part(id, part).await;
            assert_eq!(media.drop_all(id).await.unwrap_err().code, code);
            assert_eq!(media.delete_object(&object).await.unwrap_err().code, code);
            assert_eq!(media.part(id, part).await.unwrap(), "kept");
        }
        record.send_replace(Arc::new(cluster_state()));
        media.drop_all(id).await.unwrap();
        assert!(media.objects_of(id).await.unwrap().is_empty());
    }
}
