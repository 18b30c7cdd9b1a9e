//! Diagnosis of a shard whose stream has no source.
//!
//! A call can be relayed through a third node, but a stream cannot. A shard that responds to calls and offers no stream is therefore
//! healthy, and the fault lies between this node and its replicas.
//!
//! Owns: the probe that distinguishes this case from a shard that is down.
//! Must not know: what follows from the result.

use crate::directory::Destination;
use crate::forward::Router;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use messenger_proto::ids::ShardId;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The time limit of a probe, in addition to the round trips of a redirected and relayed query.
const PROBE_WITHIN: Duration = Duration::from_millis(900);

/// What this node can get from a shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// A replica accepts subscriptions.
    Stream,
    /// The leader responds to queries, but no replica accepts a subscription.
    CallsOnly,
    /// The shard does not respond.
    Nothing,
}

impl Router {
    /// Queries the shard, and tries to subscribe at each of its replicas.
    pub async fn probe(&self, shard: ShardId) -> Reach {
        let deadline = Instant::now() + PROBE_WITHIN + self.round_trip() * 5;
        let mut sources = self.shared.sources(shard);
        // The leader of a shard that is moving may not be in its placement.
        let leader = self.leader_of(shard).filter(|leader| !sources.contains(leader));
        sources.extend(leader);
        let mut opening = FuturesUnordered::new();
        for node in sources {
            opening.push(self.shared.transport.open(node, shard));
        }
        let opens = async {
            while let Ok(Some(opened)) = timeout_at(deadline, opening.next()).await {
                if opened.is_ok() {
                    return true;
                }
            }
            false
        };
        // The extent is the cheapest query that every shard supports.
        let query = self.shared.has_split(Destination::shard(shard, self.shard_count()), deadline);
        match tokio::join!(opens, query) {
            (true, _) => Reach::Stream,
            (false, Some(_)) => Reach::CallsOnly,
            (false, None) => Reach::Nothing,
        }
    }
}
