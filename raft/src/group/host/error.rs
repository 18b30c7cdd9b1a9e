//! The errors of starting and stopping groups.
//!
//! Owns: their causes, and which of them indicate damaged data.
//! Must not know: what a node does about them.

use crate::store::{StoreError, tells_of_corruption};
use crate::types::GroupId;

/// Why a group can't run.
#[derive(Debug, thiserror::Error)]
pub enum HostError {
    /// Storage failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The node is shutting down.
    #[error("the node is shutting down")]
    Stopped,
    /// The replica is halted; see [`super::Host::halt`].
    #[error("the replica is halted, because its group has two histories")]
    Halted,
    /// The consensus core refused to start.
    #[error("group {group}: {message}")]
    Raft {
        /// The group.
        group: GroupId,
        /// Why.
        message: String,
    },
}

impl HostError {
    /// Whether it is about stored bytes that are not what they should be.
    #[must_use]
    pub fn is_corruption(&self) -> bool {
        match self {
            Self::Store(StoreError::Stopped(fatal)) => fatal.is_corruption(),
            Self::Store(error) => matches!(error, StoreError::Corrupt(_)),
            Self::Stopped | Self::Halted => false,
            Self::Raft { message, .. } => tells_of_corruption(message),
        }
    }
}
