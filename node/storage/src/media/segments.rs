//! Segments of cold history in file storage.
//!
//! Owns: the objects under `history/`.
//! Must not know: which segments a shard references.
//! Invariants: a cluster writes and deletes only in its own folder, and a restored cluster has a new one. Two clusters that share a
//! store therefore never delete each other's history.

use super::inventory::unavailable;
use super::suspects::SegmentRead;
use super::{Media, mark, refused};
use crate::timeline_records::cluster_name;
use bytes::Bytes;
use futures_util::TryStreamExt;
use futures_util::future::BoxFuture;
use messenger_erased::boxed;
use messenger_machine::cold::codec;
use messenger_machine::cold::salvage::{Salvage, blocks_in};
use messenger_proto::cold::{BlockLocation, SegmentId};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::meta::ClusterState;
use messenger_raft::blocking;
use messenger_raft::cold::{BlockCache, SegmentStore};
use object_store::path::Path as Place;
use object_store::{Error, ObjectStoreExt};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use tokio::runtime::Handle;
use tokio::sync::watch;

pub(super) const HISTORY: &str = "history";
const MARKERS: &str = "history-clusters";
/// The memory for cached blocks per core, for 2 to 32 cores.
const CACHE_BYTES_PER_CORE: usize = 32 << 20;

/// The cluster's record, which is available only after the node's parts are assembled.
pub type LateRecord = Arc<OnceLock<watch::Receiver<Arc<ClusterState>>>>;

/// An object in this cluster's folder.
#[derive(Debug, Clone)]
pub struct SegmentObject {
    /// The segment that it was written for.
    pub segment: SegmentId,
    /// The path, if it is the temporary file of an unfinished write to a directory.
    temporary: Option<PathBuf>,
}

impl SegmentObject {
    /// Whether it is the remainder of an unfinished write.
    #[must_use]
    pub fn is_temporary(&self) -> bool {
        self.temporary.is_some()
    }
}

pub(super) fn place(root: &str, segment: SegmentId) -> Place {
    Place::from(format!("{root}/{:04}/{segment}", segment.folder()))
}

impl SegmentStore for Media {
    fn read(&self, location: BlockLocation) -> BoxFuture<'_, Result<Option<Bytes>, Refusal>> {
        boxed(async move {
            let (place, end) = (place(&self.history_root()?, location.segment), location.range().end);
            let mut outcome = SegmentRead(self, Some(location.segment));
            let download = || async {
                self.0
                    .store
                    .get_range(&place, location.range())
                    .await
                    .map(|stored| codec::content_of(&location, &stored))
            };
            let read = match download().await {
                // A download can be corrupted in transit, so a second one must confirm the damage.
                Ok(None) => download().await,
                read => read,
            };
            let error = match read {
                Ok(None) => return Ok(None),
                Ok(content) => {
                    outcome.succeeded();
                    return Ok(content);
                }
                Err(error) => error,
            };
            let is_lost = if matches!(error, Error::NotFound { .. }) {
                self.check_history_store().await.is_ok()
            } else {
                self.0.store.head(&place).await.is_ok_and(|object| object.size < end)
            };
            if is_lost { Ok(None) } else { Err(refused(&error)) }
        })
    }
}

impl Media {
    /// Provides the record from which the name of this cluster's folder is derived.
    pub fn use_record(&self, record: LateRecord) {
        self.0.record.get_or_init(|| record);
    }

    /// A new cache of the blocks in this store. Its reads have a deadline, so they do not use the low-priority threads of files.
    #[must_use]
    pub fn block_cache(&self, runtime: Handle) -> BlockCache {
        BlockCache::new(Arc::new(self.clone()), runtime, blocking::cores().clamp(2, 32) * CACHE_BYTES_PER_CORE)
    }

    /// This cluster's folder.
    ///
    /// # Errors
    /// [`ErrorCode::Unavailable`] while the node is starting.
    pub fn history_root(&self) -> Result<String, Refusal> {
        Ok(format!("{HISTORY}/{}", self.history_name()?))
    }

    /// The name of this cluster's folder of cold history.
    ///
    /// # Errors
    /// [`ErrorCode::Unavailable`] while the node is starting.
    pub fn history_name(&self) -> Result<String, Refusal> {
        let record = self.0.record.get().and_then(|late| late.get()).map(|record| record.borrow().clone());
        let name = record.filter(|record| record.epoch > 0).map(|record| cluster_name(&record));
        name.ok_or_else(|| Refusal::new(ErrorCode::Unavailable, "the node is starting"))
    }

