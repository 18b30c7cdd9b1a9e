//! Tests of open connections while a shard splits.

use super::cluster::Cluster;
use super::device::{Device, PATIENCE};
use messenger_fixtures::shard_of;
use messenger_proto::command::Op;
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use messenger_proto::keys::DeleteDevice;
use messenger_proto::slot::Slot;
use serde_json::json;
use std::time::Duration;
use tokio::time::{sleep, timeout};

fn bob() -> UserId {
    UserId::new("bob").unwrap()
}

/// Two groups of Alice and Bob in one shard that is not Bob's. The second has the higher slot.
async fn neighbors(cluster: &Cluster) -> [ThreadId; 2] {
    let mut threads: Vec<ThreadId> = Vec::new();
    loop {
        let thread = cluster.group("alice", &["bob"]).await.id;
        let slot = Slot::of_thread(thread);
        let is_neighbor = |other: &Slot| *other != slot && shard_of(*other) == shard_of(slot);
        let other = threads.iter().find(|other| is_neighbor(&Slot::of_thread(**other)));
        if let Some(other) = other.filter(|_| shard_of(slot) != shard_of(Slot::of_user(&bob()))) {
            let mut pair = [*other, thread];
            pair.sort_by_key(|thread| Slot::of_thread(*thread).get());
            return pair;
        }
        threads.push(thread);
    }
}

async fn expect_message(device: &mut Device, thread: ThreadId, number: u64) {
    let frame = device.expect("msg").await;
    assert_eq!((&frame["thread_id"], &frame["client_seq"]), (&json!(thread.to_string()), &json!(number)));
}

async fn eventually(holds: impl AsyncFn() -> bool) {
    let wait = async {
        while !holds().await {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(PATIENCE, wait).await.unwrap();
}

#[tokio::test]
async fn a_node_that_only_listens_resumes_the_moved_thread_and_no_other() {
    let cluster = Cluster::start(2).await;
    let [kept, moved] = neighbors(&cluster).await;
    let mut bob = cluster.online(2, "bob", "phone").await;
    cluster.say(moved, "alice", 1, 10).await;
    expect_message(&mut bob, moved, 1).await;
    cluster.shared.resumed.lock().unwrap().clear();

    cluster.commit_split(Slot::of_thread(moved));
    for number in 2..=4 {
        cluster.say(moved, "alice", number, 10).await;
    }
    cluster.announce_split();
    for number in 2..=4 {
        expect_message(&mut bob, moved, number).await;
    }
    for thread in [moved, kept] {
        cluster.say(thread, "alice", 5, 10).await;
        expect_message(&mut bob, thread, 5).await;
    }
    assert!(!cluster.shared.resumed.lock().unwrap().contains(&kept));
}

#[tokio::test]
async fn acknowledgements_from_before_a_split_reach_both_halves() {
    let cluster = Cluster::start(2).await;
    let threads = neighbors(&cluster).await;
    let mut bob = cluster.online(2, "bob", "phone").await;
    let mut messages = Vec::new();
    for thread in threads {
        messages.push(cluster.say(thread, "alice", 1, 10).await);
        expect_message(&mut bob, thread, 1).await;
    }
    cluster.commit_split(Slot::of_thread(threads[1]));
    bob.ack().await;
    for message in &messages {
        eventually(async || cluster.receipts(message).await.0 == 1).await;
    }
}

#[tokio::test]
async fn a_user_in_the_new_shard_receives_a_new_thread() {
    let cluster = Cluster::start(2).await;
    let mut device = cluster.online(2, "bob", "phone").await;
    cluster.commit_split(Slot::of_user(&bob()));
    let thread = cluster.group("alice", &["bob"]).await.id;
    cluster.announce_split();
    assert_eq!(device.expect("thread").await["thread_id"], json!(thread.to_string()));
}

#[tokio::test]
async fn a_device_that_is_deleted_during_a_split_is_disconnected() {
    let cluster = Cluster::start(2).await;
    let mut device = cluster.online(2, "bob", "phone").await;
    cluster.commit_split(Slot::of_user(&bob()));
    let delete = DeleteDevice { user: bob(), device: DeviceId::new("phone").unwrap() };
    cluster.command(Slot::of_user(&bob()), Op::DeleteDevice(delete)).await.unwrap();
    cluster.announce_split();
    assert_eq!(device.closed().await, Some(4401));
}
