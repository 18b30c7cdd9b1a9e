//! The one error type of [`Messenger`](super::Messenger).
//!
//! Owns: the codes of local errors, and the kind of every error.
//! Must not know: which call failed.
//! Invariants: codes are stable, and the text is that of the underlying error.

use crate::e2e::{E2eError, SealError, StoreError};
use crate::error::HISTORY_CHANGED;
use crate::files::{InvalidFiles, TransferError};
use crate::{ClientError, EndReason, Problem};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// The result of a [`Messenger`](super::Messenger) call.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The class of an [`Error`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The credentials or the token were rejected (401), or no token is available.
    Authentication,
    /// The user may not do this (403).
    Permission,
    /// The resource does not exist (404).
    NotFound,
    /// The request conflicts with the current state (409).
    Conflict,
    /// An argument or the request is invalid (any other 4xx).
    InvalidRequest,
    /// A rate limit was exceeded (429).
    RateLimited,
    /// The server failed or is overloaded (5xx).
    Unavailable,
    /// No response arrived.
    Network,
    /// A message cannot be encrypted, or a thread is not of the expected kind.
    Encryption,
    /// The local store or a local file failed.
    Storage,
    /// The client was closed, or the device connected elsewhere.
    Closed,
    /// The server's response violates the API.
    Protocol,
}

impl ErrorKind {
    /// The name in snake case.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Authentication => "authentication",
            Self::Permission => "permission",
            Self::NotFound => "not_found",
            Self::Conflict => "conflict",
            Self::InvalidRequest => "invalid_request",
            Self::RateLimited => "rate_limited",
            Self::Unavailable => "unavailable",
            Self::Network => "network",
            Self::Encryption => "encryption",
            Self::Storage => "storage",
            Self::Closed => "closed",
            Self::Protocol => "protocol",
        }
    }

    fn of(problem: &Problem) -> Self {
        match problem.status {
            _ if matches!(problem.code.as_str(), "encrypted_thread" | "unexpected_recipient") => Self::Encryption,
            401 => Self::Authentication,
            403 => Self::Permission,
            404 => Self::NotFound,
            409 => Self::Conflict,
            429 => Self::RateLimited,
            400..=499 => Self::InvalidRequest,
            500..=599 => Self::Unavailable,
            _ => Self::Protocol,
        }
    }
}

#[derive(Debug, Clone)]
enum Cause {
    None,
    Client(ClientError),
    Store(Arc<StoreError>),
    Ended(EndReason),
}

#[derive(Debug, Clone)]
struct Details {
    kind: ErrorKind,
    code: String,
    message: String,
    retryable: bool,
    cause: Cause,
}

/// Why a call or a background task failed.
#[derive(Debug, Clone)]
pub struct Error(Box<Details>);

impl Error {
    /// A local error. It is retryable if its kind is `Network`, `RateLimited` or `Unavailable`.
    #[must_use]
    pub fn new(kind: ErrorKind, code: &str, message: impl Into<String>) -> Self {
        let retryable = matches!(kind, ErrorKind::Network | ErrorKind::RateLimited | ErrorKind::Unavailable);
        Self(Box::new(Details { kind, code: code.to_owned(), message: message.into(), retryable, cause: Cause::None }))
    }

    /// An error with the code `invalid_argument`.
    #[must_use]
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::InvalidRequest, "invalid_argument", message)
    }

    pub(super) fn closed() -> Self {
        Self::new(ErrorKind::Closed, "closed", "the client was closed")
    }

    pub(super) fn internal() -> Self {
        Self::new(ErrorKind::Closed, "closed", "a background task of the client stopped unexpectedly")
    }

    fn with(mut self, retryable: bool, cause: Cause) -> Self {
        (self.0.retryable, self.0.cause) = (retryable, cause);
        self
    }

    /// The class of the error.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.0.kind
    }

    /// A stable identifier: the server's error code, or that of a local error, such as `timed_out` or `store_in_use`.
    #[must_use]
    pub fn code(&self) -> &str {
        &self.0.code
    }

    /// The HTTP status, if the request was rejected.
    #[must_use]
    pub fn status(&self) -> Option<u16> {
        self.problem().map(|problem| problem.status)
    }

    /// Whether the same call may succeed later.
    #[must_use]
    pub fn retryable(&self) -> bool {
        self.0.retryable
    }

    /// The delay that the server requested before the next attempt.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        self.problem()?.retry_after
    }

    /// See [`Problem::required_pause`].
    pub(super) fn required_pause(&self) -> Duration {
        self.problem().map(Problem::required_pause).unwrap_or_default()
    }

    /// Prefixes the message with the file that it concerns.
    pub(super) fn about(mut self, path: &std::path::Path) -> Self {
        self.0.message = format!("{}: {}", path.display(), self.0.message);
        self
    }

    /// Whether the server may have executed the request despite the error.
    #[must_use]
    pub fn may_have_had_effects(&self) -> bool {
        self.client_error().is_some_and(ClientError::may_have_had_effects)
    }

    /// The server's problem document, if the request was rejected.
    #[must_use]
    pub fn problem(&self) -> Option<&Problem> {
        match &self.0.cause {
            Cause::Client(error) => error.problem(),
            Cause::Ended(EndReason::Refused(problem)) => Some(problem),
            _ => None,
        }
    }

    /// The underlying error of a failed request.
    #[must_use]
    pub fn client_error(&self) -> Option<&ClientError> {
        if let Cause::Client(error) = &self.0.cause { Some(error) } else { None }
    }

    /// The underlying error of the store.
    #[must_use]
    pub fn store_error(&self) -> Option<&Arc<StoreError>> {
        if let Cause::Store(error) = &self.0.cause { Some(error) } else { None }
    }

    /// Why the connection ended permanently, if that caused the error.
    #[must_use]
    pub fn end_reason(&self) -> Option<&EndReason> {
        if let Cause::Ended(reason) = &self.0.cause { Some(reason) } else { None }
    }
}

