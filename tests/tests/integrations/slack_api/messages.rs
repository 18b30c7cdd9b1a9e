//! Messages, reactions, pins, streams and files through Slack's Web API.

use super::{App, channel_id, each, user_id, workspace};
use http::Method;
use messenger_proto::asset::AssetId;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

/// An app and a user in a group.
struct Scene<'a> {
    app: &'a App,
    ann: &'a Device,
    thread: String,
    channel: String,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_reads_and_writes_messages() {
    let (cluster, ann, app) = workspace().await;
    let scene = async || {
        let thread = ann.readable_group("Plans", &[&app.user]).await;
        Scene { app: &app, ann: &ann, channel: channel_id(&thread), thread }
    };
    scene().await.posts_updates_and_deletes().await;
    super::posts::check(&cluster, &ann, &app).await;
    scene().await.pages_through_history().await;
    scene().await.reacts_and_pins().await;
    scene().await.streams().await;
    scene().await.schedules_and_posts_privately().await;
    scene().await.uploads_and_downloads().await;
    scene().await.changes_old_messages().await;
    scene().await.reads_the_post_of_a_webhook().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_finds_no_file_of_an_encrypted_thread() {
    let (_cluster, ann, app) = workspace().await;
    let upload = ann.try_call(Method::POST, "/v1/assets?file_name=layoffs.txt", &[], "plan").await;
    let asset = text(&upload.unwrap().expect(201), "id");
    let attachments = json!([{"id": asset}]);
    let encrypted = ann.group("Secret", &[&app.user]).await;
    ann.send_body(&encrypted, json!({"ciphertext": "AAAA", "attachments": attachments})).await;
    let file = format!("F{:032X}", asset.parse::<AssetId>().unwrap().0);
    app.fails("files.info", json!({"file": file}), "file_not_found").await;
    let (download, bearer) = (format!("/slack/files/{file}"), format!("Bearer {}", app.token));
    assert_eq!(app.request(Method::GET, &download, &[("authorization", &bearer)], "").await.status, 404);

    let share = async |others: &[&str]| {
        let thread = ann.readable_group("Open", others).await;
        ann.send_body(&thread, json!({"content": "Plan", "attachments": attachments})).await;
    };
    share(&[&unique("bob")]).await;
    app.fails("files.info", json!({"file": file}), "file_not_found").await;
    share(&[&app.user]).await;
    assert_eq!(app.ok("files.info", json!({"file": file})).await["file"]["name"], "layoffs.txt");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_large_payload_is_rejected_by_the_limit_that_precedes_its_conversion() {
    let (_cluster, ann, app) = workspace().await;
    let thread = ann.readable_group("Plans", &[&app.user]).await;
    let scene = Scene { app: &app, ann: &ann, channel: channel_id(&thread), thread };
    let (webhook, long) = (scene.webhook().await, "*a* ".repeat(40_000));
    let blocks = json!([{"type": "section", "text": {"type": "mrkdwn", "text": long}}]);
    for (member, value, error, problem) in [
        ("text", json!(long), "msg_too_long", "must be at most 65536 bytes"),
        ("blocks", blocks.clone(), "invalid_blocks", "must have at most 131072 bytes of content"),
        ("attachments", json!([{"text": long}]), "invalid_blocks", "must have at most 131072 bytes of content"),
    ] {
        let payload = json!({"channel": scene.channel, member: value});
        let refusal = app.request(Method::POST, &webhook, &[], &payload.to_string()).await.expect(413);
        assert_eq!([&refusal["errors"][0]["field"], &refusal["errors"][0]["message"]], [member, problem]);
        let refusal = app.fails("chat.postMessage", payload, error).await;
        assert_eq!(refusal["response_metadata"]["messages"][0], format!("[ERROR] {member} {problem}"));
    }
    let open = json!({"trigger_id": "none", "view": {"type": "modal", "blocks": blocks}});
    let refusal = app.fails("views.open", open, "invalid_arguments").await;
    assert!(refusal.to_string().contains("view must have at most 131072 bytes"), "{refusal}");
}

impl Scene<'_> {
    async fn post(&self, text: &str) -> Value {
        self.app.ok("chat.postMessage", json!({"channel": self.channel, "text": text})).await["ts"].clone()
    }

    async fn newest(&self) -> Value {
        let messages = self.ann.history(&self.thread).await;
        messages.into_iter().max_by_key(|message| text(message, "id")).unwrap()
    }

    /// Creates an incoming webhook, and returns its path.
    async fn webhook(&self) -> String {
        let webhooks = format!("/v1/threads/{}/incoming-webhooks", self.thread);
        text(&self.ann.post(&webhooks, &[], &json!({"name": "Alerts"})).await.expect(201), "url")
    }

    async fn reads_the_post_of_a_webhook(&self) {
        let Self { app, channel, .. } = self;
        assert_eq!(app.request(Method::POST, &self.webhook().await, &[], r#"{"text": "Disk full"}"#).await.status, 200);
        let post = &app.all("conversations.history", json!({"channel": channel}), "messages").await[0];
        assert_eq!(json!([post["subtype"], post["username"], post["user"]]), json!(["bot_message", "Alerts", null]));
        assert!(text(post, "bot_id").starts_with('B'));
    }

    async fn posts_updates_and_deletes(&self) {
        let Self { app, ann, channel, .. } = self;
        let written = format!("*Hi* <@{}>, 1 &lt; 2", user_id(&ann.user));
        let posted = app.ok("chat.postMessage", json!({"channel": channel, "text": written})).await;
        assert_eq!(posted["message"]["text"], written);
        assert_eq!(posted["message"]["bot_id"], app.ok("auth.test", json!({})).await["bot_id"]);
        let stored = self.newest().await;
        assert!(text(&stored, "content").starts_with("**Hi** @["), "{stored}");
        assert_eq!(stored["mentions"], json!([ann.user]));
        let link = app.ok("chat.getPermalink", json!({"channel": channel, "message_ts": posted["ts"]})).await;
        assert!(text(&link, "permalink").ends_with(&format!("/#/t/{}@{}", self.thread, text(&stored, "id"))));

        let at = json!({"channel": channel, "ts": posted["ts"]});
        let with = |name: &str, value: Value| {
            let mut args = at.clone();
            args[name] = value;
            args
        };
        let blocks = json!([{"type": "section", "block_id": "a", "text": {"type": "mrkdwn", "text": "*New*"}}]);
        let updated = app.ok("chat.update", with("blocks", blocks)).await;
        assert_eq!(updated["message"]["blocks"][0]["text"]["text"], "*New*");
        let updated = app.ok("chat.update", with("attachments", json!([{"color": "good", "text": "Note"}]))).await;
        assert_eq!(updated["message"]["blocks"][0]["block_id"], "a");
        let updated = app.ok("chat.update", with("text", json!("Plain"))).await;
        assert!(!updated.to_string().contains("New") && updated["message"]["attachments"].is_array(), "{updated}");
        app.fails("chat.update", with("blocks", json!("{")), "invalid_blocks_format").await;
        app.ok("chat.delete", at.clone()).await;
        app.fails("chat.delete", at, "message_not_found").await;
        app.fails("chat.postMessage", json!({"channel": channel}), "no_text").await;
        app.fails("chat.postMessage", json!({"channel": channel, "text": "a ".repeat(40_000)}), "msg_too_long").await;

        ann.send_text(&self.thread, "Mine").await;
        let history = app.all("conversations.history", json!({"channel": channel}), "messages").await;
        assert_eq!((each(&history, "text"), &history[0]["bot_id"]), (vec!["Mine"], &Value::Null));
        let hers = json!({"channel": channel, "ts": history[0]["ts"], "text": "Not yours"});
        app.fails("chat.update", hers.clone(), "cant_update_message").await;
        app.fails("chat.delete", hers, "cant_delete_message").await;
    }

    async fn changes_old_messages(&self) {
        let Self { app, ann, channel, thread } = self;
        let limit = async |seconds: u32| {
            let _ = ann
                .put("/v1/admin/limits", &json!({"edit_seconds": seconds, "delete_seconds": seconds}))
                .await
                .expect(200);
        };
        let change = json!({"channel": channel, "ts": self.post("Pending").await, "text": "Approved"});
        let newer = format!("/v1/messages/{}", text(&ann.send_text(thread, "Newer").await, "id"));
        limit(0).await;
        app.fails("chat.update", change.clone(), "edit_window_closed").await;
        limit(1).await;
        let is_too_old =
            async || (ann.patch(&newer, &json!({"content": unique("edit")})).await.status == 403).then_some(());
        eventually("the time limit passes", is_too_old).await;
        app.ok("chat.update", change.clone()).await;
        app.ok("chat.delete", change).await;
    }

    async fn pages_through_history(&self) {
        let Self { app, channel, .. } = self;
        let ts = [self.post("1").await, self.post("2").await, self.post("3").await];
        let first = app.ok("chat.postMessage", json!({"channel": channel, "text": "a", "thread_ts": ts[1]})).await;
        // A reply to a reply goes under the same root.
        let second =
            app.ok("chat.postMessage", json!({"channel": channel, "text": "b", "thread_ts": first["ts"]})).await;
        assert_eq!(second["message"]["thread_ts"], ts[1]);
        for (mut args, expected) in [
            (json!({"limit": 2}), vec!["3", "2", "1"]),
            (json!({"oldest": ts[0], "limit": 1}), vec!["2", "3"]),
            (json!({"oldest": "1", "limit": 2}), vec!["2", "1", "3"]),
            (json!({"oldest": "0", "latest": ts[2]}), vec!["2", "1"]),
            (json!({"oldest": ts[1], "latest": ts[1], "inclusive": true}), vec!["2"]),
        ] {
            args["channel"] = json!(channel);
            assert_eq!(each(&app.all("conversations.history", args, "messages").await, "text"), expected);
        }
        let replies =
            app.all("conversations.replies", json!({"channel": channel, "ts": ts[1], "limit": 1}), "messages").await;
        assert_eq!((each(&replies, "text"), &replies[0]["reply_count"]), (vec!["2", "a", "2", "b"], &json!(2)));
        let later = json!({"channel": channel, "ts": ts[1], "oldest": first["ts"]});
        assert_eq!(each(&app.all("conversations.replies", later, "messages").await, "text"), ["2", "b"]);
        app.fails("conversations.replies", json!({"channel": channel, "ts": "1.000001"}), "thread_not_found").await;
        app.fails("conversations.history", json!({"channel": channel, "cursor": "x"}), "invalid_cursor").await;
    }

    async fn reacts_and_pins(&self) {
        let Self { app, channel, .. } = self;
        let item = json!({"channel": channel, "timestamp": self.post("Vote").await, "name": "thumbsup::skin-tone-3"});
        app.ok("reactions.add", item.clone()).await;
        app.fails("reactions.add", item.clone(), "already_reacted").await;
        assert_eq!(self.newest().await["reactions"][0]["emoji"], "👍🏼");
        let reactions = json!([{"name": "+1::skin-tone-3", "count": 1, "users": [user_id(&app.user)]}]);
        assert_eq!(app.ok("reactions.get", item.clone()).await["message"]["reactions"], reactions);
        app.ok("reactions.remove", item.clone()).await;
        app.fails("reactions.remove", item.clone(), "no_reaction").await;
        app.ok("pins.add", item.clone()).await;
        app.fails("pins.add", item.clone(), "already_pinned").await;
        assert_eq!(app.ok("pins.list", item.clone()).await["items"][0]["message"]["text"], "Vote");
        app.ok("pins.remove", item.clone()).await;
        app.fails("pins.remove", item, "no_pin").await;
    }

    async fn streams(&self) {
        let Self { app, ann, channel, thread } = self;
        let ts = &app.ok("chat.startStream", json!({"channel": channel})).await["ts"];
        let chunk =
            |text: &str| json!({"channel": channel, "ts": ts, "chunks": [{"type": "markdown_text", "text": text}]});
        app.ok("chat.appendStream", chunk("One ")).await;
        app.ok("chat.appendStream", json!({"channel": channel, "ts": ts, "markdown_text": "**two** "})).await;
        for _ in 0..2 {
            assert_eq!(app.ok("chat.stopStream", chunk("three")).await["message"]["text"], "One *two* three");
        }
        app.fails("chat.appendStream", chunk("late"), "message_not_in_streaming_state").await;

        let ts = &app.ok("chat.startStream", json!({"channel": channel, "markdown_text": "Long"})).await["ts"];
        let stop = format!("/v1/threads/{thread}/messages/{}/stream/stop", text(&self.newest().await, "id"));
        let _ = ann.post(&stop, &[], &json!({})).await.expect(200);
        app.fails("chat.appendStream", json!({"channel": channel, "ts": ts, "markdown_text": "er"}), "stopped_by_user")
            .await;
    }

    async fn schedules_and_posts_privately(&self) {
        let Self { app, ann, channel, .. } = self;
        let now = jiff::Timestamp::now().as_second();
        let later = |at: i64| json!({"channel": channel, "text": "Later", "post_at": at});
        app.fails("chat.scheduleMessage", later(now - 3_600), "time_in_past").await;
        let scheduled = app.ok("chat.scheduleMessage", later(now + 3_600)).await;
        let listed = app.all("chat.scheduledMessages.list", json!({"channel": channel}), "scheduled_messages").await;
        assert_eq!(each(&listed, "id"), [text(&scheduled, "scheduled_message_id")]);
        app.ok("chat.deleteScheduledMessage", scheduled).await;
        assert!(app.all("chat.scheduledMessages.list", json!({}), "scheduled_messages").await.is_empty());

        let mut live = ann.connect().await;
        live.catch_up().await;
        app.ok("chat.postEphemeral", json!({"channel": channel, "user": user_id(&ann.user), "text": "*Psst*"})).await;
        assert_eq!(live.next_of("private_message").await["content"], "**Psst**");
        let stranger = json!({"channel": channel, "user": "U0123456789ABCDEF", "text": "Psst"});
        app.fails("chat.postEphemeral", stranger, "user_not_in_channel").await;
    }

    async fn uploads_and_downloads(&self) {
        let Self { app, channel, .. } = self;
        let begun = app.ok("files.getUploadURLExternal", json!({"filename": "a.txt", "length": 5})).await;
        let path_of = |url: String| url[url.find("/slack/").unwrap()..].to_owned();
        let url = path_of(text(&begun, "upload_url"));
        let share = json!({"files": [{"id": begun["file_id"]}], "channel_id": channel});
        app.fails("files.completeUploadExternal", share.clone(), "file_not_found").await;
        let other_user = url.replace(&app.user, &self.ann.user);
        assert_eq!(app.request(Method::POST, &other_user, &[], "hello").await.status, 401);
        assert_eq!(app.request(Method::POST, &url, &[], "too long").await.status, 413);
        // The second upload changes nothing.
        for content in ["hello", "later"] {
            assert_eq!(app.request(Method::POST, &url, &[], content).await.body, "OK - 5");
        }
        app.ok("files.completeUploadExternal", share).await;
        let asset = text(&self.newest().await["attachments"][0], "id");
        assert_eq!(self.ann.get(&format!("/v1/assets/{asset}")).await.body, "hello");
        let file = &app.all("conversations.history", json!({"channel": channel}), "messages").await[0]["files"][0];
        assert_eq!(&app.ok("files.info", json!({"file": file["id"]})).await["file"], file);
        let (download, bearer) = (path_of(text(file, "url_private")), format!("Bearer {}", app.token));
        assert_eq!(app.request(Method::GET, &download, &[("authorization", &bearer)], "").await.body, "hello");
        assert_eq!(app.request(Method::GET, &download, &[], "").await.status, 401);
        app.fails("files.delete", json!({"file": file["id"]}), "cant_delete_file").await;

        // A form can be larger than the limits of other bodies.
        let content = "x".repeat(3 << 20);
        let begun = app.ok("files.getUploadURLExternal", json!({"filename": "b.txt", "length": content.len()})).await;
        let form = format!(
            "--b\r\nContent-Disposition: form-data; name=\"body\"; filename=\"b\"\r\n\r\n{content}\r\n--b--\r\n"
        );
        let headers = [("content-type", "multipart/form-data; boundary=b")];
        let stored = app.request(Method::POST, &path_of(text(&begun, "upload_url")), &headers, &form).await;
        assert_eq!(stored.body, format!("OK - {}", content.len()));
        app.ok("files.delete", json!({"file": begun["file_id"]})).await;
    }
}
