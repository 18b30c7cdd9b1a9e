//! Files in backups.
//!
//! Owns: which files a backup's rows reference, and where their copies are stored.
//! Must not know: how a cluster's file storage is reached.
//! Invariants: the rows are the only index of the copies. A part never changes and its name is never reused, so all backups that
//! reference a part share one copy. Memory holds one chunk of rows, a few parts, and the names of one shard's parts.

mod check;
mod copy;
mod restore;
pub(super) mod segments;
mod surviving;
#[cfg(test)]
mod tests;

pub(super) use check::{count_absent, prune, verify};
pub use copy::CopiedFiles;
pub(super) use copy::copy;
pub use restore::{RestoredFiles, restore_files};
pub use surviving::SurvivingFiles;

use super::manifest::{ChunkEntry, ShardEntry};
use super::store::{BackupStore, BackupStoreError, FILES};
use crate::files::media::sized_parts;
use bytes::Bytes;
use messenger_machine::rows::asset::AssetKey;
use messenger_machine::rows::key::Key;
use messenger_proto::asset::{Asset, AssetId};
use messenger_proto::restore::{Row, Rows};
use messenger_proto::wire::Wire;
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
}

/// A cluster's file storage.
pub trait FileStorage: FileSource {
    /// Writes a part.
    fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> impl Future<Output = Result<(), Self::Error>> + Send;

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
    fn in_row(row: Row) -> Option<Self> {
        if row.key.first() != Some(&AssetKey::TAG) {
            return None;
        }
        let id = AssetKey::decode(&row.key).ok()?.asset;
        let asset = Asset::decode_from(row.value).ok().filter(|asset| !asset.is_over)?;
        let size = if asset.is_whole() { asset.size } else { asset.received };
        Some(Self { id, parts: asset.parts, size, sha256: asset.sha256 })
    }

    /// Each part with its size.
    fn sized_parts(&self) -> Vec<(u64, u64)> {
        sized_parts(&self.parts, self.size).collect()
    }

    fn is_in(&self, store: &BackupStore, copies: &Copies) -> bool {
        sized_parts(&self.parts, self.size).all(|(part, size)| store.has_size(copies.get(&(self.id, part)), size))
    }

    fn has_hash(&self, hash: &[u8]) -> bool {
        self.sha256.as_deref().is_none_or(|expected| expected == hash)
    }
}

/// The sizes of the copies of a shard's parts, by file and part.
type Copies = BTreeMap<(AssetId, u64), u64>;

pub(super) fn place(shard: u32, file: AssetId, part: u64) -> Place {
    Place::from(format!("{FILES}/{shard:04}/{file}.{part:016x}"))
}

/// Lists the copies of a shard's parts, whichever backups reference them.
async fn copies(store: &BackupStore, shard: u32) -> Result<Copies, BackupStoreError> {
    let mut found = Copies::new();
    for object in store.list(&format!("{FILES}/{shard:04}")).await? {
        if let Some((file, part)) = object.location.filename().and_then(|name| name.split_once('.'))
            && let (Ok(file), Ok(part)) = (file.parse(), u64::from_str_radix(part, 16))
            && object.location == place(shard, file, part)
        {
            found.insert((file, part), object.size);
        }
    }
    Ok(found)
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
    let chunks = store.listed(entry).await?;
    // The first release did not record the first key of a chunk.
    let family = |index: usize| chunks.get(index).and_then(|chunk| chunk.first.first().copied());
    let overlaps = |index: usize| {
        family(index).is_none_or(|tag| tag <= wanted) && family(index + 1).is_none_or(|tag| tag >= wanted)
    };
    Ok((0..chunks.len()).filter(|index| overlaps(*index)).map(|index| chunks[index].clone()).collect())
}

async fn files_in(store: &BackupStore, shard: u32, chunk: &ChunkEntry) -> Result<Vec<BackupFile>, BackupStoreError> {
    Ok(rows_in(store, shard, chunk).await?.into_iter().filter_map(BackupFile::in_row).collect())
}

pub(super) async fn rows_in(store: &BackupStore, shard: u32, chunk: &ChunkEntry) -> Result<Vec<Row>, BackupStoreError> {
    let unreadable = |error| BackupStoreError::Damaged(format!("shard {shard}: cannot decode its rows: {error}"));
    let Rows { rows } = Rows::decode_from(store.chunk(shard, chunk.name).await?).map_err(unreadable)?;
    Ok(rows)
}

/// The files that a backup does not include, because file storage had lost them when the backup was made.
async fn omitted(store: &BackupStore, entry: &ShardEntry) -> Result<BTreeSet<AssetId>, BackupStoreError> {
    let Some(name) = entry.files.as_ref().and_then(|files| files.missing_list) else { return Ok(BTreeSet::new()) };
    match store.chunk(entry.shard, name).await {
        Ok(list) => Ok(String::from_utf8_lossy(&list).lines().filter_map(|id| id.parse().ok()).collect()),
        // Pruning by an earlier release deletes the list. Its files are then reported as absent from the backup.
        Err(BackupStoreError::Damaged(_)) => Ok(BTreeSet::new()),
        Err(error) => Err(error),
    }
}

/// Reads the copy of a part; `None` if it is absent or has the wrong size.
async fn read_copy(store: &BackupStore, place: Place, size: u64) -> Result<Option<Bytes>, BackupStoreError> {
    match store.get(&place).await {
        Ok(bytes) => Ok(Some(bytes).filter(|bytes| bytes.len() as u64 == size)),
        Err(BackupStoreError::Damaged(_)) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Describes a file whose copy cannot be used.
fn damage(store: &BackupStore, shard: u32, file: AssetId) -> String {
    format!("{FILES}/{shard:04}/{file}.* in {store} is damaged or missing")
}
