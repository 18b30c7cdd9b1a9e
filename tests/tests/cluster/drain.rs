//! Tests of graceful shutdown: the node hands over its leaders, and no request fails for good.

use messenger_tests::cluster::trouble::{self, Trouble};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text, unique};
use messenger_tests::steady::Dialogue;
use messenger_tests::wait;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::net::TcpStream;
use std::path::PathBuf;

/// What a node says that waited for others as long as it may.
const GAVE_UP: &str = "was ready to take over in time";

fn leads(status: &Value, node: u16) -> usize {
    let shards = status["shards"].as_array().expect("shards are a list");
    shards.iter().filter(|shard| shard["leader"] == node).count()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_told_to_stop_leaves_in_good_order() {
    const LEAVING: u16 = 2;
    let cluster = Cluster::start(Size::COMPACT);
    // As a child of this test, so that its exit status can be seen.
    cluster.kill(LEAVING);
    cluster.restart(LEAVING);
    wait::eventually("the node leads shards again", || async {
        (leads(&cluster.status(1), LEAVING) > 0).then_some(())
    })
    .await;
    let mut socket = cluster.device(LEAVING, &unique("bob"), "tablet").connect().await;
    socket.catch_up().await;
    let steady = Dialogue::start(&cluster, &[LEAVING, 1, 3]).await;
    cluster.terminate(LEAVING);
    assert_eq!(socket.closed_within(wait::PATIENCE).await, Some(1001));
    cluster.wait_gone(LEAVING);
    let status = cluster.exit_status(LEAVING).expect("it was restarted by this test");
    assert_eq!(status.code(), Some(0));
    let log = fs::read_to_string(cluster.node_directory(LEAVING).join("log")).expect("a node keeps a log");
    assert!(!log.contains("shutting down while still leader"), "leaders move before the process ends");
    assert!(!log.contains("address or store changed"), "no peer has moved, the node itself goes: {log}");
    assert_eq!(leads(&cluster.status(1), LEAVING), 0);
    cluster.restart(LEAVING);
    let _went = steady.finish(&cluster, &[1, 2, 3]).await;
}

/// What a thread has to go without while all nodes are restarted is measured and printed; a busy machine is no proof of
/// anything shorter.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_request_fails_for_good_while_all_nodes_are_restarted_in_turn() {
    const THREADS: usize = 12;
    let cluster = Cluster::start(Size::default());
    let _leaders = cluster.settled_leaders();
    let mut writers = Vec::new();
    for n in 0..THREADS {
        let first = u16::try_from(n % 3).expect("it is small");
        let through = [0, 1, 2].map(|next| (first + next) % 3 + 1);
        writers.push(Dialogue::start(&cluster, &through).await);
    }
    for node in cluster.nodes() {
        cluster.terminate(node);
        cluster.wait_gone(node);
        cluster.restart(node);
    }
    cluster.wait_for_each_preferred_leader();
    let (mut gaps, mut messages) = (Vec::new(), 0);
    for writer in writers {
        let went = writer.finish(&cluster, &[1, 2, 3]).await;
        messages += went.messages.len();
        gaps.push(went.longest_gap);
    }
    let _leaders = cluster.settled_leaders();
    gaps.sort_unstable();
    println!("{messages} messages to {THREADS} threads; the longest gap of each: {gaps:?}");
}

