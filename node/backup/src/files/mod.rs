//! Files in backups.
//!
//! Owns: which files a backup's rows reference, and where their copies are stored.
//! Must not know: how a cluster's file storage is reached.
//! Invariants: the rows are the only index of the copies. A part never changes and its name is never reused, so all backups of a
//! generation share one copy. Memory holds one chunk of rows, a few parts, and the names of one shard's parts.

mod copy;
mod prune;
mod restore;
pub(super) mod segments;
mod spares;
mod surviving;
#[cfg(test)]
mod tests;
mod transfer;

pub use copy::CopiedFiles;
pub(super) use copy::{count, count_absent};
pub(super) use prune::unused;
pub use restore::{RestoredFiles, Restorer};
pub use spares::Spares;
pub use surviving::SurvivingFiles;
pub(super) use transfer::Folders;
pub use transfer::{Condition, LocalFiles};

use super::encryption::Wanted;
use super::key::Generation;
use super::manifest::{ChunkEntry, ShardEntry};
use super::store::{BackupStore, BackupStoreError, FILES};
use super::stored_chunks::decode_rows;
use bytes::Bytes;
use messenger_machine::rows::asset::AssetKey;
use messenger_machine::rows::key::Key;
use messenger_proto::asset::{Asset, AssetId};
use messenger_proto::restore::Row;
use messenger_proto::wire::Wire;
use messenger_storage::media::sized_parts;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

/// Files of one shard that are transferred concurrently.
const CONCURRENCY: usize = 8;
/// Parts of one file that are read concurrently.
const READ_AHEAD: usize = 2;

/// The files that a backup copies.
pub trait FileSource: Sync {
    /// The error of a request.
    type Error: From<BackupStoreError> + Send;

    /// Reads a part; `None` if it does not exist.
    fn read(&self, file: AssetId, part: u64) -> impl Future<Output = Result<Option<Bytes>, Self::Error>> + Send;

    /// A backup location to search for what this source has lost.
    fn spares(&self) -> Option<&Spares> {
        None
    }
}

/// A store that files can be copied to.
pub trait FileSink: FileSource {
    /// Writes a part.
    fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> impl Future<Output = Result<(), Self::Error>> + Send;
}

/// A cluster's file storage.
pub trait FileStorage: FileSink {
    /// Those of the files that the cluster needs and lacks, each with a part that is missing.
    fn missing(&self, files: &[BackupFile])
    -> impl Future<Output = Result<BTreeMap<AssetId, u64>, Self::Error>> + Send;
}

/// A file that a backup's rows reference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackupFile {
    /// Its id.
    pub id: AssetId,
    /// Its parts, in order.
    pub parts: Vec<u64>,
    /// The bytes of all parts.
    pub size: u64,
    /// The hash of all parts; `None` while the upload is incomplete. Such parts are copied so that the upload can resume after a
    /// restore, but they are not counted, and their absence is not an error.
    pub sha256: Option<Bytes>,
}

impl BackupFile {
    pub(super) fn in_row(row: Row) -> Option<Self> {
        if row.key.first() != Some(&AssetKey::TAG) {
            return None;
        }
        Self::of(AssetKey::decode(&row.key).ok()?.asset, Asset::decode_from(row.value).ok()?)
    }

    /// Returns `None` for a deleted file.
    #[must_use]
    pub fn of(id: AssetId, asset: Asset) -> Option<Self> {
        let size = if asset.is_whole() { asset.size } else { asset.received };
        (!asset.is_over).then_some(Self { id, parts: asset.parts, size, sha256: asset.sha256 })
    }

    /// Each part with its size.
    fn sized_parts(&self) -> Vec<(u64, u64)> {
        sized_parts(&self.parts, self.size).collect()
    }

    pub(super) fn is_in(&self, store: &BackupStore, copies: &Copies) -> bool {
        sized_parts(&self.parts, self.size).all(|(part, size)| store.has_size(copies.get(&(self.id, part)), size))
    }

    fn has_hash(&self, hash: &[u8]) -> bool {
        self.sha256.as_deref().is_none_or(|expected| expected == hash)
    }
}

