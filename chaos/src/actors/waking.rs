//! Workload for waking: phones that connect several times between two messages, so that their threads are usually unchanged.
//!
//! Owns: the threads, their sender, the phones' connections, and what they observe.
//! Must not know: which faults are injected, or how a node recognizes an unchanged thread.
//! Invariants: a phone's sends and connections take turns, and it never reads a message.

use super::Stage;
use crate::caller::{self, Caller, End};
use crate::history::waking::Wake;
use crate::workload::Actor;
use messenger_client::{Draft, Rest};
use messenger_proto::ids::{ClientSeq, ThreadId};
use messenger_tests::device::{Device, number};
use messenger_tests::dormancy::{WATCHED, made_dormant};
use messenger_tests::socket::{Next, Socket, handshake};
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::timeout;

const SENDER: &str = "alarm";
/// A phone that receives all activity, and whose thread changes often.
const SLEEPER: Role = Role { user: "sleeper", threads: 1, parameters: "" };
/// A phone whose threads receive messages in turn, so that each has time to become dormant.
const DOZER: Role = Role { user: "dozer", threads: 8, parameters: WATCHED };
/// The first connection receives the message, the second finds the thread unchanged, and the third relies on that.
const WAKES_PER_MESSAGE: usize = 3;
/// This many messages are sent even if the load has already ended.
const MESSAGES_MIN: u64 = 2;
/// The milliseconds between two connections.
const SLEEP: Range<u64> = 200..600;
/// A connection is abandoned after this time.
const WAKE_WITHIN: Duration = Duration::from_secs(10);
/// The most connections after the load has ended. They stop at the first that catches up.
const FINAL_ATTEMPTS: usize = 10;

/// The most connections while a thread is expected to become dormant.
const DORMANCY_ATTEMPTS: usize = 150;

/// A kind of phone.
#[derive(Clone, Copy)]
struct Role {
    user: &'static str,
    threads: usize,
    /// Further parameters of its connections.
    parameters: &'static str,
}

/// The running workload.
pub struct WakingActors(Vec<JoinHandle<Vec<Wake>>>);

impl WakingActors {
    /// Creates the threads and starts.
    pub async fn start(stage: &Stage) -> Self {
        let mut tasks = Vec::new();
        for (number, role) in (0..).zip([SLEEPER, DOZER]) {
            let (phone, random) = (Phone::new(stage, role).await, stage.seed.actor(Actor::Sleeper, number));
            tasks.push(tokio::spawn(alternate(stage.clone(), phone, random)));
        }
        Self(tasks)
    }

    /// Waits for the end of the load, and returns the observations.
    ///
    /// # Panics
    /// If a send was rejected permanently.
    pub async fn finish(self) -> Vec<Wake> {
        let mut wakes = Vec::new();
        for task in self.0 {
            wakes.extend(task.await.expect("the phone stops with the load"));
        }
        wakes
    }
}

async fn alternate(stage: Stage, mut phone: Phone, mut random: StdRng) -> Vec<Wake> {
    for client_seq in (1..).take_while(|client_seq| *client_seq <= MESSAGES_MIN || stage.goes_on()) {
        phone.send_to(client_seq, &mut random).await;
        for _ in (0..WAKES_PER_MESSAGE).take_while(|_| client_seq < MESSAGES_MIN || stage.goes_on()) {
            phone.wake(&stage, &mut random).await;
        }
    }
    // Replays yield to sends, so under load every connection may have been abandoned.
    for _ in 0..FINAL_ATTEMPTS {
        if phone.wake(&stage, &mut random).await {
            break;
        }
    }
    phone.wakes
}

/// Wakes a phone until its thread is dormant, sends it a message, and wakes it again. Returns the observations.
///
/// # Panics
/// If the thread does not become dormant.
pub async fn after_dormancy(stage: &Stage) -> Vec<Wake> {
    let mut phone = Phone::new(stage, Role { threads: 1, ..DOZER }).await;
    let mut random = stage.seed.actor(Actor::Sleeper, 0);
    phone.send_to(1, &mut random).await;
    while made_dormant(&stage.cluster).await == 0 {
        assert!(phone.wakes.len() < DORMANCY_ATTEMPTS, "the thread did not become dormant");
        phone.wake(stage, &mut random).await;
    }
    phone.send_to(2, &mut random).await;
    phone.wake(stage, &mut random).await;
    phone.wakes
}

