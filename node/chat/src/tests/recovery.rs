//! Tests of unreadable messages in the chat.

use super::fixture::{Person, Place};
use messenger_client::testing::Memory;
use serde_json::Value;

/// Bob has read "one" when his phone loses its keys, and with them "two".
async fn bob_loses_a_message(place: &Place) -> Person {
    let (mut alice, mut bob) = place.both().await;
    alice.types("one").await;
    bob.sees("alice: one").await;
    bob.leaves().await;
    alice.types("two").await;
    alice.sees("you: two").await;
    std::fs::remove_dir_all(place.disks.path().join("bob")).unwrap();
    alice
}

/// Whether Bob said that he has read the second message.
fn is_read(memory: &Memory) -> bool {
    let second = memory.messages[1]["id"].as_str();
    let by_bob = |frame: &&Value| frame["t"] == "read" && frame["from"] == "bob";
    memory.frames.iter().filter(by_bob).any(|frame| frame["up_to"].as_str() >= second)
}

#[tokio::test]
async fn it_counts_as_read_once_it_came_again_and_was_shown() {
    let place = Place::new(1).await;
    let mut alice = bob_loses_a_message(&place).await;
    alice.leaves().await;
    let mut bob = place.sit_down("bob", "phone");
    bob.sees("alice: (cannot be decrypted").await;
    place.cluster.until(|memory| (memory.messages.len() == 3).then_some(())).await;
    bob.types("anything else?").await;
    bob.sees("you: anything else?").await;
    assert!(!is_read(&place.cluster.memory()));

    let mut alice = place.sit_down("alice", "phone");
    alice.sees("from you: resent").await;
    // What stood there before can't be taken back.
    bob.sees("previously unreadable message").await;
    bob.sees("alice: two\n").await;
    place.cluster.until(|memory| is_read(memory).then_some(())).await;
    alice.leaves().await;
    bob.types("/history").await;
    bob.sees("the last").await;
    // In its place.
    bob.sees("alice: two\n").await;
    bob.sees("you: anything else?").await;
    bob.leaves().await;
    for seen in [alice.seen(), bob.seen()] {
        assert!(!seen.concat().contains("again)"), "what devices say to each other is not shown: {seen:?}");
    }
}

#[tokio::test]
async fn other_keys_than_verify_showed_wait_for_the_persons_word() {
    let place = Place::new(1).await;
    let (mut alice, mut bob) = place.both().await;
    alice.types("one").await;
    bob.sees("alice: one").await;
    alice.types("/verify").await;
    alice.sees("unless the chat is intercepted").await;
    bob.leaves().await;
    alice.types("secret").await;
    alice.sees("you: secret").await;
    std::fs::remove_dir_all(place.disks.path().join("bob")).unwrap();
    let mut bob = place.sit_down("bob", "phone");
    alice.sees("then type /resend").await;
    alice.types("is it you?").await;
    bob.sees("alice: is it you?").await;
    assert!(!bob.seen().concat().contains("secret"));
    // As she was told to.
    alice.types("/verify").await;
    alice.sees("unless the chat is intercepted").await;
    alice.types("/resend").await;
    alice.sees("resent to bob's phone").await;
    bob.sees("alice: secret").await;
    alice.types("/resend").await;
    alice.sees("no messages are waiting to be resent").await;
}

#[tokio::test]
async fn what_came_again_while_nobody_looked_stands_in_its_place_alone() {
    let place = Place::new(1).await;
    let mut alice = bob_loses_a_message(&place).await;
    alice.leaves().await;
    let mut bob = place.sit_down("bob", "phone");
    bob.sees("alice: (cannot be decrypted").await;
    place.cluster.until(|memory| (memory.messages.len() == 3).then_some(())).await;
    bob.types("anybody?").await;
    bob.sees("you: anybody?").await;
    bob.leaves().await;
    let mut alice = place.sit_down("alice", "phone");
    alice.sees("from you: resent").await;
    place.cluster.until(|memory| (memory.messages.len() == 5).then_some(())).await;

    let mut bob = place.sit_down("bob", "phone");
    let mut shown = String::new();
    while !shown.contains("you: anybody?") {
        shown.push_str(&bob.sees("").await);
    }
    let (again, later) = (shown.find("alice: two\n"), shown.find("you: anybody?"));
    assert!(again.is_some() && again < later, "{shown}");
    bob.leaves().await;
    shown.extend(bob.seen());
    assert_eq!((shown.matches("alice: ").count(), shown.find("decrypted")), (1, None), "{shown}");
}

#[tokio::test]
async fn it_is_asked_for_once_its_writer_has_a_device_again() {
    let place = Place::new(1).await;
    let mut alice = bob_loses_a_message(&place).await;
    alice.leaves().await;
    place.cluster.memory().devices.remove(&("alice".to_owned(), "phone".to_owned()));
    let mut bob = place.sit_down("bob", "phone");
    bob.sees("alice: (cannot be decrypted").await;
    bob.types("anybody?").await;
    bob.sees("no other participant has a device yet").await;
    let mut alice = place.sit_down("alice", "phone");
    alice.sees("from you: resent").await;
    bob.sees("alice: two\n").await;
    assert!(!bob.seen().concat().contains("reconnected"));
}

#[tokio::test]
async fn a_message_that_the_server_lost_is_reported_and_stays_in_the_history() {
    let place = Place::new(1).await;
    let (mut alice, bob) = place.both().await;
    bob.types("gone").await;
    alice.sees("bob: gone").await;
    place.cluster.roll_back(0, None);
    alice.sees("the server lost “gone”").await;
    alice.sees("1 message that it lost is kept on this device").await;
    alice.types("/history").await;
    alice.sees("bob: gone (lost by the server)").await;
}
