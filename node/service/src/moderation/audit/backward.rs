//! Reading an audit log from its end.
//!
//! Owns: finding where to start, and visiting the lines before that in reverse.
//! Must not know: which records a query wants.
//! Invariants: numbers and times never decrease within a log, so the start is found by binary search, without reading what is newer.

use super::record::LINE_MAX;
use super::segment::{self, Head, Stream};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// The bytes that are read at a time. It exceeds [`LINE_MAX`].
const BLOCK: u64 = 64 * 1024;

/// Visits a log's lines, newest first, until `visit` returns false. It starts within a block of the newest line that is not skipped,
/// so `visit` must check the first lines itself.
pub(super) fn lines(
    dir: &Path,
    stream: Stream,
    is_skipped: impl Fn(&Head) -> bool,
    mut visit: impl FnMut(&[u8]) -> bool,
) -> io::Result<()> {
    let numbers = match segment::list(dir, stream) {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        numbers => numbers?,
    };
    for number in numbers.into_iter().rev() {
        let file = match File::open(segment::path(dir, stream, number)) {
            // Its retention has just ended.
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            file => file?,
        };
        if Head::of(&segment::first_line(dir, stream, number).unwrap_or_default()).is_some_and(|it| is_skipped(&it)) {
            continue;
        }
        if !visit_before(&file, find_end(&file, &is_skipped)?, &mut visit)? {
            break;
        }
    }
    Ok(())
}

fn read(file: &File, from: u64, to: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; usize::try_from(to - from).map_err(io::Error::other)?];
    file.read_exact_at(&mut bytes, from)?;
    Ok(bytes)
}

/// An offset after which all lines are skipped.
fn find_end(file: &File, is_skipped: impl Fn(&Head) -> bool) -> io::Result<u64> {
    let (mut low, mut high) = (0, file.metadata()?.len());
    while high - low > BLOCK {
        let middle = low + (high - low) / 2;
        let bytes = read(file, middle, middle + 2 * LINE_MAX as u64)?;
        let mut parts = bytes.split(|byte| *byte == b'\n');
        let start = middle + parts.next().map_or(0, <[u8]>::len) as u64 + 1;
        if parts.next().and_then(Head::of).is_some_and(|head| is_skipped(&head)) {
            high = start;
        } else {
            low = middle;
        }
    }
    Ok(high)
}

/// Visits the complete lines before an offset. Returns false if `visit` did.
fn visit_before(file: &File, mut end: u64, visit: &mut impl FnMut(&[u8]) -> bool) -> io::Result<bool> {
    while end > 0 {
        let start = end.saturating_sub(BLOCK);
        let bytes = read(file, start, end)?;
        let mut lines = bytes.split_inclusive(|byte| *byte == b'\n');
        // The first line may begin in the previous block, which then ends with it. A damaged block without a line is skipped.
        let partial = if start > 0 { lines.next().map_or(0, <[u8]>::len) } else { 0 };
        end = if partial == bytes.len() { start } else { start + partial as u64 };
        // The writer may not have finished the last line.
        if !lines.rev().filter_map(|line| line.strip_suffix(b"\n")).all(&mut *visit) {
            return Ok(false);
        }
    }
    Ok(true)
}
