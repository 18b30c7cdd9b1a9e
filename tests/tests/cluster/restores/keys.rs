//! Nodes with only a public key, and credentials that can neither delete nor overwrite.

use super::super::backup_files::{download, parsed, stdout, upload};
use jiff::Timestamp;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text};
use messenger_tests::s3::{APPEND_ONLY_KEY_ID, BUCKET, S3};
use messenger_tests::wait;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const SIZE: Size = Size { nodes: 1, shards: 2 };

/// Copies the objects of a bucket into a directory, and returns the backup location there.
fn export(store: &S3, directory: &Path) -> String {
    for (name, (content, _)) in &store.contents().objects {
        let file = directory.join(name);
        fs::create_dir_all(file.parent().expect("it has a folder")).expect("the directory is writable");
        fs::write(file, content).expect("the directory is writable");
    }
    directory.join("b").display().to_string()
}

fn assert_dev_rejects(place: &str, key_file: &str) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let mut dev = std::process::Command::new(messenger_tests::cluster::binary::messenger());
    dev.args(["dev", "--restore", place, "--key-file", key_file, "--data"]).arg(&data);
    let output = dev.output().expect("the command runs");
    assert_eq!((output.status.code(), data.exists()), (Some(2), false), "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn protected_backups_survive_a_key_change_and_are_pruned_elsewhere() {
    let store = S3::start().await;
    let (on_host, mut on_node) = (store.environment(), store.environment());
    on_node[1].1 = APPEND_ONLY_KEY_ID.into();
    let (cluster, place) = (Cluster::start_with(SIZE, |_| on_node.clone()), format!("s3://{BUCKET}/b"));
    let path = |name: &str| cluster.directory().join(name).display().to_string();
    let write_keys = |file: &str, keys: &[&str]| {
        let keys: Vec<_> = keys.iter().map(|key| fs::read_to_string(path(key)).expect("keygen wrote it")).collect();
        fs::write(file, keys.concat()).expect("the directory is writable");
    };
    let (public, secret) = (path("public"), path("secret"));
    for key in ["old", "new"] {
        stdout(&cluster.messenger(&["backup", "keygen", &path(key)]));
    }
    write_keys(&public, &["old.pub"]);
    write_keys(&secret, &["new", "old"]);
    let as_node =
        |command: &[&str]| cluster.backup(&[command, &[place.as_str(), "--key-file", &public]].concat(), &on_node);
    let as_host =
        |command: &[&str]| cluster.backup(&[command, &[place.as_str(), "--key-file", &secret]].concat(), &on_host);
    let wait_shipped = || {
        let now = Timestamp::now();
        wait::until("the log is shipped, and no backup is running", wait::PATIENCE, || {
            let listed: Value = serde_json::from_slice(&as_node(&["list"]).stdout).ok()?;
            let end: Timestamp = listed["windows"].as_array()?.last()?["to"].as_str()?.parse().ok()?;
            let has_ended = store.contents().objects.keys().any(|name| name.rsplit('.').next() == Some("end"));
            (end > now && has_ended).then_some(listed)
        })
    };

    let early = upload(&cluster.device(1, "ann", "phone"), b"in the first backup").await;
    cluster.kill(1);
    let config = fs::read_to_string(cluster.config(1)).expect("the file is readable");
    let section =
        format!("place = '{place}'\nkey_file = '{public}'\noperator = '../keys/dana'\ncontinuous_seconds = 1");
    fs::write(cluster.config(1), format!("{config}\n[backup]\n{section}\n")).expect("the file is writable");
    let mut check = std::process::Command::new(messenger_tests::cluster::binary::messenger());
    check.args(["config", "check", "--connect", "--config"]).arg(cluster.config(1)).envs(on_node.clone());
    assert!(stdout(&check.output().expect("the command runs")).contains("denies deletions"));
    cluster.restart(1);
    let ann = cluster.device(1, "ann", "tablet");
    let thread = ann.one_to_one("bob").await;
    let first = text(&ann.send(&thread, "with the old key").await, "id");
    wait_shipped();

    cluster.kill(1);
    write_keys(&public, &["new.pub", "old.pub"]);
    cluster.restart(1);
    let backup = parsed(&as_node(&["create"]));
    assert_eq!(backup["written_file_bytes"], 19, "no copy is shared between keys");
    let ann = cluster.device(1, "ann", "laptop");
    let late = upload(&ann, b"in the log").await;
    let second = text(&ann.send(&thread, "with the new key").await, "id");
    let listed = wait_shipped();
    assert!(listed["windows"].as_array().is_some_and(|windows| windows.len() == 1), "{listed}");
    assert_ne!(listed["backups"][0]["key"], backup["key"]);
    for command in [&["verify"][..], &["prune", "--keep", "1"]] {
        assert_eq!(as_node(command).status.code(), Some(2), "{command:?}");
    }
    cluster.terminate(1);
    cluster.wait_gone(1);

    assert_eq!(parsed(&as_host(&["prune", "--keep", "1"]))["backups"], json!([]), "the newer backup could be forged");
    let pruned = parsed(&as_host(&["prune", "--keep", "1", "--keep-days", "0"]));
    assert_eq!((&pruned["backups"][0], &pruned["warnings"]), (&listed["backups"][0]["backup_id"], &json!([])));
    assert_eq!(parsed(&as_host(&["verify"]))["needed_keys"][0], backup["key"]);
    let copy = tempfile::tempdir().expect("a temporary directory");
    let copied = export(&store, copy.path());
    assert_dev_rejects(&copied, &public);
    let restored = Cluster::restored_encrypted(SIZE, &copied, &secret);
    let ann = restored.device(1, "ann", "phone");
    assert_eq!(ids(&ann.history(&thread).await), [first, second]);
    assert_eq!(download(&ann, &early).await.expect("the file is restored"), "in the first backup");
    assert_eq!(download(&ann, &late).await.expect("the file is restored"), "in the log");
}
