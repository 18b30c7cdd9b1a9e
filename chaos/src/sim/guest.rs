//! A simulated node that joins, receives its share of replicas, drains and is removed, while other nodes have faults.
//!
//! Owns: these steps and their retries.
//! Must not know: which faults are injected meanwhile.
//! Invariants: clients never use the guest, and the cluster has its initial nodes again afterward.

use super::node::Node;
use super::world::{Order, Orders};
use crate::history::Clock;
use http::Method;
use messenger_node::boot::Join;
use messenger_tests::cluster::Endpoints;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::placement::{is_settled, state_of};
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a step may take, including faults that leave no majority for a while.
const STEP_WITHIN: Duration = Duration::from_mins(5);
const POLL: Duration = Duration::from_millis(500);

/// The guest's node, not yet started.
pub(super) fn node(cluster: &Endpoints, number: u16) -> Node {
    let admin = |node| format!("http://{}", cluster.admin_addr(node)).parse().expect("an address is a valid URL");
    let mut node = Node::new(cluster.config(number));
    node.join = Some(Join { admins: cluster.nodes().map(admin).collect(), credential: bearer("pod").parse().ok() });
    node
}

/// Runs one visit.
pub(super) async fn visit(cluster: Arc<Endpoints>, orders: Orders, clock: Clock) {
    let guest = cluster.add("guest");
    cluster.forget(guest);
    let report = |what| println!("{:>9.3} s  node {guest} {what}", clock.now().seconds());
    report("joins");
    orders.give(guest, Order::Join);
    let has_its_share = |status: &Value| state_of(status, guest) == "active" && is_settled(status);
    repeat(&cluster, Method::GET, "/v1/cluster/status", has_its_share).await;
    report("drains");
    repeat(&cluster, Method::POST, &format!("/admin/nodes/{guest}/drain"), |_| true).await;
    orders.give(guest, Order::Leave);
    repeat(&cluster, Method::POST, &format!("/admin/nodes/{guest}/remove"), |_| true).await;
    report("is removed");
}

/// Repeats a request through each node in turn, until it succeeds with an acceptable response.
pub(super) async fn repeat(cluster: &Endpoints, method: Method, path: &str, is_done: impl Fn(&Value) -> bool) {
    let deadline = Instant::now() + STEP_WITHIN;
    for node in cluster.nodes().cycle() {
        match cluster.admin_request(node, method.clone(), path).await {
            Some(response) if response.status == 200 && is_done(&response.json()) => return,
            last => assert!(Instant::now() < deadline, "{method} {path} did not succeed in time: {last:?}"),
        }
        sleep(POLL).await;
    }
}
