//! The text that a person typed, as apps receive it in messages and slash commands.
//!
//! Owns: the few parts that are translated: mentions, links, and bold or struck words.
//! Must not know: Markdown's other syntax. Apps parse this text as commands, so file names, patterns and lists must not change.
//! Invariants: every other character is kept, apart from the escaping of `<`, `>` and `&`. Typed text cannot become a broadcast tag
//! unless its message mentioned everyone.

use super::mrkdwn::{Tags, address, channel_reference, escaped, is_address, leading_broadcast, leading_url};
use crate::ids;
use messenger_base::api::card::URL_MAX;
use messenger_integrations::slack_apps::App;
use messenger_proto::error::Refusal;
use messenger_proto::ids::UserId;
use messenger_proto::mention_text;
use messenger_service::actor::Actor;
use messenger_service::users::profiles;
use std::collections::BTreeMap;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Message,
    /// A command with `should_escape`.
    EscapedCommand,
    /// Any other command, which has no tags.
    PlainCommand,
}

struct Converter<'a> {
    form: Form,
    tags: Tags<'a>,
    usernames: BTreeMap<UserId, String>,
}

/// The number of bytes that were read, and their replacement.
type Piece = Option<(usize, String)>;

/// Converts the text of a person's message.
pub(super) fn message_text(text: &str, tags: Tags<'_>) -> String {
    Converter { form: Form::Message, tags, usernames: BTreeMap::new() }.convert(text)
}

/// Converts the arguments of a slash command.
pub(crate) async fn command_text(
    bot: Actor<'_>,
    app: &App,
    arguments: &str,
    should_escape: bool,
) -> Result<String, Refusal> {
    let users = mention_text::audience_of(arguments).mentions;
    let seen = if users.is_empty() { Vec::new() } else { profiles::without_presence(bot, &users).await? };
    let usernames = seen.into_iter().filter_map(|seen| Some((seen.user, seen.profile.username?.text))).collect();
    let form = if should_escape { Form::EscapedCommand } else { Form::PlainCommand };
    let tags = Tags { has_short_ids: app.has_short_ids(), ..Tags::default() };
    Ok(Converter { form, tags, usernames }.convert(arguments))
}

/// The label and the URL of the `[label](url)` with which a text begins.
fn leading_link(text: &str) -> Option<(&str, &str)> {
    let rest = text.strip_prefix('[')?;
    let (label, rest) = rest.split_at(rest.find(['[', ']', '\n'])?);
    let (rest, mut depth) = (rest.strip_prefix("](").filter(|rest| is_address(rest))?, 0_usize);
    for (at, c) in rest.char_indices().take(URL_MAX).take_while(|(_, c)| !c.is_whitespace()) {
        match c {
            ')' if depth == 0 => return Some((label, &rest[..at])),
            ')' => depth -= 1,
            '(' => depth += 1,
            _ => {}
        }
    }
    None
}

/// A URL in angle brackets.
fn autolink(text: &str) -> Piece {
    let rest = text.strip_prefix('<').filter(|rest| is_address(rest))?;
    let (url, after) = rest.split_at(rest.find(|c: char| c.is_whitespace() || matches!(c, '<' | '>'))?);
    after.starts_with('>').then(|| (url.len() + 2, format!("<{}>", address(url))))
}

