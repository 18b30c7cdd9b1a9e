//! Mentions, and the marks that carry a message's root and mentions through encryption.
//!
//! Owns: writing a mention, and the syntax of the marks, which the TypeScript SDK shares.
//! Must not know: how messages are stored or sent.
//! Invariants: marks are invisible characters inside the encrypted text, so they are authenticated with it. A message without a
//! root, mentions or a forward has none.

use crate::readable::Extras;
use messenger_proto::ids::{MessageId, UserId};
use messenger_proto::mention_text::{self, NAME_MAX};

/// The message that the encrypted `reply_to` names is this message's root.
const REPLY: char = '\u{2063}';
const FORWARDED: char = '\u{2064}';
/// The mentions in the text count. In a slash command this mark is last, because bots expect the slash first.
const MENTIONING: char = '\u{2062}';

/// Returns the text that mentions a user in a message that is sent with
/// [`parse_mentions`](crate::messenger::SendOptions::parse_mentions).
#[must_use]
pub fn mention(user: &UserId, name: &str) -> String {
    let name: String = name.chars().filter(|c| !matches!(c, '[' | ']' | '`' | '\n')).take(NAME_MAX / 2).collect();
    format!("@[{}]({user})", if name.is_empty() { user.as_str() } else { &name })
}

/// Returns the first 50 users that a text mentions, and whether it mentions everyone.
pub(crate) fn mentions_of(text: &str) -> Extras {
    let audience = mention_text::audience_of(text);
    Extras { mentions: audience.mentions, mention_all: audience.everyone, ..Extras::default() }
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

    #[test]
    fn marks_have_the_layout_of_the_typescript_sdk() {
        assert_eq!(marked("hi", false, true), "hi");
        assert_eq!(marked("@all", true, true), "\u{2063}\u{2062}@all");
        assert_eq!(marked("@here", false, true), "\u{2062}@here");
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
