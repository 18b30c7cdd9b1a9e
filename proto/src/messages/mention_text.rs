//! The syntax of mentions in a message's text.
//!
//! Owns: finding `@[name](id)`, `@all`, `@here`, `@channel` and the `@handle` of a group. The TypeScript SDK has the same rules.
//! Must not know: who is a member, or who may mention everyone.
//! Invariants: the text is read once from left to right, so nothing inside code, a URL or an email address is a mention.

use crate::ids::UserId;
use crate::replies::{Audience, MENTIONS_MAX};
use crate::url_text::bare_url;
use std::ops::Range;

/// The maximum number of characters in the name of a mention.
pub const NAME_MAX: usize = 128;
const ID_MAX: usize = 64;
/// The words that mention everyone when they follow `@`.
const EVERYONE: [&str; 3] = ["all", "here", "channel"];
/// The signs that start a typed mention. Japanese and Chinese input methods produce the full-width one.
const AT_SIGNS: [char; 2] = ['@', '＠'];
/// The maximum number of characters in a handle.
const HANDLE_MAX: usize = 32;
/// The maximum number of mentions that precede another in a list such as `@ann/@bob`.
const LISTED_MAX: usize = 20;

/// The byte ranges of one `@[name](id)`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MentionSpan {
    /// From `@` through `)`.
    pub whole: Range<usize>,
    /// The name that the sender chose.
    pub name: Range<usize>,
    /// The user id.
    pub id: Range<usize>,
}

/// Finds every `@[name](id)`, including those in code and URLs.
pub fn spans(text: &str) -> impl Iterator<Item = MentionSpan> {
    text.match_indices("@[").filter_map(|(start, _)| span_at(text, start))
}

/// The `@[name](id)` that a text starts with.
#[must_use]
pub fn leading_span(text: &str) -> Option<MentionSpan> {
    text.starts_with("@[").then(|| span_at(text, 0)).flatten()
}

/// The code or the escaped character that a text starts with. It contains no mention.
#[must_use]
pub fn literal_at<'a>(before: &str, text: &'a str) -> Option<&'a str> {
    let after = match text.chars().next()? {
        '\\' => text[1..].strip_prefix(['\\', '`', '@', '＠'])?,
        '`' => after_fenced_block(before, text, '`').unwrap_or_else(|| after_backticks(before, text)),
        '~' => after_fenced_block(before, text, '~')?,
        _ => return None,
    };
    Some(&text[..text.len() - after.len()])
}

fn span_at(text: &str, start: usize) -> Option<MentionSpan> {
    let run = |from: usize, max: usize, ends: fn(char) -> bool| {
        let (length, _) = text[from..].char_indices().take(max + 1).find(|(_, c)| ends(*c))?;
        (length > 0).then_some(from..from + length)
    };
    let name = run(start + 2, NAME_MAX, |c| matches!(c, '[' | ']' | '\n'))?;
    text[name.end..].strip_prefix("](")?;
    let id = run(name.end + 2, ID_MAX, |c| !is_word(c) && !matches!(c, '.' | '~' | '-'))?;
    text[id.end..].starts_with(')').then_some(MentionSpan { whole: start..id.end + 1, name, id })
}

/// Returns the first 50 users that a text mentions, in the order of the text, and whether it mentions everyone.
#[must_use]
pub fn audience_of(text: &str) -> Audience {
    scan(text).0
}

/// For each of the first 50 distinct words after an `@`, returns the handles of user groups that it may stand for, longest first.
#[must_use]
pub fn handles_of(text: &str) -> Vec<Vec<&str>> {
    scan(text).1
}

/// The handle that a text starts with, or an empty text. It starts and ends with a letter or a digit.
#[must_use]
pub fn handle_at(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_alphanumeric() && !matches!(c, '.' | '_' | '-')).unwrap_or(text.len());
    if text.starts_with(char::is_alphanumeric) { text[..end].trim_end_matches(['.', '_', '-']) } else { "" }
}

/// The handles that the `@` between two texts may start, longest first. In a script without spaces, the sentence can continue
/// directly after a handle.
#[must_use]
pub fn mentioned_handles<'a>(before: &str, after: &'a str) -> Vec<&'a str> {
    let word = if starts_mention(before) { handle_at(after) } else { "" };
    let ends = word.char_indices().take(HANDLE_MAX).filter(|(_, last)| last.is_alphanumeric());
    let mut handles: Vec<&str> = ends
        .map(|(at, last)| (last, after.split_at(at + last.len_utf8())))
        .filter(|&(last, (_, rest))| ends_name(last, rest) && !is_address(before, rest))
        .map(|(_, (handle, _))| handle)
        .collect();
    handles.reverse();
    handles
}

