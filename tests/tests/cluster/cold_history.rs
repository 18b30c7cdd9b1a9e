//! Tests of cold history in a directory: reads and changes, erasure, splits, new replicas, outages and backups.

use super::backup_files::{run, stdout};
use crate::moderation::administration::with_role;
use crate::tenants::backend_key;
use messenger_proto::slot::Slot;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, ids, text};
use messenger_tests::{files, wait};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

const SINGLE: Size = Size { nodes: 1, shards: 1 };
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

pub(super) fn cold(cluster: &Cluster, arguments: &[&str]) -> String {
    stdout(&run(cluster, &[&["cluster", "cold-history"], arguments].concat()))
}

fn fails(cluster: &Cluster, arguments: &[&str], reason: &str) {
    let (status, output) = cluster.operate(1, &[&["cold-history"], arguments].concat());
    assert!(status != 0 && output.contains(reason), "{arguments:?}: {status}: {output}");
}

/// Turns the feature on once all messages are old enough, so that one pass writes them to one segment.
fn turn_on(cluster: &Cluster) {
    let sent = std::time::Instant::now();
    wait::until("the messages are old", wait::PATIENCE, || (sent.elapsed().as_millis() > 1_100).then_some(()));
    cold(cluster, &["on", "--after", "1s"]);
}

pub(super) fn offload(cluster: &Cluster, messages: u64) {
    turn_on(cluster);
    wait_offloaded(cluster, messages);
}

fn wait_offloaded(cluster: &Cluster, messages: u64) {
    wait::until("the messages are offloaded", wait::PATIENCE, || {
        cluster.told(1, "/admin/cold-history").contains(&format!("\"messages\":{messages},")).then_some(())
    });
}

/// The offset of the compressed block that contains a text, or else of the text itself.
fn offset_of(segment: &[u8], content: &str) -> Option<usize> {
    let decompress = |at: usize| {
        let length = u32::from_be_bytes(*segment[..at].last_chunk::<4>()?) as usize;
        zstd::decode_all(segment[at..].get(..length)?).ok()
    };
    (0..segment.len())
        .filter(|at| segment[*at..].starts_with(&ZSTD_MAGIC))
        .find(|at| decompress(*at).is_some_and(|rows| String::from_utf8_lossy(&rows).contains(content)))
        .or_else(|| (0..=segment.len()).find(|at| segment[*at..].starts_with(content.as_bytes())))
}

/// Flips one bit in the block that contains a text.
fn damage_block(segment: &Path, content: &str) {
    let mut bytes = fs::read(segment).expect("the segment exists");
    let at = offset_of(&bytes, content).expect("the segment has the message");
    bytes[at] ^= 1;
    fs::write(segment, bytes).expect("the segment is writable");
}

/// The segments under a directory that contain a text. Files and folders can disappear during the search.
fn segments_with(directory: &Path, content: &str) -> Vec<PathBuf> {
    let (mut paths, mut found) = (vec![directory.join("history")], Vec::new());
    while let Some(path) = paths.pop() {
        paths.extend(fs::read_dir(&path).into_iter().flatten().flatten().map(|entry| entry.path()));
        if fs::read(&path).is_ok_and(|bytes| offset_of(&bytes, content).is_some()) {
            found.push(path);
        }
    }
    found
}

fn wait_erased(media: &Path, content: &str) {
    wait::until("the content leaves file storage", wait::PATIENCE, || {
        segments_with(media, content).is_empty().then_some(())
    });
}

/// A new readable group with Bob, and its three messages. The first two can be offloaded.
pub(super) async fn conversation(sender: &Device, word: &str) -> (String, Vec<Value>) {
    let thread = sender.readable_group("old", &["bob"]).await;
    for number in 0..3 {
        let _sent = sender.send_text(&thread, &format!("{word}{number}")).await;
    }
    let history = sender.history(&thread).await;
    (thread, history)
}

