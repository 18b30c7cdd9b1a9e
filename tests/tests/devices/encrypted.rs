//! Tests of encrypted conversations while a node is killed; no node ever stores their content.

use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::unique;
use messenger_tests::http::raw;
use messenger_tests::talker::Talker;
use messenger_tests::wait::{self, eventually};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Messages of each device in each part of the conversation.
const EACH: usize = 4;

/// Waits until the cluster knows so many devices of a user.
async fn has_devices(cluster: &Cluster, node: u16, user: &str, count: usize) {
    let asks = cluster.device(node, user, "asks");
    eventually("the devices' keys are published", || async {
        let listed = asks.get(&format!("/v1/users/{user}/devices")).await.json();
        (listed["devices"].as_array().map(Vec::len) == Some(count)).then_some(())
    })
    .await;
}

/// Each says some things at once; what they said.
fn talk(talkers: &mut [Talker], part: &str, canary: &str) -> Vec<String> {
    let mut said = Vec::new();
    for round in 0..EACH {
        for (at, talker) in talkers.iter_mut().enumerate() {
            let text = format!("{part} {at}.{round} {canary}");
            talker.types(&text);
            said.push(text);
        }
    }
    said
}

/// Every device shows each of them, once, and nothing that could not be read or was not encrypted.
fn all_heard(talkers: &[Talker], said: &[String]) {
    for talker in talkers {
        for text in said {
            talker.sees_at_the_end(&format!(": {text}"));
        }
        let shown = talker.shown();
        for text in said {
            let times = shown.iter().filter(|line| line.ends_with(&format!(": {text}"))).count();
            assert_eq!(times, 1, "{}'s {} shows {text:?} {times} times", talker.user, talker.device);
        }
        let wrong = |line: &&String| line.contains("cannot be decrypted") || line.contains("not encrypted)");
        assert_eq!(shown.iter().find(wrong), None, "{}'s {}", talker.user, talker.device);
    }
}

fn files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut left = vec![directory.to_owned()];
    while let Some(directory) = left.pop() {
        for entry in std::fs::read_dir(&directory).expect("a node's directory can be read").flatten() {
            let path = entry.path();
            if path.is_dir() { left.push(path) } else { found.push(path) }
        }
    }
    found
}

