//! Ephemeral notifications between nodes: typing, presence and setting changes.
//!
//! For example, Ann types on node 1, and Ben is connected to node 9. Node 1 sends the notice to the three replicas of their thread's
//! shard. Node 9 subscribes to the thread at one of them, which forwards the notice. No other node receives it.
//!
//! Owns: the queues to other nodes, forwarding and replaying notices, and the queue to this node's sessions.
//! Must not know: sockets, which sessions listen to a topic, or who may publish.
//! Invariants: notices never enter a shard's stream, so they cannot delay or displace a stored event. Each queue is bounded (see
//! [`queue`]) and has one call in flight. An unreachable node delays no other, and receives the latest state when it returns.

pub mod audience;
mod block_versions;
mod channel_typists;
mod notice;
mod queue;
mod recent;
pub(super) mod routing;
pub(super) mod show;
pub(super) mod throttle;

use self::notice::Notice;
use self::queue::Queue;
use self::recent::Retained;
use self::routing::{Streams, is_broadcast};
use super::registry::{NodeCaller, notify};
use messenger_base::metric_names as names;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::ephemeral::{Ephemeral, Presence};
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::rpc::{KnownPresence, NodeCall, NoticeCall, Notices, ReplayNotices};
use messenger_router::Router;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::Instant;

/// How long a call to a node may take.
const DEADLINE: Duration = Duration::from_secs(1);
/// Between two calls to a node that was not reached; as many times as long as calls failed in a row, up to [`PAUSES_MAX`].
const PAUSE: Duration = Duration::from_millis(500);
const PAUSES_MAX: u32 = 4;
/// Lists of items from other nodes that wait to be shown here; each is as large as a call, so 4 MiB or so.
const HEARD: usize = 64;
/// The most users in one call to a new replica.
const BRIEFING_MAX: usize = 4_096;

/// The way to other nodes' sessions; a cheap handle to clone.
#[derive(Clone)]
pub struct Relay {
    shared: Arc<Shared>,
}

struct Shared {
    router: Router,
    caller: Arc<dyn NodeCaller>,
    node: NodeId,
    streams: Streams,
    next_number: AtomicU64,
    /// A queue exists only while a task is sending it.
    queues: Mutex<BTreeMap<(NodeId, Hop), Queue<Notice>>>,
    /// Locked before `queues`.
    retained: Mutex<Retained>,
    /// The nodes from which a replay is being requested, and whether another request must follow.
    replays: Mutex<BTreeMap<NodeId, bool>>,
    heard: mpsc::Sender<Vec<Notice>>,
}

/// The hops of a notice have separate queues, because a queue keeps one presence change per user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Hop {
    Direct,
    ToReplica,
    ToSubscriber,
}

impl Relay {
    /// Creates the relay of `node`, and the receiver of the notices for its own sessions.
    pub(crate) fn new(
        router: Router,
        caller: Arc<dyn NodeCaller>,
        node: NodeId,
        streams: Streams,
    ) -> (Self, mpsc::Receiver<Vec<Notice>>) {
        let (heard, hearing) = mpsc::channel(HEARD);
        let next_number = AtomicU64::new(rand::random_range(1..1 << 62));
        let (queues, retained, replays) = (Mutex::default(), Mutex::default(), Mutex::default());
        let shared = Shared { router, caller, node, streams, next_number, queues, retained, replays, heard };
        (Self { shared: Arc::new(shared) }, hearing)
    }

    /// Publishes an item to the nodes that need it, and to this one. Never waits; needs a runtime.
    pub fn tell(&self, item: &Ephemeral) {
        let shared = &self.shared;
        let number = shared.next_number.fetch_add(1, Ordering::Relaxed);
        let notice = Notice { number, published: std::time::Instant::now(), item: item.clone() };
        lock(&shared.retained).supersede(&notice);
        let replicas = routing::replicas(&shared.router, &notice);
        if is_broadcast(&shared.router, replicas.len()) {
            for node in shared.router.nodes() {
                shared.queue(node, Hop::Direct, notice.clone());
            }
            return;
        }
        for (node, threads) in replicas {
            if node == shared.node {
                shared.forward(&notice.narrowed(threads), node);
            } else {
                shared.queue(node, Hop::ToReplica, notice.narrowed(threads));
            }
        }
        shared.queue(shared.node, Hop::Direct, notice);
    }

