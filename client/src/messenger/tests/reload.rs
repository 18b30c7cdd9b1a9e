//! Tests of a change of the server's history.
//!
//! Owns: positions, reconciliation, and sends across a change.
//! Must not know: which keys a change replaces.

use super::outbox::pair;
use super::*;
use crate::messenger::transport::Transport;
use crate::readable::Encryption;
use crate::testing::NOW;

/// Returns the changes of lost markers up to the next `HistoryChanged`, and that event's count.
async fn reconciled(client: &Messenger) -> (Vec<(String, bool)>, usize) {
    let mut changes = Vec::new();
    let lost = next(client, |event| match event {
        Event::Changed { message, change: Change::Lost, .. } => {
            changes.push((message.text, message.is_lost));
            None
        }
        Event::HistoryChanged { lost, .. } => Some(lost),
        _ => None,
    })
    .await;
    (changes, lost)
}

fn lost_texts(messages: Vec<Message>) -> Vec<String> {
    messages.into_iter().filter(|message| message.is_lost).map(|message| message.text).collect()
}

#[tokio::test]
async fn lost_messages_are_kept_and_marked_and_a_reused_seq_hides_nothing() {
    for branched_at in [None, Some(NOW)] {
        let cluster = FakeCluster::start(1).await;
        let alice = Device::new(&cluster, "alice");
        let client = alice.ready().await;
        let (kept, lost) = (cluster.say("bob", "kept"), cluster.say("bob", "lost"));
        assert_eq!(next_texts(&client, 2).await, ["kept", "lost"]);
        client.acknowledge().await.unwrap();
        client.close().await;

        cluster.roll_back(1, branched_at);
        cluster.say("bob", "new");
        let client = alice.ready().await;
        assert_eq!(cluster.memory().positions.last().unwrap(), &Some(format!("history0.{lost}")));
        let new = next_message(&client).await;
        assert_eq!((&*new.text, new.seq, new.is_lost), ("new", 2, false));
        assert_eq!(reconciled(&client).await, (vec![("lost".into(), true)], 1));
        assert_eq!(client.key_store().read_up_to(thread(), lost).unwrap(), Some(kept));
        client.close().await;

        let client = alice.ready().await;
        assert_eq!(cluster.memory().positions.last().unwrap(), &Some(format!("history1.{}", new.id)));
        assert_eq!(lost_texts(client.history(thread(), 10, None).await.unwrap()), ["lost"]);
        cluster.roll_forward();
        assert_eq!(reconciled(&client).await, (vec![("new".into(), true), ("lost".into(), false)], 1));
    }
}

#[tokio::test]
async fn several_pages_are_compared_and_messages_before_a_surviving_one_are_not_lost() {
    let cluster = FakeCluster::start(1).await;
    let alice = Device::new(&cluster, "alice");
    let client = alice.ready().await;
    for number in 0..110 {
        cluster.say("bob", &number.to_string());
    }
    next_texts(&client, 110).await;
    // Retention has deleted the first message.
    cluster.memory().messages.remove(0);
    cluster.roll_back(1, None);
    assert_eq!(reconciled(&client).await.1, 108);
    let expected: Vec<_> = (2..110).map(|number| number.to_string()).collect();
    assert_eq!(lost_texts(client.stored_history(thread(), 200, None).unwrap()), expected);
}

#[tokio::test]
async fn a_rejected_send_is_encrypted_again_and_the_reconciliation_survives_a_restart() {
    let (cluster, alice, bob) = pair().await;
    let client = alice.open().await;
    let lost = send(&client, "lost").await;
    let registration = client.key_store().registration().unwrap();
    cluster.roll_back(0, None);
    let after = send(&client, "after").await;
    let positions = std::mem::take(&mut cluster.memory().positions);
    assert!(positions.ends_with(&[Some(format!("history0.{}", lost.id)), Some("history1".into())]), "{positions:?}");
    assert_ne!(client.key_store().registration().unwrap(), registration);
    client.close().await;

    let client = alice.ready().await;
    assert_eq!(cluster.memory().positions[0], Some(format!("history1.{}", after.id)));
    assert_eq!(reconciled(&client).await, (vec![("lost".into(), true)], 1));
    let published = cluster.memory().devices[&("alice".into(), "phone".into())]["registration_id"].clone();
    assert_eq!(published, client.key_store().registration().unwrap());
    assert_eq!(next_texts(&bob.ready().await, 1).await, ["after"]);
}

#[tokio::test]
async fn a_message_that_was_prepared_for_the_previous_history_is_not_sent_on_the_new_connection() {
    let cluster = FakeCluster::start(1).await;
    let alice = Device::new(&cluster, "alice");
    let client = alice.ready().await;
    let earlier = Transport::new(&client.inner);
    cluster.roll_back(0, None);
    reconciled(&client).await;
    let registration = client.key_store().registration().unwrap();
    let call = super::transport::post("key", "", &json!({"client_seq": 1, "ciphertext": "aGk="}));
    let error = soon(crate::Caller::call(&earlier, call.clone())).await.unwrap_err();
    assert_eq!((error.code(), cluster.memory().messages.len()), ("history_changed", 0));
    assert_eq!(client.key_store().registration().unwrap(), registration, "the change is handled once");

    soon(crate::Caller::call(&Transport::new(&client.inner), call)).await.unwrap();
    assert_eq!(cluster.memory().frames.iter().filter(|frame| frame["t"] == "send").count(), 1);
}

#[tokio::test]
async fn the_history_of_a_readable_thread_includes_its_lost_messages() {
    let cluster = FakeCluster::start(1).await;
    let mut alice = Device::new(&cluster, "alice");
    alice.options.allow_readable = true;
    let client = alice.open().await;
    client.key_store().pin_encryption(thread(), Encryption::Server).unwrap();
    client.ready().await.unwrap();
    send(&client, "kept").await;
    let lost = send(&client, "lost").await;
    cluster.roll_back(1, None);
    reconciled(&client).await;
    send(&client, "new").await;
    let shown = |messages: Vec<Message>| messages.into_iter().map(|it| (it.text, it.is_lost)).collect::<Vec<_>>();
    assert_eq!(shown(client.history(thread(), 2, None).await.unwrap()), [("lost".into(), true), ("new".into(), false)]);
    assert_eq!(shown(client.history(thread(), 2, Some(lost.id)).await.unwrap()), [("kept".into(), false)]);
    assert!(client.message(thread(), lost.id).await.unwrap().unwrap().is_lost);
}
