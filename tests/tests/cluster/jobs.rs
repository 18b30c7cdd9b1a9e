//! The job queue as operators see it: every shard runs its jobs, and those that wait or are dead outlast nodes and clusters.

use bytes::Bytes;
use http::Method;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::http::Http;
use messenger_tests::wait::{self, PATIENCE, eventually};
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Output;

const SHARDS: u32 = 4;

fn jobs(cluster: &Cluster, arguments: &[&str]) -> Output {
    let admin: Vec<String> = cluster.nodes().map(|node| format!("http://{}", cluster.admin_addr(node))).collect();
    cluster.messenger_as("dana", &[&["jobs"], arguments, &["--admin", &admin.join(",")]].concat())
}

fn done(output: &Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// The ids of the dead jobs, each with its last error.
fn dead(cluster: &Cluster) -> BTreeSet<(String, String)> {
    let listed = done(&jobs(cluster, &["dead", "--output", "json"]));
    let rows = listed.lines().map(|line| serde_json::from_str::<Value>(line).expect("an object a line"));
    let text = |row: &Value, member: &str| row[member].as_str().unwrap_or_default().to_owned();
    rows.map(|row| (text(&row, "job_id"), text(&row, "error"))).collect()
}

/// How many jobs of the kind `check` wait.
fn waiting(cluster: &Cluster) -> u64 {
    let told: Value = serde_json::from_str(&done(&jobs(cluster, &["list", "--output", "json"]))).expect("JSON");
    assert_eq!(told["unanswered_shards"], serde_json::json!([]));
    let kinds = told["kinds"].as_array().expect("a list");
    kinds.iter().find(|row| row["kind"] == "check").map_or(0, |row| row["waiting"].as_u64().expect("a number"))
}

/// Adds a job to every shard that does nothing, later.
async fn add_for_later(cluster: &Cluster, seconds: u32) {
    let path = format!("/admin/jobs/check?in_seconds={seconds}");
    let headers = [("authorization", &*bearer("dana"))];
    let answer = Http::new(cluster.admin_addr(1)).request(Method::POST, &path, &headers, Bytes::new()).await;
    assert_eq!(answer.expect("it answers").expect(200)["added"], SHARDS);
}

/// What all nodes together have counted.
fn counted(cluster: &Cluster, metric: &str) -> f64 {
    let value = |line: &str| line.strip_prefix(metric)?.trim().parse::<f64>().ok();
    cluster.nodes().map(|node| cluster.told(node, "/metrics").lines().filter_map(value).sum::<f64>()).sum()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn jobs_that_wait_run_although_every_node_was_killed_meanwhile() {
    let cluster = Cluster::start(Size { nodes: 3, shards: SHARDS });
    assert!(done(&jobs(&cluster, &["check"])).starts_with("4 shards ran a job within"));
    // These jobs must still be waiting when the nodes are killed, even after an election.
    add_for_later(&cluster, 8).await;
    add_for_later(&cluster, 3_600).await;
    assert_eq!(waiting(&cluster), 8);

    // Most nodes are dead: what the last one can't know is not made up.
    cluster.kill(1);
    cluster.kill(2);
    let partial = jobs(&cluster, &["list"]);
    let why = String::from_utf8_lossy(&partial.stderr).into_owned();
    assert_eq!(partial.status.code(), Some(8), "{partial:?}");
    assert!(why.contains("shards 0, 1, 2, 3 did not respond") && why.lines().count() == 1, "{why}");
    let status = wait::until("no leader is left", PATIENCE, || {
        Some(cluster.does(3, &["status"])).filter(|status| status.contains("4 without a leader"))
    });
    assert!(
        status.contains("moves: 0 shards in progress") && status.contains("status unknown for 4 shards"),
        "{status}"
    );
    cluster.kill(3);
    for node in cluster.nodes() {
        cluster.start_node(node);
    }
    cluster.wait_ready();
    eventually("those whose time has come have run, and the others have not", || async {
        (waiting(&cluster) == 4).then_some(())
    })
    .await;
    // Counted since the nodes started.
    assert!(counted(&cluster, r#"messenger_job_runs_total{kind="check",outcome="done"}"#) >= 4.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_jobs_are_listed_retried_and_dropped_also_after_a_restore() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let place = place.path().join("backups");
    let place = place.to_str().expect("a path of text");
    let cluster = Cluster::start(Size { nodes: 1, shards: SHARDS });
    assert!(done(&jobs(&cluster, &["check", "--fail"])).contains("4 are dead"));
    let all = dead(&cluster);
    assert_eq!(all.len(), 4);
    assert!(all.iter().all(|(_, error)| error == "the test job failed as requested"), "{all:?}");
    wait::until("the gauge says so", PATIENCE, || {
        (counted(&cluster, r#"messenger_jobs_dead{kind="check"}"#) > 3.0).then_some(())
    });
    add_for_later(&cluster, 3_600).await;
    let _made = cluster.back_up(place);
    drop(cluster);

    let cluster = Cluster::restored(Size { nodes: 1, shards: SHARDS }, place);
    assert_eq!((dead(&cluster), waiting(&cluster)), (all.clone(), 4));
    let (first, _) = all.first().expect("there are four");
    // It runs again, and fails again.
    let _told = done(&jobs(&cluster, &["retry", first]));
    wait::until("it has run", PATIENCE, || {
        (counted(&cluster, r#"messenger_job_runs_total{kind="check",outcome="dead"}"#) > 0.0).then_some(())
    });
    wait::until("it is dead again", PATIENCE, || (dead(&cluster) == all).then_some(()));
    let _told = done(&jobs(&cluster, &["drop", first]));
    let again = jobs(&cluster, &["drop", first]);
    assert!(
        !again.status.success() && String::from_utf8_lossy(&again.stderr).contains("no dead job with this id"),
        "{again:?}"
    );
    assert_eq!(dead(&cluster).len(), 3);
    let _told = done(&jobs(&cluster, &["drop", "--kind", "check"]));
    assert_eq!((dead(&cluster).len(), waiting(&cluster)), (0, 4));
}
