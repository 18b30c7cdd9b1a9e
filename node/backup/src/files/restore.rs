//! Copying of files and segments from a backup location into a cluster's file storage.
//!
//! Owns: what is copied, and the count of what has no intact copy.
//! Must not know: how file storage is reached.
//! Invariants: an object that the storage already has is verified, and replaced only if it is damaged. A running cluster
//! receives no file that it has deleted.

use super::super::log;
use super::super::manifest::Manifest;
use super::super::store::{BackupStore, BackupStoreError, unless_damaged};
use super::segments::{self, NeededBlocks};
use super::{BackupFile, CONCURRENCY, Condition, FileStorage, Folders, Spares, damage, file_chunks, files_in, folder};
use futures_util::future::try_join_all;
use messenger_base::operator_api::FILES_PER_REQUEST;
use messenger_machine::cold::salvage::Salvage;
use messenger_proto::asset::AssetId;
use messenger_proto::cold::{SegmentId, StoredBlock};
use std::collections::BTreeSet;
use tokio::sync::Semaphore;

/// The result of restoring files or segments.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct RestoredFiles {
    /// The number that were copied.
    pub count: u64,
    /// Their bytes.
    pub bytes: u64,
    /// One line for each that the cluster needs, and that has no intact copy.
    pub damaged: Vec<String>,
    /// The number of messages that the segments lack.
    pub lost_messages: u64,
}

/// A transfer into one cluster's file storage.
pub struct Restorer<'a, S> {
    spares: Spares,
    storage: &'a S,
    is_running: bool,
    /// What has been done.
    pub restored: RestoredFiles,
}

impl<'a, S: FileStorage> Restorer<'a, S> {
    /// `is_running` is false for a cluster that is being restored, which needs everything that the backup references.
    pub fn new(store: &BackupStore, storage: &'a S, is_running: bool) -> Self {
        Self { spares: Spares::new(store), storage, is_running, restored: RestoredFiles::default() }
    }

    /// Restores the files that a backup references, from any copies in the location. `progress` receives the number of files that were just handled.
    ///
    /// # Errors
    /// The error of either store; calling it again resumes.
    pub async fn files_of(&mut self, manifest: &Manifest, progress: impl Fn(u64)) -> Result<(), S::Error> {
        for entry in &manifest.shards {
            let (store, folder) = (self.spares.store.of(entry.generation), folder(entry.generation, entry.shard));
            for chunk in file_chunks(&store, entry).await? {
                let files = files_in(&store, entry.shard, &chunk).await?;
                // Storage that is backed up by other means can be too large to read before a restore.
                self.files(Some(&folder), &files, self.is_running || entry.files.is_some()).await?;
                progress(files.iter().filter(|file| file.sha256.is_some()).count() as u64);
            }
        }
        Ok(())
    }

    /// Restores the files that were shipped with the log after a backup.
    ///
    /// # Errors
    /// The error of either store; calling it again resumes.
    pub async fn shipped_after(&mut self, manifest: &Manifest) -> Result<(), S::Error> {
        let files = Box::pin(log::shipped_after(&self.spares.store, manifest)).await?;
        self.files(Some(&log::file_folder(manifest.origin())), &files, true).await
    }

    /// Restores files that the running cluster references, from any copies in the location.
    ///
    /// # Errors
    /// The error of either store; calling it again resumes.
    pub async fn referenced(&mut self, files: &[BackupFile]) -> Result<(), S::Error> {
        self.files(None, files, true).await
    }

    /// `folder` is where the copies are expected. With `verifies`, the files that the storage has are read too.
    async fn files(&mut self, folder: Option<&str>, files: &[BackupFile], verifies: bool) -> Result<(), S::Error> {
        for request in files.chunks(FILES_PER_REQUEST) {
            let missing = self.storage.missing(request).await?;
            let needed: Vec<&BackupFile> =
                request.iter().filter(|it| verifies || missing.contains_key(&it.id)).collect();
            // With fixed batches, one large file would delay all others.
            let turns = Semaphore::new(CONCURRENCY);
            let copies: Vec<_> =
                needed.iter().map(|file| self.file(file, missing.get(&file.id).copied(), &turns)).collect();
            let results = try_join_all(copies).await?;
            for (file, result) in needed.iter().zip(results).filter(|(file, _)| file.sha256.is_some()) {
                match result {
                    Some(true) => self.count(file.size),
                    Some(false) => self.restored.damaged.push(self.loss(folder, file.id)),
                    None => {}
                }
            }
        }
        Ok(())
    }

