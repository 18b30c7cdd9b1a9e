//! Rejection of a flooding client's requests before they are routed.
//!
//! Routing, authenticating and auditing a request are a large part of its cost, so a node could spend most of its time on rejections.
//! Once admission control has rejected a request, later ones with a known credential skip those steps if they would be rejected too.
//!
//! The response is then delayed. An HTTP/1 connection is not read meanwhile and an HTTP/2 stream stays occupied, so a client with a
//! bounded number of them slows down whether or not it observes `Retry-After`.
//!
//! Owns: the recently rejected credentials, the response, and the limit on delayed responses.
//! Must not know: how admission control decides.
//! Invariants: this never admits a request, and stores only hashes of credentials. Without overload, it costs one atomic load.

use super::cors::Visit;
use super::{programs, service_level};
use crate::GatewayState;
use crate::parse::extract::bearer_of;
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::Response;
use messenger_admission::budgets::{Budget, Claim, Claimant};
use messenger_admission::overload::Priority;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::trace::TraceId;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;
use xxhash_rust::xxh3::xxh3_128;

const CREDENTIALS_MAX: usize = 4_096;
/// All credentials are forgotten at this interval, so that each is verified again.
const LIFETIME: Duration = Duration::from_secs(5);

/// How long a rejection is delayed. It equals the `Retry-After` that a client should wait.
const DELAY: Duration = Duration::from_secs(1);
/// The most delayed rejections of a listener. One user can have a fifth of them, and any further ones are sent at once.
const DELAYED_MAX: usize = 16_384;

/// A rejection that has not been sent yet.
pub(crate) struct Rejection {
    pub(crate) response: Response,
    /// Set if the response may be delayed.
    delay: Option<Claim>,
}

impl Rejection {
    /// Waits for the delay, if there is one.
    pub(crate) async fn delayed(self) -> Response {
        if self.delay.is_some() {
            tokio::time::sleep(DELAY).await;
        }
        self.response
    }
}

struct Recent {
    identities: BTreeMap<u128, Arc<Identity>>,
    until: Instant,
    headers: HeaderMap,
    /// The start of the problem document, with the members that are the same for every request.
    problem: String,
}

impl Recent {
    fn new(state: &GatewayState, error: &ApiError) -> Option<Self> {
        let mut problem = serde_json::to_value(error.problem(TraceId::random(), None, state.now())).ok()?;
        problem.as_object_mut()?.retain(|name, _| name != "trace_id" && name != "timestamp");
        let mut headers = HeaderMap::new();
        error.set_headers(&mut headers);
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
        let problem = problem.to_string().strip_suffix('}')?.to_owned();
        Some(Self { identities: BTreeMap::new(), until: Instant::now() + LIFETIME, headers, problem })
    }

    fn insert(&mut self, credential: u128, identity: Arc<Identity>) {
        if self.identities.len() < CREDENTIALS_MAX {
            self.identities.insert(credential, identity);
        }
    }
}

/// The credentials that admission control has rejected recently.
#[derive(Default)]
pub(crate) struct Rejected {
    is_active: AtomicBool,
    recent: Mutex<Option<Recent>>,
}

impl Rejected {
    fn lock(&self) -> MutexGuard<'_, Option<Recent>> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A hash of the credential, unless it acts for another user.
fn credential(headers: &HeaderMap) -> Option<u128> {
    let value = headers.get(header::AUTHORIZATION).filter(|_| !programs::names_other_caller(headers))?;
    Some(xxh3_128(value.as_bytes()))
}

/// Records that admission control has rejected a request with this error.
pub(super) fn remember(state: &GatewayState, headers: &HeaderMap, identity: Arc<Identity>, error: &ApiError) {
    let Some(credential) = credential(headers) else { return };
    let mut recent = state.rejected().lock();
    if recent.is_none() {
        *recent = Recent::new(state, error);
    }
    if let Some(recent) = recent.as_mut() {
        recent.insert(credential, identity);
        state.rejected().is_active.store(true, Ordering::Relaxed);
    }
}

/// The priority of a request that may be rejected without routing it.
fn priority_of(request: &Request) -> Option<Priority> {
    let path = request.uri().path().strip_prefix("/v1/")?;
    // These paths carry acknowledgements, contain a secret, or would need escaping.
    let needs_escaping = path.as_bytes().contains(&b'"') || path.as_bytes().contains(&b'\\');
    if path.starts_with("events") || path.starts_with("incoming-webhooks") || needs_escaping {
        return None;
    }
    match *request.method() {
        Method::GET => Some(Priority::Read),
        Method::POST | Method::PUT | Method::PATCH | Method::DELETE => Some(Priority::Send),
        _ => None,
    }
}

/// A listener's check for requests that it need not route. The default rejects nothing.
#[derive(Clone, Default)]
pub struct Shedder(Option<(GatewayState, Budget)>);

impl std::fmt::Debug for Shedder {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_tuple("Shedder").field(&self.0.is_some()).finish()
    }
}

impl Shedder {
    /// The check for the listener that serves this gateway.
    #[must_use]
    pub fn of(state: &GatewayState) -> Self {
        Self(Some((state.clone(), Budget::new("delayed rejections", DELAYED_MAX))))
    }

    /// The response to a request that admission control would reject. A delay occupies one of the listener's `connections`, so there is
    /// none while those are nearly exhausted.
    pub(crate) fn reject(&self, request: &Request, connections: &Budget) -> Option<Rejection> {
        let (state, delayed) =
            self.0.as_ref().filter(|(state, _)| state.rejected().is_active.load(Ordering::Relaxed))?;
        let (credential, priority) = (credential(request.headers())?, priority_of(request)?);
        let mut guard = state.rejected().lock();
        if guard.take_if(|recent| recent.until <= Instant::now()).is_some() {
            state.rejected().is_active.store(false, Ordering::Relaxed);
        }
        let recent = guard.as_mut()?;
        let check =
            |identity: &Identity| state.rates().check_load(priority, identity, state.in_flight().is_crowded()).err();
        let claimant_of = |identity: &Identity| Claimant::default().signed_in(&identity.user);
        let claimant = if let Some(identity) = recent.identities.get(&credential) {
            check(identity)?;
            claimant_of(identity)
        } else {
            let identity = state.bearers().recall_token(bearer_of(request.headers()).ok()?)?;
            check(&identity)?;
            let claimant = claimant_of(&identity);
            recent.insert(credential, identity);
            claimant
        };
        let (path, trace, now) = (request.uri().path(), TraceId::of(request.headers()), Rfc3339(state.now()));
        let body = format!(r#"{},"instance":"{path}","trace_id":"{trace}","timestamp":"{now}"}}"#, recent.problem);
        let mut headers = recent.headers.clone();
        drop(guard);
        trace.name(&mut headers);
        Visit::of(state, request).answer(&mut headers);
        let mut response = Response::new(Body::from(body));
        (*response.status_mut(), *response.headers_mut()) = (StatusCode::SERVICE_UNAVAILABLE, headers);
        service_level::count(request.method(), path, response.status(), Some(ErrorCode::Overloaded));
        state.metrics().answered(&response, Duration::ZERO);
        let delay = if connections.is_nearly_full() { None } else { delayed.take(claimant, 1).ok() };
        Some(Rejection { response, delay })
    }
}
