//! Typed REST calls, with retries on the next server.
//!
//! Owns: paths, headers, and the retry of a call at the next server.
//! Must not know: how a connection works.
//! Invariants: every POST carries an `Idempotency-Key`, the same at every try; a call ends by its deadline, unless it
//! waits for an LDAP directory.

mod approval;

use crate::address::Servers;
use crate::backoff::{Backoff, Pause};
use crate::call::{Answer, Call, Caller, IDEMPOTENCY_KEY, from_json, key_value, to_json};
use crate::devices::{Bundles, Device, KeyCounts, PublishKeys};
use crate::endpoints::{self, encoded};
use crate::error::{ClientError, Problem};
use crate::http1::TransportError;
use crate::model::{
    BlockList, Content, Draft, HistoryQuery, Message, MessagePage, NewThread, Readers, Recipient, RecipientList, Sent,
    Thread, ThreadPage, encode_query,
};
use crate::pool::Pool;
use crate::token::TokenSource;
use http::header::AUTHORIZATION;
use http::{HeaderValue, Method};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, MessageId, ThreadId, UserId};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout_at};

/// The header of an answer that repeats an earlier one.
pub(crate) const REPLAYED: &str = "idempotent-replayed";

/// A try of a call that carries much ends after this.
const MUCH: Duration = Duration::from_secs(30);

/// The settings of a [`Rest`] client.
#[derive(Debug, Clone)]
pub struct RestConfig {
    /// One or more nodes of the same cluster.
    pub servers: Servers,
    /// The source of the bearer tokens that authenticate the requests.
    pub token: TokenSource,
    /// The timeout of a request, including its retries.
    pub deadline: Duration,
    /// The timeout of one attempt, after which the next server is tried.
    pub attempt: Duration,
    /// The delay between attempts.
    pub pause: Pause,
}

impl RestConfig {
    /// Creates a configuration with the default timeouts: 15 s for a request and 5 s for an attempt.
    #[must_use]
    pub fn new(servers: Servers, token: TokenSource) -> Self {
        Self {
            servers,
            token,
            deadline: Duration::from_secs(15),
            attempt: Duration::from_secs(5),
            pause: Pause::default(),
        }
    }
}

struct Inner {
    config: RestConfig,
    pool: Pool,
    token: Mutex<Option<Arc<str>>>,
    /// A 429 is not retried before its `Retry-After`, even at another server, and a token is renewed up to twice per call.
    is_persistent: bool,
}

/// A REST client for one user. It retries temporary failures on the next server. Clones share their connections.
///
/// It does not encrypt messages; see [`crate::e2e`]. Use [`Rest::call`] for routes that have no method.
///
/// # Examples
///
/// ```no_run
/// use messenger_client::{Rest, RestConfig, Servers, TokenSource};
///
/// # async fn example(token: &str) -> Result<(), Box<dyn std::error::Error>> {
/// let servers = Servers::new(vec!["https://chat.example".parse()?])?;
/// let rest = Rest::new(RestConfig::new(servers, TokenSource::fixed(token)));
/// for entry in rest.threads(Some(20), None).await?.threads {
///     println!("{}: {} unread", entry.thread.id, entry.unread_count);
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Rest {
    inner: Arc<Inner>,
}

impl Rest {
    /// Creates a client. It connects when the first request is sent.
    #[must_use]
    pub fn new(config: RestConfig) -> Self {
        Self::with_policy(config, false)
    }

    pub(crate) fn with_policy(config: RestConfig, is_persistent: bool) -> Self {
        let pool = Pool::new(&config.servers, config.attempt);
        Self { inner: Arc::new(Inner { config, pool, token: Mutex::new(None), is_persistent }) }
    }

    /// The same client with time for calls that carry much.
    pub(crate) fn patient(&self) -> Self {
        let config = &self.inner.config;
        let (attempt, deadline) = (config.attempt.max(MUCH), config.deadline.max(2 * MUCH));
        // Connecting takes no longer than before.
        let pool = Pool::new(&config.servers, config.attempt);
        let config = RestConfig { deadline, attempt, ..config.clone() };
        let is_persistent = self.inner.is_persistent;
        Self { inner: Arc::new(Inner { config, pool, token: Mutex::new(None), is_persistent }) }
    }

