//! Checks of a single backup, before it is restored or displaces older ones.
//!
//! Owns: which of its objects those checks read.
//! Must not know: what is decided from the result.

use super::super::files::{Spares, segments};
use super::super::make::names;
use super::super::manifest::{Manifest, ShardEntry};
use super::super::read::parts;
use super::super::reuse::Reuse;
use super::super::store::{BackupStore, BackupStoreError, unless_damaged};
use super::CONCURRENCY;
use super::copies::{Checker, Finding, Requirement};
use futures_util::TryStreamExt;
use futures_util::future::try_join_all;
use messenger_proto::ids::Millis;

/// The log may still have a copy of a segment that was written this long before the oldest backup.
const LOG_OVERLAP_MS: u64 = 24 * 60 * 60 * 1_000;

/// Reads all rows of a backup.
///
/// # Errors
/// [`BackupStoreError::Damaged`] for the first damaged or missing chunk, or the location's error.
pub(in super::super) async fn check_rows(store: &BackupStore, backup: &Manifest) -> Result<(), BackupStoreError> {
    for batch in backup.shards.chunks(CONCURRENCY) {
        let checks: Vec<_> = batch.iter().map(|entry| check_shard_rows(store, entry)).collect();
        try_join_all(checks).await?;
    }
    Ok(())
}

async fn check_shard_rows(store: &BackupStore, entry: &ShardEntry) -> Result<(), BackupStoreError> {
    parts(store, entry, 0).await?.try_for_each(|_| std::future::ready(Ok(()))).await
}

/// Whether a backup's rows and its own copies of segments are intact. Objects that even the `oldest` backup shares are sampled as
/// [`Reuse`] describes, because pruning deletes no other version of them.
pub(in super::super) async fn has_all_messages(
    store: &BackupStore,
    backup: &Manifest,
    oldest: Option<&Manifest>,
) -> Result<bool, BackupStoreError> {
    let oldest = oldest.filter(|oldest| oldest.generation() == backup.generation());
    let (mut sample, mut has_all) = (Reuse::default(), backup.missing_segments() == 0);
    sample.trusted_before = oldest.map(|oldest| Millis(oldest.made_at.0.0.saturating_sub(LOG_OVERLAP_MS)));
    for entry in &backup.shards {
        let oldest = oldest.and_then(|oldest| oldest.shards.get(entry.shard as usize));
        has_all = has_all && unless_damaged(shard_has_all(store, entry, oldest, &mut sample).await)? == Some(true);
    }
    Ok(has_all)
}

async fn shard_has_all(
    store: &BackupStore,
    entry: &ShardEntry,
    oldest: Option<&ShardEntry>,
    sample: &mut Reuse,
) -> Result<bool, BackupStoreError> {
    let store = &store.of(entry.generation);
    let mut chunks = store.listed(entry).await?;
    if let Some(oldest) = oldest
        && let Some(shared) = unless_damaged(names(store, oldest).await)?
    {
        chunks.retain(|chunk| !(shared.contains(&chunk.name) && sample.skips(chunk.bytes)));
    }
    for batch in chunks.chunks(CONCURRENCY) {
        let reads: Vec<_> = batch.iter().map(|chunk| store.chunk(entry.shard, chunk.name)).collect();
        try_join_all(reads).await?;
    }
    let mut needed = segments::referenced(store, entry).await?;
    needed.retain(|(segment, blocks)| {
        let bytes = blocks.iter().map(|it| u64::from(it.block.location.length)).sum();
        !(Some(segment.created_at()) < sample.trusted_before && sample.skips(bytes))
    });
    let checker = Checker { spares: Spares::new(store), media: None, repairs: false };
    Ok(checker
        .segments(store, None, &needed, Requirement::Own)
        .await?
        .iter()
        .all(|finding| *finding == Finding::Intact))
}
