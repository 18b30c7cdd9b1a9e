//! Read witnesses, which save a leader the round of heartbeats before a query.
//!
//! Owns: their wire form.
//! Must not know: when a witness completes a majority.

use crate::ids::{NodeId, ShardId, Term};

crate::wire_struct! {
    /// States that a replica still followed a leader after a query had started. It is valid only for that query.
    pub struct Witness { 1 => replica: NodeId, 2 => leader: NodeId, 3 => term: Term }
}

crate::wire_struct! {
    /// See [`super::NodeCall::Witness`].
    pub struct WitnessQuery { 1 => shard: ShardId }
}

crate::wire_struct! {
    /// The response to a [`WitnessQuery`].
    pub struct WitnessAnswer {
        /// `None` if the node has no replica of the shard, or the replica follows no leader.
        1 => witness: Option<Witness>,
    }
}
