//! Conversion of Slack's and Mattermost's messages to the Markdown of our clients.
//!
//! Owns: the one converter that imports and incoming webhooks share.
//! Must not know: archives, or where a message is stored.
//! Invariants: code and URLs are unchanged, and a label never hides its URL. Text that was literal renders as it was typed, and is
//! escaped only where it could be read as markup. The time is linear in the size of the input.
//!
//! For example, `mrkdwn` parses `*Note* for <@U1>` into a line of three runs: bold text, text and a mention. `blocks` and `cards`
//! add lines to the same document, and `document` writes it as `**Note** for @ann`.

mod blocks;
mod cards;
mod document;
mod emoji;
mod escape;
mod inline;
mod markdown;
mod mrkdwn;
mod size;

pub(crate) use cards::{Parts, had_text, tree};
pub use emoji::{emoji_name, emoji_named};
pub use size::{TooLarge, check_message_size, check_view_size};

use crate::model::{Format, Mention, Mentioned, UserIndex};
use crate::skipped::Reason;
use document::{Block, Document};
use inline::{Kind, Run};
use serde_json::Value;

/// The longest name that replaces a mention, which bounds how much a text can grow.
const MENTION_MAX: usize = 80;
/// A text is cut here before it is parsed. This bounds memory, and is far more than a message can hold.
const SOURCE_MAX: usize = 1 << 20;

/// Converts the `text`, `blocks` and `attachments` of a payload for Slack's incoming webhooks to Markdown. The result is empty if
/// they have no content. Call [`check_message_size`] first.
#[must_use]
pub fn webhook_text(payload: &Value) -> String {
    slack_markdown(payload, &())
}

/// Translates the ids in the mentions of a live message. `()` knows none.
pub trait SlackNames {
    /// The handle of this user group, which follows `@`.
    fn group(&self, _slack_id: &str) -> Option<String> {
        None
    }
    /// The Markdown that follows `@` in a mention of this user. It is inserted unchanged.
    fn user(&self, slack_id: &str) -> Option<String>;
    /// The name of this channel, which follows `#`.
    fn channel(&self, slack_id: &str) -> Option<String>;
    /// Whether the message may have pickers, dates and feedback buttons.
    fn allows_pickers(&self) -> bool {
        false
    }
    /// Our id of a user or a channel that a picker has selected.
    fn native_id(&self, _slack_id: &str) -> Option<String> {
        None
    }
}

impl SlackNames for () {
    fn user(&self, _: &str) -> Option<String> {
        None
    }

    fn channel(&self, _: &str) -> Option<String> {
        None
    }
}

/// Converts one of Slack's text objects, or a string, to plain text.
#[must_use]
pub fn slack_plain(text: &Value) -> String {
    Converter::new(Format::Slack, &()).label(text).into_iter().map(|run| run.text).collect()
}

/// The same as [`webhook_text`], with the mentions that `names` knows.
#[must_use]
pub fn slack_markdown(payload: &Value, names: &dyn SlackNames) -> String {
    let parts = Parts {
        text: &cards::scalar(&payload["text"]),
        blocks: &payload["blocks"],
        cards: &payload["attachments"],
        is_app: true,
        is_formatted: payload["mrkdwn"] != false,
    };
    let mut converter = Converter { names, ..Converter::new(Format::Slack, &()) };
    converter.message(&parts);
    converter.finish().text
}

/// The users and channels that a text can refer to.
pub(crate) trait Directory {
    /// The user with this key, and their username.
    fn user_named(&self, key: &str) -> Option<(UserIndex, &str)>;
    /// The name of the channel with this key.
    fn channel_named(&self, key: &str) -> Option<&str>;
}

impl Directory for () {
    fn user_named(&self, _: &str) -> Option<(UserIndex, &str)> {
        None
    }

    fn channel_named(&self, _: &str) -> Option<&str> {
        None
    }
}

/// A converted message.
#[derive(Default)]
pub(crate) struct Converted {
    pub(crate) text: String,
    pub(crate) mentions: Vec<Mention>,
    /// One entry for each part that was dropped or changed.
    pub(crate) changes: Vec<Reason>,
    /// The emoji names that are not standard.
    pub(crate) custom_emoji: Vec<String>,
}

