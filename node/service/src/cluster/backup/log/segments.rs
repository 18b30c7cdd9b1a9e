//! Segments of shipped log.
//!
//! Owns: a segment's name and encoding, and reading a shard's entries from the segments in order.
//! Must not know: what an entry does.
//! Invariants: a damaged segment is never used. A reader downloads each segment once, and keeps the entries in a temporary file
//! that has no name, because a segment mixes shards and a replay handles one shard at a time.

use super::super::manifest::{Manifest, Origin};
use super::super::store::{BackupStore, BackupStoreError};
use super::history::Plan;
use super::progress::{Progress, Span};
use super::{CONCURRENCY, NODE_SKEW_MS, SEGMENTS, folder};
use bytes::Bytes;
use futures_util::future::join_all;
use messenger_proto::ids::Millis;
use messenger_proto::wire::Wire;
use messenger_proto::wire_struct;
use object_store::path::Path as Place;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::File;
use std::os::unix::fs::FileExt;
use xxhash_rust::xxh3::xxh3_64;

wire_struct! {
    /// The entries of one shipment.
    pub struct LogSegment { 1 => runs: Vec<LogRun> }
}

wire_struct! {
    /// Consecutive entries of a shard.
    pub struct LogRun {
        1 => shard: u32,
        /// The index before the first entry.
        2 => after: u64,
        /// The encoded command batch of each entry, which is empty if the entry has no commands.
        3 => batches: Vec<Bytes>,
    }
}

impl LogRun {
    pub(super) fn last(&self) -> u64 {
        self.after.saturating_add(self.batches.len() as u64)
    }
}

/// Appends a checksum.
pub(super) fn seal(mut content: Vec<u8>) -> Bytes {
    let checksum = xxh3_64(&content);
    content.extend(checksum.to_be_bytes());
    content.into()
}

/// Removes the checksum; `None` if it does not match.
pub(super) fn unseal(sealed: &Bytes) -> Option<Bytes> {
    let (content, checksum) = sealed.split_last_chunk::<8>()?;
    (xxh3_64(content).to_be_bytes() == *checksum).then(|| sealed.slice(..content.len()))
}

/// A new name for a segment whose entries were committed before `now`.
pub(super) fn new_place(origin: Origin, now: Millis) -> Place {
    Place::from(format!("{}/{:015}-{:016x}", folder(origin, SEGMENTS), now.0, rand::random::<u64>()))
}

pub(super) fn time_of(place: &Place) -> Option<u64> {
    place.filename()?.split_once('-')?.0.parse().ok()
}

/// The segments that can have entries that a backup lacks, oldest first.
struct Downloads {
    store: BackupStore,
    places: std::vec::IntoIter<Place>,
}

impl Downloads {
    async fn after(store: &BackupStore, base: &Manifest) -> Result<Self, BackupStoreError> {
        let objects = store.list(&folder(base.origin(), SEGMENTS)).await?;
        let mut places: Vec<Place> = objects.into_iter().map(|object| object.location).collect();
        places.retain(|place| time_of(place) >= Some(base.made_at.0.0.saturating_sub(NODE_SKEW_MS)));
        places.sort_unstable();
        Ok(Self { store: store.clone(), places: places.into_iter() })
    }

    /// The runs of the next few segments. A damaged segment is skipped, because its entries may be unneeded or in another one.
    async fn next(&mut self) -> Result<Option<Vec<LogRun>>, BackupStoreError> {
        let places: Vec<Place> = self.places.by_ref().take(CONCURRENCY).collect();
        let reads: Vec<_> = places.iter().map(|place| self.store.get(place)).collect();
        let mut runs = Vec::new();
        for content in join_all(reads).await {
            let segment = match content {
                Ok(content) => unseal(&content).and_then(|content| LogSegment::decode_from(content).ok()),
                Err(BackupStoreError::Damaged(_)) => None,
                Err(error) => return Err(error),
            };
            runs.extend(segment.into_iter().flat_map(|segment| segment.runs));
        }
        Ok((!places.is_empty()).then_some(runs))
    }
}

/// The position of a run in the temporary file.
#[derive(Clone, Copy)]
struct Spooled {
    offset: u64,
    length: usize,
}

/// Reads the entries that follow a backup.
pub(super) struct LogReader {
    downloads: Downloads,
    spool: File,
    length: u64,
    /// By shard, last index, and the index before the first entry.
    runs: BTreeMap<(u32, u64, u64), Spooled>,
}

fn spool_failed(error: impl Display) -> BackupStoreError {
    BackupStoreError::Unusable(format!("cannot store the log in the temporary directory (set TMPDIR): {error}"))
}

impl LogReader {
    pub(super) async fn open(store: &BackupStore, base: &Manifest) -> Result<Self, BackupStoreError> {
        let (downloads, spool) = (Downloads::after(store, base).await?, tempfile::tempfile().map_err(spool_failed)?);
        Ok(Self { downloads, spool, length: 0, runs: BTreeMap::new() })
    }

    /// One or more batches that follow the entry `after`; `None` if no segment has the next entry.
    pub(super) async fn read(&mut self, shard: u32, after: u64) -> Result<Option<Vec<Bytes>>, BackupStoreError> {
        loop {
            if let Some(Spooled { offset, length }) = self.find(shard, after) {
                let mut content = vec![0; length];
                self.spool.read_exact_at(&mut content, offset).map_err(spool_failed)?;
                let mut run = LogRun::decode_from(content.into()).map_err(spool_failed)?;
                return Ok(Some(run.batches.split_off((after - run.after) as usize)));
            }
            let Some(runs) = self.downloads.next().await? else { return Ok(None) };
            for run in runs {
                let (content, offset) = (run.to_wire(), self.length);
                self.spool.write_all_at(&content, offset).map_err(spool_failed)?;
                self.runs.insert((run.shard, run.last(), run.after), Spooled { offset, length: content.len() });
                self.length += content.len() as u64;
            }
        }
    }

    fn find(&self, shard: u32, after: u64) -> Option<Spooled> {
        let mut later = self.runs.range((shard, after + 1, 0)..=(shard, u64::MAX, u64::MAX));
        later.find_map(|((_, _, start), spooled)| (*start <= after).then_some(*spooled))
    }
}

/// Reads the log that follows a backup, and returns one line for each shard that has lost shipped entries.
///
/// # Errors
/// [`BackupStoreError`] if the location cannot be read.
pub async fn verify(store: &BackupStore, base: &Manifest) -> Result<Vec<String>, BackupStoreError> {
    let plan = Plan::new(base, &Progress::of_cluster(store, base.origin()).await?, None);
    let (mut downloads, mut found) = (Downloads::after(store, base).await?, Progress::default());
    while let Some(runs) = downloads.next().await? {
        for run in runs {
            found.add(run.shard, Span { after: run.after, last: run.last(), through: 0 });
        }
    }
    let fault = |(shard, span): (u32, Span)| {
        let (after, last) = found.first_missing(shard, span.after, span.last)?;
        Some(format!("shard {shard}: log entries {} to {last} are damaged or missing", after + 1))
    };
    Ok((0..).zip(plan.shards).filter_map(fault).collect())
}
