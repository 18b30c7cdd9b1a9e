//! Choice of the preferred leader of each shard.
//!
//! Owns: the choice of preferred leaders.
//! Must not know: how leadership is handed over, or which nodes are up.
//! Invariants: a preferred leader is a replica; each node is preferred by at most ceil(mean) shards, or by as few more as can
//! be where replicas are too uneven for that; as few preferences change as possible.

use super::Scene;
use super::cost::{Cost, MOVE, RANK};
use super::flow;
use super::network::{Candidates, Problem};
use super::shares::Share;

/// The preferred leader of each shard, as an index of a node.
///
/// Where each node holds ceil(shards * replication / nodes) replicas at most there is one within the bound, as any set of shards
/// finds nodes enough (Hall's condition).
pub(super) fn assign(scene: &Scene<'_>, replicas: &[Vec<usize>]) -> Option<Vec<usize>> {
    let Share { least, most } = Share::even(replicas.len(), scene.nodes.len());
    let of_shard = |(shard, members): (usize, &Vec<usize>)| {
        let price = |(rank, &node): (Cost, &usize)| (node, Cost::from(!scene.led(shard, node)) * MOVE + rank * RANK);
        let priced = (0..).zip(members).map(price).collect();
        Candidates { priced, exists: scene.previous[shard].is_some(), ..Candidates::default() }
    };
    let candidates: Vec<_> = replicas.iter().enumerate().map(of_shard).collect();
    // A shard has one leader, so zones do not matter.
    let zones = vec![0; scene.nodes.len()];
    (most..=replicas.len() as u32).find_map(|most| {
        let shares = vec![Share { least, most }; scene.nodes.len()];
        Some(flow::solve(&Problem { shards: &candidates, units: 1, zones: &zones, shares: &shares })?.concat())
    })
}