fn path_of(message: &Value) -> String {
    format!("/v1/messages/{}", text(message, "id"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn offloaded_messages_are_read_changed_split_moved_and_recalled() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 1 });
    let (ann, media) = (cluster.device(1, "ann", "phone"), cluster.data().join("media"));
    let threads =
        [conversation(&ann, "apple").await, conversation(&ann, "pear").await, conversation(&ann, "plum").await];
    offload(&cluster, 6);
    let shared = segments_with(&media, "");
    assert_eq!(shared.len(), 1);
    let slots = threads.iter().map(|(thread, _)| Slot::of_thread(thread.parse().expect("a thread id")).get());
    cluster.split_at(0, slots.max().expect("three slots")).await;

    // A new node receives no offloaded rows, and an empty index is rebuilt from file storage.
    let _node = cluster.join("new", 1);
    let _drained = cluster.does(1, &["drain", "3", "--wait"]);
    cluster.nodes().for_each(|node| cluster.kill(node));
    for node in [1, 2] {
        fs::remove_dir_all(cluster.node_directory(node).join("data/search")).expect("the node has an index");
    }
    cluster.nodes().for_each(|node| cluster.start_node(node));
    cluster.wait_ready();
    let ann = cluster.device(2, "ann", "phone");
    wait::until("the index has the offloaded messages", wait::PATIENCE, || {
        (super::backup::metric(&cluster, 1, "messenger_search_documents") >= 9.0).then_some(())
    });
    let frames = json!(cluster.device(1, "bob", "new").connect().await.catch_up().await).to_string();
    for (thread, history) in &threads {
        assert_eq!(ann.history(thread).await, *history);
        assert_eq!(ann.get(&path_of(&history[0])).await.expect(200)["content"], history[0]["content"]);
        let _page = ann.finds(&[("q", text(&history[1], "content").as_str())], &[&history[1]]).await;
        assert!(frames.contains(&text(&history[0], "content")));
    }
    assert_eq!(segments_with(&media, ""), shared, "splits and moves copy no segment");

    // At least one of the three nodes forwards the command.
    for (node, (_, history)) in (1..).zip(&threads) {
        let _deleted = cluster.device(node, "ann", "phone").delete(&path_of(&history[0])).await.expect(204);
        wait_erased(&media, &text(&history[0], "content"));
    }
    assert!(cold(&cluster, &["off", "--wait", "--timeout", "60s"]).contains("is off"));
    assert!(segments_with(&media, "").is_empty());
    for (thread, history) in &threads {
        assert_eq!(ann.history(thread).await[1..], history[1..]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_and_user_deletion_erase_segments_and_a_hold_keeps_them() {
    let cluster = Cluster::start(SINGLE).without_retention_delay();
    let (admin, media) = (with_role(&cluster, "admin").await, cluster.data().join("media"));
    let (ann, cy) = (cluster.device(1, "ann", "phone"), cluster.device(1, "cy", "phone"));
    let (held, history) = conversation(&ann, "evidence").await;
    let _others = (conversation(&ann, "expiring").await, conversation(&cy, "leaving").await);
    assert!(!run(&cluster, &["cluster", "cold-history", "on", "--after", "0s"]).status.success());
    offload(&cluster, 6);
    let segment = segments_with(&media, "leaving").remove(0);
    assert_eq!(segments_with(&media, "expiring0").len(), 1);
    // A crash during a write leaves such a file.
    fs::copy(&segment, format!("{}#1", segment.display())).expect("the directory is writable");
    stdout(&run(&cluster, &["user", "delete", "--id", "cy", "--erase-messages"]));
    wait_erased(&media, "leaving");
    let _held = admin.put(&format!("/v1/admin/legal-holds/{held}"), &json!({})).await.expect(204);
    let _set = admin.put("/v1/admin/retention", &json!({"max_age_seconds": 1})).await.expect(204);
    wait_erased(&media, "expiring");
    assert_eq!(ann.history(&held).await, history);

    // A store without the marker may be an unmounted directory.
    fs::remove_dir_all(media.join("history-clusters")).expect("the marker exists");
    let _unset = admin.put("/v1/admin/retention", &json!({"max_age_seconds": null})).await.expect(204);
    let _later = conversation(&ann, "unmounted").await;
    wait::until("a pass fails", wait::PATIENCE, || cluster.log(1).contains("is not the store of").then_some(()));
    assert!(segments_with(&media, "unmounted").is_empty());
    assert!(!run(&cluster, &["cluster", "cold-history", "on", "--after", "1s"]).status.success());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenants_erasure_survives_a_crash_and_erases_only_its_cold_history() {
    let cluster = Cluster::start(SINGLE);
    let media = cluster.data().join("media");
    let ann_of = |tenant: &str| {
        let mut claims = cluster.key().claims("ann", "phone", "chat.read chat.write");
        claims["messenger_tenant"] = json!(tenant);
        Device::new(cluster.client_addr(1), "ann", "phone", cluster.key().sign(&claims))
    };
    let _erased = conversation(&ann_of("north"), "leaving").await;
    let (kept, history) = conversation(&ann_of("south"), "staying").await;
    offload(&cluster, 4);
    assert!(!segments_with(&media, "leaving").is_empty());

    let backend = backend_key(&cluster, "north:ops").await;
    let _task = backend.post("/v1/backend/erasures", &[], &json!({"tenant": "north"})).await.expect(202);
    cluster.kill(1);
    cluster.restart(1);
    wait_erased(&media, "leaving");
    assert_eq!(ann_of("south").history(&kept).await, history);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_segment_fails_only_old_history_and_backups_restore_it() {
    let (cluster, backups) = (Cluster::start(SINGLE), tempfile::tempdir().expect("a temporary directory"));
    let (place, media) = (backups.path().to_str().expect("a UTF-8 path"), cluster.data().join("media"));
    cluster.back_up_continuously(place, "");
    let ann = cluster.device(1, "ann", "phone");
    let (thread, history) = conversation(&ann, "apple").await;
    offload(&cluster, 2);
    cluster.wait_shipped(place);
    assert_eq!(Cluster::restored_at(SINGLE, place, "latest").device(1, "ann", "phone").history(&thread).await, history);

    // The next backup must copy the segment itself, although it includes no files.
    assert!(segments_with(backups.path(), "").is_empty());
    let _backup = cluster.back_up(place);
    assert_eq!(segments_with(backups.path(), "apple0").len(), 1);
    stdout(&cluster.backup(&["prune", place, "--keep", "1"], &Vec::new()));
    stdout(&cluster.backup(&["verify", place], &Vec::new()));

    // A restored cluster cannot take the store from the original while that is running.
    let twin = Cluster::restored_with_media(SINGLE, place, media.to_str().expect("a UTF-8 path"));
    twin.refuses(1, &["confirm-restore"], "still running");
    assert_eq!(twin.device(1, "ann", "phone").history(&thread).await, history);
    drop(twin);
    cold(&cluster, &["on", "--after", "90d"]);
    assert!(cold(&cluster, &["status"]).contains("older than 90d"));
    let segment = segments_with(&media, "apple0").remove(0);

    damage_block(&segment, "apple0");
    // The indexer may have cached the block.
    cluster.kill(1);
    cluster.restart(1);
    let ann = cluster.device(1, "ann", "tablet");
    let new = ann.send_text(&thread, "still works").await;
    let recent = ann.get(&format!("/v1/threads/{thread}/messages")).await.expect(200);
    assert_eq!(ids(recent["messages"].as_array().expect("a page")), ids(&[new, history[2].clone()]));
    let (older, reactions) = (
        format!("/v1/threads/{thread}/messages?cursor={}", text(&recent, "next_cursor")),
        path_of(&history[0]) + "/reactions",
    );
    for response in [ann.get(&older).await, ann.post(&reactions, &[], &json!({"emoji": "+"})).await] {
        assert_eq!(response.expect(503)["code"], "storage_unavailable");
    }
    stdout(&run(&cluster, &["files", "restore", place]));
    assert_eq!(ann.history(&thread).await[..3], history[..]);
    let _reacted = ann.post(&reactions, &[], &json!({"emoji": "+"})).await.expect(200);

    fs::write(segments_with(backups.path(), "apple0").remove(0), "damaged").expect("the copy is writable");
    assert!(!cluster.backup(&["verify", place], &Vec::new()).status.success());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_from_disk_snapshots_deletes_no_segment() {
    let cluster = Cluster::start(SINGLE);
    let (media, data) = (cluster.data().join("media"), cluster.node_directory(1).join("data"));
    let [snapshot, original, retired] = ["snapshot", "original", "retired"].map(|name| data.with_file_name(name));
    let switch_disks = |old: &Path, new: &Path| {
        cluster.terminate(1);
        cluster.wait_gone(1);
        fs::rename(&data, old).expect("the directory exists");
        fs::rename(new, &data).expect("the directory exists");
        cluster.restart(1);
    };
    let shared = conversation(&cluster.device(1, "ann", "phone"), "apple").await;
    offload(&cluster, 2);
    cluster.kill(1);
    files::copy(&data, &snapshot);
    cluster.restart(1);
    let newer = conversation(&cluster.device(1, "ann", "tablet"), "pear").await;
    offload(&cluster, 4);

    // The copy has no record of the newer segment, and would drop its record of the shared one.
    switch_disks(&original, &snapshot);
    assert_eq!(cluster.status(1)["restore_unconfirmed"], true);
    fails(&cluster, &["off", "--wait", "--timeout", "3s"], "--timeout expired");
    assert_eq!(cluster.device(1, "ann", "phone").history(&shared.0).await, shared.1);

    // The operator returns to the original, as the manual describes.
    cluster.terminate(1);
    cluster.wait_gone(1);
    let records = files::below(&media.join("timelines"));
    let owner = records.iter().filter_map(|path| path.parent()).find(|folder| folder.ends_with("owner"));
    fs::remove_dir_all(owner.expect("file storage names a timeline")).expect("the folder is writable");
    switch_disks(&retired, &original);
    cluster.confirm_restore();
    for (device, (thread, history)) in [("phone", shared), ("tablet", newer)] {
        assert_eq!(cluster.device(1, "ann", device).history(&thread).await, history);
    }
    cold(&cluster, &["off", "--wait", "--timeout", "60s"]);
    assert!(segments_with(&media, "").is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn discarding_deletes_only_lost_messages_and_lets_the_recall_finish() {
    let cluster = Cluster::start(SINGLE);
    let (ann, media) = (cluster.device(1, "ann", "phone"), cluster.data().join("media"));
    let ((lost, before), (intact, history)) = (conversation(&ann, "apple").await, conversation(&ann, "pear").await);
    offload(&cluster, 4);
    let segment = segments_with(&media, "apple0").remove(0);
    let id = segment.file_name().and_then(|name| name.to_str()).expect("a UTF-8 name");
    assert!(cold(&cluster, &["discard", id, "--yes"]).contains("nothing was discarded"));
    fails(&cluster, &["discard", "apple", "--yes"], "segment id");

    damage_block(&segment, "apple0");
    let (marker, aside) = (media.join("history-clusters"), cluster.data().join("marker"));
    fs::rename(&marker, &aside).expect("the marker exists");
    fails(&cluster, &["discard", id, "--yes"], "is not the store of");
    assert!(cold(&cluster, &["status"]).contains("warning: "));
    fs::rename(&aside, &marker).expect("the marker exists");
    let report = cold(&cluster, &["discard", id]);
    assert!(report.contains(&lost) && !report.contains(&intact), "{report}");

    assert!(cold(&cluster, &["discard", id, "--yes"]).contains("discarded blocks: 1,"));
    cold(&cluster, &["off", "--wait", "--timeout", "60s"]);
    let after = ann.history(&lost).await;
    assert_eq!((ids(&after), &after[2]), (ids(&before), &before[2]));
    assert!(after[..2].iter().all(|message| message["deleted"] == true), "{after:?}");
    assert_eq!(ann.history(&intact).await, history);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_fails_until_a_rewritten_segment_is_repaired_from_its_predecessor() {
    let cluster = Cluster::start(SINGLE);
    let (ann, media) = (cluster.device(1, "ann", "phone"), cluster.data().join("media"));
    let [earlier, later] = ["earlier", "later"].map(|name| cluster.directory().join(name).display().to_string());
    let ((_, changed), (thread, history)) = (conversation(&ann, "apple").await, conversation(&ann, "pear").await);
    offload(&cluster, 4);
    let original = segments_with(&media, "pear0").remove(0);
    let _backup = cluster.back_up(&earlier);
    let _deleted = ann.delete(&path_of(&changed[0])).await.expect(204);
    wait::until("the segment is replaced", wait::PATIENCE, || (!original.exists()).then_some(()));
    damage_block(&segments_with(&media, "pear0")[0], "pear0");

    let incomplete = cluster.backup(&["create", &later], &Vec::new());
    let warning = String::from_utf8_lossy(&incomplete.stderr);
    assert!(incomplete.status.code() == Some(6) && warning.contains("lacks 2 old messages"), "{incomplete:?}");

    stdout(&run(&cluster, &["files", "restore", &earlier]));
    assert_eq!(cluster.back_up(&later)["missing_messages"], 0);
    assert_eq!(ann.history(&thread).await, history);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_block_survives_a_deletion_a_split_and_a_crash_between_its_parts() {
    let pauses = tempfile::tempdir().expect("a temporary directory");
    let pause = pauses.path().join("partly-committed");
    fs::write(&pause, "").expect("the directory is writable");
    let cluster = Cluster::start_with(SINGLE, |_| vec![("TROUBLE_PAUSES", pauses.path().into())]);
    let (ann, media) = (cluster.device(1, "ann", "phone"), cluster.data().join("media"));
    let thread = ann.readable_group("old", &["bob"]).await;
    for number in 0..70 {
        let _sent = ann.send_text(&thread, &format!("apple{number}")).await;
    }
    let history = ann.history(&thread).await;
    turn_on(&cluster);
    wait::until("a part is offloaded", wait::PATIENCE, || pause.with_extension("paused").exists().then_some(()));
    let status = cluster.told(1, "/admin/cold-history");
    assert!((1..=64).any(|count| status.contains(&format!("\"messages\":{count},"))), "{status}");

    let _deleted = ann.delete(&path_of(&history[68])).await.expect(204);
    let history = ann.history(&thread).await;
    let place = tempfile::tempdir().expect("a temporary directory");
    let place = place.path().to_str().expect("a UTF-8 path");
    let _backup = cluster.back_up(place);
    cluster.split_at(0, Slot::of_thread(thread.parse().expect("a thread id")).get().max(1)).await;
    cluster.restart_all();
    assert_eq!(cluster.device(1, "ann", "phone").history(&thread).await, history);
    wait_offloaded(&cluster, 69);
    // The interrupted segment is kept for 30 seconds, in case its writer is still running.
    wait::until("the deleted content leaves file storage", wait::PATIENCE + std::time::Duration::from_secs(30), || {
        segments_with(&media, "apple68").is_empty().then_some(())
    });
    for cluster in [cluster, Cluster::restored(SINGLE, place)] {
        assert_eq!(cluster.device(1, "ann", "phone").history(&thread).await, history);
    }
}
