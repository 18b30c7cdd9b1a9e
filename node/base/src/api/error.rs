//! API errors, as problem documents and realtime `error` frames.
//!
//! Owns: the error that every part of a node answers with, and its problem document (RFC 9457), for REST answers and
//! realtime `error` frames.
//! Must not know: routes, handlers, sockets.
//! Invariants: status and title follow from the code; nothing about nodes, files or storage is said; every bad field is
//! named, up to a bound.

use super::schema::always;
use super::time::Rfc3339;
use super::trace::TraceId;
use super::two_factor::TwoFactorChallenge;
use super::view::{MessageView, MismatchView, Text};
use crate::auth::{AuthError, BadClaims};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_proto::envelope::DeviceMismatch;
use messenger_proto::error::{ErrorCode, FIELDS_DETAIL, FINALIZE, Refusal};
use messenger_proto::ids::Millis;
use messenger_proto::model::Message;
use messenger_router::impact::{Impact, ReportedError};
use schemars::JsonSchema;
use serde::Serialize;
use std::borrow::Cow;
use std::fmt::Display;

/// Bad fields named in one answer at most.
pub const FIELD_ERRORS_MAX: usize = 100;
/// Seconds after which a client that was turned away may try again.
const RETRY_AFTER_S: u32 = 1;

/// The same, of one that nothing but another device's publication helps.
const EXHAUSTED_RETRY_S: u32 = 60;

/// An invalid field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FieldError {
    /// The path of the field, or the name of a query parameter or header.
    pub field: String,
    /// What is wrong with it.
    #[schemars(description = "")]
    pub message: Cow<'static, str>,
}

impl FieldError {
    /// Names a field and what is wrong with it.
    #[must_use]
    pub fn new(field: impl Into<String>, message: impl Into<Cow<'static, str>>) -> Self {
        Self { field: field.into(), message: message.into() }
    }
}

/// Why a request was not carried out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError {
    code: ErrorCode,
    detail: Cow<'static, str>,
    fields: Vec<FieldError>,
    existing: Option<Box<Message>>,
    mismatch: Option<Box<DeviceMismatch>>,
    two_factor: Option<Box<TwoFactorChallenge>>,
    challenge: Option<Cow<'static, str>>,
    allow: Option<Box<HeaderValue>>,
    close: bool,
    retry_after_s: u32,
}

impl ApiError {
    /// An error with its code, and what exactly is wrong, in words for the client.
    #[must_use]
    pub fn new(code: ErrorCode, detail: impl Into<Cow<'static, str>>) -> Self {
        let (fields, detail) = (Vec::new(), detail.into());
        Self {
            code,
            detail,
            fields,
            existing: None,
            mismatch: None,
            two_factor: None,
            challenge: None,
            allow: None,
            close: false,
            retry_after_s: RETRY_AFTER_S,
        }
    }

    /// An error of ours: logged here, where it is noticed, and not shown.
    #[must_use]
    pub fn internal(what: impl Display) -> Self {
        tracing::error!(%what, "internal error");
        Self::new(ErrorCode::Internal, INTERNAL_DETAIL)
    }

    /// An [`ErrorCode::InvalidRequest`] for one field.
    #[must_use]
    pub fn field(field: impl Into<String>, message: impl Into<Cow<'static, str>>) -> Self {
        Self::fields(vec![FieldError::new(field, message)])
    }

    /// An [`ErrorCode::InvalidRequest`] for some fields.
    #[must_use]
    pub fn fields(fields: Vec<FieldError>) -> Self {
        Self::new(ErrorCode::InvalidRequest, FIELDS_DETAIL).with_fields(fields)
    }

    /// The same with the bad fields named.
    #[must_use]
    pub fn with_fields(mut self, mut fields: Vec<FieldError>) -> Self {
        fields.truncate(FIELD_ERRORS_MAX);
        self.fields = fields;
        self
    }

