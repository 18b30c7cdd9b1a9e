//! HTTP requests to a certificate authority.
//!
//! Owns: their trusted roots, and their limits on time and size.
//! Must not know: the ACME protocol.

use crate::notifications::outbound::{self, OutboundError, Response};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use http_body_util::{BodyExt, Full};
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use std::path::Path;
use std::time::Duration;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// A certificate chain of this size still fits in the cluster record.
const RESPONSE_BYTES_MAX: usize = 32 << 10;

#[derive(Clone)]
pub(super) struct Transport(reqwest::Client);

impl Transport {
    pub(super) fn new(ca: Option<&Path>) -> Result<Self, String> {
        let roots = ca.map(|path| outbound::authorities("tls.acme.ca", path)).transpose()?.unwrap_or_default();
        let client = outbound::client(&roots).https_only(true).timeout(REQUEST_TIMEOUT).build();
        client.map(Self).map_err(|error| format!("tls.acme: {}", OutboundError::from(error)))
    }

    async fn send(self, request: http::Request<BodyWrapper<Bytes>>) -> Result<BytesResponse, OutboundError> {
        let (head, body) = request.into_parts();
        let Ok(body) = body.collect().await;
        let request = self.0.request(head.method, head.uri.to_string()).headers(head.headers);
        let response = request.body(body.to_bytes()).send().await?;
        let (status, headers) = (response.status(), response.headers().clone());
        let read = Response::read(response, RESPONSE_BYTES_MAX).await;
        // The library would report an error page as a JSON syntax error.
        if !status.is_success() && !read.body.trim_ascii_start().starts_with(b"{") {
            return Err(OutboundError::Failed(format!("the response has status {status}")));
        }
        if read.is_truncated {
            return Err(OutboundError::Failed("the response is incomplete or exceeds 32 KiB".into()));
        }
        let mut response = http::Response::new(Full::new(Bytes::from(read.body)));
        *response.status_mut() = status;
        *response.headers_mut() = headers;
        Ok(response.into())
    }
}

impl HttpClient for Transport {
    fn request(&self, request: http::Request<BodyWrapper<Bytes>>) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        let (url, transport) = (request.uri().clone(), self.clone());
        let failed = move |error| Error::Other(format!("the request to {url} failed: {error}").into());
        Box::pin(async move { transport.send(request).await.map_err(failed) })
    }
}
