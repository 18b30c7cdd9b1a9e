//! Commands, queries and values of devices: their keys, their access, and the data that they share.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod device_list;
pub mod envelope;
pub mod keys;
pub mod private_data;
pub mod user_state;
