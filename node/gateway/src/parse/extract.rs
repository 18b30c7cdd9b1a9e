//! Request extractors: token, query, Idempotency-Key and JSON body.
//!
//! Owns: who asks, its query parameters, its Idempotency-Key and its JSON body.
//! Must not know: what is asked for.
//! Invariants: a body is read only once it is known to be JSON and within bounds, and in bounded time.

mod paths;

pub(crate) use paths::{
    AppPath, AssetPath, DevicePath, LaterPath, MemberPath, MessagePath, PinPath, PreviewPath, ProviderPath,
    ReactionPath, TaskPath, ThreadPath, UserPath,
};

use super::input::{Complaint, unparsed};
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::middleware::authority::CheckAfterBody;
use crate::middleware::edge::{DISCARD_MAX, body_too_large, discard};
use crate::middleware::in_flight::BodyRoom;
use crate::middleware::limited::Authorized;
use crate::routes::operation::Parameter;
use axum::body::{Body, HttpBody};
use axum::extract::{FromRequestParts, Query, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, Uri, header};
use bytes::{Bytes, BytesMut};
use http_body_util::BodyExt;
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::auth;
use messenger_base::auth::{AuthError, Identity};
use messenger_proto::error::ErrorCode;
use messenger_proto::limits::{BODY_MAX, PAGE_DEFAULT, PAGE_MAX};
use messenger_service::actor::idempotency::IdempotencyKey;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// A body that takes longer to arrive counts toward its client's share of the requests in flight.
const PROMPT_BODY: Duration = Duration::from_millis(100);

/// The token in the `Authorization` header.
///
/// # Errors
/// Why there is none.
pub fn bearer_of(headers: &HeaderMap) -> Result<&str, AuthError> {
    let mut values = headers.get_all(header::AUTHORIZATION).iter();
    let value = values.next().ok_or(AuthError::Missing)?;
    if values.next().is_some() {
        return Err(AuthError::Repeated);
    }
    auth::bearer(value.to_str().map_err(|_| AuthError::Malformed)?)
}

/// Who asks: someone who may (see [`crate::middleware::limited`]).
pub(crate) struct Caller(pub(crate) Arc<Identity>);

impl FromRequestParts<GatewayState> for Caller {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        Ok(Self(Authorized::from_request_parts(parts, state).await?.identity))
    }
}

impl FromRequestParts<GatewayState> for Authorized {
    type Rejection = ApiError;
    async fn from_request_parts(parts: &mut Parts, _: &GatewayState) -> Result<Self, ApiError> {
        let missing = || ApiError::internal("operation requires a token but has no authentication");
        parts.extensions.get().cloned().ok_or_else(missing)
    }
}

/// Query parameters, taken one by one; those nobody takes are passed over.
pub(crate) struct Params {
    pairs: Vec<(String, String)>,
    errors: Vec<FieldError>,
}

