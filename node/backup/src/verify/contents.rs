//! Reads of the objects in a backup location, in an order that can be resumed days later.
//!
//! Owns: that order, and finding the checksum of one object.
//! Must not know: the budget, or where the position is stored.
//! Invariants: an object's position depends only on its name, so new and pruned backups make the walk skip no object that remains.

use super::super::chunks::ChunkName;
use super::super::files::segments;
use super::super::files::{self, BackupFile, FileSource, part_at};
use super::super::key::Generation;
use super::super::log::{self, LOG};
use super::super::manifest::{ChunkEntry, Manifest};
use super::super::store::{BackupStore, BackupStoreError, CHUNKS, HISTORY, unless_damaged};
use super::copies::{Finding, Requirement};
use super::inspection::{Inspection, note_damage};
use messenger_machine::cold::codec;
use messenger_machine::rows::asset::AssetKey;
use messenger_machine::rows::key::Key;
use messenger_proto::asset::AssetId;
use messenger_proto::cold::SegmentId;
use messenger_proto::ids::BackupId;
use object_store::path::Path as Place;
use std::collections::BTreeMap;

/// The parts of the backups that a step has read to look up objects.
#[derive(Default)]
pub(super) struct Index {
    /// The folder whose chunks are in `chunks`.
    folder: String,
    /// Each with the newest backup that needs it.
    chunks: BTreeMap<Place, (Generation, u32, ChunkName, BackupId)>,
    /// The chunks with rows of files in the shard of each backup that was last searched.
    file_chunks: BTreeMap<BackupId, (u32, Vec<ChunkEntry>)>,
    /// The files in the chunk of each backup that was last searched.
    files: BTreeMap<BackupId, (ChunkName, Vec<BackupFile>)>,
}

/// Files are ordered like their rows, so that consecutive ones are looked up in the same chunk.
fn position(folder: &str, place: &Place) -> String {
    match part_at(place) {
        Some((file, part)) => format!("{folder}/{:05}-{file}-{part:016x}", file.slot().get()),
        None => place.to_string(),
    }
}

