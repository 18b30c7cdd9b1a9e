//! Tests of when the hub subscribes to topics and unsubscribes from them, in paused time.

use super::lingering::{LINGER, Lingering};
use super::{Hub, lock, slot_of};
use crate::ephemeral::Relay;
use crate::mailbox::{Mail, Mailbox};
use crate::{NodeCaller, Streams};
use futures_util::{FutureExt, StreamExt};
use messenger_base::rpc::subscribers::Subscribers;
use messenger_erased::BoxFuture;
use messenger_fixtures::{SHARDS, cluster_state, shard_of};
use messenger_proto::event::{Event, UserEvent};
use messenger_proto::ids::{NodeId, Seq, ShardId, ThreadId, UserId};
use messenger_proto::meta::{ClusterState, ShardPlacement};
use messenger_proto::rpc::{InForce, InterestChange, NodeCall, ShardOutcome, ShardRequest, StreamItem};
use messenger_proto::split::Split;
use messenger_router::{CallError, Router, ShardStream, ShardTransport, Topic};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;

const SHARD: ShardId = ShardId(0);
const SECOND: Duration = Duration::from_secs(1);

/// An open stream, as its source sees it.
struct Source {
    topics: BTreeSet<Topic>,
    items: mpsc::Sender<StreamItem>,
}

#[derive(Default)]
struct State {
    sources: BTreeMap<ShardId, Source>,
    changes: usize,
    refuses_streams: bool,
    withholds_confirmations: bool,
}

/// The shards of a node.
#[derive(Clone, Default)]
struct Shards(Arc<Mutex<State>>);

impl Shards {
    fn apply(&self, shard: ShardId, change: InterestChange) {
        let state = &mut *lock(&self.0);
        state.changes += 1;
        let Some(source) = state.sources.get_mut(&shard) else { return };
        let topics = |threads: Vec<ThreadId>, users: Vec<UserId>| {
            threads.into_iter().map(Topic::Thread).chain(users.into_iter().map(Topic::User))
        };
        for topic in topics(change.remove_threads, change.remove_users) {
            source.topics.remove(&topic);
        }
        source.topics.extend(topics(change.add_threads, change.add_users));
        if !state.withholds_confirmations {
            let _ = source.items.try_send(StreamItem::InForce(InForce { version: change.version }));
        }
    }

    /// The topics of a shard's stream, or `None` if it is closed.
    fn topics(&self, shard: ShardId) -> Option<BTreeSet<Topic>> {
        let state = lock(&self.0);
        state.sources.get(&shard).filter(|source| !source.items.is_closed()).map(|source| source.topics.clone())
    }
}

#[async_trait::async_trait]
impl ShardTransport for Shards {
    fn local(&self) -> NodeId {
        NodeId(1)
    }

    async fn call(&self, _: NodeId, requests: Vec<ShardRequest>, _: Instant) -> Vec<Result<ShardOutcome, CallError>> {
        requests.iter().map(|_| Err(CallError::NotSent("these shards have only streams".into()))).collect()
    }

    async fn open(&self, _: NodeId, shard: ShardId) -> Result<ShardStream, CallError> {
        if lock(&self.0).refuses_streams {
            return Err(CallError::NotSent("the replica is down".into()));
        }
        let ((changes, mut received), (items, stream)) = (mpsc::channel(16), mpsc::channel(16));
        lock(&self.0).sources.insert(shard, Source { topics: BTreeSet::new(), items });
        let shards = self.clone();
        tokio::spawn(async move {
            while let Some(change) = received.recv().await {
                shards.apply(shard, change);
            }
        });
        Ok((changes, ReceiverStream::new(stream).boxed()))
    }
}

struct NoPeers;

impl NodeCaller for NoPeers {
    fn call(&self, _: NodeId, _: NodeCall, _: Instant) -> BoxFuture<'_, bool> {
        Box::pin(async { false })
    }
}

fn start() -> (Hub, Shards, watch::Sender<Arc<ClusterState>>) {
    let (shards, (record, cluster)) = (Shards::default(), watch::channel(Arc::new(cluster_state())));
    let router = Router::new(shards.clone(), cluster);
    let streams = Streams { subscribers: Subscribers::default(), is_served: Arc::new(|_| true) };
    let (relay, _) = Relay::new(router.clone(), Arc::new(NoPeers), NodeId(1), streams);
    (Hub::new(router, relay), shards, record)
}

/// Threads of [`SHARD`], in order of slot.
fn threads<const N: usize>() -> [Topic; N] {
    let mut all: Vec<_> = (0..=u8::MAX).map(|id| Topic::Thread(ThreadId([id; 16]))).collect();
    all.sort_by_key(|topic| slot_of(topic).get());
    all.dedup_by_key(|topic| slot_of(topic).get());
    std::array::from_fn(|index| all[index].clone())
}

fn set(topics: &[Topic]) -> BTreeSet<Topic> {
    topics.iter().cloned().collect()
}

async fn connect(hub: &Hub, topics: &[Topic]) -> Arc<Mailbox> {
    let mailbox = Arc::default();
    timeout(SECOND, hub.listen(topics.to_vec(), &mailbox)).await.expect("the topics are confirmed");
    mailbox
}

/// Connects a session and ends it.
async fn visit(hub: &Hub, topics: &[Topic]) {
    let mailbox = connect(hub, topics).await;
    hub.release(topics.to_vec(), &mailbox);
}

