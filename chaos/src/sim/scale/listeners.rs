//! The devices of `scale --every-shard`, which make every node subscribe to every shard.
//!
//! Owns: one silent group per shard, and one device per node whose user belongs to all of those groups.
//! Must not know: the load.
//! Invariants: the groups receive no messages, so the load per node stays the same at every size.

use crate::caller::thread_id;
use messenger_proto::limits::USER_DEVICES_MAX;
use messenger_proto::slot::Slot;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::Device;
use serde_json::json;
use std::collections::BTreeSet;
use tokio::task::JoinSet;

/// Creates the groups, and returns the devices, which are not connected yet.
pub(super) async fn create(cluster: &Endpoints) -> Vec<Device> {
    let user = |node: u16| format!("listener-{}", usize::from(node) / USER_DEVICES_MAX);
    let members = json!({"user_ids": cluster.nodes().map(user).collect::<BTreeSet<_>>()});
    let slots = cluster.slot_table().await;
    let mut missing: BTreeSet<_> = slots.shards().collect();
    // A client cannot choose a group's shard, so the listeners join the first group that lands in each.
    while !missing.is_empty() {
        let (mut creating, mut joining) = (JoinSet::new(), JoinSet::new());
        for node in cluster.nodes() {
            let founder = cluster.device(node, &format!("founder-{node}"), "phone");
            creating.spawn_local(async move { (founder.group("silent", &["absent"]).await, founder) });
        }
        for (group, founder) in creating.join_all().await {
            if missing.remove(&slots.shard_of(Slot::of_thread(thread_id(&group)))) {
                let members = members.clone();
                joining.spawn_local(async move {
                    let response = founder.post(&format!("/v1/threads/{group}/participants"), &[], &members).await;
                    assert!(response.status.is_success(), "{response:?}");
                });
            }
        }
        joining.join_all().await;
    }
    cluster.nodes().map(|node| cluster.device(node, &user(node), &format!("device-{node}"))).collect()
}
