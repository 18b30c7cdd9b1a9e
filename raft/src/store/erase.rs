//! Secure deletion of overwritten rows from the database's files.
//!
//! Owns: the order of steps after which files of the database no longer hold what older versions of some rows said.
//! Must not know: what the rows say, or who wants them gone.
//! Invariants: what is still wanted stays; the steps may be cut off anywhere and be done again; none counts as done if any
//! work of the database failed meanwhile.
//!
//! 1. every family's rows in memory go to files, so that the write-ahead log holds nothing and is deleted;
//! 2. the groups' logs, which no longer hold the entries, and the rows' places are compacted down to the last level;
//! 3. the manifest is written anew, as the one that a compaction writes still has the keys at both ends of the files it replaced;
//! 4. the database deletes those before it, which it does after it has said that it is done.

use super::engine::{Engine, read_error};
use super::error::StoreError;
use super::keys::{self, Generation};
use crate::types::GroupId;
use rocksdb::{BottommostLevelCompaction, CompactOptions, FlushOptions, WriteBatch};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::ops::Range;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::sleep;
use std::time::{Duration, Instant};
use std::{fs, io};

/// Bytes that are read and written for one range, however small: the database compacts whole files, and half of one is about
/// what neighbouring ranges have for themselves.
const RANGE_COST: u64 = 32 << 20;

/// How long the database may take to delete a file that it needs no more.
const DELETED_WITHIN: Duration = Duration::from_secs(10);
/// Between two looks whether it did.
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// The database's count of flushes and compactions that failed.
const BACKGROUND_ERRORS: &str = "rocksdb.background-errors";

/// The rows of a group whose older versions are to leave the disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Erased {
    /// Every row.
    All,
    /// Those whose keys are in these ranges.
    Ranges(Vec<Range<Vec<u8>>>),
}

/// For each group, the generation below which what snapshots replaced has left the disk, as far as is known since the start.
#[derive(Debug, Default)]
pub(crate) struct Replaced(Mutex<BTreeMap<GroupId, Generation>>);

impl Replaced {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<GroupId, Generation>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What was below `generation` leaves now; from which one on it may still be there.
    fn advance(&self, group: GroupId, generation: Generation) -> Generation {
        self.lock().insert(group, generation).unwrap_or(Generation::FIRST)
    }

    /// Something older was deleted just now, or did not leave.
    pub(super) fn forget(&self, group: GroupId) {
        self.lock().remove(&group);
    }
}

/// Waits until the database has deleted every manifest before the one that is in force now.
fn await_old_manifests(db: &Path, within: Duration) -> Result<(), StoreError> {
    let unfinished =
        |error: io::Error| StoreError::Unfinished(format!("the database's files can't be listed: {error}"));
    let number = |name: &str| name.trim_end().strip_prefix("MANIFEST-")?.parse::<u64>().ok();
    let in_force = number(&fs::read_to_string(db.join("CURRENT")).map_err(unfinished)?);
    let deadline = Instant::now() + within;
    loop {
        let names: io::Result<Vec<_>> = fs::read_dir(db).and_then(|all| all.map(|it| Ok(it?.file_name())).collect());
        let is_old = |name: &OsString| name.to_str().and_then(number).is_some_and(|number| Some(number) < in_force);
        if !names.map_err(unfinished)?.iter().any(is_old) {
            return Ok(());
        }
        if Instant::now() >= deadline {
            return Err(StoreError::Unfinished("the database has not deleted an old manifest yet".into()));
        }
        sleep(LOOK_EVERY);
    }
}

impl Engine {
    /// Rids the disk of all that a group has deleted: what says so goes down to what it says it of, which ends both.
    pub(crate) fn reclaim(&self, group: GroupId) -> Result<(), StoreError> {
        self.fatal.check()?;
        self.without_failures(|| {
            let (from, to) = (group.0.to_be_bytes(), keys::log_end(group));
            self.compact(keys::LOG, &from, &to, BottommostLevelCompaction::Skip);
            self.compact(keys::STATE, &from, &to, BottommostLevelCompaction::Skip);
            Ok(())
        })?;
        self.renew_manifest()
    }

