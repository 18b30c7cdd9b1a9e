//! Sorted files of rows, which the database ingests without rewriting them.
//!
//! Owns: writing the files, their temporary directory, and their ingestion.
//! Must not know: where the rows come from.
//! Invariants: rows are in key order across all files; the disk keeps its reserve; files that are not ingested are deleted, at the
//! latest at the next start.

use super::room::Room;
use crate::snapshot::SnapshotError;
use crate::store::engine::Engine;
use crate::store::{StoreError, StoreOptions, keys};
use messenger_machine::rows::client_seq::ClientSeqKey;
use messenger_machine::rows::key::Key;
use messenger_proto::bug_injection::{self, Bug};
use rocksdb::{IngestExternalFileOptions, Options, SstFileWriter};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// A directory that goes with its owner.
pub(in crate::store) struct Workplace(PathBuf);

impl Workplace {
    pub(in crate::store) fn create(path: &Path) -> Result<Self, SnapshotError> {
        fs::create_dir_all(path).map_err(|error| SnapshotError::Files(error.to_string()))?;
        Ok(Self(path.to_owned()))
    }
}

impl Drop for Workplace {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.0)
            && error.kind() != std::io::ErrorKind::NotFound
        {
            tracing::warn!(path = %self.0.display(), %error, "failed to delete snapshot files; they remain until the \
                next start");
        }
    }
}

/// Sorted files in the making.
pub(in crate::store) struct Files<'a> {
    directory: &'a Path,
    options: &'a Options,
    prefix: [u8; keys::STATE_PREFIX],
    size: u64,
    room: Room<'a>,
    open: Option<SstFileWriter<'a>>,
    done: Vec<PathBuf>,
    last: Option<Vec<u8>>,
}

fn failed(error: &rocksdb::Error) -> SnapshotError {
    SnapshotError::Files(error.to_string())
}

impl<'a> Files<'a> {
    pub(in crate::store) fn new(
        directory: &'a Path,
        table: &'a Options,
        prefix: [u8; keys::STATE_PREFIX],
        store: &StoreOptions,
    ) -> Self {
        let (size, room) = (store.snapshot_file_bytes, Room::on(directory, store.disk_reserve_bytes.get()));
        Self { directory, options: table, prefix, size, room, open: None, done: Vec::new(), last: None }
    }

    pub(in crate::store) fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), SnapshotError> {
        if bug_injection::is(Bug::SnapshotLacksFamily) && key.first() == Some(&ClientSeqKey::TAG) {
            return Ok(());
        }
        let full = [&self.prefix[..], key].concat();
        // Also across files, where the database would not notice.
        if self.last.as_ref().is_some_and(|last| *last >= full) {
            return Err(SnapshotError::Damaged("its rows are out of order"));
        }
        self.room.take((full.len() + value.len()) as u64)?;
        let file = if let Some(file) = &mut self.open {
            file
        } else {
            let path = self.directory.join(format!("{:06}.sst", self.done.len()));
            let file = SstFileWriter::create(self.options);
            file.open(&path).map_err(|error| failed(&error))?;
            self.done.push(path);
            self.open.insert(file)
        };
        file.put(&full, value).map_err(|error| failed(&error))?;
        let full_up = file.file_size() >= self.size;
        self.last = Some(full);
        if full_up { self.close() } else { Ok(()) }
    }

    /// What they take of the disk.
    pub(in crate::store) fn bytes(&self) -> u64 {
        self.done.iter().filter_map(|path| fs::metadata(path).ok()).map(|file| file.blocks() * 512).sum()
    }

    fn close(&mut self) -> Result<(), SnapshotError> {
        match self.open.take() {
            Some(mut file) => file.finish().map_err(|error| failed(&error)),
            None => Ok(()),
        }
    }

    pub(in crate::store) fn finish(mut self) -> Result<Vec<PathBuf>, SnapshotError> {
        self.close()?;
        Ok(self.done)
    }
}

/// Moves finished files into the database. A failure stops the node.
pub(in crate::store) fn ingest(engine: &Engine, files: Vec<PathBuf>, doing: &str) -> Result<(), StoreError> {
    if files.is_empty() {
        return Ok(());
    }
    let mut options = IngestExternalFileOptions::default();
    options.set_move_files(true);
    engine.fatal.check()?;
    let ingested = engine.db().ingest_external_file_cf_opts(engine.family(keys::STATE), &options, files);
    ingested.map_err(|error| engine.fatal.raise(doing, error.as_ref()))
}
