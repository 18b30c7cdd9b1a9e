//! Tests of unread counts.

use crate::tests::harness::{Client, world, world_asking};
use serde_json::{Value, json};

async fn totals(client: &Client<'_>) -> Value {
    let unread = client.get("/v1/unread").await.expect(200);
    json!([unread["unread_count"], unread["unread_threads"], unread["unread_requests"]])
}

#[tokio::test]
async fn totals_leave_out_muted_and_archived_threads() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let nothing = json!({
        "unread_count": 0, "unread_threads": 0, "unread_requests": 0, "threads": [], "has_more": false, "partial": false,
    });
    assert_eq!(bob.get("/v1/unread").await.expect(200), nothing);
    let (pair, group) = (alice.pair("bob").await, alice.group(&["bob"]).await);
    let first = alice.say(&pair, 1).await;
    alice.say(&pair, 2).await;
    world.advance(10);
    alice.say(&group, 3).await;
    assert_eq!((totals(&bob).await, totals(&alice).await), (json!([3, 2, 0]), json!([0, 0, 0])));
    bob.post(&format!("/v1/threads/{pair}/read"), &json!({"up_to_msg_id": first})).await.expect_empty(204);
    assert_eq!(totals(&bob).await, json!([2, 2, 0]));

    let set = async |thread: &str, body: Value| bob.patch(&format!("/v1/threads/{thread}/me"), &body).await.expect(200);
    set(&group, json!({"muted_until": "9999-12-31T23:59:59Z"})).await;
    set(&pair, json!({"archived": true})).await;
    assert_eq!(totals(&bob).await, json!([0, 0, 0]));
    let listed = json!([
        {"thread_id": group, "unread_count": 1, "muted": true, "archived": false, "state": "accepted"},
        {"thread_id": pair, "unread_count": 1, "muted": false, "archived": true, "state": "accepted"},
    ]);
    assert_eq!(bob.get("/v1/unread").await.expect(200)["threads"], listed);
    set(&group, json!({"muted_until": "2001-01-01T00:00:00Z"})).await;
    alice.say(&pair, 4).await;
    assert_eq!(totals(&bob).await, json!([3, 2, 0]), "the mute has ended, and a new message unarchives");
    set(&pair, json!({"hidden": true})).await;
    assert_eq!(totals(&bob).await, json!([1, 1, 0]));
}

#[tokio::test]
async fn requests_are_counted_separately_until_they_are_accepted() {
    let world = world_asking();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let pair = alice.pair("bob").await;
    alice.say(&pair, 1).await;
    alice.say(&pair, 2).await;
    assert_eq!(totals(&bob).await, json!([0, 0, 1]));
    assert_eq!(bob.get("/v1/unread").await.expect(200)["threads"][0]["state"], "requested");
    bob.patch(&format!("/v1/threads/{pair}/me"), &json!({"state": "accepted"})).await.expect(200);
    assert_eq!(totals(&bob).await, json!([2, 1, 0]));
}
