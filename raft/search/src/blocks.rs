//! The checksummed blocks in which every index file is stored.
//!
//! Layout: blocks of 4,096 bytes, each with its checksum in the last 8. The last block is always shorter, even if it has no data.
//! Owns: that layout.
//! Must not know: what the files contain, or where they are.
//! Invariants: a read returns the bytes that were written, or an error. A checksum covers the file's name and the block's number,
//! so it also detects a block in the wrong location.

use std::io::{self, Write};
use std::ops::Range;
use std::path::Path;
use tantivy::directory::{AntiCallToken, TerminatingWrite};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

const BLOCK_BYTES: usize = 4_096;
const CHECKSUM_BYTES: usize = 8;
const DATA_BYTES: usize = BLOCK_BYTES - CHECKSUM_BYTES;

/// The layout of one file.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Blocks {
    seed: u64,
}

impl Blocks {
    pub(crate) fn of(name: &Path) -> Self {
        Self { seed: xxh3_64(name.as_os_str().as_encoded_bytes()) }
    }

    fn checksum(self, number: usize, data: &[u8]) -> [u8; CHECKSUM_BYTES] {
        xxh3_64_with_seed(data, self.seed.wrapping_add(number as u64)).to_le_bytes()
    }

    /// The number of data bytes in a file of this size.
    pub(crate) fn data_bytes(file_bytes: usize) -> io::Result<usize> {
        let last = (file_bytes % BLOCK_BYTES).checked_sub(CHECKSUM_BYTES).ok_or_else(|| damaged("it is truncated"))?;
        Ok(file_bytes / BLOCK_BYTES * DATA_BYTES + last)
    }

    /// The stored form of a whole file.
    pub(crate) fn encode(self, data: &[u8]) -> io::Result<Vec<u8>> {
        let mut writer = BlockWriter::new(self, Vec::new());
        writer.write_all(data)?;
        writer.end_block()?;
        Ok(writer.file)
    }

    /// Reads and verifies a range of the data. `read_at` fills a buffer from an offset of the file, which has `file_bytes`.
    pub(crate) fn read(
        self,
        range: Range<usize>,
        file_bytes: usize,
        read_at: impl FnOnce(&mut [u8], u64) -> io::Result<()>,
    ) -> io::Result<Vec<u8>> {
        if range.start > range.end || range.end > Self::data_bytes(file_bytes)? {
            return Err(damaged("it is too short"));
        }
        let (first, last) = (range.start / DATA_BYTES, range.end / DATA_BYTES);
        let mut buffer = vec![0; file_bytes.min((last + 1) * BLOCK_BYTES) - first * BLOCK_BYTES];
        read_at(&mut buffer, (first * BLOCK_BYTES) as u64)?;
        let mut length = 0;
        for (number, start) in (first..).zip((0..buffer.len()).step_by(BLOCK_BYTES)) {
            let end = buffer.len().min(start + BLOCK_BYTES) - CHECKSUM_BYTES;
            if buffer[end..end + CHECKSUM_BYTES] != self.checksum(number, &buffer[start..end]) {
                return Err(damaged("a checksum does not match"));
            }
            let offset = number * DATA_BYTES;
            let wanted = start + range.start.saturating_sub(offset)..end.min(start + range.end - offset);
            buffer.copy_within(wanted.clone(), length);
            length += wanted.len();
        }
        buffer.truncate(length);
        // A search holds many short posting lists at once.
        buffer.shrink_to_fit();
        Ok(buffer)
    }
}

fn damaged(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

/// Writes a file in blocks.
pub(crate) struct BlockWriter<W> {
    blocks: Blocks,
    file: W,
    /// The number and the data of the block that is not full yet.
    number: usize,
    data: Vec<u8>,
}

impl<W: Write> BlockWriter<W> {
    pub(crate) fn new(blocks: Blocks, file: W) -> Self {
        Self { blocks, file, number: 0, data: Vec::with_capacity(DATA_BYTES) }
    }

    fn end_block(&mut self) -> io::Result<()> {
        self.file.write_all(&self.data)?;
        self.file.write_all(&self.blocks.checksum(self.number, &self.data))?;
        self.number += 1;
        self.data.clear();
        Ok(())
    }
}

impl<W: Write> Write for BlockWriter<W> {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        let count = data.len().min(DATA_BYTES - self.data.len());
        self.data.extend_from_slice(&data[..count]);
        if self.data.len() == DATA_BYTES {
            self.end_block()?;
        }
        Ok(count)
    }

    /// Keeps the unfinished block, since the library reads a file only after it has terminated it.
    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl<W: TerminatingWrite> TerminatingWrite for BlockWriter<W> {
    fn terminate_ref(&mut self, token: AntiCallToken) -> io::Result<()> {
        self.end_block()?;
        self.file.terminate_ref(token)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn read(blocks: Blocks, file: &[u8], range: Range<usize>) -> io::Result<Vec<u8>> {
        blocks.read(range, file.len(), |buffer, at| {
            buffer.copy_from_slice(&file[at as usize..][..buffer.len()]);
            Ok(())
        })
    }

    fn offset() -> impl Strategy<Value = usize> {
        prop_oneof![
            0..3 * DATA_BYTES,
            (0_usize..3, 0_usize..3).prop_map(|(n, d)| (n * DATA_BYTES + d).saturating_sub(1))
        ]
    }

    proptest! {
        #[test]
        fn a_read_returns_what_was_written_or_fails(mut ends in [offset(), offset(), offset()], at: prop::sample::Index) {
            ends.sort_unstable();
            let [start, end, length] = ends;
            let (blocks, data) = (Blocks::of(Path::new("a")), (0..length).map(|n| (n % 251) as u8).collect::<Vec<_>>());
            let mut file = blocks.encode(&data).unwrap();
            prop_assert_eq!(Blocks::data_bytes(file.len()).unwrap(), length);
            prop_assert_eq!(&read(blocks, &file, start..end).unwrap()[..], &data[start..end]);
            prop_assert!(read(Blocks::of(Path::new("b")), &file, start..end).is_err());

            let at = at.index(file.len());
            let last_block = |length| read(blocks, &file[..at], length..length);
            prop_assert!(Blocks::data_bytes(at).and_then(last_block).is_err());
            file[at] ^= 1;
            prop_assert!(read(blocks, &file, 0..length).is_err());
        }
    }
}
