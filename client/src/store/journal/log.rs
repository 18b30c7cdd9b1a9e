//! File format of the journal: an append-only log in one file, which crashes cannot damage.
//!
//! Owns: the file, its headers, and that a record is there whole or not at all.
//! Must not know: what a record says.
//! Invariants: what is appended is on disk when it is reported; no bytes but those of a record of this log are taken for one; a log
//! that was damaged after it was written is refused, and never read as a shorter one.
//!
//! Numbers have 8 bytes, the lowest first; checksums are XXH3 with 64 bits.
//!
//! ```text
//! 0       header: "msgstor1", generation, mark, start, copied to, checksum of all that
//! 4096    the same; the valid header of the larger generation counts
//! start   records up to the end of the log: checksum of the rest, mark, length, so many bytes (a multiple of 8)
//! ```
//!
//! The **mark** is a random number of each log, so that what an older one left in the file is none of its records. A record is written
//! behind the last one and synced, and only then the next one is written. So whatever part of it a crash leaves, it is the only one
//! that can be cut, and a whole record behind one that does not read means damage. What is read on opening is synced before it is
//! relied on, and whatever lies behind it is cut off.
//!
//! **Compaction** writes a new log in front of the present one where there is room, else behind it, syncs it, writes its header over
//! the one that does not count, and syncs that. Before that the old log counts, from then on the new one.

use super::window::Window;
use crate::store::{StorageBackend, StoreError};
use std::io;
use xxhash_rust::xxh3::xxh3_64;

const MAGIC: &[u8; 8] = b"msgstor1";
/// Where the second header is: no sector has both.
const SECOND: u64 = 4096;
/// Where logs may begin.
const FIRST_LOG: u64 = 2 * SECOND;
const HEADER: usize = 48;
/// Bytes of a record before what it says.
pub(super) const FRAME: usize = 24;
/// The file grows by so much at a time.
const GROWTH: u64 = if cfg!(test) { 512 } else { 256 << 10 };
/// Bytes that are read at once on opening.
const READ_AT_ONCE: u64 = if cfg!(test) { 100 } else { 256 << 10 };

pub(super) const DAMAGED: StoreError = StoreError::Damaged("stored data is no longer readable");

fn failed(error: io::Error) -> StoreError {
    StoreError::database(error)
}

fn number(bytes: &[u8], at: usize) -> u64 {
    bytes[at..].first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
}

#[derive(Debug, Clone, Copy)]
struct Header {
    generation: u64,
    mark: u64,
    start: u64,
    /// Up to here it was written before the header was.
    copied_to: u64,
}

impl Header {
    fn new(generation: u64, start: u64) -> Self {
        Self { generation, mark: rand::random(), start, copied_to: start }
    }

    fn to_bytes(self) -> Vec<u8> {
        let Self { generation, mark, start, copied_to } = self;
        let mut bytes = MAGIC.to_vec();
        bytes.extend([generation, mark, start, copied_to].iter().flat_map(|number| number.to_le_bytes()));
        bytes.extend(xxh3_64(&bytes).to_le_bytes());
        bytes
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let valid = bytes.starts_with(MAGIC) && number(bytes, HEADER - 8) == xxh3_64(&bytes[..HEADER - 8]);
        let [generation, mark, start, copied_to] = [8, 16, 24, 32].map(|at| number(bytes, at));
        valid.then_some(Self { generation, mark, start, copied_to })
    }

    fn place(self) -> u64 {
        self.generation % 2 * SECOND
    }
}

/// A new log that is not in force yet.
pub(super) struct Copy {
    header: Header,
    /// It must not go beyond this.
    limit: u64,
}

impl Copy {
    pub(super) fn end(&self) -> u64 {
        self.header.copied_to
    }
}

pub(super) struct Log {
    file: Box<dyn StorageBackend>,
    length: u64,
    header: Header,
    end: u64,
    /// A write failed in a way that leaves open what is on disk.
    is_broken: bool,
}

impl Log {
    /// Reads the whole log; `take` is given where each record's content lies, and the content. An empty file becomes a log.
    pub(super) fn open(
        file: Box<dyn StorageBackend>,
        mut take: impl FnMut(u64, &[u8]) -> Result<(), StoreError>,
    ) -> Result<Self, StoreError> {
        let length = file.len().map_err(failed)?;
        let mut head = vec![0; length.min(FIRST_LOG) as usize];
        file.read(0, &mut head).map_err(failed)?;
        let is_short = length <= FIRST_LOG;
        head.resize(FIRST_LOG as usize, 0);
        let known = [0, SECOND].iter().filter_map(|at| Header::from_bytes(&head[*at as usize..]));
        let mut log = match known.max_by_key(|header| header.generation) {
            Some(header) => Self { file, length, header, end: header.start, is_broken: false },
            None if is_short && is_unborn(&head) => Self::create(file)?,
            None => {
                return Err(StoreError::Database("the file has an unknown format and was not modified".into()));
            }
        };
        let mut window = Window::new(READ_AT_ONCE);
        while let Some(content) = log.record(&mut window, log.end)? {
            take(log.end + FRAME as u64, content)?;
            log.end += (FRAME + content.len()) as u64;
        }
        if log.end < log.header.copied_to || log.goes_on(&mut window)? {
            return Err(DAMAGED);
        }
        // A process that died may have left what was read to the system alone.
        log.file.sync_data().map_err(failed)?;
        if log.end != log.length {
            // Of a record that was cut nothing stays, so that no zeros which the file grows by can ever complete it. An older log may
            // lie there too: it had to stay until the present header was on disk.
            log.resize(log.end)?;
            log.file.sync_data().map_err(failed)?;
        }
        Ok(log)
    }

