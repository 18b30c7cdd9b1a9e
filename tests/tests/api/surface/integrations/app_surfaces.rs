//! The routes, frames and errors of an app's Home tab, shortcuts and assistant threads.

use crate::api::surface::admin::admin;
use crate::api::surface::scene::{Scene, online};
use crate::integrations::bots::{HOOK, configure_hook};
use crate::integrations::slack_apps::surfaces::{direct, full_manifest, post};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::servers::{Behavior, Receiver};
use serde_json::json;

pub async fn all(scene: &Scene) {
    // The hook's settings also allow node 2 to reach the app.
    let (receiver, node) = (Receiver::start(), scene.cluster.client_addr(2));
    receiver.respond(HOOK, 200, r#"{"action": "allow"}"#);
    receiver.behave("/events", Behavior::Challenge(200));
    configure_hook(&scene.cluster, 2, &receiver, "timeout_ms = 4000");
    let mut manifest = full_manifest(&[]);
    manifest["features"]["slash_commands"] = json!([]);
    manifest["settings"] = json!({
        "event_subscriptions": {"request_url": receiver.url("/events"), "bot_events": ["assistant_thread_started"]},
        "interactivity": {"is_enabled": true, "request_url": receiver.url("/actions")},
    });
    let admin = admin(scene).await.at(node);
    let created = admin.post("/v1/admin/slack-apps", &[], &json!({"manifest": manifest.to_string()})).await.expect(201);
    let app =
        Device::new(node, &text(&created["app"], "bot_user_id"), "app", text(&created["credentials"], "bot_token"));
    let (ann, thread) = loop {
        let ann = scene.phone(2, "ann");
        let thread = direct(&ann, &app.user).await;
        if scene.is_thread_there(&thread) {
            break (ann, thread);
        }
    };
    let mut live = online(&ann).await;
    assert_eq!(ann.get("/v1/slack-apps").await.expect(200)["apps"][0]["has_home"], true);

    let start = || post(&ann, &thread, "app-events", json!({"type": "assistant_started"}));
    assert_eq!(start().await.expect(200)["acknowledged"], true);
    let mut args =
        receiver.wait_for("/events", |it| it.json()["event"].is_object()).json()["event"]["assistant_thread"].take();
    (args["status"], args["view"]) = (json!("is thinking"), json!({"type": "home", "blocks": [{"type": "divider"}]}));
    for (method, frame) in [("assistant.threads.setStatus", "assistant"), ("views.publish", "app_home")] {
        assert_eq!(app.post(&format!("/slack/api/{method}"), &[], &args).await.expect(200)["ok"], true);
        assert_eq!(live.next_of(frame).await["bot_id"], app.user);
    }
    let prompts = json!({"channel_id": args["channel_id"], "prompts": [{"title": "Help", "message": "Help me"}]});
    assert_eq!(
        app.post("/slack/api/assistant.threads.setSuggestedPrompts", &[], &prompts).await.expect(200)["ok"],
        true
    );
    assert_eq!(live.next_of("app_prompts").await["prompts"], prompts["prompts"]);
    assert!(ann.get(&format!("/v1/threads/{thread}/app-home")).await.expect(200)["state"].is_string());
    shortcuts(scene, &ann, &app.user, &receiver).await;
    receiver.respond(HOOK, 200, r#"{"action": "reject"}"#);
    start().await.expect_problem(403, "forbidden");
    let _ = admin.delete(&format!("/v1/admin/slack-apps/{}", text(&created["app"], "id"))).await.expect(204);
    scene.cluster.reload(2, |table| table.retain(|section, _| section != "send_hook" && section != "webhooks"));
}

async fn shortcuts(scene: &Scene, ann: &Device, bot: &str, receiver: &Receiver) {
    let channel = loop {
        let new = json!({"type": "CHANNEL", "title": unique("plans"), "visibility": "private"});
        let channel = text(&ann.post("/v1/threads", &[], &new).await.expect(201), "id");
        if scene.is_thread_there(&channel) {
            break channel;
        }
    };
    let message = text(&ann.send_text(&channel, "Disk full").await, "id");
    let run = || post(ann, &channel, "shortcuts", json!({"bot_id": bot, "callback_id": "file", "message_id": message}));
    receiver.respond("/actions", 200, "");
    let _ = run().await.expect(204);
    receiver.respond("/actions", 500, "");
    run().await.expect_problem(409, "bot_unavailable");
    assert!(ann.delete(&format!("/v1/messages/{message}")).await.status.is_success());
    run().await.expect_problem(409, "message_deleted");
    let _ = ann.patch(&format!("/v1/channels/{channel}"), &json!({"archived": true})).await.expect(200);
    run().await.expect_problem(403, "forbidden");
}
