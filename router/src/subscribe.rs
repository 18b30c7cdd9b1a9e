//! Subscriptions to shard streams that survive the loss of their source.
//!
//! Owns: the handles of a subscription, the choice of its source, and its re-opening with the whole interest.
//! Must not know: what events mean, who listens.
//! Invariants: whatever may have been lost is followed by a [`SubscriptionItem::Reset`], once the interest is in force at
//! the source that goes on; nothing is read ahead, so what a slow consumer has not taken waits at the source, which bounds
//! it.

use crate::forward::Shared;
use crate::interest::Unsent;
use crate::metric_names as names;
use crate::nearest::open_nearer;
use crate::source::{End, Source};
use crate::transport::{CallError, ShardStream};
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use messenger_erased::{BoxFuture, Opaque, boxed};
use messenger_proto::event::Event;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::rpc::Backoff;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

pub use crate::interest::{INITIAL_STAMP, Stamp, Topic};

/// Between attempts to open a stream.
const BACKOFF: Backoff = Backoff { min: Duration::from_millis(50), max: Duration::from_secs(1) };
/// How long opening may take.
const OPEN_MAX: Duration = Duration::from_secs(3);
/// A source that lasted so long was sound: its end is no failure of its node.
const SOUND: Duration = Duration::from_secs(5);

/// Lists all current topics of a subscription, for each new source.
pub(crate) type ListTopics = Box<dyn Fn() -> Vec<Topic> + Send + Sync>;

/// The handle that reports changes to a subscription's topics; cheap to clone.
///
/// The subscriber stores the set of topics. It reports each change after making it, and in the order in which it made them.
#[derive(Debug, Clone)]
pub struct Interest {
    topics: Arc<SharedTopics>,
    in_force: watch::Receiver<Stamp>,
}

/// Where wishes are left for whoever takes the subscription's items.
#[derive(Debug, Default)]
pub(crate) struct SharedTopics {
    unsent: Mutex<Unsent>,
    pub(crate) news: Notify,
    has_source: AtomicBool,
}

impl SharedTopics {
    pub(crate) fn unsent(&self) -> MutexGuard<'_, Unsent> {
        // Each method leaves the queue consistent.
        self.unsent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Interest {
    /// Adds topics. Their stamp must be greater than [`INITIAL_STAMP`] and than that of every earlier addition.
    pub fn add(&self, topics: Vec<Topic>, stamp: Stamp) {
        self.change(topics, |unsent, topics| unsent.add(topics, stamp));
    }

    /// Completes once the source has confirmed all additions up to `stamp`. Every event that the source applies to their topics from
    /// then on arrives, or a [`SubscriptionItem::Reset`] does. The future also completes when the subscription is dropped. An
    /// addition stays unconfirmed while there is no source, or no task polls the subscription.
    pub fn confirmed(&self, stamp: Stamp) -> impl Future<Output = ()> + Send + use<> {
        let mut in_force = self.in_force.clone();
        async move {
            // An error means that the subscription was dropped.
            let _ = in_force.wait_for(|covered| *covered >= stamp).await;
        }
    }

    /// Whether the subscription currently has an open stream from a replica.
    #[must_use]
    pub fn has_source(&self) -> bool {
        self.topics.has_source.load(Ordering::Relaxed)
    }

    /// Removes topics. A few more of their events may arrive.
    pub fn remove(&self, topics: Vec<Topic>) {
        self.change(topics, Unsent::remove);
    }

    /// Queues a change and wakes the subscription, unless there are no topics.
    fn change(&self, topics: Vec<Topic>, queue: impl FnOnce(&mut Unsent, Vec<Topic>)) {
        if !topics.is_empty() {
            queue(&mut self.topics.unsent(), topics);
            self.topics.news.notify_one();
        }
    }
}

/// What comes of a subscription.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubscriptionItem {
    /// Something happened; may be a repeat of what was heard before.
    Event(Arc<Event>),
    /// Events may have been lost: resume every thread of this shard from storage.
    Reset,
}

/// A shard's stream, for as long as this value lives. It never ends: a lost source is replaced by another one. Whoever
/// waits for its next item does all of the work, within a Tokio runtime; what nobody takes stays where it comes from.
pub type Subscription = BoxStream<'static, SubscriptionItem>;

/// Opens a subscription, which finds its source when it is first polled. `is_moved` means that another subscription carried its
/// topics until now.
pub(crate) fn open(
    router: Opaque<Shared>,
    shard: ShardId,
    list_topics: ListTopics,
    is_moved: bool,
) -> (Interest, Subscription) {
    let (covered, in_force) = watch::channel(0);
    let topics = Arc::new(SharedTopics::default());
    let service = Service { shared: router, shard, topics: Arc::clone(&topics), list_topics, covered };
    let sources = Sources { service, current: None, turn: 0, failures: 0, opened: is_moved };
    let items = stream::unfold(sources, |mut sources| async move { Some((sources.next().await, sources)) });
    (Interest { topics, in_force }, items.boxed())
}

/// What every source of a subscription serves.
pub(crate) struct Service {
    pub(crate) shared: Opaque<Shared>,
    shard: ShardId,
    pub(crate) topics: Arc<SharedTopics>,
    pub(crate) list_topics: ListTopics,
    pub(crate) covered: watch::Sender<Stamp>,
}

/// The source in use.
struct Current {
    source: Source,
    /// When its opening began.
    since: Instant,
    /// Yields a stream that should replace it.
    nearer: BoxFuture<'static, (NodeId, ShardStream)>,
}

