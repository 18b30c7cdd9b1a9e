//! Server-readable threads, search, edit history, unread counts and 1:1 history: their routes, frames and errors.

use crate::api::surface::rows::{conditional, unchanged};
use crate::api::surface::scene::{Scene, ids_of, online, post, saying};
use messenger_tests::device::{base64, text, text_of};
use messenger_tests::readable::results;
use serde_json::{Value, json};

pub async fn all(scene: &Scene) {
    messages_and_search(scene).await;
    direct_messages_and_unread(scene).await;
}

async fn messages_and_search(scene: &Scene) {
    let (hers, his, encrypted) = scene.pair().await;
    assert_eq!(
        hers.get("/v1/capabilities").await.expect(200),
        json!({"encryption": ["e2e", "server"], "thread_types": ["1_TO_1", "GROUP", "CHANNEL"], "polls": true, "signed_groups": true})
    );
    let thread = scene.readable_group(&hers, &[&his.user]).await;
    assert_eq!(his.thread(&thread).await["encryption"], "server");
    let (mut alice, mut bob) = (online(&hers).await, online(&his).await);

    alice
        .say(&json!({"t": "send", "request_id": "r1", "thread_id": thread, "client_seq": 7, "content": "draft"}))
        .await;
    let id = text(&alice.next_of("sent").await, "id");
    assert_eq!(bob.next_of("msg").await["content"], "draft");
    let messages = |thread: &str| format!("/v1/threads/{thread}/messages");
    post(&hers, &messages(&thread), &saying(8, "x")).await.expect_problem(400, "invalid_request");
    let plain = json!({"client_seq": 8, "content": "x"});
    post(&hers, &messages(&encrypted), &plain).await.expect_problem(400, "invalid_request");

    let message = format!("/v1/messages/{id}");
    let edited = hers.patch(&message, &json!({"content": "final text", "edit_reason": "typo"})).await.expect(200);
    assert_eq!(bob.next_of("edit").await["content"], "final text");
    let edits = his.get(&format!("{message}/edits")).await.expect(200);
    let versions = edits["versions"].as_array().expect("a list of versions");
    let listed: Vec<Value> = versions.iter().map(|one| json!([one["content"], one["edit_reason"]])).collect();
    assert_eq!(listed, [json!(["draft", null]), json!(["final text", "typo"])]);

    let page = his.finds(&[("q", "text")], &[&edited]).await;
    assert_eq!(results(&page)[0]["highlights"], json!([{"start": 6, "end": 10}]));
    let in_thread = async |thread: &str| his.search(&[("q", "text"), ("thread_id", thread)]).await;
    in_thread(&encrypted).await.expect_problem(409, "not_searchable");
    in_thread(&scene.no_such_thread().to_string()).await.expect_problem(404, "not_found");
    in_thread(&scene.readable_group(&hers, &[&scene.user("carol")]).await).await.expect_problem(403, "not_a_member");
    his.search(&[("q", "text"), ("cursor", "x")]).await.expect_problem(400, "invalid_cursor");
    his.search(&[]).await.expect_problem(400, "invalid_request");

    conditional(&hers, &message).await;
    assert_eq!(bob.next_of("metadata").await["metadata"], json!({"step": 1}));
    unchanged(&his, &message).await;

    let _deleted = hers.delete(&message).await.expect(204);
    assert_eq!(his.get(&message).await.expect(200).get("content"), Some(&Value::Null));
    assert_eq!(his.get(&format!("{message}/edits")).await.expect(200), json!({"versions": []}));
}

async fn direct_messages_and_unread(scene: &Scene) {
    let (hers, his, thread) = scene.pair().await;
    let (first, second) =
        (text(&hers.send(&thread, "first").await, "id"), text(&hers.send(&thread, "second").await, "id"));
    let unread = his.get("/v1/unread").await.expect(200);
    assert_eq!((&unread["unread_count"], &unread["threads"][0]["thread_id"]), (&json!(2), &json!(thread)));

    let direct = format!("/v1/users/{}/messages", hers.user);
    assert_eq!(ids_of(&his.get(&direct).await.expect(200), "messages"), [second.as_str(), &first]);
    assert_eq!(
        ids_of(&his.get(&format!("{direct}?after_id={first}")).await.expect(200), "messages"),
        [second.as_str()]
    );
    his.get(&format!("{direct}?encryption=server")).await.expect_problem(404, "not_found");
    his.get(&format!("{direct}?cursor=x")).await.expect_problem(400, "invalid_cursor");
    let until = his.get(&format!("/v1/threads/{thread}/messages?until={second}")).await.expect(200);
    assert_eq!(ids_of(&until, "messages"), [first.as_str()]);

    let message = format!("/v1/messages/{first}");
    let _edited = hers.patch(&message, &json!({"ciphertext": base64("better")})).await.expect(200);
    let edits = his.get(&format!("{message}/edits")).await.expect(200);
    assert_eq!([text_of(&edits["versions"][0]), text_of(&edits["versions"][1])], ["first", "better"]);
}
