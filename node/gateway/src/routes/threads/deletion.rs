//! Routes that delete and restore threads.
//!
//! Owns: their views, and whether the caller acts as a server admin.
//! Must not know: who else may delete a thread, which its shard decides.

use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params, ThreadPath};
use crate::routes::channels::is_server_admin;
use crate::routes::operation::{CURSOR, DONE, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, success};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::model::ThreadKind;
use messenger_service::actor::idempotency::BodyHash;
use messenger_service::threads::deletion;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Delete,
        path: "/v1/threads/{thread_id}",
        handler: |method| on(method, delete),
        id: "deleteThread",
        tag: "threads",
        summary: "Delete a thread",
        about: "Hides the thread at once, and removes all participants. It can be restored for a day, and is then erased \
            unless a legal hold applies. Server admins and backend keys can delete any thread. The admins of a group or \
            channel can delete it unless it is a default channel or the backend created it. Repeating the request returns 204.",
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/restore",
        handler: |method| on(method, restore),
        id: "restoreThread",
        tag: "threads",
        summary: "Restore a deleted thread",
        about: "The participants return with their roles and history. Server admins, backend keys and the user who deleted \
            the thread can restore it until its erasure starts.",
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Conflict],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/deleted-threads",
        handler: |method| on(method, list),
        id: "listDeletedThreads",
        tag: "threads",
        summary: "List the threads that you can restore",
        about: "The order is arbitrary but stable.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<DeletedThreadPage>(200, "A page of deleted threads.")],
        errors: &[E::InvalidCursor],
        ..PROGRAM_READ
    },
];

/// A deleted thread that can be restored.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "DeletedThread")]
struct DeletedThreadView {
    id: ThreadId,
    r#type: ThreadKind,
    title: Option<String>,
    deleted_by: UserId,
    deleted_at: Rfc3339,
    /// When the erasure starts. If this time has passed, a legal hold may be delaying it.
    erase_at: Rfc3339,
}

/// A page of deleted threads.
#[derive(Serialize, JsonSchema)]
struct DeletedThreadPage {
    threads: Vec<DeletedThreadView>,
    next_cursor: NextCursor,
}

/// `DELETE /v1/threads/{id}`
async fn delete(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
) -> Result<Response, ApiError> {
    deletion::delete(state.actor(&who), path.id()?, is_server_admin(&state, &who).await?).await?;
    Ok(no_content())
}

/// `POST /v1/threads/{id}/restore`
async fn restore(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
) -> Result<Response, ApiError> {
    deletion::restore(state.actor(&who), path.id()?, is_server_admin(&state, &who).await?).await?;
    Ok(no_content())
}

/// `GET /v1/deleted-threads`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &who.user, List::Admin(BodyHash::new("deleted threads").finish()));
    let position = |bytes: Vec<u8>| bytes.try_into().map(ThreadId).map_err(|_| invalid_cursor());
    let after = cursor.map(|cursor| seal.open(&cursor).and_then(position)).transpose()?;
    let (found, next) = deletion::list(state.actor(&who), is_server_admin(&state, &who).await?, after, limit).await?;
    let size = 128 + 384 * found.len();
    let threads = found.into_iter().map(|deleted| DeletedThreadView {
        id: deleted.thread,
        r#type: deleted.kind,
        title: deleted.title,
        deleted_by: deleted.by,
        deleted_at: Rfc3339(deleted.at),
        erase_at: Rfc3339(deleted.erase_at),
    });
    let next_cursor = NextCursor(next.map(|thread| seal.seal(&thread.0)));
    json(&state, StatusCode::OK, &DeletedThreadPage { threads: threads.collect(), next_cursor }, size)
}
