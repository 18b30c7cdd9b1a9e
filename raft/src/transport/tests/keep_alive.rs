//! Tests of the keep-alives of a large cluster, over connections that fail without closing.

use super::fixture::*;
use crate::transport::runs::testing::FakeRuns;
use crate::transport::*;
use messenger_proto::ids::NodeId;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

const ONE: NodeId = NodeId(1);
const TIMEOUT: Duration = Duration::from_secs(1);

/// Starts a node of a large cluster, whose other nodes are at a listener that never responds.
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

/// Forwards one connection until the token is cancelled, and then leaves both sockets open.
async fn proxy(to: String) -> (String, CancellationToken) {
    let (listener, cut) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), CancellationToken::new());
    let result = (listener.local_addr().unwrap().to_string(), cut.clone());
    tokio::spawn(async move {
        let (mut near, mut far) = (listener.accept().await.unwrap().0, TcpStream::connect(to).await.unwrap());
        let _ = cut.run_until_cancelled(tokio::io::copy_bidirectional(&mut near, &mut far)).await;
        std::future::pending::<()>().await;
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
    let (addr, cut) = proxy(one.addr.clone()).await;
    two.peers.send_modify(|peers| drop(Arc::make_mut(peers).insert(ONE, Peer { on_demand: true, ..peer(&addr) })));
    assert!(two.links.wait_connected(ONE, true, soon()).await);

    let restarted = start(2, &FakeRuns::after(&[log.own()], 7), &others).await;
    restarted.list(1, &one.addr);
    assert!(!restarted.links.wait_connected(ONE, true, Instant::now() + TIMEOUT * 2).await);
    assert!(two.links.is_connected(ONE));

    cut.cancel();
    assert!(restarted.links.wait_connected(ONE, true, soon()).await);
    assert!(!two.links.recently_responsive().contains(&ONE), "a silent peer is not used as a relay");
    two.links.check(ONE);
    assert!(two.links.wait_connected(ONE, false, soon()).await);
}

#[tokio::test]
async fn a_call_on_a_dead_connection_ends_early_with_an_unknown_outcome() {
    let others = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let one = start(1, &FakeRuns::after(&[], 0), &others).await;
    let two = start(2, &FakeRuns::after(&[], 0), &others).await;
    let (addr, cut) = proxy(two.addr.clone()).await;
    one.list(2, &addr);
    assert!(one.links.wait_connected(NodeId(2), true, soon()).await);
    cut.cancel();
    assert_eq!(one.call(Lane::Calls, "hang").await, Err(LinkError::Lost("the connection has ended".into())));
}
