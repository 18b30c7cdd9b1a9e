//! Stream from one source of a subscription, from its opening to its end.
//!
//! Owns: the exchange with the source: interest out, items in.
//! Must not know: which source comes next.
//! Invariants: no item is held here; after a re-opening the `Reset` comes when the interest is in force, so that nothing
//! falls between storage and stream.

use crate::interest::UnderWay;
use crate::metric_names as names;
use crate::subscribe::{Service, SubscriptionItem};
use crate::transport::ShardStream;
use futures_util::StreamExt;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::ids::NodeId;
use messenger_proto::meta::ClusterState;
use messenger_proto::rpc::{InForce, StreamItem};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// A source that has not put a change in force for so long is given up.
const IN_FORCE_MAX: Duration = Duration::from_secs(10);

/// Why a source is left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// It closed the stream.
    Closed,
    /// It did not put a change in force.
    Silent,
    /// The placement had it, and does no more.
    Moved,
}

/// An open stream, and what its source was told.
pub(crate) struct Source {
    pub(crate) node: NodeId,
    stream: ShardStream,
    cluster: watch::Receiver<Arc<ClusterState>>,
    /// Where the shard should not be it is until it has moved; the source says when.
    was_placed: bool,
    under_way: UnderWay,
    /// Until the interest is in force, a resumption from storage could miss what comes right after it.
    reset_due: bool,
}

impl Source {
    pub(crate) fn new(service: &Service, node: NodeId, stream: ShardStream, reopened: bool) -> Self {
        let cluster = service.shared.directory.watch();
        let was_placed = service.is_placed(node);
        let reset_due = reopened && !bug_injection::is(Bug::SubscriptionSkips);
        // The list is read without the queue's lock, because it takes the subscriber's.
        let topics = (service.list_topics)();
        service.topics.unsent().start_over(topics);
        Self { node, stream, cluster, was_placed, under_way: UnderWay::default(), reset_due }
    }

    /// The next item, or why there is none from this source any more.
    pub(crate) async fn next(&mut self, service: &Service) -> Result<SubscriptionItem, End> {
        let (changes, items) = &mut self.stream;
        loop {
            let has_news = service.topics.unsent().has_news() && self.under_way.has_room();
            tokio::select! {
                biased;
                slot = changes.reserve(), if has_news => {
                    let slot = slot.map_err(|_| End::Closed)?;
                    slot.send(self.under_way.send(&mut service.topics.unsent(), Instant::now()));
                }
                moved = self.cluster.changed(), if self.cluster.has_changed().is_ok() => {
                    if moved.is_ok() && self.was_placed && !service.is_placed(self.node) {
                        return Err(End::Moved);
                    }
                }
                item = items.next() => match item.ok_or(End::Closed)? {
                    StreamItem::Event(event) => return Ok(SubscriptionItem::Event(event)),
                    StreamItem::Reset(_) => return Ok(reset("source")),
                    StreamItem::InForce(InForce { version }) => {
                        if let Some(stamp) = self.under_way.in_force(version) {
                            service.covered.send_replace(stamp);
                            if std::mem::take(&mut self.reset_due) {
                                return Ok(reset("reopened"));
                            }
                        }
                    }
                },
                // After the items: of a consumer that comes late it is not the source that was silent.
                () = until(self.under_way.oldest().map(|sent_at| sent_at + IN_FORCE_MAX)) => return Err(End::Silent),
                // A wish that comes between the look above and this is kept for here.
                () = service.topics.news.notified() => {}
            }
        }
    }
}

/// Waits until then, or for ever.
async fn until(then: Option<Instant>) {
    match then {
        Some(then) => sleep_until(then).await,
        None => std::future::pending().await,
    }
}

fn reset(reason: &'static str) -> SubscriptionItem {
    metrics::counter!(names::SUBSCRIPTION_RESETS, names::REASON => reason).increment(1);
    SubscriptionItem::Reset
}
