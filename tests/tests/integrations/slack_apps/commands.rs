//! The privacy of slash commands, and their behavior when a node fails.

use super::{Installed, allow_loopback, call, manifest};
use crate::integrations::slack_api::channel_id;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{text, unique};
use messenger_tests::servers::{Behavior, Receiver};
use messenger_tests::wait::eventually;
use serde_json::json;
use std::sync::Arc;

const COMMANDS: &str = "/app/commands";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_members_never_see_the_arguments() {
    let receiver = Receiver::start();
    receiver.respond(COMMANDS, 200, "Deploying");
    let app = Installed::new(&manifest(Some(&receiver.url("/app")), &[])).await;
    let ben = app.cluster.device(2, &unique("ben"), "phone");
    let thread = app.ann.readable_group("Ops", &[&app.bot, &ben.user]).await;
    let (mut hers, mut his) = (app.ann.connect().await, ben.connect().await);
    tokio::join!(hers.catch_up(), his.catch_up());

    let posted = app.ann.send_body(&thread, json!({ "content": "/deploy hunter2", "mentions": [ben.user] })).await;
    let _ = receiver.wait_for(COMMANDS, |it| it.body.contains("text=hunter2"));
    let frame = his.next_of("msg").await;
    assert!(frame["content"] == "/deploy" && !frame.to_string().contains("hunter2"), "{frame}");
    assert!(frame["mentions"][0].is_null(), "{frame}");

    let path = format!("/v1/threads/{thread}/commands");
    assert_eq!(app.ann.get(&path).await.expect(200)["commands"][0]["private"], true);
    let body = json!({ "content": "/Deploy hunter3", "root_id": posted["id"] });
    let _ = app.ann.post(&path, &[], &body).await.expect(204);
    assert!(receiver.received(COMMANDS)[1].body.contains("text=hunter3"));
    assert_eq!(hers.next_where("private_message", |it| it["root_id"] == posted["id"]).await["content"], "Deploying");
    let history = ben.history(&thread).await;
    assert!(history.len() == 1 && !history[0].to_string().contains("hunter"), "{history:?}");

    let _ = app.ann.patch(&format!("/v1/threads/{thread}/rules"), &json!({ "post": "admins" })).await.expect(200);
    ben.post(&path, &[], &body).await.expect_problem(403, "forbidden");
    app.delete().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_change_repeats_no_command_and_loses_no_private_reply() {
    let (cluster, receiver) = (Arc::new(Cluster::start(Size { nodes: 3, shards: 1 })), Receiver::start());
    cluster.nodes().for_each(|node| allow_loopback(&cluster, node));
    let app = Installed::on(Arc::clone(&cluster), &manifest(Some(&receiver.url("/app")), &[])).await;
    let leader = cluster.settled_leaders()[0];
    let survivor = leader % 3 + 1;
    let (path, body) = (format!("/v1/threads/{}/commands", app.thread), json!({ "content": "/deploy first" }));
    let key = [("idempotency-key", "once")];
    let _ = app.ann.at(cluster.client_addr(leader)).post(&path, &key, &body).await.expect(204);
    let mut tablet = cluster.device(survivor, &app.ann.user, "tablet").connect().await;
    tablet.catch_up().await;
    // Ben is offline, so these replies wait on the node that will fail.
    let ben = cluster.device(survivor, "ben", "phone");
    let channel = channel_id(&ben.readable_group("Ops", &[&app.bot]).await);
    let replies = ["one", "two", "three", "four"];
    for reply in replies {
        let post = ("chat.postEphemeral", json!({ "channel": channel, "user": "U162656E", "text": reply }));
        assert_eq!(call(&cluster, leader, &text(&app.credentials, "bot_token"), post).await["ok"], true);
    }
    receiver.behave(COMMANDS, Behavior::Hold);
    let _ = app.ann.send_text(&app.thread, "/deploy second").await;
    let _ = receiver.wait_for(COMMANDS, |it| it.body.contains("text=second"));
    cluster.kill(leader);

    let notice = tablet.next_of("private_message").await;
    assert_eq!(text(&notice, "content"), "/deploy was interrupted, and may not have reached the app.");
    // The device that ran the command connects only after the reply was sent.
    let ann = app.ann.at(cluster.client_addr(survivor));
    assert_eq!(ann.connect().await.next_of("private_message").await["id"], notice["id"]);
    let repeat = async || Some(ann.post(&path, &key, &body).await).filter(|response| response.status != 503);
    eventually("a response", repeat).await.expect_problem(422, "idempotency_key_reused");
    assert_eq!(receiver.received(COMMANDS).len(), 2);
    let mut his = ben.connect().await;
    for reply in replies {
        assert_eq!(his.next_of("private_message").await["content"], reply);
    }
}
