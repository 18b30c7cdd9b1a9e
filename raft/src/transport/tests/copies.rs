//! Tests for copied data directories: an old copy never gets a link, and a second one not while the first is connected.

use super::fixture::*;
use crate::transport::runs::testing::FakeRuns;
use crate::transport::*;
use crate::types::{Run, RunProgress};
use messenger_proto::ids::{NodeId, RunId};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::{Instant, timeout_at};

fn run(number: u64, synced: u64) -> RunProgress {
    RunProgress { run: Run { number, id: RunId([number as u8; 16]) }, synced }
}

async fn start(log: &Arc<FakeRuns>, node: u64) -> Node {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let runs = Runs::new(Arc::clone(log) as _).unwrap();
    Node::start_in(runs, listener, identity(node), TransportConfig::default())
}

/// Node 1, which has met node 2 in its run 3 with so much on disk.
async fn one_that_knows(synced: u64) -> Node {
    let log = FakeRuns::after(&[], 0);
    log.note_peers(&[(NodeId(2), identity(2).store, run(3, synced))], true).unwrap();
    start(&log, 1).await
}

#[tokio::test]
async fn an_old_copy_is_never_linked_and_is_told_so() {
    let cases = [vec![run(1, 9), run(2, 9)], vec![run(1, 9), run(2, 9), run(3, 49)]];
    for past in cases {
        for calls in [true, false] {
            let (one, log) = (one_that_knows(50).await, FakeRuns::after(&past, 0));
            let two = start(&log, 2).await;
            if calls {
                two.list(1, &one.addr);
            } else {
                one.list(2, &two.addr);
            }
            let why = timeout_at(soon(), two.links.supplanted()).await.expect("it is told");
            assert!(why.contains("old copy of its data directory") && why.contains("its run 3"), "{why}");
            assert_eq!(log.condemned.lock().unwrap().as_ref(), Some(&why));
            assert!(one.links.connected().is_empty() && two.links.connected().is_empty());
        }
    }
}

#[tokio::test]
async fn a_node_that_started_again_is_linked_whoever_calls() {
    let one = one_that_knows(50).await;
    // Its run 4 was cut off before anybody heard of it.
    let two = start(&FakeRuns::after(&[run(1, 9), run(2, 9), run(3, 50), run(4, 50)], 50), 2).await;
    one.list(2, &two.addr);
    two.list(1, &one.addr);
    assert!(one.links.wait_connected(NodeId(2), true, soon()).await);
    assert!(two.links.wait_connected(NodeId(1), true, soon()).await);
}

#[tokio::test]
async fn a_copy_beside_the_original_is_linked_only_once_that_is_gone() {
    let one = Node::start(identity(1), TransportConfig::default()).await;
    let original = FakeRuns::after(&[], 7);
    let two = start(&original, 2).await;
    two.list(1, &one.addr);
    assert!(two.links.wait_connected(NodeId(1), true, soon()).await);

    // All that the original has, at this moment.
    let copy = start(&FakeRuns::after(&[original.own()], 7), 2).await;
    copy.list(1, &one.addr);
    assert!(!copy.links.wait_connected(NodeId(1), true, Instant::now() + Duration::from_millis(300)).await);
    let early = timeout_at(Instant::now() + Duration::from_millis(100), copy.links.settled(Duration::ZERO)).await;
    assert!(early.is_err(), "it takes part in nothing meanwhile");
    assert!(two.links.is_connected(NodeId(1)));

    drop(two);
    assert!(copy.links.wait_connected(NodeId(1), true, soon()).await, "as a node that died and starts again");
    timeout_at(soon(), copy.links.settled(Duration::ZERO)).await.expect("it may take part");
}

#[tokio::test]
async fn a_node_that_has_met_a_thousand_removed_nodes_links_with_the_next() {
    let log = FakeRuns::after(&[], 0);
    let removed: Vec<_> = (2..1_100).map(|node| (NodeId(node), identity(2).store, run(1, 0))).collect();
    log.note_peers(&removed, true).unwrap();
    let (one, next) = (start(&log, 1).await, start(&FakeRuns::after(&[], 0), 1_100).await);
    next.list(1, &one.addr);
    assert!(next.links.wait_connected(NodeId(1), true, soon()).await);
}
