//! Tests of the choice of sources, with logs that diverge or contain splits.

use super::super::manifest::tests::manifest;
use super::super::offline::BackupRows;
use super::super::{BackupStore, Making};
use super::survivors::SurvivingReplica;
use super::*;
use bytes::Bytes;
use messenger_fixtures::{cluster_state, plain};
use messenger_machine::replay::Replay;
use messenger_machine::tables::{Direction, MemoryTables, Tables};
use messenger_proto::command::{CommandBatch, Op};
use messenger_proto::ids::{BackupId, LogIndex, Millis, NodeId, ShardId, Term, ThreadId};
use messenger_proto::job::{JobKind, NewJob};
use messenger_proto::meta::ClusterState;
use messenger_proto::slot::{SLOT_COUNT, Slot};
use messenger_proto::split::{CommitSplit, PrepareSplit, Split};
use messenger_proto::version::Versions;
use messenger_proto::wire::Wire;
use messenger_raft::store::LogPosition;
use messenger_raft::store::offline::OfflineReplica;
use std::ops::ControlFlow;
use std::sync::Arc;

const MIDDLE: u16 = SLOT_COUNT / 2;
const NOW: Millis = Millis(1_000);

/// A command that stores a job, whose kind is `name`, in the lower or upper half of the slots.
fn write(name: &str, is_upper: bool) -> Op {
    let thread = (0..=255).map(|n| ThreadId([n; 16])).find(|id| (Slot::of_thread(*id).get() >= MIDDLE) == is_upper);
    let kind: JobKind = name.parse().unwrap();
    NewJob { kind, subject: thread.unwrap().into(), due: NOW, payload: Bytes::new() }.into()
}

/// Writes `a` and `b` to the two halves, splits, and writes `c` to the parent.
fn log_with_split() -> Vec<Op> {
    let split = Split { number: 5, parent: ShardId(0), child: ShardId(1), at: MIDDLE.into() };
    let prepare = PrepareSplit { split, from: 0, to: SLOT_COUNT.into() };
    vec![write("a", false), write("b", true), prepare.into(), CommitSplit { split }.into(), write("c", false)]
}

/// A replica of shard 0 that has applied nothing. Entry `n` has the time `n`.
fn replica(node: u64, term: u64, log: &[Op]) -> SurvivingReplica {
    let entry = |(index, op): (u64, &Op)| {
        let (stamp, version) = (Millis(index), Versions::SPOKEN.newest);
        let batch =
            CommandBatch { traced: Vec::new(), stamp, version, commands: vec![plain(op.clone())], history: None };
        (LogIndex(index), Bytes::from(batch.to_wire()))
    };
    let state = OfflineReplica {
        rows: Arc::new(MemoryTables::default()),
        tail: (1..).zip(log).map(entry).collect(),
        last: LogPosition { term: Term(term), index: LogIndex(log.len() as u64) },
        leader: NodeId(1),
        voters: vec![(1..=3).map(NodeId).collect()],
    };
    SurvivingReplica { node: NodeId(node), shard: ShardId(0), is_intact: true, state }
}

/// Node 1's replica of a shard, after it has applied [`log_with_split`].
fn divided(shard: u32) -> SurvivingReplica {
    let mut applied = replica(1, 1, &log_with_split());
    applied.state.rows =
        Arc::new(plan(vec![replica(1, 1, &log_with_split())], None).shards.remove(shard as usize).rows);
    applied.state.tail.clear();
    SurvivingReplica { shard: ShardId(shard), ..applied }
}

/// The plan for a cluster whose record lists one shard.
fn plan(replicas: Vec<SurvivingReplica>, fallback: Option<&Fallback>) -> Plan {
    let mut record = cluster_state();
    record.shards.truncate(1);
    let empty = Survivors::new(record.cluster);
    Plan::new(&Survivors { record: Some(record), replicas, ..empty }, fallback, NOW).unwrap()
}

/// The complete disks of a single node, given the last index and the rows of each shard.
pub(in super::super) fn survivors(record: ClusterState, shards: Vec<(u64, MemoryTables)>) -> Survivors {
    let complete = |(shard, (index, rows)): (u32, (u64, MemoryTables))| {
        let mut replica = SurvivingReplica { shard: ShardId(shard), ..replica(1, 1, &[]) };
        replica.state.rows = Arc::new(rows);
        replica.state.last.index = LogIndex(index);
        replica.state.voters = vec![[NodeId(1)].into()];
        replica
    };
    let empty = Survivors::new(record.cluster);
    Survivors {
        version: record.version,
        record: Some(record),
        replicas: (0..).zip(shards).map(complete).collect(),
        ..empty
    }
}

fn keys(rows: &dyn Tables, from: &[u8], to: &[u8], direction: Direction) -> Vec<Vec<u8>> {
    let mut keys = Vec::new();
    let mut keep = |key: &[u8], _: &[u8]| {
        keys.push(key.to_vec());
        ControlFlow::Continue(())
    };
    rows.scan(from, to, direction, &mut keep).unwrap();
    keys
}

/// The names that [`write`] stored in each shard.
fn contents(plan: &Plan) -> Vec<String> {
    let jobs = |shard: &PlannedShard| keys(&shard.rows, &[0x2a], &[0x2b], Direction::Forward);
    plan.shards.iter().map(|shard| jobs(shard).iter().map(|key| char::from(key[1])).collect()).collect()
}

