//! Copying of a backup's files into a cluster's file storage.
//!
//! Owns: which files are copied, and the order in which their parts are written.
//! Must not know: how file storage is reached.
//! Invariants: a file that the storage already has is not touched. A missing part is withheld until the file's hash has been
//! checked, so neither a damaged copy nor an interruption makes a wrong file appear complete.

use super::super::manifest::Manifest;
use super::super::store::BackupStore;
use super::{
    BackupFile, CONCURRENCY, FileStorage, READ_AHEAD, damage, file_chunks, files_in, omitted, place, read_copy,
};
use crate::files::media::Hashing;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_base::operator_api::FILES_PER_REQUEST;

/// The result of restoring files.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct RestoredFiles {
    /// The number of files that were copied.
    pub count: u64,
    /// Their bytes.
    pub bytes: u64,
    /// One line for each file that the cluster lacks, and whose copy is damaged or missing.
    pub damaged: Vec<String>,
}

/// Copies the files of a backup that the storage lacks. `progress` receives the number of files that were just handled.
///
/// # Errors
/// The error of either store; calling it again resumes.
pub async fn restore_files<S: FileStorage>(
    store: &BackupStore,
    manifest: &Manifest,
    storage: &S,
    progress: impl Fn(u64),
) -> Result<RestoredFiles, S::Error> {
    let mut restored = RestoredFiles::default();
    for entry in manifest.shards.iter().filter(|entry| entry.files.is_some()) {
        let (shard, omitted) = (entry.shard, omitted(store, entry).await?);
        for chunk in file_chunks(store, entry).await? {
            let mut files = files_in(store, shard, &chunk).await?;
            files.retain(|file| !omitted.contains(&file.id));
            for batch in files.chunks(FILES_PER_REQUEST) {
                let missing = storage.missing(batch).await?;
                let needed = batch.iter().filter_map(|file| Some((file, *missing.get(&file.id)?)));
                let copies = stream::iter(needed).map(|(file, last)| async move {
                    restore_file(store, shard, file, last, storage).await.map(|is_intact| (file, is_intact))
                });
                let results: Vec<(&BackupFile, bool)> = copies.buffered(CONCURRENCY).try_collect().await?;
                for (file, is_intact) in results.into_iter().filter(|(file, _)| file.sha256.is_some()) {
                    if is_intact {
                        restored.count += 1;
                        restored.bytes += file.size;
                    } else {
                        restored.damaged.push(damage(store, shard, file.id));
                    }
                }
                progress(batch.iter().filter(|file| file.sha256.is_some()).count() as u64);
            }
        }
    }
    Ok(restored)
}

/// Writes all parts of a file, and the part `last` after the others. Returns whether the copy was intact.
async fn restore_file<S: FileStorage>(
    store: &BackupStore,
    shard: u32,
    file: &BackupFile,
    last: u64,
    storage: &S,
) -> Result<bool, S::Error> {
    let id = file.id;
    let read = |(part, size): (u64, u64)| async move {
        read_copy(store, place(shard, id, part), size).await.map(|bytes| (part, bytes))
    };
    let mut parts = stream::iter(file.sized_parts()).map(read).buffered(READ_AHEAD);
    let (mut hashing, mut held) = (Hashing::default(), None);
    while let Some((part, bytes)) = parts.try_next().await? {
        let Some(bytes) = bytes else { return Ok(false) };
        hashing.update(&bytes);
        if part == last {
            held = Some(bytes);
        } else {
            storage.write(id, part, bytes).await?;
        }
    }
    let Some(bytes) = held.filter(|_| file.has_hash(&hashing.finish())) else { return Ok(false) };
    storage.write(id, last, bytes).await?;
    Ok(true)
}
