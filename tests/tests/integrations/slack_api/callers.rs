//! Every kind of caller of Slack's Web API, and the threads that it must not reach.

use super::{App, channel_id, manifest, public_channel, user_id, workspace};
use crate::moderation::administration::operate;
use http::Method;
use messenger_tests::accounts::{register, username};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text};
use messenger_tests::http::form;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");

/// The methods in the table of the documentation, and whether each needs a scope.
fn methods() -> Vec<(String, bool)> {
    let path = messenger_tests::workspace::root().join("docs/apps/agents/slack-methods.md");
    let docs = std::fs::read_to_string(path).unwrap();
    let section = docs.split("\n## ").find(|section| section.starts_with("Methods")).unwrap();
    let mut methods = Vec::new();
    for row in section.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<&str> = row.split(" | ").collect();
        let names = cells[0].split('`').skip(1).step_by(2).filter(|name| *name != "api.test");
        methods.extend(names.map(|name| (name.to_owned(), !cells[1].starts_with("None"))));
    }
    assert!(methods.len() > 50);
    methods
}

/// Arguments that are valid for every method.
fn arguments(channel: &str, ts: &Value, user: &str) -> Value {
    let post_at = jiff::Timestamp::now().as_second() + 3_600;
    json!({
        "channel": channel, "channel_id": channel, "ts": ts, "timestamp": ts, "message_ts": ts, "text": "Hello", "name": "tada",
        "user": user, "users": user, "post_at": post_at, "topic": "Hello",
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_an_apps_bot_token_with_the_scope_reaches_its_readable_threads() {
    let (cluster, ann, app) = workspace().await;
    rejects_other_credentials(&cluster, &ann, &app).await;
    requires_scopes(&cluster, &ann).await;
    hides_encrypted_and_foreign_threads(&cluster, &ann, &app).await;
    follows_slacks_conventions(&app).await;
    is_rate_limited(&cluster, &app).await;
    ends_with_its_credentials(&cluster, &ann, &app).await;
}

async fn rejects_other_credentials(cluster: &Cluster, ann: &Device, app: &App) {
    let key = |scopes: &str| operate(cluster, &["key", "create", "--id", &app.user, "--scopes", scopes]);
    let plain_key = key("chat.read,chat.write");
    let others = [
        ann.token.clone(),
        crate::organization::guests::invited_guest(cluster, ann, &[&public_channel(ann, "Lobby").await]).await.token,
        cluster.key().token(&app.user, "phone"),
        format!("xoxb-{plain_key}"),
        plain_key,
        key("chat.read,chat.write,act"),
        key("scim"),
        key("moderation"),
    ];
    for token in &others {
        for method in [
            "auth.test",
            "users.lookupByEmail",
            "usergroups.list",
            "usergroups.users.list",
            "views.publish",
            "views.update",
            "agents.sessions.rename",
            "agents.sessions.setStatus",
            "assistant.threads.setTitle",
            "assistant.threads.setSuggestedPrompts",
        ] {
            assert_eq!(app.call_with(token, method, &json!({})).await.expect(200)["error"], "invalid_auth");
        }
    }
    let app_token = text(&app.credentials, "app_token");
    for (method, _) in methods() {
        let anonymous = app.request(Method::POST, &format!("/slack/api/{method}"), &[], "").await;
        assert_eq!(anonymous.expect(200)["error"], "not_authed", "{method}");
        let wrong_kind = if method == "apps.connections.open" { &app.token } else { &app_token };
        assert_eq!(app.call_with(wrong_kind, &method, &json!({})).await.expect(200)["error"], "not_allowed_token_type");
    }
    let bearer = format!("Bearer {}", app.token);
    assert_eq!(app.request(Method::GET, "/v1/threads", &[("authorization", &bearer)], "").await.status, 401);
}

async fn requires_scopes(cluster: &Cluster, ann: &Device) {
    let bare = App::create(cluster, ann, &manifest("bare", &["commands"])).await;
    let thread = ann.readable_group("Plans", &[&bare.user]).await;
    let args = arguments(&channel_id(&thread), &json!("1.0"), &user_id(&ann.user));
    for (method, _) in methods().into_iter().filter(|(_, needs_scope)| *needs_scope) {
        assert_eq!(bare.fails(&method, args.clone(), "missing_scope").await["provided"], "commands");
    }
    let bearer = format!("Bearer {}", bare.token);
    let download = bare.request(Method::GET, "/slack/files/F0", &[("authorization", &bearer)], "").await;
    download.expect_problem(403, "missing_scope");
    // A scope applies to one type of conversation.
    let reader = App::create(cluster, ann, &manifest("reader", &["channels:history", "channels:read"])).await;
    let private = json!({"channel": channel_id(&ann.readable_group("Plans", &[&reader.user]).await), "types": "im"});
    for (method, needed) in [
        ("conversations.history", "groups:history"),
        ("conversations.info", "groups:read"),
        ("conversations.list", "im:read"),
    ] {
        assert_eq!(reader.fails(method, private.clone(), "missing_scope").await["needed"], needed);
    }
}

async fn hides_encrypted_and_foreign_threads(cluster: &Cluster, ann: &Device, app: &App) {
    let bob = register(cluster, &username("bob"), None).await;
    let encrypted = ann.group("Secret", &[&app.user]).await;
    let foreign = ann.readable_group("Private", &[&bob.user]).await;
    let body = json!({"type": "CHANNEL", "title": "Board", "visibility": "private"});
    let private = text(&ann.post("/v1/threads", &[], &body).await.expect(201), "id");
    ann.send(&encrypted, "secret").await;
    let own = channel_id(&ann.readable_group("Plans", &[&app.user]).await);
    let ts = app.ok("chat.postMessage", json!({"channel": own, "text": "Hello"})).await["ts"].clone();
    let without_channel =
        ["conversations.create", "conversations.list", "chat.deleteScheduledMessage", "chat.scheduledMessages.list"];
    let has_channel = |method: &String| {
        ["chat.", "conversations.", "reactions.", "pins.", "assistant.", "agents."]
            .iter()
            .any(|start| method.starts_with(start))
            && !without_channel.contains(&method.as_str())
    };
    for thread in [&encrypted, &foreign, &private] {
        let args = arguments(&channel_id(thread), &ts, &user_id(&ann.user));
        for method in methods().into_iter().map(|(method, _)| method).filter(has_channel) {
            app.fails(&method, args.clone(), "channel_not_found").await;
        }
    }
    let listed = app.all("conversations.list", json!({"types": "private_channel,im,mpim"}), "channels").await;
    assert_eq!(super::each(&listed, "id"), [own]);
    // A `ts` identifies a message only in its own channel.
    let other = channel_id(&public_channel(ann, "Other").await);
    app.ok("conversations.join", json!({"channel": other})).await;
    app.fails("chat.delete", json!({"channel": other, "ts": ts}), "message_not_found").await;
    // A user who blocks the bot gets no direct message from it.
    let _ = bob.put(&format!("/v1/users/me/blocks/{}", app.user), &json!({})).await.expect(204);
    let _ =
        app.call_with(&app.token, "chat.postMessage", &json!({"channel": user_id(&bob.user), "text": "Hello"})).await;
    assert!(!bob.get("/v1/threads").await.expect(200).to_string().contains(&app.user));
}

async fn follows_slacks_conventions(app: &App) {
    let fields = form(&[("token", &app.token)]);
    let in_body = app.request(Method::POST, "/slack/api/auth.test", &[FORM], &fields).await;
    assert_eq!(in_body.expect(200)["user_id"], user_id(&app.user));
    assert!(in_body.header("x-oauth-scopes").unwrap().contains("chat:write"));
    let in_url = app.request(Method::GET, &format!("/slack/api/auth.test?{fields}"), &[], "").await;
    assert_eq!(in_url.expect(200)["error"], "not_authed");
    let bearer = format!("Bearer {}", app.token);
    let get = async |path: &str| app.request(Method::GET, path, &[("authorization", &bearer)], "").await.expect(200);
    assert_eq!(get("/slack/api/team.info").await["ok"], true);
    assert_eq!(get("/slack/api/api.test?a=b").await, json!({"ok": true, "args": {"a": "b"}}));
    assert_eq!(get("/slack/api/chat.postMessage?text=a").await["error"], "method_not_allowed");
    let wrong_base = app.request(Method::POST, "/api/auth.test", &[], "").await.expect(404);
    assert!(text(&wrong_base, "detail").contains("/slack/api/"), "{wrong_base}");
    assert_eq!(app.fails("dnd.info", json!({}), "unknown_method").await["req_method"], "dnd.info");
}

async fn is_rate_limited(cluster: &Cluster, app: &App) {
    let limits = "window_s = 86400\nper_user = 1\nper_device = 1\nper_address = 0".parse::<toml::Table>().unwrap();
    cluster.reload(1, |config| {
        drop(config["rate_limits"].as_table_mut().unwrap().insert("threads".into(), limits.into()));
    });
    let create = async |name: &str| app.call_with(&app.token, "conversations.create", &json!({"name": name})).await;
    let (_, limited) = (create("first").await, create("second").await);
    assert_eq!(limited.expect(429)["error"], "ratelimited");
    assert!(limited.header("retry-after").unwrap().parse::<u32>().unwrap() > 0);
}

async fn ends_with_its_credentials(cluster: &Cluster, ann: &Device, app: &App) {
    let becomes = async |error: Value| {
        let is_reached =
            async || (app.call_with(&app.token, "auth.test", &json!({})).await.json()["error"] == error).then_some(());
        eventually(&error.to_string(), is_reached).await;
    };
    operate(cluster, &["user", "suspend", "--id", &app.user]);
    becomes(json!("account_inactive")).await;
    operate(cluster, &["user", "unsuspend", "--id", &app.user]);
    becomes(Value::Null).await;
    let url = text(&app.ok("files.getUploadURLExternal", json!({"filename": "a", "length": 1})).await, "upload_url");
    let _ = ann.post(&format!("/v1/admin/slack-apps/{}/credentials", app.id), &[], &json!({})).await.expect(200);
    assert_eq!(app.call_with(&app.token, "auth.test", &json!({})).await.expect(200)["ok"], false);
    assert_eq!(app.request(Method::POST, &url[url.find("/slack/").unwrap()..], &[], "a").await.status, 401);
}
