//! Automatic splitting: which shard should split next, and why.
//!
//! Owns: the three reasons for a split, their caps, and for how long each shard has been busy.
//! Must not know: how nodes are queried, or how a split is executed.
//! Invariants: pure and deterministic; the number of splits is bounded for any fixed set of nodes and any one thread's traffic; a
//! shard is chosen only while it is not moving and all of its replicas are healthy.

use super::splits::{leader_of, middle, replica_on};
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{ClusterState, NodeState, SHARDS_MAX, ShardPlacement};
use messenger_proto::rpc::{NodeStatus, Overload, ReplicaRole};
use messenger_proto::slot::SLOT_COUNT;
use messenger_proto::split::SlotTable;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

/// Shards per first node of a cluster that is created without a shard count.
pub const FIRST_SHARDS_PER_NODE: u32 = 2;
/// Load alone never splits a cluster into more shards per node than this. When all processors are busy, more shards only make the
/// log entries smaller and the cluster slower.
const BUSY_SHARDS_PER_NODE: usize = 4;
/// Keys are hashed evenly, so a shard that is still large or busy with a third of the widest shard's slots has one large or busy
/// key, which no split can divide.
const SKEW_MAX: usize = 3;
/// Rates over a shorter time are too noisy.
const SAMPLE_MIN: Duration = Duration::from_secs(1);
/// Replicas measure their size every few seconds, so right after a split a parent can still report the size of both halves.
const SIZE_CURRENT_AFTER: Duration = Duration::from_secs(15);

/// When a shard is too large or too busy. A size or a rate of 0 disables that reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Thresholds {
    /// The size of a shard's rows on disk.
    pub bytes: u64,
    /// The rate at which a shard applies commands.
    pub commands_per_second: u64,
    /// For how long the rate must be exceeded without interruption.
    pub busy_for: Duration,
}

/// Why a shard should split.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    /// The cluster has too few shards for its nodes.
    Nodes,
    /// The shard is too large.
    Size,
    /// The shard is too busy.
    Load,
}

/// A split that should begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Choice {
    /// The shard to split.
    pub parent: ShardId,
    /// The child's first slot.
    pub at: u32,
    /// Why it should split.
    pub reason: Reason,
}

/// A leader's command counter at one time.
#[derive(Debug, Clone, Copy)]
struct Sample {
    leader: NodeId,
    width: usize,
    commands: u64,
    at: Duration,
    /// Since when the shard has had this leader and this width.
    since: Duration,
    /// For how long the rate has been above the threshold; `None` if it was below in the last interval.
    busy_for: Option<Duration>,
}

/// The recent load of every shard. Losing it only delays a split.
#[derive(Debug, Default)]
pub struct AutoSplit {
    samples: BTreeMap<ShardId, Sample>,
}

/// Whether a shard has more than two thirds of one node's share of the slots.
///
/// Halving every such shard keeps all shards equally wide, with 1.5 to 3 of them per node. Stopping at exactly two per node would
/// leave shards of two widths, and the planner balances their number, not their slots.
fn is_too_wide(width: usize, nodes: usize) -> bool {
    // One slot is subtracted because widths are rounded up.
    width.saturating_sub(1) * 3 * nodes > 2 * usize::from(SLOT_COUNT)
}

fn active(record: &ClusterState) -> impl Iterator<Item = NodeId> {
    record.nodes.iter().filter(|node| node.state == NodeState::Active).map(|node| node.id)
}

/// Whether automatic splits may begin now.
#[must_use]
pub fn is_enabled(record: &ClusterState) -> bool {
    let has_capacity = record.shards_after_splits() < SHARDS_MAX as usize;
    let has_candidate = record.shards.iter().any(|placed| record.split_blocking(placed.shard).is_none());
    record.auto_split && !record.moves_paused && record.restore.is_none() && has_candidate && has_capacity
}

/// Whether the cluster has too few shards once all of its active nodes are ready.
#[must_use]
pub fn has_too_few_shards(record: &ClusterState) -> bool {
    let nodes = active(record).count();
    record.slot_table().is_some_and(|table| table.shards().any(|id| is_too_wide(table.slots_of(id).len(), nodes)))
}

/// Whether a shard is on its intended nodes, and all of them can copy it.
#[must_use]
pub fn is_settled(record: &ClusterState, placed: &ShardPlacement, statuses: &BTreeMap<NodeId, NodeStatus>) -> bool {
    let leader = leader_of(statuses, placed.shard, &placed.replicas);
    let Some(members) = leader.and_then(|(_, leader)| leader.members.as_ref()) else { return false };
    let is_healthy = |node: &NodeId| {
        let has_disk = statuses.get(node).is_some_and(|it| !(it.short_of_disk || it.disk_stalled || it.draining));
        let runs = replica_on(statuses, *node, placed.shard).is_some_and(|it| it.role != ReplicaRole::Stopped);
        has_disk && runs && members.voters.contains(node)
    };
    let has_new_member = members.learners.iter().any(|node| !record.learners_of(placed).contains(node));
    let is_moving = members.joint || has_new_member || members.voters.len() != placed.replicas.len();
    !is_moving && placed.replicas.iter().all(is_healthy)
}

