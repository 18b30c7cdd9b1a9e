//! Routes for a webhook's deliveries.
//!
//! Owns: the delivery log, dead letters, replays, test events, and the two routes of a listener.
//! Must not know: which shard has a delivery.

use super::input::{self, WebhookPath};
use super::views::{DeliveryList, DeliveryView, ListenerRequests, QueuedDelivery, ReplayResults, WebhookView};
use super::{READS, SIZE, WRITES, manager};
use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, invalid_cursor};
use crate::parse::extract::{Caller, Params, json_body};
use crate::routes::operation::{A_MESSAGE, CURSOR, DONE, Operation, PAGE_SIZE, Parameter, Shape, body, success};
use crate::routes::respond::{json, json_done, no_content};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::delivery::{DeliveryId, DeliveryStatus};
use messenger_proto::error::ErrorCode as E;
use serde_json::json;

const OF_PAGE: &[E] = &[E::Forbidden, E::NotFound, E::InvalidCursor];
const OF_QUEUE: &[E] = &[E::Forbidden, E::NotFound, E::Conflict];

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/webhooks/{webhook_id}/test",
        handler: |method| on(method, send_test),
        id: "testWebhook",
        summary: "Send a test event",
        about: "Queues a `webhook.test` event. Fails with `conflict` if the webhook is disabled or its backlog is full.",
        successes: &[success::<QueuedDelivery>(202, "The event was queued.")],
        errors: OF_QUEUE,
        ..WRITES
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/deliveries",
        handler: |method| on(method, list),
        id: "listWebhookDeliveries",
        summary: "List deliveries",
        query: &[
            Parameter {
                name: "state",
                about: "Return only deliveries in this state. Missed events are returned only with `missed`.",
                shape: Shape::inline(|_| input::state_schema()),
                is_required: false,
            },
            PAGE_SIZE,
            CURSOR,
        ],
        successes: &[success::<DeliveryList>(200, "A page of deliveries, newest first.")],
        errors: OF_PAGE,
        ..READS
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/deliveries/{delivery_id}",
        handler: |method| on(method, get),
        id: "getWebhookDelivery",
        summary: "Retrieve a delivery",
        successes: &[success::<DeliveryView>(200, "The delivery.")],
        ..READS
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/deliveries/{delivery_id}/resend",
        handler: |method| on(method, resend),
        id: "resendWebhookDelivery",
        summary: "Resend a delivery",
        about: "Queues the event again as a new delivery, which replaces the old one unless that succeeded. Fails with \
            `conflict` if the webhook is disabled or its backlog is full.",
        successes: &[success::<QueuedDelivery>(202, "The event was queued.")],
        errors: OF_QUEUE,
        ..WRITES
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/dead-letters",
        handler: |method| on(method, dead_letters),
        id: "listWebhookDeadLetters",
        summary: "List dead letters",
        about: "Returns the deliveries that are no longer retried. They are kept for at least 30 days.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<DeliveryList>(200, "A page of dead letters, newest first.")],
        errors: OF_PAGE,
        ..READS
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/dead-letters/replay",
        handler: |method| on(method, replay),
        id: "replayWebhookDeadLetters",
        summary: "Replay dead letters",
        about: "Replaces each dead letter with a new delivery that has a full set of attempts. An id that is not a \
            dead letter gets the error `not_found`, so repeating the request sends nothing twice.",
        body: body::<input::Replay>(|| json!({ "delivery_ids": [A_MESSAGE] })),
        successes: &[success::<ReplayResults>(200, "The outcome for each dead letter.")],
        ..WRITES
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/replay",
        handler: |method| on(method, replay_events),
        id: "replayWebhookEvents",
        summary: "Replay missed events",
        about: "Delivers the events that occurred while the webhook was disabled, which are kept for 30 days. They are \
            queued in the background, until `status.is_replaying` is false. A later request replaces a replay in \
            progress, and disabling the webhook ends it. Fails with `conflict` if the webhook is disabled.",
        body: body::<input::EventReplay>(|| json!({ "since": "2026-12-26T14:00:00Z" })),
        successes: &[success::<WebhookView>(202, "The replay has started.")],
        errors: OF_QUEUE,
        ..WRITES
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/requests",
        handler: |method| on(method, poll),
        id: "pollWebhookRequests",
        summary: "Fetch a listener's requests",
        about: "Returns up to 16 signed requests, and waits briefly if there are none. A request is returned again \
            until its result is reported. Fails with `conflict` if the webhook has a URL or is disabled.",
        successes: &[success::<ListenerRequests>(200, "The oldest requests.")],
        errors: OF_QUEUE,
        ..READS
    },
    Operation {
        path: "/v1/webhooks/{webhook_id}/results",
        handler: |method| on(method, report),
        id: "reportWebhookResults",
        summary: "Report a listener's results",
        about: "A result without a 2xx status becomes a dead letter. Send this request at least once a minute, because \
            it also renews the listener. Fails with `conflict` if the webhook has a URL.",
        body: body::<input::Report>(
            || json!({ "results": [{ "delivery_id": A_MESSAGE, "status": 200, "duration_ms": 12 }] }),
        ),
        successes: DONE,
        errors: OF_QUEUE,
        ..WRITES
    },
];