impl Inspection<'_> {
    /// Reads the objects that follow the position `after`, until `may_read` rejects the size of one. Returns the new position,
    /// or `None` after the last object.
    ///
    /// # Errors
    /// [`BackupStoreError`] if a store is unavailable.
    pub async fn read_from(
        &mut self,
        mut after: String,
        may_read: &(dyn Fn(u64) -> bool + Sync),
    ) -> Result<Option<String>, BackupStoreError> {
        let mut folders = vec![HISTORY.to_owned(), log::file_folder(self.origin), log::segment_folder(self.origin)];
        for entry in self.backups.iter().flat_map(|backup| &backup.shards) {
            folders.extend([format!("{CHUNKS}/{:04}", entry.shard), files::folder(entry.generation, entry.shard)]);
        }
        // This is the order of the positions, in which `files/0000-KEY/` precedes `files/0000/`.
        folders.sort_by_cached_key(|folder| format!("{folder}/"));
        folders.dedup();
        folders.retain(|folder| *folder > after || after.starts_with(folder.as_str()));
        for folder in folders {
            let listed = self.store.list(&folder).await?.into_iter();
            let mut objects: Vec<_> =
                listed.map(|it| (position(&folder, &it.location), it.location, it.size)).collect();
            objects.retain(|(position, ..)| *position > after);
            objects.sort_unstable();
            for (position, place, size) in objects {
                if !Box::pin(self.read(&place, size, may_read)).await? {
                    return Ok(Some(after));
                }
                after = position;
            }
        }
        Ok(None)
    }

    /// Reads an object that was found damaged before.
    ///
    /// # Errors
    /// [`BackupStoreError`] if a store is unavailable.
    pub async fn read_again(&mut self, path: &str) -> Result<(), BackupStoreError> {
        Box::pin(self.read(&Place::from(path), 0, &|_| true)).await.map(drop)
    }

    /// Checks one object, if a backup needs it and its key is available. Returns false if `may_read` rejected it.
    async fn read(
        &mut self,
        place: &Place,
        size: u64,
        may_read: &(dyn Fn(u64) -> bool + Sync),
    ) -> Result<bool, BackupStoreError> {
        match Box::pin(self.check(place, size, may_read)).await {
            Err(BackupStoreError::MissingKey(_)) => Ok(true),
            result => result,
        }
    }

    /// The store for the generation of a folder with copies; `None` if no backup uses that folder.
    fn store_of(&self, folder: &str) -> Option<BackupStore> {
        if folder.starts_with(LOG) {
            return Some(self.store.clone());
        }
        let (_, name) = folder.rsplit_once('/')?;
        let number = name.split('-').next()?.parse().ok()?;
        let generation = self.backups.iter().map(Manifest::generation).find(|it| it.folder(number) == name)?;
        Some(self.store.of(generation))
    }

    async fn check(
        &mut self,
        place: &Place,
        size: u64,
        may_read: &(dyn Fn(u64) -> bool + Sync),
    ) -> Result<bool, BackupStoreError> {
        let Some((folder, name)) = place.as_ref().rsplit_once('/') else { return Ok(true) };
        if !may_read(size) {
            return Ok(false);
        }
        self.store.require_secret_keys()?;
        let part = part_at(place);
        let segment = part.map_or_else(|| SegmentId::parse(name), |(file, part)| SegmentId::of_part(file, part));
        let found = if let Some(segment) = segment {
            self.read_segment(place, folder, segment).await?
        } else if let Some((id, part)) = part {
            // The whole file is read at its first part.
            let found = self.find_file(id, part).await?.filter(|(_, file)| file.parts.first() == Some(&part));
            let Some(((backup, file), store)) = found.zip(self.store_of(folder)) else { return Ok(true) };
            if !may_read(file.size) {
                return Ok(false);
            }
            let requirement = if folder.starts_with(LOG) { Requirement::Pending } else { Requirement::Own };
            Some((backup, self.checker.files(&store, folder, &[(file, requirement)]).await?))
        } else if folder.starts_with(CHUNKS) {
            self.read_chunk(place, folder).await?
        } else {
            self.read_log(place).await?
        };
        if let Some((backup, findings)) = found {
            self.record(backup, Some(place.as_ref()), findings).await?;
        }
        Ok(true)
    }

    async fn read_chunk(&mut self, place: &Place, folder: &str) -> Result<Option<Found>, BackupStoreError> {
        if self.index.folder != folder {
            let Some(shard) = folder.rsplit('/').next().and_then(|shard| shard.parse().ok()) else { return Ok(None) };
            self.index.chunks.clear();
            for (backup, entry) in self.entries(shard) {
                let store = self.store.of(entry.generation);
                // A damaged list is reported by the comparison with the listing.
                for chunk in unless_damaged(self.store.listed(&entry).await)?.unwrap_or_default() {
                    let place = store.chunk_place(shard, chunk.name);
                    self.index.chunks.entry(place).or_insert((entry.generation, shard, chunk.name, backup));
                }
            }
            folder.clone_into(&mut self.index.folder);
        }
        let Some(&(generation, shard, name, backup)) = self.index.chunks.get(place) else { return Ok(None) };
        let (store, mut findings) = (self.store.of(generation), Vec::new());
        // A download can be corrupted in transit, so a second one must confirm the damage.
        if unless_damaged(store.chunk(shard, name).await)?.is_none() {
            note_damage(store.chunk(shard, name).await, &mut findings)?;
        }
        Ok(Some((backup, findings)))
    }

    async fn read_log(&self, place: &Place) -> Result<Option<Found>, BackupStoreError> {
        let time = log::segment_time(place);
        let Some(base) = self.backups.iter().find(|backup| Some(backup.made_at.0) <= time) else { return Ok(None) };
        for _ in 0..2 {
            if self.store.find(place).await?.as_ref().is_some_and(log::is_intact_segment) {
                return Ok(None);
            }
        }
        Ok(Some((base.backup_id, vec![Finding::Damaged(format!("{place} in {} is damaged", self.store), None)])))
    }

    /// A segment of cold history has a checksum of its own, so the rows are read only to repair it.
    async fn read_segment(
        &self,
        place: &Place,
        folder: &str,
        segment: SegmentId,
    ) -> Result<Option<Found>, BackupStoreError> {
        let Some(store) = self.store_of(folder) else { return Ok(None) };
        let is_intact = |object: &bytes::Bytes| codec::is_intact(segment, object);
        if self.store.find(place).await?.as_ref().is_some_and(is_intact) || !self.store.exists(place).await? {
            return Ok(None);
        }
        let log = folder.starts_with(LOG).then_some(folder);
        for backup in &self.backups {
            let mut blocks = Vec::new();
            for entry in &backup.shards {
                let needed = unless_damaged(segments::referenced(self.store, entry).await)?.unwrap_or_default();
                blocks.extend(needed.into_iter().filter(|(id, _)| *id == segment).flat_map(|(_, blocks)| blocks));
            }
            if !blocks.is_empty() {
                let findings = self.checker.segments(&store, log, &vec![(segment, blocks)], Requirement::Own).await?;
                return Ok(Some((backup.backup_id, findings)));
            }
        }
        let base = self.backups.iter().find(|backup| backup.made_at.0 <= segment.created_at());
        let Some(base) = base.filter(|_| log.is_some()) else { return Ok(None) };
        let (file, part) = segment.as_part();
        let original = if let Some(media) = self.checker.media { media.read(file, part).await? } else { None };
        let finding = if let Some(original) = original.filter(is_intact)
            && unless_damaged(store.put_shared(place, original, bytes::Bytes::new()).await)?.is_some()
        {
            Finding::Repaired
        } else {
            Finding::Damaged(segments::damage(self.store, place), None)
        };
        Ok(Some((base.backup_id, vec![finding])))
    }

    /// The newest backup whose rows have a complete file with this part.
    async fn find_file(&mut self, id: AssetId, part: u64) -> Result<Option<(BackupId, BackupFile)>, BackupStoreError> {
        let key = AssetKey { asset: id }.encode();
        for manifest in &self.backups {
            let (backup, index) = (manifest.backup_id, &mut self.index);
            let Some(shard) = manifest.slot_table().map(|table| table.shard_of(id.slot()).0) else { continue };
            let Some(entry) = manifest.shards.get(shard as usize) else { continue };
            if index.file_chunks.get(&backup).is_none_or(|(cached, _)| *cached != shard) {
                let chunks = unless_damaged(files::chunks_of_family(self.store, entry, AssetKey::TAG).await)?;
                index.file_chunks.insert(backup, (shard, chunks.unwrap_or_default()));
            }
            let chunks = &index.file_chunks[&backup].1;
            let Some(chunk) = chunks.iter().rfind(|chunk| chunk.first[..] <= key[..]) else { continue };
            if !index.files.values().any(|(name, _)| *name == chunk.name) {
                let store = self.store.of(entry.generation);
                let rows = unless_damaged(files::rows_in(&store, shard, chunk).await)?.unwrap_or_default();
                index.files.insert(backup, (chunk.name, rows.into_iter().filter_map(BackupFile::in_row).collect()));
            }
            let mut files = index.files.values().filter(|(name, _)| *name == chunk.name).flat_map(|(_, files)| files);
            if let Some(file) = files.find(|file| file.id == id && file.sha256.is_some() && file.parts.contains(&part))
            {
                return Ok(Some((backup, file.clone())));
            }
        }
        Ok(None)
    }
}

/// The findings about an object, with the newest backup that needs it.
type Found = (BackupId, Vec<Finding>);
