//! The choice between the realtime connection and REST for sending a message.
//!
//! Owns: converting a send request to a `send` frame, falling back to REST, and presenting the position with each message.
//! Must not know: the kind of a message, or the outbox.
//! Invariants: a frame has the idempotency key and the body of its request. Only a request's first attempt can be a frame, so
//! retries, `Retry-After` and token renewal are handled by [`Rest`] alone. A transport keeps the position at which it was created, so
//! a message that was encrypted before a history change is never presented with the new token.

use super::{Inner, Timeouts};
use crate::call::IDEMPOTENCY_KEY;
use crate::e2e::Reload;
use crate::error::HISTORY_CHANGED;
use crate::live_task::Supervision;
use crate::position::{HEADER, Position};
use crate::text::shown;
use crate::{Answer, Call, Caller, ClientError, Rest};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method};
use messenger_proto::ids::MessageId;
use messenger_proto::limits::BODY_MAX;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Sends messages over the realtime connection while it is open, and all other requests over REST.
#[derive(Clone)]
pub(super) struct Transport {
    pub(super) rest: Rest,
    pub(super) timeouts: Timeouts,
    /// `None` if the application selected REST.
    supervision: Option<Arc<Supervision>>,
    inner: Arc<Inner>,
    position: Position,
}

#[derive(Deserialize)]
struct Committed {
    #[serde(with = "shown")]
    id: MessageId,
}

/// Whether a request sends or edits a message.
fn carries_message(call: &Call) -> bool {
    let path = call.target.split('?').next().unwrap_or_default();
    match call.method {
        Method::POST => path.starts_with("/v1/threads/") && path.ends_with("/messages"),
        Method::PATCH => path.starts_with("/v1/messages/"),
        _ => false,
    }
}

/// Returns the frame for a request, if the request sends a message and fits in a frame.
fn frame_of(call: &Call, request_id: &str) -> Option<String> {
    let (thread, query) = call.target.strip_prefix("/v1/threads/")?.split_once("/messages")?;
    let allows_mismatch = query == "?allow_mismatch=true";
    if call.method != Method::POST || !(query.is_empty() || allows_mismatch) {
        return None;
    }
    let key = call.headers.iter().find(|(name, _)| *name == IDEMPOTENCY_KEY)?.1.to_str().ok()?;
    // The values are copied as text, so that a retry over REST has exactly the same ones.
    let mut frame: BTreeMap<&str, Box<RawValue>> = serde_json::from_slice(&call.body).ok()?;
    for (name, value) in [("t", "send"), ("request_id", request_id), ("thread_id", thread), ("idempotency_key", key)] {
        frame.insert(name, to_raw_value(value).ok()?);
    }
    if allows_mismatch {
        frame.insert("allow_mismatch", to_raw_value(&true).ok()?);
    }
    let text = serde_json::to_string(&frame).ok()?;
    (text.len() <= BODY_MAX).then_some(text)
}

fn is_replayed(frame: &[u8]) -> bool {
    serde_json::from_slice::<Value>(frame).is_ok_and(|frame| frame["replayed"] == true)
}

impl Transport {
    pub(super) fn new(inner: &Arc<Inner>) -> Self {
        let supervision = inner.options.send_over_socket.then(|| Arc::clone(&inner.supervision));
        let (position, inner) = (inner.key_store.position().get(), Arc::clone(inner));
        Self { rest: inner.rest.clone(), timeouts: inner.options.timeouts, supervision, inner, position }
    }

    async fn try_socket(&self, call: &Call) -> Option<Result<Bytes, ClientError>> {
        let socket = &self.supervision.as_ref()?.socket;
        let request_id = crate::fresh_key();
        let frame = frame_of(call, &request_id)?;
        socket.send(self.position.changes, request_id, frame, self.timeouts.attempt.min(self.timeouts.request)).await
    }

    /// Sends a request with the position. If the server rejects the position, this adopts the new history before it returns the error.
    async fn call_rest(&self, call: Call) -> Result<Answer, ClientError> {
        let position = self.position.text().and_then(|text| HeaderValue::from_str(&text).ok());
        let (call, token) = (call.header(HEADER, position.unwrap_or(HeaderValue::from_static("new"))), OnceLock::new());
        let inspect = |answer: &Answer| {
            if let Some(current) = answer.header(HEADER.as_str()).filter(|_| answer.status == 409) {
                token.get_or_init(|| current.to_owned());
            }
        };
        let result = self.rest.call_inspecting(call, inspect).await;
        match &result {
            Ok(answer) => self.inner.key_store.position().adopt(&self.position, answer.header(HEADER.as_str())),
            Err(error) if error.code() == HISTORY_CHANGED => {
                let reload = Reload { presented: self.position.changes, token: token.into_inner(), branched_at: None };
                match self.inner.write(move |inner| inner.reload(&reload)).await {
                    // A connection to the previous history may be half open.
                    Ok(_) => self.inner.supervision.wake(),
                    Err(error) => self.inner.end(error),
                }
            }
            Err(_) => {}
        }
        result
    }

    async fn send(&self, call: Call) -> Result<Answer, ClientError> {
        let may_be_committed = match self.try_socket(&call).await {
            // Only REST distinguishes a replayed key from a `client_seq` that another message has used.
            Some(Ok(body)) if is_replayed(&body) => true,
            // A `sent` frame has all the fields of the REST response.
            Some(Ok(body)) => return Ok(Answer { status: 202, headers: HeaderMap::new(), body }),
            Some(Err(ClientError::Refused(problem))) if !problem.retryable() && problem.status != 401 => {
                return Err(ClientError::Refused(problem));
            }
            // This includes rate limits, because an `error` frame has no `Retry-After`.
            Some(Err(error)) => error.may_have_had_effects(),
            None => false,
        };
        self.call_rest(call).await.map_err(|error| {
            // `Rest` reports the same if one of its own attempts had an unknown outcome.
            let is_outage = error.retryable() && error.problem().is_none_or(|problem| problem.status != 429);
            if may_be_committed && is_outage { ClientError::TimedOut(self.timeouts.request) } else { error }
        })
    }
}

impl Caller for Transport {
    async fn call(&self, call: Call) -> Result<Answer, ClientError> {
        if !carries_message(&call) {
            return self.rest.call(call).await;
        }
        let answer = Box::pin(self.send(call)).await?;
        if let Ok(Committed { id }) = serde_json::from_slice(&answer.body) {
            self.inner.key_store.position().observe(self.position.changes, id);
        }
        Ok(answer)
    }
}
