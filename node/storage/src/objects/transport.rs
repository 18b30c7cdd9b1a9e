//! The HTTP client of a bucket.
//!
//! Owns: the time limits of an upload, which failures are not retried, and reporting an outage while it is retried.
//! Must not know: the S3 API, or the delay between retries.
//! Invariants: an upload that averages [`SLOWEST_BYTES_PER_SECOND`] never times out, and every request has a deadline.

use super::versions::Substitute;
use super::{Unusable, causes};
use bytes::Bytes;
use http::StatusCode;
use http_body_util::BodyExt;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService, ReqwestConnector,
};
use object_store::{ClientConfigKey, ClientOptions, PutPayload};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;
use tokio::sync::{OnceCell, oneshot};
use tokio::time::{Instant, sleep};

/// The lowest supported rate of one upload. Several uploads can share a slow link.
const SLOWEST_BYTES_PER_SECOND: usize = 8 * 1024;
/// How much of an upload can still be in network buffers after its last byte was written to the socket.
const BUFFERED_BYTES: usize = 2 * 1024 * 1024;
/// A request up to this size fits within the read timeout, even at the lowest rate.
const SMALL_BYTES: usize = 64 * 1024;
/// How long requests fail before that is reported, or before an address that never responded is considered wrong.
const REPORT_AFTER: Duration = Duration::from_secs(3);
const REPORT_EVERY: Duration = Duration::from_secs(30);

static REPORTER: OnceLock<fn(&str)> = OnceLock::new();

/// Sends the notices about retried requests to `report` instead of the log. Only the first call has an effect.
pub fn report_delays_with(report: fn(&str)) {
    REPORTER.get_or_init(|| report);
}

#[derive(Debug, Clone)]
pub(super) struct Connector {
    patience: Duration,
    health: Arc<Mutex<Health>>,
}

impl Connector {
    pub(super) fn new(patience: Duration) -> Self {
        Self { patience, health: Arc::default() }
    }
}

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        let client = ReqwestConnector::default().connect(options)?;
        Ok(HttpClient::new(Transport {
            client,
            uploads: OnceCell::new(),
            options: options.clone(),
            shared: self.clone(),
        }))
    }
}

/// The recent outcomes of the requests to one service.
#[derive(Debug, Default)]
struct Health {
    has_responded: bool,
    failing_since: Option<Instant>,
    reported_at: Option<Instant>,
}

#[derive(Debug)]
struct Transport {
    client: HttpClient,
    /// A client without the read timeout, which runs from the start of a request and so includes its upload.
    uploads: OnceCell<HttpClient>,
    options: ClientOptions,
    shared: Connector,
}

#[async_trait::async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (started, uri) = (Instant::now(), request.uri().clone());
        let outcome = self.send(request).await;
        let mut health = self.shared.health.lock().unwrap_or_else(PoisonError::into_inner);
        health.has_responded |= outcome.is_ok();
        let cause = match outcome.as_ref().map(HttpResponse::status) {
            // The library would retry these like temporary server errors.
            Ok(status @ (StatusCode::NOT_IMPLEMENTED | StatusCode::INSUFFICIENT_STORAGE)) => {
                return Err(permanent(format!("the service cannot execute this request ({status})")));
            }
            Ok(status) if status.is_server_error() || matches!(status.as_u16(), 408 | 429) => status.to_string(),
            Ok(_) => {
                health.failing_since = None;
                return outcome;
            }
            Err(error) => causes(error).last().map(ToString::to_string).unwrap_or_default(),
        };
        if health.failing_since.get_or_insert(started).elapsed() < REPORT_AFTER {
            return outcome;
        }
        let port = uri.port().map(|port| format!(":{port}")).unwrap_or_default();
        let service = format!("{}{port}", uri.host().unwrap_or_default());
        if !health.has_responded && outcome.as_ref().is_err_and(suggests_wrong_address) {
            return Err(permanent(format!("cannot reach {service} ({cause}): check the endpoint and credentials")));
        }
        if health.reported_at.is_none_or(|time| time.elapsed() >= REPORT_EVERY) {
            health.reported_at = Some(Instant::now());
            drop(health);
            let seconds = self.shared.patience.as_secs();
            if let Some(report) = REPORTER.get() {
                report(&format!("waiting for {service} ({cause}); each request is retried for {seconds} s"));
            } else {
                tracing::warn!(service, cause, "object store request failed; retrying");
            }
        }
        outcome
    }
}

impl Transport {
    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        if let Some(substitute) = request.extensions().get::<Substitute>().cloned() {
            return substitute.send(&self.client, request).await;
        }
        if request.body().content_length() <= SMALL_BYTES {
            return self.client.execute(request).await;
        }
        let connect =
            || async { ReqwestConnector::default().connect(&self.options.clone().with_read_timeout_disabled()) };
        let client = self.uploads.get_or_try_init(connect).await.map_err(|error| permanent(error.to_string()))?;
        let configured = self.options.get_config_value(&ClientConfigKey::ReadTimeout);
        let configured = configured.and_then(|text| text.parse::<jiff::SignedDuration>().ok());
        upload(client, request, configured.map_or(Duration::from_secs(30), jiff::SignedDuration::unsigned_abs)).await
    }
}