    async fn subfolders(&self, folder: &str) -> Result<Vec<Place>, Refusal> {
        let listed = self.0.store.list_with_delimiter(Some(&Place::from(folder))).await;
        Ok(listed.map_err(|error| refused(&error))?.common_prefixes)
    }

    /// Checks that the store responds, and that no recovery has replaced this cluster.
    ///
    /// # Errors
    /// [`ErrorCode::StorageUnavailable`].
    async fn check_mounted(&self) -> Result<(), Refusal> {
        if !mark::is_there(&*self.0.store).await.map_err(|error| refused(&error))? {
            return Err(unavailable("media.place has no store-id object"));
        }
        self.check_fence().await
    }

    fn history_marker(&self) -> Result<Place, Refusal> {
        Ok(Place::from(format!("{MARKERS}/{}", self.history_name()?)))
    }

    /// Records that this store holds the cluster's history. Only an operator's command may do that.
    ///
    /// # Errors
    /// The store's error.
    pub async fn claim_history_store(&self) -> Result<(), Refusal> {
        self.check_mounted().await?;
        let marker = self.history_marker()?;
        if self.read_object(&marker).await?.is_none() {
            self.0.store.put(&marker, Bytes::from_static(b"\n").into()).await.map_err(|error| refused(&error))?;
        }
        Ok(())
    }

    /// Checks for that record. A node that starts with an unmounted directory creates a new store there, which would accept segments
    /// and lose them at the next mount.
    ///
    /// # Errors
    /// [`ErrorCode::StorageUnavailable`].
    pub async fn check_history_store(&self) -> Result<(), Refusal> {
        let marker = self.history_marker()?;
        if self.read_object(&marker).await?.is_none() {
            return Err(unavailable(format!(
                "media.place has no object {marker}, so it is not the store of this cluster's history"
            )));
        }
        self.check_fence().await
    }

    /// Stores a segment that an operator restores.
    pub(super) async fn import_segment(&self, segment: SegmentId, object: Bytes) -> Result<(), Refusal> {
        self.claim_history_store().await?;
        self.replace_segment(segment, object).await
    }

    /// Stores the result of a search, if it found anything.
    ///
    /// # Errors
    /// The error of the store.
    pub async fn repair_segment(&self, salvage: &Salvage) -> Result<(), Refusal> {
        let Some(object) = salvage.repaired() else { return Ok(()) };
        self.replace_segment(salvage.segment(), object).await
    }

    /// A rebuilt segment may lack blocks, so it replaces neither the original nor an object that cannot be read.
    async fn replace_segment(&self, segment: SegmentId, object: Bytes) -> Result<(), Refusal> {
        if codec::is_intact(segment, &object)
            && !codec::is_original(segment, &object)
            && self.segment(segment).await?.is_some_and(|it| codec::is_original(segment, &it))
        {
            return Ok(());
        }
        self.put_segment(segment, object).await
    }

    /// Reads a segment that may be damaged; `None` if it is unreadable, or if the damage differs in a second download.
    pub(crate) async fn confirmed_segment(&self, segment: SegmentId) -> Result<Option<Bytes>, Refusal> {
        let first = self.export_segment(segment).await?;
        if first.as_ref().is_none_or(|it| codec::is_intact(segment, it)) {
            return Ok(first);
        }
        Ok(self.export_segment(segment).await?.filter(|it| codec::is_intact(segment, it) || Some(it) == first.as_ref()))
    }

    /// Stores a segment, and verifies it by reading it back.
    ///
    /// # Errors
    /// [`ErrorCode::InvalidRequest`] if the bytes are not this segment, or the store's error.
    pub async fn put_segment(&self, segment: SegmentId, object: Bytes) -> Result<(), Refusal> {
        if !codec::is_intact(segment, &object) {
            return Err(Refusal::new(ErrorCode::InvalidRequest, "The segment does not match its checksum."));
        }
        self.check_history_store().await?;
        let place = place(&self.history_root()?, segment);
        self.0.store.put(&place, object.clone().into()).await.map_err(|error| refused(&error))?;
        if self.read_object(&place).await? != Some(object) {
            return Err(unavailable("a segment differs from what was written"));
        }
        self.check_history_store().await
    }

