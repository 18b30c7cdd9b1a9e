//! Tests of sending.
//!
//! Owns: retries, rejections, restarts and deduplication.
//! Must not know: how messages are encrypted.

use super::*;
use crate::readable::Encryption;

/// A cluster in which Bob has a device, and Alice's device.
pub(super) async fn pair() -> (FakeCluster, Device, Device) {
    let cluster = FakeCluster::start(1).await;
    let (alice, bob) = (Device::new(&cluster, "alice"), Device::new(&cluster, "bob"));
    bob.ready().await.close().await;
    (cluster, alice, bob)
}

#[tokio::test]
async fn a_lost_response_and_a_rate_limit_repeat_the_same_key() {
    let (cluster, alice, bob) = pair().await;
    // It never connects, so only the outbox can learn the outcome.
    let client = alice.open().await;
    cluster.fault(Fault::LoseAnswer);
    cluster.fault(Fault::Refuse(429, "rate_limited"));
    assert_eq!(send(&client, "once").await.text, "once");
    let keys = cluster.memory().keys.clone();
    assert_eq!(keys, [&*keys[0]; 3]);
    assert_eq!(cluster.memory().messages.len(), 1);
    assert_eq!(next_texts(&bob.ready().await, 1).await, ["once"]);
}

#[tokio::test]
async fn a_rejected_message_blocks_nothing_and_stays_until_it_is_retried() {
    let (cluster, alice, _bob) = pair().await;
    let client = alice.ready().await;
    cluster.fault(Fault::Refuse(422, "idempotency_key_reused"));
    let rejected = queue(&client, "first").await;
    send(&client, "second").await;
    let error = client.sent(thread(), rejected).await.unwrap_err();
    assert_eq!((error.kind(), error.status(), error.retryable()), (ErrorKind::InvalidRequest, Some(422), false));
    let failed =
        next(&client, |event| if let Event::Failed { message, .. } = event { Some(message) } else { None }).await;
    client.close().await;

    let client = alice.ready().await;
    soon(client.flush()).await.unwrap();
    assert_eq!(client.waiting().await.unwrap(), [failed]);
    assert_eq!(cluster.memory().messages.len(), 1);
    client.retry(rejected).await.unwrap();
    assert_eq!(soon(client.sent(thread(), rejected)).await.unwrap().text, "first");
    assert_eq!(client.waiting().await.unwrap(), []);
}

#[tokio::test]
async fn messages_wait_for_a_recipient_and_survive_a_crash_in_order() {
    let cluster = FakeCluster::start(1).await;
    let (alice, bob) = (Device::new(&cluster, "alice"), Device::new(&cluster, "bob"));
    let client = alice.ready().await;
    let mut numbers = Vec::new();
    for text in ["one", "dropped", "two"] {
        numbers.push(queue(&client, text).await);
    }
    let delay = next(&client, |event| if let Event::Delayed { error, .. } = event { Some(error) } else { None }).await;
    assert_eq!((delay.code(), delay.retryable()), ("no_recipients", true));
    client.discard(numbers[1]).await.unwrap();
    assert_eq!(client.sent(thread(), numbers[1]).await.unwrap_err().code(), "discarded");
    drop(client);

    let bob = bob.ready().await;
    let client = alice.open().await;
    send(&client, "three").await;
    assert_eq!(next_texts(&bob, 3).await, ["one", "two", "three"]);
}

#[tokio::test]
async fn a_bot_that_crashes_before_acknowledging_replies_once() {
    let (cluster, alice, bob) = pair().await;
    let alice = alice.ready().await;
    let question = send(&alice, "ping").await;
    let mut numbers = Vec::new();
    for _ in 0..2 {
        let bot = bob.ready().await;
        let message = next_message(&bot).await;
        numbers.push(bot.reply(&message, "pong").await.unwrap());
        assert_eq!(soon(bot.sent(thread(), numbers[0])).await.unwrap().reply_to, Some(question.id));
        soon(bot.flush()).await.unwrap();
    }
    assert_eq!(numbers[0], numbers[1]);
    assert_eq!(cluster.memory().messages.len(), 2);
}

