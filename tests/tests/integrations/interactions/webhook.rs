//! Tests of interactions that reach a bot by its webhook, and of the send hook's review of private messages.

use super::stage::{approve, card, create_key, post, respond};
use crate::integrations::bots::{HOOK, configure_hook};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text};
use messenger_tests::servers::{Receiver, verify_signatures};
use messenger_tests::wait::eventually;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_click_reaches_only_its_bots_webhook_and_a_private_reply_passes_the_send_hook() {
    let (cluster, receiver) = (Cluster::start(Size { nodes: 1, shards: 2 }), Receiver::start());
    configure_hook(&cluster, 1, &receiver, "timeout_ms = 4000");
    let [bot, other] = ["bot", "other"].map(|name| {
        Device::new(cluster.client_addr(1), name, "key", create_key(&cluster, name, "chat.read,chat.write,webhooks"))
    });
    let subscribe = async |by: &Device, path: &str, event: &str| {
        let new = json!({"url": receiver.url(path), "events": [event]});
        text(&post(by, "/v1/webhooks", &new).await.expect(201), "secret")
    };
    let secret = subscribe(&bot, "/bot", "interaction.created").await;
    subscribe(&bot, "/everything", "*").await;
    subscribe(&other, "/other", "interaction.created").await;
    let ann = cluster.device(1, "ann", "phone");
    let thread = ann.readable_group("Reviews", &["bot", "other"]).await;
    let message = text(&bot.send_body(&thread, json!({"card": card("release-7")})).await, "id");
    let path = format!("/v1/threads/{thread}/messages/{message}/interactions");

    let result = eventually("the bot acknowledges", async || {
        let response = post(&ann, &path, &approve()).await;
        (response.status == 200).then(|| response.json())
    })
    .await;
    let request = receiver.wait_for("/bot", |request| request.json()["id"] == result["id"]);
    let (event, click) = (request.json(), request.json()["data"].take());
    let found = json!([event["type"], click["user_id"], click["message_id"], click["action"]["values"]]);
    assert_eq!(found, json!(["interaction.created", "ann", message, ["release-7"]]));
    if let Some(valid) = verify_signatures(&[(&secret, &request)]) {
        assert_eq!(valid, [true]);
    }
    receiver.respond("/bot", 500, "");
    post(&ann, &path, &approve()).await.expect_problem(409, "bot_unavailable");
    assert!(receiver.received("/other").is_empty());
    assert!(receiver.received("/everything").iter().all(|it| it.json()["type"] != "interaction.created"));
    assert!(cluster.told(1, "/metrics").contains(r#"messenger_interactions_total{outcome="unacknowledged"}"#));

    receiver.respond(HOOK, 200, r#"{"action": "reject"}"#);
    let reply = json!({"action": "private_message", "content": "unreviewed"});
    respond(&bot, &click, reply).await.expect_problem(403, "forbidden");
    receiver.wait_for(HOOK, |request| request.json()["data"]["content"] == "unreviewed");
}
