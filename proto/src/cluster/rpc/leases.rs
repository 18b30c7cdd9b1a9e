//! Messages that tie a node's connections to its lease at a shard's leader.
//!
//! Owns: the wire form of a lease update and its response.
//! Must not know: when a lease expires.

use super::RegisterConnection;
use crate::ids::{ConnectionId, NodeId};

crate::wire_struct! {
    /// See [`super::SessionCall::Lease`]. An update without connections only checks and renews the lease.
    pub struct LeaseUpdate {
        1 => node: NodeId,
        /// As [`super::ReportVersion::process`].
        2 => process: u64,
        /// Increases with each update, so that the leader can ignore one that a later update has overtaken.
        3 => sequence: u64,
        /// Connections that are new to the leader, or whose status has changed.
        4 => opened: Vec<RegisterConnection>,
        5 => closed: Vec<RegisterConnection>,
        /// The last [`LeaseOutcome::grant`] that the node received from this shard.
        6 => grant: Option<u64>,
    }
}

crate::wire_struct! {
    /// The state of a lease after an update.
    pub struct LeaseOutcome {
        /// A random number that the leader draws when it grants the lease. A new value means that all earlier updates are lost.
        1 => grant: u64,
        /// Connections that the node must close, because newer connections of their devices are registered.
        2 => replaced: Vec<ConnectionId>,
    }
}
