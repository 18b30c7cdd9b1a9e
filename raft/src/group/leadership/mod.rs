//! The choice of a leader, and the detection of its failure.
//!
//! Owns: only the list of these modules.
//! Must not know: what a leader replicates.

pub mod balance;
pub mod fitness;
pub mod leader_liveness;
pub(crate) mod leader_zones;
