//! The generated test that a tenant observes the same with and without another tenant that uses identical ids.

use super::{Caller, Checks, SETTLES_WITHIN, SIZE, Tenant, column, id_of, mask, outcome};
use messenger_tests::cluster::Cluster;
use messenger_tests::socket::{Next, Socket};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

const USERS: [&str; 4] = ["ann", "bob", "cid", "dee"];
const WORDS: [&str; 3] = ["apple", "berry", "cherry"];
const STEPS: usize = 100;
/// The word in the texts of the tenants that are compared.
const OWN: &str = "resident";
/// The word in the texts of the other tenant.
const FOREIGN: &str = "neighbor";

/// The lists that each user reads.
const LISTS: [&str; 11] = [
    "/v1/users/me",
    "/v1/threads?page_size=100",
    "/v1/unread",
    "/v1/inbox?page_size=100",
    "/v1/channels?page_size=100",
    "/v1/channels?q=apple",
    "/v1/users/directory",
    "/v1/users/search?q=pat",
    "/v1/users?ids=ann,bob,cid,dee",
    "/v1/search/messages?q=apple&limit=50",
    "/v1/deleted-threads",
];

/// One tenant's run of a sequence of random requests.
struct Run<'a> {
    tenant: Tenant<'a>,
    users: [Caller; 4],
    word: &'static str,
    random: u64,
    /// Each thread, and the index of the user who created it.
    threads: Vec<(String, usize)>,
    /// Each message, its sender and its thread.
    messages: Vec<(String, usize, String)>,
    /// The status and the error code of each request.
    results: Vec<Value>,
    /// The first user's connection.
    socket: Socket,
}

impl<'a> Run<'a> {
    async fn new(cluster: &'a Cluster, seed: u64, word: &'static str, checks: &Checks) -> Self {
        let tenant = Tenant::new(cluster).await;
        let users = USERS.map(|user| tenant.user(user));
        for user in &users {
            checks.success(&user.send("PATCH /v1/users/me", &json!({"display_name": format!("Pat {word}")})).await);
        }
        let lobby = json!({"type": "GROUP", "title": word, "participants": USERS, "admins": ["ann"]});
        let lobby = id_of(&checks.status(&tenant.create("lobby", &lobby).await, 201));
        let first = id_of(&checks.status(&users[0].say(&lobby, word).await, 202));
        let socket = users[0].online().await;
        let (threads, messages) = (vec![(lobby.clone(), 0)], vec![(first, 0, lobby)]);
        Self { tenant, users, word, random: seed, threads, messages, results: Vec::new(), socket }
    }

