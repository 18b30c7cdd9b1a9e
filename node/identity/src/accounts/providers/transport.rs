//! HTTP to providers.
//!
//! Owns: where requests may go, how long they may take and how much an answer may have.
//! Must not know: what is asked.
//! Invariants: nothing is sent unencrypted beyond this machine, whatever a provider says of its own addresses; no redirect is
//! followed.

use messenger_base::config::is_loopback;
use openidconnect::{AsyncHttpClient, HttpRequest, HttpResponse};
use reqwest::redirect::Policy;
use reqwest::{Client, Url};
use std::pin::Pin;
use std::time::Duration;

/// How long a connection may take.
const CONNECTED_WITHIN: Duration = Duration::from_secs(2);
/// How long one answer may take.
const ANSWERED_WITHIN: Duration = Duration::from_secs(3);
/// Bytes of an answer at most: key sets with certificates have some tens of thousands.
const ANSWER_MAX: usize = 512 << 10;

/// Why there is no answer.
#[derive(Debug, thiserror::Error)]
pub(super) enum TransportError {
    #[error("{0}")]
    Failed(String),
    #[error("the response exceeds {ANSWER_MAX} bytes")]
    TooLarge,
    #[error("{0} does not use HTTPS")]
    Unencrypted(String),
}

impl From<reqwest::Error> for TransportError {
    fn from(mut error: reqwest::Error) -> Self {
        // The text is logged, and a query can contain a token.
        if let Some(url) = error.url_mut() {
            url.set_query(None);
        }
        // What went wrong stands at the end.
        let mut text = error.to_string();
        let mut cause = std::error::Error::source(&error);
        while let Some(inner) = cause {
            text = format!("{text}: {inner}");
            cause = inner.source();
        }
        Self::Failed(text)
    }
}

/// Connections to one provider.
pub(super) struct Transport {
    client: Client,
    /// It is on this machine, as in a test.
    is_local: bool,
}

impl Transport {
    pub(super) fn new(issuer: &str) -> Result<Self, TransportError> {
        // Whoever came first: it is the same one.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let is_local = issuer.starts_with("http://");
        let client = Client::builder()
            .redirect(Policy::none())
            .connect_timeout(CONNECTED_WITHIN)
            .timeout(ANSWERED_WITHIN)
            // A provider can close an idle connection just as a request is sent on it, and a code cannot be sent twice.
            .pool_max_idle_per_host(0)
            .user_agent("messenger");
        let client = if is_local { client.no_proxy() } else { client };
        Ok(Self { client: client.build()?, is_local })
    }

    /// Whether something may be sent there.
    pub(super) fn check(&self, url: &Url) -> Result<(), TransportError> {
        if url.scheme() == "https" || (self.is_local && url.scheme() == "http" && is_loopback(url)) {
            return Ok(());
        }
        Err(TransportError::Unencrypted(url.origin().ascii_serialization()))
    }

    pub(super) async fn send(&self, request: HttpRequest) -> Result<HttpResponse, TransportError> {
        let request = reqwest::Request::try_from(request)?;
        self.check(request.url())?;
        let mut response = self.client.execute(request).await?;
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await? {
            if body.len() + chunk.len() > ANSWER_MAX {
                return Err(TransportError::TooLarge);
            }
            body.extend_from_slice(&chunk);
        }
        let mut answer = HttpResponse::new(body);
        *answer.status_mut() = response.status();
        *answer.headers_mut() = std::mem::take(response.headers_mut());
        Ok(answer)
    }
}

impl<'c> AsyncHttpClient<'c> for Transport {
    type Error = TransportError;
    type Future = Pin<Box<dyn Future<Output = Result<HttpResponse, TransportError>> + Send + 'c>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send(request))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

    #[tokio::test]
    async fn a_request_succeeds_although_the_provider_closes_idle_connections() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let mut lines = BufReader::new(stream).lines();
                while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
                lines.get_mut().write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await.unwrap();
                // The connection closes at the moment when a second request arrives.
                tokio::spawn(async move { lines.next_line().await });
            }
        });
        let transport = Transport::new(&url).unwrap();
        for _ in 0..3 {
            let request = http::Request::post(&url).body(Vec::new()).unwrap();
            assert_eq!(transport.send(request).await.unwrap().status(), 200);
        }
    }

    #[test]
    fn nothing_goes_unencrypted_beyond_this_machine() {
        let may = |issuer: &str, url: &str| Transport::new(issuer).unwrap().check(&url.parse().unwrap()).is_ok();
        assert!(may("https://id.example", "https://keys.example/x") && may("http://127.0.0.1:1", "http://127.0.0.1:2"));
        for url in ["http://keys.example/x", "http://127.0.0.1/x", "file:///etc/passwd"] {
            assert!(!may("https://id.example", url), "{url}");
        }
        assert!(!may("http://127.0.0.1:1", "http://169.254.169.254/x"));
    }
}
