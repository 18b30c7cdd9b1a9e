//! Segments of cold history in backups. They hold messages, so every backup includes them, even one without files.
//!
//! Owns: the objects `history/NNNN/ID`, which all shards and backups of a location share.
//! Must not know: how a cluster's file storage is reached.
//! Invariants: the rows are the only index of the copies. A segment is verified whenever it is copied.

use super::super::lease::Lease;
use super::super::log;
use super::super::manifest::{Manifest, ShardEntry};
use super::super::store::{BackupStore, BackupStoreError, HISTORY};
use super::{BackupFile, CONCURRENCY, FileSource, FileStorage, RestoredFiles, chunks_of_family, rows_in};
use bytes::Bytes;
use futures_util::future::try_join_all;
use messenger_machine::cold::codec;
use messenger_machine::rows::cold_reference::ColdReferenceKey;
use messenger_machine::rows::key::Key;
use messenger_proto::cold::SegmentId;
use messenger_proto::feature::Feature;
use messenger_proto::version::Version;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

fn place(segment: SegmentId) -> Place {
    Place::from(format!("{HISTORY}/{:04}/{segment}", segment.folder()))
}

fn damage(store: &BackupStore, segment: SegmentId) -> String {
    format!("{} in {store}, which holds old messages, is damaged or missing", place(segment))
}

/// The segments that a shard's rows reference.
async fn referenced(store: &BackupStore, entry: &ShardEntry) -> Result<Vec<SegmentId>, BackupStoreError> {
    let mut segments = BTreeSet::new();
    for chunk in chunks_of_family(store, entry, ColdReferenceKey::TAG).await? {
        let rows = rows_in(store, entry.shard, &chunk).await?;
        segments.extend(rows.iter().filter_map(|row| ColdReferenceKey::decode(&row.key).ok()).map(|key| key.segment));
    }
    Ok(segments.into_iter().collect())
}

/// As [`referenced`]. Damaged rows cannot be restored, which the steps that check and load the chunks report.
async fn referenced_if_readable(store: &BackupStore, entry: &ShardEntry) -> Result<Vec<SegmentId>, BackupStoreError> {
    match referenced(store, entry).await {
        Err(BackupStoreError::Damaged(_)) => Ok(Vec::new()),
        found => found,
    }
}

/// The sizes of the copies under a folder.
async fn copies(store: &BackupStore, folder: &str) -> Result<BTreeMap<SegmentId, u64>, BackupStoreError> {
    let copies = store.list(folder).await?.into_iter().filter_map(|object| {
        let segment = object.location.filename().and_then(SegmentId::parse)?;
        (object.location == place(segment)).then_some((segment, object.size))
    });
    Ok(copies.collect())
}

/// The segments that a shard's rows reference, and that have no copy.
pub(in super::super) async fn absent(
    store: &BackupStore,
    entry: &ShardEntry,
) -> Result<Vec<SegmentId>, BackupStoreError> {
    let mut segments = referenced_if_readable(store, entry).await?;
    let folders: BTreeSet<u32> = segments.iter().map(|segment| segment.folder()).collect();
    for folder in folders {
        let copies = copies(store, &format!("{HISTORY}/{folder:04}")).await?;
        segments.retain(|segment| !copies.contains_key(segment));
    }
    Ok(segments)
}

/// Reads a copy; `None` if it is absent or damaged.
pub(super) async fn read(store: &BackupStore, segment: SegmentId) -> Result<Option<Bytes>, BackupStoreError> {
    read_at(store, segment, &place(segment)).await
}

