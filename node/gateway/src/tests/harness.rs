//! Fixture: an in-memory cluster of one node with the real state machine.

pub(super) use super::memory::{Fault, ROUND_TRIP};

use super::memory::{Memory, Way};
use crate::middleware::cors::Origins;
use crate::server::ServeLimits;
use crate::{Budget, GatewayParts, GatewayState, InFlightLimits, Pages, openapi, router_with};
use axum::body::Body;
use axum::http::{HeaderMap, Method, Request, StatusCode, header};
use bytes::Bytes;
use http_body_util::BodyExt;
use messenger_admission::rates::Rates;
use messenger_base::auth::{Authenticator, Grant, Scopes, SigningKey};
use messenger_base::config::{
    AccountsConfig, LimitsConfig, MailConfig, MediaConfig, ProxiesConfig, RateLimitsConfig, Registration,
};
use messenger_base::readiness::Phase;
use messenger_fixtures::{SHARDS, cluster_state, keys};
use messenger_identity::accounts::{Accounts, Providers, Secrets};
use messenger_outbound::mail::{Mailer, Post};
use messenger_outbound::push::{Pusher, Services};
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::meta::ClusterState;
use messenger_proto::version::Version;
use messenger_router::Router;
use messenger_service::access::bearers::Bearers;
use messenger_service::access::revocations::Revocations;
use messenger_service::moderation::audit::Audit;
use messenger_service::threads::AsksConsent;
use messenger_storage::media::Media;
use object_store::ObjectStore;
use object_store::memory::InMemory;
use serde_json::{Value, json};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::watch;
use tower::ServiceExt;

/// 2026-05-30T17:42:11.000Z
pub(super) const START: u64 = 1_780_162_931_000;

/// The one origin whose pages may use the API.
pub(super) const ORIGIN: &str = "https://chat.example";

/// An HTTP answer.
#[derive(Debug)]
pub(super) struct Answer {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

impl Answer {
    pub(super) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|_| panic!("not JSON: {:?}", self.body))
    }

    fn json_member(&self, name: &str) -> Option<String> {
        let value: Value = serde_json::from_slice(&self.body).ok()?;
        value[name].as_str().map(str::to_owned)
    }

    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(|value| value.to_str().unwrap())
    }

    /// Takes a success's JSON.
    pub(super) fn expect(self, status: u16) -> Value {
        assert_eq!(self.status, status, "{:?}", self.body);
        assert_eq!(self.header("content-type"), Some("application/json"));
        let cached = self.header("cache-control");
        assert!(matches!(cached, Some("private, no-cache" | "no-store")), "{cached:?}");
        self.json()
    }

    /// Takes a success without a body.
    pub(super) fn expect_empty(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{:?}", self.body);
        assert!(self.body.is_empty());
        self
    }

    /// Takes a problem document and checks what every one holds.
    pub(super) fn problem(self, status: u16, code: &str) -> Value {
        assert_eq!(self.status, status, "{:?}", self.body);
        assert_eq!(self.header("content-type"), Some("application/problem+json"));
        let problem = self.json();
        assert_eq!((&problem["status"], &problem["code"]), (&json!(status), &json!(code)));
        assert_eq!(problem["trace_id"].as_str(), self.header("x-request-id"));
        for member in ["type", "title", "detail", "instance", "timestamp"] {
            assert!(problem[member].as_str().is_some_and(|text| !text.is_empty()), "{member} in {problem}");
        }
        assert_eq!(self.headers.contains_key("www-authenticate"), matches!(status, 401) || code == "missing_scope");
        assert_eq!(self.headers.contains_key("retry-after"), matches!(status, 429 | 503));
        assert!(!problem.to_string().contains("10.0.0.1"), "{problem}");
        problem
    }

    /// Takes an `invalid_request` and gives the names of its bad fields, sorted.
    pub(super) fn bad_fields(self) -> Vec<String> {
        let problem = self.problem(400, "invalid_request");
        let errors = problem["errors"].as_array().unwrap().iter();
        let mut fields: Vec<String> = errors.map(|error| error["field"].as_str().unwrap().to_owned()).collect();
        fields.sort();
        fields
    }
}

/// The gateway under test.
pub(super) struct World {
    pub(super) app: axum::Router,
    pub(super) memory: Arc<Memory>,
    pub(super) phase: watch::Sender<Phase>,
    pub(super) rates: Rates,
    pub(super) state: GatewayState,
    pub(super) router: Router,
    pub(super) media: Option<Media>,
    clock: Arc<AtomicU64>,
    key: SigningKey,
    authenticator: Arc<Authenticator>,
    cluster: watch::Sender<Arc<ClusterState>>,
}

