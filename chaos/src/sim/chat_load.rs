//! The load whose cost per message is measured: pairs of users, in which one sends and the other receives and acknowledges.
//!
//! Owns: the load's options, its clients, and their warm-up.
//! Must not know: what is counted.

use super::scale::settle;
use super::world::{BASE_PORT, TURN, World};
use crate::links::Topology;
use clap::Args;
use messenger_tests::cluster::{Endpoints, Size};
use messenger_tests::device::{Device, base64};
use messenger_tests::socket::{Next, Socket};
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

/// The number of nodes, each of which has a replica of every shard.
pub(super) const NODES: u16 = 3;
/// The longest wait for a frame, in simulated time.
const WITHIN: Duration = Duration::from_secs(30);
/// A sender on a socket acknowledges this many frames at once.
const ACK_EVERY: u64 = 64;
/// Messages of each pair that are not counted.
const WARM_UP: u64 = 3;
/// Long enough for the nodes to store the last acknowledgements.
pub(super) const DRAIN: Duration = Duration::from_millis(300);
/// The first node's peer port.
const PEER_PORT: u16 = BASE_PORT + 100;

/// Closed-loop senders, each with a separate thread and an online receiver.
#[derive(Debug, Clone, Copy, Args)]
pub struct Load {
    /// Number of senders
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=4_096))]
    pub clients: u32,
    /// Number of measured messages per sender
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    pub messages: u64,
    /// Send over a socket with this many messages in flight per sender [default: send over HTTP]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=256))]
    pub in_flight: Option<u64>,
    /// Pause of each sender after a response; from 60 ms, each acknowledgement is stored separately, as in real chats
    #[arg(long, value_name = "MS", default_value_t = 0)]
    pub pause: u64,
    /// Message size in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 256)]
    pub payload: usize,
    /// Number of shards
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..=256))]
    pub shards: u32,
}

impl Load {
    /// The number of measured messages.
    pub(super) fn total(self) -> u64 {
        u64::from(self.clients) * self.messages
    }

    /// The options that describe this load to another process.
    pub(super) fn arguments(self) -> Vec<String> {
        let Self { clients, messages, in_flight, pause, payload, shards } = self;
        let mut all = vec![
            format!("--clients={clients}"),
            format!("--messages={messages}"),
            format!("--pause={pause}"),
            format!("--payload={payload}"),
            format!("--shards={shards}"),
        ];
        all.extend(in_flight.map(|count| format!("--in-flight={count}")));
        all
    }
}

/// Starts a cluster in a directory that the launcher has prepared, and waits until it has settled.
pub(super) fn start_cluster(home: &Path, shards: u32) -> (World, Arc<Endpoints>) {
    let (mut world, cluster) = World::new(home, Size { nodes: NODES, shards }, TURN);
    let topology = Topology { peers: PEER_PORT, nodes: NODES, proxied: 0 };
    world.page.lay_ways(topology).expect("the machine's page is writable");
    let cluster = world.live(async move {
        settle(&cluster).await;
        cluster
    });
    (world, cluster)
}

/// The connected clients of a load.
pub(super) struct Pairs {
    pairs: Vec<Pair>,
    load: Load,
}

impl Pairs {
    /// Starts a cluster in a directory that the launcher has prepared, connects the clients, and sends the warm-up.
    pub(super) fn start(home: &Path, load: Load) -> (World, Self) {
        let (mut world, cluster) = start_cluster(home, load.shards);
        let pairs = world.live(async move {
            all((0..load.clients).map(|number| Pair::connect(Arc::clone(&cluster), number, load))).await
        });
        let warm = Self { pairs, load: Load { messages: WARM_UP, ..load } }.run(&mut world);
        (world, Self { load, ..warm })
    }