/// Whether a character is Chinese, Japanese, Korean or of a Southeast Asian script, in which no space is needed around a name.
fn is_unspaced(c: char) -> bool {
    matches!(
        c,
        '\u{e00}'..='\u{109f}'
            | '\u{1100}'..='\u{11ff}'
            | '\u{1780}'..='\u{17ff}'
            | '\u{3005}'..='\u{9fff}'
            | '\u{ac00}'..='\u{d7ff}'
            | '\u{f900}'..='\u{faff}'
            | '\u{ff66}'..='\u{ffdc}'
            | '\u{20000}'..='\u{3ffff}'
    )
}

/// Whether a character is a digit, or a letter of a script that separates words with spaces.
fn is_spaced(c: char) -> bool {
    c.is_alphanumeric() && !is_unspaced(c)
}

/// Whether a name whose last character is `last` can end before a text.
fn ends_name(last: char, after: &str) -> bool {
    let is_katakana = |c: char| matches!(c, 'ァ'..='ヺ' | 'ー');
    let is_thai_mark = |c: char| matches!(c, '\u{e31}' | '\u{e34}'..='\u{e3a}' | '\u{e47}'..='\u{e4e}');
    let rest = after.strip_prefix('.').unwrap_or_else(|| after.trim_start_matches(['_', '-']));
    if is_unspaced(last) && rest.len() == after.len() {
        return !after
            .starts_with(|c: char| c.is_numeric() || is_thai_mark(c) || (is_katakana(last) && is_katakana(c)));
    }
    !rest.starts_with(is_spaced) && !rest.starts_with(AT_SIGNS)
}

/// Whether a name is the start of an email address's domain, as in `田中@営業部.jp`. The texts precede its `@` and follow the name.
fn is_address(before: &str, after: &str) -> bool {
    let rest = || after.trim_start_matches(|c: char| c.is_alphanumeric() || c == '-');
    before.ends_with(char::is_alphanumeric)
        && rest().strip_prefix('.').is_some_and(|ending| ending.starts_with(char::is_alphabetic))
}

/// Whether an `@` after this text can start a mention. Underscores before it can be emphasis.
fn starts_mention(before: &str) -> bool {
    starts_word(before) || continues_list(before)
}

/// Whether a text ends with mentions that are each followed by a slash, as in `@ann/@Bob Lee/`. Any other slash belongs to a path.
#[must_use]
pub fn continues_list(before: &str) -> bool {
    std::iter::successors(before_listed(before), |text| before_listed(text)).take(LISTED_MAX).any(starts_word)
}

/// Removes a mention and a slash from the end of a text.
fn before_listed(text: &str) -> Option<&str> {
    let text = text.strip_suffix('/')?;
    let text = text.strip_suffix(' ').unwrap_or(text);
    // Emphasis can end after the mention, as in `**@ann**/`.
    let text = (0..3).fold(text, |text, _| text.strip_suffix(['*', '_', '~']).unwrap_or(text));
    let is_span = text.ends_with(')');
    let mut recent = text.char_indices().rev().take(NAME_MAX + ID_MAX + "@[]()".len());
    let (at, sign) =
        recent.find(|&(at, c)| if is_span { text[at..].starts_with("@[") } else { AT_SIGNS.contains(&c) })?;
    let is_mention =
        if is_span { span_at(text, at)?.whole.end == text.len() } else { is_name(&text[at + sign.len_utf8()..]) };
    is_mention.then_some(&text[..at])
}

/// Whether a text has the form of a username, or of a full name of up to four words.
fn is_name(text: &str) -> bool {
    let is_part = |word: &str| !word.is_empty() && word.chars().all(|c| c.is_alphanumeric() || "_'’-".contains(c));
    let (dotted, rest) = text.rsplit_once('.').unwrap_or(("", text));
    let mut words = rest.splitn(4, ' ');
    dotted.chars().all(|c| is_spaced(c) || "._-".contains(c))
        && words.next().is_some_and(is_part)
        && words.all(|word| is_part(word) && !word.starts_with(char::is_lowercase))
}

fn starts_word(before: &str) -> bool {
    let follows_word = before.chars().rev().take(4).find(|c| *c != '_').is_some_and(is_spaced);
    !follows_word && !before.ends_with(['@', '＠', '/', '='])
}

