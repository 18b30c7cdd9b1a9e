//! The realtime frames of changes to a thread and its members.
//!
//! Owns: their members and schemas.
//! Must not know: when they are sent, and to whom.

use super::{Head, Kind};
use crate::api::view::{ChannelSettingsView, ParticipantView, PolicyUpdateView, ThreadView};
use messenger_proto::ids::{MessageId, UserId};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum ThreadOp {
    Created,
    ParticipantAdded,
    ParticipantRemoved,
    Updated,
    Pinned,
    Unpinned,
}

frame! {
    /// A thread changed. The other fields depend on `op`. `created` has `thread`. `participant_added` has
    /// `participant`; the added user also receives `thread`, as `GET` returns it. `participant_removed` has `user_id`
    /// and `promoted` (the user who became admin as a result, or null), and may have `thread_deleted`.
    /// `updated` has whichever of `title`,
    /// `description` and `picture` changed. `pinned` and `unpinned` have `message_id`. An `updated`
    /// frame may instead have one of `rules`, `max_age_seconds`, `metadata`, `ban`, `join_request`, `imported` and
    /// `participant` (a new role).
    "thread" => ThreadFrame<'a> {
        op: ThreadOp,
        #[serde(flatten)]
        head: Head,
        by: &'a UserId,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "ThreadView")]
        thread: Option<ThreadView<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "ParticipantView")]
        participant: Option<ParticipantView<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "UserId")]
        user_id: Option<&'a UserId>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "Option<UserId>")]
        promoted: Option<Option<&'a UserId>>,
        /// Present and true in `participant_removed` if the user was removed because the thread was deleted.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        thread_deleted: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "Option<String>")]
        title: Option<Option<&'a str>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "Option<String>")]
        description: Option<Option<&'a str>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "Option<String>")]
        picture: Option<Option<&'a str>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "MessageId")]
        message_id: Option<MessageId>,
        /// A channel's new settings, in an `updated` frame.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "ChannelSettingsView")]
        channel: Option<ChannelSettingsView>,
        /// An import has added history, which is not sent as `msg` frames. Fetch the thread, and its messages as you need them.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "ImportedView")]
        imported: Option<ImportedView>,
        /// A channel's number of members, in `participant_added` and `participant_removed`. A replay has the current number.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "u32")]
        member_count: Option<u32>,
        #[serde(flatten)]
        policy: PolicyUpdateView<'a>,
    }
}

frame! {
    /// Users have joined or left a channel that has more than 250 members, or that hides them. This frame replaces the `thread`
    /// frames about them, except those about you or an admin. It can follow a change by up to 10 seconds, and covers all changes
    /// up to its `seq`.
    "members" => MembersFrame {
        #[serde(flatten)]
        head: Head,
        /// The number of members. A replay has the current number.
        member_count: u32,
    }
}

/// The part of a thread's history that contains the imported messages.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "ImportedHistory")]
pub struct ImportedView {
    /// The last message before them, or null if they begin the thread.
    pub after_id: Option<MessageId>,
    /// The last of them.
    pub last_id: MessageId,
    /// Present and true if deleted messages in this range were restored from a backup. Discard the range's stored deletions.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "bool")]
    pub restored: Option<bool>,
}

impl<'a> ThreadFrame<'a> {
    /// One that says no more than that.
    #[must_use]
    pub fn new(op: ThreadOp, head: Head, by: &'a UserId) -> Self {
        let (thread, participant, user_id, promoted) = (None, None, None, None);
        let (title, description, picture, message_id) = (None, None, None, None);
        Self {
            channel: None,
            imported: None,
            member_count: None,
            thread_deleted: false,
            policy: PolicyUpdateView::default(),
            op,
            head,
            by,
            thread,
            participant,
            user_id,
            promoted,
            title,
            description,
            picture,
            message_id,
        }
    }
}
