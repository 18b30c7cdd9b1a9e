//! Restoring threads from a backup into a running cluster.
//!
//! Owns: what is read from the backup, the requests that merge it, and the bodies of the operator API.
//! Must not know: how a backup is read. Rows are opaque here, and the shard validates them.

use crate::asset::{Asset, AssetId, KeptAsset};
use crate::channel_names::NamePermit;
use crate::ids::{Millis, Seq, ThreadId, UserId};
use crate::leaving::LeftMessages;
use crate::pins::Pin;
use crate::restore::Row;
use crate::weight::ITEM;
use bytes::Bytes;

/// The maximum number of messages in one request.
pub const SAVED_MESSAGES_MAX: usize = 100;

fn size_of_rows(rows: &[Row]) -> usize {
    rows.iter().map(|row| ITEM + row.key.len() + row.value.len()).sum()
}

crate::wire_struct! {
    /// What rebuilding an erased thread needs from a backup.
    pub struct SavedThread {
        /// Distinguishes the thread from a later one with the same id.
        1 => created_at: Millis,
        /// The thread's last event in the backup.
        2 => last_seq: Seq,
        3 => row: Bytes,
        /// The row of its policy, or empty.
        4 => policy: Bytes,
        5 => max_age_s: Option<u32>,
        6 => is_age_imposed: bool,
        7 => admins: Vec<UserId>,
        8 => bans: Vec<Row>,
        9 => has_membership_log: bool,
        /// The creator, if it is a public channel. Its name is unique in that user's tenant.
        10 => public_creator: Option<UserId>,
    }
}

impl SavedThread {
    /// Its approximate size in bytes.
    #[must_use]
    pub fn weight(&self) -> usize {
        self.row.len() + self.policy.len() + self.admins.len() * ITEM + size_of_rows(&self.bans)
    }
}

crate::wire_struct! {
    /// A message that has content in a backup.
    pub struct SavedMessage {
        1 => seq: Seq,
        2 => sender: UserId,
        3 => row: Bytes,
        /// Its envelopes and votes, and the versions that members who block the sender see.
        4 => related: Vec<Row>,
        5 => assets: Vec<AssetId>,
        6 => pin: Option<Pin>,
    }
}

impl SavedMessage {
    /// Its approximate size in bytes.
    #[must_use]
    pub fn weight(&self) -> usize {
        self.row.len() + size_of_rows(&self.related) + (self.assets.len() + 2) * ITEM
    }
}

crate::wire_struct! {
    /// Messages of one thread, in order, and the facts from other shards that decide whether they return.
    pub struct SavedBatch {
        /// As [`SavedThread::created_at`].
        1 => created_at: Millis,
        2 => messages: Vec<SavedMessage>,
        /// Senders who were deleted together with their messages.
        3 => erased_senders: Vec<UserId>,
        /// The shortest maximum age, other than the one that the thread has now.
        4 => max_age_s: Option<u32>,
    }
}

impl SavedBatch {
    /// Its approximate size in bytes.
    #[must_use]
    pub fn weight(&self) -> usize {
        self.messages.iter().map(SavedMessage::weight).sum::<usize>() + self.erased_senders.len() * ITEM
    }
}

crate::wire_struct! {
    /// Returns the content of a batch to the tombstones that retention, an admin or the thread's erasure left.
    pub struct RestoreMessages { 1 => thread: ThreadId, 2 => batch: SavedBatch }
}

crate::wire_struct! {
    /// Returns the result that [`RestoreMessages`] would have.
    pub struct RestorableMessagesQuery { 1 => thread: ThreadId, 2 => batch: SavedBatch }
}

crate::wire_struct! {
    /// The result for each message of a batch.
    #[derive(Default)]
    pub struct RestoredMessages {
        1 => restored: Vec<Seq>,
        /// They still have their content.
        2 => present: u32,
        /// They were deleted by or with their authors, or have disappeared.
        3 => deleted_by_authors: u32,
        /// Their authors replaced the text that the backup has.
        4 => edited_later: u32,
        /// A maximum age would erase them again.
        5 => too_old: u32,
        /// They are from another timeline.
        6 => unknown: u32,
    }
}

crate::wire_struct! {
    /// Stores a file's row again, and keeps the file for a day. Replies with the current row, unless the owner's content was erased.
    pub struct RestoreAsset { 1 => asset: AssetId, 2 => row: Box<Asset> }
}

crate::wire_struct! {
    /// Turns an erased thread into a deleted one that only [`FinishThreadRestore`] restores. Otherwise it is erased again after a day.
    pub struct RebuildThread { 1 => thread: ThreadId, 2 => saved: Box<SavedThread> }
}

