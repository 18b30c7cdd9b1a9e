//! Reader and verifier of backups.
//!
//! Owns: the rows of a shard in the order in which they are taken in, and what is wrong with a backup.
//! Must not know: who takes them in.
//! Invariants: memory is bounded by a few chunks; whatever is damaged is named.

use super::files;
use super::manifest::{ChunkEntry, Manifest, ShardEntry};
use super::store::{BackupStore, BackupStoreError};
use crate::files::media::Media;
use bytes::Bytes;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use messenger_machine::assets;
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::restore::{Row, Rows, Whole, chain};
use messenger_proto::wire::Wire;

/// Chunks read ahead.
const AHEAD: usize = 4;
/// Shards that are looked at together.
const SHARDS: usize = 4;
/// Files that are looked for together, for each of them.
const FILES: usize = 8;

/// Some rows of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    /// Rows before them.
    pub after: u64,
    /// The rows, strung together.
    pub rows: Bytes,
}

/// The chunks of a shard that have rows beyond the first `known`, each with how many rows come before it.
fn beyond(chunks: Vec<ChunkEntry>, known: u64) -> Vec<(u64, ChunkEntry)> {
    let mut before = 0;
    let place = |chunk: ChunkEntry| {
        let after = before;
        before += u64::from(chunk.rows);
        (before > known).then_some((after, chunk))
    };
    chunks.into_iter().filter_map(place).collect()
}

/// The rows of a shard, less those of the first chunks that have no more than `known`.
///
/// # Errors
/// [`BackupStoreError`], also later on.
pub async fn parts(
    store: &BackupStore,
    entry: &ShardEntry,
    known: u64,
) -> Result<impl Stream<Item = Result<Part, BackupStoreError>> + use<>, BackupStoreError> {
    let chunks = beyond(store.listed(entry).await?, known);
    let (store, shard) = (store.clone(), entry.shard);
    let read = move |(after, chunk): (u64, ChunkEntry)| {
        let store = store.clone();
        async move { Ok(Part { after, rows: store.chunk(shard, chunk.name).await? }) }
    };
    Ok(stream::iter(chunks).map(read).buffered(AHEAD))
}

/// What was found out about a backup.
#[derive(Debug, Default)]
pub struct Verified {
    /// All that is wrong with it, a line each.
    pub faults: Vec<String>,
    /// The number of files that its rows reference.
    pub files: u64,
    /// Bytes of them.
    pub file_bytes: u64,
    /// One line for each of them that the given file storage lacks.
    pub missing_files: Vec<String>,
    /// One line for each file that the backup includes, but whose copy is damaged or missing.
    pub damaged_files: Vec<String>,
    /// The files that the backup does not include, because file storage had lost them.
    pub omitted_files: Vec<AssetId>,
}

/// Looks at all of a backup, and whether the files are there that it needs, if their store is given; `seen` is told of each shard
/// that was looked at.
///
/// # Errors
/// [`BackupStoreError`] when a store can't be read, which says nothing of the backup.
pub async fn verify(
    store: &BackupStore,
    manifest: &Manifest,
    media: Option<&Media>,
    seen: impl Fn(),
) -> Result<Verified, BackupStoreError> {
    let look = |entry: &ShardEntry| {
        let (entry, seen) = (entry.clone(), &seen);
        async move {
            let found = verify_shard(store, &entry, media).await;
            seen();
            found
        }
    };
    let add = |mut sum: Verified, mut more: Verified| async move {
        sum.faults.append(&mut more.faults);
        sum.missing_files.append(&mut more.missing_files);
        sum.damaged_files.append(&mut more.damaged_files);
        sum.omitted_files.append(&mut more.omitted_files);
        (sum.files, sum.file_bytes) = (sum.files + more.files, sum.file_bytes + more.file_bytes);
        Ok(sum)
    };
    stream::iter(&manifest.shards).map(look).buffered(SHARDS).try_fold(Verified::default(), add).await
}

/// Looks for the files that some rows are about.
async fn look_for_files(found: &mut Verified, rows: &[Row], media: Option<&Media>) -> Result<(), BackupStoreError> {
    let files: Vec<_> = rows.iter().filter_map(|row| assets::in_row(&row.key, &row.value)).collect();
    found.files += files.len() as u64;
    found.file_bytes += files.iter().map(|file| file.asset.size).sum::<u64>();
    let Some(media) = media else { return Ok(()) };
    let look = |file: &KeptAsset| {
        let file = file.clone();
        async move { media.has(&file).await.map(|has| (file, has)) }
    };
    let mut looked = stream::iter(&files).map(look).buffered(FILES);
    while let Some(file) = looked.next().await {
        let (KeptAsset { id, asset }, has) = file.map_err(|error| BackupStoreError::Unusable(error.detail))?;
        if !has {
            found.missing_files.push(format!("{id} ({} bytes, owned by {}) is missing", asset.size, asset.owner));
        }
    }
    Ok(())
}

async fn verify_shard(
    store: &BackupStore,
    entry: &ShardEntry,
    media: Option<&Media>,
) -> Result<Verified, BackupStoreError> {
    let chunks = match store.listed(entry).await {
        Ok(chunks) => chunks,
        Err(BackupStoreError::Damaged(what)) => return Ok(Verified { faults: vec![what], ..Verified::default() }),
        Err(error) => return Err(error),
    };
    let (mut found, mut whole) = (Verified::default(), Whole { rows: 0, digest: 0 });
    let mut read = stream::iter(chunks).map(|chunk| store.chunk(entry.shard, chunk.name)).buffered(AHEAD);
    while let Some(content) = read.next().await {
        match content {
            Ok(content) => match Rows::decode_from(content) {
                Ok(Rows { rows }) => {
                    whole.rows += rows.len() as u64;
                    look_for_files(&mut found, &rows, media).await?;
                    whole.digest = rows.iter().fold(whole.digest, |digest, row| chain(digest, &row.key, &row.value));
                }
                Err(error) => found.faults.push(format!("shard {}: its rows can't be read: {error}", entry.shard)),
            },
            Err(BackupStoreError::Damaged(what)) => found.faults.push(what),
            Err(error) => return Err(error),
        }
    }
    if found.faults.is_empty() && !entry.is_of(&whole) {
        found.faults.push(format!("shard {}: its rows do not match the rows that were backed up", entry.shard));
    }
    if found.faults.is_empty() {
        files::verify(store, entry, &mut found).await?;
        found.damaged_files.extend(files::segments::verify(store, entry).await?);
    }
    Ok(found)
}
