//! Routes for reminders.
//!
//! Owns: `/v1/users/me/reminders`.
//! Must not know: how a reminder fires.

use super::Paging;
use crate::GatewayState;
use crate::parse::body::{JsonBody, read_body};
use crate::parse::cursor::NextCursor;
use crate::parse::extract::{Caller, LaterPath, idempotency_key};
use crate::parse::read::request;
use crate::parse::values::Time;
use crate::routes::operation::{
    A_MESSAGE, CURSOR, DONE, Key, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, body, success,
};
use crate::routes::respond::{json, json_done, no_content, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::{MessageView, ReminderView};
use messenger_proto::changed::Collection;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::MessageId;
use messenger_proto::later::LaterRef;
use messenger_service::messages::later::Page;
use messenger_service::messages::later::reminders;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

const PATH: &str = "/v1/users/me/reminders";
const ITEM_PATH: &str = "/v1/users/me/reminders/{reminder_id}";
/// The approximate size of a reminder without its message, in bytes.
const VIEW_BYTES: usize = 256;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: PATH,
        handler: |method| on(method, list),
        id: "listReminders",
        tag: "messages",
        summary: "List your reminders",
        about: "Includes reminders that have fired. Reminders of messages that were deleted, or that you can no longer \
            read, are removed from the list.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<ReminderPage>(200, "A page of reminders, in order of creation.")],
        errors: &[E::InvalidCursor],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: PATH,
        handler: |method| on(method, create),
        id: "createReminder",
        tag: "messages",
        summary: "Create a reminder",
        about: "When the reminder is due, your devices receive a `changed` frame and a push notification. You can have \
            up to 200 reminders.",
        key: Key::Honoured,
        body: body::<NewReminder>(|| json!({ "message_id": A_MESSAGE, "at": "2030-01-01T09:00:00Z" })),
        successes: &[success::<ReminderView>(201, "The reminder.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::MessageDeleted, E::QuotaExceeded],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Patch,
        path: ITEM_PATH,
        handler: |method| on(method, snooze),
        id: "snoozeReminder",
        tag: "messages",
        summary: "Reschedule a reminder",
        about: "A reminder that has fired fires again at the new time.",
        body: body::<ReminderChange>(|| json!({ "at": "2030-01-01T10:00:00Z" })),
        successes: &[success::<ReminderView>(200, "The reminder.")],
        errors: &[E::NotFound],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: ITEM_PATH,
        handler: |method| on(method, delete),
        id: "deleteReminder",
        tag: "messages",
        summary: "Delete a reminder",
        about: "Succeeds even if the reminder does not exist.",
        successes: DONE,
        ..PROGRAM_WRITE
    },
];

request! {
    /// The reminder to create.
    struct NewReminder {
        message_id: MessageId,
        /// Up to 366 days from now.
        at: Time,
    }
}

request! {
    /// The new time of a reminder.
    struct ReminderChange {
        /// Up to 366 days from now.
        at: Time,
    }
}

/// A page of reminders.
#[derive(Serialize, JsonSchema)]
struct ReminderPage<'a> {
    reminders: Vec<ReminderView<'a>>,
    next_cursor: NextCursor,
    /// Entries are omitted from this page, because their messages are unavailable in file storage.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
}

/// `GET /v1/users/me/reminders`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let paging = Paging::<LaterRef>::of(&state, &who, &uri, Collection::Reminders)?;
    let Page { entries: found, next, unavailable } =
        reminders::list(state.actor(&who), paging.position.map(|from| from.id), paging.limit).await?;
    let size = 128 + found.iter().map(|(_, message)| VIEW_BYTES + MessageView::size_hint(message)).sum::<usize>();
    let reminders = found.iter().map(|(reminder, message)| ReminderView::of(reminder, Some(message))).collect();
    let next_cursor = paging.cursor(next.map(|id| LaterRef { id }));
    json(&state, StatusCode::OK, &ReminderPage { reminders, next_cursor, partial: unavailable.is_some() }, size)
}

/// `POST /v1/users/me/reminders`
async fn create(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers()).map_err(|error| ApiError::fields(vec![error]))?;
    let NewReminder { message_id, at: Time(at) } = read_body(&state, request).await?;
    let created = reminders::create(state.actor(&who), key.as_ref(), message_id, at).await?;
    let response = json_done(&state, StatusCode::CREATED, &ReminderView::of(&created.body, None), VIEW_BYTES)?;
    Ok(replayed(response, created.replayed))
}

/// `PATCH /v1/users/me/reminders/{reminder_id}`
async fn snooze(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    LaterPath(id): LaterPath,
    JsonBody(ReminderChange { at: Time(at) }): JsonBody<ReminderChange>,
) -> Result<Response, ApiError> {
    let reminder = reminders::snooze(state.actor(&who), id, at).await?;
    json_done(&state, StatusCode::OK, &ReminderView::of(&reminder, None), VIEW_BYTES)
}

/// `DELETE /v1/users/me/reminders/{reminder_id}`
async fn delete(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    LaterPath(id): LaterPath,
) -> Result<Response, ApiError> {
    reminders::delete(state.actor(&who), id).await?;
    Ok(no_content())
}
