//! The choice of the blocks to offload. The query reads only local rows.
//!
//! Owns: the size of a block, and when it is due.
//! Must not know: how blocks are combined into segments.
//! Invariants: a thread's newest message stays local, because thread lists show it. So does a message that a timer will change.
//! A small block is extended instead of being followed by another, so that a page of history spans two blocks.

use super::offload::{LocalBlock, block_from};
use super::{FAMILIES, keys_of, message_of};
use crate::engine::rows;
use crate::engine::rows::cold_block::ColdBlockKey;
use crate::engine::rows::cold_shard::ColdShardKey;
use crate::engine::rows::cold_thread::ColdThreadKey;
use crate::engine::rows::head::{HeadKey, LastMessage};
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rows::message::MessageKey;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, TableError, Tables};
use bytes::Bytes;
use messenger_proto::cold::{BlockContent, BlockSpan, ColdBlock, ColdCandidates, ColdCandidatesQuery, OffloadCursor};
use messenger_proto::ids::{MessageId, Millis, Seq, ThreadId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;
use std::ops::ControlFlow::{Break, Continue};

/// The maximum number of messages in a block.
const MESSAGES_MAX: usize = 128;
/// The maximum bytes of their keys and values. With its framing and `client_seq` rows, a block then fits in one log entry.
const BYTES_MAX: usize = 512 * 1024;
/// A response ends after this many bytes, or after [`STEPS_MAX`] threads and blocks.
const RESPONSE_BYTES: usize = 128 * 1024;
const STEPS_MAX: usize = 256;
/// How long a thread is left alone after a command needed one of its blocks, unless the age is shorter.
const RECALLED_MS: u64 = 5 * 60 * 1_000;

/// What to do with the next local messages of a thread.
enum Choice {
    Offload(BlockSpan),
    Merge(ColdBlock),
    /// This message stays local.
    Skip(Seq),
    Nothing,
}

struct Chooser<'a> {
    tables: &'a dyn Tables,
    now: Millis,
    age_ms: u64,
}

