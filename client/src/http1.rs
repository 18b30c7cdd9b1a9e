//! HTTP/1.1 connection with keep-alive.
//!
//! Owns: connecting, one exchange at a time, reading answers whole, or a last one as it comes.
//! Must not know: paths, tokens, retries.
//! Invariants: the connection is driven inside the caller's own task, so that an exchange costs no hop between tasks;
//! a connection whose exchange was abandoned is never used again; an answer is bounded.

use crate::address::ServerUrl;
use crate::call::{Answer, Call};
use crate::wire::{self, Wire};
use bytes::Bytes;
use http::header::{CONTENT_TYPE, HOST};
use http::{HeaderValue, Request, Response};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Frame, Incoming};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

/// The maximum size of a response body, in bytes. An import's output can have 64 MiB, and a final line that marks it as truncated.
const ANSWER_MAX: usize = 65 * 1024 * 1024;

/// Why a [`Connection`] received no response.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// The request did not reach the server.
    #[error("{0}")]
    NotSent(String),
    /// The connection failed, and the request may have reached the server.
    #[error("{0}")]
    Lost(String),
}

type Driver = http1::Connection<TokioIo<Wire>, Full<Bytes>>;

/// A persistent HTTP/1.1 connection to one server. Unlike [`Rest`](crate::Rest), it adds no token and never retries.
#[derive(Debug)]
pub struct Connection {
    host: HeaderValue,
    sender: http1::SendRequest<Full<Bytes>>,
    driver: Option<Driver>,
    in_exchange: bool,
}

impl Connection {
    /// Opens a connection.
    ///
    /// # Errors
    /// Returns [`TransportError::NotSent`] if connecting fails or takes longer than `limit`.
    pub async fn open(server: &ServerUrl, limit: Duration) -> Result<Self, TransportError> {
        let stream = wire::open(server, limit).await?;
        let host = HeaderValue::from_str(server.authority()).map_err(|e| TransportError::NotSent(e.to_string()))?;
        let (sender, driver) = http1::Builder::new()
            .handshake(TokioIo::new(stream))
            .await
            .map_err(|e| TransportError::NotSent(e.to_string()))?;
        Ok(Self { host, sender, driver: Some(driver), in_exchange: false })
    }

    /// Whether the connection can send another request. It cannot after a request has failed or was cancelled.
    #[must_use]
    pub fn usable(&self) -> bool {
        !self.in_exchange && self.driver.is_some() && !self.sender.is_closed()
    }

    /// Like [`Connection::usable`], but first checks whether the server has closed the connection.
    #[must_use]
    pub fn alive(&mut self) -> bool {
        if let Some(driver) = self.driver.as_mut()
            && Pin::new(driver).poll(&mut Context::from_waker(Waker::noop())).is_ready()
        {
            self.driver = None;
        }
        self.usable()
    }

    /// Sends a request and reads the complete response, whatever its status. The body is limited to 65 MiB.
    ///
    /// # Errors
    /// Returns [`TransportError`] if no complete response arrives. Do not reuse the connection after that.
    pub async fn exchange(&mut self, call: &Call) -> Result<Answer, TransportError> {
        let request = self.request(call)?;
        if !self.usable() {
            return Err(TransportError::NotSent("the connection is closed".into()));
        }
        self.in_exchange = true;
        let Self { sender, driver, .. } = self;
        let answer = driven(driver, round_trip(sender, request)).await?;
        self.in_exchange = false;
        Ok(answer)
    }

    /// Sends a final request, and returns a response whose body can be streamed. The body has no size limit.
    ///
    /// # Errors
    /// Returns [`TransportError`] if the response headers do not arrive.
    pub async fn download(mut self, call: &Call) -> Result<Download, TransportError> {
        let request = self.request(call)?;
        let Self { sender, driver, .. } = &mut self;
        let (head, body) = driven(driver, begin(sender, request)).await?.into_parts();
        Ok(Download { status: head.status.as_u16(), body, connection: self })
    }

    fn request(&self, call: &Call) -> Result<Request<Full<Bytes>>, TransportError> {
        let mut request = Request::new(Full::new(call.body.clone()));
        *request.method_mut() = call.method.clone();
        *request.uri_mut() = call
            .target
            .parse()
            .map_err(|_| TransportError::NotSent(format!("{:?} is not a valid path", call.target)))?;
        let headers = request.headers_mut();
        headers.insert(HOST, self.host.clone());
        if !call.body.is_empty() && !call.is_bare {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        }
        for (name, value) in &call.headers {
            headers.insert(name, value.clone());
        }
        Ok(request)
    }
}

/// A response whose body is streamed; see [`Connection::download`].
#[derive(Debug)]
pub struct Download {
    /// The HTTP status.
    pub status: u16,
    body: Incoming,
    connection: Connection,
}

impl Download {
    /// Whether the status is 2xx.
    #[must_use]
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Returns the next chunk of the body, or `None` at its end.
    ///
    /// # Errors
    /// Returns [`TransportError::Lost`] if the connection fails before the body is complete.
    pub async fn next(&mut self) -> Result<Option<Bytes>, TransportError> {
        loop {
            let frame = driven(&mut self.connection.driver, self.body.frame()).await;
            match frame.transpose().map_err(|e| TransportError::Lost(e.to_string()))?.map(Frame::into_data) {
                None => return Ok(None),
                Some(Ok(piece)) => return Ok(Some(piece)),
                // Trailers.
                Some(Err(_)) => {}
            }
        }
    }
}

/// Drives a connection until something that needs it is done.
async fn driven<T>(driver: &mut Option<Driver>, work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    poll_fn(|cx| {
        // Request into the connection, connection onto the wire, answer out of it: three turns do all that can
        // be done without waiting.
        for _ in 0..3 {
            if let Poll::Ready(done) = work.as_mut().poll(cx) {
                return Poll::Ready(done);
            }
            if let Some(running) = driver.as_mut()
                && Pin::new(running).poll(cx).is_ready()
            {
                *driver = None;
            }
        }
        Poll::Pending
    })
    .await
}

async fn begin(
    sender: &mut http1::SendRequest<Full<Bytes>>,
    request: Request<Full<Bytes>>,
) -> Result<Response<Incoming>, TransportError> {
    sender.ready().await.map_err(|e| TransportError::NotSent(e.to_string()))?;
    sender.send_request(request).await.map_err(|e| {
        if e.is_canceled() { TransportError::NotSent(e.to_string()) } else { TransportError::Lost(e.to_string()) }
    })
}

async fn round_trip(
    sender: &mut http1::SendRequest<Full<Bytes>>,
    request: Request<Full<Bytes>>,
) -> Result<Answer, TransportError> {
    let (head, body) = begin(sender, request).await?.into_parts();
    let body = Limited::new(body, ANSWER_MAX).collect().await.map_err(|e| TransportError::Lost(e.to_string()))?;
    Ok(Answer { status: head.status.as_u16(), headers: head.headers, body: body.to_bytes() })
}
