//! Tests of the sender and the courier against an endpoint on loopback.
//!
//! Owns: that endpoint, and sample webhooks and parcels.
//! Must not know: the queue.

use super::courier::{HttpCourier, outcome};
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use bytes::Bytes;
use messenger_base::config::WebhooksConfig;
use messenger_outbound::http_client::OutboundError;
use messenger_outbound::webhooks::{SenderSettings, SignedRequest, Verdict, WebhookSender};
use messenger_proto::delivery::{
    Attempt, DeadReason, Delivery, DeliveryId, DeliveryStatus, EventId, Parcel, RESPONSE_MAX, WebhookEvent,
};
use messenger_proto::event::Subject;
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, Millis, Seq, ThreadId, UserId};
use messenger_proto::model::{ContentType, Message};
use messenger_proto::webhook::{EventType, Notices, PayloadVersion, Webhook, WebhookId};
use messenger_raft::clock::HybridClock;
use messenger_raft::group::jobs::courier::Courier;
use messenger_raft::group::jobs::kinds::Failure;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

pub(super) const NOW: Millis = Millis(1_800_000_000_000);

/// A thin webhook of the user `bot`.
pub(super) fn webhook(url: &str) -> Webhook {
    Webhook {
        id: WebhookId(1),
        owner: UserId::new("bot").ok(),
        key: None,
        all_threads: false,
        url: Some(url.to_owned()),
        description: None,
        events: vec![EventType::MessageCreated],
        version: PayloadVersion::First,
        next_version: None,
        fat: false,
        secret: Bytes::from_static(&[7; 32]),
        previous_secret: None,
        disabled: None,
        created_at: NOW,
        expires_at: None,
        backlog_max: 100,
        notices: Notices::default(),
        password_mark: None,
        issuer: None,
        slack: None,
        url_revision: None,
        replay: None,
        all_tenants: false,
        key_owner: None,
    }
}

/// The first attempt at `message.created` for a readable message from `ann`.
pub(super) fn parcel(number: u64, text: &str) -> Parcel {
    let (thread, id, seq) = (ThreadId([9; 16]), MessageId(number.into()), Seq(number));
    let sender = UserId::new("ann").unwrap();
    let event = WebhookEvent {
        id: EventId(number.into()),
        kind: EventType::MessageCreated,
        at: NOW,
        sequence: number,
        thread: Some(thread),
        message: Some(Subject { id, seq }),
        user: None,
        actor: Some(sender.clone()),
        emoji: None,
        report: None,
        reason: None,
        reaction: None,
        channel: None,
        tenant: None,
    };
    let message = Message {
        id,
        thread,
        seq,
        sender,
        device: DeviceId::new("phone").unwrap(),
        client_seq: ClientSeq(number),
        ciphertext: Some(Bytes::copy_from_slice(text.as_bytes())),
        content_type: ContentType::Text,
        attachments: Vec::new(),
        reply_to: None,
        edited_at: None,
        expires_at: None,
        deleted: false,
        receipts: None,
        reactions: Vec::new(),
        enveloped: None,
        readable: true,
        extras: None,
    };
    let delivery = Delivery {
        id: DeliveryId(number.into()),
        event,
        version: PayloadVersion::First,
        status: DeliveryStatus::Pending,
        attempts: Vec::new(),
        due: None,
        dead: None,
        response: None,
    };
    Parcel { delivery, message: Some(message), thread: None, profile: None, report: None }
}

fn parcels(count: u64) -> Vec<Parcel> {
    (1..=count).map(|number| parcel(number, "hello")).collect()
}

/// Resolves every name to the loopback address.
struct Loopback;

impl Resolve for Loopback {
    fn resolve(&self, _name: Name) -> Resolving {
        Box::pin(async { Ok(Box::new(std::iter::once(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))) as Addrs) })
    }
}

