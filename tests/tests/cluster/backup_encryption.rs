//! Tests of encrypted backups, and of the keys that a restore requires.

use super::backup_files::{SMALL, download, parsed, run, stdout, upload};
use messenger_tests::accounts::{PASSWORD, auth, register, username};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{number, text};
use messenger_tests::files::below;
use messenger_tests::s3::{BUCKET, S3};
use messenger_tests::two_factor::{add_totp, challenge_in, confirm, recovery_codes, totp_code, with_code};
use messenger_tests::{missing, wait};
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output};

const AGE: &[u8] = b"age-encryption.org/v1\n";

fn keygen(cluster: &Cluster, name: &str) -> String {
    let path = cluster.directory().join(name).display().to_string();
    stdout(&cluster.messenger(&["backup", "keygen", &path]));
    path
}

fn assert_fails(output: &Output, error: &str) {
    assert!(!output.status.success() && String::from_utf8_lossy(&output.stderr).contains(error), "{output:?}");
}

/// Decrypts every object with the `age` program.
fn assert_age_opens(directory: &Path, key: &str) {
    let mut contents = String::new();
    for path in below(directory) {
        let Ok(output) = Command::new("age").args(["--decrypt", "--identity", key]).arg(path).output() else {
            return missing::skip("age is not installed (run .ci/setup ci)");
        };
        contents += &stdout(&output);
    }
    assert!(["backup_id", "a private message", "a private file"].iter().all(|part| contents.contains(part)));
}

/// Replaces the cluster with one that waits for a restore, and has these token and encryption keys.
fn recreate(cluster: &Cluster, keys: &Value) {
    cluster.kill(1);
    for directory in [cluster.node_directory(1).join("data"), cluster.data().join("media")] {
        fs::remove_dir_all(directory).expect("the directory exists");
    }
    let config = fs::read_to_string(cluster.config(1)).expect("the file is readable");
    let kept: Vec<_> =
        config.lines().filter(|line| !line.starts_with("restore =") && !line.starts_with("shards =")).collect();
    let config = kept.join("\n").replace("[cluster]\n", "[cluster]\nrestore = true\n");
    fs::write(cluster.config(1), config).expect("the file is writable");
    fs::write(cluster.data().join("keys/dev.json"), keys.to_string()).expect("the file is writable");
    cluster.start_node(1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_encrypted_backup_is_incremental_and_its_restore_checks_both_keys() {
    let (cluster, directory) = (Cluster::start(SMALL), tempfile::tempdir().expect("a temporary directory"));
    let place = directory.path().to_str().expect("a UTF-8 path");
    let (key, wrong) = (keygen(&cluster, "key"), keygen(&cluster, "wrong"));
    assert_eq!(fs::metadata(&key).expect("the file exists").permissions().mode() & 0o777, 0o600);
    assert_fails(&cluster.messenger(&["backup", "keygen", &key]), "already exists");
    let (ann, name) = (cluster.device(1, "ann", "phone"), username("ben"));
    let thread = ann.readable_group("Team", &["bob"]).await;
    let message = text(&ann.send_body(&thread, json!({"content": "a private message"})).await, "id");
    let (file, ben) = (upload(&ann, b"a private file").await, register(&cluster, &name, None).await);
    let (secret, added) = add_totp(&ben, &confirm(&ben).await).await;

    let backup = |arguments: &[&str]| cluster.backup(&[arguments, &[place]].concat(), &Vec::new());
    let create = || parsed(&backup(&["create", "--files", "--key-file", &key]));
    assert_eq!([number(&create(), "written_file_bytes"), number(&create(), "written_file_bytes")], [14, 0]);
    wait::until("an idle cluster's backup writes no rows", wait::PATIENCE, || {
        (create()["written_bytes"] == 0).then_some(())
    });
    let objects = below(directory.path());
    for command in [&["create"][..], &["list"], &["verify"], &["prune", "--keep", "1"]] {
        assert_fails(&backup(command), "specify its key with --key-file");
        assert_fails(&backup(&[command, &["--key-file", &wrong]].concat()), "encrypted with a different key");
    }
    assert_eq!(below(directory.path()), objects);
    stdout(&backup(&["prune", "--keep", "1", "--key-file", &key]));
    stdout(&backup(&["verify", "--key-file", &key]));
    assert_age_opens(directory.path(), &key);

    let keys = fs::read(cluster.data().join("keys/dev.json")).expect("the file is readable");
    let mut keys: Value = serde_json::from_slice(&keys).expect("the file is JSON");
    let restore = |arguments: &[&str]| run(&cluster, &[&["restore", place], arguments].concat());
    let sign_in = async |code: &str| {
        let login = json!({"username": name, "password": PASSWORD, "device_id": "second"});
        let challenge = challenge_in(&auth(&cluster, 1, "login", &login).await);
        auth(&cluster, 1, "two-factor", &with_code(&challenge, code)).await
    };
    recreate(&cluster, &keys);
    assert_fails(&restore(&[]), "specify its key with --key-file");
    stdout(&restore(&["--key-file", &key]));
    cluster.wait_ready();
    cluster.confirm_restore();
    let ann = cluster.device(1, "ann", "phone");
    assert_eq!(ann.get(&format!("/v1/messages/{message}")).await.expect(200)["content"], "a private message");
    assert_eq!(download(&ann, &file).await.expect("the file is restored"), "a private file");
    let _ = sign_in(&totp_code(&secret, 1)).await.expect(200);

    keys["encryption_keys"] = json!([{"secret": "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="}]);
    recreate(&cluster, &keys);
    // A restore that has begun is not checked again, so the second failure shows that the first attempt wrote nothing.
    for _ in 0..2 {
        assert_fails(&restore(&["--key-file", &key]), "authenticator secrets of 1 user");
    }
    stdout(&restore(&["--key-file", &key, "--ignore-missing-totp-keys"]));
    cluster.wait_ready();
    cluster.confirm_restore();
    sign_in(&totp_code(&secret, 1)).await.expect_problem(403, "forbidden");
    let _ = sign_in(&recovery_codes(&added)[0]).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_and_continuous_backups_to_a_bucket_are_encrypted() {
    let store = S3::start().await;
    let cluster = Cluster::start_with(SMALL, |_| store.environment());
    let (key, place) = (keygen(&cluster, "key"), format!("s3://{BUCKET}/b"));
    upload(&cluster.device(1, "ann", "phone"), b"a private file").await;
    cluster.kill(1);
    let config = fs::read_to_string(cluster.config(1)).expect("the file is readable");
    let config = format!(
        "{config}\n[backup]\nplace = '{place}'\nkey_file = '{key}'\nfiles = true\noperator = '../keys/dana'\n\
         continuous = true\ncontinuous_seconds = 1\n"
    );
    fs::write(cluster.config(1), config).expect("the file is writable");
    cluster.restart(1);
    for folder in ["b/backups/", "b/chunks/", "b/files/", "b/log/"] {
        wait::until(folder, wait::PATIENCE, || {
            store.contents().objects.keys().any(|name| name.starts_with(folder)).then_some(())
        });
    }
    assert!(store.contents().objects.values().all(|object| object.0.starts_with(AGE)));
    stdout(&cluster.backup(&["verify", &place, "--key-file", &key], &store.environment()));
}
