//! Events about users and channels.

use super::{Installed, allow_loopback, manifest};
use messenger_tests::accounts::register;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::text;
use messenger_tests::servers::{Behavior, Receiver};
use serde_json::{Value, json};
use std::sync::Arc;

const EVENTS: &str = "/app/events";
const SUBSCRIPTIONS: &str = "team_join user_change im_created member_joined_channel channel_created channel_rename \
    channel_archive channel_unarchive channel_left group_rename group_archive group_unarchive group_left";

/// Waits for an event of a type whose JSON contains `part`.
fn event(receiver: &Receiver, kind: &str, part: &str) -> Value {
    receiver.wait_for(EVENTS, |it| it.json()["event"]["type"] == kind && it.body.contains(part)).json()["event"].take()
}

/// Creates, renames, archives and unarchives a channel.
async fn change_channel(app: &Installed, title: &str, visibility: &str, members: &[&str]) {
    let new = json!({ "type": "CHANNEL", "title": title, "visibility": visibility, "participants": members });
    let id = text(&app.ann.post("/v1/threads", &[], &new).await.expect(201), "id");
    let _ = app.ann.patch(&format!("/v1/threads/{id}"), &json!({ "title": format!("{title} 2") })).await.expect(200);
    for archived in [false, true, false] {
        let _ = app.ann.patch(&format!("/v1/channels/{id}"), &json!({ "archived": archived })).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_is_notified_of_the_users_and_channels_that_it_can_list() {
    // On the shared cluster, the app would receive the events of all other tests.
    let (cluster, receiver) = (Arc::new(Cluster::start(Size { nodes: 3, shards: 2 })), Receiver::start());
    cluster.nodes().for_each(|node| allow_loopback(&cluster, node));
    receiver.behave(EVENTS, Behavior::Challenge(200));
    let events: Vec<&str> = SUBSCRIPTIONS.split_whitespace().collect();
    let mut manifest = manifest(Some(&receiver.url("/app")), &events);
    manifest["oauth_config"]["scopes"]["bot"] = json!(["channels:join", "channels:manage", "groups:write"]);
    let app = Installed::on(Arc::clone(&cluster), &manifest).await;
    assert_eq!(
        event(&receiver, "member_joined_channel", "")["user"],
        app.call("auth.test", json!({})).await["user_id"]
    );

    let nina = register(&cluster, "nina", None).await;
    let joined = event(&receiver, "team_join", "nina");
    let _ = nina.patch("/v1/users/me", &json!({ "display_name": "Nina Park" })).await.expect(200);
    assert_eq!(event(&receiver, "user_change", "Nina Park")["user"]["id"], joined["user"]["id"]);
    let pair = json!({ "type": "1_TO_1", "encryption": "server", "participants": [app.bot] });
    let _ = nina.post("/v1/threads", &[], &pair).await.expect(201);
    assert_eq!(event(&receiver, "im_created", "")["user"], joined["user"]["id"]);
    let _ = nina.put("/v1/users/me/privacy", &json!({ "search": "nobody" })).await.expect(200);
    let _ = nina.patch("/v1/users/me", &json!({ "display_name": "unlisted" })).await.expect(200);

    change_channel(&app, "unlisted", "private", &[&nina.user]).await;
    change_channel(&app, "Plans", "private", &[&app.bot]).await;
    change_channel(&app, "News", "public", &[&nina.user]).await;
    for (kind, name, first) in [("group", "plans-2", "member_joined_channel"), ("channel", "news-2", "channel_created")]
    {
        let [rename, archive, unarchive, left] =
            ["rename", "archive", "unarchive", "left"].map(|verb| format!("{kind}_{verb}"));
        let id = text(&event(&receiver, &rename, name)["channel"], "id");
        assert_eq!(event(&receiver, &unarchive, &id)["channel"], id);
        let requests = receiver.received(EVENTS).into_iter().filter(|it| it.body.contains(&id));
        let kinds: Value = requests.map(|it| it.json()["event"]["type"].take()).collect();
        assert_eq!(kinds, json!([first, rename, archive, unarchive]));
        if kind == "channel" {
            assert_eq!(app.call("conversations.join", json!({ "channel": id })).await["ok"], true);
        }
        assert_eq!(app.call("conversations.leave", json!({ "channel": id })).await["ok"], true);
        assert_eq!(event(&receiver, &left, "")["channel"], id);
    }
    assert!(receiver.received(EVENTS).iter().all(|request| !request.body.contains("unlisted")));
}
