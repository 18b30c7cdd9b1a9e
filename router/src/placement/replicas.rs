//! Assignment of replicas to nodes.
//!
//! Owns: the rule as a flow: shard → zone → node, where a second replica in a zone, a unit beyond the least of a node's
//! share, a move and a place down the preference order each cost, in this order of weight.
//! Must not know: leaders.
//! Invariants: each shard gets `replication` distinct nodes, each node its share of replicas; no more moves than
//! must be and one per node. What spreading over zones would take beyond that is left to the next time.

use super::Scene;
use super::cost::{COLLISION, Cost, IDLE_COLLISION, RANK};
use super::flow;
use super::network::{Candidates, Problem};
use super::shares::{self, Share};
use std::collections::BTreeSet;

/// The replicas of each shard, as indices of nodes in preference order; `None` when there are too few nodes.
pub(super) fn assign(scene: &Scene<'_>) -> Option<Vec<Vec<usize>>> {
    let shards = scene.previous.len();
    let budget = fewest_moves(scene) + scene.nodes.len();
    let all = solve(scene, shards)?;
    if moves(scene, &all) <= budget {
        return Some(all);
    }
    // Bisect for the number of shards whose collisions the budget suffices to mend.
    let (mut best, mut within, mut beyond) = (solve(scene, 0)?, 0, shards);
    while within + 1 < beyond {
        let middle = usize::midpoint(within, beyond);
        let attempt = solve(scene, middle)?;
        if moves(scene, &attempt) <= budget {
            (best, within) = (attempt, middle);
        } else {
            beyond = middle;
        }
    }
    Some(best)
}

/// Like [`assign`], but spreads every shard over the zones, however many moves that takes.
pub(super) fn spread_all(scene: &Scene<'_>) -> Option<Vec<Vec<usize>>> {
    solve(scene, scene.previous.len())
}

fn shares_of(scene: &Scene<'_>) -> Vec<Share> {
    let zones: Vec<&str> = scene.nodes.iter().map(|node| node.zone.as_str()).collect();
    shares::of_nodes(&zones, scene.previous.len(), scene.replication as usize)
}

/// What must move however it is done: replicas that are not there, and those above a node's share.
fn fewest_moves(scene: &Scene<'_>) -> usize {
    let units = scene.previous.len() * scene.replication as usize;
    let mut loads = vec![0; scene.nodes.len()];
    for &node in scene.holders.iter().flatten() {
        loads[node] += 1;
    }
    let kept: usize = loads.into_iter().zip(shares_of(scene)).map(|(load, share)| share.most.min(load) as usize).sum();
    units.saturating_sub(kept)
}

fn moves(scene: &Scene<'_>, replicas: &[Vec<usize>]) -> usize {
    let of_shard =
        |(shard, nodes): (usize, &Vec<usize>)| nodes.iter().filter(|&&node| !scene.held(shard, node)).count();
    replicas.iter().enumerate().map(of_shard).sum()
}

/// The cheapest assignment, in which collisions of the first `mended` shards outweigh moves, and those of the others
/// don't.
fn solve(scene: &Scene<'_>, mended: usize) -> Option<Vec<Vec<usize>>> {
    let names: BTreeSet<&str> = scene.nodes.iter().map(|node| node.zone.as_str()).collect();
    let names: Vec<&str> = names.into_iter().collect();
    let zone_of = |node: &&super::NodeInfo| names.binary_search(&node.zone.as_str()).ok();
    let zones: Vec<usize> = scene.nodes.iter().filter_map(zone_of).collect();
    let of_shard = |shard: usize| {
        // Of the existing replicas, the preferred leader's is the last to move.
        let price = |&node: &usize| (node, Cost::from(!scene.led(shard, node)) * RANK);
        Candidates {
            priced: scene.holders[shard].iter().map(price).collect(),
            ranked: &scene.preference[shard],
            collision: if shard < mended { COLLISION } else { IDLE_COLLISION },
            exists: scene.previous[shard].is_some(),
        }
    };
    let candidates: Vec<_> = (0..scene.previous.len()).map(of_shard).collect();
    let units = scene.replication as usize;
    let mut replicas = flow::solve(&Problem { shards: &candidates, units, zones: &zones, shares: &shares_of(scene) })?;
    for (nodes, order) in replicas.iter_mut().zip(&scene.preference) {
        nodes.sort_by_cached_key(|&node| order.iter().position(|&other| other as usize == node));
    }
    Some(replicas)
}