/// A device, the sender of its messages, and its observations.
struct Phone {
    role: Role,
    threads: Vec<ThreadId>,
    sender: Caller,
    /// One client for each node.
    clients: Vec<Device>,
    lister: Caller,
    /// The `client_seq` of the messages that were acknowledged to their sender, and of those that the phone has received.
    sent: BTreeSet<u64>,
    received: BTreeSet<u64>,
    wakes: Vec<Wake>,
}

impl Phone {
    async fn new(stage: &Stage, role: Role) -> Self {
        let (owner, mut threads) = (stage.cluster.device(1, SENDER, "hand"), Vec::new());
        for number in 0..role.threads {
            threads.push(caller::thread_id(&owner.group(&format!("{} {number}", role.user), &[role.user]).await));
        }
        Self {
            role,
            threads,
            sender: Caller::new(&stage.cluster, SENDER, "hand", stage.clock),
            clients: stage.cluster.nodes().map(|node| stage.cluster.device(node, role.user, "phone")).collect(),
            lister: Caller::new(&stage.cluster, role.user, "phone", stage.clock),
            sent: BTreeSet::new(),
            received: BTreeSet::new(),
            wakes: Vec::new(),
        }
    }

    /// Sends a message to the next of the phone's threads.
    async fn send_to(&mut self, client_seq: u64, random: &mut StdRng) {
        let (thread, key) =
            (self.threads[client_seq as usize % self.threads.len()], format!("{}-{client_seq}", self.role.user));
        let draft = &Draft { key, ..Draft::new(ClientSeq(client_seq), "wake up") };
        match self.sender.insist(random, 0.0, |rest: Rest| async move { rest.send(thread, draft).await }).await.end {
            End::Done(_) => drop(self.sent.insert(client_seq)),
            End::Refused(problem) => panic!("a send was rejected: {problem}"),
            End::GivenUp => {}
        }
    }

    /// Sleeps, connects to a random node, and lists the threads. Returns whether `caught_up` arrived.
    async fn wake(&mut self, stage: &Stage, random: &mut StdRng) -> bool {
        stage.pause(random, SLEEP).await;
        let (at, client) = (stage.clock.now(), &self.clients[random.random_range(0..self.clients.len())]);
        let receive = |message: &Value| self.received.extend([number(message, "client_seq")]);
        let has_caught_up =
            matches!(timeout(WAKE_WITHIN, catch_up(client, self.role.parameters, receive)).await, Ok(Some(_)));
        let missed = has_caught_up.then(|| self.sent.difference(&self.received).copied().collect());
        let page = self.lister.ask(random, |rest: Rest| async move { rest.threads(None, None).await }).await;
        let unread = page.map(|(_, page, _)| page.threads.iter().map(|thread| thread.unread_count).sum());
        self.wakes.push(Wake { at, sent: self.sent.len(), missed, unread });
        has_caught_up
    }
}

/// Connects, passes the replayed messages to `receive`, acknowledges them and closes. Returns the `caught_up` frame if it arrived.
pub(crate) async fn catch_up(phone: &Device, parameters: &str, mut receive: impl FnMut(&Value)) -> Option<Value> {
    let request = handshake(phone.http.addr(), &format!("device_id={}{parameters}", phone.device), Some(&phone.token));
    let mut socket = Socket::try_open(phone.http.addr(), request).await.ok()?;
    while let Next::Frame(frame) = socket.next_within(WAKE_WITHIN).await {
        if frame["t"] == "msg" {
            receive(&frame);
        } else if frame["t"] == "caught_up" {
            socket.try_say(&json!({"t": "client_ack", "frame_seq": frame["frame_seq"]})).await;
            socket.close().await;
            return Some(frame);
        }
    }
    None
}
