//! Invariants that hold although an operator has moved a cluster back in time.
//!
//! Owns: one file for each.
//! Must not know: how the cluster detects a mistake, or how it was repaired.

pub mod delivery;
pub mod durable;
pub mod empty_disk;
pub mod quorum;
pub mod restarts;
pub mod sequence;
pub mod superseded;