#[tokio::test]
async fn a_stuck_thread_does_not_delay_another() {
    let cluster = FakeCluster::start(1).await;
    let mut alice = Device::new(&cluster, "alice");
    alice.options.allow_readable = true;
    let client = alice.ready().await;
    let stuck = queue(&client, "Bob has no device").await;
    let readable = ThreadId([7; 16]);
    client.key_store().pin_encryption(readable, Encryption::Server).unwrap();
    let options = SendOptions { root_id: Some(MessageId(1)), parse_mentions: true, ..SendOptions::default() };
    let sent = soon(client.send(readable, "@all", options)).await.unwrap();
    assert_eq!((sent.kind, sent.root_id, sent.mention_all), (MessageKind::Plain, Some(MessageId(1)), true));
    assert_eq!(client.waiting().await.unwrap().iter().map(|it| it.client_seq).collect::<Vec<_>>(), [stuck]);
    client.close().await;

    alice.options.allow_readable = false;
    let error = alice.open().await.queue(readable, "no", SendOptions::default()).await.unwrap_err();
    assert_eq!(error.code(), "readable_not_allowed");
}

#[tokio::test]
async fn the_root_and_mentions_of_an_encrypted_message_reach_the_server_and_the_recipient() {
    let (cluster, alice, bob) = pair().await;
    let client = alice.ready().await;
    let root = send(&client, "root").await.id;
    let text = format!("hello {}", mention(&who("bob").0, "Bob"));
    let options = SendOptions { root_id: Some(root), parse_mentions: true, ..SendOptions::default() };
    soon(client.send(thread(), &text, options)).await.unwrap();
    let stored = cluster.memory().messages[1].clone();
    assert_eq!((&stored["root_id"], &stored["mentions"]), (&json!(root.to_string()), &json!(["bob"])));
    let bob = bob.ready().await;
    next_message(&bob).await;
    let reply = next_message(&bob).await;
    assert_eq!(
        (reply.text, reply.root_id, reply.reply_to, reply.mentions),
        (text, Some(root), None, vec![who("bob").0])
    );
}

#[tokio::test]
async fn messages_that_the_key_store_queued_are_sent_only_when_wanted() {
    let (cluster, mut alice, bob) = pair().await;
    let (user, device) = who("alice");
    let store = crate::e2e::KeyStore::open(&alice.options.store, user, device).unwrap();
    store.queue(thread(), "older").unwrap();
    drop(store);
    alice.options.send_stored = false;
    let client = alice.ready().await;
    soon(client.flush()).await.unwrap();
    assert_eq!((client.waiting().await.unwrap().len(), cluster.memory().messages.len()), (1, 0));
    client.send_waiting(thread());
    assert_eq!(next_texts(&bob.ready().await, 1).await, ["older"]);
}

#[tokio::test]
async fn invalid_messages_are_not_queued() {
    let (_cluster, alice, _bob) = pair().await;
    let client = alice.open().await;
    let both = SendOptions { reply_to: Some(MessageId(1)), root_id: Some(MessageId(1)), ..SendOptions::default() };
    let long_key = SendOptions { key: Some("k".repeat(257)), ..SendOptions::default() };
    let long = "x".repeat(crate::e2e::TEXT_MAX + 1);
    for (text, options, code) in [
        ("", SendOptions::default(), "invalid_argument"),
        ("x", both, "invalid_argument"),
        ("x", long_key, "invalid_argument"),
        (&long, SendOptions::default(), "too_long"),
    ] {
        assert_eq!(client.queue(thread(), text, options).await.unwrap_err().code(), code);
    }
    assert_eq!(client.waiting().await.unwrap(), []);
}

#[tokio::test]
async fn a_token_that_stays_rejected_ends_the_client_and_keeps_the_message() {
    let (cluster, mut alice, _bob) = pair().await;
    alice.tokens = TokenSource::fixed(&alice.tokens.token().unwrap());
    let client = alice.open().await;
    for _ in 0..3 {
        cluster.fault(Fault::Refuse(401, "token_expired"));
    }
    let error = soon(client.send(thread(), "kept", SendOptions::default())).await.unwrap_err();
    assert_eq!((error.kind(), error.code()), (ErrorKind::Authentication, "signed_out"));
    assert_eq!(client.waiting().await.unwrap()[0].failure, None);
}

#[tokio::test]
async fn a_repeated_send_of_a_message_that_the_user_deleted_is_not_reported_as_discarded() {
    let (cluster, alice, _bob) = pair().await;
    let client = alice.open().await;
    let options = SendOptions { key: Some("once".into()), ..SendOptions::default() };
    let id = soon(client.send(thread(), "text", options.clone())).await.unwrap().id;
    client.key_store().delete_for_me(thread(), &[id], None).unwrap();
    assert_eq!(soon(client.send(thread(), "text", options)).await.unwrap_err().code(), "message_deleted");
    assert_eq!(cluster.memory().messages.len(), 1);
}
