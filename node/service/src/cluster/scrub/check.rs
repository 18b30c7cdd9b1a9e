//! The checks of a pass: each shard's segments, then each shard's files, and then the backups.
//!
//! Owns: reading and repairing stored data, and the cursor between steps.
//! Must not know: when a pass runs.
//! Invariants: damage is confirmed by a second read, and reported only if the shard still references the object afterward. An
//! outage is an error, never damage.

use crate::cluster::backup::log::{self, History};
use crate::cluster::backup::manifest::{Manifest, Origin};
use crate::cluster::backup::{
    BackupFile, BackupStore, BackupStoreError, Condition, LocalFiles, Scope, Spares, Verification,
};
use crate::cluster::cold::{SegmentCursor, next_segment};
use crate::files::media::{Media, Pace, SegmentIndex};
use messenger_machine::cold::salvage::Salvage;
use messenger_proto::asset::{AssetId, AssetQuery, KeptAsset};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, ShardId};
use messenger_proto::scrub::StoredFilesQuery;
use messenger_router::Router;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::Instant;

/// A step ends after this time, once it has finished its current object.
const STEP_FOR: Duration = Duration::from_secs(30);
/// The deadline of one query.
const QUERY_WITHIN: Duration = Duration::from_secs(10);

/// The stores that a pass checks.
pub struct Checker {
    /// The connection to the shards.
    pub router: Arc<Router>,
    /// File storage.
    pub media: Option<Media>,
    /// The backup location.
    pub backups: Option<BackupStore>,
    /// This cluster.
    pub origin: Origin,
    /// The limit on reads from both stores together.
    pub bytes_per_second: u64,
}

/// The result of a step. It counts only the damage that could not be repaired.
#[derive(Debug, Default)]
pub struct Checked {
    /// The cursor of the next step; `None` if the pass is complete.
    pub next: Option<Vec<u8>>,
    /// The bytes that were read.
    pub bytes: u64,
    /// The number of files, segments and backup objects that were repaired.
    pub repaired: u64,
    /// The number of damaged or missing files.
    pub damaged_files: u64,
    /// The number of segments that lack blocks.
    pub damaged_segments: u64,
    /// The number of damaged or missing objects in the backup location.
    pub damaged_backups: u64,
    /// One line for each of these.
    pub problems: Vec<String>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
enum Cursor {
    Segments(SegmentCursor),
    Files { shard: u32, after: Option<u128> },
    Backups,
}

impl Checker {
    /// Continues a pass, or starts one if the cursor is empty. It can be cancelled at any point.
    ///
    /// # Errors
    /// The error of a shard or a store; retry with the same cursor.
    pub async fn step(&self, cursor: &[u8]) -> Result<Checked, Refusal> {
        let cursor = serde_json::from_slice(cursor).unwrap_or(Cursor::Segments(SegmentCursor::default()));
        let pace = Pace::new(self.bytes_per_second);
        let (files, backups) = (
            self.media.clone().map(|media| LocalFiles(media, pace.clone())),
            self.backups.as_ref().map(|it| it.paced(pace.clone())),
        );
        let checked = match (cursor, &files, &backups) {
            (Cursor::Segments(_) | Cursor::Files { .. }, Some(files), _) => {
                let (spares, until) = (backups.as_ref().map(Spares::new), Instant::now() + STEP_FOR);
                let step = MediaStep {
                    router: &self.router,
                    files,
                    spares,
                    index: OnceCell::new(),
                    until,
                    checked: Checked::default(),
                };
                Box::pin(step.run(cursor)).await
            }
            (_, _, Some(store)) => Box::pin(self.check_backups(store, files.as_ref())).await,
            _ => Ok(Checked::default()),
        };
        let checked = checked.map_err(|error| Refusal::new(ErrorCode::StorageUnavailable, error.to_string()))?;
        Ok(Checked { bytes: pace.bytes(), ..checked })
    }

    async fn check_backups(
        &self,
        store: &BackupStore,
        media: Option<&LocalFiles>,
    ) -> Result<Checked, BackupStoreError> {
        let found = Verification { scope: Scope::Cluster(self.origin), media, repairs: true }.run(store).await?;
        // A backup that was made during the check may have reused the damaged objects.
        if found.is_newest_damaged
            && let Some(newest) = store.newest_of(self.origin).await?.filter(|it| it.missing_segments() == 0)
        {
            log::mark_damaged(store, &newest).await?;
        }
        let problems: Vec<String> = found.damage().cloned().collect();
        Ok(Checked { repaired: found.repaired, damaged_backups: problems.len() as u64, problems, ..Checked::default() })
    }
}

/// A step over file storage.
struct MediaStep<'a> {
    router: &'a Router,
    files: &'a LocalFiles,
    spares: Option<Spares>,
    index: OnceCell<SegmentIndex>,
    until: Instant,
    checked: Checked,
}

