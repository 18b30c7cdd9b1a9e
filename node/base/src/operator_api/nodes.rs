//! JSON of joining, leaving and removed nodes.
//!
//! Owns: what a node says that asks to be taken in, and what it is told; what changes of nodes are answered with; what a node
//! still holds.
//! Must not know: who may come, or when one may go.

use super::{MoveRow, NodeStanding};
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
