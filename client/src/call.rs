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

/// A transport that sends REST requests to a cluster as one user. [`Rest`](crate::Rest) implements it.
pub trait Caller {
    /// Sends a request, retrying temporary failures. Returns a 2xx response; any other status is an error.
    fn call(&self, call: Call) -> impl Future<Output = Result<Answer, ClientError>>;
}

/// A transport that sends messages from one device. Every [`Caller`] implements it.
pub trait Sender {
    /// Sends a message, and waits until it is committed or permanently rejected.
    fn send(
        &self,
        readers: Readers,
        thread: ThreadId,
        draft: Draft,
    ) -> impl Future<Output = Result<Message, ClientError>>;

    /// Like [`Sender::send`], but attaches uploaded files, which the recipients can then download. The default
    /// implementation returns [`ClientError::Protocol`] unless `files` is empty.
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

/// Sends each message as a REST request.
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

/// An HTTP request that can be sent to any node.
#[derive(Debug, Clone)]
pub struct Call {
    /// The HTTP method.
    pub method: Method,
    /// The path and query string.
    pub target: String,
    /// The headers, excluding `Host` and `Content-Length`, which are added automatically.
    pub headers: Vec<(HeaderName, HeaderValue)>,
    /// The body. A non-empty body has the content type `application/json` unless `headers` sets another.
    pub body: Bytes,
    /// Whether to omit the default `Content-Type` header. This is intended for tests with malformed requests.
    pub is_bare: bool,
}

impl Call {
    /// Creates a request without headers or a body.
    #[must_use]
    pub fn new(method: Method, target: impl Into<String>) -> Self {
        Self { method, target: target.into(), headers: Vec::new(), body: Bytes::new(), is_bare: false }
    }

    /// Sets the body.
    #[must_use]
    pub fn body(mut self, body: impl Into<Bytes>) -> Self {
        self.body = body.into();
        self
    }

    /// Omits the default `Content-Type` header; see [`Call::is_bare`].
    #[must_use]
    pub fn bare(mut self) -> Self {
        self.is_bare = true;
        self
    }

    /// Adds an `Authorization` header, unless the value is `None`.
    #[must_use]
    pub fn authorized(mut self, authorization: Option<HeaderValue>) -> Self {
        self.headers.extend(authorization.map(|value| (AUTHORIZATION, value)));
        self
    }

    /// Adds a header.
    #[must_use]
    pub fn header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.headers.push((name, value));
        self
    }
}

/// An HTTP response with its complete body.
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

    /// Returns the value of a header, or `None` if it is missing or is not visible ASCII.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// Returns the delay in the `Retry-After` header, or `None` if it is missing or is not a number of seconds.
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
