//! Tests of server-readable threads and the edit history, through real nodes.

use crate::tenants::backend_key;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, base64, text, unique};
use messenger_tests::http::Answer;
use serde_json::{Value, json};

async fn create(device: &Device, kind: &str, other: &str, encryption: &str) -> Answer {
    device.post("/v1/threads", &[], &json!({ "type": kind, "participants": [other], "encryption": encryption })).await
}

async fn send(device: &Device, thread: &Value, mut body: Value) -> Answer {
    body["client_seq"] = json!(device.next_client_seq());
    let path = format!("/v1/threads/{}/messages", text(thread, "id"));
    device.post(&path, &[("Idempotency-Key", &unique("key"))], &body).await
}

fn rejected_field(answer: &Answer) -> String {
    text(&answer.expect_problem(400, "invalid_request")["errors"][0], "field")
}

#[tokio::test]
async fn text_is_delivered_live_replayed_and_stored_unchanged() {
    let cluster = Cluster::shared();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), unique("bob"));
    let thread = create(&alice, "GROUP", &bob, "server").await.expect(201);
    assert_eq!(thread["encryption"], "server");
    let mut live = cluster.device(2, &bob, "phone").connect().await;
    live.catch_up().await;

    let longest = "\u{1}".repeat(65_536);
    let texts = ["<b>\"Grüße\"</b>\r\n東京 👩‍👩‍👧 \0", longest.as_str()];
    for content in texts {
        let sent = send(&alice, &thread, json!({ "content": content })).await.expect(202);
        for message in [sent, live.next_of("msg").await] {
            assert_eq!((&message["content"], message.get("ciphertext")), (&json!(content), Some(&Value::Null)));
        }
    }
    live.say(&json!({ "t": "send", "thread_id": thread["id"], "client_seq": 1, "content": "by socket" })).await;
    assert_eq!(live.next_of("sent").await["content"], "by socket");

    let tablet = cluster.device(3, &bob, "tablet");
    let replayed = tablet.connect().await.catch_up().await.into_iter().filter(|frame| frame["t"] == "msg").collect();
    for messages in [tablet.history(&text(&thread, "id")).await, replayed] {
        let contents: Vec<_> = messages.iter().map(|message| text(message, "content")).collect();
        assert_eq!(contents, [texts[0], texts[1], "by socket"]);
    }
}

#[tokio::test]
async fn each_kind_of_thread_rejects_the_content_of_the_other() {
    let cluster = Cluster::shared();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), unique("bob"));
    let readable = create(&alice, "1_TO_1", &bob, "server").await.expect(201);
    let encrypted = alice.thread(&alice.one_to_one(&bob).await).await;
    assert_ne!(readable["id"], encrypted["id"]);
    assert_eq!(encrypted["encryption"], "e2e");
    assert_eq!(create(&alice, "1_TO_1", &bob, "server").await.expect(200)["id"], readable["id"]);
    assert_eq!(rejected_field(&create(&alice, "1_TO_1", &bob, "none").await), "encryption");

    let (content, ciphertext) = (json!({ "content": "hello" }), json!({ "ciphertext": base64("hello") }));
    let path = |sent: Answer| format!("/v1/messages/{}", text(&sent.expect(202), "id"));
    let in_readable = path(send(&alice, &readable, content.clone()).await);
    let in_encrypted = path(send(&alice, &encrypted, ciphertext.clone()).await);
    assert_eq!(alice.get(&in_encrypted).await.expect(200).get("content"), None);
    for (thread, message, body, field) in [
        (&encrypted, &in_encrypted, content, "content"),
        (&readable, &in_readable, ciphertext, "ciphertext"),
        (&readable, &in_readable, json!({ "envelopes": [] }), "envelopes"),
        (&readable, &in_readable, json!({ "content": "a", "ciphertext": base64("a") }), "content"),
        (&readable, &in_readable, json!({ "content": "" }), "content"),
        (&readable, &in_readable, json!({ "content": "é".repeat(32_769) }), "content"),
    ] {
        assert_eq!(rejected_field(&alice.patch(message, &body).await), field);
        assert_eq!(rejected_field(&send(&alice, thread, body).await), field);
    }
    let file = send(&alice, &readable, json!({ "content": "", "attachment_id": "external" })).await.expect(202);
    assert_eq!(file["content"], "");
}

