//! Tests for a node whose disk is almost full: others lead instead, from the first moment on.

use messenger_tests::cluster::trouble::{self, Trouble};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text, unique};
use messenger_tests::wait;
use std::fs;

const SHARDS: u32 = 4;
/// No disk has so much left.
const ALL_THERE_IS: u64 = 1 << 60;

fn leads(cluster: &Cluster, node: u16) -> usize {
    let status = cluster.status(2);
    let shards = status["shards"].as_array().expect("shards are a list");
    shards.iter().filter(|shard| shard["leader"] == node).count()
}

/// Ends a node; from its next start on it keeps so many bytes of its disk free.
fn kill_and_reserve(cluster: &Cluster, node: u16, bytes: u64) {
    cluster.kill(node);
    let path = cluster.config(node);
    let good = fs::read_to_string(&path).expect("the configuration is readable");
    let reserve = format!("[limits]\ndisk_reserve_bytes = {bytes}\n");
    fs::write(&path, good.replacen("[limits]\n", &reserve, 1)).expect("the configuration is writable");
}

/// Waits until a node leads everything, the cluster's record included.
fn leads_all(cluster: &Cluster, node: u16) {
    wait::until("the node with room leads everything", wait::PATIENCE, || {
        let all = leads(cluster, node) == SHARDS as usize && cluster.status(node)["meta"]["leader"] == node;
        all.then_some(())
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_starts_though_some_of_its_nodes_are_short_of_disk() {
    let cluster = Cluster::start_with(Size { nodes: 3, shards: SHARDS }, |directory| {
        let environment = trouble::machines_in(directory);
        trouble::begin_in(directory, 1, Trouble::Free(1 << 20));
        environment
    });
    // If the others start late, node 1 leads as a last resort, and rejects writes until it has handed over.
    wait::until("the node without room leads nothing", wait::PATIENCE, || {
        (leads(&cluster, 1) == 0 && cluster.status(2)["meta"]["leader"] != 1).then_some(())
    });
    let alice = unique("alice");
    let thread = cluster.device(1, &alice, "phone").one_to_one(&unique("bob")).await;
    let sent = text(&cluster.device(1, &alice, "phone").send(&thread, "there is room elsewhere").await, "id");

    // Two that are short have a majority, and nobody with room is there yet: one of them has to lead.
    (1..=3).for_each(|node| cluster.strike(node));
    (1..=3).for_each(|node| cluster.wait_gone(node));
    trouble::begin(&cluster, 3, Trouble::Free(1 << 20));
    for node in [1, 3] {
        cluster.start_node(node);
    }
    cluster.wait_node_ready(1);
    cluster.wait_node_ready(3);
    assert_eq!(ids(&cluster.device(1, &alice, "phone").history(&thread).await), [sent.as_str()]);
    cluster.restart(2);
    leads_all(&cluster, 2);
    let hers = cluster.device(3, &alice, "phone");
    let more = hers.try_send(&thread, &unique("key"), 1_000, "and now there is room here").await;
    let more = text(&more.expect("the node answers").expect(202), "id");
    assert_eq!(ids(&hers.history(&thread).await), [sent, more]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lone_node_short_of_disk_serves_reads_and_tells_operators_why_it_refuses_writes() {
    let cluster = Cluster::start(Size { nodes: 1, shards: SHARDS });
    let device = cluster.device(1, &unique("alice"), "phone");
    let thread = device.one_to_one(&unique("bob")).await;
    let sent = text(&device.send(&thread, "before").await, "id");
    kill_and_reserve(&cluster, 1, ALL_THERE_IS);
    cluster.restart(1);
    assert_eq!(ids(&device.history(&thread).await), [sent]);
    let refused = device.try_send(&thread, &unique("key"), 1_000, "after").await.expect("the node answers").expect(503);
    // Clients are told nothing of nodes and disks; operators are.
    assert_eq!(text(&refused, "code"), "overloaded");
    let ready = cluster.told(1, "/readyz");
    assert!(ready.starts_with("HTTP/1.1 200") && ready.contains("all writes to them are rejected"), "{ready}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_node_that_has_room_leads_and_sends_through_the_others_go_on() {
    let cluster = Cluster::start(Size { nodes: 3, shards: SHARDS });
    for node in [1, 3] {
        kill_and_reserve(&cluster, node, ALL_THERE_IS);
        cluster.restart(node);
    }
    leads_all(&cluster, 2);
    let (alice, bob) = (unique("alice"), unique("bob"));
    let hers = cluster.device(1, &alice, "phone");
    let thread = hers.one_to_one(&bob).await;
    let mut sent = Vec::new();
    for n in 0..20 {
        sent.push(text(&hers.send(&thread, &n.to_string()).await, "id"));
    }
    assert_eq!(ids(&hers.history(&thread).await), sent);

    // On its way out it leaves its leaders even to those: they still answer reads.
    let device = cluster.device(3, &alice, "phone");
    cluster.terminate(2);
    cluster.wait_gone(2);
    assert_eq!(ids(&device.history(&thread).await), sent);
    let log = fs::read_to_string(cluster.node_directory(2).join("log")).expect("a node keeps a log");
    assert!(!log.contains("shutting down while still leader"), "{log}");
}
