//! Slash commands, and requests to any other route.
//!
//! Owns: deciding whether a message invokes one of this user's commands, and validating a raw request.
//! Must not know: what a command does.
//! Invariants: a raw request goes only to the cluster, and all of its attempts carry the same idempotency key.

use super::{Command, Error, Message, MessageKind, Messenger, Result};
use crate::call::{Call, IDEMPOTENCY_KEY, from_json, key_value};
use crate::integrations::{SlashCommand, ThreadCommand};
use http::Method;
use http::uri::PathAndQuery;
use messenger_proto::ids::ThreadId;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// The start of the device id of an API key.
const KEY_DEVICE: &str = "key-";
/// The start of the device id of an incoming webhook.
const HOOK_DEVICE: &str = "hook-";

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

    /// Sends a request to any JSON route of the API, with the client's token and retries, and returns the response, or `null` if it
    /// is empty. Nothing is encrypted or checked against what this device knows of a thread, so do not send messages this way.
    ///
    /// # Errors
    /// `invalid_argument` for an invalid method or path; the request failed.
    pub async fn request(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value> {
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

    #[test]
    fn a_raw_request_must_name_a_path_of_the_cluster() {
        for path in ["", "v1/users", "http://other.example/", "//other.example/", "/a b", "/a\r\nx: y", "/a#b", "/é"] {
            assert_eq!(call("GET", path, None).unwrap_err().code(), "invalid_argument", "{path:?}");
        }
        assert_eq!(call("CONNECT", "/v1/users", None).unwrap_err().code(), "invalid_argument");
        let post = call("post", "/v1/reports?x=%20", Some(&serde_json::json!({"a": 1}))).unwrap();
        assert_eq!((post.target.as_str(), &post.body[..]), ("/v1/reports?x=%20", &br#"{"a":1}"#[..]));
        assert_eq!(post.headers[0].0, IDEMPOTENCY_KEY);
    }
}
