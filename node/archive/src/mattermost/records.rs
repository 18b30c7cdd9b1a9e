//! The JSON records of a Mattermost bulk export.
//!
//! Owns: the fields that an import uses.
//! Must not know: what is made of a record.
//! Invariants: passwords and sign-in data of the export are never kept.

use crate::audit::{Audited, Record};
use crate::json::{List, Text};
use serde::Deserialize;
use serde_json::value::RawValue;

#[derive(Deserialize)]
pub(super) struct Line {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) version: Option<u64>,
    pub(super) team: Option<Audited<Team>>,
    pub(super) emoji: Option<Emoji>,
    pub(super) channel: Option<Audited<Channel>>,
    pub(super) user: Option<Audited<Person>>,
    pub(super) bot: Option<Audited<Person>>,
    pub(super) post: Option<Post>,
    pub(super) direct_channel: Option<Audited<Direct>>,
    pub(super) direct_post: Option<Post>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Team {
    pub(super) name: Text,
    pub(super) display_name: Text,
    /// `O` for open, `I` for invitation only.
    #[serde(rename = "type")]
    pub(super) kind: Text,
    pub(super) allow_open_invite: Option<bool>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Emoji {
    pub(super) name: Text,
    pub(super) image: Text,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Channel {
    /// `O` for open, `P` for private.
    #[serde(rename = "type")]
    pub(super) kind: Text,
    #[serde(alias = "delete_at")]
    pub(super) deleted_at: Option<i64>,
    pub(super) team: Text,
    pub(super) name: Text,
    pub(super) display_name: Text,
    pub(super) header: Text,
    pub(super) purpose: Text,
    pub(super) props: Option<Box<RawValue>>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Person {
    pub(super) username: Text,
    pub(super) email: Text,
    pub(super) nickname: Text,
    pub(super) display_name: Text,
    pub(super) first_name: Text,
    pub(super) last_name: Text,
    pub(super) delete_at: Option<i64>,
    pub(super) roles: Text,
    pub(super) position: Text,
    pub(super) custom_status: Option<Status>,
    pub(super) profile_image: Text,
    pub(super) teams: List<TeamMembership>,
    pub(super) props: Option<Box<RawValue>>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Status {
    pub(super) text: Text,
    pub(super) emoji: Text,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct TeamMembership {
    pub(super) name: Text,
    pub(super) roles: Text,
    pub(super) channels: List<Audited<Membership>>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Membership {
    pub(super) favorite: Option<bool>,
    pub(super) name: Text,
    pub(super) roles: Text,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Direct {
    pub(super) members: List<Text>,
    /// Newer releases write this instead of `members`.
    pub(super) participants: List<Participant>,
    pub(super) favorited_by: List<Text>,
    pub(super) header: Text,
    pub(super) props: Option<Box<RawValue>>,
}

#[derive(Deserialize)]
pub(super) struct Participant {
    pub(super) username: Text,
}

/// Replies have no replies, so a line cannot nest them to multiply its size in memory.
pub(super) type Post = Audited<Message<List<Audited<Message<serde::de::IgnoredAny>>>>>;

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Message<Replies> {
    pub(super) team: Text,
    pub(super) channel: Text,
    pub(super) channel_members: List<Text>,
    pub(super) user: Text,
    #[serde(rename = "type")]
    pub(super) kind: Text,
    #[serde(rename = "message")]
    pub(super) text: Text,
    pub(super) props: Option<Box<RawValue>>,
    pub(super) create_at: Option<u64>,
    pub(super) edit_at: Option<u64>,
    pub(super) is_pinned: Option<bool>,
    /// The users who saved the post.
    pub(super) flagged_by: List<Text>,
    pub(super) reactions: List<Reacted>,
    pub(super) replies: Replies,
    pub(super) attachments: List<File>,
}

/// The properties of a post that are not stored as metadata.
#[derive(Deserialize, Default)]
pub(super) struct Props {
    /// The cards that integrations post, in Slack's format.
    pub(super) attachments: Option<Box<RawValue>>,
    /// The name under which a webhook posted. Properties can have any type.
    pub(super) override_username: Option<Box<RawValue>>,
}

impl Props {
    pub(super) const KEYS: [&str; 2] = ["attachments", "override_username"];
    /// The properties that Mattermost removes or filters before it shows a post. Actions can hold an integration's secrets.
    pub(super) const PRIVATE: [&str; 4] =
        ["add_channel_member", "channel_mentions", "force_notification", "mm_blocks_actions"];

    pub(super) fn of<R>(post: &Message<R>) -> Self {
        post.props.as_ref().and_then(|raw| serde_json::from_str(raw.get()).ok()).unwrap_or_default()
    }
}

#[derive(Deserialize)]
pub(super) struct Reacted {
    pub(super) user: Text,
    pub(super) emoji_name: Text,
    pub(super) create_at: Option<u64>,
}

#[derive(Deserialize)]
pub(super) struct File {
    pub(super) path: Text,
}

impl Person {
    /// The properties in which Mattermost stores a user's settings, statuses and identity on another server.
    pub(super) const PRIVATE: [&str; 6] = [
        "OriginalRemoteId",
        "RemoteEmail",
        "RemoteUsername",
        "customStatus",
        "recentCustomStatuses",
        "show_last_active",
    ];
}

impl Record for Team {
    const NAME: &'static str = "team";
}

impl Record for Channel {
    const NAME: &'static str = "channel";
}

impl Record for Person {
    const NAME: &'static str = "user";
}

impl Record for Membership {
    const NAME: &'static str = "user.teams.channels";
    const IGNORED: &'static [&'static str] = &[
        "msg_count",
        "msg_count_root",
        "mention_count",
        "mention_count_root",
        "urgent_mention_count",
        "urgend_mention_count",
    ];
}

impl Record for Direct {
    const NAME: &'static str = "direct_channel";
}

impl<Replies> Record for Message<Replies> {
    const NAME: &'static str = "post";
}