/// The sizes of the copies of a shard's parts, by file and part.
pub(super) type Copies = BTreeMap<(AssetId, u64), u64>;

pub(super) fn place(generation: Generation, shard: u32, file: AssetId, part: u64) -> Place {
    place_in(&folder(generation, shard), file, part)
}

pub(super) fn folder(generation: Generation, shard: u32) -> String {
    format!("{FILES}/{}", generation.folder(shard))
}

pub(super) fn place_in(folder: &str, file: AssetId, part: u64) -> Place {
    Place::from(format!("{folder}/{file}.{part:016x}"))
}

/// The inverse of [`place_in`].
pub(super) fn part_at(place: &Place) -> Option<(AssetId, u64)> {
    let (folder, name) = place.as_ref().rsplit_once('/')?;
    let (file, part) = name.split_once('.')?;
    let (file, part) = (file.parse().ok()?, u64::from_str_radix(part, 16).ok()?);
    (place_in(folder, file, part) == *place).then_some((file, part))
}

/// Lists the copies of a shard's parts in the store's generation, whichever backups reference them.
pub(super) async fn copies(store: &BackupStore, shard: u32) -> Result<Copies, BackupStoreError> {
    Ok(store
        .list(&folder(store.generation(), shard))
        .await?
        .iter()
        .filter_map(|object| Some((part_at(&object.location)?, object.size)))
        .collect())
}

/// The chunks of a shard that can contain rows of files.
async fn file_chunks(store: &BackupStore, entry: &ShardEntry) -> Result<Vec<ChunkEntry>, BackupStoreError> {
    chunks_of_family(store, entry, AssetKey::TAG).await
}

/// The chunks of a shard that can contain rows with the tag `wanted`.
pub(super) async fn chunks_of_family(
    store: &BackupStore,
    entry: &ShardEntry,
    wanted: u8,
) -> Result<Vec<ChunkEntry>, BackupStoreError> {
    Ok(of_family(&store.listed(entry).await?, wanted))
}

/// As [`chunks_of_family`], from a shard's list of chunks.
pub(super) fn of_family(chunks: &[ChunkEntry], wanted: u8) -> Vec<ChunkEntry> {
    // The first release did not record the first key of a chunk.
    let family = |index: usize| chunks.get(index).and_then(|chunk| chunk.first.first().copied());
    let overlaps = |index: usize| {
        family(index).is_none_or(|tag| tag <= wanted) && family(index + 1).is_none_or(|tag| tag >= wanted)
    };
    (0..chunks.len()).filter(|index| overlaps(*index)).map(|index| chunks[index].clone()).collect()
}

async fn files_in(store: &BackupStore, shard: u32, chunk: &ChunkEntry) -> Result<Vec<BackupFile>, BackupStoreError> {
    Ok(store.references(shard, chunk).await?.into_iter().filter_map(BackupFile::in_row).collect())
}

pub(super) async fn rows_in(store: &BackupStore, shard: u32, chunk: &ChunkEntry) -> Result<Vec<Row>, BackupStoreError> {
    decode_rows(shard, store.chunk(shard, chunk.name).await?)
}

/// The files that a backup does not include, because file storage had lost them when the backup was made.
pub(super) async fn omitted(store: &BackupStore, entry: &ShardEntry) -> Result<BTreeSet<AssetId>, BackupStoreError> {
    let Some(name) = entry.files.as_ref().and_then(|files| files.missing_list) else { return Ok(BTreeSet::new()) };
    match store.of(entry.generation).read_chunk(entry.shard, name, Wanted::Either).await {
        Ok(list) => Ok(String::from_utf8_lossy(&list).lines().filter_map(|id| id.parse().ok()).collect()),
        // Pruning by an earlier release deletes the list. Its files are then reported as absent from the backup.
        Err(BackupStoreError::Damaged(_)) => Ok(BTreeSet::new()),
        Err(error) => Err(error),
    }
}

/// Describes a file whose copy cannot be used.
pub(super) fn damage(store: &BackupStore, folder: &str, file: AssetId) -> String {
    format!("{folder}/{file}.* in {store} is damaged or missing")
}
