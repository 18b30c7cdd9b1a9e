//! The end of a bare URL in prose.
//!
//! Owns: the characters that end a URL, including the punctuation of scripts that are written without spaces. The TypeScript SDK
//! has the same rules, in `messages/syntax.ts`.
//! Must not know: the syntax around the URL, which decides whether its last ASCII punctuation belongs to it.
//! Invariants: the time is linear in the length of the result, plus that of the parenthesis or the word that follows it.

use crate::mention_text::literal_at;

/// Punctuation that is not part of a URL, even if no space follows it.
const ENDS: &str = "<>\"`、。，．：；！？（）［］｛｝＜＞「」『』【】〈〉《》〔〕｡､｢｣‘“”«»\u{fffd}";
/// The first character of Thai. All scripts that are written without spaces, and emoji, follow it.
const UNSPACED_FIRST: char = '\u{e00}';
/// The maximum length of a label in a host name.
const LABEL_MAX: usize = 63;

/// What precedes a title or a search term, in which scripts are often mixed, as in `/wiki/C言語`.
const TITLE_STARTS: [&str; 13] =
    ["/wiki/", "/w/", "/tag/", "/tags/", "?q=", "&q=", "?s=", "?k=", "?wd=", "query=", "word=", "search=", "title="];
/// Japanese for "see" and "check". Unlike other words, these are recognized even after a Japanese title.
const REFERRALS: [&str; 4] = ["を見て", "を参照", "を確認", "をご"];

fn is_end(c: char) -> bool {
    c.is_whitespace() || c.is_control() || (!c.is_ascii_alphanumeric() && ENDS.contains(c))
}

/// The length of a URL that consists of a host and is directly followed by a word, as in `https://example.comを見て`.
fn host_length(text: &str) -> Option<usize> {
    let rest = ["https://", "http://", "://"].iter().find_map(|scheme| text.strip_prefix(*scheme))?;
    let after = rest.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || ".:-".contains(c));
    let host = &rest[..rest.len() - after.len()];
    let is_host = host.contains('.') && host.ends_with(|c: char| c.is_ascii_alphanumeric());
    // A host name such as `www.abc日本.jp` continues after the word.
    let next = after.char_indices().take(LABEL_MAX + 1).find(|(_, c)| c.is_whitespace() || "./".contains(*c));
    let next = next.and_then(|(at, _)| after[at..].strip_prefix('.'));
    let continues = next.is_some_and(|next| next.starts_with(|c: char| c.is_ascii_alphanumeric()));
    (is_host && after.starts_with(|c: char| c >= UNSPACED_FIRST) && !continues).then_some(text.len() - after.len())
}

/// The text after the full-width parentheses with which `text` begins, if they enclose only characters of a URL.
fn after_parentheses(text: &str) -> Option<&str> {
    text.strip_prefix('（')?.trim_start_matches(|c: char| !is_end(c)).strip_prefix('）')
}

/// Symbols that occur in titles, such as `☆` and `♪`, do not count.
fn is_emoji(c: char) -> bool {
    matches!(c, '\u{231a}'..='\u{23ff}' | '☔' | '☕' | '\u{26a0}'..='\u{27bf}' | '\u{2b50}' | '\u{1f000}'..='\u{1faff}')
}

/// Whether the syntax of a URL follows the non-ASCII word with which `text` begins, as in `資料.pdf`.
fn url_resumes(text: &str) -> bool {
    let mut characters = text.char_indices().take(LABEL_MAX + 1);
    characters.find(|(_, c)| (c.is_ascii() && !c.is_ascii_digit()) || is_end(*c)).is_some_and(|(at, _)| {
        matches!(text.as_bytes()[at..], [b'/' | b'&' | b'#', ..] | [b'.' | b'_' | b'-', b'a'..=b'z' | b'A'..=b'Z' | b'(', ..])
    })
}

