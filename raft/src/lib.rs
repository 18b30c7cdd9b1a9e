//! Replicated shards: Raft groups, their storage and state machine, and the transport between nodes.
//!
//! Owns: groups, the log store, the state machine, snapshots, the shard stream, the transport between nodes.
//! Must not know: rings, placement rules, gateways, HTTP.

#![forbid(unsafe_code)]

pub mod background;
pub mod blocking;
pub mod clock;
pub mod cold;
pub mod entry;
pub mod forwarded;
pub mod group;
pub mod metric_names;
pub mod search;
pub mod send_phase;
pub mod setting;
pub mod snapshot;
pub mod store;
pub mod thread_table;
pub mod timer_coalescing;
pub mod trace;
pub mod transport;
pub mod types;
mod wire;

#[cfg(test)]
mod tests;