fn settings(config: &str) -> SenderSettings {
    SenderSettings::with_names(toml::from_str::<WebhooksConfig>(config).unwrap(), Arc::new(Loopback))
}

/// A sender that may reach [`TestEndpoint`].
fn sender(config: &str) -> WebhookSender {
    WebhookSender::new(settings(&format!("allowed_hosts = [\"crm.example\"]\n{config}")))
}

fn request(url: &str) -> SignedRequest<'_> {
    SignedRequest { url, id: "1", body: "{}".into(), secrets: &[&[7; 32]], now: NOW, timeout: None }
}

#[derive(Default)]
struct Traffic {
    paths: watch::Sender<Vec<String>>,
    is_released: watch::Sender<bool>,
}

/// Responds to `/STATUS?WAIT` with that status and `Retry-After`, to `/large` with a large body, and to `/held` once it is released.
struct TestEndpoint {
    port: u16,
    traffic: Arc<Traffic>,
    _server: AbortOnDropHandle<std::io::Result<()>>,
}

impl TestEndpoint {
    async fn start() -> Self {
        let respond = async |State(traffic): State<Arc<Traffic>>, uri: Uri| {
            let path = uri.path().trim_start_matches('/');
            traffic.paths.send_modify(|paths| paths.push(path.to_owned()));
            if path == "held" {
                traffic.is_released.subscribe().wait_for(|is_released| *is_released).await.unwrap();
            }
            let body = if path == "large" { "€".repeat(100_000) } else { String::new() };
            let wait = uri.query().unwrap_or_default().replace('+', " ");
            (path.parse().unwrap_or(StatusCode::OK), [("location", "/200".to_owned()), ("retry-after", wait)], body)
        };
        let (listener, traffic) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), Arc::<Traffic>::default());
        let port = listener.local_addr().unwrap().port();
        let app = axum::Router::new().fallback(respond).with_state(Arc::clone(&traffic));
        Self {
            port,
            traffic,
            _server: AbortOnDropHandle::new(messenger_erased::spawn(axum::serve(listener, app).into_future())),
        }
    }

    fn url(&self, path: &str) -> String {
        format!("http://crm.example:{}/{path}", self.port)
    }

    fn webhook(&self, path: &str) -> Arc<Webhook> {
        Arc::new(webhook(&self.url(path)))
    }

    fn count(&self, path: &str) -> usize {
        self.traffic.paths.borrow().iter().filter(|own| *own == path).count()
    }
}

#[tokio::test]
async fn a_private_address_is_reached_only_while_its_host_is_listed() {
    let (endpoint, sender) = (TestEndpoint::start().await, sender(""));
    assert_eq!(sender.post(request(&endpoint.url("204"))).await.verdict(), Verdict::Delivered);
    sender.replace(settings(""));
    let by_name = format!("https://crm.example:{}/204", endpoint.port);
    assert_eq!(sender.check_url(&by_name), Ok(()), "only name resolution reveals the address");
    for url in [by_name, format!("https://127.0.0.1:{}/204", endpoint.port), endpoint.url("204")] {
        let result = sender.post(request(&url)).await.result;
        let names_setting = |why: &str| why.contains("webhooks.allowed_hosts") && !why.contains("/204");
        assert!(matches!(&result, Err(OutboundError::Forbidden(why)) if names_setting(why)), "{result:?}");
    }
    assert_eq!(endpoint.count("204"), 1);
}

#[tokio::test]
async fn only_2xx_succeeds_and_four_statuses_stop_at_once() {
    let endpoint = TestEndpoint::start().await;
    for status in [201, 299, 301, 302, 307, 308, 400, 401, 403, 404, 408, 410, 429, 500, 503] {
        let courier = HttpCourier::new(sender(""), HybridClock::system());
        let outcome = courier.deliver(endpoint.webhook(&status.to_string()), parcels(1)).await.remove(0);
        let is_rejected = [400, 401, 403, 410].contains(&status);
        assert_eq!((outcome.attempt.status, outcome.dead), (Some(status), is_rejected.then_some(DeadReason::Rejected)));
        let delay = outcome.retry_at.map(|at| at.0 - outcome.attempt.at.0 - u64::from(outcome.attempt.duration_ms));
        assert_eq!(delay.map(|ms| (30_000..=36_001).contains(&ms)), (status > 299 && !is_rejected).then_some(true));
    }
    assert_eq!(endpoint.count("200"), 0, "a redirect was followed");
}