impl Params {
    pub(crate) fn of(uri: &Uri) -> Result<Self, ApiError> {
        let invalid = |_| ApiError::new(ErrorCode::InvalidRequest, "The query string is malformed.");
        let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri).map_err(invalid)?;
        Ok(Self { pairs, errors: Vec::new() })
    }

    /// Rejects a query that has a parameter other than the `known` ones. The error names the first.
    pub(crate) fn reject_unknown(uri: &Uri, known: &[Parameter]) -> Result<(), ApiError> {
        let mut names = Self::of(uri)?.pairs.into_iter().map(|(name, _)| name);
        let Some(unknown) = names.find(|name| known.iter().all(|it| it.name != name)) else { return Ok(()) };
        let known: Vec<_> = known.iter().map(|it| it.name).collect();
        let accepted = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
        Err(ApiError::field(unknown, format!("is not a query parameter of this operation, which accepts {accepted}")))
    }

    /// Takes a parameter that may be absent. `None` also when it is bad, which is noted.
    pub(crate) fn take<T>(&mut self, name: &'static str, read: impl FnOnce(&str) -> Result<T, Complaint>) -> Option<T> {
        let mut values = self.pairs.iter().filter(|(param, _)| param == name).map(|(_, value)| value.as_str());
        let value = values.next()?;
        let outcome = if values.next().is_some() { Err("is given more than once".into()) } else { read(value) };
        outcome.map_err(|complaint| self.complain(name, complaint)).ok()
    }

    /// What was taken, of a parameter that must be there. A bad one is noted already.
    pub(crate) fn required<T>(&mut self, name: &'static str, taken: Option<T>) -> Option<T> {
        if !self.pairs.iter().any(|(param, _)| param == name) {
            self.complain(name, "is required");
        }
        taken
    }

    /// What was read beside the parameters; what is bad about it is noted with them.
    pub(crate) fn beside<T>(&mut self, read: Result<T, FieldError>) -> Option<T> {
        read.map_err(|error| self.errors.push(error)).ok()
    }

    pub(crate) fn complain(&mut self, name: &'static str, complaint: impl Into<Complaint>) {
        self.errors.push(FieldError::new(name, complaint));
    }

    /// The number of rows asked for.
    pub(crate) fn page_size(&mut self) -> u32 {
        let read = |text: &str| {
            let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
            let size = text.parse().ok().filter(|size| digits && (1..=PAGE_MAX).contains(size));
            size.ok_or_else(|| format!("must be an integer from 1 to {PAGE_MAX}").into())
        };
        self.take("page_size", read).unwrap_or(PAGE_DEFAULT)
    }

    /// What was found wrong first, for a body's errors to stand beside.
    pub(crate) fn first_error(self) -> Option<FieldError> {
        self.errors.into_iter().next()
    }

    pub(crate) fn finish(self) -> Result<(), ApiError> {
        if self.errors.is_empty() { Ok(()) } else { Err(ApiError::fields(self.errors)) }
    }

    /// Like [`Self::finish`], and returns a required value that was taken.
    pub(crate) fn finish_with<T>(self, taken: Option<T>) -> Result<T, ApiError> {
        self.finish()?;
        taken.ok_or_else(unparsed)
    }
}

/// The name of the header.
pub(crate) const IDEMPOTENCY_KEY: &str = "Idempotency-Key";
static IDEMPOTENCY_KEY_NAME: HeaderName = HeaderName::from_static("idempotency-key");

/// The request's Idempotency-Key, if it has one.
pub(crate) fn idempotency_key(headers: &HeaderMap) -> Result<Option<IdempotencyKey>, FieldError> {
    let mut values = headers.get_all(&IDEMPOTENCY_KEY_NAME).iter();
    let Some(value) = values.next() else { return Ok(None) };
    if values.next().is_some() {
        return Err(FieldError::new(IDEMPOTENCY_KEY, "is given more than once"));
    }
    let text = std::str::from_utf8(value.as_bytes()).map_err(|_| Complaint::from("must be UTF-8"));
    let key = text.and_then(IdempotencyKey::new);
    key.map(Some).map_err(|complaint| FieldError::new(IDEMPOTENCY_KEY, complaint))
}

/// Whether there is one at all, good or bad.
pub(crate) fn has_idempotency_key(headers: &HeaderMap) -> bool {
    headers.contains_key(&IDEMPOTENCY_KEY_NAME)
}

/// Reads a JSON body, unparsed.
pub(crate) fn json_body(state: &GatewayState, request: Request) -> impl Future<Output = Result<Bytes, ApiError>> {
    take_body(state, check_content_type(request.headers()), request)
}

/// Reads a body of any type.
pub(crate) fn body_bytes(state: &GatewayState, request: Request) -> impl Future<Output = Result<Bytes, ApiError>> {
    take_body(state, Ok(()), request)
}

/// Drops the request's head first, so that the future does not contain it.
fn take_body(
    state: &GatewayState,
    accepted: Result<(), ApiError>,
    request: Request,
) -> impl Future<Output = Result<Bytes, ApiError>> {
    let gathered = request.extensions().get::<Gathered>().cloned();
    let room = request.extensions().get::<BodyRoom>().cloned();
    let room =
        accepted.and_then(|()| room.ok_or_else(|| ApiError::internal("request body was read without admission")));
    let check = request.extensions().get::<CheckAfterBody>().cloned();
    let body = request.into_body();
    async move {
        let bytes = receive(state, body, &room?, gathered).await?;
        if let Some(check) = check {
            // Boxed, so that the future of a send does not grow.
            Box::pin(check.run(state)).await?;
        }
        Ok(bytes)
    }
}

