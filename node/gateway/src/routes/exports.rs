//! Routes to take one's data along.
//!
//! Owns: `POST /v1/exports`, `GET /v1/tasks/{id}` and `GET /v1/exports/{id}`.
//! Must not know: what is in an export; see [`document`].

mod document;

use super::operation::{Operation, READ, Verb, WRITE, bare, located, success};
use super::respond::{self, json, json_done};
use crate::GatewayState;
use crate::parse::extract::{Caller, TaskPath};
use axum::extract::State;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use axum::routing::on;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::export::{Export, TaskId};
use messenger_service::access::rates::Class;
use messenger_service::use_cases::exports;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/exports",
        handler: |method| on(method, begin),
        limit: Class::Exports,
        id: "beginExport",
        tag: "accounts",
        summary: "Create a data export",
        about: "Exports all data that the cluster stores about you. Repeating the request within an hour returns the \
            same task.",
        successes: &[located::<Task>(202, "The export task. Poll it until it is ready.")],
        ..WRITE
    },
    Operation {
        path: "/v1/tasks/{task_id}",
        handler: |method| on(method, task),
        id: "getTask",
        tag: "accounts",
        summary: "Retrieve a task",
        successes: &[success::<Task>(200, "The task.")],
        errors: &[E::NotFound],
        ..READ
    },
    Operation {
        path: "/v1/exports/{task_id}",
        handler: |method| on(method, download),
        limit: Class::Exports,
        id: "downloadExport",
        tag: "accounts",
        summary: "Download a data export",
        about: "Returns one JSON object per line (`application/x-ndjson`). Each object has a single field that names \
            its type: `export`, `user`, `account`, `session`, `device`, `settings`, `block`, `api_key`, `thread`, \
            `person` or `message`, with fields as in the corresponding routes. Each thread is followed by the names \
            of its participants and by its messages, oldest first. Encrypted content is exported as stored; other \
            messages have a readable `text` field. The last line is an `end` object. If it is missing, the download \
            was interrupted and can be retried.",
        successes: &[bare(200, "The export.")],
        errors: &[E::NotFound, E::Conflict],
        ..READ
    },
];

/// A background task that the cluster runs for a user.
#[derive(Serialize, JsonSchema)]
struct Task {
    id: TaskId,
    /// For example, `export`.
    kind: &'static str,
    state: TaskState,
    /// The number of threads counted so far, and the total once it is known.
    progress: Progress,
    created_at: Rfc3339,
    /// When the task is deleted.
    expires_at: Rfc3339,
    /// The URL of the result, once the task is ready.
    url: Option<String>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum TaskState {
    Running,
    Ready,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct Progress {
    done: u32,
    total: Option<u32>,
}

impl Task {
    fn of(export: &Export) -> Self {
        let is_ready = export.is_ready();
        Self {
            id: export.id,
            kind: "export",
            state: if is_ready { TaskState::Ready } else { TaskState::Running },
            progress: Progress { done: export.size.threads, total: export.size.of },
            created_at: Rfc3339(export.id.begun_at()),
            expires_at: Rfc3339(export.expires_at()),
            url: is_ready.then(|| format!("/v1/exports/{}", export.id)),
        }
    }
}

/// About how many bytes a task takes as JSON.
const TASK: usize = 384;

/// `POST /v1/exports`
async fn begin(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let export = exports::begin(state.actor(&who)).await?;
    let response = json_done(&state, StatusCode::ACCEPTED, &Task::of(&export), TASK)?;
    Ok(respond::located(response, &format!("/v1/tasks/{}", export.id)))
}

/// `GET /v1/tasks/{id}`
async fn task(State(state): State<GatewayState>, Caller(who): Caller, path: TaskPath) -> Result<Response, ApiError> {
    let export = exports::one(state.actor(&who), path.id()?).await?;
    json(&state, StatusCode::OK, &Task::of(&export), TASK)
}

/// `GET /v1/exports/{id}`
async fn download(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: TaskPath,
) -> Result<Response, ApiError> {
    let export = exports::one(state.actor(&who), path.id()?).await?;
    if !export.is_ready() {
        return Err(ApiError::new(E::Conflict, "The export is not ready. Poll its task until it is."));
    }
    let name = format!("attachment; filename=\"messenger-{}.ndjson\"", export.id);
    let mut response = Response::new(document::body(state, who, &export)?);
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/x-ndjson"));
    headers.insert(header::CONTENT_DISPOSITION, HeaderValue::from_str(&name).map_err(ApiError::internal)?);
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}
