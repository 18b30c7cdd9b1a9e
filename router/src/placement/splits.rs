//! The steps of a split, and whether its replicas are prepared.
//!
//! Owns: the next step of the split in progress, given what the parent's log has decided and what its replicas report.
//! Must not know: how a step is executed, or why the shard splits.
//! Invariants: pure, and nothing is remembered between two steps; the cluster record follows the parent's log and never precedes it.

use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::rpc::{NodeStatus, ReplicaRole, ReplicaStatus};
use messenger_proto::split::{Extent, Split};
use std::collections::BTreeMap;
use std::ops::Range;

/// The first slot of the upper half; `None` if there are fewer than two slots.
#[must_use]
pub fn middle(slots: &Range<u16>) -> Option<u32> {
    (slots.len() > 1).then(|| u32::from(slots.start.midpoint(slots.end)))
}

/// The next step of a split.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Send `PrepareSplit` to the parent.
    Prepare,
    /// Send `CommitSplit` to the parent, once [`Preparation::is_complete`].
    Commit,
    /// List the child in the cluster record.
    Finish,
    /// Remove the split from the cluster record, because it was aborted.
    Clear,
}

/// The next step of a split whose parent has this extent.
#[must_use]
pub fn next_step(split: Split, extent: Option<Extent>) -> Step {
    match extent {
        Some(extent) if extent.committed == Some(split) => Step::Finish,
        Some(extent) if extent.pending == Some(split) => Step::Commit,
        Some(extent) if extent.settled >= split.number => Step::Clear,
        _ => Step::Prepare,
    }
}

/// How far the replicas of a parent have copied their rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Preparation {
    /// The progress of the slowest running voter.
    pub percent: u32,
    /// The voters that the split is waiting for.
    pub waits_for: Vec<NodeId>,
    /// The split can be committed without making the leader or a running voter copy its rows in the pause.
    pub is_complete: bool,
}

pub(super) fn replica_on(
    statuses: &BTreeMap<NodeId, NodeStatus>,
    node: NodeId,
    shard: ShardId,
) -> Option<&ReplicaStatus> {
    statuses.get(&node)?.replicas.iter().find(|replica| replica.shard == Some(shard))
}

/// The latest leader of a shard among some nodes. Only a leader reports its group's members.
pub(super) fn leader_of<'a>(
    statuses: &'a BTreeMap<NodeId, NodeStatus>,
    shard: ShardId,
    among: &[NodeId],
) -> Option<(NodeId, &'a ReplicaStatus)> {
    let replicas = among.iter().filter_map(|node| Some((*node, replica_on(statuses, *node, shard)?)));
    replicas.filter(|(_, replica)| replica.members.is_some()).max_by_key(|(node, replica)| (replica.term, *node))
}

/// How far a split is prepared, given the reports of the nodes that responded. Nothing is known while the parent has no leader.
#[must_use]
pub fn preparation(split: Split, statuses: &BTreeMap<NodeId, NodeStatus>) -> Preparation {
    let nodes: Vec<NodeId> = statuses.keys().copied().collect();
    let leader = leader_of(statuses, split.parent, &nodes);
    let Some((leader, members)) = leader.and_then(|(node, replica)| Some((node, replica.members.as_ref()?))) else {
        return Preparation::default();
    };
    // `None` for a voter that is down. It copies its rows when it returns, so the split does not wait for it.
    let percent_on = |node: NodeId| {
        let replica = replica_on(statuses, node, split.parent).filter(|it| it.role != ReplicaRole::Stopped)?;
        let load = replica.load.filter(|load| load.preparing == split.number);
        Some(load.map_or(0, |load| load.prepared_percent.min(100)))
    };
    let running: Vec<u32> = members.voters.iter().filter_map(|node| percent_on(*node)).collect();
    let has_majority = running.len() * 2 > members.voters.len();
    let percent = running.into_iter().chain(percent_on(leader)).min().unwrap_or(0);
    let is_awaited = |node: &NodeId| percent_on(*node).map_or(!has_majority, |percent| percent < 100);
    Preparation {
        percent,
        waits_for: members.voters.iter().copied().filter(is_awaited).collect(),
        // A joint configuration lasts only moments, and waiting for its end gives the child one set of voters.
        is_complete: percent == 100 && has_majority && !members.joint,
    }
}
