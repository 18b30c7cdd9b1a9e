//! The parts of a message: its text, its blocks, and its cards, which Slack and Mattermost call attachments.
//!
//! Owns: which parts are shown and in what order, link previews, and forwarded messages.
//! Must not know: the syntax of a text or of a block.

use super::inline::{self, Run};
use super::mrkdwn::{Syntax, unescape};
use super::{Converter, SOURCE_MAX, clipped, items, string};
use crate::json::Text;
use crate::model::Format;
use crate::skipped::Reason;
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// The `text` that Slack gives a message that has only blocks.
const PLACEHOLDER: &str = "This content can't be displayed.";

/// The members of a message that have its text.
pub(crate) struct Parts<'a> {
    pub(crate) text: &'a str,
    pub(crate) blocks: &'a Value,
    pub(crate) cards: &'a Value,
    /// An app wrote the text and the blocks separately. For a person, Slack derives one from the other.
    pub(crate) is_app: bool,
    /// False if the sender disabled styles in `text`.
    pub(crate) is_formatted: bool,
}

/// The text of a string, a number or a boolean.
pub(super) fn scalar(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Number(_) | Value::Bool(_) => value.to_string().into(),
        _ => string(value).into(),
    }
}

/// Parses blocks or cards; `None` if they are too large or too deep. A tree takes many times the size of its JSON.
pub(crate) fn tree(raw: Option<&RawValue>) -> Option<Value> {
    let json = Some(raw.map_or("null", RawValue::get)).filter(|json| json.len() <= SOURCE_MAX)?;
    serde_json::from_str(json).or_else(|_| serde_json::from_str(&without_surrogates(json))).ok()
}

/// Replaces the halves of surrogate pairs that remain where a product truncated text.
fn without_surrogates(json: &str) -> String {
    let (mut repaired, mut rest) = (String::new(), json);
    while let Some(start) = rest.find('"') {
        let mut strings = serde_json::Deserializer::from_str(&rest[start..]).into_iter::<Text>();
        let Some(Ok(text)) = strings.next() else { break };
        repaired.extend([&rest[..start], &Value::String(text.0).to_string()]);
        rest = &rest[start + strings.byte_offset()..];
    }
    repaired + rest
}

fn is_preview(card: &Value) -> bool {
    ["from_url", "original_url"].iter().any(|name| card[name].is_string()) && card["is_share"] != true
}

/// Whether imports of format 8 found text in these blocks and cards. They skipped a post that had no other content, so it must not
/// take the stamp of a post that they stored.
pub(crate) fn had_text(blocks: Option<&RawValue>, cards: Option<&RawValue>) -> bool {
    let parsed = |raw: Option<&RawValue>| {
        let json = raw.map(RawValue::get).filter(|json| json.len() <= SOURCE_MAX);
        json.and_then(|json| serde_json::from_str::<Value>(json).ok()).unwrap_or_default()
    };
    let has = |object: &Value, names: &[&str]| names.iter().any(|name| !string(&object[name]).trim().is_empty());
    let is_text = |block: &Value| matches!(string(&block["type"]), "section" | "header" | "context" | "rich_text");
    let card_has_text = |card: &Value| {
        has(card, &["pretext", "title", "title_link", "text", "fallback"])
            || items(&card["fields"]).iter().any(|field| has(field, &["title", "value"]))
            || items(&card["blocks"]).iter().any(is_text)
    };
    items(&parsed(blocks)).iter().any(is_text)
        || items(&parsed(cards)).iter().any(|card| !is_preview(card) && card_has_text(card))
}

fn words(text: &str) -> BTreeSet<&str> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

