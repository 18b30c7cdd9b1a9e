//! A shard's records of segments.
//!
//! Owns: opening and dropping a record, when a segment is due for cleanup, and the queries about references.
//! Must not know: whether other shards reference a segment, as they can after a split.
//! Invariants: a record exists before its object, and for as long as a block of the shard references it. The shard assigns the id, so
//! a delayed command cannot create a dropped record again.

use super::codec::SEGMENT_BLOCKS_MAX;
use super::offload::block_from;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::cold_block::ColdBlockKey;
use crate::engine::rows::cold_count::ColdCountKey;
use crate::engine::rows::cold_reference::{ColdReferenceKey, ColdReferenceRow};
use crate::engine::rows::cold_segment::{ColdSegmentKey, ColdSegmentRow};
use crate::engine::rows::cold_shard::ColdShardKey;
use crate::engine::rows::key::{KeyRange, KeyWriter};
use crate::engine::rows::readable_thread::ReadableThreadKey;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use messenger_proto::cold::{
    ColdBlock, ColdUsage, ColdUsageQuery, DropSegments, DueSegments, DueSegmentsQuery, KnownSegments,
    KnownSegmentsQuery, NextSegmentQuery, OpenSegment, OpenedSegment, SegmentBlocks, SegmentBlocksQuery, SegmentId,
    SegmentUse, StoredBlock, StoredBlocks, ThreadBlocksQuery,
};
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::ids::Millis;
use messenger_proto::slot::Slot;

/// A segment is not rewritten until it has this age, or the offloading age if that is shorter. This bounds how often a block is
/// copied, and leaves four hours for the passes that erase content within a day.
const REWRITE_AFTER_MS: u64 = 20 * 60 * 60 * 1_000;
/// How long the writer of an incomplete segment is presumed to be running. Safety does not depend on it.
const ABANDONED_AFTER_MS: u64 = 30_000;
/// The number of segments that one query examines.
const EXAMINED_MAX: usize = 16;

fn references_to(segment: SegmentId) -> KeyRange {
    KeyWriter::of::<ColdReferenceKey>().part(&segment).range()
}

fn references(
    tables: &dyn Tables,
    segment: SegmentId,
) -> Result<Vec<(ColdReferenceKey, ColdReferenceRow)>, TableError> {
    rows::collect(tables, &references_to(segment), Direction::Forward, usize::MAX)
}

fn referenced_bytes(tables: &dyn Tables, segment: SegmentId) -> Result<u64, TableError> {
    Ok(references(tables, segment)?.iter().map(|(_, row)| u64::from(row.length)).sum())
}

fn has_segments(tables: &dyn Tables) -> Result<bool, TableError> {
    rows::any(tables, &KeyWriter::of::<ColdSegmentKey>().range())
}

/// Those of the next `limit` blocks that the search index needs.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn readable_blocks_after(
    tables: &dyn Tables,
    block: &ColdBlock,
    limit: usize,
) -> Result<Vec<ColdBlock>, TableError> {
    let range = KeyWriter::of::<ColdBlockKey>().range().after(&ColdBlockKey::of(block.span));
    let mut blocks = Vec::new();
    for (key, row) in rows::collect::<ColdBlockKey>(tables, &range, Direction::Forward, limit)? {
        if rows::get(tables, &ReadableThreadKey { thread: key.thread })?.is_some() {
            blocks.push(key.block(&row));
        }
    }
    Ok(blocks)
}

impl Rule for OpenSegment {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let unique = step.next_message_id(Slot::of_thread(self.first), command.id)?;
        let segment = SegmentId::new(unique, Slot::of_thread(self.last));
        step.put(&ColdSegmentKey { segment }, &ColdSegmentRow { bytes: self.bytes, is_complete: false });
        step.shard.has_cold = true;
        let body = ReplyBody::OpenedSegment(OpenedSegment { segment });
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}

impl Rule for DropSegments {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        for &segment in &self.segments {
            if !rows::any(&step.rows, &references_to(segment))? {
                step.delete(&ColdSegmentKey { segment });
            }
        }
        step.shard.has_cold = has_segments(&step.rows)?;
        Ok(Outcome::done(None))
    }
}