impl MediaStep<'_> {
    async fn run(mut self, mut cursor: Cursor) -> Result<Checked, BackupStoreError> {
        while Instant::now() < self.until {
            cursor = match cursor {
                Cursor::Segments(from) => self.segment(from).await?,
                // A split adds its shard at the end, so the pass still reaches it.
                Cursor::Files { shard, after } if shard < self.router.shard_count() => {
                    self.page_of_files(shard, after.map(AssetId)).await?
                }
                Cursor::Files { .. } => Cursor::Backups,
                Cursor::Backups => break,
            };
        }
        let next = serde_json::to_vec(&cursor).map_err(|error| BackupStoreError::Unusable(error.to_string()))?;
        Ok(Checked { next: Some(next), ..self.checked })
    }

    async fn segment(&mut self, from: SegmentCursor) -> Result<Cursor, BackupStoreError> {
        let Some(found) = next_segment(self.router, &self.files.0, &self.files.1, from).await? else {
            return Ok(Cursor::Files { shard: 0, after: None });
        };
        if let Some((_, salvage)) = found.damage {
            let started = Instant::now();
            self.repair_segment(salvage).await?;
            // The next step would have to search the stores again, so repairs do not end this one.
            self.until += started.elapsed();
        }
        Ok(Cursor::Segments(found.next))
    }

    async fn repair_segment(&mut self, mut salvage: Salvage) -> Result<(), BackupStoreError> {
        let (LocalFiles(media, pace), segment) = (self.files, salvage.segment());
        if let Some(spares) = &self.spares {
            spares.search(&mut salvage).await?;
        }
        if !salvage.is_complete() {
            media.search(self.index.get_or_try_init(|| media.segment_index()).await?, pace, &mut salvage).await?;
        }
        let problem = match media.repair_segment(&salvage).await {
            Ok(()) if salvage.is_complete() => {
                tracing::warn!(%segment, "repaired a segment of cold history");
                self.checked.repaired += 1;
                return Ok(());
            }
            Ok(()) => format!("{} of its messages have no intact copy", salvage.lost_messages()),
            Err(refusal) => format!("its repair failed: {}", refusal.detail),
        };
        self.checked.damaged_segments += 1;
        self.checked.problems.push(format!("segment {segment} is damaged or missing, and {problem}"));
        Ok(())
    }

    async fn page_of_files(&mut self, shard: u32, after: Option<AssetId>) -> Result<Cursor, BackupStoreError> {
        let mut next = Cursor::Files { shard: shard + 1, after: None };
        for KeptAsset { id, asset } in
            self.router.ask_on(ShardId(shard), StoredFilesQuery { after }, Instant::now() + QUERY_WITHIN).await?.files
        {
            if let Some(file) = BackupFile::of(id, *asset).filter(|file| file.sha256.is_some()) {
                self.file(&file).await?;
            }
            next = Cursor::Files { shard, after: Some(id.0) };
            if Instant::now() >= self.until {
                break;
            }
        }
        Ok(next)
    }

    async fn file(&mut self, file: &BackupFile) -> Result<(), BackupStoreError> {
        for _ in 0..2 {
            if file.condition(self.files).await? == Condition::Intact {
                return Ok(());
            }
        }
        if self.current(file.id).await?.as_ref() != Some(file) {
            return Ok(());
        }
        if let Some(spares) = &self.spares
            && spares.repair_file(file, self.files).await?
        {
            tracing::warn!(file = %file.id, "repaired a file");
            self.checked.repaired += 1;
            // The repair must not undo a concurrent deletion.
            if self.current(file.id).await?.is_none() {
                for part in &file.parts {
                    self.files.0.drop_part(file.id, *part).await;
                }
            }
        } else {
            self.checked.damaged_files += 1;
            self.checked.problems.push(format!("file {} is damaged or missing, and has no intact copy", file.id));
        }
        Ok(())
    }

    async fn current(&self, id: AssetId) -> Result<Option<BackupFile>, Refusal> {
        let asset = self.router.ask(AssetQuery { asset: id }, Instant::now() + QUERY_WITHIN).await?.asset;
        Ok(asset.and_then(|asset| BackupFile::of(id, *asset)))
    }
}

/// The newest time that a cluster can be restored to, from backups that are not known to lack messages.
///
/// # Errors
/// [`BackupStoreError`] if the location cannot be read.
pub async fn newest_restorable(store: &BackupStore, origin: Origin) -> Result<Option<Millis>, BackupStoreError> {
    let damaged = log::marked_damaged(store, origin).await?;
    let is_usable =
        |it: &Manifest| it.origin() == origin && it.missing_segments() == 0 && Some(it.backup_id) != damaged;
    let Some(base) = store.newest(is_usable).await? else { return Ok(None) };
    // The damage may be in the log.
    if damaged > Some(base.backup_id) {
        return Ok(Some(base.made_at.0));
    }
    Ok(History::of_backups(store, &[base]).await?.pop().map(|history| history.latest().time()))
}