impl Chooser<'_> {
    fn age_of(&self, message: MessageId) -> u64 {
        self.now.0.saturating_sub(message.created_at().0)
    }

    fn was_just_recalled(&self, thread: ThreadId) -> Result<bool, TableError> {
        let row = rows::get(self.tables, &ColdThreadKey { thread })?;
        Ok(row.is_some_and(|row| self.now.0.saturating_sub(row.recalled_at.0) < self.age_ms.min(RECALLED_MS)))
    }

    fn choose(&self, thread: ThreadId, from: Seq, newest: &LastMessage, may_merge: bool) -> Result<Choice, TableError> {
        let before = |seq: Seq| Seq(seq.0.saturating_sub(1));
        let rest = keys_of(MessageKey::TAG, BlockSpan { thread, first: from, last: before(newest.seq) });
        let oldest = rows::collect::<MessageKey>(self.tables, &rest, Direction::Forward, 1)?.pop();
        let oldest = oldest.map(|(key, row)| (key.seq, self.age_of(row.meta.id)));
        let Some((first, age)) = oldest.filter(|(_, age)| *age >= self.age_ms) else { return Ok(Choice::Nothing) };
        let following = block_from(self.tables, thread, first)?.map(|(_, row)| row.first);
        let limit = BlockSpan { thread, first, last: before(following.unwrap_or(newest.seq)) };
        let (sizes, is_closed) = self.sizes(limit)?;
        let Some(last) = sizes.keys().next_back().copied() else { return Ok(Choice::Skip(first)) };
        // Extending a block rewrites it, so an active thread collects messages for up to another age.
        let can_grow = !is_closed && following.is_none() && self.age_of(newest.id) < self.age_ms;
        if can_grow && age < 2 * self.age_ms {
            return Ok(Choice::Nothing);
        }
        if may_merge
            && sizes.get(&first).is_some_and(|bytes| *bytes <= BYTES_MAX / 2)
            && let Some(block) = self.small_block_before(thread, first)?
        {
            return Ok(Choice::Merge(block));
        }
        Ok(Choice::Offload(BlockSpan { thread, first, last }))
    }

    /// The sizes of the first messages of `limit` that can form a block, and whether no later message can join them.
    fn sizes(&self, limit: BlockSpan) -> Result<(BTreeMap<Seq, usize>, bool), TableError> {
        let (mut sizes, mut bytes, mut is_closed) = (BTreeMap::new(), 0, false);
        rows::scan::<MessageKey>(self.tables, &keys_of(MessageKey::TAG, limit), Direction::Forward, |key, value| {
            let row = rows::decode::<MessageKey>(Bytes::copy_from_slice(value))?;
            if self.age_of(row.meta.id) < self.age_ms {
                return Ok(Break(()));
            }
            is_closed = row.is_streaming() || (row.expires_at.is_some() && !row.meta.deleted);
            if !is_closed {
                sizes.insert(key.seq, 0_usize);
                bytes += value.len();
                is_closed = sizes.len() == MESSAGES_MAX || bytes > BYTES_MAX;
            }
            Ok(if is_closed { Break(()) } else { Continue(()) })
        })?;
        let Some(last) = sizes.keys().next_back().copied() else { return Ok((sizes, is_closed)) };
        for range in FAMILIES.map(|tag| keys_of(tag, BlockSpan { last, ..limit })) {
            let mut scanned = 0;
            self.tables.scan(&range.from, &range.to, Direction::Forward, &mut |key, value| {
                if let Ok(message) = message_of(key) {
                    *sizes.entry(message.seq).or_default() += key.len() + value.len();
                }
                scanned += key.len() + value.len();
                if scanned > BYTES_MAX { Break(()) } else { Continue(()) }
            })?;
        }
        let mut total = 0_usize;
        sizes.retain(|_, bytes| {
            total += *bytes;
            total <= BYTES_MAX
        });
        Ok((sizes, is_closed || total > BYTES_MAX))
    }

    /// The block that immediately precedes a message, if it is partial or shorter than a page.
    fn small_block_before(&self, thread: ThreadId, seq: Seq) -> Result<Option<ColdBlock>, TableError> {
        let earlier = KeyWriter::of::<ColdBlockKey>().thread(thread).numbers(Seq(0), seq);
        let Some((key, row)) = rows::collect::<ColdBlockKey>(self.tables, &earlier, Direction::Backward, 1)?.pop()
        else {
            return Ok(None);
        };
        let between =
            keys_of(MessageKey::TAG, BlockSpan { thread, first: key.last, last: Seq(seq.0.saturating_sub(1)) });
        let is_small = row.messages < PAGE_MAX && row.location.length as usize <= BYTES_MAX / 2;
        Ok(((is_small || row.partial.is_some()) && !rows::any(self.tables, &between)?).then(|| key.block(&row)))
    }
}

impl Lookup for ColdCandidatesQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ColdCandidates, Stop> {
        let mut found = ColdCandidates::default();
        let Some(after_s) = rows::get(tables, &ColdShardKey)?.and_then(|policy| policy.after_s) else {
            return Ok(found);
        };
        let chooser = Chooser { tables, now, age_ms: u64::from(after_s) * 1_000 };
        let mut heads = KeyWriter::of::<HeadKey>().range();
        if let Some(thread) = self.cursor.thread {
            heads.from = HeadKey { thread }.encode();
        }
        let (mut steps, mut bytes) = (0, 0);
        for (HeadKey { thread }, head) in rows::collect::<HeadKey>(tables, &heads, Direction::Forward, STEPS_MAX + 1)? {
            let mut from = if self.cursor.thread == Some(thread) { self.cursor.from } else { Seq(0) };
            loop {
                if steps == STEPS_MAX || bytes >= RESPONSE_BYTES || found.merge.is_some() {
                    return Ok(ColdCandidates { next: Some(OffloadCursor { thread: Some(thread), from }), ..found });
                }
                steps += 1;
                let (Some(newest), false) = (&head.last, chooser.was_just_recalled(thread)?) else { break };
                match chooser.choose(thread, from, newest, steps > 1 || !self.skips_merge)? {
                    Choice::Offload(span) => {
                        let content = Bytes::from(LocalBlock::read(tables, span)?.rows.to_wire());
                        bytes += content.len();
                        found.blocks.push(BlockContent { span, content });
                        from = span.last.next();
                    }
                    Choice::Merge(block) => (found.merge, from) = (Some(block), block.span.first),
                    Choice::Skip(seq) => from = seq.next(),
                    Choice::Nothing => break,
                }
            }
        }
        Ok(found)
    }
}
