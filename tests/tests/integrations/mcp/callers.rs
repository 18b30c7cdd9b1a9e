//! The tools against every kind of caller.

use super::{Assistant, column, command, outcome, rpc, tool, with_key};
use crate::moderation::administration::{app_token, with_role};
use crate::organization::guests::invited_guest;
use crate::threads::group_callers::call;
use http::Method;
use messenger_tests::accounts::{register, username};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

/// Checks the outcome of each tool that names a thread or a message.
async fn check(who: &str, caller: &Device, (thread, message): (&str, &str), reads: &str, writes: &str) {
    for (name, arguments, expected) in [
        ("get_thread", json!({ "thread_id": thread }), reads),
        ("read_messages", json!({ "thread_id": thread }), reads),
        ("search_messages", json!({ "thread_id": thread, "query": "hello" }), reads),
        ("get_message", json!({ "message_id": message }), reads),
        ("read_replies", json!({ "message_id": message }), reads),
        ("send_message", json!({ "thread_id": thread, "text": "hi" }), writes),
        ("reply_to_message", json!({ "message_id": message, "text": "hi" }), writes),
        ("add_reaction", json!({ "message_id": message, "emoji": "👍" }), writes),
        ("remove_reaction", json!({ "message_id": message, "emoji": "👍" }), writes),
    ] {
        assert_eq!(outcome(caller, name, arguments).await, expected, "{name} by {who}");
    }
}

/// Checks that no list names a thread.
async fn check_unlisted(who: &str, caller: &Device, thread: &str) {
    for (name, arguments) in [
        ("list_threads", json!({})),
        ("search_threads", json!({ "query": "Team" })),
        ("search_messages", json!({ "query": "hello" })),
        ("list_mentions", json!({ "include_read": true })),
    ] {
        assert!(!tool(caller, name, arguments).await.to_string().contains(thread), "{name} by {who}");
    }
}

