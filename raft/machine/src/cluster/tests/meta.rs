//! Tests of the cluster record.

mod acme;
mod relocation;
mod restore_confirmation;
mod scale;
mod signing;
mod splits;
mod standby;
mod timelines;

use crate::cluster::meta;
use crate::engine::tests::*;
use messenger_proto::ids::{BackupId, ClusterId, LogIndex, NodeId, RunId, ShardId, StoreId};
use messenger_proto::meta::{
    BeginRestore, ChangeMoves, ChangeNode, CheckIn, ClusterState, EndRestore, Finalize, JoinNode, MetaCommand,
    NodeInfo, NodeState, ReplacePlacement, Restore, Run, ShardPlacement, VERSIONS_FIELD,
};
use messenger_proto::query::ClusterStateQuery;
use messenger_proto::version::Versions;

struct Meta(MemoryTables);

impl Meta {
    fn run(&mut self, command: MetaCommand) -> CommandResult {
        self.op(Op::Meta(command))
    }

    fn op(&mut self, op: Op) -> CommandResult {
        self.op_at(Millis(5), op)
    }

    fn op_at(&mut self, stamp: Millis, op: Op) -> CommandResult {
        let command =
            Command { id: CommandId([0; 16]), retention: Retention::None, body_hash: 0, nonce: 0, bearer: None, op };
        let mut overlay = Overlay::new(&self.0);
        let batch =
            CommandBatch { stamp, commands: vec![command], version: Version::FLOOR, traced: vec![], history: None };
        let mut applied = meta::apply(&mut overlay, LogIndex(1), &batch).unwrap();
        let writes = overlay.into_writes();
        self.0.absorb(writes);
        assert!(applied.events.is_empty());
        applied.results.remove(0)
    }

    fn state(&self) -> Result<ClusterState, Refusal> {
        match meta::answer(&self.0, &Query::ClusterState(ClusterStateQuery { known_digest: 0 })).unwrap()? {
            Answer::ClusterState(state) => Ok(state),
            other => panic!("{other:?}"),
        }
    }
}

const ONLY_FLOOR: Versions = Versions { oldest: Version::FLOOR, newest: Version::FLOOR };

fn node(id: u64) -> NodeInfo {
    let addr = format!("127.0.0.1:{id}");
    NodeInfo {
        id: NodeId(id),
        zone: "a".into(),
        client_addr: addr.clone(),
        peer_addr: addr.clone(),
        admin_addr: addr,
        state: NodeState::Active,
        store: None,
        versions: ONLY_FLOOR,
        run: None,
        files: None,
    }
}

fn placement(shard: u32, replicas: &[u64]) -> ShardPlacement {
    let replicas: Vec<_> = replicas.iter().copied().map(NodeId).collect();
    ShardPlacement { shard: ShardId(shard), first_members: replicas.clone(), replicas, moved: false, held: false }
}

fn cluster(id: u8) -> ClusterState {
    ClusterState {
        cluster: ClusterId([id; 16]),
        epoch: 0,
        secret: Bytes::from(vec![3; 32]),
        nodes: vec![node(1), node(2)],
        shards: vec![placement(0, &[1]), placement(1, &[2])],
        replication: 1,
        wished: 0,
        moves_paused: false,
        version: Version::FLOOR,
        restore: None,
        restored: None,
        restore_unconfirmed: false,
        restore_note: None,
        history: None,
        incarnation: None,
        signing_secrets: vec![],
        splits: Vec::new(),
        splitting: None,
        concurrent_splits: Vec::new(),
        acme: None,
        auto_split: false,
    }
}

fn code(result: CommandResult) -> ErrorCode {
    result.unwrap_err().code
}

