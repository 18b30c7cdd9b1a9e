//! The encryption of a backup location.
//!
//! Owns: checking that the keys match the location, and the objects that bind a location to its keys.
//! Must not know: the age format, or what an object contains.
//! Invariants: a location is either unencrypted or encrypted. It accepts a key file only if one of the file's keys has been used
//! there, and from then on also that file's first key. The marker is written before any other object. Neither it nor the objects
//! under `keys/` hold key material, so losing them loses no backup.

use super::key::{BackupKey, Generation, KeyId, Undecryptable, is_encrypted};
use super::log::LOG;
use super::store::{BACKUPS, BackupStore, BackupStoreError, CHUNKS};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{StreamExt, TryStreamExt};
use messenger_raft::blocking;
use messenger_storage::objects::{Creator, bucket_of, create_marker, is_unreadable, read_if_exists};
use messenger_storage::timeline_records::{Cipher, Opened};
use object_store::path::Path as Place;
use object_store::{ObjectStore, ObjectStoreExt};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::OnceCell;

const MARKER: &str = "encryption.age";
const MARKER_TEXT: &[u8] = b"The Messenger backups in this location are encrypted with this key.\n";
/// The number of objects that are tried if the marker does not match, so that one damaged object does not reject the key.
const SAMPLES: usize = 3;
/// The number of objects in a folder among which readable samples are sought.
const CANDIDATES: usize = 100;

/// The part of an object that a reader needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    Content,
    /// The content if the secret key is available, and otherwise the summary.
    Either,
    Summary,
}

/// A decrypted object.
pub(super) struct Decoded {
    pub(super) bytes: Bytes,
    pub(super) is_summary: bool,
    pub(super) generation: Generation,
}

fn decrypt(key: &BackupKey, object: &[u8], wanted: Wanted) -> Result<Decoded, Undecryptable> {
    let decoded = |(bytes, generation): (Vec<u8>, Generation), is_summary: bool| Decoded {
        bytes: bytes.into(),
        is_summary,
        generation,
    };
    if wanted != Wanted::Summary {
        match key.content(object) {
            Err(Undecryptable::MissingKey(_)) if wanted == Wanted::Either => {}
            content => return content.map(|content| decoded(content, false)),
        }
    }
    key.summary(object).map(|summary| decoded(summary, true))
}

fn key_place(key: KeyId) -> Place {
    format!("keys/{key}").into()
}

/// A location's keys, if any, and whether they have been checked.
pub(super) struct Encryption {
    store: Arc<dyn ObjectStore>,
    location: Arc<str>,
    key: Option<Arc<BackupKey>>,
    readable: OnceCell<()>,
    writable: OnceCell<()>,
    /// The keys whose content has been read.
    used: Mutex<BTreeSet<KeyId>>,
}

impl Cipher for Encryption {
    fn seal(&self, content: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async move {
            self.encode(self.current(), content.clone(), content).await.map_err(|error| error.to_string())
        })
    }

    fn open<'a>(&'a self, place: &'a Place, object: Bytes) -> BoxFuture<'a, Result<Opened, String>> {
        Box::pin(async move {
            self.check().await.map_err(|error| error.to_string())?;
            match self.decode(place, object, Wanted::Either).await {
                Ok(decoded) => Ok(Opened::Content(decoded.bytes)),
                Err(BackupStoreError::Damaged(_)) => Ok(Opened::Damaged),
                Err(BackupStoreError::MissingKey(_)) => Ok(Opened::OtherKey),
                Err(error) => Err(error.to_string()),
            }
        })
    }
}

impl Encryption {
    pub(super) fn new(store: Arc<dyn ObjectStore>, location: Arc<str>, key: Option<BackupKey>) -> Self {
        let (readable, writable) = (OnceCell::new(), OnceCell::new());
        Self { store, location, key: key.map(Arc::new), readable, writable, used: Mutex::default() }
    }

    pub(super) fn key(&self) -> Option<&BackupKey> {
        self.key.as_deref()
    }

    /// The generation of new backups.
    fn current(&self) -> Generation {
        self.key().map_or(Generation::Plain, |key| Generation::Key(key.first()))
    }

    fn has_used(&self, key: KeyId) -> bool {
        self.used.lock().unwrap_or_else(PoisonError::into_inner).contains(&key)
    }

