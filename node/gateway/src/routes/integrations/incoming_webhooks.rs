//! Routes for incoming webhooks.
//!
//! Owns: managing them under `/v1/threads/{id}/incoming-webhooks`, posting to `/v1/incoming-webhooks`, and removing a secret
//! from a path.
//! Must not know: how a secret is verified, or Slack's format.
//! Invariants: a secret appears only in the response that creates it. Records, traces and metrics use the route's template, and
//! errors and logs use [`without_secret`].

use crate::GatewayState;
use crate::middleware::audited::{Gathered, Told};
use crate::middleware::limited::entrust_turn;
use crate::middleware::service_level;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, ThreadPath, bearer_of, body_bytes, idempotency_key};
use crate::parse::read::{FromJson, Members, Wrong, request};
use crate::parse::slack;
use crate::parse::values::Bounded;
use crate::routes::operation::{
    Access, DONE, Key, OF_THREAD, Operation, PROGRAM_READ, PROGRAM_WRITE, Parameter, Programs, READ, Verb, WRITE, bare,
    body, parameter, success,
};
use crate::routes::respond::{json, json_done, no_content, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::header::CONTENT_ENCODING;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use messenger_admission::rates::{Charged, Class};
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Identity;
use messenger_integrations::incoming_webhooks::{
    self, Destination, Listed, SECRET_LENGTH, SECRET_PREFIX, invalid_secret,
};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use messenger_proto::incoming_webhook::{INCOMING_NAME_MAX, INCOMING_PER_THREAD_MAX};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::sync::Arc;
use tokio::time::Instant;

const OF_ONE_THREAD: &str = "/v1/threads/{thread_id}/incoming-webhooks";
const POST_PATH: &str = "/v1/incoming-webhooks";
/// The path of a webhook's URL, up to the secret.
const URL_PREFIX: &str = "/v1/incoming-webhooks/";
const REDACTED: &str = "REDACTED";

const POST: Operation = Operation {
    verb: Verb::Post,
    handler: |method| on(method, post),
    access: Access::Anyone,
    limit: Class::Sends,
    tag: "messages",
    key: Key::Honoured,
    body: body::<SlackMessage>(|| json!({ "text": "Deploy 42 finished" })),
    successes: &[bare(200, "The message is stored. The body is `ok`, as plain text.")],
    errors: &[
        E::Unauthenticated,
        E::Suspended,
        E::DeviceRevoked,
        E::AccountDeleted,
        E::Forbidden,
        E::UserDeleted,
        E::CiphertextTooLarge,
        E::SlowMode,
    ],
    ..READ
};

const SECRET_HEADER: &[Parameter] =
    &[parameter::<String>("Messenger-Secret", "The secret of the webhook, unless it is sent as a bearer token.")];

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: OF_ONE_THREAD,
        handler: |method| on(method, list),
        id: "listIncomingWebhooks",
        tag: "threads",
        summary: "List incoming webhooks",
        about: "Returns your incoming webhooks in the thread. A group admin gets those of all participants.",
        successes: &[success::<WebhookList>(200, "The incoming webhooks, oldest first, without their secrets.")],
        errors: OF_THREAD,
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: OF_ONE_THREAD,
        handler: |method| on(method, create),
        programs: Programs::OwnKeys,
        id: "createIncomingWebhook",
        tag: "threads",
        summary: "Create an incoming webhook",
        about: "Creates a secret that posts into this server-readable thread under its own name. It is valid until you \
            revoke it, leave the thread or change your password. If you create it with an API key, it ends with that \
            key instead of the password. Returns 409 `conflict` in an end-to-end encrypted thread.",
        body: body::<NewIncomingWebhook>(|| json!({ "name": "Alerts" })),
        successes: &[success::<CreatedWebhook>(201, "The incoming webhook. Its secret is not shown again.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::Conflict, E::QuotaExceeded],
        ..WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/threads/{thread_id}/incoming-webhooks/{incoming_webhook_id}",
        handler: |method| on(method, revoke),
        id: "revokeIncomingWebhook",
        tag: "threads",
        summary: "Revoke an incoming webhook",
        about: "Its creator and group admins can revoke an incoming webhook. Revoking it again returns 204.",
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden],
        ..PROGRAM_WRITE
    },
    Operation {
        path: POST_PATH,
        id: "postToIncomingWebhook",
        summary: "Post to an incoming webhook",
        about: "Posts a message in the format of Slack's incoming webhooks. Send the webhook's secret in \
            `Messenger-Secret`, or as `Authorization: Bearer`. The body is JSON with any content type, or a \
            URL-encoded or multipart form with the JSON in `payload`.",
        headers: SECRET_HEADER,
        ..POST
    },
    Operation {
        path: "/v1/incoming-webhooks/{secret}",
        id: "postToIncomingWebhookUrl",
        summary: "Post to an incoming webhook's URL",
        about: "The same as `POST /v1/incoming-webhooks`, for tools that cannot set a header. Nodes never log this \
            URL, but a proxy in front of them may.",
        ..POST
    },
];

