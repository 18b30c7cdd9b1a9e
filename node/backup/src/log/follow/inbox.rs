//! The entries that a standby has downloaded, but not applied yet.
//!
//! Owns: which segments have been read, and the size of a shard's next command.
//! Must not know: how a cutoff is chosen.
//! Invariants: memory holds up to [`BYTES_MAX`] and one download. Below that limit, each segment is downloaded once.

use super::super::super::store::BackupStoreError;
use super::super::CONCURRENCY;
use super::super::segments::{Downloads, LogRun};
use super::super::source::unreadable;
use bytes::Bytes;
use messenger_proto::ids::Millis;
use messenger_proto::version::Version;
use messenger_proto::wire::Wire;
use messenger_proto::wire_struct;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

/// Entries accumulate while the cut is held back, or while an earlier entry is missing.
const BYTES_MAX: usize = 128 << 20;
/// A command ends with the entry that exceeds this size.
const COMMAND_BYTES: usize = 256 << 10;
/// The memory that an entry uses in addition to its batch.
const ENTRY_BYTES: usize = 64;

wire_struct! {
    /// The fields of a command batch that every release can read.
    struct BatchHeader { 1 => stamp: Millis, 3 => version: Version }
}

#[derive(Default)]
pub(super) struct Inbox {
    seen: BTreeSet<Place>,
    /// The timestamp and the batch, by shard and index. An entry without commands has the timestamp 0.
    entries: BTreeMap<(u32, u64), (Millis, Bytes)>,
}

fn is_applied(applied: &[u64], (shard, index): (u32, u64)) -> bool {
    applied.get(shard as usize).is_some_and(|applied| index <= *applied)
}

impl Inbox {
    /// Removes the segments that have been read from a listing.
    pub(super) fn unseen(&mut self, downloads: Downloads) -> Downloads {
        self.seen.retain(|place| downloads.remaining().binary_search(place).is_ok());
        downloads.without(&self.seen)
    }

    /// Reads the next few segments, and returns false if none is left. `version` is the standby's.
    pub(super) async fn fill(
        &mut self,
        downloads: &mut Downloads,
        (timeline, version): (u64, Version),
        applied: &[u64],
    ) -> Result<bool, BackupStoreError> {
        let places: Vec<Place> = downloads.remaining().iter().take(CONCURRENCY).cloned().collect();
        let Some(segments) = downloads.next().await? else { return Ok(false) };
        for run in segments.into_iter().filter(|segment| segment.timeline == timeline).flat_map(|it| it.runs) {
            self.add(&run, version, applied)?;
        }
        self.seen.extend(places);
        Ok(true)
    }

    fn add(&mut self, run: &LogRun, version: Version, applied: &[u64]) -> Result<(), BackupStoreError> {
        for (index, batch) in (run.after + 1..).zip(&run.batches) {
            if is_applied(applied, (run.shard, index)) {
                continue;
            }
            let header = BatchHeader::decode_from(batch.clone()).map_err(unreadable)?;
            if header.version > version {
                return Err(BackupStoreError::Unusable(format!(
                    "the primary has activated version {}: upgrade the standby, and run `messenger cluster finalize` on it",
                    header.version
                )));
            }
            // A slice would keep its whole segment in memory.
            self.entries.insert((run.shard, index), (header.stamp, Bytes::copy_from_slice(batch)));
        }
        Ok(())
    }

    /// The next entries after `after`, up to `last` and from before `cutoff`, and whether no other such entry exists.
    pub(super) fn entries(&self, shard: u32, (after, last): (u64, u64), cutoff: Millis) -> (Vec<Bytes>, bool) {
        let (mut batches, mut bytes) = (Vec::new(), 0);
        for index in after + 1..=last {
            match self.entries.get(&(shard, index)) {
                Some((stamp, _)) if *stamp >= cutoff => break,
                Some((_, batch)) if bytes < COMMAND_BYTES => {
                    bytes += batch.len() + ENTRY_BYTES;
                    batches.push(batch.clone());
                }
                _ => return (batches, false),
            }
        }
        (batches, true)
    }

    /// Drops the applied entries. Above the size limit, it keeps only the first entry of each shard, which shows whether the shard
    /// has reached the cutoff, and a later round downloads the others again.
    pub(super) fn discard(&mut self, applied: &[u64]) {
        self.entries.retain(|position, _| !is_applied(applied, *position));
        if self.entries.values().map(|(_, batch)| batch.len() + ENTRY_BYTES).sum::<usize>() > BYTES_MAX {
            let mut previous = None;
            self.entries.retain(|(shard, _), _| previous.replace(*shard) != Some(*shard));
            self.seen.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::command::CommandBatch;

    fn run(after: u64, stamps: &[u64], version: Version) -> LogRun {
        let batch = |stamp: &u64| match *stamp {
            0 => Bytes::new(),
            stamp => CommandBatch { stamp: Millis(stamp), version, commands: vec![], traced: vec![], history: None }
                .to_wire()
                .into(),
        };
        LogRun { shard: 0, after, batches: stamps.iter().map(batch).collect() }
    }

    #[test]
    fn a_shard_receives_consecutive_entries_from_before_the_cutoff() {
        let (mut inbox, version) = (Inbox::default(), Version::FLOOR);
        inbox.add(&run(0, &[10, 20, 0, 30], version), version, &[1]).unwrap();
        inbox.add(&run(5, &[50], version), version, &[1]).unwrap();
        let next = |inbox: &Inbox, last, cutoff| {
            let (batches, are_all) = inbox.entries(0, (1, last), Millis(cutoff));
            (batches.len(), are_all)
        };
        assert_eq!([next(&inbox, 6, 30), next(&inbox, 4, 99), next(&inbox, 6, 99)], [(2, true), (3, true), (3, false)]);
        inbox.add(&run(3, &[30, 40], version), version, &[1]).unwrap();
        assert_eq!(next(&inbox, 6, 99), (5, true));
        inbox.discard(&[5]);
        assert_eq!(inbox.entries.len(), 1);
    }

    #[test]
    fn an_entry_of_a_later_version_names_the_remedy() {
        let later = run(0, &[10], Version(Version::FLOOR.0 + 1));
        let error = Inbox::default().add(&later, Version::FLOOR, &[0]).unwrap_err();
        assert!(error.to_string().contains("cluster finalize"), "{error}");
    }
}