    /// Checks the key once, without writing.
    pub(super) async fn check(&self) -> Result<(), BackupStoreError> {
        self.readable.get_or_try_init(|| Box::pin(async { self.needs_marker().await.map(drop) })).await.copied()
    }

    /// Returns the object to store. The first call binds the location to the first key.
    pub(super) async fn encode(
        &self,
        generation: Generation,
        content: Bytes,
        summary: Bytes,
    ) -> Result<Bytes, BackupStoreError> {
        self.writable.get_or_try_init(|| Box::pin(self.claim())).await?;
        self.encrypt(generation, content, summary).await
    }

    pub(super) async fn decode(
        &self,
        place: &Place,
        object: Bytes,
        wanted: Wanted,
    ) -> Result<Decoded, BackupStoreError> {
        let Some(key) = self.key.clone() else {
            return Ok(Decoded { bytes: object, is_summary: false, generation: Generation::Plain });
        };
        let decoded = blocking::run(move || decrypt(&key, &object, wanted)).await;
        let decoded = decoded.map_err(|error| self.unusable(&format!("cannot be decrypted: {error}")))?;
        let decoded = decoded.map_err(|failure| match failure {
            Undecryptable::Damaged => BackupStoreError::Damaged(format!("{place} in {} is damaged", self.location)),
            Undecryptable::MissingKey(key) => self.missing_key(place.as_ref(), key),
        })?;
        if wanted == Wanted::Content {
            self.used.lock().unwrap_or_else(PoisonError::into_inner).extend(decoded.generation.key());
        }
        Ok(decoded)
    }

    pub(super) fn missing_key(&self, what: &str, key: Option<KeyId>) -> BackupStoreError {
        let key = key.map_or_else(|| "a secret key".to_owned(), |key| format!("the secret key {key}"));
        BackupStoreError::MissingKey(format!("{what} in {} needs {key}, which is not in the key file", self.location))
    }

    async fn encrypt(&self, generation: Generation, content: Bytes, summary: Bytes) -> Result<Bytes, BackupStoreError> {
        let Some(key) = self.key.clone() else { return Ok(content) };
        let encrypt = move || key.encrypt(generation, &content, &summary).map_err(|error| error.to_string());
        let object = blocking::run(encrypt).await.unwrap_or_else(|error| Err(error.to_string()));
        object.map(Bytes::from).map_err(|why| self.unusable(&format!("cannot be encrypted: {why}")))
    }

    async fn claim(&self) -> Result<(), BackupStoreError> {
        let needs_marker = self.needs_marker().await?;
        let Some(first) = self.key().map(BackupKey::first) else { return Ok(()) };
        let marker = self.encrypt(self.current(), Bytes::from_static(MARKER_TEXT), Bytes::new()).await?;
        if needs_marker {
            let (place, is_bucket) = (Place::from(MARKER), bucket_of(&self.location).is_some());
            create_marker(&*self.store, &place, marker.clone(), is_bucket).await.map_err(|error| self.failed(error))?;
            // A writer with another key may have been first.
            self.needs_marker().await?;
        }
        if !self.knows(first).await? {
            let (creator, place) = (Creator::default(), key_place(first));
            creator.create(&*self.store, &place, marker).await.map_err(|error| self.failed(error))?;
        }
        Ok(())
    }

    /// Whether a key has been used in the location.
    async fn knows(&self, key: KeyId) -> Result<bool, BackupStoreError> {
        match self.store.head(&key_place(key)).await {
            Err(object_store::Error::NotFound { .. }) => Ok(false),
            found => found.map(|_| true).map_err(|error| self.failed(error)),
        }
    }

    /// Fails unless a key matches the location. Returns whether a writer must add the marker.
    async fn needs_marker(&self) -> Result<bool, BackupStoreError> {
        let marker = match read_if_exists(&*self.store, &Place::from(MARKER)).await {
            // A lifecycle rule archives the marker first, because it is the oldest object. It then counts as damaged.
            Err(error) if is_unreadable(&error) && !self.samples(1).await?.is_empty() => Some(Bytes::new()),
            marker => marker.map_err(|error| self.failed(error))?,
        };
        let Some(key) = self.key() else {
            // If the location cannot be listed, the caller's next request reports that.
            if marker.is_some() || self.samples(1).await.unwrap_or_default().iter().any(|it| is_encrypted(it)) {
                return Err(
                    self.unusable("is encrypted: specify its key with --key-file, or backup.key_file on a node")
                );
            }
            return Ok(false);
        };
        if marker.as_ref().is_some_and(|marker| key.matches(marker)) {
            return Ok(false);
        }
        for id in key.ids() {
            if self.knows(id).await? {
                return Ok(marker.is_none());
            }
        }
        let samples = self.samples(SAMPLES).await?;
        if (marker.is_none() && samples.is_empty()) || samples.iter().any(|it| key.matches(it)) {
            Ok(marker.is_none())
        } else if marker.is_some() || samples.iter().any(|it| is_encrypted(it)) {
            Err(self.unusable(
                "is encrypted with a different key: add that key to the key file, after the new one. If release 0.5.0 \
                 or an earlier one wrote to it last, it must be the secret key",
            ))
        } else {
            Err(self.unusable("contains unencrypted backups: omit the key, or use a new location for encrypted ones"))
        }
    }

