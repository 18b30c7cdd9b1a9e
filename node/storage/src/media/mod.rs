//! Bytes of assets, in an object store that all nodes share.
//!
//! Owns: which object has which part of an asset, reading a range of it, and what a failure of the store means to whoever asks.
//! Must not know: who may have an asset, or what is kept of it in its shard.
//! Invariants: an object is written once, under a random name, and never changed; memory holds a few parts at a time.
//!
//! | object | what |
//! |---|---|
//! | `store-id` | tells this store from others |
//! | `clusters/DAY/NAME` | records that a cluster uses this store |
//! | `fenced/CLUSTER` | records that a recovery replaced a cluster |
//! | `timelines/` | see [`super::timeline_records`] |
//! | `history/NAME/NNNN/ID` | a segment of the cold history of the cluster `NAME` |
//! | `history-clusters/NAME` | records that this store holds that history |
//! | `assets/XX/ID/PART` | up to [`ASSET_PART`] bytes; `XX` are the last characters of the id |

mod claims;
mod deletion;
mod fence;
pub mod file_type;
mod forbidden;
mod hashing;
mod inventory;
mod listing;
mod mark;
mod missing;
mod pace;
pub mod pictures;
mod reading;
mod search;
mod segments;
mod suspects;
pub mod tenant_bytes;

pub use claims::{CLAIM_EVERY, Claim};
pub use deletion::DeletionGuard;
pub use forbidden::Forbidden;
pub use hashing::Hashing;
pub use inventory::{StoredObject, sized_parts};
pub use listing::Listing;
pub use pace::Pace;
pub use search::SegmentIndex;
pub use segments::{LateRecord, SegmentObject};
pub use suspects::Suspect;

use crate::media::pictures::Sandbox;
use crate::objects::{self, Kept, Unusable};
use arc_swap::ArcSwap;
use bytes::{Bytes, BytesMut};
use futures_util::TryStreamExt;
use futures_util::stream::{self, BoxStream, StreamExt};
use messenger_admission::budgets::{self, Budget, Claimant};
use messenger_base::config::MediaConfig;
use messenger_base::metric_names::{MEDIA_DELETED, MEDIA_ERRORS, MEDIA_READ, MEDIA_WRITTEN};
use messenger_erased::{Opaque, boxed};
use messenger_proto::asset::{ASSET_PART, Asset, AssetId, KeptAsset};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ClusterId, StoreId, UserId};
use messenger_raft::metric_names::{COLD_READS, COLD_SEGMENTS, OUTCOME};
use object_store::path::Path as Place;
use object_store::{GetOptions, GetRange, ObjectStore, ObjectStoreExt};
use std::collections::BTreeSet;
use std::error::Error;
use std::io;
use std::ops::Range;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::task::AbortOnDropHandle;

/// Whoever waits for a file has little patience.
const KEPT: Kept = Kept { purpose: objects::Purpose::Files, tidy: true, patience: Duration::from_secs(10) };

/// Parts that are stored at once, which bounds the memory that they take.
const STORED_AT_ONCE: usize = 16;
/// Uploads at once, and those of one user. Each holds up to [`ASSET_PART`] beside the parts that are being stored.
const UPLOADS: (usize, usize) = (128, 16);
/// Downloads at once, and those of one user, of more than [`SMALL`]. Each holds up to 1 MiB while its client does not read on.
const DOWNLOADS: (usize, usize) = (512, 32);
/// Bytes that a download may have without needing room.
const SMALL: u64 = 512 * 1024;

/// The bytes of all assets; cheap to clone.
#[derive(Clone)]
pub struct Media(Opaque<Inner>);

struct Inner {
    store: Arc<dyn ObjectStore>,
    config: MediaConfig,
    uploads: Budget,
    downloads: Budget,
    turns: Arc<Semaphore>,
    /// Threads on which parts are stored and read, so that messages don't wait for those of files.
    threads: Handle,
    pictures: Sandbox,
    forbidden: ArcSwap<Forbidden>,
    /// See [`Media::use_for`].
    cluster: OnceLock<ClusterId>,
    /// See [`Media::use_record`].
    record: OnceLock<LateRecord>,
    /// See [`Media::allow_deletions`].
    may_delete: AtomicBool,
    /// See [`Media::guard_deletions`].
    guard: OnceLock<Box<dyn DeletionGuard>>,
    suspects: suspects::Suspects,
    tenant_bytes: tenant_bytes::TenantBytes,
}

