//! Slash commands, cards, interactions, and requests to any other route.
//!
//! Owns: deciding whether a message invokes one of this user's commands, queueing interactions, and validating a raw request.
//! Must not know: what a command does.
//! Invariants: a raw request goes only to the cluster, and all of its attempts carry the same idempotency key.

use super::{Command, Error, ErrorKind, Message, MessageKind, Messenger, Result};
use crate::EditFrame;
use crate::call::{Call, IDEMPOTENCY_KEY, from_json, key_value};
use crate::integrations::{SlashCommand, ThreadCommand};
use crate::readable::Encryption;
use http::Method;
use http::uri::PathAndQuery;
use messenger_proto::ids::{MessageId, ThreadId};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use std::time::Duration;
use tokio::sync::{Mutex, mpsc};
use tokio::time::Instant;

/// The start of the device id of an API key.
const KEY_DEVICE: &str = "key-";
/// The start of the device id of an incoming webhook.
const HOOK_DEVICE: &str = "hook-";
/// The number of interactions that can wait to be read. Further ones are dropped.
const INTERACTIONS_MAX: usize = 64;
/// After this time, the server has reported to the user that the bot did not respond.
const INTERACTION_DEADLINE: Duration = Duration::from_secs(3);

/// The unread interactions. They bypass the event queue, where they would expire behind a message that is slow to handle.
pub(super) struct Interactions {
    sender: mpsc::Sender<(Instant, Value)>,
    receiver: Mutex<mpsc::Receiver<(Instant, Value)>>,
}

impl Interactions {
    pub(super) fn new() -> Self {
        let (sender, receiver) = mpsc::channel(INTERACTIONS_MAX);
        Self { sender, receiver: Mutex::new(receiver) }
    }

    /// Queues a frame if it is an interaction.
    pub(super) fn offer(&self, frame: &Value) {
        if frame["t"] == "interaction" {
            // The server reports a dropped interaction to its user as failed.
            let _ = self.sender.try_send((Instant::now(), frame.clone()));
        }
    }

    async fn next(&self) -> Option<Value> {
        let mut receiver = self.receiver.lock().await;
        loop {
            let (received_at, frame) = receiver.recv().await?;
            if received_at.elapsed() < INTERACTION_DEADLINE {
                return Some(frame);
            }
        }
    }
}

/// The server validates the rest.
pub(super) fn check_card(card: &Value) -> Result<()> {
    if card.is_object() { Ok(()) } else { Err(Error::invalid("a card must be a JSON object")) }
}

/// Validates a raw request.
pub(super) fn call(method: &str, path: &str, body: Option<&Value>) -> Result<Call> {
    let methods = [Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE];
    let method = methods.into_iter().find(|known| known.as_str().eq_ignore_ascii_case(method));
    let method = method.ok_or_else(|| Error::invalid("the method must be GET, POST, PUT, PATCH or DELETE"))?;
    let is_path = path.starts_with('/') && !path.starts_with("//") && path.is_ascii();
    if !is_path || !path.parse::<PathAndQuery>().is_ok_and(|parsed| parsed.as_str() == path) {
        return Err(Error::invalid("the path must be percent-encoded and start with one slash, as in /v1/users/me"));
    }
    let call = Call::new(method, path).body(body.map(Value::to_string).unwrap_or_default());
    Ok(if call.method == Method::POST { call.header(IDEMPOTENCY_KEY, key_value(&crate::fresh_key())?) } else { call })
}

impl Messenger {
    /// Replaces the user's slash commands. They are offered in every readable thread that the user is in.
    ///
    /// # Errors
    /// The request failed, for example because there are more than 50 or a name is invalid.
    pub async fn set_commands(&self, commands: &[SlashCommand]) -> Result<()> {
        self.ensure_open()?;
        Ok(self.rest().set_commands(commands).await.map(drop)?)
    }

    /// Returns the commands of a thread's other members. An encrypted thread has none.
    ///
    /// # Errors
    /// The request failed.
    pub async fn thread_commands(&self, thread: ThreadId) -> Result<Vec<ThreadCommand>> {
        self.ensure_open()?;
        Ok(self.rest().thread_commands(thread).await?)
    }

