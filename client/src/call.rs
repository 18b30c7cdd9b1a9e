//! REST calls and their answers, however they travel.
//!
//! Owns: what a call and an answer consist of, and what a network must do for the encryption.
//! Must not know: connections, servers and tokens.

use crate::error::ClientError;
use crate::model::{Draft, Message, Readers};
use bytes::Bytes;
use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use messenger_proto::asset::AssetId;
use messenger_proto::ids::ThreadId;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::future::Future;
use std::time::Duration;

/// The header that makes a POST safe to repeat.
pub(crate) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// Makes calls to a cluster as one user.
pub trait Caller {
    /// Makes a call, again where that helps; the answer is a success.
    fn call(&self, call: Call) -> impl Future<Output = Result<Answer, ClientError>>;
}

/// Sends messages to a cluster from one device.
pub trait Sender {
    /// Sends a message, and comes back when it is committed or refused for good.
    fn send(
        &self,
        readers: Readers,
        thread: ThreadId,
        draft: Draft,
    ) -> impl Future<Output = Result<Message, ClientError>>;

    /// The same for a message that names files, which its readers may have from then on.
    fn send_naming(
        &self,
        readers: Readers,
        thread: ThreadId,
        draft: Draft,
        files: Vec<AssetId>,
    ) -> impl Future<Output = Result<Message, ClientError>> {
        async move {
            if files.is_empty() {
                return self.send(readers, thread, draft).await;
            }
            Err(ClientError::Protocol("this program does not support messages with files".into()))
        }
    }
}

/// Over whatever makes calls, a message is one of them.
impl<C: Caller> Sender for C {
    async fn send(&self, readers: Readers, thread: ThreadId, draft: Draft) -> Result<Message, ClientError> {
        self.send_naming(readers, thread, draft, Vec::new()).await
    }

    async fn send_naming(
        &self,
        readers: Readers,
        thread: ThreadId,
        draft: Draft,
        files: Vec<AssetId>,
    ) -> Result<Message, ClientError> {
        from_json(&crate::endpoints::send(self, readers, thread, &draft, &files).await?)
    }
}

/// A request, less the server it goes to.
#[derive(Debug, Clone)]
pub struct Call {
    /// The method.
    pub method: Method,
    /// Path and query.
    pub target: String,
    /// Headers, less `Host` and the framing.
    pub headers: Vec<(HeaderName, HeaderValue)>,
    /// The body; sent as JSON if it is not empty and the headers name no other type.
    pub body: Bytes,
    /// Nothing is added to the headers but the framing: for tests of what a node says to odd requests.
    pub is_bare: bool,
}

impl Call {
    /// A request without headers or body.
    #[must_use]
    pub fn new(method: Method, target: impl Into<String>) -> Self {
        Self { method, target: target.into(), headers: Vec::new(), body: Bytes::new(), is_bare: false }
    }

    /// With a body.
    #[must_use]
    pub fn body(mut self, body: impl Into<Bytes>) -> Self {
        self.body = body.into();
        self
    }

    /// With nothing added to the headers but the framing.
    #[must_use]
    pub fn bare(mut self) -> Self {
        self.is_bare = true;
        self
    }

    /// With what `Authorization` is to say, if anything.
    #[must_use]
    pub fn authorized(mut self, authorization: Option<HeaderValue>) -> Self {
        self.headers.extend(authorization.map(|value| (AUTHORIZATION, value)));
        self
    }

    /// With one more header.
    #[must_use]
    pub fn header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.headers.push((name, value));
        self
    }
}

/// A whole answer.
#[derive(Debug, Clone)]
pub struct Answer {
    /// The HTTP status.
    pub status: u16,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub body: Bytes,
}

impl Answer {
    /// Whether the status is 2xx.
    #[must_use]
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// A header's text, if it is there and readable.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// `Retry-After` in seconds.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        self.header("retry-after")?.parse().ok().map(Duration::from_secs)
    }
}

pub(crate) fn key_value(key: &str) -> Result<HeaderValue, ClientError> {
    HeaderValue::from_str(key)
        .map_err(|_| ClientError::Protocol("the idempotency key is not a valid header value".into()))
}

pub(crate) fn json_text<T: Serialize>(value: &T) -> Result<String, ClientError> {
    serde_json::to_string(value).map_err(|e| ClientError::Protocol(e.to_string()))
}

pub(crate) fn to_json<T: Serialize>(value: &T) -> Result<Vec<u8>, ClientError> {
    json_text(value).map(String::into_bytes)
}

pub(crate) fn from_json<T: DeserializeOwned>(answer: &Answer) -> Result<T, ClientError> {
    crate::json::from_slice(&answer.body).map_err(|e| ClientError::Protocol(e.to_string()))
}
