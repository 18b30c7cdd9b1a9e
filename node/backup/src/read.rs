//! Reading the rows of a backup.
//!
//! Owns: the order in which a shard's chunks are read.
//! Must not know: where the rows are loaded.
//! Invariants: memory holds a few parts, and each of their chunks is verified.

use super::chunks::ChunkName;
use super::manifest::{ChunkEntry, ShardEntry};
use super::store::{BackupStore, BackupStoreError};
use bytes::Bytes;
use futures_util::future::try_join_all;
use futures_util::{Stream, StreamExt, stream};
use messenger_proto::limits::PACK_MAX;
use tokio_util::task::AbortOnDropHandle;

/// The size of a part, unless one chunk is larger. A restore loads a part as one log entry, with one round trip and one sync.
const PART_BYTES: u64 = PACK_MAX as u64;
/// The number of parts that are read at the same time.
const AHEAD: usize = 4;

/// Some rows of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    /// Rows before them.
    pub after: u64,
    /// The rows, strung together.
    pub rows: Bytes,
}

/// The chunks that have rows beyond the first `known`, grouped into parts. Each group has the number of rows that precede it.
fn groups(chunks: Vec<ChunkEntry>, known: u64) -> Vec<(u64, Vec<ChunkName>)> {
    let (mut groups, mut rows, mut bytes) = (Vec::<(u64, Vec<ChunkName>)>::new(), 0, 0);
    for chunk in chunks {
        let after = rows;
        rows += u64::from(chunk.rows);
        if rows <= known {
            continue;
        }
        bytes = chunk.bytes.saturating_add(bytes);
        if let Some((_, names)) = groups.last_mut().filter(|_| bytes <= PART_BYTES) {
            names.push(chunk.name);
        } else {
            groups.push((after, vec![chunk.name]));
            bytes = chunk.bytes;
        }
    }
    groups
}

async fn read(store: BackupStore, shard: u32, after: u64, names: Vec<ChunkName>) -> Result<Part, BackupStoreError> {
    let reads: Vec<_> = names.into_iter().map(|name| store.chunk(shard, name)).collect();
    let chunks = try_join_all(reads).await?;
    Ok(Part { after, rows: chunks.concat().into() })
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
    let groups = groups(store.listed(entry).await?, known);
    let (store, shard) = (store.of(entry.generation), entry.shard);
    let start = move |(after, names): (u64, Vec<ChunkName>)| {
        // A task continues while the caller handles the previous part, and computes its hashes on another core.
        let task = AbortOnDropHandle::new(messenger_erased::spawn(read(store.clone(), shard, after, names)));
        async move { task.await.unwrap_or_else(|error| Err(BackupStoreError::Unusable(error.to_string()))) }
    };
    Ok(stream::iter(groups).map(start).buffered(AHEAD))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_has_as_many_chunks_as_fit_and_starts_at_the_first_unknown_row() {
        let half = PART_BYTES / 2;
        let chunk = |bytes| ChunkEntry { name: ChunkName([0; 32]), bytes, rows: 10, first: Bytes::new() };
        let sizes = |known| {
            let groups = groups([half, half, 1, PART_BYTES + 1, 1, 1].map(chunk).into(), known);
            groups.into_iter().map(|(after, names)| (after, names.len())).collect::<Vec<_>>()
        };
        assert_eq!(sizes(0), [(0, 2), (20, 1), (30, 1), (40, 2)]);
        assert_eq!(sizes(15), [(10, 2), (30, 1), (40, 2)]);
        assert!(sizes(60).is_empty());
    }
}
