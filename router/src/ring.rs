//! Consistent-hash ring: the preference order of nodes for a shard.
//!
//! Owns: a consistent-hash ring with [`VIRTUAL_NODES`] points per node, and the walk around it.
//! Must not know: load, zones, what exists already; see [`crate::placement`].
//! Invariants: pure; the order depends on the node ids and the shard alone, not on the order of input or the platform,
//! and is pinned by a golden test; a node that joins or leaves does not change the order of the others.

use hashring::HashRing;
use messenger_proto::ids::{NodeId, ShardId};
use std::hash::{Hash, Hasher};

/// Points of each node on the ring: enough that shares of the circle differ little.
pub const VIRTUAL_NODES: u32 = 128;

/// One point of a node.
#[derive(Debug, Clone)]
struct VirtualNode {
    node: NodeId,
    index: u32,
    /// The position of `node` in the sorted node list. It is not hashed.
    owner: u32,
}

/// Fixed-width big-endian bytes in one write: derived hashes of integers and slices follow the platform's byte order
/// and width.
impl Hash for VirtualNode {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let mut bytes = [0; 12];
        bytes[..8].copy_from_slice(&self.node.0.to_be_bytes());
        bytes[8..].copy_from_slice(&self.index.to_be_bytes());
        state.write(&bytes);
    }
}

/// Where a shard stands on the ring. Of another width than a virtual node, so the two never hash alike.
struct ShardPoint(ShardId);

impl Hash for ShardPoint {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write(&self.0.0.to_be_bytes());
    }
}

/// A ring of nodes.
#[derive(Debug, Clone)]
pub struct Ring {
    points: Vec<VirtualNode>,
    /// Sorted by id.
    nodes: Vec<NodeId>,
}

impl Ring {
    /// A ring of these nodes; repeats count once.
    #[must_use]
    pub fn new(nodes: &[NodeId]) -> Self {
        let mut nodes = nodes.to_vec();
        // Points that hash alike stay in the order they were added, so that order is fixed here.
        nodes.sort_unstable();
        nodes.dedup();
        let of_node = |(owner, &node)| (0..VIRTUAL_NODES).map(move |index| VirtualNode { node, index, owner });
        let mut points = Vec::with_capacity(nodes.len() * VIRTUAL_NODES as usize);
        points.extend((0..).zip(&nodes).flat_map(of_node));
        Self { points, nodes }
    }

    /// Every node once, the most preferred first. Each call hashes and sorts all points of the ring.
    #[must_use]
    pub fn preference(&self, shard: ShardId) -> Vec<NodeId> {
        self.preferences([shard]).concat().into_iter().map(|owner| self.nodes[owner as usize]).collect()
    }

    /// The preference order of each shard, as indices into the nodes sorted by id. An empty ring returns no orders.
    ///
    /// A shard's order consists of the nodes between it and the next shard on the ring, followed by the rest of that shard's
    /// order. All shards therefore share one walk around the ring.
    pub(crate) fn preferences(&self, shards: impl IntoIterator<Item = ShardId>) -> Vec<Vec<u32>> {
        // Sorting the points is the largest part of a plan's time, and references are faster to sort.
        let mut ring = HashRing::new();
        ring.batch_add(self.points.iter().collect());
        let number = |point: &VirtualNode| point.owner * VIRTUAL_NODES + point.index;
        let first_point = |shard| ring.get(&ShardPoint(shard)).copied().map(number);
        let first_points: Vec<u32> = shards.into_iter().filter_map(first_point).collect();
        let walk: Vec<u32> = ring.into_iter().map(number).collect();
        let mut positions = vec![0_u32; walk.len()];
        for (position, &point) in (0..).zip(&walk) {
            positions[point as usize] = position;
        }
        let owners: Vec<u32> = walk.into_iter().map(|point| point / VIRTUAL_NODES).collect();
        let mut starts: Vec<_> =
            first_points.iter().map(|&point| positions[point as usize] as usize).zip(0..).collect();
        starts.sort_unstable();

        let mut orders = vec![Vec::new(); starts.len()];
        // The last shard on the ring wraps around to the first point.
        let all: Vec<u32> = (0..self.nodes.len() as u32).collect();
        let wrapped = move_to_front(&owners, &all);
        let (mut end, mut rest) = (owners.len(), &wrapped);
        for (start, shard) in starts.into_iter().rev() {
            orders[shard] = move_to_front(&owners[start..end], rest);
            (end, rest) = (start, &orders[shard]);
        }
        orders
    }
}

