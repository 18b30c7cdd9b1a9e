//! Parser for Slack's text syntax, mrkdwn.
//!
//! Owns: code, quotes, styles, the tags in angle brackets, the three character entities, and finding URLs and emoji names.
//! Must not know: the structure of a message, or Markdown.
//! Invariants: anything else is literal, including angle brackets around ordinary text.

use super::document::Block;
use super::inline::{self, BOLD, ITALIC, Kind, Run, STRIKE};
use super::{Converter, clipped, emoji};
use crate::model::Mentioned;
use messenger_proto::url_text::bare_url;

const FENCE: &str = "```";
pub(super) const ENTITIES: [&str; 3] = ["&lt;", "&gt;", "&amp;"];

/// How much of the syntax a text uses. Each level includes the previous one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Syntax {
    /// Only URLs.
    Literal,
    /// Emoji names and entities.
    Emoji,
    /// Tags in angle brackets.
    Links,
    /// Styles and inline code.
    Styles,
}

/// Decodes `&lt;`, `&gt;` and `&amp;`. The last is decoded last, so that `&amp;lt;` becomes `&lt;`.
pub(super) fn unescape(text: &str) -> String {
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}

fn has_scheme(text: &str) -> bool {
    let length = text.bytes().take(16).take_while(u8::is_ascii_alphanumeric).count();
    length > 1 && text.starts_with(|c: char| c.is_ascii_alphabetic()) && text[length..].starts_with("://")
}

/// The URL with which `rest` begins, without the punctuation of its sentence and without closing `markers`.
pub(super) fn leading_url<'t>(before: Option<char>, rest: &'t str, markers: &[char]) -> Option<&'t str> {
    if before.is_some_and(|c| c.is_ascii_alphanumeric()) || !(has_scheme(rest) || rest.starts_with("www.")) {
        return None;
    }
    let mut url = bare_url(rest, &["&lt;", "&gt;"]);
    let mut unopened = url.matches(')').count().saturating_sub(url.matches('(').count());
    while let Some(last) =
        url.chars().next_back().filter(|c| ".,:;!?'".contains(*c) || markers.contains(c) || (*c == ')' && unopened > 0))
    {
        unopened -= usize::from(last == ')');
        url = &url[..url.len() - 1];
    }
    Some(url)
}

/// The text between the `<` with which `rest` begins and the next `>`.
pub(super) fn leading_tag(rest: &str) -> Option<&str> {
    let rest = rest.strip_prefix('<')?;
    let end = rest.find(['<', '>'])?;
    rest[end..].starts_with('>').then(|| &rest[..end])
}

fn is_link(target: &str) -> bool {
    has_scheme(target) || target.starts_with("mailto:") || target.starts_with("tel:")
}

/// The runs of a line, and the styles that have begun in it.
#[derive(Default)]
struct Styler {
    runs: Vec<Run>,
    /// Markers that are not closed yet: the character, the length, and the position in `runs`.
    open: Vec<(char, usize, usize)>,
    text: String,
}

impl Styler {
    fn extend(&mut self, runs: impl IntoIterator<Item = Run>) {
        self.runs.push(Run::text(std::mem::take(&mut self.text)));
        self.runs.extend(runs);
    }

    /// Handles a sequence of `*`, `_` or `~`. Slack ignores one inside a word.
    fn marker(&mut self, marker: &str, (before, after): (Option<char>, Option<char>)) {
        let (first, style) = match marker {
            "*" | "**" => ('*', BOLD),
            "_" => ('_', ITALIC),
            "~" | "~~" => ('~', STRIKE),
            _ => return self.text.push_str(marker),
        };
        let is_text = |c: Option<char>| c.is_some_and(|c| !c.is_whitespace());
        let opener = self.open.iter().position(|open| (open.0, open.1) == (first, marker.len()));
        if let Some(at) = opener.filter(|_| is_text(before) && !after.is_some_and(char::is_alphanumeric)) {
            let (.., start) = self.open.remove(at);
            self.extend([]);
            self.runs[start].text.clear();
            for run in &mut self.runs[start..] {
                run.style |= style;
            }
        } else if is_text(after) && !before.is_some_and(|c| c.is_alphanumeric() || c == '\\') {
            self.open.retain(|open| open.0 != first);
            self.extend([Run::text(marker)]);
            self.open.push((first, marker.len(), self.runs.len() - 1));
        } else {
            self.text.push_str(marker);
        }
    }
}

