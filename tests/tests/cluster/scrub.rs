//! Tests of the scrubber, as an operator sees it.

use super::backup_files::{download, run, stdout, upload};
use super::cold_history::{conversation, offload};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::number;
use messenger_tests::files::below;
use messenger_tests::wait;
use serde_json::Value;
use std::fs;

/// Runs `cluster scrub`, checks its exit status, and returns its output.
fn scrub(cluster: &Cluster, options: &[&str], exit: i32) -> Value {
    let command = ["cluster", "scrub", "--wait", "--timeout", "60s", "--output", "json"];
    let output = run(cluster, &[&command, options].concat());
    assert_eq!(output.status.code(), Some(exit), "{output:?}");
    serde_json::from_slice(&output.stdout).expect("the output is JSON")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damage_is_reported_without_a_backup_and_repaired_with_one() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let backups = tempfile::tempdir().expect("a temporary directory");
    let (place, media) = (backups.path().to_str().expect("a UTF-8 path"), cluster.data().join("media"));
    let ann = cluster.device(1, "ann", "phone");
    let (file, (thread, history)) = (upload(&ann, b"original").await, conversation(&ann, "apple").await);
    offload(&cluster, 2);
    // The node does not know this location yet.
    stdout(&cluster.backup(&["create", "--files", place], &Vec::new()));

    fs::remove_file(below(&media.join("history")).remove(0)).expect("the segment exists");
    fs::write(below(&media.join("assets")).remove(0), "modified").expect("the file is writable");
    let found = scrub(&cluster, &["--now"], 6);
    assert_eq!((number(&found, "damaged_segments"), number(&found, "damaged_files")), (1, 1), "{found}");
    assert!(cluster.does(1, &["status"]).contains("Stored data is damaged"));
    assert!(cluster.told(1, "/v1/cluster/overview").contains("Stored data is damaged"));
    wait::until("the metric shows the damage", wait::PATIENCE, || {
        cluster.told(1, "/metrics").contains("messenger_scrub_damaged_objects{kind=\"segment\"} 1").then_some(())
    });

    cluster.kill(1);
    let config = fs::read_to_string(cluster.config(1)).expect("the configuration is readable");
    let config = format!("{config}\n[backup]\nplace = '{place}'\nevery_seconds = 0\n");
    fs::write(cluster.config(1), config).expect("the configuration is writable");
    cluster.restart(1);
    assert_eq!(scrub(&cluster, &[], 6)["problems"], found["problems"], "findings survive a restart");

    let repaired = scrub(&cluster, &["--now"], 0);
    assert_eq!(number(&repaired["pass"], "repaired"), 2, "{repaired}");
    assert_eq!(repaired["last_complete_at"], repaired["pass"]["finished_at"]);
    cluster.status_when(1, "a time is restorable", |status| status["scrub"]["restorable"]["newest"].is_string());
    let ann = cluster.device(1, "ann", "phone");
    assert_eq!(ann.history(&thread).await, history);
    assert_eq!(download(&ann, &file).await.expect("the file is readable"), "original");
}
