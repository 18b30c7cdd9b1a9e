//! Routes that deliver a device's events over plain HTTP.
//!
//! Owns: `GET /v1/events`, the choice between a stream and a long poll, and `POST /v1/events/ack`.
//! Must not know: how a session finds its events. The realtime crate supplies an [`EventSource`].
//! Invariants: only an id that the client presents acknowledges anything, so an event that was lost in transit is delivered
//! again; the id is stored before the session starts, so the session does not repeat what the id covers.
//!
//! A device has stored position 7 in a thread. Its stream delivers messages 8 and 9, with ids that mean "8 in this thread" and
//! "9 in this thread". The node dies before 9 arrives. The client presents the first id to another node, which stores position
//! 8 and starts an ordinary session. That session reads message 9 from storage.

mod id;
mod poll;
mod source;
mod sse;

pub use self::source::{Batch, End, Event, EventSource, Frames, Received, Subscription};

use self::id::EventId;
use super::operation::{DONE, Operation, PROGRAM_READ, Parameter, Shape, Verb, parameter, success};
use super::respond;
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::middleware::in_flight::BodyRoom;
use crate::middleware::metrics::Waited;
use crate::parse::cursor::{CursorSeal, List};
use crate::parse::extract::{Caller, Params};
use crate::parse::input::Complaint;
use crate::routing::on;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::auth::{Holder, Identity};
use messenger_proto::command::Acknowledgement;
use messenger_proto::error::{ErrorCode as E, Refusal};
use messenger_service::devices::history::{HistoryPosition, HistoryToken, Reload};
use messenger_service::devices::sessions;
use schemars::json_schema;
use std::sync::Arc;
use std::time::Duration;
use xxhash_rust::xxh3::xxh3_64;

/// The path of the event stream and the long poll.
pub(crate) const PATH: &str = "/v1/events";
/// The media type of server-sent events.
pub(crate) const EVENT_STREAM: &str = "text/event-stream";

const LAST_EVENT_ID: &str = "Last-Event-ID";
/// The default is below the 30-second idle timeout of common proxies.
const WAIT_DEFAULT_S: u64 = 25;
const WAIT_MAX_S: u64 = 60;

const ID_HEADER: Parameter = parameter::<String>(
    LAST_EVENT_ID,
    "The last event id that the device has processed. It acknowledges all events up to that id.",
);

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: PATH,
        handler: |method| on(method, list),
        id: "listEvents",
        tag: "realtime",
        summary: "Receive events as a stream or by long polling",
        about: "With `Accept: text/event-stream`, streams the frames of a realtime connection as server-sent events. \
            Otherwise, waits for stored events and returns them as JSON. To continue on any node, pass the last event id \
            that you processed: it acknowledges the events up to it and marks their messages as delivered. Without an \
            id, delivery starts after the device's last acknowledgement. An id from another history, such as one \
            from before a restore, acknowledges nothing, and the events begin with `reload`. The request replaces the device's other \
            connection, if it has one.",
        query: &[
            parameter::<String>("last_event_id", "The same as `Last-Event-ID`. The header takes precedence."),
            Parameter {
                name: "wait",
                about: "How long a long poll waits for an event, in seconds.",
                shape: Shape::inline(|_| {
                    json_schema!({
                        "type": "integer", "format": "int32", "minimum": 0, "maximum": WAIT_MAX_S,
                        "default": WAIT_DEFAULT_S,
                    })
                }),
                is_required: false,
            },
        ],
        headers: &[ID_HEADER],
        successes: &[success::<poll::Page>(200, "The next events, or a stream of events.")],
        errors: &[E::InvalidCursor, E::Forbidden, E::Conflict],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/events/ack",
        handler: |method| on(method, acknowledge),
        id: "acknowledgeEvents",
        tag: "realtime",
        summary: "Acknowledge events",
        about: "Acknowledges the events up to an id from `GET /v1/events` without reconnecting, and marks their messages \
            as delivered. Any node accepts the request, and it is safe to repeat.",
        headers: &[Parameter { is_required: true, ..ID_HEADER }],
        successes: DONE,
        errors: &[E::InvalidCursor, E::Forbidden, E::OutcomeUnknown],
        ..PROGRAM_READ
    },
];

/// `GET /v1/events`
async fn list(
    State(state): State<GatewayState>,
    Caller(identity): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let (request, _) = request.into_parts();
    let seal = seal_of(&state, &identity)?;
    let mut params = Params::of(&request.uri)?;
    let wait = Duration::from_secs(params.take("wait", wait_seconds).unwrap_or(WAIT_DEFAULT_S));
    let in_query = params.take("last_event_id", |text| Ok(text.to_owned())).filter(|text| !text.is_empty());
    // An EventSource repeats its URL when it reconnects, so the header holds the newer id.
    let presented = params.beside(id_header(&request.headers)).flatten().or(in_query);
    params.finish()?;
    let presented = presented.map(|text| EventId::open(&seal, &text)).transpose()?;
    let is_stream = accepts_stream(&request.headers);
    if request.method == Method::HEAD {
        return Ok(with_headers(Body::empty().into_response(), is_stream));
    }

    let source = state.events()?;
    let (mut id, reload) = in_current_history(&state, presented).await?;
    // One unavailable shard must not stop the events of all others. What could not be stored stays in the next ids.
    if let Err(refusal) = store(&state, &identity, &mut id).await {
        tracing::debug!(%refusal, "failed to store acknowledgements; their events may be delivered again");
        id.leave_space();
    }
    if is_stream {
        let subscription = source.subscribe(Arc::clone(&identity), Frames::All, reload)?;
        return Ok(with_headers(sse::body(subscription, id, seal, reload.is_some()).into_response(), true));
    }
    let subscription = source.subscribe(Arc::clone(&identity), Frames::Stored, reload)?;
    // The poll now counts as a realtime connection. Idle polls would otherwise use up the limit on requests in flight.
    if let Some(room) = request.extensions.get::<BodyRoom>() {
        room.release_request();
    }
    let page = poll::collect(subscription, id, &seal, wait).await;
    let response = page.and_then(|page| respond::json(&state, StatusCode::OK, &page, page.size_hint()));
    let mut response = response.map_or_else(IntoResponse::into_response, |response| with_headers(response, false));
    response.extensions_mut().insert(Waited);
    Ok(response)
}

