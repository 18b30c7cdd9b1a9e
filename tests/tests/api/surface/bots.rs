//! Incoming webhooks, slash commands, interactions and the send hook: their routes and errors.

use crate::api::surface::scene::{Scene, post};
use crate::integrations::bots::{HOOK, configure_hook};
use crate::integrations::interactions::{self, stage};
use crate::integrations::slack_apps;
use http::Method;
use messenger_proto::ids::ThreadId;
use messenger_proto::slot::Slot;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::servers::Receiver;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

pub async fn all(scene: &Scene) {
    let (hers, his) = (scene.phone(1, "alice"), scene.phone(2, "bob"));
    let thread = scene.readable_group(&hers, &[&his.user]).await;
    commands(&hers, &his, &thread).await;

    let path = format!("/v1/threads/{thread}/incoming-webhooks");
    let webhook = hers.post(&path, &[], &json!({"name": "Alerts"})).await.expect(201);
    assert_eq!(hers.get(&path).await.expect(200)["incoming_webhooks"][0]["id"], webhook["id"]);
    let tools = Tool::both(scene, &webhook);
    for tool in &tools {
        tool.posts().await;
    }
    rejected_by_the_hook(scene, &hers, &thread, &tools).await;
    let one = format!("{path}/{}", text(&webhook, "id"));
    his.delete(&one).await.expect_problem(403, "forbidden");
    let _revoked = hers.delete(&one).await.expect(204);
    for tool in &tools {
        tool.post(&[], "late").await.expect_problem(401, "unauthenticated");
    }
    Box::pin(private_commands(scene, &hers)).await;
    after_a_deletion(scene, &hers).await;
    Box::pin(clicks_and_forms(scene)).await;
}

async fn new_stage(scene: &Scene) -> stage::Stage {
    let (ann, ben, bot) = (scene.phone(1, "ann"), scene.phone(2, "ben"), scene.phone(2, "bot"));
    let key = scene.bearing(1, &bot.user, stage::create_key(&scene.cluster, &bot.user, "chat.read,chat.write"));
    let thread = scene.readable_group(&ann, &[&ben.user, &bot.user]).await;
    stage::Stage::of([ann, ben, bot, key], thread).await
}

async fn clicks_and_forms(scene: &Scene) {
    Box::pin(interactions::archived_channel(new_stage(scene).await)).await;
    let mut stage = new_stage(scene).await;
    interactions::stored_messages(&mut stage).await;
    interactions::forms(&mut stage).await;
    interactions::private_messages(&mut stage).await;
    interactions::commands(&stage).await;
    interactions::refusals(&mut stage, &scene.phone(2, "late")).await;
}

/// A tool that posts to an incoming webhook through node 2.
struct Tool {
    device: Device,
    path: String,
}

impl Tool {
    /// One that sends the secret in a header, and one that uses the URL.
    fn both(scene: &Scene, webhook: &Value) -> [Self; 2] {
        let ways = [("/v1/incoming-webhooks".to_owned(), text(webhook, "secret")), (text(webhook, "url"), "x".into())];
        ways.map(|(path, token)| Self { device: scene.bearing(2, "tool", token), path })
    }

    async fn post(&self, headers: &[(&str, &str)], content: &str) -> Answer {
        let body = json!({"text": content}).to_string();
        self.device.try_call(Method::POST, &self.path, headers, body).await.expect("a response")
    }

    async fn posts(&self) {
        let key = unique("key");
        let keyed = [("idempotency-key", key.as_str())];
        assert_eq!(self.post(&keyed, "one").await.body, "ok");
        assert_eq!(self.post(&keyed, "one").await.header("idempotent-replayed"), Some("true"));
        self.post(&keyed, "two").await.expect_problem(422, "idempotency_key_reused");
        self.post(&[], "").await.expect_problem(400, "invalid_request");
        self.post(&[], &"x".repeat(65_537)).await.expect_problem(413, "ciphertext_too_large");
        self.post(&[], &"x".repeat(1 << 20)).await.expect_problem(413, "body_too_large");
        self.post(&[("content-encoding", "gzip")], "x").await.expect_problem(415, "unsupported_media_type");
    }
}

