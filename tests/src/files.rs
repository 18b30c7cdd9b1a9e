//! File helpers for tests that copy or damage directories.
//!
//! Owns: listing and copying.
//! Must not know: what is in a file.

use std::fs;
use std::path::{Path, PathBuf};

/// Every file below a directory.
///
/// # Panics
/// When it can't be read.
#[must_use]
pub fn below(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders = vec![directory.to_owned()];
    while let Some(folder) = folders.pop() {
        let entries = fs::read_dir(&folder);
        // A running node deletes its superseded records, and their empty folders.
        assert!(entries.is_ok() || (folder != directory && !folder.exists()), "{entries:?}");
        for entry in entries.into_iter().flatten().flatten() {
            if entry.path().is_dir() { folders.push(entry.path()) } else { found.push(entry.path()) }
        }
    }
    found
}

/// Copies a directory to where there is none.
///
/// # Panics
/// When something can't be read or written.
pub fn copy(from: &Path, to: &Path) {
    for file in below(from) {
        let target = to.join(file.strip_prefix(from).expect("it lies below"));
        fs::create_dir_all(target.parent().expect("it lies below")).expect("the directory is writable");
        let copied = fs::copy(&file, target);
        assert!(copied.is_ok() || !file.exists(), "{copied:?}");
    }
}
