//! Tests of the migration of old data directories, and of the old entries in current ones.

use super::groups::moves::record;
use super::store_support::{Heard, Rig, at, batch, copy_dir, membership, options, scratch};
use crate::entry::Entry;
use crate::store::migrations::{self, KEPT_DAYS, MigrationError, ORIGINAL};
use crate::store::offline::OfflineStore;
use crate::store::{LogPosition, Machine, OpenError, Outcome, Store, StoreOptions};
use crate::types::{GroupId, META_GROUP};
use bytes::Bytes;
use messenger_machine::replay::Replay;
use messenger_machine::tables::{Direction, Overlay, TableError};
use messenger_proto::command::{CommandBatch, Op};
use messenger_proto::ids::{ClusterId, IncarnationId, LogIndex, Millis, NodeId, StoreId, UserId};
use messenger_proto::job::{JobKind, NewJob};
use messenger_proto::meta::{ClusterState, Finalize, MetaCommand};
use messenger_proto::request::CommandHeader;
use messenger_proto::version::{Version, Versions};
use messenger_proto::wire::Wire;
use openraft::storage::RaftLogStorage;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

const OLD: Version = Version(9);

fn shard() -> GroupId {
    GroupId::of_shard(super::groups::fixture::SHARD)
}

struct Rules;

impl Machine for Rules {
    fn apply(&self, rows: &mut Overlay<'_>, at: LogPosition, batch: &Bytes, _: bool) -> Result<Outcome, TableError> {
        messenger_machine::apply(rows, at.index, &CommandBatch::decode_from(batch.clone()).unwrap())?;
        Ok(Outcome::default())
    }
}

struct MetaRules;

impl Machine for MetaRules {
    fn apply(&self, rows: &mut Overlay<'_>, at: LogPosition, batch: &Bytes, _: bool) -> Result<Outcome, TableError> {
        messenger_machine::meta::apply(rows, at.index, &CommandBatch::decode_from(batch.clone()).unwrap())?;
        Ok(Outcome::default())
    }
}

fn entry(index: u64, version: Version, op: impl Into<Op>) -> Entry {
    let mut command = CommandHeader::INTERNAL.with(op.into());
    command.id.0[0] = index as u8;
    let commands = vec![command];
    batch(
        1,
        index,
        &CommandBatch { traced: Vec::new(), stamp: Millis(index), version, history: None, commands }.to_wire(),
    )
}

/// An entry that writes rows.
fn job(index: u64, version: Version) -> Entry {
    let subject = UserId::new("ann").unwrap().into();
    entry(index, version, NewJob { kind: JobKind::of("mail"), subject, due: Millis(index), payload: Bytes::new() })
}

/// The log of a shard: its members, and then jobs up to index `last`.
fn log(members: &[u64], last: u64) -> Vec<Entry> {
    std::iter::once(membership(1, 0, members)).chain((1..=last).map(|index| job(index, OLD))).collect()
}

/// Writes the directory of a node that has applied the first `applied` entries of a shard's log, and none of the meta group's.
async fn write(root: &Path, (node, members): (u64, &[u64]), format: Version, log: &[Entry], applied: usize) {
    let versions = Versions { oldest: format, newest: format };
    let store = Store::open(root, StoreOptions { versions, ..options() }).unwrap();
    store.create_identity(ClusterId([9; 16]), NodeId(node)).unwrap();
    let addresses = vec!["127.0.0.1:1".parse().unwrap(); members.len()];
    let mut first = ClusterState { secret: vec![1; 32].into(), version: format, ..record(&addresses, members) };
    for node in &mut first.nodes {
        node.store = Some(StoreId([1; 16]));
    }
    let bootstrap = entry(1, format, MetaCommand::Bootstrap(first));
    let mut meta = Rig::new(&store, META_GROUP);
    meta.vote(1).await;
    meta.append([membership(1, 0, members), bootstrap]).await;
    let heard = Arc::new(Heard::default());
    let machine = store.state_machine(shard(), Arc::new(Rules), Arc::clone(&heard) as _).unwrap();
    let mut rig = Rig { log: store.log(shard()).unwrap(), store, group: shard(), machine, heard };
    if !log.is_empty() {
        rig.vote(1).await;
        rig.append(log.to_vec()).await;
        rig.apply(log[..applied].to_vec()).await;
    }
}

