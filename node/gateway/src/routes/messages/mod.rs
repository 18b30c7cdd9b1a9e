//! Routes for sending, reading and acknowledging messages.
//!
//! Owns: `POST /v1/threads/{id}/messages`, `GET /v1/messages/{id}` and its recipients, `POST /v1/threads/{id}/read`.
//! Must not know: who may send or see; the thread's shard does.
//! Invariants: a send is answered as the contract's table says: a repeated key replays, a repeated `client_seq` does not.

pub(crate) mod activity;
pub(crate) mod changes;
pub(crate) mod custom_emoji;
pub(crate) mod edit_history;
pub(crate) mod history;
pub(crate) mod later;
pub(crate) mod link_previews;
pub(crate) mod message_batch;
pub(crate) mod own_deletions;
pub(crate) mod pins;
pub(crate) mod polls;
pub(crate) mod reply_threads;
pub(crate) mod unread;
pub(crate) mod unread_messages;

use super::devices::backup_device;
use super::operation::{
    A_CIPHERTEXT, A_MESSAGE, DONE, Key, OF_MESSAGE, Operation, PROGRAM_READ, PROGRAM_WRITE, UNCHANGED, Verb, body,
    located, success,
};
use super::respond::{json, json_done, json_editable, no_content, replayed};
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::middleware::limited::Authorized;
use crate::parse::body::read_with;
use crate::parse::envelopes::{MAY_DIFFER, allow_mismatch};
use crate::parse::extract::{Caller, IDEMPOTENCY_KEY, MessagePath, Params, ThreadPath, idempotency_key, json_body};
use crate::parse::input::Object;
use crate::parse::read::{Members, request};
use crate::parse::send::{NewMessage, SendRequest};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::api::view::{MessageView, RecipientView};
use messenger_proto::error::{ErrorCode, ErrorCode as E};
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use messenger_proto::precondition;
use messenger_proto::request::Replied;
use messenger_service::actor::idempotency::{IdempotencyKey, Origin, PostPath};
use messenger_service::messages::{self, Draft};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::io::Write;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/messages",
        handler: |method| on(method, send),
        limit: Class::Sends,
        id: "sendMessage",
        tag: "messages",
        summary: "Send a message",
        about: "Send `content` in a server-readable thread, and `ciphertext` or `envelopes` in an encrypted one. \
            `client_seq` is the device's own sequence number for the message in the thread, and a stateless \
            sender can omit it. Reusing it with a \
            different `Idempotency-Key` returns 409 `duplicate_client_seq`, and the error includes the fields of the \
            existing message. The exception is a message that FAILED for a recipient less than 24 hours ago: the same \
            body with a new key resends it to those recipients and returns 202 with the same message, `id` and `seq`. \
            Recipients get the resent message through `changed_since` and on reconnect, but not through `since`. With \
            `envelopes`, each device receives only its own envelope. If the envelopes do not match the participants' \
            devices, the request returns 409 `device_mismatch` and has no effect; the key and `client_seq` can be \
            reused with a different body. With `device_list_version`, every device without an envelope receives \
            `ciphertext`, and the request returns 409 `device_mismatch` if the thread's device list has changed. If the \
            cluster has a send hook, it can change `content` and poll options, or reject the message with 403 `forbidden`. \
            An API key with the `system` scope can post `content_type: \"system\"` into any server-readable thread.",
        query: MAY_DIFFER,
        key: Key::Required,
        body: body::<NewMessage>(|| json!({ "client_seq": 1, "ciphertext": A_CIPHERTEXT, "ttl_seconds": 3600 })),
        successes: &[located::<MessageView>(202, "The message is stored on disk on a majority of replicas.")],
        headers: &[crate::middleware::history::PARAMETER],
        errors: &[
            E::HistoryChanged,
            E::NotFound,
            E::NotAMember,
            E::Forbidden,
            E::DuplicateClientSeq,
            E::DeviceMismatch,
            E::UserDeleted,
            E::CiphertextTooLarge,
            E::MetadataNotRemoved,
            E::SlowMode,
        ],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/messages/{message_id}",
        handler: |method| on(method, one),
        id: "getMessage",
        tag: "messages",
        summary: "Retrieve a message",
        query: &[backup_device::PARAMETER],
        successes: &[success::<MessageView>(200, "The message."), UNCHANGED],
        errors: OF_MESSAGE,
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/messages/{message_id}/recipients",
        handler: |method| on(method, recipients),
        id: "listRecipients",
        tag: "messages",
        summary: "List a message's recipients",
        about: "Returns the delivery state for each user who was a participant when the message was sent, except the \
            sender.",
        successes: &[success::<RecipientsView>(200, "All recipients.")],
        errors: OF_MESSAGE,
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/read",
        handler: |method| on(method, read),
        id: "markRead",
        tag: "messages",
        summary: "Mark a thread as read",
        about: "Marks all messages up to the given one as read, and therefore also as delivered. The read position \
            never moves backward.",
        key: Key::Honoured,
        body: body::<ReadMark>(|| json!({ "up_to_msg_id": A_MESSAGE })),
        successes: DONE,
        errors: OF_MESSAGE,
        ..PROGRAM_WRITE
    },
];