/// A message in the format of Slack's incoming webhooks.
struct SlackMessage;

impl JsonSchema for SlackMessage {
    fn schema_name() -> Cow<'static, str> {
        "SlackMessage".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let objects = json!({ "type": "array", "items": { "type": "object", "additionalProperties": true } });
        json_schema!({
            "type": "object",
            "description": "A message in the format of Slack's incoming webhooks. At least one of the three members \
                must contain text. Other members are ignored.",
            "properties": { "text": { "type": "string" }, "blocks": objects, "attachments": objects },
            "additionalProperties": true,
        })
    }
}

#[derive(Debug, Clone, PartialEq)]
struct Name(String);

impl FromJson for Name {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let Bounded(name) = Bounded::<INCOMING_NAME_MAX>::from_json(value)?;
        if name.is_empty() { Err("must not be empty".into()) } else { Ok(Self(name)) }
    }
}

impl JsonSchema for Name {
    inline_schema!("IncomingWebhookName", generator => {
        let mut schema = Bounded::<INCOMING_NAME_MAX>::json_schema(generator);
        schema.insert("minLength".into(), 1.into());
        schema
    });
}

request! {
    /// The incoming webhook to create.
    struct NewIncomingWebhook {
        /// The name under which its posts appear.
        name: Name,
    }
}

/// An incoming webhook, without its secret.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "IncomingWebhook")]
struct WebhookView<'a> {
    /// Also the device id of the messages that it posts.
    id: &'a DeviceId,
    thread_id: ThreadId,
    /// The user who created it, and with whose rights it posts.
    sender_id: &'a UserId,
    name: &'a str,
    /// The API key that created it. The webhook stops working when that key is revoked or expires.
    api_key_id: Option<&'a DeviceId>,
    created_at: Rfc3339,
    /// Whether the webhook has stopped working because its creator's password was changed or reset, or because the session
    /// that created it was revoked.
    ended_by_password_change: bool,
    /// False if the webhook has ended with its creator's password, session or API key, and while its creator is suspended.
    active: bool,
}

impl<'a> WebhookView<'a> {
    fn of(thread: ThreadId, Listed { webhook, is_outdated, is_active }: &'a Listed) -> Self {
        Self {
            id: &webhook.id,
            thread_id: thread,
            sender_id: &webhook.sender,
            name: &webhook.name,
            api_key_id: webhook.api_key.as_ref().map(|key| &key.device),
            created_at: Rfc3339(webhook.created_at),
            ended_by_password_change: *is_outdated,
            active: *is_active,
        }
    }
}

/// A new incoming webhook, with its secret.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CreatedIncomingWebhook")]
struct CreatedWebhook<'a> {
    #[serde(flatten)]
    webhook: WebhookView<'a>,
    secret: &'a str,
    /// The path that contains the secret. Prefix it with the server's address.
    url: String,
}

/// The incoming webhooks of a thread.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "IncomingWebhooks")]
struct WebhookList<'a> {
    #[schemars(length(max = INCOMING_PER_THREAD_MAX))]
    incoming_webhooks: Vec<WebhookView<'a>>,
}

/// Returns a path that is safe to log. It also covers a secret in a mistyped URL that matches no route.
pub(crate) fn without_secret(path: &str) -> Cow<'_, str> {
    if path.starts_with(URL_PREFIX) {
        return format!("{URL_PREFIX}{REDACTED}").into();
    }
    // No id is as long as a secret.
    let is_secret = |segment: &str| segment.len() >= SECRET_LENGTH && segment.contains(SECRET_PREFIX);
    if !path.split('/').any(is_secret) {
        return path.into();
    }
    let segments: Vec<&str> = path.split('/').map(|part| if is_secret(part) { REDACTED } else { part }).collect();
    segments.join("/").into()
}

