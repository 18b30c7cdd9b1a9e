//! Tests of groups to which nobody writes.
//!
//! Owns: that their timers stop, that they work as before, and that others take over when a leader goes.

use super::fixture::{Node, SHARD, WITHIN, addresses, agree, call, create, history, newest, send, store_messages};
use super::leadership::{leader, until};
use crate::group::timing::Timing;
use crate::types::GroupId;
use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
use std::net::SocketAddr;
use std::path::Path;
use tokio::time::{Duration, Instant, sleep};

fn timing() -> Timing {
    Timing { quiet_after: Duration::from_secs(1), ..super::fixture::stall_tolerant() }
}

async fn three(directory: &Path, addresses: &[SocketAddr]) -> Vec<Node> {
    let mut nodes = Vec::new();
    for id in 1..=3 {
        nodes.push(Node::start(id, directory, addresses, timing()).await);
    }
    let all: Vec<&Node> = nodes.iter().collect();
    assert!(matches!(call(&all, ShardCall::Command(create())).await, ShardOutcome::Reply(_)));
    store_messages(&all, 0..5).await;
    nodes
}

fn is_quiet(nodes: &[Node]) -> bool {
    nodes.iter().all(|node| node.host.shard(SHARD).unwrap().is_quiescent())
}

/// What it takes to tell whether a leader was elected or something written.
fn state(node: &Node) -> (u64, Option<u64>) {
    let metrics = node.host.shard(SHARD).unwrap().metrics();
    (metrics.current_term, metrics.last_log_index)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_quiet_group_is_read_and_written_without_an_election() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let nodes = three(directory.path(), &addresses).await;
    let all: Vec<&Node> = nodes.iter().collect();
    until("it becomes quiet", WITHIN, || is_quiet(&nodes)).await;
    let leading = leader(&nodes).await;
    let (term, _) = state(leading);
    // Several elections' time: what is to be seen is that nothing happens.
    sleep(6 * timing().election_max).await;
    let request = ShardRequest {
        shard: SHARD,
        known_shards: 0,
        deadline_ms: 2_000,
        call: ShardCall::Command(send(5)),
        witness: None,
    };
    let first = leading.host.call(GroupId::of_shard(SHARD), &request).await.unwrap();
    assert!(matches!(first, ShardOutcome::Reply(_)), "the first one is taken at once: {first:?}");
    agree(&all).await;
    assert_eq!(state(leading).0, term);

    until("it becomes quiet again", WITHIN, || is_quiet(&nodes)).await;
    let last = state(leading).1;
    let ends = Instant::now() + 4 * timing().election_max;
    while Instant::now() < ends {
        assert_eq!(newest(&[leading], 100).await.len(), 6);
        assert!(is_quiet(&nodes), "who reads wakes nobody");
        sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(state(leading), (term, last), "nothing was written for all those reads");
    assert_eq!(leading.host.successors(true).len(), 2, "the others are known to be there");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_of_a_quiet_group_may_go_and_come_back() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let mut nodes = three(directory.path(), &addresses).await;
    until("it becomes quiet", WITHIN, || is_quiet(&nodes)).await;
    let led = leader(&nodes).await.host.node();
    let gone = nodes.remove(led.0 as usize - 1);
    gone.stop().await;
    store_messages(&nodes.iter().collect::<Vec<_>>(), 5..9).await;
    nodes.push(Node::start(led.0, directory.path(), &addresses, timing()).await);
    let all: Vec<&Node> = nodes.iter().collect();
    agree(&all).await;
    assert_eq!(newest(&all, 100).await.len(), 9);
    until("it becomes quiet again", WITHIN, || is_quiet(&nodes)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_of_a_quiet_group_that_is_cut_off_says_nothing_outdated() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let mut nodes = three(directory.path(), &addresses).await;
    until("it becomes quiet", WITHIN, || is_quiet(&nodes)).await;
    let led = leader(&nodes).await.host.node();
    let alone = nodes.remove(led.0 as usize - 1);
    alone.cut_off();
    let request = ShardRequest { shard: SHARD, known_shards: 0, deadline_ms: 2_000, call: history(100), witness: None };
    let said = alone.host.call(GroupId::of_shard(SHARD), &request).await.unwrap();
    assert!(matches!(said, ShardOutcome::Redirect(_)), "others may know more: {said:?}");
    store_messages(&nodes.iter().collect::<Vec<_>>(), 5..6).await;
    let said = alone.host.call(GroupId::of_shard(SHARD), &request).await.unwrap();
    assert!(matches!(said, ShardOutcome::Redirect(_)), "others do: {said:?}");
}
