//! Seeded tests of the planner's optimality and of its compatibility across versions.
//!
//! The pinned values come from a solver that stores every edge and routes every replica from an empty network.

use super::*;

/// A linear congruential generator, so that the pinned values do not depend on a library's version.
struct Generator(u64);

impl Generator {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }

    /// The nodes, the number of shards and the replication factor of a cluster.
    fn cluster(&mut self) -> (Vec<NodeInfo>, u32, u32) {
        let zones = [1, 2, 3, 4, 100][self.below(5) as usize];
        let nodes = (1..=5 + self.below(24)).map(|id| node(id, self.below(zones))).collect();
        (nodes, 1 + self.below(48) as u32, 1 + 2 * self.below(3) as u32)
    }
}

#[test]
fn first_placements_are_pinned_and_stable() {
    let mut digest = 0_u64;
    for seed in 0..30 {
        let (nodes, shards, replication) = Generator(seed).cluster();
        let placement = place(&nodes, shards, replication, &[]).unwrap();
        assert_eq!(place(&nodes, shards, replication, &placement).unwrap(), placement, "seed {seed}");
        for id in placement.iter().flat_map(|shard| &shard.replicas) {
            digest = digest.wrapping_mul(31).wrapping_add(id.0);
        }
    }
    assert_eq!(digest, 14_704_795_174_496_159_928);
}

#[test]
fn a_plan_from_an_unrelated_placement_has_the_minimum_moves_and_collisions() {
    let mut totals = (0, 0);
    for seed in 0..30 {
        let mut generator = Generator(seed);
        let ((old_nodes, shards, old_replication), (nodes, _, replication)) =
            (generator.cluster(), generator.cluster());
        let before = place(&old_nodes, shards, old_replication, &[]).unwrap();
        let after = place(&nodes, shards, replication, &before).unwrap();
        totals = (totals.0 + moved(&before, &after), totals.1 + collisions(&after, &nodes));
    }
    assert_eq!(totals, (863, 319));
}

#[test]
fn a_join_in_a_large_cluster_moves_only_the_new_nodes_share() {
    let before = place(&cluster(99, 3), 200, 3, &[]).unwrap();
    let nodes = cluster(100, 3);
    let after = check_change(&before, &nodes, 3, "a join");
    // The new node's zone has 34 nodes and one replica of each shard.
    assert_eq!((moved(&before, &after), collisions(&after, &nodes)), (200 / 34, 0));
    assert_eq!(place(&nodes, 200, 3, &after).unwrap(), after);
}
