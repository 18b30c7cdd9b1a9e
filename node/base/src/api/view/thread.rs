//! JSON views of a thread and its members.
//!
//! Owns: the JSON of the contract's Thread, of its row in a list, of a user's own settings of it, and of a user's presence, with
//! their schemas.
//! Must not know: how they were read, or who may see them.

use super::MessageView;
use crate::api::schema::described_as;
use crate::api::time::Rfc3339;
use messenger_proto::ephemeral::{Presence, PresenceStatus};
use messenger_proto::ids::{MessageId, Seq, ThreadId, UserId};
use messenger_proto::inbox::{ThreadSettings, ThreadState};
use messenger_proto::limits::UNREAD_MAX;
use messenger_proto::model::{Encryption, Participant, Role, Thread, ThreadKind, ThreadSummary};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

/// The presence of a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "Presence")]
pub struct PresenceView {
    status: PresenceStatus,
    last_seen: Option<Rfc3339>,
}

impl PresenceView {
    /// The view of a user's presence.
    #[must_use]
    pub fn of(presence: &Presence) -> Self {
        Self { status: presence.status, last_seen: presence.last_seen.map(Rfc3339) }
    }
}

/// Reserved. Currently empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(inline, extend("properties" = {}))]
pub struct Empty {}

/// A participant in a thread.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Participant")]
pub struct ParticipantView<'a> {
    user_id: &'a UserId,
    role: Role,
    joined_at: Rfc3339,
    /// Present and `true` while the user is deactivated.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "bool")]
    deactivated: Option<bool>,
}

impl<'a> ParticipantView<'a> {
    /// The view of a member.
    #[must_use]
    pub fn of(participant: &'a Participant) -> Self {
        Self {
            user_id: &participant.user,
            role: participant.role,
            joined_at: Rfc3339(participant.joined_at),
            deactivated: participant.deactivated.then_some(true),
        }
    }
}

struct ParticipantsView<'a>(&'a [Participant]);

described_as!(ParticipantsView<'_>, Vec<ParticipantView>);

impl Serialize for ParticipantsView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(ParticipantView::of))
    }
}

/// Your personal settings for a thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, JsonSchema)]
#[schemars(rename = "OwnThreadSettings")]
#[expect(clippy::struct_excessive_bools, reason = "the fields are those of the JSON object")]
pub struct SettingsView {
    /// Notifications are muted until this time, which may be in the past.
    muted_until: Option<Rfc3339>,
    /// Whether the thread is archived. A new message unarchives it, unless the thread is muted.
    archived: bool,
    favourite: bool,
    /// Whether the thread is hidden from the thread list until the next message.
    hidden: bool,
    /// `requested` means that a user you do not know added you to the thread. Until you accept the request, the other
    /// participants do not see your delivery receipts, read receipts or presence.
    state: ThreadState,
    /// Present and true if you marked the thread as unread.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    marked_unread: bool,
    /// The number of messages that you deleted for yourself. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u64")]
    deleted_for_me: Option<u64>,
    /// Hiding the thread has deleted the messages up to this `seq` for you. Erase your copies of them. Absent if you never
    /// hid the thread.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u64")]
    cleared_seq: Option<u64>,
    /// Which messages of this thread notify you. Absent if your default for this kind of thread applies.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "messenger_proto::decision::Level")]
    notification_level: Option<messenger_proto::decision::Level>,
}

impl SettingsView {
    /// The view of a user's settings.
    #[must_use]
    pub fn of(settings: &ThreadSettings) -> Self {
        let ThreadSettings { muted_until, archived, favourite, hidden, state, marked_unread, level, .. } = *settings;
        let nonzero = |number: u64| (number > 0).then_some(number);
        Self {
            muted_until: muted_until.map(Rfc3339),
            archived,
            favourite,
            hidden,
            state,
            marked_unread,
            deleted_for_me: nonzero(settings.deleted_for_me),
            cleared_seq: nonzero(settings.cleared.0),
            notification_level: level,
        }
    }
}

/// A thread, as seen by a participant.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Thread")]
pub struct ThreadView<'a> {
    id: ThreadId,
    r#type: ThreadKind,
    /// `e2e`: only the participants' devices can read the messages. `server`: the server can read and search them.
    encryption: Encryption,
    title: Option<&'a str>,
    description: Option<&'a str>,
    /// The URL of the picture: either an external image, or a file uploaded by a participant, which all participants
    /// can download.
    picture: Option<&'a str>,
    created_at: Rfc3339,
    updated_at: Rfc3339,
    created_by: &'a UserId,
    /// For a channel, only you and up to 20 admins. List its participants to get all of them.
    participants: ParticipantsView<'a>,
    /// The number of participants of a channel. Absent for other threads.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32")]
    member_count: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "super::ChannelSettingsView")]
    channel: Option<super::ChannelSettingsView>,
    last_msg_id: Option<MessageId>,
    /// The sequence number of the latest event in the thread.
    last_seq: Seq,
    settings: Empty,
    #[serde(flatten)]
    policy: super::policy::PolicyView<'a>,
    /// Your personal settings for the thread.
    me: SettingsView,
}

impl<'a> ThreadView<'a> {
    /// The view of a thread.
    #[must_use]
    pub fn of(thread: &'a Thread) -> Self {
        Self {
            id: thread.id,
            r#type: thread.kind,
            encryption: thread.encryption,
            title: thread.title.as_deref(),
            description: thread.description.as_deref(),
            picture: thread.picture.as_deref(),
            created_at: Rfc3339(thread.created_at),
            updated_at: Rfc3339(thread.updated_at),
            created_by: &thread.created_by,
            participants: ParticipantsView(&thread.participants),
            member_count: thread.channel.map(|channel| channel.members),
            channel: thread.channel.map(|channel| super::ChannelSettingsView::of(&channel.settings)),
            last_msg_id: thread.last_message,
            last_seq: thread.last_seq,
            settings: Empty {},
            policy: super::policy::PolicyView::of(thread),
            me: thread.settings.as_ref().map_or_else(SettingsView::default, SettingsView::of),
        }
    }
}

/// An entry in the thread list.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ThreadSummary")]
pub struct SummaryView<'a> {
    #[serde(flatten)]
    thread: ThreadView<'a>,
    last_message: Option<MessageView<'a>>,
    last_read_msg_id: Option<MessageId>,
    /// The number of unread messages. Replies under a root are not included.
    #[schemars(range(max = UNREAD_MAX))]
    unread_count: u32,
    /// The number of unread messages that mention you, including replies in reply threads that you follow. Absent if it is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32")]
    unread_mentions: Option<u32>,
    /// The number of unread replies in reply threads that you follow. Absent if it is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32")]
    unread_replies: Option<u32>,
    /// Present and true if counting stopped at a limit, so that the unread counts are lower bounds.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unread_partial: bool,
}

impl<'a> SummaryView<'a> {
    /// The view of a row.
    #[must_use]
    pub fn of(summary: &'a ThreadSummary) -> Self {
        Self {
            thread: ThreadView::of(&summary.thread),
            last_message: summary.last_message.as_ref().map(MessageView::of),
            last_read_msg_id: summary.last_read,
            unread_count: summary.unread,
            unread_mentions: summary.attention.map(|unread| unread.mentions).filter(|count| *count > 0),
            unread_replies: summary.attention.map(|unread| unread.replies).filter(|count| *count > 0),
            unread_partial: summary.attention.is_some_and(|unread| unread.partial),
        }
    }
}
