//! Conversion of the Markdown that programs write to Slack's text syntax, mrkdwn.
//!
//! Owns: styles, blocks, and the tags of mentions and links.
//! Must not know: messages, or whether a mentioned user exists.
//! Invariants: `<`, `>` and `&` in a user's text are escaped, so text cannot become a tag.

use crate::ids;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::mention_text;
use messenger_proto::model::ThreadKind;
use messenger_proto::user_groups::MentionedGroup;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, TextMergeWithOffset};
use std::ops::Range;

/// The deepest indentation of a list. With it, the size of the result is linear in the size of the text.
const INDENT_MAX: usize = 6;
/// The words that mention everyone, and their tags.
const BROADCASTS: [(&str, &str); 3] = [("@here", "<!here>"), ("@channel", "<!channel>"), ("@all", "<!everyone>")];

/// `]:` with a noncharacter in it. The parser would drop a line such as `[a]: b` as a link definition, which our clients display.
const NOT_A_DEFINITION: &str = "]\u{fdd0}:";

/// How the tags of a text depend on its message and on the app that reads it.
#[derive(Clone, Copy, Default)]
pub(super) struct Tags<'a> {
    pub(super) has_short_ids: bool,
    /// Without it, `@here` stays a word, because an app that repeated its tag would notify everyone for a user who may not.
    pub(super) everyone: bool,
    /// The user groups that the message mentions.
    pub(super) groups: &'a [MentionedGroup],
}

impl Tags<'_> {
    /// The tag of a channel. `name` is already escaped.
    pub(super) fn channel(self, thread: ThreadId, name: &str) -> String {
        format!("<#{}|{name}>", ids::channel_in_form(self.has_short_ids, thread, ThreadKind::Channel))
    }

    /// The length and the tag of the mention of a group with which `text` begins.
    pub(super) fn group(self, before: &str, text: &str) -> Option<(usize, String)> {
        let after = text.strip_prefix(['@', '＠']).filter(|_| !self.groups.is_empty())?;
        mention_text::mentioned_handles(before, after).into_iter().find_map(|handle| {
            let group = self.groups.iter().find(|group| group.handle.to_lowercase() == handle.to_lowercase())?;
            Some((text.len() - after.len() + handle.len(), format!("<!subteam^{}|@{handle}>", ids::group(group.id))))
        })
    }
}

/// Converts Markdown that the reading app wrote itself.
pub(crate) fn mrkdwn(markdown: &str) -> String {
    with_tags(markdown, Tags { everyone: true, ..Tags::default() })
}

/// Converts the text of a card, or of a message that a program wrote.
pub(super) fn with_tags(markdown: &str, tags: Tags<'_>) -> String {
    let source = markdown.replace("]:", NOT_A_DEFINITION);
    let mut writer = Writer { source: &source, tags, ..Writer::default() };
    let events = Parser::new_ext(&source, Options::ENABLE_STRIKETHROUGH).into_offset_iter();
    for (event, range) in TextMergeWithOffset::new(events) {
        writer.event(event, &range);
    }
    writer.out.trim_end().replace("\u{fdd0}:", ":")
}

/// The thread and Slack's name of the channel that a link refers to.
pub(super) fn channel_reference(label: &str, url: &str) -> Option<(ThreadId, String)> {
    Some((url.rsplit_once("#/t/")?.1.parse().ok()?, super::channel_name(label.strip_prefix('#')?)))
}

pub(super) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

pub(super) fn is_address(url: &str) -> bool {
    ["https://", "http://", "mailto:"].iter().any(|scheme| url.starts_with(scheme))
}

pub(super) fn address(url: &str) -> String {
    escaped(url).replace('|', "%7C")
}

/// The web address with which `text` begins, without the punctuation of its sentence.
pub(super) fn leading_url(text: &str) -> Option<&str> {
    if !text.starts_with("https://") && !text.starts_with("http://") {
        return None;
    }
    let url = messenger_proto::url_text::bare_url(text, &[]);
    let has_parenthesis = url.contains('(');
    Some(url.trim_end_matches(|c| ".,:;!?'".contains(c) || (c == ')' && !has_parenthesis)))
}

/// The word that mentions everyone with which `text` begins, and its tag.
pub(super) fn leading_broadcast<'a>(before: &str, text: &'a str) -> Option<(&'a str, &'static str)> {
    let typed = mention_text::everyone_at(before, text)?;
    BROADCASTS.into_iter().find(|(word, _)| typed.ends_with(&word[1..])).map(|(_, tag)| (typed, tag))
}

/// A link whose label is being written.
struct Link {
    url: String,
    /// Where the label starts in the result.
    start: usize,
    mentions: Option<UserId>,
}

