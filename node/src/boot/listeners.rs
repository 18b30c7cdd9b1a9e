//! Binding of a node's listeners.
//!
//! Owns: their addresses, the warning about an unreachable one, and the admin listener's limits.
//! Must not know: who is heard there.

use super::BootError;
use messenger_base::config::{Address, Config};
use messenger_gateway::Room;
use messenger_gateway::server::ServeLimits;
use std::time::Duration;
use tokio::net::TcpListener;

/// The maximum number of connections to the admin listener.
const ADMIN_CONNECTIONS: usize = 256;
/// How long such a connection may be idle, or take to send its headers.
const ADMIN_HEAD_TIME: Duration = Duration::from_secs(5);

/// The listeners of a node, bound before anything else happens.
pub struct Listeners {
    /// For clients.
    pub client: TcpListener,
    /// For other nodes.
    pub peer: TcpListener,
    /// For operators.
    pub admin: TcpListener,
    /// For redirects from HTTP to HTTPS.
    pub redirect: Option<TcpListener>,
}

/// Binds one of them.
///
/// # Errors
/// [`BootError::Address`], naming the address.
pub async fn bind(config: &Config, address: &Address) -> Result<TcpListener, BootError> {
    let address = address.listening_at(config.node.listen_ip);
    match TcpListener::bind(address.to_string()).await {
        Ok(listener) => {
            // Many systems look their own name up in a file that says so.
            let is_hidden = address.ip().is_none() && !address.is_of("localhost");
            if is_hidden && listener.local_addr().is_ok_and(|at| at.ip().is_loopback()) {
                tracing::warn!(%address, "the host name resolves to a loopback address here, so other hosts cannot \
                                          connect: set node.listen_ip");
            }
            Ok(listener)
        }
        Err(source) => Err(BootError::Address { address, source }),
    }
}

pub(super) fn admin_limits() -> ServeLimits {
    ServeLimits {
        listener: "admin",
        // The listener allows few connections, so silent ones must not lock out operators and probes.
        head_time: ADMIN_HEAD_TIME,
        grace: Duration::from_secs(1),
        ..ServeLimits::new(Room::new(ADMIN_CONNECTIONS))
    }
}
