//! Clients of `scale`.
//!
//! Owns: the users, their threads and their schedule, and the check that their frames arrived.
//! Must not know: what is counted on the nodes.
//! Invariants: every node has the same number of users and visitors, and the schedule never waits for a response, so the load
//! per node is the same at every size.

use super::{Setup, listeners};
use crate::history::presence::Displays;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{Device, base64};
use messenger_tests::socket::{Next, Socket, handshake};
use messenger_tests::wait;
use rand::rngs::StdRng;
use rand::seq::index::sample;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

/// In each period, every user sends one message and every node has one visitor.
pub(super) const PERIOD: Duration = Duration::from_secs(5);
/// The time between a typing frame and its message.
const TYPING: Duration = Duration::from_secs(1);
/// How long a visitor stays connected.
const VISIT: Duration = Duration::from_secs(2);
/// How long after the window the last frames may arrive.
const DRAIN_MAX: Duration = Duration::from_secs(15);
/// One user in this many writes to a group instead of a 1:1 thread.
const GROUP_EVERY: usize = 6;
const GROUP_MEMBERS: usize = 4;
const MESSAGE_BYTES: usize = 256;
/// The prefix of visitors' names.
const VISITOR: &str = "visitor-";

/// A user who stays connected and writes to one thread.
pub(super) struct User {
    pub(super) node: u16,
    pub(super) device: Device,
    pub(super) thread: String,
    /// The number of other members of the thread.
    recipients: usize,
    /// Its offset within [`PERIOD`].
    phase: Duration,
    /// Frames for its socket.
    outbox: mpsc::Sender<Value>,
}

/// A user who connects once, which changes the presence that one other user sees.
struct Visitor {
    device: Device,
    /// The time from the start of the load until it connects.
    arrival: Duration,
}

/// The frames that users received, by type. Clones share the counts.
#[derive(Clone, Default)]
struct FrameCounts(Arc<Mutex<BTreeMap<String, usize>>>);

impl FrameCounts {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add(&self, kind: &str) {
        *self.lock().entry(kind.to_owned()).or_default() += 1;
    }

    fn get(&self, kind: &str) -> usize {
        self.lock().get(kind).copied().unwrap_or_default()
    }
}

/// All clients of a cluster.
pub(super) struct Clients {
    pub(super) users: Vec<Arc<User>>,
    visitors: Vec<Arc<Visitor>>,
    /// The periods of the load, including one of warm-up.
    periods: u32,
    frames: FrameCounts,
    pub(super) displays: Displays,
}

impl Clients {
    /// Creates all threads, and then connects the users.
    pub(super) async fn connect(cluster: &Endpoints, setup: Setup) -> Self {
        let mut random = StdRng::seed_from_u64(setup.seed);
        let count = usize::from(cluster.size().nodes) * usize::from(setup.users);
        let periods = 1 + u32::from(setup.seconds).div_ceil(PERIOD.as_secs() as u32);
        let name = |number: usize| format!("user-{}", number % count);
        let (mut users, mut visitors, displays) = (JoinSet::new(), JoinSet::new(), Displays::default());
        for (number, node) in (0..count).zip(cluster.nodes().cycle()) {
            let recipients = if number.is_multiple_of(GROUP_EVERY) { GROUP_MEMBERS - 1 } else { 1 };
            let offsets = sample(&mut random, count - 1, recipients);
            let others: Vec<String> = offsets.iter().map(|offset| name(number + 1 + offset)).collect();
            let (device, phase) = (cluster.device(node, &name(number), "phone"), PERIOD.mul_f64(random.random()));
            displays.add(&device.user, &others);
            users.spawn_local(async move {
                let thread = match others.as_slice() {
                    [other] => device.one_to_one(other).await,
                    others => device.group("group", &others.iter().map(String::as_str).collect::<Vec<_>>()).await,
                };
                let (outbox, queued) = mpsc::channel(1);
                (Arc::new(User { node, device, thread, recipients, phase, outbox }), queued)
            });
        }
        for (period, node) in (0..periods).flat_map(|period| cluster.nodes().map(move |node| (period, node))) {
            let device = cluster.device(node, &format!("{VISITOR}{node}-{period}"), "phone");
            let arrival = PERIOD * period + PERIOD.mul_f64(random.random());
            let partner = name(random.random_range(0..count));
            visitors.spawn_local(async move {
                device.one_to_one(&partner).await;
                Arc::new(Visitor { device, arrival })
            });
        }
        let (visitors, frames, mut connecting) = (visitors.join_all().await, FrameCounts::default(), JoinSet::new());
        let users = users.join_all().await;
        if setup.every_shard {
            for device in listeners::create(cluster).await {
                // The presence that listeners display is not checked.
                let (socket, (_, queued)) = (device.connect().await, mpsc::channel(1));
                tokio::spawn(serve(socket, device, queued, frames.clone(), Displays::default()));
            }
        }
        for (user, queued) in users {
            let (frames, displays) = (frames.clone(), displays.clone());
            connecting.spawn_local(async move {
                // Spreads the sockets' timers over the period.
                sleep(user.phase).await;
                let device = user.device.at(user.device.http.addr());
                tokio::spawn(serve(user.device.connect().await, device, queued, frames, displays));
                user
            });
        }
        Self { users: connecting.join_all().await, visitors, periods, frames, displays }
    }

