//! Route for sending several messages in one request.
//!
//! Owns: `POST /v1/threads/{id}/messages/batch`.
//! Must not know: how a message is stored, or how a batch is made atomic.
//! Invariants: the response has one result per item, in the order of the request. An invalid item fails only itself, unless the
//! batch is atomic.

use crate::GatewayState;
use crate::middleware::audited::Told;
use crate::middleware::service_level;
use crate::parse::body::read_with;
use crate::parse::envelopes::{MAY_DIFFER, allow_mismatch};
use crate::parse::extract::{Caller, ThreadPath};
use crate::parse::input::Object;
use crate::parse::read::{FromJson, Members, Wrong, request};
use crate::parse::send::{NewMessage, SendRequest};
use crate::parse::values::List;
use crate::routes::batch::{BatchRequest, Item};
use crate::routes::operation::{A_CIPHERTEXT, OF_THREAD, Operation, PROGRAM_WRITE, Verb, body, success};
use crate::routes::respond::json_done;
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::{AnyProblem, ApiError, ConflictProblem};
use messenger_base::api::view::MessageView;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::ThreadId;
use messenger_proto::message_batch::BATCH_ITEMS_MAX;
use messenger_proto::model::Message;
use messenger_proto::request::Replied;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::messages::Draft;
use messenger_service::messages::message_batch::{self, Outcome};
use messenger_service::threads;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use std::borrow::Cow;

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    verb: Verb::Post,
    path: "/v1/threads/{thread_id}/messages/batch",
    handler: |method| on(method, send),
    limit: Class::Sends,
    id: "sendMessages",
    tag: "messages",
    summary: "Send a batch of messages",
    about: "Sends up to 100 messages in the order of `items`. Each item is the body of a single send with an \
        `idempotency_key`, which is interchangeable with the `Idempotency-Key` header of a single send, and counts as \
        one send toward rate limits. Each result has the status and the message or error that a single send would \
        return. With `atomic`, either all messages are stored or none: if an item is rejected, the other items have the \
        error 409 `conflict`. The contents, envelopes and attachments of an atomic batch can total up to 512 KiB.",
    query: MAY_DIFFER,
    body: body::<MessageBatch>(
        || json!({ "items": [{ "idempotency_key": "order-1", "client_seq": 1, "ciphertext": A_CIPHERTEXT }], "atomic": false }),
    ),
    successes: &[success::<MessageResults>(207, "The result of each item. Check each `status`.")],
    errors: &[E::NotFound, E::NotAMember, E::SlowMode],
    ..PROGRAM_WRITE
}];

request! {
    /// The messages to send.
    struct MessageBatch {
        items: List<Item<BatchMessage>, 1, BATCH_ITEMS_MAX>,
        /// Store all messages or none. The default is false.
        atomic: Option<bool>,
    }
}

const KEY: &str = "idempotency_key";

#[derive(Debug, Clone, PartialEq)]
struct BatchMessage {
    key: IdempotencyKey,
    message: SendRequest,
}

impl Members for BatchMessage {
    fn take(object: &mut Object<'_>) -> Option<Self> {
        let (key, message) = (object.member(KEY), SendRequest::take(object));
        Some(Self { key: key?, message: message? })
    }
}

impl FromJson for BatchMessage {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Self::of_object(value)
    }
}

impl JsonSchema for BatchMessage {
    fn schema_name() -> Cow<'static, str> {
        "BatchMessage".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = NewMessage::json_schema(generator);
        schema.insert("description".into(), "A message with its own idempotency key.".into());
        if let Some(Value::Object(properties)) = schema.get_mut("properties") {
            properties.insert(KEY.into(), generator.subschema_for::<IdempotencyKey>().into());
        }
        if let Value::Array(required) = schema.ensure_object().entry("required").or_insert_with(|| json!([])) {
            required.push(KEY.into());
        }
        schema
    }
}

/// The results of a batch of messages.
#[derive(Serialize, JsonSchema)]
struct MessageResults<'a> {
    /// One result per item, in the order of the request.
    items: Vec<MessageResult<'a>>,
    succeeded: u32,
    failed: u32,
}

/// The result of one message of a batch. It has either `message` or `error`.
#[derive(Serialize, JsonSchema)]
struct MessageResult<'a> {
    /// The position of the item in the request, from 0.
    index: u32,
    /// 202, or the status of the error.
    status: u16,
    /// Whether an earlier request with the same key stored the message.
    replayed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MessageView")]
    message: Option<MessageView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ConflictProblem")]
    error: Option<AnyProblem<'a>>,
}

type Parsed = Result<(Option<IdempotencyKey>, Draft), ApiError>;
type Sent = Result<Replied<Message>, ApiError>;