#[test]
fn a_cluster_is_made_once() {
    let mut meta = Meta(MemoryTables::default());
    assert_eq!(meta.state().unwrap_err().code, ErrorCode::NotFound);
    let unordered = ClusterState { shards: vec![placement(1, &[1])], ..cluster(1) };
    assert_eq!(code(meta.run(MetaCommand::Bootstrap(unordered))), ErrorCode::InvalidRequest);
    let no_secret = ClusterState { secret: Bytes::new(), ..cluster(1) };
    assert_eq!(code(meta.run(MetaCommand::Bootstrap(no_secret))), ErrorCode::InvalidRequest);
    assert!(!meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap().replayed);
    assert!(meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap().replayed);
    assert_eq!(code(meta.run(MetaCommand::Bootstrap(cluster(2)))), ErrorCode::Conflict);
    assert_eq!(meta.state().unwrap(), ClusterState { epoch: 1, ..cluster(1) });
}

#[test]
fn a_cluster_that_was_made_for_it_takes_one_backup_in() {
    let mut meta = Meta(MemoryTables::default());
    let begin = |backup: u128| {
        let (secret, shards) = (Bytes::from(vec![9; 32]), vec![placement(0, &[2])]);
        let (backup, splits) = (BackupId(backup), Vec::new());
        MetaCommand::BeginRestore(BeginRestore {
            backup,
            secret,
            shards,
            replication: 1,
            splits,
            timeline: None,
            standby: None,
        })
    };
    let end = |backup: u128| MetaCommand::EndRestore(EndRestore { backup: BackupId(backup) });
    let waits = ClusterState { shards: vec![], restore: Some(Restore { backup: None }), ..cluster(1) };
    meta.run(MetaCommand::Bootstrap(waits)).unwrap();
    assert_eq!(code(meta.run(end(1))), ErrorCode::Conflict);
    assert!(!meta.run(begin(1)).unwrap().replayed && meta.run(begin(1)).unwrap().replayed);
    assert_eq!(code(meta.run(begin(2))), ErrorCode::Conflict);
    let state = meta.state().unwrap();
    assert_eq!((&state.secret[..], &state.shards[..]), (&[9; 32][..], &[placement(0, &[2])][..]));
    assert_eq!(
        (state.restore, code(meta.run(end(2)))),
        (Some(Restore { backup: Some(BackupId(1)) }), ErrorCode::Conflict)
    );
    assert!(!meta.run(end(1)).unwrap().replayed && meta.run(end(1)).unwrap().replayed);
    assert_eq!((meta.state().unwrap().restore, meta.state().unwrap().restored), (None, Some(BackupId(1))));
    assert!(meta.run(begin(1)).unwrap().replayed);
    assert_eq!(code(meta.run(begin(2))), ErrorCode::Conflict, "it has data of its own by now");
}

#[test]
fn a_node_keeps_its_data_directory() {
    let mut meta = Meta(MemoryTables::default());
    let check_in = |node, store| {
        let (node, store, versions) = (NodeId(node), StoreId([store; 16]), ONLY_FLOOR);
        MetaCommand::CheckIn(CheckIn { node, store, versions, run: None, files: None, found: None, begins_run: false })
    };
    assert_eq!(code(meta.run(check_in(1, 1))), ErrorCode::NotFound);
    meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap();
    assert!(!meta.run(check_in(1, 1)).unwrap().replayed);
    assert!(meta.run(check_in(1, 1)).unwrap().replayed);
    assert_eq!(code(meta.run(check_in(1, 2))), ErrorCode::Conflict);
    assert_eq!(code(meta.run(check_in(9, 2))), ErrorCode::NotFound);
    let state = meta.state().unwrap();
    assert_eq!((state.epoch, state.nodes[0].store), (2, Some(StoreId([1; 16]))));
}

#[test]
fn a_node_that_checks_in_knows_its_last_run() {
    let check_in = |number: u64, found: Option<u64>| {
        let run = |number| RunId([number as u8; 16]);
        MetaCommand::CheckIn(CheckIn {
            node: NodeId(1),
            store: StoreId([1; 16]),
            versions: Versions::SPOKEN,
            run: Some(Run { number, id: run(number) }),
            found: found.map(run),
            files: None,
            begins_run: false,
        })
    };
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap();
    meta.run(check_in(4, None)).unwrap();
    assert!(meta.run(check_in(4, None)).unwrap().replayed);
    assert!(!meta.run(check_in(6, Some(4))).unwrap().replayed, "one start between them got nowhere");
    for old in [check_in(5, Some(4)), check_in(5, None), check_in(7, Some(5))] {
        assert_eq!(code(meta.run(old)), ErrorCode::Conflict);
    }
    assert_eq!(meta.state().unwrap().nodes[0].run.map(|run| run.number), Some(6));
}