impl PartialEq for Error {
    fn eq(&self, other: &Self) -> bool {
        (self.kind(), self.code(), &self.0.message) == (other.kind(), other.code(), &other.0.message)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl std::error::Error for Error {}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        let kind = match &error {
            ClientError::Refused(problem) => ErrorKind::of(problem),
            ClientError::Unreachable { .. } | ClientError::Lost { .. } | ClientError::TimedOut(_) => ErrorKind::Network,
            ClientError::Protocol(_) => ErrorKind::Protocol,
            ClientError::Token(_) => ErrorKind::Authentication,
            ClientError::Full => ErrorKind::Unavailable,
            ClientError::Closed(_) => ErrorKind::Closed,
        };
        Self::new(kind, error.code(), error.to_string()).with(error.retryable(), Cause::Client(error))
    }
}

impl From<StoreError> for Error {
    fn from(error: StoreError) -> Self {
        let (code, message) = match &error {
            StoreError::Database(text) if text == crate::store::CLOSED => return Self::closed(),
            StoreError::InUse(path) => ("store_in_use", format!("{} is in use by another client", path.display())),
            StoreError::Key(_) => ("store_key", error.to_string()),
            _ => ("store_failed", error.to_string()),
        };
        Self::new(ErrorKind::Storage, code, message).with(false, Cause::Store(Arc::new(error)))
    }
}

impl From<SealError> for Error {
    fn from(error: SealError) -> Self {
        let (kind, code) = match error {
            SealError::Store(error) => return error.into(),
            SealError::TooLong(_) => (ErrorKind::InvalidRequest, "too_long"),
            SealError::NoSession(..) => (ErrorKind::Encryption, "missing_keys"),
            SealError::NotWaiting => (ErrorKind::NotFound, "discarded"),
        };
        Self::new(kind, code, error.to_string())
    }
}

impl From<E2eError> for Error {
    fn from(error: E2eError) -> Self {
        let code = match error {
            E2eError::Client(ClientError::Refused(problem)) if problem.code == "keys_changed" => {
                return Self::new(ErrorKind::Encryption, &problem.code, problem.title.as_str()).with(true, Cause::None);
            }
            // The message is encrypted again for the next attempt.
            E2eError::Client(error) if error.code() == HISTORY_CHANGED => {
                return Self::from(error.clone()).with(true, Cause::Client(error));
            }
            E2eError::Client(error) => return error.into(),
            E2eError::Seal(error) => return error.into(),
            E2eError::Nobody => "no_recipients",
            E2eError::Changing => "devices_changing",
            E2eError::BackupExists => "backup_exists",
            E2eError::WrongRecoveryKey => "wrong_recovery_key",
        };
        Self::new(ErrorKind::Encryption, code, error.to_string()).with(error.passes(), Cause::None)
    }
}

impl From<EndReason> for Error {
    fn from(reason: EndReason) -> Self {
        let (kind, code) = match &reason {
            EndReason::Replaced => (ErrorKind::Closed, "replaced"),
            EndReason::Unauthenticated(_) => (ErrorKind::Authentication, "signed_out"),
            EndReason::Refused(problem) => (ErrorKind::of(problem), problem.code.as_str()),
            EndReason::Protocol(_) => (ErrorKind::Protocol, "protocol"),
        };
        Self::new(kind, code, reason.to_string()).with(false, Cause::Ended(reason))
    }
}

impl From<InvalidFiles> for Error {
    fn from(error: InvalidFiles) -> Self {
        Self::invalid(error.to_string())
    }
}

impl From<std::io::Error> for Error {
    fn from(error: std::io::Error) -> Self {
        Self::new(ErrorKind::Storage, "io", error.to_string())
    }
}

impl From<TransferError> for Error {
    fn from(error: TransferError) -> Self {
        match error {
            TransferError::Client(error) => error.into(),
            TransferError::Io(error) => error.into(),
            TransferError::Damaged(_) => Self::new(ErrorKind::Encryption, "file_damaged", error.to_string()),
            TransferError::Changed => Self::new(ErrorKind::Storage, "file_changed", error.to_string()),
        }
    }
}
