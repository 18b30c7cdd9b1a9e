//! Tests of files in backups, of what a restore revives, and of orphaned files.

use bytes::Bytes;
use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, number, text, unique};
use messenger_tests::files::below;
use messenger_tests::s3::{BUCKET, S3};
use messenger_tests::servers::{PUSH, Server};
use messenger_tests::wait;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::{Duration, SystemTime};

pub(super) const SMALL: Size = Size { nodes: 1, shards: 2 };

pub(super) fn run(cluster: &Cluster, arguments: &[&str]) -> Output {
    cluster.messenger(&[arguments, &["--admin", &format!("http://{}", cluster.admin_addr(1))]].concat())
}

pub(super) fn stdout(output: &Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

pub(super) fn parsed(output: &Output) -> Value {
    serde_json::from_str(&stdout(output)).expect("the output is JSON")
}

/// The JSON output of a command that failed with this status.
#[track_caller]
fn exited(output: &Output, status: i32) -> Value {
    assert_eq!(output.status.code(), Some(status), "{output:?}");
    serde_json::from_slice(&output.stdout).expect("the output is JSON")
}

fn content(seed: u32, size: u32) -> Vec<u8> {
    (0..size).map(|n| (n.wrapping_mul(n).wrapping_add(seed) >> 7) as u8).collect()
}

pub(super) async fn upload(device: &Device, content: &[u8]) -> String {
    let response = device.try_call(Method::POST, "/v1/assets", &[], content.to_vec()).await.expect("a response");
    text(&response.expect(201), "id")
}

pub(super) async fn download(device: &Device, id: &str) -> Option<Bytes> {
    let response = device.get(&format!("/v1/assets/{id}")).await;
    (response.status == 200).then_some(response.body)
}

pub(super) fn folder(media: &Path, id: &str) -> PathBuf {
    media.join("assets").join(&id[id.len() - 2..]).join(id)
}

async fn delete(device: &Device, media: &Path, id: &str) {
    let _deleted = device.delete(&format!("/v1/assets/{id}")).await.expect(204);
    wait::until("the file leaves the store", wait::PATIENCE, || (!folder(media, id).exists()).then_some(()));
}

fn write(path: &Path) {
    fs::create_dir_all(path.parent().expect("a parent")).expect("the directory is writable");
    fs::write(path, "left over").expect("the directory is writable");
}

/// The files below a directory, except the records that a running node keeps replacing.
fn lasting(directory: &Path) -> Vec<PathBuf> {
    below(directory).into_iter().filter(|path| !path.starts_with(directory.join("timelines"))).collect()
}

/// Makes those files appear two days old.
fn backdate(directory: &Path) {
    for path in lasting(directory) {
        let file = fs::File::open(path).expect("the file exists");
        file.set_modified(SystemTime::now() - Duration::from_hours(48)).expect("the file is ours");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_are_backed_up_incrementally_verified_pruned_and_restored() {
    let (cluster, directory) = (Cluster::start(SMALL), tempfile::tempdir().expect("a temporary directory"));
    let (place, media) = (directory.path().to_str().expect("a UTF-8 path"), cluster.data().join("media"));
    let backup = |arguments: &[&str]| cluster.backup(&[arguments, &[place]].concat(), &Vec::new());
    let ann = cluster.device(1, "ann", "phone");
    let (video, note) = (content(1, 4_500_000), content(2, 900));
    let (video_id, deleted_id) = (upload(&ann, &video).await, upload(&ann, &content(3, 700)).await);
    let first = parsed(&backup(&["create"]));
    assert_eq!(first["included_files"], json!({"count": 2, "bytes": 4_500_700, "missing": 0}));

    // Only the new file is copied. A file that was lost before any backup does not fail the backup.
    let (note_id, lost_id) = (upload(&ann, &note).await, upload(&ann, b"lost").await);
    delete(&ann, &media, &deleted_id).await;
    fs::remove_dir_all(folder(&media, &lost_id)).expect("the file exists");
    let output = backup(&["create", "--files"]);
    assert!(String::from_utf8_lossy(&output.stderr).contains("does not include 1 files"), "{output:?}");
    assert_eq!(number(&parsed(&output), "written_file_bytes"), 900);
    let verified = exited(&backup(&["verify"]), 14);
    assert_eq!((&verified["damaged_files"], &verified["omitted_files"]), (&json!([]), &json!([lost_id])));

    // The running cluster recovers a lost file, but not one that was deleted.
    fs::remove_dir_all(folder(&media, &video_id)).expect("the file exists");
    let recovered = exited(&run(&cluster, &["files", "restore", place, "--output", "json"]), 6);
    let damaged = [format!("{lost_id} has no intact copy in {place}")];
    assert_eq!(recovered["restored_files"], json!({"count": 1, "bytes": 4_500_000, "damaged": damaged}));
    assert!(download(&ann, &video_id).await.is_some_and(|bytes| bytes == video));
    assert!(!folder(&media, &deleted_id).exists());

    assert_eq!(number(&parsed(&backup(&["prune", "--keep", "1"])), "file_bytes"), 700);
    let restored = Cluster::restored(Size { nodes: 2, shards: 2 }, place);
    let ann = restored.device(2, "ann", "phone");
    for (id, content) in [(&video_id, &video), (&note_id, &note)] {
        assert!(download(&ann, id).await.is_some_and(|bytes| bytes == *content), "{id}");
    }

    let copy = below(directory.path()).into_iter().find(|path| path.to_string_lossy().contains(&note_id));
    fs::write(copy.expect("the backup has a copy"), content(4_000, 900)).expect("the copy is writable");
    let output = backup(&["verify"]);
    assert!(
        output.status.code() == Some(6) && String::from_utf8_lossy(&output.stdout).contains(&note_id),
        "{output:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_without_files_hides_neither_earlier_copies_nor_missing_ones() {
    let (cluster, directory) = (Cluster::start(SMALL), tempfile::tempdir().expect("a temporary directory"));
    let (place, media) = (directory.path().to_str().expect("a UTF-8 path"), cluster.data().join("media"));
    let backup = |arguments: &[&str]| cluster.backup(&[arguments, &[place]].concat(), &Vec::new());
    let ann = cluster.device(1, "ann", "phone");
    let copied = upload(&ann, b"copied").await;
    stdout(&backup(&["create"]));
    let omitted = upload(&ann, b"omitted").await;
    stdout(&backup(&["create", "--no-files"]));
    let verified = exited(&backup(&["verify"]), 14);
    assert_eq!((&verified["intact"], &verified["omitted_files"]), (&json!(false), &json!([omitted])));
    stdout(&backup(&["verify", "--media", &media.to_string_lossy()]));

    // No backup refers to the newest file.
    let newest = upload(&ann, b"newest").await;
    for id in [&copied, &newest] {
        fs::remove_dir_all(folder(&media, id)).expect("the file exists");
    }
    let recovered = exited(&run(&cluster, &["files", "restore", place, "--output", "json"]), 6);
    let damaged = [format!("{newest} has no intact copy in {place}")];
    assert_eq!(recovered["restored_files"], json!({"count": 1, "bytes": 6, "damaged": damaged}));

    let restored = Cluster::restored(SMALL, place);
    let printed = restored.dev_output();
    assert!(printed.contains(&omitted) && printed.contains("is restored, but lacks 1 files"), "{printed}");
    assert_eq!(download(&restored.device(1, "ann", "phone"), &copied).await.as_deref(), Some(&b"copied"[..]));
    assert_eq!(exited(&run(&restored, &["restore", place, "--output", "json"]), 14)["already_restored"], true);

    // A location that a restored cluster continues to use needs no option either.
    let later = upload(&restored.device(1, "ann", "phone"), b"after the restore").await;
    let _backup = restored.back_up(place);
    let again = Cluster::restored(SMALL, place);
    assert!(download(&again.device(1, "ann", "phone"), &later).await.is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scheduled_backups_copy_files_to_an_object_store_and_prune_them() {
    let store = S3::start().await;
    let cluster = Cluster::start_with(SMALL, |_| store.environment());
    let ann = cluster.device(1, "ann", "phone");
    let (kept, deleted) = (upload(&ann, b"kept").await, upload(&ann, b"deleted").await);
    cluster.kill(1);
    let schedule = format!("place = 's3://{BUCKET}/b'\nevery_seconds = 1\nkeep = 1\noperator = '../keys/dana'");
    let config = fs::read_to_string(cluster.config(1)).expect("the file is readable");
    fs::write(cluster.config(1), format!("{config}\n[backup]\n{schedule}\n")).expect("the file is writable");
    cluster.restart(1);
    let has = |id: &str| store.contents().objects.keys().any(|key| key.starts_with("b/files/") && key.contains(id));
    wait::until("both files are backed up", wait::PATIENCE, || (has(&kept) && has(&deleted)).then_some(()));
    delete(&cluster.device(1, "ann", "phone"), &cluster.data().join("media"), &deleted).await;
    wait::until("the deleted file is pruned", wait::PATIENCE, || (!has(&deleted)).then_some(()));
    assert!(has(&kept));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_cluster_keeps_deleted_files_until_it_is_confirmed() {
    let cluster = Cluster::start(SMALL);
    let (media, place) = (cluster.data().join("media"), cluster.directory().join("backups").display().to_string());
    let id = upload(&cluster.device(1, "ann", "phone"), b"the only copy").await;
    let _backup = cluster.back_up(&place);
    assert_eq!(parsed(&run(&cluster, &["cluster", "confirm-restore", "--output", "json"]))["was_waiting"], false);
    cluster.terminate(1);
    cluster.wait_gone(1);

    let restored = Cluster::restored_with_media(SMALL, &place, &media.to_string_lossy());
    let _deleted = restored.device(1, "ann", "phone").delete(&format!("/v1/assets/{id}")).await.expect(204);
    assert!(restored.dev_output().contains("messenger cluster confirm-restore"));
    restored.kill(1);
    restored.restart(1);
    assert!(stdout(&run(&restored, &["cluster", "status"])).contains("waiting for confirmation"));
    wait::until("the gauge is set", wait::PATIENCE, || {
        restored.told(1, "/metrics").lines().any(|line| line == "messenger_restore_unconfirmed 1").then_some(())
    });
    assert!(folder(&media, &id).exists());

    restored.confirm_restore();
    restored.kill(1);
    restored.restart(1);
    assert_eq!(restored.status(1)["restore_unconfirmed"], false);
    wait::until("the file leaves the store", wait::PATIENCE, || (!folder(&media, &id).exists()).then_some(()));
}

async fn key_status(cluster: &Cluster, key: &str) -> u16 {
    Device::new(cluster.client_addr(1), "bot", "key", key.to_owned()).get("/v1/threads").await.status.as_u16()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_warns_of_revived_credentials_and_can_revoke_all_keys() {
    let (cluster, directory) = (Cluster::start(SMALL), tempfile::tempdir().expect("a temporary directory"));
    let place = directory.path().to_str().expect("a UTF-8 path");
    let create = |user| stdout(&run(&cluster, &["key", "create", "--id", user, "--scopes", "chat.read"]));
    let keys = [create("bot"), create("other-bot")];
    let _thread = cluster.device(1, "bot", "phone").group("bots", &["other-bot", "ann"]).await;
    let _backup = cluster.back_up(place);

    let restored = Cluster::restored(SMALL, place);
    let printed = restored.dev_output();
    for expected in ["Revoked API keys", "Old passwords", "Deleted users", "messenger key revoke --all"] {
        assert!(printed.contains(expected), "{expected} in {printed}");
    }
    assert_eq!(key_status(&restored, &keys[0]).await, 200);
    assert_eq!(stdout(&run(&restored, &["key", "revoke", "--all"])).lines().count(), 2);
    for key in &keys {
        assert_eq!(key_status(&restored, key).await, 401);
    }

    // The same node becomes a new cluster that waits for `messenger restore`.
    restored.kill(1);
    fs::remove_dir_all(restored.node_directory(1).join("data")).expect("the node has data");
    restored.start_node(1);
    let result = parsed(&run(&restored, &["restore", place, "--revoke-api-keys", "--output", "json"]));
    assert_eq!(result["revoked_api_keys"], 2);
    restored.wait_ready();
    restored.confirm_restore();
    for key in &keys {
        assert_eq!(key_status(&restored, key).await, 401);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_local_cluster_sends_no_push_or_mail_even_after_a_restart() {
    let Some(service) = Server::start_python(PUSH, &json!({})) else { return };
    let (cluster, directory) = (Cluster::start(SMALL), tempfile::tempdir().expect("a temporary directory"));
    let place = directory.path().to_str().expect("a UTF-8 path");
    let keys = service.wait_said("its keys", |line| line.get("keys").cloned());
    let endpoint = format!("http://127.0.0.1:{}/d/phone", service.port);
    let target = json!({"platform": "web", "subscription": {"endpoint": endpoint, "keys": keys}});
    let _registered =
        cluster.device(1, "ben", "phone").post("/v1/notifications/devices", &[], &target).await.expect(200);
    let thread = cluster.device(1, "ann", "phone").one_to_one("ben").await;
    let account = json!({"username": "carol", "password": "correct horse battery", "email": "carol@example.org"});
    let _backup = cluster.back_up(place);
    drop(cluster);

    let restored = Cluster::restored(SMALL, place);
    let _account = restored.device(1, "ann", "phone").post("/v1/auth/register", &[], &account).await.expect(201);
    let _printed_instead_of_sent = restored.mail_to("carol@example.org", 1);
    for sender in ["phone", "tablet"] {
        let _sent = restored.device(1, "ann", sender).send(&thread, &unique("text")).await;
        let outcome = wait::until("the notification is handled", wait::PATIENCE, || {
            let metrics = restored.told(1, "/metrics");
            let is_counted = |line: &&str| line.starts_with("messenger_push_total{") && !line.ends_with(" 0");
            metrics.lines().find(is_counted).map(str::to_owned)
        });
        assert!(outcome.contains("disabled"), "{outcome}");
        restored.kill(1);
        restored.restart(1);
    }
    assert!(service.said().iter().all(|line| line["path"] != "/d/phone"));
}

/// The ids that `messenger files orphans` lists, and its exit status.
fn orphans(cluster: &Cluster, flags: &[&str]) -> (Vec<String>, Option<i32>) {
    let output = run(cluster, &[&["files", "orphans", "--output", "json"], flags].concat());
    let id = |line: &str| text(&serde_json::from_str(line).expect("each line is JSON"), "id");
    let mut ids: Vec<String> = String::from_utf8_lossy(&output.stdout).lines().map(id).collect();
    ids.sort();
    (ids, output.status.code())
}

fn wait_for_claims(media: &Path, clusters: usize) {
    wait::until("each cluster has recorded that it uses the store", wait::PATIENCE, || {
        let days = fs::read_dir(media.join("clusters")).ok()?.flatten();
        let claims = days.filter_map(|day| fs::read_dir(day.path()).ok()).flatten().flatten();
        let names: BTreeSet<_> = claims.map(|claim| claim.file_name()).collect();
        (names.iter().filter(|name| !name.to_string_lossy().contains('#')).count() == clusters).then_some(())
    });
}

/// Uploads the first half of a file of ten bytes, and returns its id.
async fn start_upload(device: &Device) -> String {
    let headers =
        [("tus-resumable", "1.0.0"), ("upload-length", "10"), ("content-type", "application/offset+octet-stream")];
    let response = device.try_call(Method::POST, "/v1/media", &headers, "01234").await.expect("a response");
    response.header("location").and_then(|url| url.rsplit('/').next()).expect("the upload has a URL").to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_orphans_are_deleted_and_never_the_files_of_another_cluster() {
    let cluster = Cluster::start(SMALL);
    let (ann, media) = (cluster.device(1, "ann", "phone"), cluster.data().join("media"));
    let (live, uploading) = (upload(&ann, b"live").await, start_upload(&ann).await);
    // A part that an upload has written but not yet recorded, and objects that are not the cluster's.
    write(&folder(&media, &uploading).join("00000000000000aa"));
    write(&folder(&media, &live).join("notes.txt"));
    write(&media.join("assets/logo.png"));
    wait_for_claims(&media, 1);
    let needed = lasting(&media);
    let unknown = "asset-01K8ZB2M5T9Q4W7X3V6N0PRSEH";
    for name in ["00000000000000bb", "00000000000000cc#1"] {
        write(&folder(&media, unknown).join(name));
        write(&folder(&media, &live).join(name));
    }
    assert_eq!(orphans(&cluster, &["--delete"]), (vec![], Some(0)), "recent objects are ignored");
    backdate(&media);
    let mut expected = vec![unknown.to_owned(), live.clone()];
    expected.sort();
    assert_eq!(orphans(&cluster, &[]), (expected.clone(), Some(0)));
    assert_eq!(lasting(&media).len(), needed.len() + 4, "listing deletes nothing");
    assert_eq!(orphans(&cluster, &["--delete"]), (expected, Some(0)));
    assert!(lasting(&media).len() == needed.len() && needed.iter().all(|path| path.exists()));
    assert_eq!(download(&ann, &live).await.as_deref(), Some(&b"live"[..]));

    // A second cluster uses the same storage.
    let other = Cluster::keeping_files_in(SMALL, media.to_str().expect("a UTF-8 path"), Vec::new());
    let theirs = upload(&other.device(1, "ben", "phone"), b"theirs").await;
    wait_for_claims(&media, 2);
    backdate(&media.join("assets"));
    assert_eq!(orphans(&cluster, &["--delete", "--exclusive"]), (vec![theirs.clone()], Some(9)));
    drop(other);
    backdate(&media);
    assert_eq!(orphans(&cluster, &["--delete"]), (vec![theirs.clone()], Some(9)));
    assert!(folder(&media, &theirs).exists());
    assert_eq!(orphans(&cluster, &["--delete", "--exclusive"]), (vec![theirs.clone()], Some(0)));
    assert!(!folder(&media, &theirs).exists());

    // A cluster of an earlier release leaves only its files as evidence.
    fs::remove_dir_all(media.join("clusters")).expect("there are claims");
    for id in ["A", "B", "C"].map(|last| format!("{}{last}", &unknown[..unknown.len() - 1])) {
        write(&folder(&media, &id).join("00000000000000dd"));
    }
    backdate(&media);
    assert_eq!(orphans(&cluster, &["--delete"]).1, Some(9));
    assert_eq!(orphans(&cluster, &[]).0.len(), 3);
}

#[test]
fn a_command_that_waits_for_the_nodes_says_so() {
    use std::io::BufRead;
    let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let mut command = std::process::Command::new(messenger_tests::cluster::binary::messenger());
    command.args(["files", "orphans", "--admin", &format!("http://{closed}")]);
    let mut child = command.stderr(std::process::Stdio::piped()).spawn().unwrap();
    let notice = std::io::BufReader::new(child.stderr.take().unwrap()).lines().next().unwrap().unwrap();
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(notice.contains("is not responding") && notice.contains("retrying"), "{notice}");
}
