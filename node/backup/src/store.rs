//! Backup store: what lies where in a directory or bucket.
//!
//! Owns: what lies where, and the way there.
//! Must not know: what a shard is made of.
//! Invariants: what is there is there whole; an object is overwritten only if it is damaged, and nothing but pruning depends
//! on a deletion.
//!
//! | object | what |
//! |---|---|
//! | `backups/ID.json` | a backup; written last, so that all it names is there |
//! | `chunks/SHARD/NAME` | rows of a shard, or the list of its chunks; shared by all backups that have them |
//! | `files/SHARD/FILE.PART` | a part of a file; shared by all backups that include the file |
//! | `history/NNNN/ID` | a segment of cold history. With a key, the folders of files and segments end in `-KEY` |
//! | `deleted/ID` | records that a backup was deleted on purpose: see [`super::inventory`] |
//! | `encryption.age`, `keys/KEY` | present if all objects are encrypted: see [`super::encryption`] |
//! | `log/CLUSTER/…` | a continuous backup: see [`super::log`] |
//! | `timelines/` | see [`messenger_storage::timeline_records`] |
//! | `running/WHAT-ID` | a backup that is being made, or a pruning: see [`super::lease`] |

use super::chunks::ChunkName;
use super::encryption::{Decoded, Encryption, Wanted};
use super::key::{BackupKey, Generation};
use super::log::LOG;
use super::space::DataDisk;
use super::spool::Spool;
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt};
use messenger_base::config::BackupConfig;
use messenger_proto::error::Refusal;
use messenger_proto::ids::Millis;
use messenger_storage::media::Pace;
use messenger_storage::objects::{self, Creator, Kept, Unusable};
use messenger_storage::timeline_records::TimelineRecords;
use object_store::path::Path as Place;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};
use std::fmt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

pub(super) const BACKUPS: &str = "backups";
pub(super) const CHUNKS: &str = "chunks";
pub(super) const FILES: &str = "files";
pub(super) const HISTORY: &str = "history";

/// What is wrong with a place for backups, or with what is kept there.
#[derive(Debug, thiserror::Error)]
pub enum BackupStoreError {
    /// It can't be used at all.
    #[error("{0}")]
    Unusable(String),
    /// Somebody else is at work there; later it can.
    #[error("{0}")]
    Busy(String),
    /// Something failed on the way.
    #[error("{what}: {source}")]
    Failed {
        /// Doing what.
        what: String,
        /// Why.
        source: object_store::Error,
    },
    /// What is there is not what was put there, or something is not there.
    #[error("{0}")]
    Damaged(String),
    /// The key file lacks a secret key, which implies nothing about the object.
    #[error("{0}")]
    MissingKey(String),
}

/// Backups and what they are made of; cheap to clone.
#[derive(Clone)]
pub struct BackupStore {
    store: Arc<dyn ObjectStore>,
    name: Arc<str>,
    pub(super) encryption: Arc<Encryption>,
    /// If it is set, shared objects are read and written only in this generation.
    pub(super) pinned: Option<Generation>,
    creator: Arc<Creator>,
    /// Whether a deletion has been denied, so that optional ones are no longer tried.
    is_append_only: Arc<AtomicBool>,
    pace: Pace,
    /// If it is set, new chunks are stored here instead of in the location.
    pub(super) scratch: Option<Arc<Mutex<ChunkSpool>>>,
    /// If it is set, writes stop before they fill that disk.
    spared: Option<Arc<DataDisk>>,
}

pub(super) type ChunkSpool = Spool<(u32, ChunkName)>;

/// Converts damage to `None`, and keeps the errors of an outage.
pub(super) fn unless_damaged<T>(result: Result<T, BackupStoreError>) -> Result<Option<T>, BackupStoreError> {
    match result {
        Err(BackupStoreError::Damaged(_)) => Ok(None),
        result => result.map(Some),
    }
}

/// Also converts the lack of a key to `None`.
pub(super) fn if_readable<T>(result: Result<T, BackupStoreError>) -> Result<Option<T>, BackupStoreError> {
    match result {
        Err(BackupStoreError::MissingKey(_)) => Ok(None),
        result => unless_damaged(result),
    }
}

pub(super) fn modified(object: &ObjectMeta) -> Millis {
    Millis(u64::try_from(object.last_modified.timestamp_millis()).unwrap_or(0))
}

impl From<Refusal> for BackupStoreError {
    fn from(refusal: Refusal) -> Self {
        Self::Unusable(refusal.detail)
    }
}

