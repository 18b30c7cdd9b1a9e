//! Reusable connections to admin listeners, for commands that send many requests.
//!
//! Owns: the idle connections, failover between listeners, and retries.
//! Must not know: what is requested.
//! Invariants: every request must be idempotent, because it is retried for up to [`PATIENCE`]. The pool has no more connections
//! than its caller has had concurrent requests.

use super::{AdminArgs, LIMIT, refused, silent};
use crate::cli::CliError;
use bytes::Bytes;
use http::Method;
use messenger_base::operator_api::NO_ROUTE;
use messenger_client::{Answer, Call, Connection, Problem, ServerUrl};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, Once, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long a request is retried.
const PATIENCE: Duration = Duration::from_mins(2);
/// The default deadline of one attempt.
const ATTEMPT_WITHIN: Duration = Duration::from_mins(2);
/// The pause after every listener has failed.
const PAUSE: Duration = Duration::from_millis(500);
/// How long a request is retried without a notice. Nodes may be starting or electing leaders.
const SILENT_FOR: Duration = Duration::from_secs(5);

struct Listener {
    url: ServerUrl,
    /// Has the headers that identify the operator.
    template: Call,
    idle: Mutex<Vec<Connection>>,
}

impl Listener {
    async fn exchange(&self, call: &Call, within: Duration) -> Result<Answer, CliError> {
        let mut call = call.clone();
        call.headers.extend(self.template.headers.iter().cloned());
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner).pop();
        let mut connection = match idle.take_if(Connection::alive) {
            Some(connection) => connection,
            None => Connection::open(&self.url, LIMIT).await.map_err(|error| silent(&self.url, &error))?,
        };
        let answer = timeout(within, connection.exchange(&call)).await;
        let answer = answer.map_err(|error| silent(&self.url, &error))?.map_err(|error| silent(&self.url, &error))?;
        self.idle.lock().unwrap_or_else(PoisonError::into_inner).push(connection);
        Ok(answer)
    }
}

/// Sends requests to the first listener that serves them.
pub struct AdminPool {
    listeners: Vec<Listener>,
    /// The index of the listener that responded last.
    preferred: AtomicUsize,
    attempt_within: Duration,
}

/// Pauses between two attempts of a request that began at `started`. If that was a while ago, first explains the wait, once per
/// command.
pub async fn pause_before_retry(started: Instant, error: &CliError) {
    static NOTICE: Once = Once::new();
    if started.elapsed() > SILENT_FOR {
        NOTICE.call_once(|| {
            let reason = error.to_string();
            let advice = if reason.contains("File storage") {
                "Check file storage with `messenger doctor`"
            } else {
                "Check that the nodes are running, and check --admin or MESSENGER_ADMIN"
            };
            eprintln!("messenger: {}; retrying. {advice}.", reason.trim_end_matches('.'));
        });
    }
    sleep(PAUSE).await;
}

/// Whether a node rejected a request that another node, with `[media]`, may serve.
fn lacks_file_storage(status: u16, body: &Bytes) -> bool {
    status == 409 && Problem::from_answer(status, None, body).detail.contains("has no file storage")
}

impl AdminPool {
    /// Uses the given listeners, and then those of the cluster's other nodes. Connections are opened on demand.
    ///
    /// # Errors
    /// [`CliError`] if the credential or the CA certificates cannot be read.
    pub async fn new(admin: &AdminArgs) -> Result<Self, CliError> {
        let admin = admin.with_all_nodes().await;
        Self::at(&admin, &admin.admin, ATTEMPT_WITHIN)
    }

    /// Uses only the given listeners, for short requests: one that gets no response within a few seconds is sent again.
    ///
    /// # Errors
    /// As [`AdminPool::new`].
    pub fn of_given(admin: &AdminArgs) -> Result<Self, CliError> {
        Self::at(admin, &admin.urls()?, LIMIT)
    }

    fn at(admin: &AdminArgs, urls: &[ServerUrl], attempt_within: Duration) -> Result<Self, CliError> {
        let mut listeners = Vec::new();
        for url in urls {
            let (url, template) = admin.to(url, &Call::new(Method::GET, "/"))?;
            listeners.push(Listener { url, template, idle: Mutex::default() });
        }
        Ok(Self { listeners, preferred: AtomicUsize::new(0), attempt_within })
    }

    /// Returns the body of the response, or `None` if the requested resource does not exist.
    ///
    /// # Errors
    /// [`CliError`] if the request is rejected, or no listener serves it in time.
    pub async fn send(&self, call: &Call) -> Result<Option<Bytes>, CliError> {
        let started = Instant::now();
        loop {
            let (first, mut transient, mut lacking) = (self.preferred.load(Ordering::Relaxed), None, None);
            for index in (first..self.listeners.len()).chain(0..first) {
                let listener = &self.listeners[index];
                let error = match listener.exchange(call, self.attempt_within).await {
                    Ok(answer) if answer.is_success() => {
                        self.preferred.store(index, Ordering::Relaxed);
                        return Ok(Some(answer.body));
                    }
                    Ok(answer) if answer.status == 404 => {
                        let problem = Problem::from_answer(answer.status, None, &answer.body);
                        if problem.code == "not_found" && !problem.detail.starts_with(NO_ROUTE) {
                            return Ok(None);
                        }
                        // During an upgrade, another node may have the route.
                        continue;
                    }
                    Ok(answer) if lacks_file_storage(answer.status, &answer.body) => {
                        lacking = Some(refused(&listener.url, answer.status, &answer.body));
                        continue;
                    }
                    Ok(answer) => refused(&listener.url, answer.status, &answer.body),
                    Err(error) => error,
                };
                if !matches!(error, CliError::Unreachable(_)) {
                    return Err(error);
                }
                transient = Some(error);
            }
            match transient {
                Some(error) if started.elapsed() > PATIENCE => return Err(error),
                Some(error) => pause_before_retry(started, &error).await,
                None => {
                    let why = "no node supports this request: check that --admin names admin addresses, and upgrade \
                               the nodes to this release";
                    return Err(lacking.unwrap_or_else(|| CliError::Version(why.into())));
                }
            }
        }
    }

    /// Sends a request and decodes its JSON response.
    ///
    /// # Errors
    /// As [`AdminPool::send`].
    pub async fn json<T: DeserializeOwned>(&self, call: &Call) -> Result<T, CliError> {
        let unexpected = |why: String| CliError::Failed(format!("unexpected response to {}: {why}", call.target));
        let body = self.send(call).await?.ok_or_else(|| unexpected("not found".into()))?;
        serde_json::from_slice(&body).map_err(|error| unexpected(error.to_string()))
    }

    /// Posts JSON and decodes the JSON response.
    ///
    /// # Errors
    /// As [`AdminPool::send`].
    pub async fn post<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, CliError> {
        let body = serde_json::to_vec(body).map_err(|error| CliError::Failed(error.to_string()))?;
        self.json(&Call::new(Method::POST, path).body(body)).await
    }
}
