//! The formats of blocks and segments.
//!
//! A block is an encoded [`Rows`], in key order. A segment is `MSGCOLD1 | id BE128 | (length BE32 | block)* | checksum`.
//! Checksums are XXH3-128. The shard stores that of each block, so a range of a segment can be verified alone.
//!
//! Owns: encoding and verifying both.
//! Must not know: what the rows mean.
//! Invariants: the formats never change. Equal rows have equal encodings.

use bytes::Bytes;
use messenger_proto::asset::ASSET_PART;
use messenger_proto::cold::{BlockContent, BlockLocation, ColdBlock, SegmentId};
use messenger_proto::restore::{Row, Rows};
use messenger_proto::wire::Wire;
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_128;

const MAGIC: &[u8] = b"MSGCOLD1";
/// The maximum number of blocks in a segment.
pub const SEGMENT_BLOCKS_MAX: usize = 2_048;
/// The maximum total length of a segment's blocks. With its framing, a segment then fits in one part of a file.
pub const SEGMENT_BYTES_MAX: usize = ASSET_PART as usize - 4 * SEGMENT_BLOCKS_MAX - 40;

/// The rows of a block, in key order.
pub type BlockRows = Arc<[Row]>;

/// The checksum of a block or a segment.
#[must_use]
pub fn checksum(bytes: &[u8]) -> [u8; 16] {
    xxh3_128(bytes).to_be_bytes()
}

/// Decodes a block; `None` unless it has the checksum of `location`.
#[must_use]
pub fn decode_block(location: &BlockLocation, content: &Bytes) -> Option<BlockRows> {
    if checksum(content) != location.checksum {
        return None;
    }
    Rows::decode_from(content.clone()).ok().map(|block| block.rows.into())
}

/// Encodes a segment, and returns the locations of its blocks.
#[must_use]
pub fn encode_segment(segment: SegmentId, blocks: &[BlockContent]) -> (Bytes, Vec<ColdBlock>) {
    let (mut object, mut located) = (header(segment), Vec::new());
    for BlockContent { span, content } in blocks {
        let length = content.len() as u32;
        object.extend(length.to_be_bytes());
        let location = BlockLocation { segment, offset: object.len() as u32, length, checksum: checksum(content) };
        located.push(ColdBlock { span: *span, location });
        object.extend_from_slice(content);
    }
    let trailer = checksum(&object);
    object.extend(trailer);
    (object.into(), located)
}

fn header(segment: SegmentId) -> Vec<u8> {
    [MAGIC, &segment.0.to_be_bytes()[..]].concat()
}

/// Whether an object is the complete and undamaged segment with this id.
#[must_use]
pub fn is_intact(segment: SegmentId, object: &[u8]) -> bool {
    let parts = object.split_last_chunk::<16>();
    parts.is_some_and(|(body, trailer)| body.starts_with(&header(segment)) && checksum(body) == *trailer)
}

/// Extracts a block from its segment; `None` if the block is damaged.
#[must_use]
pub fn extract(object: &Bytes, ColdBlock { span, location }: &ColdBlock) -> Option<BlockContent> {
    let content = object.get(location.offset as usize..)?.get(..location.length as usize)?;
    (checksum(content) == location.checksum).then(|| BlockContent { span: *span, content: object.slice_ref(content) })
}
