//! Tests of the operators' commands for splits, and of automatic splitting.

use http::Method;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::trouble::{self, Trouble};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text, unique};
use messenger_tests::http::Http;
use messenger_tests::steady::Dialogue;
use messenger_tests::wait;
use serde_json::{Value, json};

fn json_of(cluster: &Cluster, node: u16, arguments: &[&str]) -> Value {
    serde_json::from_str(&cluster.does(node, &[arguments, &["--output", "json"]].concat())).expect("it is JSON")
}

fn slots(status: &Value) -> Value {
    status["shards"].as_array().into_iter().flatten().map(|shard| shard["slots"].clone()).collect()
}

fn shard_count(status: &Value) -> usize {
    status["shards"].as_array().map_or(0, Vec::len)
}

#[tokio::test]
async fn a_shard_splits_once_however_often_the_command_is_repeated_with_its_slot() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let done = json!({"shard": 0, "child": 2, "at": 4_096, "state": "done", "percent": 100, "waits_for": []});
    assert_eq!(json_of(&cluster, 1, &["split", "0"]), done);
    assert_eq!(json_of(&cluster, 1, &["split", "0", "--at", "4096"]), done);
    let status = cluster.status_when(1, "the status lists the new shard", |status| shard_count(status) == 3);
    assert_eq!(slots(&status), json!([[0, 4_095], [8_192, 16_383], [4_096, 8_191]]));
    assert_eq!(status["splits"], json!({"auto_split": false, "current": null}));
    wait::until("the metrics count the split", wait::PATIENCE, || {
        let metrics = cluster.told(1, "/metrics");
        (metrics.contains("messenger_cluster_shards 3\n") && !metrics.contains("messenger_splits_total 0\n"))
            .then_some(())
    });

    cluster.refuses(1, &["split", "7"], "there is no shard 7");
    cluster.refuses(1, &["split", "0", "--at", "5000"], "must be a slot from 1 to 4095");
    cluster.refuses(1, &["split", "0", "--cancel"], "shard 0 is not splitting");

    let (http, watcher) = (Http::new(cluster.admin_addr(1)), bearer("prometheus"));
    let headers = [("authorization", watcher.as_str())];
    assert_eq!(http.request(Method::GET, "/admin/splits", &headers, "").await.expect("a response").status, 200);
    for path in ["shards/0/split", "shards/0/split/cancel", "splits/auto/on", "splits/auto/off"] {
        let response = http.request(Method::POST, &format!("/admin/{path}"), &headers, "").await;
        assert_eq!(response.expect("a response").status, 403, "{path}");
    }
    wait::eventually("the audit log has the split", async || {
        let page = cluster.admin_request(1, Method::GET, "/admin/audit?page_size=200").await?.json();
        let is_split =
            |record: &Value| record["route"] == "/admin/shards/{shard_id}/split" && record["operator"] == "dana";
        page["records"].as_array()?.iter().any(is_split).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_split_that_waits_for_a_stalled_disk_is_visible_and_can_be_cancelled() {
    let cluster = Cluster::start_with(Size { nodes: 3, shards: 1 }, trouble::machines_in);
    let leader = cluster.settled_leaders()[0];
    let status =
        cluster.status_when(leader, "the meta group has a leader", |status| !status["meta"]["leader"].is_null());
    let stalled = cluster.nodes().find(|node| *node != leader && status["meta"]["leader"] != *node);
    let stalled = stalled.expect("one of three nodes leads nothing");
    let alice = cluster.device(leader, &unique("alice"), "phone");
    let thread = alice.one_to_one(&unique("bob")).await;
    let sent = text(&alice.send(&thread, "hello").await, "id");

    trouble::begin(&cluster, stalled, Trouble::Stalled);
    assert_eq!(json_of(&cluster, leader, &["split", "0", "--no-wait"])["state"], "preparing");
    let waits = |status: &Value| status["splits"]["current"]["waits_for"] == json!([stalled]);
    cluster.status_when(leader, "the split waits for the stalled node", waits);
    let (exit, said) = cluster.operate(leader, &["split", "0", "--timeout", "1s"]);
    assert!(exit == 13 && said.contains("split 0 --at 8192"), "{exit}: {said}");
    cluster.refuses(leader, &["split", "0", "--at", "100"], "shard 0 is splitting");
    assert_eq!(json_of(&cluster, leader, &["split", "0", "--cancel"])["state"], "cancelled");
    let splits = cluster.splits().await;
    assert_eq!((&splits["current"], &splits["slots"]), (&Value::Null, &json!([[0, 16_383]])));

    trouble::end(&cluster, stalled);
    assert_eq!(json_of(&cluster, leader, &["split", "0", "--at", "100"])["child"], 1);
    assert_eq!(ids(&alice.history(&thread).await), [sent]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_automatic_splitting_a_wide_shard_splits_and_then_a_busy_one() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    assert_eq!(json_of(&cluster, 1, &["auto-split", "on"]), json!({"auto_split": true}));
    cluster.status_when(1, "the only shard has split", |status| slots(status) == json!([[0, 8_191], [8_192, 16_383]]));

    let dialogue = Dialogue::start(&cluster, &[1]).await;
    let _log = cluster.reload(1, |config| {
        let limits = config["limits"].as_table_mut().expect("it is a table");
        limits.insert("shard_commands_per_second".into(), 1.into());
        limits.insert("shard_busy_seconds".into(), 5.into());
    });
    cluster.status_when(1, "the busy shard has split", |status| shard_count(status) > 2);
    assert_eq!(cluster.does(1, &["auto-split", "off"]).trim(), "automatic splitting is off");
    let _went = dialogue.finish(&cluster, &[1]).await;
}

#[tokio::test]
async fn shards_on_disjoint_nodes_copy_concurrently_and_finish_in_order() {
    let cluster = Cluster::start_with(Size { nodes: 6, shards: 2 }, trouble::machines_in);
    let leader = cluster.settled_leaders()[0];
    let status =
        cluster.status_when(leader, "the meta group has a leader", |status| !status["meta"]["leader"].is_null());
    let replicas = status["shards"][0]["replicas"].as_array().expect("the shard has replicas");
    let follows = |node: &u16| *node != leader && replicas.iter().any(|replica| replica["node"] == *node);
    let stalled = cluster.nodes().filter(follows).find(|node| status["meta"]["leader"] != *node);
    let stalled = stalled.expect("one of two followers leads nothing");
    let (alice, mut sent) = (cluster.device(leader, &unique("alice"), "phone"), Vec::new());
    for _ in 0..12 {
        let thread = alice.one_to_one(&unique("bob")).await;
        sent.push((text(&alice.send(&thread, "hello").await, "id"), thread));
    }

    trouble::begin(&cluster, stalled, Trouble::Stalled);
    let begin_both = || {
        assert_eq!(json_of(&cluster, leader, &["split", "0", "--no-wait"])["child"], 2);
        cluster.refuses(leader, &["split", "1"], "--concurrent");
        assert_eq!(json_of(&cluster, leader, &["split", "1", "--no-wait", "--concurrent"])["child"], 3);
        let has_copied = |status: &Value| status["splits"]["concurrent"][0]["percent"] == 100;
        let status = cluster.status_when(leader, "the second shard has copied its rows", has_copied);
        assert_eq!(status["splits"]["concurrent"][0]["state"], "preparing");
    };
    begin_both();
    assert_eq!(json_of(&cluster, leader, &["split", "0", "--cancel"])["state"], "cancelled");
    let splits = cluster.splits().await;
    assert_eq!((&splits["current"], &splits["completed"]), (&Value::Null, &json!([])));

    begin_both();
    trouble::end(&cluster, stalled);
    assert_eq!(json_of(&cluster, leader, &["split", "1", "--at", "12288", "--concurrent"])["state"], "done");
    for (id, thread) in sent {
        assert_eq!(ids(&alice.history(&thread).await), [id]);
    }
}