    /// Returns the command in a message if this user has registered it and the message is addressed to this user. Unlike
    /// [`Message::command`], it ignores the user's own messages, posts of incoming webhooks, and commands for other bots. In an
    /// encrypted thread, it accepts only encrypted messages, because the server could forge others. Ordinary text causes no request.
    ///
    /// # Errors
    /// A request failed.
    pub async fn command(&self, message: &Message) -> Result<Option<Command>> {
        let can_invoke = !message.is_own && !message.sender_device_id.as_str().starts_with(HOOK_DEVICE);
        let Some(command) = message.command().filter(|_| can_invoke) else { return Ok(None) };
        self.ensure_open()?;
        let (thread, is_plain) = (message.thread_id, message.kind == MessageKind::Plain);
        if is_plain && self.with_store(move |key_store| Ok(key_store.was_encrypted(thread)?)).await? {
            return Ok(None);
        }
        if self.rest().commands().await?.iter().all(|own| own.name != command.name) {
            return Ok(None);
        }
        let is_addressed = match &command.bot {
            Some(bot) if bot == self.user_id().as_str() => true,
            Some(bot) => self.me().await?.username.is_some_and(|name| name.to_lowercase() == bot.to_lowercase()),
            None => !is_plain || !self.has_rival(message, &command.name).await?,
        };
        Ok(is_addressed.then_some(command))
    }

    /// Whether a command without `@` is meant for another member. The server accepts such a message only if one member offers the
    /// command, or if exactly one of several has an API key.
    async fn has_rival(&self, message: &Message, name: &str) -> Result<bool> {
        if self.device_id().as_str().starts_with(KEY_DEVICE) {
            return Ok(false);
        }
        let offered = match self.thread_commands(message.thread_id).await {
            // The user is no longer a member, and could not reply.
            Err(error) if matches!(error.status(), Some(403 | 404)) => return Ok(true),
            offered => offered?,
        };
        Ok(offered.iter().any(|other| other.command.name == name && other.bot_id != message.sender_id))
    }

    /// Checks that plain text may be sent to a thread. Call it before you send text with [`request`](Self::request).
    ///
    /// # Errors
    /// `encryption_mismatch` if this device has seen the thread as encrypted; `readable_not_allowed`; or the kind of a thread that
    /// this device has never seen cannot be fetched.
    pub async fn require_readable(&self, thread: ThreadId) -> Result<()> {
        self.ensure_open()?;
        if self.kind_of(thread).await? == Encryption::Server {
            return Ok(());
        }
        let detail = "cards, interactions, streamed messages and metadata updates require a server-readable thread";
        Err(Error::new(ErrorKind::Encryption, "encryption_mismatch", detail))
    }

    /// Replaces the text and the card of one of the user's messages. The server derives an empty text from the card.
    ///
    /// # Errors
    /// Those of [`require_readable`](Self::require_readable) and [`edit`](Self::edit).
    pub async fn edit_card(
        &self,
        thread: ThreadId,
        id: MessageId,
        text: &str,
        card: &Value,
        reason: Option<&str>,
    ) -> Result<()> {
        check_card(card)?;
        self.require_readable(thread).await?;
        // The request names only the message, so plain text could otherwise be sent for one of an encrypted thread.
        if self.stored_message(thread, id)?.is_none() {
            self.message(thread, id).await?.ok_or_else(super::messages::not_in_thread)?;
        }
        let mut body = json!({"content": text, "card": card});
        if let Some(reason) = reason {
            body["edit_reason"] = reason.into();
        }
        let edited: crate::Message = self.request_as("PATCH", &format!("/v1/messages/{id}"), Some(&body)).await?;
        let (Some(edited_at), Some(readable)) = (edited.edited_at, edited.readable) else { return Ok(()) };
        let frame = EditFrame { thread_id: thread, id, ciphertext: None, edited_at };
        self.with_store(move |key_store| Ok(key_store.edited_readable(&frame, &readable).map(drop)?)).await
    }

