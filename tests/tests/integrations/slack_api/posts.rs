//! Tests of reading back an app's posts, and of the text that apps receive from people.

use super::{App, channel_id, each, manifest, user_id};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text};
use messenger_tests::wait::eventually;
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
    scene.reads_back_a_scheduled_post().await;
    scene.reads_back_a_stream().await;
    scene.repeats_the_blocks_of_a_person().await;
    scene.posts_under_another_name().await;
    scene.broadcasts_a_reply().await;
    scene.finds_a_private_channel().await;
}

fn blocks_and_metadata() -> Value {
    json!({
        "blocks": [{"type": "section", "block_id": "a", "text": {"type": "mrkdwn", "text": "<https://ci.example|CI> :tada:"}}],
        "metadata": {"event_type": "built", "event_payload": {"number": 8}},
    })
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

    async fn reads_back_a_scheduled_post(&self) {
        let mut post = blocks_and_metadata();
        (post["text"], post["username"]) = ("<https://ci.example/8|Build 8> :tada:".into(), "Timer".into());
        let mut args = post.clone();
        args["post_at"] = (jiff::Timestamp::now().as_second() + 3_600).into();
        let scheduled = self.call(&self.poster, "chat.scheduleMessage", args.clone()).await;
        assert_eq!(scheduled["message"]["blocks"], post["blocks"]);
        let listed = self.call(&self.poster, "chat.scheduledMessages.list", json!({})).await;
        assert_eq!(listed["scheduled_messages"][0]["text"], post["text"]);

        args["post_at"] = (jiff::Timestamp::now().as_second() + 4).into();
        self.call(self.app, "chat.scheduleMessage", args).await;
        eventually("the post with its card", async || self.stored().await["card"].is_object().then_some(())).await;
        let read = self.newest().await;
        for (name, value) in post.as_object().unwrap() {
            assert_eq!(read[name], *value);
        }
    }

    async fn reads_back_a_stream(&self) {
        let start = json!({"markdown_text": "[Log](https://ci.example/log) :tada:"});
        let mut end = blocks_and_metadata();
        end["ts"] = self.call(self.app, "chat.startStream", start).await["ts"].take();
        let update = json!({"ts": end["ts"], "metadata": end["metadata"]});
        for (method, args) in [("chat.stopStream", end.clone()), ("chat.update", update)] {
            self.call(self.app, method, args).await;
            let read = self.newest().await;
            assert_eq!(read["text"], "<https://ci.example/log|Log> :tada:");
            assert_eq!([&read["blocks"], &read["metadata"]], [&end["blocks"], &end["metadata"]]);
        }
    }

    async fn repeats_the_blocks_of_a_person(&self) {
        self.ann.send_text(&self.thread, &format!("@[Helper]({}) <!here> @here **now**", self.app.user)).await;
        let blocks = self.newest().await["blocks"].take();
        let elements = json!([
            {"type": "user", "user_id": user_id(&self.app.user)},
            {"type": "text", "text": " <!here> @here "},
            {"type": "text", "text": "now", "style": {"bold": true}},
        ]);
        assert_eq!(blocks[0]["elements"], json!([{"type": "rich_text_section", "elements": elements}]));
        self.call(self.app, "chat.postMessage", json!({"blocks": blocks})).await;
        assert_eq!(self.newest().await["blocks"], blocks);
        assert_ne!(self.stored().await["mention_all"], true);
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
