//! Tests of `messenger restore-threads`.

use crate::channels::channel_delivery::{channel, online};
use crate::cluster::backup_files::{download, folder, parsed, run, upload};
use crate::tenants::backend_key;
use jiff::Timestamp;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text};
use serde_json::{Value, json};

const SINGLE: Size = Size { nodes: 1, shards: 1 };

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_channel_returns_with_what_an_admin_deleted_and_keeps_newer_messages() {
    let (backups, cluster) = (tempfile::tempdir().expect("a temporary directory"), Cluster::start(SINGLE));
    let place = backups.path().to_str().expect("a UTF-8 path");
    cluster.back_up_continuously(place, "files = true");
    let (ann, bob) = (cluster.device(1, "ann", "phone"), cluster.device(1, "bob", "phone"));
    let thread = channel(&ann, "finance", &[&bob]).await;
    let file = upload(&bob, b"the figures").await;
    let budget = bob.send_body(&thread, json!({"content": "budget", "attachments": [{"id": file}]})).await;
    let mistake = bob.send_text(&thread, "mistake").await;
    cluster.wait_shipped(place);
    let time = Timestamp::now().to_string();
    for (device, message) in [(&ann, &budget), (&bob, &mistake)] {
        let _deleted = device.delete(&format!("/v1/messages/{}", text(message, "id"))).await.expect(204);
    }
    let _newer = bob.send_text(&thread, "today").await;
    let _none = ann.finds(&[("q", "budget")], &[]).await;
    cluster.wait_shipped(place);
    // The cluster would delete the bytes only a minute after they were attached.
    let bytes = folder(&cluster.data().join("media"), &file);
    std::fs::remove_dir_all(&bytes).expect("the file exists");
    // The new shard takes nearly all slots, and so the thread.
    cluster.split_at(0, 1).await;
    let restore = |more: &[&str]| {
        let arguments = ["restore-threads", place, "--at", time.as_str(), "--thread", "#finance", "--output", "json"];
        parsed(&run(&cluster, &[&arguments[..], more].concat()))["threads"][0].clone()
    };
    let counts = |report: &Value| json!(["condition", "restored", "files", "deleted_by_authors"].map(|it| &report[it]));

    let mut socket = online(&bob).await;
    let planned = restore(&["--dry-run"]);
    assert_eq!(counts(&planned), json!(["live", 1, 1, 1]));
    assert!(!bytes.exists(), "the dry run copied the file");
    assert_eq!(restore(&[]), planned);
    let frame = socket.next_where("thread", |frame| frame["imported"]["restored"] == true).await;
    assert_eq!(frame["imported"]["last_id"], budget["id"]);
    assert_eq!(download(&ann, &file).await.expect("the file is available"), "the figures");
    let _found = ann.finds(&[("q", "budget")], &[&budget]).await;

    let _deleted = ann.delete(&format!("/v1/threads/{thread}")).await.expect(204);
    assert_eq!(counts(&restore(&[])), json!(["deleted", 0, 0, 1]));
    let contents: Vec<Value> = bob.history(&thread).await.iter().map(|message| message["content"].clone()).collect();
    assert_eq!(contents, [json!("budget"), Value::Null, json!("today")]);
    let audit = run(&cluster, &["audit", "--output", "json"]);
    assert!(String::from_utf8_lossy(&audit.stdout).contains("step=messages count=1"), "{audit:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_threads_that_a_backend_deleted_return_by_user_and_by_tenant() {
    let (backups, cluster) = (tempfile::tempdir().expect("a temporary directory"), Cluster::start(SINGLE));
    let place = backups.path().to_str().expect("a UTF-8 path");
    let (backend, key) = (backend_key(&cluster, "clinic:ops").await, cluster.key());
    let mut claims = key.claims("ann", "phone", "chat.read chat.write");
    claims["messenger_tenant"] = json!("clinic");
    let ann = Device::new(cluster.client_addr(1), "ann", "phone", key.sign(&claims));
    let threads = [ann.group("ward", &["bob"]).await, ann.group("lab", &["cid"]).await];
    for thread in &threads {
        let _sent = ann.send(thread, "hello").await;
    }
    let _outside = cluster.device(1, "bob", "phone").group("outside", &["ann"]).await;
    let backup = text(&cluster.back_up(place), "backup_id");
    for thread in &threads {
        let _deleted = backend.delete(&format!("/v1/threads/{thread}")).await.expect(204);
    }
    let conditions = |more: &[&str]| {
        let arguments = ["restore-threads", place, "--backup", backup.as_str(), "--output", "json"];
        let report = parsed(&run(&cluster, &[&arguments[..], more].concat()));
        let mut found: Vec<String> =
            report["threads"].as_array().expect("a list").iter().map(|it| text(it, "condition")).collect();
        found.sort_unstable();
        found
    };

    assert_eq!(conditions(&["--tenant", "clinic", "--dry-run"]), ["deleted", "deleted"]);
    assert_eq!(conditions(&["--user", "clinic:bob"]), ["deleted"]);
    assert_eq!(conditions(&["--tenant", "clinic"]), ["deleted", "live"]);
    for thread in &threads {
        assert_eq!(ann.history(thread).await.len(), 1);
    }
}
