//! Tests of cold history, and a shard with a bucket in memory.

mod gaps;
mod isolation;
mod parts;
mod properties;
mod rules;
mod salvage;
pub(crate) mod shadow;
mod thread_deletion;

use super::codec::{self, BlockRows};
use super::parts::{CommandSize, divide};
use super::{ColdReads, ColdTables};
use crate::engine::rows::cold_count::ColdCountKey;
use crate::engine::rows::cold_policy::ColdPolicyKey;
use crate::engine::rows::cold_shard::ColdShardKey;
use crate::engine::rows::key::Key;
use crate::engine::rows::shard::ShardKey;
use crate::engine::tables::{Direction, Tables};
use crate::engine::tests::*;
use messenger_proto::cold::{
    BlockContent, ColdBlock, ColdCandidatesQuery, ColdPolicy, CommitBlocks, DropSegments, DueSegmentsQuery,
    KnownSegmentsQuery, OffloadCursor, OpenSegment, RecallBlocks, SegmentBlocksQuery, SegmentId,
};
use messenger_proto::request::{CommandHeader, ShardQuery};
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

/// A time at which every message is old.
const FAR_FUTURE: Millis = Millis(1 << 50);

type RowList = Vec<(Vec<u8>, Vec<u8>)>;

/// Up to `limit` rows of a range, except those that differ when history is cold.
fn rows_of(tables: &dyn Tables, (from, to): (&[u8], &[u8]), direction: Direction, limit: usize) -> RowList {
    let mut found = RowList::new();
    let scanned = tables.scan(from, to, direction, &mut |key, value| {
        if key[0] != ShardKey::TAG && !(ColdPolicyKey::TAG..=ColdCountKey::TAG).contains(&key[0]) {
            found.push((key.to_vec(), value.to_vec()));
        }
        if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    scanned.unwrap();
    found
}

fn all_rows(tables: &dyn Tables) -> RowList {
    rows_of(tables, (&[], &[u8::MAX]), Direction::Forward, usize::MAX)
}

/// A shard with a group of Ann and Bob, in which they have sent messages in turn.
fn shard_with(messages: u64) -> (Shard, Vec<MessageId>) {
    let mut shard = Shard::settled(&["ann", "bob"]);
    let ids = (0..messages).map(|number| shard.send(GROUP, ["ann", "bob"][number as usize % 2], number).id).collect();
    (shard, ids)
}

/// A shard together with what its leader and its jobs do.
#[derive(Clone)]
struct ColdShard {
    tables: MemoryTables,
    now: u64,
    version: Version,
    bucket: BTreeMap<SegmentId, Bytes>,
}

impl ColdShard {
    fn of(shard: &Shard) -> Self {
        let mut cold =
            Self { tables: shard.tables.clone(), now: shard.now, version: shard.version, bucket: BTreeMap::new() };
        cold.set_age(Some(1));
        cold
    }

    fn set_age(&mut self, after_s: Option<u32>) {
        self.tables.0.insert(ColdShardKey.encode(), ColdPolicy { after_s, changed_at: Millis(1) }.to_wire().into());
    }

    fn batch(&mut self, commands: Vec<Command>) -> Applied {
        let batch = CommandBatch {
            stamp: Millis(self.now),
            version: self.version,
            commands,
            traced: Vec::new(),
            history: None,
        };
        let mut overlay = Overlay::new(&self.tables);
        let applied = apply(&mut overlay, LogIndex(1), &batch).unwrap();
        let writes = overlay.into_writes();
        self.tables.absorb(writes);
        applied
    }

    /// Applies a command once, as during an outage of the bucket.
    fn once(&mut self, op: impl Into<Op>) -> CommandResult {
        self.batch(vec![CommandHeader::INTERNAL.with(op)]).results.remove(0)
    }

    /// Applies a command, and recalls the blocks that it needs.
    fn command(&mut self, command: &Command) -> Applied {
        for _ in 0..100 {
            let applied = self.batch(vec![command.clone()]);
            let Err(Refusal { cold: Some(block), .. }) = &applied.results[0] else { return applied };
            assert!(applied.events.is_empty());
            self.recall(block);
        }
        panic!("{command:?} makes no progress");
    }

    fn content(&self, block: &ColdBlock) -> BlockContent {
        codec::extract(&self.bucket[&block.location.segment], block).unwrap()
    }

    fn block(&self, block: &ColdBlock) -> Option<BlockRows> {
        codec::decode_block(&block.location, &self.content(block).content)
    }

    fn recall(&mut self, block: &ColdBlock) {
        let blocks = vec![self.content(block)];
        self.once(RecallBlocks { blocks, is_awaited: true }).unwrap();
    }

    /// Answers a query from an empty cache. Also returns the number of blocks that it fetched.
    fn ask(&self, query: &Query) -> (QueryResult, usize) {
        let mut cache: Vec<(ColdBlock, Option<BlockRows>)> = Vec::new();
        loop {
            let source =
                |block: &ColdBlock| cache.iter().find(|entry| entry.0 == *block).and_then(|entry| entry.1.clone());
            let reads = ColdReads::new(&source);
            let result = crate::answer_with(&self.tables, &reads, &mut PreparedIndex(None), query, Millis(self.now));
            let missed = reads.into_missed();
            if missed.is_empty() {
                return (result.unwrap().unwrap(), cache.len());
            }
            cache.extend(missed.iter().map(|block| (*block, self.block(block))));
        }
    }

    /// Answers a query without the bucket.
    fn local<Q: ShardQuery>(&self, query: Q, now: Millis) -> Q::Answer {
        Q::answer_in(answer(&self.tables, &query.into(), now).unwrap().unwrap()).unwrap()
    }

    fn read<T>(&self, read: impl FnOnce(&dyn Tables) -> T) -> T {
        let source = |block: &ColdBlock| self.block(block);
        let reads = ColdReads::new(&source);
        read(&ColdTables::open(&self.tables, &reads).unwrap())
    }

    /// The blocks that a pass at `now` offloads.
    fn candidates(&mut self, now: Millis, merges: bool) -> Vec<BlockContent> {
        let (mut next, mut blocks, mut skips_merge) = (Some(OffloadCursor::default()), Vec::new(), false);
        while let Some(cursor) = next {
            let found = self.local(ColdCandidatesQuery { cursor, skips_merge }, now);
            if let Some(block) = found.merge.filter(|_| merges) {
                let blocks = vec![self.content(&block)];
                self.once(RecallBlocks { blocks, is_awaited: false }).unwrap();
            }
            blocks.extend(found.blocks);
            (next, skips_merge) = (found.next, found.merge.is_some() && !merges);
        }
        blocks
    }

    /// Uploads a segment, and returns the command that commits it.
    fn upload(&mut self, blocks: &[BlockContent]) -> Option<CommitBlocks> {
        let bytes = blocks.iter().map(|block| block.content.len() as u64).sum();
        let open = OpenSegment { first: blocks.first()?.span.thread, last: blocks.last()?.span.thread, bytes };
        let ReplyBody::OpenedSegment(opened) = self.once(open).unwrap().body else { panic!("no segment") };
        let (object, blocks) = codec::encode_segment(opened.segment, blocks, true);
        self.bucket.insert(opened.segment, object);
        Some(CommitBlocks { segment: opened.segment, blocks, is_last: true, part: None })
    }

    /// Uploads the due blocks, and returns the commands that commit them in parts of up to `messages`.
    fn upload_parts(&mut self, messages: usize) -> Vec<CommitBlocks> {
        let (blocks, mut commands) = (self.candidates(FAR_FUTURE, false), Vec::new());
        let Some(whole) = self.upload(&blocks) else { return commands };
        for (content, block) in blocks.iter().zip(&whole.blocks) {
            for part in divide(content, CommandSize { messages, bytes: 64 << 10 }).unwrap() {
                commands.push(CommitBlocks { blocks: vec![*block], part: Some(part), ..whole });
            }
        }
        commands
    }

    fn write(&mut self, blocks: &[BlockContent]) {
        if let Some(commit) = self.upload(blocks) {
            self.once(commit).unwrap();
        }
    }

    fn offload(&mut self, merges: bool) {
        let blocks = self.candidates(FAR_FUTURE, merges);
        self.write(&blocks);
    }

    /// Rewrites or recalls the due segments, and deletes every object that the shard allows.
    fn clean(&mut self) {
        let mut next = Some(None);
        while let Some(after) = next {
            let due = self.local(DueSegmentsQuery { after }, FAR_FUTURE);
            for used in &due.segments {
                let found = self.local(SegmentBlocksQuery { segment: used.segment }, FAR_FUTURE);
                let contents = found.blocks.iter().map(|block| self.content(block));
                let (blocks, moved): (Vec<_>, Vec<_>) =
                    contents.partition(|block| due.recalls || found.partial.contains(&block.span));
                self.write(&moved);
                self.once(RecallBlocks { blocks, is_awaited: false }).unwrap();
            }
            next = due.next.map(Some);
        }
        let segments: Vec<SegmentId> = self.bucket.keys().copied().collect();
        self.once(DropSegments { segments: segments.clone() }).unwrap();
        let known = self.local(KnownSegmentsQuery { slot: 0, segments, counts: false }, FAR_FUTURE).segments;
        self.bucket.retain(|segment, _| known.iter().any(|used| used.segment == *segment));
    }
}