    /// The same with one more bad field.
    #[must_use]
    pub fn and_field(mut self, field: FieldError) -> Self {
        if self.fields.len() < FIELD_ERRORS_MAX {
            self.fields.push(field);
        }
        self
    }

    /// The path exists, the method doesn't.
    #[must_use]
    pub fn method_not_allowed(allow: HeaderValue) -> Self {
        let error = Self::new(
            ErrorCode::MethodNotAllowed,
            "This path does not support the request method. See the Allow header.",
        );
        Self { allow: Some(Box::new(allow)), ..error }
    }

    /// More was asked for than may be; there is more after so many seconds.
    #[must_use]
    pub fn rate_limited(detail: String, retry_after_s: u32) -> Self {
        Self { retry_after_s, ..Self::new(ErrorCode::RateLimited, detail) }
    }

    /// The request needs the answer to this challenge.
    #[must_use]
    pub fn two_factor_required(challenge: TwoFactorChallenge) -> Self {
        let detail = if challenge.enroll {
            "This account must set up two-factor sign-in. Use a client that supports it."
        } else {
            "A second factor is required. Answer the challenge, or use a client that supports two-factor sign-in."
        };
        Self { two_factor: Some(Box::new(challenge)), ..Self::new(ErrorCode::TwoFactorRequired, detail) }
    }

    /// The token does not let its bearer do this.
    #[must_use]
    pub fn missing_scope(name: &str) -> Self {
        let challenge = format!(r#"Bearer realm="messenger", error="insufficient_scope", scope="{name}""#);
        let error = Self::new(ErrorCode::MissingScope, format!("The token does not have the {name} scope."));
        Self { challenge: Some(challenge.into()), ..error }
    }

    /// A message that was sent before under another key, and what became of it.
    #[must_use]
    pub fn duplicate(existing: Message) -> Self {
        let detail = "The device already sent this message with a different Idempotency-Key. The existing message is \
            included. Use a new client_seq for a new message.";
        let error = Self::new(ErrorCode::DuplicateClientSeq, detail);
        Self { existing: Some(Box::new(existing)), ..error }
    }

    /// The same, with the connection closed after it: its next bytes would not be a request.
    #[must_use]
    pub fn closing(self) -> Self {
        Self { close: true, ..self }
    }

    /// The same error with another `WWW-Authenticate` header.
    #[must_use]
    pub fn with_challenge(self, challenge: String) -> Self {
        Self { challenge: Some(challenge.into()), ..self }
    }

    /// Its `WWW-Authenticate` header.
    #[must_use]
    pub fn challenge(&self) -> Option<&str> {
        self.challenge.as_deref()
    }

    /// The error's code.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        self.code
    }

    /// What exactly is wrong.
    #[must_use]
    pub fn detail(&self) -> &str {
        &self.detail
    }

    /// The error's HTTP status.
    #[must_use]
    pub fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// The problem document.
    #[must_use]
    pub fn problem<'a>(&'a self, trace: TraceId, instance: Option<&'a str>, at: Millis) -> AnyProblem<'a> {
        let problem = Problem {
            r#type: Text(ProblemType(self.code)),
            title: self.code.title(),
            status: self.code.status(),
            detail: &self.detail,
            instance,
            code: self.code,
            trace_id: Text(trace),
            timestamp: Rfc3339(at),
            errors: &self.fields,
            two_factor: self.two_factor.as_deref(),
            retry_after_seconds: matches!(self.code, ErrorCode::SlowMode | ErrorCode::Overloaded)
                .then_some(self.retry_after_s),
        };
        let mismatch = self.mismatch.as_deref().map(MismatchView::of);
        match (self.existing.as_deref().map(MessageView::of), mismatch) {
            (None, None) => AnyProblem::Plain(problem),
            (None, mismatch) => AnyProblem::Mismatch(MismatchProblem { problem, mismatch }),
            (existing, mismatch) => AnyProblem::Conflict(ConflictProblem { problem, existing, mismatch }),
        }
    }

