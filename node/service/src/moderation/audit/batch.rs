//! Consecutive records of one audit log, for a backup.
//!
//! Owns: finding the records that follow a time and a number.
//! Must not know: where they are stored.
//! Invariants: a position is compared by its time first, because numbers repeat after a disk was replaced or rolled back.

use super::read::beginning;
use super::record::without_body_hash;
use super::segment::{self, Head, Stream};
use messenger_base::operator_api::AuditBatch;
use messenger_proto::ids::Millis;
use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Seek, SeekFrom};
use std::path::Path;

/// A binary search ends at a range of this size.
const SCAN_BYTES: u64 = 16 << 10;

/// The next line, unless it is still being written.
fn next_line(reader: &mut impl BufRead) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    reader.read_until(b'\n', &mut line)?;
    Ok((line.pop() == Some(b'\n')).then_some(line))
}

fn position_of(line: &[u8]) -> Option<(Millis, u64)> {
    Head::of(line).map(|head| (head.at(), head.n))
}

/// Moves to an offset before the first record that follows `after`. It can be within a line.
fn seek_near(reader: &mut BufReader<File>, after: (Millis, u64)) -> io::Result<()> {
    let (mut low, mut high) = (0, reader.get_ref().metadata()?.len());
    while high - low > SCAN_BYTES {
        let middle = u64::midpoint(low, high);
        reader.seek(SeekFrom::Start(middle))?;
        next_line(reader)?;
        if next_line(reader)?.and_then(|line| position_of(&line)).is_some_and(|found| found <= after) {
            low = middle;
        } else {
            high = middle;
        }
    }
    reader.seek(SeekFrom::Start(low)).map(drop)
}

pub(super) fn read(dir: &Path, stream: Stream, after: (Millis, u64), max_bytes: usize) -> io::Result<AuditBatch> {
    let mut lines = String::new();
    for number in beginning(dir, stream, 0, after.0)? {
        let mut reader = match File::open(segment::path(dir, stream, number)) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            file => BufReader::new(file?),
        };
        seek_near(&mut reader, after)?;
        while let Some(line) = next_line(&mut reader)? {
            if position_of(&line).is_none_or(|found| found <= after) {
                continue;
            }
            let line = without_body_hash(&String::from_utf8_lossy(&line));
            if !lines.is_empty() && lines.len() + line.len() >= max_bytes {
                return Ok(AuditBatch { lines, has_more: true });
            }
            lines.push_str(&line);
            lines.push('\n');
        }
    }
    Ok(AuditBatch { lines, has_more: false })
}

#[cfg(test)]
mod tests {
    use super::super::log::{Item, Log, Retention};
    use super::super::record::{Record, tests::record};
    use super::*;
    use std::time::Duration;

    /// Starts the log again, and writes records that share their times in groups of 100.
    fn write(dir: &Path, count: u64, from: u64) {
        let retention = Retention { bytes: 1 << 20, age: Duration::from_hours(24) };
        let mut log = Log::open(dir.to_owned(), Stream::Writes, 1, retention, Millis(from)).unwrap();
        for index in 0..count {
            log.append(Item::Record(&Record { at: Millis(from + index / 100), ..record("ann") })).unwrap();
        }
        log.flush().unwrap();
    }

    fn read_all(dir: &Path, after: &mut (Millis, u64)) -> String {
        let mut all = String::new();
        loop {
            let AuditBatch { lines, has_more } = read(dir, Stream::Writes, *after, 10_000).unwrap();
            assert!(lines.len() <= 10_000);
            *after = lines.lines().last().and_then(|line| position_of(line.as_bytes())).unwrap_or(*after);
            all += &lines;
            if !has_more {
                return all;
            }
        }
    }

    fn stored(dir: &Path) -> Vec<String> {
        let numbers = segment::list(dir, Stream::Writes).unwrap().into_iter();
        numbers.map(|number| std::fs::read_to_string(segment::path(dir, Stream::Writes, number)).unwrap()).collect()
    }

    #[test]
    fn batches_have_every_record_once_across_rotations_restarts_and_a_new_disk() {
        let [old, new] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let (mut after, mut all) = ((Millis(0), 0), String::new());
        for from in [1_000, 2_000] {
            write(old.path(), 700, from);
            all += &read_all(old.path(), &mut after);
        }
        assert!(stored(old.path()).len() > 2, "the log was rotated");
        assert_eq!(all, stored(old.path()).concat());
        assert_eq!(read_all(old.path(), &mut after), "");
        write(new.path(), 3, 3_000);
        assert_eq!(read_all(new.path(), &mut after), stored(new.path()).concat());
    }
}
