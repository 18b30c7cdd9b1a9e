//! Tests of finding peers that have moved, and of copies that appear at other addresses.

use super::fixture::*;
use crate::transport::runs::testing::FakeRuns;
use crate::transport::*;
use messenger_proto::ids::NodeId;
use messenger_proto::version::Versions;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::time::timeout_at;

/// Starts a node whose list has only outdated addresses.
async fn moved(node: u64, log: &Arc<FakeRuns>, contact: Option<&Node>) -> Node {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let discovery = DiscoveryConfig {
        own_addr: listener.local_addr().unwrap().to_string(),
        contacts: contact.iter().map(|contact| contact.addr.clone()).collect(),
        ..DiscoveryConfig::default()
    };
    let config = TransportConfig { discovery, ..TransportConfig::default() };
    let started = Node::start_in(Runs::new(Arc::clone(log) as _).unwrap(), listener, identity(node), config);
    (1..=3).for_each(|peer| started.list(peer, "127.0.0.1:0"));
    started
}

#[tokio::test]
async fn one_contact_connects_every_pair_of_nodes() {
    let one = moved(1, &FakeRuns::after(&[], 0), None).await;
    let two = moved(2, &FakeRuns::after(&[], 0), Some(&one)).await;
    let three = moved(3, &FakeRuns::after(&[], 0), Some(&one)).await;
    for node in [&one, &two, &three] {
        for peer in (1..=3).map(NodeId).filter(|peer| *peer != node.links.local()) {
            assert!(node.links.wait_connected(peer, true, soon()).await, "{} to {peer}", node.links.local());
        }
    }
}

#[tokio::test]
async fn an_old_copy_at_a_new_address_is_rejected() {
    let log = FakeRuns::after(&[], 0);
    log.note_peers(&[(NodeId(2), identity(2).store, FakeRuns::after(&[], 5).own())], true).unwrap();
    let copy = moved(2, &FakeRuns::after(&[], 0), None).await;
    let one = moved(1, &log, Some(&copy)).await;
    let why = timeout_at(soon(), copy.links.supplanted()).await.expect("the copy stops");
    assert!(why.contains("old copy") && one.links.connected().is_empty(), "{why}");
}

#[tokio::test]
async fn copies_that_found_each_other_do_not_invalidate_an_original() {
    let (first, second) = (FakeRuns::after(&[], 0), FakeRuns::after(&[], 0));
    let one = moved(1, &first, None).await;
    let two = moved(2, &second, Some(&one)).await;
    assert!(two.links.wait_connected(NodeId(1), true, soon()).await);

    let copy_of_two = Runs::new(FakeRuns::after(&[second.own()], 0)).unwrap();
    let copy_of_one = FakeRuns::after(&[first.own()], 0).own().run;
    let hello = copy_of_two.introduce(NodeId(1), Some(copy_of_one), identity(2).hello(&two.clock, Versions::SPOKEN));
    let rejected = stranger(&one.addr).await.handshake(hello).await.unwrap_err();
    assert_eq!((rejected.code(), first.condemned.lock().unwrap().clone()), (tonic::Code::Aborted, None));
}
