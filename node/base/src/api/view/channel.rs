//! JSON views of a channel's settings and of its entry in the directory.
//!
//! Owns: their JSON and their schemas.
//! Must not know: who may see a channel.

use crate::api::time::Rfc3339;
use messenger_proto::channel::{ChannelEntry, ChannelSettings, ChannelVisibility};
use messenger_proto::ids::{ThreadId, UserId};
use schemars::JsonSchema;
use serde::Serialize;

/// The settings of a channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "ChannelSettings")]
pub struct ChannelSettingsView {
    /// `public`: every user can find, preview and join the channel. `private`: users must be added or invited.
    visibility: ChannelVisibility,
    /// Whether new accounts join the channel.
    default: bool,
    /// Whether the channel is read-only.
    archived: bool,
    /// Whether only its admins can list its members. Other members see the admins, themselves and the number of members.
    hide_members: bool,
}

impl ChannelSettingsView {
    /// The view of a channel's settings.
    #[must_use]
    pub fn of(settings: &ChannelSettings) -> Self {
        let ChannelSettings { visibility, is_default, archived, hides_members } = *settings;
        Self { visibility, default: is_default, archived, hide_members: hides_members }
    }
}

/// A channel in the directory.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Channel")]
pub struct ChannelView<'a> {
    /// The id of the channel's thread.
    id: ThreadId,
    title: Option<&'a str>,
    description: Option<&'a str>,
    /// The URL of the picture. Only members can download an uploaded picture.
    picture: Option<&'a str>,
    #[serde(flatten)]
    settings: ChannelSettingsView,
    member_count: u32,
    created_at: Rfc3339,
    created_by: &'a UserId,
    last_message_at: Option<Rfc3339>,
    /// Whether you are a member.
    joined: bool,
}

impl<'a> ChannelView<'a> {
    /// The view of an entry.
    #[must_use]
    pub fn of(entry: &'a ChannelEntry) -> Self {
        Self {
            id: entry.id,
            title: entry.title.as_deref(),
            description: entry.description.as_deref(),
            picture: entry.picture.as_deref(),
            settings: ChannelSettingsView::of(&entry.settings),
            member_count: entry.members,
            created_at: Rfc3339(entry.created_at),
            created_by: &entry.created_by,
            last_message_at: entry.last_message_at.map(Rfc3339),
            joined: entry.joined,
        }
    }

    /// The approximate size of an entry's JSON, in bytes.
    #[must_use]
    pub fn size_hint(entry: &ChannelEntry) -> usize {
        384 + [&entry.title, &entry.description, &entry.picture].into_iter().flatten().map(String::len).sum::<usize>()
    }
}
