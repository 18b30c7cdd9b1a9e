//! The sockets of a link.
//!
//! Owns: their HTTP/2 settings, and opening them.
//! Must not know: the handshake, or when to connect.

use super::{ConnectError, Keeper};
use crate::transport::identity::Peer;
use crate::transport::tls::Wire;
use crate::transport::traffic::sockets::{Metered, Purpose};
use hyper_util::rt::TokioIo;
use std::time::Duration;
use tonic::transport::{Endpoint, Uri};

impl Keeper {
    pub(super) fn endpoint(&self, addr: &str, window: u32, ping_every: Duration) -> Result<Endpoint, ConnectError> {
        let config = &self.shared.config;
        let endpoint = Endpoint::from_shared(format!("http://{addr}")).map_err(|_| ConnectError::Address)?;
        Ok(endpoint
            .connect_timeout(config.connect_timeout)
            .http2_keep_alive_interval(ping_every)
            .keep_alive_timeout(config.keepalive_timeout)
            .keep_alive_while_idle(true)
            .initial_stream_window_size(window)
            .initial_connection_window_size(config.connection_window))
    }

    /// Opens connections to the peer. With TLS, the other end must have that node's certificate.
    pub(super) fn dialer(
        &self,
        peer: &Peer,
        purpose: Purpose,
    ) -> impl tower::Service<Uri, Response = TokioIo<Metered>, Error = std::io::Error, Future: Send> + Send + use<>
    {
        let (addr, node, tls, listed) =
            (peer.addr.clone(), self.node, self.shared.config.tls.clone(), self.peer.clone());
        tower::service_fn(move |_| {
            let (addr, tls, listed) = (addr.clone(), tls.clone(), listed.clone());
            async move {
                let wire = Wire::dial(&addr, node, tls.as_ref()).await;
                wire.map(|wire| TokioIo::new(Metered::new(wire, purpose, listed)))
            }
        })
    }
}
