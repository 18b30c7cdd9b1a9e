//! An in-process fake cluster for tests, with fault injection.
//!
//! It implements the part of the API that the client needs, and has a single thread, [`THREAD`].
//!
//! # Design
//!
//! Owns: fake nodes with shared state, which tests can inspect and modify.
//! Must not know: the real cluster's implementation.
//! Invariants: a committed message is lost only by [`FakeCluster::roll_back`], and each device receives only its own envelopes.

#![allow(clippy::unwrap_used, reason = "only tests run this, and what they get wrong is to be loud")]
#![allow(clippy::missing_panics_doc, reason = "the same")]

mod files;
mod history;
mod http;
mod keys;
mod socket;

pub use files::FakeFile;

use crate::address::{ServerUrl, Servers};
use crate::token::{Mint, NoToken, TokenSource};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use messenger_proto::ids::{DeviceId, MessageId, UserId};
use serde_json::{Value, json};
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::net::TcpListener;
use tokio::sync::{broadcast, watch};
use tokio::task::JoinHandle;

/// The id of the fake cluster's only thread.
pub const THREAD: &str = "6f1b1f6e-4c0a-8d7e-9a57-0123456789ab";
/// The timestamp that the fake cluster uses for everything.
pub const NOW: &str = "2030-01-01T10:00:00.000Z";

/// A fault to inject into the next request or connection.
#[derive(Debug, Clone)]
pub enum Fault {
    /// The request is rejected with this HTTP status and error code, and has no effect.
    Refuse(u16, &'static str),
    /// The request is executed, but its response is lost.
    LoseAnswer,
    /// This many messages from `bob` are committed, and their frames sent, before the response to a send.
    Crowd(usize),
    /// A message from `bob` is committed before the sent one, but its frame arrives after the response.
    Overtake,
    /// The socket is closed with this code after `hello`.
    Close(u16),
}

/// A user and one of their devices.
pub type Who = (UserId, DeviceId);

/// The state that all nodes of a [`FakeCluster`] share.
#[derive(Default)]
pub struct Memory {
    /// Every message, with all its envelopes.
    pub messages: Vec<Value>,
    by_key: HashMap<String, Value>,
    /// The idempotency key of every send attempt, in order.
    pub keys: Vec<String>,
    /// The faults that have yet to be injected, in order.
    pub faults: VecDeque<Fault>,
    /// The frames that clients sent. Each has an additional `from` field with the user's id.
    pub frames: Vec<Value>,
    /// The `last_seen_id` parameter of each realtime connection.
    pub resumes: Vec<Option<String>>,
    /// The number of TCP connections that have been accepted.
    pub connections: usize,
    /// The maximum number of events to replay. If a device missed more, it receives a `gap` and only the newest ones.
    pub replayed_max: Option<usize>,
    /// The user ids of the thread's members.
    pub members: Vec<String>,
    /// Usernames, by user id.
    pub usernames: BTreeMap<String, String>,
    /// The user's message requests, as entries of the thread list.
    pub requests: Vec<Value>,
    /// The published keys by user id and device id, excluding one-time prekeys that have been claimed.
    pub devices: BTreeMap<(String, String), Value>,
    /// The uploaded files, by id.
    pub files: BTreeMap<String, FakeFile>,
    /// One user's private data entries. With `None`, the cluster does not provide the routes for them.
    pub data: Option<BTreeMap<String, Value>>,
    /// The position that each connection and each send over REST presented.
    pub positions: Vec<Option<String>>,
    history: history::History,
    events: Vec<Value>,
    acked: HashMap<Who, usize>,
}

struct Shared {
    memory: Mutex<Memory>,
    /// A frame, and its place among the events if it is one of them.
    live: broadcast::Sender<(Option<usize>, Value)>,
    changed: watch::Sender<u64>,
}

type Node = Arc<Shared>;

/// A set of fake nodes that listen on the loopback interface. Dropping it stops them.
pub struct FakeCluster {
    shared: Node,
    nodes: Vec<(ServerUrl, JoinHandle<()>)>,
}

impl FakeCluster {
    /// Starts `nodes` nodes on free ports. The thread's members are `alice` and `bob`.
    pub async fn start(nodes: usize) -> Self {
        let members = vec!["alice".to_owned(), "bob".to_owned()];
        let shared = Arc::new(Shared {
            memory: Mutex::new(Memory { members, ..Memory::default() }),
            live: broadcast::channel(4096).0,
            changed: watch::channel(0).0,
        });
        let mut cluster = Self { shared, nodes: Vec::new() };
        for _ in 0..nodes {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let url = listener.local_addr().unwrap().to_string().parse().unwrap();
            let task = tokio::spawn(http::serve(listener, Arc::clone(&cluster.shared)));
            cluster.nodes.push((url, task));
        }
        cluster
    }

