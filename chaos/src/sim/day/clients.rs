//! The clients of `day`, and the service levels that they observe.
//!
//! Owns: the load, its retries and its counts.
//! Must not know: when a node fails.
//! Invariants: messages are due at random times, whatever the cluster's state, and all delays count from that time. Clients have
//! no load balancer, so they also try nodes that are down or hang.

use http::Method;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{Device, text_of};
use messenger_tests::http::{Answer, NoAnswer};
use messenger_tests::socket::{Next, Socket, handshake};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::{JoinSet, spawn_local};
use tokio::time::{Instant, sleep, timeout};

const USERS_PER_NODE: u16 = 2;
/// The mean time between two messages of a user.
const SEND_EVERY: Duration = Duration::from_secs(6);
/// A user reads the history with one message in this many.
const HISTORY_EVERY: u64 = 4;
/// Longer than a node's deadline for a request, so that its errors are counted.
const ATTEMPT_MAX: Duration = Duration::from_secs(6);
const RETRY_PAUSE: Duration = Duration::from_millis(50);
const GIVE_UP_AFTER: Duration = Duration::from_mins(1);
/// How long a client keeps its token and its node. It then returns to its first node, which keeps the load even.
const SESSION: Duration = Duration::from_mins(5);
const ACCEPTED_WITHIN: Duration = Duration::from_millis(100);
const FAILOVER_WITHIN: Duration = Duration::from_secs(3);
const DELIVERED_WITHIN: Duration = Duration::from_millis(200);

/// How many cases met a service level.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Share {
    /// The cases that met it.
    pub met: u32,
    /// All cases.
    pub total: u32,
}

impl Share {
    /// Whether all cases met the level.
    #[must_use]
    pub fn is_complete(self) -> bool {
        self.met == self.total
    }

    fn add(&mut self, is_met: bool) {
        self.met += u32::from(is_met);
        self.total += 1;
    }
}

/// The results of a day.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Figures {
    /// Responses to sends, including retries, without a 5xx status.
    pub send_responses: Share,
    /// The same for history reads.
    pub history_responses: Share,
    /// Messages that were accepted within 100 ms.
    pub accepted_in_time: Share,
    /// Messages that were accepted within 3 s.
    pub accepted_after_failover: Share,
    /// Messages that were accepted within a minute.
    pub accepted: Share,
    /// Messages that reached their recipient within 200 ms.
    pub delivered_in_time: Share,
    /// Messages that reached their recipient by the end.
    pub delivered: Share,
}

struct Shared {
    cluster: Arc<Endpoints>,
    figures: RefCell<Figures>,
    /// When each undelivered message was due, by its text.
    undelivered: RefCell<BTreeMap<String, Instant>>,
}

/// A user who writes to one other user.
struct User {
    shared: Rc<Shared>,
    name: String,
    first_node: u16,
    thread: String,
    /// The current node, the device that calls it, and since when.
    session: RefCell<(u16, Rc<Device>, Instant)>,
}

/// All clients of a cluster.
pub(super) struct Clients {
    shared: Rc<Shared>,
    writers: JoinSet<()>,
}

impl Clients {
    pub(super) async fn start(cluster: &Arc<Endpoints>, seed: u64) -> Self {
        let (figures, undelivered) = Default::default();
        let shared = Rc::new(Shared { cluster: Arc::clone(cluster), figures, undelivered });
        let (count, mut writers) = (cluster.size().nodes * USERS_PER_NODE, JoinSet::new());
        let mut random = StdRng::seed_from_u64(seed);
        for (number, first_node) in (0..count).zip(cluster.nodes().cycle()) {
            let name = format!("user-{number}");
            let device = cluster.device(first_node, &name, "phone");
            let thread = device.one_to_one(&format!("user-{}", (number + 1) % count)).await;
            let session = RefCell::new((first_node, Rc::new(device), Instant::now()));
            let user = Rc::new(User { shared: Rc::clone(&shared), name, first_node, thread, session });
            spawn_local(Rc::clone(&user).listen());
            writers.spawn_local(user.write(StdRng::seed_from_u64(random.random())));
        }
        Self { shared, writers }
    }

    /// Stops the load, and waits for the messages in flight.
    pub(super) async fn finish(mut self) -> Figures {
        self.writers.shutdown().await;
        let Shared { figures, undelivered, .. } = &*self.shared;
        let deadline = Instant::now() + GIVE_UP_AFTER * 2;
        let is_sending = || figures.borrow().accepted.total < figures.borrow().delivered.total;
        while (is_sending() || !undelivered.borrow().is_empty()) && Instant::now() < deadline {
            sleep(RETRY_PAUSE).await;
        }
        figures.take()
    }
}

