//! Tests of the schemas of request bodies: what a schema allows is exactly what is read.

use super::harness::{Client, world};
use crate::openapi;
use axum::body::Body;
use axum::http::Method;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use messenger_proto::api_key::KeyScope;
use serde_json::{Value, json};

const THREAD: &str = "00000000-0000-4000-8000-000000000000";
const VERSION: &str = "0123456789abcdef";
const MESSAGE: &str = "01KT0ABCDEFGHJKMNPQRSTVWXY";

/// What stands in each member once. Texts are ASCII, and what is too long as bytes is so as base64, too: a schema counts
/// characters.
fn odd_values() -> Vec<Value> {
    let mut values = vec![
        json!(null),
        json!(true),
        json!([]),
        json!({}),
        json!([null]),
        json!([{}]),
        json!({ "id": "x" }),
        json!({ "id": "" }),
        json!([{ "id": "x", "size": 3 }]),
        json!(["bob"]),
        json!(["bob", "me"]),
        json!(-1),
        json!(0),
        json!(1),
        json!(1.5),
        json!(7.0),
        json!(31_536_000),
        json!(31_536_001),
        json!(2_147_483_647),
        json!(2_147_483_648_u64),
        json!(9_007_199_254_740_991_u64),
        json!(9_007_199_254_740_992_u64),
        json!(1e300),
    ];
    let texts = [
        "",
        " ",
        ".",
        "..",
        "...",
        "me",
        "bob",
        "b/b",
        "\u{e9}",
        "a\tb",
        "a\u{85}b",
        "\n",
        "AA==",
        "AB==",
        "AAA=",
        "AAB=",
        "AAAA",
        "AAAAA",
        "AAAA=",
        "A-_A",
        "AAAA\n",
        "text",
        "GROUP",
        "spam",
        "nobody",
        THREAD,
        &THREAD.replace('-', ""),
        MESSAGE,
        &MESSAGE.to_lowercase(),
        "81KT0ABCDEFGHJKMNPQRSTVWXY",
        "01KT0ABCDEFGHIKMNPQRSTVWXY",
        "\u{1f44d}",
    ];
    values.extend(texts.iter().map(|text| json!(text)));
    values.extend([32, 33, 64, 65, 256, 257, 2_000, 2_001, 2_048, 2_049].map(|length| json!("x".repeat(length))));
    values.extend([256, 259, 2_048, 2_050, 65_536, 65_539].map(|length| json!(STANDARD.encode(vec![0; length]))));
    values
}

/// Bodies with every member, beside the examples that the document has.
fn whole_bodies(schema: &str) -> Vec<Value> {
    let envelope =
        json!({ "user_id": "bob", "device_id": "phone", "registration_id": 1, "type": "x", "ciphertext": "AAAA" });
    let message = json!({
        "client_seq": 1, "ciphertext": "AAAA", "envelopes": null, "content_type": "text", "attachments": [{ "id": "a" }],
        "attachment_id": null, "reply_to_msg_id": MESSAGE, "ttl_seconds": 60,
    });
    let signed = json!({ "key_id": 3, "public_key": "AAAA", "signature": "AAAA" });
    match schema.rsplit('/').next().unwrap_or_default() {
        "NewMessage" => {
            let sealed = json!({ "client_seq": 2, "ciphertext": null, "envelopes": [envelope], "attachment_id": "a" });
            let listed =
                json!({ "client_seq": 3, "ciphertext": "AAAA", "envelopes": [], "device_list_version": VERSION });
            vec![message, sealed, listed]
        }
        "MessageChange" => vec![
            json!({ "envelopes": [envelope] }),
            json!({ "ciphertext": "AAAA", "envelopes": [], "device_list_version": VERSION }),
            json!({ "ciphertext": "AAAA", "device_list_version": VERSION }),
            json!({ "metadata": {} }),
        ],
        "NewThread" => vec![json!({ "type": "GROUP", "participants": ["bob"], "title": "t", "description": "d" })],
        "ThreadChange" => vec![json!({}), json!({ "picture": "https://example.org/lunch.png" })],
        "SettingsChange" => {
            vec![
                json!({ "muted_until": null, "archived": true, "favourite": true, "hidden": null, "state": "accepted" }),
                json!({ "notification_level": "mentions" }),
            ]
        }
        "NewReport" => vec![
            json!({ "thread_id": THREAD, "reason": "spam" }),
            json!({ "user_id": "bob", "reason": "other", "note": null }),
        ],
        "NewKeys" => vec![json!({
            "registration_id": 1, "identity_key": "AAAA", "signed_prekey": signed, "one_time_prekeys": [{ "key_id": 1, "public_key": "AAAA" }],
            "pq_one_time_prekeys": [signed], "last_resort": { "key_id": 2, "public_key": "AAAA" }, "pq_last_resort": signed,
            "attestation": "AAAA",
        })],
        "Deletion" => vec![json!({ "password": "correct horse", "messages": "erase" })],
        _ => Vec::new(),
    }
}

