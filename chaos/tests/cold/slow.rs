//! The tests of cold history that take minutes or need an S3 server.

use super::{IdleThreads, LOAD, SIZE, STEPS, survives, wait_until_off, wait_until_offloaded};
use crate::point_in_time::moment;
use messenger_chaos::cold::{self, Bucket, Health, PausedJob, Pauses};
use messenger_chaos::restored::Traffic;
use messenger_chaos::workload::Seed;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::wait;
use std::future::ready;

const SEGMENT_FAULTS: [&str; 6] = ["not-stored", "response-lost", "corrupted", "truncated", "error", "slow"];

/// An unoptimized node always delays sends, so its passes would get the minimum share, and fall further behind after every kill.
fn disable_throttling(cluster: &Cluster) {
    for node in cluster.nodes() {
        let outcome = cluster.reload(node, |config| {
            config["limits"].as_table_mut().expect("it is a table").insert("background_percent".into(), 100.into());
        });
        assert!(outcome.contains("SIGHUP: reloaded"), "{outcome}");
    }
}

/// Kills a leader, and keeps it down until its successor has written a segment. After an immediate restart, it would lead again.
async fn fail_over(cluster: &Cluster, pauses: &Pauses, job: PausedJob) {
    let node = job.node;
    cluster.kill(node);
    drop(job);
    drop(pauses.after(cluster, "committed", ready(())).await);
    cluster.restart(node);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_dies_after_each_step_while_the_bucket_fails() {
    let _turn = crate::LOADED.lock().await;
    let (pauses, seed) = (Pauses::default(), Seed::choose("cold"));
    let Some(bucket) = Bucket::start(seed.0) else { return };
    let environment = [pauses.environment(), bucket.environment.clone()].concat();
    let cluster = Cluster::keeping_files_in(SIZE, &bucket.place, environment);
    disable_throttling(&cluster);
    let faults = async |idle: &mut IdleThreads| {
        drop(pauses.after(&cluster, "committed", cold::turn_on(&cluster)).await);
        bucket.set(Health::Flaky);
        for step in STEPS {
            fail_over(&cluster, &pauses, pauses.after(&cluster, step, idle.delete_one()).await).await;
        }
        for fault in SEGMENT_FAULTS {
            wait::until(&format!("the fault `{fault}` is injected"), cold::JOB_WITHIN, || {
                bucket.faults().remove(fault)
            });
        }

        let upload = pauses.after(&cluster, "opened", ready(())).await;
        bucket.set(Health::Down);
        drop(upload);
        wait::until("a request fails", wait::PATIENCE, || bucket.faults().remove("down"));
        // This also empties the caches.
        cluster.restart_all();
        cluster.wait_for_each_preferred_leader();
        let (thread, message) = idle.threads.last().expect("there are threads");
        idle.device.send(thread, "sends need no bucket").await;
        idle.device.delete(&format!("/v1/messages/{message}")).await.expect_problem(503, "storage_unavailable");
        bucket.set(Health::Up);
        drop(pauses.after(&cluster, "committed", ready(())).await);
        println!("faults of the bucket: {:?}", bucket.faults());
    };
    Box::pin(survives(&cluster, &pauses, LOAD, seed, faults)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_job_continues_after_its_segment_was_deleted_or_its_shard_was_split() {
    let _turn = crate::LOADED.lock().await;
    let pauses = Pauses::default();
    let cluster = Cluster::start_with(SIZE, |_| pauses.environment());
    // A change of leader would cancel the paused job.
    cluster.wait_for_each_preferred_leader();
    let faults = async |idle: &mut IdleThreads| {
        let stale = pauses.after(&cluster, "stored", cold::turn_on(&cluster)).await;
        cold::turn_off(&cluster).await;
        wait_until_off(&cluster).await;
        cold::turn_on(&cluster).await;
        drop(pauses.after(&cluster, "started", ready(())).await);
        drop(pauses.after(&cluster, "committed", async move { drop(stale) }).await);
        let was_rejected = cluster.nodes().any(|node| cluster.log(node).contains("the segment was dropped"));
        assert!(was_rejected, "the shard did not reject a commit of the deleted segment");

        for step in ["partly-committed", "downloaded", "stored", "listed"] {
            let job = pauses.after(&cluster, step, idle.delete_one()).await;
            cluster.split(job.shard).await;
        }
    };
    Box::pin(survives(&cluster, &pauses, LOAD, Seed::choose("cold"), faults)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_restores_times_whose_segments_were_deleted() {
    let _turn = crate::LOADED.lock().await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let place = directory.path().to_str().expect("a UTF-8 path");
    let cluster = Cluster::start(SIZE);
    cluster.back_up_continuously(place, "");
    let traffic = Traffic::start(cluster.endpoints(), Seed::choose("cold")).await;
    cold::turn_on(&cluster).await;
    wait_until_offloaded(&cluster).await;
    let before = moment(&traffic).await;
    cluster.split(0).await;
    let after = moment(&traffic).await;
    let sent = traffic.stop().await;
    cold::turn_off(&cluster).await;
    wait_until_off(&cluster).await;
    cluster.wait_shipped(place);
    drop(cluster);

    for ((time, cut), shards) in [(before, 1), (after, 2)] {
        let restored = Cluster::restored_at(Size { nodes: 1, shards }, place, &time);
        sent.check(restored.endpoints(), cut).await;
    }
}