    /// See [`NoticeCall::Deliver`].
    pub(crate) fn deliver(&self, batch: Notices) {
        self.shared.deliver(batch.notices.into_iter().map(Notice::received).collect());
    }

    /// See [`NoticeCall::Forward`].
    pub(crate) fn forward(&self, batch: Notices) {
        let notices: Vec<_> = batch.notices.into_iter().map(Notice::received).collect();
        for notice in &notices {
            self.shared.forward(notice, batch.sender);
        }
        self.shared.deliver(notices);
    }

    /// See [`NoticeCall::Replay`].
    pub(crate) fn replay(&self, subscriber: NodeId) {
        let shared = Arc::clone(&self.shared);
        messenger_erased::spawn(async move {
            let notices = lock(&shared.retained).all();
            for notice in notices {
                tokio::task::coop::consume_budget().await;
                let Some(part) = shared.streams.part_for(subscriber, &notice) else { continue };
                // The lock keeps this copy from replacing a later change in the queue.
                let retained = lock(&shared.retained);
                if retained.is_latest(&part) {
                    shared.queue(subscriber, Hop::ToSubscriber, part);
                }
            }
        });
    }

    /// Requests the notices that this node may have missed while its subscription to a shard was interrupted.
    pub(crate) fn request_replay(&self, shard: ShardId) {
        let replicas = self.shared.router.replicas(shard);
        if is_broadcast(&self.shared.router, replicas.len()) {
            return;
        }
        for replica in replicas.into_iter().filter(|replica| *replica != self.shared.node) {
            if lock(&self.shared.replays).insert(replica, true).is_none() {
                messenger_erased::spawn(request_replays(Arc::clone(&self.shared), replica));
            }
        }
    }

