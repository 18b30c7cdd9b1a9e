//! Calls between nodes.
//!
//! Owns: the two sides of a call between nodes: the way out for the router, the handler of what comes in, and the way to
//! the meta group; here `router` and `raft` meet.
//! Must not know: HTTP, sockets, what commands mean.

pub mod cross;
pub mod endpoints;
pub mod gossip;
pub mod handler;
pub mod holders;
pub mod meta;
pub mod observed;
pub mod settings;
mod streams;
pub mod subscribers;
pub mod transport;
mod witness;