    /// Returns the addresses of the nodes.
    #[must_use]
    pub fn servers(&self) -> Servers {
        Servers::new(self.nodes.iter().map(|(url, _)| url.clone()).collect()).unwrap()
    }

    /// Returns an address that refuses connections, followed by the addresses of the nodes. Use it to test failover.
    pub async fn servers_after_a_dead_one(&self) -> Servers {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let dead = listener.local_addr().unwrap().to_string().parse().unwrap();
        drop(listener);
        Servers::new([dead].into_iter().chain(self.servers().all().iter().cloned()).collect()).unwrap()
    }

    /// Locks and returns the shared state.
    pub fn memory(&self) -> MutexGuard<'_, Memory> {
        self.shared.memory.lock().unwrap()
    }

    /// Queues a fault.
    pub fn fault(&self, fault: Fault) {
        self.memory().faults.push_back(fault);
    }

    /// Waits until `done` returns `Some`, and returns that value. It panics after 20 seconds.
    pub async fn until<T>(&self, mut done: impl FnMut(&Memory) -> Option<T>) -> T {
        let mut changed = self.shared.changed.subscribe();
        let wait = async {
            loop {
                changed.borrow_and_update();
                if let Some(found) = done(&self.memory()) {
                    return found;
                }
                changed.changed().await.unwrap();
            }
        };
        tokio::time::timeout(std::time::Duration::from_secs(20), wait).await.expect("within 20 s")
    }

    /// Commits an unencrypted message from the `phone` device of `sender`, and sends it to all sockets.
    #[allow(clippy::must_use_candidate, reason = "it is called for what it does")]
    pub fn say(&self, sender: &str, text: &str) -> MessageId {
        let body = json!({"client_seq": 1, "ciphertext": encoded(text)});
        id_of(&commit(&self.shared, sender, "phone", THREAD, &body))
    }

    /// Commits a message with the given request body from the given device.
    #[allow(clippy::must_use_candidate, reason = "it is called for what it does")]
    pub fn put(&self, who: &Who, body: &Value) -> MessageId {
        id_of(&commit(&self.shared, who.0.as_str(), who.1.as_str(), THREAD, body))
    }

    /// Commits an event other than a message: an `edit`, `del` or `reaction` frame.
    pub fn change(&self, frame: Value) {
        self.shared.append(frame);
    }

    /// Sends a frame to all sockets without storing it for replay.
    pub fn show(&self, frame: Value) {
        let _ = self.shared.live.send((None, frame));
    }

    /// Sends the frame of a committed message again, to simulate a duplicate.
    pub fn repeat(&self, id: MessageId) {
        let found = self.memory().messages.iter().find(|m| m["id"] == id.to_string()).cloned();
        self.show(framed("msg", found.unwrap()));
    }
}

impl Drop for FakeCluster {
    fn drop(&mut self) {
        for (_, task) in &self.nodes {
            task.abort();
        }
    }
}

impl Shared {
    fn note(&self) {
        self.changed.send_modify(|version| *version += 1);
    }

    fn rest_fault(&self) -> Option<Fault> {
        let mut memory = self.memory.lock().unwrap();
        match memory.faults.front() {
            Some(Fault::Close(_)) | None => None,
            Some(_) => memory.faults.pop_front(),
        }
    }