    /// Creates an encrypted thread, or returns the two users' existing direct thread. `key` is the idempotency key.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn create_thread(&self, thread: &NewThread, key: &str) -> Result<Thread, ClientError> {
        let call =
            Call::new(Method::POST, "/v1/threads").body(to_json(thread)?).header(IDEMPOTENCY_KEY, key_value(key)?);
        from_json(&self.call(call).await?)
    }

    /// Returns a thread.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn thread(&self, thread: ThreadId) -> Result<Thread, ClientError> {
        from_json(&self.call(endpoints::thread(thread)).await?)
    }

    /// Returns a page of the user's threads. `cursor` is the `next_cursor` of the previous page.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn threads(&self, page_size: Option<u32>, cursor: Option<&str>) -> Result<ThreadPage, ClientError> {
        from_json(&self.call(endpoints::thread_page(page_size, cursor)).await?)
    }

    /// Adds users to a group or a channel, and returns the updated thread.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn add_participants(&self, thread: ThreadId, users: &[UserId]) -> Result<Thread, ClientError> {
        let users: Vec<&str> = users.iter().map(UserId::as_str).collect();
        let call = Call::new(Method::POST, format!("/v1/threads/{thread}/participants"))
            .body(to_json(&serde_json::json!({ "user_ids": users }))?)
            .header(IDEMPOTENCY_KEY, key_value(&crate::fresh_key())?);
        from_json(&self.call(call).await?)
    }

    /// Removes a user from a group or a channel. To leave, pass the current user.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn remove_participant(&self, thread: ThreadId, user: &UserId) -> Result<(), ClientError> {
        let mut path = format!("/v1/threads/{thread}/participants/");
        encode_query(user.as_str(), &mut path);
        self.call(Call::new(Method::DELETE, path)).await.map(drop)
    }

    /// Sends a message and waits until it is committed.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn send(&self, thread: ThreadId, draft: &Draft) -> Result<Sent, ClientError> {
        let answer = endpoints::send(self, Readers::People, thread, draft, &[]).await?;
        Ok(Sent { message: from_json(&answer)?, replayed: answer.header(REPLAYED) == Some("true") })
    }

    /// Returns a page of a thread's history.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn messages(&self, thread: ThreadId, query: &HistoryQuery) -> Result<MessagePage, ClientError> {
        let target = format!("/v1/threads/{thread}/messages{}", query.to_query());
        from_json(&self.call(Call::new(Method::GET, target)).await?)
    }

    /// Returns a message.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn message(&self, message: MessageId) -> Result<Message, ClientError> {
        from_json(&self.call(Call::new(Method::GET, format!("/v1/messages/{message}"))).await?)
    }

    /// Returns the delivery state of a message for each recipient.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn recipients(&self, message: MessageId) -> Result<Vec<Recipient>, ClientError> {
        let answer = self.call(Call::new(Method::GET, format!("/v1/messages/{message}/recipients"))).await?;
        from_json::<RecipientList>(&answer).map(|list| list.recipients)
    }

    /// Marks a thread as read up to and including a message.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn mark_read(&self, thread: ThreadId, up_to: MessageId) -> Result<(), ClientError> {
        let call = Call::new(Method::POST, format!("/v1/threads/{thread}/read"))
            .body(to_json(&serde_json::json!({ "up_to_msg_id": up_to.to_string() }))?)
            .header(IDEMPOTENCY_KEY, key_value(&crate::fresh_key())?);
        self.call(call).await.map(drop)
    }

    /// Replaces the content of one of the user's messages.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn edit(&self, message: MessageId, content: &Content) -> Result<Message, ClientError> {
        endpoints::edit(self, message, content, None).await
    }

    /// Deletes a message for all members.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn delete(&self, message: MessageId) -> Result<(), ClientError> {
        self.call(Call::new(Method::DELETE, format!("/v1/messages/{message}"))).await.map(drop)
    }

    /// Adds a reaction to a message, and returns the updated message.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn react(&self, message: MessageId, emoji: &str) -> Result<Message, ClientError> {
        let call = Call::new(Method::POST, format!("/v1/messages/{message}/reactions"))
            .body(to_json(&serde_json::json!({ "emoji": emoji }))?)
            .header(IDEMPOTENCY_KEY, key_value(&crate::fresh_key())?);
        from_json(&self.call(call).await?)
    }

    /// Removes one of the user's reactions from a message.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn unreact(&self, message: MessageId, emoji: &str) -> Result<(), ClientError> {
        let path = format!("/v1/messages/{message}/reactions/{}", encoded(emoji));
        self.call(Call::new(Method::DELETE, path)).await.map(drop)
    }

    /// Blocks or unblocks a user.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn set_block(&self, user: &UserId, blocked: bool) -> Result<(), ClientError> {
        let method = if blocked { Method::PUT } else { Method::DELETE };
        let path = format!("/v1/users/me/blocks/{}", encoded(user.as_str()));
        self.call(Call::new(method, path)).await.map(drop)
    }

    /// Returns the ids of the users whom the current user has blocked.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn blocks(&self) -> Result<Vec<String>, ClientError> {
        from_json::<BlockList>(&self.call(Call::new(Method::GET, "/v1/users/me/blocks")).await?).map(|list| list.blocks)
    }

    /// Returns the devices of a user that have published keys.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn devices(&self, user: &UserId) -> Result<Vec<Device>, ClientError> {
        Ok(endpoints::devices(self, user).await?.iter().map(crate::devices::ListedDevice::device).collect())
    }

    /// Publishes the keys of the token's device. Repeating the call with the same keys has no effect.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn publish_keys(&self, device: &DeviceId, keys: &PublishKeys) -> Result<KeyCounts, ClientError> {
        Ok(KeyCounts { one_time: endpoints::publish_keys(self, device, keys, None).await?.one_time })
    }

    /// Returns how many one-time prekeys one of the user's devices has left.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn key_counts(&self, device: &DeviceId) -> Result<KeyCounts, ClientError> {
        Ok(KeyCounts { one_time: endpoints::key_counts(self, device).await?.one_time })
    }

    /// Claims a prekey bundle for each of a user's devices, or only for `device`. This consumes one-time prekeys. `key`
    /// is the idempotency key: repeating the call with it returns the same bundles.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn take_keys(&self, user: &UserId, device: Option<&DeviceId>, key: &str) -> Result<Bundles, ClientError> {
        endpoints::take_keys(self, user, device, key).await
    }

    /// Sends any request with this client's token, and returns the 2xx response. Temporary failures are retried on the
    /// next server. Give a `POST` an `Idempotency-Key` header, so that a retry cannot execute it twice.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request is permanently rejected or has not succeeded by the deadline.
    pub async fn call(&self, call: Call) -> Result<Answer, ClientError> {
        self.call_inspecting(call, |_| ()).await
    }

    /// Like [`Self::call`], and passes each error response to `inspect`.
    pub(crate) async fn call_inspecting(&self, call: Call, inspect: impl Fn(&Answer)) -> Result<Answer, ClientError> {
        let config = &self.inner.config;
        let deadline = Instant::now() + config.deadline;
        let mut backoff = Backoff::new(config.pause, config.servers.count());
        // The first renewal can return a token that another user of the source obtained long ago.
        let mut renewals_left = if self.inner.is_persistent { 2 } else { 1 };
        let mut unsure = false;
        let mut token = self.token(None, deadline).await?;
        loop {
            let at = config.servers.favourite();
            let authorized = call.clone().header(AUTHORIZATION, bearer(&token)?);
            let (result, has_waited) = if approval::checks_password(&call) {
                Box::pin(self.attempt_with_password(at, &authorized, deadline)).await
            } else {
                (self.attempt(at, &authorized, deadline).await, false)
            };
            let error = match result {
                Ok(answer) if answer.is_success() => return Ok(answer),
                Ok(answer) => {
                    inspect(&answer);
                    let problem = Problem::from_answer(answer.status, answer.retry_after(), &answer.body);
                    let is_over = problem.is_deletion() && !config.token.revives();
                    if problem.status == 401 && config.token.renews() && renewals_left > 0 && !is_over && !has_waited {
                        renewals_left -= 1;
                        token = self.token(Some(&token), deadline).await?;
                        continue;
                    }
                    ClientError::Refused(Box::new(problem))
                }
                Err(error) => error,
            };
            if !error.retryable() || has_waited {
                return Err(error);
            }
            unsure |= error.may_have_had_effects();
            config.servers.move_on(at);
            let asked = error.problem().and_then(|problem| problem.retry_after).unwrap_or_default();
            // With another server to ask there is no need to wait as long as this one would like.
            let is_limited = self.inner.is_persistent && error.problem().is_some_and(|problem| problem.status == 429);
            // Slow mode is the same on every server.
            let is_slowed = error.problem().is_some_and(|problem| problem.code == ErrorCode::SlowMode.as_str());
            let is_limited = is_limited || is_slowed;
            let moves_on = config.servers.count() > 1 && !is_limited;
            let pause = if moves_on { backoff.next_random() } else { asked.max(backoff.next_random()) };
            if pause >= deadline.saturating_duration_since(Instant::now()) {
                return Err(if unsure && !is_limited { ClientError::TimedOut(config.deadline) } else { error });
            }
            sleep_until(Instant::now() + pause).await;
        }
    }

    /// Sends a request once to the server at an index, without adding a token, and returns the response whatever its
    /// status. This is intended for tests with invalid requests.
    ///
    /// # Errors
    /// Returns [`ClientError`] if no response arrives.
    pub async fn raw(&self, server: usize, call: &Call) -> Result<Answer, ClientError> {
        self.attempt(server, call, Instant::now() + self.inner.config.deadline).await
    }

    async fn attempt(&self, at: usize, call: &Call, deadline: Instant) -> Result<Answer, ClientError> {
        let config = &self.inner.config;
        let until = deadline.min(Instant::now() + config.attempt);
        timeout_at(until, self.exchange(at, call)).await.unwrap_or(Err(ClientError::TimedOut(config.attempt)))
    }

    async fn exchange(&self, at: usize, call: &Call) -> Result<Answer, ClientError> {
        let server = self.inner.config.servers.at(at);
        self.inner.pool.exchange(server, call).await.map_err(|error| match error {
            TransportError::NotSent(reason) => ClientError::Unreachable { server: server.to_string(), reason },
            TransportError::Lost(reason) => ClientError::Lost { server: server.to_string(), reason },
        })
    }

    /// Returns the cached token, unless there is none or it is the `stale` one.
    async fn token(&self, stale: Option<&str>, deadline: Instant) -> Result<Arc<str>, ClientError> {
        let cached = || self.inner.token.lock().unwrap_or_else(PoisonError::into_inner);
        {
            let mut cached = cached();
            cached.take_if(|token| Some(&**token) == stale);
            if let Some(token) = &*cached {
                return Ok(Arc::clone(token));
            }
        }
        let config = &self.inner.config;
        let provided = timeout_at(deadline, config.token.provide(stale)).await;
        let token = provided.map_err(|_| ClientError::TimedOut(config.deadline))??;
        *cached() = Some(Arc::clone(&token));
        Ok(token)
    }
}

impl Caller for Rest {
    async fn call(&self, call: Call) -> Result<Answer, ClientError> {
        Self::call(self, call).await
    }
}

/// The `Authorization` header of a token.
pub(crate) fn bearer(token: &str) -> Result<HeaderValue, ClientError> {
    let mut value = HeaderValue::from_str(&format!("Bearer {token}"))
        .map_err(|_| ClientError::Token("it contains characters that are not allowed in a header".into()))?;
    value.set_sensitive(true);
    Ok(value)
}