/// Whether the sentence continues with `rest`, although no space separates it from `url`.
fn starts_prose(url: &str, rest: &str) -> bool {
    let Some(first) = rest.chars().next().filter(|first| !first.is_ascii()) else { return false };
    let after = &rest.as_bytes()[first.len_utf8()..];
    let ascii = &url[url.trim_end_matches(|c: char| c.is_ascii()).len()..];
    let before_last_part = ascii.trim_end_matches(|c: char| c != '/' && c != '=');
    let is_title = TITLE_STARTS.iter().any(|start| before_last_part.ends_with(*start));
    // The last part of the URL is in ASCII, and could be complete.
    let may_end =
        ascii.contains(['/', '=', '.']) && !ascii.ends_with(['/', '=', '.', '#', '?', '&', '_', '-', '+', ':', '(']);
    let is_prose = match first {
        '—' | '―' => !(url.ends_with('_') || (is_title && matches!(after, [b'A'..=b'Z', b'a'..=b'z', ..]))),
        '–' => may_end && !is_title && !matches!(after, [b'A'..=b'Z' | b'0'..=b'9', ..]),
        _ if is_emoji(first) || after.starts_with("\u{fe0f}".as_bytes()) => {
            !url.ends_with("/wiki/") && !url.ends_with(|c: char| c == '\u{200d}' || is_emoji(c)) && !url.ends_with("q=")
        }
        _ if REFERRALS.iter().any(|referral| rest.starts_with(*referral)) => true,
        // No word begins with these characters.
        'を' | '를' | '…' => ascii.contains(['/', '=', '.']),
        // A year, or katakana as in `Tシャツ`, rarely continues a sentence.
        '年' | '\u{30a1}'..='\u{30ff}' => false,
        'ぁ'..='ゖ' | '을' if first != 'の' => may_end,
        '\u{e00}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{2022}'..='\u{2049}' | '\u{2190}'.. => {
            may_end && !is_title
        }
        _ => false,
    };
    is_prose && !url_resumes(rest)
}

/// The text after the `http://` or `https://` with which `text` begins.
#[must_use]
pub fn after_web_scheme(text: &str) -> Option<&str> {
    ["https://", "http://"].iter().find_map(|scheme| {
        let (start, rest) = text.split_at_checked(scheme.len())?;
        start.eq_ignore_ascii_case(scheme).then_some(rest)
    })
}

/// Whether a text has a bare or labelled web link outside code.
#[must_use]
pub fn has_link(text: &str) -> bool {
    let (mut at, last) = (0, text.rfind("://").unwrap_or(0));
    while at < last {
        let (before, rest) = text.split_at(at);
        let address = after_web_scheme(rest).filter(|_| !before.ends_with(|c: char| c.is_ascii_alphanumeric()));
        if address.is_some_and(|address| address.starts_with(|c: char| c.is_alphanumeric() || c == '[')) {
            return true;
        }
        at += literal_at(before, rest).map_or_else(|| rest.chars().next().map_or(1, char::len_utf8), str::len);
    }
    false
}

/// The URL with which `text` begins, or its rest if `text` begins inside one. It also ends before any of the `delimiters`.
#[must_use]
pub fn bare_url<'t>(text: &'t str, delimiters: &[&str]) -> &'t str {
    if let Some(length) = host_length(text) {
        return &text[..length];
    }
    let (mut rest, mut follows_ascii) = (text, true);
    while let Some(first) = rest.chars().next() {
        // Parentheses are part of a title such as `/wiki/東京（映画）`, but begin a remark after `/page`.
        rest = match after_parentheses(rest).filter(|_| !follows_ascii) {
            Some(after) => after,
            None if is_end(first) || delimiters.iter().any(|delimiter| rest.starts_with(*delimiter)) => break,
            None if starts_prose(&text[..text.len() - rest.len()], rest) => break,
            None => &rest[first.len_utf8()..],
        };
        follows_ascii = first.is_ascii();
    }
    &text[..text.len() - rest.len()]
}
