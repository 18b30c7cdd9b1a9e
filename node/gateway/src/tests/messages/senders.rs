//! Tests of the status check of a sender's device.

use super::path;
use crate::tests::harness::{Answer, Client, World, world};
use crate::tests::webhooks::deadline;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::keys::DeleteDevice;
use messenger_proto::moderation::Suspend;
use messenger_proto::request::CommandHeader;
use messenger_service::access::revocations::uptime;
use serde_json::{Value, json};
use std::cell::Cell;
use std::time::Duration;

/// Longer than any cached status is used.
const IDLE: Duration = Duration::from_mins(10);

thread_local! {
    static SKIPPED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// The clock of the fixture's revocation cache.
pub(crate) fn skewed_uptime() -> Duration {
    uptime() + SKIPPED.get()
}

/// Advances that clock, in a test that runs on one thread.
pub(crate) fn skip(time: Duration) {
    SKIPPED.set(SKIPPED.get() + time);
}

fn pause() {
    skip(IDLE);
}

fn message(client_seq: u64) -> Value {
    json!({"client_seq": client_seq, "ciphertext": "aGk="})
}

async fn send(client: &Client<'_>, thread: &str, client_seq: u64) -> Answer {
    client.post_as(&format!("k{client_seq}"), &path(thread), &message(client_seq)).await
}

async fn send_batch(client: &Client<'_>, thread: &str, client_seq: u64) -> Answer {
    let mut item = message(client_seq);
    item["idempotency_key"] = json!(format!("k{client_seq}"));
    client.post(&format!("{}/batch", path(thread)), &json!({"items": [item]})).await
}

/// The number of queries so far, including those that requests have started in the background.
async fn queries(world: &World) -> u64 {
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    world.questions()
}

fn alice_and_phone() -> (UserId, DeviceId) {
    (UserId::new("alice").unwrap(), DeviceId::new("phone").unwrap())
}

#[tokio::test]
async fn a_send_after_a_long_pause_causes_no_query() {
    let world = world();
    let alice = world.client("alice");
    let thread = alice.pair("bob").await;
    let before = queries(&world).await;
    pause();
    let id = alice.say(&thread, 1).await;
    pause();
    assert_eq!(send_batch(&alice, &thread, 2).await.expect(207)["succeeded"], 1);
    pause();
    alice.post(&format!("/v1/threads/{thread}/read"), &json!({"up_to_msg_id": id})).await.expect_empty(204);
    assert_eq!(queries(&world).await, before);
}

#[tokio::test]
async fn a_send_as_the_first_request_creates_the_profile() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let thread = alice.pair("bob").await;
    alice.get("/v1/users/bob").await.problem(404, "not_found");
    bob.say(&thread, 1).await;
    alice.get("/v1/users/bob").await.expect(200);
}

#[tokio::test]
async fn the_shard_rejects_a_known_sender_of_whose_deletion_or_suspension_the_node_was_not_notified() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let thread = alice.pair("bob").await;
    alice.say(&thread, 1).await;
    let (user, device) = alice_and_phone();
    for suspended in [true, false] {
        let suspend = Suspend { user: user.clone(), device: None, suspended };
        world.router.run(CommandHeader::INTERNAL, suspend, deadline()).await.unwrap();
        if suspended {
            send(&alice, &thread, 2).await.problem(401, "suspended");
        }
    }
    alice.say(&thread, 2).await;
    world.router.run(CommandHeader::INTERNAL, DeleteDevice { user, device }, deadline()).await.unwrap();
    send(&alice, &thread, 3).await.problem(401, "device_revoked");
    assert_eq!(bob.get(&path(&thread)).await.expect(200)["messages"].as_array().unwrap().len(), 2);
}

/// The shard does not check the device in these cases, so the node must.
#[tokio::test]
async fn a_replay_or_a_rejection_makes_a_node_that_was_not_notified_refresh_the_status() {
    for case in ["replay", "batch replay", "invalid", "no such thread"] {
        let world = world();
        let alice = world.client("alice");
        let thread = alice.pair("bob").await;
        alice.say(&thread, 1).await;
        let (user, device) = alice_and_phone();
        world.router.run(CommandHeader::INTERNAL, DeleteDevice { user, device }, deadline()).await.unwrap();
        pause();
        let request = async || match case {
            "replay" => send(&alice, &thread, 1).await,
            "batch replay" => send_batch(&alice, &thread, 1).await,
            "invalid" => alice.post_as("k", &path(&thread), &json!({})).await,
            _ => send(&alice, "09090909-0909-0909-0909-090909090909", 2).await,
        };
        request().await.problem(401, "device_revoked");
    }
}
