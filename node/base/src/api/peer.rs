//! Remote address of a connection.
//!
//! Owns: the address that requests carry along.
//! Must not know: who listens, or whether a proxy stands between.

use std::net::IpAddr;

/// The address of a connection's other end; every request carries it as an extension.
#[derive(Debug, Clone, Copy)]
pub struct PeerAddress {
    /// The address.
    pub ip: IpAddr,
    /// Whether it is this machine's own.
    pub is_here: bool,
}

impl PeerAddress {
    /// Of a connection between two addresses, the nearer of which may not be known.
    #[must_use]
    pub fn of(ip: IpAddr, own: Option<IpAddr>) -> Self {
        Self { ip, is_here: ip.to_canonical().is_loopback() || own == Some(ip) }
    }
}