    fn create(file: Box<dyn StorageBackend>) -> Result<Self, StoreError> {
        let header = Header::new(0, FIRST_LOG);
        file.set_len(FIRST_LOG).map_err(failed)?;
        file.write(header.place(), &header.to_bytes()).map_err(failed)?;
        file.sync_data().map_err(failed)?;
        Ok(Self { file, length: FIRST_LOG, header, end: FIRST_LOG, is_broken: false })
    }

    /// What the record there says, if there is one.
    fn record<'w>(&self, window: &'w mut Window, at: u64) -> Result<Option<&'w [u8]>, StoreError> {
        let Some(room) = self.length.checked_sub(at + FRAME as u64) else { return Ok(None) };
        let frame = self.read(window, at, FRAME)?;
        let (checksum, mark, length) = (number(frame, 0), number(frame, 8), number(frame, 16));
        if mark != self.header.mark || length > room {
            return Ok(None);
        }
        let record = self.read(window, at, FRAME + length as usize)?;
        Ok((checksum == xxh3_64(&record[8..])).then_some(&record[FRAME..]))
    }

    /// Whether there is anything of this log behind its end.
    fn goes_on(&self, window: &mut Window) -> Result<bool, StoreError> {
        // What was cut has its own mark in its frame.
        for at in (self.end + FRAME as u64..self.length.saturating_sub(7)).step_by(8) {
            if number(self.read(window, at, 8)?, 0) == self.header.mark {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(super) fn read<'w>(&self, window: &'w mut Window, at: u64, count: usize) -> Result<&'w [u8], StoreError> {
        window.get(&*self.file, self.length, at, count).map_err(failed)
    }

    /// Where the next record begins.
    pub(super) fn end(&self) -> u64 {
        self.end
    }

    pub(super) fn size(&self) -> u64 {
        self.end - self.header.start
    }

    /// Makes room for what ends there.
    fn grow(&mut self, end: u64) -> Result<(), StoreError> {
        if end > self.length {
            self.resize(end.next_multiple_of(GROWTH))?;
        }
        Ok(())
    }

    fn resize(&mut self, length: u64) -> Result<(), StoreError> {
        self.file.set_len(length).map_err(failed)?;
        self.length = length;
        Ok(())
    }

    /// Appends a record, whose first bytes are kept free for its frame. It is on disk when this comes back.
    pub(super) fn append(&mut self, record: &mut Vec<u8>) -> Result<(), StoreError> {
        if self.is_broken {
            return Err(StoreError::Database("an earlier write failed; reopen the store".into()));
        }
        fill_frame(record, self.header.mark);
        let end = self.end + record.len() as u64;
        self.grow(end)?;
        // After a failure nobody knows what is on disk, and that a later sync succeeds does not say it.
        self.is_broken = true;
        self.file.write(self.end, record).map_err(failed)?;
        self.file.sync_data().map_err(failed)?;
        (self.end, self.is_broken) = (end, false);
        Ok(())
    }

    /// A new log for so many bytes.
    pub(super) fn begin_copy(&self, size: u64) -> Copy {
        let is_before = FIRST_LOG + size <= self.header.start;
        let (start, limit) = if is_before { (FIRST_LOG, self.header.start) } else { (self.end, u64::MAX) };
        Copy { header: Header::new(self.header.generation + 1, start), limit }
    }

    /// Appends a record to a new log.
    pub(super) fn copy(&mut self, copy: &mut Copy, record: &mut Vec<u8>) -> Result<(), StoreError> {
        fill_frame(record, copy.header.mark);
        let end = copy.end() + record.len() as u64;
        if end > copy.limit {
            return Err(StoreError::Database("not enough space to compact the log".into()));
        }
        self.grow(end)?;
        self.file.write(copy.end(), record).map_err(failed)?;
        copy.header.copied_to = end;
        Ok(())
    }

    /// Puts a new log in force.
    pub(super) fn switch(&mut self, copy: &Copy) -> Result<(), StoreError> {
        self.file.sync_data().map_err(failed)?;
        // Until it is known which header is on disk, neither log may go on.
        self.is_broken = true;
        self.file.write(copy.header.place(), &copy.header.to_bytes()).map_err(failed)?;
        self.file.sync_data().map_err(failed)?;
        // The older header goes, so that it never counts again should the newer one be damaged. This is on disk with the next commit.
        self.file.write(self.header.place(), &[0; HEADER]).map_err(failed)?;
        let length = copy.end().next_multiple_of(GROWTH);
        if length < self.length {
            self.resize(length)?;
        }
        (self.header, self.end, self.is_broken) = (copy.header, copy.end(), false);
        Ok(())
    }
}

/// Fills in what a record begins with, and fills it up.
fn fill_frame(record: &mut Vec<u8>, mark: u64) {
    record.resize(record.len().next_multiple_of(8), 0);
    let length = (record.len() - FRAME) as u64;
    record[8..16].copy_from_slice(&mark.to_le_bytes());
    record[16..FRAME].copy_from_slice(&length.to_le_bytes());
    // The mark is part of it: an older record may lie at the very same place, and a cut write may give it this log's mark.
    let checksum = xxh3_64(&record[8..]);
    record[..8].copy_from_slice(&checksum.to_le_bytes());
}

/// Whether the start of a file is what a crash leaves of one that was just made.
fn is_unborn(head: &[u8]) -> bool {
    let written = head.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    written <= HEADER && (head.starts_with(MAGIC) || MAGIC.starts_with(&head[..written]))
}
