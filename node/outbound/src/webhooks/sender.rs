//! Sending one signed request to a webhook or a callback URL.
//!
//! Owns: the node's active `[webhooks]` settings, its guarded HTTP client, and the classification of a response.
//! Must not know: the queue, or what a body means.
//! Invariants: the URL is checked against the current settings before every request. No HTTP client exists until the first
//! request, unless certificate authorities are configured.

use super::slack::AppCourier;
use super::{schedule, signing};
use crate::http_client::{self, Certificate, HostSetting, OutboundError, PrivateHosts, Response, SystemNames};
use arc_swap::ArcSwap;
use messenger_base::config::WebhooksConfig;
use messenger_proto::ids::Millis;
use messenger_raft::group::jobs::kinds::{Failure, Policy};
use reqwest::dns::Resolve;
use reqwest::{Client, Url};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;
use tokio::time::Instant;

/// Bytes of a response body that are read.
const RESPONSE_MAX: usize = 128 << 10;
/// The time for which an idle connection is reused. Common servers close one after two to five seconds, and a request that is sent
/// at that moment fails. Some requests, such as interactions, are not retried.
const IDLE_TIMEOUT: Duration = Duration::from_secs(1);

/// The policy of a job that calls [`WebhookSender::callback`], which supplies the longer delays of the retry schedule.
pub const CALLBACK_POLICY: Policy = Policy {
    concurrency: 8,
    deadline: Duration::from_mins(1),
    attempts: schedule::ATTEMPTS,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_secs(30),
};

/// A JSON request to be signed and sent.
pub struct SignedRequest<'a> {
    /// The receiver's URL.
    pub url: &'a str,
    /// The value of `webhook-id`, which is the same for every attempt.
    pub id: &'a str,
    /// The JSON body.
    pub body: String,
    /// The signing keys, newest first.
    pub secrets: &'a [&'a [u8]],
    /// The time of this attempt.
    pub now: Millis,
    /// The time limit, if it is not `webhooks.timeout_ms`.
    pub timeout: Option<Duration>,
}

/// What the result of an attempt means for its delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The receiver returned 2xx.
    Delivered,
    /// The receiver returned 400, 401, 403 or 410, so the request is not retried.
    Rejected,
    /// Any other status, or no response.
    Failed,
}

/// The result of one attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exchange {
    /// The response, or why there was none.
    pub result: Result<Response, OutboundError>,
    /// The time from the start of the request to the end of the response.
    pub duration: Duration,
    /// The wait that the response requested with `Retry-After`.
    pub retry_after: Option<Duration>,
}

impl Exchange {
    /// Classifies the result.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        match self.status() {
            Some(200..=299) => Verdict::Delivered,
            Some(400 | 401 | 403 | 410) => Verdict::Rejected,
            _ => Verdict::Failed,
        }
    }

    /// The status of the response, if there was one.
    #[must_use]
    pub fn status(&self) -> Option<u16> {
        self.result.as_ref().ok().map(|response| response.status)
    }

    /// One line for logs and error messages. It contains neither the URL nor the response body.
    #[must_use]
    pub fn summary(&self) -> String {
        match &self.result {
            Ok(Response { status: status @ 300..=399, .. }) => {
                format!("the endpoint returned {status}; redirects are not followed")
            }
            Ok(response) => format!("the endpoint returned {}", response.status),
            Err(error) => error.to_string(),
        }
    }
}

/// The settings of `[webhooks]`, with the files that they name.
pub struct SenderSettings {
    config: Arc<WebhooksConfig>,
    hosts: PrivateHosts,
    authorities: Vec<Certificate>,
    names: Arc<dyn Resolve>,
    client: OnceLock<Result<Client, String>>,
}

impl SenderSettings {
    /// Reads the files that the configuration names. No connection is made.
    ///
    /// # Errors
    /// A message that starts with the name of the invalid setting.
    pub fn read(config: &WebhooksConfig) -> Result<Self, String> {
        const FIELD: &str = "webhooks.ca_certificates";
        let mut settings = Self::with_names(config.clone(), Arc::new(SystemNames));
        if let Some(path) = &config.ca_certificates {
            settings.authorities = http_client::authorities(FIELD, path)?;
            settings.client().map_err(|error| format!("{FIELD}: {error}"))?;
        }
        Ok(settings)
    }

    /// Settings with this resolver, and without additional certificate authorities.
    pub fn with_names(config: WebhooksConfig, names: Arc<dyn Resolve>) -> Self {
        let hosts = PrivateHosts::new(HostSetting::WEBHOOKS, &config.allowed_hosts);
        Self { config: Arc::new(config), hosts, authorities: Vec::new(), names, client: OnceLock::new() }
    }

    fn checked(&self, url: &str) -> Result<Url, OutboundError> {
        self.hosts.check(url).map_err(|why| OutboundError::Forbidden(format!("the URL {why}")))
    }

    fn client(&self) -> Result<&Client, OutboundError> {
        let build = || {
            let builder = http_client::guarded(&self.authorities, self.hosts.clone(), Arc::clone(&self.names));
            builder.pool_idle_timeout(IDLE_TIMEOUT).build().map_err(|error| http_client::explained(&error))
        };
        let unavailable = |why: &String| OutboundError::Failed(format!("the HTTP client is unavailable: {why}"));
        self.client.get_or_init(build).as_ref().map_err(unavailable)
    }
}