#[derive(Default)]
struct Writer<'a> {
    source: &'a str,
    tags: Tags<'a>,
    out: String,
    /// The next number of each open list; `None` for bullets.
    lists: Vec<Option<u64>>,
    links: Vec<Link>,
    quotes: usize,
    in_code: bool,
    /// The end of the previous block in the source. `None` if the next block continues the line.
    block_end: Option<usize>,
}

impl Writer<'_> {
    fn event(&mut self, event: Event<'_>, range: &Range<usize>) {
        match event {
            Event::Start(tag) => self.start(tag, range),
            Event::End(tag) => self.end(tag, range),
            Event::Text(text) if self.in_code || !self.links.is_empty() => self.out.push_str(&escaped(&text)),
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => self.text(&text),
            Event::Code(code) => self.out.extend(["`", &escaped(&code), "`"]),
            Event::SoftBreak | Event::HardBreak => self.new_line(),
            Event::Rule => {
                self.begin_block(range.start);
                self.out.push_str("---");
                self.block_end = Some(range.end);
            }
            _ => {}
        }
    }

    fn new_line(&mut self) {
        self.out.push_str(if self.quotes > 0 { "\n&gt; " } else { "\n" });
    }

    /// Starts a line, after an empty one if the source has one before the block.
    fn begin_block(&mut self, start: usize) {
        let Some(end) = self.block_end.take() else { return };
        let previous = self.source.get(..end.min(start)).unwrap_or_default().trim_end().len();
        self.out.truncate(self.out.trim_end_matches('\n').len());
        if self.source.get(previous..start).is_some_and(|gap| gap.matches('\n').count() > 1) {
            self.new_line();
        }
        self.new_line();
    }

    fn start(&mut self, tag: Tag<'_>, range: &Range<usize>) {
        match tag {
            Tag::Paragraph | Tag::HtmlBlock => self.begin_block(range.start),
            Tag::Heading { .. } => {
                self.begin_block(range.start);
                self.out.push('*');
            }
            Tag::BlockQuote(_) => {
                self.begin_block(range.start);
                self.out.push_str(if self.quotes == 0 { "&gt; " } else { "" });
                self.quotes += 1;
            }
            Tag::CodeBlock(_) => {
                self.begin_block(range.start);
                self.out.push_str("```");
                self.in_code = true;
            }
            Tag::List(first) => {
                if !self.lists.is_empty() {
                    self.block_end = Some(range.start);
                }
                self.lists.push(first);
            }
            Tag::Item => self.item(range.start),
            Tag::Emphasis => self.out.push(self.emphasis(range)),
            Tag::Strong => self.strong(range),
            Tag::Strikethrough => self.out.push('~'),
            Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. } => {
                let before = self.source.get(..range.start).and_then(|before| before.strip_suffix('@'));
                let is_mention = before.is_some_and(|before| !before.ends_with('\\')) && self.out.ends_with('@');
                let mentions = UserId::new(&dest_url).ok().filter(|_| is_mention);
                self.out.truncate(self.out.len() - usize::from(mentions.is_some()));
                self.links.push(Link { url: dest_url.into_string(), start: self.out.len(), mentions });
            }
            _ => {}
        }
    }

    fn item(&mut self, start: usize) {
        self.begin_block(start);
        self.out.push_str(&"    ".repeat(self.lists.len().saturating_sub(1).min(INDENT_MAX)));
        if let Some(Some(number)) = self.lists.last_mut() {
            self.out.extend([number.to_string().as_str(), ". "]);
            *number += 1;
        } else {
            self.out.push_str("• ");
        }
    }

    /// Our clients display an asterisk inside a word, as in `2*3*4`.
    fn emphasis(&self, range: &Range<usize>) -> char {
        let before = self.source.get(..range.start).unwrap_or_default();
        if before.ends_with(char::is_alphanumeric) { '*' } else { '_' }
    }

    /// Two underscores are usually part of a name, as in `__init__.py`.
    fn strong(&mut self, range: &Range<usize>) {
        let has_underscores = self.source.get(range.start..).is_some_and(|rest| rest.starts_with('_'));
        self.out.push_str(if has_underscores { "__" } else { "*" });
    }

    fn end(&mut self, tag: TagEnd, range: &Range<usize>) {
        match tag {
            TagEnd::Emphasis => return self.out.push(self.emphasis(range)),
            TagEnd::Strong => return self.strong(range),
            TagEnd::Strikethrough => return self.out.push('~'),
            TagEnd::Link | TagEnd::Image => return self.end_link(),
            TagEnd::Heading(_) => self.out.push('*'),
            TagEnd::BlockQuote(_) => self.quotes = self.quotes.saturating_sub(1),
            TagEnd::CodeBlock => {
                self.out.truncate(self.out.trim_end_matches('\n').len());
                self.out.push_str("```");
                self.in_code = false;
            }
            TagEnd::List(_) => self.lists.truncate(self.lists.len().saturating_sub(1)),
            _ => {}
        }
        self.block_end = Some(range.end);
    }

    fn end_link(&mut self) {
        let Some(Link { url, start, mentions }) = self.links.pop() else { return };
        // A tag cannot contain another one, so the label of an inner link stays where it is.
        if !self.links.is_empty() {
            return;
        }
        let label = self.out.split_off(start.min(self.out.len()));
        let tag = match (mentions, channel_reference(&label, &url)) {
            (Some(user), _) => format!("<@{}>", ids::user(&user)),
            (None, Some((thread, name))) => self.tags.channel(thread, &name),
            _ if label == escaped(&url) && !is_address(&url) => label,
            _ if !is_address(&url) => format!("[{label}]({})", escaped(&url)),
            _ if label.is_empty() || label == escaped(&url) => format!("<{}>", address(&url)),
            _ => format!("<{}|{label}>", address(&url)),
        };
        self.out.push_str(&tag);
    }

    fn text(&mut self, mut rest: &str) {
        while let Some(first) = rest.chars().next() {
            let starts_word = self.links.is_empty() && !self.out.ends_with(|c: char| c.is_alphanumeric() || c == '/');
            let (length, written) = if let Some(url) = starts_word.then(|| leading_url(rest)).flatten() {
                (url.len(), format!("<{}>", address(url)))
            } else if let Some((word, tag)) =
                leading_broadcast(&self.out, rest).filter(|_| self.tags.everyone && self.links.is_empty())
            {
                (word.len(), tag.to_owned())
            } else if let Some(mention) = self.tags.group(&self.out, rest).filter(|_| self.links.is_empty()) {
                mention
            } else if matches!(first, '&' | '<' | '>') {
                (1, escaped(&rest[..1]))
            } else {
                self.out.push(first);
                (first.len_utf8(), String::new())
            };
            self.out.push_str(&written);
            rest = &rest[length..];
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn markdown_becomes_mrkdwn() {
        let link = "[#ops](https://chat.example/#/t/00000000-0000-0000-0000-00000000000a)";
        for (markdown, expected) in [
            ("**bold** _italic_ *too* ~~struck~~ `a<b`", "*bold* _italic_ _too_ ~struck~ `a&lt;b`"),
            ("2*3*4 and 2\\*3", "2*3*4 and 2*3"),
            ("one\ntwo\n\nthree", "one\ntwo\n\nthree"),
            ("[a]: b", "[a]: b"),
            ("show __init__.py", "show __init__.py"),
            ("# Title\ntext", "*Title*\ntext"),
            ("list:\n- a\n  - b\n- c\n\n3. d\n4. e", "list:\n• a\n    • b\n• c\n\n3. d\n4. e"),
            ("> quoted\n> twice\n\nafter", "&gt; quoted\n&gt; twice\n\nafter"),
            ("```sh\nls <a> @here\n```\nafter", "```ls &lt;a&gt; @here```\nafter"),
            ("see https://a.example/?b=1&c=2.", "see <https://a.example/?b=1&amp;c=2>."),
            (
                "[Build 7](https://ci.example/7) <https://b.example>",
                "<https://ci.example/7|Build 7> <https://b.example>",
            ),
            ("@[Ann B](ann) hello, @here", "<@U1616E6E> hello, <!here>"),
            ("ann@all.example @allan", "ann@all.example @allan"),
            ("確認＠hereさん", "確認<!here>さん"),
            (link, "<#C0000000000000000000000000000000A|ops>"),
        ] {
            assert_eq!(mrkdwn(markdown), expected, "{markdown}");
        }
    }

    #[test]
    fn text_cannot_become_a_tag() {
        assert_eq!(mrkdwn("a <@U1616E6E> <!channel>"), "a &lt;@U1616E6E&gt; &lt;!channel&gt;");
        assert_eq!(mrkdwn("[x](@U1616E6E) \\@[Ann](ann)"), "[x](@U1616E6E) @[Ann](ann)");
    }

    #[test]
    fn a_message_that_does_not_mention_everyone_has_no_broadcast_tag() {
        let converted = with_tags("**a** @here @channel @all @[Ann](ann) <!here>", Tags::default());
        assert_eq!(converted, "*a* @here @channel @all <@U1616E6E> &lt;!here&gt;");
    }

    proptest! {
        #[test]
        fn angle_brackets_only_delimit_tags(text in r"([ \n*_~`<>!@#|()é\[\]\\-]|a|1\. |https://a|@here|\]\(a\)){0,40}") {
            let converted = mrkdwn(&text);
            let brackets: String = converted.chars().filter(|c| matches!(c, '<' | '>')).collect();
            prop_assert_eq!(brackets.replace("<>", ""), "", "{}", converted);
        }
    }
}
