//! Tests of nodes that cannot deliver, from the devices' side.

use messenger_chaos::testbed::{self, Testbed};
use messenger_tests::cluster::{Environment, Size};
use messenger_tests::socket::{Refused, Socket, handshake};
use messenger_tests::wait;
use std::collections::BTreeMap;

/// Receives the leader, the two followers and the two nodes without a replica. Returns the victims, and the nodes that they lose.
type Partition = fn([u16; 5]) -> (Vec<u16>, Vec<u16>);

/// Connects a device to each of five nodes with one shard, and drops the victims' outgoing traffic to some of them.
async fn only_victims_disconnect(testbed: &Testbed, choose: Partition) {
    let (cluster, leader) = (&testbed.cluster, testbed.cluster.settled_leaders()[0]);
    let status = cluster.status(1);
    let replicas = status["shards"][0]["replicas"].as_array().expect("a shard has replicas");
    let mut nodes = [1, 2, 3, 4, 5];
    nodes.sort_by_key(|node| (*node != leader, !replicas.iter().any(|replica| replica["node"] == *node)));
    let (victims, unreachable) = choose(nodes);
    let owner = cluster.device(leader, "owner", "hand");
    let thread = owner.group("a thread", &["other"]).await;
    let device = |node: u16| cluster.device(node, "other", &format!("ear-{node}"));
    let mut sockets = BTreeMap::new();
    for node in nodes {
        let mut socket = device(node).connect().await;
        socket.catch_up().await;
        sockets.insert(node, socket);
    }

    for victim in &victims {
        for other in &unreachable {
            testbed.links.change(*victim, *other, |way| way.closed = true);
        }
    }
    for victim in &victims {
        // The simulated outages check the time limit, because they do not depend on the machine's load.
        let mut socket = sockets.remove(victim).expect("every node has a device");
        assert_eq!(socket.closed_within(wait::PATIENCE).await, Some(1001), "node {victim}");
        assert_eq!(cluster.ready_status(*victim), Some(503));
        let (device, address) = (device(*victim), cluster.client_addr(*victim));
        let refused = Socket::try_open(address, handshake(address, "", Some(&device.token))).await;
        assert!(matches!(&refused, Err(Refused::Status(503, headers)) if headers.contains_key("retry-after")));
        device.get("/v1/events").await.expect_problem(503, "unavailable");
    }

    testbed.links.mend();
    cluster.wait_ready();
    for victim in victims {
        sockets.insert(victim, device(victim).connect().await);
    }
    let send = || async { owner.try_send(&thread, "key", 1, "hello").await.ok().filter(|sent| sent.status == 202) };
    wait::eventually("a message is accepted", send).await;
    for socket in sockets.values_mut() {
        socket.next_of("msg").await;
    }
}

fn check(choose: Partition) {
    let _turn = crate::LIGHT.blocking_lock();
    let logs = tempfile::tempdir().expect("a temporary directory");
    let done = testbed::visit(Size { nodes: 5, shards: 1 }, Environment::new(), logs.path(), async |testbed| {
        only_victims_disconnect(testbed, choose).await;
    });
    done.unwrap_or_else(|why| panic!("{why}"));
}

#[test]
fn two_nodes_that_are_cut_off_together_release_their_devices() {
    check(|[leader, first, second, spare, other]| (vec![leader, spare], vec![first, second, other]));
}

#[test]
fn a_node_that_reaches_a_shard_only_through_other_nodes_releases_its_devices() {
    check(|[leader, first, second, ..]| (vec![first], vec![leader, second]));
}