    /// Starts the load in the background.
    pub(super) fn start(&self) {
        let start = Instant::now();
        for user in &self.users {
            tokio::spawn(Arc::clone(user).write(start, self.periods));
        }
        for visitor in &self.visitors {
            tokio::spawn(Arc::clone(visitor).visit(start));
        }
    }

    /// Waits for the remaining frames of the load, and returns the counts.
    ///
    /// # Panics
    /// When a frame is missing, a client received an error, or a socket was closed.
    pub(super) async fn verify(&self) -> BTreeMap<String, usize> {
        let sends = self.users.len() * self.periods as usize;
        let deliveries = self.users.iter().map(|user| user.recipients).sum::<usize>() * self.periods as usize;
        // The receipts of a group can be combined, so only one per message is required.
        let expected = [
            ("sent", sends),
            ("msg", deliveries),
            ("typing", deliveries),
            ("read", sends),
            ("presence", self.visitors.len()),
        ];
        let is_complete = || expected.iter().all(|(kind, count)| self.frames.get(kind) >= *count);
        let deadline = Instant::now() + DRAIN_MAX;
        while !is_complete() && Instant::now() < deadline {
            sleep(wait::PAUSE).await;
        }
        let failures = self.frames.get("error") + self.frames.get("closed");
        let frames = self.frames.lock().clone();
        assert!(is_complete() && failures == 0, "the load is incomplete: expected {expected:?}, received {frames:?}");
        frames
    }
}

impl User {
    async fn write(self: Arc<Self>, start: Instant, periods: u32) {
        let ciphertext = base64(&"x".repeat(MESSAGE_BYTES));
        for period in 0..periods {
            let (due, number) = (start + self.phase + PERIOD * period, self.device.next_client_seq());
            let typing = json!({"t": "typing", "thread_id": self.thread});
            let send = json!({"t": "send", "request_id": number.to_string(), "thread_id": self.thread,
                "client_seq": number, "ciphertext": ciphertext});
            for (at, frame) in [(due, typing), (due + TYPING, send)] {
                sleep_until(at).await;
                if self.outbox.send(frame).await.is_err() {
                    return;
                }
            }
        }
    }
}

impl Visitor {
    async fn visit(self: Arc<Self>, start: Instant) {
        sleep_until(start + self.arrival).await;
        let mut socket = self.device.connect().await;
        socket.catch_up().await;
        sleep(VISIT).await;
        socket.close().await;
    }
}

/// Returns to the same node once it accepts connections again.
async fn reconnect(device: &Device) -> Socket {
    loop {
        sleep(Duration::from_secs(1)).await;
        let request = handshake(device.http.addr(), &format!("device_id={}", device.device), Some(&device.token));
        if let Ok(socket) = Socket::try_open(device.http.addr(), request).await {
            return socket;
        }
    }
}

/// Sends a user's frames, acknowledges what arrives, and marks other users' messages as read.
async fn serve(
    mut socket: Socket,
    device: Device,
    mut queued: mpsc::Receiver<Value>,
    frames: FrameCounts,
    displays: Displays,
) {
    let user = device.user.clone();
    loop {
        let next = tokio::select! {
            next = socket.next_within(wait::PATIENCE) => next,
            Some(frame) = queued.recv() => {
                socket.try_say(&frame).await;
                continue;
            }
        };
        let frame = match next {
            Next::Frame(frame) => frame,
            Next::Silence => continue,
            Next::Closed(_) => {
                displays.disconnect(&user);
                frames.add("closed");
                socket = reconnect(&device).await;
                displays.reconnect(&user, &displays.contacts_of(&user));
                continue;
            }
        };
        socket.try_say(&json!({"t": "client_ack", "frame_seq": frame["frame_seq"]})).await;
        let (kind, subject) = (frame["t"].as_str().unwrap_or_default(), frame["user_id"].as_str().unwrap_or_default());
        if kind == "presence" {
            displays.show(&user, subject, frame["status"] == "online");
        }
        let is_counted = match kind {
            "sent" | "error" => true,
            "msg" => frame["sender_id"] != user,
            "read" => subject != user,
            "typing" => subject != user && frame["ttl_s"] != 0,
            "presence" => subject.starts_with(VISITOR) && frame["status"] == "online",
            _ => false,
        };
        if is_counted {
            frames.add(kind);
        }
        if is_counted && kind == "msg" {
            socket.try_say(&json!({"t": "read", "thread_id": frame["thread_id"], "up_to": frame["id"]})).await;
        }
    }
}
