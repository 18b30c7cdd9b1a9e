//! Tests of reading back an app's posts, and of the text that apps receive from people.

use super::{App, channel_id, each, manifest, user_id};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text};
use serde_json::{Value, json};

/// A group with a user, an app that has every scope, and an app that can only post.
struct Scene<'a> {
    ann: &'a Device,
    app: &'a App,
    poster: App,
    thread: String,
}

pub(super) async fn check(cluster: &Cluster, ann: &Device, app: &App) {
    let poster = App::create(cluster, ann, &manifest("poster", &["chat:write"])).await;
    let thread = ann.readable_group("Release Notes", &[&app.user, &poster.user]).await;
    let scene = Scene { ann, app, poster, thread };
    scene.reads_back_and_replaces_a_post().await;
    scene.posts_under_another_name().await;
    scene.broadcasts_a_reply().await;
    scene.finds_a_private_channel().await;
}

impl Scene<'_> {
    async fn call(&self, app: &App, method: &str, mut args: Value) -> Value {
        args["channel"] = channel_id(&self.thread).into();
        app.ok(method, args).await
    }

    async fn newest(&self) -> Value {
        let args = json!({"limit": 1, "include_all_metadata": true});
        self.call(self.app, "conversations.history", args).await["messages"][0].take()
    }

    async fn stored(&self) -> Value {
        self.ann.history(&self.thread).await.into_iter().max_by_key(|message| text(message, "id")).unwrap()
    }

    async fn reads_back_and_replaces_a_post(&self) {
        let post = json!({
            "text": format!("<https://ci.example/7|Build 7> in <#{}> :tada:", channel_id(&self.thread)),
            "blocks": [{"type": "section", "block_id": "a", "text": {"type": "plain_text", "text": ":tada:", "emoji": true}}],
            "attachments": [{"id": 1, "color": "good", "title": "Log", "title_link": "https://ci.example/log", "ts": 7}],
            "metadata": {"event_type": "built", "event_payload": {"number": 7}},
        });
        let ts = self.call(self.app, "chat.postMessage", post.clone()).await["ts"].take();
        let read = self.newest().await;
        for (name, value) in post.as_object().unwrap() {
            assert_eq!(read[name], *value);
        }
        assert_eq!((&read["bot_profile"]["name"], read.get("subtype")), (&json!("helper"), None));
        let brief = self.call(self.app, "conversations.history", json!({})).await;
        assert_eq!(brief["messages"][0]["metadata"], json!({"event_type": "built"}));

        let update = json!({"ts": ts, "text": "Done :tada:", "metadata": "{"});
        assert_eq!(self.call(self.app, "chat.update", update).await["warning"], "invalid_metadata_format");
        let read = self.newest().await;
        assert_eq!([&read["attachments"], &read["metadata"]], [&post["attachments"], &post["metadata"]]);
        self.call(self.app, "chat.update", json!({"ts": ts, "metadata": {}})).await;
        let read = self.newest().await;
        assert_eq!(json!([read["text"], read["blocks"], read["metadata"]]), json!(["Done :tada:", null, null]));

        // A tag in code mentions no user, so another app must not receive it.
        self.call(&self.poster, "chat.postMessage", json!({"text": "`<!here>`"})).await;
        assert_eq!(self.newest().await["text"], "`@here`");
    }

    async fn posts_under_another_name(&self) {
        let post = json!({"text": "Hello", "username": "Night\nshift", "icon_emoji": ":tada:"});
        self.call(self.app, "chat.postMessage", post.clone()).await;
        let (read, expected) = (self.newest().await, json!(["bot_message", "Night shift", {"emoji": ":tada:"}]));
        assert_eq!(json!([read["subtype"], read["username"], read["icons"]]), expected);
        assert_eq!(
            self.stored().await["persona"],
            json!({"name": "Night shift", "icon_emoji": "🎉", "icon_url": null})
        );

        assert_eq!(self.call(&self.poster, "chat.postMessage", post).await["warning"], "missing_scope");
        let read = self.newest().await;
        assert_eq!([&read["subtype"], &read["username"]], ["bot_message", "poster"]);
        assert_eq!(self.stored().await.get("persona"), None);
    }

    async fn broadcasts_a_reply(&self) {
        let typed = "[a]: b\nshow __init__.py";
        self.ann.send_text(&self.thread, typed).await;
        let ts = self.newest().await["ts"].take();
        let reply = json!({"text": "Loud", "thread_ts": ts, "reply_broadcast": true});
        let posted = self.call(&self.poster, "chat.postMessage", reply).await;
        assert_eq!(posted["message"]["root"]["text"], "", "an app needs the scope of history to read the root");
        assert_eq!(self.stored().await["broadcast"], true);
        let quiet = self.call(self.app, "chat.postMessage", json!({"text": "Quiet", "thread_ts": ts})).await;
        assert_eq!(quiet["message"]["parent_user_id"], user_id(&self.ann.user));
        let read = self.newest().await;
        assert_eq!([&read["text"], &read["subtype"], &read["root"]["text"]], ["Loud", "thread_broadcast", typed]);
        assert_eq!(read["root"]["reply_users"], json!([user_id(&self.poster.user), user_id(&self.app.user)]));
        let replies = self.call(self.app, "conversations.replies", json!({"ts": ts})).await;
        assert_eq!(each(replies["messages"].as_array().unwrap(), "text"), [typed, "Loud", "Quiet"]);
    }

    async fn finds_a_private_channel(&self) {
        let post = |channel: &str| json!({"channel": channel, "text": "Hello"});
        self.ann.group("Release Notes", &[&self.poster.user]).await;
        self.ann.readable_group("Release Notes", &[&self.app.user]).await;
        for name in ["#release-notes", &format!("C{}", self.thread.replace('-', "").to_uppercase())] {
            assert_eq!(self.poster.ok("chat.postMessage", post(name)).await["channel"], channel_id(&self.thread));
        }
        self.ann.readable_group("@absent", &[&self.app.user]).await;
        self.app.fails("chat.postMessage", post("@absent"), "channel_not_found").await;
        // This app is in two groups with the name.
        self.app.fails("chat.postMessage", post("#release-notes"), "channel_not_found").await;
    }
}
