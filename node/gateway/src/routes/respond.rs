//! Response builders.
//!
//! Owns: the headers of a success, and taking the expected shape off a shard's answer.
//! Must not know: what was asked.

use super::etag::EntityTag;
use crate::GatewayState;
use crate::middleware::held::Holding;
use axum::body::Body;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use messenger_base::api::error::ApiError;
use messenger_base::auth::{Identity, Scope};
use serde::Serialize;

/// Marks a response that repeats the result of an earlier request.
pub(crate) static REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");
/// Enough for the headers that the middleware adds, so that the map does not have to grow.
const HEADERS_EXPECTED: usize = 16;

/// A JSON answer of about `size` bytes to a question.
///
/// # Errors
/// [`messenger_proto::error::ErrorCode::Overloaded`] when too many large answers wait to be taken.
pub(crate) fn json(
    state: &GatewayState,
    status: StatusCode,
    view: &impl Serialize,
    size: usize,
) -> Result<Response, ApiError> {
    Ok(response(status, state.in_flight().answer(written(view, size)?)?))
}

/// The same with an `ETag`, and 304 without a body for a client that has it already.
///
/// # Errors
/// As for [`json`].
pub(crate) fn json_tagged(
    state: &GatewayState,
    asked: &HeaderMap,
    view: &impl Serialize,
    size: usize,
) -> Result<Response, ApiError> {
    let bytes = written(view, size)?;
    conditional(asked, &EntityTag::of(&bytes), || Ok(response(StatusCode::OK, state.in_flight().answer(bytes)?)))
}

/// The same as [`json_tagged`], for a resource that accepts `If-Match`. `digest` is that of its editable fields.
///
/// # Errors
/// As for [`json`].
pub(crate) fn json_editable(
    state: &GatewayState,
    asked: &HeaderMap,
    digest: u64,
    view: &impl Serialize,
    size: usize,
) -> Result<Response, ApiError> {
    let bytes = written(view, size)?;
    let tag = EntityTag::of(&bytes).editable(digest);
    conditional(asked, &tag, || Ok(response(StatusCode::OK, state.in_flight().answer(bytes)?)))
}

/// The same as [`json_tagged`], for a body that is equivalent whenever `identity` is equal. `digest` is as in [`json_editable`].
///
/// # Errors
/// As for [`json`].
pub(crate) fn json_tagged_by(
    state: &GatewayState,
    asked: &HeaderMap,
    (identity, digest): (&impl Serialize, Option<u64>),
    view: &impl Serialize,
    size: usize,
) -> Result<Response, ApiError> {
    let mut tag = EntityTag::of(&written(identity, size)?);
    if let Some(digest) = digest {
        tag = tag.editable(digest);
    }
    conditional(asked, &tag, || json(state, StatusCode::OK, view, size))
}

fn conditional(
    asked: &HeaderMap,
    tag: &EntityTag,
    full: impl FnOnce() -> Result<Response, ApiError>,
) -> Result<Response, ApiError> {
    let mut response = if tag.is_held(asked) { StatusCode::NOT_MODIFIED.into_response() } else { full()? };
    if let Some(value) = tag.header() {
        response.headers_mut().insert(header::ETAG, value);
    }
    Ok(response)
}

/// A JSON answer of about `size` bytes to a command. It was carried out, so it is said, however much waits to be taken.
pub(crate) fn json_done(
    state: &GatewayState,
    status: StatusCode,
    view: &impl Serialize,
    size: usize,
) -> Result<Response, ApiError> {
    Ok(response(status, state.in_flight().answer_done(written(view, size)?)))
}

/// The response to an update, with the `ETag` for the next one. A caller without `chat.read` gets only part of the resource, and no tag.
pub(crate) fn json_updated(
    state: &GatewayState,
    caller: &Identity,
    digest: u64,
    view: &impl Serialize,
    size: usize,
) -> Result<Response, ApiError> {
    let bytes = written(view, size)?;
    let tag = EntityTag::of(&bytes).editable(digest).header().filter(|_| caller.scopes.contains(Scope::Read));
    let mut response = response(StatusCode::OK, state.in_flight().answer_done(bytes));
    response.headers_mut().extend(tag.map(|tag| (header::ETAG, tag)));
    Ok(response)
}

fn written(view: &impl Serialize, size: usize) -> Result<Vec<u8>, ApiError> {
    let mut bytes = Vec::with_capacity(size);
    serde_json::to_writer(&mut bytes, view)
        .map_err(|error| ApiError::internal(format!("serialization failed: {error}")))?;
    Ok(bytes)
}

pub(crate) fn response(status: StatusCode, (bytes, holding): (Bytes, Option<Holding>)) -> Response {
    let mut response = Response::new(Body::from(bytes));
    if let Some(holding) = holding {
        response.extensions_mut().insert(holding);
    }
    *response.status_mut() = status;
    *response.headers_mut() = HeaderMap::with_capacity(HEADERS_EXPECTED);
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

/// Success with nothing to say.
pub(crate) fn no_content() -> Response {
    StatusCode::NO_CONTENT.into_response()
}

/// The answer to OPTIONS.
pub(crate) fn options(allow: HeaderValue) -> Response {
    (StatusCode::NO_CONTENT, [(header::ALLOW, allow)]).into_response()
}

/// Says where the thing that was made is found.
pub(crate) fn located(mut response: Response, path: &str) -> Response {
    if let Ok(value) = HeaderValue::from_str(path) {
        response.headers_mut().insert(header::LOCATION, value);
    }
    response
}

/// Says whether the answer is a repeat of the first one.
pub(crate) fn replayed(mut response: Response, replayed: bool) -> Response {
    if replayed {
        response.headers_mut().insert(&REPLAYED, HeaderValue::from_static("true"));
    }
    response
}