#[test]
fn a_placement_is_replaced_by_who_saw_the_last_one() {
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap();
    let replace = |based_on, shards: Vec<ShardPlacement>| {
        MetaCommand::Replace(ReplacePlacement {
            based_on,
            nodes: vec![node(1), node(2), node(3)],
            shards,
            replication: 0,
        })
    };
    let moved = || vec![placement(0, &[3]), placement(1, &[2])];
    assert_eq!(code(meta.run(replace(1, vec![placement(0, &[3])]))), ErrorCode::InvalidRequest);
    assert!(!meta.run(replace(1, moved())).unwrap().replayed);
    assert!(meta.run(replace(1, moved())).unwrap().replayed, "its first answer was lost");
    assert_eq!(code(meta.run(replace(1, vec![placement(0, &[1]), placement(1, &[1])]))), ErrorCode::Conflict);
    let state = meta.state().unwrap();
    let places: Vec<_> = state.shards.iter().map(|placed| (placed.replicas.clone(), placed.moved)).collect();
    assert_eq!(places, [(vec![NodeId(3)], true), (vec![NodeId(2)], false)]);
    assert_eq!((state.epoch, state.nodes.len(), state.replication, state.wished), (2, 3, 1, 1));

    // Back where it began it is no first replica all the same; and who the first were stays known.
    let back = ReplacePlacement { based_on: 2, nodes: state.nodes, shards: cluster(1).shards, replication: 3 };
    meta.run(MetaCommand::Replace(back)).unwrap();
    let state = meta.state().unwrap();
    assert!(state.shards[0].moved && !state.shards[1].moved);
    assert_eq!((state.shards[0].first_members.clone(), state.replication), (vec![NodeId(1)], 3));
}

fn newcomer(store: u8, port: u16) -> JoinNode {
    JoinNode {
        cluster: ClusterId([1; 16]),
        store: StoreId([store; 16]),
        zone: "b".into(),
        client_addr: format!("10.0.0.1:{port}"),
        peer_addr: format!("10.0.0.2:{port}"),
        admin_addr: format!("10.0.0.3:{port}"),
        versions: ONLY_FLOOR,
    }
}

#[test]
fn a_new_node_is_given_an_id_of_its_own_however_often_it_asks() {
    let mut meta = Meta(MemoryTables::default());
    assert_eq!(code(meta.run(MetaCommand::Join(newcomer(1, 1)))), ErrorCode::NotFound);
    meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap();
    assert!(!meta.run(MetaCommand::Join(newcomer(1, 1))).unwrap().replayed);
    assert!(meta.run(MetaCommand::Join(newcomer(1, 1))).unwrap().replayed, "its first answer was lost");
    meta.run(MetaCommand::Join(newcomer(2, 2))).unwrap();
    // A node's address is no matter of whoever may join.
    let refused = meta.run(MetaCommand::Join(newcomer(1, 7))).unwrap_err();
    assert!(refused.code == ErrorCode::Conflict && refused.detail.contains("node 3"), "{refused:?}");
    let state = meta.state().unwrap();
    let ids: Vec<_> = state.nodes.iter().map(|node| node.id.0).collect();
    assert_eq!((ids, state.epoch), (vec![1, 2, 3, 4], 3));
    let first = state.node_on(StoreId([1; 16])).unwrap();
    assert_eq!((first.id, first.addresses(), first.state), (NodeId(3), newcomer(1, 1).addresses(), NodeState::Active));
}