/// Sends signed requests with the node's current settings. Clones share the settings and the connections.
#[derive(Clone)]
pub struct WebhookSender {
    settings: Arc<ArcSwap<SenderSettings>>,
    /// Weak, because the courier holds the router, which holds the jobs that hold this sender.
    app_courier: Arc<OnceLock<Weak<dyn AppCourier>>>,
}

impl Default for WebhookSender {
    fn default() -> Self {
        Self::new(SenderSettings::with_names(WebhooksConfig::default(), Arc::new(SystemNames)))
    }
}

impl WebhookSender {
    /// A sender with these settings.
    #[must_use]
    pub fn new(settings: SenderSettings) -> Self {
        Self { settings: Arc::new(ArcSwap::from_pointee(settings)), app_courier: Arc::default() }
    }

    /// Sets the courier of Slack apps. Only the first call has an effect.
    pub fn serve_apps(&self, courier: Weak<dyn AppCourier>) {
        self.app_courier.get_or_init(|| courier);
    }

    /// The courier that [`Self::serve_apps`] has set, if it still exists.
    #[must_use]
    pub fn app_courier(&self) -> Option<Arc<dyn AppCourier>> {
        self.app_courier.get()?.upgrade()
    }

    /// Applies new settings. Requests in flight finish with the old ones.
    pub fn replace(&self, settings: SenderSettings) {
        self.settings.store(Arc::new(settings));
    }

    /// The active configuration.
    #[must_use]
    pub fn config(&self) -> Arc<WebhooksConfig> {
        Arc::clone(&self.settings.load().config)
    }

    /// The backlog limit that a new webhook gets.
    #[must_use]
    pub fn backlog_max(&self) -> u32 {
        self.settings.load().config.backlog
    }

    /// Checks a URL as far as possible without resolving its name.
    ///
    /// # Errors
    /// The problem, phrased to follow the name of the field: "is not a URL".
    pub fn check_url(&self, url: &str) -> Result<(), &'static str> {
        self.settings.load().hosts.check(url).map(drop)
    }

    /// Whether a URL's host is in `webhooks.allowed_hosts`, which exempts it from the address guard.
    #[must_use]
    pub fn is_exempt(&self, url: &str) -> bool {
        self.settings.load().hosts.covers(url)
    }

    /// Signs a request and makes one attempt to send it.
    pub async fn post(&self, request: SignedRequest<'_>) -> Exchange {
        let SignedRequest { url, id, body, secrets, now, timeout } = request;
        let headers = signing::headers(id, now, &body, secrets);
        self.send(url, (headers, body), now, timeout).await
    }

    /// Makes one attempt for a job with [`CALLBACK_POLICY`] that has failed `failures` times before.
    ///
    /// # Errors
    /// A [`Failure`] with the delay of the retry schedule, or a permanent one if the receiver rejected the request.
    pub async fn callback(&self, request: SignedRequest<'_>, failures: u32) -> Result<(), Failure> {
        if !self.config().enabled {
            return Err(Failure::for_good("webhooks.enabled is false"));
        }
        let exchange = self.post(request).await;
        match (exchange.verdict(), self.retry_delay(&exchange, failures.saturating_add(1))) {
            (Verdict::Delivered, _) => Ok(()),
            (Verdict::Failed, Some(delay)) => Err(Failure::not_before(exchange.summary(), delay)),
            _ => Err(Failure::for_good(exchange.summary())),
        }
    }

    /// Sends an unsigned GET request through the address guard. `limit` also covers reading the body, whose size the caller
    /// must bound.
    ///
    /// # Errors
    /// A forbidden URL, or a failed request.
    pub async fn get(&self, url: &str, limit: Duration) -> Result<reqwest::Response, OutboundError> {
        let settings = self.settings.load_full();
        Ok(settings.client()?.get(settings.checked(url)?).timeout(limit).send().await?)
    }

    /// The delay after `failures` failed attempts, or `None` if no attempt remains. `Retry-After` can only lengthen it.
    #[must_use]
    pub fn retry_delay(&self, last: &Exchange, failures: u32) -> Option<Duration> {
        let delay =
            schedule::delay_after(Duration::from_millis(self.config().retry_base_ms), failures, rand::random())?;
        Some(delay.max(last.retry_after.unwrap_or_default()))
    }

    /// Posts a body with its headers once.
    pub async fn send(
        &self,
        url: &str,
        request: (Vec<(&'static str, String)>, String),
        now: Millis,
        timeout: Option<Duration>,
    ) -> Exchange {
        self.send_and_inspect(url, request, now, timeout, |_| {}).await
    }

    /// [`Self::send`], which also passes the headers of the response to `inspect`.
    pub(super) async fn send_and_inspect(
        &self,
        url: &str,
        (headers, body): (Vec<(&'static str, String)>, String),
        now: Millis,
        timeout: Option<Duration>,
        inspect: impl FnOnce(&http::HeaderMap) + Send,
    ) -> Exchange {
        let (settings, started) = (self.settings.load_full(), Instant::now());
        let mut retry_after = None;
        let result = async {
            let url = settings.checked(url)?;
            let timeout = timeout.unwrap_or(Duration::from_millis(settings.config.timeout_ms));
            let request = settings.client()?.post(url).timeout(timeout).body(body);
            let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
            let response = request.send().await?;
            inspect(response.headers());
            retry_after = http_client::retry_after(response.headers(), now);
            Ok(Response::read(response, RESPONSE_MAX).await)
        };
        let result = result.await;
        Exchange { result, duration: started.elapsed(), retry_after }
    }
}
