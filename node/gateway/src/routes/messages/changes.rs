//! Routes for edits, deletions and reactions.
//!
//! Owns: `PATCH` and `DELETE /v1/messages/{id}`; `POST /v1/messages/{id}/reactions` and `DELETE …/reactions/{emoji}`.
//! Must not know: who may change a message, and until when; the thread's shard does.

use crate::GatewayState;
use crate::middleware::audited;
use crate::parse::body::read_with;
use crate::parse::envelopes::{MAY_DIFFER, MessageChange, allow_mismatch};
use crate::parse::extract::{Caller, MessagePath, ReactionPath, idempotency_key};
use crate::parse::input::text;
use crate::parse::read::{FromJson, Members, Wrong, request};
use crate::routes::etag::{self, IF_MATCH};
use crate::routes::operation::{A_CIPHERTEXT, DONE, Key, OF_MESSAGE, Operation, PROGRAM_WRITE, Verb, body, success};
use crate::routes::respond::{json_done, json_updated, no_content, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::MessageView;
use messenger_proto::emoji::Emoji;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::precondition;
use messenger_proto::request::Replied;
use messenger_service::messages;
use serde_json::json;
use serde_json::value::RawValue;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Patch,
        path: "/v1/messages/{message_id}",
        handler: |method| on(method, edit),
        id: "editMessage",
        tag: "messages",
        summary: "Edit a message or its metadata",
        about: "Only the sender can edit a message, within the thread's `edit_seconds` (15 minutes by default). \
            Send `content` in a server-readable thread, and `ciphertext` or `envelopes` in an encrypted one. The \
            previous version stays in the edit history. An edit without `card` removes the message's card. \
            A request with only `metadata` has no time limit, and does not mark the message as edited. \
            A system message can be edited at any time, but only by a key of its sender with the `system` scope.",
        query: MAY_DIFFER,
        headers: IF_MATCH,
        body: body::<MessageChange>(|| json!({ "ciphertext": A_CIPHERTEXT })),
        successes: &[success::<MessageView>(200, "The updated message.")],
        errors: &[
            E::NotFound,
            E::NotAMember,
            E::Forbidden,
            E::ChangeWindowClosed,
            E::MessageDeleted,
            E::Conflict,
            E::DeviceMismatch,
            E::CiphertextTooLarge,
            E::PreconditionFailed,
        ],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/messages/{message_id}",
        handler: |method| on(method, delete),
        id: "deleteMessage",
        tag: "messages",
        summary: "Delete a message",
        about: "The sender can delete a message within the thread's `delete_seconds` (15 minutes by default), and \
            group admins can delete the messages of others at any time. The content is removed, but the message keeps \
            its position in the thread and its recipients. Deleting it again returns 204. A system message can be \
            deleted at any time, but only by a key of its sender with the `system` scope.",
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::ChangeWindowClosed],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/messages/{message_id}/reactions",
        handler: |method| on(method, react),
        id: "addReaction",
        tag: "messages",
        summary: "Add a reaction",
        key: Key::Honoured,
        body: body::<NewReaction>(|| json!({ "emoji": "\u{1f44d}" })),
        successes: &[success::<MessageView>(200, "The message, including the new reaction.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::MessageDeleted, E::TooManyReactions],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/messages/{message_id}/reactions/{emoji}",
        handler: |method| on(method, unreact),
        id: "removeReaction",
        tag: "messages",
        summary: "Remove a reaction",
        successes: DONE,
        errors: OF_MESSAGE,
        ..PROGRAM_WRITE
    },
];

request! {
    /// The reaction to add to a message.
    struct NewReaction { emoji: Emoji }
}

impl FromJson for Emoji {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Emoji::new(&text(value)?)
            .map_err(|_| "must be 1-64 bytes without control characters, and not \".\" or \"..\"".into())
    }
}

/// `PATCH /v1/messages/{id}`
pub(crate) async fn edit(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: MessagePath,
    request: Request,
) -> Result<Response, ApiError> {
    let (allowed, if_match) = (allow_mismatch(request.uri()), etag::if_match(request.headers()));
    let ((id, allowed), change) = read_with(&state, request, |object| {
        path.beside(object).zip(object.beside(allowed)).zip(MessageChange::take(object))
    })
    .await?;
    let update = change.into_update(&actor.user, allowed, if_match);
    let message = messages::update(state.actor(&actor), state.send_hook(), id, update).await?;
    let (view, size) = (MessageView::of(&message), MessageView::size_hint(&message));
    json_updated(&state, &actor, precondition::of_message(&message), &view, size)
}

/// `DELETE /v1/messages/{id}`
pub(crate) async fn delete(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: MessagePath,
) -> Result<Response, ApiError> {
    let id = path.id()?;
    Ok(audited::deleted(messages::delete(state.actor(&actor), id).await?))
}

/// `POST /v1/messages/{id}/reactions`
pub(crate) async fn react(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: MessagePath,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let ((id, NewReaction { emoji }), key) =
        read_with(&state, request, |object| path.beside(object).zip(NewReaction::take(object)).zip(object.beside(key)))
            .await?;
    let Replied { replayed: was_replayed, body: message } =
        messages::react(state.actor(&actor), key.as_ref(), id, emoji).await?;
    let size = MessageView::size_hint(&message);
    Ok(replayed(json_done(&state, StatusCode::OK, &MessageView::of(&message), size)?, was_replayed))
}

/// `DELETE /v1/messages/{id}/reactions/{emoji}`
pub(crate) async fn unreact(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    ReactionPath(id, emoji): ReactionPath,
) -> Result<Response, ApiError> {
    messages::unreact(state.actor(&actor), id, emoji).await?;
    Ok(no_content())
}
