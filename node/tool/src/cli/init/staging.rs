//! A directory that appears complete or not at all.
//!
//! Owns: writing files into a temporary directory, and renaming it into place.
//! Must not know: what the files contain.
//! Invariants: only the owner can read the directory and its files; a destination that has entries is never replaced.

use crate::cli::CliError;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The start of a temporary directory's name.
pub(crate) const STAGING_PREFIX: &str = ".messenger-init-";

/// A directory under construction. It is deleted unless it is published.
pub(super) struct Staging {
    temporary: PathBuf,
    destination: PathBuf,
}

fn failed(path: &Path, error: &io::Error) -> CliError {
    CliError::Failed(format!("{}: {error}", path.display()))
}

fn create_private(directory: &Path) -> Result<(), CliError> {
    DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(|error| failed(directory, &error))
}

impl Staging {
    /// Begins a directory next to `destination`, which is an absolute path.
    pub(super) fn begin(destination: &Path) -> Result<Self, CliError> {
        let temporary = destination.with_file_name(format!("{STAGING_PREFIX}{:016x}", rand::random::<u64>()));
        create_private(&temporary)?;
        Ok(Self { temporary, destination: destination.to_owned() })
    }

    /// The current location of a file.
    pub(super) fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.temporary.join(name)
    }

    /// Writes a new file, and creates its parent directories.
    pub(super) fn write(&self, name: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> Result<(), CliError> {
        let path = self.path(name);
        path.parent().map_or(Ok(()), create_private)?;
        let write = || {
            let mut file = File::options().write(true).create_new(true).mode(0o600).open(&path)?;
            file.write_all(contents.as_ref())?;
            file.sync_all()
        };
        write().map_err(|error| failed(&path, &error))
    }

    /// Copies a file, or a directory with its files, unless `name` has already been written.
    pub(super) fn copy(&self, from: &Path, name: &Path) -> Result<(), CliError> {
        if let Ok(entries) = fs::read_dir(from) {
            create_private(&self.path(name))?;
            let mut files = entries.flatten().filter(|entry| entry.path().is_file());
            return files.try_for_each(|entry| self.copy(&entry.path(), &name.join(entry.file_name())));
        }
        if self.path(name).exists() {
            return Ok(());
        }
        self.write(name, fs::read(from).map_err(|error| failed(from, &error))?)
    }

    /// Replaces the temporary location in a message with the final one.
    pub(super) fn as_published(&self, message: &str) -> String {
        message.replace(&*self.temporary.to_string_lossy(), &self.destination.to_string_lossy())
    }

    /// Renames the directory into place. The rename fails if the destination has gained entries in the meantime.
    pub(super) fn publish(self) -> Result<(), CliError> {
        let parent = self.destination.parent().unwrap_or(Path::new("/"));
        let renamed = fs::rename(&self.temporary, &self.destination).and_then(|()| File::open(parent)?.sync_all());
        renamed.map_err(|error| failed(&self.destination, &error))
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        // After a successful rename there is nothing to delete.
        let _ = fs::remove_dir_all(&self.temporary);
    }
}
