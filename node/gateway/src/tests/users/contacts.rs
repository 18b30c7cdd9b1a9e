//! Tests of whom users let near, and of requests.

use crate::tests::harness::{Answer, Client, world, world_asking};
use axum::body::Body;
use axum::http::Method;
use serde_json::{Value, json};

const CONTACTS: &str = "/v1/users/me/contacts";

async fn put(client: &Client<'_>, body: &Value) -> Answer {
    let headers = [("content-type", "application/json")];
    client.request(Method::PUT, CONTACTS, &headers, Body::from(body.to_string())).await
}

async fn opens(client: &Client<'_>, other: &str) -> Answer {
    client.post("/v1/threads", &json!({"type": "1_TO_1", "participants": [other]})).await
}

async fn listed(client: &Client<'_>, query: &str) -> Vec<String> {
    let page = client.get(&format!("/v1/threads{query}")).await.expect(200);
    page["threads"].as_array().unwrap().iter().map(|row| row["id"].as_str().unwrap().to_owned()).collect()
}

const REQUESTS: &str = "?state=requested";

#[tokio::test]
async fn what_a_stranger_opens_is_a_request_and_what_a_friend_opens_is_none() {
    let world = world_asking();
    let (alice, bob, eve) = (world.client("alice"), world.client("bob"), world.client("eve"));
    let pair = alice.pair("bob").await;
    assert_eq!((listed(&bob, "").await, listed(&bob, REQUESTS).await), (vec![], vec![pair.clone()]));
    assert_eq!(listed(&alice, "?state=accepted").await, std::slice::from_ref(&pair));
    // Nor does a request make friends.
    let group = alice.group(&["bob", "eve"]).await;
    assert_eq!(listed(&bob, REQUESTS).await, [group.clone(), pair.clone()]);
    let said = alice.say(&pair, 1).await;
    let read = format!("/v1/threads/{pair}/read");
    bob.post(&read, &json!({"up_to_msg_id": said})).await.expect_empty(204);
    let recipients = format!("/v1/messages/{said}/recipients");
    let state = async || alice.get(&recipients).await.expect(200)["recipients"][0]["state"].clone();
    assert_eq!(state().await, json!("SENT"));
    alice.get("/v1/users/bob/presence").await.problem(403, "forbidden");
    bob.get("/v1/users/alice/presence").await.problem(403, "forbidden");

    let me = bob.patch(&format!("/v1/threads/{pair}/me"), &json!({"state": "accepted"})).await.expect(200);
    assert_eq!((&me["state"], state().await), (&json!("accepted"), json!("READ")));
    assert_eq!((listed(&bob, "").await, listed(&bob, REQUESTS).await), (vec![pair], vec![group.clone()]));
    alice.get("/v1/users/bob/presence").await.expect(200);
    let second = alice.group(&["bob"]).await;
    assert!(listed(&bob, "").await.contains(&second), "they know each other now");

    let leave = json!({"state": "declined"});
    let me = format!("/v1/threads/{group}/me");
    assert_eq!(eve.patch(&me, &leave).await.expect(200)["state"], json!("declined"));
    assert_eq!(eve.patch(&me, &leave).await.expect(200)["state"], json!("declined"), "again");
    assert_eq!(
        alice.get(&format!("/v1/threads/{group}")).await.expect(200)["participants"].as_array().unwrap().len(),
        2
    );
    let report = json!({"user_id": "alice", "reason": "spam"});
    eve.post("/v1/reports", &report).await.problem(403, "forbidden");
    opens(&alice, "eve").await.expect(201);
    eve.post("/v1/reports", &report).await.expect(202);
}

#[tokio::test]
async fn whoever_answers_a_request_has_let_it_in() {
    let world = world_asking();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let pair = alice.pair("bob").await;
    bob.say(&pair, 1).await;
    assert_eq!(listed(&bob, "").await, std::slice::from_ref(&pair));
    let other = world.client("carol").pair("bob").await;
    assert_eq!(bob.pair("carol").await, other, "opening it is an answer, too");
    assert_eq!(listed(&bob, REQUESTS).await, Vec::<String>::new());
}

#[tokio::test]
async fn who_lets_few_near_is_brought_into_new_threads_by_those_alone() {
    let world = world();
    let (alice, bob, eve) = (world.client("alice"), world.client("bob"), world.client("eve"));
    assert_eq!(bob.get(CONTACTS).await.expect(200), json!({"from": "everyone"}));
    let pair = alice.pair("bob").await;
    assert_eq!(put(&bob, &json!({"from": "known"})).await.expect(200), json!({"from": "known"}));
    assert_eq!(bob.get(CONTACTS).await.expect(200), json!({"from": "known"}));
    let problem = opens(&eve, "bob").await.problem(403, "contact_refused");
    assert!(problem["detail"].as_str().unwrap().contains("bob"), "{problem}");
    let group = alice.group(&["bob"]).await;
    put(&bob, &json!({"from": "nobody"})).await.expect(200);
    let body = json!({"type": "GROUP", "participants": ["bob", "eve"]});
    alice.post("/v1/threads", &body).await.problem(403, "contact_refused");
    let other = alice.group(&["eve"]).await;
    let add = json!({"user_ids": ["bob"]});
    alice.post(&format!("/v1/threads/{other}/participants"), &add).await.problem(403, "contact_refused");
    // Those there are go on, and the user itself opens what it likes.
    alice.post(&format!("/v1/threads/{group}/participants"), &add).await.expect(200);
    assert_eq!(opens(&alice, "bob").await.expect(200)["id"], json!(pair));
    opens(&bob, "eve").await.expect(201);
    assert_eq!(put(&bob, &json!({"from": "friends", "x": 1})).await.bad_fields(), ["from", "x"]);
}

#[tokio::test]
async fn a_cursor_of_one_list_is_none_of_the_other() {
    let world = world_asking();
    let bob = world.client("bob");
    for name in ["ann", "cid"] {
        world.client(name).pair("bob").await;
    }
    let page = bob.get("/v1/threads?state=requested&page_size=1").await.expect(200);
    let cursor = page["next_cursor"].as_str().unwrap();
    assert_eq!(listed(&bob, &format!("?state=requested&cursor={cursor}")).await.len(), 1);
    bob.get(&format!("/v1/threads?cursor={cursor}")).await.problem(400, "invalid_cursor");
    assert_eq!(bob.get("/v1/threads?state=declined").await.bad_fields(), ["state"]);
}
