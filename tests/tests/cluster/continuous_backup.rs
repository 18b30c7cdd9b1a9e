//! Tests of continuous backups: files, outages of the backup location, erasure and gaps.

use super::backup::metric;
use super::backup_files::{download, run, upload};
use jiff::Timestamp;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text};
use messenger_tests::files::below;
use messenger_tests::wait;
use std::fs;
use std::path::Path;

const SINGLE: Size = Size { nodes: 1, shards: 1 };

fn wait_for_failures(cluster: &Cluster, count: f64) {
    let failures = || metric(cluster, 1, "messenger_backup_log_failures_total");
    let expected = failures() + count;
    wait::until("shipments fail", wait::PATIENCE, || (failures() >= expected).then_some(()));
}

/// Points the log's folder, which is a symbolic link, at a directory or at a file that makes it unusable.
fn link(place: &str, target: &Path) {
    let new = format!("{place}.new");
    std::os::unix::fs::symlink(target, &new).expect("the directory is writable");
    fs::rename(new, place).expect("the directory is writable");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_outage_loses_nothing_and_a_gap_is_closed_by_a_new_backup() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let [root, usable, unusable] = ["backups", "usable", "unusable"].map(|name| directory.path().join(name));
    fs::create_dir(&root).and(fs::create_dir(&usable)).and(fs::write(&unusable, "")).expect("it is writable");
    let place = root.to_str().expect("a UTF-8 path");
    let log = format!("{place}/log");
    link(&log, &usable);
    let cluster = Cluster::start(SINGLE);
    let _reloaded = cluster.reload(1, |config| {
        let limits = config.entry("limits").or_insert_with(|| toml::Table::new().into());
        limits.as_table_mut().expect("a table").insert("erase_every_seconds".into(), 1.into());
    });
    let early = upload(&cluster.device(1, "ann", "phone"), b"in the backup").await;
    cluster.back_up_continuously(place, "files = true");
    let ann = cluster.device(1, "ann", "phone");
    let thread = ann.one_to_one("bob").await;

    // Sends continue during the outage. The restart makes erasure purge the log, which must wait for the shipment.
    link(&log, &unusable);
    let first = text(&ann.send(&thread, "during the outage").await, "id");
    let late = upload(&ann, b"in the log").await;
    // The new shard takes nearly all slots, and so the files.
    cluster.split_at(0, 1).await;
    let during_outage = Timestamp::now().to_string();
    cluster.restart(1);
    cluster.wait_ready();
    wait_for_failures(&cluster, 4.0);
    link(&log, &usable);
    cluster.wait_shipped(place);
    let second = text(&cluster.device(1, "ann", "tablet").send(&thread, "before a shutdown").await, "id");
    cluster.terminate(1);
    cluster.wait_gone(1);
    assert_eq!(cluster.restorable(place).len(), 1);
    assert!(cluster.backup(&["verify", place], &Vec::new()).status.success());

    for (time, messages) in [(during_outage.as_str(), vec![first.clone()]), ("latest", vec![first, second])] {
        let restored = Cluster::restored_at(SINGLE, place, time);
        let ann = restored.device(1, "ann", "phone");
        assert_eq!(ids(&ann.history(&thread).await), messages, "at {time}");
        assert_eq!(download(&ann, &early).await.expect("the file is restored"), "in the backup");
        assert_eq!(download(&ann, &late).await.expect("the file is restored"), "in the log");
        assert!(run(&restored, &["restore", place, "--at", time]).status.success());
        assert_eq!(run(&restored, &["restore", place, "--at", "2020-01-01 00:00"]).status.code(), Some(9));
    }

    // The location loses the log, whose entries erasure has purged from the node.
    cluster.start_node(1);
    cluster.wait_ready();
    let start = Timestamp::now();
    wait::until("erasure has had three rounds", wait::PATIENCE, || {
        cluster.restorable(place).pop().filter(|(_, to)| to.duration_since(start).as_secs() >= 3)
    });
    cluster.kill(1);
    for path in below(&usable) {
        fs::remove_file(path).expect("the file exists");
    }
    cluster.start_node(1);
    cluster.wait_ready();
    cluster.wait_shipped(place);
    assert!(cluster.log(1).contains("the shipped log does not continue from the newest backup"));
    let rejected = run(&cluster, &["restore", place, "--at", &during_outage]);
    let error = String::from_utf8_lossy(&rejected.stderr);
    assert!(rejected.status.code() == Some(2) && error.contains("the restorable times are"), "{rejected:?}");
}