    /// Adds the headers that go with the code.
    pub fn set_headers(&self, headers: &mut HeaderMap) {
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if let Some(challenge) = &self.challenge
            && let Ok(value) = HeaderValue::from_str(challenge)
        {
            headers.insert(header::WWW_AUTHENTICATE, value);
        }
        if let Some(allow) = &self.allow {
            headers.insert(header::ALLOW, HeaderValue::clone(allow));
        }
        if matches!(self.code.status(), 429 | 503) {
            // Keys come when the device publishes some, and not because someone asks again.
            let exhausted = self.code == ErrorCode::PrekeysExhausted;
            let after = if exhausted { EXHAUSTED_RETRY_S } else { self.retry_after_s };
            headers.insert(header::RETRY_AFTER, HeaderValue::from(after));
        }
        if self.close {
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
    }
}

const INTERNAL_DETAIL: &str = "An internal error occurred. The operator can find it in the logs by its trace id.";
const NUMBER_USED_DETAIL: &str = "The device already used this client_seq for a different message in the thread. The \
    existing message is included. Retry with a new client_seq.";
const UNAVAILABLE_DETAIL: &str =
    "The request was not accepted, and this attempt had no effect. Retry with the same keys.";
const UNKNOWN_DETAIL: &str = "The request may or may not have been applied. Retry with the same keys.";

/// The detail of a request that needs a cluster version that is not active yet. Shards word the cause in several ways.
fn version_inactive(cause: &str) -> String {
    let number = cause.split_once("version ").and_then(|(_, rest)| rest.split(|c: char| !c.is_ascii_digit()).next());
    let version = number.and_then(|number| number.parse::<u32>().ok());
    let version =
        version.map_or_else(|| "a newer cluster version".into(), |number| format!("cluster version {number}"));
    format!("This feature requires {version}. An operator must upgrade all nodes and run `{FINALIZE}`.")
}

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        if refusal.is_version_inactive() {
            return Self::new(refusal.code, version_inactive(&refusal.detail));
        }
        let Refusal { code, detail, existing, field, mismatch, retry_after_s, cold: _ } = refusal;
        if let Some(field) = field {
            return Self { existing, ..Self::new(code, FIELDS_DETAIL) }
                .with_fields(vec![FieldError::new(field, detail)]);
        }
        // What these say is about nodes and storage, and for the operator.
        let detail: Cow<'static, str> = match code {
            ErrorCode::Internal => return Self::internal(detail),
            // What a shard says of a token is answered as what the gateway finds out itself.
            ErrorCode::DeviceRevoked => return AuthError::Revoked.into(),
            ErrorCode::Suspended => return AuthError::Suspended.into(),
            ErrorCode::AccountDeleted => return AuthError::Deleted.into(),
            ErrorCode::MissingScope => return Self::missing_scope(&detail),
            ErrorCode::Unavailable | ErrorCode::OutcomeUnknown | ErrorCode::Overloaded => {
                tracing::debug!(code = code.as_str(), detail, "request failed with a temporary error");
                match code {
                    ErrorCode::OutcomeUnknown => UNKNOWN_DETAIL.into(),
                    _ => UNAVAILABLE_DETAIL.into(),
                }
            }
            ErrorCode::DuplicateClientSeq => NUMBER_USED_DETAIL.into(),
            _ if detail.is_empty() => code.title().into(),
            _ => detail.into(),
        };
        // RFC 9110, section 15.5.2: a 401 says what would do.
        let challenge = (code.status() == 401).then(|| r#"Bearer realm="messenger""#.into());
        let retry_after_s = retry_after_s.unwrap_or(RETRY_AFTER_S);
        Self { existing, mismatch, challenge, retry_after_s, ..Self::new(code, detail) }
    }
}

