//! Commands, queries and values of files: uploads, pictures and their storage.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod asset;
pub mod asset_repair;
pub mod file_name;
