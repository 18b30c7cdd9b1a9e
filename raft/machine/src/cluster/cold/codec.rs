//! The formats of blocks and segments.
//!
//! A block is an encoded [`Rows`], in key order. A segment is `MSGCOLD1 | id BE128 | (length BE32 | block)* | checksum`.
//! Checksums are XXH3-128. The shard stores that of each block, so a range of a segment can be verified alone. A block may be stored as
//! a Zstandard frame, and its checksum is that of the uncompressed rows. A rebuilt segment can have holes, and its last length is 0.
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
/// The length of the magic number and the id.
pub(super) const HEADER_BYTES: usize = 24;
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
const ZSTD_LEVEL: i32 = 3;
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
pub fn encode_segment(segment: SegmentId, blocks: &[BlockContent], uses_zstd: bool) -> (Bytes, Vec<ColdBlock>) {
    let (mut object, mut located) = (header(segment), Vec::new());
    for BlockContent { span, content } in blocks {
        let frame = if uses_zstd { compress(content) } else { None };
        let (length, compressed) = (content.len() as u32, frame.as_ref().map(|frame| frame.len() as u32));
        object.extend(compressed.unwrap_or(length).to_be_bytes());
        let location =
            BlockLocation { segment, offset: object.len() as u32, length, checksum: checksum(content), compressed };
        located.push(ColdBlock { span: *span, location });
        object.extend_from_slice(frame.as_ref().unwrap_or(content));
    }
    let trailer = checksum(&object);
    object.extend(trailer);
    (object.into(), located)
}

fn header(segment: SegmentId) -> Vec<u8> {
    [MAGIC, &segment.0.to_be_bytes()[..]].concat()
}

/// Whether an object has this id and matches its own checksum.
#[must_use]
pub fn is_intact(segment: SegmentId, object: &[u8]) -> bool {
    let parts = object.split_last_chunk::<16>();
    parts.is_some_and(|(body, trailer)| body.starts_with(&header(segment)) && checksum(body) == *trailer)
}

/// Extracts a block from its segment; `None` if the block is damaged.
#[must_use]
pub fn extract(object: &Bytes, ColdBlock { span, location }: &ColdBlock) -> Option<BlockContent> {
    Some(BlockContent { span: *span, content: content_of(location, &stored_bytes(object, location)?)? })
}

pub(super) fn stored_bytes(object: &Bytes, location: &BlockLocation) -> Option<Bytes> {
    let range = location.range();
    object.get(range.start as usize..range.end as usize).map(|stored| object.slice_ref(stored))
}

/// The encoded rows in a block's stored bytes; `None` unless they have the checksum of `location`.
#[must_use]
pub fn content_of(location: &BlockLocation, stored: &Bytes) -> Option<Bytes> {
    let content = match location.compressed {
        Some(length) => decompress(stored).filter(|_| stored.len() == length as usize)?,
        None => stored.clone(),
    };
    (checksum(&content) == location.checksum).then_some(content)
}

/// Returns `None` if compression saves nothing.
pub(super) fn compress(content: &[u8]) -> Option<Bytes> {
    zstd::bulk::compress(content, ZSTD_LEVEL).ok().filter(|frame| frame.len() < content.len()).map(Bytes::from)
}

pub(super) fn decompress(stored: &[u8]) -> Option<Bytes> {
    let length = zstd::zstd_safe::get_frame_content_size(stored.starts_with(&ZSTD_MAGIC).then_some(stored)?).ok()??;
    zstd::bulk::decompress(stored, length.min(ASSET_PART) as usize).ok().map(Bytes::from)
}

/// The stored block that follows a length.
pub(super) fn framed(bytes: &[u8]) -> Option<&[u8]> {
    let (length, rest) = bytes.split_first_chunk::<4>()?;
    rest.get(..u32::from_be_bytes(*length) as usize).filter(|stored| !stored.is_empty())
}

/// Whether an object is the segment as it was first written. An intact segment that was rebuilt may lack blocks.
#[must_use]
pub fn is_original(segment: SegmentId, object: &[u8]) -> bool {
    let Some(mut rest) = object.get(HEADER_BYTES..object.len().saturating_sub(16)) else { return false };
    while let Some(stored) = framed(rest) {
        rest = &rest[4 + stored.len()..];
    }
    rest.is_empty() && is_intact(segment, object)
}

/// Writes stored blocks into what remains of a segment, and makes the result intact.
pub(super) fn patch(segment: SegmentId, remains: &[u8], blocks: &[(BlockLocation, Bytes)]) -> Bytes {
    let mut object = remains[..remains.len() - if is_intact(segment, remains) { 16 } else { 0 }].to_vec();
    let mut write = |start: usize, bytes: &[u8]| {
        object.resize(object.len().max(start + bytes.len()), 0);
        object[start..][..bytes.len()].copy_from_slice(bytes);
    };
    write(0, &header(segment));
    for (location, stored) in blocks {
        write(
            (location.offset as usize).saturating_sub(4),
            &[&(stored.len() as u32).to_be_bytes(), &stored[..]].concat(),
        );
    }
    if !is_intact(segment, &object) {
        object.extend([0; 4]);
        object.truncate(ASSET_PART as usize - 16);
        object.extend(checksum(&object));
    }
    object.into()
}