request! {
    /// The new read position.
    struct ReadMark { up_to_msg_id: MessageId }
}

/// `POST /v1/threads/{id}/messages`
pub(crate) async fn send(
    State(state): State<GatewayState>,
    Authorized { identity: sender }: Authorized,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers())
        .and_then(|key| key.ok_or_else(|| FieldError::new(IDEMPOTENCY_KEY, "is required")));
    let key_is_missing = !crate::parse::extract::has_idempotency_key(request.headers());
    let allowed = allow_mismatch(request.uri());
    let gathered = request.extensions().get::<Gathered>().cloned();
    let body = json_body(&state, request).await?;
    let (thread, key, draft) = parse_send(&body, (&sender.user, path), allowed, (key, key_is_missing))?;
    // The body is not needed while the shard works.
    drop(body);
    let (actor, hook) = (state.actor(&sender), state.send_hook());
    let Replied { replayed: was_replayed, body: reply } =
        messages::send(actor, state.rates(), hook, Some(&key), thread, draft).await?;
    if reply.duplicate {
        return Err(ApiError::duplicate(reply.message));
    }
    let size = MessageView::size_hint(&reply.message);
    let mut response = json_done(&state, StatusCode::ACCEPTED, &MessageView::of(&reply.message), size)?;
    if let Some(gathered) = gathered {
        gathered.sent(reply.message.id, reply.message.receipts.as_ref().map(|receipts| receipts.of));
    }
    response.headers_mut().extend(location(reply.message.id).map(|path| (header::LOCATION, path)));
    Ok(replayed(response, was_replayed))
}

/// The path of a message.
fn location(id: MessageId) -> Option<HeaderValue> {
    let mut path = *b"/v1/messages/00000000000000000000000000";
    write!(&mut path[..], "/v1/messages/{id}").ok()?;
    HeaderValue::from_bytes(&path).ok()
}

/// Validates a send. One error reports everything that is invalid in its path, query, key and body.
fn parse_send(
    body: &[u8],
    (sender, path): (&UserId, ThreadPath),
    allowed: Result<bool, FieldError>,
    (key, key_is_missing): (Result<IdempotencyKey, FieldError>, bool),
) -> Result<(ThreadId, IdempotencyKey, Draft), ApiError> {
    let mut object = Object::parse(body)?;
    let thread = path.beside(&mut object);
    let allowed = object.beside(allowed).unwrap_or_default();
    let message = SendRequest::take(&mut object).zip(thread);
    let ((message, thread), key) = match (object.finish_with(message), key) {
        (Ok(message), Ok(key)) => (message, key),
        (Ok(_), Err(error)) if key_is_missing => {
            let what = ApiError::new(
                ErrorCode::IdempotencyKeyRequired,
                "Sending a message requires a unique Idempotency-Key header.",
            );
            return Err(what.with_fields(vec![error]));
        }
        (Ok(_), Err(error)) => return Err(ApiError::fields(vec![error])),
        (Err(errors), Err(error)) => return Err(errors.and_field(error)),
        (Err(errors), Ok(_)) => return Err(errors),
    };
    let draft = message.allowing_mismatch(allowed).numbered(sender, thread, Some(&key)).into_draft(sender);
    Ok((thread, key, draft))
}

/// `GET /v1/messages/{id}`
pub(crate) async fn one(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: MessagePath,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let id = path.id()?;
    let mut params = Params::of(&uri)?;
    let viewer = backup_device::viewer(viewer, &mut params)?;
    params.finish()?;
    let actor = state.actor(&viewer);
    let message = match messages::system_messages::own(actor, id).await? {
        Some(message) => message,
        None => messages::one(actor, id).await?,
    };
    let (view, size) = (MessageView::of(&message), MessageView::size_hint(&message));
    json_editable(&state, &headers, precondition::of_message(&message), &view, size)
}

/// All recipients of a message.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Recipients")]
struct RecipientsView<'a> {
    recipients: Vec<RecipientView<'a>>,
}

/// `GET /v1/messages/{id}/recipients`
pub(crate) async fn recipients(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: MessagePath,
) -> Result<Response, ApiError> {
    let id = path.id()?;
    let recipients = messages::recipients(state.actor(&viewer), id).await?;
    let recipients: Vec<_> = recipients.iter().map(RecipientView::of).collect();
    let size = 32 + 192 * recipients.len();
    json(&state, StatusCode::OK, &RecipientsView { recipients }, size)
}

/// `POST /v1/threads/{id}/read`
pub(crate) async fn read(
    State(state): State<GatewayState>,
    Caller(reader): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let ((thread, ReadMark { up_to_msg_id: up_to }), key) =
        read_with(&state, request, |object| path.beside(object).zip(ReadMark::take(object)).zip(object.beside(key)))
            .await?;
    let origin = Origin::of(&reader.user, PostPath::Read(thread), key.as_ref());
    let was_known = messages::mark_read(state.actor(&reader), origin, thread, up_to).await?;
    Ok(replayed(no_content(), was_known))
}