/// One device of a user, as a client.
pub(super) struct Client<'a> {
    world: &'a World,
    token: String,
}

pub(super) fn world() -> World {
    world_with(in_flight(), axum::Router::new())
}

/// What a node takes on unless it is configured otherwise.
pub(super) fn in_flight() -> InFlightLimits {
    InFlightLimits::of(&LimitsConfig::default())
}

/// A listener's limits with as many connections as a node takes unless it is configured otherwise.
pub(super) fn serving() -> ServeLimits {
    ServeLimits::new(Budget::new("connections", LimitsConfig::default().connections as usize))
}

pub(super) fn world_with(in_flight: InFlightLimits, more: axum::Router<GatewayState>) -> World {
    made(
        in_flight,
        more,
        &RateLimitsConfig::never_met(),
        Audit::default(),
        registering(Registration::Open),
        false,
        Some(in_memory()),
    )
}

/// A world in which not everybody may register.
pub(super) fn world_registering(registration: Registration) -> World {
    made(
        in_flight(),
        axum::Router::new(),
        &RateLimitsConfig::never_met(),
        Audit::default(),
        registering(registration),
        false,
        Some(in_memory()),
    )
}

/// A world with these settings for accounts.
pub(super) fn world_with_accounts(accounts: AccountsConfig) -> World {
    made(in_flight(), axum::Router::new(), &RateLimitsConfig::never_met(), Audit::default(), accounts, false, None)
}

fn registering(registration: Registration) -> AccountsConfig {
    AccountsConfig { registration, ..AccountsConfig::default() }
}

/// A world in which strangers are asked first.
pub(super) fn world_asking() -> World {
    made(
        in_flight(),
        axum::Router::new(),
        &RateLimitsConfig::never_met(),
        Audit::default(),
        registering(Registration::Open),
        true,
        Some(in_memory()),
    )
}

pub(super) fn world_limited(limits: &RateLimitsConfig) -> World {
    made(
        in_flight(),
        axum::Router::new(),
        limits,
        Audit::default(),
        registering(Registration::Open),
        false,
        Some(in_memory()),
    )
}

/// A world whose writes are recorded.
pub(super) fn world_audited(audit: &Audit) -> World {
    made(
        in_flight(),
        axum::Router::new(),
        &RateLimitsConfig::never_met(),
        audit.clone(),
        registering(Registration::Open),
        false,
        Some(in_memory()),
    )
}

/// A world with this place for files, or none.
pub(super) fn world_with_files(store: Option<Arc<dyn ObjectStore>>) -> World {
    let (limits, media) = (RateLimitsConfig::never_met(), store.map(keeping_in));
    made(in_flight(), axum::Router::new(), &limits, Audit::default(), registering(Registration::Open), false, media)
}

fn keeping_in(store: Arc<dyn ObjectStore>) -> Media {
    Media::unsandboxed(store, MediaConfig::kept_in(String::new()))
}

fn in_memory() -> Media {
    keeping_in(Arc::new(InMemory::new()))
}

