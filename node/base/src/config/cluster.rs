//! Configuration of the cluster and its first nodes.
//!
//! Owns: what is configured of the cluster itself, and of the nodes it starts with.
//! Must not know: how a cluster is made.

use super::Address;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The cluster a node belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterConfig {
    /// 32 hexadecimal digits; the same on every node. Nodes of different clusters refuse each other.
    pub id: String,
    /// Whether this node makes the cluster if it does not exist yet; on exactly one node.
    #[serde(default)]
    pub bootstrap: bool,
    /// Whether a cluster that this node makes begins with a backup, and serves nobody before `messenger restore` has brought
    /// it; it has as many shards as that one.
    #[serde(default, skip_serializing_if = "is_false")]
    pub restore: bool,
    /// Shards made at bootstrap: 1-4096; fixed from then on.
    #[serde(default = "default_shards")]
    pub shards: u32,
    /// Replicas that each shard should have: odd, 1-9; with fewer nodes as many as there can be, and more as nodes join.
    /// Set at bootstrap.
    #[serde(default = "default_replication")]
    pub replication: u32,
    /// What a node held that was silent for so long is made anew on others, if enough are left, when this node leads the
    /// meta group: 1 to 2,592,000, or 0 for never.
    #[serde(default = "default_replace_after", skip_serializing_if = "is_default_replace_after")]
    pub replace_after_seconds: u32,
    /// The nodes the cluster starts with: 1-9. Left out at a node that joins one that runs.
    #[serde(default)]
    pub nodes: Vec<PeerConfig>,
}

/// One node of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PeerConfig {
    /// Its id.
    pub id: u64,
    /// What fails together with it, as a rack or an availability zone.
    #[serde(default)]
    pub zone: String,
    /// For clients.
    pub client_addr: Address,
    /// For other nodes.
    pub peer_addr: Address,
    /// For operators.
    pub admin_addr: Address,
}

#[allow(clippy::trivially_copy_pass_by_ref)] // as serde calls it
fn is_false(value: &bool) -> bool {
    !value
}

fn default_shards() -> u32 {
    64
}

fn default_replication() -> u32 {
    3
}

fn default_replace_after() -> u32 {
    ClusterConfig::REPLACE_AFTER_SECONDS
}

#[allow(clippy::trivially_copy_pass_by_ref)] // as serde calls it
fn is_default_replace_after(seconds: &u32) -> bool {
    *seconds == default_replace_after()
}

impl ClusterConfig {
    /// How long a node may be silent that says nothing about it.
    pub const REPLACE_AFTER_SECONDS: u32 = 600;

    /// After how long of silence a node is given up; never without.
    #[must_use]
    pub fn replace_after(&self) -> Option<Duration> {
        let seconds = u64::from(self.replace_after_seconds);
        (seconds > 0).then(|| Duration::from_secs(seconds))
    }
}
