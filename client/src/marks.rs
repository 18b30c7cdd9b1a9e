//! Mentions, and the marks that carry a message's root and mentions through encryption.
//!
//! Owns: the syntax of both, which the TypeScript SDK shares.
//! Must not know: how messages are stored or sent.
//! Invariants: marks are invisible characters inside the encrypted text, so they are authenticated with it. A message without a
//! root, mentions or a forward has none.

use crate::readable::Extras;
use messenger_proto::ids::{MessageId, UserId};
use std::ops::Range;

/// The message that the encrypted `reply_to` names is this message's root.
const REPLY: char = '\u{2063}';
const FORWARDED: char = '\u{2064}';
/// The mentions in the text count. In a slash command this mark is last, because bots expect the slash first.
const MENTIONING: char = '\u{2062}';
const MENTIONS_MAX: usize = 50;
const NAME_MAX: usize = 128;
const ID_MAX: usize = 64;

/// Returns the text that mentions a user in a message that is sent with
/// [`parse_mentions`](crate::messenger::SendOptions::parse_mentions).
#[must_use]
pub fn mention(user: &UserId, name: &str) -> String {
    let name: String = name.chars().filter(|c| !matches!(c, '[' | ']' | '`' | '\n')).take(NAME_MAX / 2).collect();
    format!("@[{}]({user})", if name.is_empty() { user.as_str() } else { &name })
}

