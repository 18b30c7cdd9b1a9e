//! The JSON records of a Slack export.
//!
//! Owns: the fields that an import uses, and Slack's timestamps.
//! Must not know: what is made of a record.

use crate::audit::{Audited, Record};
use crate::builder::MICROS_MAX;
use crate::json::{List, Text};
use serde::Deserialize;
use serde::de::{Deserializer, Error};
use serde_json::value::RawValue;

/// A time in microseconds, written as seconds with a fraction, in a string or a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Timestamp(pub(super) u64);

impl Timestamp {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (seconds, fraction) = text.split_once('.').unwrap_or((text, ""));
        if !seconds.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let fraction: u64 = format!("{fraction:0<6.6}").parse().ok()?;
        let micros = seconds.parse::<u64>().ok()?.checked_mul(1_000_000)?.checked_add(fraction)?;
        (micros < MICROS_MAX).then_some(Self(micros))
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = Box::<RawValue>::deserialize(deserializer)?;
        match raw.get().trim_matches('"') {
            "" => Ok(Self(0)),
            text => Self::parse(text).ok_or_else(|| D::Error::custom("expected a timestamp such as 1700000000.000100")),
        }
    }
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Person {
    pub(super) id: Text,
    pub(super) name: Text,
    pub(super) real_name: Text,
    pub(super) deleted: Option<bool>,
    pub(super) is_admin: Option<bool>,
    pub(super) is_owner: Option<bool>,
    pub(super) is_bot: Option<bool>,
    pub(super) is_stranger: Option<bool>,
    pub(super) is_restricted: Option<bool>,
    pub(super) is_ultra_restricted: Option<bool>,
    pub(super) profile: Option<Audited<Profile>>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Profile {
    pub(super) name: Text,
    pub(super) email: Text,
    pub(super) real_name: Text,
    pub(super) display_name: Text,
    pub(super) first_name: Text,
    pub(super) last_name: Text,
    pub(super) title: Text,
    pub(super) phone: Text,
    pub(super) status_text: Text,
    pub(super) status_emoji: Text,
    pub(super) is_custom_image: Option<bool>,
    /// Only an uploaded picture has an original.
    pub(super) image_original: Text,
    pub(super) image_512: Text,
    pub(super) image_192: Text,
    /// The custom profile fields, by id.
    pub(super) fields: Option<Box<RawValue>>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Channel {
    pub(super) id: Text,
    pub(super) name: Text,
    pub(super) created: Option<Timestamp>,
    pub(super) creator: Text,
    pub(super) members: List<Text>,
    pub(super) topic: Option<Topic>,
    pub(super) purpose: Option<Topic>,
    pub(super) is_private: Option<bool>,
    pub(super) is_archived: Option<bool>,
    pub(super) pins: List<Pinned>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Pinned {
    /// The timestamp of a message, or the id of a file.
    pub(super) id: Text,
    #[serde(alias = "pinned_by")]
    pub(super) user: Text,
    #[serde(alias = "pinned_ts")]
    pub(super) created: Option<Timestamp>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Topic {
    pub(super) value: Text,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Message {
    pub(super) subtype: Text,
    pub(super) ts: Option<Timestamp>,
    pub(super) thread_ts: Option<Timestamp>,
    pub(super) parent_user_id: Text,
    /// A reply that was also sent to the channel has this instead of `parent_user_id`.
    pub(super) root: Option<Root>,
    pub(super) pinned_to: List<Text>,
    pub(super) pinned_info: Option<Pinned>,
    pub(super) user: Text,
    /// Describes an author whom `users.json` may not list.
    pub(super) user_profile: Option<Profile>,
    pub(super) bot_id: Text,
    pub(super) bot_profile: Option<Profile>,
    pub(super) username: Text,
    pub(super) text: Text,
    pub(super) mrkdwn: Option<bool>,
    pub(super) edited: Option<Edited>,
    pub(super) reactions: List<Reacted>,
    pub(super) files: List<File>,
    /// Exports from before 2018 have one file per message.
    pub(super) file: Option<File>,
    pub(super) comment: Option<Comment>,
    pub(super) attachments: Option<Box<RawValue>>,
    pub(super) blocks: Option<Box<RawValue>>,
    /// An app's `event_type` and `event_payload`.
    pub(super) metadata: Option<Box<RawValue>>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Root {
    pub(super) user: Text,
    pub(super) bot_id: Text,
}

#[derive(Deserialize)]
pub(super) struct Edited {
    pub(super) ts: Option<Timestamp>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Comment {
    pub(super) user: Text,
    pub(super) comment: Text,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct Reacted {
    pub(super) name: Text,
    pub(super) users: List<Text>,
    pub(super) count: Option<u64>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct File {
    pub(super) id: Text,
    pub(super) name: Text,
    pub(super) title: Text,
    pub(super) size: Option<u64>,
    pub(super) is_external: Option<bool>,
    pub(super) url_private: Text,
    pub(super) url_private_download: Text,
}

impl Record for Person {
    const NAME: &'static str = "user";
    #[rustfmt::skip]
    const IGNORED: &'static [&'static str] = &[
        "team_id", "color", "updated", "tz_label", "tz_offset", "is_app_user", "is_email_confirmed", "is_primary_owner",
        "is_invited_user", "is_workflow_bot", "who_can_share_contact_card", "enterprise_user", "presence",
    ];
}

impl Record for Profile {
    const NAME: &'static str = "user.profile";
    #[rustfmt::skip]
    const IGNORED: &'static [&'static str] = &[
        "team", "avatar_hash", "real_name_normalized", "display_name_normalized", "status_text_canonical",
        "status_expiration", "status_emoji_display_info", "huddle_state", "huddle_state_expiration_ts", "always_active",
        "api_app_id", "bot_id", "image_24", "image_32", "image_48", "image_72", "image_1024",
    ];
}

impl Record for Channel {
    const NAME: &'static str = "channel";
    #[rustfmt::skip]
    const IGNORED: &'static [&'static str] = &[
        "name_normalized", "is_general", "is_channel", "is_group", "is_im", "is_mpim", "is_member", "is_open",
        "num_members", "updated", "user", "last_read", "context_team_id", "shared_team_ids",
    ];
}

impl Record for Message {
    const NAME: &'static str = "message";
    #[rustfmt::skip]
    const IGNORED: &'static [&'static str] = &[
        "type", "team", "user_team", "source_team", "channel", "event_ts", "client_msg_id", "app_id", "reply_count",
        "reply_users", "reply_users_count", "replies", "latest_reply", "subscribed", "last_read", "unread_count",
        "upload", "upload_reply_to", "display_as_bot", "x_files",
    ];
}
