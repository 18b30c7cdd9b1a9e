//! The commands with which a node reports its addresses and zone.
//!
//! Owns: their fields.
//! Must not know: when the meta group accepts them.

use super::NodeInfo;
use crate::ids::{ClusterId, NodeId, RunId, StoreId};
use crate::version::Versions;

crate::wire_struct! {
    /// See [`super::MetaCommand::Join`].
    pub struct JoinNode {
        /// The cluster it means.
        1 => cluster: ClusterId,
        /// The data directory it will run on, drawn before it asked.
        2 => store: StoreId,
        3 => zone: String,
        /// `host:port` for clients.
        4 => client_addr: String,
        /// `host:port` for other nodes.
        5 => peer_addr: String,
        /// `host:port` for operators.
        6 => admin_addr: String,
        7 => versions: Versions,
    }
}

crate::wire_struct! {
    /// See [`super::MetaCommand::Relocate`].
    pub struct RelocateNode {
        1 => node: NodeId,
        2 => store: StoreId,
        /// The run in which the node checked in. The command is rejected once another run has checked in.
        3 => run: RunId,
        4 => zone: String,
        /// `host:port` for clients.
        5 => client_addr: String,
        /// `host:port` for other nodes.
        6 => peer_addr: String,
        /// `host:port` for operators.
        7 => admin_addr: String,
    }
}

impl JoinNode {
    /// The client, peer and admin addresses.
    #[must_use]
    pub fn addresses(&self) -> [&str; 3] {
        [&self.client_addr, &self.peer_addr, &self.admin_addr]
    }
}

impl RelocateNode {
    /// The client, peer and admin addresses.
    #[must_use]
    pub fn addresses(&self) -> [&str; 3] {
        [&self.client_addr, &self.peer_addr, &self.admin_addr]
    }

    /// Whether the node's record already has these values.
    #[must_use]
    pub fn matches(&self, node: &NodeInfo) -> bool {
        self.addresses() == node.addresses() && self.zone == node.zone
    }
}
