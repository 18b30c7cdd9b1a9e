//! The `rich_text` block of a person's message.
//!
//! Owns: dividing the message's `text` into sections, quotes and code, and those into elements.
//! Must not know: Markdown, or who may be mentioned. Every `<` in the input begins a tag, because typed ones are escaped.
//! Invariants: the block has a mention or a link only where `text` has its tag. Lists and emoji remain text.

use serde_json::{Map, Value, json};

const FENCE: &str = "```";
/// The characters that can begin an element.
const MARKERS: [char; 5] = ['*', '_', '~', '`', '<'];
/// A text with more markers and quoted lines becomes one element, which bounds the size of the block.
const MARKERS_MAX: usize = 500;
/// The approximate size of an element's JSON without its text.
const ELEMENT_BYTES: usize = 64;

/// An estimate of the bytes that the elements of a stored text add to its message object.
pub(crate) fn elements_size(text: &str) -> usize {
    let starts = text.matches(MARKERS).count() + text.matches(['>', '@']).count() + text.matches("://").count();
    starts.min(MARKERS_MAX) * ELEMENT_BYTES
}

/// The `blocks` of a message with this `text`.
pub(super) fn blocks(text: &str) -> Value {
    let (mut parts, mut rest) = (Vec::new(), text);
    if text.matches(MARKERS).count() + text.matches("\n&gt;").count() > MARKERS_MAX {
        parts.push(literal("rich_text_section", std::mem::take(&mut rest)));
    }
    while let Some((before, opened)) = rest.split_once(FENCE)
        && let Some((code, after)) = opened.split_once(FENCE).filter(|(code, _)| !code.trim().is_empty())
    {
        add_prose(&mut parts, before);
        parts.push(literal("rich_text_preformatted", code.trim_matches(['\r', '\n'])));
        rest = after.strip_prefix('\n').unwrap_or(after);
    }
    add_prose(&mut parts, rest);
    if parts.is_empty() { json!([]) } else { json!([{ "type": "rich_text", "elements": parts }]) }
}

fn unescaped(text: &str) -> String {
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}

fn plain(text: &str) -> Value {
    json!({ "type": "text", "text": unescaped(text) })
}

fn literal(kind: &str, text: &str) -> Value {
    json!({ "type": kind, "elements": [plain(text)] })
}

/// Adds the sections and quotes of a text without code blocks.
fn add_prose(parts: &mut Vec<Value>, text: &str) {
    let lines: Vec<(&str, &str)> = text
        .split('\n')
        .map(|line| line.strip_prefix("&gt; ").map_or(("rich_text_section", line), |rest| ("rich_text_quote", rest)))
        .collect();
    for group in lines.chunk_by(|one, next| one.0 == next.0) {
        let (text, mut elements) = (group.iter().map(|line| line.1).collect::<Vec<_>>().join("\n"), Vec::new());
        add_elements(&mut elements, &tokens(&text), &[]);
        if !elements.is_empty() {
            parts.push(json!({ "type": group[0].0, "elements": elements }));
        }
    }
}

/// Divides a text into tags, code spans, sequences of one marker, and other text.
fn tokens(mut rest: &str) -> Vec<&str> {
    let mut all = Vec::new();
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '<' => rest.find('>').map_or(1, |end| end + 1),
            '`' => rest[1..].find('`').map_or(1, |end| end + 2),
            '*' | '_' | '~' => rest.len() - rest.trim_start_matches(first).len(),
            _ => rest.find(MARKERS).unwrap_or(rest.len()),
        };
        all.push(&rest[..length]);
        rest = &rest[length..];
    }
    all
}

/// The style that the token at `at` opens, and the position of its closing marker. It covers whole words of one line.
fn style_at(tokens: &[&str], at: usize) -> Option<(&'static str, usize)> {
    let (marker, name) = [("*", "bold"), ("_", "italic"), ("~", "strike")].into_iter().find(|it| it.0 == tokens[at])?;
    let end = at + 1 + tokens[at + 1..].iter().position(|token| *token == marker || token.contains('\n'))?;
    let is_styled = tokens[end] == marker
        && !tokens[at + 1].starts_with(char::is_whitespace)
        && !tokens[end - 1].ends_with(char::is_whitespace)
        && tokens[..at].last().is_none_or(|before| !before.ends_with(char::is_alphanumeric))
        && tokens.get(end + 1).is_none_or(|after| !after.starts_with(char::is_alphanumeric));
    is_styled.then_some((name, end))
}

