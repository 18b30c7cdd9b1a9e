//! Tests of single nodes that run on an old or a duplicated data directory. See [`super::timelines`] for whole clusters.

use messenger_tests::cluster::placement::{is_settled, state_of};
use messenger_tests::cluster::{Cluster, Size, process};
use messenger_tests::device::{Device, ids, text, unique};
use messenger_tests::{files, wait};
use nix::sys::signal::Signal;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const SMALL: Size = Size { nodes: 3, shards: 4 };

/// Copies a node's data.
pub(super) fn copy_of(cluster: &Cluster, node: u16) -> PathBuf {
    let copy = cluster.node_directory(node).join("copy");
    files::copy(&cluster.node_directory(node).join("data"), &copy);
    copy
}

/// Puts a copy where a node's data are.
pub(super) fn put_back(cluster: &Cluster, node: u16, copy: &Path) {
    let data = cluster.node_directory(node).join("data");
    fs::remove_dir_all(&data).expect("the node is down");
    files::copy(copy, &data);
}

/// The last line of a node that the cluster refuses, whose exit status says so.
pub(super) fn refusal(cluster: &Cluster, node: u16) -> String {
    cluster.wait_gone(node);
    assert_eq!(cluster.exit_status(node).and_then(|status| status.code()), Some(9), "the cluster refuses it");
    let log = cluster.log(node);
    log.lines().rfind(|line| line.starts_with("messenger: ")).expect("it says why").to_owned()
}

pub(super) async fn send(by: &Device, thread: &str, count: usize) -> Vec<String> {
    let mut sent = Vec::new();
    for n in 0..count {
        sent.push(text(&by.send(thread, &n.to_string()).await, "id"));
    }
    sent
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_on_an_old_copy_is_refused_and_no_message_is_lost() {
    let cluster = Cluster::start(SMALL);
    let alice = cluster.device(1, &unique("alice"), "phone");
    let mut threads = Vec::new();
    for _ in 0..3 {
        let thread = alice.one_to_one(&unique("bob")).await;
        let sent = send(&alice, &thread, 3).await;
        threads.push((thread, sent));
    }
    cluster.terminate(2);
    cluster.wait_gone(2);
    let copy = copy_of(&cluster, 2);
    cluster.restart(2);
    // Node 3 stores the new run of node 2 during their handshake, and needs it to reject the copy.
    cluster.status_when(3, "node 3 reaches node 2", |status| state_of(status, 2) == "active");
    cluster.kill(3);
    for (thread, sent) in &mut threads {
        sent.extend(send(&alice, thread, 9).await);
    }
    cluster.kill(2);
    cluster.kill(1);

    put_back(&cluster, 2, &copy);
    cluster.start_node(2);
    cluster.start_node(3);
    let said = refusal(&cluster, 2);
    assert!(said.contains("old copy of its data directory") && said.contains("dead-node.md"), "{said}");
    // It is known for good, also where nobody is left who could say so.
    cluster.kill(3);
    cluster.start_node(2);
    assert_eq!(refusal(&cluster, 2), said);

    cluster.start_node(3);
    cluster.restart(1);
    cluster.wait_node_ready(3);
    let third = alice.at(cluster.client_addr(3));
    for (thread, sent) in &threads {
        assert_eq!(ids(&third.history(thread).await), *sent);
    }
    // What the line says to do.
    let fourth = cluster.join("", 1);
    cluster.does(1, &["drain", "2"]);
    cluster.remove(1, 2);
    assert_eq!(state_of(&cluster.status(1), 2), "removed");
    cluster.status_when(1, "all is where it should be", is_settled);
    let fourth = alice.at(cluster.client_addr(fourth));
    for (thread, sent) in &threads {
        assert_eq!(ids(&fourth.history(thread).await), *sent);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_that_runs_beside_the_original_is_refused_and_the_original_goes_on() {
    let cluster = Cluster::start(SMALL);
    let alice = cluster.device(2, &unique("alice"), "phone");
    let thread = alice.one_to_one(&unique("bob")).await;
    let mut sent = send(&alice, &thread, 3).await;
    // As a snapshot of a machine that runs: all files at one moment.
    let original = cluster.pid(2).expect("it runs");
    process::freeze(original);
    let copy = copy_of(&cluster, 2);
    process::signal(original, Signal::SIGCONT);

    let config = fs::read_to_string(cluster.config(2)).expect("the configuration is readable");
    let addresses = [cluster.client_addr(2), cluster.peer_addr(2), cluster.admin_addr(2)];
    let elsewhere = addresses.into_iter().fold(config.replace("\"data\"", "\"copy\""), |config, address| {
        config.replace(&format!(":{}", address.port()), &format!(":{}", address.port() + 50))
    });
    assert!(elsewhere.contains("\"copy\""), "{elsewhere}");
    let file = copy.with_file_name("copy.toml");
    fs::write(&file, elsewhere).expect("the directory is writable");
    for round in 0..2 {
        let log = cluster.node_directory(2).join(format!("copy-{round}.log"));
        let mut beside = Command::new(messenger_tests::cluster::binary::messenger())
            .args(["serve", "--config"])
            .arg(&file)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(fs::File::create(&log).expect("the directory is writable"))
            .spawn()
            .expect("the binary starts");
        let status = wait::until("the copy ends", wait::PATIENCE, || beside.try_wait().ok().flatten());
        let said = fs::read_to_string(&log).expect("it is readable");
        assert_eq!(status.code(), Some(9), "{said}");
        assert!(said.contains("copy of its data directory") && said.contains("dead-node.md"), "{said}");
        // The second time the original is ahead for sure.
        sent.extend(send(&alice, &thread, 3).await);
    }
    assert_eq!(cluster.pid(2), Some(original), "the original runs");
    assert_eq!(cluster.status(1)["nodes"][1]["peer_addr"], cluster.peer_addr(2).to_string());
    cluster.kill(2);
    cluster.restart(2);
    assert_eq!(ids(&alice.history(&thread).await), sent);
}
