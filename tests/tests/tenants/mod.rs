//! Tests of tenants and of an application's backend, and the clients that those tests share.
//!
//! Each test prints all its mismatches before it fails.

mod activity;
mod backend_threads;
mod backend_users;
mod credentials;
mod deletion;
mod isolation;
mod migration;

use http::Method;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::{Answer, Http};
use messenger_tests::socket::{Next, Socket};
use messenger_tests::wait::{PAUSE, eventually};
use serde_json::{Value, json};
use std::cell::Cell;
use std::panic::Location;
use std::time::{Duration, Instant};

/// The cluster of a generated test.
const SIZE: Size = Size { nodes: 1, shards: 4 };
/// How long a test waits for an asynchronous effect.
const SETTLES_WITHIN: Duration = Duration::from_secs(15);
/// A valid id that no message, task or webhook has.
const NO_ID: &str = "01KT0ABCDEFGHJKMNPQRSTVWXY";

/// The number of mismatches that a test has printed.
#[derive(Default)]
struct Checks(Cell<usize>);

impl Checks {
    #[track_caller]
    fn fail(&self, mismatch: &str) {
        eprintln!("MISMATCH at {}: {mismatch}", Location::caller());
        self.0.set(self.0.get() + 1);
    }

    #[track_caller]
    fn holds(&self, condition: bool, what: &str) {
        if !condition {
            self.fail(what);
        }
    }

    #[track_caller]
    fn equal(&self, what: &str, found: &Value, expected: &Value) {
        if let Some(difference) = difference(found, expected) {
            self.fail(&format!("{what}{difference}"));
        }
    }

    /// Checks a response's status, and returns its body.
    #[track_caller]
    fn status(&self, answer: &Answer, status: u16) -> Value {
        self.holds(answer.status == status, &format!("expected {status}, found {}", outcome(answer)));
        answer.json()
    }

    /// Checks that a request succeeded, and returns the response's body.
    #[track_caller]
    fn success(&self, answer: &Answer) -> Value {
        self.holds(answer.status.is_success(), &format!("expected a success, found {}", outcome(answer)));
        answer.json()
    }

    #[track_caller]
    fn problem(&self, answer: &Answer, code: &str) {
        self.holds(answer.json()["code"] == code, &format!("expected {code}, found {}", outcome(answer)));
    }

