//! Tests of the scrubber, as an operator sees it.

use super::backup_files::{download, parsed, run, stdout, upload};
use super::cold_history::{conversation, offload};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{number, text};
use messenger_tests::files::below;
use messenger_tests::wait;
use serde_json::{Value, json};
use std::fs;

/// Runs `cluster scrub`, checks its exit status, and returns its output.
fn scrub(cluster: &Cluster, options: &[&str], exit: i32) -> Value {
    let command = ["cluster", "scrub", "--wait", "--timeout", "60s", "--output", "json"];
    let output = run(cluster, &[&command, options].concat());
    assert_eq!(output.status.code(), Some(exit), "{output:?}");
    serde_json::from_slice(&output.stdout).expect("the output is JSON")
}

/// Adds sections to the configuration of the only node, and restarts it.
fn configure(cluster: &Cluster, sections: &str) {
    cluster.kill(1);
    let config = fs::read_to_string(cluster.config(1)).expect("the configuration is readable");
    fs::write(cluster.config(1), format!("{config}\n{sections}\n")).expect("the configuration is writable");
    cluster.restart(1);
}

fn wait_for_metric(cluster: &Cluster, line: &str) {
    wait::until(line, wait::PATIENCE, || cluster.told(1, "/metrics").lines().any(|it| it == line).then_some(()));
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
    wait_for_metric(&cluster, "messenger_scrub_damaged_objects{kind=\"segment\"} 1");

    configure(&cluster, &format!("[backup]\nplace = '{place}'\nevery_seconds = 0"));
    assert_eq!(scrub(&cluster, &[], 6)["problems"], found["problems"], "findings survive a restart");

    let repaired = scrub(&cluster, &["--now"], 0);
    assert_eq!(number(&repaired["pass"], "repaired"), 2, "{repaired}");
    assert_eq!(repaired["last_complete_at"], repaired["pass"]["finished_at"]);
    cluster.status_when(1, "a time is restorable", |status| status["scrub"]["restorable"]["newest"].is_string());
    let ann = cluster.device(1, "ann", "phone");
    assert_eq!(ann.history(&thread).await, history);
    assert_eq!(download(&ann, &file).await.expect("the file is readable"), "original");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_read_is_reported_without_a_pass() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let (ann, media) = (cluster.device(1, "ann", "phone"), cluster.data().join("media"));
    let (file, (thread, _)) = (upload(&ann, b"original").await, conversation(&ann, "apple").await);
    offload(&cluster, 2);
    let (segment, part) = (below(&media.join("history")).remove(0), below(&media.join("assets")).remove(0));
    let content = fs::read(&segment).expect("the segment is readable");
    fs::remove_file(&segment).and(fs::write(&part, "modified")).expect("the store is writable");
    // A restart empties the cache of blocks.
    configure(&cluster, "");

    let ann = cluster.device(1, "ann", "phone");
    let _old = ann.get(&format!("/v1/threads/{thread}/messages")).await;
    let downloaded = download(&ann, &file).await;
    cluster.status_when(1, "both reads are reported", |status| {
        let scrub = &status["scrub"];
        scrub["damaged_segments"] == 1 && scrub["damaged_files"] == 1
    });
    assert_eq!(downloaded, None);
    wait_for_metric(&cluster, "messenger_scrub_damaged_objects{kind=\"segment\"} 1");
    assert!(scrub(&cluster, &[], 6)["pass"].is_null());

    fs::write(&segment, content).and(fs::write(&part, "original")).expect("the store is writable");
    scrub(&cluster, &["--now", "--quick"], 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_that_vanishes_is_reported_and_one_that_is_pruned_or_deleted_is_not() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let backups = tempfile::tempdir().expect("a temporary directory");
    let place = backups.path().to_str().expect("a UTF-8 path");
    configure(&cluster, &format!("[backup]\nplace = '{place}'\nevery_seconds = 0\ncontinuous = false"));
    let create = |_| text(&parsed(&cluster.backup(&["create", place], &Vec::new())), "backup_id");
    let ids: Vec<String> = (0..4).map(create).collect();
    for folder in ["backups", "chunks", "running"] {
        fs::write(backups.path().join(folder).join(".DS_Store"), "").expect("the location is writable");
    }
    stdout(&cluster.messenger(&["backup", "prune", place, "--keep", "3"]));
    stdout(&cluster.messenger(&["backup", "delete", place, "--backup", &ids[1]]));
    fs::remove_file(backups.path().join(format!("backups/{}.json", ids[3]))).expect("the manifest exists");

    let found = scrub(&cluster, &["--now", "--quick"], 6);
    assert_eq!(found["backups"], json!({"expected": 2, "missing": [ids[3]], "missing_log": []}));
    assert_eq!(found["budget"]["monthly_bytes"], 100_u64 << 30);
    assert!(cluster.does(1, &["status"]).contains("Backups have disappeared"));
    wait_for_metric(&cluster, "messenger_backup_missing{kind=\"backup\"} 1");
    assert_eq!(scrub(&cluster, &["--forget-missing"], 0)["backups"]["expected"], 1);
    wait_for_metric(&cluster, "messenger_backup_missing{kind=\"backup\"} 0");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_budget_limits_reads_across_restarts_and_existence_is_still_checked() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let ann = cluster.device(1, "ann", "phone");
    for byte in 1..=5 {
        upload(&ann, &[byte; 1_000]).await;
    }
    // With this interval, a month's whole budget is available on any day.
    configure(&cluster, "[scrub]\nevery_seconds = 2678400\nmonthly_bytes = 2500");
    let first = scrub(&cluster, &["--now", "--quick"], 0);
    assert_eq!((number(&first["budget"], "used_bytes"), number(&first["budget"], "stored_bytes")), (2_000, 5_000));
    assert!(cluster.does(1, &["status"]).contains("takes 61 days"));

    fs::remove_file(below(&cluster.data().join("media/assets")).remove(0)).expect("the part exists");
    configure(&cluster, "");
    let second = scrub(&cluster, &["--now", "--quick"], 6);
    assert_eq!((number(&second["pass"], "bytes"), number(&second, "damaged_files")), (0, 1), "{second}");
}

/// The number of scrub jobs that wait or run.
fn jobs(cluster: &Cluster) -> u64 {
    let listed = parsed(&run(cluster, &["jobs", "list", "--output", "json"]));
    let kinds = listed["kinds"].as_array().expect("a list");
    kinds.iter().find(|row| row["kind"] == "scrub").map_or(0, |row| number(row, "waiting"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pass_is_a_job_that_survives_a_restart_and_yields_to_a_new_pass() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    upload(&cluster.device(1, "ann", "phone"), &vec![1; 5 << 20]).await;
    // One step of a full pass then takes longer than `scrub` waits, and a quick pass reads nothing.
    configure(&cluster, "[scrub]\nbytes_per_second = 65536\nmonthly_bytes = 0");
    cluster.does(1, &["scrub", "--now"]);
    wait_for_metric(&cluster, "messenger_jobs_running{kind=\"scrub\"} 1");
    configure(&cluster, "");
    wait_for_metric(&cluster, "messenger_jobs_running{kind=\"scrub\"} 1");
    assert_eq!(jobs(&cluster), 1);

    let quick = scrub(&cluster, &["--now", "--quick"], 0);
    assert_eq!(number(&quick["pass"], "bytes"), 0, "{quick}");
    wait::until("no job is left", wait::PATIENCE, || (jobs(&cluster) == 0).then_some(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_location_that_fails_is_retried_and_then_skipped() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    upload(&cluster.device(1, "ann", "phone"), b"original").await;
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let place = file.path().join("backups");
    configure(&cluster, &format!("[backup]\nplace = '{}'\nevery_seconds = 0\ncontinuous = false", place.display()));

    let skipped = scrub(&cluster, &["--now"], 7);
    assert!(text(&skipped, "error").starts_with("the backups were skipped"), "{skipped}");
    assert_eq!((number(&skipped["pass"], "bytes"), &skipped["last_complete_at"]), (8, &Value::Null));
    wait_for_metric(&cluster, "messenger_job_runs_total{kind=\"scrub\",outcome=\"failed\"} 4");
}

#[test]
fn only_an_operator_starts_a_pass_until_a_restore_is_confirmed() {
    let (size, backups) = (Size { nodes: 1, shards: 1 }, tempfile::tempdir().expect("a temporary directory"));
    let [place, media] = ["backups", "media"].map(|name| backups.path().join(name).display().to_string());
    let _made = Cluster::start(size).back_up(&place);
    let cluster = Cluster::restored_with_media(size, &place, &media);
    configure(&cluster, "[scrub]\nevery_seconds = 1");
    let requested = scrub(&cluster, &["--now"], 0);
    assert!(requested["last_complete_at"].is_string(), "{requested}");
    assert_eq!(scrub(&cluster, &[], 0)["pass"], requested["pass"]);

    cluster.confirm_restore();
    cluster.status_when(1, "a scheduled pass starts", |status| status["scrub"]["pass"] != requested["pass"]);
}