/// An error that the library does not retry.
pub(super) fn permanent(why: String) -> HttpError {
    HttpError::new(HttpErrorKind::Unknown, Unusable(why))
}

/// True for an unknown name, an invalid certificate or silence. A service that is restarting refuses connections instead.
fn suggests_wrong_address(error: &HttpError) -> bool {
    let is_refusal = |cause: &std::io::Error| cause.kind() == std::io::ErrorKind::ConnectionRefused;
    matches!(error.kind(), HttpErrorKind::Connect | HttpErrorKind::Timeout)
        && !causes(error).filter_map(|cause| cause.downcast_ref()).any(is_refusal)
}

/// The body of an upload. The HTTP client drops it once it is written to the socket, which closes the channel.
struct WatchedBody {
    content: Bytes,
    _written: oneshot::Sender<()>,
}

impl AsRef<[u8]> for WatchedBody {
    fn as_ref(&self) -> &[u8] {
        &self.content
    }
}

/// Sends a large request, and allows `silence` for the response in addition to the time of the transfer.
///
/// On Linux, a transfer that stalls fails sooner: reqwest sets `TCP_USER_TIMEOUT` to 30 seconds.
async fn upload(client: &HttpClient, request: HttpRequest, silence: Duration) -> Result<HttpResponse, HttpError> {
    let (head, body) = request.into_parts();
    let (size, (sender, written)) = (body.content_length(), oneshot::channel());
    let body = Bytes::from_owner(WatchedBody { content: body.collect().await?.to_bytes(), _written: sender });
    let exchange = async {
        let response = client.execute(HttpRequest::from_parts(head, PutPayload::from(body).into())).await?;
        let (head, body) = response.into_parts();
        Ok(HttpResponse::from_parts(head, body.bytes().await?.into()))
    };
    let limit = |bytes: usize| silence + Duration::from_secs((bytes / SLOWEST_BYTES_PER_SECOND) as u64);
    let unanswered = async {
        let _ = written.await;
        sleep(limit(BUFFERED_BYTES)).await;
    };
    tokio::select! {
        response = exchange => return response,
        () = unanswered => {}
        () = sleep(limit(size)) => {}
    }
    Err(HttpError::new(HttpErrorKind::Timeout, Unusable(format!("an upload of {size} bytes timed out"))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug)]
    struct SlowService {
        transfer_seconds: u64,
        response_seconds: u64,
    }

    #[async_trait::async_trait]
    impl HttpService for SlowService {
        async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
            sleep(Duration::from_secs(self.transfer_seconds)).await;
            drop(request);
            sleep(Duration::from_secs(self.response_seconds)).await;
            Ok(HttpResponse::new(Bytes::new().into()))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_upload_succeeds_and_a_stalled_one_times_out() {
        for (transfer_seconds, response_seconds, succeeds) in [(2_000, 40, true), (1, 300, false), (2_400, 0, false)] {
            let client = HttpClient::new(SlowService { transfer_seconds, response_seconds });
            let outcome = upload(&client, HttpRequest::new(vec![0; 18_000_000].into()), Duration::from_secs(30)).await;
            assert_eq!(outcome.err().map(|error| error.kind()), (!succeeds).then_some(HttpErrorKind::Timeout));
        }
    }

    #[derive(Debug)]
    struct Unreachable(std::io::ErrorKind);

    #[async_trait::async_trait]
    impl HttpService for Unreachable {
        async fn call(&self, _: HttpRequest) -> Result<HttpResponse, HttpError> {
            sleep(REPORT_AFTER).await;
            Err(HttpError::new(HttpErrorKind::Connect, std::io::Error::from(self.0)))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_wrong_address_fails_promptly_and_an_outage_is_reported() {
        use std::io::ErrorKind::{ConnectionRefused, HostUnreachable};
        for (cause, has_responded, is_retried) in
            [(HostUnreachable, false, false), (HostUnreachable, true, true), (ConnectionRefused, false, true)]
        {
            let (client, shared) = (HttpClient::new(Unreachable(cause)), Connector::new(Duration::from_mins(3)));
            shared.health.lock().unwrap().has_responded = has_responded;
            let transport = Transport { client, uploads: OnceCell::new(), options: ClientOptions::new(), shared };
            let error = transport.call(HttpRequest::new(Bytes::new().into())).await.unwrap_err();
            assert_eq!(error.kind() == HttpErrorKind::Connect, is_retried, "{error}");
            assert_eq!(transport.shared.health.lock().unwrap().reported_at.is_some(), is_retried);
        }
    }
}
