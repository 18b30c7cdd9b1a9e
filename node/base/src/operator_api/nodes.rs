//! JSON of joining, leaving and removed nodes.
//!
//! Owns: what a node says that asks to be taken in, and what it is told; what changes of nodes are answered with; what a node
//! still holds.
//! Must not know: who may come, or when one may go.

use super::{MoveRow, NodeStanding};
use messenger_proto::ids::NodeId;
use messenger_proto::meta::ClusterState;
use serde::{Deserialize, Serialize};

/// The body of `POST /admin/nodes`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    /// 32 hexadecimal digits.
    pub cluster_id: String,
    /// The data directory's own id: 32 hexadecimal digits.
    pub store_id: String,
    /// What fails together with it.
    pub zone: String,
    /// For clients.
    pub client_addr: String,
    /// For other nodes.
    pub peer_addr: String,
    /// For operators.
    pub admin_addr: String,
    /// The oldest and the newest version it speaks.
    pub versions: [u32; 2],
}

/// What it is answered with.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JoinAnswer {
    /// The new node's id.
    pub node_id: u64,
    /// The nodes of the cluster, itself among them.
    pub nodes: Vec<JoinPeer>,
}

/// One node of the cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JoinPeer {
    /// Its id.
    pub id: u64,
    /// For other nodes.
    pub peer_addr: String,
    /// The data directory it runs on, if it has checked in.
    pub store_id: Option<String>,
}

/// The response of `GET /admin/node`: the values in the cluster metadata that a node's configuration also sets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedSettings {
    /// The responding node.
    pub node_id: u64,
    /// The active cluster version.
    pub version: u32,
    /// The node's zone.
    pub zone: String,
    /// For clients.
    pub client_addr: String,
    /// For other nodes.
    pub peer_addr: String,
    /// For operators.
    pub admin_addr: String,
    /// The number of replicas that each shard should have.
    pub replication: u32,
    /// The number of shards before any split; null until a restore has begun.
    pub first_shards: Option<u32>,
    /// Whether the cluster was created to restore a backup.
    pub restore: bool,
}

impl RecordedSettings {
    /// The values for a node, if the record lists it.
    #[must_use]
    pub fn of(record: &ClusterState, node: NodeId) -> Option<Self> {
        let node = record.node(node)?;
        let first_shards = record.shards.len().saturating_sub(record.splits.len()) as u32;
        Some(Self {
            node_id: node.id.0,
            version: record.version.0,
            zone: node.zone.clone(),
            client_addr: node.client_addr.clone(),
            peer_addr: node.peer_addr.clone(),
            admin_addr: node.admin_addr.clone(),
            replication: record.requested_replicas(),
            first_shards: (first_shards > 0).then_some(first_shards),
            restore: record.restore.is_some() || record.restored.is_some(),
        })
    }
}

/// What `POST /admin/finalize` is answered with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finalized {
    /// The version in force.
    pub version: u32,
}

/// How a node stands after an operator's change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeChanged {
    /// The node.
    pub node_id: u64,
    /// What it is by the cluster's record.
    pub state: NodeStanding,
    /// Shards that have a replica on it by the record.
    pub shards: usize,
}

/// What a node holds: of `GET /admin/nodes/{node_id}`. While it drains, this gets less.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeHoldings {
    /// The node.
    pub node_id: u64,
    /// What it is by the cluster's record.
    pub state: NodeStanding,
    /// Shards that have a replica on it, by the record or by their leaders.
    pub shards: usize,
    /// Shards that it leads.
    pub leads: usize,
    /// Shards that are moving away from it.
    pub moves: Vec<MoveRow>,
    /// No shard begins to move until an operator says so.
    pub paused: bool,
    /// Other nodes that do not answer: moves may wait for them.
    pub silent: Vec<u64>,
    /// Why the node can't be removed yet; null once it can be, or was.
    pub removal_blocked_by: Option<String>,
}