#[test]
fn a_split_in_the_unapplied_log_is_completed_only_if_it_has_its_commit() {
    let log = log_with_split();
    assert_eq!(contents(&plan(vec![replica(1, 1, &log[..3])], None)), ["ab"]);
    let found = plan(vec![replica(1, 1, &log)], None);
    assert_eq!(contents(&found), ["ac", "b"]);
    assert_eq!((found.shards[1].slots.start, found.complete_until), (MIDDLE, Millis(4)));
}

#[test]
fn a_later_term_replaces_a_longer_log_and_its_split() {
    let later = [write("a", false), write("d", true)];
    let found = plan(vec![replica(1, 1, &log_with_split()), replica(2, 2, &later)], None);
    assert_eq!(contents(&found), ["ad"]);
    assert_eq!((found.shards[0].source, found.shards[0].loss), (Source::Node(NodeId(2)), Loss::Nothing));
}

#[test]
fn a_learner_or_a_damaged_directory_is_a_source_but_proves_no_completeness() {
    let log = log_with_split();
    for newest in [replica(4, 1, &log[..2]), SurvivingReplica { is_intact: false, ..replica(2, 1, &log[..2]) }] {
        let found = plan(vec![replica(1, 1, &log[..1]), newest], None);
        assert_eq!(contents(&found), ["ab"]);
        assert_eq!(found.shards[0].loss, Loss::After(Millis(2)));
    }
}

#[test]
fn a_lost_half_comes_from_a_replica_that_predates_the_split() {
    let stale = || replica(2, 1, &log_with_split()[..2]);
    assert_eq!(contents(&plan(vec![divided(0), stale()], None)), ["ac", "b"]);
    assert_eq!(contents(&plan(vec![divided(1), stale()], None)), ["a", "b"]);
    assert_eq!(plan(vec![divided(0)], None).shards[1].source, Source::Missing);
}

#[test]
fn an_unreadable_replica_is_skipped_with_a_warning() {
    let mut damaged = replica(1, 1, &log_with_split());
    damaged.state.tail[4].1 = Bytes::from_static(&[0xff]);
    let found = plan(vec![damaged, replica(2, 1, &log_with_split()[..1])], None);
    assert_eq!(contents(&found), ["a"]);
    assert_eq!((found.warnings.len(), found.shards[0].loss), (1, Loss::After(Millis(1))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_backup_replaces_only_missing_and_older_replicas() {
    let directory = tempfile::tempdir().unwrap();
    let (store, log) = (BackupStore::make(directory.path().to_str().unwrap()).unwrap(), log_with_split());
    let written = plan(vec![replica(1, 1, &log[..2])], None)
        .write(&store, &super::SurvivingFiles::default(), false, NOW, || {})
        .await
        .unwrap();
    let backup = Fallback::open(&store, manifest(1, written.shards)).await.unwrap();
    tokio::task::block_in_place(|| {
        assert_eq!(contents(&plan(vec![replica(1, 1, &log[..1])], Some(&backup))), ["ab"]);
        let found = plan(vec![divided(0)], Some(&backup));
        assert_eq!(contents(&found), ["ac", "b"]);
        assert_eq!(found.shards[1].source, Source::Backup(BackupId(1)));
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn rows_in_several_chunks_read_like_their_source() {
    let directory = tempfile::tempdir().unwrap();
    let store = BackupStore::make(directory.path().to_str().unwrap()).unwrap();
    let source = Arc::new(MemoryTables((1..20_u8).map(|n| (vec![2 * n], Bytes::from(vec![n; 70_000]))).collect()));
    let making = Making::begin(&store, BackupId(1)).await.unwrap();
    let entry = making.rows(0, LogIndex(1), source.clone()).await.unwrap().entry;
    assert_eq!(making.rows(0, LogIndex(1), source.clone()).await.unwrap().written, 0);
    let rows = BackupRows::open(&store, &entry).await.unwrap();
    tokio::task::block_in_place(|| {
        for from in 0..42 {
            assert!(rows.get(&[from]).unwrap() == source.get(&[from]).unwrap(), "{from}");
            for (to, way) in (0..42).flat_map(|to| [(to, Direction::Forward), (to, Direction::Backward)]) {
                assert_eq!(keys(&rows, &[from], &[to], way), keys(&*source, &[from], &[to], way));
            }
        }
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_replay_is_stored_without_reading_the_chunks_that_it_has_not_changed() {
    let directory = tempfile::tempdir().unwrap();
    let store = BackupStore::make(directory.path().to_str().unwrap()).unwrap();
    // Each row fills a chunk, and the state machine writes only between the two groups.
    let row = |key: [u8; 2]| (key.to_vec(), Bytes::from(vec![key[1]; crate::chunks::CUT_AT]));
    let source = Arc::new(MemoryTables([[0, 1], [0, 2], [254, 3], [254, 4]].map(row).into_iter().collect()));
    let making = Making::begin(&store, BackupId(1)).await.unwrap();
    let base = making.rows(0, LogIndex(1), source.clone()).await.unwrap().entry;
    let (mut replay, commands) = (Replay::new(source), vec![plain(write("a", false))]);
    let batch = CommandBatch { stamp: NOW, version: Versions::SPOKEN.newest, commands, traced: vec![], history: None };
    assert!(replay.results(LogIndex(2), &batch).unwrap()[0].is_ok());

    let made = making.changed_rows(&base, LogIndex(2), replay.clone()).await.unwrap();
    assert!(made.entry.rows > base.rows && made.read < base.bytes / 2, "{made:?}");
    let rows = BackupRows::open(&store, &made.entry).await.unwrap();
    let all = |tables: &dyn Tables| keys(tables, &[], &[u8::MAX], Direction::Forward);
    tokio::task::block_in_place(|| assert_eq!(all(&rows), all(&replay)));
}
