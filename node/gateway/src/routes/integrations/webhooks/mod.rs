//! Routes for managing webhooks.
//!
//! Owns: `/v1/webhooks`, `/v1/webhooks/{id}` and the rotation of a secret.
//! Must not know: how events are queued or sent.
//! Invariants: a request is validated before the caller's role is read. A response with a secret is never cached.

pub(crate) mod deliveries;
pub mod input;
pub mod views;

use crate::GatewayState;
use crate::middleware::programs::check_tenant_named;
use crate::parse::extract::{Caller, json_body};
use crate::routes::operation::{DONE, Key, Operation, Programs, READ, Verb, WRITE, body, located, success};
use crate::routes::respond::{self, json, json_done, no_content, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use input::WebhookPath;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_integrations::webhooks::management::{Authority, WebhookManager};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::request::Replied;
use messenger_proto::webhook::Webhook;
use serde_json::json;
use views::{WebhookList, WebhookView};

/// The initial capacity of a response, in bytes.
const SIZE: usize = 1_024;
const OF_WEBHOOK: &[E] = &[E::Forbidden, E::NotFound];
const READS: Operation = Operation { programs: Programs::WebhookKeys, tag: "webhooks", errors: OF_WEBHOOK, ..READ };
const WRITES: Operation =
    Operation { verb: Verb::Post, programs: Programs::WebhookKeys, tag: "webhooks", errors: OF_WEBHOOK, ..WRITE };

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/webhooks",
        handler: |method| on(method, create),
        id: "createWebhook",
        summary: "Create a webhook",
        about: "Requires an admin's token with both chat scopes, or an API key with the `webhooks` or `backend` scope. \
            The response contains the signing secret, which cannot be retrieved later.",
        key: Key::Honoured,
        body: body::<input::Creation>(
            || json!({ "url": "https://crm.example.com/hooks", "events": ["message.created"], "payload": "fat" }),
        ),
        successes: &[located::<WebhookView>(201, "The webhook, with its secret.")],
        errors: &[E::Forbidden, E::Conflict],
        ..WRITES
    },
    Operation {
        path: "/v1/webhooks",
        handler: |method| on(method, list),
        id: "listWebhooks",
        summary: "List webhooks",
        about: "Admins get the webhooks outside tenants, and a backend key those of its tenant. Other callers get their own.",
        successes: &[success::<WebhookList>(200, "The webhooks and the state of their queues.")],
        errors: &[E::Forbidden],
        ..READS
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}",
        handler: |method| on(method, get),
        id: "getWebhook",
        summary: "Retrieve a webhook",
        successes: &[success::<WebhookView>(200, "The webhook and the state of its queues.")],
        ..READS
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/webhooks/{webhook_id}",
        handler: |method| on(method, update),
        id: "updateWebhook",
        summary: "Update, enable or disable a webhook",
        body: body::<input::Update>(|| json!({ "events": ["message.*", "member.*"], "enabled": true })),
        successes: &[success::<WebhookView>(200, "The updated webhook.")],
        ..WRITES
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/webhooks/{webhook_id}",
        handler: |method| on(method, delete),
        id: "deleteWebhook",
        summary: "Delete a webhook",
        about: "Also deletes its waiting deliveries, its missed events, its delivery log and its dead letters.",
        successes: DONE,
        ..WRITES
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/rotate-secret",
        handler: |method| on(method, rotate),
        id: "rotateWebhookSecret",
        summary: "Rotate the signing secret",
        about: "For 24 hours, requests are signed with both the new and the previous secret. Send an \
            `Idempotency-Key`, because a second rotation invalidates the previous secret immediately.",
        key: Key::Honoured,
        successes: &[success::<WebhookView>(200, "The webhook, with its new secret.")],
        ..WRITES
    },
];

/// The use cases, for a caller who may manage webhooks.
async fn manager<'a>(state: &'a GatewayState, who: &Identity) -> Result<WebhookManager<'a>, ApiError> {
    let (router, deadline) = (state.router(), state.deadline());
    let authority = Authority::of(who, router, deadline).await?;
    Ok(WebhookManager { authority, router, sender: state.webhook_sender(), now: state.now(), deadline })
}

fn with_secret(state: &GatewayState, status: StatusCode, reply: Replied<Webhook>) -> Result<Response, ApiError> {
    let mut response = json_done(state, status, &WebhookView::with_secret(reply.body, state.now()), SIZE)?;
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(replayed(response, reply.replayed))
}

/// `POST /v1/webhooks`
async fn create(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let key = input::key(request.headers());
    let new = input::new_webhook(&json_body(&state, request).await?)?;
    let key = key?;
    if !new.all_tenants {
        check_tenant_named(&state, &who)?;
    }
    let created = manager(&state, &who).await?.create(new, key.as_ref()).await?;
    let location = format!("/v1/webhooks/{}", created.body.id);
    Ok(respond::located(with_secret(&state, StatusCode::CREATED, created)?, &location))
}

/// `GET /v1/webhooks`
async fn list(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let manager = manager(&state, &who).await?;
    json(&state, StatusCode::OK, &WebhookList::read(&manager).await?, SIZE)
}

/// `GET /v1/webhooks/{id}`
async fn get(State(state): State<GatewayState>, Caller(who): Caller, path: WebhookPath) -> Result<Response, ApiError> {
    let id = path.webhook()?;
    let manager = manager(&state, &who).await?;
    let view = WebhookView::with_status(&manager, manager.get(id).await?).await;
    json(&state, StatusCode::OK, &view, SIZE)
}

/// `PATCH /v1/webhooks/{id}`
async fn update(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
    request: Request,
) -> Result<Response, ApiError> {
    let body = json_body(&state, request).await?;
    let (id, changes) = (path.webhook()?, input::changes(&body)?);
    let webhook = manager(&state, &who).await?.change(id, changes).await?;
    json_done(&state, StatusCode::OK, &WebhookView::of(webhook, state.now()), SIZE)
}

/// `DELETE /v1/webhooks/{id}`
async fn delete(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
) -> Result<Response, ApiError> {
    let id = path.webhook()?;
    manager(&state, &who).await?.delete(id).await?;
    Ok(no_content())
}

/// `POST /v1/webhooks/{id}/rotate-secret`
async fn rotate(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let (id, key) = (path.webhook()?, input::key(&headers)?);
    let rotated = manager(&state, &who).await?.rotate(id, key.as_ref()).await?;
    with_secret(&state, StatusCode::OK, rotated)
}
