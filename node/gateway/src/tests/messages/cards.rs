//! Tests of sending and editing messages with cards.

use super::path;
use crate::tests::harness::{Client, world};
use axum::body::Body;
use axum::http::Request;
use messenger_base::auth::Scopes;
use serde_json::{Value, json};

async fn readable(creator: &Client<'_>) -> String {
    let body = json!({"type": "GROUP", "encryption": "server", "participants": ["bob"]});
    creator.post("/v1/threads", &body).await.expect(201)["id"].as_str().unwrap().to_owned()
}

fn card(text: &str) -> Value {
    let button = json!({"type": "button", "id": "yes", "label": "Approve", "value": "42", "style": "primary"});
    json!({"blocks": [{"type": "header", "text": text}, {"type": "actions", "id": "decide", "elements": [button]}]})
}

#[tokio::test]
async fn a_card_is_returned_with_its_fallback_and_an_edit_replaces_both() {
    let world = world();
    let (ann, bob) = (world.client("ann"), world.client("bob"));
    let messages = path(&readable(&ann).await);
    let sent = ann.post_as("k", &messages, &json!({"client_seq": 1, "card": card("Deploy")})).await.expect(202);
    let message = format!("/v1/messages/{}", sent["id"].as_str().unwrap());
    let seen = bob.get(&message).await.expect(200);
    assert_eq!((&seen["content"], &seen["card"]), (&json!("Deploy\n[Approve]"), &card("Deploy")));
    let other = json!({"client_seq": 1, "content": seen["content"], "card": card("Other")});
    ann.post_as("k", &messages, &other).await.problem(422, "idempotency_key_reused");

    let edited = ann.patch(&message, &json!({"content": "Approved", "card": card("Done")})).await.expect(200);
    assert_eq!((&edited["content"], &edited["card"]), (&json!("Approved"), &card("Done")));
    // A credential that cannot read learns nothing from repeating the send.
    let writer = world.client_with("ann", "phone", Scopes::of(false, true));
    let repeated = writer.post_as("k", &messages, &json!({"client_seq": 1, "card": card("Deploy")})).await;
    assert_eq!(repeated.expect(202).get("card"), None);
    assert_eq!(ann.patch(&message, &json!({"content": "Plain"})).await.expect(200).get("card"), None);
    let edits = bob.get(&format!("{message}/edits")).await.expect(200);
    assert_eq!(
        [0, 1, 2].map(|number| edits["versions"][number]["card"].clone()),
        [card("Deploy"), card("Done"), Value::Null]
    );
}

#[tokio::test]
async fn a_card_is_rejected_if_it_is_invalid_or_accompanies_encryption_or_a_poll() {
    let world = world();
    let ann = world.client("ann");
    let (open, encrypted) = (readable(&ann).await, ann.pair("bob").await);
    for (thread, mut body, field) in [
        (&open, json!({"card": card(" ")}), "card.blocks[0].text"),
        (&open, json!({"card": []}), "card"),
        (&open, json!({"card": card("a"), "ciphertext": "aGk="}), "card"),
        (&open, json!({"card": card("a"), "poll": {"options": ["a", "b"]}}), "card"),
        (&encrypted, json!({"card": card("a")}), "content"),
    ] {
        body["client_seq"] = json!(1);
        assert_eq!(ann.post_as("k", &path(thread), &body).await.bad_fields(), [field], "{body}");
    }
}

#[tokio::test]
async fn an_incoming_webhook_keeps_its_card_beside_the_flattened_text() {
    let world = world();
    let ann = world.client("ann");
    let thread = readable(&ann).await;
    let webhook =
        ann.post(&format!("/v1/threads/{thread}/incoming-webhooks"), &json!({"name": "Alerts"})).await.expect(201);
    let posted = async |payload: Value| {
        let request = Request::post(webhook["url"].as_str().unwrap()).body(Body::from(payload.to_string())).unwrap();
        assert_eq!(world.request(request).await.status, 200);
        ann.get(&path(&thread)).await.expect(200)["messages"][0].take()
    };
    let alert = posted(json!({"attachments": [{"color": "#f00", "title": "Disk", "text": "*full*"}]})).await;
    let group =
        json!({"type": "group", "color": "#ff0000", "blocks": [{"type": "section", "text": "**Disk**\n\n**full**"}]});
    assert_eq!((&alert["content"], &alert["card"]), (&json!("Disk\n**full**"), &json!({"blocks": [group]})));
    for payload in [json!({"text": "plain"}), json!({"text": "plain", "blocks": vec![json!({"type": "divider"}); 101]})]
    {
        assert_eq!(posted(payload).await.get("card"), None);
    }
}
