//! Parser for the bodies that tools send to Slack's incoming webhooks.
//!
//! Owns: finding the JSON in a body, and the limits on its text.
//! Must not know: the thread, the secret, or Slack's syntax.
//! Invariants: the content type is not used, because tools often send a wrong one. Unknown members are ignored. The work is
//! linear in the size of the body, and a payload that is too large is rejected before it is converted.

use messenger_base::api::error::{ApiError, FieldError};
use messenger_integrations::cards::block_kit::card_of_webhook;
use messenger_integrations::incoming_webhooks::Post;
use messenger_proto::error::ErrorCode;
use messenger_proto::limits::CIPHERTEXT_MAX;
use percent_encoding::percent_decode_str;
use serde_json::Value;
use std::fmt::Write;

const FORM_FIELD: &str = "payload=";

/// Returns the message to post.
pub(crate) fn message(body: &[u8]) -> Result<Post, ApiError> {
    let invalid = |detail| ApiError::new(ErrorCode::InvalidRequest, detail);
    let body = str::from_utf8(body).map_err(|_| invalid("The body is not valid UTF-8."))?;
    let payload = payload(body.trim_start_matches('\u{feff}').trim_start())
        .ok_or_else(|| invalid("The body must be a JSON object, or a form with one in `payload`."))?;
    messenger_archive::check_message_size(&payload).map_err(|error| too_long(error.member, error.problem()))?;
    let text = messenger_archive::webhook_text(&payload);
    if text.is_empty() {
        return Err(ApiError::field("text", "is required unless blocks or attachments contain text"));
    }
    if text.len() > CIPHERTEXT_MAX {
        let members = ["attachments", "blocks", "text"];
        let largest = members.into_iter().max_by_key(|member| payload[*member].to_string().len()).unwrap_or("text");
        return Err(too_long(largest, format!("must be at most {CIPHERTEXT_MAX} bytes")));
    }
    let may_broadcast = has_broadcast(&payload) || payload["link_names"] == true || payload["link_names"] == 1;
    Ok(Post { text, may_broadcast, card: card_of_webhook(&payload) })
}

fn too_long(member: &str, problem: String) -> ApiError {
    let error = ApiError::new(ErrorCode::CiphertextTooLarge, "The message is longer than 65,536 bytes.");
    error.with_fields(vec![FieldError::new(member, problem)])
}

/// Whether a value uses Slack's syntax for a mention of everyone or of a group. Relayed text, such as a commit message with `@all`, does not.
/// The JSON parser limits the depth.
fn has_broadcast(value: &Value) -> bool {
    match value {
        Value::String(text) => {
            ["<!here", "<!channel", "<!everyone", "<!group", "<!subteam"].iter().any(|tag| text.contains(tag))
        }
        Value::Array(items) => items.iter().any(has_broadcast),
        Value::Object(members) => value["type"] == "broadcast" || members.values().any(has_broadcast),
        _ => false,
    }
}

fn payload(body: &str) -> Option<Value> {
    if body.starts_with('{') {
        return object(body);
    }
    if body.starts_with("--") {
        return object(multipart_field(body)?.trim_start_matches('\u{feff}'));
    }
    // `curl -d 'payload={...}'` sends the JSON without encoding it.
    let unencoded = || object(body.strip_prefix(FORM_FIELD)?);
    let encoded = || object(&form_decoded(body.split('&').find_map(|field| field.strip_prefix(FORM_FIELD))?)?);
    // An encoder always escapes the opening brace. Without one, `+` and `%` are literal.
    unencoded().or_else(encoded)
}

/// The `payload` field of a `multipart/form-data` body, whose first line is its boundary.
fn multipart_field(body: &str) -> Option<&str> {
    let (boundary, parts) = body.split_once("\r\n")?;
    let is_name = |parameter: &str| matches!(parameter.trim(), "name=\"payload\"" | "name=payload");
    let names_payload = |header: &str| {
        let (name, value) = header.split_once(':').unwrap_or_default();
        name.eq_ignore_ascii_case("content-disposition") && value.split(';').any(is_name)
    };
    let delimiter = format!("\r\n{}", boundary.trim_end());
    let mut parts = parts.split(&delimiter).filter_map(|part| part.split_once("\r\n\r\n"));
    parts.find(|(headers, _)| headers.lines().any(names_payload)).map(|(_, value)| value)
}