/// Node 1 has applied the most. Node 2 has the longest log, with an unreadable entry and a command that is rejected. Node 3 has nothing.
async fn cluster(parent: &Path) -> Vec<PathBuf> {
    let members = [1, 2, 3];
    let mut log = log(&members, 4);
    log.extend([batch(1, 5, b"\xff"), entry(6, OLD, MetaCommand::Finalize(Finalize { version: OLD }))]);
    let roots: Vec<PathBuf> = members.iter().map(|node| parent.join(node.to_string())).collect();
    for (node, (length, applied)) in (1..).zip([(4, 3), (7, 2), (0, 0)]) {
        write(&roots[node as usize - 1], (node, &members), OLD, &log[..length], applied).await;
    }
    roots
}

type State = (Version, Vec<(Vec<u8>, Vec<u8>)>, Vec<(u64, Version)>);

/// A directory's format, and the rows and the unapplied batches of a group.
fn state(root: &Path, group: GroupId) -> State {
    let store = OfflineStore::open(root).unwrap().unwrap();
    let (replica, mut rows) = (store.replica(group).unwrap().unwrap(), Vec::new());
    let mut keep = |key: &[u8], value: &[u8]| {
        rows.push((key.to_vec(), value.to_vec()));
        ControlFlow::Continue(())
    };
    replica.rows.scan(&[], &[u8::MAX], Direction::Forward, &mut keep).unwrap();
    let tail = replica.tail.iter().map(|(index, batch)| (index.0, CommandBatch::version_of(batch)));
    (store.format, rows, tail.collect())
}

