//! Tests that a token reveals no more than its scopes allow, and that a message request reveals no presence.

use http::Method;
use messenger_tests::accounts::{register, username};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, base64, text, unique};
use messenger_tests::wait;
use serde_json::{Value, json};

/// A device of a user that authenticates with a new API key.
fn with_key(cluster: &Cluster, user: &str, options: &[&str]) -> Device {
    let admin = format!("http://{}", cluster.admin_addr(1));
    let run = |arguments: &[&str]| {
        let output = cluster.messenger(&[arguments, &["--admin", &admin]].concat());
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("it is text")
    };
    let label = username("key");
    let key = run(&[&["key", "create", "--id", user, "--name", &label], options].concat());
    let listed = run(&["key", "list", "--output", "json"]);
    let row: Value =
        serde_json::from_str(listed.lines().find(|line| line.contains(&label)).expect("the key is listed"))
            .expect("it is JSON");
    Device::new(cluster.client_addr(2), user, &text(&row, "device_id"), key.trim().to_owned())
}

fn phone(cluster: &Cluster, name: &str) -> Device {
    let user = unique(name);
    Device::new(cluster.client_addr(1), &user, "phone", cluster.key().token(&user, "phone"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn responses_to_a_write_only_key_contain_only_what_it_sent() {
    let cluster = Cluster::shared();
    let (ann, ben) = (phone(&cluster, "ann"), phone(&cluster, "ben"));
    let writer = with_key(&cluster, &ann.user, &["--scopes", "chat.write"]);
    let thread = ann.group("secret title", &[&ben.user]).await;
    let path = format!("/v1/threads/{thread}");
    let secret = json!({ "client_seq": 1, "ciphertext": base64("secret"), "attachments": [{ "id": "secret file" }] });
    let sent = ann.post(&format!("{path}/messages"), &[("idempotency-key", "k")], &secret).await.expect(202);
    let (id, pinned) = (text(&sent, "id"), text(&ben.send(&thread, "pinned").await, "id"));
    let message = format!("/v1/messages/{id}");
    let _ = ben.post(&format!("{message}/reactions"), &[], &json!({ "emoji": "\u{1f44d}" })).await.expect(200);
    let _ = ben.post(&format!("{path}/pins"), &[], &json!({ "message_id": pinned })).await.expect(200);

    let reacted = writer.post(&format!("{message}/reactions"), &[], &json!({ "emoji": "\u{1f389}" })).await.expect(200);
    let at = &ben.get(&message).await.expect(200)["reactions"][1]["reacted_at"];
    assert_eq!(reacted["reactions"], json!([{ "emoji": "\u{1f389}", "by": [ann.user], "reacted_at": at }]));
    let responses = [
        reacted,
        writer.patch(&message, &json!({ "ciphertext": base64("new") })).await.expect(200),
        writer.post(&format!("{path}/pins"), &[], &json!({ "message_id": id })).await.expect(200),
        writer.patch(&path, &json!({ "description": "new" })).await.expect(200),
        writer.post(&format!("{path}/participants"), &[], &json!({ "user_ids": ["cleo"] })).await.expect(200),
    ];
    for response in responses.map(|response| response.to_string()) {
        for hidden in ["secret", &base64("secret"), &ben.user, &pinned] {
            assert!(!response.contains(hidden), "{hidden} is in {response}");
        }
    }
    // A conflict on `client_seq` returns the earlier message.
    let _ = writer.try_send(&thread, "first", 1, "secret").await.unwrap().expect(202);
    let conflict =
        writer.try_send(&thread, "second", 1, "other").await.unwrap().expect_problem(409, "duplicate_client_seq");
    assert!(!conflict.to_string().contains(&base64("secret")), "{conflict}");
    assert_eq!(ann.get(&message).await.expect(200)["reactions"].as_array().unwrap().len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_key_with_the_system_scope_posts_system_messages() {
    let cluster = Cluster::shared();
    let (ann, ben) = (phone(&cluster, "ann"), phone(&cluster, "ben"));
    let shop = with_key(&cluster, &unique("shop"), &["--scopes", "chat.write,system"]);
    let thread = ann.readable_group("Order", &[&ben.user]).await;
    let (path, paid) = (format!("/v1/threads/{thread}/messages"), json!({"content": "Paid", "content_type": "system"}));
    let _ = shop.post(&path, &[("idempotency-key", "paid")], &paid).await.expect(202);
    ann.post(&path, &[("idempotency-key", "forged")], &paid).await.expect_problem(403, "missing_scope");

    let input = format!(r#"{{conversationId: "{thread}", content: "Shipped", type: SYSTEM}}"#);
    let query = json!({"query": format!("mutation {{ sendMessage(input: {input}) {{ message {{ type }} }} }}")});
    let forged = ann.post("/v1/graphql", &[], &query).await.expect(200);
    assert!(forged["data"]["sendMessage"]["message"].is_null(), "{forged}");
    let sent = shop.post("/v1/graphql", &[], &query).await.expect(200);
    assert_eq!(sent["data"]["sendMessage"]["message"]["type"], "SYSTEM", "{sent}");

    let seen: Vec<Value> =
        ben.history(&thread).await.iter().map(|it| json!([it["content_type"], it["content"]])).collect();
    assert_eq!(seen, [json!(["system", "Paid"]), json!(["system", "Shipped"])]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_upload_with_the_write_scope_and_download_with_the_read_scope() {
    let cluster = Cluster::shared();
    let user = unique("bot");
    let [writer, reader] = ["chat.write", "chat.read"].map(|scope| with_key(&cluster, &user, &["--scopes", scope]));
    let plain = [("content-type", "application/octet-stream")];
    let upload = async |by: &Device| by.try_call(Method::POST, "/v1/assets", &plain, "report").await.unwrap();
    let path = format!("/v1/assets/{}", text(&upload(&writer).await.expect(201), "id"));
    assert_eq!(reader.get(&path).await.body, "report");
    upload(&reader).await.expect_problem(403, "missing_scope");
    writer.get(&path).await.expect_problem(403, "missing_scope");

    let tus = [("tus-resumable", "1.0.0"), ("upload-length", "6")];
    let begun = writer.try_call(Method::POST, "/v1/media", &tus, "").await.unwrap();
    let progress = writer.try_call(Method::HEAD, begun.header("location").unwrap(), &tus[..1], "").await.unwrap();
    assert_eq!(progress.header("upload-offset"), Some("0"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_key_that_acts_for_a_user_cannot_become_a_device_of_that_user() {
    let cluster = Cluster::shared();
    let (ann, back_end) =
        (phone(&cluster, "ann"), with_key(&cluster, &unique("backend"), &["--scopes", "chat.read,chat.write,act"]));
    let signed = json!({ "key_id": 1, "public_key": base64("key"), "signature": base64("signature") });
    let keys = json!({ "registration_id": 1, "identity_key": base64("identity"), "signed_prekey": signed }).to_string();
    let path = format!("/v1/users/me/devices/{}/prekeys", back_end.device);
    let headers = [("content-type", "application/json"), ("messenger-user", &ann.user)];
    back_end.try_call(Method::PUT, &path, &headers, keys.clone()).await.unwrap().expect_problem(403, "missing_scope");
    let _ = back_end.try_call(Method::PUT, &path, &headers[..1], keys).await.unwrap().expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_device_of_a_key_is_listed_with_the_sessions_and_deleted_when_the_key_expires() {
    let cluster = Cluster::shared();
    let ann = register(&cluster, &username("ann"), None).await;
    let lasting = with_key(&cluster, &ann.user, &["--scopes", "chat.read,chat.write"]);
    let listed = ann.get("/v1/users/me/sessions").await.expect(200);
    assert_eq!(
        (&listed["sessions"][1]["kind"], &listed["sessions"][1]["device_id"]),
        (&json!("api_key"), &json!(lasting.device))
    );
    let _ = ann.delete(&format!("/v1/users/me/sessions/{}", lasting.device)).await.expect(204);
    lasting.get("/v1/threads").await.expect_problem(401, "device_revoked");

    let expiring = with_key(&cluster, &ann.user, &["--scopes", "chat.read,chat.write", "--expires", "8s"]);
    let _ = expiring.publish(1, 1..2).await.expect(200);
    let is_listed = async || ann.get("/v1/users/me/devices").await.expect(200).to_string().contains(&expiring.device);
    assert!(is_listed().await);
    wait::eventually("the device is deleted", async || (!is_listed().await).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_request_reveals_no_activity_until_it_is_accepted() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let mut users = Vec::new();
    for name in ["ann", "ben", "eve"] {
        users.push(register(&cluster, name, None).await);
    }
    let [ann, ben, eve] = &users[..] else { unreachable!() };
    cluster.terminate(1);
    cluster.wait_gone(1);
    let mut config: toml::Table = std::fs::read_to_string(cluster.config(1)).unwrap().parse().unwrap();
    config.insert("consent".into(), toml::Value::Table("requests = true".parse().unwrap()));
    std::fs::write(cluster.config(1), config.to_string()).unwrap();
    cluster.start_node(1);
    cluster.wait_ready();

    let _online = (ann.connect().await, eve.connect().await);
    let activity = async |by: &Device, of: &Device| {
        by.get(&format!("/v1/users/{}", of.user)).await.expect(200)["last_active_at"].clone()
    };
    let answer = async |thread: &str, state: &str| {
        let _ = ann.patch(&format!("/v1/threads/{thread}/me"), &json!({ "state": state })).await.expect(200);
    };
    let (from_ben, from_eve) = (ben.one_to_one(&ann.user).await, eve.one_to_one(&ann.user).await);
    answer(&from_ben, "accepted").await;
    wait::eventually("a contact sees her", async || activity(ben, ann).await.is_string().then_some(())).await;
    assert_eq!((activity(eve, ann).await, activity(ann, eve).await), (Value::Null, Value::Null));
    answer(&from_eve, "declined").await;
    assert_eq!(activity(eve, ann).await, Value::Null);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bot_has_a_display_name_however_it_was_created() {
    let cluster = Cluster::shared();
    let admin = crate::moderation::administration::with_role(&cluster, "admin").await;
    let name = username("bot");
    let account = admin.post("/v1/admin/bots", &[], &json!({ "username": name })).await.expect(201);
    let keyed = with_key(&cluster, &unique("bot"), &["--scopes", "chat.read", "--display-name", "Deploy bot"]);
    for (id, expected) in [(text(&account, "user_id"), name.as_str()), (keyed.user.clone(), "Deploy bot")] {
        let user = keyed.get(&format!("/v1/users/{id}")).await.expect(200);
        assert_eq!(json!([user["display_name"], user["bot"]]), json!([expected, true]));
    }
}
