//! Errors of the client.
//!
//! Owns: the client's errors, and what they mean for a retry.
//! Must not know: which call it was.

use crate::devices::Mismatch;
use crate::model::Message;
use bytes::Bytes;
use messenger_proto::error::{ErrorCode, FIELDS_DETAIL};
use serde::Deserialize;
use std::time::Duration;

/// The code of a request whose position is from another history of the server.
pub(crate) const HISTORY_CHANGED: &str = "history_changed";

/// A validation error in one field of a request.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct FieldError {
    /// The name or path of the field.
    pub field: String,
    /// Why the value is invalid.
    pub message: String,
}

/// An error response of the API, parsed from an `application/problem+json` document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The HTTP status.
    pub status: u16,
    /// A stable, machine-readable error code. It is `http_<status>` if the response was not a problem document.
    pub code: String,
    /// A short summary of this kind of error.
    pub title: String,
    /// A description of this occurrence of the error.
    pub detail: String,
    /// The id with which an operator can find the request in the server's logs.
    pub trace_id: Option<String>,
    /// The invalid fields of the request, if any.
    pub errors: Vec<FieldError>,
    /// How long to wait before retrying, if the server specified a delay.
    pub retry_after: Option<Duration>,
    /// For `duplicate_client_seq`, the message that already has that sequence number.
    pub existing: Option<Box<Message>>,
    /// For `device_mismatch`, the devices whose envelopes are missing, unexpected or outdated.
    pub mismatch: Option<Box<Mismatch>>,
}

#[derive(Deserialize)]
struct ProblemDocument {
    #[serde(default)]
    status: Option<u16>,
    code: String,
    #[serde(default)]
    title: Option<String>,
    #[serde(default)]
    detail: Option<String>,
    #[serde(default)]
    trace_id: Option<String>,
    #[serde(default)]
    errors: Vec<FieldError>,
    #[serde(default)]
    retry_after_seconds: Option<u32>,
}

impl Problem {
    /// Builds a problem from an error response. The body need not be a problem document.
    #[must_use]
    pub fn from_answer(status: u16, retry_after: Option<Duration>, body: &Bytes) -> Self {
        match Self::parse(body) {
            Some(problem) => Self { status, retry_after: retry_after.or(problem.retry_after), ..problem },
            None => Self {
                status,
                code: format!("http_{status}"),
                title: format!("The server returned status {status}"),
                detail: plain_text(body).unwrap_or_default(),
                trace_id: None,
                errors: Vec::new(),
                retry_after,
                existing: None,
                mismatch: None,
            },
        }
    }

    /// How long background work waits before it retries: `retry_after`, up to five minutes. Without the limit, one response from a
    /// misconfigured proxy could stop a client until it is restarted.
    #[cfg(feature = "os")]
    pub(crate) fn required_pause(&self) -> Duration {
        self.retry_after.unwrap_or_default().min(Duration::from_mins(5))
    }

    /// An error that did not arrive as a problem document.
    pub(crate) fn local(status: u16, code: &str, title: &str) -> Self {
        Self { code: code.to_owned(), title: title.to_owned(), ..Self::from_answer(status, None, &Bytes::new()) }
    }

    /// Parses a problem document. Returns `None` if `body` is not one.
    #[must_use]
    pub fn parse(body: &[u8]) -> Option<Self> {
        let document: ProblemDocument = crate::json::from_slice(body).ok()?;
        let existing = match document.code.as_str() {
            "duplicate_client_seq" => crate::json::from_slice(body).ok().map(Box::new),
            _ => None,
        };
        let mismatch = match document.code.as_str() {
            "device_mismatch" => crate::json::from_slice(body).ok().map(Box::new),
            _ => None,
        };
        Some(Self {
            status: document.status.unwrap_or(0),
            code: document.code,
            title: document.title.unwrap_or_default(),
            detail: document.detail.unwrap_or_default(),
            trace_id: document.trace_id,
            errors: document.errors,
            retry_after: document.retry_after_seconds.map(|seconds| Duration::from_secs(seconds.into())),
            existing,
            mismatch,
        })
    }