fn scan(text: &str) -> (Audience, Vec<Vec<&str>>) {
    let (mut audience, mut handles, mut at) = (Audience::default(), Vec::new(), 0);
    while let Some(first) = text[at..].chars().next() {
        let (before, rest) = text.split_at(at);
        let after = match first {
            '\\' | '`' | '~' => literal_at(before, rest).map(|literal| &rest[literal.len()..]),
            '@' | '＠' => {
                let span = leading_span(rest);
                let id =
                    span.as_ref().map(|span| &rest[span.id.clone()]).filter(|id| !matches!(*id, "me" | "." | ".."));
                let user = id.and_then(|id| UserId::new(id).ok());
                let users = &mut audience.mentions;
                users.extend(user.filter(|user| users.len() < MENTIONS_MAX && !users.contains(user)));
                audience.everyone |= everyone_at(before, rest).is_some();
                if handles.len() < MENTIONS_MAX {
                    let readings = mentioned_handles(before, &rest[first.len_utf8()..]);
                    if !readings.is_empty() && !handles.contains(&readings) {
                        handles.push(readings);
                    }
                }
                span.map(|span| &rest[span.whole.end..])
            }
            _ => {
                (starts_url(before, rest) && !is_listed_name(text, at)).then(|| &rest[bare_url(rest, &["]("]).len()..])
            }
        };
        at = after.map_or(at + first.len_utf8(), |after| text.len() - after.len());
    }
    (audience, handles)
}

/// Whether the dot at an offset is in a username that resembles a host, as in `@ann.lee/@bob`.
fn is_listed_name(text: &str, at: usize) -> bool {
    let Some(ending) = text[at..].strip_prefix('.') else { return false };
    let next = ending.trim_start_matches(|c: char| c.is_ascii_lowercase()).strip_prefix('/');
    next.is_some_and(|next| next.starts_with(AT_SIGNS) && continues_list(&text[..text.len() - next.len()]))
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// The mention of everyone that a text starts with, including its `@`. Underscores around it can be emphasis.
#[must_use]
pub fn everyone_at<'a>(before: &str, text: &'a str) -> Option<&'a str> {
    let name = text.strip_prefix(AT_SIGNS)?;
    let after = EVERYONE.iter().find_map(|word| name.strip_prefix(word))?;
    let continues = after.trim_start_matches(['_', '-']).starts_with(|c: char| is_spaced(c) || AT_SIGNS.contains(&c));
    let is_domain = after.strip_prefix('.').is_some_and(|rest| rest.starts_with(is_word));
    (starts_mention(before) && !continues && !is_domain).then_some(&text[..text.len() - after.len()])
}

/// Skips a code block whose fence is on a separate line, also in a quote or a list. It ends at the next fence, or with the text.
fn after_fenced_block<'a>(before: &str, text: &'a str, mark: char) -> Option<&'a str> {
    let is_prefix = |c: &char| c.is_ascii_digit() || " \t>*+.)-".contains(*c);
    let line_start = before.chars().rev().enumerate().find(|(count, c)| *count == 32 || !is_prefix(c));
    if line_start.is_some_and(|(_, c)| c != '\n') {
        return None;
    }
    let info = text.trim_start_matches(mark);
    let fence = &text[..text.len() - info.len()];
    let info = info.strip_prefix(' ').unwrap_or(info);
    let rest = info.trim_start_matches(|c| is_word(c) || "+#.-".contains(c));
    let is_opening = fence.len() >= 3 && info.len() - rest.len() <= 20;
    let mut body = rest.trim_start_matches([' ', '\t', '\r']).strip_prefix('\n').filter(|_| is_opening)?;
    while let Some((code, rest)) = body.split_once(fence) {
        body = rest.trim_start_matches(mark);
        let ends_line = body.trim_start_matches([' ', '\t']).chars().next().is_none_or(|c| matches!(c, '\n' | '\r'));
        let follows_word = code.strip_suffix(' ').is_some_and(|code| code.ends_with(|c: char| !c.is_whitespace()));
        if ends_line || (body.starts_with(' ') && !follows_word) {
            return Some(body);
        }
    }
    Some("")
}

/// Skips a run of backticks, and the code that it opens. Three or more enclose code anywhere, and fewer within a line.
fn after_backticks<'a>(before: &str, text: &'a str) -> &'a str {
    let code = text.trim_start_matches('`');
    let ticks = &text[..text.len() - code.len()];
    if ticks.len() >= 3 {
        if let Some((_, after)) = code.split_once(ticks) {
            return after.trim_start_matches('`');
        }
        // A block that starts a line and is never closed extends to the end.
        let starts_line = before.trim_end_matches([' ', '\t', '>']).chars().next_back().is_none_or(|c| c == '\n');
        let has_lines =
            code.split_once('\n').is_some_and(|(first, rest)| !first.contains('`') && !rest.trim().is_empty());
        return if starts_line && has_lines { "" } else { code };
    }
    let mut rest = code;
    while let Some(run) = rest.find(['`', '\n']).map(|at| &rest[at..]).filter(|run| run.starts_with('`')) {
        rest = run.trim_start_matches('`');
        if run.len() - rest.len() == ticks.len() {
            return rest;
        }
    }
    code
}