#[tokio::test(start_paused = true)]
async fn a_session_that_returns_soon_sends_no_change_and_does_not_wait() {
    let ((hub, shards, _record), user) = (start(), UserId::new("u").unwrap());
    let ([thread], own) = (threads::<1>(), Topic::User(user.clone()));
    let (topics, mailbox) = ([thread, own.clone()], Arc::new(Mailbox::default()));
    visit(&hub, &topics).await;
    let changes = lock(&shards.0).changes;
    sleep(LINGER).await;
    assert!(hub.listen(topics.to_vec(), &mailbox).now_or_never().is_some());

    sleep(LINGER * 2).await;
    assert_eq!(lock(&shards.0).changes, changes, "topics with a listener do not expire");
    let event = Event::User(UserEvent { user, thread: ThreadId([1; 16]), present: true, source_seq: Seq(1) });
    lock(&shards.0).sources[&shard_of(slot_of(&own))].items.try_send(StreamItem::Event(event.into())).unwrap();
    timeout(SECOND, mailbox.woken()).await.unwrap();
    assert!(matches!(mailbox.pop(), Some(Mail::Index(_))));
}

#[tokio::test(start_paused = true)]
async fn a_topic_expires_after_its_last_release_and_the_stream_closes_with_the_last_topic() {
    let ((hub, shards, _record), topics) = (start(), threads::<2>());
    visit(&hub, &topics).await;
    sleep(LINGER / 2).await;
    visit(&hub, &topics[1..]).await;
    sleep(LINGER / 2 + SECOND * 2).await;
    assert_eq!(shards.topics(SHARD), Some(set(&topics[1..])));
    sleep(LINGER / 2).await;
    assert_eq!(shards.topics(SHARD), None);

    visit(&hub, &topics).await;
    sleep(LINGER + SECOND * 2).await;
    assert_eq!(shards.topics(SHARD), None, "expiry resumes after the queue was empty");
}

#[tokio::test(start_paused = true)]
async fn a_forgotten_topic_ends_at_once_and_the_oldest_make_way_for_new_ones() {
    let ((hub, shards, _record), topics) = (start(), threads::<4>());
    lock(&hub.shared.subscriptions).lingering = Lingering::new(2, Instant::now());
    for topic in topics[..3].chunks(1) {
        visit(&hub, topic).await;
    }
    let mailbox = connect(&hub, &topics[3..]).await;
    hub.forget(topics[3..].to_vec(), &mailbox);
    sleep(SECOND).await;
    assert_eq!(shards.topics(SHARD), Some(set(&topics[1..3])));
}

#[tokio::test(start_paused = true)]
async fn a_session_waits_only_for_those_of_its_topics_that_are_unconfirmed() {
    let ((hub, shards, _record), topics) = (start(), threads::<2>());
    visit(&hub, &topics[..1]).await;
    lock(&shards.0).withholds_confirmations = true;
    let listens = async |topics: &[Topic]| {
        let mailbox = Arc::default();
        let is_confirmed = timeout(SECOND, hub.listen(topics.to_vec(), &mailbox)).await.is_ok();
        hub.release(topics.to_vec(), &mailbox);
        is_confirmed
    };
    assert!(!listens(&topics[1..]).await);
    assert!(!listens(&topics[..]).await, "lingering does not confirm a topic");
    assert!(listens(&topics[..1]).await);
}

#[tokio::test(start_paused = true)]
async fn an_interruption_counts_only_with_a_listener_and_resets_a_session_that_returns_meanwhile() {
    let ((hub, shards, _record), topics) = (start(), threads::<2>());
    visit(&hub, &topics).await;
    lock(&shards.0).refuses_streams = true;
    lock(&shards.0).sources.clear();
    sleep(SECOND).await;
    assert!(hub.interrupted_shards().is_empty());
    let mailbox = connect(&hub, &topics[..1]).await;
    assert_eq!(hub.interrupted_shards(), [SHARD]);

    lock(&shards.0).refuses_streams = false;
    timeout(SECOND * 5, mailbox.woken()).await.unwrap();
    assert_eq!(mailbox.take_losses().unwrap().shards, BTreeSet::from([SHARD]));
    assert_eq!(shards.topics(SHARD), Some(set(&topics)), "the new source also has the lingering topic");
}

#[tokio::test(start_paused = true)]
async fn a_split_moves_topics_with_listeners_and_drops_lingering_ones() {
    let ((hub, shards, record), topics) = (start(), threads::<3>());
    let (kept, dropped, moved, child) = (&topics[..1], &topics[1..2], &topics[2..], ShardId(SHARDS));
    visit(&hub, &topics[..2]).await;
    let mailbox = connect(&hub, moved).await;
    record.send_modify(|state| {
        let state = Arc::make_mut(state);
        state.shards.push(ShardPlacement { shard: child, ..state.shards[0].clone() });
        state.splits.push(Split { number: 1, parent: SHARD, child, at: slot_of(&dropped[0]).get().into() });
    });
    sleep(SECOND).await;
    assert_eq!((shards.topics(SHARD), shards.topics(child)), (Some(set(kept)), Some(set(moved))));
    assert_eq!(mailbox.take_losses().unwrap().shards, BTreeSet::from([child]));

    visit(&hub, moved).await;
    let _returned = connect(&hub, dropped).await;
    sleep(LINGER * 2).await;
    assert_eq!((shards.topics(SHARD), shards.topics(child)), (None, Some(set(&topics[1..]))));
}
