//! The next placement change of a large cluster.
//!
//! Owns: planning from gossip, and verifying the plan with the nodes that it involves.
//! Must not know: the planner's rules, or how nodes are queried.
//! Invariants: no shard gets other nodes on the basis of gossip alone. Each round verifies another shard, so the rounds end.

use super::statuses::{Statuses, hosts_of};
use messenger_base::rpc::observed::observed;
use messenger_proto::ids::NodeId;
use messenger_proto::meta::ClusterState;
use messenger_router::placement::plan::{self, Caps, Plan, Silent};
use std::collections::BTreeSet;

/// Like [`plan::next`], from statuses that may be outdated. `query` returns the current ones of the nodes that respond.
pub(super) async fn verified<F: Future<Output = Statuses>>(
    record: &ClusterState,
    target: &Plan,
    gossiped: &Statuses,
    mut silent: Silent,
    caps: Caps,
    query: impl Fn(BTreeSet<NodeId>) -> F,
) -> Option<Plan> {
    let (mut groups, mut checked) = (observed(gossiped.values().cloned()), BTreeSet::new());
    loop {
        let plan = plan::next(record, target, &groups, &silent, caps)?;
        let (mut shards, mut nodes) = (Vec::new(), BTreeSet::new());
        for (old, new) in record.shards.iter().zip(&plan.shards) {
            let stays =
                old.replicas.len() == new.replicas.len() && old.replicas.iter().all(|id| new.replicas.contains(id));
            if !stays && checked.insert(old.shard) {
                shards.push(old.shard);
                nodes.extend(hosts_of(gossiped, old.shard));
                nodes.extend(new.replicas.iter().copied());
            }
        }
        if shards.is_empty() {
            return Some(plan);
        }
        let current = query(nodes.clone()).await;
        silent.now.extend(nodes.into_iter().filter(|node| !current.contains_key(node)));
        groups.retain(|shard, _| !shards.contains(shard));
        groups.extend(observed(current.into_values()).into_iter().filter(|(shard, _)| shards.contains(shard)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::control::statuses::summary;
    use messenger_fixtures::cluster_state;
    use messenger_proto::ids::{LogIndex, ShardId, Term};
    use messenger_proto::meta::{NodeInfo, ShardPlacement};
    use messenger_proto::rpc::{GroupMembers, NodeStatus, ReplicaRole, ReplicaStatus};
    use messenger_proto::version::Versions;
    use std::cell::RefCell;

    /// Node `n` has the only replica of shard `n - 1`.
    fn status(node: NodeId) -> NodeStatus {
        let replica = ReplicaStatus {
            shard: Some(ShardId(node.0 as u32 - 1)),
            role: ReplicaRole::Leader,
            leader: Some(node),
            term: Term(1),
            applied: LogIndex(1),
            last: LogIndex(1),
            digest: None,
            members: Some(GroupMembers { voters: vec![node], learners: vec![], joint: false, halves: vec![] }),
            learners: vec![],
            load: None,
        };
        NodeStatus {
            node,
            ready: true,
            replicas: vec![replica],
            short_of_disk: false,
            draining: false,
            disk_stalled: false,
            clock_off: false,
            sending: None,
            differing: vec![],
            halted: Vec::new(),
        }
    }

    /// Plans to move the shards of nodes 1 to 50 to nodes 51 to 100. Returns the shards that start, and the queried nodes.
    async fn step(total: usize, unreachable: u64) -> (Vec<usize>, Vec<u64>) {
        let placed = |shard: u32, node: u32| ShardPlacement {
            shard: ShardId(shard),
            replicas: vec![NodeId(node.into())],
            first_members: vec![],
            moved: true,
            held: false,
        };
        let model = cluster_state();
        let nodes = (1..=100).map(|id| NodeInfo { id: NodeId(id), ..model.nodes[0].clone() }).collect();
        let shards = (0..100).map(|shard| placed(shard, shard + 1)).collect();
        let record = ClusterState { nodes, shards, replication: 1, version: Versions::SPOKEN.newest, ..model };
        let target = Plan { shards: (0..100).map(|shard| placed(shard, shard % 50 + 51)).collect(), replication: 1 };
        let gossiped = record.nodes.iter().map(|node| (node.id, summary(status(node.id)))).collect();
        let queried = RefCell::new(Vec::new());
        let query = |nodes: BTreeSet<NodeId>| {
            queried.borrow_mut().extend(nodes.iter().map(|node| node.0));
            let responding = nodes.into_iter().filter(|node| node.0 != unreachable);
            std::future::ready(responding.map(|node| (node, status(node))).collect::<Statuses>())
        };
        let caps = Caps { total, per_node: 1 };
        let plan = verified(&record, &target, &gossiped, Silent::default(), caps, query).await.unwrap();
        ((0..100_usize).filter(|shard| plan.shards[*shard] != record.shards[*shard]).collect(), queried.take())
    }

    #[tokio::test]
    async fn only_the_nodes_of_new_moves_are_queried_and_their_responses_override_gossip() {
        assert_eq!(step(2, 0).await, (vec![0, 1], vec![1, 2, 51, 52]));
        assert_eq!(step(2, 51).await, (vec![1, 2], vec![1, 2, 51, 52, 3, 53]), "a target is down");
        assert_eq!(step(2, 1).await, (vec![1], vec![1, 2, 51, 52]), "a shard without a leader may be moving");
    }

    #[tokio::test]
    async fn by_default_one_shard_moves_for_every_four_nodes() {
        assert_eq!(step(0, 0).await.0.len(), 25);
    }
}