#[test]
fn a_node_is_not_taken_in_for_another_cluster_or_in_anothers_place() {
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap();
    let elsewhere = JoinNode { cluster: ClusterId([2; 16]), ..newcomer(1, 1) };
    assert_eq!(code(meta.run(MetaCommand::Join(elsewhere))), ErrorCode::Conflict);
    let once = JoinNode { peer_addr: "10.0.0.1:1".into(), ..newcomer(1, 1) };
    assert_eq!(code(meta.run(MetaCommand::Join(once))), ErrorCode::InvalidRequest);
    let nowhere = JoinNode { admin_addr: String::new(), ..newcomer(1, 1) };
    assert_eq!(code(meta.run(MetaCommand::Join(nowhere))), ErrorCode::InvalidRequest);
    let anywhere = JoinNode { zone: "z".repeat(65), ..newcomer(1, 1) };
    assert_eq!(code(meta.run(MetaCommand::Join(anywhere))), ErrorCode::InvalidRequest);
    meta.run(MetaCommand::Join(newcomer(1, 1))).unwrap();
    // Also another of its addresses, and also one that an operator calls.
    let in_place = JoinNode { client_addr: "10.0.0.3:1".into(), ..newcomer(2, 2) };
    let refused = meta.run(MetaCommand::Join(in_place.clone())).unwrap_err();
    assert!(refused.code == ErrorCode::Conflict && refused.detail.contains("node 3"), "{refused:?}");
    assert_eq!(meta.state().unwrap().nodes.len(), 3);

    // Of a removed one its address is free again, and its id and its directory are not.
    let state = meta.state().unwrap();
    let mut nodes = state.nodes;
    nodes[2].state = NodeState::Removed;
    let (based_on, shards) = (state.epoch, state.shards);
    meta.run(MetaCommand::Replace(ReplacePlacement { based_on, nodes, shards, replication: 0 })).unwrap();
    assert_eq!(code(meta.run(MetaCommand::Join(newcomer(1, 1)))), ErrorCode::Conflict);
    meta.run(MetaCommand::Join(in_place)).unwrap();
    assert_eq!(meta.state().unwrap().node_on(StoreId([2; 16])).unwrap().id, NodeId(4));
}

#[test]
fn a_node_goes_once_it_drained_and_holds_nothing() {
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(ClusterState { replication: 1, ..cluster(1) })).unwrap();
    let change =
        |node, state, fewer_replicas| MetaCommand::Change(ChangeNode { node: NodeId(node), state, fewer_replicas });
    let (drain, stay, remove) = (NodeState::Draining, NodeState::Active, NodeState::Removed);
    assert_eq!(code(meta.run(change(9, drain, false))), ErrorCode::InvalidRequest);
    assert_eq!(code(meta.run(change(2, remove, false))), ErrorCode::Conflict, "it does not drain");
    meta.run(change(2, drain, false)).unwrap();
    assert!(meta.run(change(2, drain, false)).unwrap().replayed);
    assert_eq!(code(meta.run(change(1, drain, true))), ErrorCode::Conflict, "it is the last one");
    meta.run(change(2, stay, false)).unwrap();
    meta.run(change(2, drain, false)).unwrap();
    assert_eq!(code(meta.run(change(2, remove, true))), ErrorCode::Conflict, "it holds a shard");
    let state = meta.state().unwrap();
    let (nodes, shards) = (state.nodes, vec![placement(0, &[1]), placement(1, &[1])]);
    let replace = ReplacePlacement { based_on: state.epoch, nodes, shards, replication: 0 };
    meta.run(MetaCommand::Replace(replace)).unwrap();
    meta.run(change(2, remove, false)).unwrap();
    assert_eq!(code(meta.run(change(2, stay, false))), ErrorCode::Conflict);
    assert_eq!(meta.state().unwrap().nodes.len(), 2, "its id is not given again");

    let mut three = Meta(MemoryTables::default());
    let nodes = vec![node(1), node(2), node(3)];
    three.run(MetaCommand::Bootstrap(ClusterState { nodes, replication: 3, ..cluster(1) })).unwrap();
    assert_eq!(code(three.run(change(3, drain, false))), ErrorCode::Conflict, "two can't hold three replicas");
    three.run(change(3, drain, true)).unwrap();
}

#[test]
fn moves_are_paused_until_they_are_resumed() {
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap();
    assert!(meta.run(MetaCommand::Moves(ChangeMoves { paused: false })).unwrap().replayed);
    meta.run(MetaCommand::Moves(ChangeMoves { paused: true })).unwrap();
    assert!(meta.state().unwrap().moves_paused);
    meta.run(MetaCommand::Moves(ChangeMoves { paused: false })).unwrap();
    assert!(!meta.state().unwrap().moves_paused);
}

