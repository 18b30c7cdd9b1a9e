//! Routes for background tasks.
//!
//! Owns: `/v1/tasks/{id}` and its output, the `callback_url` field, and the response that creates a task.
//! Must not know: what a task does.
//! Invariants: a program can access only thread exports, whose content it could also read through the history. A backend
//! can access all of its own tasks.

use crate::GatewayState;
use crate::middleware::programs::check_person;
use crate::parse::extract::{Caller, TaskPath};
use crate::parse::input::{Complaint, text};
use crate::parse::read::{FromJson, Wrong};
use crate::routes::operation::{Operation, PROGRAM_READ, PROGRAM_WRITE, Verb, bare, success};
use crate::routes::respond::{self, json, json_done};
use crate::routes::users::exports::stream;
use crate::routing::on;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::view::TaskView;
use messenger_base::auth::Identity;
use messenger_outbound::webhooks::signing;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::export::TaskId;
use messenger_proto::request::Replied;
use messenger_proto::task::{CALLBACK_URL_MAX, Task, TaskKind};
use messenger_service::tasks;
use schemars::{JsonSchema, json_schema};
use serde_json::value::RawValue;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/tasks/{task_id}",
        handler: |method| on(method, one),
        id: "getTask",
        tag: "accounts",
        summary: "Retrieve a task",
        successes: &[success::<TaskView>(200, "The task.")],
        errors: &[E::NotFound],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/tasks/{task_id}",
        handler: |method| on(method, cancel),
        id: "cancelTask",
        tag: "accounts",
        summary: "Cancel a task",
        about: "Stops a running task at its next checkpoint. Work that is already done is not undone. Cancelling the \
            task again returns 200. A task that is ready or has failed returns 409 `conflict`.",
        successes: &[success::<TaskView>(200, "The cancelled task.")],
        errors: &[E::NotFound, E::Conflict, E::QuotaExceeded],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/tasks/{task_id}/output",
        handler: |method| on(method, output),
        id: "downloadTaskOutput",
        tag: "accounts",
        summary: "Download a task's output",
        about: "Returns the lines that the task has written so far, as one JSON object per line \
            (`application/x-ndjson`). A user batch writes the result of each item. If the output exceeded its size \
            limit, the last line is `{\"truncated\":true}`.",
        successes: &[bare(200, "The output.")],
        errors: &[E::NotFound],
        ..PROGRAM_READ
    },
];

/// The URL that is notified when a task ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CallbackUrl(String);

impl CallbackUrl {
    /// Checks the length. [`callback_url`] checks the rest.
    pub(crate) fn new(url: &str) -> Result<Self, Complaint> {
        if url.len() > CALLBACK_URL_MAX {
            return Err(format!("must be at most {CALLBACK_URL_MAX} bytes").into());
        }
        Ok(Self(url.to_owned()))
    }
}

impl FromJson for CallbackUrl {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(Self::new(&text(value)?)?)
    }
}

impl JsonSchema for CallbackUrl {
    inline_schema!("CallbackUrl", _generator => json_schema!({
        "type": "string", "format": "uri", "maxLength": CALLBACK_URL_MAX,
        "description": "A public `https` URL that receives a signed POST request when the task ends.",
    }));
}

/// Checks that the cluster may send the caller's callback to a URL.
pub(crate) async fn callback_url(
    state: &GatewayState,
    who: &Identity,
    url: Option<CallbackUrl>,
) -> Result<Option<String>, ApiError> {
    let Some(CallbackUrl(url)) = url else { return Ok(None) };
    state.actor(who).refuse_guest().await?;
    tasks::check_callback_url(state.actor(who), state.webhook_sender(), &url).await?;
    Ok(Some(url))
}

/// The response to a request that created a task.
pub(crate) fn accepted(state: &GatewayState, created: Replied<Task>) -> Result<Response, ApiError> {
    let Replied { replayed, body: mut task } = created;
    let secret = task.callback.take().map(|callback| signing::secret_text(&callback.secret));
    let view = TaskView::of(&task).with_callback_secret(secret);
    let response = json_done(state, StatusCode::ACCEPTED, &view, view.size_hint())?;
    Ok(respond::replayed(respond::located(response, &format!("/v1/tasks/{}", task.id)), replayed))
}

/// Returns a task that the caller may access.
pub(crate) async fn own(state: &GatewayState, who: &Identity, id: TaskId) -> Result<Task, ApiError> {
    let found = tasks::one(state.actor(who), id).await;
    let needs_person = match &found {
        Ok(task) => task.kind != TaskKind::ThreadExport,
        Err(refusal) => refusal.code == E::NotFound,
    };
    if needs_person && !who.user.is_backend() {
        check_person(who)?;
    }
    Ok(found?)
}

/// A compliance export is downloaded only under `/v1/admin`, which checks the role and writes an audit record.
pub(crate) fn download_elsewhere() -> ApiError {
    ApiError::new(E::NotFound, "Download a compliance export from its task's url.")
}

/// `GET /v1/tasks/{id}`
async fn one(State(state): State<GatewayState>, Caller(who): Caller, path: TaskPath) -> Result<Response, ApiError> {
    let task = own(&state, &who, path.id()?).await?;
    let view = TaskView::of(&task);
    json(&state, StatusCode::OK, &view, view.size_hint())
}

/// `DELETE /v1/tasks/{id}`
async fn cancel(State(state): State<GatewayState>, Caller(who): Caller, path: TaskPath) -> Result<Response, ApiError> {
    let id = own(&state, &who, path.id()?).await?.id;
    let task = tasks::cancel(state.actor(&who), id).await?;
    let view = TaskView::of(&task);
    json_done(&state, StatusCode::OK, &view, view.size_hint())
}

/// `GET /v1/tasks/{id}/output`
async fn output(State(state): State<GatewayState>, Caller(who): Caller, path: TaskPath) -> Result<Response, ApiError> {
    let Task { id, kind, output: size, .. } = own(&state, &who, path.id()?).await?;
    if kind == TaskKind::ComplianceExport {
        return Err(download_elsewhere());
    }
    let background = state.rates().background();
    stream::download(background, stream::JSON_LINES, &format!("task-{id}.ndjson"), move |mut out| async move {
        for index in 0..size.parts {
            out.put(&tasks::output(state.actor(&who), id, index).await?).await?;
        }
        if size.truncated {
            out.put(b"{\"truncated\":true}\n").await?;
        }
        out.flush().await
    })
}