/// Whether a failure is that of a full disk, or of a bucket that takes no more.
fn is_full(error: &object_store::Error) -> bool {
    let mut cause: Option<&(dyn Error + 'static)> = Some(error);
    while let Some(error) = cause {
        let io = error.downcast_ref::<io::Error>();
        if io.is_some_and(|io| matches!(io.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)) {
            return true;
        }
        cause = error.source();
    }
    // What services that are full say.
    let said = error.to_string();
    ["507 Insufficient Storage", "StorageFull", "QuotaExceeded"].iter().any(|word| said.contains(word))
}

fn refused(error: &object_store::Error) -> Refusal {
    tracing::warn!(%error, "file storage request failed");
    metrics::counter!(MEDIA_ERRORS).increment(1);
    if is_full(error) {
        return Refusal::new(ErrorCode::StorageFull, "File storage is full; nothing was stored.");
    }
    Refusal::new(ErrorCode::StorageUnavailable, "File storage is temporarily unavailable; try again.")
}

impl Media {
    /// The store that a configuration names, with threads of its own; a directory is made if need be. It has no blocklist until
    /// [`Media::forbid`] is called.
    ///
    /// # Errors
    /// [`Unusable`].
    pub fn open(config: &MediaConfig, threads: Handle) -> Result<Self, Unusable> {
        Ok(Self::new(objects::make(&config.place, KEPT)?, config.clone(), threads, Sandbox::default()))
    }

    /// Files of a cluster, to be looked at.
    ///
    /// # Errors
    /// [`Unusable`], also if no cluster has kept any there.
    pub async fn at(place: &str) -> Result<Self, Unusable> {
        let media = Self::new(
            objects::open(place, KEPT)?,
            MediaConfig::kept_in(place.into()),
            Handle::current(),
            Sandbox::default(),
        );
        match mark::is_there(&*media.0.store).await {
            Ok(true) => Ok(media),
            Ok(false) => Err(Unusable(format!("{place} does not contain a cluster's files"))),
            Err(error) => Err(Unusable(format!("{place}: {error}"))),
        }
    }

    /// For unit tests only: uses any store and the current runtime, and decodes pictures without the sandbox.
    #[must_use]
    pub fn unsandboxed(store: Arc<dyn ObjectStore>, config: MediaConfig) -> Self {
        Self::new(store, config, Handle::current(), Sandbox::in_process())
    }

    fn new(store: Arc<dyn ObjectStore>, config: MediaConfig, threads: Handle, pictures: Sandbox) -> Self {
        let uploads = Budget::with_client_max("uploads", UPLOADS.0, UPLOADS.1);
        let downloads = Budget::with_client_max("downloads", DOWNLOADS.0, DOWNLOADS.1);
        let turns = Arc::new(Semaphore::new(STORED_AT_ONCE));
        let forbidden = ArcSwap::default();
        Self(Opaque::new(Inner {
            store,
            config,
            uploads,
            downloads,
            turns,
            threads,
            pictures,
            cluster: OnceLock::new(),
            record: OnceLock::new(),
            may_delete: AtomicBool::new(true),
            guard: OnceLock::new(),
            suspects: suspects::Suspects::default(),
            tenant_bytes: tenant_bytes::TenantBytes::default(),
            forbidden,
        }))
    }

    /// Has the counters be there from now on, so that a rate is known of the first ones; after the metrics recorder is installed.
    pub fn count(&self) {
        for family in [MEDIA_ERRORS, MEDIA_WRITTEN, MEDIA_READ, MEDIA_DELETED] {
            metrics::counter!(family).increment(0);
        }
        for (family, outcome) in
            [(COLD_READS, "failed"), (COLD_READS, "damaged"), (COLD_SEGMENTS, "failed"), (COLD_SEGMENTS, "damaged")]
        {
            metrics::counter!(family, OUTCOME => outcome).increment(0);
        }
    }

    /// How much there may be.
    #[must_use]
    pub fn config(&self) -> &MediaConfig {
        &self.0.config
    }

    /// This node's estimate of the size of each tenant's files.
    #[must_use]
    pub fn tenant_bytes(&self) -> &tenant_bytes::TenantBytes {
        &self.0.tenant_bytes
    }

    /// Allows no files of a list from now on.
    pub fn forbid(&self, files: Forbidden) {
        self.0.forbidden.store(Arc::new(files));
    }

    /// Whether the operators allow a file with this hash.
    #[must_use]
    pub fn allows(&self, sha256: &[u8]) -> bool {
        !self.0.forbidden.load().has(sha256)
    }

    /// Whether the operators allow a stored file, and all files that it is derived from.
    #[must_use]
    pub fn allows_asset(&self, asset: &Asset) -> bool {
        asset.sha256.iter().chain(&asset.source_hashes).all(|sha256| self.allows(sha256))
    }

    /// What tells the store from others, if it answers.
    pub async fn mark(&self) -> Option<StoreId> {
        self.mark_expecting(None).await
    }

    /// Claims the memory of one upload.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`], or [`ErrorCode::RateLimited`] if the client has used its share.
    pub fn claim_upload(&self, user: &UserId) -> Result<budgets::Claim, Refusal> {
        Ok(self.0.uploads.take(Claimant::current().signed_in(user), 1)?)
    }

    /// Takes room for what a user's download of so many bytes holds in memory, if it needs any.
    ///
    /// # Errors
    /// As for [`Self::claim_upload`].
    pub fn room_to_send(&self, user: &UserId, bytes: u64) -> Result<Option<budgets::Claim>, Refusal> {
        Ok((bytes > SMALL).then(|| self.0.downloads.take(Claimant::current().signed_in(user), 1)).transpose()?)
    }

    /// Waits for a turn to store a part. The store's patience bounds how long others take.
    ///
    /// # Errors
    /// [`ErrorCode::Internal`], which does not happen.
    pub async fn turn(&self) -> Result<Turn, Refusal> {
        let turn = Arc::clone(&self.0.turns).acquire_owned().await;
        turn.map(|turn| Turn(self.clone(), turn)).map_err(|error| Refusal::new(ErrorCode::Internal, error.to_string()))
    }

    /// Where pictures are decoded.
    #[must_use]
    pub fn pictures(&self) -> &Sandbox {
        &self.0.pictures
    }

    fn folder(asset: AssetId) -> String {
        let id = asset.to_string();
        format!("assets/{}/{id}", &id[id.len() - 2..])
    }

    fn place(asset: AssetId, part: u64) -> Place {
        Place::from(format!("{}/{part:016x}", Self::folder(asset)))
    }

    /// Keeps a part of an asset, and gives its name.
    ///
    /// # Errors
    /// [`ErrorCode::StorageFull`], [`ErrorCode::StorageUnavailable`].
    pub async fn keep(&self, asset: AssetId, bytes: Bytes) -> Result<u64, Refusal> {
        let kept = self.turn().await?.keep(asset, bytes).await;
        kept.map_err(|error| Refusal::new(ErrorCode::Internal, error.to_string()))?
    }

    async fn put(&self, asset: AssetId, bytes: Bytes) -> Result<u64, Refusal> {
        let (part, size) = (rand::random(), bytes.len() as u64);
        let kept = self.0.store.put(&Self::place(asset, part), bytes.into()).await;
        kept.map_err(|error| refused(&error))?;
        metrics::counter!(MEDIA_WRITTEN).increment(size);
        Ok(part)
    }

    /// The whole of a part.
    ///
    /// # Errors
    /// [`ErrorCode::FileMissing`], [`ErrorCode::StorageUnavailable`].
    pub async fn part(&self, asset: AssetId, part: u64) -> Result<Bytes, Refusal> {
        let read = async { self.0.store.get(&Self::place(asset, part)).await?.bytes().await };
        self.classify_read(asset, read.await).await
    }

    /// The first bytes of a part, so many at most.
    ///
    /// # Errors
    /// [`ErrorCode::StorageUnavailable`].
    pub async fn beginning(&self, asset: AssetId, part: u64, most: usize) -> Result<Bytes, Refusal> {
        let read = async {
            // Not by a range: some services answer one that has all bytes as if it were none, which counts as a failure.
            let mut stream = self.0.store.get(&Self::place(asset, part)).await?.into_stream();
            let mut beginning = BytesMut::new();
            while beginning.len() < most
                && let Some(bytes) = stream.try_next().await?
            {
                beginning.extend_from_slice(&bytes[..bytes.len().min(most - beginning.len())]);
            }
            Ok(beginning.freeze())
        };
        self.classify_read(asset, read.await).await
    }

    /// A range of an asset in memory, which the caller has room for.
    ///
    /// # Errors
    /// [`ErrorCode::StorageUnavailable`].
    pub async fn bytes(&self, id: AssetId, asset: &Asset, range: Range<u64>) -> Result<Bytes, Refusal> {
        let length = usize::try_from(range.end - range.start).unwrap_or_default();
        let mut all = BytesMut::with_capacity(length);
        let mut stream = self.read(id, asset, range).await?;
        while let Some(bytes) = self.classify_read(id, stream.try_next().await).await? {
            all.extend_from_slice(&bytes);
        }
        Ok(all.into())
    }

    /// Deletes a replaced part. If that fails or is not allowed, the part remains as an orphan until its file is deleted.
    pub async fn drop_part(&self, asset: AssetId, part: u64) {
        if let Ok(deleter) = self.deleter().await
            && let Err(error) = deleter.delete(&Self::place(asset, part)).await
        {
            tracing::debug!(%error, "failed to delete a replaced part; it remains until its file is deleted");
        }
    }

    /// Deletes all parts of an asset.
    ///
    /// # Errors
    /// [`ErrorCode::StorageUnavailable`], or the error of [`Media::check_restore_confirmed`]. The call can be repeated.
    pub async fn drop_all(&self, asset: AssetId) -> Result<(), Refusal> {
        let deleter = self.deleter().await?;
        let folder = Place::from(Self::folder(asset));
        let all: Vec<_> = self.0.store.list(Some(&folder)).try_collect().await.map_err(|error| refused(&error))?;
        for object in all {
            if let Some(part) = object.location.filename().and_then(|name| u64::from_str_radix(name, 16).ok()) {
                self.check_guard(asset, part).await?;
            }
            if deleter.delete(&object.location).await? {
                metrics::counter!(MEDIA_DELETED).increment(object.size);
            }
        }
        Ok(())
    }

    /// Whether all parts of an asset are there.
    ///
    /// # Errors
    /// [`ErrorCode::StorageUnavailable`].
    pub async fn has(&self, KeptAsset { id, asset }: &KeptAsset) -> Result<bool, Refusal> {
        let folder = Place::from(Self::folder(*id));
        let listed = self.0.store.list(Some(&folder)).map_ok(|object| object.location).try_collect::<BTreeSet<_>>();
        let listed = listed.await.map_err(|error| refused(&error))?;
        Ok(asset.parts.iter().all(|part| listed.contains(&Self::place(*id, *part))))
    }

    /// Bytes of a whole asset, read as they are taken. The first are there when this comes back.
    ///
    /// # Errors
    /// [`ErrorCode::FileMissing`], [`ErrorCode::StorageUnavailable`].
    pub async fn read(
        &self,
        id: AssetId,
        asset: &Asset,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, Result<Bytes, object_store::Error>>, Refusal> {
        let (media, reporter, mut check) = (self.clone(), self.clone(), suspects::HashCheck::new(asset, &range));
        let parts = stream::iter(parts_of(asset, &range)).then(move |(part, range, is_all)| {
            let media = media.clone();
            async move {
                let wanted = range.clone();
                let range = (!is_all).then_some(GetRange::Bounded(range));
                let options = GetOptions { range, ..GetOptions::default() };
                let got = media.0.store.get_opts(&Self::place(id, part), options).await?;
                if got.range != wanted {
                    return Err(suspects::damage("a part has the wrong size"));
                }
                Ok(reading::stream_of(got))
            }
        });
        let checked = parts.try_flatten().map(move |block| check.pass(block?));
        let mut blocks =
            reading::on(&self.0.threads, checked.inspect_err(move |error| reporter.note_failure(id, error)));
        let first = self.classify_read(id, blocks.next().await.transpose()).await?;
        let read = metrics::counter!(MEDIA_READ);
        let count = move |bytes: &Bytes| read.increment(bytes.len() as u64);
        Ok(stream::iter(first.map(Ok)).chain(blocks).inspect_ok(count).boxed())
    }
}

/// A turn to store a part, which lasts until that is done.
pub struct Turn(Media, OwnedSemaphorePermit);

impl Turn {
    /// Begins to store a part of an asset; see [`Media::keep`].
    pub fn keep(self, asset: AssetId, bytes: Bytes) -> AbortOnDropHandle<Result<u64, Refusal>> {
        let Self(media, turn) = self;
        let threads = media.0.threads.clone();
        AbortOnDropHandle::new(threads.spawn(boxed(async move {
            let _turn = turn;
            media.put(asset, bytes).await
        })))
    }
}

/// The parts that have a range of an asset, the range of each, and whether that is all of it.
fn parts_of(asset: &Asset, range: &Range<u64>) -> Vec<(u64, Range<u64>, bool)> {
    let starts = (0u64..).step_by(usize::try_from(ASSET_PART).unwrap_or(usize::MAX));
    let parts = asset.parts.iter().zip(starts).map(|(part, start)| {
        let end = (start + ASSET_PART).min(asset.size);
        let is_all = range.start <= start && end <= range.end;
        (*part, range.start.max(start).saturating_sub(start)..range.end.min(end).saturating_sub(start), is_all)
    });
    parts.filter(|(_, range, _)| range.start < range.end).collect()
}

#[cfg(test)]
mod tests;
