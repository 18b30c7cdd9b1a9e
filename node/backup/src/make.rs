//! Creation of a backup.
//!
//! Owns: storing a shard's rows, and completing the backup.
//! Must not know: how nodes are reached.
//! Invariants: an existing chunk is reused only as [`Reuse`] permits, and is replaced if it is damaged. The manifest is written last,
//! and only if everything that it lists exists. The next backup reuses what an interrupted one wrote.

use super::chunks::ChunkName;
use super::encryption::Wanted;
use super::files::{self, Spares};
use super::frames::{BadFrame, ShardEnd, ShardFrame};
use super::lease::{Job, Lease, SAFE_FOR};
use super::log;
use super::manifest::{ChunkEntry, Manifest, ShardEntry};
use super::reuse::Reuse;
use super::store::{BackupStore, BackupStoreError, unless_damaged};
use super::summary;
use futures_util::{Stream, TryStreamExt};
use messenger_machine::rows::asset::AssetKey;
use messenger_machine::rows::cold_block::ColdBlockKey;
use messenger_machine::rows::key::Key;
use messenger_proto::ids::BackupId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Chunks of a shard that are being written at once.
const WRITES: usize = 8;

/// Why a shard was not backed up.
#[derive(Debug, thiserror::Error)]
pub enum MakeError {
    /// The store did not take something.
    #[error(transparent)]
    Store(#[from] BackupStoreError),
    /// The node did not send what it should.
    #[error(transparent)]
    Frame(#[from] BadFrame),
    /// The rest did not come: it may be asked for again.
    #[error("the shard's row stream was interrupted: {0}")]
    Cut(String),
    /// Stored chunks are damaged. The next attempt replaces them.
    #[error("chunks of earlier backups are damaged")]
    DamagedChunks,
}

/// A shard that was backed up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MadeShard {
    /// What the manifest says of it.
    pub entry: ShardEntry,
    /// Bytes that were not there before.
    pub written: u64,
    /// Bytes that its node read.
    pub read: u64,
    /// The slot after the last one that the rows cover, if the shard has split.
    pub end_slot: Option<u32>,
}

/// A backup in progress.
pub struct Making {
    pub(super) store: BackupStore,
    pub(super) spares: Spares,
    pub(super) copying_segments: tokio::sync::Mutex<()>,
    /// Whether a wrong copy of a file could neither be deleted nor be recognized later, so that none may be written.
    pub(super) verifies_first: bool,
    reuse: Mutex<Reuse>,
    /// There is none if the location is not modified.
    lease: Option<Lease>,
}

impl Making {
    pub(super) fn new(store: &BackupStore, lease: Option<Lease>) -> Self {
        Self {
            store: store.of(store.generation()),
            spares: Spares::new(store),
            copying_segments: tokio::sync::Mutex::default(),
            verifies_first: true,
            reuse: Mutex::default(),
            lease,
        }
    }

    /// Starts a backup that verifies every object that it reuses, as far as its keys allow.
    ///
    /// # Errors
    /// [`BackupStoreError::Busy`] during pruning, or the location's error.
    pub async fn begin(store: &BackupStore, backup: BackupId) -> Result<Self, BackupStoreError> {
        let lease = Lease::begin(store, Job::Backup, backup).await?;
        let verifies_first = !(store.reads_content() && store.may_delete().await.unwrap_or(false));
        Ok(Self { verifies_first, ..Self::new(store, Some(lease)) })
    }

    pub(super) fn reuse(&self) -> MutexGuard<'_, Reuse> {
        self.reuse.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Verifies only a sample of a large earlier backup, unless that is known to be damaged.
    ///
    /// # Errors
    /// The location's error.
    pub async fn build_on(&self, earlier: &Manifest) -> Result<(), BackupStoreError> {
        let is_sound = earlier.missing_segments() == 0
            && earlier.generation() == self.store.generation()
            && log::marked_damaged(&self.store, earlier.origin()).await? != Some(earlier.backup_id);
        self.reuse().trusted_before = is_sound.then_some(earlier.made_at.0);
        Ok(())
    }

    /// Whether the sample had damage, so that all shards must be backed up again, with every reused object verified.
    pub fn must_repeat(&self) -> bool {
        self.reuse().must_repeat()
    }

