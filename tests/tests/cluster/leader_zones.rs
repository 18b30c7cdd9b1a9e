//! Tests of `cluster.leader_zones` on real nodes.

use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::wait;
use serde_json::{Value, json};

fn prefer(cluster: &Cluster, node: u16, zone: &str) {
    let logged = cluster.reload(node, |config| {
        let section = config["cluster"].as_table_mut().expect("it is a section");
        section.insert("leader_zones".into(), vec![zone].into());
    });
    assert!(!logged.contains("leader_zones"), "the setting needs no restart: {logged}");
}

/// The leaders of all shards and of the meta group.
fn leaders(status: &Value) -> Vec<Option<u64>> {
    let groups = status["shards"].as_array().into_iter().flatten().chain([&status["meta"]]);
    groups.map(|group| group["leader"].as_u64()).collect()
}

fn wait_status_text(cluster: &Cluster, wanted: &str) {
    wait::until(wanted, wait::PATIENCE, || cluster.operate(1, &["status"]).1.contains(wanted).then_some(()));
}

#[tokio::test]
async fn leaders_move_to_their_zone_leave_it_while_it_is_down_and_return() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 3 });
    prefer(&cluster, 1, "zone-3");
    wait_status_text(&cluster, r#"cluster.leader_zones: [] on nodes 2, 3; ["zone-3"] on node 1"#);

    prefer(&cluster, 2, "zone-3");
    prefer(&cluster, 3, "zone-3");
    let in_zone = |status: &Value| leaders(status) == [Some(3); 4];
    let status = cluster.status_when(1, "node 3 leads every group", in_zone);
    assert_eq!(status["regions"], json!({"round_trip_ms": 0, "leader_zones": ["zone-3"]}));
    wait_status_text(&cluster, "leader zones: zone-3; 3 of 3 shards and the meta group are led there");
    cluster.refuses(1, &["transfer", "0", "2"], "node 2 is not in cluster.leader_zones (zone-3)");

    cluster.kill(3);
    cluster.status_when(1, "the other zones lead", |status| leaders(status).iter().all(|it| matches!(it, Some(1 | 2))));
    wait_status_text(&cluster, "leader zone zone-3 has no active node");
    let ann = cluster.device(1, "ann", "phone");
    let thread = ann.group("outage", &["bob"]).await;
    ann.send(&thread, "without the leader zone").await;

    cluster.start_node(3);
    cluster.status_when(1, "node 3 leads every group again", in_zone);
}