    fn append(&self, frame: Value) {
        let mut memory = self.memory.lock().unwrap();
        memory.events.push(frame.clone());
        let place = memory.events.len() - 1;
        // Under the lock, so that frames are shown in the order of the events.
        let _ = self.live.send((Some(place), frame));
        drop(memory);
        self.note();
    }
}

struct Bearer(Who);

impl Mint for Bearer {
    fn mint(&self) -> Result<String, NoToken> {
        let claims = json!({"sub": self.0.0.as_str(), "did": self.0.1.as_str()}).to_string();
        Ok(format!("e30.{}.e30", URL_SAFE_NO_PAD.encode(claims)))
    }
}

/// Returns a source of unsigned tokens for a device, which the fake cluster accepts.
#[must_use]
pub fn minted_for(who: Who) -> TokenSource {
    TokenSource::Minted(Arc::new(Bearer(who)))
}

/// Like [`minted_for`], for the user's `phone` device.
#[must_use]
pub fn minted(user: &str) -> TokenSource {
    minted_for((UserId::new(user).unwrap(), DeviceId::new("phone").unwrap()))
}

/// Encodes text as base64, which is how the API represents a ciphertext.
#[must_use]
pub fn encoded(text: &str) -> String {
    STANDARD.encode(text)
}

fn id_of(message: &Value) -> MessageId {
    message["id"].as_str().unwrap().parse().unwrap()
}

fn framed(t: &str, mut body: Value) -> Value {
    body["t"] = json!(t);
    body
}

/// What a device is shown of a message or frame.
fn shown_to(who: &Who, mut body: Value) -> Value {
    let Some(members) = body.as_object_mut() else { return body };
    if let Some(Value::Array(envelopes)) = members.remove("envelopes") {
        let own = envelopes.into_iter().find(|e| e["user_id"] == who.0.as_str() && e["device_id"] == who.1.as_str());
        members.insert("ciphertext".into(), own.map_or(Value::Null, |envelope| envelope["ciphertext"].clone()));
    }
    body
}

fn commit(node: &Shared, sender: &str, device: &str, thread: &str, body: &Value) -> Value {
    let mut memory = node.memory.lock().unwrap();
    let seq = memory.messages.len() + 1;
    let id = MessageId(((seq + memory.history.lost.len()) as u128) << 64);
    let mut message = json!({"id": id.to_string(), "thread_id": thread, "seq": seq,
        "sender_id": sender, "sender_device_id": device, "client_seq": body["client_seq"],
        "ciphertext": body["ciphertext"], "content_type": "text", "created_at": NOW, "deleted": false});
    if body["envelopes"].is_array() {
        message["envelopes"] = body["envelopes"].clone();
    }
    if body["attachments"].is_array() {
        message["attachments"] = body["attachments"].clone();
    }
    for member in ["content", "reply_to_msg_id", "root_id", "mentions", "mention_all"] {
        if let Some(value) = body.get(member) {
            message[member] = value.clone();
        }
    }
    memory.messages.push(message.clone());
    drop(memory);
    node.append(framed("msg", message.clone()));
    message
}

/// Commits under a key, or finds what was committed under it; the problem when the envelopes don't fit the devices.
fn commit_once(node: &Shared, key: &str, who: &Who, thread: &str, body: &Value) -> Result<(Value, bool), Value> {
    let mut memory = node.memory.lock().unwrap();
    memory.keys.push(key.to_owned());
    if let Some(first) = memory.by_key.get(key) {
        return Ok((shown_to(who, first.clone()), true));
    }
    if let Some(problem) = keys::mismatch(&memory, who, body) {
        drop(memory);
        node.note();
        return Err(problem);
    }
    drop(memory);
    let message = commit(node, who.0.as_str(), who.1.as_str(), thread, body);
    node.memory.lock().unwrap().by_key.insert(key.to_owned(), message.clone());
    Ok((shown_to(who, message), false))
}
