//! Email addresses, pictures and user groups through Slack's Web API, also for a bot that is a guest.

use super::{App, SCOPES, channel_id, each, manifest, user_id, workspace};
use crate::moderation::administration::operate;
use crate::organization::guests::person;
use crate::organization::scim::Directory;
use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text};
use messenger_tests::http::Answer;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

const EMAIL: &str = "kim@example.com";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_reads_addresses_pictures_and_groups_unless_it_is_a_guest() {
    let (cluster, ann, app) = workspace().await;
    reads_verified_addresses(&cluster, &ann, &app).await;
    let group = reads_and_mentions_a_group(&ann, &app).await;

    let (pat, _) = person(&cluster, "Lee").await;
    let guest = App::create(&cluster, &ann, &manifest("visitor", SCOPES)).await;
    let (url, of_guest) = (picture_url(&app, &pat.user).await, picture_url(&guest, &pat.user).await);
    for url in [&url, &of_guest, &picture_url(&app, &ann.user).await] {
        assert_eq!(fetch(&app, url).await.header("content-type"), Some("image/png"), "{url}");
    }
    assert_eq!(fetch(&app, &url.replace(&user_id(&app.user), &user_id(&guest.user))).await.status, 404);

    operate(&cluster, &["user", "guest", &guest.user]);
    eventually("the bot is a guest", async || (fetch(&guest, &of_guest).await.status == 404).then_some(())).await;
    let lookup =
        async |email: &str| guest.fails("users.lookupByEmail", json!({"email": email}), "users_not_found").await;
    assert_eq!(lookup(EMAIL).await, lookup("none@example.com").await);
    for method in ["usergroups.list", "usergroups.users.list"] {
        guest.fails(method, json!({"usergroup": group}), "restricted_action").await;
    }
    let thread = ann.readable_group("Lobby", &[&guest.user]).await;
    guest.ok("chat.postMessage", json!({"channel": "#lobby", "text": format!("<!subteam^{group}>")})).await;
    assert!(!ann.history(&thread).await[0].to_string().contains("oncall"));

    let _ = pat.patch("/v1/users/me", &json!({"picture": null})).await.expect(200);
    assert_eq!(fetch(&app, &url).await.status, 404);
}

async fn profile(app: &App, user: &str) -> Value {
    app.ok("users.info", json!({"user": user_id(user)})).await["user"]["profile"].take()
}

async fn picture_url(app: &App, user: &str) -> String {
    let profile = profile(app, user).await;
    assert_eq!(text(&profile, "avatar_hash").len(), 12);
    text(&profile, "image_72")
}

/// Requests a URL without a token.
async fn fetch(app: &App, url: &str) -> Answer {
    app.request(Method::GET, &url[url.find("/slack/").unwrap()..], &[], "").await
}

async fn reads_verified_addresses(cluster: &Cluster, ann: &Device, app: &App) {
    let resource = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": "kim", "emails": [{"value": EMAIL, "primary": true}],
    });
    let kim = Directory::new(cluster).create("/Users", &resource).await;
    operate(cluster, &["user", "create", "unverified", "--email", "unverified@example.com"]);
    assert_eq!(app.ok("users.lookupByEmail", json!({"email": "Kim@Example.com"})).await["user"]["id"], user_id(&kim));
    for email in ["unverified@example.com", "kim"] {
        app.fails("users.lookupByEmail", json!({"email": email}), "users_not_found").await;
    }
    let listed = app.all("users.list", json!({}), "members").await;
    assert_eq!(listed.iter().filter_map(|user| user["profile"]["email"].as_str()).collect::<Vec<_>>(), [EMAIL]);
    let reader = App::create(cluster, ann, &manifest("reader", &["users:read"])).await;
    assert_eq!(profile(&reader, &kim).await.get("email"), None);
    reader.fails("users.lookupByEmail", json!({"email": EMAIL}), "missing_scope").await;
}

/// Returns the group's Slack id.
async fn reads_and_mentions_a_group(ann: &Device, app: &App) -> String {
    let created =
        ann.post("/v1/admin/user-groups", &[], &json!({"name": "On call", "handle": "oncall"})).await.expect(201);
    let members = format!("/v1/admin/user-groups/{}/members", text(&created, "id"));
    assert!(ann.post(&members, &[], &json!({"add": [ann.user]})).await.status.is_success());
    let group = app.ok("usergroups.list", json!({"include_users": true})).await["usergroups"][0].take();
    assert_eq!(json!([group["handle"], group["users"]]), json!(["oncall", [user_id(&ann.user)]]));
    let id = text(&group, "id");
    assert_eq!(app.ok("usergroups.users.list", json!({"usergroup": id})).await["users"], group["users"]);
    app.fails("usergroups.users.list", json!({"usergroup": format!("S{:025}", 1)}), "no_such_subteam").await;

    let thread = ann.readable_group("Plans", &[&app.user]).await;
    let post = json!({"channel": channel_id(&thread), "text": format!("<!subteam^{id}>")});
    app.ok("chat.postMessage", post.clone()).await;
    assert_eq!(ann.history(&thread).await[0]["group_mentions"][0]["id"], created["id"]);
    ann.send_body(&thread, json!({"content": "@oncall?", "group_mentions": [created["id"]]})).await;
    let history = app.all("conversations.history", post, "messages").await;
    assert_eq!(each(&history, "text")[0], format!("<!subteam^{id}|@oncall>?"));
    id
}
