//! The pass that offloads a shard's old messages, and the steps that cleanup shares with it.
//!
//! Owns: combining blocks into segments, the order in which a segment is written, and the size of commands.
//! Must not know: the content of a block.
//! Invariants: a segment is recorded, then uploaded and read back, and only then referenced. Every step on a shard passes
//! admission control.

use super::{Pass, RUN_FOR, deadline, header};
use messenger_machine::cold::codec::{self, SEGMENT_BLOCKS_MAX, SEGMENT_BYTES_MAX};
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::cold::{
    BlockContent, COLD_OFFLOAD, ColdBlock, ColdCandidatesQuery, CommitBlocks, OffloadCursor, OpenSegment, RecallBlocks,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::request::{Operation, ShardQuery};
use messenger_proto::wire::Wire;
use messenger_raft::background::WorkKind;
use messenger_raft::blocking;
use messenger_raft::metric_names::{COLD_SEGMENTS, OUTCOME};
use tokio::time::Instant;

/// The maximum bytes of blocks in a command with several. Sends wait while the command is applied.
const COMMAND_BYTES: usize = 64 * 1024;

impl Pass {
    pub(super) async fn query<Q: ShardQuery>(&self, query: Q) -> Result<Q::Answer, Refusal> {
        self.background
            .run(WorkKind::ColdHistory, async { self.router.ask_on(self.shard(), query, deadline()).await })
            .await
    }

    pub(super) async fn execute<O: Operation>(&self, op: O) -> Result<O::Reply, Refusal> {
        let step = async { self.router.run_on(self.shard(), header(), op, deadline()).await };
        Ok(self.background.run(WorkKind::ColdHistory, step).await?.body)
    }

    /// How many of the blocks go into the next command.
    fn batch(&self, blocks: &[BlockContent]) -> usize {
        let (limit, mut bytes) = (self.background.batch_size(COMMAND_BYTES), 0);
        let fitting = blocks.iter().take_while(|block| {
            bytes += block.content.len();
            bytes <= limit
        });
        fitting.count().max(1)
    }

    /// Runs a job of the kind [`COLD_OFFLOAD`].
    ///
    /// # Errors
    /// The error of the shard or of file storage.
    pub async fn offload(&self, cursor: OffloadCursor) -> Result<(), Refusal> {
        // An erasure starts a pass over only its thread. The schedule, which checks for a conflict, is not involved.
        let only = cursor.thread.filter(|thread| *thread == self.subject);
        if only.is_some() && self.media.has_history_conflict().await? {
            return Ok(());
        }
        let includes = |thread| only.is_none_or(|only| only == thread);
        let (until, mut next, mut skips_merge) = (Instant::now() + RUN_FOR, Some(cursor), false);
        let (mut pending, mut bytes) = (Vec::new(), 0);
        while let Some(cursor) = next.filter(|_| skips_merge || Instant::now() < until) {
            let mut found = self.query(ColdCandidatesQuery { cursor, skips_merge }).await?;
            found.blocks.retain(|block| includes(block.span.thread));
            for block in found.blocks {
                if bytes + block.content.len() > SEGMENT_BYTES_MAX || pending.len() == SEGMENT_BLOCKS_MAX {
                    self.write_segment(&std::mem::take(&mut pending)).await?;
                    bytes = 0;
                }
                bytes += block.content.len();
                pending.push(block);
            }
            skips_merge = match found.merge.filter(|block| includes(block.span.thread)) {
                Some(block) => !self.recall_to_merge(block).await?,
                None => false,
            };
            next = found.next.filter(|next| next.thread.is_none_or(includes));
        }
        self.write_segment(&pending).await?;
        match next {
            Some(cursor) => self.continue_at(COLD_OFFLOAD, cursor.to_wire()).await,
            None => Ok(()),
        }
    }

    /// Returns false if the block is damaged or the leader has no space for it, which must not stop the pass.
    async fn recall_to_merge(&self, block: ColdBlock) -> Result<bool, Refusal> {
        let mut fetched = self.blocks.fetch(&block).await;
        if fetched.is_err() {
            self.media.check_history_store().await?;
            fetched = self.blocks.fetch(&block).await;
        }
        let Ok(loaded) = fetched else { return Ok(false) };
        Ok(self.recall(&[BlockContent { span: block.span, content: loaded.content }]).await.is_ok())
    }

    pub(super) async fn recall(&self, mut blocks: &[BlockContent]) -> Result<(), Refusal> {
        while !blocks.is_empty() {
            let (batch, rest) = blocks.split_at(self.batch(blocks));
            self.execute(RecallBlocks { blocks: batch.to_vec(), is_awaited: false }).await?;
            blocks = rest;
            self.pause_at("recalled").await;
        }
        Ok(())
    }

    /// Stores blocks, which are in order of slot, in a new segment.
    pub(super) async fn write_segment(&self, blocks: &[BlockContent]) -> Result<(), Refusal> {
        let (Some(first), Some(last)) = (blocks.first(), blocks.last()) else { return Ok(()) };
        let bytes = blocks.iter().map(|block| block.content.len() as u64).sum();
        let segment =
            self.execute(OpenSegment { first: first.span.thread, last: last.span.thread, bytes }).await?.segment;
        let (contents, compresses) = (blocks.to_vec(), self.router.has(Feature::ColdCompression));
        let encoded = blocking::run(move || codec::encode_segment(segment, &contents, compresses)).await;
        let (object, located) = encoded.map_err(|error| Refusal::new(ErrorCode::Internal, error.to_string()))?;
        self.pause_at("opened").await;
        let stored = self.media.put_segment(segment, object).await;
        if !bug_injection::is(Bug::DropBeforeUpload) {
            stored?;
        }
        self.pause_at("stored").await;
        metrics::counter!(COLD_SEGMENTS, OUTCOME => "written").increment(1);
        let mut start = 0;
        while start < blocks.len() {
            let end = start + self.batch(&blocks[start..]);
            self.execute(CommitBlocks { segment, blocks: located[start..end].to_vec(), is_last: end == blocks.len() })
                .await?;
            start = end;
            self.pause_at(if end == blocks.len() { "committed" } else { "partly-committed" }).await;
        }
        Ok(())
    }
}