    /// Does work that compacts, and fails if any background work of the database did meanwhile: the library's interface drops
    /// the status of a compaction, and the database counts those that failed.
    fn without_failures(&self, work: impl FnOnce() -> Result<(), StoreError>) -> Result<(), StoreError> {
        let failures = || {
            let count = self.db().property_int_value(BACKGROUND_ERRORS).map_err(|error| read_error(&error))?;
            count.ok_or_else(|| StoreError::Read("the database does not report its background error count".into()))
        };
        let before = failures()?;
        work()?;
        if failures()? == before {
            return Ok(());
        }
        Err(StoreError::Unfinished("compaction failed; see LOG in the database directory".into()))
    }

    /// What is in memory goes to files.
    pub(crate) fn flush(&self) -> Result<(), StoreError> {
        self.fatal.check()?;
        let families = [keys::LOG, keys::META, keys::STATE].map(|name| self.family(name));
        let mut wait = FlushOptions::default();
        wait.set_wait(true);
        self.db().flush_cfs_opt(&families, &wait).map_err(|error| self.fatal.raise("flushing rows", error.as_ref()))
    }

    /// Has the manifest written without what past versions of it say: any new file does, so a row that never changes is
    /// written once more.
    fn renew_manifest(&self) -> Result<(), StoreError> {
        let format = self.get(keys::META, keys::FORMAT)?;
        let format = format.ok_or_else(|| StoreError::Corrupt("the format row is missing".into()))?;
        let mut batch = WriteBatch::default();
        batch.put_cf(self.family(keys::META), keys::FORMAT, &*format);
        self.write(batch)?;
        self.flush()?;
        await_old_manifests(self.db().path(), DELETED_WITHIN)
    }

    /// A part of a family goes to its last level; only within [`Engine::without_failures`], as nothing here says whether it did.
    fn compact(&self, family: &str, from: &[u8], to: &[u8], last: BottommostLevelCompaction) {
        let mut options = CompactOptions::default();
        options.set_exclusive_manual_compaction(false);
        options.set_bottommost_level_compaction(last);
        self.db().compact_range_cf_opt(self.family(family), Some(from), Some(to), &options);
    }

    /// Rids the disk of older versions of rows, and of log entries that were purged.
    pub(crate) fn erase(&self, groups: &[(GroupId, Erased)]) -> Result<(), StoreError> {
        let erased = self.without_failures(|| self.compact_away(groups)).and_then(|()| self.renew_manifest());
        if erased.is_err() {
            for (group, _) in groups {
                self.replaced.forget(*group);
            }
        }
        erased
    }

    fn compact_away(&self, groups: &[(GroupId, Erased)]) -> Result<(), StoreError> {
        self.flush()?;
        let last = BottommostLevelCompaction::ForceOptimized;
        let compact = |family: &str, from: &[u8], to: &[u8]| self.compact(family, from, to, last);
        for (group, erased) in groups {
            compact(keys::LOG, &keys::log(*group, 0), &keys::log_end(*group));
            let generation = self.applied(*group)?.generation;
            let prefix = keys::state_prefix(*group, generation);
            let before = self.replaced.advance(*group, generation);
            if generation > before {
                // What snapshots have replaced since.
                compact(keys::STATE, &keys::state_prefix(*group, before), &prefix);
            }
            let full = |key: &[u8]| [&prefix[..], key].concat();
            match erased {
                Erased::Ranges(ranges) if ranges.len() as u64 * RANGE_COST <= self.row_bytes(*group, generation) => {
                    for range in ranges {
                        compact(keys::STATE, &full(&range.start), &full(&range.end));
                    }
                }
                Erased::Ranges(ranges) if ranges.is_empty() => {}
                _ => compact(keys::STATE, &prefix, &keys::successor(&prefix)),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_an_old_manifest_says_is_not_erased_yet() {
        let directory = tempfile::tempdir().unwrap();
        let file = |name: &str| directory.path().join(name);
        for (name, says) in [("CURRENT", "MANIFEST-000012\n"), ("MANIFEST-000012", ""), ("MANIFEST-000013", "")] {
            fs::write(file(name), says).unwrap();
        }
        await_old_manifests(directory.path(), Duration::ZERO).unwrap();
        fs::write(file("MANIFEST-000009"), "").unwrap();
        let waited = await_old_manifests(directory.path(), Duration::ZERO);
        assert!(matches!(waited, Err(StoreError::Unfinished(_))), "{waited:?}");
    }
}
