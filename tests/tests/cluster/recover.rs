//! Tests of `messenger recover`: the fallback to a backup, its refusals, and the data of earlier releases.

use super::cold_history::{conversation, offload};
use messenger_proto::slot::Slot;
use messenger_tests::cluster::{Cluster, Size, binary};
use messenger_tests::device::{Device, ids, number, text};
use messenger_tests::{released, wait};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

const SINGLE: Size = Size { nodes: 1, shards: 4 };

/// Runs the command in a directory, without a terminal.
fn recover(directory: &Path, arguments: &str) -> Output {
    let mut command = Command::new(binary::messenger());
    command.args(["recover", "--output", "json"]).args(arguments.split(' ')).current_dir(directory);
    command.output().expect("the binary starts")
}

fn shards(output: &Output) -> Vec<Value> {
    assert!(output.status.success(), "{output:?}");
    let result: Value = serde_json::from_slice(&output.stdout).expect("the output is JSON");
    result["shards"].as_array().expect("a list").clone()
}

fn assert_fails(output: &Output, status: i32, reason: &str) {
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(status) && errors.contains(reason), "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shard_without_a_survivor_comes_from_the_backup_or_starts_empty() {
    let old = Cluster::start(Size { nodes: 4, shards: 4 });
    let (home, table, ann) = (old.data(), old.slot_table().await, old.device(1, "ann", "phone"));
    let mut threads = BTreeMap::new();
    while threads.len() < 4 {
        let thread = ann.group("group", &["ben"]).await;
        threads.insert(table.shard_of(Slot::of_thread(thread.parse().expect("a thread id"))), thread);
    }
    let mut files = Vec::new();
    for thread in threads.values() {
        files.push(ann.send_file(thread, thread).await);
    }
    assert!(old.backup(&["create", "data/backups", "--files"], &Vec::new()).status.success());
    let mut later = Vec::new();
    for thread in threads.values() {
        later.push(number(&ann.send(thread, "after the backup").await, "seq"));
    }
    wait::eventually("all replicas have applied the same entries", async || {
        let is_level =
            |shard: &Value| (1..3).all(|n| shard["replicas"][n]["applied"] == shard["replicas"][0]["applied"]);
        old.overview(1).await["shards"].as_array()?.iter().all(is_level).then_some(())
    })
    .await;
    old.nodes().for_each(|node| old.kill(node));

    assert_fails(&recover(&home, "node-1 --dry-run"), 2, "does not contain a node's data");
    assert_fails(&recover(&home, "node-1/data --to partial --yes"), 2, "--allow-missing-shards");
    assert_fails(&recover(&home, "node-1/data --to partial --fallback backups"), 2, "--yes");
    let majority = shards(&recover(&home, "node-1/data node-2/data node-4/data --to partial --dry-run"));
    assert!(majority.iter().all(|shard| shard["complete"] == true) && !home.join("partial").exists());

    // File storage is lost too, so the files come from the backup.
    let plan = shards(&recover(&home, "node-1/data --fallback backups --to backups --yes"));
    assert_eq!(plan.iter().filter(|shard| shard["source"] == "backup").count(), 1, "{plan:?}");
    let new = Cluster::restored(SINGLE, &home.join("backups").to_string_lossy());
    let ben = new.device(1, "ben", "phone");
    for (shard, thread) in threads.values().enumerate() {
        assert_eq!(ben.history(thread).await.len(), if plan[shard]["source"] == "node" { 2 } else { 1 });
        assert_eq!(ben.get(&files[shard]).await.body, *thread);
        assert!(number(&ben.send(thread, "next").await, "seq") > later[shard]);
    }

    let _plan = shards(&recover(&home, "node-1/data --to partial --allow-missing-shards --yes"));
    let restore = |place: &str| {
        new.reset_for_restore();
        new.messenger(&["restore", &home.join(place).to_string_lossy()])
    };
    assert!(restore("partial").status.success());
    new.wait_ready();
    let ben = new.device(1, "ben", "phone");
    for (shard, thread) in threads.values().enumerate() {
        let status = ben.get(&format!("/v1/threads/{thread}")).await.status;
        assert_eq!(status.as_u16(), if plan[shard]["source"] == "node" { 200 } else { 404 });
    }

    new.kill(1);
    let other = new.node_directory(1).join("data").to_string_lossy().into_owned();
    assert_fails(&recover(&home, &format!("node-1/data {other} --dry-run")), 5, "belongs to cluster");
    assert_fails(&recover(&home, &format!("{other} --fallback backups --dry-run")), 5, "no backup of this cluster");
    assert_fails(&recover(&home, &format!("{other} --reuse-media media --dry-run")), 5, "not the file storage");
    let _plan = shards(&recover(&home, &format!("{other} --to again --yes")));
    assert_fails(&restore("again"), 9, "new cluster.id");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_directory_of_each_release_is_recovered_with_its_messages_and_files() {
    for release in released::ALL {
        let directory = tempfile::tempdir().expect("a temporary directory");
        released::unpack(release, "data", directory.path());
        let home = directory.path().join("data");
        let media = if release == released::FIRST { "" } else { " --media media" };
        let _plan = shards(&recover(&home, &format!("node-2/data --to recovered --yes{media}")));
        let keys = fs::read(home.join("keys/dev.json")).expect("the cluster has keys");
        let new = Cluster::restored_with_keys(SINGLE, &home.join("recovered").to_string_lossy(), &keys);
        let recorded = fs::read(released::folder(release).join("answers.json")).expect("responses were recorded");
        let recorded: Vec<Value> = serde_json::from_slice(&recorded).expect("they are JSON");
        let (mut messages, mut accounts) = (0, BTreeMap::<&str, Device>::new());
        for row in recorded.iter().filter(|row| row["until"].is_null()) {
            let (login, path) = (row["login"].as_str(), text(row, "path"));
            if let Some(name) = login.filter(|name| !accounts.contains_key(name)) {
                accounts.insert(name, super::released::sign_in(&new, name).await);
            }
            let device = match login {
                Some(name) => accounts[name].at(new.client_addr(1)),
                None => new.device(1, &text(row, "user"), "phone"),
            };
            if let Some(expected) = row["answer"]["messages"].as_array() {
                let found = device.get(&path).await.expect(200);
                assert_eq!(ids(found["messages"].as_array().expect("a list")), ids(expected), "{release} {path}");
                messages += expected.len();
            } else if row["base64"].is_string() {
                assert_eq!(device.get(&path).await.status, 200, "{release} {path}");
            }
        }
        assert!(messages > 0, "{release}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_counts_cold_messages_without_a_source_and_becomes_the_latest_state() {
    let old = Cluster::start(SINGLE);
    let (home, config) = (old.data(), fs::read(old.config(1)).expect("the configuration is readable"));
    let place = home.join("backups").display().to_string();
    old.back_up_continuously(&place, "");
    // The log ends before the first message.
    old.kill_and_expire_lease(1, place.as_ref());
    fs::write(old.config(1), config).expect("the configuration is writable");
    old.restart(1);
    let (thread, history) = conversation(&old.device(1, "ann", "phone"), "apple").await;
    offload(&old, 2);
    old.kill(1);

    let missing = |arguments: &str| -> Vec<u64> {
        let plan = shards(&recover(&home, arguments));
        plan.iter().filter(|shard| shard["complete"] == false).map(|shard| number(shard, "missing_messages")).collect()
    };
    assert_eq!(missing("node-1/data --dry-run"), [2]);
    assert!(missing("node-1/data --media media --to backups --yes").is_empty());
    let new = Cluster::restored_at(SINGLE, &place, "latest");
    assert_eq!(new.device(1, "ann", "phone").history(&thread).await, history);
}