    /// Sends the last known presence of users to a new replica. There is no retry, because it could overwrite a later change.
    pub(crate) fn brief(&self, replica: NodeId, people: Vec<Presence>) {
        let caller = Arc::clone(&self.shared.caller);
        messenger_erased::spawn(async move {
            for part in people.chunks(BRIEFING_MAX) {
                let call = NodeCall::Notices(NoticeCall::Remember(KnownPresence { people: part.to_vec() }));
                if !caller.call(replica, call, Instant::now() + DEADLINE).await {
                    return tracing::debug!(%replica, "failed to send presence to a new replica");
                }
            }
        });
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    /// Passes notices to this node's sessions, or drops them if too many are waiting.
    fn deliver(&self, notices: Vec<Notice>) {
        for notice in &notices {
            lock(&self.retained).supersede(notice);
        }
        if self.heard.try_send(notices).is_err() {
            metrics::counter!(names::EPHEMERAL_DROPPED, names::WHERE => "heard").increment(1);
        }
    }

    /// Forwards a notice to this node's subscribers, except its publisher.
    fn forward(self: &Arc<Self>, notice: &Notice, publisher: NodeId) {
        let mut retained = lock(&self.retained);
        if bug_injection::is(Bug::NoticeNotForwarded) || !retained.keep(notice) {
            return;
        }
        for (node, threads) in self.streams.recipients(&self.router, self.node, notice) {
            if node != publisher && node != self.node {
                self.queue(node, Hop::ToSubscriber, notice.narrowed(threads));
            }
        }
    }

    fn queue(self: &Arc<Self>, node: NodeId, hop: Hop, notice: Notice) {
        let mut queues = lock(&self.queues);
        if !queues.contains_key(&(node, hop)) {
            messenger_erased::spawn(send(Arc::clone(self), node, hop));
        }
        queues.entry((node, hop)).or_default().push(notice);
    }

    /// The next batch of a queue. An empty queue is removed, and its task must end.
    fn next(&self, node: NodeId, hop: Hop) -> Option<Vec<Notice>> {
        let mut queues = lock(&self.queues);
        let notices = queues.get_mut(&(node, hop))?.take();
        if notices.is_empty() {
            queues.remove(&(node, hop));
            return None;
        }
        Some(notices)
    }

    /// Queues a failed batch again, or empties the queue if its node has left the cluster.
    fn failed(&self, node: NodeId, hop: Hop, mut notices: Vec<Notice>) {
        if hop == Hop::ToSubscriber {
            // A node that has subscribed elsewhere receives a replay there.
            notices.retain(|notice| self.streams.part_for(node, notice).is_some());
        }
        let is_member = self.router.nodes().contains(&node);
        match lock(&self.queues).get_mut(&(node, hop)) {
            Some(queue) if is_member => queue.give_back(notices),
            Some(queue) => *queue = Queue::default(),
            None => {}
        }
    }

    fn call_of(&self, hop: Hop, notices: &[Notice]) -> NodeCall {
        let batch = Notices { sender: self.node, notices: notices.iter().map(Notice::to_wire).collect() };
        NodeCall::Notices(if hop == Hop::ToReplica { NoticeCall::Forward(batch) } else { NoticeCall::Deliver(batch) })
    }
}

/// Sends a queue until it is empty.
async fn send(shared: Arc<Shared>, node: NodeId, hop: Hop) {
    let mut failures = 0;
    while let Some(notices) = shared.next(node, hop) {
        if node == shared.node {
            if shared.heard.send(notices).await.is_err() {
                // Nobody is shown anything any more.
                return;
            }
            continue;
        }
        if shared.caller.call(node, shared.call_of(hop, &notices), Instant::now() + DEADLINE).await {
            failures = 0;
            continue;
        }
        failures = PAUSES_MAX.min(failures + 1);
        shared.failed(node, hop, notices);
        tokio::time::sleep(PAUSE * failures).await;
    }
}

/// Requests replays from a node, with a pause between them, until no further one is needed.
async fn request_replays(shared: Arc<Shared>, replica: NodeId) {
    loop {
        {
            let mut replays = lock(&shared.replays);
            if replays.remove(&replica) != Some(true) {
                return;
            }
            replays.insert(replica, false);
        }
        let call = NodeCall::Notices(NoticeCall::Replay(ReplayNotices { subscriber: shared.node }));
        notify(&*shared.caller, replica, call).await;
        tokio::time::sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::rpc::subscribers::Subscribers;
    use messenger_fixtures::cluster_state;
    use messenger_proto::ephemeral::{Presence, PresenceChange, PresenceStatus, Typing};
    use messenger_proto::ids::{ShardId, Term, ThreadId, UserId};
    use messenger_proto::meta::NodeInfo;
    use messenger_proto::rpc::{ShardOutcome, ShardRequest};
    use messenger_router::{CallError, ShardStream, ShardTransport};
    use std::future::Future;
    use std::pin::Pin;
    use tokio::sync::watch;

    struct Nowhere;

    #[async_trait::async_trait]
    impl ShardTransport for Nowhere {
        fn local(&self) -> NodeId {
            NodeId(1)
        }
        async fn call(
            &self,
            _: NodeId,
            requests: Vec<ShardRequest>,
            _: Instant,
        ) -> Vec<Result<ShardOutcome, CallError>> {
            requests.iter().map(|_| Err(CallError::NotSent("no shards here".into()))).collect()
        }
        async fn open(&self, _: NodeId, _: ShardId) -> Result<ShardStream, CallError> {
            Err(CallError::NotSent("no streams here".into()))
        }
    }

    /// Node 3 is reached from the fourth call on, if ever; what is taken is noted.
    struct Calls {
        taken: mpsc::UnboundedSender<(NodeId, Vec<Ephemeral>)>,
        failing: Mutex<u32>,
    }

    impl NodeCaller for Calls {
        fn call(&self, node: NodeId, call: NodeCall, _: Instant) -> Pin<Box<dyn Future<Output = bool> + Send + '_>> {
            Box::pin(async move {
                let NodeCall::Notices(NoticeCall::Deliver(batch)) = call else { return false };
                if node == NodeId(3) {
                    let mut failing = self.failing.lock().unwrap();
                    if *failing > 0 {
                        *failing -= 1;
                        return false;
                    }
                }
                self.taken.send((node, batch.notices.into_iter().map(|notice| notice.item).collect())).unwrap();
                true
            })
        }
    }

    type Taken = mpsc::UnboundedReceiver<(NodeId, Vec<Ephemeral>)>;

    fn relay(failing: u32) -> (Relay, mpsc::Receiver<Vec<Notice>>, Taken) {
        let mut state = cluster_state();
        for id in [2, 3] {
            let node = NodeInfo { id: NodeId(id), ..state.nodes[0].clone() };
            state.nodes.push(node);
        }
        let (_cluster, record) = watch::channel(Arc::new(state));
        let (taken, seen) = mpsc::unbounded_channel();
        let caller = Arc::new(Calls { taken, failing: Mutex::new(failing) });
        let streams = Streams { subscribers: Subscribers::default(), is_served: Arc::new(|_| true) };
        let (relay, heard) = Relay::new(Router::new(Nowhere, record), caller, NodeId(1), streams);
        (relay, heard, seen)
    }

    fn typing() -> Ephemeral {
        Ephemeral::Typing(Typing {
            thread: ThreadId([1; 16]),
            user: UserId::new("u").unwrap(),
            stop: false,
            away: vec![],
            version: 0,
            channel: false,
        })
    }

    fn presence(status: PresenceStatus) -> Ephemeral {
        let of = Presence { user: UserId::new("u").unwrap(), status, last_seen: None };
        Ephemeral::Presence(PresenceChange {
            of,
            threads: vec![],
            shard: ShardId(1),
            term: Term(1),
            leader: NodeId(1),
            away: vec![],
            version: 0,
            omits_dormant: false,
        })
    }

    #[tokio::test(start_paused = true)]
    async fn every_node_is_told_once_this_one_included() {
        let (relay, mut heard, mut seen) = relay(0);
        relay.tell(&typing());
        let own: Vec<_> = heard.recv().await.unwrap().into_iter().map(|notice| notice.item).collect();
        assert_eq!(own, [typing()]);
        let mut told = [seen.recv().await.unwrap(), seen.recv().await.unwrap()];
        told.sort_by_key(|(node, _)| *node);
        assert_eq!(told, [(NodeId(2), vec![typing()]), (NodeId(3), vec![typing()])]);
        tokio::time::sleep(PAUSE * 4).await;
        assert!(seen.try_recv().is_err() && heard.try_recv().is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_is_away_briefly_hears_how_users_are_by_then() {
        let (relay, _heard, mut seen) = relay(2);
        relay.tell(&presence(PresenceStatus::Online));
        relay.tell(&typing());
        tokio::time::sleep(PAUSE / 2).await;
        relay.tell(&presence(PresenceStatus::Offline));
        let mut to_third = Vec::new();
        tokio::time::sleep(PAUSE * 10).await;
        while let Ok((node, items)) = seen.try_recv() {
            if node == NodeId(3) {
                to_third.extend(items);
            }
        }
        assert_eq!(to_third, [presence(PresenceStatus::Offline)], "typing is not worth telling late");
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_was_away_for_long_hears_how_users_are_by_then() {
        let (relay, _heard, mut seen) = relay(30);
        relay.tell(&presence(PresenceStatus::Online));
        tokio::time::sleep(PAUSE * PAUSES_MAX * 10).await;
        while let Ok((node, _)) = seen.try_recv() {
            assert_eq!(node, NodeId(2));
        }
        relay.tell(&presence(PresenceStatus::Offline));
        assert_eq!(seen.recv().await.unwrap().0, NodeId(2));
        assert_eq!(seen.recv().await.unwrap(), (NodeId(3), vec![presence(PresenceStatus::Offline)]));
    }
}
