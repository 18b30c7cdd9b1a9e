//! Cost of an assignment.
//!
//! Owns: the placement priorities, as one integer that is fast to add and compare.
//! Must not know: how the cheapest assignment is found.
//! Invariants: each weight exceeds any sum of the smaller weights along a path. A path visits a node only once, so the sums fit
//! while the number of nodes times the replication factor is below 2^19.

/// A sum of multiples of the weights in this module.
pub(super) type Cost = i128;

/// One position down a shard's preference order.
pub(super) const RANK: Cost = 1;
/// A collision that does not justify a move.
pub(super) const IDLE_COLLISION: Cost = 1 << 40;
/// A unit on a node that did not have it before.
pub(super) const MOVE: Cost = 1 << 60;
/// A unit above the minimum of a node's share. It keeps nodes from staying below their minimum while others are above it.
pub(super) const ABOVE_FLOOR: Cost = 1 << 80;
/// Two replicas of a shard in the same zone.
pub(super) const COLLISION: Cost = 1 << 100;
/// More than any path costs, with enough headroom to add another cost.
pub(super) const INFINITE: Cost = 1 << 124;

/// The cost of moving a unit to the node at position `rank` of its shard's preference order.
pub(super) fn of_move(rank: usize) -> Cost {
    MOVE + rank as Cost * RANK
}
