//! Tests of chats that were without a connection for long.

use super::fixture::Place;
use messenger_client::e2e::{E2eClient, KeyStore};
use messenger_client::messenger::{Messenger, Options};
use messenger_client::testing::{Fault, THREAD, Who, minted_for};
use messenger_client::{Live, LiveConfig, LiveEvent, Rest, RestConfig, ServerFrame};
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use serde_json::Value;
use std::sync::Arc;

/// Messages that bob writes in each session. The first session has more than it keeps keys of when it passes over them, and there
/// is one session more than are kept.
const WRITTEN: [usize; 5] = [60, 2, 2, 2, 2];

/// What a phone of bob's writes to alice's, and how that travels. The last message of each session comes first, as when a replay
/// brings another thread before this one.
async fn written(place: &Place, bob: &Who) -> (Vec<String>, Vec<Value>) {
    let (alice, phone) = (UserId::new("alice").unwrap(), DeviceId::new("phone").unwrap());
    let key_store = KeyStore::open(&place.disks.path().join("writer"), bob.0.clone(), bob.1.clone()).unwrap();
    let key_store = Arc::new(key_store);
    let rest = Rest::new(RestConfig::new(place.cluster.servers(), minted_for(bob.clone())));
    E2eClient::new(rest.clone(), Arc::clone(&key_store), Arc::new(|_| {})).publish().await.unwrap();
    let devices = rest.devices(&alice).await.unwrap();
    let devices: Vec<_> = devices.into_iter().map(|device| (alice.clone(), device)).collect();
    let thread: ThreadId = THREAD.parse().unwrap();
    let (mut texts, mut all) = (Vec::new(), Vec::new());
    for (session, count) in WRITTEN.into_iter().enumerate() {
        let keys = rest.take_keys(&alice, Some(&phone), &format!("session {session}")).await.unwrap();
        key_store.learn(&alice, &keys.devices[0]).unwrap();
        let mut sealed = Vec::new();
        for number in 0..count {
            let text = format!("session {session}, message {number}");
            let number = key_store.queue(thread, &text).unwrap();
            sealed.push(serde_json::to_value(key_store.seal(number, &devices, false).unwrap()).unwrap());
            texts.push(text);
        }
        sealed.rotate_right(1);
        all.extend(sealed);
    }
    (texts, all)
}

#[tokio::test]
async fn all_that_came_meanwhile_is_read_in_whatever_order() {
    let place = Place::new(1).await;
    let mut alice = place.sit_down("alice", "phone");
    place.has_keys(1).await;
    place.connected(1).await;
    let bob = (UserId::new("bob").unwrap(), DeviceId::new("phone").unwrap());
    let (texts, sealed) = written(&place, &bob).await;
    place.uses_socket("alice").await;
    place.cluster.fault(Fault::LoseAnswer);
    for _ in 0..1_000 {
        place.cluster.fault(Fault::Refuse(503, "unavailable"));
    }
    alice.types("anybody?").await;
    alice.sees("connection lost").await;
    for body in &sealed {
        place.cluster.put(&bob, body);
    }
    place.cluster.memory().faults.clear();
    alice.sees("reconnected").await;
    // The last one by its place in the thread. It waits until all of the replay has come.
    let mut shown = alice.sees("bob: session 4, message 0").await;
    alice.types("/history 1000").await;
    while !shown.contains("end of history") {
        shown.push_str(&alice.sees("").await);
    }
    assert_eq!(shown.find("decrypted"), None, "{shown}");
    for text in texts {
        assert!(shown.contains(&format!("bob: {text}\n")), "{text:?} in {shown}");
    }
}

#[tokio::test]
async fn what_another_program_acknowledged_for_the_device_is_there_all_the_same() {
    let place = Place::new(1).await;
    for text in ["hello", "hello again"] {
        place.cluster.say("bob", text);
    }
    // As `messenger listen` does for the same device.
    let who = (UserId::new("alice").unwrap(), DeviceId::new("phone").unwrap());
    let mut live = Live::connect(LiveConfig::new(place.cluster.servers(), minted_for(who.clone()), who.1));
    while !matches!(live.next().await, Some(LiveEvent::Frame(ServerFrame::CaughtUp))) {}
    let last = |frame: &Value| frame["t"] == "client_ack" && frame["frame_seq"].as_u64() >= Some(3);
    place.cluster.until(|memory| memory.frames.iter().any(last).then_some(())).await;
    live.close().await;
    place.cluster.say("bob", "news");
    let mut alice = place.sit_down("alice", "phone");
    assert!(alice.sees("bob: ").await.ends_with("bob: hello again (not encrypted)\n"));
    alice.sees("bob: news").await;
    alice.types("/history").await;
    alice.sees("the last 3 messages").await;
    alice.sees("bob: hello (not encrypted)").await;
}

#[tokio::test]
async fn messages_that_an_earlier_chat_stored_but_did_not_show_are_counted() {
    let place = Place::new(1).await;
    for text in ["one", "two", "three", "four", "five"] {
        place.cluster.say("bob", text);
    }
    // Like a chat that is killed before it shows anything, this client reads no events.
    let who = (UserId::new("alice").unwrap(), DeviceId::new("phone").unwrap());
    let mut options = Options::new(place.cluster.servers(), place.disks.path().join("alice/phone"));
    options.allow_unencrypted = true;
    let earlier = Messenger::open(options, minted_for(who.clone()), who.0, who.1).await.unwrap();
    earlier.ready().await.unwrap();
    earlier.close().await;
    let mut alice = place.sit_down("alice", "phone");
    for text in ["bob: four", "bob: five", "-- 3 more messages arrived"] {
        alice.sees(text).await;
    }
    alice.leaves().await;
    assert!(!alice.seen().concat().contains("bob: "));
}