#[tokio::test]
async fn retry_after_delays_the_delivery_and_with_429_or_503_the_whole_endpoint() {
    let endpoint = TestEndpoint::start().await;
    for (path, delay_s, pauses) in [
        ("429?600", 600..=600, true),
        ("503?99999", 3_600..=3_600, true),
        ("500?600", 600..=600, false),
        ("503?0", 30..=36, false),
    ] {
        let (courier, webhook) =
            (HttpCourier::new(sender("concurrency = 1"), HybridClock::system()), endpoint.webhook(path));
        let outcomes = courier.deliver(Arc::clone(&webhook), parcels(3)).await;
        assert_eq!((outcomes.len(), courier.wait(&webhook).is_zero()), (if pauses { 1 } else { 3 }, !pauses), "{path}");
        let Attempt { at, duration_ms, .. } = outcomes[0].attempt;
        let delay_ms = outcomes[0].retry_at.unwrap().0 - at.0 - u64::from(duration_ms);
        assert!(delay_s.contains(&(delay_ms / 1_000)), "{path}: {delay_ms}");
    }
    let in_ten_minutes = endpoint.url("503?Fri,+15+Jan+2027+08:10:00+GMT");
    let expected = Failure::not_before("the endpoint returned 503", Duration::from_mins(10));
    assert_eq!(sender("").callback(request(&in_ten_minutes), 0).await, Err(expected));
}

#[tokio::test]
async fn no_attempt_begins_while_a_gone_webhook_is_being_disabled() {
    let (endpoint, (gone, permits)) = (TestEndpoint::start().await, std::sync::mpsc::channel());
    let courier = HttpCourier::new(sender("concurrency = 1"), HybridClock::system())
        .on_gone(Arc::new(move |_, permit| gone.send(permit).unwrap()));
    assert_eq!(courier.deliver(endpoint.webhook("410"), parcels(3)).await.len(), 1);
    drop(permits.try_recv().unwrap());
    assert_eq!(courier.deliver(endpoint.webhook("410"), parcels(3)).await.len(), 1);
}

#[tokio::test]
async fn the_25th_failure_is_the_last() {
    let (endpoint, sender) = (TestEndpoint::start().await, sender(""));
    let courier = HttpCourier::new(sender.clone(), HybridClock::system());
    for (earlier, dead) in [(23, None), (24, Some(DeadReason::Exhausted))] {
        let mut parcel = parcel(1, "hello");
        parcel.delivery.attempts = vec![Attempt { at: NOW, duration_ms: 1, status: Some(500), error: None }; earlier];
        let outcome = courier.deliver(endpoint.webhook("500"), vec![parcel]).await.remove(0);
        assert_eq!((outcome.earlier as usize, outcome.dead), (earlier, dead));
        assert_eq!(outcome.retry_at.is_some(), dead.is_none());
    }
    let callback = async |path, failures| sender.callback(request(&endpoint.url(path)), failures).await;
    let permanent = |status: u16| Err(Failure::for_good(format!("the endpoint returned {status}")));
    assert_eq!(callback("204", 0).await, Ok(()));
    assert_eq!(callback("410", 0).await, permanent(410));
    assert_eq!(callback("500", 24).await, permanent(500));
    let retried = callback("500", 23).await;
    assert!(retried.is_err() && retried != permanent(500));
}