/// The sources of a subscription, one after the other.
struct Sources {
    service: Service,
    current: Option<Current>,
    turn: usize,
    failures: u32,
    /// There was one before.
    opened: bool,
}

impl Sources {
    /// The next item, from the source there is or another one.
    async fn next(&mut self) -> SubscriptionItem {
        loop {
            let Some(Current { source, since, nearer }) = &mut self.current else {
                self.current = self.find().await;
                continue;
            };
            let next = tokio::select! {
                biased;
                next = source.next(&self.service) => next,
                (node, stream) = nearer => {
                    self.current = Some(self.adopt(node, stream, Instant::now()));
                    continue;
                }
            };
            match next {
                Ok(item) => return item,
                Err(end) => {
                    tracing::debug!(shard = %self.service.shard, ?end, "shard stream ended");
                    let sound = end != End::Silent && since.elapsed() >= SOUND;
                    let node = source.node;
                    self.current = None;
                    self.left(Some(node), sound);
                }
            }
        }
    }

    /// Opens the stream whose turn it is, after a pause if the one before failed.
    async fn find(&mut self) -> Option<Current> {
        if let Some(nth) = self.failures.checked_sub(1) {
            sleep(BACKOFF.nth(nth, rand::random())).await;
        }
        let sources = self.service.shared.sources(self.service.shard);
        // Counting turns wraps around the sources there are.
        let placed = || sources.get(self.turn % sources.len().max(1)).copied();
        let node = self.service.elsewhere(&sources, self.failures).or_else(placed);
        let since = Instant::now();
        match self.service.shared.open_stream(self.service.shard, node).await {
            Ok((node, stream)) => Some(self.adopt(node, stream, since)),
            Err(error) => {
                tracing::debug!(shard = %self.service.shard, %error, "cannot open the shard stream");
                self.left(node, false);
                None
            }
        }
    }

    fn adopt(&mut self, node: NodeId, stream: ShardStream, since: Instant) -> Current {
        self.service.topics.has_source.store(true, Ordering::Relaxed);
        let reopened = std::mem::replace(&mut self.opened, true);
        let nearer = boxed(open_nearer(self.service.shared.clone(), self.service.shard, node));
        Current { source: Source::new(&self.service, node, stream, reopened), since, nearer }
    }

    /// Chooses the next source after `node`. After a sound one, that is the local replica, or the nearest if that is preferred.
    fn left(&mut self, node: Option<NodeId>, sound: bool) {
        self.service.topics.has_source.store(false, Ordering::Relaxed);
        let shared = &self.service.shared;
        self.failures = if sound { 0 } else { self.failures.saturating_add(1) };
        self.turn = if sound && self.service.is_placed(shared.transport.local()) {
            0
        } else if sound && shared.prefers_nearest() {
            usize::from(shared.sources(self.service.shard).first() == node.as_ref())
        } else {
            self.turn + 1
        };
    }
}

impl Service {
    /// Whether a node should hold a replica.
    pub(crate) fn is_placed(&self, node: NodeId) -> bool {
        self.shared.directory.replicas(self.shard).contains(&node)
    }

    /// After each round in which all sources failed, a node that should have no replica of the shard: one that moves is where it
    /// was until it has arrived. Its leader, if that is known; else all in turn.
    fn elsewhere(&self, sources: &[NodeId], failures: u32) -> Option<NodeId> {
        let (round, failures) = (sources.len() + 1, failures as usize);
        if failures % round != sources.len() {
            return None;
        }
        let directory = &self.shared.directory;
        let leader = directory.route(self.shard).and_then(|route| route.leader());
        let others: Vec<NodeId> = directory.nodes().into_iter().filter(|node| !sources.contains(node)).collect();
        leader
            .filter(|node| others.contains(node))
            .or_else(|| others.get(failures / round % others.len().max(1)).copied())
    }
}

impl Shared {
    /// The nodes to hear the shard from: this one if it can, then the others, in an order that differs from node to node
    /// and from shard to shard, so that sources share the load. With [`Self::prefers_nearest`], this node's zone comes first.
    pub(crate) fn sources(&self, shard: ShardId) -> Vec<NodeId> {
        let local = self.transport.local();
        let mut sources = self.directory.replicas(shard);
        if let Some(at) = sources.iter().position(|&node| node == local) {
            let others = sources.split_off(at + 1);
            sources.pop();
            sources.splice(..0, others);
            sources.insert(0, local);
        } else if !sources.is_empty() {
            let length = sources.len() as u64;
            // Below the length.
            sources.rotate_left(((local.0 + u64::from(shard.0)) % length) as usize);
        }
        if self.prefers_nearest() {
            sources.sort_by_cached_key(|node| self.distance(*node));
        }
        sources
    }

    pub(crate) async fn open_stream(
        &self,
        shard: ShardId,
        node: Option<NodeId>,
    ) -> Result<(NodeId, ShardStream), CallError> {
        let node = node.ok_or_else(|| CallError::NotSent("the shard has no replicas".into()))?;
        let opening = timeout(OPEN_MAX, self.transport.open(node, shard)).await;
        let result = opening.unwrap_or_else(|_| Err(CallError::Lost("timed out opening the stream".into())));
        let label = if result.is_ok() { "ok" } else { "failed" };
        metrics::counter!(names::SUBSCRIPTION_OPENS, names::RESULT => label).increment(1);
        Ok((node, result?))
    }
}
