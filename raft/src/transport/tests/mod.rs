//! Tests of the transport over loopback sockets.

mod appends;
mod consensus;
mod copies;
mod demand;
mod discovery;
pub(super) mod fixture;
mod keep_alive;
mod links;
mod memory;
mod snapshots;
mod strangers;
mod subscriptions;
mod tls;
