//! Tests of the separate privacy settings across nodes.

use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::socket::{Next, Socket};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::time::Duration;

/// Longer than the 10 s after which a disconnected user is reported as offline.
const PATIENCE: Duration = Duration::from_secs(40);

async fn choose(device: &Device, settings: Value) {
    let _settings = device.put("/v1/users/me/privacy", &settings).await.expect(200);
}

async fn online(device: &Device) -> Socket {
    let mut socket = device.connect().await;
    socket.catch_up().await;
    socket
}

async fn next_presence(socket: &mut Socket, user: &str) -> Value {
    loop {
        match socket.next_within(PATIENCE).await {
            Next::Frame(frame) if frame["t"] == "presence" && frame["user_id"] == user => return frame,
            Next::Frame(_) => {}
            other => panic!("no presence of {user}: {other:?}"),
        }
    }
}

async fn presence(viewer: &Device, user: &str) -> Value {
    viewer.get(&format!("/v1/users/{user}/presence")).await.expect(200)
}

async fn last_active(viewer: &Device, user: &str) -> Value {
    viewer.get(&format!("/v1/users/{user}")).await.expect(200)["last_active_at"].clone()
}

/// Two users on different nodes, and their 1:1.
async fn pair(cluster: &Cluster) -> (Device, Device, String) {
    let _leaders = cluster.settled_leaders();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let _profile = alice.get("/v1/users/me").await.expect(200);
    let thread = alice.one_to_one(&bob.user).await;
    (alice, bob, thread)
}

#[tokio::test]
async fn a_hidden_online_status_is_not_revealed_by_frames_or_by_last_seen() {
    let cluster = Cluster::shared();
    let (alice, bob, _) = pair(&cluster).await;
    choose(&alice, json!({"online_status": "nobody"})).await;
    let mut before = online(&bob).await;
    let mut hers = online(&alice).await;
    assert_eq!(next_presence(&mut hers, &bob.user).await["status"], "online", "she still sees others");
    let is_online = async || (presence(&alice, "me").await["status"] == "online").then_some(());
    eventually("she is online", is_online).await;
    let mut after = online(&cluster.device(3, &bob.user, "tablet")).await;
    assert_eq!(presence(&bob, &alice.user).await, json!({"status": "offline", "last_seen": null}));
    assert_eq!(last_active(&bob, &alice.user).await, Value::Null);

    hers.close().await;
    let first = next_presence(&mut before, &alice.user).await;
    assert_eq!(first["status"], "offline", "her connection was not announced");
    assert_eq!(next_presence(&mut after, &alice.user).await["status"], "offline", "nor was it in the greeting");
    let expected = json!({"status": "offline", "last_seen": text(&first, "last_seen")});
    eventually("her last-seen time is known", async || (presence(&bob, &alice.user).await == expected).then_some(()))
        .await;

    let _hers = online(&alice).await;
    eventually("she is online again", is_online).await;
    assert_eq!(presence(&bob, &alice.user).await, expected, "a new session changes nothing");
    assert_eq!(last_active(&bob, &alice.user).await, expected["last_seen"]);
    choose(&alice, json!({"online_status": "everyone"})).await;
    assert_eq!(next_presence(&mut before, &alice.user).await["status"], "online");
}

#[tokio::test]
async fn a_hidden_last_seen_time_leaves_the_online_status_visible() {
    let cluster = Cluster::shared();
    let (alice, bob, _) = pair(&cluster).await;
    choose(&alice, json!({"last_seen": "nobody"})).await;
    let mut his = online(&bob).await;
    let hers = online(&alice).await;
    assert_eq!(next_presence(&mut his, &alice.user).await["status"], "online");
    assert_eq!(presence(&bob, &alice.user).await["status"], "online");
    hers.close().await;
    let mut frame = next_presence(&mut his, &alice.user).await;
    // The greeting and the broadcast may both have reported her as online.
    while frame["status"] == "online" {
        frame = next_presence(&mut his, &alice.user).await;
    }
    assert_eq!((&frame["status"], &frame["last_seen"]), (&json!("offline"), &Value::Null));
    assert_eq!(presence(&bob, &alice.user).await, json!({"status": "offline", "last_seen": null}));
    assert_eq!(last_active(&bob, &alice.user).await, Value::Null);
}

#[tokio::test]
async fn hidden_reads_reach_only_the_readers_own_devices() {
    let cluster = Cluster::shared();
    let (alice, bob, existing) = pair(&cluster).await;
    choose(&bob, json!({"read_receipts": "nobody"})).await;
    let later = alice.group("Created after the change", &[&bob.user]).await;
    let (mut hers, mut tablet) = (online(&alice).await, online(&cluster.device(3, &bob.user, "tablet")).await);
    for thread in [&existing, &later] {
        let id = text(&alice.send(thread, "hello").await, "id");
        assert_eq!(bob.get("/v1/unread").await.expect(200)["unread_count"], 1);
        bob.read(thread, &id).await;
        assert_eq!(bob.get("/v1/unread").await.expect(200)["unread_count"], 0);
        assert_eq!(tablet.next_of("read").await["up_to"], id);
        let recipient = alice.recipients(&id).await.remove(0);
        assert_eq!((&recipient["state"], &recipient["read_at"]), (&json!("DELIVERED"), &Value::Null));
        assert_eq!(alice.history(thread).await[0]["receipts"]["read"], 0);
    }
    let replayed_reads = async |user: &str| {
        let mut socket = cluster.device(1, user, "laptop").connect().await;
        socket.catch_up().await.into_iter().filter(|frame| frame["t"] == "read").count()
    };
    assert_eq!((replayed_reads(&alice.user).await, replayed_reads(&bob.user).await), (0, 2));

    // A thread's frames arrive in order, so a leaked receipt would precede the public one.
    choose(&bob, json!({"read_receipts": "everyone"})).await;
    let id = text(&alice.send(&existing, "again").await, "id");
    bob.read(&existing, &id).await;
    assert_eq!(hers.next_of("read").await["up_to"], id);
    assert_eq!(alice.recipients(&id).await[0]["state"], "READ");
}
