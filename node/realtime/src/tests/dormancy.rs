//! Tests of connections with `activity=watched`, which skip dormant threads.

use super::cluster::Cluster;
use super::device::Device;
use crate::Tuning;
use messenger_proto::command::RemoveParticipant;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::slot::Slot;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{interval, timeout};

const WATCHED: &str = "?activity=watched";

/// A cluster in which Alice and Bob share some groups, each with a message.
async fn with_groups(count: usize) -> (Cluster, Vec<ThreadId>) {
    let cluster = Cluster::start_with(1, Tuning { idle: Duration::from_millis(20), ..Tuning::default() }, 100).await;
    let mut threads = Vec::new();
    for _ in 0..count {
        threads.push(cluster.group("alice", &["bob"]).await.id);
        cluster.say(threads[threads.len() - 1], "alice", 1, 10).await;
    }
    (cluster, threads)
}

/// Connects Bob's phone. Returns it, its replay, and the threads that it read from storage.
async fn wake(cluster: &Cluster) -> (Device, Vec<Value>, Vec<ThreadId>) {
    cluster.shared.resumed.lock().unwrap().clear();
    let mut bob = cluster.connect(1, "bob", "phone", WATCHED).await;
    let replay = bob.caught_up().await;
    let visited = cluster.shared.resumed.lock().unwrap().clone();
    (bob, replay, visited)
}

/// Reconnects until a connection visits no thread, and returns that connection.
async fn dormant(cluster: &Cluster) -> Device {
    let reconnecting = async {
        let mut attempts = interval(Duration::from_millis(100));
        loop {
            let (mut bob, _, visited) = wake(cluster).await;
            if visited.is_empty() {
                return bob;
            }
            bob.ack().await;
            attempts.tick().await;
        }
    };
    timeout(Duration::from_secs(30), reconnecting).await.expect("the threads become dormant")
}

#[tokio::test]
async fn a_wake_visits_only_the_thread_that_has_changed() {
    let (cluster, threads) = with_groups(12).await;
    drop(dormant(&cluster).await);
    let sent = cluster.say(threads[5], "alice", 2, 10).await;
    let (_bob, replay, mut visited) = wake(&cluster).await;
    let messages: Vec<_> = replay.iter().filter(|frame| frame["t"] == "msg").map(|frame| &frame["id"]).collect();
    visited.dedup();
    assert_eq!((messages, visited), (vec![&json!(sent.id.to_string())], vec![threads[5]]));
}

#[tokio::test]
async fn a_connected_device_receives_the_first_and_later_messages_of_a_dormant_thread_in_order() {
    let (cluster, threads) = with_groups(2).await;
    let mut bob = dormant(&cluster).await;
    let mut sent = Vec::new();
    for client_seq in 2..6 {
        sent.push(cluster.say(threads[0], "alice", client_seq, 10).await);
    }
    for message in sent {
        assert_eq!(bob.expect("msg").await["id"], message.id.to_string());
    }
}

#[tokio::test]
async fn a_removal_from_a_dormant_thread_arrives_even_if_its_events_were_lost() {
    let (cluster, threads) = with_groups(2).await;
    let mut bob = dormant(&cluster).await;
    for (thread, is_lost) in threads.into_iter().zip([false, true]) {
        cluster.deaf(is_lost);
        let [actor, user] = ["alice", "bob"].map(|name| UserId::new(name).unwrap());
        let removal = RemoveParticipant { thread, actor, user };
        cluster.command(Slot::of_thread(thread), removal.into()).await.unwrap();
        cluster.deaf(false);
        if is_lost {
            cluster.reset_streams();
        }
        let frame = bob.expect("thread").await;
        assert_eq!((&frame["op"], &frame["thread_id"]), (&json!("participant_removed"), &json!(thread.to_string())));
    }
}

#[tokio::test]
async fn watching_a_dormant_thread_shows_its_presence_and_typing_and_a_foreign_thread_shows_nothing() {
    let (cluster, threads) = with_groups(1).await;
    let foreign = cluster.group("carol", &["dave"]).await.id;
    let mut bob = dormant(&cluster).await;
    let (mut alice, mut carol) = (cluster.online(1, "alice", "phone").await, cluster.online(1, "carol", "phone").await);
    let (own, foreign) = (threads[0].to_string(), foreign.to_string());
    bob.say(&json!({"t": "watch", "thread_ids": [foreign, own]})).await;
    assert_eq!(bob.expect("presence").await["user_id"], "alice");

    carol.say(&json!({"t": "typing", "thread_id": foreign})).await;
    carol.send(&foreign, "secret").await;
    carol.until("sent").await;
    alice.say(&json!({"t": "typing", "thread_id": own})).await;
    let (typing, before) = bob.until("typing").await;
    assert_eq!(typing["user_id"], "alice");
    assert!(before.iter().all(|frame| frame["user_id"] != "carol" && frame["thread_id"] != foreign), "{before:?}");
}

#[tokio::test]
async fn the_first_typing_indicator_in_a_dormant_thread_is_published() {
    let (cluster, threads) = with_groups(1).await;
    let mut bob = dormant(&cluster).await;
    let mut alice = cluster.online(1, "alice", "phone").await;
    bob.say(&json!({"t": "typing", "thread_id": threads[0].to_string()})).await;
    assert_eq!(alice.until("typing").await.0["user_id"], "bob");
}
