//! Tests of operators' commands, and of the replacement of a dead node.

use messenger_tests::cluster::placement::{SETTLED_WITHIN, is_settled, state_of};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::wait;
use serde_json::Value;
use std::collections::BTreeSet;

/// The nodes that a shard is on, those that do not answer too.
fn nodes_of(status: &Value, shard: usize) -> BTreeSet<u64> {
    let rows = status["shards"][shard]["replicas"].as_array().cloned().unwrap_or_default();
    rows.iter().filter_map(|row| row["node"].as_u64()).collect()
}

fn plan(cluster: &Cluster) -> Vec<Value> {
    let said = cluster.does(1, &["rebalance", "--dry-run", "--output", "json"]);
    let plan: Value = serde_json::from_str(&said).expect("it is JSON");
    plan["moves"].as_array().cloned().unwrap_or_default()
}

#[test]
fn a_dead_node_is_replaced_by_itself_and_is_one_of_the_cluster_when_it_is_back() {
    let shards = 4;
    let cluster = Cluster::start(Size { nodes: 4, shards });
    for node in 1..=4 {
        let config = std::fs::read_to_string(cluster.config(node)).expect("it has a configuration");
        let hasty = config.replace("[cluster]\n", "[cluster]\nreplace_after_seconds = 2\n");
        assert_ne!(hasty, config);
        std::fs::write(cluster.config(node), hasty).expect("the directory is writable");
        cluster.kill(node);
        cluster.restart(node);
    }
    cluster.status_when(1, "all is settled", |status| is_settled(status) && state_of(status, 4) == "active");
    cluster.kill(4);
    cluster.status_when(1, "what the fourth held is elsewhere", |status| {
        let left = (0..shards as usize).all(|shard| !nodes_of(status, shard).contains(&4));
        left && is_settled(status) && state_of(status, 4) == "absent"
    });
    // Two of three more would be too few: one that dies now stays what it is.
    cluster.kill(3);
    cluster.status_when(1, "it is not heard of", |status| state_of(status, 3) == "unreachable");
    cluster.refuses(1, &["replace", "3"], "add another node first");
    cluster.restart(3);

    cluster.restart(4);
    cluster.status_when(1, "the fourth holds its share again", |status| {
        let held = (0..shards as usize).filter(|shard| nodes_of(status, *shard).contains(&4)).count();
        held >= 3 && is_settled(status) && state_of(status, 4) == "active"
    });
}

#[test]
fn shards_that_lost_their_majority_are_told_of_by_who_is_left() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    let _leaders = cluster.settled_leaders();
    let lost = |status: &Value| {
        let shards = status["shards"].as_array().cloned().unwrap_or_default();
        shards.iter().filter(|shard| shard["leader"].is_null()).count()
    };
    let told =
        |count: &str| cluster.told(3, "/metrics").contains(&format!("messenger_replicas_without_leader {count}\n"));
    wait::until("all have one", wait::PATIENCE, || told("0").then_some(()));
    assert_eq!(lost(&cluster.status(3)), 0);
    cluster.kill(1);
    cluster.kill(2);
    cluster.status_when(3, "no shard has a leader", |status| lost(status) == 4 && status["meta"]["leader"].is_null());
    wait::until("the metric says so, of the record as well", wait::PATIENCE, || told("5").then_some(()));
    let is_ready = |status| (cluster.ready_status(3) == Some(status)).then_some(());
    wait::until("clients are sent elsewhere", wait::PATIENCE, || is_ready(503));
    let why = cluster.told(3, "/readyz");
    assert!(why.starts_with("HTTP/1.1 503") && why.contains("no shard has a known leader"), "{why}");
    cluster.restart(1);
    wait::until("and come back", wait::PATIENCE, || is_ready(200));
    cluster.status_when(3, "two of three go on", |status| lost(status) == 0);
    wait::until("so says the metric", wait::PATIENCE, || told("0").then_some(()));
}

#[test]
fn a_node_in_a_zone_that_has_one_leaves_replicas_in_distinct_zones() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    let fourth = cluster.join("zone-1", 2);
    let held =
        |status: &Value, node: u16| (0..4).filter(|shard| nodes_of(status, *shard).contains(&node.into())).count();
    let status = cluster.status_when(1, "the two of a zone share what one had", |status| {
        is_settled(status) && held(status, 1) == 2 && held(status, fourth) == 2
    });
    assert_eq!((held(&status, 2), held(&status, 3)), (4, 4));
    assert_eq!(status["moves"]["not_spread"], Value::Array(vec![]));
}

#[test]
fn leaders_are_handed_over_and_moves_held_back_as_operators_say() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 6 });
    let leaders = cluster.settled_leaders();
    let other = if leaders[0] == 3 { 1 } else { 3 };
    cluster.does(1, &["transfer", "0", &other.to_string()]);
    wait::until("the other one leads", SETTLED_WITHIN, || (cluster.settled_leaders()[0] == other).then_some(()));
    cluster.refuses(1, &["transfer", "0", "9"], "has no replica of shard 0; nodes ");
    cluster.refuses(1, &["transfer", "60", "1"], "no shard 60");
    assert!(cluster.does(1, &["rebalance", "--dry-run"]).contains("no replicas need to move"));
    cluster.refuses(1, &["replace", "2", "--with", "9"], "add one first");

    // A fourth comes while moves are paused; one of those that are planned is called off.
    cluster.does(1, &["pause"]);
    let _fourth = cluster.join("d", 2);
    let planned = plan(&cluster);
    assert!(planned.len() > 1 && planned.iter().all(|row| row["state"] == "waiting"), "{planned:?}");
    let shard = planned[0]["shard"].as_u64().expect("it has a number");
    let stays = usize::try_from(shard).expect("it is small");
    let before = nodes_of(&cluster.status(1), stays);
    cluster.does(1, &["cancel", &shard.to_string()]);
    cluster.does(1, &["resume"]);
    wait::until("all others have moved", SETTLED_WITHIN, || {
        let called_off = |row: &Value| row["state"] == "cancelled" && row["shard"] == shard;
        plan(&cluster).iter().all(called_off).then_some(())
    });
    assert_eq!(nodes_of(&cluster.status(1), stays), before);
    cluster.does(1, &["rebalance"]);
    cluster.status_when(1, "that one is where it should be, too", is_settled);
    assert!(plan(&cluster).is_empty());
    cluster.does(1, &["replace", "2"]);
    cluster.status_when(1, "nothing is left on the second", |status| {
        is_settled(status) && (0..6).all(|shard| !nodes_of(status, shard).contains(&2))
    });
    cluster.does(1, &["remove", "2"]);

    let admin = format!("http://{}", cluster.admin_addr(1));
    let audit = cluster.messenger(&["audit", "--admin", &admin, "--output", "json"]);
    let audit = String::from_utf8_lossy(&audit.stdout).into_owned();
    for route in
        ["shards/{shard_id}/transfer", "shards/{shard_id}/cancel", "moves/rebalance", "nodes/{node_id}/replace"]
    {
        assert!(audit.contains(route), "{route}: {audit}");
    }
    assert!(audit.contains("\"target_shard\":0") && audit.contains("\"operator\":\"dana\""), "{audit}");
}
