//! Segments of cold history in backups. They hold messages, so every backup includes them, even one without files.
//!
//! Owns: the objects `history/NNNN/ID`, which all shards and backups of a generation share.
//! Must not know: how a cluster's file storage is reached.
//! Invariants: the rows are the only index of the copies. A copy is judged by the checksums of the blocks that those rows
//! reference, never by its name. A writer without the secret key can judge it only by its size, so it stores no incomplete copy.

use super::super::key::Generation;
use super::super::make::Making;
use super::super::manifest::ShardEntry;
use super::super::store::{BackupStore, BackupStoreError, HISTORY, modified, unless_damaged};
use super::{CONCURRENCY, FileSource, chunks_of_family};
use bytes::Bytes;
use futures_util::future::try_join_all;
use messenger_machine::cold::codec;
use messenger_machine::cold::salvage::Salvage;
pub use messenger_machine::cold::salvage::{NeededBlocks, by_segment};
use messenger_machine::rows::cold_block::{ColdBlockKey, ColdBlockRow};
use messenger_machine::rows::key::Key;
use messenger_proto::cold::{SegmentId, StoredBlock};
use messenger_proto::wire::Wire;
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

fn folder(generation: Generation, number: u32) -> String {
    format!("{HISTORY}/{}", generation.folder(number))
}

pub(in super::super) fn place(generation: Generation, segment: SegmentId) -> Place {
    Place::from(format!("{}/{segment}", folder(generation, segment.folder())))
}

/// Where the backups of any generation have a copy.
pub(in super::super) fn places(store: &BackupStore, segment: SegmentId) -> Vec<Place> {
    let mut places: Vec<Place> = store.generations().into_iter().map(|generation| place(generation, segment)).collect();
    places.dedup();
    places
}

pub(in super::super) fn damage(store: &BackupStore, place: &Place) -> String {
    format!("{place} in {store}, which holds old messages, is damaged or missing")
}

pub(in super::super) fn block_in_row(key: &[u8], value: &[u8]) -> Option<StoredBlock> {
    let key = ColdBlockKey::decode((key.first() == Some(&ColdBlockKey::TAG)).then_some(key)?).ok()?;
    Some(key.stored(&ColdBlockRow::from_wire(value).ok()?))
}

/// The blocks that a shard's rows reference.
pub(in super::super) async fn referenced(
    store: &BackupStore,
    entry: &ShardEntry,
) -> Result<NeededBlocks, BackupStoreError> {
    let (store, mut blocks) = (&store.of(entry.generation), Vec::new());
    for chunk in chunks_of_family(store, entry, ColdBlockKey::TAG).await? {
        let rows = store.references(entry.shard, &chunk).await?;
        blocks.extend(rows.iter().filter_map(|row| block_in_row(&row.key, &row.value)));
    }
    Ok(by_segment(blocks))
}

/// The copies in one folder of the store's generation.
pub(in super::super) async fn copies(
    store: &BackupStore,
    number: u32,
) -> Result<BTreeMap<SegmentId, ObjectMeta>, BackupStoreError> {
    let copies = store.list(&folder(store.generation(), number)).await?.into_iter().filter_map(|object| {
        let segment = object.location.filename().and_then(SegmentId::parse)?;
        (object.location == place(store.generation(), segment)).then_some((segment, object))
    });
    Ok(copies.collect())
}

async fn copies_of(
    store: &BackupStore,
    needed: &NeededBlocks,
) -> Result<BTreeMap<SegmentId, ObjectMeta>, BackupStoreError> {
    let (folders, mut found): (BTreeSet<u32>, _) =
        (needed.iter().map(|(segment, _)| segment.folder()).collect(), BTreeMap::new());
    for folder in folders {
        found.extend(copies(store, folder).await?);
    }
    Ok(found)
}

