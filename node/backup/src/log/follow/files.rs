//! The changes of a standby's file storage that the followed entries require.
//!
//! Owns: copying a shipped part, and deleting one.
//! Must not know: which rows reference a part.
//! Invariants: a shard remembers a change until it is made. Files are left to the primary if it uses the same file storage, whereas
//! each cluster has its own segments of cold history.

use super::super::super::files::place_in;
use super::super::super::store::BackupStoreError;
use super::super::{CONCURRENCY, file_folder};
use super::{Interrupted, Round, TRANSFER_WITHIN, shipped, within};
use futures_util::future::try_join_all;
use messenger_proto::cold::SegmentId;
use messenger_proto::standby::{FileChange, FollowLog, FollowedShard};
use messenger_storage::cold::referenced_bytes;
use messenger_storage::media::Media;

impl Round<'_> {
    /// Makes the changes that a shard lists, except for parts that the primary has yet to ship.
    pub(super) async fn settle_files(&self, shard: u32, state: &mut FollowedShard) -> Result<(), Interrupted> {
        if state.files.is_empty() {
            return Ok(());
        }
        let Some(media) = &self.follower.media else {
            return Err(Interrupted::Problem(
                "the primary stores files: add [media] to the standby's configuration".into(),
            ));
        };
        let is_shared = within(TRANSFER_WITHIN, self.is_shared(media)).await?;
        let (mut settled, mut outcome) = (Vec::new(), Ok(()));
        for batch in state.files.chunks(CONCURRENCY) {
            let changes: Vec<_> = batch.iter().map(|change| self.make(media, *change, is_shared)).collect();
            match within(TRANSFER_WITHIN, try_join_all(changes)).await {
                Ok(made) => settled.extend(made.into_iter().flatten()),
                Err(error) => {
                    outcome = Err(Interrupted::Problem(format!("cannot update file storage: {error}")));
                    break;
                }
            }
        }
        if !settled.is_empty() {
            *state = self.send(shard, FollowLog { settled, ..FollowLog::default() }).await?;
        }
        outcome
    }

    async fn is_shared(&self, media: &Media) -> Result<bool, BackupStoreError> {
        let owner = media.timeline_records().owner(self.record).await;
        let owner = owner.map_err(|error| BackupStoreError::Unusable(format!("cannot read file storage: {error}")))?;
        Ok(owner.is_some_and(|it| it.timeline == self.standby.timeline.to_string() || it.has_superseded(self.standby)))
    }

    /// Returns the change, unless it must be tried again.
    async fn make(
        &self,
        media: &Media,
        change: FileChange,
        is_shared: bool,
    ) -> Result<Option<FileChange>, BackupStoreError> {
        let FileChange { file, part, is_deleted } = change;
        let is_needless = match SegmentId::of_part(file, part) {
            // After a split, the other half may still reference it.
            Some(segment) if is_deleted => referenced_bytes(&self.follower.router, segment).await?.is_some(),
            Some(segment) => media.adopt_segment(segment).await?,
            None => is_shared,
        };
        if is_needless {
            return Ok(Some(change));
        }
        if is_deleted {
            media.delete_followed(file, part).await?;
            return Ok(Some(change));
        }
        let place = place_in(&file_folder(shipped::origin(self.standby)), file, part);
        if let Some(content) = self.store.find(&place).await? {
            media.import_part(file, part, content).await?;
            return Ok(Some(change));
        }
        // The progress was read before the part, so a part that it no longer announces will not arrive.
        if self.shipped.pending_parts.contains(&(file.0, part)) {
            return Ok(None);
        }
        if self.shipped.files || SegmentId::of_part(file, part).is_some() {
            tracing::warn!(%file, "the primary did not ship a part; run `messenger files restore` after a promotion");
        }
        Ok(Some(change))
    }
}
