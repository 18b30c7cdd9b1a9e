//! Copying of a shard's files into a backup.
//!
//! Owns: which parts are copied, and the record of files that could not be.
//! Must not know: how file storage is reached.
//! Invariants: a file whose parts are all in the backup location is not read again. A file's last part is written only after
//! its hash has been checked, so an interruption never leaves a complete copy that is wrong.

use super::super::manifest::{FilesEntry, ShardEntry};
use super::super::store::BackupStore;
use super::{BackupFile, CONCURRENCY, Copies, FileSource, READ_AHEAD, copies, file_chunks, files_in, place};
use crate::files::media::Hashing;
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

/// Copies the files that a shard's rows reference and the backup location lacks.
pub(in super::super) async fn copy<S: FileSource>(
    store: &BackupStore,
    entry: &ShardEntry,
    storage: &S,
) -> Result<CopiedFiles, S::Error> {
    let shard = entry.shard;
    let existing = &copies(store, shard).await?;
    let mut copied = CopiedFiles::default();
    for chunk in file_chunks(store, entry).await? {
        let one = |file: BackupFile| async move {
            copy_file(store, shard, &file, existing, storage).await.map(|written| (file, written))
        };
        let mut results = stream::iter(files_in(store, shard, &chunk).await?).map(one).buffer_unordered(CONCURRENCY);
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
        copied.entry.missing_list = Some(store.put_chunk(shard, list.join("\n").into()).await?);
    }
    Ok(copied)
}

/// Returns the bytes that were written, or `None` if the file is missing or damaged in file storage.
async fn copy_file<S: FileSource>(
    store: &BackupStore,
    shard: u32,
    file: &BackupFile,
    existing: &Copies,
    storage: &S,
) -> Result<Option<u64>, S::Error> {
    if file.is_in(store, existing) {
        return Ok(Some(0));
    }
    let id = file.id;
    let read = |(part, size): (u64, u64)| async move { storage.read(id, part).await.map(|bytes| (part, size, bytes)) };
    let mut parts = stream::iter(file.sized_parts()).map(read).buffered(READ_AHEAD);
    let (mut hashing, mut new_parts, mut written, mut held) = (Hashing::default(), Vec::new(), 0, None);
    while let Some((part, size, bytes)) = parts.try_next().await? {
        // The parts written so far stay: a concurrent backup may have copied the whole file before it was deleted.
        let Some(bytes) = bytes.filter(|bytes| bytes.len() as u64 == size) else { return Ok(None) };
        hashing.update(&bytes);
        if store.has_size(existing.get(&(id, part)), size) {
            continue;
        }
        written += size;
        if let Some((part, bytes)) = held.replace((part, bytes)) {
            store.put(&place(shard, id, part), bytes).await?;
            new_parts.push(part);
        }
    }
    if !file.has_hash(&hashing.finish()) {
        for part in new_parts {
            store.delete(&place(shard, id, part)).await?;
        }
        return Ok(None);
    }
    if let Some((part, bytes)) = held {
        store.put(&place(shard, id, part), bytes).await?;
    }
    Ok(Some(written))
}
