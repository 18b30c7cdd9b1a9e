//! The JSON records of a Mattermost bulk export.
//!
//! Owns: the fields that an import uses.
//! Must not know: what is made of a record.
//! Invariants: passwords and sign-in data of the export are never read.

use crate::json::{List, Text};
use serde::Deserialize;

#[derive(Deserialize)]
pub(super) struct Line {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) version: Option<u64>,
    pub(super) team: Option<Team>,
    pub(super) emoji: Option<Emoji>,
    pub(super) channel: Option<Channel>,
    pub(super) user: Option<Person>,
    pub(super) bot: Option<Person>,
    pub(super) post: Option<Post>,
    pub(super) direct_channel: Option<Direct>,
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
    pub(super) channels: List<Membership>,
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
}

#[derive(Deserialize)]
pub(super) struct Participant {
    pub(super) username: Text,
}

/// Replies have no replies, so a line cannot nest them to multiply its size in memory.
pub(super) type Post = Message<List<Message<serde::de::IgnoredAny>>>;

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
    pub(super) props: Option<Props>,
    pub(super) create_at: Option<u64>,
    pub(super) edit_at: Option<u64>,
    pub(super) is_pinned: Option<bool>,
    /// The users who saved the post.
    pub(super) flagged_by: List<Text>,
    pub(super) reactions: List<Reacted>,
    pub(super) replies: Replies,
    pub(super) attachments: List<File>,
}

#[derive(Deserialize)]
pub(super) struct Props {
    /// The cards that integrations post, in Slack's format.
    pub(super) attachments: Option<Box<serde_json::value::RawValue>>,
    /// The name under which a webhook posted. Properties can have any type.
    pub(super) override_username: Option<Box<serde_json::value::RawValue>>,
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
