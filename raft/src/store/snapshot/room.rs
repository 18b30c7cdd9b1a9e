//! Disk space check for incoming snapshots.
//!
//! Owns: how far it may fill the disk, and what was learned from one that would have filled it.
//! Must not know: what it holds.
//! Invariants: what has to be written at any time keeps its reserve; a snapshot for which there was no room is not begun again
//! before there is more of it, or [`REMEMBERED`] has passed, since by then it may be a smaller one.

use crate::snapshot::SnapshotError;
use crate::store::pressure::disk_free;
use std::path::Path;
use std::time::{Duration, Instant};

/// How long a snapshot is taken to be as large as it was.
const REMEMBERED: Duration = Duration::from_mins(10);

/// Bytes that are written between two looks at the disk.
const STEP: u64 = 4 << 20;

/// What came of a group's last snapshot before the disk was full.
#[derive(Debug, Default, Clone, Copy)]
pub(crate) struct Shortage(Option<(u64, Instant)>);

impl Shortage {
    /// So many bytes came, and there were more.
    pub(super) fn note(&mut self, bytes: u64, now: Instant) {
        self.0 = Some((bytes + STEP, now));
    }

    /// Bytes that the next one takes at least, as far as is known.
    pub(super) fn least(self, now: Instant) -> u64 {
        self.0.map_or(0, |(bytes, at)| if now.duration_since(at) < REMEMBERED { bytes } else { 0 })
    }
}

/// Whether a disk has its reserve still once `more` bytes are on it. Without a reserve nothing is asked.
pub(in crate::store) fn check(directory: &Path, reserve: u64, more: u64) -> Result<(), SnapshotError> {
    let needed = reserve.saturating_add(more);
    match disk_free(directory) {
        Some(free) if reserve > 0 && free < needed => Err(SnapshotError::NoRoom { free, needed }),
        _ => Ok(()),
    }
}

/// Room on a disk, taken bit by bit.
pub(super) struct Room<'a> {
    directory: &'a Path,
    reserve: u64,
    /// Bytes for which the disk need not be looked at again.
    granted: u64,
}

impl<'a> Room<'a> {
    pub(super) fn on(directory: &'a Path, reserve: u64) -> Self {
        Self { directory, reserve, granted: 0 }
    }

    /// Takes room for so many bytes, fewer than [`STEP`].
    pub(super) fn take(&mut self, bytes: u64) -> Result<(), SnapshotError> {
        if self.granted < bytes {
            check(self.directory, self.reserve, STEP)?;
            self.granted = STEP;
        }
        self.granted = self.granted.saturating_sub(bytes);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_that_had_no_room_is_taken_for_as_large_for_a_while() {
        let (mut shortage, begun) = (Shortage::default(), Instant::now());
        assert_eq!(shortage.least(begun), 0);
        shortage.note(5_000, begun);
        assert_eq!(shortage.least(begun + REMEMBERED / 2), 5_000 + STEP);
        assert_eq!(shortage.least(begun + REMEMBERED), 0);
    }

    #[test]
    fn the_disk_is_looked_at_again_after_some_bytes() {
        let directory = tempfile::tempdir().unwrap();
        let mut room = Room::on(directory.path(), 1);
        for _ in 0..4 {
            room.take(STEP / 4).unwrap();
        }
        // Nothing has that much left.
        room.reserve = u64::MAX / 2;
        assert!(matches!(room.take(1), Err(SnapshotError::NoRoom { .. })));
    }
}
