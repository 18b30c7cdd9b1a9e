//! Tests for killed nodes, one at a time and all at once, under load: no invariant breaks, and the cluster recovers by itself.

use messenger_chaos::conclusion;
use messenger_chaos::faults::Fault;
use messenger_chaos::run;
use messenger_chaos::workload::{Seed, Shape, rounds};
use messenger_tests::cluster::{Cluster, Size};
use std::sync::Arc;

async fn survive(fault: Fault<'_>, times: usize) {
    let _turn = crate::LOADED.lock().await;
    let seed = Seed::choose("kill");
    let cluster = Arc::new(Cluster::start(Size::default()));
    let record = run::record(&cluster, Shape::default(), seed, &vec![fault; rounds(times)]).await;
    conclusion::conclude(&record);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_one_node_dies_at_random_moments() {
    survive(Fault::KillOne, 5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_nodes_die_at_once() {
    survive(Fault::KillAll, 3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_one_node_stands_still_for_a_while() {
    survive(Fault::Freeze, 3).await;
}