/// `POST /v1/events/ack`
async fn acknowledge(
    State(state): State<GatewayState>,
    Caller(identity): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let (request, _) = request.into_parts();
    let seal = seal_of(&state, &identity)?;
    let text = id_header(&request.headers).map_err(|error| ApiError::fields(vec![error]))?;
    let id = EventId::open(&seal, &text.ok_or_else(|| ApiError::field(LAST_EVENT_ID, "is required"))?)?;
    // The next stream or poll that presents an id of another history receives `reload`.
    let (mut id, _) = in_current_history(&state, Some(id)).await?;
    store(&state, &identity, &mut id).await?;
    // As on a WebSocket, acknowledgements are not audited: that would add a record per message and device.
    if let Some(record) = request.extensions.get::<Gathered>() {
        record.discard();
    }
    Ok(respond::no_content())
}

/// Returns the id from which the device continues. An id of another history is replaced by an empty one, so it acknowledges nothing.
async fn in_current_history(
    state: &GatewayState,
    presented: Option<EventId>,
) -> Result<(EventId, Option<Reload>), ApiError> {
    let router = state.router();
    let Some(token) = HistoryToken::current(router) else { return Ok((presented.unwrap_or_default(), None)) };
    let reload = match presented.as_ref().map(|id| id.history) {
        None => None,
        Some(Some(position)) => position.check_or_reload(router, state.deadline()).await?,
        // The id precedes version 12, and therefore every branch.
        Some(None) => {
            router.with_record(|record| !record.timelines().is_empty()).then_some(Reload { branched_at: None })
        }
    };
    let mut id = presented.filter(|_| reload.is_none()).unwrap_or_default();
    id.history = Some(HistoryPosition { token, newest: id.history.and_then(|position| position.newest) });
    Ok((id, reload))
}

/// The seal of a device's event ids. An API key has no device of the user whom it acts for, so it is rejected.
fn seal_of(state: &GatewayState, identity: &Identity) -> Result<CursorSeal, ApiError> {
    if matches!(identity.holder, Holder::ActsBy(_)) {
        let detail = "An API key receives only the events of its own user. Omit the Messenger-User header.";
        return Err(ApiError::new(E::Forbidden, detail));
    }
    let list = List::Events(xxh3_64(identity.device.as_str().as_bytes()));
    Ok(CursorSeal::new(&state.secret()?, &identity.user, list))
}

/// Stores the id's positions in their shards, and removes the stored ones from the id.
async fn store(state: &GatewayState, identity: &Identity, id: &mut EventId) -> Result<(), Refusal> {
    let item = |Received { thread, delivered, position, .. }| {
        let (user, device) = (identity.user.clone(), identity.device.clone());
        Acknowledgement { thread, user, device, delivered, position }
    };
    let items = id.threads().map(item).collect();
    let mut result = Ok(());
    for group in sessions::acknowledge(state.router(), items, false, state.deadline()).await {
        if group.result.is_ok() {
            for item in group.keys {
                id.remove(item.thread);
            }
        }
        result = result.and(group.result);
    }
    result
}

fn id_header(headers: &HeaderMap) -> Result<Option<String>, FieldError> {
    let mut values = headers.get_all(LAST_EVENT_ID).iter();
    let value = values.next().filter(|value| !value.is_empty());
    if values.next().is_some() {
        return Err(FieldError::new(LAST_EVENT_ID, "is given more than once"));
    }
    Ok(value.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned()))
}

fn wait_seconds(text: &str) -> Result<u64, Complaint> {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit());
    let seconds = text.parse().ok().filter(|seconds| is_number && *seconds <= WAIT_MAX_S);
    seconds.ok_or_else(|| format!("must be an integer from 0 to {WAIT_MAX_S}").into())
}

/// Whether `Accept` names the event stream. A wildcard selects the long poll.
fn accepts_stream(headers: &HeaderMap) -> bool {
    let values = headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).any(|range| {
        let mut parts = range.split(';').map(str::trim);
        let is_named = parts.next().is_some_and(|name| name.eq_ignore_ascii_case(EVENT_STREAM));
        is_named && !parts.any(|part| part.strip_prefix("q=").is_some_and(|weight| weight.parse() == Ok(0.0)))
    })
}

fn with_headers(mut response: Response, is_stream: bool) -> Response {
    let headers = response.headers_mut();
    let media_type = if is_stream { EVENT_STREAM } else { "application/json" };
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if is_stream {
        // Without this, nginx holds events back until its buffer is full.
        headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_accept_header_that_names_the_stream_selects_it() {
        let accepts =
            |value| accepts_stream(&HeaderMap::from_iter([(header::ACCEPT, HeaderValue::from_static(value))]));
        assert!(accepts("text/event-stream") && accepts("application/json;q=0.5, Text/Event-Stream; q=0.9"));
        assert!(!accepts("*/*") && !accepts("text/*") && !accepts("text/event-stream;q=0") && !accepts(""));
        assert!(!accepts_stream(&HeaderMap::new()));
    }
}
