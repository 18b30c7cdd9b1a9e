//! Routes for the workspace's name.
//!
//! Owns: `GET /v1/workspace` and `PUT /v1/admin/workspace`.
//! Must not know: where the name is stored.

use super::{ADMIN_WRITE, Admin};
use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::extract::Caller;
use crate::parse::read::request;
use crate::parse::values::Bounded;
use crate::routes::operation::{DONE, Operation, READ, Verb, body, success};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_proto::workspace::WORKSPACE_NAME_MAX;
use messenger_service::moderation::administration;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/workspace",
        handler: |method| on(method, read),
        id: "getWorkspace",
        tag: "users",
        summary: "Retrieve the workspace",
        successes: &[success::<WorkspaceView>(200, "The workspace.")],
        ..READ
    },
    Operation {
        verb: Verb::Put,
        path: "/v1/admin/workspace",
        handler: |method| on(method, set),
        id: "setWorkspace",
        summary: "Name the workspace",
        about: "Every user can read the name. An absent or blank name removes it.",
        body: body::<NewWorkspace>(|| serde_json::json!({ "name": "Acme" })),
        successes: DONE,
        ..ADMIN_WRITE
    },
];

request! {
    /// The workspace's settings.
    struct NewWorkspace { name: Option<Bounded<WORKSPACE_NAME_MAX>> }
}

/// The workspace that the cluster hosts.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Workspace")]
struct WorkspaceView {
    /// Null until an admin sets it.
    name: Option<String>,
}

/// `GET /v1/workspace`
async fn read(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let name = administration::workspace(state.actor(&who)).await?.name;
    json(&state, StatusCode::OK, &WorkspaceView { name }, 128)
}

/// `PUT /v1/admin/workspace`
async fn set(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    JsonBody(NewWorkspace { name }): JsonBody<NewWorkspace>,
) -> Result<Response, ApiError> {
    let name = name.map(|Bounded(name)| name.trim().to_owned()).filter(|name| !name.is_empty());
    administration::set_workspace_name(state.actor(&staff.who), name).await?;
    Ok(no_content())
}
