//! The contents of the stored segments, regardless of the progress objects.
//!
//! Owns: the meaning of shipped commands for a backup, and the progress that the segments prove.
//! Must not know: which backups exist.

use super::super::store::BackupStoreError;
use super::progress::{Span, SplitPoint, Timelines};
use super::segments::{Downloads, LogRun, LogSegment};
use super::source::unreadable;
use messenger_proto::asset::AssetId;
use messenger_proto::command::{CommandBatch, Op};
use messenger_proto::split::Split;
use messenger_proto::wire::Wire;
use messenger_raft::blocking;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

/// What a run's commands mean for the backup.
#[derive(Default)]
pub(super) struct Contents {
    pub(super) last_stamp: u64,
    /// This includes the commits of cancelled splits, which the shard rejected.
    pub(super) commits: Vec<(Split, SplitPoint)>,
    /// The commands that reference file storage, by entry.
    pub(super) references: BTreeMap<u64, Vec<Op>>,
}

/// The objects in file storage that a command references.
pub(super) fn parts_of(op: &Op) -> Vec<(AssetId, u64)> {
    match op {
        Op::CommitBlocks(op) => vec![op.segment.as_part()],
        Op::ExtendAsset(op) => op.parts.iter().map(|part| (op.asset, *part)).collect(),
        Op::RestoreAsset(op) => op.row.parts.iter().map(|part| (op.asset, *part)).collect(),
        Op::ProcessedAsset(op) => op
            .parts
            .iter()
            .map(|part| (op.asset, *part))
            .chain(op.thumbnail.as_ref().map(|made| (made.asset, made.part)))
            .collect(),
        _ => Vec::new(),
    }
}

pub(super) fn inspect(run: &LogRun) -> Result<Contents, BackupStoreError> {
    let mut contents = Contents::default();
    for (index, batch) in (run.after + 1..).zip(&run.batches).filter(|(_, batch)| !batch.is_empty()) {
        let batch = CommandBatch::decode_from(batch.clone()).map_err(unreadable)?;
        contents.last_stamp = batch.stamp.0;
        for command in batch.commands {
            match command.op {
                Op::CommitSplit(op) => {
                    let point = SplitPoint { index, time: batch.stamp.0, parent: run.shard, at: op.split.at };
                    contents.commits.push((op.split, point));
                }
                op @ (Op::CommitBlocks(_) | Op::ExtendAsset(_) | Op::ProcessedAsset(_) | Op::RestoreAsset(_)) => {
                    contents.references.entry(index).or_default().push(op);
                }
                _ => {}
            }
        }
    }
    Ok(contents)
}

/// The position of an entry. A child's indexes continue those of its parent, so this order is also that of one file's commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub(super) timeline: u64,
    pub(super) index: u64,
    pub(super) shard: u32,
}

/// The contents of some segments.
#[derive(Default)]
pub(super) struct Scan {
    pub(super) timelines: Timelines,
    pub(super) damaged: Vec<Place>,
    /// See [`Downloads::locked`].
    pub(super) locked: Vec<String>,
    /// The commands that reference file storage, with [`LogSegment::copies_files`].
    pub(super) references: BTreeMap<Position, (Vec<Op>, Option<bool>)>,
    /// By timeline and child.
    commits: Vec<(u64, u32, SplitPoint)>,
    /// The index at which a child is known to have started.
    starts: BTreeSet<Position>,
}

impl Scan {
    pub(super) async fn read(mut downloads: Downloads) -> Result<Self, BackupStoreError> {
        let mut scan = Self::default();
        while let Some(segments) = downloads.next().await? {
            let add = move || segments.iter().try_for_each(|segment| scan.add(segment)).map(|()| scan);
            scan = blocking::run(add).await.map_err(unreadable)??;
        }
        for &(timeline, shard, point) in &scan.commits {
            if scan.starts.contains(&Position { timeline, index: point.index, shard }) {
                scan.timelines.entry(timeline).or_default().add_split(shard, point);
            }
        }
        Ok(Self { damaged: downloads.damaged, locked: downloads.locked.unwrap_or_default(), ..scan })
    }

    fn add(&mut self, segment: &LogSegment) -> Result<(), BackupStoreError> {
        let timeline = segment.timeline;
        let progress = self.timelines.entry(timeline).or_default();
        progress.files |= segment.copies_files == Some(true);
        for run @ &LogRun { shard, after, .. } in &segment.runs {
            let Contents { last_stamp, commits, references } = inspect(run)?;
            // Segments before version 11 do not list their splits. The start of the child's log shows that a commit took effect.
            if progress.spans(shard).first().is_none_or(|first| after < first.after) {
                self.starts.insert(Position { timeline, index: after, shard });
            }
            progress.add(shard, Span { after, last: run.last(), through: last_stamp });
            for (split, point) in commits {
                if segment.splits.contains(&split) {
                    progress.add_split(split.child.0, point);
                }
                self.commits.push((timeline, split.child.0, point));
            }
            self.references.extend(
                references
                    .into_iter()
                    .map(|(index, ops)| (Position { timeline, index, shard }, (ops, segment.copies_files))),
            );
        }
        Ok(())
    }
}