crate::wire_struct! {
    /// Decides which of the members that a deletion removed will return.
    pub struct SelectReturningMembers {
        1 => thread: ThreadId,
        /// Used only for a thread that is being rebuilt, like `admins`. Other threads still have their list.
        2 => members: Vec<UserId>,
        3 => admins: Vec<UserId>,
        4 => excluded: Vec<UserId>,
    }
}

crate::wire_struct! {
    /// Restores a deleted or rebuilt thread for an operator.
    pub struct FinishThreadRestore {
        1 => thread: ThreadId,
        /// Makes a rebuilt channel public.
        2 => name_permit: Option<Box<NamePermit>>,
    }
}

crate::wire_code! {
    /// How much of a thread the cluster has.
    pub enum ThreadCondition { 1 => Live = "live", 2 => Deleted = "deleted", 3 => Erased = "erased" }
}

crate::wire_struct! {
    /// Returns a thread's condition. For an erased one, it also searches a page of events for a change of its settings.
    pub struct ThreadConditionQuery { 1 => thread: ThreadId, 2 => created_at: Millis, 3 => after: Seq }
}

crate::wire_struct! {
    /// The response to [`ThreadConditionQuery`].
    pub struct ThreadConditionAnswer {
        1 => condition: ThreadCondition,
        2 => deleted_at: Millis,
        /// The latest change in the page.
        3 => changed_at: Option<Millis>,
        /// The event after which the next page starts.
        4 => next: Option<Seq>,
    }
}

crate::wire_struct! {
    /// Lists a page of the members that a thread's current deletion removed, except those who have lost their user group.
    pub struct RemovedMembersQuery { 1 => thread: ThreadId, 2 => after: Option<UserId> }
}

crate::wire_struct! {
    /// The response to [`RemovedMembersQuery`].
    pub struct RemovedMembers { 1 => members: Vec<RemovedMember>, 2 => next: Option<UserId>, 3 => is_pair: bool }
}

crate::wire_struct! {
    /// A member whom a deletion removed.
    pub struct RemovedMember {
        1 => user: UserId,
        /// The event that began the last stay.
        2 => joined: Seq,
    }
}

crate::wire_struct! {
    /// Returns whether a user was deleted.
    pub struct UserDeletionQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// The response to [`UserDeletionQuery`].
    pub struct UserDeletionState {
        /// `None` unless the user was deleted.
        1 => messages: Option<LeftMessages>,
    }
}

crate::wire_struct! {
    /// The body of `POST /admin/restore/threads/{thread_id}`.
    pub struct ThreadRestoreRequest {
        /// The cluster secret as the backup's manifest has it, which shows that the backup belongs to this cluster.
        1 => secret: String,
        /// The time of the backup, for the audit record.
        2 => saved_at: Millis,
        3 => dry_run: bool,
        4 => step: ThreadRestoreStep,
    }
}

crate::wire_enum! {
    /// One repeatable step of restoring a thread.
    pub enum ThreadRestoreStep {
        1 => Members(MembersStep),
        2 => Files(FilesStep),
        3 => Messages(MessagesStep),
        4 => Finish(FinishStep),
    }
}

crate::wire_struct! {
    /// Rebuilds the thread if it is erased, and selects a page of its members if it is deleted.
    pub struct MembersStep { 1 => saved: Box<SavedThread>, 2 => after: Option<UserId> }
}

crate::wire_struct! {
    /// Stores the rows of files. A picture precedes its thumbnail.
    pub struct FilesStep { 1 => files: Vec<KeptAsset> }
}

crate::wire_struct! {
    /// Attaches files to the thread, and then restores messages.
    pub struct MessagesStep { 1 => batch: SavedBatch, 2 => files: Vec<AssetId> }
}

crate::wire_struct! {
    /// Ends the thread's deletion.
    pub struct FinishStep {
        /// [`SavedThread::public_creator`], if the thread was erased.
        1 => public_creator: Option<UserId>,
    }
}

crate::wire_struct! {
    /// The response to a [`ThreadRestoreRequest`]. Each step sets only its own fields.
    #[derive(Default)]
    pub struct ThreadRestoreResponse {
        1 => condition: Option<ThreadCondition>,
        /// The number of existing users in the page who return.
        2 => members: u32,
        3 => next: Option<UserId>,
        /// The files that the cluster now references.
        4 => files: Vec<KeptAsset>,
        5 => messages: RestoredMessages,
        /// A public channel returned as a private one, because another channel has its name.
        6 => is_name_taken: bool,
    }
}
