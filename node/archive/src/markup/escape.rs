//! Escaping literal text for Markdown.
//!
//! Owns: deciding which characters need a backslash.
//! Must not know: where the text came from.
//! Invariants: not every client renders Markdown, so a character is escaped only if it could be markup in this message.

const DELIMITERS: [char; 4] = ['*', '_', '~', '`'];
/// A longer number does not start a list item, so the web client would display a backslash after it.
const DIGITS_MAX: usize = 9;

/// Escapes the text of one message. It must observe all of that text first.
#[derive(Default)]
pub(super) struct Escaper {
    /// For each delimiter, whether the text so far has one that can open a span.
    has_opener: [bool; 4],
    /// For each delimiter, whether two of them could form a span.
    has_pair: [bool; 4],
    /// A line that begins with a bracket could define a link.
    may_define_link: bool,
}

/// A character, or a sequence of one delimiter, with its context.
struct Token<'a> {
    first: char,
    text: &'a str,
    before: Option<char>,
    rest: &'a str,
}

fn tokens(text: &str) -> impl Iterator<Item = Token<'_>> {
    let (mut rest, mut before) = (text, None);
    std::iter::from_fn(move || {
        let (whole, first) = (rest, rest.chars().next()?);
        rest = if DELIMITERS.contains(&first) { whole.trim_start_matches(first) } else { &whole[first.len_utf8()..] };
        Some(Token { first, text: &whole[..whole.len() - rest.len()], before: before.replace(first), rest })
    })
}

impl Token<'_> {
    /// The index of this delimiter, and whether it could open and close a span. Anything can be next to the ends of a text.
    fn roles(&self) -> Option<(usize, bool, bool)> {
        let index = DELIMITERS.iter().position(|delimiter| *delimiter == self.first)?;
        let [before, after] = [self.before, self.rest.chars().next()].map(|c| c.unwrap_or('.'));
        let (opens, closes) = match self.first {
            '`' => (true, true),
            '_' => (after != ' ' && !before.is_alphanumeric(), before != ' ' && !after.is_alphanumeric()),
            _ => (after != ' ', before != ' '),
        };
        Some((index, opens, closes))
    }
}

impl Escaper {
    /// Records literal text. Texts must be observed in their order.
    pub(super) fn observe(&mut self, text: &str) {
        self.may_define_link |= text.contains("]:") || text.starts_with(':');
        for (index, opens, closes) in tokens(text).filter_map(|token| token.roles()) {
            self.has_pair[index] |= closes && self.has_opener[index];
            self.has_opener[index] |= opens;
        }
    }

    /// Records that the message uses a delimiter as markup.
    pub(super) fn observe_markup(&mut self, delimiter: char) {
        for (has_pair, known) in self.has_pair.iter_mut().zip(DELIMITERS) {
            *has_pair |= known == delimiter;
        }
    }

    /// Escapes text without line breaks. `is_last` is true if nothing follows it on its line.
    pub(super) fn inline(&self, text: &str, is_last: bool) -> String {
        let mut escaped = String::with_capacity(text.len());
        for token in tokens(text) {
            let is_markup = match (token.roles(), token.first) {
                (Some((index, opens, closes)), _) => self.has_pair[index] && (opens || closes),
                (_, '\\') => {
                    token.rest.trim_start().is_empty() || token.rest.starts_with(|c: char| c.is_ascii_punctuation())
                }
                (_, '(') => token.before == Some(']'),
                (_, '&') => is_entity(token.rest),
                (_, '<') => is_autolink(token.rest, is_last),
                _ => false,
            };
            for c in token.text.chars() {
                escaped.extend(is_markup.then_some('\\'));
                escaped.push(c);
            }
        }
        escaped
    }

    /// Where a backslash keeps a line of Markdown from starting a block, if it would start one.
    pub(super) fn block_start(&self, line: &str) -> Option<usize> {
        let text = line.trim_start_matches(' ');
        let (indent, first) = (line.len() - text.len(), text.chars().next()?);
        let is_end = |rest: &str| rest.is_empty() || rest.starts_with([' ', '\t']);
        let is_only = |set: &str| text.chars().all(|c| set.contains(c) || c == ' ' || c == '\t');
        let repeats = text.len() - text.trim_start_matches(first).len();
        let is_block = match first {
            '0'..='9' => {
                let rest = text.trim_start_matches(|c: char| c.is_ascii_digit());
                let is_item =
                    text.len() - rest.len() <= DIGITS_MAX && rest.strip_prefix(['.', ')']).is_some_and(is_end);
                return is_item.then_some(line.len() - rest.len());
            }
            '>' => true,
            '#' => repeats <= 6 && is_end(&text[repeats..]),
            '+' => is_end(&text[1..]),
            '*' => is_end(&text[1..]) || is_only("*"),
            '-' => is_end(&text[1..]) || is_only("-|:"),
            '|' | ':' => is_only("-|:") && text.contains('-'),
            '=' => is_only("="),
            '_' => is_only("_"),
            '~' => repeats >= 3,
            '`' => repeats >= 3 && !text[repeats..].contains('`'),
            '[' => self.may_define_link,
            _ => false,
        };
        is_block.then_some(indent)
    }
}

/// Whether the text after an ampersand completes a character reference.
fn is_entity(rest: &str) -> bool {
    let name = rest.strip_prefix('#').unwrap_or(rest);
    let after = name.trim_start_matches(|c: char| c.is_ascii_alphanumeric());
    after.len() < name.len() && after.starts_with(';')
}

/// Whether the text after `<` could complete an autolink, whose brackets are not displayed.
fn is_autolink(rest: &str, is_last: bool) -> bool {
    match rest.find(['<', '>', ' ']) {
        Some(end) => rest[end..].starts_with('>') && rest[..end].contains([':', '@']),
        None => !is_last,
    }
}
