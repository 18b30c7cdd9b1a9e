//! Outcomes of a call to a shard's replica.
//!
//! Owns: the outcomes and their meaning for a retry.
//! Must not know: who called.

use messenger_proto::command::CommandResult;
use messenger_proto::ids::NodeId;
use std::convert::Infallible;

/// The outcome can't be known: the call may have had effects.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("outcome unknown: {0}")]
pub struct Lost(pub String);

/// What became of a proposed command, or of several that were proposed together.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "nearly all are applied")]
pub enum Proposed<T = CommandResult> {
    /// It is committed, on disk at a majority, and applied; the machine says what it did.
    Applied(T),
    /// This replica does not lead; nothing was done. Who does, if known.
    NotLeader(Option<NodeId>),
    /// Too much is waiting; nothing was done.
    Overloaded,
    /// This node's disk is almost full; nothing was done.
    ShortOfDisk,
}

/// Why nothing was done.
pub(super) type NotDone = Proposed<Infallible>;

impl<T> Proposed<T> {
    /// Converts the result, if there is one.
    pub(super) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Proposed<U> {
        match self {
            Self::Applied(result) => Proposed::Applied(convert(result)),
            Self::NotLeader(leader) => Proposed::NotLeader(leader),
            Self::Overloaded => Proposed::Overloaded,
            Self::ShortOfDisk => Proposed::ShortOfDisk,
        }
    }
}

impl NotDone {
    /// The same outcome for a caller that expects a `T`.
    pub(super) fn of<T>(self) -> Proposed<T> {
        self.map(|never| match never {})
    }
}
