//! Delivery of a batch of queued events to one endpoint.
//!
//! Owns: each endpoint's concurrency limit and circuit breaker on this node, and the outcome of each attempt.
//! Must not know: how deliveries are queued, loaded or settled.
//! Invariants: endpoints share no limit, so a slow one delays no other. A delivery that was not attempted has no outcome, and
//! so uses up none of its attempts. An event that the endpoint declines delays no other event.

use super::breaker::{Breaker, Timings, Transition};
use super::payload::{payload, request_headers};
use super::slack;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, stream};
use lru::LruCache;
use messenger_base::metric_names::{RESULT, WEBHOOK_ATTEMPT_SECONDS, WEBHOOK_ATTEMPTS, WEBHOOK_BREAKER_TRIPS};
use messenger_outbound::webhooks::sender::{Exchange, Verdict, WebhookSender};
use messenger_outbound::webhooks::{AppAttempt, AppFailure};
use messenger_proto::delivery::{Attempt, Attempted, DeadReason, Delivery, ERROR_MAX, Parcel, RESPONSE_MAX};
use messenger_proto::ids::Millis;
use messenger_proto::webhook::{WEBHOOKS_MAX, Webhook, WebhookId};
use messenger_raft::clock::HybridClock;
use messenger_raft::group::jobs::courier::{Courier, Turn};
use metrics::{counter, histogram};
use std::num::NonZeroUsize;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

/// No attempt begins later than this after its batch was loaded, which bounds the age of the resource in a payload.
const BEGIN_WITHIN: Duration = Duration::from_secs(5);
/// How long the deliveries of a Slack app wait after one was postponed.
const POSTPONED_FOR: Duration = Duration::from_secs(1);
/// Endpoints whose state is kept. The state of deleted webhooks is evicted first, because it is not used.
const ENDPOINTS_MAX: NonZeroUsize = NonZeroUsize::new(2 * WEBHOOKS_MAX).unwrap();

/// Starts to disable a webhook whose endpoint returned 410. No attempt begins until the permit is dropped.
pub(super) type OnGone = Arc<dyn Fn(&Webhook, OwnedSemaphorePermit) + Send + Sync>;

/// What an endpoint's state depends on. The state is replaced when any of it changes.
#[derive(PartialEq, Eq)]
struct EndpointSettings {
    url: String,
    concurrency: usize,
    timings: Timings,
}

/// The state of one webhook, shared by all shards that this node leads.
struct Endpoint {
    settings: EndpointSettings,
    permits: Semaphore,
    breaker: Mutex<Breaker>,
    /// Its only permit is held while the webhook is being disabled.
    disabling: Arc<Semaphore>,
}

impl Endpoint {
    fn breaker(&self) -> MutexGuard<'_, Breaker> {
        self.breaker.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_disabling(&self) -> bool {
        self.disabling.available_permits() == 0
    }
}

/// Delivers events over HTTP.
#[derive(Clone)]
pub(super) struct HttpCourier {
    sender: WebhookSender,
    clock: HybridClock,
    endpoints: Arc<Mutex<LruCache<WebhookId, Arc<Endpoint>>>>,
    on_gone: OnGone,
}

impl HttpCourier {
    pub(super) fn new(sender: WebhookSender, clock: HybridClock) -> Self {
        let endpoints = Arc::new(Mutex::new(LruCache::new(ENDPOINTS_MAX)));
        Self { sender, clock, endpoints, on_gone: Arc::new(|_, _| {}) }
    }

    pub(super) fn on_gone(self, on_gone: OnGone) -> Self {
        Self { on_gone, ..self }
    }

    /// Returns `None` if sending is disabled, and for a listener, which fetches its deliveries itself.
    fn endpoint(&self, webhook: &Webhook) -> Option<Arc<Endpoint>> {
        let config = Some(self.sender.config()).filter(|config| config.enabled)?;
        let [window, pause, attempt] =
            [config.breaker_window_ms, config.breaker_pause_ms, config.timeout_ms].map(Duration::from_millis);
        let (concurrency, timings) = (config.concurrency as usize, Timings { window, pause, attempt });
        let url = webhook.url.clone().or_else(|| webhook.slack.is_some().then(String::new))?;
        let settings = EndpointSettings { url, concurrency, timings };
        let mut endpoints = self.endpoints.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(endpoint) = endpoints.get(&webhook.id).filter(|endpoint| endpoint.settings == settings) {
            return Some(Arc::clone(endpoint));
        }
        let (permits, breaker) = (Semaphore::new(concurrency), Mutex::new(Breaker::new(timings)));
        let endpoint = Arc::new(Endpoint { settings, permits, breaker, disabling: Arc::new(Semaphore::new(1)) });
        endpoints.put(webhook.id, Arc::clone(&endpoint));
        Some(endpoint)
    }