    /// A number below `bound`, from a linear congruential generator.
    fn draw(&mut self, bound: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) as usize % bound
    }

    /// The next request: its user, or `None` for the backend, its line and its body.
    fn choose(&mut self, step: usize) -> (Option<usize>, String, Value) {
        let (user, other, word) = (self.draw(4), USERS[self.draw(4)], WORDS[self.draw(3)]);
        let (thread, message) = (self.draw(self.threads.len()), self.draw(self.messages.len()));
        let ((thread, owner), (message, sender, home)) = (self.threads[thread].clone(), self.messages[message].clone());
        let (thread, message) = (format!("/v1/threads/{thread}"), (format!("/v1/messages/{message}"), message));
        let (content, next) = (format!("{word} {}", self.word), USERS[(user + 1) % 4]);
        let text = json!({"client_seq": step + 10, "content": content, "mentions": [other]});
        let new = |kind: &str| json!({"type": kind, "encryption": "server", "participants": [next]});
        let (channel, create) = (json!({"type": "CHANNEL", "title": word, "visibility": "public"}), "POST /v1/threads");
        match self.draw(22) {
            0 => (Some(user), create.into(), new("GROUP")),
            1 => (Some(user), create.into(), new("1_TO_1")),
            2 => (Some(user), create.into(), channel),
            3 => {
                let visit = json!({"type": "GROUP", "title": content, "participants": [other], "admins": ["ann"]});
                (None, format!("PUT /v1/backend/threads/{word}"), visit)
            }
            4 => (Some(user), "PATCH /v1/users/me".into(), json!({"display_name": format!("Pat {content}")})),
            5 => (None, format!("PATCH /v1/backend/users/{other}"), json!({"status_message": content})),
            6 | 7 => (Some(owner), format!("POST {thread}/participants"), json!({"user_ids": [other]})),
            // The creator stays, because the choice of a successor depends on timing.
            8 => (None, format!("DELETE {thread}/participants/{}", USERS[(owner + 1) % 4]), Value::Null),
            9 => (Some(user), format!("POST {}/join", thread.replace("threads", "channels")), Value::Null),
            10 => (Some(user), format!("POST {}/reactions", message.0), json!({"emoji": "x"})),
            11 => (Some(sender), format!("PATCH {}", message.0), json!({"content": content})),
            12 => (Some(sender), format!("DELETE {}", message.0), Value::Null),
            13 => (Some(user), format!("POST /v1/threads/{home}/read"), json!({"up_to_msg_id": message.1})),
            14 if self.threads.len() > 3 => (None, format!("DELETE {thread}"), Value::Null),
            15 => (None, format!("POST {thread}/restore"), Value::Null),
            16 | 17 => (Some(user), format!("POST {thread}/messages"), text),
            _ => (Some(owner), format!("POST {thread}/messages"), text),
        }
    }

    /// Sends the next request. Every tenant uses the same idempotency key for it.
    async fn step(&mut self, step: usize) {
        let (user, line, body) = self.choose(step);
        let key = format!("step-{step}");
        let headers = [("content-type", "application/json"), ("idempotency-key", key.as_str())];
        let caller = user.map_or(&self.tenant.backend, |user| &self.users[user]);
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let answer = caller.request(&line, &headers, &body).await;
        let (body, user) = (answer.json(), user.unwrap_or_default());
        if answer.status == 201 && body["type"].is_string() {
            self.threads.push((id_of(&body), user));
        } else if answer.status == 202 {
            self.messages.push((id_of(&body), user, body["thread_id"].as_str().unwrap_or_default().to_owned()));
        }
        self.results.push(json!([self.label(&line), answer.status.as_u16(), body["code"]]));
    }

    /// Sends a last message to each thread that has not been deleted, and waits until the search finds it.
    async fn settle(&mut self, checks: &Checks) {
        for (index, (thread, owner)) in self.threads.iter().enumerate() {
            let last = json!({"client_seq": 1_000 + index, "content": format!("last {}", self.word)});
            let sent = self.users[*owner].send(&format!("POST /v1/threads/{thread}/messages"), &last).await;
            if sent.status == 202 {
                self.messages.push((id_of(&sent.json()), *owner, thread.clone()));
                let (user, search) =
                    (&self.users[*owner], format!("GET /v1/search/messages?q=last&thread_id={thread}"));
                let found = async || json!(column(&user.call(&search).await.json()["results"], "score").len());
                checks.settles("the number of last messages", &json!(1), found).await;
            }
        }
    }

    /// Replaces the ids of the tenant's threads and messages with their positions.
    fn label(&self, text: &str) -> String {
        let threads = self.threads.iter().enumerate().map(|(index, (id, _))| (id, format!("thread{index}")));
        let messages = self.messages.iter().enumerate().map(|(index, (id, ..))| (id, format!("message{index}")));
        threads.chain(messages).fold(text.to_owned(), |text, (id, label)| text.replace(id.as_str(), &label))
    }

    /// Checks a response or a frame for internal ids and foreign texts, and returns it in a form that is equal in all tenants.
    fn normalize(&self, what: &str, value: &Value, checks: &Checks) -> Value {
        let text = self.label(&value.to_string());
        checks.holds(!text.contains(&format!("{}:", self.tenant.name)), &format!("{what} has an internal id: {text}"));
        checks.holds(!text.contains(FOREIGN), &format!("{what} has another tenant's text: {text}"));
        let mut value = serde_json::from_str(&text).expect("labels keep the JSON valid");
        mask(&mut value);
        sort(&mut value);
        value
    }

    /// What the users and the backend read.
    async fn observe(&self, checks: &Checks) -> BTreeMap<String, Value> {
        let backend = ["/v1/backend/threads?page_size=100", "/v1/backend/threads?member=bob", "/v1/deleted-threads"];
        let users = self.users.iter().zip(USERS).map(|(caller, name)| (caller, name, &LISTS[..]));
        let mut seen = BTreeMap::new();
        for (caller, name, lists) in users.chain([(&self.tenant.backend, "the backend", &backend[..])]) {
            let histories = self.threads.iter().map(|(id, _)| format!("/v1/threads/{id}/messages?page_size=100"));
            let paths: Vec<String> = lists.iter().copied().map(str::to_owned).chain(histories).collect();
            for path in paths {
                let (line, what) = (format!("GET {path}"), format!("{} by {name}", self.label(&path)));
                let response = self.normalize(&what, &outcome(&caller.call(&line).await), checks);
                seen.insert(what, response);
            }
        }
        seen
    }

    /// Observes until two results in a row are equal.
    async fn observe_settled(&self, checks: &Checks) -> BTreeMap<String, Value> {
        let (since, mut seen) = (Instant::now(), self.observe(checks).await);
        loop {
            let again = self.observe(checks).await;
            if again == seen || since.elapsed() > SETTLES_WITHIN {
                return again;
            }
            seen = again;
        }
    }

    /// The messages and thread events that the connection has received. Other frames depend on timing, and are only checked.
    async fn frames(&mut self, checks: &Checks) -> Value {
        let mut events = BTreeSet::new();
        while let Next::Frame(frame) = self.socket.next_within(Duration::from_millis(500)).await {
            let frame = self.normalize("a frame", &frame, checks);
            checks.holds(frame["thread_id"] != "<id>", &format!("a frame is about an unknown thread: {frame}"));
            if frame["t"] == "msg" || frame["t"] == "thread" {
                events.insert(json!([frame["thread_id"], frame["seq"], frame["op"], frame["id"]]).to_string());
            }
        }
        json!(events)
    }
}

