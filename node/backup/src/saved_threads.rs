//! The threads of a backup, for restoring some of them into a running cluster.
//!
//! Owns: finding a thread's or a file's shard in the backup, and reading its offloaded blocks from the backup location.
//! Must not know: which rows a thread has, or how a cluster merges them.
//! Invariants: the location is only read. Memory holds the cached chunks of a few shards, one segment and a few blocks.

use super::files::Spares;
use super::manifest::Manifest;
use super::offline::BackupRows;
use super::store::{BackupStore, BackupStoreError};
use bytes::Bytes;
use lru::LruCache;
use messenger_machine::cold::codec::{self, BlockRows};
use messenger_machine::cold::salvage::Salvage;
use messenger_machine::cold::{ColdReads, ColdTables};
use messenger_machine::saved_threads;
pub use messenger_machine::saved_threads::{Choice, title};
use messenger_machine::tables::{TableError, Tables};
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::cold::{ColdBlock, StoredBlock};
use messenger_proto::ids::{Seq, ThreadId};
use messenger_proto::slot::Slot;
use messenger_proto::split::SlotTable;
use messenger_proto::thread_restore::{SavedMessage, SavedThread};
use std::fmt::Display;
use std::num::NonZeroUsize;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::runtime::Handle;

/// The number of shards, and of blocks, that stay in memory.
const CACHED: NonZeroUsize = NonZeroUsize::new(4).expect("it is not zero");

fn unreadable(error: impl Display) -> BackupStoreError {
    BackupStoreError::Damaged(format!("cannot read the backup's rows: {error}"))
}

/// The offloaded blocks of a backup location. Reads block the thread.
struct Blocks {
    spares: Spares,
    runtime: Handle,
    /// The latest segment, and the latest blocks by their checksums.
    cache: Mutex<(Bytes, LruCache<[u8; 16], BlockRows>)>,
}

impl Blocks {
    fn rows(&self, block: &ColdBlock) -> Option<BlockRows> {
        let mut cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        let (segment, blocks) = &mut *cache;
        if let Some(rows) = blocks.get(&block.location.checksum) {
            return Some(Arc::clone(rows));
        }
        if codec::extract(segment, block).is_none() {
            let wanted = StoredBlock { block: *block, messages: 0, content_last: None };
            let mut salvage = Salvage::new(block.location.segment, &[wanted], None);
            if let Err(error) = self.runtime.block_on(self.spares.search(&mut salvage)) {
                tracing::warn!(%error, "cannot read a segment of a backup");
            }
            *segment = salvage.repaired()?;
        }
        let rows = codec::decode_block(&block.location, &codec::extract(segment, block)?.content)?;
        blocks.put(block.location.checksum, Arc::clone(&rows));
        Some(rows)
    }
}

/// Reads threads from one backup.
pub struct SavedThreads<'a> {
    store: &'a BackupStore,
    manifest: &'a Manifest,
    table: SlotTable,
    shards: LruCache<usize, Arc<BackupRows>>,
    blocks: Arc<Blocks>,
}

impl<'a> SavedThreads<'a> {
    /// Makes no request. It must be called within a runtime.
    ///
    /// # Errors
    /// [`BackupStoreError::Damaged`] if the manifest's splits are inconsistent.
    pub fn new(store: &'a BackupStore, manifest: &'a Manifest) -> Result<Self, BackupStoreError> {
        let table = manifest.slot_table().ok_or_else(|| unreadable("its splits are inconsistent"))?;
        let cache = Mutex::new((Bytes::new(), LruCache::new(CACHED)));
        let blocks = Arc::new(Blocks { spares: Spares::new(store), runtime: Handle::current(), cache });
        Ok(Self { store, manifest, table, shards: LruCache::new(CACHED), blocks })
    }

    fn shard_of(&self, slot: Slot) -> usize {
        self.table.shard_of(slot).0 as usize
    }

    async fn read<T: Send + 'static>(
        &mut self,
        shard: usize,
        read: impl FnOnce(&dyn Tables) -> Result<T, TableError> + Send + 'static,
    ) -> Result<T, BackupStoreError> {
        let rows = if let Some(rows) = self.shards.get(&shard) {
            Arc::clone(rows)
        } else {
            Arc::new(BackupRows::open(self.store, &self.manifest.shards[shard]).await?)
        };
        self.shards.put(shard, Arc::clone(&rows));
        let blocks = Arc::clone(&self.blocks);
        let work = move || -> Result<T, TableError> {
            let source = |block: &ColdBlock| blocks.rows(block);
            let reads = ColdReads::new(&source);
            let tables = ColdTables::open(&*rows, &reads)?;
            read(&tables)
        };
        tokio::task::spawn_blocking(work).await.map_err(unreadable)?.map_err(unreadable)
    }

    /// The chosen threads, including deleted ones.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the rows cannot be read.
    pub async fn find(&mut self, choice: &Choice) -> Result<Vec<ThreadId>, BackupStoreError> {
        let mut threads = Vec::new();
        for shard in 0..self.manifest.shards.len() {
            let choice = choice.clone();
            threads.extend(self.read(shard, move |tables| saved_threads::find(tables, &choice)).await?);
        }
        Ok(threads)
    }

    /// See [`saved_threads::thread`].
    ///
    /// # Errors
    /// [`BackupStoreError`] if the rows cannot be read.
    pub async fn thread(&mut self, thread: ThreadId) -> Result<Option<SavedThread>, BackupStoreError> {
        let shard = self.shard_of(Slot::of_thread(thread));
        self.read(shard, move |tables| saved_threads::thread(tables, thread)).await
    }

    /// See [`saved_threads::messages`].
    ///
    /// # Errors
    /// [`BackupStoreError`] if the rows cannot be read.
    pub async fn messages(&mut self, thread: ThreadId, after: Seq) -> Result<Vec<SavedMessage>, BackupStoreError> {
        let shard = self.shard_of(Slot::of_thread(thread));
        self.read(shard, move |tables| saved_threads::messages(tables, thread, after)).await
    }

    /// See [`saved_threads::file`].
    ///
    /// # Errors
    /// [`BackupStoreError`] if the rows cannot be read.
    pub async fn file(&mut self, id: AssetId) -> Result<Vec<KeptAsset>, BackupStoreError> {
        let shard = self.shard_of(id.slot());
        self.read(shard, move |tables| saved_threads::file(tables, id)).await
    }
}
