//! The message versions that a legal hold preserves when they are edited, deleted or expire.
//!
//! Owns: a preserved version, the queries for admins, and the command and job that erase versions after a release.
//! Must not know: how a version is stored, or who is a server admin.

use crate::asset::AssetId;
use crate::envelope::Envelope;
use crate::ids::{Millis, Seq, ThreadId, UserId};
use crate::job::JobKind;
use crate::model::{DeletionReason, Message};

/// The job that erases a thread's preserved versions after its hold is released. Its subject is the thread.
pub const ERASE_PRESERVED: JobKind = JobKind::of("erase_preserved");

crate::wire_struct! {
    /// One version of a message, as it was before it was replaced or deleted.
    pub struct PreservedVersion {
        1 => message: Message,
        /// 0 for the original.
        2 => number: u32,
        /// The reason for the edit that wrote this version.
        3 => edit_reason: Option<String>,
        /// When the version was replaced or deleted.
        4 => removed_at: Millis,
        /// `None` if an edit replaced it.
        5 => deletion: Option<DeletionReason>,
        6 => envelopes: Vec<Envelope>,
        /// The files that are kept for it.
        7 => assets: Vec<AssetId>,
    }
}

crate::wire_struct! {
    /// Identifies a version within its thread.
    #[derive(Copy, PartialOrd, Ord)]
    pub struct VersionPosition {
        1 => message: Seq,
        /// The event that wrote the version. Unlike the version's number, it is not reused when an expired message is sent again.
        2 => written: Seq,
    }
}

crate::wire_struct! {
    /// Lists a held thread's preserved versions in order of message and version. Fails with `not_found` without a hold.
    pub struct PreservedVersionsQuery {
        1 => thread: ThreadId,
        2 => after: Option<VersionPosition>,
        /// Up to [`crate::limits::PAGE_MAX`].
        3 => limit: u32,
        /// Hides a thread of another tenant than this user's.
        2660 [Tenants] => viewer: Option<UserId>,
    }
}

crate::wire_struct! {
    /// A page of preserved versions, which is also limited in bytes.
    pub struct PreservedVersions {
        1 => versions: Vec<PreservedVersion>,
        /// The `after` of the next page, unless this is the last.
        2 => next: Option<VersionPosition>,
    }
}

crate::wire_struct! {
    /// Reads whether a thread's preserved versions reference a file.
    pub struct PreservedFileQuery {
        1 => thread: ThreadId,
        2 => asset: AssetId,
        /// Hides a thread of another tenant than this user's.
        2660 [Tenants] => viewer: Option<UserId>,
    }
}

crate::wire_struct! {
    /// See [`PreservedFileQuery`].
    pub struct PreservedFile {
        /// The thread is held, and a preserved version references the file.
        1 => is_held: bool,
        /// The thread keeps the file only for preserved versions, so for users it is deleted.
        2 => is_hidden: bool,
    }
}

crate::wire_struct! {
    /// Erases a batch of a thread's preserved versions, unless the thread is held.
    pub struct ErasePreserved { 1 => thread: ThreadId }
}
