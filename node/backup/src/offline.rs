//! A backup's shards as the state machine's tables, for work without a running cluster.
//!
//! Owns: random access to the rows of a backup, and writing any tables as a backup's shard.
//! Must not know: what the rows mean, or how they are changed in between.
//! Invariants: memory holds a bounded number of chunks.

use super::chunks::{Chunk, ChunkName, Chunker};
use super::frames::{KnownChunk, NewChunk, ShardEnd, ShardFrame};
use super::make::{MadeShard, MakeError, Making};
use super::manifest::{ChunkEntry, ShardEntry};
use super::store::{BackupStore, BackupStoreError};
use super::stored_chunks::decode_rows;
use bytes::Bytes;
use futures_util::stream;
use lru::LruCache;
use messenger_machine::replay::Replay;
use messenger_machine::tables::{Direction, TableError, Tables, Visit};
use messenger_proto::ids::LogIndex;
use messenger_proto::restore::{Row, chain};
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::runtime::Handle;
use tokio::sync::mpsc;

/// The number of chunks of one shard that are cached.
const CACHED: NonZeroUsize = NonZeroUsize::new(256).expect("it is not zero");
/// The number of chunks that wait to be written.
const QUEUED: usize = 4;
/// A key that follows every row.
const END: &[u8] = &[u8::MAX];

/// The rows of one shard of a backup. Reads block, so they must run on a thread for blocking work.
pub struct BackupRows {
    store: BackupStore,
    shard: u32,
    chunks: Vec<ChunkEntry>,
    cache: Mutex<LruCache<usize, Arc<[Row]>>>,
    runtime: Handle,
}

async fn read(store: &BackupStore, shard: u32, name: ChunkName) -> Result<Vec<Row>, BackupStoreError> {
    decode_rows(shard, store.chunk(shard, name).await?)
}

impl BackupRows {
    /// Reads the shard's list of chunks.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn open(store: &BackupStore, entry: &ShardEntry) -> Result<Self, BackupStoreError> {
        let store = &store.of(entry.generation);
        let (shard, mut chunks) = (entry.shard, store.listed(entry).await?);
        for chunk in &mut chunks {
            // The first release did not record the first key of a chunk.
            if chunk.first.is_empty() {
                let rows = read(store, shard, chunk.name).await?;
                chunk.first = rows.first().map(|row| Bytes::copy_from_slice(&row.key)).unwrap_or_default();
            }
        }
        Ok(Self {
            store: store.clone(),
            shard,
            chunks,
            cache: Mutex::new(LruCache::new(CACHED)),
            runtime: Handle::current(),
        })
    }

    /// Changes the number of chunks that are cached.
    pub(super) fn with_cache(self, chunks: NonZeroUsize) -> Self {
        Self { cache: Mutex::new(LruCache::new(chunks)), ..self }
    }

    pub(super) fn chunk_count(&self) -> usize {
        self.chunks.len()
    }

    /// The chunk that would contain a key.
    fn chunk_of(&self, key: &[u8]) -> Option<usize> {
        self.chunks.partition_point(|chunk| chunk.first[..] <= *key).checked_sub(1)
    }

    fn rows(&self, chunk: usize, caches: bool) -> Result<Arc<[Row]>, TableError> {
        let mut cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(rows) = cache.get(&chunk) {
            return Ok(Arc::clone(rows));
        }
        let rows = self.runtime.block_on(read(&self.store, self.shard, self.chunks[chunk].name));
        let rows: Arc<[Row]> = rows.map_err(|error| TableError(error.to_string()))?.into();
        if caches {
            cache.put(chunk, Arc::clone(&rows));
        }
        Ok(rows)
    }
}

impl Tables for BackupRows {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        let Some(chunk) = self.chunk_of(key) else { return Ok(None) };
        let rows = self.rows(chunk, true)?;
        Ok(rows.binary_search_by(|row| row.key[..].cmp(key)).ok().map(|found| rows[found].value.clone()))
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        let last = self.chunks.partition_point(|chunk| chunk.first[..] < *to).checked_sub(1);
        let Some(last) = last.filter(|_| from < to) else { return Ok(()) };
        let first = self.chunk_of(from).unwrap_or(0);
        for step in 0..=last - first {
            let chunk = if direction == Direction::Forward { first + step } else { last - step };
            // A long scan would evict the chunks that commands read repeatedly.
            let rows = self.rows(chunk, step < 2)?;
            let position = |key: &[u8]| rows.partition_point(|row| row.key[..] < *key);
            let mut within = rows[position(from)..position(to)].iter();
            let flow = match direction {
                Direction::Forward => within.try_for_each(|row| visit(&row.key, &row.value)),
                Direction::Backward => within.rev().try_for_each(|row| visit(&row.key, &row.value)),
            };
            if flow.is_break() {
                break;
            }
        }
        Ok(())
    }
}