impl Converter<'_> {
    /// Adds the blocks of a text. `label` goes before its first line.
    pub(super) fn mrkdwn(&mut self, mut label: Vec<Run>, text: &str) {
        let (outer, blocks) = (self.depth, self.document.len());
        let (mut rest, mut quotes_rest) = (clipped(text), false);
        if text.trim().is_empty() {
            return self.line(label);
        }
        while !rest.is_empty() {
            let quote = |text| ["&gt;", ">"].iter().find_map(|sign| str::strip_prefix(text, sign));
            let all = quote(rest).and_then(quote).and_then(quote).filter(|_| !quotes_rest);
            let quoted = all.or_else(|| quote(rest)).filter(|_| !quotes_rest);
            quotes_rest |= all.is_some();
            if let Some(quoted) = quoted {
                self.line(std::mem::take(&mut label));
                rest = quoted.strip_prefix(' ').unwrap_or(quoted);
            }
            self.depth = outer.saturating_add((quotes_rest || quoted.is_some()).into());
            rest = self.mrkdwn_line(std::mem::take(&mut label), rest);
        }
        self.depth = outer;
        if self.document.is_blank_from(blocks) {
            self.line(vec![Run::text(unescape(clipped(text)))]);
        }
    }

    /// Adds the first line of `rest` and the code blocks that begin in it, and returns the following lines.
    fn mrkdwn_line<'t>(&mut self, mut runs: Vec<Run>, mut rest: &'t str) -> &'t str {
        let mut follows_code = false;
        loop {
            let end = rest.char_indices().find(|(at, c)| *c == '\n' || rest[*at..].starts_with(FENCE));
            let (before, after) = rest.split_at(end.map_or(rest.len(), |(at, _)| at));
            let code = after.strip_prefix(FENCE).and_then(|code| code.split_once(FENCE));
            let Some((code, after)) = code else {
                let (line, next) = rest.split_once('\n').unwrap_or((rest, ""));
                runs.extend(
                    self.runs(
                        if follows_code { line.trim_start() } else { line.trim_end_matches('\r') },
                        Syntax::Styles,
                    ),
                );
                if inline::is_blank(&runs) && !follows_code {
                    self.add(Block::Line(Vec::new()));
                }
                self.line(runs);
                return next;
            };
            runs.extend(self.runs(before.trim_end(), Syntax::Styles));
            self.line(std::mem::take(&mut runs));
            let code = self.code(code).replace("\r\n", "\n");
            let code = code.strip_prefix('\n').unwrap_or(&code);
            self.add(Block::Code(code.strip_suffix('\n').unwrap_or(code).to_owned()));
            (rest, follows_code) = (after, true);
        }
    }

    /// Code as it was typed. Slack puts tags around the addresses and mentions in it, too.
    fn code(&mut self, mut rest: &str) -> String {
        let mut code = String::new();
        while let Some(at) = rest.find('<') {
            code.push_str(&unescape(&rest[..at]));
            let typed = leading_tag(&rest[at..]).and_then(|tag| {
                let text = match tag.split_once('|') {
                    Some((url, label)) if is_link(url) && inline::is_bare(url, label) => unescape(label),
                    _ => self.tag(tag)?.into_iter().map(|run| run.text).collect(),
                };
                Some((text, tag.len() + 2))
            });
            let (text, length) = typed.unwrap_or_else(|| ("<".to_owned(), 1));
            code.push_str(&text);
            rest = &rest[at + length..];
        }
        code + &unescape(rest)
    }

    /// Converts the text between angle brackets; `None` if it is not Slack syntax.
    fn tag(&mut self, tag: &str) -> Option<Vec<Run>> {
        let (target, label) = tag.split_once('|').unwrap_or((tag, ""));
        let (target, name) = (unescape(target), unescape(label));
        let is_id = |id: &str| !id.is_empty() && !id.contains(char::is_whitespace);
        let run = match target.split_at_checked(1)? {
            ("@", id) if is_id(id) => self.user(id, &name),
            ("#", id) if is_id(id) => self.channel(id, &name),
            ("!", group @ ("here" | "channel" | "everyone" | "group")) => self.mention(group, Mentioned::Everyone),
            ("!", date) if date.starts_with("date^") && !name.is_empty() => {
                return Some(inline::link(vec![Run::text(name)], date.splitn(4, '^').nth(3).unwrap_or_default()));
            }
            ("!", group) => {
                let id = group.strip_prefix("subteam^")?;
                let name = self.names.group(id).unwrap_or(name);
                self.unlinked(if name.is_empty() { id } else { &name })
            }
            _ if is_link(&target) => {
                let label = if inline::is_bare(&target, &name) {
                    vec![Run::text(name)]
                } else {
                    self.runs(label, Syntax::Styles)
                };
                return Some(inline::link(label, &target));
            }
            _ => return None,
        };
        Some(vec![run])
    }

    /// Parses text that has no blocks.
    pub(super) fn runs(&mut self, text: &str, syntax: Syntax) -> Vec<Run> {
        let (mut styler, mut rest, mut before) = (Styler::default(), text, None);
        let decoded = |text: &str| if syntax == Syntax::Literal { text.to_owned() } else { unescape(text) };
        while let Some(first) = rest.chars().next() {
            let open: Vec<char> = styler.open.iter().map(|open| open.0).collect();
            let tag = leading_tag(rest).filter(|_| syntax >= Syntax::Links);
            let code = rest.strip_prefix('`').filter(|_| syntax == Syntax::Styles && before != Some('`'));
            let code = code.and_then(|code| code.split_once('`')).map(|(code, _)| code).filter(|code| !code.is_empty());
            let name = emoji::leading_name(before, rest).filter(|_| syntax >= Syntax::Emoji);
            let entity = ENTITIES.into_iter().find(|entity| rest.starts_with(entity));
            let length = if let Some((runs, tag)) = tag.and_then(|tag| Some((self.tag(tag)?, tag))) {
                styler.extend(runs);
                tag.len() + 2
            } else if let Some(code) = code {
                styler.extend([Run::new(Kind::Code, self.code(code))]);
                code.len() + 2
            } else if let Some(url) = leading_url(before, rest, &open) {
                styler.extend([Run::new(if has_scheme(url) { Kind::Url } else { Kind::Text }, decoded(url))]);
                url.len()
            } else if let Some(name) = name {
                styler.text.push_str(&self.emoji(name));
                name.len() + 2
            } else if let Some(entity) = entity {
                styler.text.push_str(&decoded(entity));
                entity.len()
            } else if syntax == Syntax::Styles && "*_~".contains(first) {
                let after = rest.trim_start_matches(first);
                styler.marker(&rest[..rest.len() - after.len()], (before, after.chars().next()));
                rest.len() - after.len()
            } else {
                styler.text.push(first);
                first.len_utf8()
            };
            // Another name or a marker can follow an emoji directly.
            before = if name.is_some() { Some('.') } else { rest[..length].chars().next_back() };
            rest = &rest[length..];
        }
        styler.extend([]);
        styler.runs
    }
}