fn made(
    in_flight: InFlightLimits,
    more: axum::Router<GatewayState>,
    limits: &RateLimitsConfig,
    audit: Audit,
    accounts: AccountsConfig,
    asks: bool,
    media: Option<Media>,
) -> World {
    let clock = Arc::new(AtomicU64::new(START));
    let fault = watch::Sender::new(Fault::None);
    let shards = (0..SHARDS).map(|_| Mutex::default()).collect();
    let memory = Arc::new(Memory {
        shards,
        clock: Arc::clone(&clock),
        fault,
        commands: AtomicU64::new(0),
        processor: tokio::sync::Mutex::default(),
        questions: AtomicU64::new(0),
        held: watch::Sender::new(0),
    });
    let (cluster, cluster_watch) = watch::channel(Arc::new(cluster_state()));
    let (key, known) = keys();
    let read_clock = Arc::clone(&clock);
    let now: messenger_base::auth::Clock = Arc::new(move || Millis(read_clock.load(Ordering::SeqCst)));
    let rates = Rates::new(limits, &ProxiesConfig::default(), Arc::clone(&now));
    let (phase, phase_watch) = watch::channel(Phase::Ready);
    let router = Router::new(Way(Arc::clone(&memory)), cluster_watch.clone());
    let providers = Providers::read(Some(&accounts)).unwrap();
    // Nothing runs the jobs that would send any.
    let mailer = Mailer::new(Post::read(&MailConfig::put_into("mails".into(), "chat@localhost")).ok());
    let accounts = Accounts::new(accounts, cluster_watch.clone(), Arc::clone(&now), mailer, providers);
    let authenticator = Arc::new(Authenticator::new(known, Arc::clone(&now)));
    authenticator.believe_own(Secrets::of(&cluster_state().signing_secrets).unwrap().believed().unwrap());
    let parts = GatewayParts {
        tell: Arc::new(|_| {}),
        revocations: Revocations::new(router.clone()).with_uptime(super::messages::senders::skewed_uptime),
        bearers: Bearers::new(Arc::clone(&authenticator), rates.clone(), router.clone(), Arc::clone(&now)),
        router: router.clone(),
        cluster: cluster_watch,
        rates: rates.clone(),
        clock: now,
        phase: phase_watch,
        deadline: crate::DEADLINE,
        in_flight,
        origins: Origins::new(&[ORIGIN.into()]),
        audit,
        accounts: Some(accounts),
        asks_consent: AsksConsent(asks),
        allowed_threads: messenger_base::config::ThreadsConfig::default(),
        pages: Pages::default(),
        send_hook: messenger_service::messages::send_hook::SendHook::default(),
        media: media.clone(),
        webhook_sender: messenger_outbound::webhooks::WebhookSender::default(),
        pusher: Pusher::new(Services::configured(None).unwrap()),
    };
    let state = GatewayState::new(parts);
    World {
        app: router_with(state.clone(), more),
        state,
        memory,
        phase,
        rates,
        router,
        media,
        clock,
        key,
        authenticator,
        cluster,
    }
}

impl World {
    pub(super) fn client(&self, user: &str) -> Client<'_> {
        self.device(user, "phone")
    }

    pub(super) fn device(&self, user: &str, device: &str) -> Client<'_> {
        self.client_with(user, device, Scopes::ALL)
    }

    pub(super) fn client_with(&self, user: &str, device: &str, scopes: Scopes) -> Client<'_> {
        self.issued(user, device, scopes, START)
    }

    /// A device with a token of this moment.
    pub(super) fn device_now(&self, user: &str, device: &str) -> Client<'_> {
        self.issued(user, device, Scopes::ALL, self.clock.load(Ordering::SeqCst))
    }

    fn issued(&self, user: &str, device: &str, scopes: Scopes, at: u64) -> Client<'_> {
        let grant = Grant {
            user: UserId::from_internal(user).unwrap(),
            device: DeviceId::new(device).unwrap(),
            scopes,
            lifetime: Duration::from_hours(1),
        };
        Client { world: self, token: self.key.mint(&grant, Millis(at)).unwrap() }
    }

    /// A client with whatever for a token.
    pub(super) fn bearing(&self, token: &str) -> Client<'_> {
        Client { world: self, token: token.to_owned() }
    }

    /// Changes the cluster version that the node sees. The shards still apply the newest rules.
    pub(super) fn set_version(&self, version: Version) {
        self.cluster.send_modify(|state| Arc::make_mut(state).version = version);
    }

    /// Marks the cluster record as demoted, or removes the mark. The shards are not sealed.
    pub(super) fn set_demoted(&self, is_demoted: bool) {
        self.cluster.send_modify(|state| Arc::make_mut(state).history.get_or_insert_default().is_demoted = is_demoted);
    }

    /// Sets `auth.require_tenant`.
    pub(super) fn require_tenant(&self) {
        self.authenticator.replace(keys().1.requiring_tenant(true));
    }

    pub(super) fn advance(&self, ms: u64) {
        self.clock.fetch_add(ms, Ordering::SeqCst);
    }

    pub(super) fn fault(&self, fault: Fault) {
        self.memory.fault.send_replace(fault);
    }

    /// Commands that shards were given so far, their own upkeep included.
    pub(super) fn commands(&self) -> u64 {
        self.memory.commands.load(Ordering::SeqCst)
    }

    /// Questions that shards were asked so far.
    pub(super) fn questions(&self) -> u64 {
        self.memory.questions.load(Ordering::SeqCst)
    }

    pub(super) async fn request(&self, request: Request<Body>) -> Answer {
        let (method, path) = (request.method().clone(), request.uri().path().to_owned());
        let response = self.app.clone().oneshot(request).await.unwrap();
        let (parts, body) = response.into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        assert!(parts.headers.contains_key("x-request-id"), "every answer has one");
        let answer = Answer { status: parts.status, headers: parts.headers, body };
        documented(&method, &path, &answer);
        answer
    }
}

