//! Tests that dormant threads change no response of the API.

use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text};
use messenger_tests::dormancy::{WATCHED, made_dormant};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{interval, timeout};

const GROUPS: usize = 7;

/// Every page of the thread list, and the unread counts.
async fn overview(device: &Device) -> (Vec<Value>, Value) {
    let (mut pages, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = device.get(&format!("/v1/threads?page_size=3{cursor}")).await.expect(200);
        pages.push(page["threads"].clone());
        let Some(next) = page["next_cursor"].as_str() else { break };
        cursor = format!("&cursor={next}");
    }
    (pages, device.get("/v1/unread").await.expect(200))
}

/// Connects, acknowledges the replay and closes. Returns the ids of the replayed messages.
async fn wake(device: &Device) -> Vec<String> {
    let mut socket = device.connect_with(WATCHED).await;
    let frames = socket.catch_up().await;
    socket.ack(frames.last().expect("`caught_up` is a frame")).await;
    socket.close().await;
    frames.iter().filter(|frame| frame["t"] == "msg").map(|frame| text(frame, "id")).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lists_counts_and_replays_are_the_same_for_dormant_threads() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 4 });
    let (ann, bob) = (cluster.device(1, "ann", "phone"), cluster.device(1, "bob", "phone"));
    let mut sent = Vec::new();
    for number in 0..GROUPS {
        let thread = ann.group(&format!("Group {number}"), &["bob"]).await;
        sent.push((text(&ann.send(&thread, "hello").await, "id"), thread));
    }
    bob.read(&sent[0].1, &sent[0].0).await;
    let _muted = bob.patch(&format!("/v1/threads/{}/me", sent[1].1), &json!({"archived": true})).await.expect(200);
    let before = overview(&bob).await;
    let waking = async {
        // Longer than a node waits before it makes a thread dormant, so that no thread is counted twice.
        let mut wakes = interval(Duration::from_secs(7));
        while made_dormant(&cluster).await < GROUPS as u64 {
            wake(&bob).await;
            wakes.tick().await;
        }
    };
    timeout(Duration::from_mins(2), waking).await.expect("the threads become dormant");
    assert_eq!(overview(&bob).await, before);
    assert_eq!(before.1["unread_count"], GROUPS - 2);

    // Each response returns only after the user's shard has dropped its copy.
    bob.read(&sent[2].1, &sent[2].0).await;
    assert_eq!(overview(&bob).await.1["unread_count"], GROUPS - 3);
    let newest = text(&ann.send(&sent[3].1, "again").await, "id");
    let (pages, unread) = overview(&bob).await;
    assert_eq!((&pages[0][0]["last_msg_id"], &unread["unread_count"]), (&json!(newest), &json!(GROUPS - 2)));
    assert_eq!(pages.iter().filter_map(Value::as_array).map(Vec::len).sum::<usize>(), GROUPS);
    assert_eq!(wake(&bob).await, [newest]);
}
