//! Routes for the inbox.
//!
//! Owns: `GET /v1/inbox` and `POST /v1/inbox/seen`.
//! Must not know: which items a user may see, or where they are stored.

use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params};
use crate::routes::operation::{
    CURSOR, DONE, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, parameter, success,
};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::{AuthorView, MessageView};
use messenger_base::auth::Identity;
use messenger_proto::activity::{ActivityFilter, ActivityItem, ActivityItems, ActivityKind};
use messenger_proto::emoji::Emoji;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use messenger_service::messages::activity;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/inbox",
        handler: |method| on(method, list),
        id: "listInbox",
        tag: "messages",
        summary: "List your inbox",
        about: "Returns the messages that mention you, the replies in reply threads that you follow, and the reactions \
            to your messages, newest first. A reply that mentions you is listed once, as a mention.",
        query: &[
            parameter::<Kind>("kind", "Return only items of this kind."),
            parameter::<bool>("unread", "If true, return only unread items."),
            PAGE_SIZE,
            CURSOR,
        ],
        successes: &[success::<Page>(200, "A page of items.")],
        errors: &[E::InvalidCursor],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/inbox/seen",
        handler: |method| on(method, mark_seen),
        id: "markInboxSeen",
        tag: "messages",
        summary: "Mark the reactions in your inbox as seen",
        about: "Mentions and replies stay unread until you mark their thread or reply thread as read.",
        successes: DONE,
        ..PROGRAM_WRITE
    },
];

/// Why an item is in your inbox.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "InboxKind")]
enum Kind {
    Mention,
    Reply,
    Reaction,
}

/// A page of the inbox, newest first.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "InboxPage")]
struct Page<'a> {
    items: Vec<Item<'a>>,
    next_cursor: NextCursor,
    /// Whether some threads could not be read. If so, items may be missing.
    partial: bool,
}

/// A mention, a reply or a reaction.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "InboxItem")]
struct Item<'a> {
    /// Identifies the item. Use `message.id` to refer to its message.
    id: MessageId,
    kind: Kind,
    thread_id: ThreadId,
    /// In an item of the kind `reaction`, its `reactions` contain only that reaction.
    message: MessageView<'a>,
    /// The sender of the message, or the user who reacted. Display `author` instead if it is present.
    by: &'a UserId,
    /// Present if an incoming webhook or the system wrote the mention or the reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "AuthorView")]
    author: Option<AuthorView>,
    /// Present for a reaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    emoji: Option<&'a str>,
    at: Rfc3339,
    unread: bool,
}

impl<'a> Item<'a> {
    fn of(item: &'a ActivityItem) -> Self {
        Self {
            id: item.id,
            kind: match item.kind {
                ActivityKind::Mention => Kind::Mention,
                ActivityKind::Reply => Kind::Reply,
                ActivityKind::Reaction => Kind::Reaction,
            },
            thread_id: item.message.thread,
            message: MessageView::of(&item.message),
            by: &item.by,
            author: AuthorView::unless_sender(&item.message).filter(|_| item.kind != ActivityKind::Reaction),
            emoji: item.emoji.as_ref().map(Emoji::as_str),
            at: Rfc3339(item.id.created_at()),
            unread: item.unread,
        }
    }
}

/// `GET /v1/inbox`
async fn list(State(state): State<GatewayState>, Caller(viewer): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let kind = params
        .take("kind", |text| ActivityKind::parse(text).ok_or_else(|| "must be one of mention, reply, reaction".into()));
    let unread = params.take("unread", |text| text.parse::<bool>().map_err(|_| "must be true or false".into()));
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let filter = ActivityFilter { kind, unread_only: unread.unwrap_or_default() };
    let (found, next) = read_page(&state, &viewer, filter, cursor, limit).await?;
    let size = 128 + found.items.iter().map(|item| 256 + MessageView::size_hint(&item.message)).sum::<usize>();
    let next_cursor = NextCursor(next);
    let page = Page { items: found.items.iter().map(Item::of).collect(), next_cursor, partial: found.partial };
    json(&state, StatusCode::OK, &page, size)
}

/// Returns a page of the inbox, and the cursor of the next page.
pub(crate) async fn read_page(
    state: &GatewayState,
    viewer: &Identity,
    filter: ActivityFilter,
    cursor: Option<String>,
    limit: u32,
) -> Result<(ActivityItems, Option<String>), ApiError> {
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, List::Activity(filter));
    let place = |cursor: String| <[u8; 16]>::try_from(seal.open(&cursor)?).map_err(|_| invalid_cursor());
    let before = cursor.map(place).transpose()?.map(|bytes| MessageId(u128::from_be_bytes(bytes)));
    let found = activity::list(state.actor(viewer), filter, before, limit).await?;
    let next = found.stopped_at.map(|id| seal.seal(&id.0.to_be_bytes()));
    Ok((found, next))
}

/// `POST /v1/inbox/seen`
async fn mark_seen(State(state): State<GatewayState>, Caller(actor): Caller) -> Result<Response, ApiError> {
    activity::mark_seen(state.actor(&actor)).await?;
    Ok(no_content())
}