#[tokio::test]
async fn both_kinds_of_thread_keep_an_edit_history_until_the_message_is_deleted() {
    let cluster = Cluster::shared();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), unique("bob"));
    let reader = cluster.device(2, &bob, "phone");
    let mut live = reader.connect().await;
    for (encryption, field) in [("server", "content"), ("e2e", "ciphertext")] {
        let value = |text: &str| if encryption == "server" { json!(text) } else { json!(base64(text)) };
        let thread = create(&alice, "GROUP", &bob, encryption).await.expect(201);
        let sent = send(&alice, &thread, json!({ field: value("frist") })).await.expect(202);
        let path = format!("/v1/messages/{}", text(&sent, "id"));
        let too_long = json!({ field: value("first"), "edit_reason": "é".repeat(257) });
        assert_eq!(rejected_field(&alice.patch(&path, &too_long).await), "edit_reason");
        let edited = alice.patch(&path, &json!({ field: value("first"), "edit_reason": "typo" })).await.expect(200);
        assert_eq!(live.next_of("edit").await[field], value("first"));

        let edits = format!("{path}/edits");
        let history = reader.get(&edits).await.expect(200);
        let summary = |one: &Value| json!([one["version"], one[field], one["edited_at"], one["edit_reason"]]);
        let versions: Vec<_> = history["versions"].as_array().unwrap().iter().map(summary).collect();
        let original = json!([0, value("frist"), sent["created_at"], null]);
        assert_eq!(versions, [original, json!([1, value("first"), edited["edited_at"], "typo"])]);
        cluster.device(3, &unique("eve"), "phone").get(&edits).await.expect_problem(403, "not_a_member");

        let _ = alice.delete(&path).await.expect(204);
        assert_eq!(reader.get(&edits).await.expect(200), json!({ "versions": [] }));
        assert_eq!(reader.get(&path).await.expect(200).get(field), Some(&Value::Null));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_can_forbid_either_kind_without_closing_existing_threads() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let alice = cluster.device(1, "alice", "phone");
    assert_eq!(
        alice.get("/v1/capabilities").await.expect(200),
        json!({ "encryption": ["e2e", "server"], "thread_types": ["1_TO_1", "GROUP", "CHANNEL"], "polls": true, "signed_groups": true })
    );
    for encryption in ["e2e", "server"] {
        let _ = create(&alice, "1_TO_1", "bob", encryption).await.expect(201);
    }
    let config = std::fs::read_to_string(cluster.config(1)).unwrap();
    for (forbidden, allowed) in [("e2e", "server"), ("server", "e2e")] {
        cluster.kill(1);
        std::fs::write(cluster.config(1), format!("{config}\n[threads]\nallow_{forbidden} = false\n")).unwrap();
        cluster.start_node(1);
        cluster.wait_ready();
        let alice = cluster.device(1, "alice", allowed);
        let types = &["1_TO_1", "GROUP", "CHANNEL"][..if allowed == "server" { 3 } else { 2 }];
        assert_eq!(
            alice.get("/v1/capabilities").await.expect(200),
            json!({ "encryption": [allowed], "thread_types": types, "polls": true, "signed_groups": true })
        );
        for kind in ["GROUP", "1_TO_1"] {
            let other = unique("carol");
            create(&alice, kind, &other, forbidden).await.expect_problem(403, "forbidden");
            let _ = create(&alice, kind, &other, allowed).await.expect(201);
        }
        let _ = create(&alice, "1_TO_1", "bob", forbidden).await.expect(200);
        let (backend, path) = (backend_key(&cluster, "ops").await, format!("/v1/backend/threads/{allowed}"));
        let group = |encryption: &str| json!({ "type": "GROUP", "encryption": encryption, "participants": ["bob"] });
        backend.put(&path, &group(forbidden)).await.expect_problem(403, "forbidden");
        let _ = backend.put(&path, &group(allowed)).await.expect(201);
    }
}