    /// Makes one attempt, unless the concurrency limit or the breaker prevents it until `latest`.
    async fn attempt(
        &self,
        webhook: &Webhook,
        endpoint: &Endpoint,
        parcel: Parcel,
        (latest, turn): (Instant, Option<&Turn>),
    ) -> Option<Attempted> {
        let _permit = timeout_at(latest, endpoint.permits.acquire()).await.ok()?.ok()?;
        // A free permit is granted even after the deadline.
        let now = Some(Instant::now()).filter(|now| *now < latest && !endpoint.is_disabling())?;
        let attempt_kind = endpoint.breaker().admit(now)?;
        if webhook.slack.is_some() {
            return self.attempt_app(webhook, endpoint, &parcel, &turn.cloned().unwrap_or_default()).await;
        }
        let (at, body) = (self.clock.agreed(), payload(webhook, &parcel));
        let headers = request_headers(webhook, &parcel.delivery, &body, at);
        let exchange = self.sender.send(&endpoint.settings.url, (headers, body), at, None).await;
        match (exchange.status(), exchange.retry_after) {
            // These statuses concern the endpoint and not one event, so the other deliveries also wait.
            (Some(429 | 503), Some(wait)) => endpoint.breaker().pause(Instant::now() + wait),
            (Some(410), _) => {
                if let Ok(permit) = Arc::clone(&endpoint.disabling).try_acquire_owned() {
                    (self.on_gone)(webhook, permit);
                }
            }
            _ => {}
        }
        let verdict = exchange.verdict();
        counter!(WEBHOOK_ATTEMPTS, RESULT => label(verdict)).increment(1);
        histogram!(WEBHOOK_ATTEMPT_SECONDS).record(exchange.duration);
        let outcome = outcome(&self.sender, &parcel.delivery, at, &exchange);
        // A 401 concerns the secret and not one event. The breaker keeps the other deliveries from becoming dead letters.
        let is_declined = outcome.attempt.is_declined() && exchange.status() != Some(401);
        let is_available = verdict == Verdict::Delivered || is_declined;
        let transition = endpoint.breaker().record(attempt_kind, is_available, Instant::now());
        match transition {
            Some(Transition::Opened) => {
                counter!(WEBHOOK_BREAKER_TRIPS).increment(1);
                tracing::info!(webhook = %webhook.id, error = %exchange.summary(), "webhook circuit breaker opened");
            }
            Some(Transition::Closed) => tracing::info!(webhook = %webhook.id, "webhook circuit breaker closed"),
            None => {}
        }
        Some(Attempted { url_revision: webhook.url_revision, ..outcome })
    }

    /// Makes one attempt for a Slack app. Failures do not open the breaker, because an event has only four attempts.
    async fn attempt_app(
        &self,
        webhook: &Webhook,
        endpoint: &Endpoint,
        parcel: &Parcel,
        turn: &Turn,
    ) -> Option<Attempted> {
        let (at, delivery) = (self.clock.agreed(), &parcel.delivery);
        let result = match self.sender.app_courier() {
            _ if slack::is_stale(delivery, at) => {
                AppAttempt::Failed(AppFailure { may_retry: false, ..AppFailure::new("the event has expired") })
            }
            Some(courier) => courier.attempt(webhook, parcel, turn).await,
            None => AppAttempt::Postponed,
        };
        let failure = match result {
            AppAttempt::Postponed => {
                endpoint.breaker().pause(Instant::now() + POSTPONED_FOR);
                return None;
            }
            AppAttempt::Skipped => None,
            AppAttempt::Delivered => {
                counter!(WEBHOOK_ATTEMPTS, RESULT => label(Verdict::Delivered)).increment(1);
                None
            }
            AppAttempt::Failed(failure) => {
                counter!(WEBHOOK_ATTEMPTS, RESULT => label(Verdict::Failed)).increment(1);
                tracing::debug!(webhook = %webhook.id, error = %failure.error, "a Slack app did not acknowledge an event");
                Some(failure)
            }
        };
        Some(slack::outcome(delivery, (at, self.clock.agreed()), failure, self.sender.config().retry_base_ms))
    }
}