#[test]
fn a_second_signal_ends_a_node_with_a_status_of_its_own() {
    const LEAVING: u16 = 2;
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    cluster.kill(LEAVING);
    cluster.restart(LEAVING);
    cluster.terminate(LEAVING);
    wait::until("it drains", wait::PATIENCE, || (cluster.ready_status(LEAVING) == Some(503)).then_some(()));
    cluster.terminate(LEAVING);
    cluster.wait_gone(LEAVING);
    let status = cluster.exit_status(LEAVING).expect("it was restarted by this test");
    assert_eq!(status.code(), Some(11), "it had not drained");
    let log = fs::read_to_string(cluster.node_directory(LEAVING).join("log")).expect("a node keeps a log");
    let last = log.lines().last().unwrap_or_default();
    assert!(last.starts_with("messenger: ") && last.contains("before it finished draining"), "{last}");
    let help = cluster.messenger(&["serve", "--help"]);
    let help = String::from_utf8(help.stdout).expect("help is UTF-8");
    assert!(help.contains("  11  "), "the status is documented: {help}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_ends_in_time_though_its_disk_does_not_answer() {
    const ILL: u16 = 2;
    let cluster = Cluster::start_with(Size { nodes: 3, shards: 4 }, trouble::machines_in);
    let device = cluster.device(1, &unique("alice"), "phone");
    let thread = device.one_to_one(&unique("bob")).await;
    let ends_with = |status: i32| {
        cluster.wait_gone(ILL);
        assert_eq!(cluster.exit_status(ILL).expect("it was restarted by this test").code(), Some(status));
    };
    cluster.kill(ILL);
    for (signals, status) in [(1, 0), (2, 11)] {
        cluster.restart(ILL);
        trouble::begin(&cluster, ILL, Trouble::Stalled);
        // What every replica has to write.
        let _sent = device.send(&thread, "one more").await;
        wait::until("a write is stuck", wait::PATIENCE, || {
            cluster.told(ILL, "/metrics").contains("messenger_disk_stalled 1\n").then_some(())
        });
        cluster.terminate(ILL);
        if signals == 2 {
            wait::until("it drains", wait::PATIENCE, || (cluster.ready_status(ILL) == Some(503)).then_some(()));
            cluster.terminate(ILL);
        }
        ends_with(status);
        trouble::end(&cluster, ILL);
    }

    trouble::begin(&cluster, ILL, Trouble::Stalled);
    cluster.start_node(ILL);
    // Bound before the data directory is opened, which waits for the disk.
    wait::until("it listens", wait::PATIENCE, || TcpStream::connect(cluster.admin_addr(ILL)).ok());
    cluster.terminate(ILL);
    ends_with(0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_ends_in_time_though_its_database_is_at_work() {
    const BUSY: u16 = 2;
    let cluster = Cluster::start_with(Size { nodes: 3, shards: 4 }, trouble::machines_in);
    let device = cluster.device(1, &unique("alice"), "phone");
    let thread = device.one_to_one(&unique("bob")).await;
    let tables = || -> BTreeSet<PathBuf> {
        let files = fs::read_dir(cluster.node_directory(BUSY).join("data/db")).expect("it is there").flatten();
        files.map(|file| file.path()).filter(|path| path.extension().is_some_and(|end| end == "sst")).collect()
    };
    cluster.kill(BUSY);
    let path = cluster.config(BUSY);
    let mut config: toml::Table = fs::read_to_string(&path).expect("it is there").parse().expect("it is TOML");
    // So little memory that a megabyte of messages goes to a table.
    config["limits"]["store_bytes"] = (32_i64 << 20).into();
    fs::write(&path, config.to_string()).expect("it is writable");
    for (signals, status) in [(1, 0), (2, 11)] {
        cluster.restart(BUSY);
        let before = tables();
        trouble::begin(&cluster, BUSY, Trouble::TablesStalled);
        for _ in 0..40 {
            let _sent = device.send(&thread, &"x".repeat(50_000)).await;
        }
        wait::until("a table is begun", wait::PATIENCE, || (!tables().is_subset(&before)).then_some(()));
        cluster.terminate(BUSY);
        if signals == 2 {
            wait::until("it drains", wait::PATIENCE, || (cluster.ready_status(BUSY) == Some(503)).then_some(()));
            cluster.terminate(BUSY);
        }
        cluster.wait_gone(BUSY);
        assert_eq!(cluster.exit_status(BUSY).expect("it was restarted by this test").code(), Some(status));
        trouble::end(&cluster, BUSY);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_that_is_told_to_stop_ends_whole_and_comes_back_whole() {
    let cluster = Cluster::start(Size::COMPACT);
    let (alice, bob) = (unique("alice"), unique("bob"));
    let hers = cluster.device(1, &alice, "phone");
    let thread = hers.one_to_one(&bob).await;
    let mut sent = BTreeSet::new();
    for n in 0..20 {
        sent.insert(text(&hers.send(&thread, &n.to_string()).await, "id"));
    }
    messenger_tests::cluster::process::signal(cluster.dev_pid(), nix::sys::signal::Signal::SIGTERM);
    assert_eq!(cluster.wait_dev().code(), Some(0));
    for node in cluster.nodes() {
        assert_eq!(cluster.pid(node), None, "`messenger dev` does not leave its nodes behind");
        let log = fs::read_to_string(cluster.node_directory(node).join("log")).expect("a node keeps a log");
        assert!(!log.contains(GAVE_UP), "node {node} waited for somebody to hand over to, and nobody was left");
    }
    for node in cluster.nodes() {
        cluster.start_node(node);
    }
    cluster.wait_ready();
    for node in cluster.nodes() {
        let history = ids(&hers.at(cluster.client_addr(node)).history(&thread).await);
        assert_eq!(history.into_iter().collect::<BTreeSet<_>>(), sent);
    }
}
