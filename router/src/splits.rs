//! Discovery of splits that the cluster record does not list yet.
//!
//! Owns: querying a shard's extent, and adding its committed split to the slot table.
//! Must not know: how a split is driven, or which request was rejected.
//! Invariants: a split is adopted only from its parent's committed state, so the child is reachable even while the meta group is
//! unavailable. Calls that one shard rejected together wait for a single query.

use crate::directory::{Destination, SlotWatch};
use crate::forward::{Router, Shared};
use crate::metric_names as names;
use futures_util::future::BoxFuture;
use messenger_proto::ids::ShardId;
use messenger_proto::meta::ClusterState;
use messenger_proto::query::Answer;
use messenger_proto::rpc::{ShardCall, ShardOutcome};
use messenger_proto::split::ExtentQuery;
use std::future::pending;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The pause between two queries to a subscribed shard that is about to split.
const POLL_EVERY: Duration = Duration::from_millis(200);
/// The time limit of one such query.
const POLL_WITHIN: Duration = Duration::from_secs(3);

impl Router {
    /// Polls `shard` while the record says that it is splitting. A subscriber runs this beside the shard's stream, which drops the
    /// child's topics without notice. Never returns.
    pub async fn poll_for_splits(&self, shard: ShardId) {
        let mut record = self.shared.directory.watch();
        loop {
            let own = |state: &ClusterState| state.splits_in_progress().find(|split| split.parent == shard);
            let splitting = record.wait_for(|state| own(state).is_some());
            let Some(split) = splitting.await.ok().and_then(|state| own(&state)) else { break };
            let known_shards = self.shard_count();
            if split.child.0 >= known_shards {
                self.shared.has_split(Destination::shard(shard, known_shards), Instant::now() + POLL_WITHIN).await;
            }
            sleep(POLL_EVERY).await;
        }
        pending::<()>().await;
    }
}

impl Shared {
    /// After `wrong_shard`, waits for a newer slot table than the call used. Returns `false` at the deadline, and at once if the
    /// shard has not split since that table. The future is boxed because every call would otherwise reserve memory for it.
    pub(crate) fn learn_split(&self, to: Destination, deadline: Instant) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            metrics::counter!(names::RETRIES, names::REASON => "wrong_shard").increment(1);
            let Some(route) = self.directory.route(to.shard) else { return false };
            let refuted = async {
                let turn = route.confirming.acquire().await;
                let has_split = self.has_split(to, deadline).await;
                drop(turn);
                if has_split != Some(false) {
                    pending::<()>().await;
                }
            };
            let mut slots = SlotWatch::new(&self.directory, to.known_shards);
            let is_newer = async {
                tokio::select! {
                    biased;
                    _ = slots.changed() => true,
                    () = refuted => false,
                }
            };
            timeout_at(deadline, is_newer).await.unwrap_or(false)
        })
    }

    /// Whether the shard has split since the destination's slot table, or `None` if it did not respond. Adopts the split.
    pub(crate) async fn has_split(&self, mut to: Destination, deadline: Instant) -> Option<bool> {
        let call = ShardCall::Query(ExtentQuery {}.into());
        let mut retry = self.history(&call, deadline);
        let outcome = self.persist(&mut to, &call, &mut retry).await;
        let Ok(ShardOutcome::Answer(Answer::Extent(answer))) = outcome else { return None };
        let newer = answer.extent.filter(|extent| extent.is_newer_than(to.known_shards));
        if let Some(split) = newer.and_then(|extent| extent.committed) {
            self.directory.adopt(split);
        }
        Some(newer.is_some())
    }
}
