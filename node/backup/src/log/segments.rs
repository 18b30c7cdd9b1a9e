//! Segments of shipped log.
//!
//! Owns: a segment's name and encoding, and reading a shard's entries from the segments in order.
//! Must not know: what an entry does.
//! Invariants: a damaged segment is never used. A reader downloads each segment once, and keeps the entries in a temporary file
//! that has no name, because a segment mixes shards and a replay handles only a few shards at a time.

use super::super::encryption::Wanted;
use super::super::manifest::Origin;
use super::super::spool::{self, Spool};
use super::super::store::{BackupStore, BackupStoreError, if_readable};
use super::plan::Plan;
use super::progress::{Progress, Timelines};
use super::{CONCURRENCY, NODE_SKEW_MS, SEGMENTS, folder};
use bytes::Bytes;
use futures_util::future::join_all;
use messenger_proto::ids::Millis;
use messenger_proto::split::Split;
use messenger_proto::wire::Wire;
use messenger_proto::wire_struct;
use object_store::path::Path as Place;
use std::collections::BTreeSet;
use xxhash_rust::xxh3::xxh3_64;

wire_struct! {
    /// The entries of one shipment.
    #[derive(Default)]
    pub struct LogSegment {
        1 => runs: Vec<LogRun>,
        /// See [`super::timeline`].
        2 => timeline: u64,
        /// The splits that these entries commit.
        3 => splits: Vec<Split>,
        /// Whether the node copies the files that they reference. It is unknown before version 11.
        4 => copies_files: Option<bool>,
    }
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

/// Segments to read, oldest first.
#[derive(Clone)]
pub(super) struct Downloads {
    store: BackupStore,
    places: std::vec::IntoIter<Place>,
    /// Those that were skipped. Their entries may be unneeded, or in other segments.
    pub(super) damaged: Vec<Place>,
    /// If it is set, a segment whose key is missing is skipped, and the error is added here.
    pub(super) locked: Option<Vec<String>>,
}

impl Downloads {
    /// The segments that can have entries from after a time.
    pub(super) async fn since(store: &BackupStore, origin: Origin, time: Millis) -> Result<Self, BackupStoreError> {
        let since = time.0.saturating_sub(NODE_SKEW_MS);
        let objects = store.list_after(&folder(origin, SEGMENTS), &format!("{since:015}")).await?;
        let mut places: Vec<Place> = objects.into_iter().map(|object| object.location).collect();
        places.retain(|place| time_of(place) >= Some(since));
        places.sort_unstable();
        Ok(Self { store: store.clone(), places: places.into_iter(), damaged: Vec::new(), locked: None })
    }

    pub(super) fn newest(mut self, count: usize) -> Self {
        let older = self.places.len().saturating_sub(count);
        self.places.by_ref().take(older).for_each(drop);
        self
    }

    /// The segments that have not been read yet, in order.
    pub(super) fn remaining(&self) -> &[Place] {
        self.places.as_slice()
    }

    pub(super) fn without(self, skipped: &BTreeSet<Place>) -> Self {
        let places: Vec<Place> = self.places.filter(|place| !skipped.contains(place)).collect();
        Self { store: self.store, places: places.into_iter(), damaged: self.damaged, locked: self.locked }
    }

    /// The entries that the summaries of encrypted segments list.
    pub(super) async fn summaries(self) -> Result<Timelines, BackupStoreError> {
        let mut timelines = Timelines::new();
        for place in self.places {
            let summary = if_readable(self.store.read(&place, Wanted::Summary).await)?;
            let summary = summary.and_then(|summary| serde_json::from_slice::<(u64, Progress)>(&summary.bytes).ok());
            if let Some((timeline, entries)) = summary {
                timelines.entry(timeline).or_default().merge(&entries);
            }
        }
        Ok(timelines)
    }

    /// The intact ones among the next few segments.
    pub(super) async fn next(&mut self) -> Result<Option<Vec<LogSegment>>, BackupStoreError> {
        let places: Vec<Place> = self.places.by_ref().take(CONCURRENCY).collect();
        let reads: Vec<_> = places.iter().map(|place| self.store.find(place)).collect();
        let mut segments = Vec::new();
        for (read, place) in join_all(reads).await.into_iter().zip(&places) {
            let object = match (read, &mut self.locked) {
                (Err(BackupStoreError::MissingKey(why)), Some(locked)) => {
                    locked.push(why);
                    continue;
                }
                (read, _) => read?,
            };
            match object.as_ref().and_then(unseal).and_then(|content| LogSegment::decode_from(content).ok()) {
                Some(segment) => segments.push(segment),
                None => self.damaged.push(place.clone()),
            }
        }
        Ok((!places.is_empty()).then_some(segments))
    }
}

/// Reads the entries of a plan.
pub(super) struct LogReader {
    downloads: Downloads,
    timeline: u64,
    /// By shard, last index, and the index before the first entry.
    runs: Spool<(u32, u64, u64)>,
}

impl LogReader {
    pub(super) async fn open(store: &BackupStore, plan: &Plan) -> Result<Self, BackupStoreError> {
        let downloads = Downloads::since(store, plan.base.origin(), plan.base.made_at.0).await?;
        Ok(Self { downloads, timeline: plan.route.timeline, runs: Spool::new()? })
    }

    /// One or more batches that follow the entry `after`; `None` if no segment has the next entry.
    pub(super) async fn read(&mut self, shard: u32, after: u64) -> Result<Option<Vec<Bytes>>, BackupStoreError> {
        loop {
            if let Some(key) =
                self.runs.keys((shard, after + 1, 0)..=(shard, u64::MAX, u64::MAX)).find(|key| key.2 <= after)
                && let Some(content) = self.runs.get(key)?
            {
                let mut run = LogRun::decode_from(content).map_err(spool::failed)?;
                return Ok(Some(run.batches.split_off((after - run.after) as usize)));
            }
            let Some(segments) = self.downloads.next().await? else { return Ok(None) };
            for run in segments.into_iter().filter(|it| it.timeline == self.timeline).flat_map(|it| it.runs) {
                self.runs.put((run.shard, run.last(), run.after), &run.to_wire())?;
            }
        }
    }
}
