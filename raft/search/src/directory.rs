//! The search library's access to the index files.
//!
//! Owns: reading the files, and detecting that one is damaged.
//! Must not know: what the files contain, or how an index is rebuilt.
//! Invariants: no file is memory-mapped, because a mapping turns a truncation or a disk error into `SIGBUS`. The library parses
//! only bytes whose checksum matches, since it may panic or return wrong results on others. Every failed read is recorded.

use crate::blocks::{BlockWriter, Blocks};
use std::collections::HashMap;
use std::fs::{self, File, Metadata};
use std::io::{self, BufWriter};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use tantivy::directory::error::{DeleteError, LockError, OpenReadError, OpenWriteError};
use tantivy::directory::{
    DirectoryLock, FileHandle, Lock, MmapDirectory, OwnedBytes, WatchCallback, WatchHandle, WritePtr,
};
use tantivy::{Directory, HasLen};

/// The bytes that [`CheckedDirectory::verify`] reads at a time.
const VERIFIED_BYTES: usize = 1 << 20;

/// A directory whose files are stored in checksummed [`Blocks`]. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct CheckedDirectory {
    root: PathBuf,
    /// Writes, syncs and locks. It never opens a file for reading, so it maps none.
    writer: MmapDirectory,
    /// The library opens every file again after each commit, so a file stays open until it is deleted.
    files: Arc<Mutex<HashMap<PathBuf, Arc<CheckedFile>>>>,
    /// The first failure of a read.
    damage: Arc<OnceLock<String>>,
}

#[derive(Debug)]
struct CheckedFile {
    name: PathBuf,
    file: File,
    /// As of the time at which the file was opened.
    metadata: Metadata,
    length: usize,
    /// The ranges that were read of a term dictionary or of the columns. The library loads these whole, after each commit.
    kept: Option<Mutex<HashMap<Range<usize>, OwnedBytes>>>,
    damage: Arc<OnceLock<String>>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Adds the file's name to an error, and records it.
fn record(damage: &OnceLock<String>, name: &Path, error: &io::Error) -> io::Error {
    let message = format!("cannot read {}: {error}", name.display());
    damage.get_or_init(|| message.clone());
    io::Error::new(error.kind(), message)
}

impl CheckedDirectory {
    pub(crate) fn open(root: &Path) -> tantivy::Result<Self> {
        let writer = MmapDirectory::open(root)?;
        Ok(Self { root: root.to_owned(), writer, files: Arc::default(), damage: Arc::default() })
    }

    fn open_file(&self, name: &Path) -> io::Result<CheckedFile> {
        let file = File::open(self.root.join(name))?;
        let metadata = file.metadata()?;
        let length = Blocks::data_bytes(metadata.len() as usize)?;
        let kept = name.extension().is_some_and(|it| it == "term" || it == "fast").then(Mutex::default);
        let file =
            CheckedFile { name: name.to_owned(), file, metadata, length, kept, damage: Arc::clone(&self.damage) };
        // The checksum of the last block confirms the length.
        file.read(length..length)?;
        Ok(file)
    }

    /// The library probes for optional files, so a missing file is not recorded as damage.
    fn open_error(&self, name: &Path, error: &io::Error) -> OpenReadError {
        if error.kind() == io::ErrorKind::NotFound {
            return OpenReadError::FileDoesNotExist(name.to_owned());
        }
        OpenReadError::wrap_io_error(record(&self.damage, name, error), name.to_owned())
    }

    /// Verifies every checksum of a file.
    pub(crate) fn verify(&self, name: &Path) -> io::Result<()> {
        let verified = self.open_file(name).and_then(|file| {
            let mut starts = (0..file.length).step_by(VERIFIED_BYTES);
            starts.try_for_each(|start| file.read(start..file.length.min(start + VERIFIED_BYTES)).map(drop))
        });
        verified.map_err(|error| record(&self.damage, name, &error))
    }

    /// Fails if a read has failed, or if another program has changed or deleted an open file.
    pub(crate) fn check(&self) -> io::Result<()> {
        // The lock keeps the library from deleting a file between the listing and the comparison.
        for (name, file) in locked(&self.files).iter() {
            let state = |metadata: &Metadata| (metadata.len(), metadata.modified().ok());
            let current = fs::metadata(self.root.join(name)).map_err(|error| record(&self.damage, name, &error))?;
            if state(&current) != state(&file.metadata) {
                return Err(record(&self.damage, name, &io::Error::other("it was modified")));
            }
        }
        self.damage.get().map_or(Ok(()), |message| Err(io::Error::other(message.clone())))
    }
}

impl Directory for CheckedDirectory {
    fn get_file_handle(&self, name: &Path) -> Result<Arc<dyn FileHandle>, OpenReadError> {
        let mut files = locked(&self.files);
        if let Some(file) = files.get(name) {
            return Ok(file.clone());
        }
        let file = Arc::new(self.open_file(name).map_err(|error| self.open_error(name, &error))?);
        files.insert(name.to_owned(), Arc::clone(&file));
        Ok(file)
    }

    fn delete(&self, name: &Path) -> Result<(), DeleteError> {
        let mut files = locked(&self.files);
        files.remove(name);
        self.writer.delete(name)
    }

    fn exists(&self, name: &Path) -> Result<bool, OpenReadError> {
        self.writer.exists(name)
    }

    fn open_write(&self, name: &Path) -> Result<WritePtr, OpenWriteError> {
        Ok(BufWriter::new(Box::new(BlockWriter::new(Blocks::of(name), self.writer.open_write(name)?))))
    }

    fn atomic_read(&self, name: &Path) -> Result<Vec<u8>, OpenReadError> {
        self.open_file(name).and_then(|file| file.read(0..file.length)).map_err(|error| self.open_error(name, &error))
    }

    fn atomic_write(&self, name: &Path, data: &[u8]) -> io::Result<()> {
        self.writer.atomic_write(name, &Blocks::of(name).encode(data)?)
    }

    fn sync_directory(&self) -> io::Result<()> {
        self.writer.sync_directory()
    }

    fn acquire_lock(&self, lock: &Lock) -> Result<DirectoryLock, LockError> {
        self.writer.acquire_lock(lock)
    }

    /// The reader is reloaded explicitly, so nothing is watched.
    fn watch(&self, _: WatchCallback) -> tantivy::Result<WatchHandle> {
        Ok(WatchHandle::empty())
    }
}

impl CheckedFile {
    fn read(&self, range: Range<usize>) -> io::Result<Vec<u8>> {
        let read_at = |buffer: &mut [u8], offset| self.file.read_exact_at(buffer, offset);
        Blocks::of(&self.name).read(range, self.metadata.len() as usize, read_at)
    }
}

impl HasLen for CheckedFile {
    fn len(&self) -> usize {
        self.length
    }
}

impl FileHandle for CheckedFile {
    fn read_bytes(&self, range: Range<usize>) -> io::Result<OwnedBytes> {
        let mut kept = self.kept.as_ref().map(locked);
        if let Some(bytes) = kept.as_ref().and_then(|kept| kept.get(&range)) {
            return Ok(bytes.clone());
        }
        let bytes =
            OwnedBytes::new(self.read(range.clone()).map_err(|error| record(&self.damage, &self.name, &error))?);
        if let Some(kept) = &mut kept {
            kept.insert(range, bytes.clone());
        }
        Ok(bytes)
    }
}