    fn loss(&self, folder: Option<&str>, file: AssetId) -> String {
        let store = &self.spares.store;
        folder.map_or_else(|| format!("{file} has no intact copy in {store}"), |folder| damage(store, folder, file))
    }

    fn count(&mut self, bytes: u64) {
        self.restored.count += 1;
        self.restored.bytes += bytes;
    }

    /// Returns whether there was an intact copy; `None` if none is needed.
    async fn file(
        &self,
        file: &BackupFile,
        missing_part: Option<u64>,
        turns: &Semaphore,
    ) -> Result<Option<bool>, S::Error> {
        let _turn = turns.acquire().await;
        let Some(last) = missing_part else {
            return match file.condition(self.storage).await? {
                Condition::Intact => Ok(None),
                Condition::Absent if self.is_running => Ok(None),
                _ => self.spares.repair_file(file, self.storage).await.map(Some),
            };
        };
        // The parts that the storage still has must not be overwritten from an unverified source.
        let has_remains = match file.parts[..] {
            [first, .., end] => self.is_running || first != last || self.storage.read(file.id, end).await?.is_some(),
            _ => false,
        };
        for source in self.spares.sources_of(file).await? {
            if has_remains && file.condition(&source).await? != Condition::Intact {
                continue;
            }
            if file.transfer::<Folders<'_>, S, S::Error>(&source, Some((self.storage, last))).await?
                == Condition::Intact
            {
                return Ok(Some(true));
            }
        }
        Ok(Some(false))
    }

    /// Restores the segments of a backup.
    ///
    /// # Errors
    /// The error of either store; calling it again resumes.
    pub async fn segments_of(&mut self, manifest: &Manifest) -> Result<(), S::Error> {
        let needed = needed_by(&self.spares.store, manifest).await?;
        self.segments(&needed).await
    }

    async fn segments(&mut self, needed: &NeededBlocks) -> Result<(), S::Error> {
        for batch in needed.chunks(CONCURRENCY) {
            let as_file = |(id, part)| BackupFile { id, parts: vec![part], size: 0, sha256: None };
            let files: Vec<BackupFile> = batch.iter().map(|(segment, _)| as_file(segment.as_part())).collect();
            // With this request, the cluster also copies the segments that another folder of its storage has.
            let missing: BTreeSet<AssetId> = self.storage.missing(&files).await?.into_keys().collect();
            let batch =
                batch.iter().filter(|(id, _)| !self.is_running || missing.contains(&id.as_part().0)).cloned().collect();
            self.blocks(&batch).await?;
        }
        Ok(())
    }

    /// Restores blocks that the cluster is known to reference.
    ///
    /// # Errors
    /// The error of either store; calling it again resumes.
    pub async fn blocks(&mut self, needed: &NeededBlocks) -> Result<(), S::Error> {
        for batch in needed.chunks(CONCURRENCY) {
            let copies: Vec<_> = batch.iter().map(|(segment, blocks)| self.segment(*segment, blocks)).collect();
            let results = try_join_all(copies).await?;
            for ((segment, _), (written, lost)) in batch.iter().zip(results) {
                if lost > 0 {
                    self.restored.lost_messages += lost;
                    let store = &self.spares.store;
                    self.restored.damaged.push(segments::damage(store, &segments::place(store.generation(), *segment)));
                } else if written > 0 {
                    self.count(written);
                }
            }
        }
        Ok(())
    }

    /// Returns the bytes that were written, and the number of messages that the segment still lacks.
    async fn segment(&self, segment: SegmentId, blocks: &[StoredBlock]) -> Result<(u64, u64), S::Error> {
        let ((file, part), mut written) = (segment.as_part(), 0);
        let mut salvage = Salvage::new(segment, blocks, self.storage.read(file, part).await?);
        self.spares.search(&mut salvage).await?;
        if let Some(object) = salvage.repaired() {
            written = object.len() as u64;
            self.storage.write(file, part, object).await?;
        }
        Ok((written, salvage.lost_messages()))
    }
}

/// The blocks of all shards. Damaged rows are reported by the steps that check and load them.
async fn needed_by(store: &BackupStore, manifest: &Manifest) -> Result<NeededBlocks, BackupStoreError> {
    let mut blocks = Vec::new();
    for entry in &manifest.shards {
        blocks.extend(
            unless_damaged(segments::referenced(store, entry).await)?.into_iter().flatten().flat_map(|it| it.1),
        );
    }
    Ok(segments::by_segment(blocks))
}
