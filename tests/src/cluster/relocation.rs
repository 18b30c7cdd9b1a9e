//! Changes to the addresses and zones of a test cluster's nodes.
//!
//! Owns: editing a stopped node's configuration file.
//! Must not know: how nodes find each other.

use super::Endpoints;
use std::fs;
use std::net::SocketAddr;
use toml::{Table, Value};

impl Endpoints {
    /// The same cluster with all ports raised by `by`, which must keep them within the cluster's range of 100 ports.
    #[must_use]
    pub fn shifted(&self, by: u16) -> Self {
        Self::new(self.size, self.base_port + by, &self.data())
    }

    /// A node's client, peer and admin addresses.
    #[must_use]
    pub fn addresses(&self, node: u16) -> [SocketAddr; 3] {
        [self.client_addr(node), self.peer_addr(node), self.admin_addr(node)]
    }

    /// Configures a node's addresses and zone, and removes the other nodes from its file.
    ///
    /// # Panics
    /// If the file cannot be read or written.
    pub fn relocate(&self, node: u16, addresses: [SocketAddr; 3], zone: &str) {
        let mut entry = Table::new();
        entry.insert("id".into(), i64::from(node).into());
        entry.insert("zone".into(), zone.into());
        for (key, address) in ["client_addr", "peer_addr", "admin_addr"].into_iter().zip(addresses) {
            entry.insert(key.into(), address.to_string().into());
        }
        let mut config: Table = fs::read_to_string(self.config(node)).expect("it exists").parse().expect("it is TOML");
        config["cluster"]["nodes"] = Value::Array(vec![entry.into()]);
        fs::write(self.config(node), config.to_string()).expect("it is writable");
    }
}
