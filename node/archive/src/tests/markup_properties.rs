//! Property tests of the conversion, with a fixed seed. A Markdown parser shows what clients display.

use crate::webhook_text;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const STYLES: [&str; 4] = ["bold", "italic", "strike", "code"];
const LITERAL: &str = r"([*_~`\\\[\]()<>&#|:;=+.!@ \n-]|[ab1é。]|&amp;|\]\(|    ){1,8}";
const MRKDWN: &str =
    r"([*_~`<>|@#!:& \n\r\\é👍a-c-]|```|:tada:|::skin-tone-2|&gt;|&lt;|https://|www\.|<@U1>|1\. ){0,40}";

/// The visible characters of a text, each with its bits of [`STYLES`]. `None` if it has a list, whose markers are not text.
fn displayed(markdown: &str) -> Option<Vec<(char, u8)>> {
    let (mut shown, mut style) = (Vec::new(), 0);
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH) {
        match event {
            Event::Start(Tag::Strong) | Event::End(TagEnd::Strong) => style ^= 1,
            Event::Start(Tag::Emphasis) | Event::End(TagEnd::Emphasis) => style ^= 2,
            Event::Start(Tag::Strikethrough) | Event::End(TagEnd::Strikethrough) => style ^= 4,
            Event::Text(text) => shown.extend(visible(&text, style)),
            Event::Code(text) => shown.extend(visible(&text, style | 8)),
            // Clients do not parse HTML, but this parser cannot disable it.
            Event::Start(Tag::List(_)) | Event::Html(_) | Event::InlineHtml(_) => return None,
            _ => {}
        }
    }
    Some(shown)
}

fn visible(text: &str, style: u8) -> impl Iterator<Item = (char, u8)> {
    text.chars().filter(|c| !c.is_whitespace() && *c != '\u{200b}').map(move |c| (c, style))
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: RngSeed::Fixed(62), ..ProptestConfig::default() })]

    #[test]
    fn rich_text_is_displayed_with_its_characters_and_styles(
        runs in prop::collection::vec((LITERAL, prop_oneof![Just(0_u8), 0..16_u8]), 1..6),
    ) {
        let element = |(text, bits): &(String, u8)| {
            let style: Value = STYLES.iter().enumerate().map(|(at, name)| (*name, (bits >> at) & 1 == 1)).collect();
            json!({"type": "text", "text": text, "style": style})
        };
        let section = json!({"type": "rich_text_section", "elements": runs.iter().map(element).collect::<Value>()});
        let markdown = webhook_text(&json!({"blocks": [{"type": "rich_text", "elements": [section]}]}));
        let expected: Vec<_> = runs.iter().flat_map(|(text, style)| visible(text, *style)).collect();
        prop_assert!(displayed(&markdown).is_none_or(|shown| shown == expected), "{:?}", markdown);
    }

    #[test]
    fn urls_and_code_survive_any_surrounding_text(
        around in prop::array::uniform2("([*_~ a:.]|:x:){0,6}"),
        path in "([*_~/=?&#@a.()-]|:x:){0,12}",
        code in r"a([*_~<>&@# \\a]|:x:|&amp;){0,12}a",
    ) {
        let ([before, after], url) = (around, format!("https://a.test/{path}"));
        let (tag, typed) = (escaped(&url), escaped(&code));
        let markdown = webhook_text(&json!({"text": format!("{before}<{tag}>{after} `{typed}`{after} ```{typed}```")}));
        for kept in [url, format!("`{code}`"), format!("```\n{code}\n```")] {
            prop_assert!(markdown.contains(&kept), "{:?}", markdown);
        }
    }

    #[test]
    fn no_text_causes_a_panic_or_loses_its_letters(text in MRKDWN) {
        let card = json!({"is_share": text.len().is_multiple_of(2), "text": text, "title": text, "fields": [{"title": text, "value": text}]});
        let parts = webhook_text(&json!({"blocks": [{"type": "markdown", "text": text}], "attachments": [card]}));
        prop_assert!(parts.matches('é').count() >= text.matches('é').count());
        let markdown = webhook_text(&json!({"text": text}));
        prop_assert_eq!(markdown.trim().is_empty(), text.trim().is_empty());
        prop_assert!(markdown.matches('é').count() >= text.matches('é').count().min(1), "{:?}", markdown);
    }
}

/// Quadratic work on one of these inputs would take minutes.
#[test]
fn long_repetitive_texts_are_converted_quickly() {
    let units = [
        "*a ",
        "*a* ",
        "_*~a~*_ ",
        "<",
        "<a",
        "`",
        "```a",
        "```a``` ",
        ":a",
        "&a",
        "\\ ",
        " ",
        "\n",
        "http://a&gt;",
        "www.)",
        "1. a\n",
        "[a](",
    ];
    for unit in units {
        let (text, start) = (unit.repeat(100_000 / unit.len()) + "a", Instant::now());
        assert!(webhook_text(&json!({"text": text})).contains('a'), "{unit:?}");
        assert!(start.elapsed() < Duration::from_secs(10), "{unit:?}");
    }
}
