//! Tests of the conversion of messages.

use super::*;
use crate::{Mentioned, Reason, webhook_text};
use serde_json::{Value, json};

fn assert_converted(cases: &[(&str, &str)]) {
    for (mrkdwn, markdown) in cases {
        assert_eq!(webhook_text(&json!({"text": mrkdwn})), *markdown, "{mrkdwn}");
    }
}

/// A Slack export of these messages, whose author is `ann` unless they name a bot.
fn slack(mut messages: Value) -> Export {
    for (at, message) in messages.as_array_mut().unwrap().iter_mut().enumerate() {
        message["ts"] = json!(at + 1);
        message["user"] = if message["bot_id"].is_null() { json!("U1") } else { Value::Null };
    }
    read(&zip(&[
        ("users.json", r#"[{"id": "U1", "name": "ann"}, {"id": "U2", "name": "bob"}]"#),
        ("channels.json", r#"[{"id": "C1", "name": "general"}]"#),
        ("general/2021-01-01.json", &messages.to_string().replace("CUT", r"\ud83d")),
        ("__uploads/F1/plan.txt", "plan"),
    ]))
}

fn mattermost(posts: &[Value]) -> Export {
    let mut lines =
        vec![json!({"type": "version", "version": 1}), json!({"type": "user", "user": {"username": "bob.b"}})];
    for post in posts {
        let mut post = post.clone();
        (post["channel"], post["user"], post["create_at"]) = (json!("c"), json!("ann"), json!(5));
        lines.push(json!({"type": "post", "post": post}));
    }
    read(lines.iter().map(Value::to_string).collect::<Vec<_>>().join("\n").as_bytes())
}

/// The texts of an export, with each mention as `{index}` or `{all}`.
fn texts(export: &Export) -> Vec<String> {
    let target =
        |target| Some(if let Mentioned::User(user) = target { format!("{{{user}}}") } else { "{all}".to_owned() });
    posts(export, 0).iter().map(|post| post.content.text_with(target)).collect()
}

fn report(export: &Export) -> Vec<(Reason, u64)> {
    export.skipped.0.iter().map(|(reason, tally)| (*reason, tally.count)).collect()
}

fn rich(parts: &Value) -> Value {
    json!([{"type": "rich_text", "elements": parts}])
}

fn section(text: &str) -> Value {
    json!({"type": "rich_text_section", "elements": [{"type": "text", "text": text}]})
}

#[test]
fn styles_keep_their_meaning() {
    assert_converted(&[
        ("*Note* _soon_ ~Monday~", "**Note** _soon_ ~~Monday~~"),
        ("*_both_* (*a b*), *Due:* `x` **two**", "**_both_** (**a b**), **Due:** `x` **two**"),
        ("*see <https://a.test|docs>*", "**see docs (<https://a.test>)**"),
        ("&gt; quoted\nnot quoted", "> quoted\n\nnot quoted"),
        ("&gt;&gt;&gt;a\n\nb", "> a\n>\n> b"),
        ("run ```make a\nmake b``` then\n```\nx\n```", "run\n```\nmake a\nmake b\n```\nthen\n```\nx\n```"),
        ("1. a\n2. b\n- c\nafter", "1. a\n2. b\n- c\n\nafter"),
    ]);
    assert_eq!(webhook_text(&json!({"text": "*a*", "mrkdwn": false})), r"\*a\*");
}

#[test]
fn italics_inside_a_word_are_distinct_from_literal_asterisks() {
    let run = |text: &str, is_italic: bool| json!({"type": "text", "text": text, "style": {"italic": is_italic}});
    let word = json!({"type": "rich_text_section", "elements": [run("un", false), run("do", true), run("ne", false)]});
    assert_eq!(webhook_text(&json!({"blocks": rich(&json!([word]))})), "un*\u{200b}do\u{200b}*ne");
}

#[test]
fn every_broadcast_becomes_a_mention_that_clients_recognize() {
    assert_converted(&[(
        "<!here> <!channel> <!everyone> <!group> `<!everyone>`",
        "@here @channel @all @all `@everyone`",
    )]);
}

#[test]
fn literal_text_is_escaped_only_where_it_would_be_markup() {
    for text in [
        "2 * 3 * 4, snake_case_name, *.rs and *.py, ~5 to ~10 min, C:\\dir, [x] (y), #7, a | b, R&D, it`s",
        "Vec<u8> 1 < 2 > 0 <> <a|b> <!-- c --> <\u{e9}>",
        "10:100:3 a::x::b a:b:c",
        "5551234567. Call me",
    ] {
        assert_converted(&[(text, text)]);
    }
    assert_converted(&[
        ("2*3*4 __init__", r"2\*3\*4 \_\_init\_\_"),
        ("# a\n---\n+ b\n2024. c", "\\# a\n\\---\n\\+ b\n2024\\. c"),
        ("@[Ann](u1) &amp;lt; &lt;std::io&gt;", r"@[Ann]\(u1) \&lt; \<std::io>"),
        ("¯\\_(ツ)_/¯", r"¯\\\_(ツ)\_/¯"),
        ("    indented", "\u{a0}\u{a0}\u{a0}\u{a0}indented"),
        ("&gt;", "\\>"),
    ]);
}

#[test]
fn links_and_code_are_unchanged() {
    assert_converted(&[
        (
            "<https://docs.example/:x:/s/a> https://docs.example/:x:/s/a.",
            "https://docs.example/:x:/s/a https://docs.example/:x:/s/a.",
        ),
        ("<https://a.test/?x=1&amp;y=2|Build &lt;7&gt; :x:>", "Build <7> ❌ (https://a.test/?x=1&y=2)"),
        ("https://a.test/*b*/_c_", "<https://a.test/*b*/_c_>"),
        ("<https://a.test>です", "<https://a.test>です"),
        ("<mailto:a@b.test|a@b.test> <http://c.test|c.test> www.d.test/:x:/", "a@b.test http://c.test www.d.test/:x:/"),
        ("`*a* :x: &lt;b&gt; <http://c.test|c.test>`", "`*a* :x: <b> c.test`"),
        ("```~a~ :x:\n&gt; <https://a.test>```", "```\n~a~ :x:\n> https://a.test\n```"),
        ("<@U1> <@U1|ann> <#C1|ops> <!here|@here> <!subteam^S1|@dba>", "@U1 @ann #ops @here @dba"),
        ("<!date^1392734382^{date} at {time}|Feb 18, 2014>", "Feb 18, 2014"),
    ]);
}

#[test]
fn emoji_have_slacks_names() {
    assert_converted(&[
        (":male-technologist: :rain_cloud: :large_green_square: :satellite: :email:", "👨‍💻 🌧️ 🟩 🛰️ ✉️"),
        (":tada::wave::skin-tone-2::flag-se: thanks:smile: :robot: :a_b:", "🎉👋🏻🇸🇪 thanks😄 :robot: :a_b:"),
        (":male-technologist::skin-tone-4: :point_up::skin-tone-6: :handshake::skin-tone-2-6:", "👨🏽‍💻 ☝🏿 🫱🏻‍🫲🏿"),
    ]);
}

#[test]
fn rich_text_replaces_the_text_that_slack_derived_from_it() {
    let list = |style, indent, texts: &[&str]| {
        let elements: Vec<_> = texts.iter().map(|text| section(text)).collect();
        json!({"type": "rich_text_list", "style": style, "indent": indent, "elements": elements})
    };
    let blocks = rich(&json!([
        {"type": "rich_text_section", "elements": [
            {"type": "text", "text": "Note ", "style": {"bold": true}}, {"type": "text", "text": "*a* :x: CUT "},
            {"type": "user", "user_id": "U2"}, {"type": "text", "text": " "}, {"type": "broadcast", "range": "here"},
            {"type": "text", "text": " "}, {"type": "emoji", "name": "wave", "skin_tone": 2}, {"type": "text", "text": "\n"}]},
        list("ordered", 0, &["a"]), list("bullet", 1, &["b", "c"]),
        {"type": "rich_text_quote", "elements": [{"type": "text", "text": "q", "style": {"code": true}}]},
        {"type": "rich_text_preformatted", "elements": [{"type": "text", "text": "```\n"}, {"type": "link", "url": "https://a.test"}]},
    ]));
    let expected =
        "**Note** \\*a\\* :x: \u{fffd} {1} {all} 👋🏻\n1. a\n   - b\n   - c\n> `q`\n\n````\n```\nhttps://a.test\n````";
    assert_eq!(texts(&slack(json!([{"text": "derived", "blocks": blocks}]))), [expected]);
}

#[test]
fn mentions_are_found_outside_code_and_links() {
    let export = slack(json!([{"text": "é <@U2> `<@U2>` <!channel> <@U9> <!subteam^S1|@ops> @bob <#C1> :shipit:"}]));
    assert_eq!(texts(&export), ["é {1} `@bob` {all} @U9 @ops @bob #general :shipit:"]);
    assert!(transcript(&export, 0)[0].starts_with("ann: é @bob `@bob` @channel"));
    assert_eq!(report(&export), [(Reason::MentionUnlinked, 2), (Reason::EmojiMissing, 1)]);
    let kept = "`@bob.b :x:` a@bob.b @nobody https://a.test/_a_/:x:/?q=@all [:x:](b/:x:)\n\n~~~\n@all :x:\n~~~\n\n    :x:\n\n*a*";
    let export =
        mattermost(&[json!({"message": format!("@Bob.B. @here :satellite::hugs: :+1_light_skin_tone: {kept}")})]);
    assert_eq!(texts(&export), [format!("{{0}}. {{all}} 🛰️🤗 👍🏻 {kept}")]);
    let listed = mattermost(&[json!({"message": "@here/@bob.b a/@bob.b"})]);
    assert_eq!(texts(&listed), ["{all}/{0} a/@bob.b"]);
}

#[test]
fn posts_of_apps_keep_their_content() {
    let cell = |text| json!({"type": "raw_text", "text": text});
    let export = slack(json!([
        {"bot_id": "B1", "text": "Deploy finished", "blocks": [
            {"type": "section", "text": {"type": "mrkdwn", "text": "*v2* is live"},
             "accessory": {"type": "image", "image_url": "https://a.test/1.png", "alt_text": "graph"}},
            {"type": "table", "rows": [[cell("Host")], [cell("a|b"), rich(&json!([section("up\n2")]))[0]]]},
            {"type": "actions", "elements": [{"type": "button", "text": {"type": "plain_text", "text": "Retry"}}]}]},
        {"bot_id": "B1", "text": "", "attachments": [
            {"fallback": "f", "fields": [{"title": "Order", "value": 4711}], "image_url": "https://a.test/2.png", "footer": "shop",
             "actions": [{"type": "button", "text": "Open", "url": "https://a.test/4711"}]},
            {"from_url": "https://a.test", "text": "preview"}]},
    ]));
    let expected = [
        "Deploy finished\n**v2** is live\ngraph (https://a.test/1.png)\n\n| Host | |\n| --- | --- |\n| a\\|b | up 2 |",
        "Order: 4711\nhttps://a.test/2.png\nOpen (https://a.test/4711)\nshop",
    ];
    assert_eq!(texts(&export), expected);
    assert_eq!(
        report(&export),
        [(Reason::UnsupportedContent, 1), (Reason::LinkPreview, 1), (Reason::PictureLinked, 2)]
    );
}

#[test]
fn the_text_beside_blocks_is_kept_unless_they_repeat_it() {
    let blocks = json!([{"type": "section", "text": {"type": "mrkdwn", "text": "*Build 7* passed"}}]);
    for (text, first) in [("Build 7 passed", ""), ("This content can't be displayed.", ""), ("Build 8", "Build 8\n")] {
        assert_eq!(webhook_text(&json!({"text": text, "blocks": blocks})), format!("{first}**Build 7** passed"));
    }
}

#[test]
fn a_forwarded_message_is_a_quote_with_its_author_and_files() {
    let export = slack(json!([{"text": "FYI", "attachments": [{
        "is_share": true, "from_url": "https://a.test/p1", "author_name": "Bob B", "channel_name": "ops",
        "text": "I *quit*, <!here>\n&gt; really", "files": [{"id": "F1", "name": "plan.txt"}]}]}]));
    let quote = "FYI\n> Forwarded from Bob B in #ops:\n> I **quit**, @here\n> > really";
    assert_eq!(
        (texts(&export), transcript(&export, 0)),
        (vec![quote.to_owned()], vec![format!("ann: {quote} [plan.txt=plan]")])
    );
    assert_eq!(report(&export), [(Reason::ForwardQuoted, 1)]);
}

#[test]
fn a_post_that_format_8_skipped_does_not_shift_the_stamps_of_others() {
    let card = |card| json!({"props": {"attachments": [card]}});
    let export = mattermost(&[
        card(json!({"image_url": "https://a.test/1"})),
        card(json!({"text": "a"})),
        json!({"message": "b"}),
    ]);
    assert_eq!(texts(&export), ["a", "b", "https://a.test/1"]);
    assert_eq!(export.stamps(0).map(|stamp| stamp.counter).collect::<Vec<_>>(), [0, 1, 2]);
}

#[test]
fn a_url_ends_at_full_width_punctuation_unless_it_is_in_a_tag() {
    assert_converted(&[
        ("（https://a.test/x）です。", "（<https://a.test/x>）です。"),
        ("https://a.testを見て", "<https://a.test>を見て"),
        ("<https://a.test/はい、いいえ>", "<https://a.test/はい、いいえ>"),
    ]);
}
