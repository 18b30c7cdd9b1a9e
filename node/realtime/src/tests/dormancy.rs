//! Tests of connections with `activity=watched`, which skip dormant threads.

use super::cluster::Cluster;
use super::device::Device;
use super::ephemeral::{looks, presence, shown};
use super::interest::place;
use crate::Tuning;
use messenger_proto::command::{Acknowledge, Acknowledgement, RemoveParticipant};
use messenger_proto::dormancy::DormancyRequest;
use messenger_proto::ephemeral::Ephemeral;
use messenger_proto::ids::{DeviceId, Seq, ThreadId, UserId};
use messenger_proto::query::{ResumeFrom, ResumeQuery};
use messenger_proto::rpc::NoticeCall;
use messenger_proto::slot::Slot;
use messenger_proto::user_state::WakeQuery;
use messenger_router::Topic;
use messenger_service::threads::dormancy::make_dormant;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{Instant, interval, timeout};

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

/// Twelve nodes, of which the last three have no replicas, and the groups of Bob with each of some users.
async fn large_cluster<const N: usize>(others: [&str; N]) -> (Cluster, [ThreadId; N]) {
    let cluster = Cluster::start(12).await;
    place(&cluster, 2);
    let mut threads = [ThreadId([0; 16]); N];
    for (thread, other) in threads.iter_mut().zip(others) {
        *thread = cluster.group(other, &["bob"]).await.id;
    }
    (cluster, threads)
}

/// Makes a thread dormant for Bob's phone without a connection, which would publish his presence.
async fn put_to_sleep(cluster: &Cluster, thread: ThreadId) {
    let (user, device) = (UserId::new("bob").unwrap(), DeviceId::new("phone").unwrap());
    let (router, deadline) = (&cluster.routers[0], || Instant::now() + Duration::from_secs(5));
    let threads = vec![ResumeFrom { thread, position: None, unless_new: false }];
    let resume =
        ResumeQuery { user: user.clone(), device: device.clone(), threads, last_seen: None, max_bytes: 99_999 };
    let wake = async || {
        let query = WakeQuery { resume: resume.clone(), contacts_max: 0, active_ms: Some(0) };
        router.ask_on(router.shard_of(Slot::of_thread(thread)), query, deadline()).await.unwrap()
    };
    let position = Some(wake().await.resumed.threads[0].position);
    let items =
        vec![Acknowledgement { thread, user: user.clone(), device: device.clone(), delivered: Seq(0), position }];
    cluster.command(Slot::of_thread(thread), Acknowledge { items }.into()).await.unwrap();
    let request = DormancyRequest { idle: wake().await.idle[0], user, device, last_seen: None };
    assert_eq!(make_dormant(router, vec![request], deadline).await, 1);
}

/// Waits until `is_done` holds. Nothing reports a change of a subscription.
async fn eventually(is_done: impl Fn() -> bool) {
    let mut attempts = interval(Duration::from_millis(5));
    let polling = async {
        while !is_done() {
            attempts.tick().await;
        }
    };
    timeout(Duration::from_secs(30), polling).await.unwrap();
}

fn is_subscribed_to_bob(cluster: &Cluster) -> bool {
    let topic = Topic::Presence(UserId::new("bob").unwrap());
    cluster
        .record
        .borrow()
        .nodes
        .iter()
        .any(|node| !cluster.shared.peers.streams(node.id).subscribers.of(&topic).is_empty())
}

/// The threads of the notices about Bob that nodes have sent to each other.
fn threads_notified_of_bob(cluster: &Cluster) -> Vec<ThreadId> {
    let calls = cluster.shared.peers.handled.borrow();
    let notices = calls.iter().flat_map(|(_, call)| match call {
        NoticeCall::Deliver(batch) | NoticeCall::Forward(batch) => &batch.notices[..],
        _ => &[],
    });
    let threads = notices.flat_map(|notice| match &notice.item {
        Ephemeral::Presence(change) if change.of.user.as_str() == "bob" => change.threads.clone(),
        _ => Vec::new(),
    });
    threads.collect()
}

#[tokio::test]
async fn a_short_wake_reaches_a_watcher_of_a_dormant_thread_until_the_member_leaves_it() {
    let (cluster, [thread]) = large_cluster(["alice"]).await;
    let mut alice = cluster.connect(11, "alice", "phone", WATCHED).await;
    alice.caught_up().await;
    alice.say(&json!({"t": "watch", "thread_ids": [thread.to_string()]})).await;
    eventually(|| is_subscribed_to_bob(&cluster)).await;
    put_to_sleep(&cluster, thread).await;

    let _bob = cluster.connect(12, "bob", "phone", WATCHED).await;
    assert_eq!(presence(&mut alice).await, shown("bob", "online"));
    assert_eq!(threads_notified_of_bob(&cluster), []);

    let [actor, user] = ["alice", "bob"].map(|name| UserId::new(name).unwrap());
    cluster.command(Slot::of_thread(thread), RemoveParticipant { thread, actor, user }.into()).await.unwrap();
    eventually(|| !is_subscribed_to_bob(&cluster)).await;
}

#[tokio::test]
async fn a_thread_that_has_received_a_status_receives_the_next_one_although_it_has_become_dormant() {
    let (cluster, [active, dormant]) = large_cluster(["alice", "carol"]).await;
    put_to_sleep(&cluster, dormant).await;
    cluster.group("alice", &["dave"]).await;
    let _dave = cluster.online(10, "dave", "phone").await;
    let mut alice = cluster.online(11, "alice", "phone").await;
    // Dave's status follows her lookup. If that found Bob online, his changes would be published to all of his threads.
    assert_eq!(presence(&mut alice).await, shown("dave", "online"));

    let mut bob = cluster.connect(12, "bob", "phone", WATCHED).await;
    bob.caught_up().await;
    assert_eq!(presence(&mut alice).await, shown("bob", "online"));
    put_to_sleep(&cluster, active).await;
    looks(&mut bob, "away").await;
    assert_eq!(presence(&mut alice).await, shown("bob", "away"));
    assert!(!threads_notified_of_bob(&cluster).contains(&dormant));
}

#[tokio::test]
async fn a_connection_without_watching_that_finds_a_user_online_receives_the_later_changes() {
    let (cluster, [thread]) = large_cluster(["alice"]).await;
    put_to_sleep(&cluster, thread).await;
    let mut bob = cluster.connect(12, "bob", "phone", WATCHED).await;
    bob.caught_up().await;
    let mut handled = cluster.shared.peers.handled.subscribe();
    handled.wait_for(|calls| !calls.is_empty()).await.unwrap();
    let mut alice = cluster.online(11, "alice", "phone").await;
    assert_eq!(presence(&mut alice).await, shown("bob", "online"));
    looks(&mut bob, "away").await;
    assert_eq!(presence(&mut alice).await, shown("bob", "away"));
}
