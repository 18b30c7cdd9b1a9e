//! Messages as applications see them.
//!
//! Owns: the public form of stored and queued messages, and the syntax of slash commands.
//! Must not know: how a message travels.
//! Invariants: `text` is only ever what the sender wrote.

use super::{Result, marks};
use crate::e2e::{KeyStore, Record, RecordReaction, StoredSend};
use crate::files::MessageFile;
use crate::readable::{Author, Extras};
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, ThreadId, UserId};
use serde_json::{Map, Value};

/// What this device knows of a message's content.
pub use crate::e2e::RecordKind as MessageKind;

const COMMAND_NAME_MAX: usize = 32;

/// A message of a thread.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "the properties are independent")]
pub struct Message {
    /// Its id. Ids increase along a thread.
    pub id: MessageId,
    /// Its thread.
    pub thread_id: ThreadId,
    /// Its number among the thread's events.
    pub seq: u64,
    /// The sender.
    pub sender_id: UserId,
    /// The sender's device.
    pub sender_device_id: DeviceId,
    /// The author. For a system message or an incoming webhook's post, `sender_id` is the owner of the key or the webhook.
    pub author: Author,
    /// The number that the sending device assigned.
    pub client_seq: ClientSeq,
    /// When it was committed, in RFC 3339.
    pub created_at: String,
    /// When it was last edited, in RFC 3339.
    pub edited_at: Option<String>,
    /// Whether it was encrypted, and whether this device can read it.
    pub kind: MessageKind,
    /// The text. It is empty unless the kind is `Encrypted` or `Plain`.
    pub text: String,
    /// The message that it quotes.
    pub reply_to: Option<MessageId>,
    /// The root of the reply thread that it belongs to.
    pub root_id: Option<MessageId>,
    /// The users that it mentions.
    pub mentions: Vec<UserId>,
    /// Whether it mentions all members.
    pub mention_all: bool,
    /// Whether it is a forwarded copy.
    pub forwarded: bool,
    /// The sending application's data. It is empty in an encrypted thread.
    pub metadata: Map<String, Value>,
    /// Its card, in the JSON of the API. Unless the message was streamed, `text` is then only a fallback.
    pub card: Option<Value>,
    /// The state of a streamed message: `open`, `finished`, `stopped` or `timed_out`. While it is `open`, `text` is incomplete.
    pub stream_state: Option<String>,
    /// Its attachments.
    pub files: Vec<MessageFile>,
    /// Its reactions.
    pub reactions: Vec<RecordReaction>,
    /// Whether this user sent it, from any device.
    pub is_own: bool,
    /// Set in an [`Event::Message`](super::Event::Message) that is late because the message could not be decrypted at first.
    pub was_unreadable: bool,
    /// Whether the server lost it because its history went back. Only devices that had received it still have it.
    pub is_lost: bool,
    record: Record,
}

/// A slash command, such as `/deploy@helper web`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Command {
    /// The name in lower case, without the slash.
    pub name: String,
    /// The username or user id of the bot that it addresses.
    pub bot: Option<String>,
    /// The rest of the text, trimmed.
    pub arguments: String,
}

impl Command {
    fn parse(text: &str) -> Option<Self> {
        let text = text.strip_prefix('/')?;
        let (word, arguments) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let (name, bot) = word.split_once('@').map_or((word, None), |(name, bot)| (name, Some(bot)));
        let is_valid = name.len() <= COMMAND_NAME_MAX
            && name.starts_with(|c: char| c.is_ascii_alphanumeric())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'))
            && bot != Some("");
        let (bot, arguments) = (bot.map(str::to_owned), arguments.trim().to_owned());
        is_valid.then(|| Self { name: name.to_ascii_lowercase(), bot, arguments })
    }
}

pub(super) fn has_text(record: &Record) -> bool {
    matches!(record.kind, MessageKind::Encrypted | MessageKind::Plain)
}

impl Message {
    /// Converts a stored record, with what is stored beside it.
    pub(crate) fn load(key_store: &KeyStore, record: Record) -> Result<Self> {
        let (thread, id) = (record.thread, record.id);
        let (reply_to, files) = (key_store.reply_to(thread, id)?, key_store.files(thread, id)?);
        let is_lost = key_store.is_lost(thread, id)?;
        let message = Self { is_lost, ..Self::of_record(record, key_store.user(), reply_to, files) };
        Ok(if message.kind == MessageKind::Encrypted {
            message
        } else {
            message.with_extras(key_store.extras(thread, id)?)
        })
    }

    pub(crate) fn of_record(record: Record, me: &UserId, reply_to: Option<MessageId>, files: Vec<MessageFile>) -> Self {
        let (text, reply_to, extras) = match record.kind {
            MessageKind::Encrypted => marks::unmarked(&record.text, reply_to),
            MessageKind::Plain => (record.text.as_str(), reply_to, Extras::default()),
            _ => ("", reply_to, Extras::default()),
        };
        Self {
            id: record.id,
            thread_id: record.thread,
            seq: record.seq,
            sender_id: record.sender.clone(),
            sender_device_id: record.sender_device.clone(),
            author: Author::User,
            client_seq: record.number,
            created_at: record.created_at.clone(),
            edited_at: Some(record.edited_at.clone()).filter(|at| !at.is_empty()),
            kind: record.kind,
            text: text.to_owned(),
            reply_to,
            root_id: extras.root_id,
            mentions: extras.mentions,
            mention_all: extras.mention_all,
            forwarded: extras.forwarded,
            metadata: Map::new(),
            card: None,
            stream_state: None,
            files,
            reactions: record.reactions.clone(),
            is_own: record.sender == *me,
            was_unreadable: false,
            is_lost: false,
            record,
        }
    }

