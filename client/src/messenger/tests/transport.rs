//! Tests of sending over the realtime connection.
//!
//! Owns: which transport a message uses, and the fallback to REST.
//! Must not know: how messages are encrypted.

use super::connection::proxy;
use super::outbox::pair;
use super::*;
use crate::call::{IDEMPOTENCY_KEY, key_value};
use crate::messenger::transport::Transport;
use crate::readable::Encryption;
use crate::{Call, Caller, Rest, RestConfig};
use messenger_proto::limits::BODY_MAX;
use tokio::task::JoinSet;

fn send_frames(cluster: &FakeCluster) -> Vec<Value> {
    cluster.memory().frames.iter().filter(|frame| frame["t"] == "send").cloned().collect()
}

pub(super) fn post(key: &str, query: &str, body: &Value) -> Call {
    Call::new(http::Method::POST, format!("/v1/threads/{THREAD}/messages{query}"))
        .body(body.to_string())
        .header(IDEMPOTENCY_KEY, key_value(key).unwrap())
}

#[tokio::test]
async fn messages_use_the_socket_only_while_it_is_open_and_enabled() {
    let (cluster, mut alice, _bob) = pair().await;
    alice.options.allow_readable = true;
    let client = alice.open().await;
    send(&client, "not connected").await;
    assert_eq!(send_frames(&cluster).len(), 0);

    client.ready().await.unwrap();
    send(&client, "pairwise").await;
    let readable = ThreadId([7; 16]);
    client.key_store().pin_encryption(readable, Encryption::Server).unwrap();
    let options = SendOptions { root_id: Some(MessageId(1)), ..SendOptions::default() };
    assert_eq!(soon(client.send(readable, "readable", options)).await.unwrap().root_id, Some(MessageId(1)));
    assert_eq!(send_frames(&cluster).len(), 2);
    client.close().await;

    alice.options.send_over_socket = false;
    send(&alice.ready().await, "disabled").await;
    assert_eq!(send_frames(&cluster).len(), 2);
    assert_eq!(cluster.memory().keys.len(), 4);
}

#[tokio::test]
async fn a_frame_has_the_content_of_its_request_and_an_oversized_one_is_not_sent() {
    let cluster = FakeCluster::start(1).await;
    let alice = Device::new(&cluster, "alice");
    let client = alice.ready().await;
    let transport = Transport::new(&client.inner);
    let group = json!({"client_seq": 1, "ciphertext": "aGk=", "device_list_version": "7", "envelopes": []});
    soon(transport.call(post("group", "?allow_mismatch=true", &group))).await.unwrap();
    // The body is within the limit, but the frame's additional fields exceed it.
    let large = json!({"client_seq": 2, "padding": "x".repeat(BODY_MAX - 64)});
    soon(transport.call(post("large", "", &large))).await.unwrap();

    assert_eq!(cluster.memory().keys, ["group", "large"]);
    let frames = send_frames(&cluster);
    assert_eq!((frames.len(), &frames[0]["allow_mismatch"]), (1, &json!(true)));
    for (name, value) in group.as_object().unwrap() {
        assert_eq!(&frames[0][name], value);
    }
}

#[tokio::test]
async fn a_temporary_error_or_a_closed_socket_falls_back_to_rest_with_the_same_key() {
    let (cluster, alice, _bob) = pair().await;
    let client = alice.ready().await;
    for fault in [Fault::Refuse(429, "rate_limited"), Fault::Refuse(401, "token_expired"), Fault::LoseAnswer] {
        cluster.fault(fault);
        send(&client, "once").await;
        let keys = std::mem::take(&mut cluster.memory().keys);
        assert_eq!(keys, [&*keys[0]; 2]);
    }
    assert_eq!(send_frames(&cluster).len(), 3);
    assert_eq!(cluster.memory().messages.len(), 3);
}

#[tokio::test]
async fn a_silent_socket_delays_only_the_first_message() {
    let (cluster, mut tasks) = (FakeCluster::start(1).await, JoinSet::new());
    let mut alice = Device::new(&cluster, "alice");
    let silence;
    (alice.options.servers, silence) = proxy(&cluster, &mut tasks).await;
    let client = alice.ready().await;
    cluster.say("bob", "the last frame");
    next_message(&client).await;
    silence.send_replace(());

    let mut transport = Transport::new(&client.inner);
    transport.rest = Rest::new(RestConfig {
        attempt: LIMIT,
        deadline: LIMIT,
        ..RestConfig::new(cluster.servers(), minted("alice"))
    });
    for (key, limit) in [("first", Duration::from_millis(10)), ("second", LIMIT * 2)] {
        (transport.timeouts.attempt, transport.timeouts.request) = (limit, limit);
        soon(transport.call(post(key, "", &json!({"client_seq": 1})))).await.unwrap();
    }
    assert_eq!(cluster.memory().keys, ["first", "second"]);
}

#[tokio::test]
async fn invalid_messages_move_to_rest_before_the_node_would_close_the_socket() {
    let cluster = FakeCluster::start(1).await;
    let alice = Device::new(&cluster, "alice");
    let client = alice.ready().await;
    let transport = Transport::new(&client.inner);
    for _ in 0..21 {
        cluster.fault(Fault::Refuse(400, "invalid_request"));
        assert_eq!(soon(transport.call(post("key", "", &json!({})))).await.unwrap_err().code(), "invalid_request");
    }
    assert_eq!(send_frames(&cluster).len(), 16);
}

#[tokio::test]
async fn unread_and_unacknowledged_events_do_not_stall_a_send() {
    let (cluster, alice, _bob) = pair().await;
    let client = alice.ready().await;
    cluster.say("bob", "being handled");
    next_message(&client).await;
    // The response follows more frames than the connection buffers.
    cluster.fault(Fault::Crowd(300));
    send(&client, "reply").await;
    assert_eq!(send_frames(&cluster).len(), 1);
    assert_eq!(cluster.memory().keys.len(), 1);
}

#[tokio::test]
async fn a_replayed_frame_is_confirmed_over_rest() {
    let cluster = FakeCluster::start(1).await;
    let alice = Device::new(&cluster, "alice");
    let client = alice.ready().await;
    let transport = Transport::new(&client.inner);
    for _ in 0..2 {
        soon(transport.call(post("key", "", &json!({"client_seq": 1, "ciphertext": "aGk="})))).await.unwrap();
    }
    assert_eq!((send_frames(&cluster).len(), cluster.memory().keys.len()), (2, 3));
}