    /// Replaces the metadata of one of the user's messages, at any time and without marking it as edited. An empty object removes it.
    /// The stored message changes when [`Change::Metadata`](super::Change::Metadata) is reported.
    ///
    /// # Errors
    /// Those of [`require_readable`](Self::require_readable), or the server's rejection.
    pub async fn set_metadata(&self, thread: ThreadId, id: MessageId, metadata: Map<String, Value>) -> Result<()> {
        self.require_readable(thread).await?;
        // The request names only the message, which could otherwise be one of an encrypted thread.
        if self.stored_message(thread, id)?.is_none() {
            self.message(thread, id).await?.ok_or_else(super::messages::not_in_thread)?;
        }
        // The response is not stored, because a frame with a later change may already have arrived.
        let body = json!({"metadata": metadata});
        self.request_as::<Value>("PATCH", &format!("/v1/messages/{id}"), Some(&body)).await.map(drop)
    }

    /// Waits for a click on one of this user's cards, or for the submission or cancellation of a form, and returns the `interaction`
    /// frame. Respond within 3 seconds, with a [`request`](Self::request) to `/v1/interactions/responses`. Any task can call this,
    /// whether or not another reads events. It skips interactions that have expired, and those of threads that are not readable.
    ///
    /// # Errors
    /// `readable_not_allowed`; the client was closed or has ended.
    pub async fn next_interaction(&self) -> Result<Value> {
        self.require_readable_allowed()?;
        self.while_running(async {
            while let Some(frame) = self.inner.interactions.next().await {
                let Some(thread) = frame["thread_id"].as_str().and_then(|id| id.parse::<ThreadId>().ok()) else {
                    continue;
                };
                // The server could forge a click in an encrypted thread, and read the bot's response.
                if self.require_readable(thread).await.is_ok() {
                    return Ok(frame);
                }
            }
            Err(Error::closed())
        })
        .await
    }

    /// Sends a request to any JSON route of the API, with the client's token and retries, and returns the response, or `null` if it
    /// is empty. Nothing is encrypted or checked against what this device knows of a thread, so do not send messages this way.
    /// Changes to the members, roles, rules and invites of a signed group are signed.
    ///
    /// # Errors
    /// `invalid_argument` for an invalid method or path; the request failed.
    pub async fn request(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value> {
        let response = Box::pin(self.signed_request(method, path, body)).await?;
        // A device receives no frame when it hides a thread itself.
        if let Some(thread) = path.strip_prefix("/v1/threads/").and_then(|rest| rest.strip_suffix("/me")?.parse().ok())
        {
            self.inner.apply_cleared(thread, &response).await?;
        }
        Ok(response)
    }

    pub(super) async fn unsigned_request(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value> {
        self.ensure_open()?;
        let response = self.rest().call(call(method, path, body)?).await?;
        if response.body.is_empty() { Ok(Value::Null) } else { Ok(from_json(&response)?) }
    }

    pub(super) async fn request_as<T: DeserializeOwned>(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<T> {
        self.ensure_open()?;
        Ok(from_json(&self.rest().call(call(method, path, body)?).await?)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_interactions_that_can_still_be_answered_are_returned() {
        let interactions = Interactions::new();
        let expired = Instant::now().checked_sub(INTERACTION_DEADLINE).unwrap();
        interactions.sender.try_send((expired, json!({"t": "interaction", "id": "old"}))).unwrap();
        interactions.offer(&json!({"t": "chunk", "id": "other"}));
        interactions.offer(&json!({"t": "interaction", "id": "new"}));
        assert_eq!(interactions.next().await.unwrap()["id"], "new");
    }

    #[test]
    fn a_raw_request_must_name_a_path_of_the_cluster() {
        for path in ["", "v1/users", "http://other.example/", "//other.example/", "/a b", "/a\r\nx: y", "/a#b", "/é"] {
            assert_eq!(call("GET", path, None).unwrap_err().code(), "invalid_argument", "{path:?}");
        }
        assert_eq!(call("CONNECT", "/v1/users", None).unwrap_err().code(), "invalid_argument");
        let post = call("post", "/v1/reports?x=%20", Some(&json!({"a": 1}))).unwrap();
        assert_eq!((post.target.as_str(), &post.body[..]), ("/v1/reports?x=%20", &br#"{"a":1}"#[..]));
        assert_eq!(post.headers[0].0, IDEMPOTENCY_KEY);
    }
}
