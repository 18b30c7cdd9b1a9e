//! Tests of service accounts.

use crate::tests::harness::{Answer, Client, World, world, world_asking, world_limited};
use axum::body::Body;
use axum::http::Method;
use messenger_base::config::{ClassLimits, RateLimitsConfig};
use messenger_fixtures::{plain, shard_of};
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::limits::USER_THREADS_MAX;
use messenger_proto::member_snapshot::{MemberSnapshot, UpdateMemberSnapshot};
use messenger_proto::service_accounts::SORTED_THREADS_MAX;
use messenger_proto::slot::Slot;
use messenger_service::users::service_accounts;
use serde_json::{Value, json};

async fn designate(world: &World, is_service: bool) {
    let support = UserId::new("support").unwrap();
    service_accounts::set(&world.router, &support, is_service, world.state.deadline()).await.unwrap();
}

async fn opens(client: &Client<'_>, other: &str) -> Answer {
    client.post("/v1/threads", &json!({"type": "1_TO_1", "participants": [other]})).await
}

async fn put(client: &Client<'_>, path: &str, body: &Value) {
    let headers = [("content-type", "application/json")];
    let answer = client.request(Method::PUT, path, &headers, Body::from(body.to_string())).await;
    assert!(answer.status.is_success(), "{answer:?}");
}

/// The ids on a page of the thread list, and its cursor.
async fn page(client: &Client<'_>, query: &str) -> (Vec<String>, Option<String>) {
    let page = client.get(&format!("/v1/threads?{query}")).await.expect(200);
    let ids = page["threads"].as_array().unwrap().iter().map(|row| row["id"].as_str().unwrap().to_owned());
    (ids.collect(), page["next_cursor"].as_str().map(str::to_owned))
}

async fn requests(client: &Client<'_>) -> usize {
    page(client, "state=requested").await.0.len()
}

#[tokio::test]
async fn a_service_account_neither_sends_nor_receives_message_requests() {
    let world = world_asking();
    let [support, ann, bob, cid, dee] = ["support", "ann", "bob", "cid", "dee"].map(|name| world.client(name));
    support.get("/v1/users/me").await.expect(200);
    designate(&world, true).await;
    assert_eq!(ann.get("/v1/users/support").await.expect(200)["is_service"], true);

    put(&ann, "/v1/users/me/contacts", &json!({"from": "known"})).await;
    put(&dee, "/v1/users/me/contacts", &json!({"from": "nobody"})).await;
    opens(&support, "ann").await.expect(201);
    support.group(&["ann", "bob"]).await;
    opens(&cid, "support").await.expect(201);
    assert_eq!([requests(&ann).await, requests(&bob).await, requests(&support).await], [0; 3]);
    opens(&support, "dee").await.problem(403, "contact_refused");

    designate(&world, false).await;
    assert!(ann.get("/v1/users/support").await.expect(200)["is_service"].is_null());
    opens(&support, "eve").await.expect(201);
    assert_eq!(requests(&world.client("eve")).await, 1);
}

#[tokio::test]
async fn users_can_mute_and_block_a_service_account() {
    let world = world_asking();
    let (support, ann) = (world.client("support"), world.client("ann"));
    designate(&world, true).await;
    let thread = support.pair("ann").await;
    let seen = support.say(&thread, 1).await;
    let unread = async || ann.get("/v1/unread").await.expect(200)["unread_count"].clone();
    assert_eq!(unread().await, 1);
    ann.patch(&format!("/v1/threads/{thread}/me"), &json!({"muted_until": "2030-01-01T00:00:00Z"})).await.expect(200);
    assert_eq!(unread().await, 0);

    put(&ann, "/v1/users/me/blocks/support", &json!({})).await;
    support.say(&thread, 2).await;
    let history = ann.get(&format!("/v1/threads/{thread}/messages")).await.expect(200);
    assert_eq!((history["messages"].as_array().unwrap().len(), &history["messages"][0]["id"]), (1, &json!(seen)));
}

