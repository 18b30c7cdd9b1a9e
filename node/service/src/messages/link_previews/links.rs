//! Finding the links in a message.
//!
//! Owns: which parts of a Markdown text are links that get a preview.
//! Must not know: whether a link may be fetched.
//! Invariants: a link is the one that the TypeScript SDK displays. Both are tested with `sdk/typescript/src/text/urls.json`.

use messenger_proto::link_previews::LINK_PREVIEWS_MAX;
use messenger_proto::url_text::{after_web_scheme, bare_url};
use pulldown_cmark::{CodeBlockKind, Event, LinkType, Parser, Tag};
use std::collections::BTreeMap;

/// Punctuation and markup that belong to the sentence if they are at the end of a link.
const TRAILING: &str = ".,:;!?…'*~’・〜～،؛؟।";
const BRACKETS: [(char, char); 3] = [('(', ')'), ('[', ']'), ('{', '}')];

/// The first distinct `http` and `https` links of a text, bare or labelled, except those in code.
pub(super) fn find(text: &str) -> Vec<String> {
    let mut found: BTreeMap<usize, String> = BTreeMap::new();
    // Bare links are searched for in the source, because the parser sees markup in characters such as `_` and `&`.
    let (mut prose, mut blanked_to) = (text.as_bytes().to_vec(), 0);
    for (event, range) in Parser::new(text).into_offset_iter() {
        match event {
            _ if range.start < blanked_to => continue,
            Event::Start(Tag::Link { link_type, dest_url, .. } | Tag::Image { link_type, dest_url, .. })
                if matches!(link_type, LinkType::Inline | LinkType::Autolink) && is_web(&dest_url) =>
            {
                found.insert(range.start, dest_url.into_string());
            }
            // Clients display indented text as prose. The parser does not report the code inside it.
            Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)) if !text[range.clone()].contains('`') => continue,
            Event::Code(_) | Event::Start(Tag::CodeBlock(_)) => {}
            _ => continue,
        }
        blanked_to = range.end;
        prose[range].fill(b' ');
    }
    add_bare_links(&String::from_utf8_lossy(&prose), &mut found);
    let mut urls = Vec::new();
    for url in found.into_values() {
        if urls.len() < LINK_PREVIEWS_MAX && !urls.contains(&url) {
            urls.push(url);
        }
    }
    urls
}

/// Adds the links in a text without code and labelled links, by their offsets.
fn add_bare_links(prose: &str, found: &mut BTreeMap<usize, String>) {
    // Whether a word of this line has begun with `_`, so that one at the end of a link can close emphasis.
    let (mut at, mut may_be_italic) = (0, false);
    while let Some(first) = prose[at..].chars().next() {
        let (before, rest) = prose.split_at(at);
        let starts_word = !before.ends_with(|c: char| c.is_ascii_alphanumeric());
        if starts_word && is_web(rest) {
            let url = trimmed(bare_url(rest, &["]("]), may_be_italic);
            if url.split_once("://").is_some_and(|(_, address)| !address.is_empty()) {
                found.insert(at, url.to_owned());
            }
            at += url.len();
            continue;
        }
        may_be_italic = match first {
            '\n' => false,
            '_' => may_be_italic || (starts_word && !before.ends_with(['_', '\\'])),
            _ => may_be_italic,
        };
        at += first.len_utf8();
    }
}

/// A link without the punctuation and the closing brackets of its sentence.
fn trimmed(mut url: &str, may_be_italic: bool) -> &str {
    let mut unopened =
        BRACKETS.map(|(open, close)| url.matches(close).count().saturating_sub(url.matches(open).count()));
    while let Some(last) = url.chars().next_back() {
        match BRACKETS.iter().position(|(_, close)| *close == last) {
            Some(bracket) if unopened[bracket] > 0 => unopened[bracket] -= 1,
            None if TRAILING.contains(last) || (last == '_' && may_be_italic) => {}
            _ => break,
        }
        url = &url[..url.len() - last.len_utf8()];
    }
    url
}

/// Whether a text begins with the scheme of a web address.
fn is_web(text: &str) -> bool {
    after_web_scheme(text).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn links_are_found_in_order_without_their_punctuation() {
        let cases: [(&str, &[&str]); 8] = [
            ("see https://a.test/x_y_z?a=1&b=2.", &["https://a.test/x_y_z?a=1&b=2"]),
            ("(https://a.test/A_(b)), [c](https://c.test)", &["https://a.test/A_(b)", "https://c.test"]),
            ("[https://shown.test](https://real.test) <http://b.test>", &["https://real.test", "http://b.test"]),
            (
                "**https://a.test** _https://b.test/x_ ~~https://c.test/y~~",
                &["https://a.test", "https://b.test/x", "https://c.test/y"],
            ),
            ("https://a.test/__init__/x", &["https://a.test/__init__/x"]),
            ("https://a.test https://a.test ftp://b.test [x](javascript://c) a@d.test", &["https://a.test"]),
            (
                "http://a.test http://b.test http://c.test http://d.test",
                &["http://a.test", "http://b.test", "http://c.test"],
            ),
            ("`https://a.test`\n```\nhttps://b.test\n```\nhttps://c.test\n~~~\nhttps://d.test", &["https://c.test"]),
        ];
        for (text, expected) in cases {
            assert_eq!(find(text), expected, "{text}");
        }
    }

    #[test]
    fn links_are_those_that_the_sdk_displays() {
        let path = std::env::var("CARGO_MANIFEST_DIR").unwrap() + "/../../sdk/typescript/src/text/urls.json";
        let cases: Vec<Vec<String>> = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
        for case in cases {
            assert_eq!(find(&case[0]), case[1..], "{}", case[0]);
            assert_eq!(messenger_proto::url_text::has_link(&case[0]), case.len() > 1, "{}", case[0]);
        }
    }

    proptest! {
        #[test]
        fn any_text_has_only_a_few_web_links(text in r"(https://a\.test/|[\[\]()<>`*_~!\n é/（）。を—🎉]|\PC){0,40}") {
            let urls = find(&text);
            prop_assert!(urls.len() <= LINK_PREVIEWS_MAX && urls.iter().all(|url| is_web(url)));
        }
    }
}
