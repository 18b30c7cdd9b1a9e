//! Transport between the nodes of a cluster.
//!
//! Owns: connections, lanes, calls and their answers, ordered appends, snapshot and event streams between two nodes.
//! Must not know: what a call means, where a shard lives, how a group stores anything.
//! Invariants: one connection per direction of a node pair, and all groups share it; every queue and wait is bounded;
//! a call ends with an answer, or with an error that says whether it can have had effects; nodes of other clusters,
//! and whatever else finds the port, get a refusal and nothing more.
//!
//! The way of a call: `links` finds the peer's connection, `lane` numbers the call and queues it, `batch` sends what
//! waits as one message, `inbound` takes it apart on the other side and hands appends to `append` in order, everything
//! else to its own task; answers come back through `batch`, and `lane` wakes the caller.

mod agreements;
mod append;
mod batch;
mod codec;
mod commits;
mod config;
mod confirm;
mod connect;
mod demand;
mod discovery;
mod identity;
mod inbound;
mod lane;
mod links;
mod listen;
mod method;
mod multiplex;
mod network;
mod pipeline;
mod port;
mod quiescent;
mod refusals;
mod round_trips;
mod runs;
mod server;
mod snapshot;
mod snapshot_in;
mod subscribe;
mod tls;
pub mod traffic;

#[cfg(test)]
mod tests;

pub use agreements::Agreements;
pub use codec::{Append, AppendResult};
pub(crate) use codec::{decode_append, encode_append};
pub use config::TransportConfig;
pub(crate) use confirm::is_majority;
pub use confirm::still_leads;
pub use discovery::DiscoveryConfig;
pub use identity::{Mismatch, Peer, Peers};
pub use inbound::Parts;
pub(crate) use lane::BUNDLE_REQUESTS_MAX;
pub use lane::LinkError;
pub use links::Links;
pub use method::{Lane, Method};
pub use network::{GroupNetwork, Network};
pub use port::{Groups, LinkHandler, RaftPort};
pub use quiescent::Quiescent;
pub(crate) use quiescent::{decode_refused, encode_quiescents};
pub use refusals::{NOISE, Refusals};
pub use round_trips::measure_round_trips;
pub use runs::{RunLog, Runs};
pub use server::{PeerServer, ServeError};
pub use snapshot::{ChunkSink, ChunkSource, SnapshotStore};
pub use tls::{Credentials, PeerTls, TlsError, node_name, speaks_for};
