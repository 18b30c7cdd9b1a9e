//! Placement rule: which nodes hold a shard's replicas, and which one leads.
//!
//! Owns: the rule. The replicas of a shard stand in distinct zones, as far as there are any; nodes hold as many replicas as each
//! other but for that, which is at most ceil(mean) where zones are alike, and ceil(mean) preferred leaders; then as little as
//! possible moves; then the ring's preference decides.
//! Must not know: the meta group that keeps the result, or how replicas are moved.
//! Invariants: pure and deterministic, whatever the order of the input; a placement in force that meets the bounds is
//! given back unchanged.

pub mod auto_split;
mod cost;
mod flow;
mod leaders;
mod network;
pub mod plan;
pub mod prefer;
mod replicas;
mod search;
mod shares;
pub mod splits;

use crate::ring::Ring;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{NodeInfo, NodeState, ShardPlacement};
use messenger_proto::redundancy::sole_voter;
use messenger_proto::slot::SLOT_COUNT;
use std::collections::BTreeMap;

/// Why there is no placement.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlacementError {
    /// The number of replicas must be odd.
    #[error("replication {0} is not odd")]
    EvenReplication(u32),
    /// There are fewer active nodes than replicas to place.
    #[error("{active} active nodes cannot hold {replication} replicas of a shard")]
    TooFewNodes {
        /// Nodes that take replicas.
        active: usize,
        /// Replicas per shard.
        replication: u32,
    },
    /// The number of shards is outside `1..=16384`.
    #[error("{0} shards; the number must be 1 to 16384")]
    ShardCount(u32),
    /// A node is listed twice.
    #[error("node {0} is listed twice")]
    DuplicateNode(NodeId),
    /// The previous placement names a shard twice, or one that does not exist.
    #[error("the previous placement of shard {0} is invalid")]
    PreviousShard(ShardId),
}

/// The nodes that take replicas, in order of id, and what was placed before.
struct Scene<'a> {
    nodes: Vec<&'a NodeInfo>,
    /// The ring's order for each shard, as indices into `nodes`.
    preference: Vec<Vec<u32>>,
    /// The active nodes that already hold each shard, as ascending indices into `nodes`.
    holders: Vec<Vec<usize>>,
    /// Where each shard was; empty for a new one.
    previous: Vec<Option<&'a ShardPlacement>>,
    replication: u32,
}

impl Scene<'_> {
    /// Whether a node held a replica before.
    fn held(&self, shard: usize, node: usize) -> bool {
        self.holders[shard].contains(&node)
    }

    /// Whether a node was the preferred leader before.
    fn led(&self, shard: usize, node: usize) -> bool {
        self.previous[shard].is_some_and(|placement| placement.replicas.first() == Some(&self.nodes[node].id))
    }
}

/// Places `shards` shards with `replication` replicas each on the active nodes.
///
/// Keeps the first members of shards that exist; those of a new shard are its replicas.
///
/// # Errors
/// [`PlacementError`] when the numbers leave no placement, or the input contradicts itself.
pub fn place(
    nodes: &[NodeInfo],
    shards: u32,
    replication: u32,
    previous: &[ShardPlacement],
) -> Result<Vec<ShardPlacement>, PlacementError> {
    place_with(replicas::assign, nodes, shards, replication, previous)
}

fn place_with(
    assign: fn(&Scene<'_>) -> Option<Vec<Vec<usize>>>,
    nodes: &[NodeInfo],
    shards: u32,
    replication: u32,
    previous: &[ShardPlacement],
) -> Result<Vec<ShardPlacement>, PlacementError> {
    let scene = survey(nodes, shards, replication, previous)?;
    let too_few = PlacementError::TooFewNodes { active: scene.nodes.len(), replication };
    let replicas = assign(&scene).ok_or_else(|| too_few.clone())?;
    let leaders = leaders::assign(&scene, &replicas).ok_or(too_few)?;
    let placed = replicas.into_iter().zip(leaders).enumerate().map(|(index, (mut replicas, leader))| {
        replicas.sort_by_key(|&node| node != leader);
        let replicas: Vec<NodeId> = replicas.into_iter().map(|node| scene.nodes[node].id).collect();
        let first_members = scene.previous[index].map(|placement| placement.first_members.clone());
        let first_members = first_members.filter(|members| !members.is_empty()).unwrap_or_else(|| replicas.clone());
        // `shards` counts them in a u32.
        let moved = scene.previous[index].is_some_and(|placement| placement.moved);
        let held = scene.previous[index].is_some_and(|placement| placement.held);
        ShardPlacement { shard: ShardId(index as u32), replicas, first_members, moved, held }
    });
    Ok(placed.collect())
}

/// The first placement of a cluster that wishes for so many replicas, and how many it has: an odd number, and no more than
/// nodes. The rest of the wish comes true as nodes join.
///
/// # Errors
/// [`PlacementError`] as [`place`].
pub fn first(nodes: &[NodeInfo], shards: u32, wished: u32) -> Result<(Vec<ShardPlacement>, u32), PlacementError> {
    let active = nodes.iter().filter(|node| node.state == NodeState::Active).count();
    let possible = wished.min(u32::try_from(active).unwrap_or(u32::MAX));
    let replication = possible - u32::from(possible > 0 && possible.is_multiple_of(2));
    let nodes = sole_voter(nodes, wished).map_or(nodes, std::slice::from_ref);
    Ok((place(nodes, shards, replication, &[])?, replication))
}

fn survey<'a>(
    nodes: &'a [NodeInfo],
    shards: u32,
    replication: u32,
    previous: &'a [ShardPlacement],
) -> Result<Scene<'a>, PlacementError> {
    if replication.is_multiple_of(2) {
        return Err(PlacementError::EvenReplication(replication));
    }
    if !(1..=u32::from(SLOT_COUNT)).contains(&shards) {
        return Err(PlacementError::ShardCount(shards));
    }
    let mut by_id = BTreeMap::new();
    for node in nodes {
        if by_id.insert(node.id, node).is_some() {
            return Err(PlacementError::DuplicateNode(node.id));
        }
    }
    let nodes: Vec<&NodeInfo> = by_id.into_values().filter(|node| node.state == NodeState::Active).collect();
    if nodes.len() < replication as usize {
        return Err(PlacementError::TooFewNodes { active: nodes.len(), replication });
    }
    let mut existing = vec![None; shards as usize];
    for placement in previous {
        match existing.get_mut(placement.shard.0 as usize) {
            Some(place @ None) => *place = Some(placement),
            _ => return Err(PlacementError::PreviousShard(placement.shard)),
        }
    }
    let ids: Vec<NodeId> = nodes.iter().map(|node| node.id).collect();
    let preference = Ring::new(&ids).preferences((0..shards).map(ShardId));
    let holders_of = |placement: Option<&ShardPlacement>| {
        let replicas = placement.iter().flat_map(|placement| &placement.replicas);
        let mut holders: Vec<usize> = replicas.filter_map(|id| ids.binary_search(id).ok()).collect();
        holders.sort_unstable();
        holders.dedup();
        holders
    };
    let holders = existing.iter().copied().map(holders_of).collect();
    Ok(Scene { nodes, preference, holders, previous: existing, replication })
}

#[cfg(test)]
mod tests;
