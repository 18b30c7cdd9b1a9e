//! Pruning of old backups.
//!
//! Owns: which go, and that what no other backup has goes with them.
//! Must not know: what is in a chunk.
//! Invariants: backups go before their chunks, so that whatever is cut off leaves none that lacks something; a backup that
//! can't be read stops it, as nobody knows what that has; what backups left behind that did not come to an end goes as well.

use super::chunks::ChunkName;
use super::files;
use super::lease::{Job, Lease};
use super::log;
use super::make::names;
use super::manifest::ShardEntry;
use super::store::{BackupStore, BackupStoreError, CHUNKS, FILES};
use messenger_proto::ids::BackupId;
use std::collections::{BTreeMap, BTreeSet};

/// What went.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Pruned {
    /// Backups.
    pub backups: Vec<BackupId>,
    /// Chunks.
    pub chunks: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Parts of files.
    pub file_parts: u64,
    /// Their bytes.
    pub file_bytes: u64,
    /// Bytes of shipped log, with its files.
    pub log_bytes: u64,
}

/// Keeps the newest `keep` backups of each cluster, at least one, and the log that follows them. Deletes the rest.
///
/// # Errors
/// [`BackupStoreError`]; doing it again goes on.
pub async fn prune(store: &BackupStore, keep: usize, id: BackupId) -> Result<Pruned, BackupStoreError> {
    let lease = Lease::begin(store, Job::Prune, id).await?;
    let pruned = work(store, keep.max(1), &lease).await;
    lease.end().await;
    pruned
}

async fn work(store: &BackupStore, keep: usize, lease: &Lease) -> Result<Pruned, BackupStoreError> {
    store.only_backups().await?;
    let (mut backups, mut kept, mut oldest) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
    let mut needed: BTreeMap<u32, BTreeSet<ChunkName>> = BTreeMap::new();
    let mut with_files: BTreeMap<u32, Vec<ShardEntry>> = BTreeMap::new();
    let mut kept_shards = Vec::new();
    // The newest first.
    for backup in store.backups().await?.into_iter().rev() {
        let manifest = store.manifest(backup).await?;
        let of_cluster: &mut usize = kept.entry(manifest.origin()).or_default();
        if *of_cluster == keep {
            backups.push(backup);
            continue;
        }
        // Trial restores must not displace the backups that the log starts from.
        if !manifest.replayed {
            *of_cluster += 1;
            oldest.insert(manifest.origin(), manifest.made_at.0);
        }
        kept_shards.extend_from_slice(&manifest.shards);
        for entry in manifest.shards {
            needed.entry(entry.shard).or_default().extend(names(store, &entry).await?);
            if entry.files.is_some() {
                with_files.entry(entry.shard).or_default().push(entry);
            }
        }
    }
    backups.reverse();
    for backup in &backups {
        lease.check()?;
        store.delete_manifest(*backup).await?;
    }
    lease.check()?;
    store.sweep().map_err(|error| BackupStoreError::Unusable(format!("{store}: {error}")))?;
    let mut pruned = Pruned { backups, ..Pruned::default() };
    for shard in store.shards(CHUNKS).await? {
        let needed = needed.remove(&shard).unwrap_or_default();
        let there = store.chunks(shard).await?;
        let gone: Vec<_> = there.into_iter().filter(|(name, _)| !needed.contains(name)).collect();
        pruned.chunks += gone.len() as u64;
        pruned.bytes += gone.iter().map(|(_, bytes)| bytes).sum::<u64>();
        lease.check()?;
        store.delete_chunks(shard, gone.into_iter().map(|(name, _)| name).collect()).await?;
    }
    for shard in store.shards(FILES).await? {
        let kept = with_files.remove(&shard).unwrap_or_default();
        let (parts, bytes) = files::prune(store, shard, &kept, lease).await?;
        pruned.file_parts += parts;
        pruned.file_bytes += bytes;
    }
    let (segments, bytes) = files::segments::prune(store, &kept_shards, lease).await?;
    pruned.file_parts += segments;
    pruned.file_bytes += bytes;
    pruned.log_bytes = log::prune(store, &oldest, lease).await?;
    Ok(pruned)
}
