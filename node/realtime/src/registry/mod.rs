//! Connection registry: one connection per device, across all nodes.
//!
//! Owns: the rule for a user's connections, how a displaced connection's node is told, and the registration of this node's.
//! Must not know: sockets; who keeps the connections of the users whose shards this node leads (see [`super::presence`]).
//! Invariants: nothing here is replicated: a new leader starts empty and nodes register their connections again, so a device
//! may have two connections for as long as a failover and a renewal take, and no longer.

mod connections;
mod leases;
mod ledger;
mod renew;
#[cfg(test)]
mod tests;

pub(super) use self::connections::{Connections, Verdict};
pub(super) use self::leases::Leases;
pub use self::renew::{RENEWAL, Registrations, next_connection_id};

use messenger_proto::ids::NodeId;
use messenger_proto::rpc::{NodeCall, RegisterConnection};
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

/// The attempts at a notification, with pauses that double. Together they span about 15 s.
const TELL_TRIES: u32 = 6;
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

/// Makes a call that is safe to repeat, with retries. Returns whether the node received it.
pub(super) async fn notify(caller: &dyn NodeCaller, node: NodeId, call: NodeCall) -> bool {
    for attempt in 0..TELL_TRIES {
        let deadline = tokio::time::Instant::now() + TELL_DEADLINE * (1 << attempt);
        if caller.call(node, call.clone(), deadline).await {
            return true;
        }
        if attempt + 1 < TELL_TRIES {
            tokio::time::sleep_until(deadline).await;
        }
    }
    false
}

/// Notifies a connection's node that a newer connection has replaced it. The response to the node's next renewal does so too.
pub(super) async fn tell(caller: Arc<dyn NodeCaller>, displaced: RegisterConnection) {
    let node = displaced.node;
    if !notify(&*caller, node, NodeCall::CloseReplaced(displaced)).await {
        tracing::debug!(%node, "failed to reach the node of a displaced connection");
    }
}
