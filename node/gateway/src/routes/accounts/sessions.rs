//! Routes for the devices on which an account is signed in.
//!
//! Owns: `POST /v1/auth/logout` and `/v1/users/me/sessions`.
//! Must not know: what ends with a device.

use crate::GatewayState;
use crate::parse::extract::{Caller, DevicePath};
use crate::routes::operation::{DONE, Operation, READ, Verb, WRITE, success};
use crate::routes::respond::{json, no_content};
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::on;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_proto::accounts::SIGN_INS_MAX;
use messenger_proto::ids::DeviceId;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/auth/logout",
        handler: |method| on(method, logout),
        id: "logout",
        tag: "accounts",
        summary: "Sign out",
        about: "Deletes the device: its tokens are revoked, its keys are deleted and its connections are closed.",
        successes: DONE,
        ..WRITE
    },
    Operation {
        path: "/v1/users/me/sessions",
        handler: |method| on(method, sessions),
        id: "listSessions",
        tag: "accounts",
        summary: "List your sessions",
        successes: &[success::<Sessions>(200, "All devices on which you are signed in.")],
        ..READ
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/users/me/sessions/{device_id}",
        handler: |method| on(method, end_session),
        id: "endSession",
        tag: "accounts",
        summary: "Sign out a device",
        about: "Deletes the device: its tokens are revoked, its keys are deleted and its connections are closed.",
        successes: DONE,
        ..WRITE
    },
];

/// The devices on which you are signed in.
#[derive(Serialize, JsonSchema)]
struct Sessions<'a> {
    #[schemars(length(max = SIGN_INS_MAX))]
    sessions: Vec<Session<'a>>,
}

/// A device on which you are signed in.
#[derive(Serialize, JsonSchema)]
struct Session<'a> {
    device_id: &'a DeviceId,
    device_type: Option<&'a str>,
    platform: Option<&'a str>,
    created_at: Rfc3339,
    /// When the device last obtained an access token.
    last_used_at: Rfc3339,
    /// Whether this is the device that made the request.
    current: bool,
}

/// `POST /v1/auth/logout`
async fn logout(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    state.accounts()?.sign_out(&who, &who.device).await?;
    Ok(no_content())
}

/// `GET /v1/users/me/sessions`
async fn sessions(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let sign_ins = state.accounts()?.sign_ins(&who).await?;
    let own = sign_ins.iter().filter(|kept| kept.app.is_none());
    let sessions = own.map(|kept| Session {
        device_id: &kept.device,
        device_type: kept.device_type.as_deref(),
        platform: kept.platform.as_deref(),
        created_at: Rfc3339(kept.created_at),
        last_used_at: Rfc3339(kept.used_at),
        current: kept.device == who.device,
    });
    json(&state, StatusCode::OK, &Sessions { sessions: sessions.collect() }, 32 + 320 * sign_ins.len())
}

/// `DELETE /v1/users/me/sessions/{device_id}`
async fn end_session(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: DevicePath,
) -> Result<Response, ApiError> {
    state.accounts()?.sign_out(&who, &path.id()?).await?;
    Ok(no_content())
}
