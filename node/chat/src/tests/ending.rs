//! Tests of chats whose input has ended.

use super::super::input::Line;
use super::fixture::Place;
use messenger_client::testing::Fault;
use std::time::Duration;
use tokio::time::timeout;

#[tokio::test]
async fn a_new_device_without_input_shows_what_waits_and_can_be_written_to_afterwards() {
    let place = Place::new(1).await;
    for text in ["long ago", "one", "two"] {
        place.cluster.say("bob", text);
    }
    let mut alice = place.sit_down("alice", "phone");
    alice.types.send(Line::End).await.unwrap();
    timeout(Duration::from_secs(20), &mut alice.chat).await.expect("it ends").unwrap().unwrap();
    let seen = alice.seen().concat();
    for text in ["1 more messages arrived", "bob: one (not encrypted)\n", "bob: two (not encrypted)\n"] {
        assert!(seen.contains(text), "{text:?} in {seen}");
    }
    assert_eq!(place.cluster.memory().devices.len(), 1, "its keys are published");
    // What was shown is read.
    place.cluster.until(|memory| memory.frames.iter().any(|frame| frame["t"] == "read").then_some(())).await;
}

#[tokio::test]
async fn what_was_typed_is_sent_and_what_came_is_shown_before_the_end() {
    let place = Place::new(1).await;
    let (mut alice, mut bob) = place.both().await;
    alice.types("first").await;
    bob.sees("alice: first").await;
    bob.leaves().await;
    alice.types("while you were away").await;
    alice.sees("you: while you were away").await;
    let mut bob = place.sit_down("bob", "phone");
    bob.types("from a file").await;
    bob.types.send(Line::End).await.unwrap();
    timeout(Duration::from_secs(20), &mut bob.chat).await.expect("it ends").unwrap().unwrap();
    let seen = bob.seen().concat();
    assert!(seen.contains("alice: while you were away\n") && seen.contains("you: from a file\n"), "{seen}");
}

#[tokio::test]
async fn a_chat_without_input_does_not_wait_for_ever_for_a_node() {
    let place = Place::new(1).await;
    let (alice, mut bob) = place.both().await;
    alice.types("hello").await;
    bob.sees("alice: hello").await;
    bob.leaves().await;
    for _ in 0..100_000 {
        place.cluster.fault(Fault::Refuse(503, "unavailable"));
    }
    let mut bob = place.sit_down("bob", "phone");
    bob.types.send(Line::End).await.unwrap();
    tokio::time::pause();
    timeout(Duration::from_mins(10), &mut bob.chat).await.expect("it ends").unwrap().unwrap();
    assert!(bob.seen().concat().contains("there may be more messages"));
}