    /// The stored chunks of a shard with their sizes, except those that were found to be damaged.
    ///
    /// # Errors
    /// The location's error.
    pub async fn reusable_chunks(&self, shard: u32) -> Result<BTreeMap<ChunkName, u64>, BackupStoreError> {
        let mut chunks = self.store.chunks(shard).await?;
        let reuse = self.reuse();
        chunks.retain(|name, size| *size > 0 && reuse.chunks.get(&(shard, *name)) != Some(&false));
        Ok(chunks)
    }

    /// Keeps the rows of a shard.
    ///
    /// # Errors
    /// [`MakeError`]; what was written is found by the next try.
    pub async fn shard(
        &self,
        shard: u32,
        frames: impl Stream<Item = Result<ShardFrame, MakeError>>,
    ) -> Result<MadeShard, MakeError> {
        let kept = frames.map_ok(|frame| self.keep(shard, frame)).try_buffered(WRITES);
        let mut kept = std::pin::pin!(kept);
        let (mut chunks, mut written, mut end_slot) = (Vec::new(), 0, None);
        while let Some(next) = kept.try_next().await? {
            let end = match next {
                Kept::Chunk(chunk, new) => {
                    written += if new { chunk.bytes } else { 0 };
                    chunks.push(chunk);
                    continue;
                }
                Kept::EndSlot(slot) => {
                    end_slot = Some(slot);
                    continue;
                }
                Kept::End(end) => end,
            };
            let rows: u64 = chunks.iter().map(|chunk| u64::from(chunk.rows)).sum();
            if rows != end.rows {
                return Err(MakeError::Cut("rows are missing".into()));
            }
            Box::pin(self.check_summaries(shard, &chunks)).await?;
            if chunks.iter().any(|chunk| self.reuse().chunks.get(&(shard, chunk.name)) == Some(&false)) {
                return Err(MakeError::DamagedChunks);
            }
            let encode = |it: &[ChunkEntry]| serde_json::to_vec(it).map_err(|error| MakeError::Cut(error.to_string()));
            let (list, summary) = (encode(&chunks)?, encode(&summary::of_list(&chunks))?);
            let list = self.store.put_chunk_with(shard, list.into(), summary.into()).await?;
            let bytes: u64 = chunks.iter().map(|chunk| chunk.bytes).sum();
            let digest = Some(end.digest).filter(|_| end.unread == 0);
            let entry = ShardEntry {
                shard,
                applied: end.applied.0,
                rows,
                digest,
                bytes,
                list,
                files: None,
                missing_segments: 0,
                missing_messages: 0,
                generation: self.store.generation(),
            };
            return Ok(MadeShard { entry, written, read: bytes.saturating_sub(end.unread), end_slot });
        }
        Err(MakeError::Cut("the end marker is missing".into()))
    }

    /// Without the secret key, a reused chunk is judged by its size, and by its summary if the backup needs that.
    async fn check_summaries(&self, shard: u32, chunks: &[ChunkEntry]) -> Result<(), BackupStoreError> {
        if self.store.reads_content() {
            return Ok(());
        }
        let sizes = self.store.chunks(shard).await?;
        let short = chunks.iter().filter(|chunk| !self.store.has_size(sizes.get(&chunk.name), chunk.bytes));
        self.reuse().chunks.extend(short.map(|chunk| ((shard, chunk.name), false)));
        for chunk in [files::of_family(chunks, AssetKey::TAG), files::of_family(chunks, ColdBlockKey::TAG)].concat() {
            let is_known = self.reuse().chunks.contains_key(&(shard, chunk.name));
            if !is_known {
                let summary = unless_damaged(self.store.read_chunk(shard, chunk.name, Wanted::Summary).await)?;
                self.reuse().chunks.insert((shard, chunk.name), summary.is_some());
            }
        }
        Ok(())
    }

    async fn check_reused(&self, shard: u32, name: ChunkName, bytes: u64) -> Result<(), BackupStoreError> {
        let is_known = self.reuse().chunks.contains_key(&(shard, name));
        if is_known || !self.store.reads_content() || self.reuse().skips(bytes) {
            return Ok(());
        }
        let is_intact = unless_damaged(self.store.chunk(shard, name).await)?.is_some();
        self.reuse().chunks.insert((shard, name), is_intact);
        if !is_intact {
            self.reuse().found_damage();
        }
        Ok(())
    }