    /// Repeats `read` until it returns `expected`.
    async fn settles(&self, what: &str, expected: &Value, read: impl AsyncFn() -> Value) {
        let since = Instant::now();
        loop {
            let found = Box::pin(read()).await;
            if found == *expected || since.elapsed() > SETTLES_WITHIN {
                return self.equal(what, &found, expected);
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Skips frames until one has all the members of `wanted`.
    async fn frame(&self, socket: &mut Socket, wanted: &Value) {
        let members = wanted.as_object().expect("an object");
        let mut skipped = Vec::new();
        while let Next::Frame(frame) = socket.next_within(SETTLES_WITHIN).await {
            if members.iter().all(|(name, value)| frame[name] == *value) {
                return;
            }
            skipped.push(frame);
        }
        self.fail(&format!("no frame has {wanted}: {}", json!(skipped)));
    }

    #[track_caller]
    fn finish(&self) {
        assert_eq!(self.0.get(), 0, "the mismatches are printed above");
    }
}

/// The first place at which two values differ, with both values at that place.
fn difference(found: &Value, expected: &Value) -> Option<String> {
    match (found, expected) {
        _ if found == expected => None,
        (Value::Object(left), Value::Object(right)) if left.keys().eq(right.keys()) => {
            left.iter().find_map(|(name, value)| Some(format!("/{name}{}", difference(value, &right[name])?)))
        }
        (Value::Array(left), Value::Array(right)) if left.len() == right.len() => {
            let mut pairs = left.iter().zip(right).enumerate();
            pairs.find_map(|(index, (value, other))| Some(format!("/{index}{}", difference(value, other)?)))
        }
        _ => Some(format!(": expected {expected}, found {found}")),
    }
}

/// A response's status and body.
fn outcome(answer: &Answer) -> Value {
    let body = serde_json::from_slice(&answer.body).unwrap_or_else(|_| json!(String::from_utf8_lossy(&answer.body)));
    json!({"status": answer.status.as_u16(), "body": body})
}

/// Removes the members that differ between any two requests, and masks generated ids, times and cursors.
fn mask(value: &mut Value) {
    const VOLATILE: [&str; 9] = [
        "trace_id",
        "timestamp",
        "instance",
        "frame_seq",
        "locations",
        "last_active_at",
        "last_used_at",
        "score",
        "headers",
    ];
    let is_id = |part: &str| {
        let last = part.rsplit('-').next().unwrap_or(part);
        let is_ulid = last.len() == 26 && last.bytes().all(|byte| byte.is_ascii_digit() || byte.is_ascii_uppercase());
        is_ulid || uuid::Uuid::parse_str(part).is_ok()
    };
    match value {
        Value::Object(members) => {
            members.retain(|name, _| !VOLATILE.contains(&name.as_str()));
            if let Some(cursor) = members.get_mut("next_cursor") {
                *cursor = json!(cursor.is_string());
            }
            members.values_mut().for_each(mask);
        }
        Value::Array(items) => items.iter_mut().for_each(mask),
        Value::String(time) if time.parse::<jiff::Timestamp>().is_ok() => *time = "<time>".into(),
        Value::String(path) => {
            *path = path.split('/').map(|part| if is_id(part) { "<id>" } else { part }).collect::<Vec<_>>().join("/");
        }
        _ => {}
    }
}

/// The id in a response. If the request failed, it is an unknown id, so that the test can continue.
fn id_of(body: &Value) -> String {
    body["id"].as_str().unwrap_or(NO_ID).to_owned()
}

/// One member of each item of a list.
fn column(list: &Value, member: &str) -> Vec<Value> {
    list.as_array().into_iter().flatten().map(|item| item[member].clone()).collect()
}

/// A credential, and the headers that all its requests have.
struct Caller {
    device: Device,
    headers: Vec<(&'static str, String)>,
}

impl Caller {
    fn of(device: Device) -> Self {
        Self { device, headers: Vec::new() }
    }

    /// The same caller with another header.
    fn with(&self, name: &'static str, value: &str) -> Self {
        let mut headers = self.headers.clone();
        headers.push((name, value.to_owned()));
        Self { device: self.device.at(self.device.http.addr()), headers }
    }

    /// The same caller at another node.
    fn at(&self, cluster: &Cluster, node: u16) -> Self {
        Self { device: self.device.at(cluster.client_addr(node)), headers: self.headers.clone() }
    }

    /// Sends a request such as `GET /v1/threads`, and retries it a few times after a 503.
    async fn request(&self, line: &str, more: &[(&str, &str)], body: &str) -> Answer {
        let (method, path) = line.split_once(' ').expect("a method and a path");
        let method: Method = method.parse().expect("a method");
        let mut headers: Vec<(&str, &str)> = self.headers.iter().map(|(name, value)| (*name, value.as_str())).collect();
        headers.extend_from_slice(more);
        let mut retries = 0;
        loop {
            let answer = Box::pin(self.device.try_call(method.clone(), path, &headers, body.to_owned())).await;
            let answer = answer.expect("a response");
            if answer.status != 503 || retries == 5 {
                return answer;
            }
            retries += 1;
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Sends a request without a body.
    async fn call(&self, line: &str) -> Answer {
        self.request(line, &[], "").await
    }

    /// Sends JSON under a new idempotency key.
    async fn send(&self, line: &str, body: &Value) -> Answer {
        let key = unique("key");
        let headers = [("content-type", "application/json"), ("idempotency-key", key.as_str())];
        self.request(line, &headers, &body.to_string()).await
    }

    /// Sends a text to a thread.
    async fn say(&self, thread: &str, content: &str) -> Answer {
        let message = json!({"client_seq": self.device.next_client_seq(), "content": content});
        self.send(&format!("POST /v1/threads/{thread}/messages"), &message).await
    }

    /// The texts of a thread's newest messages, newest first.
    async fn contents(&self, thread: &str) -> Value {
        json!(column(&self.call(&format!("GET /v1/threads/{thread}/messages")).await.json()["messages"], "content"))
    }

    /// Opens a connection that has caught up.
    async fn online(&self) -> Socket {
        let mut socket = Box::pin(self.device.connect()).await;
        socket.catch_up().await;
        socket
    }
}

/// Sends an operator's POST.
async fn operate(cluster: &Cluster, path: &str, body: &Value) -> Value {
    let (http, operator) = (Http::new(cluster.admin_addr(1)), bearer("dana"));
    let headers = [("authorization", operator.as_str()), ("content-type", "application/json")];
    let request = async || {
        http.request(Method::POST, path, &headers, body.to_string()).await.ok().filter(|answer| answer.status != 503)
    };
    Box::pin(eventually(path, request)).await.expect(200)
}

/// Creates a key with the `backend` scope under this internal id.
pub(crate) async fn backend_key(cluster: &Cluster, owner: &str) -> Device {
    let key = operate(cluster, "/admin/keys", &json!({"user_id": owner, "scopes": ["backend"]})).await;
    Device::new(cluster.client_addr(1), owner, &text(&key, "device_id"), text(&key, "key"))
}

/// A tenant that no other test uses.
struct Tenant<'a> {
    cluster: &'a Cluster,
    name: String,
    /// A key of the tenant's backend `ops`.
    backend: Caller,
}

impl<'a> Tenant<'a> {
    async fn new(cluster: &'a Cluster) -> Self {
        let name = unique("clinic");
        let backend = Caller::of(backend_key(cluster, &format!("{name}:ops")).await);
        Self { cluster, name, backend }
    }

    fn user(&self, user: &str) -> Caller {
        self.device(user, "phone", None)
    }

    /// A device whose token may claim a role. It connects to the last node, and the backend to the first.
    fn device(&self, user: &str, device: &str, role: Option<&str>) -> Caller {
        let key = self.cluster.key();
        let mut claims = key.claims(user, device, "chat.read chat.write");
        claims["messenger_tenant"] = json!(self.name);
        if let Some(role) = role {
            claims["messenger_role"] = json!(role);
        }
        Caller::of(Device::new(self.cluster.client_addr(self.cluster.size().nodes), user, device, key.sign(&claims)))
    }

    /// Creates a thread as the backend.
    async fn create(&self, external_id: &str, thread: &Value) -> Answer {
        self.backend.send(&format!("PUT /v1/backend/threads/{external_id}"), thread).await
    }
}
