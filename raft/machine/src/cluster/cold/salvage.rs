//! Rebuilding a lost or damaged segment from other copies of its blocks.
//!
//! Segment A is rewritten as B, and B is lost. A backup still has A, whose unchanged blocks have the checksums that the shard stores
//! for B. [`Salvage`] writes them at their offsets in B, so the repair changes no row and works without a running cluster.
//!
//! Owns: recognizing blocks in any segment or set of rows, and assembling the result.
//! Must not know: where copies are stored.
//! Invariants: only content with a block's checksum is used. A repair keeps the rest of the object, which another shard or backup
//! may need.

use super::offload::LocalBlock;
use super::{codec, message_of};
use crate::engine::rows::key::Key;
use crate::engine::rows::message::MessageKey;
use crate::engine::tables::{MemoryTables, TableError, Tables};
use bytes::Bytes;
use messenger_proto::cold::{BlockLocation, BlockSpan, SegmentId, StoredBlock};
use messenger_proto::restore::{Row, Rows};
use messenger_proto::slot::Slot;
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;

/// The blocks that are needed from each segment, in order of id.
pub type NeededBlocks = Vec<(SegmentId, Vec<StoredBlock>)>;

/// Groups blocks by their segments.
pub fn by_segment(blocks: impl IntoIterator<Item = StoredBlock>) -> NeededBlocks {
    let mut segments: BTreeMap<SegmentId, Vec<StoredBlock>> = BTreeMap::new();
    for block in blocks {
        segments.entry(block.block.location.segment).or_default().push(block);
    }
    segments.into_iter().collect()
}

/// A block that was found without its location. Its content is not verified.
#[derive(Debug, Clone)]
pub struct FoundBlock {
    /// Its messages.
    pub span: BlockSpan,
    /// Its rows.
    pub rows: Vec<Row>,
    stored: Bytes,
}

fn block_at(object: &Bytes, position: usize) -> Option<FoundBlock> {
    let stored = object.slice_ref(codec::framed(object.get(position..)?)?);
    let Rows { rows } = Rows::decode_from(codec::decompress(&stored).unwrap_or_else(|| stored.clone())).ok()?;
    let mut messages = rows.iter().filter(|row| row.key.first() == Some(&MessageKey::TAG));
    let first = message_of(&messages.next()?.key).ok()?;
    let last = messages.next_back().map_or(Ok(first), |row| message_of(&row.key)).ok()?;
    Some(FoundBlock { span: BlockSpan { thread: first.thread, first: first.seq, last: last.seq }, rows, stored })
}

/// The readable blocks of a segment. Damage is skipped byte by byte.
#[must_use]
pub fn blocks_in(object: &Bytes) -> Vec<FoundBlock> {
    let (mut found, mut position) = (Vec::new(), codec::HEADER_BYTES);
    while position < object.len() {
        let block = block_at(object, position);
        position += block.as_ref().map_or(1, |block| 4 + block.stored.len());
        found.extend(block);
    }
    found
}

fn overlap(one: BlockSpan, other: BlockSpan) -> bool {
    one.thread == other.thread && one.first <= other.last && other.first <= one.last
}

/// The search for the blocks that one copy of a segment lacks.
#[derive(Debug, Clone)]
pub struct Salvage {
    segment: SegmentId,
    /// The existing object, or an original that replaces it.
    object: Bytes,
    is_sound: bool,
    is_replaced: bool,
    lacking: Vec<StoredBlock>,
    found: Vec<(BlockLocation, Bytes)>,
    /// Blocks with only some of the messages of a lacking one, which was extended later.
    fragments: Vec<FoundBlock>,
}

impl Salvage {
    /// Compares the existing object, if any, with the blocks that it must have.
    #[must_use]
    pub fn new(segment: SegmentId, blocks: &[StoredBlock], existing: Option<Bytes>) -> Self {
        let object = existing.unwrap_or_default();
        let lacking: Vec<_> =
            blocks.iter().filter(|it| codec::extract(&object, &it.block).is_none()).copied().collect();
        let is_sound = lacking.is_empty() && codec::is_intact(segment, &object);
        Self { segment, object, is_sound, is_replaced: false, lacking, found: Vec::new(), fragments: Vec::new() }
    }

