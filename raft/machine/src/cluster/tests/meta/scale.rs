//! Tests of the record of a large or long-lived cluster.

use super::*;
use messenger_proto::limits::NODES_MAX;
use messenger_proto::meta::REMOVED_MAX;
use messenger_proto::wire::Wire;

fn started(state: ClusterState) -> Meta {
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(state)).unwrap();
    meta
}

fn large(version: Version) -> Meta {
    let shards = (0..2_000).map(|shard| placement(shard, &[0, 1, 2].map(|n| (u64::from(shard) + n) % 1_000 + 1)));
    started(ClusterState { nodes: (1..=1_000).map(node).collect(), shards: shards.collect(), version, ..cluster(1) })
}

#[test]
fn a_placement_change_contains_only_its_shards_and_equals_a_replacement() {
    let [(whole, replaced), (partial, placed)] = [Version::EIGHT, Version::NINE].map(|version| {
        let mut meta = large(version);
        let before = meta.state().unwrap();
        let mut shards = before.shards.clone();
        shards.iter_mut().step_by(250).for_each(|placed| placed.replicas[2] = NodeId(999));
        let change = before.placement_change(shards.clone(), 3);
        assert!(!meta.run(change.clone()).unwrap().replayed);
        assert!(meta.run(change.clone()).unwrap().replayed);
        shards[1].held = true;
        assert_eq!(code(meta.run(before.placement_change(shards, 3))), ErrorCode::Conflict);
        (change, ClusterState { version: Version::NINE, ..meta.state().unwrap() })
    });
    assert!(matches!(whole, MetaCommand::Replace(_)), "the previous release must be able to read it");
    println!("eight moves: {} bytes; in version 8: {}", partial.to_wire().len(), whole.to_wire().len());
    assert!(partial.to_wire().len() < 400);
    assert_eq!(placed.shards.iter().filter(|placed| placed.moved).count(), 8);
    assert_eq!(placed, replaced);
}

#[test]
fn a_caller_with_a_current_copy_is_not_sent_the_record() {
    let meta = large(Version::NINE);
    let response = |known_digest| {
        meta::answer(&meta.0, &Query::ClusterState(ClusterStateQuery { known_digest })).unwrap().unwrap().to_wire()
    };
    let current = meta.state().unwrap();
    assert!(response(current.digest()).len() < 100);
    let diverged = ClusterState { moves_paused: true, ..current.clone() };
    assert_eq!(response(diverged.digest()), Answer::ClusterState(current).to_wire());
}

#[test]
fn removed_nodes_are_forgotten_from_version_9_and_their_ids_are_not_reused() {
    let exhausted = |version| {
        let removed = (4..=NODES_MAX as u64).map(|id| NodeInfo { state: NodeState::Removed, ..node(id) });
        started(ClusterState { nodes: (1..=3).map(node).chain(removed).collect(), version, ..cluster(1) })
    };
    let join = |store| MetaCommand::Join(JoinNode { versions: Versions::SPOKEN, ..newcomer(store, 1) });
    let change = |id, state| MetaCommand::Change(ChangeNode { node: NodeId(id), state, fewer_replicas: false });
    let remove = |meta: &mut Meta, id| {
        meta.run(change(id, NodeState::Draining)).unwrap();
        meta.run(change(id, NodeState::Removed)).unwrap();
        meta.state().unwrap()
    };
    let mut old = exhausted(Version::EIGHT);
    assert_eq!(remove(&mut old, 3).nodes.len(), NODES_MAX);
    assert!(old.run(join(1)).unwrap_err().detail.contains("node limit"));

    let mut meta = exhausted(Version::NINE);
    assert!(remove(&mut meta, 3).node(NodeId(3)).is_some(), "the node can read its own removal");
    for (store, id) in (1..=3).zip(1_001..) {
        meta.run(join(store)).unwrap();
        assert_eq!(meta.state().unwrap().node_on(StoreId([store; 16])).unwrap().id, NodeId(id));
        assert_eq!(remove(&mut meta, id).nodes.len(), 2 + REMOVED_MAX);
    }
    let state = meta.state().unwrap();
    assert!(state.node(NodeId(3)).is_none());
    assert_eq!([2, 3, 1_003, 1_004].map(|id| state.was_removed(NodeId(id))), [false, true, true, false]);
    assert_eq!(code(meta.run(change(3, NodeState::Active))), ErrorCode::Conflict);
    let (store, versions) = (StoreId([9; 16]), Versions::SPOKEN);
    let check_in = CheckIn { node: NodeId(3), store, versions, run: None, found: None, files: None };
    assert_eq!(meta.run(MetaCommand::CheckIn(check_in)).unwrap_err().detail, "the node was removed");
}