impl Converter<'_> {
    /// Adds a message.
    pub(crate) fn message(&mut self, parts: &Parts<'_>) {
        let outer = std::mem::take(&mut self.document);
        self.blocks(parts.blocks);
        let blocks = std::mem::replace(&mut self.document, outer);
        let is_derived = !parts.is_app && items(parts.blocks).iter().any(|block| block["type"] == "rich_text");
        if blocks.is_blank_from(0) || !(is_derived || self.is_summary(parts.text, &blocks.write().text)) {
            if parts.is_formatted {
                self.text(parts.text);
            } else {
                let runs = self.runs(clipped(parts.text), Syntax::Links);
                self.line(runs);
            }
        }
        self.document.append(blocks);
        for card in items(parts.cards) {
            self.card(card);
        }
    }

    /// Whether the blocks have every word of a text. Beside blocks, the text is meant for notifications, and often repeats them.
    fn is_summary(&self, text: &str, blocks: &str) -> bool {
        let mut alone = Converter { names: self.names, ..Converter::new(self.format, self.directory) };
        alone.text(text);
        let summary = alone.finish().text;
        let words_of_summary = words(&summary);
        let is_repeated = if words_of_summary.is_empty() {
            blocks.contains(&summary)
        } else {
            words_of_summary.is_subset(&words(blocks))
        };
        is_repeated || text == PLACEHOLDER
    }

    /// Adds a text in the syntax of the product.
    fn text(&mut self, text: &str) {
        match self.format {
            Format::Slack => self.mrkdwn(Vec::new(), text),
            Format::Mattermost | Format::Stream => self.markdown(text),
        }
    }

    fn card(&mut self, card: &Value) {
        if card["is_share"] == true {
            return self.forward(card);
        }
        if is_preview(card) {
            self.note(Reason::LinkPreview);
            if self.document.is_blank_from(0) {
                self.link_line("", card["from_url"].as_str().unwrap_or(string(&card["original_url"])));
            }
            return;
        }
        self.text(&scalar(&card["pretext"]));
        self.linked(card, "author_name", "author_link");
        let start = self.document.len();
        self.linked(card, "title", "title_link");
        self.text(&scalar(&card["text"]));
        for field in items(&card["fields"]) {
            self.field(field);
        }
        self.blocks(&card["blocks"]);
        if self.document.is_blank_from(start) && card["fallback"] != card["pretext"] {
            self.text(&scalar(&card["fallback"]));
        }
        for picture in ["image_url", "thumb_url"] {
            self.picture_link(Vec::new(), &unescape(string(&card[picture])));
        }
        for action in items(&card["actions"]) {
            self.element(action);
        }
        self.files.extend_from_slice(items(&card["files"]));
        let footer = self.label(&card["footer"]);
        self.line(footer);
    }

    fn linked(&mut self, card: &Value, label: &str, url: &str) {
        let label = self.label(&card[label]);
        self.line(inline::link(label, string(&card[url])));
    }

    fn field(&mut self, field: &Value) {
        let (title, value) = (scalar(&field["title"]), scalar(&field["value"]));
        let separator = if title.trim().is_empty() || value.trim().is_empty() { "" } else { ": " };
        if self.format == Format::Mattermost {
            let separator = if value.contains('\n') { separator.replace(' ', "\n") } else { separator.to_owned() };
            return self.markdown(&format!("{title}{separator}{value}"));
        }
        let mut label = self.runs(&title, Syntax::Links);
        label.push(Run::text(separator));
        self.mrkdwn(label, &value);
    }

    /// Adds a forwarded message as a quote that names its author and its channel.
    fn forward(&mut self, card: &Value) {
        self.note(Reason::ForwardQuoted);
        let outer = (self.depth, self.is_forwarded);
        (self.depth, self.is_forwarded) = (self.depth.saturating_add(1), true);
        let id = string(&card["author_id"]);
        let listed = self.directory.user_named(id).map_or(id, |(_, name)| name);
        let author = [string(&card["author_name"]), string(&card["author_subname"]), listed]
            .into_iter()
            .find(|name| !name.is_empty());
        let mut heading = vec![Run::text("Forwarded")];
        heading.extend(author.map(|author| Run::text(format!(" from {}", crate::error::shorten(author)))));
        // The name of a channel is not shown unless the forward itself has it, because the channel can be private.
        let channel = Some(string(&card["channel_name"])).filter(|name| !name.is_empty() && !name.starts_with("mpdm-"));
        heading.extend(channel.map(|name| Run::text(format!(" in #{name}"))));
        heading.push(Run::text(":"));
        self.line(heading);
        let blocks = Some(&card["message_blocks"][0]["message"]["blocks"]).filter(|blocks| blocks.is_array());
        let (start, files) = (self.document.len(), items(&card["files"]));
        self.message(&Parts {
            text: &scalar(&card["text"]),
            blocks: blocks.unwrap_or(&card["blocks"]),
            cards: &card["attachments"],
            is_app: false,
            is_formatted: true,
        });
        self.picture_link(Vec::new(), string(&card["image_url"]));
        if self.document.is_blank_from(start) {
            let names = files.iter().map(|file| string(&file["name"])).collect::<Vec<_>>().join(", ");
            self.line(vec![Run::text(if files.is_empty() { string(&card["fallback"]) } else { &names })]);
        }
        self.files.extend_from_slice(files);
        (self.depth, self.is_forwarded) = outer;
    }
}
