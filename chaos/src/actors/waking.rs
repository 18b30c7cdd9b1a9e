//! Workload for waking: a phone that connects several times between two messages, so that its thread is usually unchanged.
//!
//! Owns: the thread, its sender, the phone's connections, and what they observe.
//! Must not know: which faults are injected, or how a node recognizes an unchanged thread.
//! Invariants: sends and connections take turns, and the phone never reads a message.

use super::Stage;
use crate::caller::{self, Caller, End};
use crate::history::waking::Wake;
use crate::workload::Actor;
use messenger_client::{Draft, Rest};
use messenger_proto::ids::{ClientSeq, ThreadId};
use messenger_tests::device::{Device, number};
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
const SLEEPER: &str = "sleeper";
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

/// The running workload.
pub struct WakingActors(JoinHandle<Vec<Wake>>);

impl WakingActors {
    /// Creates the thread and starts.
    pub async fn start(stage: &Stage) -> Self {
        let thread = stage.cluster.device(1, SENDER, "hand").group("alarms", &[SLEEPER]).await;
        Self(tokio::spawn(alternate(stage.clone(), caller::thread_id(&thread))))
    }

    /// Waits for the end of the load, and returns the observations.
    ///
    /// # Panics
    /// If a send was rejected permanently.
    pub async fn finish(self) -> Vec<Wake> {
        self.0.await.expect("the phone stops with the load")
    }
}

async fn alternate(stage: Stage, thread: ThreadId) -> Vec<Wake> {
    let sender = Caller::new(&stage.cluster, SENDER, "hand", stage.clock);
    let (mut random, mut phone) = (stage.seed.actor(Actor::Sleeper, 0), Phone::new(&stage));
    for client_seq in (1..).take_while(|client_seq| *client_seq <= MESSAGES_MIN || stage.goes_on()) {
        let draft = &Draft { key: format!("alarm-{client_seq}"), ..Draft::new(ClientSeq(client_seq), "wake up") };
        match sender.insist(&mut random, 0.0, |rest: Rest| async move { rest.send(thread, draft).await }).await.end {
            End::Done(accepted) => drop(phone.sent.insert(accepted.message.seq)),
            End::Refused(problem) => panic!("a send was rejected: {problem}"),
            End::GivenUp => {}
        }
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

/// The sleeper's device, and its observations.
struct Phone {
    /// One client for each node.
    clients: Vec<Device>,
    lister: Caller,
    /// The `seq` of the messages that were acknowledged to their sender, and of those that the phone has received.
    sent: BTreeSet<u64>,
    received: BTreeSet<u64>,
    wakes: Vec<Wake>,
}

impl Phone {
    fn new(stage: &Stage) -> Self {
        Self {
            clients: stage.cluster.nodes().map(|node| stage.cluster.device(node, SLEEPER, "phone")).collect(),
            lister: Caller::new(&stage.cluster, SLEEPER, "phone", stage.clock),
            sent: BTreeSet::new(),
            received: BTreeSet::new(),
            wakes: Vec::new(),
        }
    }

    /// Sleeps, connects to a random node, and lists the threads. Returns whether `caught_up` arrived.
    async fn wake(&mut self, stage: &Stage, random: &mut StdRng) -> bool {
        stage.pause(random, SLEEP).await;
        let (at, client) = (stage.clock.now(), &self.clients[random.random_range(0..self.clients.len())]);
        let receive = |message: &Value| self.received.extend([number(message, "seq")]);
        let has_caught_up = matches!(timeout(WAKE_WITHIN, catch_up(client, None, receive)).await, Ok(Some(_)));
        let missed = has_caught_up.then(|| self.sent.difference(&self.received).copied().collect());
        let page = self.lister.ask(random, |rest: Rest| async move { rest.threads(None, None).await }).await;
        let unread = page.map(|(_, page, _)| page.threads.first().map_or(0, |thread| thread.unread_count));
        self.wakes.push(Wake { at, sent: self.sent.len(), missed, unread });
        has_caught_up
    }
}

/// Connects, passes the replayed messages to `receive`, acknowledges them and closes. Returns the `caught_up` frame if it arrived.
pub(crate) async fn catch_up(
    phone: &Device,
    resume_id: Option<&str>,
    mut receive: impl FnMut(&Value),
) -> Option<Value> {
    let resume = resume_id.map(|id| format!("&resume_id={id}")).unwrap_or_default();
    let request = handshake(phone.http.addr(), &format!("device_id={}{resume}", phone.device), Some(&phone.token));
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
