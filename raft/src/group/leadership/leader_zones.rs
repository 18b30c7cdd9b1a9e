//! Ranking of a group's replicas as leaders, by the zones that the operator prefers.
//!
//! Owns: the order in which nodes should lead a group.
//! Must not know: which nodes are up, or how leadership is transferred (see [`super::balance`]).
//! Invariants: pure. All nodes with the same zones compute the same ranking for a shard, and a leader only transfers to a node that
//! ranks before it, so transfers end.

use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{ClusterState, NodeState};

/// The active nodes among `nodes` that are in one of the zones.
fn inside(record: &ClusterState, zones: &[String], nodes: &[NodeId]) -> Vec<NodeId> {
    let is_inside = |id: &NodeId| {
        record.node(*id).is_some_and(|node| node.state == NodeState::Active && zones.contains(&node.zone))
    };
    nodes.iter().copied().filter(is_inside).collect()
}

/// The nodes that should lead a shard, best first: its replicas in the zones, or the placement's choice if it has none there.
pub(crate) fn of_shard(record: &ClusterState, zones: &[String], shard: ShardId) -> Vec<NodeId> {
    let Some(placed) = record.shards.get(shard.0 as usize) else { return Vec::new() };
    let mut ranking = inside(record, zones, &placed.replicas);
    if ranking.is_empty() {
        return placed.replicas.first().copied().into_iter().collect();
    }
    if ranking.first() != placed.replicas.first() {
        // Spreads the shards whose usual leader is elsewhere over the zones. The hash avoids patterns in the placement.
        ranking.sort_unstable();
        let turn = (shard.0.wrapping_mul(0x9e37_79b9) >> 16) as usize % ranking.len();
        ranking.rotate_left(turn);
    }
    ranking
}

/// The voters that should lead the meta group, best first. A leader that is already in one of the zones stays.
pub(crate) fn of_meta(record: &ClusterState, zones: &[String], leader: NodeId, voters: &[NodeId]) -> Vec<NodeId> {
    let mut ranking = inside(record, zones, voters);
    ranking.sort_by_key(|node| *node != leader);
    ranking
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::meta::{NodeInfo, ShardPlacement};
    use messenger_proto::version::Versions;

    fn ids(nodes: &[u64]) -> Vec<NodeId> {
        nodes.iter().copied().map(NodeId).collect()
    }

    fn zones(names: &[&str]) -> Vec<String> {
        names.iter().map(ToString::to_string).collect()
    }

    /// Nodes 1 to 3 in the zones `a` to `c`. The placement wants each to lead every third shard.
    fn record(shards: u32) -> ClusterState {
        let node = |(id, zone): (u64, &str)| NodeInfo {
            id: NodeId(id),
            zone: zone.into(),
            client_addr: String::new(),
            peer_addr: String::new(),
            admin_addr: String::new(),
            state: NodeState::Active,
            store: None,
            versions: Versions::FIRST,
            run: None,
            files: None,
        };
        let placed = |shard: u32| {
            let mut replicas = ids(&[1, 2, 3]);
            replicas.rotate_left(shard as usize % 3);
            ShardPlacement {
                shard: ShardId(shard),
                first_members: replicas.clone(),
                replicas,
                moved: false,
                held: false,
            }
        };
        let nodes = (1..).zip(["a", "b", "c"]).map(node).collect();
        ClusterState { nodes, shards: (0..shards).map(placed).collect(), ..crate::group::host::no_record() }
    }

    #[test]
    fn the_placement_decides_unless_a_replica_is_in_a_listed_zone() {
        let mut record = record(3);
        assert_eq!(of_shard(&record, &[], ShardId(1)), ids(&[2]));
        assert_eq!(of_shard(&record, &zones(&["nowhere"]), ShardId(1)), ids(&[2]));
        assert_eq!(of_shard(&record, &zones(&["a"]), ShardId(1)), ids(&[1]));
        assert_eq!(of_shard(&record, &zones(&["a", "b"]), ShardId(1)), ids(&[2, 1]));
        assert_eq!(of_shard(&record, &zones(&["a"]), ShardId(9)), ids(&[]));
        record.nodes[0].state = NodeState::Draining;
        assert_eq!(of_shard(&record, &zones(&["a"]), ShardId(1)), ids(&[2]));
    }

    #[test]
    fn leaders_are_spread_over_the_listed_zones() {
        let (record, zones) = (record(96), zones(&["b", "a"]));
        let leaders: Vec<NodeId> = (0..96).map(|shard| of_shard(&record, &zones, ShardId(shard))[0]).collect();
        let led = |node| leaders.iter().filter(|leader| leader.0 == node).count();
        assert!(led(3) == 0 && led(1).abs_diff(led(2)) <= 8, "{} and {}", led(1), led(2));
    }

    #[test]
    fn the_meta_leader_moves_only_into_the_listed_zones() {
        let (record, voters) = (record(0), ids(&[1, 2, 3]));
        assert_eq!(of_meta(&record, &[], NodeId(3), &voters), ids(&[]));
        assert_eq!(of_meta(&record, &zones(&["a", "b"]), NodeId(3), &voters), ids(&[1, 2]));
        assert_eq!(of_meta(&record, &zones(&["a", "b"]), NodeId(2), &voters), ids(&[2, 1]));
    }
}
