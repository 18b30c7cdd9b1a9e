//! All nodes are killed under load and restart at other addresses. Each knows only its own address and one contact.

use messenger_chaos::actors::Stage;
use messenger_chaos::history::Thread;
use messenger_chaos::workload::{Seed, Shape};
use messenger_chaos::{conclusion, run};
use messenger_tests::cluster::placement::is_located;
use messenger_tests::cluster::{Cluster, Size};
use std::net::SocketAddr;
use std::sync::Arc;

fn move_all(cluster: &Cluster, addresses: impl Fn(u16) -> [SocketAddr; 3], contact: u16) {
    let (zone, contact) = (|node| format!("site-{contact}-{node}"), addresses(contact)[1].to_string());
    cluster.nodes().for_each(|node| cluster.strike(node));
    cluster.nodes().for_each(|node| cluster.wait_gone(node));
    for node in cluster.nodes() {
        cluster.relocate(node, addresses(node), &zone(node));
        cluster.start_node_with(node, &["--contact", &contact]);
    }
    cluster.wait_ready();
    cluster.status_when(1, "the new addresses are recorded", |status| {
        cluster.nodes().all(|node| is_located(status, node, addresses(node), &zone(node)))
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_nodes_get_new_addresses_and_then_swap_them() {
    let _turn = crate::LOADED.lock().await;
    let seed = Seed::choose("addresses");
    let cluster = Cluster::start(Size::COMPACT);
    // The client and admin ports only rotate, so that the workload can still reach the cluster.
    let place = |slot| [cluster.client_addr(slot), cluster.shifted(40).peer_addr(slot), cluster.admin_addr(slot)];
    let moves = async |stage: &Stage, _: &Arc<[Thread]>| {
        stage.wait_for_some().await;
        move_all(&cluster, |node| place(node % 3 + 1), 3);
        move_all(&cluster, place, 2);
    };
    conclusion::conclude(&run::record_while(cluster.endpoints(), Shape::default(), seed, moves).await);
}
