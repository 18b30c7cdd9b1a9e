//! Transport of calls and streams to nodes.
//!
//! Owns: the trait that the process implements over its own groups and its links to peers.
//! Must not know: which node leads a shard, retries.
//! Invariants: `NotSent` is said only when the other side surely never saw the request.

use async_trait::async_trait;
use futures_util::stream::BoxStream;
use messenger_erased::{BoxFuture, boxed};
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::rpc::{InterestChange, ShardOutcome, ShardRequest, StreamItem};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::Instant;

/// Why a call has no outcome.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The request surely had no effect.
    #[error("not sent: {0}")]
    NotSent(String),
    /// The request may have had effects.
    #[error("response lost: {0}")]
    Lost(String),
}

/// An open subscription to a shard at one node: what the subscriber wants to hear goes in, the stream comes out. It is
/// over when its items end.
pub type ShardStream = (mpsc::Sender<InterestChange>, BoxStream<'static, StreamItem>);

/// Reaches any node, this one included.
#[async_trait]
pub trait ShardTransport: Send + Sync + 'static {
    /// This node.
    fn local(&self) -> NodeId;

    /// The longest round trip between two nodes that the configuration allows for. It is read once.
    fn round_trip(&self) -> Duration {
        Duration::ZERO
    }

    /// Carries requests to a node; one result per request, in order. All are answered together, so slow company delays
    /// an answer. Nothing needs to be answered after `deadline`; each request carries the time that is left of it.
    /// Dropping the future gives up on the answers only.
    async fn call(
        &self,
        node: NodeId,
        requests: Vec<ShardRequest>,
        deadline: Instant,
    ) -> Vec<Result<ShardOutcome, CallError>>;

    /// [`Self::call`] for one request. A transport can override this to avoid the vectors.
    fn call_one<'a>(
        &'a self,
        node: NodeId,
        request: &'a ShardRequest,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<ShardOutcome, CallError>> {
        let results = self.call(node, vec![request.clone()], deadline);
        boxed(async { results.await.pop().unwrap_or_else(|| Err(CallError::Lost("no response".into()))) })
    }

    /// Subscribes to a shard's stream at a node that holds a replica. Items that are not taken wait at the source, in bounded
    /// memory; those that it let go are followed by a [`StreamItem::Reset`].
    async fn open(&self, node: NodeId, shard: ShardId) -> Result<ShardStream, CallError>;
}