impl fmt::Display for BackupStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

const KEPT: Kept = Kept { purpose: objects::Purpose::Backups, tidy: false, patience: Duration::from_mins(3) };

impl From<Unusable> for BackupStoreError {
    fn from(Unusable(why): Unusable) -> Self {
        Self::Unusable(why)
    }
}

impl BackupStore {
    pub(super) fn new(store: Arc<dyn ObjectStore>, name: Arc<str>, key: Option<BackupKey>) -> Self {
        let encryption = Arc::new(Encryption::new(Arc::clone(&store), Arc::clone(&name), key));
        let (creator, is_append_only, pace) = (Arc::default(), Arc::default(), Pace::default());
        Self { store, name, encryption, pinned: None, creator, is_append_only, pace, scratch: None, spared: None }
    }

    /// The same location, with only the chunks, files and segments of one generation.
    pub(super) fn of(&self, generation: Generation) -> Self {
        Self { pinned: Some(generation), ..self.clone() }
    }

    /// The records of the timeline that this location belongs to.
    #[must_use]
    pub fn timeline_records(&self) -> TimelineRecords {
        TimelineRecords::new(Arc::clone(&self.store), Some(Arc::clone(&self.encryption) as _))
    }

    /// The same location, with a limit on reads.
    #[must_use]
    pub fn paced(&self, pace: Pace) -> Self {
        Self { pace, ..self.clone() }
    }

    /// The same location, whose writes fail before they fill a node's data disk. Pruning must not use it.
    #[must_use]
    pub fn sparing(&self, disk: &DataDisk) -> Self {
        Self { spared: objects::bucket_of(&self.name).is_none().then(|| Arc::new(disk.clone())), ..self.clone() }
    }

