//! Commands, queries and values of search for messages and people.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod message_search;