/// Counts the segments that a shard's rows reference, and that have no copy.
pub(in super::super) async fn count_absent(store: &BackupStore, entry: &ShardEntry) -> Result<u64, BackupStoreError> {
    let needed = referenced(store, entry).await?;
    let copies = copies_of(&store.of(entry.generation), &needed).await?;
    Ok(needed.iter().filter(|(segment, _)| !copies.contains_key(segment)).count() as u64)
}

/// Searches a source for what `salvage` lacks.
pub(in super::super) async fn search<S: FileSource>(source: &S, salvage: &mut Salvage) -> Result<(), S::Error> {
    if !salvage.is_settled() {
        let (file, part) = salvage.segment().as_part();
        salvage.offer_copy(source.read(file, part).await?);
    }
    let Some(spares) = source.spares() else { return Ok(()) };
    Ok(Box::pin(spares.search(salvage)).await?)
}

/// Stores the result of a search, and returns its bytes. Only the original may replace an archived copy, which has all blocks.
pub(in super::super) async fn store_repaired(
    store: &BackupStore,
    place: &Place,
    salvage: &Salvage,
) -> Result<Option<u64>, BackupStoreError> {
    let Some(object) = salvage.repaired() else { return Ok(None) };
    if !store.reads_content() && !salvage.is_complete() {
        return Ok(None);
    }
    if !codec::is_original(salvage.segment(), &object) && store.is_unreadable(place).await {
        return Ok(None);
    }
    let bytes = object.len() as u64;
    unless_damaged(store.put_shared(place, object, Bytes::new()).await.map(|()| bytes))
}

impl Making {
    /// Ensures that the location has the blocks that a shard's rows reference, and records in `entry` what has no intact copy.
    /// Returns the bytes that were written.
    ///
    /// # Errors
    /// The error of either store; the next attempt reuses what was copied.
    pub async fn segments<S: FileSource>(&self, entry: &mut ShardEntry, source: &S) -> Result<u64, S::Error> {
        let (needed, mut written) = (referenced(&self.store, entry).await?, 0);
        // After a split, two shards can repair different blocks of one object.
        let _turn = self.copying_segments.lock().await;
        let existing = copies_of(&self.store, &needed).await?;
        (entry.missing_segments, entry.missing_messages) = (0, 0);
        for batch in needed.chunks(CONCURRENCY) {
            let copies: Vec<_> =
                batch.iter().map(|(id, blocks)| self.segment(*id, blocks, existing.get(id), source)).collect();
            for (bytes, lost) in try_join_all(copies).await? {
                written += bytes;
                entry.missing_segments += u64::from(lost > 0);
                entry.missing_messages += lost;
            }
        }
        Ok(written)
    }

    /// Returns the bytes that were written, and the number of messages that the copy lacks.
    async fn segment<S: FileSource>(
        &self,
        segment: SegmentId,
        blocks: &[StoredBlock],
        listed: Option<&ObjectMeta>,
        source: &S,
    ) -> Result<(u64, u64), S::Error> {
        let (place, mut existing) = (place(self.store.generation(), segment), None);
        if let Some(listed) = listed {
            let end = blocks.iter().map(|it| it.block.location.range().end).max().unwrap_or(0);
            let is_trusted = if self.store.reads_content() {
                let is_plausible = Some(modified(listed)) < self.reuse().trusted_before && end < listed.size;
                is_plausible && self.reuse().skips(listed.size)
            } else {
                self.store.has_size(Some(&listed.size), end)
            };
            if is_trusted {
                return Ok((0, 0));
            }
            existing = self.store.find_copy(&place).await?;
        }
        let mut salvage = Salvage::new(segment, blocks, existing);
        if listed.is_some() && !salvage.is_sound() {
            self.reuse().found_damage();
        }
        let lost_before = salvage.lost_messages();
        search(source, &mut salvage).await?;
        Box::pin(self.spares.search(&mut salvage)).await?;
        Ok(store_repaired(&self.store, &place, &salvage)
            .await?
            .map_or((0, lost_before), |bytes| (bytes, salvage.lost_messages())))
    }
}
