//! Tests of messages that an earlier chat left unsent.

use super::fixture::Place;
use messenger_client::e2e::KeyStore;
use messenger_client::testing::THREAD;
use messenger_proto::ids::{DeviceId, UserId};

const ELSEWHERE: &str = "7f1b1f6e-4c0a-8d7e-9a57-0123456789ab";

#[tokio::test]
async fn messages_queued_by_an_earlier_release_are_sent_in_order_and_only_for_the_open_thread() {
    let place = Place::new(1).await;
    let open = || {
        let (user, device) = (UserId::new("alice").unwrap(), DeviceId::new("phone").unwrap());
        KeyStore::open(&place.disks.path().join("alice/phone"), user, device).unwrap()
    };
    let earlier = open();
    for (thread, text) in [(THREAD, "one"), (ELSEWHERE, "not now"), (THREAD, "two")] {
        earlier.queue(thread.parse().unwrap(), text).unwrap();
    }
    drop(earlier);
    let mut bob = place.sit_down("bob", "phone");
    place.has_keys(1).await;

    let mut alice = place.sit_down("alice", "phone");
    alice.sees("1 unsent in other chats").await;
    for text in ["one", "two"] {
        bob.sees(&format!("alice: {text}\n")).await;
        alice.sees(&format!("you: {text}\n")).await;
    }
    alice.leaves().await;
    assert_eq!(place.cluster.memory().messages.len(), 2);
    let left: Vec<_> = open().waiting().unwrap().into_iter().map(|waiting| waiting.text).collect();
    assert_eq!(left, ["not now"]);
}
