//! The source of each node's meta log in a large cluster.
//!
//! Owns: the tree of relays, and the nodes to which the leader replicates directly.
//! Must not know: how entries travel, or how nodes report their state.
//! Invariants: pure. A node's relays are all one level closer to the voters, so there is no cycle, and no failure increases the
//! number of nodes that may call one relay. A running node without a relay is a member of the group.

use super::members::Members;
use super::meta_voters;
use messenger_proto::ids::NodeId;
use messenger_proto::meta::{ClusterState, NodeState};
use std::collections::BTreeSet;

/// The number of nodes that fetch from the voters.
const FIRST_LEVEL: usize = 5;
/// Each further level is this many times as large.
const FANOUT: usize = 4;
/// The number of relays that a node can use.
const CHOICES: usize = 3;

/// What the nodes report through gossip. With empty sets, every node is a member of the group.
#[derive(Debug, Clone, Default)]
pub struct RelayReports {
    /// The running nodes that have a working relay.
    pub relayed: BTreeSet<NodeId>,
    /// The nodes that appear to be down.
    pub suspected: BTreeSet<NodeId>,
}

/// A node's relays, in order of preference. A voter has none.
#[must_use]
pub fn relays_of(record: &ClusterState, voters: &[NodeId], node: NodeId) -> Vec<NodeId> {
    let mut others: Vec<_> = record.present().filter(|it| !voters.contains(&it.id)).collect();
    others.sort_by_key(|it| (it.state == NodeState::Absent, it.id));
    let others: Vec<NodeId> = others.into_iter().map(|it| it.id).collect();
    let Some(position) = others.iter().position(|id| *id == node) else { return Vec::new() };
    let (mut above, mut start, mut width) = (voters, 0, FIRST_LEVEL);
    while position >= start + width {
        above = &others[start..start + width];
        start += width;
        width *= FANOUT;
    }
    (0..CHOICES.min(above.len())).map(|choice| above[(position - start + choice) % above.len()]).collect()
}

/// The intended voters and learners of the meta group. `caught_up` contains the members that respond and have the log.
#[must_use]
pub fn intended_members(
    record: &ClusterState,
    now: &Members,
    caught_up: &BTreeSet<NodeId>,
    reports: &RelayReports,
) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
    let mut eligible: BTreeSet<NodeId> = reports.relayed.difference(&now.voters).chain(caught_up).copied().collect();
    // A candidate that the leader cannot reach stays a learner. Otherwise it would be chosen again, instead of the next one.
    let mut skipped = BTreeSet::new();
    loop {
        let (voters, mut learners) = meta_voters::choose(record, &now.voters, &eligible);
        if let Some(lagging) = voters.iter().find(|id| now.learners.contains(id) && !caught_up.contains(id))
            && eligible.remove(lagging)
        {
            skipped.insert(*lagging);
            continue;
        }
        learners.retain(|id| {
            let is_running = caught_up.contains(id) || !reports.suspected.contains(id);
            now.voters.contains(id) || skipped.contains(id) || (is_running && !reports.relayed.contains(id))
        });
        return (voters, learners);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::host::no_record;
    use messenger_proto::meta::NodeInfo;
    use messenger_proto::version::Versions;
    use std::collections::BTreeMap;

    fn record(count: u64) -> ClusterState {
        let node = |id| NodeInfo {
            id: NodeId(id),
            zone: String::new(),
            client_addr: String::new(),
            peer_addr: String::new(),
            admin_addr: String::new(),
            state: NodeState::Active,
            store: None,
            versions: Versions::SPOKEN,
            run: None,
            files: None,
        };
        let nodes = (1..=count).map(node).collect();
        ClusterState { nodes, replication: 3, version: Versions::SPOKEN.newest, ..no_record() }
    }

    fn set(ids: impl IntoIterator<Item = u64>) -> BTreeSet<NodeId> {
        ids.into_iter().map(NodeId).collect()
    }

    #[test]
    fn every_node_is_within_five_hops_of_a_voter_and_serves_up_to_four() {
        for count in [9, 12, 128, 1_000] {
            let (record, voters) = (record(count), [2, 3, 5, 7, 9].map(NodeId));
            let mut depths: BTreeMap<NodeId, usize> = voters.iter().map(|id| (*id, 0)).collect();
            let mut served = BTreeMap::new();
            for node in (1..=count).map(NodeId).filter(|id| !voters.contains(id)) {
                let relays = relays_of(&record, &voters, node);
                assert_eq!(relays.iter().collect::<BTreeSet<_>>().len(), 3);
                let depth = relays.iter().map(|relay| depths[relay] + 1).max().unwrap();
                depths.insert(node, depth);
                for choice in relays.into_iter().enumerate() {
                    *served.entry(choice).or_insert(0) += 1;
                }
            }
            assert!(depths.values().all(|depth| *depth <= 5) && served.values().all(|nodes| *nodes <= 4));
            assert!(relays_of(&record, &voters, voters[0]).is_empty());
        }
    }

    #[test]
    fn only_running_nodes_without_a_relay_are_learners() {
        let now = Members { voters: set(1..=5), learners: set([6, 12]), joint: false };
        let members = |reports| intended_members(&record(12), &now, &set((1..=6).chain([12])), &reports);
        assert_eq!(members(RelayReports::default()), (set(1..=5), set(6..=12)));
        // Node 12 responds to the leader, although it is suspected.
        assert_eq!(
            members(RelayReports { relayed: set(6..=9), suspected: set([11, 12]) }),
            (set(1..=5), set([10, 12]))
        );
    }

    #[test]
    fn a_relayed_node_replaces_a_voter_unless_the_leader_cannot_reach_it() {
        let (mut record, reports) = (record(12), RelayReports { relayed: set(6..=12), suspected: set([]) });
        record.nodes[0].state = NodeState::Draining;
        let members = |learners, caught_up| {
            intended_members(&record, &Members { voters: set(1..=5), learners, joint: false }, &caught_up, &reports)
        };
        assert_eq!(members(set([]), set(1..=5)), (set(2..=6), set([1])));
        assert_eq!(members(set([6]), set(1..=6)), (set(2..=6), set([1])));
        assert_eq!(members(set([6]), set(1..=5)), (set([2, 3, 4, 5, 7]), set([1, 6])));
    }
}
