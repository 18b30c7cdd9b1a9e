//! Reading the rows of a backup.
//!
//! Owns: the order in which a shard's chunks are read.
//! Must not know: where the rows are loaded.
//! Invariants: memory holds a few chunks, and each is verified.

use super::manifest::{ChunkEntry, ShardEntry};
use super::store::{BackupStore, BackupStoreError};
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};

/// Chunks read ahead.
const AHEAD: usize = 4;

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
    let (store, shard) = (store.of(entry.generation), entry.shard);
    let read = move |(after, chunk): (u64, ChunkEntry)| {
        let store = store.clone();
        async move { Ok(Part { after, rows: store.chunk(shard, chunk.name).await? }) }
    };
    Ok(stream::iter(chunks).map(read).buffered(AHEAD))
}
