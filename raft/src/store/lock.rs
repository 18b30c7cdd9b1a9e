//! The lock of a data directory.
//!
//! Owns: the file `lock` beside the database, which names the process that holds it.
//! Must not know: what is in the directory.
//! Invariants: the system lets go of the lock with the process, however that ends; the number in the file counts only while the
//! lock is held.

use super::error::OpenError;
use std::fs::{File, TryLockError};
use std::io::{self, Write};
use std::path::Path;

const FILE: &str = "lock";

/// Who uses a data directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Holder {
    /// Its process id; `None` if its program is of a release that did not say.
    pub process: Option<u32>,
}

/// Takes the lock; it lasts as long as the file is open.
pub(super) fn take(root: &Path) -> Result<File, OpenError> {
    let io = |error: io::Error| OpenError::Io { path: root.to_owned(), reason: error.to_string() };
    let mut file = File::options().create(true).truncate(false).write(true).open(root.join(FILE)).map_err(io)?;
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => return Err(OpenError::Locked(root.to_owned())),
        Err(TryLockError::Error(error)) => return Err(io(error)),
    }
    // Only people are told: a node starts without it, as on a full disk.
    let _ = file.set_len(0).and_then(|()| writeln!(file, "{}", std::process::id()));
    Ok(file)
}

/// Takes the lock for reading, which modifies nothing; `None` in a copy that lacks the file.
pub(super) fn share(root: &Path) -> Result<Option<File>, OpenError> {
    let io = |error: io::Error| OpenError::Io { path: root.to_owned(), reason: error.to_string() };
    let file = match File::open(root.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(io)?,
    };
    match file.try_lock_shared() {
        Ok(()) => Ok(Some(file)),
        Err(TryLockError::WouldBlock) => Err(OpenError::Locked(root.to_owned())),
        Err(TryLockError::Error(error)) => Err(io(error)),
    }
}

/// Who uses a data directory now, if anybody does. Whoever starts at the same moment may be refused for it.
#[must_use]
pub fn holder(root: &Path) -> Option<Holder> {
    let path = root.join(FILE);
    let is_held = matches!(File::open(&path).ok()?.try_lock_shared(), Err(TryLockError::WouldBlock));
    let process = || std::fs::read_to_string(&path).ok()?.trim().parse().ok();
    is_held.then(|| Holder { process: process() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_names_its_holder_until_it_is_let_go() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(holder(directory.path()), None);
        let lock = take(directory.path()).unwrap();
        assert!(matches!(take(directory.path()), Err(OpenError::Locked(_))));
        assert_eq!(holder(directory.path()), Some(Holder { process: Some(std::process::id()) }));
        // As the first release leaves the file.
        lock.set_len(0).unwrap();
        assert_eq!(holder(directory.path()), Some(Holder { process: None }));
        drop(lock);
        assert_eq!(holder(directory.path()), None);
    }
}
