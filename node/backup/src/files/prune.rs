//! The choice of the copies of files that pruning deletes.
//!
//! Owns: which copies the remaining backups need.
//! Must not know: which backups remain.
//! Invariants: a backup keeps the copies of all files that its rows reference, even if it was made without files. A copy in another
//! folder is deleted only after the backup's own has been verified or repaired.

use super::super::key::Generation;
use super::super::manifest::{ChunkEntry, ShardEntry};
use super::super::store::{BackupStore, BackupStoreError, FILES};
use super::{BackupFile, Condition, FileSink, FileSource, Folders, file_chunks, files_in, folder, part_at, place};
use bytes::Bytes;
use messenger_proto::asset::AssetId;
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

/// The distinct chunks with rows of files, by generation and shard.
async fn chunks_of(
    store: &BackupStore,
    kept: &[ShardEntry],
) -> Result<BTreeMap<(Generation, u32), Vec<ChunkEntry>>, BackupStoreError> {
    let (mut chunks, mut seen) = (BTreeMap::<(Generation, u32), Vec<_>>::new(), BTreeSet::new());
    for entry in kept {
        let (found, owner) = (file_chunks(store, entry).await?, (entry.generation, entry.shard));
        chunks.entry(owner).or_default().extend(found.into_iter().filter(|chunk| seen.insert((owner, chunk.name))));
    }
    Ok(chunks)
}

/// Returns the copies that can be deleted, from among those of backups and the `expired` ones of the log.
pub(in super::super) async fn unused(
    store: &BackupStore,
    kept: &[ShardEntry],
    mut expired: Vec<ObjectMeta>,
    is_dry_run: bool,
) -> Result<Vec<ObjectMeta>, BackupStoreError> {
    let chunks = chunks_of(store, kept).await?;
    for listed in store.own_subfolders(FILES).await? {
        let mut copies: BTreeMap<Place, ObjectMeta> =
            store.list(listed.as_ref()).await?.into_iter().map(|it| (it.location.clone(), it)).collect();
        for (&(generation, shard), chunks) in &chunks {
            if Place::from(folder(generation, shard)) != listed {
                continue;
            }
            let store = store.of(generation);
            for chunk in chunks {
                for file in files_in(&store, shard, chunk).await? {
                    for part in file.parts {
                        copies.remove(&place(generation, shard, file.id, part));
                    }
                }
            }
        }
        expired.extend(copies.into_values());
    }
    let mut unused: BTreeMap<AssetId, Vec<ObjectMeta>> = BTreeMap::new();
    for object in expired {
        if let Some((file, _)) = part_at(&object.location) {
            unused.entry(file).or_default().push(object);
        }
    }
    let mut checked = BTreeSet::new();
    for (&(generation, shard), chunks) in &chunks {
        let store = &store.of(generation);
        for chunk in chunks {
            if unused.is_empty() || is_dry_run {
                break;
            }
            for file in files_in(store, shard, chunk).await? {
                let Some(others) = unused.get(&file.id) else { continue };
                let is_new = checked.insert((generation, shard, file.id, file.parts.clone(), file.sha256.clone()));
                if is_new && !secure(store, shard, &file, others).await? {
                    unused.remove(&file.id);
                }
            }
        }
    }
    Ok(unused.into_values().flatten().collect())
}

/// Returns whether a shard's copy of a file is intact, after repairing it from the `others` if necessary.
async fn secure(
    store: &BackupStore,
    shard: u32,
    file: &BackupFile,
    others: &[ObjectMeta],
) -> Result<bool, BackupStoreError> {
    let own = Folders(store, vec![folder(store.generation(), shard)]);
    if file.condition(&own).await? == Condition::Intact {
        return Ok(true);
    }
    let mut folders: BTreeSet<String> =
        others.iter().filter_map(|it| Some(it.location.as_ref().rsplit_once('/')?.0.to_owned())).collect();
    folders.extend(own.1.iter().cloned());
    let sink = Repair(own);
    for source in Folders::rotations(store, &Vec::from_iter(folders)) {
        if file.replace::<_, _, BackupStoreError>(&source, &sink).await? {
            return Ok(file.condition(&sink).await? == Condition::Intact);
        }
    }
    Ok(false)
}

/// A folder in which a part that can be decrypted is never replaced. Such a part is as it was written, so a hash that differs may
/// be that of a forged row.
struct Repair<'a>(Folders<'a>);

impl FileSource for Repair<'_> {
    type Error = BackupStoreError;

    async fn read(&self, file: AssetId, part: u64) -> Result<Option<Bytes>, BackupStoreError> {
        self.0.read(file, part).await
    }
}

impl FileSink for Repair<'_> {
    async fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> Result<(), BackupStoreError> {
        let Self(folders) = self;
        if folders.0.generation().key().is_some() && folders.read(file, part).await?.is_some() {
            return Ok(());
        }
        folders.write(file, part, bytes).await
    }
}
