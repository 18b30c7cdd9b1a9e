//! Tests of reading a bucket as it was, and of the audit log in backups.

use super::super::backup_files::{parsed, run, stdout};
use jiff::Timestamp;
use messenger_tests::cluster::{Cluster, Size, binary};
use messenger_tests::device::{ids, text};
use messenger_tests::files::below;
use messenger_tests::s3::{BUCKET, S3};
use messenger_tests::wait;
use serde_json::Value;
use std::fs;
use std::process::{Command, Output};

const SINGLE: Size = Size { nodes: 1, shards: 1 };

#[track_caller]
fn assert_exits(output: &Output, status: i32, cause: &str) {
    let has_cause = String::from_utf8_lossy(&output.stderr).contains(cause);
    assert!(output.status.code() == Some(status) && has_cause, "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_as_of_a_time_ignores_later_overwrites_deletions_and_forgeries() {
    let store = S3::start().await;
    let cluster = Cluster::start_with(SINGLE, |_| store.environment());
    let (place, environment) = (format!("s3://{BUCKET}/b"), store.environment());
    let backup = |arguments: &[&str]| cluster.backup(arguments, &environment);
    assert_exits(&backup(&["list", &place, "--as-of", "1m"]), 2, "does not have versioning");
    assert_exits(&backup(&["list", ".", "--as-of", "1m"]), 2, "only a bucket keeps versions");
    store.contents().versions = Some(Vec::new());
    let ann = cluster.device(1, "ann", "phone");
    let thread = ann.one_to_one("bob").await;
    let kept = text(&ann.send(&thread, "before the intrusion").await, "id");
    let made = parsed(&backup(&["create", &place]));
    let time = Timestamp::now().to_string();

    let _later = ann.send(&thread, "after the intrusion").await;
    stdout(&backup(&["create", &place]));
    let keys: Vec<String> = store.contents().objects.keys().cloned().collect();
    for (index, key) in keys.iter().enumerate() {
        // Four versions do not fit on one page.
        for content in [Some(&b"forged"[..]), None, Some(&b"again"[..])].into_iter().take(index % 3 + 1) {
            store.contents().replace(key, content);
        }
    }
    store.contents().replace("b/encryption.age", Some(b"forged"));
    store.contents().replace("b/backups/7ZZZZZZZZZZZZZZZZZZZZZZZZZ.json", Some(b"forged"));
    assert!(!backup(&["verify", &place]).status.success());

    let verified = parsed(&backup(&["verify", &place, "--as-of", &time]));
    assert_eq!((&verified["backup_id"], verified["backups"].as_u64()), (&made["backup_id"], Some(1)));
    assert_eq!(verified["intact"], true);
    assert!(stdout(&backup(&["audit", &place, "--as-of", &time, "--user", "ann"])).contains("/v1/threads"));
    for command in [&["create"][..], &["prune", "--keep", "1"]] {
        assert_exits(
            &backup(&[command, &[place.as_str(), "--as-of", time.as_str()][..]].concat()),
            2,
            "do not change the location",
        );
    }

    cluster.reset_for_restore();
    let admin = format!("http://{}", cluster.admin_addr(1));
    let restore = |time: &str| {
        let mut variables = environment.clone();
        variables.push(("MESSENGER_HOME", cluster.data().into()));
        let mut command = Command::new(binary::messenger());
        command.args(["restore", &place, "--admin", &admin, "--as-of", time]).envs(variables);
        command.output().expect("the binary starts")
    };
    let restored = restore(&time);
    assert_exits(&restored, 0, &format!("messenger backup audit '{place}' --since 2"));
    cluster.wait_ready();
    cluster.confirm_restore();
    assert_eq!(ids(&cluster.device(1, "ann", "phone").history(&thread).await), [kept]);
    assert_exits(&restore(&time), 0, "nothing was changed");
    assert_exits(&restore("2020-01-01T00:00Z"), 9, "began with --as-of");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_scheduled_backups_ships_each_audit_record_once() {
    let (cluster, directory) = (Cluster::start(SINGLE), tempfile::tempdir().expect("a temporary directory"));
    let place = directory.path().to_str().expect("a UTF-8 path");
    let thread = cluster.device(1, "ann", "phone").one_to_one("bob").await;
    cluster.terminate(1);
    cluster.wait_gone(1);
    let config = fs::read_to_string(cluster.config(1)).expect("the file is readable");
    let section = format!(
        "place = '{place}'\nevery_seconds = 8\ncontinuous = false\ncontinuous_seconds = 1\noperator = '../keys/dana'"
    );
    fs::write(cluster.config(1), format!("{config}\n[backup]\n{section}\n")).expect("the file is writable");
    cluster.restart(1);
    let stored = |filters: &[&str]| stdout(&cluster.backup(&[&["audit", place][..], filters].concat(), &Vec::new()));
    wait::until("the earlier records are shipped", wait::PATIENCE, || {
        (!stored(&["--user", "ann"]).is_empty()).then_some(())
    });
    wait::until("a backup exists", wait::PATIENCE, || {
        cluster.backup(&["verify", place], &Vec::new()).status.success().then_some(())
    });

    // The node ships this record when it stops, and continues after it.
    let _sent = cluster.device(1, "ann", "phone").send(&thread, "before a shutdown").await;
    cluster.terminate(1);
    cluster.wait_gone(1);
    let shipped = stored(&["--user", "ann"]);
    cluster.restart(1);
    assert_eq!(shipped, stdout(&run(&cluster, &["audit", "--user", "ann", "--output", "json"])));
    wait::until("the query's record is shipped", wait::PATIENCE, || stored(&[]).contains("/admin/audit").then_some(()));
    cluster.terminate(1);
    cluster.wait_gone(1);
    let records = stored(&[]);
    let records = records.lines().map(|line| serde_json::from_str::<Value>(line).expect("a record"));
    let numbers: Vec<u64> = records.filter(|it| it["log"] == "writes").filter_map(|it| it["n"].as_u64()).collect();
    assert!(numbers.len() > 3 && numbers.iter().copied().eq(1..=numbers.len() as u64), "{numbers:?}");

    let is_audit = |path: &std::path::PathBuf| path.parent().is_some_and(|folder| folder.ends_with("1-writes"));
    let object = below(directory.path()).into_iter().filter(is_audit).min().expect("an object");
    fs::write(object, "modified content").expect("the file is writable");
    for command in ["verify", "audit"] {
        assert_exits(&cluster.backup(&[command, place], &Vec::new()), 6, "audit records are damaged");
    }
}