/// Sorts all lists, because some are ordered by generated ids. A message's `seq` still shows its position.
fn sort(value: &mut Value) {
    match value {
        Value::Object(members) => members.values_mut().for_each(sort),
        Value::Array(items) => {
            items.iter_mut().for_each(sort);
            items.sort_by_cached_key(Value::to_string);
        }
        _ => {}
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_observes_the_same_with_and_without_another_that_has_identical_ids() {
    const SEED: u64 = 7;
    let (cluster, checks) = (Cluster::start(SIZE), Checks::default());
    let mut alone = Box::pin(Run::new(&cluster, SEED, OWN, &checks)).await;
    for step in 0..STEPS {
        alone.step(step).await;
    }
    alone.settle(&checks).await;
    let (expected, frames) = (alone.observe_settled(&checks).await, alone.frames(&checks).await);
    let is_busy = alone.threads.len() >= 6 && alone.messages.len() >= 15;
    checks.holds(is_busy, &format!("too few requests succeeded: {}", json!(alone.results)));
    checks.holds(frames.as_array().is_some_and(|all| all.len() >= 5), &format!("too few frames arrived: {frames}"));
    for list in LISTS {
        checks.equal(&format!("the status of {list}"), &expected[&format!("{list} by ann")]["status"], &json!(200));
    }

    let mut neighbor = Box::pin(Run::new(&cluster, SEED + 1, FOREIGN, &checks)).await;
    let mut shared = Box::pin(Run::new(&cluster, SEED, OWN, &checks)).await;
    for step in 0..STEPS {
        tokio::join!(neighbor.step(step), shared.step(step));
    }
    neighbor.settle(&checks).await;
    shared.settle(&checks).await;
    for (step, (found, expected)) in shared.results.iter().zip(&alone.results).enumerate() {
        checks.equal(&format!("the result of step {step}, {}, at ", expected[0]), found, expected);
    }
    for (run, label) in [(&shared, "the later tenant"), (&alone, "the first tenant")] {
        let found = run.observe_settled(&checks).await;
        for (what, expected) in &expected {
            checks.equal(&format!("in {label}, {what} at "), found.get(what).unwrap_or(&Value::Null), expected);
        }
    }
    checks.equal("the later tenant's frames", &shared.frames(&checks).await, &frames);
    checks.equal("the first tenant's frames after its last request", &alone.frames(&checks).await, &json!([]));
    checks.finish();
}
