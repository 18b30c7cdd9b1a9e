//! Middleware around every request and answer.
//!
//! Owns: the trace and its first span, that a request which changes something is recorded, the bound on headers, admission,
//! readiness, problem documents, the answer to a handler that panics, and the order in which an answer is finished: its document,
//! what a page of another origin may see, its encoding, and last its body's removal for HEAD.
//! Must not know: routes, but for the two that health checks use.
//! Invariants: every answer carries `X-Request-Id`; every error is a problem document, except those of OAuth and SCIM; a
//! request that may have had an effect never ends in an error that denies it.

use super::audited::Audited;
use super::compress::Accepted;
use super::cors::Visit;
use super::in_flight::Admitted;
use super::limited::peer_of;
use crate::GatewayState;
use crate::routes::cluster::health;
use crate::routes::files::assets;
use crate::routes::integrations::incoming_webhooks::without_secret;
use crate::routes::organization::scim;
use crate::routing::Responding;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, Method, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures_util::FutureExt;
use http_body_util::BodyExt;
use messenger_admission::budgets::Claimant;
use messenger_base::api::error::ApiError;
use messenger_base::api::trace::TraceId;
use messenger_base::traces;
use messenger_proto::error::ErrorCode;
use messenger_proto::limits::BODY_MAX;
use messenger_router::impact::{self, Impact, ReportedError};
use opentelemetry::context::FutureExt as _;
use std::panic::AssertUnwindSafe;
use std::time::{Duration, Instant};

/// Bytes of a request's headers at most.
pub const HEADERS_MAX: usize = 16 * 1024;
/// Bytes of a body that is refused for its size that are read and thrown away, so that a client which only listens after
/// it has sent all hears the refusal.
pub(crate) const DISCARD_MAX: u64 = 8 * 1024 * 1024;

/// The edge as a layer, for the routes that are not an [`Endpoint`](super::endpoint::Endpoint). Their handlers read the trace id from
/// the request.
pub(crate) async fn edge(State(state): State<GatewayState>, request: Request, next: Next) -> Response {
    let inner = |mut request: Request| {
        request.extensions_mut().insert(traces::at_work());
        next.run(request)
    };
    around(state, request, inner).await
}

/// Passes a request to `inner` if it is admitted, and completes the response.
pub(super) fn around<F: Future<Output = Response> + Send + 'static>(
    state: GatewayState,
    mut request: Request,
    inner: impl FnOnce(Request) -> F + Send + 'static,
) -> Responding {
    let is_head = request.method() == Method::HEAD;
    assets::resumable::override_method(&mut request);
    let (trace, context) = traces::enter(request.headers(), || traces::name_of(&request));
    let claimant = Claimant::anonymous(state.rates().client_address(peer_of(&request), request.headers()));
    Box::pin(claimant.scope(pass(state, request, inner, trace, is_head)).with_context(context))
}

async fn pass<F: Future<Output = Response>>(
    state: GatewayState,
    mut request: Request,
    inner: impl FnOnce(Request) -> F,
    trace: TraceId,
    is_head: bool,
) -> Response {
    let started = Instant::now();
    let (uri, method) = (request.uri().clone(), request.method().clone());
    let audited = Audited::begin(&state, &mut request, trace);
    let (visit, accepted) = (Visit::of(&state, &request), Accepted::of(request.headers()));
    let (handled, impact) = 'handled: {
        let _in_flight = match admit(&state, &mut request, visit.is_preflight()).await {
            Ok(admitted) => admitted,
            Err(error) => break 'handled (Err(error), Impact::None),
        };
        let (handled, impact) = impact::observe(|| AssertUnwindSafe(inner(request)).catch_unwind()).await;
        (handled.map_err(|_| ApiError::internal("request handler panicked")), impact)
    };
    let mut response = handled.into_response();
    let error = take_error(&mut response, impact);
    super::service_level::count(&method, uri.path(), response.status(), error.as_ref().map(ApiError::code));
    if let Some(audited) = audited {
        audited.answered(&mut response, error.as_ref().map(ApiError::code));
    }
    if let Some(error) = error {
        response = with_problem(&state, response, &error, trace, &uri);
    }
    let headers = response.headers_mut();
    trace.name(headers);
    if !headers.contains_key(header::CACHE_CONTROL) {
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
    }
    assets::introduce(&state, &method, uri.path(), headers);
    visit.answer(headers);
    response = state.compressor().apply(accepted, response).await;
    if is_head {
        response = without_body(response);
    }
    traces::answered(response.status().as_u16());
    // What probes are told is no measure of how clients are served.
    if !is_probe(&uri) {
        state.metrics().answered(&response, started.elapsed());
    }
    response
}