    /// Whether the error is `device_revoked`: the device was deleted after its token was issued.
    #[must_use]
    pub fn is_deletion(&self) -> bool {
        self.code == ErrorCode::DeviceRevoked.as_str()
    }

    /// Whether the same request may succeed when it is sent again.
    #[must_use]
    pub fn retryable(&self) -> bool {
        match ErrorCode::parse(&self.code) {
            Some(code) => code.retryable(),
            None => matches!(self.status, 429 | 500..=599),
        }
    }

    /// Whether the server may have executed the request despite the error.
    #[must_use]
    pub fn may_have_had_effects(&self) -> bool {
        match ErrorCode::parse(&self.code) {
            Some(code) => code.may_have_had_effects(),
            None => self.status >= 500,
        }
    }
}

impl std::fmt::Display for Problem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} ({})", self.title, self.code)?;
        let refers_to_errors = !self.errors.is_empty() && self.detail == FIELDS_DETAIL;
        let is_redundant = refers_to_errors || self.detail.trim_end_matches('.') == self.title;
        let detail = Some(&self.detail).filter(|detail| !detail.is_empty() && !is_redundant).cloned();
        let errors = self.errors.iter().map(|error| format!("{}: {}", error.field, error.message));
        for (at, part) in detail.into_iter().chain(errors).enumerate() {
            write!(f, "{} {part}", if at == 0 { ":" } else { ";" })?;
        }
        Ok(())
    }
}

/// Characters of a plain answer that are worth showing at most.
const TEXT_MAX: usize = 200;

/// What an answer says that is one line for people, as of a port that speaks https.
fn plain_text(body: &[u8]) -> Option<String> {
    let text = std::str::from_utf8(body).ok()?.trim();
    let is_line = text.len() <= TEXT_MAX && !text.starts_with(['<', '{', '[']) && !text.chars().any(char::is_control);
    is_line.then(|| text.to_owned())
}

/// The error of a REST request or a realtime operation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// The server returned an error response.
    #[error("{0}")]
    Refused(Box<Problem>),
    /// The request could not be sent to a server.
    #[error("cannot reach {server}: {reason}")]
    Unreachable {
        /// The last server that was tried.
        server: String,
        /// The underlying network error.
        reason: String,
    },
    /// The connection was lost after the request was sent. The server may have executed it.
    #[error("lost the connection to {server}: {reason}")]
    Lost {
        /// The server that the request was sent to.
        server: String,
        /// The underlying network error.
        reason: String,
    },
    /// No response arrived within this time. The server may have executed the request.
    #[error("no response within {} s", seconds(*.0))]
    TimedOut(Duration),
    /// The response does not conform to the API, or the request could not be encoded.
    #[error("protocol error: {0}")]
    Protocol(String),
    /// The token source did not provide a usable token.
    #[error("no token: {0}")]
    Token(String),
    /// Too many sends are already waiting for a response.
    #[error("too many sends are queued")]
    Full,
    /// The connection was closed or has ended permanently.
    #[error("the connection was closed: {0}")]
    Closed(String),
}

/// In digits alone: what writes floating-point numbers is large, and browsers need it for nothing else.
fn seconds(time: Duration) -> String {
    let digits = format!("{}.{:03}", time.as_secs(), time.subsec_millis());
    digits.trim_end_matches('0').trim_end_matches('.').to_owned()
}

impl ClientError {
    /// Returns a stable error code: the server's code, or that of a local error, such as `timed_out`.
    #[must_use]
    pub fn code(&self) -> &str {
        match self {
            Self::Refused(problem) => &problem.code,
            Self::Unreachable { .. } => "unreachable",
            Self::Lost { .. } => "connection_lost",
            Self::TimedOut(_) => "timed_out",
            Self::Protocol(_) => "protocol",
            Self::Token(_) => "token",
            Self::Full => "full",
            Self::Closed(_) => "closed",
        }
    }

    /// Whether a retry of the request with the same idempotency key may succeed.
    #[must_use]
    pub fn retryable(&self) -> bool {
        match self {
            Self::Refused(problem) => problem.retryable(),
            Self::Unreachable { .. } | Self::Lost { .. } | Self::TimedOut(_) | Self::Full => true,
            Self::Protocol(_) | Self::Token(_) | Self::Closed(_) => false,
        }
    }

