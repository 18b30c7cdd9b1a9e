//! Workload for presence: a group with one member on every node, and visitors who connect and disconnect.
//!
//! Owns: these users' connections, and the wait for their displays to converge.
//! Must not know: which faults are injected.
//! Invariants: a user always connects to the same node, so every side of a partition has clients. A resident reconnects only when its
//! node closes the connection, because a new connection would hide a lost update.

use super::Stage;
use crate::history::presence::{Displays, Presence};
use crate::oracle::presence::CONVERGES_WITHIN;
use crate::workload::Actor;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{Device, text};
use messenger_tests::socket::{Next, Socket, handshake};
use messenger_tests::wait;
use rand::RngExt;
use serde_json::json;
use std::ops::Range;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

const VISITORS: usize = 3;
/// The length of a visit or an absence, in milliseconds. Some absences exceed the 10 s in which a user stays online.
const VISIT: Range<u64> = 1_000..25_000;
/// The time between two attempts to connect.
const RETRY: Duration = Duration::from_millis(500);

/// The members of the group. Dropping this closes their connections.
pub struct PresenceActors {
    members: Vec<String>,
    displays: Displays,
    connections: JoinSet<()>,
}

fn resident(node: u16) -> String {
    format!("resident-{node}")
}

fn visitor(number: usize) -> String {
    format!("visitor-{number}")
}

impl PresenceActors {
    /// Creates the group, with no member connected.
    pub async fn new(cluster: &Endpoints) -> Self {
        let members: Vec<String> = cluster.nodes().map(resident).chain((0..VISITORS).map(visitor)).collect();
        let others: Vec<&str> = members[1..].iter().map(String::as_str).collect();
        let group = cluster.device(1, &members[0], "phone").group("presence", &others).await;
        // Presence is published to the threads that a user's index lists at that time.
        for member in &members {
            let device = cluster.device(1, member, "phone");
            let is_listed =
                async || (device.get("/v1/threads").await.json()["threads"][0]["id"] == group).then_some(());
            wait::eventually("the group is listed", is_listed).await;
        }
        Self { members, displays: Displays::default(), connections: JoinSet::new() }
    }

    /// Connects all residents, and starts the visits. When the load ends, visitors keep their status.
    pub async fn start(stage: &Stage) -> Self {
        let mut actors = Self::new(&stage.cluster).await;
        let nodes: Vec<u16> = stage.cluster.nodes().collect();
        for node in &nodes {
            actors.connect(&stage.cluster, *node);
        }
        for number in 0..VISITORS {
            let (stage, mut random) = (stage.clone(), stage.seed.actor(Actor::PresenceVisitor, number));
            let member = actors.member(&stage.cluster, nodes[random.random_range(0..nodes.len())], &visitor(number));
            let mut next_change = async move || {
                stage.pause(&mut random, VISIT).await;
                if !stage.goes_on() {
                    std::future::pending::<()>().await;
                }
            };
            actors.connections.spawn(async move {
                loop {
                    tokio::select! {
                        biased;
                        () = next_change() => member.displays.disconnect(&member.device.user),
                        () = member.stay() => {}
                    }
                    next_change().await;
                }
            });
        }
        actors
    }

    /// Connects the resident of a node.
    pub fn connect(&mut self, cluster: &Endpoints, node: u16) {
        let member = self.member(cluster, node, &resident(node));
        self.connections.spawn(async move { member.stay().await });
    }

    fn member(&self, cluster: &Endpoints, node: u16, user: &str) -> Member {
        let contacts = self.members.iter().filter(|other| *other != user).cloned().collect();
        Member { device: cluster.device(node, user, "phone"), contacts, displays: self.displays.clone() }
    }

    /// Waits until exactly the residents of `nodes` are connected, and then until all displays are correct or the time is up.
    ///
    /// # Panics
    /// When a resident cannot connect.
    pub async fn converge(&self, cluster: &Endpoints, nodes: &[u16]) -> Presence {
        let is_as_expected = |node| self.displays.is_connected(&resident(node)) == nodes.contains(&node);
        wait::eventually("the residents are connected", async || cluster.nodes().all(is_as_expected).then_some(()))
            .await;
        let deadline = Instant::now() + CONVERGES_WITHIN;
        loop {
            let wrong = self.displays.wrong();
            if wrong.is_empty() || Instant::now() >= deadline {
                let viewers = self.members.iter().filter(|member| self.displays.is_connected(member)).count();
                return Presence { compared: viewers * (self.members.len() - 1), wrong };
            }
            sleep(wait::PAUSE).await;
        }
    }
}

struct Member {
    device: Device,
    contacts: Vec<String>,
    displays: Displays,
}

impl Member {
    /// Stays connected until it is dropped.
    async fn stay(&self) {
        let Device { user, token, http, .. } = &self.device;
        loop {
            let request = handshake(http.addr(), "device_id=phone", Some(token));
            if let Ok(Ok(socket)) = timeout(wait::PATIENCE, Socket::try_open(http.addr(), request)).await {
                self.displays.reconnect(user, &self.contacts);
                self.read(socket).await;
                self.displays.disconnect(user);
            }
            sleep(RETRY).await;
        }
    }

    async fn read(&self, mut socket: Socket) {
        loop {
            match socket.next_within(wait::PATIENCE).await {
                Next::Frame(frame) => {
                    if frame["t"] == "presence" && frame["user_id"] != self.device.user {
                        self.displays.show(&self.device.user, &text(&frame, "user_id"), frame["status"] == "online");
                    }
                    socket.try_say(&json!({"t": "client_ack", "frame_seq": frame["frame_seq"]})).await;
                }
                Next::Silence => {}
                Next::Closed(_) => return,
            }
        }
    }
}
