//! The chunks in a backup location.
//!
//! Owns: their paths, and reading and writing them.
//! Must not know: which backups need a chunk.
//! Invariants: content that is read matches the chunk's name. Only [`BackupStore::listed`] and [`BackupStore::references`] return
//! a summary in place of content that the keys cannot read.

use super::chunks::ChunkName;
use super::encryption::Wanted;
use super::manifest::{ChunkEntry, ShardEntry};
use super::store::{BackupStore, BackupStoreError, CHUNKS};
use super::summary;
use bytes::Bytes;
use messenger_proto::restore::{Row, Rows};
use messenger_proto::wire::Wire;
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::BTreeMap;
use std::sync::PoisonError;

pub(super) fn decode_rows(shard: u32, content: Bytes) -> Result<Vec<Row>, BackupStoreError> {
    let unreadable = |error| BackupStoreError::Damaged(format!("shard {shard}: cannot decode its rows: {error}"));
    Ok(Rows::decode_from(content).map_err(unreadable)?.rows)
}

impl BackupStore {
    pub(super) fn chunk_place(&self, shard: u32, name: ChunkName) -> Place {
        let names = self.encryption.key().map(|key| key.names(self.generation()));
        let name = names.map_or_else(|| name.to_string(), |names| names.object_name(name));
        Place::from(format!("{CHUNKS}/{shard:04}/{name}"))
    }

    /// The chunk with this path, if it is of this store's generation.
    pub(super) fn chunk_at(&self, place: &Place) -> Option<ChunkName> {
        let (names, text) = (self.encryption.key().map(|key| key.names(self.generation())), place.filename()?);
        names.map_or_else(|| text.parse().ok(), |names| names.chunk_name(text))
    }

    /// The chunks of a shard that a new backup can share, each with its stored size.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn chunks(&self, shard: u32) -> Result<BTreeMap<ChunkName, u64>, BackupStoreError> {
        let found = self.list(&format!("{CHUNKS}/{shard:04}")).await?;
        let chunk = |meta: ObjectMeta| Some((self.chunk_at(&meta.location)?, meta.size));
        Ok(found.into_iter().filter_map(chunk).collect())
    }

    /// Stores a chunk of rows.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn put_chunk(&self, shard: u32, content: Bytes) -> Result<ChunkName, BackupStoreError> {
        let is_needed = self.encryption.key().is_some() && self.scratch.is_none();
        let summary = if is_needed { summary::of_rows(&content) } else { Bytes::new() };
        self.put_chunk_with(shard, content, summary).await
    }

    /// Stores a chunk of any kind.
    pub(super) async fn put_chunk_with(
        &self,
        shard: u32,
        content: Bytes,
        summary: Bytes,
    ) -> Result<ChunkName, BackupStoreError> {
        let name = ChunkName::of(&content);
        match &self.scratch {
            Some(scratch) => scratch.lock().unwrap_or_else(PoisonError::into_inner).put((shard, name), &content)?,
            None => self.put_shared(&self.chunk_place(shard, name), content, summary).await?,
        }
        Ok(name)
    }

    /// A chunk's content.
    ///
    /// # Errors
    /// [`BackupStoreError::Damaged`] when it is missing or has other content; [`BackupStoreError::MissingKey`].
    pub async fn chunk(&self, shard: u32, name: ChunkName) -> Result<Bytes, BackupStoreError> {
        self.read_chunk(shard, name, Wanted::Content).await
    }

    /// Unless the store is limited to one generation, a chunk of any generation will do.
    pub(super) async fn read_chunk(
        &self,
        shard: u32,
        name: ChunkName,
        wanted: Wanted,
    ) -> Result<Bytes, BackupStoreError> {
        if let Some(scratch) = &self.scratch
            && let Some(content) = scratch.lock().unwrap_or_else(PoisonError::into_inner).get(&(shard, name))?
        {
            return Ok(content);
        }
        let result = self.read_own_chunk(shard, name, wanted).await;
        if self.pinned.is_none() && matches!(result, Err(BackupStoreError::Damaged(_))) {
            for generation in self.generations().into_iter().skip(1) {
                match Box::pin(self.of(generation).read_own_chunk(shard, name, wanted)).await {
                    Err(BackupStoreError::Damaged(_)) => {}
                    other => return other,
                }
            }
        }
        result
    }

    async fn read_own_chunk(&self, shard: u32, name: ChunkName, wanted: Wanted) -> Result<Bytes, BackupStoreError> {
        let place = self.chunk_place(shard, name);
        match self.read(&place, wanted).await {
            Ok(found) if found.is_summary || ChunkName::of(&found.bytes) == name => return Ok(found.bytes),
            // The name proves which key it must have.
            Err(BackupStoreError::MissingKey(_)) if wanted != Wanted::Content || self.reads_content() => {}
            Err(error) => return Err(error),
            Ok(_) => {}
        }
        Err(BackupStoreError::Damaged(format!("{place} in {self} is damaged")))
    }

    /// Fails if a chunk is damaged. Without the secret key, only its size is checked.
    pub(super) async fn check_chunk(&self, shard: u32, chunk: &ChunkEntry) -> Result<(), BackupStoreError> {
        if self.reads_content() {
            return self.chunk(shard, chunk.name).await.map(drop);
        }
        let place = self.chunk_place(shard, chunk.name);
        if self.has_size(self.size(&place).await?.as_ref(), chunk.bytes) {
            return Ok(());
        }
        Err(BackupStoreError::Damaged(format!("{place} in {self} is damaged or missing")))
    }

    /// Rows of a chunk that include its references to files and segments.
    pub(super) async fn references(&self, shard: u32, chunk: &ChunkEntry) -> Result<Vec<Row>, BackupStoreError> {
        decode_rows(shard, self.read_chunk(shard, chunk.name, Wanted::Either).await?)
    }

    /// The chunks of a shard of a backup, in the order of their rows. Without the secret key, some have only the first byte of
    /// their first key.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn listed(&self, entry: &ShardEntry) -> Result<Vec<ChunkEntry>, BackupStoreError> {
        let list = self.of(entry.generation).read_chunk(entry.shard, entry.list, Wanted::Either).await?;
        let unreadable =
            |error| BackupStoreError::Damaged(format!("the list of chunks {} can't be read: {error}", entry.list));
        serde_json::from_slice(&list).map_err(unreadable)
    }
}
