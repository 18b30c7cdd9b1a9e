//! Our objects in Slack's formats.
//!
//! Owns: the JSON of messages, channels, users and files, for responses and events.
//! Must not know: methods, or who may see an object.

mod authors;
mod channel;
mod message;
mod mrkdwn;
mod rich_text;
mod typed;
mod user;

pub(crate) use authors::Authors;
pub(crate) use channel::{channel, channel_name, channel_type, directory_entry};
pub(crate) use message::{emoji_name, file, mentions, message};
pub(crate) use mrkdwn::mrkdwn;
pub(crate) use rich_text::elements_size;
pub(crate) use typed::command_text;
pub(crate) use user::{bot_profile, user, users};