/// The splits that could begin next, widest shard first. The statuses need not include the replicas' loads.
#[must_use]
pub fn candidates(
    record: &ClusterState,
    statuses: &BTreeMap<NodeId, NodeStatus>,
    overloads: &[Overload],
) -> Vec<Choice> {
    let Some(table) = record.slot_table().filter(|_| is_enabled(record)) else { return Vec::new() };
    // Splits cannot be undone, so a node counts only once it has started.
    let nodes = active(record).filter(|node| statuses.get(node).is_some_and(|status| status.ready)).count();
    let widest = table.shards().map(|shard| table.slots_of(shard).len()).max().unwrap_or(0);
    let overloads: BTreeMap<_, _> = overloads.iter().map(|it| ((it.shard, it.width as usize), it)).collect();
    let candidate = |placed: &ShardPlacement| {
        let slots = table.slots_of(placed.shard);
        let reason = if is_too_wide(slots.len(), nodes) {
            Reason::Nodes
        } else {
            let overload = overloads.get(&(placed.shard, slots.len())).filter(|_| slots.len() * SKEW_MAX > widest)?;
            if overload.is_too_large { Reason::Size } else { Reason::Load }
        };
        let is_allowed = reason != Reason::Load || record.shards_after_splits() < nodes * BUSY_SHARDS_PER_NODE;
        let can_begin = is_settled(record, placed, statuses) && record.split_blocking(placed.shard).is_none();
        (is_allowed && can_begin).then_some(Choice { parent: placed.shard, at: middle(&slots)?, reason })
    };
    let mut choices: Vec<Choice> = record.shards.iter().filter_map(candidate).collect();
    choices.sort_by_key(|choice| Reverse(table.slots_of(choice.parent).len()));
    choices
}

impl AutoSplit {
    /// Records what the nodes report at `now`, which counts from any fixed instant, and returns the split that should begin.
    pub fn choose(
        &mut self,
        record: &ClusterState,
        statuses: &BTreeMap<NodeId, NodeStatus>,
        thresholds: Thresholds,
        now: Duration,
    ) -> Option<Choice> {
        candidates(record, statuses, &self.overloads(record, statuses, thresholds, now)).first().copied()
    }

    /// Records what some nodes report at `now`, and returns the shards that they lead and that exceed a threshold.
    pub fn overloads(
        &mut self,
        record: &ClusterState,
        statuses: &BTreeMap<NodeId, NodeStatus>,
        thresholds: Thresholds,
        now: Duration,
    ) -> Vec<Overload> {
        let Some(table) = record.slot_table() else { return Vec::new() };
        self.sample(record, &table, statuses, thresholds.commands_per_second, now);
        let overload = |(shard, sample): (&ShardId, &Sample)| {
            let bytes = replica_on(statuses, sample.leader, *shard)?.load?.bytes;
            let is_size_current = now >= sample.since + SIZE_CURRENT_AFTER;
            let is_too_large = is_size_current && thresholds.bytes > 0 && bytes > thresholds.bytes;
            let is_busy = sample.busy_for.is_some_and(|time| time >= thresholds.busy_for);
            (is_too_large || is_busy).then_some(Overload { shard: *shard, width: sample.width as u32, is_too_large })
        };
        self.samples.iter().filter_map(overload).collect()
    }

    fn sample(
        &mut self,
        record: &ClusterState,
        table: &SlotTable,
        statuses: &BTreeMap<NodeId, NodeStatus>,
        commands_per_second: u64,
        now: Duration,
    ) {
        let next = |placed: &ShardPlacement| {
            let (leader, replica) = leader_of(statuses, placed.shard, &placed.replicas)?;
            let (width, commands) = (table.slots_of(placed.shard).len(), replica.load?.commands);
            let first = Sample { leader, width, commands, at: now, since: now, busy_for: None };
            // A split, a new leader or a restart makes the counters incomparable.
            let is_comparable =
                |last: &&Sample| (last.leader, last.width) == (leader, width) && last.commands <= commands;
            let Some(last) = self.samples.get(&placed.shard).filter(is_comparable) else {
                return Some((placed.shard, first));
            };
            let elapsed = now.saturating_sub(last.at);
            if elapsed < SAMPLE_MIN {
                return Some((placed.shard, *last));
            }
            let allowed = u128::from(commands_per_second) * elapsed.as_millis() / 1_000;
            let is_busy = commands_per_second > 0 && u128::from(commands - last.commands) > allowed;
            let busy_for = is_busy.then(|| last.busy_for.unwrap_or_default() + elapsed);
            Some((placed.shard, Sample { busy_for, since: last.since, ..first }))
        };
        self.samples = record.shards.iter().filter_map(next).collect();
    }
}
