//! The loss of a primary under load, after a split and a crash of the standby.

use messenger_chaos::restored::{Cut, Traffic};
use messenger_chaos::workload::Seed;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::wait;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_standby_takes_over_from_a_primary_that_is_destroyed_under_load() {
    let _loaded = crate::LOADED.lock().await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let place = directory.path().to_str().expect("a UTF-8 path");
    let primary = Cluster::start(Size { nodes: 3, shards: 2 });
    primary.back_up_continuously(place, "");
    let standby = primary.standby(Size { nodes: 1, shards: 2 }, place);
    let traffic = Traffic::start(primary.endpoints(), Seed(11)).await;
    traffic.wait_for(50).await;

    primary.split(0).await;
    standby.kill(1);
    standby.start_node(1);
    traffic.wait_for(50).await;
    let cut = Cut { kept_before: traffic.now(), absent_after: None };
    let started = || standby.told(1, "/readyz").starts_with("HTTP/1.1 200").then_some(());
    wait::until("the standby has restarted", wait::PATIENCE, started);
    standby.wait_followed();
    traffic.wait_for(20).await;
    primary.nodes().for_each(|node| primary.strike(node));
    let sent = traffic.stop().await;
    drop(primary);

    let said = standby.does(1, &["promote", "--force"]);
    assert!(said.contains("may be lost") && !said.contains("different times"), "{said}");
    standby.wait_ready();
    assert_eq!(standby.status(1)["shards"].as_array().map(Vec::len), Some(3));
    sent.check_prefixes(standby.endpoints()).await;
    sent.check(standby.endpoints(), cut).await;
}