    pub(crate) fn with_extras(self, extras: Extras) -> Self {
        let author = extras.author(self.edited_at.is_some());
        let Extras { root_id, mentions, mention_all, forwarded, metadata, card, stream_state, .. } = extras;
        let (card, stream_state) = (serde_json::from_str(&card).ok(), Some(stream_state).filter(|it| !it.is_empty()));
        let metadata = serde_json::from_str(&metadata).unwrap_or_default();
        Self { author, root_id, mentions, mention_all, forwarded, metadata, card, stream_state, ..self }
    }

    /// Returns the stored record. If the message is unreadable, its text contains the reason.
    #[must_use]
    pub fn record(&self) -> &Record {
        &self.record
    }

    /// Whether the kind is `Encrypted` or `Plain`.
    #[must_use]
    pub fn has_text(&self) -> bool {
        has_text(&self.record)
    }

    /// The slash command that the text starts with. A forwarded message and a system message have none.
    #[must_use]
    pub fn command(&self) -> Option<Command> {
        Command::parse(&self.text).filter(|_| !self.forwarded && self.author != Author::System)
    }
}

/// The options of a new message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SendOptions {
    /// The message to quote.
    pub reply_to: Option<MessageId>,
    /// Sends the message to the reply thread under this message. It cannot be combined with `reply_to`.
    pub root_id: Option<MessageId>,
    /// Treats `@all`, `@here`, `@channel` and the results of [`mention`](super::mention) in the text as mentions.
    pub parse_mentions: bool,
    /// Up to 16 files that were uploaded for this thread.
    pub files: Vec<MessageFile>,
    /// A deduplication key of up to 256 bytes. For 30 days, another call with the same thread and key queues nothing and refers to
    /// the first message, even after a restart.
    pub key: Option<String>,
    /// The application's data: up to 32 keys and 4,096 bytes. Readable threads only.
    pub metadata: Map<String, Value>,
    /// A card, in the JSON of the API. The text is its fallback, which the server derives if it is empty. Readable threads only.
    pub card: Option<Value>,
    /// Starts a streamed message. Append to it and finish it with [`request`](super::Messenger::request). Readable threads only.
    pub streaming: bool,
    pub(super) is_forwarded: bool,
}

/// A message in the outbox.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct QueuedMessage {
    /// Its number on this device.
    pub client_seq: ClientSeq,
    /// Its thread.
    pub thread_id: ThreadId,
    /// The text.
    pub text: String,
    /// The message that it quotes.
    pub reply_to: Option<MessageId>,
    /// The root of its reply thread.
    pub root_id: Option<MessageId>,
    /// Its attachments.
    pub files: Vec<MessageFile>,
    /// The error code, if it was rejected. It then stays in the outbox until it is retried or discarded.
    pub failure: Option<String>,
}

/// Returns the text of a queued message, the message that it quotes, and its root and mentions.
pub(super) fn content_of(send: &StoredSend) -> (&str, Option<MessageId>, Extras) {
    if !send.is_readable {
        return marks::unmarked(&send.text, send.reply_to);
    }
    let mentions = if send.details.parses_mentions { marks::mentions_of(&send.text) } else { Extras::default() };
    (&send.text, send.reply_to, Extras { root_id: send.details.root, ..mentions })
}

impl QueuedMessage {
    pub(super) fn of(send: &StoredSend) -> Self {
        let (text, reply_to, extras) = content_of(send);
        Self {
            client_seq: send.number,
            thread_id: send.thread,
            text: text.to_owned(),
            reply_to,
            root_id: extras.root_id,
            files: send.files.clone(),
            failure: Some(send.details.failure_code.clone()).filter(|code| !code.is_empty()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    #[test]
    fn a_command_is_a_name_at_the_start_of_the_text() {
        let command = Command::parse("/Deploy@helper  web now ").unwrap();
        assert_eq!(
            (&*command.name, command.bot.as_deref(), &*command.arguments),
            ("deploy", Some("helper"), "web now")
        );
        for text in ["deploy", " /deploy", "/", "//deploy", "/usr/bin", "/-x", "/a@", &format!("/{}", "a".repeat(33))] {
            assert_eq!(Command::parse(text), None, "{text}");
        }
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn any_arguments_are_returned_unchanged(name in "[a-z0-9][a-z0-9_-]{0,31}", arguments in "\\PC*") {
            let command = Command::parse(&format!("/{name} {arguments}")).unwrap();
            prop_assert_eq!((command.name, command.arguments), (name, arguments.trim().to_owned()));
        }
    }
}