fn files(root: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = std::fs::read_dir(root).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: PathBuf| {
        if path.is_dir() { files(&path) } else { [(path.clone(), std::fs::read(path).unwrap())].into() }
    };
    paths.flat_map(read).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_replica_receives_the_furthest_rows_and_the_newest_log() {
    let directory = scratch();
    let roots = cluster(directory.path()).await;
    let (furthest, longest) = (state(&roots[0], shard()), state(&roots[1], shard()));
    assert!(!longest.1.is_empty() && longest.1 != furthest.1);

    let migrated = migrations::migrate(&roots, &[]).unwrap().unwrap();
    let skipped: Vec<_> = migrated.skipped.iter().map(|it| (it.group, it.index)).collect();
    assert_eq!((migrated.from, skipped), (OLD, vec![(shard(), LogIndex(5)), (shard(), LogIndex(6))]));
    let expected = (Version::FLOOR, furthest.1, [3, 4, 6].map(|index| (index, Version::FLOOR)).to_vec());
    for root in &roots {
        assert_eq!(state(root, shard()), expected);
        let meta = OfflineStore::open(root).unwrap().unwrap().replica(META_GROUP).unwrap().unwrap();
        assert_eq!((Replay::new(meta.rows).record().unwrap().unwrap().version, meta.tail.len()), (Version::FLOOR, 0));
    }
    assert_eq!(state(&roots[1].join(ORIGINAL), shard()), longest);
    assert_eq!(migrations::migrate(&roots, &[]).unwrap(), None);
    migrations::open(&roots[2], &options()).unwrap().log(shard()).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_migration_that_reached_only_some_directories_is_completed_with_the_same_result() {
    let directory = scratch();
    let roots = cluster(directory.path()).await;
    let saved = directory.path().join("saved");
    copy_dir(&roots[1], &saved);
    migrations::migrate(&roots, &[]).unwrap();
    let expected = [shard(), META_GROUP].map(|group| state(&roots[0], group));
    let roots = [roots[0].clone(), saved, roots[2].clone()];
    assert!(migrations::migrate(&roots, &[]).unwrap().is_some());
    for root in &roots {
        assert_eq!([shard(), META_GROUP].map(|group| state(root, group)), expected);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_part_of_a_cluster_is_migrated_unless_the_rest_is_a_lost_minority() {
    let directory = scratch();
    let roots = cluster(directory.path()).await;
    let before = files(directory.path());
    let refusal = migrations::open(&roots[0], &options()).err().unwrap();
    assert!(matches!(refusal, OpenError::OlderFormat { .. }), "{refusal}");
    let missing = migrations::migrate(&roots[..2], &[]).unwrap_err();
    assert!(matches!(&missing, MigrationError::MissingNodes(nodes) if *nodes == [NodeId(3)]), "{missing}");
    let minority = migrations::migrate(&roots[..1], &[NodeId(2), NodeId(3)]).unwrap_err();
    assert!(minority.to_string().contains("messenger recover"), "{minority}");
    for (lost, cause) in [(2, "its directory is specified too"), (9, "no such node")] {
        let refusal = migrations::migrate(&roots, &[NodeId(lost)]).unwrap_err();
        assert!(refusal.to_string().contains(cause), "{refusal}");
    }
    let twice = migrations::migrate(&[roots[0].clone(), roots[0].clone()], &[]).unwrap_err();
    assert!(twice.to_string().contains("both belong to node 1"), "{twice}");
    assert!(migrations::preview(&roots, &[]).unwrap().is_some());
    assert!(files(directory.path()) == before, "a directory was modified");
    assert!(migrations::migrate(&roots[..2], &[NodeId(3)]).unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_server_migrates_by_itself_and_keeps_the_original_for_a_week() {
    for format in [OLD, Version::FLOOR] {
        let directory = scratch();
        let root = directory.path();
        write(root, (1, &[1]), format, &log(&[1], 2), 2).await;
        drop(migrations::open(root, &options()).unwrap());
        assert_eq!(state(root, shard()).2, [(2, Version::FLOOR)]);
        for (hours, is_kept) in [(24 * KEPT_DAYS - 1, true), (24 * KEPT_DAYS, false)] {
            migrations::delete_if_expired(root, SystemTime::now() + Duration::from_hours(hours)).unwrap();
            assert_eq!(root.join(ORIGINAL).exists(), is_kept);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_migration_after_a_rollback_replaces_no_earlier_original() {
    let directory = scratch();
    let (root, later) = (directory.path().join("node"), directory.path().join("later"));
    write(&root, (1, &[1]), OLD, &log(&[1], 2), 2).await;
    drop(migrations::open(&root, &options()).unwrap());
    write(&later, (1, &[1]), OLD, &log(&[1], 4), 4).await;
    std::fs::rename(root.join(ORIGINAL), later.join(ORIGINAL)).unwrap();
    let (before, earlier) = (state(&later, shard()), files(&later.join(ORIGINAL)));
    let refusal = migrations::open(&later, &options()).err().unwrap();
    assert!(refusal.to_string().contains("already exists"), "{refusal}");
    assert!(files(&later.join(ORIGINAL)) == earlier, "the earlier original was modified");
    std::fs::remove_dir_all(later.join(ORIGINAL)).unwrap();
    drop(migrations::open(&later, &options()).unwrap());
    assert_eq!(state(&later.join(ORIGINAL), shard()), before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_of_an_earlier_cluster_with_the_same_id_is_rejected() {
    let (directory, members) = (scratch(), [1, 2]);
    let roots = members.map(|node| directory.path().join(node.to_string()));
    for (node, root) in members.into_iter().zip(&roots) {
        let versions = Versions { oldest: OLD, newest: OLD };
        let store = Store::open(root, StoreOptions { versions, ..options() }).unwrap();
        store.create_identity(ClusterId([9; 16]), NodeId(node)).unwrap();
        let first = ClusterState {
            secret: vec![1; 32].into(),
            version: OLD,
            incarnation: Some(IncarnationId([node as u8; 16])),
            ..record(&["127.0.0.1:1".parse().unwrap(); 2], &members)
        };
        let entries = [membership(1, 0, &members), entry(1, OLD, MetaCommand::Bootstrap(first))];
        let heard = Arc::new(Heard::default());
        let machine = store.state_machine(META_GROUP, Arc::new(MetaRules), Arc::clone(&heard) as _).unwrap();
        let mut rig = Rig { log: store.log(META_GROUP).unwrap(), store, group: META_GROUP, machine, heard };
        rig.append(entries.clone()).await;
        rig.apply(entries).await;
    }
    let refusal = migrations::migrate(&roots, &[]).unwrap_err();
    assert!(refusal.to_string().contains("different clusters that have the same id"), "{refusal}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_entries_are_purged_if_they_were_applied_and_otherwise_stop_the_node() {
    let (directory, members) = (scratch(), [1, 2, 3]);
    let mut log = log(&members, 2);
    log.push(job(3, Version::FLOOR));
    let (applied, behind) = (directory.path().join("applied"), directory.path().join("behind"));
    write(&applied, (1, &members), Version::FLOOR, &log, 3).await;
    let state = migrations::open(&applied, &options()).unwrap().log(shard()).unwrap().get_log_state().await.unwrap();
    assert_eq!((state.last_purged_log_id, state.last_log_id), (Some(at(1, 2)), Some(at(1, 3))));

    write(&behind, (2, &members), Version::FLOOR, &log, 2).await;
    let refusal = migrations::open(&behind, &options()).err().unwrap();
    assert!(
        matches!(refusal, OpenError::OldEntries(_)) && refusal.to_string().contains("messenger migrate"),
        "{refusal}"
    );
}

#[test]
fn a_replica_accepts_an_old_entry_only_if_it_already_has_it() {
    let entries = [job(1, OLD), job(2, Version::FLOOR)];
    let accepts = |committed: Option<u64>| migrations::check_received(&entries, committed.map(|it| at(1, it))).is_ok();
    assert_eq!([None, Some(0), Some(1)].map(accepts), [false, false, true]);
}