fn object(json: &str) -> Option<Value> {
    let parsed = serde_json::from_str(json).or_else(|_| serde_json::from_str(&escape_controls(json)));
    parsed.ok().filter(Value::is_object)
}

/// Escapes the literal line breaks and tabs that shell scripts interpolate into JSON strings.
fn escape_controls(json: &str) -> String {
    let (mut escaped, mut in_string, mut after_backslash) = (String::with_capacity(json.len()), false, false);
    for c in json.chars() {
        if in_string && c < ' ' {
            let _ = write!(escaped, "\\u{:04x}", u32::from(c));
        } else {
            escaped.push(c);
        }
        in_string ^= c == '"' && !after_backslash;
        after_backslash = in_string && c == '\\' && !after_backslash;
    }
    escaped
}

fn form_decoded(value: &str) -> Option<String> {
    Some(percent_decode_str(&value.replace('+', " ")).decode_utf8().ok()?.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    fn message_text(body: &[u8]) -> Result<String, ApiError> {
        message(body).map(|post| post.text)
    }

    fn text(body: &str) -> String {
        message_text(body.as_bytes()).unwrap()
    }

    #[test]
    fn the_json_is_found_in_every_form_that_tools_send() {
        for body in [
            "{\"text\":\"1+1 & 50%\\n\u{e9}\",\"channel\":\"#ops\",\"icon_emoji\":\":x:\",\"attachments\":null}",
            "\u{feff} {\"text\": \"1+1 & 50%\n\u{e9}\"}\r\n",
            "payload={\"text\":\"1+1 & 50%\\n\u{e9}\"}",
            "token=x&payload=%7B%22text%22%3A%221%2B1+%26+50%25%5Cn%C3%A9%22%7D",
            "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"payload\"\r\n\r\n{\"text\":\"no\"}\r\n\
             --b\r\nContent-Type: text/plain\r\ncontent-disposition: form-data; name=payload\r\n\r\n\
             {\"text\":\"1+1 & 50%\\n\u{e9}\"}\r\n--b--\r\n",
        ] {
            assert_eq!(text(body), "1+1 & 50%\n\u{e9}", "{body}");
        }
        assert_eq!(text(r#"{"text":42}"#), "42");
    }

    #[test]
    fn an_attachment_shows_its_details_or_else_its_fallback() {
        let alert = json!({ "text": "", "attachments": [
            {
                "fallback": "[FIRING:1] DiskFull | https://am.example/#/alerts", "color": "danger",
                "title": "[FIRING:1] DiskFull", "title_link": "https://am.example/#/alerts", "text": "db-1 is &gt; 95%",
                "fields": [{ "title": "Severity", "value": "page", "short": true }], "footer": "",
            },
            { "fallback": "Pipeline <https://git.example/7|#7> passed" },
        ]});
        let expected = "[FIRING:1] DiskFull (https://am.example/#/alerts)\ndb-1 is > 95%\nSeverity: page\n\
            Pipeline #7 (https://git.example/7) passed";
        assert_eq!(text(&alert.to_string()), expected);
    }

    #[test]
    fn blocks_become_lines_without_repeating_the_summary() {
        let label = |text: &str| json!({ "type": "plain_text", "text": text });
        let run = [json!({ "type": "text", "text": "a <b> " }), json!({ "type": "emoji", "name": "tada" })];
        let release = json!({ "text": "Release 2", "blocks": [
            { "type": "header", "text": label("Release 2 <@all>") },
            { "type": "divider" },
            { "type": "section", "fields": [{ "type": "mrkdwn", "text": "*By* <@U1|ann>" }] },
            { "type": "context", "elements": [{ "type": "image", "alt_text": "logo" }, label("main")] },
            { "type": "actions", "elements": [{ "text": label("Logs"), "url": "https://ci.example" }, { "text": label("No") }] },
            { "type": "rich_text", "elements": [{ "type": "rich_text_section", "elements": run }] },
        ]});
        let expected = "**Release 2 \\<@all>**\n\n---\n\n**By** @ann\nmain\nlogo\nLogs (https://ci.example)\na <b> 🎉";
        assert_eq!(text(&release.to_string()), expected);
    }

    #[test]
    fn tables_action_links_styles_and_emoji_are_converted() {
        let row = |text: &str| json!([{ "type": "raw_text", "text": text }]);
        let payload = json!({
            "text": "*Note* ~Monday~ :rain_cloud:",
            "blocks": [{ "type": "table", "rows": [row("Host"), row("db-1")] }],
            "attachments": [{ "actions": [{ "type": "button", "text": "Open", "url": "https://ci.example/:x:/7" }] }],
        });
        let expected = "**Note** ~~Monday~~ 🌧️\n\n| Host |\n| --- |\n| db-1 |\n\nOpen (https://ci.example/:x:/7)";
        assert_eq!(text(&payload.to_string()), expected);
    }

    #[test]
    fn the_label_of_a_link_mentions_no_one() {
        let mentions = |text: &str| {
            let post = message(json!({ "text": text, "link_names": true }).to_string().as_bytes()).unwrap();
            post.may_broadcast && messenger_proto::mention_text::audience_of(&post.text).everyone
        };
        assert!(mentions("@all <https://a.example|docs>"));
        assert!(!mentions("<https://a.example|@all>") && !mentions("<https://a.example|ask *@here* now>"));
        assert!(mentions("確認＠allさん") && !mentions("<https://a.example|確認＠allさん>"));
    }

    #[test]
    fn a_body_without_usable_text_is_rejected() {
        let deep = format!("{{\"blocks\":{}", "[".repeat(100_000));
        for body in
            ["", "hello", "[]", "{", "{}", r#"{"text":" "}"#, r#"{"text":["a"]}"#, "payload=%7", "--b\r\n\r\n{}", &deep]
        {
            assert_eq!(message_text(body.as_bytes()).unwrap_err().code(), ErrorCode::InvalidRequest, "{body:.20}");
        }
        assert_eq!(message_text(b"{\"text\":\"\xe9\"}").unwrap_err().code(), ErrorCode::InvalidRequest);
        let long = json!({ "text": "a".repeat(CIPHERTEXT_MAX + 1) }).to_string();
        assert_eq!(message_text(long.as_bytes()).unwrap_err().code(), ErrorCode::CiphertextTooLarge);
    }

    #[test]
    fn a_message_that_is_too_long_names_its_largest_member() {
        let long = "a".repeat(CIPHERTEXT_MAX + 1);
        let blocks = json!([{ "type": "section", "text": { "type": "plain_text", "text": long } }]);
        for (member, value) in [("blocks", blocks), ("attachments", json!([{ "text": long }]))] {
            let error = message(json!({ "text": "Alert", member: value }).to_string().as_bytes()).unwrap_err();
            assert_eq!(error.code(), ErrorCode::CiphertextTooLarge);
            assert!(format!("{error:?}").contains(member), "{error:?}");
        }
    }

    proptest! {
        #[test]
        fn escaped_text_arrives_alike_as_json_and_as_a_form(original in "(?s)x([<>&;|\"\\\\%+]|amp|lt|.){0,30}") {
            let escaped = original.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
            let payload = json!({ "text": escaped });
            let (json, expected) = (payload.to_string(), messenger_archive::webhook_text(&payload));
            let form = json.bytes().fold(FORM_FIELD.to_owned(), |form, byte| format!("{form}%{byte:02X}"));
            let multipart = format!("--x\r\nContent-Disposition: form-data; name=\"payload\"\r\n\r\n{json}\r\n--x--\r\n");
            prop_assert_eq!([text(&json), text(&form), text(&multipart)], [expected.as_str(); 3]);
        }

        #[test]
        fn no_body_causes_a_panic(body in "(?s)(payload=|--b\r\n(content-disposition:;name=payload)?(\r\n){0,2})?(\\{\"text\":\")?([%\"\\\\{}<>|7B]|.){0,40}") {
            if let Ok(text) = message_text(body.as_bytes()) {
                prop_assert!(!text.trim().is_empty());
            }
        }
    }
}
