//! Verified reads and copies of whole files, between any two stores.
//!
//! Owns: checking a file against its hash, and the order in which its parts are written.
//! Must not know: which files are needed.
//! Invariants: one part is withheld until the hash has been checked, so neither a damaged source nor an interruption makes a wrong
//! file appear complete.

use super::super::store::{BackupStore, BackupStoreError};
use super::{BackupFile, FileSink, FileSource, READ_AHEAD, place_in};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_proto::asset::AssetId;
use messenger_storage::media::{Hashing, Media, Pace};

/// The state of one copy of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Condition {
    /// It has the file's hash.
    Intact,
    /// A part does not exist or cannot be read.
    Absent,
    /// It has other content.
    Damaged,
}

/// Folders of a backup location. A part is read from the first one that has it, and written to the first one.
pub(in super::super) struct Folders<'a>(pub(in super::super) &'a BackupStore, pub(in super::super) Vec<String>);

impl FileSource for Folders<'_> {
    type Error = BackupStoreError;

    async fn read(&self, file: AssetId, part: u64) -> Result<Option<Bytes>, BackupStoreError> {
        for folder in &self.1 {
            if let Some(bytes) = self.0.find_copy(&place_in(folder, file, part)).await? {
                return Ok(Some(bytes));
            }
        }
        Ok(None)
    }
}

impl FileSink for Folders<'_> {
    async fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> Result<(), BackupStoreError> {
        self.0.put_shared(&place_in(&self.1[0], file, part), bytes, Bytes::new()).await
    }
}

/// File storage that this process accesses directly, with a limit on its reads.
pub struct LocalFiles(pub Media, pub Pace);

impl FileSource for LocalFiles {
    type Error = BackupStoreError;

    async fn read(&self, file: AssetId, part: u64) -> Result<Option<Bytes>, BackupStoreError> {
        let found = self.0.export_part(file, part).await?;
        self.1.charge(found.as_ref().map_or(0, Bytes::len)).await;
        Ok(found)
    }
}

impl FileSink for LocalFiles {
    async fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> Result<(), BackupStoreError> {
        Ok(self.0.import_part(file, part, bytes).await?)
    }
}

impl BackupFile {
    /// Reads one copy.
    ///
    /// # Errors
    /// The source's error.
    pub async fn condition<S: FileSource>(&self, source: &S) -> Result<Condition, S::Error> {
        self.transfer(source, None::<(&LocalFiles, u64)>).await
    }

    /// Reads one copy, and writes it to the target if there is one. The part that the target names is written last.
    pub(super) async fn transfer<S: FileSource, T: FileSink, E: From<S::Error> + From<T::Error>>(
        &self,
        source: &S,
        target: Option<(&T, u64)>,
    ) -> Result<Condition, E> {
        let id = self.id;
        let read =
            |(part, size): (u64, u64)| async move { source.read(id, part).await.map(|bytes| (part, size, bytes)) };
        let mut parts = stream::iter(self.sized_parts()).map(read).buffered(READ_AHEAD);
        let (mut hashing, mut held) = (Hashing::default(), None);
        while let Some((part, size, bytes)) = parts.try_next().await? {
            let Some(bytes) = bytes else { return Ok(Condition::Absent) };
            if bytes.len() as u64 != size {
                return Ok(Condition::Damaged);
            }
            hashing.update(&bytes);
            match target {
                Some((sink, last)) if part != last => sink.write(id, part, bytes).await?,
                _ => held = Some(bytes),
            }
        }
        if !self.has_hash(&hashing.finish()) {
            return Ok(Condition::Damaged);
        }
        if let Some(((sink, last), bytes)) = target.zip(held) {
            sink.write(id, last, bytes).await?;
        }
        Ok(Condition::Intact)
    }

    /// Replaces a copy if the source is intact. The source is checked first, because the copy may have the only intact version of a part.
    pub(in super::super) async fn replace<S: FileSource, T: FileSink, E: From<S::Error> + From<T::Error>>(
        &self,
        source: &S,
        sink: &T,
    ) -> Result<bool, E> {
        if self.parts.len() > 1 && self.condition(source).await? != Condition::Intact {
            return Ok(false);
        }
        Ok(self.transfer::<S, T, E>(source, self.parts.last().map(|last| (sink, *last))).await? == Condition::Intact)
    }
}

impl<'a> Folders<'a> {
    /// The folders in as many orders as there are folders, with each one first once.
    pub(super) fn rotations(store: &'a BackupStore, folders: &[String]) -> Vec<Self> {
        (0..folders.len()).map(|first| Self(store, [&folders[first..], &folders[..first]].concat())).collect()
    }
}