/// Removes the handler's error from a response, and corrects it if it denies the request's effect.
fn take_error(response: &mut Response, impact: Impact) -> Option<ApiError> {
    let error = response.extensions_mut().remove::<ApiError>()?.after(impact);
    if error.code() == ErrorCode::OutcomeUnknown {
        *response.status_mut() = error.status();
    }
    Some(error)
}

/// Checks the request's size and the node's state. Probes and preflights are not counted as requests in flight.
async fn admit(state: &GatewayState, request: &mut Request, is_preflight: bool) -> Result<Option<Admitted>, ApiError> {
    if head_bytes(request) > HEADERS_MAX {
        let what = "The request path and headers exceed 16 KiB.";
        return Err(ApiError::new(ErrorCode::HeadersTooLarge, what).closing());
    }
    // If its preflight were rejected, a page could not read the reason.
    if is_probe(request.uri()) || is_preflight {
        return Ok(None);
    }
    health::check_request(state.phase(), request)?;
    check_length(state, request).await?;
    let admitted = state.in_flight().admit()?;
    request.extensions_mut().insert(admitted.body.clone());
    Ok(Some(admitted))
}

fn is_probe(uri: &Uri) -> bool {
    matches!(uri.path(), health::LIVEZ | health::READYZ)
}

/// About what the head took on the wire: the path, and each name and value with their separators.
fn head_bytes(request: &Request) -> usize {
    let path = request.uri().path_and_query().map_or(0, |path| path.as_str().len());
    let headers = request.headers().iter().map(|(name, value)| name.as_str().len() + value.len() + 4);
    path + headers.sum::<usize>()
}

/// The answer to HEAD: that to GET, which says how long its body would have been if that is known. The body of a length
/// that is not, as of an answer being compressed, is dropped by the framework: it would call an empty one's length 0.
fn without_body(response: Response) -> Response {
    let Some(length) = axum::body::HttpBody::size_hint(response.body()).exact() else { return response };
    let (mut parts, _) = response.into_parts();
    if length > 0 {
        parts.headers.insert(header::CONTENT_LENGTH, HeaderValue::from(length));
    }
    Response::from_parts(parts, Body::empty())
}

/// Refuses a body that says it is too large.
async fn check_length(state: &GatewayState, request: &mut Request) -> Result<(), ApiError> {
    if assets::is_upload(request.method(), request.uri().path()) {
        // They have a bound of their own.
        return Ok(());
    }
    let Some(value) = request.headers().get(header::CONTENT_LENGTH) else { return Ok(()) };
    let length = value.to_str().ok().and_then(|text| text.parse::<u64>().ok());
    if length.is_some_and(|length| length <= BODY_MAX as u64) {
        return Ok(());
    }
    let waits = request.headers().contains_key(header::EXPECT);
    if !waits && length.is_some_and(|length| length <= DISCARD_MAX) {
        Box::pin(discard(request.body_mut(), DISCARD_MAX, state.body_time())).await;
    }
    Err(body_too_large())
}

/// The answer to a body over the limit.
pub(crate) fn body_too_large() -> ApiError {
    ApiError::new(ErrorCode::BodyTooLarge, "The request body exceeds 1 MiB.").closing()
}

/// Reads up to so many bytes and forgets them, within the time a body may take.
pub(crate) async fn discard(body: &mut Body, most: u64, time: Duration) {
    let reading = async {
        let mut left = most;
        while let Some(Ok(frame)) = body.frame().await {
            let taken = frame.data_ref().map_or(0, |data| data.len() as u64);
            match left.checked_sub(taken) {
                Some(rest) => left = rest,
                None => return,
            }
        }
    };
    // Out of time is as good as done: the connection closes either way.
    let _ = tokio::time::timeout(time, reading).await;
}

fn with_problem(state: &GatewayState, response: Response, error: &ApiError, trace: TraceId, uri: &Uri) -> Response {
    if scim::protocol::covers(uri.path()) {
        return scim::protocol::with_error(response, error);
    }
    let (mut parts, _) = response.into_parts();
    let path = without_secret(uri.path());
    let problem = error.problem(trace, Some(&*path), state.now());
    let body = serde_json::to_vec(&problem).unwrap_or_default();
    if error.code() == ErrorCode::Internal {
        tracing::error!(path = &*path, "request failed with status 500");
    }
    error.set_headers(&mut parts.headers);
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, body.into())
}