#[tokio::test]
async fn a_response_is_bounded_in_size_and_time() {
    let (endpoint, sender) = (TestEndpoint::start().await, sender(""));
    let exchange = sender.post(request(&endpoint.url("large"))).await;
    let response = exchange.result.as_ref().unwrap();
    assert_eq!((response.body.len(), response.is_truncated), (128 << 10, true));
    assert_eq!(outcome(&sender, &parcel(1, "").delivery, NOW, &exchange).response, Some("€".repeat(RESPONSE_MAX / 3)));
    let url = endpoint.url("held");
    let exchange = sender.post(SignedRequest { timeout: Some(Duration::from_millis(50)), ..request(&url) }).await;
    assert_eq!((exchange.verdict(), exchange.result), (Verdict::Failed, Err(OutboundError::Timeout)));
}

#[tokio::test]
async fn all_shards_share_an_endpoints_concurrency_limit_and_other_endpoints_do_not() {
    let endpoint = TestEndpoint::start().await;
    let courier = HttpCourier::new(sender("concurrency = 3\ntimeout_ms = 15000"), HybridClock::system());
    let shards = [(); 2].map(|()| messenger_erased::spawn(courier.deliver(endpoint.webhook("held"), parcels(4))));
    endpoint.traffic.paths.subscribe().wait_for(|paths| paths.len() >= 3).await.unwrap();
    let other = Arc::new(Webhook { id: WebhookId(2), ..webhook(&endpoint.url("204")) });
    assert_eq!(courier.deliver(other, parcels(8)).await.len(), 8);
    assert_eq!(endpoint.count("held"), 3);
    endpoint.traffic.is_released.send_replace(true);
    for shard in shards {
        assert_eq!(shard.await.unwrap().len(), 4);
    }
}

#[tokio::test]
async fn an_open_breaker_uses_up_no_attempts_and_a_new_url_resets_it() {
    let endpoint = TestEndpoint::start().await;
    let courier = HttpCourier::new(sender("concurrency = 1"), HybridClock::system());
    let failing = endpoint.webhook("500");
    assert_eq!(courier.deliver(Arc::clone(&failing), parcels(50)).await.len(), 10);
    assert!(!courier.wait(&failing).is_zero());
    assert!(courier.deliver(failing, parcels(5)).await.is_empty());
    assert_eq!(endpoint.count("500"), 10);
    assert_eq!(courier.deliver(endpoint.webhook("204"), parcels(5)).await.len(), 5);
}

#[tokio::test]
async fn declined_events_do_not_open_the_breaker_but_a_wrong_secret_or_an_overload_does() {
    let (endpoint, sender) = (TestEndpoint::start().await, sender("concurrency = 1"));
    for (status, attempts) in [(400, 12), (403, 12), (404, 12), (422, 12), (401, 10), (408, 10), (429, 10)] {
        let courier = HttpCourier::new(sender.clone(), HybridClock::system());
        let webhook = Arc::new(Webhook { url_revision: Some(3), ..webhook(&endpoint.url(&status.to_string())) });
        let outcomes = courier.deliver(Arc::clone(&webhook), parcels(12)).await;
        assert_eq!((outcomes.len(), courier.wait(&webhook).is_zero()), (attempts, attempts == 12), "{status}");
        assert_eq!(outcomes[0].url_revision, Some(3));
    }
}

#[tokio::test]
async fn a_disabled_sender_attempts_no_delivery_and_no_callback() {
    let (endpoint, sender) = (TestEndpoint::start().await, sender("enabled = false"));
    let courier = HttpCourier::new(sender.clone(), HybridClock::system());
    assert!(!courier.wait(&endpoint.webhook("204")).is_zero());
    assert!(courier.deliver(endpoint.webhook("204"), parcels(1)).await.is_empty());
    assert!(sender.callback(request(&endpoint.url("204")), 0).await.is_err());
    assert_eq!(endpoint.count("204"), 0);
}
