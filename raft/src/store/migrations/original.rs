//! The copy of a data directory from before its migration.
//!
//! Owns: creating and deleting the copy.
//! Must not know: what the migration changes.
//! Invariants: the copy is a complete data directory or absent, and a migration never replaces it. It is deleted after
//! [`KEPT_DAYS`], because it retains messages that users delete later.

use crate::store::engine::DATABASE;
use crate::store::{OpenError, format, mark};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// The name of the copy, which is inside the data directory.
pub const ORIGINAL: &str = "before-migration";
/// The age at which a node deletes it.
pub const KEPT_DAYS: u64 = 7;
/// Marks a database that has a copy. The file is inside the database, so a rollback removes it.
const COPIED: &str = "COPIED";

/// Rejects a directory whose migration would make an original unusable.
pub(super) fn check(root: &Path) -> Result<(), OpenError> {
    let reason = if root.canonicalize().is_ok_and(|path| path.ends_with(ORIGINAL)) {
        "this is the original that a migration has kept; specify the directory that contains it".into()
    } else if root.join(ORIGINAL).exists() && !root.join(DATABASE).join(COPIED).exists() {
        format!("the migration keeps the original in `{ORIGINAL}`, which already exists; move it elsewhere")
    } else {
        return Ok(());
    };
    Err(OpenError::Io { path: root.to_owned(), reason })
}

/// Creates the copy, unless an interrupted attempt has. The directory must be locked, and have passed [`check`].
pub(super) fn keep(root: &Path) -> io::Result<()> {
    let (original, draft) = (root.join(ORIGINAL), root.join(format!("{ORIGINAL}.new")));
    let marker = root.join(DATABASE).join(COPIED);
    if original.exists() {
        return Ok(());
    }
    if marker.exists() {
        fs::remove_file(&marker)?;
    }
    if draft.exists() {
        fs::remove_dir_all(&draft)?;
    }
    fs::DirBuilder::new().recursive(true).mode(0o700).create(draft.join(DATABASE))?;
    let mut files = vec![format::FILE.into(), mark::FILE.into()];
    for entry in fs::read_dir(root.join(DATABASE))? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            files.push(Path::new(DATABASE).join(entry.file_name()));
        }
    }
    for file in files {
        let (from, to) = (root.join(&file), draft.join(&file));
        // Tables are immutable, so a link needs no space. It fails if the database is on another file system.
        if file.extension().is_none_or(|extension| extension != "sst") || fs::hard_link(&from, &to).is_err() {
            fs::copy(&from, &to)?;
            File::open(&to)?.sync_all()?;
        }
    }
    File::open(draft.join(DATABASE))?.sync_all()?;
    File::open(&draft)?.sync_all()?;
    // The marker comes first, so that a copy without it was not made by a migration of this database.
    File::create(&marker)?;
    File::open(root.join(DATABASE))?.sync_all()?;
    fs::rename(&draft, &original)?;
    File::open(root)?.sync_all()
}

/// Deletes the copy if it is old enough at `now`. This blocks.
pub(crate) fn delete_if_expired(root: &Path, now: SystemTime) -> io::Result<()> {
    let original = root.join(ORIGINAL);
    let made_at = match fs::metadata(&original) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        metadata => metadata?.modified()?,
    };
    if now.duration_since(made_at).is_ok_and(|age| age >= Duration::from_hours(24 * KEPT_DAYS)) {
        fs::remove_dir_all(&original)?;
        tracing::info!(path = %original.display(), "deleted the data from before the migration");
    }
    Ok(())
}
