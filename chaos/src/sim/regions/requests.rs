//! The requests whose round trips are counted.
//!
//! Owns: the requests, their budgets, and timing them.
//! Must not know: the network, or the nodes' settings.
//! Invariants: a timed request is sent once, and must succeed.

use super::round_trips::Count;
use crate::sim::recorder::NodeRecorder;
use http::Method;
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::{Device, text};
use messenger_tests::http::Http;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How often the counters of calls are read.
const SAMPLES_PER_ROUND_TRIP: u32 = 4;
/// The kinds of calls that a request can wait for at the client's node.
const KINDS: [&str; 5] = ["shard_", "node_", "meta_request", "stream_open", "stream_interest"];

/// Times the requests to one node.
pub(super) struct Stopwatch {
    pub(super) recorder: Rc<NodeRecorder>,
    pub(super) node: u16,
    pub(super) round_trip: Duration,
    /// The wait before each request.
    pub(super) pause: Duration,
    pub(super) counts: Vec<Count>,
}

impl Stopwatch {
    /// The node's calls so far, by kind.
    fn totals(&self) -> BTreeMap<String, u64> {
        let calls = self.recorder.calls.borrow();
        let relevant = calls.iter().filter(|(kind, _)| KINDS.iter().any(|prefix| kind.starts_with(prefix)));
        relevant.map(|(kind, series)| (kind.clone(), series.of(self.node))).collect()
    }

    async fn time<T>(&mut self, name: &str, budget: u32, request: impl Future<Output = T>) -> T {
        sleep(self.pause).await;
        let (start, mut request) = (Instant::now(), Box::pin(request));
        let (mut before, mut calls) = (self.totals(), Vec::new());
        let response = loop {
            let at = start.elapsed().div_duration_f64(self.round_trip);
            if let Ok(response) = timeout(self.round_trip / SAMPLES_PER_ROUND_TRIP, &mut request).await {
                break response;
            }
            for (kind, total) in self.totals() {
                let added = total - before.insert(kind.clone(), total).unwrap_or_default();
                if added > 0 {
                    calls.push(format!("at {at:.1}: {added} {kind}"));
                }
            }
        };
        let round_trips = start.elapsed().div_duration_f64(self.round_trip);
        self.counts.push(Count { name: name.to_owned(), round_trips, budget, calls });
        response
    }
}

async fn authenticate(http: &Http, path: &str, username: &str, status: u16) -> Value {
    let body = json!({"username": username, "password": "correct horse battery"}).to_string();
    let response = http.request(Method::POST, path, &[("content-type", "application/json")], body).await;
    response.expect("the node responds").expect(status)
}

/// Sends each request through the stopwatch's node.
pub(super) async fn count(cluster: &Endpoints, mut watch: Stopwatch) -> Vec<Count> {
    let address = cluster.client_addr(watch.node);
    let members: Vec<String> = (1..THREAD_MEMBERS_MAX).map(|number| format!("member-{number}")).collect();
    let members: Vec<&str> = members.iter().map(String::as_str).collect();
    // A node's first call to a shard can be redirected, so the nodes first call every shard.
    for node in cluster.nodes() {
        cluster.device(node, "first", "phone").group("First", &members[..64]).await;
    }
    let http = Http::new(address);
    let other = text(&authenticate(&http, "/v1/auth/register", "bob", 201).await["user"], "user_id");

    watch.time("Register", 10, authenticate(&http, "/v1/auth/register", "ann", 201)).await;
    let session = watch.time("Sign in", 6, authenticate(&http, "/v1/auth/login", "ann", 200)).await;
    let (user, device) = (text(&session["user"], "user_id"), text(&session, "device_id"));
    let ann = Device::new(address, &user, &device, text(&session, "access_token"));
    let _ = watch.time("List threads, with a new token", 4, ann.get("/v1/threads")).await.expect(200);

    let body = json!({"type": "1_TO_1", "participants": [other]});
    let chat = text(&watch.time("Create a 1:1", 6, ann.post("/v1/threads", &[], &body)).await.expect(201), "id");
    let sent = watch.time("Send", 2, ann.try_send(&chat, "first-message", 1, "hello")).await;
    let _ = sent.expect("the node responds").expect(202);
    let _ = watch.time("Read history", 2, ann.get(&format!("/v1/threads/{chat}/messages"))).await.expect(200);

    let body = json!({"type": "GROUP", "title": "Largest", "participants": members});
    let create = ann.post("/v1/threads", &[("idempotency-key", "largest-group")], &body);
    let _ = watch.time(&format!("Create a group of {THREAD_MEMBERS_MAX}"), 8, create).await.expect(201);
    let list = watch.time("List threads", 4, ann.get("/v1/threads")).await.expect(200);
    assert_eq!(list["threads"].as_array().map(Vec::len), Some(2), "{list}");

    for name in ["Connect, until caught_up", "Reconnect, until caught_up"] {
        let connect = async {
            let mut socket = ann.connect().await;
            socket.catch_up().await;
            socket
        };
        watch.time(name, 4, connect).await.close().await;
    }
    watch.counts
}