/// The files of all nodes that hold a text.
fn holding(cluster: &Cluster, text: &str) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = cluster.nodes().flat_map(|node| files(&cluster.node_directory(node))).collect();
    all.push(cluster.directory().join("dev.log"));
    all.retain(|path| {
        let bytes = std::fs::read(path).unwrap_or_default();
        bytes.windows(text.len()).any(|window| window == text.as_bytes())
    });
    all
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn devices_talk_through_a_nodes_death_and_no_node_learns_what() {
    let cluster = Cluster::start(Size::COMPACT);
    let (alice, bob) = (unique("alice"), unique("bob"));
    // Random digits do not compress: what is stored of them is stored as it is.
    let (canary, control) = (unique("canary"), unique("control"));
    let mut talkers = vec![
        Talker::start(&cluster, 1, &alice, "phone", &bob),
        Talker::start(&cluster, 2, &alice, "laptop", &bob),
        Talker::start(&cluster, 3, &bob, "phone", &alice),
        Talker::start(&cluster, 1, &bob, "tablet", &alice),
    ];
    for talker in &talkers {
        talker.sees("end-to-end encrypted");
    }
    has_devices(&cluster, 2, &alice, 2).await;
    has_devices(&cluster, 2, &bob, 2).await;

    let mut said = talk(&mut talkers, "before", &canary);
    all_heard(&talkers, &said);
    // While some of these are on their way.
    said.extend(talk(&mut talkers, "around", &canary));
    cluster.kill(1);
    said.extend(talk(&mut talkers, "after", &canary));
    all_heard(&talkers, &said);

    // One device is killed and comes back: what it read is there, and what was said meanwhile comes once.
    talkers[2].kill();
    talkers[0].types(&format!("meanwhile {canary}"));
    said.push(format!("meanwhile {canary}"));
    talkers[3].sees("meanwhile");
    talkers[2] = Talker::start(&cluster, 3, &bob, "phone", &alice);
    talkers[2].sees_at_the_end(&format!(": meanwhile {canary}"));
    let again = said.last().into_iter().cloned().collect::<Vec<_>>();
    all_heard(&talkers, &again);

    let credential = bearer("prometheus");
    for node in [2, 3] {
        let request =
            format!("GET /metrics HTTP/1.1\r\nhost: a\r\nauthorization: {credential}\r\nconnection: close\r\n\r\n");
        let metrics = raw(cluster.admin_addr(node), request.as_bytes()).expect("metrics");
        let metrics = String::from_utf8_lossy(&metrics);
        assert!(metrics.contains("# TYPE") && !metrics.contains(&canary));
    }
    talkers.iter_mut().for_each(Talker::leave);

    // The same search finds what was sent without encryption, so it would find the canary: in the write-ahead log and the
    // tables of every node that has the thread, flushed by the drain, and whatever else lies there.
    let plain = cluster.device(2, &alice, "curl");
    let thread = plain.one_to_one(&bob).await;
    plain.send(&thread, &format!("in the open {control}")).await;
    cluster.restart(1);
    wait::until("node 1 has what it missed", Duration::from_mins(1), || {
        holding(&cluster, &control).iter().any(|path| path.starts_with(cluster.node_directory(1))).then_some(())
    });
    for node in cluster.nodes() {
        cluster.terminate(node);
    }
    for node in cluster.nodes() {
        cluster.wait_gone(node);
    }
    let found = holding(&cluster, &control);
    for node in cluster.nodes() {
        let own = cluster.node_directory(node);
        assert!(
            found.iter().any(|path| path.starts_with(&own)),
            "node {node} holds what was sent in the open: {found:?}"
        );
    }
    assert_eq!(holding(&cluster, &canary), Vec::<PathBuf>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_a_lost_phone_had_not_read_comes_to_the_next_one_and_is_read_only_then() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    let mut hers = Talker::start(&cluster, 1, &ann, "phone", &ben);
    let mut his = Talker::start(&cluster, 2, &ben, "phone", &ann);
    has_devices(&cluster, 1, &ben, 1).await;
    hers.types("seen");
    his.sees_at_the_end(": seen");
    his.leave();
    hers.types("unseen");
    hers.sees_at_the_end("you: unseen");
    std::fs::remove_dir_all(cluster.data().join("chat").join(&ben)).expect("the phone had a folder");

    let mut his = Talker::start(&cluster, 3, &ben, "phone", &ann);
    his.sees_at_the_end(": unseen");
    let read = format!("read by {ben}: “unseen”");
    hers.sees(&read);
    let shown = hers.shown();
    let place = |text: &str| shown.iter().position(|line| line.contains(text)).expect("it is shown");
    assert!(place("could not decrypt a message from you") < place(&read), "{shown:#?}");
    his.leave();
    hers.leave();
}

/// Ann has written to Ben, whose phone loses its keys before it has read the last message.
async fn ben_loses_a_message(cluster: &Cluster, ann: &str, ben: &str) -> Talker {
    let mut hers = Talker::start(cluster, 1, ann, "phone", ben);
    let mut his = Talker::start(cluster, 2, ben, "phone", ann);
    has_devices(cluster, 1, ben, 1).await;
    hers.types("seen");
    his.sees_at_the_end(": seen");
    hers.types("/verify");
    hers.sees("sees the same number");
    his.leave();
    hers.types("unseen");
    hers.sees_at_the_end("you: unseen");
    std::fs::remove_dir_all(cluster.data().join("chat").join(ben)).expect("the phone had a folder");
    hers
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_keys_are_sent_what_they_missed_once_the_writer_has_compared_them_and_says_so() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    let mut hers = ben_loses_a_message(&cluster, &ann, &ben).await;
    let his = Talker::start(&cluster, 3, &ben, "phone", &ann);
    hers.sees("compare the new safety number, then type /resend");
    hers.types("/verify");
    hers.types("/resend");
    hers.sees(&format!("resent to {ben}'s phone"));
    his.sees_at_the_end(": unseen");
    assert!(!his.shown().iter().any(|line| line.contains("reconnected")), "{:#?}", his.shown());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_devices_ask_and_answer_is_not_unread() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    let mut hers = ben_loses_a_message(&cluster, &ann, &ben).await;
    hers.leave();
    let mut his = Talker::start(&cluster, 3, &ben, "phone", &ann);
    let summary = async |user: &str| {
        let listed = cluster.device(2, user, "asks").get("/v1/threads").await.expect(200);
        listed["threads"][0].clone()
    };
    // A control message is not a thread's preview.
    let history = format!("/v1/threads/{}/messages", summary(&ann).await["id"].as_str().unwrap());
    eventually("his phone asks for what it could not read", || async {
        let page = cluster.device(2, &ann, "asks").get(&history).await.expect(200);
        (page["messages"][0]["sender_id"] == ben.as_str()).then_some(())
    })
    .await;
    let asked = summary(&ann).await;
    assert_eq!(asked["unread_count"], 0, "{asked}");
    his.leave();

    let before = summary(&ben).await;
    let mut hers = Talker::start(&cluster, 1, &ann, "phone", &ben);
    hers.sees("compare the new safety number, then type /resend");
    hers.types("/resend");
    let answered = eventually("her phone sends it again", || async {
        let summary = summary(&ben).await;
        (summary["last_seq"] != before["last_seq"]).then_some(summary)
    })
    .await;
    assert_eq!(answered["last_message"]["sender_id"], ann.as_str());
    assert_eq!(answered["unread_count"], before["unread_count"], "{answered}");
    let his = Talker::start(&cluster, 3, &ben, "phone", &ann);
    his.sees_at_the_end(": unseen");
    assert!(!his.shown().iter().any(|line| line.contains("decrypted")), "{:#?}", his.shown());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_device_is_signed_out_and_is_written_to_again_once_it_signs_in() {
    let cluster = Cluster::shared();
    let (ann, ben) = (unique("ann"), unique("ben"));
    let mut hers = Talker::start(&cluster, 1, &ann, "phone", &ben);
    let mut his = Talker::start(&cluster, 2, &ben, "phone", &ann);
    has_devices(&cluster, 1, &ben, 1).await;
    hers.types("hello");
    his.sees_at_the_end(": hello");
    let _gone = cluster.device(3, &ben, "laptop").delete("/v1/users/me/devices/phone").await.expect(204);
    assert_eq!(his.ends().code(), Some(10), "as with a token that is not accepted");
    his.sees("this device, phone, was deleted and signed out; restart the chat to sign in again");
    let listed = cluster.device(1, &ann, "asks").get(&format!("/v1/users/{ben}/devices")).await.expect(200);
    let names = |listed: &serde_json::Value| listed["devices"].to_string();
    assert!(!names(&listed).contains("phone"), "it does not come back by itself: {listed}");

    let his = Talker::start(&cluster, 2, &ben, "phone", &ann);
    hers.types("welcome back");
    his.sees_at_the_end(": welcome back");
}