async fn receive(
    state: &GatewayState,
    mut body: Body,
    room: &BodyRoom,
    gathered: Option<Gathered>,
) -> Result<Bytes, ApiError> {
    let read = {
        let mut reading = pin!(collect(&mut body, room));
        let prompt = PROMPT_BODY.min(state.body_time());
        let early = timeout(prompt, reading.as_mut()).await.ok();
        if let Some(read) = early {
            Ok(read)
        } else {
            room.wait_for_client().map_err(ApiError::closing)?;
            timeout(state.body_time().saturating_sub(prompt), reading).await
        }
    };
    match read {
        Ok(Ok(bytes)) => {
            if let Some(gathered) = gathered {
                gathered.read(&bytes);
            }
            Ok(bytes)
        }
        Ok(Err(BodyError::TooLarge(max))) if max < BODY_MAX => {
            let detail = format!("The body of a request without a token can have up to {} KiB.", max / 1024);
            Err(ApiError::new(ErrorCode::BodyTooLarge, detail).closing())
        }
        Ok(Err(BodyError::TooLarge(_))) => {
            if room.wait_for_client().is_ok() {
                Box::pin(discard(&mut body, DISCARD_MAX, state.body_time())).await;
            }
            Err(body_too_large())
        }
        Ok(Err(BodyError::NoRoom(error))) => Err(error),
        Ok(Err(BodyError::Broken)) => {
            Err(ApiError::new(ErrorCode::InvalidRequest, "The request body was interrupted.").closing())
        }
        Err(_) => Err(ApiError::new(ErrorCode::InvalidRequest, "Timed out reading the request body.").closing()),
    }
}

enum BodyError {
    NoRoom(ApiError),
    /// It exceeds this many bytes.
    TooLarge(usize),
    Broken,
}

async fn collect(body: &mut Body, room: &BodyRoom) -> Result<Bytes, BodyError> {
    let max = room.max();
    if max < BODY_MAX && HttpBody::size_hint(body).lower() > max as u64 {
        return Err(BodyError::TooLarge(max));
    }
    let mut first: Option<Bytes> = None;
    let mut all = BytesMut::new();
    while let Some(frame) = body.frame().await {
        let Ok(data) = frame.map_err(|_| BodyError::Broken)?.into_data() else { continue };
        let had = first.as_ref().map_or(all.len(), Bytes::len);
        if had + data.len() > max {
            return Err(BodyError::TooLarge(max));
        }
        room.arrived(had + data.len()).map_err(BodyError::NoRoom)?;
        // Most bodies come in one piece, which is then not copied.
        match first.take() {
            None if all.is_empty() => first = Some(data),
            None => all.extend_from_slice(&data),
            Some(piece) => {
                all.extend_from_slice(&piece);
                all.extend_from_slice(&data);
            }
        }
    }
    Ok(first.unwrap_or_else(|| all.freeze()))
}

/// A body is `application/json`, in UTF-8, as it is.
fn check_content_type(headers: &HeaderMap) -> Result<(), ApiError> {
    let unsupported = |detail| Err(ApiError::new(ErrorCode::UnsupportedMediaType, detail));
    let value = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let mut parts = value.split(';').map(str::trim);
    if !parts.next().is_some_and(|essence| essence.eq_ignore_ascii_case("application/json")) {
        return unsupported(
            "The Content-Type header is missing or is not application/json. Send the body as JSON, \
            with the header `Content-Type: application/json`.",
        );
    }
    let charset = parts.find_map(|part| {
        let (name, value) = part.split_once('=')?;
        name.trim().eq_ignore_ascii_case("charset").then(|| value.trim().trim_matches('"'))
    });
    if charset.is_some_and(|charset| !charset.eq_ignore_ascii_case("utf-8")) {
        return unsupported("The body must be UTF-8.");
    }
    let encoding = headers.get(header::CONTENT_ENCODING);
    if encoding.is_some_and(|encoding| !encoding.as_bytes().eq_ignore_ascii_case(b"identity")) {
        return unsupported("The body must not be compressed.");
    }
    Ok(())
}
