//! Encoding of a shard's rows between a node and the maker of a backup.
//!
//! Owns: the frames, and taking them out of bytes that come in whatever pieces; what is told of an earlier backup.
//! Must not know: HTTP, where rows come from or go.
//! Invariants: what ends without an end was cut; a frame is bounded, and so is what is held of one that is yet to come.
//!
//! `length BE32 | frame`

use super::chunks::{CUT_AT, ChunkName};
use bytes::{Buf, Bytes, BytesMut};
use messenger_proto::ids::LogIndex;
use messenger_proto::limits::BODY_MAX;
use messenger_proto::split::Extent;
use messenger_proto::wire::Wire;
use messenger_proto::{wire_enum, wire_struct};

/// Bytes of a frame at most: the rows of a message are no longer than the request that made it.
const FRAME_MAX: usize = CUT_AT + 2 * BODY_MAX;

wire_enum! {
    /// What comes of a shard, in the order of its rows.
    pub enum ShardFrame {
        /// Rows that whoever asked has.
        1 => Known(KnownChunk),
        2 => Chunk(NewChunk),
        /// There are no more.
        3 => End(ShardEnd),
        /// The first frame of a shard that has split. A release that does not know splits fails here, instead of making a backup
        /// that lacks slots.
        4 => Extent(Extent),
    }
}

wire_struct! {
    /// See [`ShardFrame::Known`].
    pub struct KnownChunk {
        1 => name: Bytes,
        2 => bytes: u64,
        3 => rows: u32,
        /// The key of its first row.
        4 => first: Bytes,
    }
}

wire_struct! {
    /// See [`ShardFrame::Chunk`].
    pub struct NewChunk {
        1 => content: Bytes,
        2 => rows: u32,
        /// The key of its first row; nothing from a node of the first release.
        3 => first: Bytes,
    }
}

wire_struct! {
    /// See [`ShardFrame::End`].
    pub struct ShardEnd {
        1 => rows: u64,
        /// [`messenger_proto::restore::chain`] over all of them.
        2 => digest: u64,
        /// The last entry whose effects the rows have.
        3 => applied: LogIndex,
        /// Bytes of rows that were not read, as they did not change since the earlier backup; if there are any, there is no digest.
        4 => unread: u64,
    }
}

wire_struct! {
    /// What somebody has of a shard who wants its rows.
    pub struct Held {
        /// The last entry whose effects an earlier backup has.
        1 => applied: LogIndex,
        /// The chunks of that backup, all of them and in order.
        2 => chunks: Vec<KnownChunk>,
        /// The names of all chunks that need not be sent, 32 bytes each.
        3 => names: Bytes,
        /// The slot after the last one that the shard had in that backup. Its chunks are not reused if the shard has split since.
        4 => end_slot: u32,
    }
}

impl KnownChunk {
    /// What it is called.
    #[must_use]
    pub fn called(&self) -> Option<ChunkName> {
        <[u8; 32]>::try_from(&self.name[..]).ok().map(ChunkName)
    }
}

/// Bytes that are no frames.
#[derive(Debug, thiserror::Error)]
#[error("cannot read the node's response: {0}")]
pub struct BadFrame(&'static str);

/// A frame's bytes.
#[must_use]
pub fn encode(frame: &ShardFrame) -> Bytes {
    let mut bytes = vec![0; 4];
    frame.encode_to(&mut bytes);
    // Far below 4 GiB: see [`FRAME_MAX`].
    let length = (bytes.len() - 4) as u32;
    bytes[..4].copy_from_slice(&length.to_be_bytes());
    bytes.into()
}

/// Puts frames together from pieces.
#[derive(Debug, Default)]
pub struct FrameReader(BytesMut);

impl FrameReader {
    /// Takes another piece.
    pub fn push(&mut self, piece: &[u8]) {
        self.0.extend_from_slice(piece);
    }

    /// The next frame, if all of it is there.
    ///
    /// # Errors
    /// [`BadFrame`].
    pub fn next_frame(&mut self) -> Result<Option<ShardFrame>, BadFrame> {
        let Some(length) = self.0.first_chunk::<4>().map(|length| u32::from_be_bytes(*length) as usize) else {
            return Ok(None);
        };
        if length > FRAME_MAX {
            return Err(BadFrame("a frame is too long"));
        }
        if self.0.len() < 4 + length {
            return Ok(None);
        }
        self.0.advance(4);
        let frame = ShardFrame::decode_from(self.0.split_to(length).freeze());
        frame.map(Some).map_err(|_| BadFrame("a frame is corrupt"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn frames_come_out_of_pieces_of_any_size() {
        let name = ChunkName::of(b"x");
        let known = KnownChunk { name: name.0.to_vec().into(), bytes: 9, rows: 1, first: "k".into() };
        assert_eq!(known.called(), Some(name));
        let frames = [
            ShardFrame::Known(known),
            ShardFrame::Chunk(NewChunk { content: vec![5; 3_000].into(), rows: 7, first: "l".into() }),
            ShardFrame::End(ShardEnd { rows: 8, digest: 3, applied: LogIndex(4), unread: 0 }),
        ];
        let bytes: Vec<u8> = frames.iter().flat_map(encode).collect();
        for size in [1, 3, 1_000, 10_000] {
            let (mut reader, mut seen) = (FrameReader::default(), Vec::new());
            for piece in bytes.chunks(size) {
                reader.push(piece);
                while let Some(frame) = reader.next_frame().unwrap() {
                    seen.push(frame);
                }
            }
            assert_eq!(seen, frames);
        }
    }

    proptest! {
        #[test]
        fn whatever_comes_is_read_or_refused(bytes: Vec<u8>) {
            let mut reader = FrameReader::default();
            reader.push(&bytes);
            while let Ok(Some(_)) = reader.next_frame() {}
        }
    }
}