impl User {
    async fn write(self: Rc<Self>, mut random: StdRng) {
        for number in 1..u64::MAX {
            sleep(SEND_EVERY.mul_f64(random.random_range(0.0..2.0))).await;
            spawn_local(Rc::clone(&self).send(number));
            if number % HISTORY_EVERY == 0 {
                spawn_local(Rc::clone(&self).read_history());
            }
        }
    }

    async fn send(self: Rc<Self>, number: u64) {
        let (text, due) = (format!("{}-{number}", self.name), Instant::now());
        self.shared.undelivered.borrow_mut().insert(text.clone(), due);
        self.count(|figures| {
            figures.delivered.total += 1;
            figures.delivered_in_time.total += 1;
        });
        let attempt = async |device: &Device| device.try_send(&self.thread, &text, number, &text).await;
        let is_accepted = self.retry(attempt, |figures| &mut figures.send_responses).await;
        self.count(|figures| {
            figures.accepted.add(is_accepted);
            figures.accepted_in_time.add(is_accepted && due.elapsed() <= ACCEPTED_WITHIN);
            figures.accepted_after_failover.add(is_accepted && due.elapsed() <= FAILOVER_WITHIN);
        });
    }

    async fn read_history(self: Rc<Self>) {
        let path = format!("/v1/threads/{}/messages", self.thread);
        let attempt = async |device: &Device| device.try_call(Method::GET, &path, &[], "").await;
        self.retry(attempt, |figures| &mut figures.history_responses).await;
    }

    /// Repeats a request on the next node after each failure, and counts its responses. Returns whether it succeeded.
    async fn retry(
        &self,
        attempt: impl AsyncFn(&Device) -> Result<Answer, NoAnswer>,
        responses: fn(&mut Figures) -> &mut Share,
    ) -> bool {
        let deadline = Instant::now() + GIVE_UP_AFTER;
        if self.session.borrow().2.elapsed() >= SESSION {
            self.move_to(self.first_node);
        }
        while Instant::now() < deadline {
            let (node, device, _) = self.session.borrow().clone();
            if let Ok(Ok(response)) = timeout(ATTEMPT_MAX, attempt(&device)).await {
                self.count(|figures| responses(figures).add(!response.status.is_server_error()));
                if !response.status.is_server_error() {
                    return response.status.is_success();
                }
            }
            self.move_to(self.node_after(node));
            sleep(RETRY_PAUSE).await;
        }
        false
    }

    async fn listen(self: Rc<Self>) {
        let (cluster, mut node) = (&self.shared.cluster, self.first_node);
        loop {
            let (address, token) = (cluster.client_addr(node), cluster.key().token(&self.name, "phone"));
            let opening = Socket::try_open(address, handshake(address, "device_id=phone", Some(&token)));
            if let Ok(Ok(mut socket)) = timeout(ATTEMPT_MAX, opening).await
                && timeout(SESSION, self.receive(&mut socket)).await.is_err()
            {
                node = self.first_node;
            } else {
                node = self.node_after(node);
                sleep(RETRY_PAUSE).await;
            }
        }
    }

    /// Counts and acknowledges messages until the socket closes.
    async fn receive(&self, socket: &mut Socket) {
        while let Next::Frame(frame) = socket.next_within(SESSION).await {
            if frame["t"] != "msg" || frame["sender_id"] == self.name {
                continue;
            }
            if let Some(due) = self.shared.undelivered.borrow_mut().remove(&text_of(&frame)) {
                self.count(|figures| {
                    figures.delivered.met += 1;
                    figures.delivered_in_time.met += u32::from(due.elapsed() <= DELIVERED_WITHIN);
                });
            }
            socket.try_say(&json!({"t": "client_ack", "frame_seq": frame["frame_seq"]})).await;
        }
    }

    fn node_after(&self, node: u16) -> u16 {
        node % self.shared.cluster.size().nodes + 1
    }

    fn move_to(&self, node: u16) {
        self.session.replace((node, Rc::new(self.shared.cluster.device(node, &self.name, "phone")), Instant::now()));
    }

    fn count(&self, change: impl FnOnce(&mut Figures)) {
        change(&mut self.shared.figures.borrow_mut());
    }
}
