//! Tests of links that open on demand.

use super::fixture::*;
use crate::transport::*;
use messenger_proto::ids::{NodeId, ShardId};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const TWO: NodeId = NodeId(2);
const IDLE: Duration = Duration::from_millis(50);

fn set_on_demand(node: &Node, on_demand: bool) {
    node.peers.send_modify(|peers| Arc::make_mut(peers).get_mut(&TWO).unwrap().on_demand = on_demand);
}

async fn dormant_pair() -> (Node, Node) {
    // The round trip gives a busy machine time to open the link.
    let config = TransportConfig { idle_after: Some(IDLE), ..TransportConfig::for_round_trip(Duration::from_secs(1)) };
    let (one, two) = pair(config, FakePort::default()).await;
    set_on_demand(&one, true);
    assert!(one.links.wait_connected(TWO, false, soon()).await);
    (one, two)
}

#[tokio::test]
async fn a_call_opens_an_unused_link_again_and_a_ping_does_not() {
    let (one, _two) = dormant_pair().await;
    for _ in 0..3 {
        assert!(matches!(one.links.ping(TWO, soon()).await, Err(LinkError::NotSent(_))));
        assert_eq!(one.call(Lane::Calls, "again").await.unwrap(), "again");
        assert!(one.links.wait_connected(TWO, false, soon()).await);
    }
    set_on_demand(&one, false);
    assert!(one.links.wait_connected(TWO, true, soon()).await);
}

#[tokio::test]
async fn a_silent_subscription_keeps_its_link_open() {
    let (one, _two) = dormant_pair().await;
    let subscription = one.links.subscribe(TWO, ShardId(1), soon()).await.unwrap();
    assert!(!one.links.wait_connected(TWO, false, Instant::now() + IDLE * 6).await);
    drop(subscription);
    assert!(one.links.wait_connected(TWO, false, soon()).await);
}

#[tokio::test]
async fn a_call_is_not_sent_if_the_link_does_not_open() {
    let (one, _two) = dormant_pair().await;
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = silent.local_addr().unwrap().to_string();
    one.peers.send_modify(|peers| Arc::make_mut(peers).get_mut(&TWO).unwrap().addr = addr);
    // Lets the links apply the new address.
    tokio::task::yield_now().await;
    let call = one.links.call(TWO, Lane::Calls, Method::Node, NO_GROUP, "".into(), Instant::now() + IDLE);
    assert!(matches!(call.await, Err(LinkError::NotSent(_))));
}
