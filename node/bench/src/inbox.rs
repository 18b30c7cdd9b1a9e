//! Benchmark of the inbox and the unread view of a user in many threads.
//!
//! Owns: filling the threads, and reading both views in turn.
//! Must not know: how results are printed.
//! Invariants: one read is in flight at a time. Every thread is unread and has items of every kind, so no thread can be skipped for
//! being empty. A page that is short or partial fails the run.

use super::fleet::{FleetError, device, run_name, user};
use super::load::on_own_thread;
use super::report::{Latencies, Recorder};
use futures_util::{StreamExt, TryStreamExt, stream};
use http::{HeaderName, HeaderValue, Method};
use messenger_client::{Call, ClientError, Rest, RestConfig, Servers, fresh_key};
use messenger_devkey::{DevKey, Grant};
use messenger_proto::ids::UserId;
use serde::Serialize;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

/// The deadline of one request.
const LIMIT: Duration = Duration::from_secs(30);
/// Threads that are filled concurrently.
const WIDTH: usize = 32;
/// Ordinary unread messages in each thread.
const MESSAGES: u64 = 10;
const PAGE_SIZE: usize = 50;
pub(super) const TEXT: &str =
    "The release is scheduled for Thursday. Please review the checklist and reply if anything is missing.";

/// What to run.
#[derive(Debug, Clone)]
pub struct InboxLoad {
    /// The nodes.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// The number of the user's threads.
    pub threads: usize,
    /// Reads of each view.
    pub reads: u32,
}

/// The response times of each view's first page.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct InboxReport {
    /// The number of the user's threads.
    pub threads: usize,
    /// Reads of each view.
    pub reads: u32,
    /// `GET /v1/inbox`.
    pub inbox: Latencies,
    /// `GET /v1/unread/messages`.
    pub unread: Latencies,
}

/// Runs the benchmark.
///
/// # Errors
/// [`FleetError`] if a request fails, or a page is incomplete.
pub async fn inbox(load: InboxLoad) -> Result<InboxReport, FleetError> {
    on_own_thread(move || async move { run(&load).await }).await?
}

impl InboxLoad {
    fn rest(&self, user: &UserId) -> Rest {
        let token = self.key.clone().source(Grant::full(user.clone(), device(0)));
        Rest::new(RestConfig { deadline: LIMIT, ..RestConfig::new(self.servers.clone(), token) })
    }
}

pub(super) fn unexpected(what: impl std::fmt::Display) -> FleetError {
    ClientError::Protocol(what.to_string()).into()
}

/// Sends a POST request, and returns the `id` in its response.
pub(super) async fn post(rest: &Rest, path: &str, body: &Value) -> Result<String, FleetError> {
    let key = HeaderValue::from_str(&fresh_key()).map_err(unexpected)?;
    let call = Call::new(Method::POST, path).header(HeaderName::from_static("idempotency-key"), key);
    let created: Value =
        serde_json::from_slice(&rest.call(call.body(body.to_string())).await?.body).map_err(unexpected)?;
    created["id"].as_str().map(str::to_owned).ok_or_else(|| unexpected(&created))
}

/// Creates a group in which `peer` reacts and replies to the reader's message, mentions the reader and everyone, and keeps writing.
async fn fill(load: &InboxLoad, reader: &Rest, (name, peer): (&UserId, UserId)) -> Result<(), FleetError> {
    let writer = load.rest(&peer);
    let group = json!({"type": "GROUP", "encryption": "server", "title": "Team", "participants": [name.as_str()]});
    let messages = format!("/v1/threads/{}/messages", post(&writer, "/v1/threads", &group).await?);
    let root = post(reader, &messages, &json!({"client_seq": 1, "content": TEXT})).await?;
    post(&writer, &format!("/v1/messages/{root}/reactions"), &json!({"emoji": "👍"})).await?;
    let special = [json!({"root_id": root}), json!({"mentions": [name.as_str()]}), json!({"mention_all": true})];
    for (number, mut message) in special.into_iter().chain((0..MESSAGES).map(|_| json!({}))).enumerate() {
        message["client_seq"] = json!(number);
        message["content"] = json!(TEXT);
        post(&writer, &messages, &message).await?;
    }
    Ok(())
}

async fn run(load: &InboxLoad) -> Result<InboxReport, FleetError> {
    let run = run_name();
    let name = user(&run, "r", 0);
    let reader = load.rest(&name);
    let threads = (0..load.threads).map(|number| fill(load, &reader, (&name, user(&run, "p", number))));
    stream::iter(threads).buffer_unordered(WIDTH).try_collect::<()>().await?;

    let views = [("/v1/inbox", "items", 4 * load.threads), ("/v1/unread/messages", "threads", load.threads)];
    let mut recorders: [Recorder; 2] = Default::default();
    for _ in 0..load.reads {
        for ((path, list, entries), recorder) in views.into_iter().zip(&mut recorders) {
            let began = Instant::now();
            let answer = reader.call(Call::new(Method::GET, format!("{path}?page_size={PAGE_SIZE}"))).await?;
            recorder.success(began.elapsed());
            let page: Value = serde_json::from_slice(&answer.body).map_err(unexpected)?;
            if page["partial"] != false || page[list].as_array().map(Vec::len) != Some(entries.min(PAGE_SIZE)) {
                return Err(unexpected(format!("{path} returned an incomplete page")));
            }
        }
    }
    let [inbox, unread] = recorders.map(|recorder| recorder.latencies());
    Ok(InboxReport { threads: load.threads, reads: load.reads, inbox, unread })
}
