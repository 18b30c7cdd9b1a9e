//! Mentions, reply threads and deleting for oneself: their routes, frames and errors.

use crate::api::surface::scene::{Scene, ids_of, online, post};
use http::Method;
use messenger_tests::device::{Device, text};
use messenger_tests::http::form;
use serde_json::json;

pub async fn all(scene: &Scene) {
    let (hers, his) = (scene.phone(1, "alice"), scene.phone(2, "bob"));
    let thread = scene.readable_group(&hers, &[&his.user]).await;
    let messages = format!("/v1/threads/{thread}/messages");
    let root = text(&post(&hers, &messages, &json!({"client_seq": 1, "content": "root"})).await.expect(202), "id");
    let (mut alice, mut laptop) = (online(&hers).await, online(&scene.device(1, &his.user, "laptop")).await);

    let frame = json!({
        "t": "send", "thread_id": thread, "client_seq": 2, "content": "reply",
        "root_id": root, "mentions": [his.user], "metadata": {"order": 7},
    });
    alice.say(&frame).await;
    let reply = laptop.next_of("msg").await;
    let extras = json!([reply["root_id"], reply["reply_number"], reply["mentions"], reply["metadata"]]);
    assert_eq!(extras, json!([root, 1, [his.user], {"order": 7}]));
    let reply = text(&reply, "id");
    assert_eq!(ids_of(&his.get(&format!("{messages}?root_id={root}")).await.expect(200), "messages"), [reply.as_str()]);

    let state = format!("/v1/messages/{root}/reply-thread");
    let unread = his.get(&state).await.expect(200);
    assert_eq!(json!([unread["following"], unread["unread_mentions"]]), json!([true, 1]));
    for list in ["/v1/reply-threads".to_owned(), format!("/v1/threads/{thread}/reply-threads")] {
        assert_eq!(his.get(&list).await.expect(200), json!({"reply_threads": [unread], "has_more": false}));
        his.get(&format!("{list}?page_size=0")).await.expect_problem(400, "invalid_request");
    }
    let _read = his.patch(&state, &json!({"read_up_to_msg_id": reply})).await.expect(200);
    let changed = laptop.next_of("reply_thread").await;
    assert_eq!(json!([changed["root_id"], changed["last_read_id"], changed["unread_count"]]), json!([root, reply, 0]));

    let deletions = format!("/v1/threads/{thread}/deleted-for-me");
    let _deleted = post(&his, &deletions, &json!({"message_ids": [reply]})).await.expect(204);
    assert_eq!(laptop.next_of("me").await["deleted_for_me"], 1);
    assert_eq!(his.get(&deletions).await.expect(200)["message_ids"], json!([reply]));

    let item = json!({"idempotency_key": "reply", "client_seq": 3, "content": "batched", "root_id": root});
    let batch = post(&hers, &format!("{messages}/batch"), &json!({"items": [item], "atomic": true})).await.expect(207);
    assert_eq!(batch["items"][0]["message"]["reply_number"], 2);

    graphql(&hers, &thread, &root).await;
    app(scene, &hers, &thread, &root).await;
}

async fn graphql(device: &Device, thread: &str, root: &str) {
    let query = format!(
        r#"mutation {{ sendMessage(input: {{conversationId: "{thread}", content: "x", rootId: "{root}", mentionAll: true,
            metadata: {{order: 8}}}}) {{ message {{ rootId mentionAll metadata }} }} }}"#
    );
    let sent = post(device, "/v1/graphql", &json!({"query": query})).await.expect(200);
    assert_eq!(
        sent["data"]["sendMessage"]["message"],
        json!({"rootId": root, "mentionAll": true, "metadata": {"order": 8}})
    );
    let query = format!(
        r#"{{ conversation(id: "{thread}") {{ messages(excludeReplies: true) {{ edges {{ node {{ id replyCount }} }} }} }} }}"#
    );
    let page = post(device, "/v1/graphql", &json!({"query": query})).await.expect(200);
    assert_eq!(page["data"]["conversation"]["messages"]["edges"], json!([{"node": {"id": root, "replyCount": 3}}]));
}

/// An app has the rights of any other user: none until it is added, and then none to what was sent before.
async fn app(scene: &Scene, admin: &Device, thread: &str, earlier: &str) {
    let url = format!("http://{}", scene.cluster.admin_addr(1));
    let created =
        scene.cluster.messenger(&["app", "create", "Helper", "--scopes", "chat.read,chat.write", "--admin", &url]);
    let created = String::from_utf8(created.stdout).expect("UTF-8");
    let (id, secret) = created.trim().split_once('\n').expect("an id and a secret");
    let grant = form(&[("grant_type", "client_credentials"), ("client_id", id), ("client_secret", secret)]);
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let tokens = admin.http.request(Method::POST, "/oauth/token", &headers, grant).await.expect("a response");
    let app = scene.bearing(1, id, text(&tokens.expect(200), "access_token"));

    let (state, follow) = (format!("/v1/messages/{earlier}/reply-thread"), json!({"following": true}));
    app.patch(&state, &follow).await.expect_problem(403, "not_a_member");
    let _added =
        post(admin, &format!("/v1/threads/{thread}/participants"), &json!({"user_ids": [id]})).await.expect(200);
    app.get(&state).await.expect_problem(403, "forbidden");
    app.patch(&state, &follow).await.expect_problem(403, "forbidden");
    let list = app.get(&format!("/v1/threads/{thread}/reply-threads")).await.expect(200);
    assert_eq!(list["reply_threads"], json!([]));

    let messages = format!("/v1/threads/{thread}/messages");
    let root = text(&post(admin, &messages, &json!({"client_seq": 4, "content": "later"})).await.expect(202), "id");
    let _reply = post(&app, &messages, &json!({"client_seq": 1, "content": "x", "root_id": root})).await.expect(202);
    assert_eq!(app.get("/v1/reply-threads").await.expect(200)["reply_threads"][0]["root_id"], json!(root));
    let deletions = format!("/v1/threads/{thread}/deleted-for-me");
    let _deleted = post(&app, &deletions, &json!({"message_ids": [root]})).await.expect(204);
    assert_eq!(app.get(&deletions).await.expect(200)["count"], 1);
}
