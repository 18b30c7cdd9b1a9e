//! Routes for saved messages.
//!
//! Owns: `/v1/users/me/saved`.
//! Must not know: which messages the user can read.

use super::Paging;
use crate::GatewayState;
use crate::parse::cursor::NextCursor;
use crate::parse::extract::{Caller, MessagePath};
use crate::routes::operation::{CURSOR, DONE, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, success};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::{MessageView, SavedView};
use messenger_proto::changed::Collection;
use messenger_proto::error::ErrorCode as E;
use messenger_service::messages::later::Page;
use messenger_service::messages::later::saved;
use schemars::JsonSchema;
use serde::Serialize;

const ITEM_PATH: &str = "/v1/users/me/saved/{message_id}";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/users/me/saved",
        handler: |method| on(method, list),
        id: "listSavedMessages",
        tag: "messages",
        summary: "List your saved messages",
        about: "Messages that were deleted, or that you can no longer read, are removed from the list.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<SavedPage>(200, "A page of messages, most recently saved first.")],
        errors: &[E::InvalidCursor],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Put,
        path: ITEM_PATH,
        handler: |method| on(method, save),
        id: "saveMessage",
        tag: "messages",
        summary: "Save a message",
        about: "You can save up to 1,000 messages. Saving a message again has no effect.",
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::MessageDeleted, E::QuotaExceeded],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: ITEM_PATH,
        handler: |method| on(method, remove),
        id: "unsaveMessage",
        tag: "messages",
        summary: "Remove a saved message",
        about: "Succeeds even if the message is not saved.",
        successes: DONE,
        ..PROGRAM_WRITE
    },
];

/// A page of saved messages.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SavedMessagePage")]
struct SavedPage<'a> {
    saved: Vec<SavedView<'a>>,
    next_cursor: NextCursor,
    /// Entries are omitted from this page, because their messages are unavailable in file storage.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
}

/// `GET /v1/users/me/saved`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let paging = Paging::of(&state, &who, &uri, Collection::Saved)?;
    let Page { entries: found, next, unavailable } =
        saved::list(state.actor(&who), paging.position, paging.limit).await?;
    let size = 128 + found.iter().map(|(_, message)| 64 + MessageView::size_hint(message)).sum::<usize>();
    let saved = found.iter().map(|(saved, message)| SavedView::of(saved.at, message)).collect();
    json(
        &state,
        StatusCode::OK,
        &SavedPage { saved, next_cursor: paging.cursor(next), partial: unavailable.is_some() },
        size,
    )
}

/// `PUT /v1/users/me/saved/{message_id}`
async fn save(State(state): State<GatewayState>, Caller(who): Caller, path: MessagePath) -> Result<Response, ApiError> {
    saved::set(state.actor(&who), path.id()?, true).await?;
    Ok(no_content())
}

/// `DELETE /v1/users/me/saved/{message_id}`
async fn remove(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: MessagePath,
) -> Result<Response, ApiError> {
    saved::set(state.actor(&who), path.id()?, false).await?;
    Ok(no_content())
}
