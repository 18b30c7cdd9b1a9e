//! Routes for exports of a user's data and of a thread.
//!
//! Owns: `POST /v1/exports`, `POST /v1/threads/{id}/exports` and `GET /v1/exports/{id}`.
//! Must not know: what is in an export; see [`document`] and [`page`].

mod document;
mod page;
pub(crate) mod stream;

use crate::GatewayState;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, Params, TaskPath, ThreadPath, idempotency_key};
use crate::parse::input::text;
use crate::parse::read::{FromJson, Members, Wrong, request};
use crate::routes::integrations::tasks::{CallbackUrl, accepted, callback_url, download_elsewhere, own};
use crate::routes::operation::{
    Key, Operation, PROGRAM_READ, PROGRAM_WRITE, Verb, WRITE, bare, body, located, parameter,
};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::Uri;
use axum::response::Response;
use bytes::Bytes;
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::view::TaskView;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::request::Replied;
use messenger_proto::task::{Task, TaskKind, TaskState};
use messenger_service::tasks::{self, NewTask};
use messenger_service::threads;
use messenger_service::threads::thread_exports::{self, Format, ThreadExport};
use messenger_service::users::exports;
use schemars::{JsonSchema, json_schema};
use serde_json::json;
use serde_json::value::RawValue;
use std::sync::Arc;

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
        query: &[parameter::<CallbackUrl>("callback_url", "The URL to notify when the task ends.")],
        successes: &[located::<TaskView>(202, "The export task. Poll it until it is ready.")],
        errors: &[E::Forbidden, E::Conflict, E::QuotaExceeded],
        ..WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/exports",
        handler: |method| on(method, begin_thread),
        id: "exportThread",
        tag: "threads",
        summary: "Export a thread",
        about: "Creates a task that exports the messages that you can see in the thread, up to the time of this \
            request. When the task is ready, download the export from its `url`.",
        key: Key::Honoured,
        body: body::<NewThreadExport>(|| json!({ "format": "html" })),
        successes: &[located::<TaskView>(202, "The export task. Poll it until it is ready.")],
        errors: &[E::NotFound, E::NotAMember, E::QuotaExceeded],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/exports/{task_id}",
        handler: |method| on(method, download),
        limit: Class::Exports,
        id: "downloadExport",
        tag: "accounts",
        summary: "Download a data export",
        about: "Returns one JSON object per line (`application/x-ndjson`). Each object has a single field that names \
            its type: `export`, `user`, `account`, `session`, `device`, `settings`, \
            `notification_preferences`, `block`, `user_group`, \
            `sidebar_section`, `saved_message`, `reminder`, `scheduled_message`, `api_key`, `thread`, \
            `person` or `message`, with fields as in the corresponding routes. Each thread is followed by the names \
            of its participants and by its messages, oldest first. Encrypted content is exported as stored; other \
            messages have a readable `text` field. The last line is an `end` object. If it is missing, the download \
            was interrupted and can be retried. The export of a thread has only `export`, `thread`, `person`, `message` \
            and `end` lines, or is an HTML page (`text/html`). The export of a tenant is a zip archive.",
        successes: &[bare(200, "The export.")],
        errors: &[E::NotFound, E::NotAMember, E::Conflict],
        ..PROGRAM_READ
    },
];

request! {
    /// The options of a thread export.
    struct NewThreadExport {
        /// `jsonl` for one JSON object per line, or `html` for a page that a person can read.
        format: FormatName,
        callback_url: Option<CallbackUrl>,
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct FormatName(Format);

impl FromJson for FormatName {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Format::parse(&text(value)?).map(Self).ok_or_else(|| "must be one of jsonl, html".into())
    }
}

impl JsonSchema for FormatName {
    inline_schema!("ExportFormat", _generator => json_schema!({ "type": "string", "enum": ["jsonl", "html"] }));
}

/// `POST /v1/exports`
async fn begin(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let url = params.take("callback_url", CallbackUrl::new);
    params.finish()?;
    let callback_url = callback_url(&state, &who, url).await?;
    let task = if callback_url.is_some() {
        let new =
            NewTask { kind: TaskKind::Export, params: Bytes::new(), input: Vec::new(), total: None, callback_url };
        tasks::begin(state.actor(&who), None, new).await?.body
    } else {
        Task::of_export(&exports::begin(state.actor(&who)).await?)
    };
    accepted(&state, Replied { replayed: false, body: task })
}

/// `POST /v1/threads/{id}/exports`
async fn begin_thread(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let ((thread, NewThreadExport { format: FormatName(format), callback_url: url }), key) =
        read_with(&state, request, |object| {
            path.beside(object).zip(NewThreadExport::take(object)).zip(object.beside(key))
        })
        .await?;
    let url = callback_url(&state, &who, url).await?;
    accepted(&state, thread_exports::begin(state.actor(&who), key.as_ref(), (thread, format), url).await?)
}

/// `GET /v1/exports/{id}`
async fn download(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: TaskPath,
) -> Result<Response, ApiError> {
    let task = own(&state, &who, path.id()?).await?;
    let id = task.id;
    match task.kind {
        TaskKind::UserBatch | TaskKind::Import | TaskKind::TenantErasure => {
            Err(ApiError::new(E::NotFound, "The task is not an export."))
        }
        TaskKind::ComplianceExport => Err(download_elsewhere()),
        TaskKind::ThreadExport => {
            require_ready(&task)?;
            download_thread(state, who, &task).await
        }
        TaskKind::TenantExport => {
            require_ready(&task)?;
            crate::routes::tenants::exports::download(state, who, id)
        }
        TaskKind::Export => {
            require_ready(&task)?;
            let background = state.rates().background();
            stream::download(background, stream::JSON_LINES, &format!("messenger-{id}.ndjson"), move |out| async move {
                document::write_account(out, (&state, &who), id).await
            })
        }
    }
}

/// Rejects the download of an export that is not ready.
pub(crate) fn require_ready(task: &Task) -> Result<(), ApiError> {
    match task.state {
        TaskState::Ready => Ok(()),
        TaskState::Running => Err(ApiError::new(E::Conflict, "The export is not ready. Poll its task until it is.")),
        TaskState::Failed | TaskState::Cancelled => {
            Err(ApiError::new(E::Conflict, "The export failed or was cancelled. Create a new one."))
        }
    }
}

async fn download_thread(state: GatewayState, who: Arc<Identity>, task: &Task) -> Result<Response, ApiError> {
    let (ThreadExport { thread, format, last_seq, .. }, id) = (ThreadExport::of(task)?, task.id);
    // A user who has left since gets an error instead of an aborted download.
    let thread = threads::one(state.actor(&who), thread).await?;
    let (media_type, extension) = match format {
        Format::JsonLines => (stream::JSON_LINES, "ndjson"),
        Format::Html => ("text/html; charset=utf-8", "html"),
    };
    let background = state.rates().background();
    stream::download(background, media_type, &format!("thread-{}.{extension}", thread.id), move |out| async move {
        let (reader, range) = ((&state, &*who), (&thread, last_seq));
        match format {
            Format::JsonLines => document::write_one_thread(out, reader, range, id).await,
            Format::Html => page::write(out, reader, range, id.begun_at()).await,
        }
    })
}
