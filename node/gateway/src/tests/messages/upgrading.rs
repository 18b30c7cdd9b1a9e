//! Tests of conditional writes and sends without a number, before cluster version 11.

use super::path;
use super::workers::{etag, order, patch_if};
use crate::tests::harness::{Fault, ROUND_TRIP, world};
use messenger_proto::version::Version;
use serde_json::json;
use tokio::time::Instant;

#[tokio::test]
async fn the_node_checks_if_match_and_rejects_message_metadata() {
    let world = world();
    let alice = world.client("alice");
    let (thread, message) = order(&alice).await;
    world.set_version(Version::TEN);
    alice.patch(&message, &json!({"metadata": {"paid": true}})).await.problem(503, "unavailable");
    let thread = format!("/v1/threads/{thread}");
    for (resource, field) in
        [(message.as_str(), "content"), (thread.as_str(), "title"), ("/v1/users/me", "status_message")]
    {
        let read = etag(&alice.get(resource).await);
        patch_if(&alice, resource, &read, &json!({field: "first"})).await.expect(200);
        let commands = world.commands();
        patch_if(&alice, resource, &read, &json!({field: "second"})).await.problem(412, "precondition_failed");
        assert_eq!(world.commands(), commands, "an older shard would ignore the precondition of {resource}");
        // The tags of an older node have no digest.
        let written = patch_if(&alice, resource, "W/\"older\"", &json!({field: "third"})).await.expect(200);
        assert_eq!(written[field], "third");
    }
}

#[tokio::test(start_paused = true)]
async fn sends_without_a_number_do_not_reach_an_older_leader_together() {
    let world = world();
    let alice = world.client("alice");
    let (thread, _) = order(&alice).await;
    world.set_version(Version::TEN);
    world.fault(Fault::Distant);
    let items = ["a", "b", "c"].map(|text| json!({"idempotency_key": text, "content": text}));
    let began = Instant::now();
    let results = alice.post(&format!("{}/batch", path(&thread)), &json!({"items": items})).await.expect(207);
    assert_eq!(results["succeeded"], 3);
    assert!(began.elapsed() >= 3 * 2 * ROUND_TRIP, "each command waits for the previous one");
}
