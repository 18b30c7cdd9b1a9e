//! Workload for starvation: one message per second, and one device on every node that waits for it.
//!
//! Owns: these devices' connections, and their observations.
//! Must not know: which faults are injected.
//! Invariants: a device never closes its connection, and always returns to the same node.

use crate::history::starvation::{Beat, Witness};
use http::Method;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::Device;
use messenger_tests::socket::{Next, Socket, handshake};
use serde_json::json;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout_at};

const BEAT: Duration = Duration::from_secs(1);
const SENDER: &str = "metronome";
const RECEIVER: &str = "witness";

/// The devices. Dropping this closes their connections.
pub struct StarvationActors(Vec<Station>);

/// The clients of one node.
struct Station {
    thread: String,
    sender: Device,
    receiver: Device,
    socket: Option<Socket>,
    witness: Witness,
}

impl StarvationActors {
    /// Creates the thread, and connects a device to every node.
    pub async fn connect(cluster: &Endpoints) -> Self {
        let (thread, mut stations) = (cluster.device(1, SENDER, "hand").group("beats", &[RECEIVER]).await, Vec::new());
        for node in cluster.nodes() {
            let receiver = cluster.device(node, RECEIVER, &format!("ear-{node}"));
            let mut socket = receiver.connect().await;
            socket.catch_up().await;
            let (sender, witness) = (cluster.device(node, SENDER, "hand"), Witness { node, beats: Vec::new() });
            stations.push(Station { thread: thread.clone(), sender, receiver, socket: Some(socket), witness });
        }
        Self(stations)
    }

    /// Sends and observes one message per beat, while `continues` returns true for the number of beats so far.
    pub async fn observe(self, continues: impl Fn(usize) -> bool) -> Vec<Witness> {
        let (mut stations, mut beats) = (self.0, 0);
        while continues(beats) {
            beats += 1;
            let (end, mut running) = (Instant::now() + BEAT, JoinSet::new());
            for station in stations {
                running.spawn(station.beat(beats as u64, end));
            }
            stations = running.join_all().await;
        }
        stations.into_iter().map(|station| station.witness).collect()
    }
}

impl Station {
    async fn beat(mut self, number: u64, end: Instant) -> Self {
        // Every node gets the same message with the same key, so one healthy node is enough.
        let key = format!("beat-{number}");
        let (_sent, live, beat) = tokio::join!(
            timeout_at(end, self.sender.try_send(&self.thread, &key, number, "beat")),
            timeout_at(end, self.receiver.http.request(Method::GET, "/livez", &[], "")),
            listen(&self.receiver, &mut self.socket, end),
        );
        // A paused process cannot close anything. Clients detect it by the missing pings.
        let is_paused = beat == Beat::Silent && !matches!(live, Ok(Ok(_)));
        self.witness.beats.push(if is_paused { Beat::Released } else { beat });
        sleep_until(end).await;
        self
    }
}

async fn listen(device: &Device, connection: &mut Option<Socket>, end: Instant) -> Beat {
    let Some(socket) = connection else {
        let request = handshake(device.http.addr(), &format!("device_id={}", device.device), Some(&device.token));
        *connection = timeout_at(end, Socket::try_open(device.http.addr(), request)).await.ok().and_then(Result::ok);
        return Beat::Released;
    };
    let mut beat = Beat::Silent;
    loop {
        match socket.next_within(end.saturating_duration_since(Instant::now())).await {
            Next::Frame(frame) if frame["t"] == "msg" => {
                beat = Beat::Received;
                socket.try_say(&json!({"t": "client_ack", "frame_seq": frame["frame_seq"]})).await;
            }
            Next::Frame(_) => {}
            Next::Silence => return beat,
            Next::Closed(_) => {
                *connection = None;
                return Beat::Released;
            }
        }
    }
}
