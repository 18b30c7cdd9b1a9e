//! The search of a backup location for any intact copy of a file or a block.
//!
//! Owns: where copies can be, and the order in which they are tried. Backups, restores, pruning and the scrubber all use it.
//! Must not know: why a copy is needed.
//! Invariants: the location is only read. Its listings are fetched when a search first needs them. Copies whose secret key is
//! missing are skipped.

use super::super::log;
use super::super::manifest::Manifest;
use super::super::offline::BackupRows;
use super::super::store::{BackupStore, BackupStoreError, HISTORY, unless_damaged};
use super::transfer::{Condition, Folders};
use super::{BackupFile, FileSink, folder, place_in, segments};
use messenger_machine::cold::salvage::Salvage;
use messenger_proto::split::SlotTable;
use messenger_storage::media::SegmentIndex;
use std::collections::BTreeSet;
use tokio::sync::OnceCell;

/// All copies in one location.
pub struct Spares {
    pub(in super::super) store: BackupStore,
    /// Newest first.
    backups: OnceCell<Vec<(Manifest, SlotTable)>>,
    logs: OnceCell<Vec<String>>,
    segments: OnceCell<SegmentIndex>,
}

impl Spares {
    /// Makes no request.
    #[must_use]
    pub fn new(store: &BackupStore) -> Self {
        Self { store: store.clone(), backups: OnceCell::new(), logs: OnceCell::new(), segments: OnceCell::new() }
    }

    async fn backups(&self) -> Result<&Vec<(Manifest, SlotTable)>, BackupStoreError> {
        let read = || async {
            let backups = self.store.catalog().await?.backups.into_iter().rev();
            let backups = backups.filter(|backup| self.store.of(backup.generation()).reads_content());
            Ok(backups.filter_map(|backup| backup.slot_table().map(|table| (backup, table))).collect())
        };
        self.backups.get_or_try_init(read).await
    }

    async fn logs(&self) -> Result<&Vec<String>, BackupStoreError> {
        self.logs.get_or_try_init(|| log::file_folders(&self.store)).await
    }

    /// The ways to read a file. Each prefers another folder, because a damaged part is noticed only in the hash of the whole file.
    pub(super) async fn sources_of(&self, file: &BackupFile) -> Result<Vec<Folders<'_>>, BackupStoreError> {
        let mut folders: Vec<String> = Vec::new();
        for (backup, table) in self.backups().await? {
            let folder = folder(backup.generation(), table.shard_of(file.id.slot()).0);
            if !folders.contains(&folder) {
                folders.push(folder);
            }
        }
        folders.extend_from_slice(self.logs().await?);
        Ok(Folders::rotations(&self.store, &folders))
    }

    pub(in super::super) async fn has_file(&self, file: &BackupFile) -> Result<bool, BackupStoreError> {
        for source in self.sources_of(file).await? {
            if file.condition(&source).await? == Condition::Intact {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Writes an intact copy of a file to `sink`, and returns whether there was one.
    ///
    /// # Errors
    /// The error of either store.
    pub async fn repair_file<T: FileSink>(&self, file: &BackupFile, sink: &T) -> Result<bool, T::Error> {
        for source in self.sources_of(file).await? {
            if file.replace::<Folders<'_>, T, T::Error>(&source, sink).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Searches the copies of the same segment, then other segments, and then the rows of backups.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location cannot be read.
    pub async fn search(&self, salvage: &mut Salvage) -> Result<(), BackupStoreError> {
        if salvage.is_settled() {
            return Ok(());
        }
        let (file, part) = salvage.segment().as_part();
        let mut copies = segments::places(&self.store, salvage.segment());
        copies.extend(self.logs().await?.iter().map(|folder| place_in(folder, file, part)));
        for place in copies {
            if !salvage.is_settled() {
                salvage.offer_copy(self.store.find_copy(&place).await?);
            }
        }
        if salvage.is_complete() {
            return Ok(());
        }
        let index = self.segments.get_or_try_init(|| Box::pin(self.list_segments())).await?;
        for candidate in index.candidates(salvage) {
            if index.offer(candidate, self.store.find_copy(&candidate.1).await?, salvage) {
                return Ok(());
            }
        }
        Box::pin(self.search_rows(salvage)).await
    }

    async fn list_segments(&self) -> Result<SegmentIndex, BackupStoreError> {
        let mut segments = SegmentIndex::named(self.store.list(HISTORY).await?);
        for folder in self.logs().await? {
            segments.extend(log::cold_segments(&self.store, folder).await?);
        }
        Ok(SegmentIndex::new(segments))
    }

    async fn search_rows(&self, salvage: &mut Salvage) -> Result<(), BackupStoreError> {
        for (backup, table) in self.backups().await? {
            let shards: BTreeSet<u32> = salvage.slots().map(|slot| table.shard_of(slot).0).collect();
            for shard in shards {
                let opened = BackupRows::open(&self.store, &backup.shards[shard as usize]).await;
                let (Some(rows), mut moved) = (unless_damaged(opened)?, salvage.clone()) else { continue };
                let searched = tokio::task::spawn_blocking(move || {
                    if let Err(error) = moved.offer_rows(&rows) {
                        tracing::debug!(%error, "skipped the unreadable rows of a backup");
                    }
                    moved
                });
                *salvage = searched.await.map_err(|error| BackupStoreError::Unusable(error.to_string()))?;
            }
        }
        Ok(())
    }
}
