//! Tests of backups in a directory, without a cluster.

mod foreign;
mod model;
mod replaced;

use super::chunks::{ChunkName, Chunker};
use super::frames::{KnownChunk, NewChunk, ShardEnd, ShardFrame};
use super::lease::{Job, Lease};
use super::manifest::Manifest;
use super::manifest::tests::manifest;
use super::*;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_proto::ids::{BackupId, IncarnationId, LogIndex};
use messenger_proto::restore::{Rows, chain};
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

pub(super) type Table = BTreeMap<Vec<u8>, Vec<u8>>;

fn rows(count: u32) -> Table {
    (0..count).map(|n| (n.to_be_bytes().to_vec(), vec![n as u8; 1_000])).collect()
}

/// What a node sends of a shard with these rows to someone who has some chunks.
pub(super) fn frames(rows: &Table, known: &BTreeMap<ChunkName, u64>) -> Vec<Result<ShardFrame, MakeError>> {
    let mut chunker = Chunker::default();
    let mut chunks: Vec<_> = rows.iter().filter_map(|(key, value)| chunker.push(key, value)).collect();
    chunks.extend(chunker.finish());
    let frame = |chunk: chunks::Chunk| {
        let name = ChunkName::of(&chunk.content);
        let (bytes, rows) = (chunk.content.len() as u64, chunk.rows);
        if known.contains_key(&name) {
            ShardFrame::Known(KnownChunk { name: name.0.to_vec().into(), bytes, rows, first: chunk.first.into() })
        } else {
            ShardFrame::Chunk(NewChunk { content: chunk.content.into(), rows, first: chunk.first.into() })
        }
    };
    let digest = rows.iter().fold(0, |digest, (key, value)| chain(digest, key, value));
    let end = ShardFrame::End(ShardEnd { rows: rows.len() as u64, digest, applied: LogIndex(9), unread: 0 });
    chunks.into_iter().map(frame).chain([end]).map(Ok).collect()
}

/// Backs up a cluster of one shard; says how many bytes were new.
async fn back_up(store: &BackupStore, backup: u128, rows: &Table) -> u64 {
    let making = Making::begin(store, BackupId(backup)).await.unwrap();
    let known = store.chunks(0).await.unwrap();
    let made = making.shard(0, stream::iter(frames(rows, &known))).await.unwrap();
    making.finish(&manifest(backup, vec![made.entry])).await.unwrap();
    made.written
}

async fn read_back(store: &BackupStore, backup: u128, known: u64) -> Table {
    let manifest = store.manifest(BackupId(backup)).await.unwrap();
    let parts: Vec<Part> = parts(store, &manifest.shards[0], known).await.unwrap().try_collect().await.unwrap();
    let rows = parts.into_iter().flat_map(|part| Rows::decode_from(part.rows).unwrap().rows);
    rows.map(|row| (row.key.to_vec(), row.value.to_vec())).collect()
}

pub(super) async fn prune(store: &BackupStore, keep: usize, id: BackupId) -> Result<Pruned, BackupStoreError> {
    super::prune(store, PrunePolicy { keep, ..PrunePolicy::default() }, id).await
}

pub(super) async fn verify(store: &BackupStore, backup: BackupId) -> Verified {
    Verification { scope: Scope::Backup(backup), media: None, repairs: false }.run(store).await.unwrap()
}

async fn faults(store: &BackupStore, backup: u128) -> Vec<String> {
    verify(store, BackupId(backup)).await.faults
}

/// The files of the chunks of the only shard, the largest first.
fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory.join("chunks/0000")).unwrap();
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    files.sort_by_key(|file| std::cmp::Reverse(std::fs::metadata(file).unwrap().len()));
    files
}

fn store(directory: &Path) -> BackupStore {
    BackupStore::make(directory.to_str().unwrap()).unwrap()
}