#[test]
fn shards_and_the_meta_group_keep_to_their_own() {
    let mut meta = Meta(MemoryTables::default());
    assert_eq!(code(meta.op(send(GROUP, "ann", 1))), ErrorCode::Internal);
    let mut shard = Shard::new();
    assert_eq!(shard.refused(Op::Meta(MetaCommand::Bootstrap(cluster(1)))), ErrorCode::Internal);
    assert_eq!(
        shard.ask(&Query::ClusterState(ClusterStateQuery { known_digest: 0 })).unwrap_err().code,
        ErrorCode::Internal
    );
}

#[test]
fn a_silent_node_is_given_up_only_when_enough_are_left_and_comes_back() {
    let mut meta = Meta(MemoryTables::default());
    let mut first = cluster(1);
    first.replication = 1;
    meta.run(MetaCommand::Bootstrap(first)).unwrap();
    let to = |node, state| MetaCommand::Change(ChangeNode { node: NodeId(node), state, fewer_replicas: false });
    meta.run(to(1, NodeState::Absent)).unwrap();
    assert!(meta.run(to(1, NodeState::Absent)).unwrap().replayed);
    let refused = meta.run(to(2, NodeState::Absent)).unwrap_err();
    assert!(refused.code == ErrorCode::Conflict && refused.detail.contains("last active"), "{refused:?}");
    let holds = meta.run(to(1, NodeState::Removed)).unwrap_err();
    assert!(holds.detail.contains("still have replicas"), "{holds:?}");
    meta.run(to(1, NodeState::Active)).unwrap();
    meta.run(to(1, NodeState::Draining)).unwrap();
    let drains = meta.run(to(1, NodeState::Absent)).unwrap_err();
    assert!(drains.detail.contains("already draining"), "{drains:?}");
}

#[test]
fn a_version_is_in_force_once_every_node_speaks_it_and_keeps_others_away() {
    let spoken = |oldest, newest| Versions { oldest: Version(oldest), newest: Version(newest) };
    let check_in = |node: u64, versions| {
        let (node, store) = (NodeId(node), StoreId([node as u8; 16]));
        MetaCommand::CheckIn(CheckIn { node, store, versions, run: None, files: None, found: None, begins_run: false })
    };
    let finalize = |version| MetaCommand::Finalize(Finalize { version: Version(version) });
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(cluster(1))).unwrap();
    assert_eq!(meta.state().unwrap().next_version(), Version::FLOOR, "nobody speaks another one");
    meta.run(check_in(1, spoken(11, 12))).unwrap();
    assert!(meta.run(check_in(1, spoken(11, 12))).unwrap().replayed);
    assert_eq!(meta.state().unwrap().next_version(), Version(12));
    let refused = meta.run(finalize(12)).unwrap_err();
    assert!(refused.detail.contains("node 2 supports 11;") && !refused.detail.contains("node 1"), "{refused}");

    meta.run(check_in(2, spoken(11, 13))).unwrap();
    assert_eq!(meta.state().unwrap().next_version(), Version(12));
    assert!(!meta.run(finalize(12)).unwrap().replayed);
    assert!(meta.run(finalize(12)).unwrap().replayed, "its first answer was lost");
    assert!(meta.run(finalize(11)).unwrap().replayed, "it never goes back");
    let state = meta.state().unwrap();
    assert_eq!((state.version, state.next_version()), (Version(12), Version(13)));
    assert_eq!(code(meta.run(finalize(13))), ErrorCode::Conflict);

    let older = JoinNode { versions: spoken(11, 11), ..newcomer(7, 1) };
    let newer = JoinNode { versions: spoken(13, 14), ..newcomer(7, 1) };
    for command in [check_in(2, spoken(11, 11)), MetaCommand::Join(older), MetaCommand::Join(newer)] {
        assert_eq!(meta.run(command).unwrap_err().field.as_deref(), Some(VERSIONS_FIELD));
    }
    assert_eq!(meta.state().unwrap(), state);
}