async fn tool_names(caller: &Device) -> Vec<String> {
    column(&rpc(caller, &[], "tools/list", &json!({})).await.expect(200)["result"], "tools", "name")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tool_has_exactly_the_rights_of_its_user() {
    let cluster = Cluster::shared();
    let [owner, member, former, banned, stranger] =
        ["owner", "member", "former", "banned", "stranger"].map(|name| cluster.device(2, &unique(name), "phone"));
    let thread = owner.readable_group("Team", &[&member.user, &former.user, &banned.user]).await;
    let hello = json!({ "content": "hello", "mentions": [former.user, banned.user, stranger.user] });
    let message = text(&owner.send_body(&thread, hello).await, "id");
    owner.finds(&[("q", "hello"), ("joined_only", "true")], &[&json!({ "id": message })]).await;
    for (method, rest) in
        [(Method::DELETE, format!("participants/{}", former.user)), (Method::PUT, format!("bans/{}", banned.user))]
    {
        assert!(call(&owner, &method, &format!("/v1/threads/{thread}/{rest}"), &Value::Null).await.status.is_success());
    }
    let target = (thread.as_str(), message.as_str());
    check("a member", &member, target, "ok", "ok").await;
    let app = Device::new(cluster.client_addr(3), "", "app", app_token(&cluster).await);
    let admin = with_role(&cluster, "admin").await;
    for (who, caller) in [
        ("a former member", &former),
        ("a banned user", &banned),
        ("a stranger", &stranger),
        ("an admin", &admin),
        ("an app", &app),
    ] {
        check(who, caller, target, "not_a_member", "not_a_member").await;
        check_unlisted(who, caller, &thread).await;
    }

    let direct = json!({ "type": "1_TO_1", "encryption": "server", "participants": [member.user] });
    let direct = text(&call(&owner, &Method::POST, "/v1/threads", &direct).await.expect(201), "id");
    let _ = call(&owner, &Method::PUT, &format!("/v1/users/me/blocks/{}", member.user), &Value::Null).await.expect(204);
    let body = json!({ "client_seq": 1, "content": "hi" });
    let by_rest =
        member.post(&format!("/v1/threads/{direct}/messages"), &[("idempotency-key", "k")], &body).await.json();
    let by_tool = outcome(&member, "send_message", json!({ "thread_id": direct, "text": "hi" })).await;
    assert_eq!(by_tool, by_rest["code"].as_str().unwrap_or("ok"), "a block has the same effect as in REST");
    assert_eq!(owner.history(&direct).await, [] as [Value; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tool_needs_its_scope_and_a_credential_that_has_not_ended() {
    let cluster = Cluster::shared();
    let ann = cluster.device(1, &unique("ann"), "phone");
    let thread = ann.readable_group("Team", &[&unique("bob")]).await;
    let message = text(&ann.send_text(&thread, "hello").await, "id");
    let target = (thread.as_str(), message.as_str());
    let [reader, writer, hooks] =
        ["chat.read", "chat.write", "webhooks"].map(|scope| with_key(&cluster, &ann.user, scope));
    check("a read-only key", &reader, target, "ok", "missing_scope").await;
    check("a write-only key", &writer, target, "missing_scope", "ok").await;
    check("a webhook key", &hooks, target, "missing_scope", "missing_scope").await;
    let moderation = with_key(&cluster, &ann.user, "moderation");
    check("a moderation key", &moderation, target, "missing_scope", "missing_scope").await;
    for name in ["get_me", "search_users", "list_threads", "search_threads", "list_mentions"] {
        assert_eq!(outcome(&writer, name, json!({})).await, "missing_scope", "{name}");
    }
    assert_eq!(tool_names(&writer).await, ["send_message", "reply_to_message", "add_reaction", "remove_reaction"]);
    assert_eq!(
        [tool_names(&reader).await.len(), tool_names(&hooks).await.len(), tool_names(&ann).await.len()],
        [10, 0, 14]
    );

    let backend = with_key(&cluster, &unique("backend"), "chat.read,act");
    let (as_ann, get_me) = ([("messenger-user", ann.user.as_str())], json!({ "name": "get_me" }));
    let acted = rpc(&backend, &as_ann, "tools/call", &get_me).await.expect(200);
    assert_eq!(acted["result"]["structuredContent"]["user_id"], ann.user);
    rpc(&reader, &as_ann, "tools/call", &get_me).await.expect_problem(403, "missing_scope");

    let forged = Device::new(cluster.client_addr(1), &ann.user, "key", "mk_x".into());
    rpc(&forged, &[], "tools/list", &json!({})).await.expect_problem(401, "unauthenticated");
    command(&cluster, &["key", "revoke", &writer.token]);
    check("a revoked key", &writer, target, "device_revoked", "device_revoked").await;
    command(&cluster, &["user", "suspend", &ann.user]);
    check("a suspended user", &reader, target, "suspended", "suspended").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guests_assistant_sees_only_what_the_guest_sees() {
    let cluster = Cluster::shared();
    let (admin, name) = (with_role(&cluster, "admin").await, username("outsider"));
    let outsider = register(&cluster, &name, None).await;
    let channel = async |by: &Device| {
        let body = json!({ "type": "CHANNEL", "title": unique("Team"), "visibility": "public", "participants": [] });
        let thread = text(&call(by, &Method::POST, "/v1/threads", &body).await.expect(201), "id");
        (text(&by.send_text(&thread, "hello").await, "id"), thread)
    };
    let ((visible, shared), (secret, hidden)) = (channel(&admin).await, channel(&outsider).await);
    let guest = invited_guest(&cluster, &admin, &[&shared]).await;
    let assistant = Assistant::register(&cluster, "Aide").await;
    let login = text(&guest.get("/v1/users/me").await.expect(200), "username");
    let client = assistant.client(&assistant.authorize(&login, "allow").await);

    assert_eq!(tool(&client, "get_me", json!({})).await["guest"], true);
    check("a guest", &client, (&shared, &visible), "ok", "ok").await;
    check("a guest", &client, (&hidden, &secret), "not_found", "not_found").await;
    check_unlisted("a guest", &client, &hidden).await;
    let app = Device::new(cluster.client_addr(3), "", "app", app_token(&cluster).await);
    for (caller, expected) in [(&admin, 1), (&guest, 0), (&client, 0), (&app, 0)] {
        let found = tool(caller, "search_messages", json!({ "from": outsider.user })).await;
        assert_eq!(found["messages"].as_array().map(Vec::len), Some(expected), "{}", caller.user);
    }
    let found =
        async |by: &Device| column(&tool(by, "search_users", json!({ "query": name })).await, "users", "user_id");
    assert_eq!((found(&admin).await, found(&client).await), (vec![outsider.user.clone()], Vec::new()));

    let path = format!("/v1/admin/users/{}/deactivation", guest.user);
    let _ = call(&admin, &Method::PUT, &path, &Value::Null).await.expect(200);
    let is_rejected = async || (rpc(&client, &[], "tools/list", &json!({})).await.status == 401).then_some(());
    eventually("the deactivation ends the authorization", is_rejected).await;
}