    /// Runs the simulation until every message is delivered and acknowledged.
    pub(super) fn run(self, world: &mut World) -> Self {
        let Self { pairs, load } = self;
        world.live(async move {
            let pairs = all(pairs.into_iter().map(move |pair| pair.chat(load))).await;
            tokio::time::sleep(DRAIN).await;
            Self { pairs, load }
        })
    }
}

struct Pair {
    sender: Sender,
    receiver: Socket,
    /// Spreads the senders over the pause.
    offset: Duration,
}

impl Pair {
    async fn connect(cluster: Arc<Endpoints>, number: u32, load: Load) -> Self {
        let node = |number: u32| u16::try_from(number % u32::from(NODES)).map_or(1, |node| node + 1);
        let device = cluster.device(node(number), &format!("sender-{number}"), "phone");
        let reader = format!("reader-{number}");
        let thread = device.one_to_one(&reader).await;
        let socket = if load.in_flight.is_some() { Some(device.connect().await) } else { None };
        let mut receiver = cluster.device(node(number / u32::from(NODES)), &reader, "phone").connect().await;
        receiver.catch_up().await;
        let offset = Duration::from_millis(load.pause) * number / load.clients;
        Self { sender: Sender { device, thread, socket, frames: 0, sent: 0 }, receiver, offset }
    }

    async fn chat(mut self, load: Load) -> Self {
        tokio::time::sleep(self.offset).await;
        tokio::join!(self.sender.send(load), receive(&mut self.receiver, load.messages));
        self
    }
}

async fn receive(socket: &mut Socket, messages: u64) {
    let mut received = 0;
    while received < messages {
        let frame = next_frame(socket).await;
        if frame["t"] == "msg" {
            received += 1;
            acknowledge(socket, &frame).await;
        }
    }
}

async fn next_frame(socket: &mut Socket) -> Value {
    let Next::Frame(frame) = socket.next_within(WITHIN).await else { panic!("no frame arrived") };
    assert_ne!(frame["t"], "error", "{frame}");
    frame
}

async fn acknowledge(socket: &mut Socket, frame: &Value) {
    let ack = json!({"t": "client_ack", "frame_seq": frame["frame_seq"]});
    assert!(socket.try_say(&ack).await, "the connection is open");
}

struct Sender {
    device: Device,
    thread: String,
    socket: Option<Socket>,
    /// Frames received so far.
    frames: u64,
    sent: u64,
}

impl Sender {
    async fn send(&mut self, load: Load) {
        let text = "x".repeat(load.payload);
        let (first, last) = (self.sent + 1, self.sent + load.messages);
        self.sent = last;
        let pause = || async move {
            if load.pause > 0 {
                tokio::time::sleep(Duration::from_millis(load.pause)).await;
            }
        };
        let Some(socket) = &mut self.socket else {
            for number in first..=last {
                let key = format!("{}-{number}", self.thread);
                let response = self.device.try_send(&self.thread, &key, number, &text).await.expect("a response");
                assert_eq!(response.status, 202, "{response:?}");
                pause().await;
            }
            return;
        };
        let ciphertext = base64(&text);
        let (mut next, mut confirmed) = (first, 0);
        while confirmed < load.messages {
            while next <= last && next - first - confirmed < load.in_flight.unwrap_or(1) {
                let frame = json!({"t": "send", "request_id": next.to_string(), "thread_id": self.thread,
                    "client_seq": next, "ciphertext": ciphertext});
                assert!(socket.try_say(&frame).await, "the connection is open");
                next += 1;
            }
            let frame = next_frame(socket).await;
            self.frames += 1;
            if self.frames.is_multiple_of(ACK_EVERY) {
                acknowledge(socket, &frame).await;
            }
            if frame["t"] == "sent" {
                confirmed += 1;
                pause().await;
            }
        }
    }
}

async fn all<T: 'static>(each: impl Iterator<Item = impl Future<Output = T> + 'static>) -> Vec<T> {
    let mut tasks = JoinSet::new();
    for one in each {
        tasks.spawn_local(one);
    }
    tasks.join_all().await
}