#[tokio::test]
async fn a_location_accepts_only_its_key_even_without_an_intact_marker() {
    let root = tempfile::tempdir().unwrap();
    let path = |name: &str| root.path().join(name);
    let open = |place: &str, key: Option<&str>| store(&path(place)).with_key_file(key.map(path).as_deref()).unwrap();
    let error = async |place: &str, key: Option<&str>| {
        Making::begin(&open(place, key), BackupId(9)).await.err().unwrap().to_string()
    };
    for key in ["right", "wrong"] {
        std::fs::write(path(key), BackupKey::generate()).unwrap();
    }
    back_up(&open("plain", None), 1, &rows(3)).await;
    assert!(error("plain", Some("right")).await.contains("contains unencrypted backups"));
    assert!(!path("plain/encryption.age").exists());

    Making::begin(&open("b", Some("right")), BackupId(1)).await.unwrap().give_up().await;
    assert!(error("b", Some("wrong")).await.contains("a different key"), "before the first backup is complete");
    assert!(back_up(&open("b", Some("right")), 1, &rows(3)).await > 0);
    let marker = path("b/encryption.age");
    for (backup, replacement) in [(2, None), (3, Some("damaged"))] {
        replacement.map_or_else(|| std::fs::remove_file(&marker), |text| std::fs::write(&marker, text)).unwrap();
        assert!(error("b", Some("wrong")).await.contains("a different key"));
        assert!(error("b", None).await.contains("--key-file"));
        assert_eq!(back_up(&open("b", Some("right")), backup, &rows(3)).await, 0);
        assert!(marker.exists());
    }

    let store = open("b", Some("right"));
    back_up(&store, 4, &rows(4)).await;
    assert_eq!(prune(&store, 1, BackupId(5)).await.unwrap().chunks, 2);
    assert_eq!(read_back(&store, 4, 0).await, rows(4));
    std::fs::write(&files(&path("b"))[0], "damaged").unwrap();
    assert!(faults(&store, 4).await[0].contains("is damaged"));
}

#[tokio::test]
async fn a_second_backup_writes_what_changed_and_old_ones_go_with_what_only_they_have() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(directory.path());
    let first = rows(3_000);
    let written = back_up(&store, 1, &first).await;
    assert!(written > 3_000_000);
    let mut second = first.clone();
    second.insert(7_u32.to_be_bytes().to_vec(), b"changed".to_vec());
    assert!(back_up(&store, 2, &second).await < written / 4);
    assert_eq!(back_up(&store, 3, &second).await, 0);
    assert_eq!((read_back(&store, 1, 0).await, read_back(&store, 2, 0).await), (first, second.clone()));
    let rest = read_back(&store, 2, 2_900).await;
    assert!(rest.len() < 1_500 && rest.len() >= 100, "only chunks with what is not known yet: {}", rest.len());

    // Of one that was cut off there is something left, which belongs to no backup.
    let cut = Making::begin(&store, BackupId(4)).await.unwrap();
    let mut some = frames(&rows(500), &BTreeMap::new());
    some.pop();
    assert!(matches!(cut.shard(0, stream::iter(some)).await, Err(MakeError::Cut(_))));
    let busy = prune(&store, 1, BackupId(5)).await.unwrap_err().to_string();
    assert!(busy.contains("a backup is in progress"), "{busy}");
    drop(cut);
    std::fs::remove_file(directory.path().join("running").join(format!("backup-{}", BackupId(4)))).unwrap();
    let partly = directory.path().join("chunks/0000").join(format!("{}#1", ChunkName::of(b"x")));
    std::fs::write(&partly, "x").unwrap();
    let pruned = prune(&store, 1, BackupId(5)).await.unwrap();
    assert!(!partly.exists());
    assert_eq!(pruned.backups, [BackupId(1), BackupId(2)]);
    assert!(pruned.chunks > 1 && pruned.bytes > 0);
    assert_eq!(store.backups().await.unwrap(), [BackupId(3)]);
    assert_eq!((read_back(&store, 3, 0).await, faults(&store, 3).await), (second, vec![]));
    assert_eq!(prune(&store, 0, BackupId(6)).await.unwrap(), Pruned::default(), "the last one stays");
    assert_eq!(std::fs::read_dir(directory.path().join("running")).unwrap().count(), 0);
}

