//! Routes that preview a maximum age of messages.
//!
//! Owns: `…/preview` below each route that sets a maximum age.
//! Must not know: how messages are counted.
//! Invariants: a preview changes nothing, and requires the same role as the change.

use super::admin::{ADMIN_READ, Admin};
use crate::GatewayState;
use crate::parse::extract::{Caller, Params, ThreadPath};
use crate::routes::operation::{Operation, Parameter, Programs, Shape, success};
use crate::routes::respond::json;
use crate::routes::threads::group_admin::OF_ADMINS;
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::retention::MAX_AGE_MAX_S;
use messenger_service::moderation::retention_preview::{PreviewScope, preview};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;

const MAX_AGE: Parameter = Parameter {
    name: "max_age_seconds",
    about: "The maximum age to preview.",
    shape: Shape::inline(
        |_| json_schema!({ "type": "integer", "format": "int32", "minimum": 1, "maximum": MAX_AGE_MAX_S }),
    ),
    is_required: true,
};

const PREVIEW: Operation = Operation {
    about: "Counts the messages that a maximum age would erase, without changing anything. Threads under a legal hold \
        are not counted.",
    query: &[MAX_AGE],
    successes: &[success::<RetentionPreview>(200, "The effect of the maximum age.")],
    ..ADMIN_READ
};

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/threads/{thread_id}/retention/preview",
        handler: |method| on(method, for_thread),
        programs: Programs::All,
        id: "previewThreadRetention",
        tag: "threads",
        summary: "Preview a thread's retention",
        about: "Counts the messages that a maximum age would erase, without changing anything. Only admins of the group \
            or channel can request it.",
        errors: OF_ADMINS,
        ..PREVIEW
    },
    Operation {
        path: "/v1/admin/retention/preview",
        handler: |method| on(method, for_cluster),
        id: "previewClusterRetention",
        summary: "Preview the cluster's retention",
        about: "Counts the messages that a maximum age would erase, without changing anything. Threads under a legal \
            hold are not counted. A backend key must act in a tenant, and previews that tenant's maximum age instead.",
        ..PREVIEW
    },
    Operation {
        path: "/v1/admin/retention/threads/{thread_id}/preview",
        handler: |method| on(method, for_any_thread),
        id: "previewAnyThreadRetention",
        summary: "Preview the retention of any thread",
        errors: &[E::Forbidden, E::NotFound],
        ..PREVIEW
    },
];

/// The effect that a maximum age would have if it were set now.
#[derive(Serialize, JsonSchema)]
struct RetentionPreview {
    /// The number of existing messages that exceed the age when it takes effect.
    message_count: u64,
    /// False if counting stopped at a limit, so that more messages may be erased.
    complete: bool,
    /// When the age would take effect, or null if it would do so immediately.
    effective_at: Option<Rfc3339>,
}

async fn respond(state: &GatewayState, who: &Identity, scope: PreviewScope, uri: &Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(uri)?;
    let seconds = params.take(MAX_AGE.name, |text| {
        let seconds = text.parse::<u32>().ok().filter(|seconds| (1..=MAX_AGE_MAX_S).contains(seconds));
        seconds.ok_or_else(|| format!("must be an integer from 1 to {MAX_AGE_MAX_S}").into())
    });
    let seconds = params.required(MAX_AGE.name, seconds);
    let seconds = params.finish_with(seconds)?;
    let found = preview(state.actor(who), scope, seconds, state.retention_delay_s(), state.now()).await?;
    let effective_at = found.delayed_until.map(Rfc3339);
    let view = RetentionPreview { message_count: found.messages, complete: found.is_complete, effective_at };
    json(state, StatusCode::OK, &view, 128)
}

/// `GET /v1/threads/{id}/retention/preview`
async fn for_thread(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    respond(&state, &who, PreviewScope::OwnThread(path.id()?), &uri).await
}

/// `GET /v1/admin/retention/preview`
async fn for_cluster(State(state): State<GatewayState>, Admin(staff): Admin, uri: Uri) -> Result<Response, ApiError> {
    respond(&state, &staff.who, PreviewScope::Cluster, &uri).await
}

/// `GET /v1/admin/retention/threads/{id}/preview`
async fn for_any_thread(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    respond(&state, &staff.who, PreviewScope::AnyThread(path.id()?), &uri).await
}
