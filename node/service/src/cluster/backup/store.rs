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
//! | `encryption.age` | present if all objects are encrypted: see [`super::encryption`] |
//! | `log/CLUSTER/…` | a continuous backup: see [`super::log`] |
//! | `running/WHAT-ID` | a backup that is being made, or a pruning: see [`super::lease`] |

use super::chunks::ChunkName;
use super::encryption::Encryption;
use super::key::BackupKey;
use super::log::LOG;
use super::manifest::{self, ChunkEntry, Manifest, Origin, ShardEntry};
use crate::files::objects::{self, Kept, Unusable};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt};
use messenger_base::config::BackupConfig;
use messenger_proto::ids::BackupId;
use object_store::path::Path as Place;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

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

/// Deletes the interrupted writes of a continuous backup. Nodes write without a lease, so recent ones may still be in progress.
fn sweep_log(directory: &Path) -> std::io::Result<()> {
    for entry in std::fs::read_dir(directory).into_iter().flatten() {
        let entry = entry?;
        let age = || entry.metadata().ok()?.modified().ok()?.elapsed().ok();
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            sweep_log(&entry.path())?;
        } else if entry.file_name().to_string_lossy().contains('#') && age() > Some(Duration::from_hours(1)) {
            std::fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

impl BackupStore {
    pub(super) fn new(store: Arc<dyn ObjectStore>, name: Arc<str>, key: Option<BackupKey>) -> Self {
        let encryption = Arc::new(Encryption::new(Arc::clone(&store), Arc::clone(&name), key));
        Self { store, name, encryption }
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
        let object = read.await.map_err(self.failed(place))?;
        self.encryption.decode(place, object).await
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

    fn chunk_place(&self, shard: u32, name: ChunkName) -> Place {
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
        self.put(&self.chunk_place(shard, name), content).await?;
        Ok(name)
    }

    /// A chunk's content.
    ///
    /// # Errors
    /// [`BackupStoreError::Damaged`] when it is missing, or something else by now.
    pub async fn chunk(&self, shard: u32, name: ChunkName) -> Result<Bytes, BackupStoreError> {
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
        let folders = [CHUNKS, FILES, HISTORY].map(|folder| std::fs::read_dir(Path::new(&*self.name).join(folder)));
        for shard in folders.into_iter().flatten().flatten() {
            for file in std::fs::read_dir(shard?.path())? {
                let file = file?;
                // As the library calls what is yet to have its name.
                if file.file_name().to_string_lossy().contains('#') {
                    std::fs::remove_file(file.path())?;
                }
            }
        }
        sweep_log(&Path::new(&*self.name).join(LOG))
    }

    /// The shards that have objects under [`CHUNKS`] or [`FILES`].
    pub(super) async fn shards(&self, folder: &str) -> Result<Vec<u32>, BackupStoreError> {
        let place = Place::from(folder);
        let found = self.store.list_with_delimiter(Some(&place)).await.map_err(self.failed(&place))?;
        Ok(found.common_prefixes.iter().filter_map(|prefix| prefix.filename()?.parse().ok()).collect())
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

    fn manifest_place(backup: BackupId) -> Place {
        Place::from(format!("{BACKUPS}/{backup}.json"))
    }

    /// All backups, the oldest first.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn backups(&self) -> Result<Vec<BackupId>, BackupStoreError> {
        let found = self.list(BACKUPS).await?;
        let id = |meta: &ObjectMeta| meta.location.filename()?.strip_suffix(".json")?.parse().ok();
        let mut backups: Vec<BackupId> = found.iter().filter_map(id).collect();
        backups.sort_unstable();
        Ok(backups)
    }

    /// Makes sure that nothing lies among the backups that may be one under another name: nobody would know what it counts
    /// on.
    pub(super) async fn only_backups(&self) -> Result<(), BackupStoreError> {
        let known = |name: &str| name.strip_suffix(".json").is_some_and(|id| id.parse::<BackupId>().is_ok());
        let found = self.list(BACKUPS).await?;
        // What was cut off while it was written has a mark in its name.
        let strange =
            found.iter().filter_map(|meta| meta.location.filename()).find(|it| !known(it) && !it.contains('#'));
        let Some(strange) = strange else { return Ok(()) };
        let why = "is not a valid backup name: restore the original name, or move the file elsewhere";
        Err(BackupStoreError::Unusable(format!("{BACKUPS}/{strange} in {self} {why}")))
    }

    /// What a backup says of itself.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn manifest(&self, backup: BackupId) -> Result<Manifest, BackupStoreError> {
        let file = self.get(&Self::manifest_place(backup)).await?;
        manifest::open(&file).map_err(|why| BackupStoreError::Damaged(format!("backup {backup} in {self}: {why}")))
    }

    /// The newest readable backup of a cluster, except for those that a restore built from the log.
    ///
    /// # Errors
    /// [`BackupStoreError`] when it is not known which there are.
    pub async fn newest_of(&self, cluster: Origin) -> Result<Option<Manifest>, BackupStoreError> {
        for backup in self.backups().await?.into_iter().rev() {
            match self.manifest(backup).await {
                Ok(manifest) if manifest.origin() == cluster && !manifest.replayed => return Ok(Some(manifest)),
                Ok(_) | Err(BackupStoreError::Damaged(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    pub(super) async fn put_manifest(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        let file = manifest::seal(manifest).map_err(|error| BackupStoreError::Unusable(error.to_string()))?;
        self.put(&Self::manifest_place(manifest.backup_id), file.into()).await
    }

    pub(super) async fn delete_manifest(&self, backup: BackupId) -> Result<(), BackupStoreError> {
        self.delete(&Self::manifest_place(backup)).await
    }
}