    /// Reads a segment without verifying it; `None` if it does not exist.
    ///
    /// # Errors
    /// The store's error.
    pub async fn segment(&self, segment: SegmentId) -> Result<Option<Bytes>, Refusal> {
        self.read_object(&place(&self.history_root()?, segment)).await
    }

    /// The original of a segment from any cluster's folder, or else the copy with the most blocks.
    async fn find_segment(&self, segment: SegmentId) -> Result<Option<Bytes>, Refusal> {
        let mut copies = Vec::new();
        for root in self.subfolders(HISTORY).await? {
            match self.read_if_readable(&place(root.as_ref(), segment)).await? {
                Some(object) if codec::is_original(segment, &object) => return Ok(Some(object)),
                object => copies.extend(object),
            }
        }
        Ok(copies.into_iter().max_by_key(|object| (blocks_in(object).len(), codec::is_intact(segment, object))))
    }

    /// Reads a segment for a backup. A recovery runs without a cluster, and searches all folders.
    pub(crate) async fn export_segment(&self, segment: SegmentId) -> Result<Option<Bytes>, Refusal> {
        if self.0.record.get().is_some() {
            self.read_if_readable(&place(&self.history_root()?, segment)).await
        } else {
            self.find_segment(segment).await
        }
    }

    /// Whether this cluster has an intact segment, after copying it from another cluster's folder if necessary.
    ///
    /// # Errors
    /// The store's error.
    pub async fn adopt_segment(&self, segment: SegmentId) -> Result<bool, Refusal> {
        let existing = self.export_segment(segment).await?;
        if existing.as_ref().is_some_and(|object| codec::is_intact(segment, object)) {
            return Ok(true);
        }
        let is_better = |object: &Bytes| {
            codec::is_original(segment, object) || (existing.is_none() && codec::is_intact(segment, object))
        };
        let Some(object) = self.find_segment(segment).await?.filter(is_better) else { return Ok(false) };
        self.import_segment(segment, object).await.map(|()| true)
    }

    /// The numbers of this cluster's subfolders, in order; see [`SegmentId::folder`].
    ///
    /// # Errors
    /// The store's error.
    pub async fn segment_folders(&self) -> Result<Vec<u32>, Refusal> {
        self.check_mounted().await?;
        let found = self.subfolders(&self.history_root()?).await?;
        let mut folders: Vec<u32> = found.iter().filter_map(|folder| folder.filename()?.parse().ok()).collect();
        folders.sort_unstable();
        Ok(folders)
    }

    /// The objects in a subfolder that are named exactly as a segment is.
    ///
    /// # Errors
    /// The store's error.
    pub async fn segments_in(&self, folder: u32) -> Result<Vec<SegmentObject>, Refusal> {
        let (root, mut found) = (self.history_root()?, Vec::new());
        let folder = format!("{root}/{folder:04}");
        let mut listing = self.0.store.list(Some(&Place::from(folder.as_str())));
        while let Some(object) = listing.try_next().await.map_err(|error| refused(&error))? {
            let segment =
                object.location.filename().and_then(SegmentId::parse).filter(|id| place(&root, *id) == object.location);
            found.extend(segment.map(|segment| SegmentObject { segment, temporary: None }));
        }
        if let Some(directory) = self.local_root() {
            // The library omits its temporary files from listings.
            let temporary = tokio::task::spawn_blocking(move || {
                let entries = std::fs::read_dir(directory.join(folder)).into_iter().flatten().flatten();
                let object = |entry: std::fs::DirEntry| {
                    let segment = SegmentId::parse(entry.file_name().to_str()?.split_once('#')?.0)?;
                    Some(SegmentObject { segment, temporary: Some(entry.path()) })
                };
                entries.filter_map(object).collect::<Vec<_>>()
            });
            found.extend(temporary.await.map_err(unavailable)?);
        }
        Ok(found)
    }

    /// Deletes an object, if it still exists. Returns false if the deletion must wait for a backup.
    ///
    /// # Errors
    /// The store's error.
    pub async fn delete_segment(&self, object: &SegmentObject) -> Result<bool, Refusal> {
        let deleter = self.deleter().await?;
        if let Some(path) = &object.temporary {
            return deleter.delete_temporary(path).await.map(|()| true);
        }
        let (file, part) = object.segment.as_part();
        if let Err(refusal) = self.check_guard(file, part).await {
            tracing::warn!(%refusal, "keeping unreferenced segments until the next pass");
            return Ok(false);
        }
        deleter.delete(&place(&self.history_root()?, object.segment)).await.map(|_| true)
    }
}