impl Lookup for DueSegmentsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<DueSegments, Stop> {
        let Some(policy) = rows::get(tables, &ColdShardKey)? else { return Ok(DueSegments::default()) };
        let delay = policy.after_s.map_or(0, |seconds| REWRITE_AFTER_MS.min(u64::from(seconds) * 1_000));
        let mut range = KeyWriter::of::<ColdSegmentKey>().range();
        if let Some(segment) = self.after {
            range = range.after(&ColdSegmentKey { segment });
        }
        let records = rows::collect::<ColdSegmentKey>(tables, &range, Direction::Forward, EXAMINED_MAX)?;
        let next = records.get(EXAMINED_MAX - 1).map(|(key, _)| key.segment);
        let mut due = DueSegments { segments: Vec::new(), recalls: policy.after_s.is_none(), next };
        for (ColdSegmentKey { segment }, ColdSegmentRow { bytes, is_complete }) in records {
            let age = now.0.saturating_sub(segment.created_at().0);
            if !due.recalls && (age < delay || (!is_complete && age < ABANDONED_AFTER_MS)) {
                continue;
            }
            let referenced_bytes = referenced_bytes(tables, segment)?;
            if due.recalls || referenced_bytes < bytes {
                due.segments.push(SegmentUse { segment, bytes, referenced_bytes });
            }
        }
        Ok(due)
    }
}

/// The referenced blocks of a segment, in order of offset.
fn blocks_of(tables: &dyn Tables, segment: SegmentId) -> Result<Vec<StoredBlock>, TableError> {
    let mut blocks = Vec::new();
    for (ColdReferenceKey { thread, last, .. }, _) in references(tables, segment)? {
        let key = ColdBlockKey { thread, last };
        blocks.push(key.stored(&rows::expect(tables, &key)?));
    }
    blocks.sort_unstable_by_key(|it| it.block.location.offset);
    Ok(blocks)
}

impl Lookup for SegmentBlocksQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<SegmentBlocks, Stop> {
        let stored = blocks_of(tables, self.segment)?;
        let partial = stored.iter().filter(|it| it.content_last.is_some()).map(|it| it.block.span).collect();
        Ok(SegmentBlocks { blocks: stored.iter().map(|it| it.block).collect(), partial })
    }
}

impl Lookup for NextSegmentQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<StoredBlocks, Stop> {
        let mut range = KeyWriter::of::<ColdReferenceKey>().range();
        if let Some(segment) = self.after {
            range.from = references_to(segment).to;
        }
        let next = rows::collect::<ColdReferenceKey>(tables, &range, Direction::Forward, 1)?.pop();
        Ok(StoredBlocks { blocks: next.map_or(Ok(Vec::new()), |(key, _)| blocks_of(tables, key.segment))? })
    }
}

impl Lookup for ThreadBlocksQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<StoredBlocks, Stop> {
        let (mut blocks, mut from) = (Vec::new(), self.first);
        while blocks.len() < SEGMENT_BLOCKS_MAX
            && let Some((key, row)) = block_from(tables, self.thread, from)?.filter(|(_, row)| row.first <= self.last)
        {
            blocks.push(key.stored(&row));
            from = key.last.next();
        }
        Ok(StoredBlocks { blocks })
    }
}

impl Lookup for KnownSegmentsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<KnownSegments, Stop> {
        let mut segments = Vec::new();
        for &segment in &self.segments {
            if let Some(record) = rows::get(tables, &ColdSegmentKey { segment })? {
                let referenced_bytes = if self.counts { referenced_bytes(tables, segment)? } else { 0 };
                segments.push(SegmentUse { segment, bytes: record.bytes, referenced_bytes });
            }
        }
        Ok(KnownSegments { segments, end_slot: crate::split::extent(tables)?.map(|extent| extent.to) })
    }
}

impl Lookup for ColdUsageQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ColdUsage, Stop> {
        let slots = rows::collect::<ColdCountKey>(
            tables,
            &KeyWriter::of::<ColdCountKey>().range(),
            Direction::Forward,
            usize::MAX,
        )?;
        Ok(ColdUsage {
            policy: rows::get(tables, &ColdShardKey)?.unwrap_or_default(),
            messages: slots.iter().map(|(_, row)| row.messages).sum(),
            bytes: slots.iter().map(|(_, row)| row.bytes).sum(),
            has_segments: has_segments(tables)?,
        })
    }
}