    /// Fails if `bytes` more would take the space of the disk that this store [spares](Self::sparing).
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`].
    pub async fn check_space(&self, bytes: u64) -> Result<(), BackupStoreError> {
        let (Some(disk), name) = (self.spared.clone(), Arc::clone(&self.name)) else { return Ok(()) };
        let checked = messenger_raft::blocking::run(move || disk.check(Path::new(&*name), bytes)).await;
        checked.map_err(|error| BackupStoreError::Unusable(error.to_string()))?
    }

    /// The same location, except that new chunks are stored in a temporary file.
    pub(super) fn with_scratch(&self) -> Result<Self, BackupStoreError> {
        Ok(Self { scratch: Some(Arc::new(Mutex::new(Spool::new()?))), ..self.clone() })
    }

    /// The place of a name: `s3://BUCKET/PREFIX`, or a directory that is there.
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`].
    pub fn open(place: &str) -> Result<Self, BackupStoreError> {
        Ok(Self::new(objects::open(place, KEPT)?, place.into(), None))
    }

    /// The same, and the directory is made if need be.
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`].
    pub fn make(place: &str) -> Result<Self, BackupStoreError> {
        Ok(Self::new(objects::make(place, KEPT)?, place.into(), None))
    }

    /// A read-only view of a versioned bucket as it was at a time.
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`].
    pub async fn open_as_of(place: &str, time: Millis) -> Result<Self, BackupStoreError> {
        Ok(Self::new(objects::open_as_of(place, KEPT, time).await?, place.into(), None))
    }

    /// [`Self::make`] with a node's location and key.
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`].
    pub fn configured(config: &BackupConfig) -> Result<Self, BackupStoreError> {
        Self::make(&config.place)?.with_key_file(config.key_file.as_deref())
    }

    /// Encrypts and decrypts all objects with the keys in a file, if one is given.
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`] if the file is invalid.
    pub fn with_key_file(self, file: Option<&Path>) -> Result<Self, BackupStoreError> {
        Ok(Self::new(self.store, self.name, file.map(BackupKey::read).transpose()?))
    }

    /// Checks that the key, or its absence, matches the location. Reads, writes and deletions do so implicitly.
    ///
    /// # Errors
    /// [`BackupStoreError::Unusable`] if it does not; [`BackupStoreError::Failed`] if the location cannot be read.
    pub async fn check_key(&self) -> Result<(), BackupStoreError> {
        self.encryption.check().await
    }

    /// Whether the listed size of an object matches content of `bytes`. An encrypted object is larger than its content.
    #[must_use]
    pub fn has_size(&self, listed: Option<&u64>, bytes: u64) -> bool {
        let size_min = self.encryption.key().map(|key| key.size_min(self.generation(), bytes));
        listed.is_some_and(|listed| size_min.map_or(*listed == bytes, |size_min| *listed >= size_min))
    }

    fn failed(&self, what: &Place) -> impl FnOnce(object_store::Error) -> BackupStoreError {
        let what = format!("{} in {self}", what.as_ref());
        |source| match source {
            object_store::Error::NotFound { .. } => BackupStoreError::Damaged(format!("{what} is missing")),
            source => BackupStoreError::Failed { what, source },
        }
    }

    /// Creates an object whose content only the secret key reads. If the name is in use, that object is left unchanged.
    pub(super) async fn put(&self, place: &Place, content: Bytes) -> Result<(), BackupStoreError> {
        self.put_summarized(place, content, Bytes::new()).await
    }

    /// The same with a summary, which the public key reads. An unencrypted location does not store it.
    pub(super) async fn put_summarized(
        &self,
        place: &Place,
        content: Bytes,
        summary: Bytes,
    ) -> Result<(), BackupStoreError> {
        self.create(place, self.encode(content, summary).await?).await.map(drop)
    }

    /// Stores an object whose name determines its content. An existing one is overwritten only if it is found to differ.
    ///
    /// Fails with [`BackupStoreError::Damaged`] if that is necessary, and the credentials do not permit it.
    pub(super) async fn put_shared(
        &self,
        place: &Place,
        content: Bytes,
        summary: Bytes,
    ) -> Result<(), BackupStoreError> {
        let object = self.encode(content.clone(), summary).await?;
        if self.create(place, object.clone()).await? || Box::pin(self.holds(place, &content)).await? {
            return Ok(());
        }
        match self.store.put(place, object.into()).await {
            Err(error) if objects::is_denied(&error) => Err(BackupStoreError::Damaged(format!(
                "{place} in {self} is damaged, and these credentials cannot replace it: delete it, or run `messenger \
                 backup verify --remove-damaged` where you prune"
            ))),
            written => written.map(drop).map_err(self.failed(place)),
        }
    }

    /// Whether an object has this content. Without the secret key, only its size and its summary are checked.
    async fn holds(&self, place: &Place, content: &Bytes) -> Result<bool, BackupStoreError> {
        let Some(found) = if_readable(self.read(place, Wanted::Either).await)? else { return Ok(false) };
        if found.is_summary {
            return Ok(self.has_size(self.size(place).await?.as_ref(), content.len() as u64));
        }
        Ok(found.bytes == *content)
    }

    async fn encode(&self, content: Bytes, summary: Bytes) -> Result<Bytes, BackupStoreError> {
        self.check_space(content.len() as u64).await?;
        self.encryption.encode(self.generation(), content, summary).await
    }

    async fn create(&self, place: &Place, object: Bytes) -> Result<bool, BackupStoreError> {
        Box::pin(self.creator.create(&*self.store, place, object)).await.map_err(|error| match error {
            // Of a bucket: whoever writes into one that is there misses nothing.
            object_store::Error::NotFound { .. } => BackupStoreError::Unusable(format!("{self} does not exist")),
            error => self.failed(place)(error),
        })
    }

    pub(super) async fn get(&self, place: &Place) -> Result<Bytes, BackupStoreError> {
        Ok(self.read(place, Wanted::Content).await?.bytes)
    }

    pub(super) async fn read(&self, place: &Place, wanted: Wanted) -> Result<Decoded, BackupStoreError> {
        self.check_key().await?;
        let read = async { self.store.get(place).await?.bytes().await };
        let object = match read.await {
            Err(error) if objects::is_unreadable(&error) => {
                return Err(BackupStoreError::Damaged(
                    format!("{place} in {self} is archived or unreadable: {error}").replace('\n', " "),
                ));
            }
            read => read.map_err(self.failed(place))?,
        };
        self.pace.charge(object.len()).await;
        self.encryption.decode(place, object, wanted).await
    }

    /// Reads an object; `None` if it is missing, damaged or archived.
    pub(super) async fn find(&self, place: &Place) -> Result<Option<Bytes>, BackupStoreError> {
        unless_damaged(Box::pin(self.get(place)).await)
    }

    /// The same for one of several copies, which is skipped if its secret key is missing.
    pub(super) async fn find_copy(&self, place: &Place) -> Result<Option<Bytes>, BackupStoreError> {
        if self.encryption.key().is_some_and(|keys| !keys.ids().into_iter().any(|key| keys.has_secret(key))) {
            return Ok(None);
        }
        if_readable(Box::pin(self.get(place)).await)
    }

    pub(super) async fn size(&self, place: &Place) -> Result<Option<u64>, BackupStoreError> {
        Ok(unless_damaged(self.store.head(place).await.map_err(self.failed(place)))?.map(|object| object.size))
    }

    pub(super) async fn exists(&self, place: &Place) -> Result<bool, BackupStoreError> {
        Ok(self.size(place).await?.is_some())
    }

    /// Whether an object may exist, but cannot be read now.
    pub(super) async fn is_unreadable(&self, place: &Place) -> bool {
        self.store.get(place).await.is_err_and(|error| !matches!(error, object_store::Error::NotFound { .. }))
    }

    /// The objects in a folder whose names follow `after`.
    pub(super) async fn list_after(&self, folder: &str, after: &str) -> Result<Vec<ObjectMeta>, BackupStoreError> {
        let (place, offset) = (Place::from(folder), Place::from(format!("{folder}/{after}")));
        self.store.list_with_offset(Some(&place), &offset).try_collect().await.map_err(self.failed(&place))
    }

    /// Deletes an object; one that is gone is fine.
    pub(super) async fn delete(&self, place: &Place) -> Result<(), BackupStoreError> {
        self.check_key().await?;
        match self.store.delete(place).await {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(self.failed(place)(error)),
        }
    }

    /// Deletes an object that pruning would otherwise delete, and returns whether that succeeded.
    pub(super) async fn discard(&self, place: &Place) -> bool {
        if self.is_append_only.load(Relaxed) {
            return false;
        }
        let Err(error) = self.delete(place).await else { return true };
        tracing::debug!(%error, "left an object for pruning to delete");
        let is_denied = matches!(&error, BackupStoreError::Failed { source, .. } if objects::is_denied(source));
        self.is_append_only.fetch_or(is_denied, Relaxed);
        false
    }

    /// Whether the credentials permit deletions. It deletes an object that never exists.
    ///
    /// # Errors
    /// The location's error.
    pub async fn may_delete(&self) -> Result<bool, BackupStoreError> {
        match self.delete(&Place::from("running/probe")).await {
            Err(BackupStoreError::Failed { source, .. }) if objects::is_denied(&source) => Ok(false),
            deleted => deleted.map(|()| true),
        }
    }

    /// What lies under a name.
    pub(super) async fn list(&self, under: &str) -> Result<Vec<ObjectMeta>, BackupStoreError> {
        let place = Place::from(under);
        let found = self.store.list(Some(&place)).try_collect().await;
        found.map_err(self.failed(&place))
    }

    /// Deletes objects concurrently.
    pub(super) async fn delete_all(&self, places: Vec<Place>) -> Result<(), BackupStoreError> {
        let mut deleted = self.store.delete_stream(futures_util::stream::iter(places).map(Ok).boxed());
        while let Some(one) = deleted.next().await {
            match one {
                Ok(_) | Err(object_store::Error::NotFound { .. }) => {}
                Err(source) => return Err(BackupStoreError::Failed { what: self.to_string(), source }),
            }
        }
        Ok(())
    }

    /// Takes away what writing left in a directory that was cut off. Nobody may be writing.
    pub(super) fn sweep(&self) -> std::io::Result<()> {
        if objects::bucket_of(&self.name).is_some() {
            return Ok(());
        }
        let root = Path::new(&*self.name);
        for folder in [CHUNKS, FILES, HISTORY] {
            objects::delete_interrupted_writes(root, folder, None)?;
        }
        // Nodes write the log without a lease, so recent writes may still be in progress.
        objects::delete_interrupted_writes(root, LOG, Some(SystemTime::now() - Duration::from_hours(1)))
    }

    /// The objects directly in a folder, including those with foreign names, and its subfolders.
    pub(super) async fn list_level(&self, folder: &str) -> Result<(Vec<ObjectMeta>, Vec<Place>), BackupStoreError> {
        let place = Place::from(folder);
        let found = self.store.list_with_delimiter(Some(&place)).await.map_err(self.failed(&place))?;
        Ok((found.objects, found.common_prefixes))
    }

    pub(super) async fn subfolders(&self, folder: &str) -> Result<Vec<Place>, BackupStoreError> {
        Ok(self.list_level(folder).await?.1)
    }
}
