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

/// A group with two histories. After an interrupted resolution, one side can be empty.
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

/// Whether a replica has a change from a time at which, in another replica's history, the cluster was stopped.
fn is_abandoned(replica: &ReplicaHistory, all: &Replicas) -> bool {
    let mut stops = all.values().flat_map(|other| &other.stops);
    stops.any(|[after, until]| *after < replica.changed_at && replica.changed_at < *until)
}

/// The forks, given the halted replicas and what each running node stores. They include those that no leader has reported yet.
pub(super) fn find(halted: &[ContradictionRow], stored: &BTreeMap<u64, Vec<ReplicaHistory>>) -> Vec<Fork> {
    let mut groups: BTreeMap<Option<u32>, Replicas> = halted.iter().map(|it| (it.shard, Replicas::new())).collect();
    for (node, replicas) in stored.iter().filter(|_| !halted.is_empty()) {
        for replica in replicas {
            groups.entry(replica.shard).or_default().insert(*node, replica.clone());
        }
    }
    let fork = |(shard, all): (Option<u32>, Replicas)| {
        let reports = |node: u64| halted.iter().filter(move |it| it.node == node && it.leader.is_some());
        let differs = |node: u64| reports(node).any(|it| it.shard == shard) || is_abandoned(&all[&node], &all);
        let is_known = all.keys().any(|node| differs(*node));
        // After an interrupted resolution, only the node's other groups show which history is left.
        let is_contradicted = |node: u64| if is_known { differs(node) } else { reports(node).next().is_some() };
        let (contradicted, leading) = all.clone().into_iter().partition(|(node, _)| is_contradicted(*node));
        (is_known || halted.iter().any(|it| it.shard == shard)).then_some(Fork { shard, contradicted, leading })
    };
    groups.into_iter().filter_map(fork).collect()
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
    fn a_fork_is_found_before_its_leader_reports_it() {
        let replica =
            |shard, changed_at, stops: &[[u64; 2]]| ReplicaHistory { shard, changed_at, stops: stops.to_vec() };
        // In shard 1, node 2 is only behind.
        let stored = BTreeMap::from([
            (2, vec![replica(None, 40, &[]), replica(Some(0), 40, &[]), replica(Some(1), 20, &[])]),
            (3, vec![replica(None, 90, &[]), replica(Some(0), 90, &[[20, 60]]), replica(Some(1), 90, &[[20, 60]])]),
        ]);
        let found = find(&[ContradictionRow { node: 2, shard: None, leader: Some(3) }], &stored);
        assert_eq!(found.iter().map(|fork| fork.shard).collect::<Vec<_>>(), [None, Some(0)]);
        assert!(found.iter().all(|fork| fork.contradicted.keys().eq([&2]) && fork.leading.keys().eq([&3])));
        assert!(find(&[], &stored).is_empty());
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
