//! Tests of files in backups, with file storage in memory.

use super::super::Making;
use super::super::manifest::Manifest;
use super::super::manifest::tests::manifest;
use super::super::tests::{Table, frames, prune, verify};
use super::*;
use futures_util::stream;
use messenger_proto::asset::{ASSET_PART, AssetAbout};
use messenger_proto::ids::{BackupId, Millis, UserId};
use sha2::{Digest, Sha256};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

const PART: usize = ASSET_PART as usize;

#[derive(Default)]
struct Storage {
    parts: Mutex<BTreeMap<(AssetId, u64), Bytes>>,
    reads: AtomicUsize,
}

impl Storage {
    fn contents(&self) -> BTreeMap<(AssetId, u64), Bytes> {
        self.parts.lock().unwrap().clone()
    }

    /// Stores a file and adds its row. An upload that is not complete has no hash.
    fn upload(&self, rows: &mut Table, id: u128, size: usize, is_complete: bool) {
        let (id, content) = (AssetId(id), vec![id as u8; size]);
        let mut asset = Asset::begun(UserId::new("ann").unwrap(), AssetAbout::default(), size as u64, Millis(1));
        for (part, bytes) in (1..).zip(content.chunks(PART)) {
            self.parts.lock().unwrap().insert((id, part), Bytes::copy_from_slice(bytes));
            asset.parts.push(part);
        }
        asset.received = asset.size;
        asset.size += u64::from(!is_complete);
        asset.sha256 = is_complete.then(|| Sha256::digest(&content).to_vec().into());
        rows.insert(AssetKey { asset: id }.encode(), asset.to_wire());
    }
}

impl FileSource for Storage {
    type Error = BackupStoreError;

    async fn read(&self, file: AssetId, part: u64) -> Result<Option<Bytes>, Self::Error> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        Ok(self.parts.lock().unwrap().get(&(file, part)).cloned())
    }
}

impl FileSink for Storage {
    async fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> Result<(), Self::Error> {
        self.parts.lock().unwrap().insert((file, part), bytes);
        Ok(())
    }
}

impl FileStorage for Storage {
    async fn missing(&self, files: &[BackupFile]) -> Result<BTreeMap<AssetId, u64>, Self::Error> {
        let parts = self.parts.lock().unwrap();
        let missing =
            |file: &BackupFile| file.parts.iter().copied().find(|part| !parts.contains_key(&(file.id, *part)));
        Ok(files.iter().filter_map(|file| Some((file.id, missing(file)?))).collect())
    }
}

async fn start(store: &BackupStore, backup: u128, rows: &Table, storage: &Storage) -> (Making, Manifest) {
    let making = Making::begin(store, BackupId(backup)).await.unwrap();
    let mut entry = making.shard(0, stream::iter(frames(rows, &BTreeMap::new()))).await.unwrap().entry;
    entry.files = Some(making.files(&entry, storage).await.unwrap().entry);
    (making, manifest(backup, vec![entry]))
}

async fn back_up(store: &BackupStore, backup: u128, rows: &Table, storage: &Storage) -> Manifest {
    let (making, manifest) = start(store, backup, rows, storage).await;
    making.finish(&manifest).await.unwrap();
    manifest
}

async fn restore_files(store: &BackupStore, backup: &Manifest, storage: &Storage) -> RestoredFiles {
    let mut restorer = Restorer::new(store, storage, false);
    restorer.files_of(backup, |_| {}).await.unwrap();
    restorer.restored
}

fn directory() -> (tempfile::TempDir, BackupStore) {
    let directory = tempfile::tempdir().unwrap();
    let store = BackupStore::make(directory.path().to_str().unwrap()).unwrap();
    (directory, store)
}

