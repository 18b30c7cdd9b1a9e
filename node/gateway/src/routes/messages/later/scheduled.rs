//! Routes for scheduled messages.
//!
//! Owns: `POST /v1/threads/{id}/scheduled-messages` and `/v1/users/me/scheduled-messages`.
//! Must not know: how a due message is sent.

use super::Paging;
use crate::GatewayState;
use crate::parse::body::{JsonBody, read_body};
use crate::parse::cursor::NextCursor;
use crate::parse::envelopes::MessageText;
use crate::parse::extract::{Caller, LaterPath, ThreadPath, idempotency_key};
use crate::parse::read::request;
use crate::parse::send::{Attachment, GroupMentions, mentioned_groups};
use crate::parse::values::{Bounded, List, Time};
use crate::routes::operation::{
    CURSOR, DONE, Key, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, body, success,
};
use crate::routes::respond::{json, json_done, no_content, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::ScheduledView;
use messenger_proto::changed::Collection;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, MessageId, UserId};
use messenger_proto::later::{LaterRef, ScheduledChange, ScheduledContent};
use messenger_proto::limits::ATTACHMENTS_MAX;
use messenger_proto::replies::{Audience, MENTIONS_MAX};
use messenger_service::messages::later::scheduled;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

const ITEM_PATH: &str = "/v1/users/me/scheduled-messages/{scheduled_id}";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/scheduled-messages",
        handler: |method| on(method, create),
        id: "scheduleMessage",
        tag: "messages",
        summary: "Schedule a message",
        about: "Server-readable threads only. Your rights are checked again when the message is due. If it is rejected \
            then, it stays in your list as `failed`. You can have up to 100 scheduled messages.",
        key: Key::Honoured,
        body: body::<NewScheduledMessage>(|| json!({ "send_at": "2030-01-01T09:00:00Z", "content": "Good morning" })),
        successes: &[success::<ScheduledView>(201, "The scheduled message.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::UserDeleted, E::QuotaExceeded, E::MetadataNotRemoved],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/users/me/scheduled-messages",
        handler: |method| on(method, list),
        id: "listScheduledMessages",
        tag: "messages",
        summary: "List your scheduled messages",
        about: "A message leaves the list when it has been sent.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<ScheduledMessagePage>(200, "A page of scheduled messages, in order of creation.")],
        errors: &[E::InvalidCursor],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Patch,
        path: ITEM_PATH,
        handler: |method| on(method, edit),
        id: "updateScheduledMessage",
        tag: "messages",
        summary: "Update a scheduled message",
        about: "Setting `send_at` also schedules a failed message again. The request returns 409 `conflict` while the \
            message is being sent, and 404 after it has been sent.",
        body: body::<ScheduledMessageChange>(|| json!({ "content": "Good morning, everyone" })),
        successes: &[success::<ScheduledView>(200, "The scheduled message.")],
        errors: &[E::NotFound, E::Forbidden, E::UserDeleted, E::Conflict],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: ITEM_PATH,
        handler: |method| on(method, cancel),
        id: "cancelScheduledMessage",
        tag: "messages",
        summary: "Cancel a scheduled message",
        about: "If the request succeeds, the message is never sent. It returns 409 `conflict` while the message is being \
            sent, and 404 after it has been sent.",
        successes: DONE,
        errors: &[E::NotFound, E::Conflict],
        ..PROGRAM_WRITE
    },
];

type Mentions = List<LocalUserId, 0, MENTIONS_MAX>;

request! {
    /// The message to send later. Its fields have the same meaning as in `sendMessage`.
    struct NewScheduledMessage {
        /// Up to 366 days from now.
        send_at: Time,
        content: MessageText,
        mentions: Option<Mentions>,
        group_mentions: Option<GroupMentions>,
        mention_all: Option<bool>,
        root_id: Option<MessageId>,
        attachments: Option<List<Attachment, 0, ATTACHMENTS_MAX>>,
    }
}

request! {
    /// The fields to change. The others are unchanged.
    struct ScheduledMessageChange {
        /// Up to 366 days from now.
        send_at: Option<Time>,
        content: Option<MessageText>,
        mentions: Option<Mentions>,
        group_mentions: Option<GroupMentions>,
        mention_all: Option<bool>,
    }
}

/// A page of scheduled messages.
#[derive(Serialize, JsonSchema)]
struct ScheduledMessagePage<'a> {
    scheduled_messages: Vec<ScheduledView<'a>>,
    next_cursor: NextCursor,
}

fn distinct(sender: &UserId, List(mut users): Mentions) -> Vec<UserId> {
    users.sort_unstable();
    users.dedup();
    sender.peers(&users)
}

/// `POST /v1/threads/{id}/scheduled-messages`
async fn create(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers()).map_err(|error| ApiError::fields(vec![error]))?;
    let NewScheduledMessage {
        send_at: Time(send_at),
        content: Bounded(text),
        mentions,
        group_mentions,
        mention_all,
        root_id,
        attachments,
    } = read_body(&state, request).await?;
    let attachments = attachments.map_or(Vec::new(), |List(attachments)| attachments);
    let mentions = mentions.map(|users| distinct(&who.user, users)).unwrap_or_default();
    let content = ScheduledContent {
        text,
        audience: Audience {
            root: root_id,
            mentions,
            everyone: mention_all.unwrap_or_default(),
            groups: group_mentions.map(mentioned_groups).unwrap_or_default(),
            group_members: Vec::new(),
        },
        assets: attachments.iter().filter_map(Attachment::asset).collect(),
        attachments: attachments.into_iter().map(|attachment| attachment.text).collect(),
        post: None,
    };
    let created = scheduled::create(state.actor(&who), key.as_ref(), path.id()?, (send_at, content)).await?;
    let size = ScheduledView::size_hint(&created.body);
    Ok(replayed(json_done(&state, StatusCode::CREATED, &ScheduledView::of(&created.body), size)?, created.replayed))
}

/// `GET /v1/users/me/scheduled-messages`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let paging = Paging::<LaterRef>::of(&state, &who, &uri, Collection::ScheduledMessages)?;
    let page = scheduled::list(state.actor(&who), paging.position.map(|from| from.id), paging.limit).await?;
    let size = 128 + page.messages.iter().map(ScheduledView::size_hint).sum::<usize>();
    let scheduled_messages = page.messages.iter().map(ScheduledView::of).collect();
    let next_cursor = paging.cursor(page.next.map(|id| LaterRef { id }));
    json(&state, StatusCode::OK, &ScheduledMessagePage { scheduled_messages, next_cursor }, size)
}

/// `PATCH /v1/users/me/scheduled-messages/{scheduled_id}`
async fn edit(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    LaterPath(id): LaterPath,
    JsonBody(body): JsonBody<ScheduledMessageChange>,
) -> Result<Response, ApiError> {
    let ScheduledMessageChange { send_at, content, mentions, group_mentions, mention_all } = body;
    let change = ScheduledChange {
        send_at: send_at.map(|Time(at)| at),
        text: content.map(|Bounded(text)| text),
        mentions: mentions.map(|users| distinct(&who.user, users)),
        everyone: mention_all,
        groups: group_mentions.map(mentioned_groups),
    };
    let message = scheduled::edit(state.actor(&who), id, change).await?;
    json_done(&state, StatusCode::OK, &ScheduledView::of(&message), ScheduledView::size_hint(&message))
}

/// `DELETE /v1/users/me/scheduled-messages/{scheduled_id}`
async fn cancel(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    LaterPath(id): LaterPath,
) -> Result<Response, ApiError> {
    scheduled::cancel(state.actor(&who), id).await?;
    Ok(no_content())
}
