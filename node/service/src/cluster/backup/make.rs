//! Creation of a backup.
//!
//! Owns: the way of a shard's rows into a store, and when a backup is one.
//! Must not know: how nodes are asked.
//! Invariants: a chunk of which the node was told that it is there is not written again; a backup is written last, and only
//! stays if all it names is there. What was written of one that did not come so far is taken up by the next one, or goes when
//! old backups are pruned.

use super::chunks::ChunkName;
use super::files::{self, CopiedFiles, FileSource};
use super::frames::{BadFrame, ShardEnd, ShardFrame};
use super::lease::{Job, Lease};
use super::manifest::{ChunkEntry, Manifest, ShardEntry};
use super::store::{BackupStore, BackupStoreError};
use futures_util::{Stream, TryStreamExt};
use messenger_proto::ids::BackupId;
use std::collections::BTreeSet;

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

/// A backup in the making.
pub struct Making {
    pub(super) store: BackupStore,
    lease: Lease,
}

impl Making {
    /// Begins one, unless old ones are being pruned.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn begin(store: &BackupStore, backup: BackupId) -> Result<Self, BackupStoreError> {
        Ok(Self { store: store.clone(), lease: Lease::begin(store, Job::Backup, backup).await? })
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
            let list = serde_json::to_vec(&chunks).map_err(|error| MakeError::Cut(error.to_string()))?;
            let list = self.store.put_chunk(shard, list.into()).await?;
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
            };
            return Ok(MadeShard { entry, written, read: bytes.saturating_sub(end.unread), end_slot });
        }
        Err(MakeError::Cut("the end marker is missing".into()))
    }

    /// Copies the files that a shard's rows reference, unless an earlier backup has them.
    ///
    /// # Errors
    /// The error of either store; the next attempt reuses what was copied.
    pub async fn files<S: FileSource>(&self, entry: &ShardEntry, storage: &S) -> Result<CopiedFiles, S::Error> {
        files::copy(&self.store, entry, storage).await
    }

    /// Copies the segments of cold history that a shard's rows reference, unless an earlier backup has them. Returns their bytes.
    ///
    /// # Errors
    /// The error of either store; the next attempt reuses what was copied.
    pub async fn segments<S: FileSource>(&self, entry: &mut ShardEntry, storage: &S) -> Result<u64, S::Error> {
        files::segments::copy(&self.store, entry, storage).await
    }

    async fn keep(&self, shard: u32, frame: ShardFrame) -> Result<Kept, MakeError> {
        Ok(match frame {
            ShardFrame::Chunk(chunk) => {
                let bytes = chunk.content.len() as u64;
                let name = self.store.put_chunk(shard, chunk.content).await?;
                Kept::Chunk(ChunkEntry { name, bytes, rows: chunk.rows, first: chunk.first }, true)
            }
            ShardFrame::Known(chunk) => {
                let name = chunk.called().ok_or_else(|| MakeError::Cut("a chunk has no name".into()))?;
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
        let whole = async {
            self.store.put_manifest(manifest).await?;
            // Whoever prunes from now on reads it first; whoever did before may have deleted what it counts on.
            self.lease.alone().await?;
            self.check(manifest).await
        };
        let mut outcome = whole.await;
        if outcome.is_err() {
            outcome = outcome.and(self.store.delete_manifest(manifest.backup_id).await);
        }
        self.lease.end().await;
        outcome
    }

    /// Ends it without a backup.
    pub async fn give_up(self) {
        self.lease.end().await;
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
            self.store.delete_chunks(entry.shard, bad.into_iter().collect()).await?;
        }
        if lacking == 0 {
            return self.check_files(manifest).await;
        }
        let why = "from earlier backups are damaged or missing: run the backup again to rewrite them";
        Err(BackupStoreError::Damaged(format!("{}: {lacking} chunks {why}", self.store)))
    }

    async fn check_files(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        for entry in &manifest.shards {
            let absent_segments = files::segments::absent(&self.store, entry).await?.len() as u64;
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