#[tokio::test]
async fn each_file_is_copied_once_and_deleted_with_the_last_backup_that_includes_it() {
    let (_directory, store) = directory();
    // Rows of other families fill several chunks on both sides of the files.
    let other = |family: u8| (0..=255).map(move |n: u8| (vec![family, n], vec![n; 8_000]));
    let (mut rows, storage): (Table, _) = (other(0x10).chain(other(0xf0)).collect(), Storage::default());
    for (id, size, is_complete) in [(1, PART + 1, true), (2, 10, true), (3, 0, true), (4, 7, false)] {
        storage.upload(&mut rows, id, size, is_complete);
    }
    let first = back_up(&store, 1, &rows, &storage).await;
    assert_eq!(first.files().map(|files| (files.count, files.bytes, files.missing)), Some((3, ASSET_PART + 11, 0)));
    assert_eq!(file_chunks(&store, &first.shards[0]).await.unwrap().len(), 1);
    let (original, restored) = (storage.contents(), Storage::default());

    rows.remove(&AssetKey { asset: AssetId(1) }.encode());
    storage.upload(&mut rows, 5, 20, true);
    let second = back_up(&store, 2, &rows, &storage).await;
    assert_eq!(storage.reads.load(Ordering::Relaxed), 5, "each part is read once");
    assert_eq!(prune(&store, 2, BackupId(8)).await.unwrap().file_parts, 0);
    assert_eq!(restore_files(&store, &first, &restored).await.count, 2);
    assert!(restored.contents() == original);
    assert_eq!(restore_files(&store, &first, &restored).await, RestoredFiles::default());

    let pruned = prune(&store, 1, BackupId(9)).await.unwrap();
    assert_eq!((pruned.file_parts, pruned.file_bytes), (2, ASSET_PART + 1));
    assert_eq!(verify(&store, second.backup_id).await.damaged_files, [""; 0]);
}

#[tokio::test]
async fn files_that_storage_has_lost_or_damaged_are_recorded_and_copied_once_repaired() {
    let ((_directory, store), mut rows, storage) = (directory(), Table::new(), Storage::default());
    storage.upload(&mut rows, 1, 10, true);
    storage.upload(&mut rows, 2, PART + 1, true);
    let intact = storage.contents();
    storage.parts.lock().unwrap().remove(&(AssetId(1), 1));
    storage.parts.lock().unwrap().insert((AssetId(2), 1), vec![9; PART].into());
    let first = back_up(&store, 1, &rows, &storage).await;
    assert_eq!(first.files().map(|files| (files.count, files.missing)), Some((0, 2)));
    assert_eq!(copies(&store, 0).await.unwrap(), Copies::new(), "the damaged part was removed");
    prune(&store, 1, BackupId(8)).await.unwrap();
    let found = verify(&store, first.backup_id).await;
    assert_eq!((Vec::from_iter(found.omitted_files), found.damaged_files), (vec![AssetId(1), AssetId(2)], vec![]));

    *storage.parts.lock().unwrap() = intact;
    let second = back_up(&store, 2, &rows, &storage).await;
    let found = verify(&store, second.backup_id).await;
    assert_eq!((Vec::from_iter(found.omitted_files), found.damaged_files), (vec![], vec![]));
}

#[tokio::test]
async fn a_damaged_copy_is_reported_and_never_restored_as_a_complete_file() {
    let ((_directory, store), mut rows, storage) = (directory(), Table::new(), Storage::default());
    storage.upload(&mut rows, 1, PART + 1, true);
    storage.upload(&mut rows, 2, 10, true);
    let backup = back_up(&store, 1, &rows, &storage).await;
    store.put_shared(&place(Generation::Plain, 0, AssetId(1), 2), vec![9].into(), Bytes::new()).await.unwrap();
    let damaged = vec![damage(&store, &folder(Generation::Plain, 0), AssetId(1))];
    assert_eq!(verify(&store, backup.backup_id).await.damaged_files, damaged);
    let target = Storage::default();
    for count in [1, 0] {
        let restored = restore_files(&store, &backup, &target).await;
        assert_eq!((restored.count, &restored.damaged), (count, &damaged));
    }
    assert!(!target.contents().contains_key(&(AssetId(1), 1)));

    // A backup does not complete if a copy that it relies on disappears.
    let (making, manifest) = start(&store, 2, &rows, &storage).await;
    store.delete(&place(Generation::Plain, 0, AssetId(2), 1)).await.unwrap();
    assert!(matches!(making.finish(&manifest).await, Err(BackupStoreError::Damaged(_))));
    assert_eq!(store.backups().await.unwrap(), [BackupId(1)]);
}

#[tokio::test]
async fn a_damaged_copy_overwrites_no_part_that_storage_still_has() {
    let ((_directory, store), mut rows, storage) = (directory(), Table::new(), Storage::default());
    storage.upload(&mut rows, 1, PART + 1, true);
    let backup = back_up(&store, 1, &rows, &storage).await;
    store.put_shared(&place(Generation::Plain, 0, AssetId(1), 2), vec![9].into(), Bytes::new()).await.unwrap();
    storage.parts.lock().unwrap().remove(&(AssetId(1), 1));
    assert_eq!(restore_files(&store, &backup, &storage).await.damaged.len(), 1);
    assert_eq!(storage.contents()[&(AssetId(1), 2)], [1][..]);
}