#[tokio::test]
async fn a_cluster_made_anew_under_the_same_id_leaves_backups_of_the_one_before_alone() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(directory.path());
    let of = |backup, incarnation: Option<u8>| Manifest {
        incarnation: incarnation.map(|id| IncarnationId([id; 16])),
        ..manifest(backup, vec![])
    };
    for (backup, incarnation) in (1..).zip([None, None, Some(1), Some(1), Some(2)]) {
        let making = Making::begin(&store, BackupId(backup)).await.unwrap();
        making.finish(&of(backup, incarnation)).await.unwrap();
    }
    for (incarnation, newest) in [(None, Some(2)), (Some(1), Some(4)), (Some(2), Some(5)), (Some(3), None)] {
        let found = store.newest_of(of(0, incarnation).origin()).await.unwrap();
        assert_eq!(found.map(|manifest| manifest.backup_id.0), newest, "{incarnation:?}");
    }
    assert_eq!(prune(&store, 1, BackupId(9)).await.unwrap().backups, [BackupId(1), BackupId(3)]);
}

#[tokio::test]
async fn what_is_damaged_or_missing_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(directory.path());
    back_up(&store, 1, &rows(2_000)).await;
    assert_eq!(faults(&store, 1).await, [""; 0]);
    let files = files(directory.path());
    let name = |file: &PathBuf| file.file_name().unwrap().to_str().unwrap().to_owned();
    let mut content = std::fs::read(&files[0]).unwrap();
    content[1_000] ^= 1;
    std::fs::write(&files[0], content).unwrap();
    std::fs::remove_file(&files[1]).unwrap();
    let mut faults = faults(&store, 1).await;
    faults.sort_by_key(|fault| fault.ends_with("is missing"));
    assert!(faults.len() == 2 && faults[0].contains(&name(&files[0])) && faults[0].contains("damaged"), "{faults:?}");
    assert!(faults[1].contains(&name(&files[1])), "{faults:?}");
    let manifest = store.manifest(BackupId(1)).await.unwrap();
    let (entry, mut before, mut rejected) = (&manifest.shards[0], 0, 0);
    for chunk in store.listed(entry).await.unwrap() {
        if files[..2].iter().any(|file| name(file) == chunk.name.to_string()) {
            let read = parts(&store, entry, before).await.unwrap();
            rejected += usize::from(pin!(read).next().await.unwrap().is_err());
        }
        before += u64::from(chunk.rows);
    }
    assert_eq!(rejected, 2, "a part with either chunk is an error");
}

#[tokio::test]
async fn a_backup_that_was_taken_for_dead_is_one_if_nothing_went() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(directory.path());
    back_up(&store, 1, &rows(100)).await;
    let slow = Making::begin(&store, BackupId(2)).await.unwrap();
    // Others are made meanwhile.
    back_up(&store, 3, &rows(100)).await;
    let known = store.chunks(0).await.unwrap();
    let made = slow.shard(0, stream::iter(frames(&rows(100), &known))).await.unwrap();
    std::fs::remove_file(directory.path().join("running").join(format!("backup-{}", BackupId(2)))).unwrap();
    let prunes = Lease::begin(&store, Job::Prune, BackupId(4)).await.unwrap();
    assert!(Making::begin(&store, BackupId(5)).await.is_err());
    // It waits until that is over.
    let second = manifest(2, vec![made.entry.clone()]);
    let mut finishes = pin!(slow.finish(&second));
    assert!(timeout(Duration::from_millis(50), &mut finishes).await.is_err());
    prunes.end().await;
    finishes.await.unwrap();

    // Something that was counted on went, or is cut off.
    let slow = Making::begin(&store, BackupId(6)).await.unwrap();
    let chunk = made.entry.list.to_string();
    let rows = files(directory.path()).into_iter().find(|file| !file.ends_with(&chunk)).unwrap();
    std::fs::write(&rows, b"short").unwrap();
    let why = slow.finish(&manifest(6, vec![made.entry])).await.unwrap_err().to_string();
    assert!(why.contains("1 chunks from earlier backups are damaged") && !rows.exists(), "{why}");
    assert_eq!(store.backups().await.unwrap(), [BackupId(1), BackupId(2), BackupId(3)]);
}

#[tokio::test]
async fn a_backup_stops_before_it_fills_the_data_disk() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(&directory.path().join("backups"));
    let sparing = |data: &Path, reserve_bytes| store.sparing(&DataDisk { directory: data.into(), reserve_bytes });
    back_up(&sparing(directory.path(), 1), 1, &rows(3)).await;
    let error = sparing(directory.path(), u64::MAX).put_chunk(0, "rows".into()).await.unwrap_err();
    assert!(error.to_string().contains("almost full"), "{error}");
    back_up(&sparing(Path::new("/proc"), u64::MAX), 2, &rows(4)).await;
}
