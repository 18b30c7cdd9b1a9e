//! Tests of shard splits under the full workload: no invariant is violated.

use messenger_chaos::actors::Stage;
use messenger_chaos::availability_probe::AvailabilityProbe;
use messenger_chaos::faults::Fault;
use messenger_chaos::history::Thread;
use messenger_chaos::workload::{Seed, Shape, rounds};
use messenger_chaos::{conclusion, run};
use messenger_proto::slot::SLOT_COUNT;
use messenger_tests::cluster::placement::{is_even, is_settled};
use messenger_tests::cluster::{Cluster, Size};
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const LIGHT: Shape = Shape { rest: Duration::from_millis(200), ..Shape::DEFAULT };
/// A load that leaves a small machine enough capacity for six unoptimized nodes.
const LIGHTER: Shape = Shape { threads: 4, users: 3, readers: 1, crowd: 1, least: 50, rest: SECOND, ..Shape::DEFAULT };
const SECOND: Duration = Duration::from_secs(1);
const NODES: usize = 6;
/// The number of shards that a cluster which starts with one node has at that size.
const SHARDS: usize = 16;
/// How long the splits and moves after the last join may take on a busy machine.
const GROWN_WITHIN: Duration = Duration::from_mins(5);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shards_split_one_after_another() {
    let _turn = crate::LOADED.lock().await;
    let cluster = Arc::new(Cluster::start(Size { nodes: 3, shards: 1 }));
    let record = run::record(&cluster, LIGHT, Seed::choose("split"), &vec![Fault::Split; rounds(4)]).await;
    assert_eq!(record.splits, rounds(4));
    conclusion::conclude(&record);
}

fn has_grown(status: &Value) -> bool {
    let shards = status["shards"].as_array().map_or(0, Vec::len);
    shards >= SHARDS && status["splits"]["current"].is_null() && is_settled(status) && is_even(status, NODES, 3)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_grows_from_one_node_to_six_with_no_command_but_the_joins() {
    let _turn = crate::LOADED.lock().await;
    let cluster = Cluster::start_growing();
    let mut probed = Vec::new();
    let grow = async |stage: &Stage, threads: &Arc<[Thread]>| {
        for node in 2..=NODES {
            // With fewer zones than nodes, spreading replicas over the zones would take priority over even shares.
            let _node = cluster.join(&format!("zone-{node}"), 1);
        }
        // The other clients know only the first node. The probe sends through all six.
        let probe = AvailabilityProbe::start(stage, "user-0", threads, SECOND);
        let deadline = Instant::now() + GROWN_WITHIN;
        loop {
            let status = cluster.overview(1).await;
            if has_grown(&status) {
                break;
            }
            assert!(Instant::now() < deadline, "the shards have not split and spread evenly: {status}");
            sleep(SECOND).await;
        }
        probed = probe.stop().await;
    };
    let mut record = run::record_while(cluster.endpoints(), LIGHTER, Seed::choose("split"), grow).await;
    record.sends.extend(probed);
    conclusion::conclude(&record);

    let table = cluster.slot_table().await;
    let sizes: Vec<usize> = table.shards().map(|shard| table.slots_of(shard).len()).collect();
    assert_eq!(sizes, [usize::from(SLOT_COUNT) / SHARDS; SHARDS]);
}