/// Replaces code blocks and code spans with a space.
fn prose(mut text: &str) -> String {
    let mut prose = String::new();
    while let Some((before, rest)) = text.split_once('`') {
        let block = rest.strip_prefix("``").and_then(|inner| inner.split_once("```")).map(|(_, after)| after);
        let span = || rest.find(['`', '\n']).and_then(|end| rest[end..].strip_prefix('`'));
        let after = block.or_else(span);
        prose.push_str(before);
        prose.push(if after.is_some() { ' ' } else { '`' });
        text = after.unwrap_or(rest);
    }
    prose + text
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// Parses `@[name](id)` at a byte offset. Returns its range and its id.
fn mention_at(text: &str, start: usize) -> Option<(Range<usize>, &str)> {
    let rest = text[start..].strip_prefix("@[")?;
    let name = rest.char_indices().take(NAME_MAX + 1).find(|(_, c)| matches!(c, '[' | ']' | '\n'))?.0;
    let rest = rest[name..].strip_prefix("](").filter(|_| name > 0)?;
    let id = rest.char_indices().take(ID_MAX + 1).find(|(_, c)| !is_word(*c) && !matches!(c, '.' | '~' | '-'))?.0;
    let after = rest[id..].strip_prefix(')').filter(|_| id > 0)?;
    Some((start..text.len() - after.len(), &rest[..id]))
}

fn mentions_everyone(text: &str) -> bool {
    text.match_indices("@all").any(|(at, word)| {
        let joins_before = |c: char| c.is_alphanumeric() || matches!(c, '_' | '@' | '/');
        let joins_after = |c: char| c.is_alphanumeric() || matches!(c, '_' | '@' | '-');
        let after = &text[at + word.len()..];
        let is_domain = after.strip_prefix('.').is_some_and(|rest| rest.starts_with(is_word));
        !text[..at].ends_with(joins_before) && !after.starts_with(joins_after) && !is_domain
    })
}

/// Returns the first 50 users that a text mentions outside code, and whether it contains `@all`.
pub(crate) fn mentions_of(text: &str) -> Extras {
    let prose = prose(text);
    let (mut mentions, mut rest, mut end) = (Vec::new(), String::new(), 0);
    for (start, _) in prose.match_indices("@[") {
        let Some((range, id)) = mention_at(&prose, start).filter(|_| start >= end) else { continue };
        rest.push_str(&prose[end..start]);
        rest.push(' ');
        end = range.end;
        let user = UserId::new(id).ok().filter(|_| !matches!(id, "me" | "." | ".."));
        mentions.extend(user.filter(|user| mentions.len() < MENTIONS_MAX && !mentions.contains(user)));
    }
    rest.push_str(&prose[end..]);
    Extras { mentions, mention_all: mentions_everyone(&rest), ..Extras::default() }
}

/// Returns a text without its marks, and whether it has a given mark.
fn split(whole: &str) -> (&str, impl Fn(char) -> bool) {
    let rest = whole.trim_start_matches([MENTIONING, REPLY, FORWARDED]);
    let text = if rest.starts_with('/') { rest.trim_end_matches(MENTIONING) } else { rest };
    let (first, last) = (&whole[..whole.len() - rest.len()], &rest[text.len()..]);
    (text, move |mark| first.contains(mark) || last.contains(mark))
}

fn compose(given: &str, has_root: bool, is_forwarded: bool, parses_mentions: bool) -> String {
    let (text, _) = split(given);
    let is_mentioning = parses_mentions && !is_forwarded && mentions_of(text) != Extras::default();
    let is_command = text.starts_with('/');
    let marks = [(has_root, REPLY), (is_forwarded, FORWARDED), (is_mentioning && !is_command, MENTIONING)];
    let mut marked: String = marks.into_iter().filter_map(|(is_set, mark)| is_set.then_some(mark)).collect();
    marked.push_str(text);
    marked.extend((is_mentioning && is_command).then_some(MENTIONING));
    marked
}

/// Returns the text to encrypt. Marks in the given text are removed, so that a copied text cannot set them.
pub(crate) fn marked(text: &str, has_root: bool, parses_mentions: bool) -> String {
    compose(text, has_root, false, parses_mentions)
}

/// Returns the text to encrypt for a forwarded message.
pub(crate) fn forwarded(text: &str, has_root: bool) -> String {
    compose(text, has_root, true, false)
}

/// Returns the root of a decrypted message, if it is in a reply thread.
pub(crate) fn root_of(whole: &str, reply_to: Option<MessageId>) -> Option<MessageId> {
    reply_to.filter(|_| split(whole).1(REPLY))
}

/// Returns the text to encrypt for an edit, with the marks of the stored text.
pub(crate) fn edited(stored: &str, text: &str) -> String {
    let (_, has) = split(stored);
    compose(text, has(REPLY), has(FORWARDED), has(MENTIONING))
}

/// Returns a decrypted text without its marks, the message that it quotes, and what the marks stand for.
pub(crate) fn unmarked(whole: &str, reply_to: Option<MessageId>) -> (&str, Option<MessageId>, Extras) {
    let (text, has) = split(whole);
    let forwarded = has(FORWARDED);
    let mentions = if has(MENTIONING) && !forwarded { mentions_of(text) } else { Extras::default() };
    let (root_id, reply_to) = if has(REPLY) { (reply_to, None) } else { (None, reply_to) };
    (text, reply_to, Extras { root_id, forwarded, ..mentions })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    fn named(text: &str) -> (Vec<String>, bool) {
        let found = mentions_of(text);
        (found.mentions.iter().map(ToString::to_string).collect(), found.mention_all)
    }

    #[test]
    fn mentions_count_once_and_only_outside_code() {
        assert_eq!(named("@[Bob](bob) @[B](bob) @[Ann](ann)!"), (vec!["bob".into(), "ann".into()], false));
        assert_eq!(named("`@[Bob](bob)` ```\n@all\n``` @[](bob) @[Me](me) @[x](a b)"), (vec![], false));
        assert_eq!(named("a ` b\n@[Bob](bob) `"), (vec!["bob".into()], false));
    }

    #[test]
    fn everyone_is_mentioned_only_by_the_whole_word() {
        for text in ["@all", "hi @all.", "(@all)"] {
            assert!(named(text).1, "{text}");
        }
        for text in ["me@all", "@allow", "@all.example", "a/@all", "@all-hands", "@[@all](bob)"] {
            assert!(!named(text).1, "{text}");
        }
    }

    #[test]
    fn marks_have_the_layout_of_the_typescript_sdk() {
        assert_eq!(marked("hi", false, true), "hi");
        assert_eq!(marked("@all", true, true), "\u{2063}\u{2062}@all");
        assert_eq!(marked("/ping @all", false, true), "/ping @all\u{2062}");
        assert_eq!(marked("\u{2062}@all", false, false), "@all");
        assert_eq!(edited("\u{2063}\u{2064}old", "@all"), "\u{2063}\u{2064}@all");
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn any_text_survives_marking(text in "(@\\[|\\]\\(|\\)|`|```|@all|/|bob|é|\n| |\u{2062}|\u{2063}){0,24}", has_root: bool, parses: bool) {
            let whole = marked(&text, has_root, parses);
            let (plain, reply_to, extras) = unmarked(&whole, Some(MessageId(7)));
            prop_assert_eq!(plain, split(&text).0);
            prop_assert_eq!((extras.root_id.is_some(), reply_to.is_none()), (has_root, has_root));
            prop_assert_eq!(extras.mentions, if parses { mentions_of(plain).mentions } else { Vec::new() });
        }

        #[test]
        fn any_name_makes_a_mention(name in "\\PC{0,200}") {
            let bob = UserId::new("bob").unwrap();
            prop_assert_eq!(mentions_of(&mention(&bob, &name)).mentions, vec![bob]);
        }
    }
}
