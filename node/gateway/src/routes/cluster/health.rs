//! Health checks: `/livez` and `/readyz`.
//!
//! Owns: `/livez`, `/readyz`, and what a client is told of a node that isn't ready.
//! Must not know: what makes a node ready, or drains it.

use crate::GatewayState;
use crate::routes::events;
use crate::routes::operation::{OPEN, Operation, success};
use crate::routing::on;
use axum::Json;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use messenger_base::api::error::ApiError;
use messenger_base::features::{Feature, Features};
use messenger_base::readiness::Phase;
use messenger_proto::error::ErrorCode;
use messenger_proto::meta::ClusterState;
use messenger_router::Router;
use schemars::JsonSchema;
use serde::Serialize;

/// Asked by whoever keeps the node running, whatever the node is doing, and no measure of how clients are served.
pub(crate) const LIVEZ: &str = "/livez";
pub(crate) const READYZ: &str = "/readyz";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: LIVEZ,
        handler: |method| on(method, livez),
        id: "livez",
        summary: "Check liveness",
        successes: &[success::<Status>(200, "The process is running.")],
        ..OPEN
    },
    Operation {
        path: READYZ,
        handler: |method| on(method, readyz),
        id: "readyz",
        summary: "Check readiness",
        successes: &[success::<Status>(200, "The node is accepting requests.")],
        ..OPEN
    },
];

/// The status of the node.
#[derive(Serialize, JsonSchema)]
struct Status {
    status: Standing,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum Standing {
    Alive,
    Ready,
}

/// Whether requests are taken.
///
/// # Errors
/// What a client is told when not.
pub(crate) fn check(phase: Phase) -> Result<(), ApiError> {
    let detail = match phase {
        // Without these, the node would respond with 401 or 404, which clients treat as final instead of failing over.
        Phase::Misconfigured(missing) if missing.contains(Feature::Accounts) || missing.contains(Feature::Media) => {
            return Err(misconfigured(missing));
        }
        // A request reports best what it cannot do, and a node without leaders continues as soon as there is one.
        Phase::Ready | Phase::Leaderless | Phase::CutOff | Phase::Misconfigured(_) => return Ok(()),
        Phase::Starting => "The node is starting. Retry, or use another node.",
        Phase::Standby => "The cluster is a standby, and serves no clients until it is promoted.",
        Phase::Draining => "The node is draining. Use another node.",
    };
    Err(ApiError::new(ErrorCode::Unavailable, detail))
}

/// [`check`] for a client's request. A node that is cut off also rejects sockets, event streams and long polls, before their
/// handlers wait for an unreachable shard.
pub(crate) fn check_request(phase: Phase, request: &Request) -> Result<(), ApiError> {
    let is_socket = || request.headers().contains_key(header::SEC_WEBSOCKET_KEY);
    if phase == Phase::CutOff && (is_socket() || request.uri().path() == events::PATH) {
        return Err(cut_off());
    }
    check(phase)
}

/// Rejects a send on a demoted cluster. The sealed shard would reject it too, but the router would retry until the deadline.
///
/// # Errors
/// [`ErrorCode::Unavailable`] while the cluster is demoted.
pub fn check_not_demoted(router: &Router) -> Result<(), ApiError> {
    if router.with_record(ClusterState::is_demoted) {
        let detail =
            "The cluster was demoted, and accepts no changes while its standby takes over. Retry with the same keys.";
        return Err(ApiError::new(ErrorCode::Unavailable, detail));
    }
    Ok(())
}

fn cut_off() -> ApiError {
    ApiError::new(ErrorCode::Unavailable, "The node is cut off from its peers. Use another node.")
}

fn misconfigured(missing: Features) -> ApiError {
    let detail = format!("The node's configuration lacks {missing}, which the cluster uses. Use another node.");
    ApiError::new(ErrorCode::Unavailable, detail)
}

/// The process answers.
pub(crate) async fn livez() -> Response {
    status(Standing::Alive)
}

/// The node takes requests, and can do something with them.
pub(crate) async fn readyz(State(state): State<GatewayState>) -> Result<Response, ApiError> {
    match state.phase() {
        Phase::Leaderless => {
            let detail = "The node cannot reach a quorum, so it cannot serve any thread. Use another node.";
            Err(ApiError::new(ErrorCode::Unavailable, detail))
        }
        Phase::CutOff => Err(cut_off()),
        Phase::Misconfigured(missing) => Err(misconfigured(missing)),
        phase => check(phase).map(|()| status(Standing::Ready)),
    }
}

fn status(status: Standing) -> Response {
    ([(header::CACHE_CONTROL, HeaderValue::from_static("no-store"))], Json(Status { status })).into_response()
}
