//! Comparison of a backup's rows with the copies of files.
//!
//! Owns: finding copies that are absent or damaged, and deleting those that no backup references.
//! Must not know: the cluster's file storage.
//! Invariants: no copy of a shard is deleted unless the file rows of all its remaining backups were read.

use super::super::lease::Lease;
use super::super::manifest::ShardEntry;
use super::super::read::Verified;
use super::super::store::{BackupStore, BackupStoreError};
use super::{BackupFile, CONCURRENCY, READ_AHEAD, copies, damage, file_chunks, files_in, omitted, place, read_copy};
use crate::files::media::Hashing;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::collections::BTreeSet;

/// Counts the files that a shard's backup includes, but whose copies are absent or have the wrong size.
pub(in super::super) async fn count_absent(store: &BackupStore, entry: &ShardEntry) -> Result<usize, BackupStoreError> {
    if entry.files.is_none() {
        return Ok(0);
    }
    let (copies, omitted) = (copies(store, entry.shard).await?, omitted(store, entry).await?);
    let mut absent = 0;
    for chunk in file_chunks(store, entry).await? {
        let files = files_in(store, entry.shard, &chunk).await?;
        let included = files.iter().filter(|file| file.sha256.is_some() && !omitted.contains(&file.id));
        absent += included.filter(|file| !file.is_in(store, &copies)).count();
    }
    Ok(absent)
}

/// Reads every file that a shard's backup includes, and checks its hash.
pub(in super::super) async fn verify(
    store: &BackupStore,
    entry: &ShardEntry,
    found: &mut Verified,
) -> Result<(), BackupStoreError> {
    if entry.files.is_none() {
        return Ok(());
    }
    let (shard, omitted) = (entry.shard, omitted(store, entry).await?);
    for chunk in file_chunks(store, entry).await? {
        let mut files = files_in(store, shard, &chunk).await?;
        files.retain(|file| file.sha256.is_some() && !omitted.contains(&file.id));
        let check = |file: BackupFile| async move { is_intact(store, shard, &file).await.map(|is| (file.id, is)) };
        let mut results = stream::iter(files).map(check).buffered(CONCURRENCY);
        while let Some((file, is_intact)) = results.try_next().await? {
            if !is_intact {
                found.damaged_files.push(damage(store, shard, file));
            }
        }
    }
    found.omitted_files.extend(omitted);
    Ok(())
}

async fn is_intact(store: &BackupStore, shard: u32, file: &BackupFile) -> Result<bool, BackupStoreError> {
    let read = |(part, size): (u64, u64)| read_copy(store, place(shard, file.id, part), size);
    let mut parts = stream::iter(file.sized_parts()).map(read).buffered(READ_AHEAD);
    let mut hashing = Hashing::default();
    while let Some(bytes) = parts.try_next().await? {
        let Some(bytes) = bytes else { return Ok(false) };
        hashing.update(&bytes);
    }
    Ok(file.has_hash(&hashing.finish()))
}

/// Deletes the copies of a shard's parts that none of the `kept` backups references. Returns their number and bytes.
pub(in super::super) async fn prune(
    store: &BackupStore,
    shard: u32,
    kept: &[ShardEntry],
    lease: &Lease,
) -> Result<(u64, u64), BackupStoreError> {
    let mut unused = copies(store, shard).await?;
    let mut seen = BTreeSet::new();
    for entry in kept {
        for chunk in file_chunks(store, entry).await? {
            if unused.is_empty() || !seen.insert(chunk.name) {
                continue;
            }
            for file in files_in(store, shard, &chunk).await? {
                for part in file.parts {
                    unused.remove(&(file.id, part));
                }
            }
        }
    }
    let deleted = (unused.len() as u64, unused.values().sum());
    let deletions = stream::iter(unused.into_keys()).map(|(file, part)| async move {
        lease.check()?;
        store.delete(&place(shard, file, part)).await
    });
    deletions.buffer_unordered(CONCURRENCY).try_collect::<()>().await?;
    Ok(deleted)
}