/// Converts one message.
pub(crate) struct Converter<'a> {
    format: Format,
    directory: &'a dyn Directory,
    names: &'a dyn SlackNames,
    document: Document,
    /// The number of quotes around the next block.
    depth: u8,
    /// The next block is part of a forwarded message, whose mentions notify no one.
    is_forwarded: bool,
    /// The file records in blocks and forwarded messages.
    files: Vec<Value>,
    result: Converted,
}

impl<'a> Converter<'a> {
    pub(crate) fn new(format: Format, directory: &'a dyn Directory) -> Self {
        let (document, result) = Default::default();
        Self { format, directory, names: &(), document, depth: 0, is_forwarded: false, files: Vec::new(), result }
    }

    pub(crate) fn finish(self) -> Converted {
        let inline::Output { text, mentions } = self.document.write();
        Converted { text, mentions, ..self.result }
    }

    /// Removes and returns the file records of the blocks and forwarded messages so far.
    pub(crate) fn take_files(&mut self) -> Vec<Value> {
        std::mem::take(&mut self.files)
    }

    /// Converts a channel's topic, which is not Markdown here.
    pub(crate) fn plain(mut self, mrkdwn: &str) -> String {
        self.runs(clipped(mrkdwn), mrkdwn::Syntax::Links).into_iter().map(|run| run.text).collect()
    }

    /// Converts the emoji names in the header of a Mattermost conversation, which is Markdown.
    pub(crate) fn header(mut self, markdown: &str) -> String {
        self.markdown(markdown);
        self.finish().text
    }

    /// The emoji of a reaction, or `:name:` for a custom one.
    pub(crate) fn emoji(&mut self, name: &str) -> String {
        if let Some(emoji) = emoji::find(name, self.format) {
            return emoji.to_owned();
        }
        // Slack records a skin tone for custom emoji, too.
        let name = name.split_once("::").map_or(name, |(name, _)| name);
        if name.contains(|c: char| c.is_alphabetic()) {
            self.result.custom_emoji.push(name.to_owned());
        }
        format!(":{name}:")
    }

    /// Adds a line with a link.
    pub(crate) fn link_line(&mut self, label: &str, url: &str) {
        self.line(inline::link(vec![Run::text(label)], url));
    }

    fn note(&mut self, reason: Reason) {
        self.result.changes.push(reason);
    }

    fn add(&mut self, block: Block) {
        self.document.add(self.depth, block);
    }

    /// Adds runs as one or more lines, unless they are blank.
    fn line(&mut self, runs: Vec<Run>) {
        if !inline::is_blank(&runs) {
            self.document.add_lines(self.depth, runs);
        }
    }

    fn mention(&self, name: &str, target: Mentioned) -> Run {
        Run::new(if self.is_forwarded { Kind::Text } else { Kind::Mention(target) }, format!("@{name}"))
    }

    fn user(&mut self, id: &str, label: &str) -> Run {
        if let Some(mention) = self.names.user(id).filter(|_| !self.is_forwarded) {
            return Run::new(Kind::Markup, format!("@{mention}"));
        }
        let label = Some(label.trim_start_matches('@')).filter(|label| !label.is_empty());
        let Some((index, name)) = self.directory.user_named(id) else { return self.unlinked(label.unwrap_or(id)) };
        let name = Some(name).filter(|name| *name != id && name.len() <= MENTION_MAX);
        self.mention(name.or(label).unwrap_or(id), Mentioned::User(index))
    }

    /// A mention that has no target here.
    fn unlinked(&mut self, name: &str) -> Run {
        self.note(Reason::MentionUnlinked);
        Run::text(format!("@{}", name.trim_start_matches('@')))
    }

    fn channel(&self, id: &str, label: &str) -> Run {
        let label = Some(label.trim_start_matches('#')).filter(|label| !label.is_empty());
        let live = self.names.channel(id);
        let name = live.as_deref().or(self.directory.channel_named(id)).filter(|name| name.len() <= MENTION_MAX);
        Run::text(format!("#{}", name.or(label).unwrap_or(id)))
    }
}

fn clipped(text: &str) -> &str {
    &text[..text.floor_char_boundary(SOURCE_MAX)]
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn string(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