#[tokio::test]
async fn only_new_threads_of_ordinary_users_count_toward_the_rate_limit() {
    let threads = ClassLimits { window_s: 3_600, per_user: 2, per_device: 2, per_address: 0 };
    let world = world_limited(&RateLimitsConfig { threads, ..RateLimitsConfig::never_met() });
    let support = world.client("support");
    let first = opens(&support, "ann").await;
    assert!(first.header("ratelimit").unwrap().starts_with(r#""threads-user";r=1;"#), "{first:?}");
    for _ in 0..3 {
        opens(&support, "ann").await.expect(200);
    }
    opens(&support, "bob").await.expect(201);
    let refused = opens(&support, "cid").await;
    assert!(refused.header("ratelimit").unwrap().starts_with(r#""threads-user";r=0;"#), "{refused:?}");
    refused.problem(429, "rate_limited");
    opens(&support, "ann").await.expect(200);

    designate(&world, true).await;
    opens(&support, "cid").await.expect(201);
    support.group(&["ann", "bob"]).await;
}

#[tokio::test]
async fn the_new_threads_of_a_service_account_leave_quota_for_adding_participants() {
    let threads = ClassLimits { window_s: 3_600, per_user: 2, per_device: 2, per_address: 0 };
    let world = world_limited(&RateLimitsConfig { threads, ..RateLimitsConfig::never_met() });
    let support = world.client("support");
    designate(&world, true).await;
    let group = support.group(&["ann", "bob"]).await;
    for customer in ["ann", "bob", "cid"] {
        opens(&support, customer).await.expect(201);
    }
    support.post(&format!("/v1/threads/{group}/participants"), &json!({"user_ids": ["cid"]})).await.expect(200);
}

#[tokio::test]
async fn a_large_account_pages_in_stored_order_and_shares_presence_with_any_customer() {
    let world = world();
    let (support, ann) = (world.client("support"), world.client("ann"));
    let oldest = ann.pair("support").await;
    designate(&world, true).await;
    // These entries have no threads, so they sort last and no page shows them.
    world.memory.fill("support", USER_THREADS_MAX - SORTED_THREADS_MAX);
    let (group, pair) = (support.group(&["bob", "cid"]).await, support.pair("bob").await);
    world.memory.settle();
    let (first, cursor) = page(&support, "page_size=2").await;
    assert_eq!(first, [pair.as_str(), group.as_str()]);
    let (second, cursor) = page(&support, &format!("page_size=2&cursor={}", cursor.unwrap())).await;
    assert_eq!((second, cursor.is_some()), (vec![oldest.clone()], true), "a short page need not be the last");

    ann.say(&oldest, 1).await;
    world.memory.settle();
    assert_eq!(page(&support, "page_size=2").await.0, [oldest.as_str(), pair.as_str()]);
    let (groups, cursor) = page(&support, "type=GROUP").await;
    assert_eq!(groups, [group.as_str()]);
    assert_eq!(page(&support, &format!("type=GROUP&cursor={}", cursor.unwrap())).await, (Vec::new(), None));
    assert_eq!(page(&support, "state=requested").await, (Vec::new(), None));

    ann.get("/v1/users/support/presence").await.expect(200);
    support.get("/v1/users/ann/presence").await.expect(200);
    world.client("eve").get("/v1/users/support/presence").await.problem(403, "forbidden");
}

#[tokio::test(start_paused = true)]
async fn the_block_of_a_service_account_waits_only_for_shared_threads() {
    let world = world();
    let support = world.client("support");
    designate(&world, true).await;
    support.pair("ann").await;
    let lagging: ThreadId = support.pair("bob").await.parse().unwrap();
    // The thread ignores snapshots with lower versions, as if they had not arrived.
    let snapshot = MemberSnapshot { version: 1_000, ..MemberSnapshot::default() };
    let op = UpdateMemberSnapshot { user: UserId::new("support").unwrap(), snapshot, threads: vec![lagging] };
    let shard = &world.memory.shards[shard_of(Slot::of_thread(lagging)).0 as usize];
    shard.lock().unwrap().apply(Millis(0), plain(op.into())).0.unwrap();

    put(&support, "/v1/users/me/blocks/ann", &json!({})).await;
    support.delete("/v1/users/me/blocks/ann").await.expect_empty(204);
    support.request(Method::PUT, "/v1/users/me/blocks/bob", &[], Body::empty()).await.problem(503, "outcome_unknown");
}