    /// The segment.
    #[must_use]
    pub fn segment(&self) -> SegmentId {
        self.segment
    }

    /// Whether the existing object needs no repair.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.is_sound
    }

    /// Whether further copies cannot improve the result.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.is_sound || self.is_replaced
    }

    /// Whether every block has been found.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.lacking.is_empty()
    }

    /// The number of messages that have not been found.
    #[must_use]
    pub fn lost_messages(&self) -> u64 {
        self.lacking.iter().map(|it| u64::from(it.messages)).sum()
    }

    /// The slots of the lacking blocks.
    pub fn slots(&self) -> impl Iterator<Item = Slot> {
        self.lacking.iter().map(|it| Slot::of_thread(it.block.span.thread))
    }

    /// Whether any of these messages is lacking.
    #[must_use]
    pub fn lacks(&self, span: BlockSpan) -> bool {
        self.lacking.iter().any(|it| overlap(it.block.span, span))
    }

    /// Uses another copy of the same segment.
    pub fn offer_copy(&mut self, object: Option<Bytes>) {
        let Some(object) = object.filter(|_| !self.is_settled()) else { return };
        self.lacking.retain(|StoredBlock { block, .. }| {
            let stored = codec::extract(&object, block).and_then(|_| codec::stored_bytes(&object, &block.location));
            stored.map(|stored| self.found.push((block.location, stored))).is_none()
        });
        if self.is_complete() && codec::is_original(self.segment, &object) {
            (self.object, self.is_replaced) = (object, true);
        }
    }

    /// Uses the blocks of any segment.
    pub fn offer_blocks(&mut self, blocks: &[FoundBlock]) {
        for block in blocks {
            for wanted in
                self.lacking.iter().filter(|it| overlap(it.block.span, block.span)).copied().collect::<Vec<_>>()
            {
                if codec::content_of(&wanted.block.location, &block.stored).is_some() {
                    self.accept(wanted, Some(block.stored.clone()));
                } else {
                    self.accept(wanted, reassemble(wanted, &block.rows, &[]));
                }
            }
            if self.lacks(block.span) && self.fragments.iter().all(|known| known.stored != block.stored) {
                self.fragments.push(block.clone());
            }
        }
    }

    /// Uses the rows of a shard from before the messages were offloaded.
    ///
    /// # Errors
    /// [`TableError`] if the rows cannot be read.
    pub fn offer_rows(&mut self, tables: &dyn Tables) -> Result<(), TableError> {
        for wanted in self.lacking.clone() {
            let local = LocalBlock::read(tables, content_span(wanted))?.rows.rows;
            let mut fragments = self.fragments.iter().filter(|it| overlap(it.span, wanted.block.span));
            let stored = reassemble(wanted, &[], &local)
                .or_else(|| fragments.find_map(|it| reassemble(wanted, &it.rows, &local)));
            self.accept(wanted, stored);
        }
        Ok(())
    }

    fn accept(&mut self, wanted: StoredBlock, stored: Option<Bytes>) {
        if let Some(stored) = stored {
            self.lacking.retain(|other| *other != wanted);
            self.found.push((wanted.block.location, stored));
        }
    }

    /// The object to store; `None` if nothing can be improved.
    #[must_use]
    pub fn repaired(&self) -> Option<Bytes> {
        if self.is_settled() {
            return self.is_replaced.then(|| self.object.clone());
        }
        (self.is_complete() || !self.found.is_empty()).then(|| codec::patch(self.segment, &self.object, &self.found))
    }
}

/// The messages that a block's checksum covers.
fn content_span(StoredBlock { block, content_last, .. }: StoredBlock) -> BlockSpan {
    BlockSpan { last: content_last.unwrap_or(block.span.last), ..block.span }
}

/// The stored form of a block, if these rows include exactly its rows.
fn reassemble(wanted: StoredBlock, cold: &[Row], local: &[Row]) -> Option<Bytes> {
    let block = wanted.block;
    let tables = MemoryTables(cold.iter().chain(local).map(|row| (row.key.to_vec(), row.value.clone())).collect());
    let content = Bytes::from(LocalBlock::read(&tables, content_span(wanted)).ok()?.rows.to_wire());
    let stored = if block.location.compressed.is_some() { codec::compress(&content)? } else { content };
    codec::content_of(&block.location, &stored).map(|_| stored)
}
