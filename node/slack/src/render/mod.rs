//! Our objects in Slack's formats.
//!
//! Owns: the JSON of messages, channels, users and files, for responses and events.
//! Must not know: methods, or who may see an object.

mod channel;
mod message;
mod mrkdwn;
mod user;

pub(crate) use channel::{channel, channel_name, channel_type, directory_entry};
pub(crate) use message::{Authors, emoji_name, file, mentions, message};
pub(crate) use mrkdwn::{mrkdwn, without_broadcasts};
pub(crate) use user::user;