/// The places of every member and element within a value.
fn places(value: &Value, at: &str, found: &mut Vec<String>) {
    let inner: Vec<(String, &Value)> = match value {
        Value::Object(members) => members.iter().map(|(name, member)| (format!("{at}/{name}"), member)).collect(),
        Value::Array(items) => items.iter().enumerate().map(|(n, item)| (format!("{at}/{n}"), item)).collect(),
        _ => return,
    };
    for (place, member) in inner {
        found.push(place.clone());
        places(member, &place, found);
    }
}

/// Each place with each odd value, without what is there, and with a member more beside it.
fn variants(body: &Value) -> Vec<Value> {
    let (mut found, mut variants) = (Vec::new(), vec![body.clone()]);
    places(body, "", &mut found);
    let odd = odd_values();
    for place in found {
        let set = |value: &Value| {
            let mut variant = body.clone();
            *variant.pointer_mut(&place).unwrap() = value.clone();
            variant
        };
        variants.extend(odd.iter().map(set));
        let (parent, name) = place.rsplit_once('/').unwrap();
        for change in [None, Some("more")] {
            let mut variant = body.clone();
            if let Some(Value::Object(members)) = variant.pointer_mut(parent) {
                match change {
                    None => drop(members.remove(name)),
                    Some(more) => drop(members.insert(more.into(), json!(1))),
                }
            }
            variants.push(variant);
        }
    }
    variants
}

/// Whether the server reads a body; what it makes of it is another matter.
async fn is_read(client: &Client<'_>, method: &str, path: &str, key: &str, body: &Value) -> bool {
    let mut headers = vec![("content-type", "application/json"), ("idempotency-key", key)];
    headers.extend(path.starts_with("/v1/backend/").then_some(("messenger-tenant", "clinic")));
    let method: Method = method.to_uppercase().parse().unwrap();
    let answer = client.request(method, path, &headers, Body::from(body.to_string())).await;
    assert!(!answer.status.is_server_error() || answer.status == 503, "{body}: {answer:?}");
    if answer.status == 207 {
        // A batch reports an invalid item in that item's result.
        return answer.json()["items"]
            .as_array()
            .unwrap()
            .iter()
            .all(|item| item["status"] != 400 && item["status"] != 413);
    }
    // Whether an id is a username depends on the accounts that earlier bodies created.
    let names_account = answer.status == 400 && answer.json().to_string().contains("is a username");
    names_account || !matches!(answer.status.as_u16(), 400 | 413)
}

