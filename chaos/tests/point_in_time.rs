//! Restores of a continuous backup to moments around a split, after a leader's death and the loss of the whole cluster.

use jiff::Timestamp;
use messenger_chaos::restored::{Cut, Traffic};
use messenger_chaos::workload::Seed;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::wait;

/// A time in the middle of the traffic, and the messages that a restore to it must and must not have.
pub(crate) async fn moment(traffic: &Traffic) -> (String, Cut) {
    traffic.wait_for(50).await;
    let kept_before = traffic.now();
    let time = Timestamp::now();
    // The log's timestamps are in milliseconds.
    wait::until("the clock advances", wait::PATIENCE, || {
        (Timestamp::now().as_millisecond() > time.as_millisecond() + 1).then_some(())
    });
    let absent_after = Some(traffic.now());
    traffic.wait_for(20).await;
    (time.to_string(), Cut { kept_before, absent_after })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_cluster_is_restored_to_moments_before_and_after_a_split() {
    let _loaded = crate::LOADED.lock().await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let place = directory.path().to_str().expect("a UTF-8 path");
    let cluster = Cluster::start(Size { nodes: 3, shards: 2 });
    cluster.back_up_continuously(place, "");
    let traffic = Traffic::start(cluster.endpoints(), Seed(7)).await;
    let before = moment(&traffic).await;

    let child = cluster.split(0).await;
    let leader = wait::until("the new shard has a leader", wait::PATIENCE, || cluster.leader_of(1, child));
    cluster.kill(leader);
    let after = moment(&traffic).await;

    let latest = ("latest".to_owned(), Cut { kept_before: traffic.now(), absent_after: None });
    cluster.wait_shipped(place);
    cluster.nodes().filter(|node| *node != leader).for_each(|node| cluster.kill(node));
    let sent = traffic.stop().await;
    assert_eq!(cluster.restorable(place).len(), 1, "neither the split nor the failover leaves a gap");
    drop(cluster);

    for ((time, cut), shards) in [(before, 2), (after, 3), (latest, 3)] {
        let restored = Cluster::restored_at(Size { nodes: 1, shards }, place, &time);
        assert_eq!(restored.status(1)["shards"].as_array().map(Vec::len), Some(shards as usize), "at {time}");
        sent.check(restored.endpoints(), cut).await;
    }
}
