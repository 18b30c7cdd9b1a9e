//! The error that every call throws.
//!
//! Owns: the exported form of the client's errors.
//! Must not know: the exception classes that each language maps it to.

use crate::convert::signed;
use messenger_client::messenger as rust;

pub(crate) type Result<T> = std::result::Result<T, SdkError>;

/// The category of an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum ErrorKind {
    /// The credentials are missing, wrong or expired.
    Authentication,
    /// The user is not allowed to do this.
    Permission,
    /// The object does not exist, or is not visible to the user.
    NotFound,
    /// The request conflicts with the current state.
    Conflict,
    /// An argument or the request is invalid.
    InvalidRequest,
    /// A rate limit was exceeded.
    RateLimited,
    /// The cluster cannot process the request now.
    Unavailable,
    /// No response arrived.
    Network,
    /// Encryption or key management failed.
    Encryption,
    /// The local store or a file cannot be used.
    Storage,
    /// The client is closed.
    Closed,
    /// The server's response violates the protocol.
    Protocol,
    /// The library or a callback failed unexpectedly.
    Internal,
}

impl From<rust::ErrorKind> for ErrorKind {
    fn from(kind: rust::ErrorKind) -> Self {
        match kind {
            rust::ErrorKind::Authentication => Self::Authentication,
            rust::ErrorKind::Permission => Self::Permission,
            rust::ErrorKind::NotFound => Self::NotFound,
            rust::ErrorKind::Conflict => Self::Conflict,
            rust::ErrorKind::InvalidRequest => Self::InvalidRequest,
            rust::ErrorKind::RateLimited => Self::RateLimited,
            rust::ErrorKind::Unavailable => Self::Unavailable,
            rust::ErrorKind::Network => Self::Network,
            rust::ErrorKind::Encryption => Self::Encryption,
            rust::ErrorKind::Storage => Self::Storage,
            rust::ErrorKind::Closed => Self::Closed,
            rust::ErrorKind::Protocol => Self::Protocol,
            _ => Self::Internal,
        }
    }
}

/// An invalid field of a request.
#[derive(Debug, Clone, uniffi::Record)]
pub struct FieldError {
    pub field: String,
    pub detail: String,
}

/// The description of an error.
#[derive(Debug, Clone, uniffi::Record)]
pub struct ErrorInfo {
    pub kind: ErrorKind,
    /// Stable and machine-readable.
    pub code: String,
    /// Human-readable.
    pub detail: String,
    /// The HTTP status, if the server rejected the request.
    pub status: Option<i32>,
    /// Whether the same call may succeed later.
    pub retryable: bool,
    pub retry_after_ms: Option<i64>,
    /// Whether the server may have executed the request despite the error.
    pub may_have_had_effects: bool,
    /// Identifies the request in the server's logs.
    pub trace_id: Option<String>,
    pub fields: Vec<FieldError>,
}

impl From<rust::Error> for ErrorInfo {
    fn from(error: rust::Error) -> Self {
        let fields = error.problem().into_iter().flat_map(|problem| &problem.errors);
        Self {
            kind: error.kind().into(),
            code: error.code().to_owned(),
            detail: error.to_string(),
            status: error.status().map(i32::from),
            retryable: error.retryable(),
            retry_after_ms: error.retry_after().map(|wait| signed(wait.as_millis())),
            may_have_had_effects: error.may_have_had_effects(),
            trace_id: error.problem().and_then(|problem| problem.trace_id.clone()),
            fields: fields.map(|it| FieldError { field: it.field.clone(), detail: it.message.clone() }).collect(),
        }
    }
}

/// A failed call.
#[derive(Debug, thiserror::Error, uniffi::Error)]
pub enum SdkError {
    /// The only variant. `info.kind` is the category.
    #[error("{}", info.detail)]
    Failure { info: Box<ErrorInfo> },
}

impl SdkError {
    pub(crate) fn invalid(detail: impl Into<String>) -> Self {
        rust::Error::invalid(detail).into()
    }

    pub(crate) fn internal(detail: impl Into<String>) -> Self {
        let info = ErrorInfo {
            kind: ErrorKind::Internal,
            code: "internal".to_owned(),
            may_have_had_effects: true,
            ..rust::Error::invalid(detail).into()
        };
        Self::Failure { info: Box::new(info) }
    }
}

impl From<rust::Error> for SdkError {
    fn from(error: rust::Error) -> Self {
        Self::Failure { info: Box::new(error.into()) }
    }
}

impl From<uniffi::UnexpectedUniFFICallbackError> for SdkError {
    fn from(error: uniffi::UnexpectedUniFFICallbackError) -> Self {
        Self::internal(error.reason)
    }
}
