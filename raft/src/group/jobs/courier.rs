//! The interface through which a shard's leader sends webhook deliveries.
//!
//! Owns: what the sender receives and returns, and its deadline.
//! Must not know: HTTP, rows.

use futures_util::future::BoxFuture;
use messenger_proto::delivery::{Attempted, Parcel};
use messenger_proto::webhook::Webhook;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// A batch that takes longer is canceled, and its deliveries are attempted again.
pub const DEADLINE: Duration = Duration::from_secs(30);

/// Holds back the next delivery of a thread or user. If all clones are dropped before [`Self::pass`], that one is not attempted.
#[derive(Clone, Default)]
pub struct Turn(pub(super) watch::Sender<bool>);

impl Turn {
    /// Allows the next delivery to begin.
    pub fn pass(&self) {
        self.0.send_replace(true);
    }
}

/// Sends deliveries. One courier serves all shards of a node.
pub trait Courier: Send + Sync + 'static {
    /// How long to wait before the next batch for a webhook.
    fn wait(&self, webhook: &Webhook) -> Duration;

    /// Attempts some or all of the deliveries within [`DEADLINE`]. The future is dropped if the node stops leading the shard.
    fn deliver(&self, webhook: Arc<Webhook>, parcels: Vec<Parcel>) -> BoxFuture<'static, Vec<Attempted>>;

    /// Attempts a delivery whose order matters. An outcome passes the turn, unless the courier has passed it earlier. The attempt
    /// must not begin before the future is polled.
    fn deliver_in_turn(
        &self,
        webhook: Arc<Webhook>,
        parcel: Parcel,
        _turn: Turn,
    ) -> BoxFuture<'static, Vec<Attempted>> {
        self.deliver(webhook, vec![parcel])
    }
}