/// `GET /v1/threads/{id}/incoming-webhooks`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, path: ThreadPath) -> Result<Response, ApiError> {
    let thread = path.id()?;
    let webhooks = incoming_webhooks::list(state.actor(&who), thread, state.now()).await?;
    let views = webhooks.iter().map(|listed| WebhookView::of(thread, listed));
    let view = WebhookList { incoming_webhooks: views.collect() };
    json(&state, StatusCode::OK, &view, 32 + 320 * webhooks.len())
}

/// `POST /v1/threads/{id}/incoming-webhooks`
async fn create(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let (thread, NewIncomingWebhook { name: Name(name) }) =
        read_with(&state, request, |object| path.beside(object).zip(NewIncomingWebhook::take(object))).await?;
    let (webhook, secret) = incoming_webhooks::create(state.actor(&who), thread, name, state.now()).await?;
    let listed = Listed { webhook, is_outdated: false, is_active: true };
    let (webhook, secret) = (WebhookView::of(thread, &listed), secret.text());
    let view = CreatedWebhook { webhook, secret: &secret, url: format!("{URL_PREFIX}{secret}") };
    let response = json_done(&state, StatusCode::CREATED, &view, 512)?;
    Ok(([("cache-control", "no-store")], response).into_response())
}

/// `DELETE /v1/threads/{id}/incoming-webhooks/{id}`
async fn revoke(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    incoming_webhooks::revoke(state.actor(&who), path.id()?, id_in(&uri)?).await?;
    Ok(no_content())
}

/// The id of the incoming webhook at the end of a path.
pub(crate) fn id_in(uri: &Uri) -> Result<DeviceId, ApiError> {
    let id = uri.path().rsplit('/').next().and_then(|id| DeviceId::new(id).ok());
    id.ok_or_else(|| ApiError::field("incoming_webhook_id", "must be the id of an incoming webhook"))
}

fn secret_of(request: &Request) -> Option<&str> {
    let header = || request.headers().get("messenger-secret")?.to_str().ok();
    request.uri().path().strip_prefix(URL_PREFIX).or_else(header).or_else(|| bearer_of(request.headers()).ok())
}

/// `POST /v1/incoming-webhooks` and `POST /v1/incoming-webhooks/{secret}`
async fn post(State(state): State<GatewayState>, request: Request) -> Result<Response, ApiError> {
    let arrived = Instant::now();
    let secret = secret_of(&request).ok_or_else(invalid_secret)?.to_owned();
    let (ways, times) = ((state.router(), state.revocations()), (state.now(), state.deadline()));
    let (destination, identity) = incoming_webhooks::authenticate(ways, &secret, times).await?;
    let identity = Arc::new(identity);
    if let Some(gathered) = request.extensions().get::<Gathered>() {
        gathered.authenticated_for(&identity, destination.thread);
    }
    let is_crowded = state.in_flight().is_crowded();
    let turn = state.rates().enter_paced(Class::Sends, &identity, is_crowded).await?;
    let Charged { standing, outcome } = state.rates().charge_identity(Class::Sends, &identity);
    service_level::admitted(arrived);
    let mut response = match outcome {
        Ok(()) => {
            let _turn = entrust_turn(&request, turn);
            store(&state, &identity, destination, request).await.into_response()
        }
        Err(error) => {
            turn.release();
            error.into_response()
        }
    };
    if let Some(standing) = standing {
        response.extensions_mut().insert(standing);
    }
    Ok(response)
}

async fn store(
    state: &GatewayState,
    identity: &Identity,
    destination: Destination,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers()).map_err(|error| ApiError::fields(vec![error]))?;
    let encoding = request.headers().get(CONTENT_ENCODING);
    if encoding.is_some_and(|encoding| !encoding.as_bytes().eq_ignore_ascii_case(b"identity")) {
        return Err(ApiError::new(E::UnsupportedMediaType, "The body must not be compressed."));
    }
    let message = slack::message(&body_bytes(state, request).await?)?;
    let limits = (state.rates(), state.send_hook());
    let sent = incoming_webhooks::post(state.actor(identity), limits, key.as_ref(), destination, message).await;
    // The creator left after the secret was verified, which deleted the webhook.
    let sent = sent.map_err(|refusal| if refusal.code == E::NotAMember { invalid_secret() } else { refusal.into() })?;
    let message = sent.body.message;
    let recipients = message.receipts.map(|receipts| receipts.of);
    let mut response = "ok".into_response();
    response.extensions_mut().insert(Told { message: Some(message.id), recipients, report: None });
    Ok(replayed(response, sent.replayed))
}