impl ReportedError for ApiError {
    fn after(self, impact: Impact) -> Self {
        let is_version_inactive = self.detail.contains(FINALIZE);
        if !impact.contradicts(self.code, is_version_inactive) {
            return self;
        }
        // Retries fail until an operator acts, so that cause is kept.
        let detail = if is_version_inactive {
            format!("{UNKNOWN_DETAIL} {}", self.detail).into()
        } else {
            UNKNOWN_DETAIL.into()
        };
        Self { code: ErrorCode::OutcomeUnknown, detail, ..self }
    }
}

impl From<AuthError> for ApiError {
    fn from(error: AuthError) -> Self {
        let text = error.to_string();
        let challenge = match &error {
            // Nothing is wrong with the token.
            AuthError::Unconfirmed => return Self::new(error.code(), UNAVAILABLE_DETAIL),
            AuthError::Missing => r#"Bearer realm="messenger""#.into(),
            _ => {
                let description = quotable(&text);
                format!(r#"Bearer realm="messenger", error="invalid_token", error_description="{description}""#).into()
            }
        };
        let fields = match &error {
            AuthError::BadClaims(BadClaims(bad)) => {
                bad.iter().map(|claim| FieldError::new(claim.name.clone(), claim.what.clone())).collect()
            }
            _ => Vec::new(),
        };
        Self { challenge: Some(challenge), ..Self::new(error.code(), text) }.with_fields(fields)
    }
}

/// A text with what an `error_description` may not hold replaced (RFC 6750, section 3): issuers have names of all kinds.
fn quotable(text: &str) -> String {
    text.chars().map(|c| if matches!(c, ' '..='~') && !matches!(c, '"' | '\\') { c } else { '?' }).collect()
}

impl IntoResponse for ApiError {
    /// Only the status, and the error beside it: the edge knows the trace id and writes the document.
    fn into_response(self) -> Response {
        let mut response = self.status().into_response();
        response.extensions_mut().insert(self);
        response
    }
}

struct ProblemType(ErrorCode);

impl Display for ProblemType {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "urn:messenger:problem:{}", self.0.as_str())
    }
}

/// The problem document, with as much as there is to say.
#[derive(Serialize)]
#[serde(untagged)]
#[expect(clippy::large_enum_variant, reason = "it is written at once")]
pub enum AnyProblem<'a> {
    /// Nothing beside the error.
    Plain(Problem<'a>),
    /// How envelopes differ from the devices there are.
    Mismatch(MismatchProblem<'a>),
    /// The message that there is already.
    Conflict(ConflictProblem<'a>),
}

/// An error response (RFC 9457).
#[derive(Serialize, JsonSchema)]
#[schemars(transform = always("instance"))]
pub struct Problem<'a> {
    r#type: Text<ProblemType>,
    /// A short summary that is the same for every error with this code.
    title: &'static str,
    #[schemars(range(min = 400, max = 599))]
    status: u16,
    /// A human-readable explanation of this occurrence.
    detail: &'a str,
    /// The request path. In a frame, the path of the connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    instance: Option<&'a str>,
    code: ErrorCode,
    /// Identifies the request in the operator's logs. Also returned in `X-Request-Id`.
    trace_id: Text<TraceId>,
    timestamp: Rfc3339,
    errors: &'a [FieldError],
    /// With the code `two_factor_required`, the challenge to answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "TwoFactorChallenge")]
    two_factor: Option<&'a TwoFactorChallenge>,
    /// With `slow_mode` or `overloaded`, the value of `Retry-After`, which frames and the items of a batch do not have.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32")]
    retry_after_seconds: Option<u32>,
}

/// A conflict error. With the code `device_mismatch`, it lists how the envelopes differ from the participants' current
/// devices.
#[derive(Serialize, JsonSchema)]
pub struct MismatchProblem<'a> {
    #[serde(flatten)]
    problem: Problem<'a>,
    #[serde(flatten)]
    mismatch: Option<MismatchView<'a>>,
}