/// Holds an answer against what the OpenAPI document says of the route.
fn documented(method: &Method, path: &str, answer: &Answer) {
    let Some(operation) = openapi::find(method.as_str(), path) else { return };
    let (status, code) = (answer.status.as_u16(), answer.json_member("code"));
    let schema = operation.answer(status);
    let schema = schema.unwrap_or_else(|| panic!("{method} {path} may not answer {status} {code:?}"));
    headers_documented(operation, method, path, answer);
    if schema.is_null() || answer.headers.contains_key("content-encoding") {
        return;
    }
    openapi::check(&schema, &answer.json());
    if let (400.., Some(code)) = (status, code) {
        assert!(operation.codes().contains(code.as_str()), "{method} {path} may not answer {code}");
    }
}

/// Holds an answer's headers against what the document says of it, both ways.
fn headers_documented(operation: &openapi::Operation, method: &Method, path: &str, answer: &Answer) {
    let status = answer.status.as_u16();
    let described = openapi::headers_of(operation, status);
    for header in &described {
        let there = answer.headers.contains_key(header.name);
        assert!(there || !header.required, "{method} {path} answers {status} without {}", header.name);
    }
    for header in openapi::known_headers().filter(|header| answer.headers.contains_key(header.name)) {
        let known = described.iter().any(|described| described.name == header.name);
        assert!(known, "{method} {path} may not answer {status} with {}", header.name);
    }
}

impl Client<'_> {
    pub(super) fn token(&self) -> &str {
        &self.token
    }

    pub(super) async fn request(&self, method: Method, path: &str, headers: &[(&str, &str)], body: Body) -> Answer {
        let mut request = Request::builder().method(method).uri(path);
        if !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization")) {
            request = request.header(header::AUTHORIZATION, format!("Bearer {}", self.token));
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        self.world.request(request.body(body).unwrap()).await
    }

    pub(super) async fn get(&self, path: &str) -> Answer {
        self.request(Method::GET, path, &[], Body::empty()).await
    }

    pub(super) async fn delete(&self, path: &str) -> Answer {
        self.request(Method::DELETE, path, &[], Body::empty()).await
    }

    pub(super) async fn patch(&self, path: &str, body: &Value) -> Answer {
        let headers = [("content-type", "application/json")];
        self.request(Method::PATCH, path, &headers, Body::from(body.to_string())).await
    }

    /// A POST of JSON without an Idempotency-Key.
    pub(super) async fn post(&self, path: &str, body: &Value) -> Answer {
        self.post_text(path, &[], &body.to_string()).await
    }

    /// A POST of JSON with an Idempotency-Key.
    pub(super) async fn post_as(&self, key: &str, path: &str, body: &Value) -> Answer {
        self.post_text(path, &[("Idempotency-Key", key)], &body.to_string()).await
    }

    pub(super) async fn post_text(&self, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        let mut all = vec![("content-type", "application/json")];
        all.extend_from_slice(headers);
        self.request(Method::POST, path, &all, Body::from(body.to_owned())).await
    }

    /// Makes a group and gives its id.
    pub(super) async fn group(&self, others: &[&str]) -> String {
        let body = json!({"type": "GROUP", "participants": others});
        self.post("/v1/threads", &body).await.expect(201)["id"].as_str().unwrap().to_owned()
    }

    /// Makes a pair's thread and gives its id.
    pub(super) async fn pair(&self, other: &str) -> String {
        let body = json!({"type": "1_TO_1", "participants": [other]});
        let answer = self.post("/v1/threads", &body).await;
        assert!(matches!(answer.status.as_u16(), 200 | 201));
        answer.json()["id"].as_str().unwrap().to_owned()
    }

    /// Sends a message under a number and gives its id.
    pub(super) async fn say(&self, thread: &str, client_seq: u64) -> String {
        let (key, path) = (format!("k{client_seq}"), format!("/v1/threads/{thread}/messages"));
        let body = json!({"client_seq": client_seq, "ciphertext": "aGk="});
        self.post_as(&key, &path, &body).await.expect(202)["id"].as_str().unwrap().to_owned()
    }
}