/// Whether a text starts with the first characters that identify a URL.
fn starts_url(before: &str, text: &str) -> bool {
    if !before.ends_with(is_word) {
        return ["://", "mailto:", "www."].iter().any(|start| text.starts_with(start));
    }
    let Some(ending) = text.strip_prefix('.') else { return text.starts_with("://") };
    let rest = ending.trim_start_matches(|c: char| c.is_ascii_lowercase());
    let port = rest.strip_prefix(':').filter(|port| port.starts_with(|c: char| c.is_ascii_digit()));
    let path = port.map_or(rest, |port| port.trim_start_matches(|c: char| c.is_ascii_digit()));
    (2..=24).contains(&(ending.len() - rest.len())) && path.starts_with(['/', '?', '#'])
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn handles_are_found_outside_code_urls_and_addresses() {
        let text =
            "@design, _@ops.eu_ and @営業. `@code` ann@example.com @a@b https://x.example/@url \\@escaped @design";
        assert_eq!(handles_of(text), [vec!["design"], vec!["ops.eu"], vec!["営業", "営"]]);
    }

    #[test]
    fn a_handle_needs_no_spaces_in_a_script_that_has_none() {
        for (text, expected) in [
            ("お願いします＠ops", &["ops"][..]),
            ("@opsさん", &["opsさん", "opsさ", "ops"]),
            ("请@ops看", &["ops看", "ops"]),
            ("@ops님", &["ops님", "ops"]),
            ("@チームへ", &["チームへ", "チーム"]),
            ("田中@ops.example", &["ops.example"]),
            ("田中@営業部.jp", &["営業部.jp"]),
            ("ann＠ops", &[]),
            ("＠ops.eu/＠dev", &["ops.eu", "dev"]),
        ] {
            assert_eq!(handles_of(text).concat(), expected, "{text}");
        }
    }

    proptest! {
        #[test]
        fn a_mention_before_any_text_counts(text in r"(@\[|\]\(|\)|`|```|~~~|@all|://|a\.bc/|\\|é|＠|さ|\n| |bob){0,24}") {
            let audience = audience_of(&format!("@here @[Ann](ann) {text}"));
            prop_assert!(audience.everyone && audience.mentions[0].as_str() == "ann");
        }
    }

    #[test]
    fn everyone_is_mentioned_only_by_a_whole_word_in_prose() {
        let mentioning = [
            "@X",
            "hi @X.",
            "(@X)",
            "**@X**",
            "_@X_",
            "@X: https://a.example/",
            "https://a.example/?q=1 @X",
            "<https://a.example/>@X",
            "https://a.example/。@X",
            "（https://a.example/x）@X",
            "「a.example/x」@X",
            "https://a.exampleを見て@X",
            "`code` @X",
            "a ` b\n@X `",
            "```\ncode\n```\n@X",
            "~~~\ncode\n~~~\n@X",
            "~~gone~~ @X",
            "a ``` b @X",
            "＠X",
            "お願いします@Xの皆さん",
            "请@X看",
            "@X님",
            "ฝาก@Xครับ",
            "@ops/@X",
            "**@ops**/@X",
            "@ann.lee/@X",
            "@Ann Lee/@[Bob @ home](bob) /@X",
        ];
        let other = [
            "me@X",
            "me＠X",
            "田中@X.example",
            "\\＠X",
            "@Xs",
            "@X.example",
            "ops+@X.example",
            "mailto:?to=@X",
            "a/@X",
            "a/@b/@X",
            "@ann see a/@X",
            "@ann Social.example/@X",
            "@田中さんsocial.example/@X",
            "ann@social.example/@X",
            "@X-hands",
            "@[@X](bob)",
            "https://social.example/search?q=@X",
            "https://social.example/#@X",
            "https://a.example/東京（映画）#@X",
            "[results](https://social.example/?a=1&b=@X)",
            "social.example/search?q=@X",
            "www.social.example:8080?q=@X",
            "`@X`",
            "\\@X",
            "``a ` @X``",
            "```@X```",
            "```sh\n@X\n```",
            "````\n```\n@X\n````",
            "```\n@X",
            "```make backup\n@X",
            "~~~\n@X\n~~~",
        ];
        for word in EVERYONE {
            for (texts, expected) in [(&mentioning[..], true), (&other[..], false)] {
                for text in texts.iter().map(|text| text.replace('X', word)) {
                    assert_eq!(audience_of(&text).everyone, expected, "{text}");
                }
            }
        }
    }

    #[test]
    fn users_are_mentioned_once_and_only_in_prose() {
        let named = |text: &str| audience_of(text).mentions.iter().map(ToString::to_string).collect::<Vec<_>>();
        assert_eq!(named("@[Bob](bob) @[B](bob) https://a.example @[a.b/c d](ann)!"), ["bob", "ann"]);
        assert!(named("`@[Bob](bob)` @[](bob) @[Me](me) @[x](a b) https://a.example/?q=@[Bob](bob)").is_empty());
    }
}
