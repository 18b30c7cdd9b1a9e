//! Tests of `messenger restore-threads`.

use crate::channels::channel_delivery::{channel, online};
use crate::cluster::backup_files::{download, parsed, run, upload};
use jiff::Timestamp;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::text;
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