impl Converter<'_> {
    fn convert(&self, text: &str) -> String {
        let (mut out, mut at) = (String::with_capacity(text.len()), 0);
        while let Some(first) = text[at..].chars().next() {
            let (before, rest) = text.split_at(at);
            if let Some((length, replacement)) = self.piece(first, before, rest) {
                out.push_str(&replacement);
                at += length;
            } else {
                out.push(first);
                at += first.len_utf8();
            }
        }
        if self.form == Form::PlainCommand { out.replace("<!", "&lt;!") } else { out }
    }

    fn piece(&self, first: char, before: &str, rest: &str) -> Piece {
        let has_tags = self.form != Form::PlainCommand;
        if let Some(literal) = mention_text::literal_at(before, rest) {
            return Some((literal.len(), if has_tags { escaped(literal) } else { literal.to_owned() }));
        }
        match first {
            '@' | '＠' => self.user(rest).or_else(|| self.tags.group(before, rest)).or_else(|| {
                let (word, tag) = leading_broadcast(before, rest).filter(|_| self.tags.everyone)?;
                Some((word.len(), tag.to_owned()))
            }),
            '[' => self.link(rest),
            '*' | '~' if self.form == Form::Message => self.style(before, rest),
            'h' if has_tags && !before.ends_with(|c: char| c.is_ascii_alphanumeric() || c == '/') => {
                // The marker that closes a style is not part of the URL.
                let url = leading_url(rest)?.trim_end_matches(|c: char| "*_~".contains(c) && before.ends_with(c));
                Some((url.len(), format!("<{}>", address(url))))
            }
            '<' | '>' | '&' if has_tags => autolink(rest).or_else(|| Some((1, escaped(&rest[..1])))),
            _ => None,
        }
    }

    fn user(&self, text: &str) -> Piece {
        let span = mention_text::leading_span(text)?;
        let user = UserId::new(&text[span.id]).ok()?;
        // This is the user's `name` in `users.info`.
        let name = self.usernames.get(&user).map_or(user.as_str(), String::as_str);
        let mention = match self.form {
            Form::Message => format!("<@{}>", ids::user(&user)),
            Form::EscapedCommand => format!("<@{}|{}>", ids::user(&user), escaped(name)),
            Form::PlainCommand => format!("@{name}"),
        };
        Some((span.whole.end, mention))
    }

    fn link(&self, text: &str) -> Piece {
        let (label, url) = leading_link(text)?;
        let link = match (self.form, channel_reference(label, url)) {
            (Form::PlainCommand, channel) => format!("#{}", channel?.1),
            (_, Some((thread, name))) => self.tags.channel(thread, &escaped(&name)),
            _ if label.is_empty() || label == url => format!("<{}>", address(url)),
            _ => format!("<{}|{}>", address(url), escaped(label)),
        };
        Some((label.len() + url.len() + "[]()".len(), link))
    }

    /// Whole words between `**` or `~~`. They do not contain their marker, so the recursion has up to two levels.
    fn style(&self, before: &str, text: &str) -> Piece {
        let starts_word = before.chars().next_back().is_none_or(|c| c.is_whitespace() || "(_".contains(c));
        let marker = ["**", "~~"].into_iter().find(|marker| starts_word && text.starts_with(marker))?;
        let (words, after) = text[2..].split_once(marker)?;
        let is_edge = |c: char| !c.is_whitespace() && c != '/' && !marker.contains(c);
        let is_styled = words.starts_with(is_edge)
            && words.ends_with(is_edge)
            && !words.contains('\n')
            && words.matches('`').count().is_multiple_of(2)
            && !after.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '/');
        is_styled.then(|| (words.len() + 4, format!("{0}{1}{0}", &marker[1..], self.convert(words))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    const MARKUP: &str =
        r"([ \n*_~`<>&!@＠#|()é\[\]\\:-]|a|\*\*|```|https://a|@here|<!here>|\]\(a\)|\]\(https://a\)){0,40}";

    fn convert(form: Form, text: &str) -> String {
        let usernames = BTreeMap::from([(UserId::new("ann").unwrap(), "ann.b".to_owned())]);
        Converter { form, tags: Tags::default(), usernames }.convert(text)
    }

    #[test]
    fn commands_for_bots_arrive_as_typed() {
        for text in [
            "show __init__.py",
            "[a]: b",
            "ls *test* **/a/** src/**/b/**/c",
            "f(**a, **b) 2**3**4",
            r"grep a\.b\* \\host\share",
            "# one\n- two\n7. three\n7. four\n\n\n    five\n---",
            "```sh\n**a** https://a.example @[Ann](ann)\n```",
            "a[0](b)",
        ] {
            assert_eq!(convert(Form::Message, text), text);
        }
    }

    #[test]
    fn mentions_links_and_styles_are_translated() {
        for (text, expected) in [
            ("**~~@[Ann](ann)~~** &amp; `a<b`", "*~<@U1616E6E>~* &amp;amp; `a&lt;b`"),
            ("**https://a.example** _https://b.example_", "*<https://a.example>* _<https://b.example>_"),
            ("[A](https://a.example/b_(c)) <https://b.example>.", "<https://a.example/b_(c)|A> <https://b.example>."),
            ("@here `@here`", "<!here> `@here`"),
        ] {
            assert_eq!(message_text(text, Tags { everyone: true, ..Tags::default() }), expected);
        }
    }

    #[test]
    fn a_command_names_users_and_channels() {
        let typed =
            "@[Ann B](ann) [#Ops](https://a.example/#/t/00000000-0000-0000-0000-00000000000a) **a** < <!channel> @here";
        assert_eq!(convert(Form::PlainCommand, typed), "@ann.b #ops **a** < &lt;!channel> @here");
        let expected = "<@U1616E6E|ann.b> <#C0000000000000000000000000000000A|ops> **a** &lt; &lt;!channel&gt; @here";
        assert_eq!(convert(Form::EscapedCommand, typed), expected);
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn other_text_is_only_escaped(text in r"([ \t\r\n_`<>&;#|()é1.:+=\[\]\\-]|a|\*a|~a|@a|&lt;){0,60}") {
            prop_assert_eq!(convert(Form::Message, &text), escaped(&text));
            prop_assert_eq!(&convert(Form::PlainCommand, &text), &text);
        }

        #[test]
        fn typed_text_never_becomes_a_broadcast_or_a_broken_tag(text in MARKUP) {
            for form in [Form::Message, Form::EscapedCommand, Form::PlainCommand] {
                let converted = convert(form, &text);
                let brackets: String = converted.chars().filter(|c| matches!(c, '<' | '>')).collect();
                prop_assert!(form == Form::PlainCommand || brackets.replace("<>", "").is_empty(), "{}", converted);
                prop_assert!(!converted.contains("<!"), "{}", converted);
            }
        }

        #[test]
        fn no_letter_is_lost(text in MARKUP) {
            let text = text.replace("@[", "@ [");
            prop_assert_eq!(convert(Form::Message, &text).matches('é').count(), text.matches('é').count());
        }
    }
}
