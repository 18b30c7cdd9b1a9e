//! Clients of a simulation of three zones.
//!
//! Owns: the pairs of users, their schedule, and the times that they observe.
//! Must not know: the network, or the nodes' settings.
//! Invariants: a delivery is timed from when its send was due, so a slow send also counts against the following ones. Senders and
//! receivers cover all combinations of zones.

use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{Device, text_of};
use messenger_tests::socket::Socket;
use std::cell::Cell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

/// The interval between two messages of a pair.
const PERIOD: Duration = Duration::from_secs(1);
/// How long the load runs before a zone is lost.
const BEFORE_LOSS: Duration = Duration::from_secs(2);

/// A sender, a receiver and their thread.
pub(super) struct Pair {
    sender: Device,
    receiver: Device,
    thread: String,
    /// Its offset within [`PERIOD`].
    phase: Duration,
    /// The `client_seq` of its last message.
    sent: Cell<u64>,
}

impl Pair {
    pub(super) async fn create(cluster: &Endpoints, count: u16) -> Vec<Rc<Self>> {
        let (nodes, mut creating) = (cluster.size().nodes, JoinSet::new());
        for number in 0..count {
            let sender = cluster.device(number % nodes + 1, &format!("sender-{number}"), "phone");
            let receiver = cluster.device(number / nodes % nodes + 1, &format!("receiver-{number}"), "phone");
            creating.spawn_local(async move {
                let thread = sender.one_to_one(&format!("receiver-{number}")).await;
                let phase = PERIOD * u32::from(number) / u32::from(count);
                Rc::new(Self { sender, receiver, thread, phase, sent: Cell::new(0) })
            });
        }
        creating.join_all().await
    }

    /// Sends a message, and retries it until it is accepted.
    async fn send(&self, through: &Device, text: &str) {
        self.sent.set(self.sent.get() + 1);
        let (number, deadline) = (self.sent.get(), Instant::now() + messenger_tests::wait::PATIENCE);
        let key = format!("{}-{number}", self.thread);
        loop {
            let response = through.try_send(&self.thread, &key, number, text).await.expect("the node responds");
            if response.status != 503 || Instant::now() > deadline {
                return assert_eq!(response.status, 202, "{response:?}");
            }
            tokio::time::sleep(messenger_tests::wait::PAUSE).await;
        }
    }

    /// Exchanges `count` messages, and returns the time that each took to arrive.
    async fn exchange(self: Rc<Self>, mut socket: Socket, start: Instant, count: u32) -> Vec<Duration> {
        let due = |number: u32| start + self.phase + PERIOD * number;
        let sending = async {
            for number in 0..count {
                sleep_until(due(number)).await;
                self.send(&self.sender, &number.to_string()).await;
            }
        };
        let receiving = async {
            let mut latencies = Vec::new();
            for number in 0..count {
                let frame = socket.next_of("msg").await;
                latencies.push(due(number).elapsed());
                assert_eq!(text_of(&frame), number.to_string(), "messages arrive once and in order");
                socket.ack(&frame).await;
            }
            latencies
        };
        tokio::join!(sending, receiving).1
    }
}

/// Runs the steady load, and returns the delivery time of every message.
pub(super) async fn deliveries(pairs: &[Rc<Pair>], seconds: u32) -> Vec<Duration> {
    let mut connecting = JoinSet::new();
    for pair in pairs.iter().cloned() {
        connecting.spawn_local(async move {
            let mut socket = pair.receiver.connect().await;
            socket.catch_up().await;
            (pair, socket)
        });
    }
    let connected = connecting.join_all().await;
    let (start, mut exchanging) = (Instant::now(), JoinSet::new());
    for (pair, socket) in connected {
        exchanging.spawn_local(pair.exchange(socket, start, seconds));
    }
    exchanging.join_all().await.concat()
}

/// Sends through `survivors`, and calls `lose` after [`BEFORE_LOSS`]. Returns the time from then until every pair has had a send
/// accepted that began after the loss.
pub(super) async fn resumed_after(pairs: &[Rc<Pair>], survivors: &[SocketAddr], lose: impl FnOnce()) -> Duration {
    let (start, mut sending) = (Instant::now(), JoinSet::new());
    let lost_at = start + BEFORE_LOSS;
    for (pair, node) in pairs.iter().cloned().zip(survivors.iter().cycle()) {
        let through = pair.sender.at(*node);
        sending.spawn_local(async move {
            let mut due = start + pair.phase;
            loop {
                sleep_until(due).await;
                pair.send(&through, "outage").await;
                if due > lost_at {
                    return lost_at.elapsed();
                }
                due += PERIOD;
            }
        });
    }
    sleep_until(lost_at).await;
    lose();
    sending.join_all().await.into_iter().max().unwrap_or_default()
}
