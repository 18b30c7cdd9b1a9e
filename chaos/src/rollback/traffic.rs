//! The clients of a round, which keep trying whatever happens to the cluster.
//!
//! Owns: the threads, the senders, the addresses that clients use, and the checkpoints.
//! Must not know: the mistakes, or how they are repaired.
//! Invariants: each message is attempted once, so an acknowledgement belongs to the cluster that ran during that attempt.

use super::devices::{Follower, Kind};
use crate::history::rollback::{Acknowledged, Checkpoint, Message, Received, Rollbacks};
use crate::history::{Clock, Span, Thread, Tick};
use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, ids, number, text};
use messenger_tests::token::Key;
use messenger_tests::wait::{self, PATIENCE};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// The user of all listening devices.
pub(super) const READER: &str = "reader";
/// A sender who keeps the token from the start of the round, which an unconfirmed timeline rejects.
const REGULAR: &str = "regular";
/// A sender with a new token for each message, which an unconfirmed timeline accepts.
const RENEWING: &str = "renewing";
const THREADS: usize = 3;
/// The longest time for one request.
pub(super) const ATTEMPT: Duration = Duration::from_secs(5);
/// The longest time for reading all messages from a cluster that may be unavailable.
const READ_WITHIN: Duration = Duration::from_secs(1);
/// The pause before a device reconnects or polls again.
pub(super) const RETRY: Duration = Duration::from_millis(200);
/// The pause between two messages of a sender.
const PACE: Duration = Duration::from_millis(250);

/// The state that the clients share with the round.
pub(super) struct Shared {
    pub(super) clock: Clock,
    pub(super) key: Key,
    threads: Vec<Thread>,
    record: Arc<Mutex<Rollbacks>>,
    /// The nodes behind the load balancer. Never empty.
    addresses: Mutex<Vec<SocketAddr>>,
    sleepers_are_offline: AtomicBool,
    attempts: AtomicU64,
}

/// The identity of the message in a frame or response.
pub(super) fn message(json: &Value) -> Message {
    Message { thread: text(json, "thread_id"), id: text(json, "id"), seq: number(json, "seq") }
}

/// Waits for a condition, and returns whether it was met within the limit.
pub(crate) async fn within(limit: Duration, mut is_met: impl AsyncFnMut() -> bool) -> bool {
    let deadline = Instant::now() + limit;
    while !is_met().await {
        if Instant::now() > deadline {
            return false;
        }
        sleep(Duration::from_millis(100)).await;
    }
    true
}

impl Shared {
    pub(super) fn record(&self) -> MutexGuard<'_, Rollbacks> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The node for a client's attempt with this number.
    pub(super) fn address(&self, turn: usize) -> SocketAddr {
        let addresses = self.addresses.lock().unwrap_or_else(PoisonError::into_inner);
        addresses[turn % addresses.len()]
    }

    pub(super) fn sleepers_are_offline(&self) -> bool {
        self.sleepers_are_offline.load(Ordering::Relaxed)
    }

    /// Attempts one new message, and returns whether it was acknowledged.
    async fn send(&self, device: &Device) -> bool {
        let attempt = self.attempts.fetch_add(1, Ordering::Relaxed);
        let (thread, key) = (&self.threads[attempt as usize % THREADS], format!("message-{attempt}"));
        let from = self.clock.now();
        let answer = timeout(ATTEMPT, device.try_send(thread, &key, attempt, &key)).await;
        let Some(answer) = answer.ok().and_then(Result::ok).filter(|answer| answer.status == 202) else { return false };
        let mut record = self.record();
        let during = Span { from, to: self.clock.now() };
        record.acknowledged.push(Acknowledged { message: message(&answer.json()), during });
        true
    }

    async fn keep_sending(self: Arc<Self>, user: &'static str) {
        let first = self.key.token(user, "hand");
        for turn in 0_usize.. {
            let token = if user == RENEWING { self.key.token(user, "hand") } else { first.clone() };
            self.send(&Device::new(self.address(turn), user, "hand", token)).await;
            sleep(PACE).await;
        }
    }
}

/// The running clients.
pub(super) struct Traffic {
    pub(super) shared: Arc<Shared>,
    clients: JoinSet<()>,
}

impl Traffic {
    /// Creates the threads, and starts two senders and two devices of each kind.
    pub(super) async fn start(cluster: &Cluster, record: Arc<Mutex<Rollbacks>>) -> Self {
        let (owner, mut threads) = (cluster.device(1, REGULAR, "hand"), Vec::new());
        for n in 0..THREADS {
            threads.push(owner.group(&format!("thread {n}"), &[RENEWING, READER]).await);
        }
        let shared = Arc::new(Shared {
            clock: Clock::start(),
            key: cluster.key(),
            threads,
            record,
            addresses: Mutex::new(cluster.nodes().map(|node| cluster.client_addr(node)).collect()),
            sleepers_are_offline: AtomicBool::new(false),
            attempts: AtomicU64::new(1),
        });
        let mut clients = JoinSet::new();
        for user in [REGULAR, RENEWING] {
            clients.spawn(Arc::clone(&shared).keep_sending(user));
        }
        for kind in [Kind::History, Kind::ResumeId, Kind::Poll] {
            for is_sleeper in [false, true] {
                clients.spawn(Follower::new(Arc::clone(&shared), kind, is_sleeper).run());
            }
        }
        Self { shared, clients }
    }

