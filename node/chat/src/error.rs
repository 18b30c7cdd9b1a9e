//! Errors that end a chat.
//!
//! Owns: their text, which refers to the chat's flags.
//! Must not know: exit codes.

use messenger_client::e2e::StoreError;
use messenger_client::messenger::{Error, OpenError};
use messenger_client::{ClientError, EndReason, Problem};
use messenger_proto::ids::DeviceId;

/// Why a chat could not start or continue.
#[derive(Debug, thiserror::Error)]
pub enum ChatError {
    /// A request failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The store cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The client failed for another reason, usually in its store.
    #[error(transparent)]
    Messenger(Error),
    /// There is no such group, and no members were given to create it with.
    #[error("there is no group named {0:?}; to create it, list its members with --with")]
    NoGroup(String),
    /// The user has no channel with this name, and there is no public one.
    #[error("there is no channel named {0:?} that you can join")]
    NoChannel(String),
    /// Several channels have the name; these are their ids.
    #[error("several channels have this name; pass one of these ids to --channel: {}", .0.join(", "))]
    AmbiguousChannel(Vec<String>),
    /// An encrypted conversation was requested.
    #[error("the server reports that this conversation is not encrypted; to open it anyway, add --readable")]
    IsReadable,
    /// A readable conversation was requested.
    #[error("this conversation is end-to-end encrypted; open it without --readable")]
    IsEncrypted,
    /// The connection ended permanently.
    #[error("{0}")]
    Ended(EndReason),
    /// The device was deleted since its token was issued.
    #[error(
        "this device, {0}, was deleted and signed out; restart the chat to sign in again (with a new token, if needed)"
    )]
    Deleted(DeviceId),
}

impl ChatError {
    /// Replaces an error that means that the device was deleted with [`ChatError::Deleted`].
    pub(super) fn on(self, device: &DeviceId) -> Self {
        let is_deletion = match &self {
            Self::Client(error) => error.problem().is_some_and(Problem::is_deletion),
            Self::Ended(reason) => reason.is_deletion(),
            _ => false,
        };
        if is_deletion { Self::Deleted(device.clone()) } else { self }
    }
}

impl From<Error> for ChatError {
    fn from(error: Error) -> Self {
        match (error.end_reason(), error.client_error()) {
            (Some(reason), _) => Self::Ended(reason.clone()),
            (None, Some(cause)) => Self::Client(cause.clone()),
            (None, None) => Self::Messenger(error),
        }
    }
}

impl From<OpenError> for ChatError {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::NoGroup(title) => Self::NoGroup(title),
            OpenError::NoChannel(name) => Self::NoChannel(name),
            OpenError::AmbiguousChannel(ids) => Self::AmbiguousChannel(ids),
            OpenError::IsReadable => Self::IsReadable,
            OpenError::IsEncrypted => Self::IsEncrypted,
            error => Error::from(error).into(),
        }
    }
}
