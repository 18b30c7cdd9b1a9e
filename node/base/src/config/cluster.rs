//! Configuration of the cluster and its first nodes.
//!
//! Owns: what is configured of the cluster itself, and of the nodes it starts with.
//! Must not know: how a cluster is made.

use super::check::{Problems, within};
use super::{Address, ConfigError};
use messenger_proto::limits::ZONE_MAX;
use messenger_raft::group::timing::Timing;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The most zones in `leader_zones`.
const LEADER_ZONES_MAX: u64 = 16;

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
    /// The number of shards that the cluster is created with: 1 to 4,096. Without it, the cluster starts with two shards per node
    /// and splits them automatically.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shards: Option<u32>,
    /// Replicas that each shard should have: odd, 1-9; with fewer nodes as many as there can be, and more as nodes join.
    /// Used only at bootstrap. The default is 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replication: Option<u32>,
    /// What a node held that was silent for so long is made anew on others, if enough are left, when this node leads the
    /// meta group: 1 to 2,592,000, or 0 for never.
    #[serde(default = "default_replace_after", skip_serializing_if = "is_default_replace_after")]
    pub replace_after_seconds: u32,
    /// The longest round trip between any two nodes, in milliseconds: 0 to 300. The timers between nodes are derived from it.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub round_trip_ms: u32,
    /// The zones in which leaders should be. If it is empty, leaders are spread over all nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub leader_zones: Vec<String>,
    /// Current peer addresses of up to 16 nodes, through which this node finds peers that have moved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub contacts: Vec<Address>,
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

#[allow(clippy::trivially_copy_pass_by_ref)] // as serde calls it
fn is_zero(value: &u32) -> bool {
    *value == 0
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

    /// The number of replicas that a new cluster is created with.
    #[must_use]
    pub fn first_replication(&self) -> u32 {
        self.replication.unwrap_or(3)
    }

    /// The longest round trip between any two nodes.
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        Duration::from_millis(self.round_trip_ms.into())
    }

    /// Checks the settings for several regions. Zones are not compared with `nodes`, because other nodes may have joined.
    pub(super) fn check_regions(&self, found: &mut Problems) {
        let longest = Timing::ROUND_TRIP_MAX.as_millis() as u64;
        found.add(within("cluster.round_trip_ms", self.round_trip_ms.into(), 0..=longest));
        let zones = &self.leader_zones;
        found.add(within("cluster.leader_zones, in zones,", zones.len() as u64, 0..=LEADER_ZONES_MAX));
        for (index, zone) in zones.iter().enumerate() {
            found.add(within("cluster.leader_zones, in bytes per zone,", zone.len() as u64, 1..=ZONE_MAX as u64));
            if zones[..index].contains(zone) {
                found.add::<()>(Err(ConfigError::invalid("cluster.leader_zones", format!("{zone:?} is listed twice"))));
            }
        }
    }

    /// After how long of silence a node is given up; never without.
    #[must_use]
    pub fn replace_after(&self) -> Option<Duration> {
        let seconds = u64::from(self.replace_after_seconds);
        (seconds > 0).then(|| Duration::from_secs(seconds))
    }
}
