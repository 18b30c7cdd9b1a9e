//! The two histories of each contradicted group.
//!
//! Owns: which replicas have which history, and until when both agree.
//! Must not know: how nodes are queried.
//! Invariants: pure. A history is chosen only if every group still has a replica of it.

use messenger_base::operator_api::{ClusterStatus, ContradictionRow, ReplicaHistory, group_name};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// One of the two histories.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Side {
    /// That of the replicas which a leader has contradicted.
    Contradicted,
    /// That of the leader.
    Leading,
}

impl Side {
    pub(super) fn other(self) -> Self {
        if self == Self::Leading { Self::Contradicted } else { Self::Leading }
    }

    pub(super) fn name(self) -> &'static str {
        if self == Self::Leading { "leading" } else { "contradicted" }
    }
}

/// Replicas by node.
type Replicas = BTreeMap<u64, ReplicaHistory>;

/// A group with halted replicas. After an interrupted resolution, one side can be empty.
#[derive(Debug)]
pub(super) struct Fork {
    pub(super) shard: Option<u32>,
    contradicted: Replicas,
    leading: Replicas,
}

impl Fork {
    pub(super) fn replicas(&self, side: Side) -> &Replicas {
        if side == Side::Leading { &self.leading } else { &self.contradicted }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = u64> {
        self.contradicted.keys().chain(self.leading.keys()).copied()
    }

    /// The most advanced replica of a side.
    pub(super) fn newest(&self, side: Side) -> Option<(u64, &ReplicaHistory)> {
        self.replicas(side).iter().map(|(node, replica)| (*node, replica)).max_by_key(|(_, replica)| replica.changed_at)
    }

    /// A time up to which both sides agree, or 0. Histories branch only at a stop of the cluster that one side alone has recorded.
    pub(super) fn agrees_until(&self) -> u64 {
        let Some(((_, one), (_, other))) = self.newest(Side::Contradicted).zip(self.newest(Side::Leading)) else {
            return 0;
        };
        let [ours, theirs] = [one, other].map(|replica| replica.stops.iter().collect::<BTreeSet<_>>());
        let first_stop = ours.symmetric_difference(&theirs).map(|[after, _]| *after).min();
        first_stop.map_or(0, |after| after.min(one.changed_at).min(other.changed_at))
    }
}

/// The forks, given the halted replicas and what each running node stores.
pub(super) fn find(halted: &[ContradictionRow], stored: &BTreeMap<u64, Vec<ReplicaHistory>>) -> Vec<Fork> {
    let fork = |shard| {
        let is_contradicted =
            |node: u64| halted.iter().any(|it| it.shard == shard && it.node == node && it.leader.is_some());
        let replica = |(node, replicas): (&u64, &Vec<ReplicaHistory>)| {
            Some((*node, replicas.iter().find(|replica| replica.shard == shard)?.clone()))
        };
        let (contradicted, leading) = stored.iter().filter_map(replica).partition(|(node, _)| is_contradicted(*node));
        Fork { shard, contradicted, leading }
    };
    halted.iter().map(|replica| replica.shard).collect::<BTreeSet<_>>().into_iter().map(fork).collect()
}

/// The side that a node is on, or the reason why it cannot be kept.
pub(super) fn choose(forks: &[Fork], node: u64) -> Result<Side, String> {
    let has_node = |side: &Side| forks.iter().any(|fork| fork.replicas(*side).contains_key(&node));
    let Some(side) = [Side::Contradicted, Side::Leading].into_iter().find(has_node) else {
        return Err(format!("node {node} is not running, or has no replica of a contradicted group"));
    };
    match forks.iter().find(|fork| fork.replicas(side).is_empty()) {
        Some(fork) => {
            Err(format!("no running node has that history of {}; start one that has it", group_name(fork.shard)))
        }
        None => Ok(side),
    }
}

/// The branch point of the new timeline, and a time that it must follow.
pub(super) fn period(forks: &[Fork], status: &ClusterStatus) -> (u64, u64) {
    let branched_at = forks.iter().filter(|fork| fork.shard.is_some()).map(Fork::agrees_until).min().unwrap_or(0);
    let changes = forks.iter().flat_map(|fork| fork.contradicted.values().chain(fork.leading.values()));
    let began_at = status.timeline.as_ref().and_then(|timeline| timeline.began_at).map(|time| time.0.0);
    (branched_at, changes.map(|replica| replica.changed_at).chain(began_at).max().unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn forks(halted: &[(u64, Option<u64>)], stored: &[(u64, u64, &[[u64; 2]])]) -> Vec<Fork> {
        let halted: Vec<_> =
            halted.iter().map(|&(node, leader)| ContradictionRow { node, shard: Some(0), leader }).collect();
        let replica = |&(node, changed_at, stops): &(u64, u64, &[[u64; 2]])| {
            (node, vec![ReplicaHistory { shard: Some(0), changed_at, stops: stops.to_vec() }])
        };
        find(&halted, &stored.iter().map(replica).collect())
    }

    #[test]
    fn histories_agree_until_the_first_stop_that_only_one_has() {
        let until =
            |other: &[[u64; 2]]| forks(&[(2, Some(3))], &[(2, 40, &[[1, 5]]), (3, 90, other)])[0].agrees_until();
        assert_eq!(until(&[[1, 5], [20, 60]]), 20);
        assert_eq!(until(&[[1, 5]]), 0, "without such a stop, all messages are compared");
    }

    #[test]
    fn a_history_that_was_already_discarded_cannot_be_chosen() {
        let both = forks(&[(2, Some(3))], &[(2, 40, &[]), (3, 90, &[])]);
        assert_eq!([2, 3].map(|node| choose(&both, node)), [Ok(Side::Contradicted), Ok(Side::Leading)]);
        assert!(choose(&both, 1).is_err());
        // Node 3 has restarted without its replica.
        let interrupted = forks(&[(2, Some(3))], &[(2, 40, &[])]);
        assert_eq!(choose(&interrupted, 2), Ok(Side::Contradicted));
        assert!(choose(&interrupted, 3).is_err());
    }
}
