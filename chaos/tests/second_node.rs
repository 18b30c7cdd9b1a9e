//! Test of the second node's death under load: the first node serves every shard alone, and the learner catches up afterwards.

use messenger_chaos::actors::Stage;
use messenger_chaos::history::Thread;
use messenger_chaos::workload::{Seed, Shape};
use messenger_chaos::{conclusion, run};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::wait;
use std::sync::Arc;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_node_serves_every_shard_while_the_second_is_dead() {
    let _turn = crate::LOADED.lock().await;
    let cluster = Cluster::start(Size { nodes: 1, shards: 4 });
    let second = cluster.join("b", 1);
    cluster.wait_pair(1, second);
    let fault = async |stage: &Stage, threads: &Arc<[Thread]>| {
        stage.wait_for_some().await;
        cluster.kill(second);
        let reader = cluster.device(1, "user-0", "eye");
        for thread in threads.iter() {
            let before = reader.history(thread).await.len();
            let has_grown = || async { (reader.history(thread).await.len() > before).then_some(()) };
            wait::eventually("the thread accepts messages without the second node", has_grown).await;
        }
        assert_eq!(cluster.status(1)["redundancy"]["learner"]["shards_behind"], 4);
        // A split needs the meta group too, and the learner must recover a shard that was created in its absence.
        cluster.does(1, &["split", "0"]);
        cluster.status_when(1, "the shard has split", |status| status["shards"].as_array().map(Vec::len) == Some(5));
        cluster.restart(second);
        cluster.wait_pair(1, second);
    };
    // The oracle also compares the learner's rows with the voter's.
    conclusion::conclude(
        &run::record_while(cluster.endpoints(), Shape::default(), Seed::choose("second_node"), fault).await,
    );
}