    /// Whether the server may have executed the request despite the error.
    #[must_use]
    pub fn may_have_had_effects(&self) -> bool {
        match self {
            Self::Refused(problem) => problem.may_have_had_effects(),
            Self::Lost { .. } | Self::TimedOut(_) | Self::Protocol(_) | Self::Closed(_) => true,
            Self::Unreachable { .. } | Self::Token(_) | Self::Full => false,
        }
    }

    /// Returns the server's error response, or `None` for any other kind of error.
    #[must_use]
    pub fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Refused(problem) => Some(problem),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_document_is_read_whole() {
        let body = br#"{"type":"about:blank","title":"The request is not valid","status":400,"detail":"two fields",
            "code":"invalid_request","trace_id":"t1","errors":[{"field":"client_seq","message":"missing"}]}"#;
        let problem = Problem::from_answer(400, None, &Bytes::from_static(body));
        assert_eq!((problem.code.as_str(), problem.status), ("invalid_request", 400));
        assert_eq!(problem.errors[0].field, "client_seq");
        assert!(!problem.retryable() && !problem.may_have_had_effects());
        assert_eq!(problem.to_string(), "The request is not valid (invalid_request): two fields; client_seq: missing");
        let problem = Problem { detail: FIELDS_DETAIL.into(), ..problem };
        assert_eq!(problem.to_string(), "The request is not valid (invalid_request): client_seq: missing");
        let problem = Problem { detail: "The request is not valid.".into(), errors: Vec::new(), ..problem };
        assert_eq!(problem.to_string(), "The request is not valid (invalid_request)");
    }

    #[test]
    fn a_wait_is_read_from_the_document_if_there_is_no_header() {
        let body = Bytes::from_static(br#"{"code":"slow_mode","retry_after_seconds":30}"#);
        let problem = Problem::from_answer(429, None, &body);
        assert_eq!((problem.retryable(), problem.retry_after), (true, Some(Duration::from_secs(30))));
    }

    #[test]
    fn a_mismatch_names_the_devices() {
        let body =
            br#"{"status":409,"code":"device_mismatch","missing_devices":[{"user_id":"bob","device_id":"phone"}],
            "extra_devices":[],"stale_devices":[{"user_id":"bob","device_id":"tablet"}]}"#;
        let problem = Problem::parse(body).unwrap();
        assert!(!problem.retryable(), "the same envelopes don't fit later either");
        let mismatch = problem.mismatch.unwrap();
        assert_eq!(mismatch.missing_devices[0].device_id.as_str(), "phone");
        assert_eq!((mismatch.extra_devices.len(), mismatch.stale_devices.len()), (0, 1));
    }

    #[test]
    fn an_answer_of_something_else_has_a_code_all_the_same() {
        let problem = Problem::from_answer(502, None, &Bytes::from_static(b"<html>"));
        assert_eq!((problem.code.as_str(), problem.detail.as_str()), ("http_502", ""));
        let text = Problem::from_answer(400, None, &Bytes::from_static(b"This port speaks https.\n"));
        assert_eq!(text.to_string(), "The server returned status 400 (http_400): This port speaks https.");
        assert!(problem.retryable() && problem.may_have_had_effects());
        assert!(!Problem::from_answer(404, None, &Bytes::new()).retryable());
    }

    #[test]
    fn a_deadline_is_told_in_seconds() {
        for (millis, text) in [(10_000, "10"), (500, "0.5"), (1_250, "1.25"), (0, "0")] {
            let error = ClientError::TimedOut(Duration::from_millis(millis));
            assert_eq!(error.to_string(), format!("no response within {text} s"));
        }
    }

    #[test]
    fn unavailable_has_no_effects_and_outcome_unknown_may() {
        let coded = |code: &str| Problem::from_answer(503, None, &Bytes::from(format!(r#"{{"code":"{code}"}}"#)));
        assert!(!coded("unavailable").may_have_had_effects());
        assert!(coded("outcome_unknown").may_have_had_effects());
        assert!(coded("outcome_unknown").retryable() && coded("unavailable").retryable());
    }
}
