//! Tests of continuous backups: files, outages of the backup location, erasure, moves and gaps.

use super::backup::metric;
use super::backup_files::{download, run, stdout, upload};
use jiff::Timestamp;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text};
use messenger_tests::files::below;
use messenger_tests::wait;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

const SINGLE: Size = Size { nodes: 1, shards: 1 };

fn wait_for_failures(cluster: &Cluster, count: f64) {
    let failures = || metric(cluster, 1, "messenger_backup_log_failures_total");
    let expected = failures() + count;
    wait::until("shipments fail", wait::PATIENCE, || (failures() >= expected).then_some(()));
}

/// A backup location whose folder for the log is a symbolic link, so that it can become unusable in one step.
struct Location {
    directory: tempfile::TempDir,
    place: String,
}

impl Location {
    fn new() -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let [root, usable, unusable] = ["backups", "usable", "unusable"].map(|name| directory.path().join(name));
        fs::create_dir(&root).and(fs::create_dir(usable)).and(fs::write(unusable, "")).expect("it is writable");
        let location = Self { directory, place: root.display().to_string() };
        location.link("usable");
        location
    }

    fn link(&self, target: &str) {
        let [target, new] = [target, "link"].map(|name| self.directory.path().join(name));
        std::os::unix::fs::symlink(target, &new).expect("the directory is writable");
        fs::rename(new, Path::new(&self.place).join("log")).expect("the directory is writable");
    }
}

/// A cluster whose erasure purges each log about a second after a restart.
fn erasing(size: Size) -> Cluster {
    let cluster = Cluster::start(size);
    for node in cluster.nodes() {
        let _reloaded = cluster.reload(node, |config| {
            config["limits"].as_table_mut().expect("a table").insert("erase_every_seconds".into(), 1.into());
        });
    }
    cluster
}

fn wait_for_erasure(cluster: &Cluster, place: &str) {
    let start = Timestamp::now();
    wait::until("erasure has had three rounds", wait::PATIENCE, || {
        cluster.restorable(place).pop().filter(|(_, to)| to.duration_since(start).as_secs() >= 3)
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_moved_by_snapshot_ships_its_last_entries() {
    let (location, cluster) = (Location::new(), erasing(Size { nodes: 3, shards: 1 }));
    let place = location.place.as_str();
    let _reduced = cluster.does(1, &["replicas", "1", "--single-copy", "--wait"]);
    cluster.back_up_continuously(place, "");
    wait_for_erasure(&cluster, place);

    location.link("unusable");
    let _thread = cluster.device(1, "ann", "phone").one_to_one("bob").await;
    let source = wait::until("the shard has a leader", wait::PATIENCE, || cluster.leader_of(1, 0));
    let _drained = cluster.does(1, &["drain", &source.to_string(), "--wait"]);
    wait_for_failures(&cluster, 6.0);
    assert_eq!(cluster.ready_status(source), Some(200));
    location.link("usable");
    cluster.wait_shipped(place);
    assert_eq!(cluster.restorable(place).len(), 1);
    assert!(cluster.backup(&["verify", place], &Vec::new()).status.success());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_outage_loses_nothing_and_a_gap_is_closed_by_a_new_backup() {
    let (location, cluster) = (Location::new(), erasing(SINGLE));
    let place = location.place.as_str();
    let early = upload(&cluster.device(1, "ann", "phone"), b"in the backup").await;
    cluster.back_up_continuously(place, "files = true");
    let ann = cluster.device(1, "ann", "phone");
    let thread = ann.one_to_one("bob").await;

    // Sends continue during the outage. The restart makes erasure purge the log, which must wait for the shipment.
    location.link("unusable");
    let first = text(&ann.send(&thread, "during the outage").await, "id");
    let late = upload(&ann, b"in the log").await;
    // The new shard takes nearly all slots, and so the files.
    cluster.split_at(0, 1).await;
    let during_outage = Timestamp::now().to_string();
    cluster.kill(1);
    cluster.restart(1);
    wait_for_failures(&cluster, 4.0);
    location.link("usable");
    cluster.wait_shipped(place);
    let second = text(&cluster.device(1, "ann", "tablet").send(&thread, "before a shutdown").await, "id");
    cluster.terminate(1);
    cluster.wait_gone(1);
    assert_eq!(cluster.restorable(place).len(), 1);
    assert!(cluster.backup(&["verify", place], &Vec::new()).status.success());
    let verified = cluster.messenger(&["backup", "verify", place]);
    assert!(String::from_utf8_lossy(&verified.stdout).contains("the log that follows it is intact"), "{verified:?}");

    for (time, messages) in [(during_outage.as_str(), vec![first.clone()]), ("latest", vec![first, second])] {
        let restored = Cluster::restored_at(SINGLE, place, time);
        let ann = restored.device(1, "ann", "phone");
        assert_eq!(ids(&ann.history(&thread).await), messages, "at {time}");
        assert_eq!(download(&ann, &early).await.expect("the file is restored"), "in the backup");
        assert_eq!(download(&ann, &late).await.expect("the file is restored"), "in the log");
        assert!(run(&restored, &["restore", place, "--at", time]).status.success());
        assert_eq!(run(&restored, &["restore", place, "--at", "2020-01-01 00:00"]).status.code(), Some(9));
        let repeated = run(&restored, &["restore", place, "--at", "latest"]);
        assert_eq!(
            String::from_utf8_lossy(&repeated.stderr).contains("but the log reaches"),
            time != "latest",
            "{repeated:?}"
        );
    }

    // The location loses the log, whose entries erasure has purged from the node.
    cluster.start_node(1);
    cluster.wait_ready();
    wait_for_erasure(&cluster, place);
    cluster.kill(1);
    for path in below(&location.directory.path().join("usable")) {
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

fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    below(directory).into_iter().map(|path| (path.clone(), fs::read(path).expect("the file is readable"))).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_repeated_restore_keeps_its_relative_time_and_only_reads_the_location() {
    let [backups, unmounted] = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
    let (place, cluster) = (backups.path().to_str().expect("a UTF-8 path"), Cluster::start(SINGLE));
    cluster.back_up_continuously(place, "");
    let target = Cluster::restored(SINGLE, place);
    target.reset_for_restore();
    let restore = |from: &Path| run(&target, &["restore", &from.to_string_lossy(), "--at", "1 second ago"]);
    let wait_until_older = || {
        let sent = Timestamp::now();
        wait::until("the log is a second past the message", wait::PATIENCE, || {
            cluster.restorable(place).pop().filter(|(_, to)| to.duration_since(sent).as_millis() > 1_100)
        });
    };
    let ann = cluster.device(1, "ann", "phone");
    let thread = ann.one_to_one("bob").await;
    let kept = text(&ann.send(&thread, "before the first run").await, "id");
    wait_until_older();
    let failed = restore(unmounted.path());
    assert!(String::from_utf8_lossy(&failed.stderr).contains("no backup found"), "{failed:?}");
    let _later = ann.send(&thread, "after the first run").await;
    wait_until_older();
    cluster.kill(1);

    let before = contents(backups.path());
    stdout(&restore(backups.path()));
    target.wait_ready();
    assert_eq!(ids(&target.device(1, "ann", "phone").history(&thread).await), [kept]);
    assert_eq!(contents(backups.path()), before);
}
