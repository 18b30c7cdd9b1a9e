//! Tests for deleted devices and suspended users, through a node that was stopped meanwhile.

use bytes::Bytes;
use http::Method;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size, process};
use messenger_tests::device::{Device, base64, text_of, unique};
use messenger_tests::http::{Answer, Http};
use messenger_tests::socket::{Next, Socket};
use messenger_tests::wait::{PATIENCE, eventually};
use nix::sys::signal::Signal;
use serde_json::{Value, json};

/// The node that is stopped.
const ASLEEP: u16 = 3;
const AWAKE: u16 = 1;

/// Somebody whose device is connected to the node that is stopped, and of whom the node knows that it may.
struct Guest {
    device: Device,
    socket: Socket,
    thread: String,
}

impl Guest {
    async fn of(cluster: &Cluster, user: &str, friend: &Device) -> Self {
        let device = cluster.device(ASLEEP, user, "phone");
        let thread = device.one_to_one(&friend.user).await;
        let mut socket = device.connect().await;
        let _replayed = socket.catch_up().await;
        let _sent = device.send(&thread, "before").await;
        let _own = socket.next_of("msg").await;
        Self { device, socket, thread }
    }

    /// All that is asked for at once, by requests and by a frame that waits in the socket.
    async fn ask(&mut self) -> Vec<Answer> {
        let path = format!("/v1/threads/{}/messages", self.thread);
        let headers = [("content-type", "application/json")];
        let sends = (0..8).map(|n| {
            let (key, body) =
                (unique("late"), json!({"client_seq": 100 + n, "ciphertext": base64("late")}).to_string());
            let path = path.clone();
            let device = &self.device;
            async move {
                let headers = [headers[0], ("idempotency-key", key.as_str())];
                device.try_call(Method::POST, &path, &headers, body).await.expect("an answer")
            }
        });
        let reads = (0..4).map(|_| self.device.get(&path));
        let (mut sent, read) =
            tokio::join!(futures_util::future::join_all(sends), futures_util::future::join_all(reads));
        sent.extend(read);
        sent
    }
}

/// Nothing is done for someone who is out, whatever else the node can't do yet; soon it says why.
async fn is_out(guest: &mut Guest, code: &str) {
    for answer in guest.ask().await {
        assert!(matches!(answer.status.as_u16(), 401 | 503), "{answer:?}");
    }
    eventually("the node knows", || async {
        let answer = guest.device.get("/v1/threads").await;
        (answer.status == 401).then(|| answer.expect_problem(401, code))
    })
    .await;
    for answer in guest.ask().await {
        let _problem = answer.expect_problem(401, code);
    }
    loop {
        match guest.socket.next_within(PATIENCE).await {
            Next::Frame(frame) => assert!(frame["t"] != "msg" && frame["t"] != "sent", "{frame}"),
            Next::Closed(code) => return assert_eq!(code, Some(4401)),
            Next::Silence => panic!("the connection is still open"),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_was_stopped_takes_nothing_of_those_who_were_shut_out_meanwhile() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 6 });
    let _leaders = cluster.settled_leaders();
    let (alice, carol) = (unique("alice"), unique("carol"));
    let friend = cluster.device(AWAKE, &unique("bob"), "phone");
    let mut deleted = Guest::of(&cluster, &alice, &friend).await;
    let mut suspended = Guest::of(&cluster, &carol, &friend).await;
    let desk = cluster.device(AWAKE, &alice, "desk");

    let pid = cluster.pid(ASLEEP).expect("the node runs");
    process::freeze(pid);
    let suspend = format!("/admin/users/{carol}/suspend");
    let headers = [("authorization", &*bearer("dana"))];
    let operator = Http::new(cluster.admin_addr(AWAKE));
    let (operator, desk, headers) = (&operator, &desk, &headers);
    // Others are to lead first what the node led.
    eventually("the device is deleted", || async {
        (desk.delete("/v1/users/me/devices/phone").await.status == 204).then_some(())
    })
    .await;
    eventually("the user is suspended", || async {
        let answer = operator.request(Method::POST, &suspend, headers, Bytes::new()).await.expect("an answer");
        (answer.status == 200).then_some(())
    })
    .await;
    for guest in [&deleted, &suspended] {
        let _sent = friend.send(&guest.thread, "not for them").await;
    }
    for guest in [&mut deleted, &mut suspended] {
        let frame = json!({"t": "send", "request_id": 1, "thread_id": guest.thread, "client_seq": 99,
            "ciphertext": base64("late")});
        guest.socket.say(&frame).await;
    }
    process::signal(pid, Signal::SIGCONT);
    tokio::join!(is_out(&mut deleted, "device_revoked"), is_out(&mut suspended, "suspended"));

    for thread in [&deleted.thread, &suspended.thread] {
        let texts: Vec<String> = friend.history(thread).await.iter().map(text_of).collect();
        assert_eq!(texts, ["before", "not for them"]);
    }
    let elsewhere = desk.at(cluster.client_addr(ASLEEP));
    let _sent: Value = elsewhere.send(&deleted.thread, "another device goes on").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_device_can_neither_send_nor_replay_through_any_node_that_knew_it() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 6 });
    let _leaders = cluster.settled_leaders();
    let alice = unique("alice");
    let (phone, friend) = (cluster.device(1, &alice, "phone"), cluster.device(1, &unique("bob"), "phone"));
    let thread = phone.one_to_one(&friend.user).await;
    let path = format!("/v1/threads/{thread}/messages");
    let send = async |node: u16, client_seq: u16| {
        let (key, body) = (format!("k{client_seq}"), json!({"client_seq": client_seq, "ciphertext": base64("hi")}));
        let headers = [("content-type", "application/json"), ("idempotency-key", key.as_str())];
        let device = phone.at(cluster.client_addr(node));
        device.try_call(Method::POST, &path, &headers, body.to_string()).await.expect("a response")
    };
    for node in 1..=3 {
        eventually("the send is accepted", || async { (send(node, node).await.status == 202).then_some(()) }).await;
    }
    let desk = cluster.device(1, &alice, "desk");
    eventually("the device is deleted", || async {
        (desk.delete("/v1/users/me/devices/phone").await.status == 204).then_some(())
    })
    .await;
    for node in 1..=3 {
        for client_seq in [10 + node, node] {
            let _problem = send(node, client_seq).await.expect_problem(401, "device_revoked");
        }
    }
    assert_eq!(friend.history(&thread).await.len(), 3);
}
