//! The reads of a compliance export, which ignore membership, blocks and personal deletions.
//!
//! Owns: the queries, their responses and their limits.
//! Must not know: who is a server admin, or the format of the archive.
//! Invariants: no response contains a ciphertext or names a voter of an anonymous poll.

use crate::asset::AssetId;
use crate::channel::ChannelSettings;
use crate::ids::{Millis, Seq, ThreadId, UserId};
use crate::model::{DeletionReason, Message, ThreadKind};
use crate::preserved::VersionPosition;

/// The maximum number of users that an export names.
pub const EXPORT_USERS_MAX: usize = 100;
/// The maximum number of threads that an export names.
pub const EXPORT_THREADS_MAX: usize = 100;
/// The maximum size of an export's reason, in bytes.
pub const EXPORT_REASON_MAX: usize = 512;
/// The maximum number of threads in a [`JoinedThreads`].
pub const JOINED_THREADS_MAX: usize = 500;
/// The [`VersionPosition::written`] that follows all versions of a message.
const END: Seq = Seq(u64::MAX);

impl VersionPosition {
    /// The position after all versions of a message.
    #[must_use]
    pub fn end_of(message: Seq) -> Self {
        Self { message, written: END }
    }

    /// Whether no version of the message follows this position.
    #[must_use]
    pub fn is_end(self) -> bool {
        self.written == END
    }
}

crate::wire_struct! {
    /// Lists the threads that a user is in or has left, in order of id.
    pub struct JoinedThreadsQuery { 1 => user: UserId, 2 => after: Option<ThreadId> }
}

crate::wire_struct! {
    /// See [`JoinedThreadsQuery`].
    pub struct JoinedThreads {
        /// Fewer than [`JOINED_THREADS_MAX`] only if no more follow.
        1 => threads: Vec<ThreadId>,
        /// The user was deleted, which erases the list, except for the threads that a legal hold on the user retains.
        2 => is_deleted: bool,
    }
}

crate::wire_struct! {
    /// Reads a thread, and locates a period in it. Fails with `not_found` if the thread does not exist.
    pub struct ExportedThreadQuery {
        1 => thread: ThreadId,
        /// Inclusive.
        2 => from: Option<Millis>,
        /// Exclusive.
        3 => to: Option<Millis>,
        /// Requests the members: all who were ever in the thread or, in a channel, those among these users.
        4 => members: Option<Vec<UserId>>,
        /// Hides a thread of another tenant than this user's.
        2660 [Tenants] => viewer: Option<UserId>,
    }
}

crate::wire_struct! {
    /// See [`ExportedThreadQuery`].
    pub struct ExportedThread {
        1 => kind: ThreadKind,
        2 => title: Option<String>,
        3 => description: Option<String>,
        4 => created_at: Millis,
        5 => created_by: UserId,
        6 => channel: Option<ChannelSettings>,
        7 => is_readable: bool,
        8 => is_held: bool,
        9 => members: Vec<ExportedMember>,
        /// The last message before the period.
        10 => after: Seq,
        /// The last message before the end of the period. The period has messages only if this exceeds `after`.
        11 => last: Seq,
    }
}

crate::wire_struct! {
    /// A current or former member.
    pub struct ExportedMember { 1 => user: UserId, 2 => first_joined_at: Option<Millis>, 3 => has_left: bool }
}

crate::wire_struct! {
    /// Lists every stored version of the messages of a readable thread, in order of message and version.
    pub struct ExportedVersionsQuery { 1 => thread: ThreadId, 2 => after: VersionPosition, 3 => last: Seq }
}

crate::wire_struct! {
    /// A page of versions. It is limited in count and in bytes, and can be empty without being the last.
    #[derive(Default)]
    pub struct ExportedVersions {
        1 => versions: Vec<ExportedVersion>,
        /// The number of messages that are omitted because they were deleted or have expired without a hold.
        2 => deleted: u64,
        /// The `after` of the next page, unless this is the last.
        3 => next: Option<VersionPosition>,
    }
}

crate::wire_struct! {
    /// One version of a message.
    pub struct ExportedVersion {
        1 => message: Message,
        /// 0 for the original.
        2 => number: u32,
        /// The reason for the edit that wrote this version.
        3 => edit_reason: Option<String>,
        /// When the version was replaced or deleted. `None` for the current version.
        4 => removed_at: Option<Millis>,
        /// `None` for the current version, and if an edit replaced it.
        5 => deletion: Option<DeletionReason>,
        /// A legal hold preserves it.
        6 => is_preserved: bool,
        /// The files that are kept for it.
        7 => assets: Vec<AssetId>,
    }
}

impl ExportedVersion {
    /// Whether an edit replaced this version.
    #[must_use]
    pub fn is_replaced(&self) -> bool {
        self.removed_at.is_some() && self.deletion.is_none()
    }
}

crate::wire_struct! {
    /// Lists a poll's votes in order of user id. The list is empty if the poll is anonymous, deleted or expired.
    pub struct ExportedVotesQuery { 1 => thread: ThreadId, 2 => message: Seq, 3 => after: Option<UserId> }
}
