//! Tests of `GET /v1/events`, as server-sent events and as a long poll.

use futures_util::{StreamExt, stream};
use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, text_of, unique};
use messenger_tests::event_stream::EventStream;
use messenger_tests::http::Answer;
use messenger_tests::wait::{PATIENCE, eventually};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The texts of the messages among the frames.
fn texts(frames: &[Value]) -> Vec<String> {
    frames.iter().filter(|frame| frame["t"] == "msg").map(text_of).collect()
}

fn events(page: &Value) -> &[Value] {
    page["events"].as_array().expect("a list of events")
}

/// Sends a request without a body, and repeats it after a 503.
async fn call(device: &Device, method: Method, path: &str, headers: &[(&str, &str)]) -> Answer {
    eventually("the node serves the request", || async {
        let answer = device.try_call(method.clone(), path, headers, "").await.expect("a response");
        (answer.status != 503).then_some(answer)
    })
    .await
}

async fn poll(device: &Device, wait: u32, id: &str) -> Answer {
    call(device, Method::GET, &format!("/v1/events?wait={wait}&last_event_id={id}"), &[]).await
}

async fn acknowledge(device: &Device, id: &str) -> Answer {
    call(device, Method::POST, "/v1/events/ack", &[("last-event-id", id)]).await
}

/// Polls until the device has caught up, and returns the events and the last id.
async fn poll_all(device: &Device, id: &str) -> (Vec<Value>, String) {
    let (mut all, mut id) = (Vec::new(), id.to_owned());
    for _ in 0..100 {
        let page = poll(device, 0, &id).await.expect(200);
        all.extend_from_slice(events(&page));
        id = text(&page, "last_event_id");
        if page["caught_up"] == true {
            return (all, id);
        }
    }
    panic!("the device never caught up");
}

async fn state_of(sender: &Device, message: &Value) -> String {
    text(&sender.recipients(&text(message, "id")).await[0], "state")
}

/// Waits until the user's first connection is registered.
async fn until_online(viewer: &Device, user: &str) {
    let path = format!("/v1/users/{user}/presence");
    eventually("the user is online", || async { (viewer.get(&path).await.json()["status"] == "online").then_some(()) })
        .await;
}