/// `POST /v1/webhooks/{id}/test`
async fn send_test(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
) -> Result<Response, ApiError> {
    let id = path.webhook()?;
    let queued = manager(&state, &who).await?.send_test(id).await?;
    json_done(&state, StatusCode::ACCEPTED, &QueuedDelivery::from(queued), SIZE)
}

/// `GET /v1/webhooks/{id}/deliveries`
async fn list(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let status = params.take("state", |text| DeliveryStatus::parse(text).ok_or_else(|| input::STATES.into()));
    page(&state, &who, &path, params, status).await
}

/// `GET /v1/webhooks/{id}/dead-letters`
async fn dead_letters(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    page(&state, &who, &path, Params::of(&uri)?, Some(DeliveryStatus::Dead)).await
}

async fn page(
    state: &GatewayState,
    who: &Identity,
    path: &WebhookPath,
    mut params: Params,
    status: Option<DeliveryStatus>,
) -> Result<Response, ApiError> {
    let id = path.webhook()?;
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &who.user, List::Deliveries(id));
    let position = |cursor: String| {
        let bytes = <[u8; 16]>::try_from(seal.open(&cursor)?).map_err(|_| invalid_cursor())?;
        Ok::<_, ApiError>(DeliveryId(u128::from_be_bytes(bytes)))
    };
    let before = cursor.map(position).transpose()?;
    let page = manager(state, who).await?.deliveries(id, status, before, limit).await?;
    let next = page.next.map(|last| seal.seal(&last.0.to_be_bytes()));
    let size = SIZE * (1 + page.deliveries.len());
    json(state, StatusCode::OK, &DeliveryList::of(page.deliveries, next), size)
}

/// `GET /v1/webhooks/{id}/deliveries/{id}`
async fn get(State(state): State<GatewayState>, Caller(who): Caller, path: WebhookPath) -> Result<Response, ApiError> {
    let (webhook, id) = path.delivery()?;
    let logged = manager(&state, &who).await?.delivery(webhook, id).await?;
    json(&state, StatusCode::OK, &DeliveryView::from(logged), SIZE)
}

/// `POST /v1/webhooks/{id}/deliveries/{id}/resend`
async fn resend(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
) -> Result<Response, ApiError> {
    let (webhook, id) = path.delivery()?;
    let queued = manager(&state, &who).await?.resend(webhook, id).await?;
    json_done(&state, StatusCode::ACCEPTED, &QueuedDelivery::from(queued), SIZE)
}

/// `POST /v1/webhooks/{id}/dead-letters/replay`
async fn replay(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
    request: Request,
) -> Result<Response, ApiError> {
    let body = json_body(&state, request).await?;
    let (webhook, ids) = (path.webhook()?, input::dead_letters(&body)?);
    let manager = manager(&state, &who).await?;
    json_done(&state, StatusCode::OK, &ReplayResults::replay(&manager, webhook, ids).await?, SIZE)
}

/// `POST /v1/webhooks/{id}/replay`
async fn replay_events(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
    request: Request,
) -> Result<Response, ApiError> {
    let body = json_body(&state, request).await?;
    let replay = input::event_replay(path.webhook()?, &body)?;
    let manager = manager(&state, &who).await?;
    let view = WebhookView::with_status(&manager, manager.replay_events(replay).await?).await;
    json_done(&state, StatusCode::ACCEPTED, &view, SIZE)
}

/// `GET /v1/webhooks/{id}/requests`
async fn poll(State(state): State<GatewayState>, Caller(who): Caller, path: WebhookPath) -> Result<Response, ApiError> {
    let id = path.webhook()?;
    let requests = manager(&state, &who).await?.poll(id).await?;
    json(&state, StatusCode::OK, &ListenerRequests::from(requests), SIZE)
}

/// `POST /v1/webhooks/{id}/results`
async fn report(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: WebhookPath,
    request: Request,
) -> Result<Response, ApiError> {
    let body = json_body(&state, request).await?;
    let (id, results) = (path.webhook()?, input::results(&body)?);
    manager(&state, &who).await?.report(id, results).await?;
    Ok(no_content())
}
