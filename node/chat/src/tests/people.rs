//! Tests of what people are called, and of requests on the list of conversations.

use super::fixture::Place;
use messenger_client::testing::{NOW, THREAD, encoded};
use serde_json::json;

const ELSEWHERE: &str = "7f1b1f6e-4c0a-8d7e-9a57-0123456789ab";

#[tokio::test]
async fn people_are_called_by_their_usernames_wherever_they_are_shown() {
    let place = Place::new(1).await;
    for (id, username) in [("alice", "Al"), ("bob", "Bobby"), ("u1", "kim"), ("u2", "Lee")] {
        place.cluster.memory().usernames.insert(id.into(), username.into());
    }
    let mut alice = place.sit_down("alice", "phone");
    assert!(alice.sees("end-to-end").await.starts_with("Al, Bobby\n"));
    assert_eq!((&mut alice.called).await.as_deref(), Ok("Al"));
    place.connected(1).await;
    place.cluster.show(json!({"t": "msg", "id": "01ARZ3NDEKTSV4RRFFQ69G5FAV", "thread_id": ELSEWHERE, "seq": 1,
        "sender_id": "u1", "sender_device_id": "d", "client_seq": 1, "ciphertext": encoded("psst"), "content_type": "text",
        "created_at": NOW, "deleted": false}));
    alice.sees("kim wrote in another thread").await;
    place
        .cluster
        .show(json!({"t": "thread", "op": "participant_added", "thread_id": THREAD, "seq": 2, "user_id": "u2"}));
    alice.sees("Lee joined").await;
}

#[tokio::test]
async fn requests_are_listed_with_the_way_to_open_them() {
    let place = Place::new(1).await;
    let mut alice = place.sit_down("alice", "phone");
    alice.types("/threads").await;
    assert!(!alice.sees("bob, 3 unread").await.contains("request"));
    let member = |id: &str| json!({"user_id": id, "role": "member", "joined_at": NOW});
    place.cluster.memory().usernames.insert("u1".into(), "kim".into());
    place.cluster.memory().requests.push(json!({"id": ELSEWHERE, "type": "1_TO_1", "created_at": NOW,
        "participants": [member("u1"), member("alice")]}));
    alice.types("/threads").await;
    let shown = alice.sees("bob, 3 unread").await;
    assert!(shown.contains(&format!("\n  request from kim  {ELSEWHERE}\n")), "{shown}");
    assert!(shown.contains("messenger chat --as alice --thread ID"), "{shown}");
}