    async fn keep(&self, shard: u32, frame: ShardFrame) -> Result<Kept, MakeError> {
        Ok(match frame {
            ShardFrame::Chunk(chunk) => {
                let bytes = chunk.content.len() as u64;
                let name = self.store.put_chunk(shard, chunk.content).await?;
                self.reuse().chunks.insert((shard, name), true);
                Kept::Chunk(ChunkEntry { name, bytes, rows: chunk.rows, first: chunk.first }, true)
            }
            ShardFrame::Known(chunk) => {
                let name = chunk.called().ok_or_else(|| MakeError::Cut("a chunk has no name".into()))?;
                self.check_reused(shard, name, chunk.bytes).await?;
                Kept::Chunk(ChunkEntry { name, bytes: chunk.bytes, rows: chunk.rows, first: chunk.first }, false)
            }
            ShardFrame::Extent(extent) => Kept::EndSlot(extent.to),
            ShardFrame::End(end) => Kept::End(end),
        })
    }

    /// Makes it a backup.
    ///
    /// # Errors
    /// [`BackupStoreError`]; there is none then.
    pub async fn finish(self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        let outcome = Box::pin(self.publish(manifest)).await;
        self.give_up().await;
        outcome
    }

    /// The check precedes the manifest, because the credentials may be unable to withdraw that.
    async fn publish(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        let Some(lease) = &self.lease else { return self.store.put_manifest(manifest).await };
        let renewed_at = lease.alone().await?;
        self.check(manifest).await?;
        self.store.put_manifest(manifest).await?;
        if renewed_at.elapsed() < SAFE_FOR {
            return Ok(());
        }
        // The lease may have expired during the check. A pruning that starts from now on reads the manifest.
        lease.alone().await?;
        let checked = self.check(manifest).await;
        if matches!(checked, Err(BackupStoreError::Damaged(_))) {
            self.store.discard(&BackupStore::manifest_place(manifest.backup_id)).await;
        }
        checked
    }

    /// Ends it without a backup.
    pub async fn give_up(self) {
        if let Some(lease) = self.lease {
            lease.end().await;
        }
    }

    /// Makes sure that all chunks are there, as long as they were. Those that are not go, to be written anew.
    async fn check(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        let mut lacking = 0;
        for entry in &manifest.shards {
            let there = self.store.chunks(entry.shard).await?;
            let named = self.store.listed(entry).await?;
            let bad: BTreeSet<ChunkName> = named
                .iter()
                .filter(|chunk| !self.store.has_size(there.get(&chunk.name), chunk.bytes))
                .map(|chunk| chunk.name)
                .collect();
            lacking += bad.len();
            for name in bad {
                self.store.discard(&self.store.chunk_place(entry.shard, name)).await;
            }
        }
        if lacking == 0 {
            return self.check_files(manifest).await;
        }
        let why = "from earlier backups are damaged or missing: run the backup again to rewrite them";
        Err(BackupStoreError::Damaged(format!("{}: {lacking} chunks {why}", self.store)))
    }

    async fn check_files(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        for entry in &manifest.shards {
            let absent_segments = files::segments::count_absent(&self.store, entry).await?;
            if files::count_absent(&self.store, entry).await? > 0 || absent_segments > entry.missing_segments {
                let why =
                    "copies of files or segments were deleted during the backup: run the backup again to rewrite them";
                return Err(BackupStoreError::Damaged(format!("{}: {why}", self.store)));
            }
        }
        Ok(())
    }
}

enum Kept {
    /// And whether it was written.
    Chunk(ChunkEntry, bool),
    EndSlot(u32),
    End(ShardEnd),
}

/// The chunks of a backup's shard, their list included.
pub(super) async fn names(store: &BackupStore, entry: &ShardEntry) -> Result<BTreeSet<ChunkName>, BackupStoreError> {
    let listed = store.listed(entry).await?;
    let missing_files = entry.files.and_then(|files| files.missing_list);
    Ok(listed.into_iter().map(|chunk| chunk.name).chain([entry.list]).chain(missing_files).collect())
}
