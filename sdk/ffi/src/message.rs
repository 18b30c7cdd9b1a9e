//! Messages.
//!
//! Owns: their exported form.
//! Must not know: how they are stored or decrypted.

use crate::bots::Command;
use crate::convert::{convert_all, optional_id, parse, signed};
use crate::error::Result;
use crate::files::FileInfo;
use messenger_client::messenger as rust;

/// Whether a message has text, and how it was sent.
#[derive(uniffi::Enum)]
pub enum MessageKind {
    Encrypted,
    Plain,
    /// It cannot be decrypted.
    Unreadable,
    /// It was not encrypted for this device.
    Absent,
    Deleted,
    Expired,
}

/// One user's emoji on a message.
#[derive(uniffi::Record)]
pub struct Reaction {
    pub emoji: String,
    pub user_id: String,
}

/// A message. Times are in RFC 3339 format.
#[derive(uniffi::Record)]
#[allow(clippy::struct_excessive_bools, reason = "independent properties")]
pub struct Message {
    pub id: String,
    pub thread_id: String,
    /// The position among the thread's events.
    pub seq: i64,
    pub sender_id: String,
    pub sender_device_id: String,
    pub client_seq: i64,
    pub created_at: String,
    pub edited_at: Option<String>,
    pub kind: MessageKind,
    /// Empty unless the kind is `Encrypted` or `Plain`.
    pub text: String,
    pub reply_to: Option<String>,
    /// The first message of the reply thread that contains this one.
    pub root_id: Option<String>,
    pub mentions: Vec<String>,
    pub mention_all: bool,
    pub forwarded: bool,
    /// The sending application's data, as a JSON object.
    pub metadata_json: Option<String>,
    pub files: Vec<FileInfo>,
    pub reactions: Vec<Reaction>,
    /// Whether this user sent it, from any device.
    pub is_own: bool,
    /// Whether it was reported as unreadable before, and is therefore out of order.
    pub was_unreadable: bool,
    /// Set if the text has the form of a slash command.
    pub command: Option<Command>,
    /// Its card, as a JSON object. Unless the message was streamed, `text` is then only a fallback.
    #[uniffi(default = None)]
    pub card_json: Option<String>,
    /// The state of a streamed message: `open`, `finished`, `stopped` or `timed_out`. While it is `open`, `text` is incomplete.
    #[uniffi(default = None)]
    pub stream_state: Option<String>,
    /// Whether the application's back end posted it. No participant can write or change a system message.
    #[uniffi(default = false)]
    pub is_system: bool,
    /// The name of the incoming webhook that wrote it. `sender_id` is then the webhook's creator.
    #[uniffi(default = None)]
    pub webhook_name: Option<String>,
    /// Whether the server lost it because its history went back. Only devices that had received it still have it.
    #[uniffi(default = false)]
    pub is_lost: bool,
}

impl From<rust::Message> for Message {
    fn from(message: rust::Message) -> Self {
        let command = message.command().map(Command::from);
        let reactions = message.reactions.into_iter();
        Self {
            id: message.id.to_string(),
            thread_id: message.thread_id.to_string(),
            seq: signed(message.seq),
            sender_id: message.sender_id.to_string(),
            sender_device_id: message.sender_device_id.to_string(),
            client_seq: signed(message.client_seq.0),
            created_at: message.created_at,
            edited_at: message.edited_at,
            kind: match message.kind {
                rust::MessageKind::Encrypted => MessageKind::Encrypted,
                rust::MessageKind::Plain => MessageKind::Plain,
                rust::MessageKind::Unreadable => MessageKind::Unreadable,
                rust::MessageKind::Absent => MessageKind::Absent,
                rust::MessageKind::Deleted => MessageKind::Deleted,
                rust::MessageKind::Expired => MessageKind::Expired,
            },
            text: message.text,
            reply_to: optional_id(message.reply_to),
            root_id: optional_id(message.root_id),
            mentions: message.mentions.iter().map(ToString::to_string).collect(),
            mention_all: message.mention_all,
            forwarded: message.forwarded,
            metadata_json: (!message.metadata.is_empty())
                .then(|| serde_json::Value::Object(message.metadata).to_string()),
            files: convert_all(message.files),
            reactions: reactions.map(|it| Reaction { emoji: it.emoji, user_id: it.by.to_string() }).collect(),
            is_own: message.is_own,
            was_unreadable: message.was_unreadable,
            is_lost: message.is_lost,
            command,
            card_json: message.card.map(|card| card.to_string()),
            stream_state: message.stream_state,
            is_system: message.author == rust::Author::System,
            webhook_name: match message.author {
                rust::Author::IncomingWebhook(name) => Some(name),
                _ => None,
            },
        }
    }
}

/// Returns the text that mentions a user in a message that is sent with `parse_mentions`.
#[uniffi::export]
pub fn mention(user: &str, name: &str) -> Result<String> {
    Ok(rust::mention(&parse(user)?, name))
}
