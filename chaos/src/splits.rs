//! Split fault: a busy shard splits, alone or during another fault.
//!
//! Owns: which shard splits, and when the second fault starts.
//! Must not know: how a shard splits.
//! Invariants: the fault ends only when the split is done.

use crate::faults::{self, Fault, pause};
use messenger_proto::ids::ShardId;
use messenger_tests::cluster::Cluster;
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::Value;
use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// The shard is drawn from this many of those with the longest logs, because the workload leaves many shards almost idle.
const BUSIEST: usize = 6;
/// The delays of the split and of the second fault, in milliseconds. They are independent, so either can come first.
const DELAY: Range<u64> = 0..1_000;

/// Splits a shard while one of the `meanwhile` faults is active, if any are given.
pub(crate) async fn strike(
    cluster: &Cluster,
    meanwhile: &[Fault<'_>],
    random: &mut StdRng,
    say: &mut (dyn FnMut(String) + Send),
) {
    let shard = busy_shard(cluster, random.random_range(0..BUSIEST)).await;
    let at = cluster.middle_of(shard).await;
    say(format!("shard {shard} splits at slot {at}"));
    let (endpoints, delay) = (Arc::clone(cluster.endpoints()), Duration::from_millis(random.random_range(DELAY)));
    // A separate task, because faults block this one while they wait for processes.
    let split = tokio::spawn(async move {
        tokio::time::sleep(delay).await;
        endpoints.split_at(shard, at).await
    });
    if !meanwhile.is_empty() {
        let fault = meanwhile[random.random_range(0..meanwhile.len())];
        pause(random, DELAY).await;
        Box::pin(faults::blow(cluster, fault, random, say)).await;
    }
    if let Err(error) = split.await {
        std::panic::resume_unwind(error.into_panic());
    }
}

/// The shard at this rank by log length, among those that have enough slots to split.
async fn busy_shard(cluster: &Cluster, rank: usize) -> u32 {
    let (table, replicas) = (cluster.slot_table().await, crate::run::replicas(&status(cluster).await));
    let applied = |shard: &ShardId| {
        replicas.iter().filter(|replica| replica.shard == u64::from(shard.0)).map(|replica| replica.applied).max()
    };
    let mut shards: Vec<ShardId> = table.shards().filter(|shard| table.slots_of(*shard).len() > 1).collect();
    shards.sort_by_key(|shard| Reverse(applied(shard)));
    shards[rank % shards.len()].0
}

async fn status(cluster: &Cluster) -> Value {
    let ask = async || Some(cluster.overview(1).await).filter(|status| !status.is_null());
    messenger_tests::wait::eventually("node 1 reports the cluster's status", ask).await
}
