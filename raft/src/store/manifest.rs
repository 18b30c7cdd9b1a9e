//! Replacement of RocksDB's manifest, the log of changes to its list of files.
//!
//! The manifest records the first and last key of each file, including files that no longer exist, so an erasure must replace it.
//! RocksDB does that only when the manifest has outgrown a limit, and the Rust binding cannot change the limit at run time. The store
//! therefore fills the manifest: it flushes the deletion of a long key that no row has, and then compacts that file away.
//!
//! Owns: the manifest's size limit, and forcing a replacement.
//! Must not know: what was erased.
//! Invariants: a replacement counts only if it began after the call, and only once the earlier manifests are deleted. A crash leaves
//! at most the deletion of a row that never existed.

use super::engine::Engine;
use super::error::StoreError;
use super::keys;
use rocksdb::{BottommostLevelCompaction, WriteBatch};
use std::ffi::OsString;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};
use std::{fs, io};

/// A smaller manifest is not replaced. This is enough for a few hundred changes.
const BYTES_MIN: u64 = 64 * 1024;
/// A larger manifest is replaced when it has grown by this share, so the cost of a change does not depend on the number of files.
const GROWTH_PERCENT: u64 = 25;
/// One round normally suffices. The manifest can be replaced during it, or fill up only with its last change.
const ROUNDS_MAX: usize = 4;

/// How long the database may take to delete a file that it no longer needs.
const DELETED_WITHIN: Duration = Duration::from_secs(10);
const POLL_EVERY: Duration = Duration::from_millis(5);

/// The database options that set the limit.
pub(super) fn options() -> String {
    format!("max_manifest_file_size={BYTES_MIN};max_manifest_space_amp_pct={GROWTH_PERCENT}")
}

#[allow(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn unfinished(error: io::Error) -> StoreError {
    StoreError::Unfinished(format!("cannot read the database directory: {error}"))
}

fn number_of(name: &str) -> Option<u64> {
    name.strip_prefix("MANIFEST-")?.parse().ok()
}

/// The file name of the active manifest.
fn current(db: &Path) -> Result<String, StoreError> {
    Ok(fs::read_to_string(db.join("CURRENT")).map_err(unfinished)?.trim_end().to_owned())
}

/// Waits until the database has deleted every manifest before the active one.
fn await_old_manifests(db: &Path, within: Duration) -> Result<(), StoreError> {
    let active = number_of(&current(db)?);
    let deadline = Instant::now() + within;
    loop {
        let names: io::Result<Vec<_>> = fs::read_dir(db).and_then(|all| all.map(|it| Ok(it?.file_name())).collect());
        let is_old = |name: &OsString| name.to_str().and_then(number_of).is_some_and(|number| Some(number) < active);
        if !names.map_err(unfinished)?.iter().any(is_old) {
            return Ok(());
        }
        if Instant::now() >= deadline {
            return Err(StoreError::Unfinished("the database has not deleted an old manifest yet".into()));
        }
        sleep(POLL_EVERY);
    }
}

impl Engine {
    /// Replaces the manifest with one that lists only the files that exist.
    pub(super) fn renew_manifest(&self) -> Result<(), StoreError> {
        let db = self.db().path();
        let old = current(db)?;
        for _ in 0..ROUNDS_MAX {
            // The file is missing if it has just been replaced.
            let bytes = fs::metadata(db.join(&old)).map_or(0, |file| file.len());
            let key = keys::manifest_filler((bytes * GROWTH_PERCENT / 100).max(BYTES_MIN) as usize);
            let mut batch = WriteBatch::default();
            batch.delete_cf(self.family(keys::META), &key);
            self.write(batch)?;
            self.flush()?;
            self.compact(keys::META, &key, &key, BottommostLevelCompaction::ForceOptimized);
            if current(db)? != old {
                return await_old_manifests(db, DELETED_WITHIN);
            }
        }
        Err(StoreError::Unfinished("the database has not replaced its manifest".into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_erasure_waits_until_old_manifests_are_deleted() {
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