async fn commands(person: &Device, bot: &Device, thread: &str) {
    let commands = json!({"commands": [{"name": "deploy", "description": "Deploy a service", "usage": "<service>"}]});
    assert_eq!(bot.put("/v1/users/me/commands", &commands).await.expect(200), commands);
    assert_eq!(bot.get("/v1/users/me/commands").await.expect(200), commands);
    let offered = person.get(&format!("/v1/threads/{thread}/commands")).await.expect(200);
    assert_eq!(text(&offered["commands"][0], "bot_id"), bot.user);
    assert_eq!(offered["commands"][0]["private"], false);
    let path = format!("/v1/threads/{thread}/commands");
    post(person, &path, &json!({"content": "/deploy"})).await.expect_problem(404, "not_found");
}

async fn private_commands(scene: &Scene, person: &Device) {
    let (admin, node) = (super::admin::admin(scene).await, scene.cluster.client_addr(2));
    let (admin, person, receiver) = (admin.at(node), person.at(node), Receiver::start());
    slack_apps::allow_loopback(&scene.cluster, 2);
    let manifest = slack_apps::manifest(Some(&receiver.url("/app")), &[]).to_string();
    let app = admin.post("/v1/admin/slack-apps", &[], &json!({"manifest": manifest})).await.expect(201)["app"].take();
    let thread = scene.readable_group(&person, &[&text(&app, "bot_user_id")]).await;
    let (path, body) = (format!("/v1/threads/{thread}/commands"), json!({"content": "/deploy web"}));
    let key = [("idempotency-key", "once")];
    let _ = person.post(&path, &key, &body).await.expect(204);
    person.post(&path, &key, &body).await.expect_problem(422, "idempotency_key_reused");
    receiver.respond("/app/commands", 500, "");
    person.post(&path, &[], &body).await.expect_problem(409, "bot_unavailable");
    let _ = admin.delete(&format!("/v1/admin/slack-apps/{}", text(&app, "id"))).await.expect(204);
    scene.cluster.reload(2, |table| table.retain(|section, _| section != "webhooks"));
}

async fn rejected_by_the_hook(scene: &Scene, sender: &Device, thread: &str, tools: &[Tool]) {
    let receiver = Receiver::start();
    receiver.respond(HOOK, 200, r#"{"action": "reject"}"#);
    configure_hook(&scene.cluster, 2, &receiver, "timeout_ms = 4000");
    let (sender, messages) = (sender.at(scene.cluster.client_addr(2)), format!("/v1/threads/{thread}/messages"));
    post(&sender, &messages, &json!({"client_seq": 1, "content": "x"})).await.expect_problem(403, "forbidden");
    let commands = format!("/v1/threads/{thread}/commands");
    post(&sender, &commands, &json!({"content": "/deploy"})).await.expect_problem(403, "forbidden");
    for tool in tools {
        tool.post(&[], "x").await.expect_problem(403, "forbidden");
    }
    scene.cluster.reload(2, |table| table.retain(|section, _| section != "send_hook" && section != "webhooks"));
}

/// A 1:1 ends when the other user is deleted.
async fn after_a_deletion(scene: &Scene, creator: &Device) {
    let (leaver, pair) = loop {
        let leaver = scene.phone(2, "eve");
        let new = json!({"type": "1_TO_1", "encryption": "server", "participants": [leaver.user]});
        let pair = text(&post(creator, "/v1/threads", &new).await.expect(201), "id");
        if scene.is_led_there(Slot::of_thread(pair.parse::<ThreadId>().expect("a thread id"))) {
            break (leaver, pair);
        }
    };
    let path = format!("/v1/threads/{pair}/incoming-webhooks");
    let webhook = creator.post(&path, &[], &json!({"name": "Alerts"})).await.expect(201);
    let scheduled = crate::messages::later::schedule(creator, &pair, 3_600, "x").await;
    let headers = [("content-type", "application/json")];
    let _deleted =
        leaver.try_call(Method::DELETE, "/v1/users/me", &headers, "{}").await.expect("a response").expect(204);
    for tool in Tool::both(scene, &webhook) {
        eventually("the 1:1 has ended", async || {
            let posted = tool.post(&[], "x").await;
            (posted.status == 409).then(|| posted.expect_problem(409, "user_deleted"))
        })
        .await;
    }
    let later = json!({"send_at": crate::messages::later::in_seconds(3_600), "content": "x"});
    post(creator, &format!("/v1/threads/{pair}/scheduled-messages"), &later).await.expect_problem(409, "user_deleted");
    creator.patch(&scheduled, &later).await.expect_problem(409, "user_deleted");
}
