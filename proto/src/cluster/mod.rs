//! Commands, queries and values of the cluster: its record, splits, backups and restores.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod cold;
pub mod meta;
pub mod node_settings;
pub mod node_stats;
pub mod redundancy;
pub mod restore;
#[cfg(feature = "rpc")]
pub mod rpc;
pub mod scrub;
mod size;
pub mod slot;
pub mod split;
pub mod standby;
pub mod timeline;
