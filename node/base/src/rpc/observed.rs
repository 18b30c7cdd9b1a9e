//! Group memberships as all nodes report them.
//!
//! Owns: putting nodes' answers together: of each shard the members, as its latest leader sees them, if it is heard by a majority
//! still.
//! Must not know: how the answers came, what follows from them.

use messenger_proto::ids::{Leadership, ShardId};
use messenger_proto::rpc::{GroupMembers, NodeStatus};
use messenger_router::placement::plan::Observed;
use std::collections::BTreeMap;

/// By shard, what the latest leader says.
pub fn observed(answers: impl Iterator<Item = NodeStatus>) -> BTreeMap<ShardId, Observed> {
    let mut newest: BTreeMap<ShardId, (Leadership, Observed)> = BTreeMap::new();
    for replica in answers.flat_map(|status| status.replicas) {
        let (Some(leadership), Some(shard), Some(GroupMembers { voters, learners, joint, .. })) =
            (replica.leadership(), replica.shard, replica.members)
        else {
            continue;
        };
        if newest.get(&shard).is_none_or(|(latest, _)| *latest < leadership) {
            let (voters, learners) = (voters.into_iter().collect(), learners.into_iter().collect());
            newest.insert(shard, (leadership, Observed { voters, learners, joint }));
        }
    }
    newest.into_iter().map(|(shard, (_, observed))| (shard, observed)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{LogIndex, NodeId, Term};
    use messenger_proto::rpc::{ReplicaRole, ReplicaStatus};

    #[test]
    fn of_two_leaders_in_one_term_the_later_is_believed() {
        let leads = |node: u64, voters: &[u64]| NodeStatus {
            node: NodeId(node),
            ready: true,
            replicas: vec![ReplicaStatus {
                load: None,
                shard: Some(ShardId(0)),
                role: ReplicaRole::Leader,
                leader: Some(NodeId(node)),
                term: Term(3),
                applied: LogIndex(1),
                last: LogIndex(1),
                digest: None,
                members: Some(GroupMembers {
                    voters: voters.iter().copied().map(NodeId).collect(),
                    learners: Vec::new(),
                    joint: false,
                    halves: Vec::new(),
                }),
                learners: Vec::new(),
            }],
            short_of_disk: false,
            draining: false,
            disk_stalled: false,
            clock_off: false,
            sending: None,
            differing: Vec::new(),
            halted: Vec::new(),
        };
        let (first, second) = (leads(1, &[1, 2, 3]), leads(2, &[2, 3, 4]));
        for answers in [[first.clone(), second.clone()], [second, first]] {
            let seen = observed(answers.into_iter());
            assert!(seen[&ShardId(0)].voters.contains(&NodeId(4)));
        }
    }
}