/// Whether a body may be refused for what no schema says: which texts are a time zone, that no two keys or users
/// have one id, what a provider's word has to come with, that a webhook needs a URL unless it is a listener, that only a channel
/// can start without participants, the size of a passkey's response, and which bytes are an image.
fn is_beyond_schemas(path: &str, body: &Value) -> bool {
    let (keys, lacks) = (&body["one_time_prekeys"], |name: &str| body[name].is_null());
    let is_by_provider = path.contains("/oauth/") || path.contains("/identities");
    let is_half = (!lacks("code") && (lacks("state") || lacks("session"))) || (!lacks("id_token") && lacks("nonce"));
    !lacks("quiet_hours")
        || (!keys[1].is_null() && keys[0]["key_id"] == keys[1]["key_id"])
        || (!body["users"][1].is_null() && body["users"][0]["user_id"] == body["users"][1]["user_id"])
        || (is_by_provider && is_half)
        || (path.ends_with("/confirmation") && !body["accept"][0].is_null() && body["accept"][0] == body["reject"][0])
        || (path == "/v1/webhooks" && lacks("url") && lacks("listener"))
        || (path == "/v1/threads" && body["participants"][0].is_null())
        || (path == "/v1/admin/compliance-exports" && body["user_ids"][0].is_null())
        || body["passkey"].to_string().len() > 16_384
        || body["keywords"][0].as_str().is_some_and(|keyword| !keyword.contains(char::is_alphanumeric))
        // A form has rules that its schema does not state.
        || path == "/v1/interactions/form-updates"
        // The name and the handle of a user group have rules that no pattern states.
        || path == "/v1/admin/user-groups"
        || path.starts_with("/v1/admin/emoji/")
        // The configuration determines the valid providers, and a rename needs one of two members.
        || ((path.ends_with("/detach") || path.ends_with("/relink")) && !lacks("provider") && body["provider"] != "scim")
        || (path.ends_with("/rename") && lacks("username"))
        // An erasure must name the tenant of its request.
        || (path == "/v1/backend/erasures" && body["tenant"] != "clinic")
        // A manifest is a document inside a string.
        || (path == "/v1/admin/slack-apps" && body["manifest"] != crate::routes::slack_apps::EXAMPLE)
}

#[tokio::test]
async fn a_body_is_read_if_its_schema_allows_it_and_only_then() {
    let world = world();
    let (alice, admin) = (world.client("alice"), crate::tests::messages::batches::admin(&world).await);
    let backend = super::webhooks::key(&world, "ops", &[KeyScope::Backend]).await;
    let (mut tried, mut wrong) = (0, Vec::new());
    for (method, path, schema, example) in openapi::every_operation().filter_map(openapi::Operation::takes) {
        if path == crate::routes::graphql::PATH {
            // Another crate supplies its handler.
            continue;
        }
        if path.starts_with("/v1/incoming-webhooks") {
            // These routes accept more than their schema, as Slack does. The tests of `parse::slack` cover the format.
            continue;
        }
        let validator = openapi::validator(&schema);
        let at = path.replace("{thread_id}", THREAD).replace("{message_id}", MESSAGE).replace("{device_id}", "phone");
        let at = at.replace("{provider}", "google").replace("{webhook_id}", MESSAGE);
        let at = at.replace("{factor_id}", &"0".repeat(32)).replace("{emoji_name}", "party");
        let at = at.replace("{user_id}", "bob").replace("{reminder_id}", MESSAGE).replace("{scheduled_id}", MESSAGE);
        let at = at.replace("{group_id}", &"0".repeat(32)).replace("{external_id}", "visit");
        let at = at.replace("{app_id}", "A0000000000000000").replace("{task_id}", MESSAGE);
        let is_for_admins = at == "/v1/users/batch" || at.starts_with("/v1/admin/");
        let member = if at.starts_with("/v1/backend/") { &backend } else { &alice };
        let bodies = whole_bodies(schema["$ref"].as_str().unwrap());
        for body in bodies.iter().chain([&example]).flat_map(variants) {
            tried += 1;
            let allowed = validator.is_valid(&body);
            // Who was deleted is told nothing of a body.
            let leaver = (at == "/v1/users/me" && method == "DELETE").then(|| world.client(&format!("u{tried}")));
            let client = leaver.as_ref().unwrap_or(if is_for_admins { &admin } else { member });
            let read = is_read(client, method, &at, &format!("k{tried}"), &body).await;
            if allowed != read && !(allowed && is_beyond_schemas(&at, &body)) {
                let said = if allowed { "allowed and refused" } else { "forbidden and read" };
                let shown: String = body.to_string().chars().take(300).collect();
                wrong.push(format!("{method} {path}, {said}: {shown}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{} of {tried}:\n{}", wrong.len(), wrong.join("\n"));
    assert!(tried > 1_000);
}
