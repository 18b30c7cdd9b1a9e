//! Tests of the keep-alives above six nodes, over connections that fail without closing.

use super::fixture::*;
use crate::transport::runs::testing::FakeRuns;
use crate::transport::*;
use futures_util::StreamExt;
use messenger_proto::ids::{NodeId, ShardId};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

const ONE: NodeId = NodeId(1);
const TIMEOUT: Duration = Duration::from_secs(1);

/// Starts a node with seven peers, which are at a listener that never responds.
async fn start(node: u64, log: &Arc<FakeRuns>, others: &TcpListener) -> Node {
    let config =
        TransportConfig { keepalive_interval: TIMEOUT / 5, keepalive_timeout: TIMEOUT, ..TransportConfig::default() };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let node = Node::start_in(Runs::new(Arc::clone(log) as _).unwrap(), listener, identity(node), config);
    for other in 10..17 {
        node.list(other, &others.local_addr().unwrap().to_string());
    }
    node
}

/// Forwards the two connections of a link, each until its token is cancelled, and then leaves its sockets open.
async fn proxy(to: String) -> (String, [CancellationToken; 2]) {
    let (listener, cuts) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), <[CancellationToken; 2]>::default());
    let result = (listener.local_addr().unwrap().to_string(), cuts.clone());
    tokio::spawn(async move {
        for cut in cuts {
            let (mut near, mut far) = (listener.accept().await.unwrap().0, TcpStream::connect(&to).await.unwrap());
            tokio::spawn(async move {
                let _ = cut.run_until_cancelled(tokio::io::copy_bidirectional(&mut near, &mut far)).await;
                std::future::pending::<()>().await;
            });
        }
    });
    result
}

#[tokio::test]
async fn a_check_keeps_a_living_node_connected_and_lets_a_dead_one_restart() {
    let (others, log) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), FakeRuns::after(&[], 7));
    let one = start(1, &FakeRuns::after(&[], 0), &others).await;
    let two = start(2, &log, &others).await;
    // With a working link to node 3, node 2 has no reason of its own to ping node 1.
    let three = start(3, &FakeRuns::after(&[], 0), &others).await;
    two.list(3, &three.addr);
    let (addr, [cut, _]) = proxy(one.addr.clone()).await;
    two.peers.send_modify(|peers| drop(Arc::make_mut(peers).insert(ONE, Peer { on_demand: true, ..peer(&addr) })));
    assert!(two.links.wait_connected(ONE, true, soon()).await);
    let (_changes, mut events) = two.links.subscribe(ONE, ShardId(1), soon()).await.unwrap();

    let restarted = start(2, &FakeRuns::after(&[log.own()], 7), &others).await;
    restarted.list(1, &one.addr);
    assert!(!restarted.links.wait_connected(ONE, true, Instant::now() + TIMEOUT * 2).await);
    assert!(two.links.is_connected(ONE));
    assert!(futures_util::poll!(events.next()).is_pending(), "an idle stream passes the checks");

    cut.cancel();
    assert!(restarted.links.wait_connected(ONE, true, soon()).await);
    assert!(timeout_at(soon(), events.next()).await.unwrap().is_none(), "streams end with their caller's lanes");
    assert!(!two.links.recently_responsive().contains(&ONE), "a silent peer is not used as a relay");
    two.links.check(ONE);
    assert!(two.links.wait_connected(ONE, false, soon()).await);
}

#[tokio::test]
async fn a_call_on_a_dead_connection_ends_early_with_an_unknown_outcome() {
    let others = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let one = start(1, &FakeRuns::after(&[], 0), &others).await;
    let two = start(2, &FakeRuns::after(&[], 0), &others).await;
    let (addr, [cut, _]) = proxy(two.addr.clone()).await;
    one.list(2, &addr);
    assert!(one.links.wait_connected(NodeId(2), true, soon()).await);
    cut.cancel();
    assert_eq!(one.call(Lane::Calls, "hang").await, Err(LinkError::Lost("the connection has ended".into())));
}

#[tokio::test]
async fn a_subscription_ends_when_its_heartbeats_stop() {
    let others = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let one = start(1, &FakeRuns::after(&[], 0), &others).await;
    let two = start(2, &FakeRuns::after(&[], 0), &others).await;
    let (addr, [_, cut]) = proxy(one.addr.clone()).await;
    two.list(1, &addr);
    assert!(two.links.wait_connected(ONE, true, soon()).await);
    let (_changes, mut events) = two.links.subscribe(ONE, ShardId(1), soon()).await.unwrap();
    assert!(timeout(TIMEOUT * 2, events.next()).await.is_err());
    cut.cancel();
    assert!(timeout_at(soon(), events.next()).await.unwrap().is_none());
    assert!(two.links.wait_connected(ONE, false, soon()).await, "the failed connection is not used again");
}
