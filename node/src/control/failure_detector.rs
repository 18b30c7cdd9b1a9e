//! Failure detector: decides when a silent node is given up or taken back.
//!
//! Owns: for how long each node has been silent, as the meta group's leader hears them; and which of them is to be given up,
//! or taken for one that is there again.
//! Must not know: how nodes are heard, or how their replicas are made anew elsewhere.
//! Invariants: pure; a leader that is new waits the whole time anew, so that a node is given up late rather than early; none
//! is given up while its replicas would have nowhere to go.

use messenger_proto::ids::NodeId;
use messenger_proto::meta::{ChangeNode, ClusterState, NodeState};
use messenger_router::placement::plan::Silent;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// After so long nobody counts on a node that does not answer.
const LOST_AFTER: Duration = Duration::from_secs(10);

/// When each node was last heard of.
#[derive(Debug, Default)]
pub(crate) struct FailureDetector {
    /// Of a node that was not yet, when it was first looked for.
    heard: BTreeMap<NodeId, Instant>,
    /// Those that were, ever.
    met: BTreeSet<NodeId>,
}

impl FailureDetector {
    /// Takes note of who was heard just now; of the others the time runs from the first look.
    pub(crate) fn look(&mut self, record: &ClusterState, heard: &BTreeSet<NodeId>, now: Instant) {
        let is_of_it = |id: &NodeId| record.node(*id).is_some_and(|node| node.state != NodeState::Removed);
        self.heard.retain(|id, _| is_of_it(id));
        self.met.retain(is_of_it);
        self.met.extend(heard.iter().filter(|id| is_of_it(id)));
        for node in record.nodes.iter().filter(|node| is_of_it(&node.id)) {
            let last = self.heard.entry(node.id).or_insert(now);
            if heard.contains(&node.id) {
                *last = now;
            }
        }
    }

    /// Nothing is known any more.
    pub(crate) fn forget(&mut self) {
        self.heard.clear();
        self.met.clear();
    }

    /// Those that were not heard at the last look, at `now`: also who was taken in and may not even be there.
    pub(crate) fn silent(&self, now: Instant) -> Silent {
        let known = self.heard.iter().filter(|(id, last)| **last < now || !self.met.contains(id));
        Silent { now: known.map(|(id, _)| *id).collect(), long: self.silent_for(LOST_AFTER, now).collect() }
    }

    fn silent_for(&self, time: Duration, now: Instant) -> impl Iterator<Item = NodeId> {
        self.heard.iter().filter(move |(_, last)| now.duration_since(**last) >= time).map(|(node, _)| *node)
    }

    /// A node to be taken for one that is there again, or to be given up after `replace_after` of silence; `None` of that
    /// for never.
    pub(crate) fn change(
        &self,
        record: &ClusterState,
        replace_after: Option<Duration>,
        now: Instant,
    ) -> Option<ChangeNode> {
        let change = |node, state| ChangeNode { node, state, fewer_replicas: false };
        let in_state = |state| record.nodes.iter().filter(move |node| node.state == state).map(|node| node.id);
        let silent = self.silent(now).now;
        let back = in_state(NodeState::Absent).find(|id| self.heard.contains_key(id) && !silent.contains(id));
        if let Some(node) = back.filter(|id| self.heard.get(id) == Some(&now)) {
            return Some(change(node, NodeState::Active));
        }
        let gone: BTreeSet<NodeId> = self.silent_for(replace_after?, now).collect();
        let room = in_state(NodeState::Active).count() > record.replication as usize;
        let lost = in_state(NodeState::Active).find(|id| gone.contains(id)).filter(|_| room);
        lost.map(|node| change(node, NodeState::Absent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_fixtures::cluster_state;

    const AFTER: Duration = Duration::from_mins(10);

    fn record(states: &[NodeState], replication: u32) -> ClusterState {
        let mut record = cluster_state();
        let model = record.nodes[0].clone();
        record.nodes = (1..)
            .zip(states)
            .map(|(id, state)| messenger_proto::meta::NodeInfo { id: NodeId(id), state: *state, ..model.clone() })
            .collect();
        record.replication = replication;
        record
    }

    fn ids(ids: &[u64]) -> BTreeSet<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn changed(change: Option<ChangeNode>) -> Option<(u64, NodeState)> {
        change.map(|change| (change.node.0, change.state))
    }

    #[test]
    fn a_node_is_given_up_after_its_time_if_enough_are_left_and_comes_back() {
        let begun = Instant::now();
        let four = record(&[NodeState::Active; 4], 3);
        let mut detector = FailureDetector::default();
        detector.look(&four, &ids(&[]), begun);
        let late = begun + AFTER;
        detector.look(&four, &ids(&[1, 2, 3]), late);
        assert_eq!(detector.silent(late), Silent { now: ids(&[4]), long: ids(&[4]) });
        assert_eq!(changed(detector.change(&four, Some(AFTER), late)), Some((4, NodeState::Absent)));
        assert_eq!(changed(detector.change(&four, Some(AFTER * 2), late)), None, "not yet");
        assert_eq!(changed(detector.change(&four, None, late)), None, "never");
        let three = record(&[NodeState::Removed, NodeState::Active, NodeState::Active, NodeState::Active], 3);
        assert_eq!(changed(detector.change(&three, Some(AFTER), late)), None, "there is nowhere to go");
        let given_up = record(&[NodeState::Active, NodeState::Active, NodeState::Active, NodeState::Absent], 3);
        assert_eq!(changed(detector.change(&given_up, Some(AFTER), late)), None);
        detector.look(&given_up, &ids(&[1, 2, 3, 4]), late);
        assert_eq!(changed(detector.change(&given_up, Some(AFTER), late)), Some((4, NodeState::Active)));
    }

    #[test]
    fn nothing_moves_to_a_node_that_nobody_ever_heard() {
        let (begun, mut detector) = (Instant::now(), FailureDetector::default());
        let four = record(&[NodeState::Active; 4], 3);
        detector.look(&four, &ids(&[1, 2, 3]), begun);
        assert_eq!(detector.silent(begun), Silent { now: ids(&[4]), long: ids(&[]) });
        detector.look(&four, &ids(&[4]), begun);
        assert_eq!(detector.silent(begun), Silent::default());
    }

    #[test]
    fn a_new_leader_waits_anew_and_an_old_node_is_no_news() {
        let begun = Instant::now();
        let four = record(&[NodeState::Active; 4], 3);
        let mut detector = FailureDetector::default();
        detector.look(&four, &ids(&[]), begun);
        detector.forget();
        detector.look(&four, &ids(&[]), begun + AFTER);
        assert_eq!(changed(detector.change(&four, Some(AFTER), begun + AFTER)), None);
        let given_up = record(&[NodeState::Active, NodeState::Active, NodeState::Active, NodeState::Absent], 3);
        let later = begun + AFTER + Duration::from_secs(1);
        detector.look(&given_up, &ids(&[1, 2, 3]), later);
        assert_eq!(changed(detector.change(&given_up, Some(AFTER), later)), None, "it was not heard of");
    }
}
