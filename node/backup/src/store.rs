//! Backup store: what lies where in a directory or bucket.
//!
//! Owns: what lies where, and the way there.
//! Must not know: what a shard is made of.
//! Invariants: what is there is there whole; a chunk that is read is what it is called.
//!
//! | object | what |
//! |---|---|
//! | `backups/ID.json` | a backup; written last, so that all it names is there |
//! | `chunks/SHARD/NAME` | rows of a shard, or the list of its chunks; shared by all backups that have them |
//! | `files/SHARD/FILE.PART` | a part of a file; shared by all backups that include the file |
//! | `deleted/ID` | records that a backup was deleted on purpose: see [`super::inventory`] |
//! | `encryption.age` | present if all objects are encrypted: see [`super::encryption`] |
//! | `log/CLUSTER/…` | a continuous backup: see [`super::log`] |
//! | `timelines/` | see [`messenger_storage::timeline_records`] |
//! | `running/WHAT-ID` | a backup that is being made, or a pruning: see [`super::lease`] |

use super::chunks::ChunkName;
use super::encryption::Encryption;
use super::key::BackupKey;
use super::log::LOG;
use super::manifest::{ChunkEntry, ShardEntry};
use super::space::DataDisk;
use super::spool::Spool;
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt};
use messenger_base::config::BackupConfig;
use messenger_proto::error::Refusal;
use messenger_proto::ids::Millis;
use messenger_storage::media::Pace;
use messenger_storage::objects::{self, Kept, Unusable};
use messenger_storage::timeline_records::TimelineRecords;
use object_store::path::Path as Place;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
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
}

/// Backups and what they are made of; cheap to clone.
#[derive(Clone)]
pub struct BackupStore {
    store: Arc<dyn ObjectStore>,
    name: Arc<str>,
    encryption: Arc<Encryption>,
    pace: Pace,
    /// If it is set, new chunks are stored here instead of in the location.
    scratch: Option<Arc<Mutex<ChunkSpool>>>,
    /// If it is set, writes stop before they fill that disk.
    spared: Option<Arc<DataDisk>>,
}

type ChunkSpool = Spool<(u32, ChunkName)>;