/// Reorders `order`, a permutation of the node indices, to begin with the distinct nodes of `front`.
fn move_to_front(front: &[u32], order: &[u32]) -> Vec<u32> {
    let mut is_missing = vec![true; order.len()];
    // Every node is written, and the next one overwrites a duplicate. This avoids an unpredictable branch.
    let mut result = vec![0; order.len() + 1];
    let mut length = 0;
    for &node in front {
        result[length] = node;
        length += usize::from(std::mem::take(&mut is_missing[node as usize]));
    }
    for &node in order {
        result[length] = node;
        length += usize::from(is_missing[node as usize]);
    }
    result.truncate(length);
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn ids(range: std::ops::RangeInclusive<u64>) -> Vec<NodeId> {
        range.map(NodeId).collect()
    }

    #[test]
    fn the_order_is_pinned() {
        // Changing any of these moves replicas of every running cluster.
        let ring = Ring::new(&ids(1..=5));
        let order = |shard| ring.preference(ShardId(shard)).iter().map(|node| node.0).collect::<Vec<_>>();
        assert_eq!(order(0), [4, 5, 2, 3, 1]);
        assert_eq!(order(1), [2, 1, 5, 4, 3]);
        assert_eq!(order(63), [3, 4, 5, 1, 2]);
        assert_eq!(order(16_383), [2, 4, 5, 3, 1]);
    }

    #[test]
    fn shares_are_within_reach_of_the_mean() {
        let ring = Ring::new(&ids(1..=8));
        let mut firsts = [0_u32; 9];
        for order in ring.preferences((0..4_096).map(ShardId)) {
            firsts[ring.nodes[order[0] as usize].0 as usize] += 1;
        }
        assert!(firsts[1..].iter().all(|&share| (300..=800).contains(&share)), "{firsts:?}");
    }

    #[test]
    fn the_shared_walk_matches_a_separate_walk_for_each_shard() {
        for count in [1, 3, 12] {
            let ring = Ring::new(&ids(1..=count));
            let mut reference = HashRing::new();
            reference.batch_add(ring.points.clone());
            let orders = ring.preferences((0..100).map(ShardId));
            for shard in 0..100 {
                let walk = reference.get_with_replicas(&ShardPoint(ShardId(shard)), usize::MAX).unwrap();
                let mut expected: Vec<u32> = (0..count as u32).collect();
                expected.sort_by_key(|&owner| walk.iter().position(|point| point.owner == owner));
                assert_eq!(orders[shard as usize], expected, "{count} nodes, shard {shard}");
            }
        }
    }

    #[test]
    fn an_empty_ring_prefers_nobody() {
        assert!(Ring::new(&[]).preference(ShardId(0)).is_empty());
    }

    proptest! {
        #[test]
        fn every_node_once_whatever_the_input_order(
            nodes in prop::collection::btree_set(1_u64..1_000, 1..20),
            shard in 0_u32..16_384,
            rotate in 0_usize..20,
        ) {
            let sorted: Vec<_> = nodes.iter().copied().map(NodeId).collect();
            let mut shuffled = sorted.clone();
            shuffled.rotate_left(rotate % sorted.len());
            shuffled.push(shuffled[0]);
            let order = Ring::new(&sorted).preference(ShardId(shard));
            prop_assert_eq!(&Ring::new(&shuffled).preference(ShardId(shard)), &order);
            let mut seen = order.clone();
            seen.sort_unstable();
            prop_assert_eq!(seen, sorted);
        }

        #[test]
        fn a_node_that_leaves_changes_nobody_elses_order(
            nodes in prop::collection::btree_set(1_u64..1_000, 2..12),
            shard in 0_u32..16_384,
        ) {
            let all: Vec<_> = nodes.iter().copied().map(NodeId).collect();
            let gone = all[all.len() / 2];
            let rest: Vec<_> = all.iter().copied().filter(|&node| node != gone).collect();
            let mut expected = Ring::new(&all).preference(ShardId(shard));
            expected.retain(|&node| node != gone);
            prop_assert_eq!(Ring::new(&rest).preference(ShardId(shard)), expected);
        }
    }
}