/// `POST /v1/threads/{id}/messages/batch`
async fn send(
    State(state): State<GatewayState>,
    Caller(sender): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let (batch, allowed) = (BatchRequest::of(&state, &request), allow_mismatch(request.uri()));
    let ((thread, allowed), MessageBatch { items: List(items), atomic }) = read_with(&state, request, |object| {
        path.beside(object).zip(object.beside(allowed)).zip(MessageBatch::take(object))
    })
    .await?;
    let draft = |item: Item<BatchMessage>| -> Parsed {
        let BatchMessage { key, message } = item.valid()?;
        let draft =
            message.allowing_mismatch(allowed).numbered(&sender.user, thread, Some(&key)).into_draft(&sender.user);
        Ok((Some(key), draft))
    };
    let items: Vec<Parsed> = items.into_iter().map(draft).collect();
    let cost = (&*sender, Class::Sends, items.len());
    let execute = async {
        let results = execute(&state, &sender, thread, items, atomic.unwrap_or_default()).await?;
        // The shard checks the device only when it stores a message.
        if results.iter().all(had_no_effect) {
            state.revocations().recheck(&sender).await?;
        }
        check_thread(&state, &sender, thread, &results).await?;
        respond(&state, &batch, &results)
    };
    Ok(batch.charged(&state, cost, execute).await)
}

async fn execute(
    state: &GatewayState,
    sender: &Identity,
    thread: ThreadId,
    items: Vec<Parsed>,
    is_atomic: bool,
) -> Result<Vec<Sent>, ApiError> {
    if is_atomic && let Some(invalid) = items.iter().position(Result::is_err) {
        let aborted = |item: Parsed| item.and_then(|_| Err(message_batch::not_stored(invalid).into()));
        return Ok(items.into_iter().map(aborted).collect());
    }
    let mut valid = Vec::with_capacity(items.len());
    let checked: Vec<_> = items.into_iter().map(|item| item.map(|item| valid.push(item))).collect();
    let (actor, with) = (state.actor(sender), (state.rates(), state.send_hook()));
    let outcomes = if is_atomic {
        message_batch::send_atomically(actor, with, thread, valid).await?
    } else {
        message_batch::send(actor, with, thread, valid).await
    };
    let mut outcomes = outcomes.into_iter().map(sent);
    let missing = || Err(ApiError::internal("a batch has fewer results than items"));
    Ok(checked.into_iter().map(|item| item.and_then(|()| outcomes.next().unwrap_or_else(missing))).collect())
}

/// Fails the whole request if nothing was sent because the thread does not exist or the sender is not in it.
async fn check_thread(
    state: &GatewayState,
    sender: &Identity,
    thread: ThreadId,
    results: &[Sent],
) -> Result<(), ApiError> {
    let concerns_thread = |result: &Sent| result.as_ref().is_err_and(|error| OF_THREAD.contains(&error.code()));
    if results.iter().any(Result::is_ok) || !results.iter().any(concerns_thread) {
        return Ok(());
    }
    // `not_found` can also mean a missing file, which concerns only its item.
    match threads::one(state.actor(sender), thread).await {
        Err(refusal) if OF_THREAD.contains(&refusal.code) => Err(refusal.into()),
        _ => Ok(()),
    }
}

fn had_no_effect(result: &Sent) -> bool {
    result.as_ref().map_or_else(|error| error.code() != E::OutcomeUnknown, |sent| sent.replayed)
}

fn sent(outcome: Outcome) -> Sent {
    let Replied { replayed, body } = outcome?;
    if body.duplicate { Err(ApiError::duplicate(body.message)) } else { Ok(Replied { replayed, body: body.message }) }
}

fn respond(state: &GatewayState, batch: &BatchRequest, results: &[Sent]) -> Result<Response, ApiError> {
    let (mut view, mut size) = (MessageResults { items: Vec::new(), succeeded: 0, failed: 0 }, 64);
    for (index, result) in (0..).zip(results) {
        view.items.push(match result {
            Ok(Replied { replayed, body }) => {
                view.succeeded += 1;
                size += 64 + MessageView::size_hint(body);
                MessageResult {
                    index,
                    status: 202,
                    replayed: *replayed,
                    message: Some(MessageView::of(body)),
                    error: None,
                }
            }
            Err(error) => {
                view.failed += 1;
                size += 512;
                let (status, error) = (error.code().status(), Some(batch.problem(error)));
                MessageResult { index, status, replayed: false, message: None, error }
            }
        });
    }
    let mut response = json_done(state, StatusCode::MULTI_STATUS, &view, size)?;
    service_level::count_batch(&results.iter().map(|sent| sent.as_ref().err().map(ApiError::code)).collect::<Vec<_>>());
    // An audit record names one message: the last one that this request stored.
    if let Some(Replied { body, .. }) = results.iter().flatten().rfind(|sent| !sent.replayed) {
        let recipients = body.receipts.as_ref().map(|receipts| receipts.of);
        response.extensions_mut().insert(Told { message: Some(body.id), recipients, ..Told::default() });
    }
    Ok(response)
}