    pub(super) fn now(&self) -> Tick {
        self.shared.clock.now()
    }

    /// Prints a line of the round's progress.
    pub(super) fn log(&self, line: &str) {
        println!("{:>7.1} s  {line}", self.now().seconds());
    }

    /// Directs all clients to the nodes of these clusters.
    pub(super) fn direct_to(&self, clusters: &[&Cluster]) {
        let addresses = clusters.iter().flat_map(|cluster| cluster.nodes().map(|node| cluster.client_addr(node)));
        *self.shared.addresses.lock().unwrap_or_else(PoisonError::into_inner) = addresses.collect();
    }

    /// Takes the sleepers offline until the next checkpoint.
    pub(super) fn put_to_sleep(&self) {
        self.shared.sleepers_are_offline.store(true, Ordering::Relaxed);
    }

    /// Sends this many additional messages through a node without pauses, and waits until the devices have received them.
    pub(super) async fn burst(&self, cluster: &Cluster, node: u16, count: usize) {
        let device = cluster.device(node, REGULAR, "laptop");
        for _ in 0..count {
            wait::eventually("a message is accepted", || async { self.shared.send(&device).await.then_some(()) }).await;
        }
        self.deliver(self.now()).await;
    }

    /// Whether the senders get this many new messages accepted within the limit.
    pub(super) async fn accepts(&self, count: usize, limit: Duration) -> bool {
        let since = self.now();
        let accepted = || self.shared.record().acknowledged.iter().filter(|sent| sent.during.from > since).count();
        within(limit, async || accepted() >= count).await
    }

    /// Waits until each device that is awake has received, in every thread, a message that was sent after `since`. Threads are delivered in
    /// order, so it has then received all earlier messages that it ever will. If the time runs out, the oracle reports what is missing.
    async fn deliver(&self, since: Tick) {
        let have_caught_up = async || {
            let record = self.shared.record();
            let later = record.acknowledged.iter().filter(|sent| sent.during.from > since);
            let later: BTreeSet<&String> = later.map(|sent| &sent.message.id).collect();
            let thread_of = |(_, received): &(Tick, Received)| match received {
                Received::Message(message) if later.contains(&message.id) => Some(message.thread.clone()),
                _ => None,
            };
            record.devices.iter().all(|(name, received)| {
                (name.ends_with("sleeper") && self.shared.sleepers_are_offline())
                    || received.iter().filter_map(thread_of).collect::<BTreeSet<_>>().len() == THREADS
            })
        };
        within(PATIENCE, have_caught_up).await;
    }

    /// Whether a node reports that the first thread does not exist.
    pub(super) async fn is_empty(&self, cluster: &Cluster, node: u16) -> bool {
        let (device, path) = (cluster.device(node, READER, "eye"), format!("/v1/threads/{}", self.shared.threads[0]));
        let mut status = None;
        within(ATTEMPT, async || {
            status = device.try_call(Method::GET, &path, &[], "").await.ok().map(|answer| answer.status.as_u16());
            status != Some(503)
        })
        .await;
        status == Some(404)
    }

    /// The ids of all messages that a node returns, unless a request fails.
    async fn stored(&self, cluster: &Cluster, node: u16) -> Option<BTreeSet<String>> {
        let (device, mut stored) = (cluster.device(node, READER, "eye"), BTreeSet::new());
        for thread in &self.shared.threads {
            let mut cursor = Some(String::new());
            while let Some(from) = cursor {
                let path = format!("/v1/threads/{thread}/messages?page_size=100{from}");
                let page = device.try_call(Method::GET, &path, &[], "").await.ok()?.json();
                stored.extend(ids(page["messages"].as_array()?));
                cursor = page["next_cursor"].as_str().map(|next| format!("&cursor={next}"));
            }
        }
        Some(stored)
    }

    /// Records what a node stores, if it responds in time.
    pub(super) async fn read_back(&self, cluster: &Cluster, node: u16) {
        let at = self.now();
        if let Ok(Some(stored)) = timeout(READ_WITHIN, self.stored(cluster, node)).await {
            self.shared.record().reads.push(Checkpoint { covers: at, at, stored: BTreeMap::from([(node, stored)]) });
        }
    }

    /// Wakes the sleepers, waits for all devices, and records what each node stores.
    ///
    /// # Panics
    /// If the cluster accepts no messages, or a client has failed.
    pub(super) async fn checkpoint(&mut self, cluster: &Cluster) {
        assert!(self.accepts(2 * THREADS, PATIENCE).await, "the cluster accepts no messages");
        self.shared.sleepers_are_offline.store(false, Ordering::Relaxed);
        self.deliver(self.now()).await;
        // The devices have now reloaded, so the second wait covers messages that no reload excuses.
        assert!(self.accepts(THREADS, PATIENCE).await, "the cluster accepts no messages");
        let covers = self.now();
        self.deliver(covers).await;
        let (at, mut stored) = (self.now(), BTreeMap::new());
        for node in cluster.nodes() {
            stored.insert(node, wait::eventually("the node returns its messages", || self.stored(cluster, node)).await);
        }
        self.shared.record().checkpoints.push(Checkpoint { covers, at, stored });
        assert!(self.clients.try_join_next().is_none(), "a client failed");
    }
}