async fn pair(cluster: &Cluster) -> (Device, Device, String) {
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let thread = alice.group("events", &[&bob.user]).await;
    (alice, bob, thread)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stream_delivers_missed_and_live_events_and_only_an_id_acknowledges_them() {
    let cluster = Cluster::shared();
    let (alice, bob, thread) = pair(&cluster).await;
    let missed = alice.send(&thread, "missed").await;
    let mut stream = EventStream::open(&bob, None).await;
    for header in ["content-type: text/event-stream", "cache-control: no-store", "x-accel-buffering: no"] {
        assert!(stream.head.contains(header), "{}", stream.head);
    }
    assert!(!stream.head.contains("content-encoding"), "{}", stream.head);
    let replay = stream.until("caught_up").await;
    assert_eq!((text(&replay[0], "t"), texts(&replay)), ("hello".into(), vec!["missed".into()]));
    let after_missed = stream.last_event_id.clone().expect("an id");
    let live = alice.send(&thread, "live").await;
    assert_eq!(texts(&stream.until("msg").await), ["live"]);
    assert_eq!(state_of(&alice, &missed).await, "SENT");

    let elsewhere = bob.at(cluster.client_addr(3));
    let _ = acknowledge(&elsewhere, &after_missed).await.expect(204);
    assert_eq!([state_of(&alice, &missed).await, state_of(&alice, &live).await], ["DELIVERED", "SENT"]);

    // Without an id, delivery resumes after the last acknowledgement.
    let mut second = EventStream::open(&elsewhere, None).await;
    assert_eq!(texts(&second.until("caught_up").await), ["live"]);
    assert_eq!(stream.until_closed().await.1, 4409);
    let _ = acknowledge(&bob, second.last_event_id.as_deref().expect("an id")).await.expect(204);
    let mut socket = bob.connect().await;
    assert!(texts(&socket.catch_up().await).is_empty(), "a WebSocket shares the device's positions");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stream_resumes_on_another_node_after_a_kill_without_loss() {
    let cluster = Cluster::start(Size::COMPACT);
    let (alice, bob) = (cluster.device(3, "alice", "phone"), cluster.device(1, "bob", "phone"));
    let mut threads = Vec::new();
    for title in ["a", "b", "c"] {
        threads.push(alice.group(title, &["bob"]).await);
    }
    let send_round = async |round: usize| {
        for (index, thread) in threads.iter().enumerate() {
            alice.send(thread, &format!("{index} {round}")).await;
        }
    };
    let mut stream = EventStream::open(&bob, None).await;
    stream.until("caught_up").await;
    send_round(1).await;
    for _ in &threads {
        stream.until("msg").await;
    }
    let processed = stream.last_event_id.clone().expect("an id");

    // The node sends these events, but the client loses them.
    send_round(2).await;
    for _ in &threads {
        stream.until("msg").await;
    }
    cluster.kill(1);
    send_round(3).await;

    let bob = bob.at(cluster.client_addr(2));
    eventually("the user's shard has a leader", || async {
        (bob.get("/v1/threads").await.status == 200).then_some(())
    })
    .await;
    let mut resumed = EventStream::open(&bob, Some(&processed)).await;
    let mut received = texts(&resumed.until("caught_up").await);
    // A stable sort by thread keeps the order within each thread.
    received.sort_by_key(|text| text.as_bytes()[0]);
    assert_eq!(received, ["0 2", "0 3", "1 2", "1 3", "2 2", "2 3"]);
    alice.send(&threads[0], "live").await;
    assert_eq!(texts(&resumed.until("msg").await), ["live"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_long_poll_waits_for_an_event_and_repeats_it_until_its_id_is_presented() {
    let cluster = Cluster::shared();
    let (alice, bob, thread) = pair(&cluster).await;
    let mut stream = EventStream::open(&bob, None).await;
    stream.until("caught_up").await;
    let start = stream.last_event_id.clone().expect("an id");

    let (page, message) = tokio::join!(poll(&bob, 30, &start), async {
        // The poll has started when it replaces the stream.
        assert_eq!(stream.until_closed().await.1, 4409);
        alice.send(&thread, "one").await
    });
    assert_eq!(page.header("cache-control"), Some("no-store"));
    let page = page.expect(200);
    assert_eq!((texts(events(&page)), &events(&page)[0]["frame_seq"]), (vec!["one".into()], &json!(1)));

    // The client lost that response, and repeats the request on another node.
    let elsewhere = bob.at(cluster.client_addr(3));
    let (again, id) = poll_all(&elsewhere, &start).await;
    assert_eq!((texts(&again), state_of(&alice, &message).await), (vec!["one".into()], "SENT".into()));
    assert_eq!(poll_all(&bob, &id).await.0, Vec::<Value>::new());
    assert_eq!(state_of(&alice, &message).await, "DELIVERED");

    for other in [cluster.device(2, &bob.user, "laptop"), cluster.device(2, &alice.user, "phone")] {
        poll(&other, 0, &id).await.expect_problem(400, "invalid_cursor");
        acknowledge(&other, &id).await.expect_problem(400, "invalid_cursor");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newer_connection_or_a_revocation_ends_a_poll_or_a_stream() {
    let cluster = Cluster::shared();
    let (alice, bob, _) = pair(&cluster).await;
    let mut stream = EventStream::open(&bob, None).await;
    stream.until("caught_up").await;
    until_online(&alice, &bob.user).await;
    let id = stream.last_event_id.clone().expect("an id");
    let (replaced, mut stream) = tokio::join!(poll(&bob, 30, &id), async {
        assert_eq!(stream.until_closed().await.1, 4409);
        EventStream::open(&bob, None).await
    });
    replaced.expect_problem(409, "conflict");

    stream.until("caught_up").await;
    let laptop = cluster.device(1, &bob.user, "laptop");
    let _ = call(&laptop, Method::DELETE, "/v1/users/me/devices/phone", &[]).await.expect(204);
    assert_eq!(stream.until_closed().await.1, 4401);
    poll(&bob, 0, &id).await.expect_problem(401, "device_revoked");
    acknowledge(&bob, &id).await.expect_problem(401, "device_revoked");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expired_token_ends_a_stream_and_a_poll() {
    let cluster = Cluster::shared();
    let key = cluster.key();
    let expiring = |name: &str| {
        let user = unique(name);
        let mut claims = key.claims(&user, "phone", "chat.read");
        // The node accepts a token for ten more seconds.
        claims["exp"] = json!(key.now());
        claims["iat"] = json!(key.now() - 60);
        Device::new(cluster.client_addr(1), &user, "phone", key.sign(&claims))
    };
    let (streaming, polling) = (expiring("alice"), expiring("bob"));
    let mut stream = EventStream::open(&streaming, None).await;
    let ((_, code), answer) = tokio::join!(stream.until_closed(), poll(&polling, 60, ""));
    assert_eq!(code, 4401);
    answer.expect_problem(401, "token_expired");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_of_more_threads_than_an_id_holds_arrive_over_several_requests() {
    const THREADS: usize = 105;
    let cluster = Cluster::shared();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let members = [bob.user.as_str()];
    let groups = stream::iter(0..THREADS).map(|_| alice.group("many", &members));
    let threads: BTreeSet<String> = groups.buffer_unordered(8).collect().await;
    let threads_of = |frames: &[Value]| -> BTreeSet<String> {
        frames.iter().filter(|frame| frame["t"] == "thread").map(|frame| text(frame, "thread_id")).collect()
    };

    let mut stream = EventStream::open(&bob, None).await;
    let (mut frames, code) = stream.until_closed().await;
    assert_eq!((code, threads_of(&frames).len()), (1000, 100));
    frames.extend(EventStream::open(&bob, stream.last_event_id.as_deref()).await.until("caught_up").await);
    assert_eq!(threads_of(&frames), threads);
    assert_eq!(threads_of(&poll_all(&cluster.device(3, &bob.user, "laptop"), "").await.0), threads);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiting_polls_do_not_count_as_requests_in_flight_and_a_drain_ends_them() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let alice = cluster.device(1, "alice", "phone");
    let users = ["bob", "carol", "dave"];
    alice.group("events", &users).await;
    cluster.reload(1, |config| {
        let limits = config.entry("limits").or_insert_with(|| toml::Table::new().into());
        limits.as_table_mut().expect("a table").insert("requests".into(), 2.into());
    });
    let mut polls = Vec::new();
    for user in users {
        let device = cluster.device(1, user, "phone");
        let mut stream = EventStream::open(&device, None).await;
        stream.until("caught_up").await;
        let id = stream.last_event_id.clone().expect("an id");
        polls.push(tokio::spawn(async move { poll(&device, 60, &id).await }));
        assert_eq!(stream.until_closed().await.1, 4409);
    }
    let mut stream = EventStream::open(&alice, None).await;
    stream.until("caught_up").await;

    cluster.terminate(1);
    assert_eq!(stream.until_closed().await.1, 1001);
    for poll in polls {
        let answer = tokio::time::timeout(PATIENCE, poll).await.expect("the poll ends").expect("the poll succeeds");
        assert!(events(&answer.expect(200)).is_empty());
    }
}