async fn read_at(store: &BackupStore, segment: SegmentId, copy: &Place) -> Result<Option<Bytes>, BackupStoreError> {
    match store.get(copy).await {
        Ok(object) => Ok(codec::is_intact(segment, &object).then_some(object)),
        Err(BackupStoreError::Damaged(_)) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Returns the bytes that were written, or `None` if the source has no intact segment.
async fn copy_one<S: FileSource>(store: &BackupStore, segment: SegmentId, source: &S) -> Result<Option<u64>, S::Error> {
    let (file, part) = segment.as_part();
    let object = source.read(file, part).await?;
    let Some(object) = object.filter(|object| codec::is_intact(segment, object)) else { return Ok(None) };
    let bytes = object.len() as u64;
    store.put(&place(segment), object).await?;
    Ok(Some(bytes))
}

/// Copies the segments that the location lacks, and returns their bytes. `entry` records how many the source lacks too.
pub(in super::super) async fn copy<S: FileSource>(
    store: &BackupStore,
    entry: &mut ShardEntry,
    source: &S,
) -> Result<u64, S::Error> {
    let (needed, mut written) = (absent(store, entry).await?, 0);
    entry.missing_segments = 0;
    for batch in needed.chunks(CONCURRENCY) {
        let copies: Vec<_> = batch.iter().map(|segment| copy_one(store, *segment, source)).collect();
        for bytes in try_join_all(copies).await? {
            written += bytes.unwrap_or(0);
            entry.missing_segments += u64::from(bytes.is_none());
        }
    }
    Ok(written)
}

/// Reads every segment of a shard, and returns a line for each that is damaged or missing.
pub(in super::super) async fn verify(store: &BackupStore, entry: &ShardEntry) -> Result<Vec<String>, BackupStoreError> {
    let (segments, mut damaged) = (referenced(store, entry).await?, Vec::new());
    for batch in segments.chunks(CONCURRENCY) {
        let reads: Vec<_> = batch.iter().map(|segment| read(store, *segment)).collect();
        let objects = try_join_all(reads).await?;
        damaged
            .extend(batch.iter().zip(objects).filter(|(_, object)| object.is_none()).map(|(id, _)| damage(store, *id)));
    }
    Ok(damaged)
}

/// Deletes the copies that none of the `kept` shards references. Returns their number and bytes.
pub(in super::super) async fn prune(
    store: &BackupStore,
    kept: &[ShardEntry],
    lease: &Lease,
) -> Result<(u64, u64), BackupStoreError> {
    let mut unused = copies(store, HISTORY).await?;
    for entry in kept {
        if !unused.is_empty() {
            for segment in referenced(store, entry).await? {
                unused.remove(&segment);
            }
        }
    }
    for segment in unused.keys() {
        lease.check()?;
        store.delete(&place(*segment)).await?;
    }
    Ok((unused.len() as u64, unused.values().sum()))
}

/// Returns the bytes that were written, or `None` if the segment is needed and has no intact copy.
async fn restore_one<S: FileStorage>(
    store: &BackupStore,
    segment: SegmentId,
    copy: &Place,
    storage: &S,
) -> Result<Option<u64>, S::Error> {
    let (id, part) = segment.as_part();
    if storage.missing(&[BackupFile { id, parts: vec![part], size: 0, sha256: None }]).await?.is_empty() {
        return Ok(Some(0));
    }
    let Some(object) = read_at(store, segment, copy).await? else { return Ok(None) };
    let bytes = object.len() as u64;
    storage.write(id, part, object).await?;
    Ok(Some(bytes))
}

/// Copies the segments of a backup that are missing or damaged in a cluster's storage. Returns `None` if it references none.
/// `with_later` adds those that only a continuous backup has.
///
/// # Errors
/// The error of either store; calling it again resumes.
pub async fn restore_segments<S: FileStorage>(
    store: &BackupStore,
    manifest: &Manifest,
    storage: &S,
    with_later: bool,
) -> Result<Option<RestoredFiles>, S::Error> {
    if !Version(manifest.store_format).has(Feature::ColdHistory) {
        return Ok(None);
    }
    let mut sources = if with_later { log::cold_segments(store, manifest.origin()).await? } else { BTreeMap::new() };
    for entry in &manifest.shards {
        let segments = referenced_if_readable(store, entry).await?;
        sources.extend(segments.into_iter().map(|segment| (segment, place(segment))));
    }
    let (sources, mut total) = (Vec::from_iter(sources), RestoredFiles::default());
    for batch in sources.chunks(CONCURRENCY) {
        let copies: Vec<_> = batch.iter().map(|(segment, copy)| restore_one(store, *segment, copy, storage)).collect();
        let results = try_join_all(copies).await?;
        for ((segment, _), bytes) in batch.iter().zip(results) {
            match bytes {
                Some(bytes) => (total.count, total.bytes) = (total.count + u64::from(bytes > 0), total.bytes + bytes),
                None => total.damaged.push(damage(store, *segment)),
            }
        }
    }
    Ok((!sources.is_empty()).then_some(total))
}
