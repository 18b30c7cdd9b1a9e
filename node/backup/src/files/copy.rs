//! Copying of a shard's files into a backup.
//!
//! Owns: which parts are copied, and the record of files that could not be.
//! Must not know: how file storage is reached.
//! Invariants: a file is read from file storage only if the location has no intact copy of it.

use super::super::make::Making;
use super::super::manifest::{FilesEntry, ShardEntry};
use super::super::store::{BackupStore, BackupStoreError};
use super::{
    BackupFile, CONCURRENCY, Condition, Copies, FileSource, Folders, copies, file_chunks, files_in, folder, omitted,
    place,
};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_proto::asset::AssetId;
use std::collections::BTreeSet;

/// The result of copying a shard's files.
#[derive(Debug, Default)]
pub struct CopiedFiles {
    /// What the manifest records.
    pub entry: FilesEntry,
    /// The bytes of the parts that were copied.
    pub written: u64,
    /// The files that are missing or damaged in file storage, and have no earlier copy.
    pub missing: BTreeSet<AssetId>,
}

impl Making {
    /// Copies the files that a shard's rows reference, unless the location has intact copies.
    ///
    /// # Errors
    /// The error of either store; the next attempt reuses what was copied.
    pub async fn files<S: FileSource>(&self, entry: &ShardEntry, storage: &S) -> Result<CopiedFiles, S::Error> {
        let (store, shard) = (&self.store, entry.shard);
        let existing = &copies(store, shard).await?;
        let mut copied = CopiedFiles::default();
        for chunk in file_chunks(store, entry).await? {
            let one = |file: BackupFile| async move {
                self.file(shard, &file, existing, storage).await.map(|written| (file, written))
            };
            let mut results =
                stream::iter(files_in(store, shard, &chunk).await?).map(one).buffer_unordered(CONCURRENCY);
            while let Some((file, written)) = results.try_next().await? {
                copied.written += written.unwrap_or(0);
                if file.sha256.is_none() {
                    continue;
                }
                if written.is_some() {
                    copied.entry.count += 1;
                    copied.entry.bytes += file.size;
                } else {
                    copied.missing.insert(file.id);
                }
            }
        }
        if !copied.missing.is_empty() {
            let list: Vec<String> = copied.missing.iter().map(ToString::to_string).collect();
            copied.entry.missing = list.len() as u64;
            let list = Bytes::from(list.join("\n"));
            copied.entry.missing_list = Some(store.put_chunk_with(shard, list.clone(), list).await?);
        }
        Ok(copied)
    }

    /// Returns the bytes that were written, or `None` if the file has no intact copy.
    async fn file<S: FileSource>(
        &self,
        shard: u32,
        file: &BackupFile,
        existing: &Copies,
        storage: &S,
    ) -> Result<Option<u64>, S::Error> {
        let generation = self.store.generation();
        let own = Folders(&self.store, vec![folder(generation, shard)]);
        if file.is_in(&self.store, existing) {
            let is_trusted = !self.store.reads_content() || self.reuse().skips(file.size);
            if is_trusted || file.condition(&own).await? == Condition::Intact {
                return Ok(Some(0));
            }
            self.reuse().found_damage();
        }
        let has_parts = file.parts.iter().any(|part| existing.contains_key(&(file.id, *part)));
        let mut is_copied = if has_parts || self.verifies_first {
            file.replace::<S, Folders<'_>, S::Error>(storage, &own).await?
        } else {
            let condition =
                file.transfer::<S, Folders<'_>, S::Error>(storage, file.parts.last().map(|last| (&own, *last))).await?;
            // If a part is only absent, a concurrent backup may have copied the whole file before it was deleted.
            if condition == Condition::Damaged {
                for part in file.parts.iter().rev().skip(1) {
                    self.store.discard(&place(generation, shard, file.id, *part)).await;
                }
            }
            condition == Condition::Intact
        };
        for spares in storage.spares().into_iter().chain([&self.spares]).collect::<Vec<_>>() {
            is_copied = is_copied || spares.repair_file(file, &own).await?;
        }
        Ok(is_copied.then_some(file.size))
    }
}

/// Counts the complete files that a shard's rows reference and that meet a condition.
pub(in super::super) async fn count(
    store: &BackupStore,
    entry: &ShardEntry,
    matches: impl Fn(&BackupFile) -> bool,
) -> Result<FilesEntry, BackupStoreError> {
    let (store, mut total) = (&store.of(entry.generation), FilesEntry::default());
    for chunk in file_chunks(store, entry).await? {
        for file in
            files_in(store, entry.shard, &chunk).await?.iter().filter(|file| file.sha256.is_some() && matches(file))
        {
            (total.count, total.bytes) = (total.count + 1, total.bytes + file.size);
        }
    }
    Ok(total)
}

/// Counts the files that a shard's backup includes, but whose copies are absent or have the wrong size.
pub(in super::super) async fn count_absent(store: &BackupStore, entry: &ShardEntry) -> Result<u64, BackupStoreError> {
    if entry.files.is_none() {
        return Ok(0);
    }
    let store = &store.of(entry.generation);
    let (copies, omitted) = (copies(store, entry.shard).await?, omitted(store, entry).await?);
    Ok(count(store, entry, |file| !omitted.contains(&file.id) && !file.is_in(store, &copies)).await?.count)
}