/// A stored chunk that needs no reading, and the key at which the next chunk starts.
type Unchanged = (ChunkEntry, Bytes);

/// The chunks of `base` in whose range `rows` has no change.
fn unchanged_chunks(rows: &Replay, base: &[ChunkEntry]) -> Vec<Unchanged> {
    // The first release did not record the first key of a chunk.
    if base.iter().any(|chunk| chunk.first.is_empty()) {
        return Vec::new();
    }
    let ends = base.iter().skip(1).map(|next| next.first.clone()).chain([Bytes::from_static(END)]);
    base.iter().cloned().zip(ends).filter(|(chunk, end)| rows.is_unchanged(&chunk.first, end)).collect()
}

/// Passes the `unchanged` chunks to `keep` and all other rows to `emit`, in the order of their keys, until either returns false.
fn cut(
    tables: &dyn Tables,
    applied: LogIndex,
    unchanged: &[Unchanged],
    emit: impl Fn(Chunk) -> bool,
    keep: impl Fn(&ChunkEntry) -> bool,
) -> Result<ShardEnd, TableError> {
    let mut end = ShardEnd { rows: 0, digest: 0, applied, unread: 0 };
    let mut from: &[u8] = &[];
    for next in unchanged.iter().map(Some).chain([None]) {
        let (mut chunker, to) = (Chunker::default(), next.map_or(END, |(chunk, _)| &chunk.first[..]));
        if from < to {
            tables.scan(from, to, Direction::Forward, &mut |key, value| {
                end.rows += 1;
                end.digest = chain(end.digest, key, value);
                if chunker.push(key, value).is_none_or(&emit) {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            })?;
        }
        if let Some(chunk) = chunker.finish() {
            emit(chunk);
        }
        let Some((chunk, following)) = next.filter(|(chunk, _)| keep(chunk)) else { break };
        end.rows += u64::from(chunk.rows);
        end.unread += chunk.bytes;
        from = &following[..];
    }
    Ok(end)
}

impl Making {
    /// Stores all rows of `tables` as a shard. Chunks that the location already has are not written again.
    ///
    /// # Errors
    /// [`MakeError::Cut`] when the rows cannot be read, or the store's error.
    pub async fn rows(
        &self,
        shard: u32,
        applied: LogIndex,
        tables: Arc<dyn Tables + Send + Sync>,
    ) -> Result<MadeShard, MakeError> {
        match self.try_rows(shard, applied, Arc::clone(&tables), Vec::new()).await {
            Err(MakeError::DamagedChunks) => self.try_rows(shard, applied, tables, Vec::new()).await,
            made => made,
        }
    }

    /// As [`Self::rows`] for a replay that started from the shard `base`. Only the chunks that it has changed are read.
    pub(super) async fn changed_rows(
        &self,
        base: &ShardEntry,
        applied: LogIndex,
        rows: Replay,
    ) -> Result<MadeShard, MakeError> {
        let chunks = self.store.listed(base).await?;
        let unchanged = unchanged_chunks(&rows, &chunks);
        self.try_rows(base.shard, applied, Arc::new(rows), unchanged).await
    }

    async fn try_rows(
        &self,
        shard: u32,
        applied: LogIndex,
        tables: Arc<dyn Tables + Send + Sync>,
        unchanged: Vec<Unchanged>,
    ) -> Result<MadeShard, MakeError> {
        let existing = self.reusable_chunks(shard).await?;
        let (sender, mut frames) = mpsc::channel::<Result<ShardFrame, MakeError>>(QUEUED);
        tokio::task::spawn_blocking(move || {
            let emit = |Chunk { first, content, rows }| {
                let (first, name, bytes) = (Bytes::from(first), ChunkName::of(&content), content.len() as u64);
                let frame = if existing.contains_key(&name) {
                    ShardFrame::Known(KnownChunk { name: Bytes::copy_from_slice(&name.0), bytes, rows, first })
                } else {
                    ShardFrame::Chunk(NewChunk { content: content.into(), rows, first })
                };
                sender.blocking_send(Ok(frame)).is_ok()
            };
            let keep = |chunk: &ChunkEntry| {
                let (name, first) = (Bytes::copy_from_slice(&chunk.name.0), chunk.first.clone());
                let known = KnownChunk { name, bytes: chunk.bytes, rows: chunk.rows, first };
                sender.blocking_send(Ok(ShardFrame::Known(known))).is_ok()
            };
            let end = cut(&*tables, applied, &unchanged, emit, keep);
            // This fails only if the writer has already failed.
            let _ = sender.blocking_send(end.map(ShardFrame::End).map_err(|TableError(why)| MakeError::Cut(why)));
        });
        self.shard(shard, stream::poll_fn(move |context| frames.poll_recv(context))).await
    }
}
