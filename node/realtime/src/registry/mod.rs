//! Connection registry: one connection per device, across all nodes.
//!
//! Owns: the rule for a user's connections, how a displaced connection's node is told, and the registration of this node's.
//! Must not know: sockets; who keeps the connections of the users whose shards this node leads (see [`super::presence`]).
//! Invariants: nothing here is replicated: a new leader starts empty and learns from the gateways' renewals, so a device
//! may have two connections for as long as a failover and a renewal take, and no longer.

mod connections;
mod renew;

pub(super) use self::connections::{Connections, Verdict};
pub use self::renew::{RENEWAL, Registrations, next_connection_id};

use messenger_proto::ids::NodeId;
use messenger_proto::rpc::{NodeCall, RegisterConnection};
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

/// Tries to tell a node of a displaced connection; the connection's own next renewal tells it too.
const TELL_TRIES: u32 = 3;
/// How long one try may take.
const TELL_DEADLINE: Duration = Duration::from_millis(500);

/// Carries a call to a node, this one included.
pub trait NodeCaller: Send + Sync + 'static {
    /// Whether the node took it within the deadline.
    fn call(
        &self,
        node: NodeId,
        call: NodeCall,
        deadline: tokio::time::Instant,
    ) -> Pin<Box<dyn Future<Output = bool> + Send + '_>>;
}

/// Tells a connection's node that a newer one of its device has its place.
pub(super) async fn tell(caller: Arc<dyn NodeCaller>, displaced: RegisterConnection) {
    for _ in 0..TELL_TRIES {
        let deadline = tokio::time::Instant::now() + TELL_DEADLINE;
        if caller.call(displaced.node, NodeCall::CloseReplaced(displaced.clone()), deadline).await {
            return;
        }
        tokio::time::sleep_until(deadline).await;
    }
    tracing::debug!(node = %displaced.node, "failed to reach the node of a displaced connection");
}