/// A style does not contain its own marker, so the recursion has up to three levels.
fn add_elements(elements: &mut Vec<Value>, tokens: &[&str], styles: &[&str]) {
    let mut at = 0;
    while let Some(token) = tokens.get(at) {
        let between =
            |open: char, close: char| token.strip_prefix(open)?.strip_suffix(close).filter(|it| !it.is_empty());
        if let Some((style, end)) = style_at(tokens, at) {
            add_elements(elements, &tokens[at + 1..end], &[styles, &[style]].concat());
            at = end;
        } else if let Some(code) = between('`', '`') {
            push(elements, plain(code), &[styles, &["code"]].concat());
        } else {
            push(elements, between('<', '>').map_or_else(|| plain(token), of_tag), styles);
        }
        at += 1;
    }
}

/// Appends an element, and merges adjacent texts with the same styles.
fn push(elements: &mut Vec<Value>, mut element: Value, styles: &[&str]) {
    if !styles.is_empty() {
        let style: Map<String, Value> = styles.iter().map(|name| ((*name).to_owned(), Value::Bool(true))).collect();
        element["style"] = style.into();
    }
    if let Some(last) = elements.last_mut()
        && last["type"] == "text"
        && element["type"] == "text"
        && last["style"] == element["style"]
        && let Some(Value::String(text)) = last.get_mut("text")
    {
        text.push_str(element["text"].as_str().unwrap_or_default());
    } else {
        elements.push(element);
    }
}

fn of_tag(tag: &str) -> Value {
    let (target, label) = tag.split_once('|').unwrap_or((tag, ""));
    match target.split_at_checked(1) {
        Some(("@", id)) => json!({ "type": "user", "user_id": id }),
        Some(("#", id)) => json!({ "type": "channel", "channel_id": id }),
        Some(("!", range)) => match range.strip_prefix("subteam^") {
            Some(id) => json!({ "type": "usergroup", "usergroup_id": id }),
            None => json!({ "type": "broadcast", "range": range }),
        },
        _ if label.is_empty() => json!({ "type": "link", "url": unescaped(target) }),
        _ => json!({ "type": "link", "url": unescaped(target), "text": unescaped(label) }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    #[test]
    fn tags_and_styles_become_elements() {
        let expected = json!([
            { "type": "user", "user_id": "U1" },
            { "type": "channel", "channel_id": "C1" },
            { "type": "usergroup", "usergroup_id": "S1" },
            { "type": "broadcast", "range": "here" },
            { "type": "link", "url": "https://a.example/_?a&b", "text": "A", "style": { "bold": true, "italic": true } },
            { "type": "text", "text": "*a*", "style": { "code": true } },
        ]);
        let text = "<@U1><#C1|ops><!subteam^S1|@ops><!here>*_<https://a.example/_?a&amp;b|A>_*`*a*`";
        assert_eq!(blocks(text)[0]["elements"][0]["elements"], expected);
    }

    #[test]
    fn quotes_and_code_are_separate_parts() {
        let parts = [("rich_text_quote", "a\nb"), ("rich_text_preformatted", "*c*"), ("rich_text_section", "d")];
        let expected = parts.map(|(kind, text)| literal(kind, text));
        assert_eq!(blocks("&gt; a\n&gt; b\n```\n*c*\n```\nd")[0]["elements"], json!(expected));
    }

    #[test]
    fn other_text_is_one_element() {
        for text in ["show __init__.py a_b_c 2 * 3 * 4 `", "*a\nb*", "&lt;!here&gt;", &"*a* ".repeat(MARKERS_MAX)] {
            assert_eq!(blocks(text)[0]["elements"], json!([literal("rich_text_section", text)]));
        }
        assert_eq!(blocks(""), json!([]));
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn no_letter_is_lost_and_no_text_is_empty(text in r"([ \n*_~`é]|```|&gt; |<@U1>|<https://a\|é>){0,40}") {
            let json = blocks(&text).to_string();
            prop_assert_eq!(json.matches('é').count(), text.matches('é').count());
            prop_assert!(!json.contains("\"\""), "{}", json);
        }
    }
}
