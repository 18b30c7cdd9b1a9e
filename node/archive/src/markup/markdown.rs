//! Text that is already Markdown: Mattermost's messages, and Slack's `markdown` blocks.
//!
//! Owns: converting the emoji names and finding the mentions that are outside code and links.
//! Must not know: the structure of a message.
//! Invariants: all other characters are unchanged.

use super::document::Block;
use super::inline::Output;
use super::mrkdwn::leading_url;
use super::{Converter, MENTION_MAX, clipped, emoji};
use crate::model::{Format, Mentioned};
use messenger_proto::mention_text::continues_list;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use std::ops::Range;

/// The ranges of a text that are neither markup, code nor a link.
fn prose(markdown: &str) -> Vec<Range<usize>> {
    let (mut ranges, mut protected) = (Vec::<Range<usize>>::new(), 0_usize);
    for (event, range) in
        Parser::new_ext(markdown, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH).into_offset_iter()
    {
        match event {
            Event::Start(Tag::CodeBlock(_) | Tag::Link { .. } | Tag::Image { .. }) => protected += 1,
            Event::End(TagEnd::CodeBlock | TagEnd::Link | TagEnd::Image) => protected = protected.saturating_sub(1),
            Event::Text(_) | Event::Html(_) if protected == 0 => ranges.push(range),
            _ => {}
        }
    }
    ranges
}

impl Converter<'_> {
    /// Adds a text as one block, unless it is blank.
    pub(super) fn markdown(&mut self, text: &str) {
        let text = clipped(text);
        if text.trim().is_empty() {
            return;
        }
        let ranges = if text.contains([':', '@']) { prose(text) } else { Vec::new() };
        let (mut output, mut copied, mut at, mut emoji_end) = (Output::default(), 0, 0, 0);
        for range in ranges {
            // A URL can extend over several ranges, because the parser sees markup in it.
            at = at.max(range.start);
            while let Some(first) = text.get(at..range.end).and_then(|rest| rest.chars().next()) {
                let (before, rest) = (text[..at].chars().next_back().filter(|_| at != emoji_end), &text[at..]);
                let (length, replacement) = if let Some(url) = leading_url(before, rest, &[]) {
                    (url.len(), None)
                } else if let Some(name) = emoji::leading_name(before, rest) {
                    emoji_end = at + name.len() + 2;
                    (name.len() + 2, Some((self.emoji(name), None)))
                } else if let Some((length, target)) = self.leading_mention(&text[..at], rest) {
                    (length, Some((rest[..length].to_owned(), Some(target))))
                } else {
                    (first.len_utf8(), None)
                };
                if let Some((new, target)) = replacement {
                    output.push(&text[copied..at], None);
                    output.push(&new, target);
                    copied = at + length;
                }
                at += length;
            }
        }
        output.push(&text[copied..], None);
        self.add(Block::Markdown(output));
    }

    /// The length and the target of the Mattermost mention with which `rest` begins.
    fn leading_mention(&self, before: &str, rest: &str) -> Option<(usize, Mentioned)> {
        let continues_word =
            before.ends_with(|c: char| c.is_ascii_alphanumeric() || "@/\\".contains(c)) && !continues_list(before);
        let rest = rest.strip_prefix('@').filter(|_| self.format == Format::Mattermost && !continues_word)?;
        let is_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-".contains(byte);
        let mut name = rest[..rest.bytes().take(MENTION_MAX).take_while(is_name).count()].to_ascii_lowercase();
        loop {
            if matches!(name.as_str(), "all" | "channel" | "here") {
                return Some((name.len() + 1, Mentioned::Everyone));
            }
            if let Some((user, _)) = self.directory.user_named(&name).filter(|_| !name.is_empty()) {
                return Some((name.len() + 1, Mentioned::User(user)));
            }
            // The punctuation of a sentence can also be the end of a username.
            name.pop().filter(char::is_ascii_punctuation)?;
        }
    }
}
