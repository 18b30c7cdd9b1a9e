//! Commands, queries and values of imports of history from other products.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod claims;
pub mod import;