impl Courier for HttpCourier {
    fn wait(&self, webhook: &Webhook) -> Duration {
        self.endpoint(webhook).map_or(Duration::MAX, |endpoint| endpoint.breaker().wait(Instant::now()))
    }

    fn deliver(&self, webhook: Arc<Webhook>, parcels: Vec<Parcel>) -> BoxFuture<'static, Vec<Attempted>> {
        let (courier, latest) = (self.clone(), Instant::now() + BEGIN_WITHIN);
        async move {
            let Some(endpoint) = courier.endpoint(&webhook) else { return Vec::new() };
            let attempts =
                stream::iter(parcels).map(|parcel| courier.attempt(&webhook, &endpoint, parcel, (latest, None)));
            attempts.buffer_unordered(endpoint.settings.concurrency).filter_map(std::future::ready).collect().await
        }
        .boxed()
    }

    fn deliver_in_turn(&self, webhook: Arc<Webhook>, parcel: Parcel, turn: Turn) -> BoxFuture<'static, Vec<Attempted>> {
        let (courier, latest) = (self.clone(), Instant::now() + BEGIN_WITHIN);
        async move {
            let Some(endpoint) = courier.endpoint(&webhook) else { return Vec::new() };
            Vec::from_iter(courier.attempt(&webhook, &endpoint, parcel, (latest, Some(&turn))).await)
        }
        .boxed()
    }
}

/// The outcome of an attempt that began at `at`, with the time of the next attempt or the reason why there is none.
pub(super) fn outcome(sender: &WebhookSender, delivery: &Delivery, at: Millis, exchange: &Exchange) -> Attempted {
    let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let earlier = u32::try_from(delivery.attempts.len()).unwrap_or(u32::MAX);
    let (retry_at, dead) = match exchange.verdict() {
        Verdict::Delivered => (None, None),
        Verdict::Rejected => (None, Some(DeadReason::Rejected)),
        Verdict::Failed => match sender.retry_delay(exchange, earlier.saturating_add(1)) {
            Some(delay) => (Some(Millis(at.0.saturating_add(millis(exchange.duration + delay)))), None),
            None => (None, Some(DeadReason::Exhausted)),
        },
    };
    let response = exchange.result.as_ref().ok();
    let attempt = Attempt {
        at,
        duration_ms: u32::try_from(millis(exchange.duration)).unwrap_or(u32::MAX),
        status: response.map(|response| response.status.into()),
        error: exchange.result.as_ref().err().map(|error| excerpt(error.to_string().as_bytes(), ERROR_MAX)),
    };
    let response = response.filter(|it| !it.body.is_empty()).map(|it| excerpt(&it.body, RESPONSE_MAX));
    Attempted { id: delivery.id, earlier, attempt, response, retry_at, dead, url_revision: None }
}

/// The beginning of `bytes` as text of up to `limit` bytes.
fn excerpt(bytes: &[u8], limit: usize) -> String {
    // The extra bytes complete a character that crosses the limit, so that it is dropped instead of replaced.
    let mut text = String::from_utf8_lossy(&bytes[..bytes.len().min(limit + 3)]).into_owned();
    text.truncate(text.floor_char_boundary(limit));
    text
}

fn label(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Delivered => "delivered",
        Verdict::Rejected => "rejected",
        Verdict::Failed => "failed",
    }
}

/// Registers the counters at zero, so that their first increment is visible as an increase.
pub(super) fn register_metrics() {
    for verdict in [Verdict::Delivered, Verdict::Rejected, Verdict::Failed] {
        counter!(WEBHOOK_ATTEMPTS, RESULT => label(verdict)).increment(0);
    }
    counter!(WEBHOOK_BREAKER_TRIPS).increment(0);
    let _registered = histogram!(WEBHOOK_ATTEMPT_SECONDS);
}