    /// Up to `count` manifests, or chunks or log objects if no manifest is readable. Empty only if there are none.
    async fn samples(&self, count: usize) -> Result<Vec<Bytes>, BackupStoreError> {
        let (mut samples, mut unreadable) = (Vec::new(), None);
        for folder in [BACKUPS, CHUNKS, LOG] {
            let mut listing = self.store.list(Some(&Place::from(folder))).take(CANDIDATES);
            while samples.len() < count
                && let Some(object) = listing.try_next().await.map_err(|error| self.failed(error))?
            {
                match read_if_exists(&*self.store, &object.location).await {
                    Err(error) if is_unreadable(&error) => unreadable = Some(error),
                    sample => samples.extend(sample.map_err(|error| self.failed(error))?),
                }
            }
            if !samples.is_empty() {
                return Ok(samples);
            }
        }
        unreadable.map_or(Ok(samples), |error| Err(self.failed(error)))
    }

    fn failed(&self, source: object_store::Error) -> BackupStoreError {
        BackupStoreError::Failed { what: self.location.to_string(), source }
    }

    fn unusable(&self, why: &str) -> BackupStoreError {
        BackupStoreError::Unusable(format!("{} {why}", self.location))
    }
}

impl BackupStore {
    /// The generation in which shared objects are written.
    pub(super) fn generation(&self) -> Generation {
        self.pinned.unwrap_or_else(|| self.encryption.current())
    }

    /// All generations whose objects the keys can name.
    pub(super) fn generations(&self) -> Vec<Generation> {
        self.encryption.key().map_or_else(|| vec![Generation::Plain], BackupKey::generations)
    }

    /// Whether the content of [`Self::generation`] can be read, and not only its summaries.
    pub(super) fn reads_content(&self) -> bool {
        self.encryption.key().zip(self.generation().key()).is_none_or(|(keys, key)| keys.has_secret(key))
    }

    /// Fails if the key file has a public key without its secret key.
    ///
    /// # Errors
    /// [`BackupStoreError::MissingKey`].
    pub fn require_secret_keys(&self) -> Result<(), BackupStoreError> {
        let public = self.encryption.key().and_then(|keys| keys.ids().into_iter().find(|key| !keys.has_secret(*key)));
        public.map_or(Ok(()), |key| Err(self.encryption.missing_key("reading the backups", Some(key))))
    }

    /// Fails if the key file has only public keys.
    ///
    /// # Errors
    /// [`BackupStoreError::MissingKey`].
    pub fn require_any_secret_key(&self) -> Result<(), BackupStoreError> {
        let has_one = self.encryption.key().is_some_and(|keys| keys.ids().into_iter().any(|key| keys.has_secret(key)));
        if has_one { Ok(()) } else { self.require_secret_keys() }
    }

    /// The keys of the key file, each with whether this store has read content that needs it.
    #[must_use]
    pub fn key_usage(&self) -> Vec<(KeyId, bool)> {
        let keys = self.encryption.key().map(BackupKey::ids).unwrap_or_default();
        keys.into_iter().map(|key| (key, self.encryption.has_used(key))).collect()
    }

    /// The subfolders with copies of files or segments, except those of keys that the key file lacks.
    pub(super) async fn own_subfolders(&self, folder: &str) -> Result<Vec<Place>, BackupStoreError> {
        let (keys, mut folders) = (self.key_usage(), self.subfolders(folder).await?);
        folders.retain(|folder| {
            let key = folder.as_ref().split_once('-');
            key.is_none_or(|(_, key)| keys.iter().any(|(id, _)| id.to_string() == key))
        });
        Ok(folders)
    }
}
