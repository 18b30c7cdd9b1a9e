//! The files of a cluster that no longer runs.
//!
//! Owns: reading a part from the old file storage, or else from an earlier backup.
//! Must not know: which files are needed.
//! Invariants: neither source is modified.

use super::super::store::{BackupStore, BackupStoreError};
use super::{FileSource, place};
use crate::files::media::Media;
use bytes::Bytes;
use messenger_proto::asset::AssetId;
use messenger_proto::cold::SegmentId;
use messenger_proto::split::SlotTable;

/// The sources of a recovery's files.
#[derive(Default)]
pub struct SurvivingFiles {
    /// The old cluster's file storage.
    pub media: Option<Media>,
    /// The location and slot table of a backup that includes files.
    pub backup: Option<(BackupStore, SlotTable)>,
    /// The location of any backup, which has segments of cold history.
    pub segments: Option<BackupStore>,
}

impl FileSource for SurvivingFiles {
    type Error = BackupStoreError;

    async fn read(&self, file: AssetId, part: u64) -> Result<Option<Bytes>, BackupStoreError> {
        if let Some(media) = &self.media {
            let found =
                media.export_part(file, part).await.map_err(|error| BackupStoreError::Unusable(error.detail))?;
            if found.is_some() {
                return Ok(found);
            }
        }
        if let (Some(store), Some(segment)) = (&self.segments, SegmentId::of_part(file, part)) {
            return super::segments::read(store, segment).await;
        }
        let Some((store, table)) = &self.backup else { return Ok(None) };
        match store.get(&place(table.shard_of(file.slot()).0, file, part)).await {
            Err(BackupStoreError::Damaged(_)) => Ok(None),
            found => found.map(Some),
        }
    }
}