/// A conflict error. With the code `duplicate_client_seq`, it includes the fields of the existing message. With
/// `device_mismatch`, it lists how the envelopes differ from the participants' current devices.
#[derive(Serialize, JsonSchema)]
pub struct ConflictProblem<'a> {
    #[serde(flatten)]
    problem: Problem<'a>,
    #[serde(flatten)]
    existing: Option<MessageView<'a>>,
    #[serde(flatten)]
    mismatch: Option<MismatchView<'a>>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::BadClaim;
    use serde_json::{Value, json};

    fn document(error: &ApiError) -> Value {
        let trace = TraceId([1; 16]);
        serde_json::to_value(error.problem(trace, Some("/v1/threads"), Millis(1))).unwrap()
    }

    #[test]
    fn every_code_makes_a_document() {
        for code in ErrorCode::ALL {
            let seen = document(&ApiError::new(*code, "d"));
            assert_eq!(seen["status"], json!(code.status()));
            assert_eq!(seen["code"], json!(code.as_str()));
            assert_eq!(seen["type"], json!(format!("urn:messenger:problem:{}", code.as_str())));
            assert!(seen["title"].as_str().is_some_and(|title| !title.is_empty()));
            assert_eq!(seen["trace_id"], json!("01010101010101010101010101010101"));
            assert_eq!(seen["timestamp"], json!("1970-01-01T00:00:00.001Z"));
            assert_eq!((&seen["instance"], &seen["errors"]), (&json!("/v1/threads"), &json!([])));
        }
    }

    #[test]
    fn what_is_the_operators_is_not_said() {
        for code in [ErrorCode::Internal, ErrorCode::Unavailable, ErrorCode::OutcomeUnknown, ErrorCode::Overloaded] {
            let error = ApiError::from(Refusal::new(code, "disk /var/lib/x at 10.0.0.1:7501"));
            assert_eq!(error.code(), code);
            assert!(!document(&error).to_string().contains("/var"));
        }
        let said = ApiError::from(Refusal::new(ErrorCode::ThreadFull, "at most 250"));
        assert_eq!(document(&said)["detail"], json!("at most 250"));
    }

    #[test]
    fn a_token_that_a_shard_refuses_is_challenged_too() {
        for code in [ErrorCode::DeviceRevoked, ErrorCode::Suspended, ErrorCode::AccountDeleted] {
            let (error, mut headers) = (ApiError::from(Refusal::new(code, "of a shard")), HeaderMap::new());
            error.set_headers(&mut headers);
            assert_eq!(error.code(), code);
            assert!(headers.contains_key(header::WWW_AUTHENTICATE), "{code:?}");
        }
    }

    #[test]
    fn every_bad_claim_is_named_and_the_challenge_stays_well_formed() {
        let claim = |name: &'static str, what: &'static str| BadClaim { name: name.into(), what: what.into() };
        let bad = [claim("aud", "must be \"caf\u{e9}\""), claim("did", "is missing")];
        let (error, mut headers) = (ApiError::from(AuthError::BadClaims(BadClaims(bad.into()))), HeaderMap::new());
        error.set_headers(&mut headers);
        let challenge = headers[header::WWW_AUTHENTICATE].to_str().unwrap();
        assert!(challenge.ends_with(r#"aud must be ?caf??; did is missing""#), "{challenge}");
        let said = document(&error);
        assert_eq!(said["errors"][1], json!({ "field": "did", "message": "is missing" }));
        assert!(said["detail"].as_str().unwrap().contains("did is missing"), "{said}");
    }

    #[test]
    fn as_many_bad_fields_are_named_as_fit() {
        let fields = (0..1000).map(|n| FieldError::new(format!("f[{n}]"), "bad")).collect();
        assert_eq!(document(&ApiError::fields(fields))["errors"].as_array().unwrap().len(), FIELD_ERRORS_MAX);
    }
}
