//! Tests of splits while nodes are down, are killed, or receive replicas.

use super::{LOWER, Stream, UPPER, group_in, replicas_agree, slot_of};
use messenger_proto::slot::Slot;
use messenger_tests::cluster::placement::{SETTLED_WITHIN, is_even, is_settled};
use messenger_tests::cluster::{Cluster, Size, process};
use messenger_tests::device::{number, text, unique};
use messenger_tests::wait;
use nix::sys::signal::Signal;
use serde_json::Value;
use std::ops::Range;
use tokio::time::Instant;

const SIZE: Size = Size { nodes: 3, shards: 1 };

/// The bytes of snapshots that the nodes have sent since they started.
fn snapshot_bytes(cluster: &Cluster) -> u64 {
    let value = |line: &str| line.strip_prefix("messenger_snapshot_sent_bytes_total ")?.parse::<u64>().ok();
    cluster.nodes().map(|node| cluster.told(node, "/metrics").lines().filter_map(value).sum::<u64>()).sum()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_missed_two_splits_catches_up_from_the_log() {
    let cluster = Cluster::start(SIZE);
    let streams = [Stream::start(&cluster, &LOWER).await, Stream::start(&cluster, &UPPER).await];
    cluster.kill(3);
    let child = cluster.split(0).await;
    cluster.split(child).await;
    for stream in &streams {
        stream.advance().await;
    }
    cluster.restart(3);
    for stream in streams {
        stream.finish(&cluster).await;
    }
    replicas_agree(&cluster).await;
    assert_eq!(cluster.log(3).matches("split the shard").count(), 2);
    assert_eq!(snapshot_bytes(&cluster), 0, "node 3 made the new shards from its own rows");
}

/// Makes the running nodes discard the log of the shard with these slots. Erasing a deleted message from the disks does that.
async fn discard_log(cluster: &Cluster, slots: &Range<u16>) {
    let (device, marker) = (cluster.device(1, &unique("ann"), "phone"), unique("marker"));
    let thread = group_in(slots, &device, &["bob"], false).await;
    let path = format!("/v1/messages/{}", text(&device.send(&thread, &marker).await, "id"));
    wait::eventually("the message is deleted", async || (device.delete(&path).await.status == 204).then_some(())).await;
    wait::until("the message is on no disk", SETTLED_WITHIN, || (cluster.on_disks(&marker) == 0).then_some(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_missed_a_split_catches_up_from_snapshots() {
    let cluster = Cluster::tidy();
    let at = cluster.middle_of(0).await;
    let streams = [Stream::start(&cluster, &(0..at)).await, Stream::start(&cluster, &(at..LOWER.end)).await];
    cluster.kill(3);
    cluster.split_at(0, at).await;
    for stream in &streams {
        stream.advance().await;
    }
    discard_log(&cluster, &(0..at)).await;
    cluster.restart(3);
    for stream in streams {
        stream.finish(&cluster).await;
    }
    replicas_agree(&cluster).await;
    assert!(snapshot_bytes(&cluster) > 0);
    assert!(!cluster.log(3).contains("split the shard"), "node 3 never applied the split");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_split_and_a_move_of_the_same_shard_both_finish() {
    let cluster = Cluster::start(SIZE);
    let streams = [Stream::start(&cluster, &LOWER).await, Stream::start(&cluster, &UPPER).await];
    cluster.does(1, &["pause"]);
    let fourth = cluster.join("d", 1);
    cluster.does(1, &["drain", "3"]);
    // The move cannot finish while its target is stopped.
    let target = cluster.pid(fourth).expect("it runs");
    process::freeze(target);
    cluster.does(1, &["resume"]);
    cluster.status_when(1, "the move waits", |status| !is_settled(status));
    let _state = cluster.request_split(1, 0, UPPER.start).await;
    process::signal(target, Signal::SIGCONT);

    assert_eq!(cluster.split_at(0, UPPER.start).await, 1);
    let has_left = |status: &Value| {
        let replicas = status["shards"].as_array().into_iter().flatten().filter_map(|it| it["replicas"].as_array());
        replicas.flatten().all(|replica| replica["node"] != 3)
    };
    cluster.status_when(1, "both shards have moved", |it| is_settled(it) && is_even(it, 3, 3) && has_left(it));
    for stream in streams {
        stream.finish(&cluster).await;
    }
    replicas_agree(&cluster).await;
}

#[derive(Debug, Clone, Copy)]
enum Stage {
    Begun,
    Prepared,
    Committed,
}

/// Starts a split and returns as soon as it has reached a stage. On a busy machine it can be further, which must be safe too.
async fn reach(cluster: &Cluster, shard: u32, at: u16, stage: Stage) {
    let split = wait::eventually("the split begins", || cluster.request_split(1, shard, at)).await;
    let deadline = Instant::now() + wait::PATIENCE;
    loop {
        let is_reached = match stage {
            Stage::Begun => true,
            Stage::Prepared => {
                let current = cluster.splits().await["current"].take();
                current["percent"] == 100 || current["state"] != "preparing"
            }
            Stage::Committed => !cluster.rows(1, number(&split, "child")).await.is_null(),
        };
        if is_reached {
            return;
        }
        assert!(Instant::now() < deadline, "the split of shard {shard} does not reach {stage:?}");
    }
}

/// Kills the chosen nodes at each stage of a split. Each split moves a busy thread to the new shard.
async fn kill_at_each_stage(choose: impl Fn(&Cluster, u32) -> Option<Vec<u16>>) {
    let cluster = Cluster::start(SIZE);
    let streams = [Stream::start(&cluster, &LOWER).await, Stream::start(&cluster, &(UPPER.start + 3..UPPER.end)).await];
    for (at, stage) in (UPPER.start..).zip([Stage::Begun, Stage::Prepared, Stage::Committed]) {
        let busy = Slot::from_low_bits(slot_of(&streams[1].thread));
        let shard = cluster.slot_table().await.shard_of(busy).0;
        let victims = wait::until("there is a leader", wait::PATIENCE, || choose(&cluster, shard));
        let pids: Vec<_> = victims.iter().map(|node| cluster.pid(*node).expect("it runs")).collect();
        reach(&cluster, shard, at, stage).await;
        for pid in pids {
            process::signal(pid, Signal::SIGKILL);
        }
        for node in &victims {
            cluster.wait_gone(*node);
        }
        // No further request is needed, and two nodes are enough.
        let is_done = async || (cluster.slot_table().await.shard_of(busy).0 == shard + 1).then_some(());
        if victims.len() == 1 {
            wait::eventually(&format!("the split continues after {stage:?}"), is_done).await;
        }
        for node in &victims {
            cluster.start_node(*node);
        }
        cluster.wait_ready();
        wait::eventually(&format!("the split continues after {stage:?}"), is_done).await;
        for stream in &streams {
            stream.advance().await;
        }
    }
    for stream in streams {
        stream.finish(&cluster).await;
    }
    replicas_agree(&cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_split_survives_the_death_of_the_shards_leader_at_each_stage() {
    kill_at_each_stage(|cluster, shard| Some(vec![cluster.leader_of(1, shard)?])).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_split_survives_the_death_of_the_meta_leader_at_each_stage() {
    let leader = |cluster: &Cluster| u16::try_from(cluster.status(1)["meta"]["leader"].as_u64()?).ok();
    kill_at_each_stage(|cluster, _| Some(vec![leader(cluster)?])).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_split_survives_the_death_of_all_nodes_at_each_stage() {
    kill_at_each_stage(|cluster, _| Some(cluster.nodes().collect())).await;
}
