//! Bootstrap of a cluster: its first record.
//!
//! Owns: what the node with `cluster.bootstrap` proposes once the meta group leads.
//! Must not know: how it is replicated.
//! Invariants: proposing it again changes nothing: the meta group refuses a second record.

use messenger_base::config::Config;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ClusterId, IncarnationId};
use messenger_proto::meta::{ClusterState, Restore};
use messenger_proto::version::Version;
use messenger_router::placement::auto_split::FIRST_SHARDS_PER_NODE;
use messenger_router::placement::{self, PlacementError};

/// The record a cluster starts with; its secret is drawn here. One that is to take a backup in has that one's shards and secret
/// later on.
///
/// # Errors
/// [`PlacementError`] when the nodes can't hold the shards as asked.
pub fn first_record(config: &Config, cluster: ClusterId, version: Version) -> Result<ClusterState, PlacementError> {
    let (nodes, wished) = (config.first_nodes(), config.cluster.first_replication());
    let count = config.cluster.shards.unwrap_or(FIRST_SHARDS_PER_NODE * nodes.len() as u32);
    let (mut shards, replication) = placement::first(&nodes, count, wished)?;
    let restore = config.cluster.restore.then_some(Restore { backup: None });
    if restore.is_some() {
        shards.clear();
    }
    let secret: [u8; 32] = rand::random();
    Ok(ClusterState {
        cluster,
        epoch: 1,
        secret: secret.to_vec().into(),
        nodes,
        shards,
        replication,
        wished,
        moves_paused: false,
        version,
        restore,
        restored: None,
        restore_unconfirmed: false,
        restore_note: None,
        incarnation: Some(IncarnationId(rand::random())),
        signing_secrets: Vec::new(),
        splits: Vec::new(),
        splitting: None,
        concurrent_splits: Vec::new(),
        acme: None,
        auto_split: config.cluster.shards.is_none() && !config.cluster.restore && version.has(Feature::Splits),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_cluster_of_version_8_without_a_shard_count_splits_automatically() {
        let first = |shards: Option<u32>, version| {
            let node = json!({"id": 1, "client_addr": "a:1", "peer_addr": "a:2", "admin_addr": "a:3"});
            let cluster = json!({"id": "c", "shards": shards, "nodes": [node]});
            let config = json!({"node": {"id": 1, "data_dir": "d"}, "auth": {"keys": "k"}, "cluster": cluster});
            let config: Config = serde_json::from_value(config).unwrap();
            let record = first_record(&config, ClusterId([1; 16]), version).unwrap();
            (record.shards.len(), record.auto_split)
        };
        assert_eq!(first(None, Version::EIGHT), (2, true));
        assert_eq!(first(Some(2), Version::EIGHT), (2, false));
        assert_eq!(first(None, Version::SEVEN), (2, false));
    }
}