/// Converts damage to `None`, and keeps the errors of an outage.
pub(super) fn unless_damaged<T>(result: Result<T, BackupStoreError>) -> Result<Option<T>, BackupStoreError> {
    match result {
        Err(BackupStoreError::Damaged(_)) => Ok(None),
        result => result.map(Some),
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
        Self { store, name, encryption, pace: Pace::default(), scratch: None, spared: None }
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

    /// Encrypts and decrypts all objects with the key in a file, if one is given.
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
        listed.is_some_and(|listed| self.encryption.key().map_or(*listed == bytes, |key| key.fits(*listed, bytes)))
    }

    fn failed(&self, what: &Place) -> impl FnOnce(object_store::Error) -> BackupStoreError {
        let what = format!("{} in {self}", what.as_ref());
        |source| match source {
            object_store::Error::NotFound { .. } => BackupStoreError::Damaged(format!("{what} is missing")),
            source => BackupStoreError::Failed { what, source },
        }
    }

    /// Writes an object, whole or not at all.
    pub(super) async fn put(&self, place: &Place, content: Bytes) -> Result<(), BackupStoreError> {
        self.check_space(content.len() as u64).await?;
        let content = self.encryption.encode(content).await?;
        let written = self.store.put(place, content.into()).await;
        written.map(drop).map_err(|error| match error {
            // Of a bucket: whoever writes into one that is there misses nothing.
            object_store::Error::NotFound { .. } => BackupStoreError::Unusable(format!("{self} does not exist")),
            error => self.failed(place)(error),
        })
    }

    pub(super) async fn get(&self, place: &Place) -> Result<Bytes, BackupStoreError> {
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
        self.encryption.decode(place, object).await
    }

    /// Reads an object; `None` if it is missing, or cannot be read or decrypted.
    pub(super) async fn find(&self, place: &Place) -> Result<Option<Bytes>, BackupStoreError> {
        unless_damaged(Box::pin(self.get(place)).await)
    }

    pub(super) async fn exists(&self, place: &Place) -> Result<bool, BackupStoreError> {
        Ok(unless_damaged(self.store.head(place).await.map_err(self.failed(place)))?.is_some())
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

    /// What lies under a name.
    pub(super) async fn list(&self, under: &str) -> Result<Vec<ObjectMeta>, BackupStoreError> {
        let place = Place::from(under);
        let found = self.store.list(Some(&place)).try_collect().await;
        found.map_err(self.failed(&place))
    }

    pub(super) fn chunk_place(&self, shard: u32, name: ChunkName) -> Place {
        let name = self.encryption.key().map_or_else(|| name.to_string(), |key| key.object_name(name));
        Place::from(format!("{CHUNKS}/{shard:04}/{name}"))
    }

    /// The chunks of a shard, each with its stored size, whichever backup they are of.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn chunks(&self, shard: u32) -> Result<BTreeMap<ChunkName, u64>, BackupStoreError> {
        let found = self.list(&format!("{CHUNKS}/{shard:04}")).await?;
        let name = |text: &str| self.encryption.key().map_or_else(|| text.parse().ok(), |key| key.chunk_name(text));
        let chunk = |meta: ObjectMeta| Some((name(meta.location.filename()?)?, meta.size));
        Ok(found.into_iter().filter_map(chunk).collect())
    }

    /// Keeps a chunk.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn put_chunk(&self, shard: u32, content: Bytes) -> Result<ChunkName, BackupStoreError> {
        let name = ChunkName::of(&content);
        match &self.scratch {
            Some(scratch) => scratch.lock().unwrap_or_else(PoisonError::into_inner).put((shard, name), &content)?,
            None => self.put(&self.chunk_place(shard, name), content).await?,
        }
        Ok(name)
    }

    /// A chunk's content.
    ///
    /// # Errors
    /// [`BackupStoreError::Damaged`] when it is missing, or something else by now.
    pub async fn chunk(&self, shard: u32, name: ChunkName) -> Result<Bytes, BackupStoreError> {
        if let Some(scratch) = &self.scratch
            && let Some(content) = scratch.lock().unwrap_or_else(PoisonError::into_inner).get(&(shard, name))?
        {
            return Ok(content);
        }
        let place = self.chunk_place(shard, name);
        let content = self.get(&place).await?;
        if ChunkName::of(&content) == name {
            return Ok(content);
        }
        Err(BackupStoreError::Damaged(format!("{} in {self} is damaged", place.as_ref())))
    }

    /// Deletes chunks of a shard.
    pub(super) async fn delete_chunks(&self, shard: u32, names: Vec<ChunkName>) -> Result<(), BackupStoreError> {
        let store = self.clone();
        let places = futures_util::stream::iter(names).map(move |name| Ok(store.chunk_place(shard, name))).boxed();
        let mut deleted = self.store.delete_stream(places);
        while let Some(one) = deleted.next().await {
            match one {
                Ok(_) | Err(object_store::Error::NotFound { .. }) => {}
                Err(error) => return Err(self.failed(&Place::from(CHUNKS))(error)),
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

    /// The objects directly in a folder, including those with foreign names.
    pub(super) async fn list_any(&self, folder: &str) -> Result<Vec<ObjectMeta>, BackupStoreError> {
        let place = Place::from(folder);
        Ok(self.store.list_with_delimiter(Some(&place)).await.map_err(self.failed(&place))?.objects)
    }

    /// The shards that have objects under [`CHUNKS`] or [`FILES`].
    pub(super) async fn shards(&self, folder: &str) -> Result<Vec<u32>, BackupStoreError> {
        Ok(self.subfolders(folder).await?.iter().filter_map(|prefix| prefix.filename()?.parse().ok()).collect())
    }

    pub(super) async fn subfolders(&self, folder: &str) -> Result<Vec<Place>, BackupStoreError> {
        let place = Place::from(folder);
        let found = self.store.list_with_delimiter(Some(&place)).await.map_err(self.failed(&place))?;
        Ok(found.common_prefixes)
    }

    /// The chunks of a shard of a backup, in the order of their rows.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn listed(&self, entry: &ShardEntry) -> Result<Vec<ChunkEntry>, BackupStoreError> {
        let list = self.chunk(entry.shard, entry.list).await?;
        let unreadable =
            |error| BackupStoreError::Damaged(format!("the list of chunks {} can't be read: {error}", entry.list));
        serde_json::from_slice(&list).map_err(unreadable)
    }
}
