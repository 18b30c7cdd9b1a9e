//! One `Locate` request, on a dedicated connection.
//!
//! Owns: identifying the node at an address.
//! Must not know: why the address is probed.
//! Invariants: a response is used only if its cluster, store and certificate match; a probe records no run and stops no node.

use crate::transport::connect::{ConnectError, Shared, dial_error, refusal};
use crate::transport::identity::Mismatch;
use crate::transport::tls::{Wire, speaks_for};
use hyper_util::rt::TokioIo;
use messenger_proto::ids::NodeId;
use messenger_proto::rpc::pb;
use messenger_proto::rpc::pb::peer_client::PeerClient;
use std::future::ready;
use std::io;
use tokio::time::timeout;
use tonic::transport::{Endpoint, Uri};

/// Returns the node at an address, and the addresses of its peers.
pub(super) async fn probe(shared: &Shared, addr: &str) -> Result<(NodeId, Vec<pb::PeerAddress>), ConnectError> {
    let limit = shared.config.connect_timeout;
    timeout(limit, Box::pin(request(shared, addr))).await.map_err(|_| ConnectError::Timeout(limit))?
}

async fn request(shared: &Shared, addr: &str) -> Result<(NodeId, Vec<pb::PeerAddress>), ConnectError> {
    let (config, identity) = (&shared.config, &shared.identity);
    let endpoint = Endpoint::from_shared(format!("http://{addr}")).map_err(|_| ConnectError::Address)?;
    let dialed = Wire::dial_any(addr, config.tls.as_ref()).await;
    let (wire, certificate) = dialed.map_err(|error| ConnectError::Dial(error.to_string()))?;
    // The channel must not reconnect, because the certificate belongs to this connection.
    let mut wire = Some(TokioIo::new(wire));
    let connector =
        tower::service_fn(move |_: Uri| ready(wire.take().ok_or_else(|| io::Error::from(io::ErrorKind::NotConnected))));
    let channel = endpoint.connect_with_connector(connector).await.map_err(|error| dial_error(&error))?;
    let ours = pb::Hello { peer_addr: config.discovery.own_addr.clone(), ..shared.hello(NodeId(0)) };
    let located = PeerClient::new(channel).locate(ours).await.map_err(|status| refusal(&status))?.into_inner();
    let theirs = located.hello.ok_or(Mismatch::Malformed("absent"))?;
    let listed = shared.peers.borrow().clone();
    let node = identity.check(&theirs, config.versions, &listed, None)?.node;
    if config.tls.is_some() && !certificate.is_some_and(|shown| speaks_for(&shown, identity.cluster, node)) {
        return Err(Mismatch::Certificate(node).into());
    }
    if shared.runs.is_suspect(&theirs) {
        return Err(Mismatch::Rival(node).into());
    }
    Ok((node, located.peers))
}
