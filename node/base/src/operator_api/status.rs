//! JSON of the cluster status.
//!
//! Owns: the JSON of `GET /v1/cluster/status`, which `cluster status --output json` prints.
//! Must not know: where it comes from, how it is shown to people.

mod pending_ages;
mod standby;

pub use pending_ages::{PendingAgeRow, PendingAgesRow};
pub use standby::{Demoted, DemotionShipped, Promoted, StandbyRow};

use super::{
    BackupsRow, ContradictionRow, MovesRow, RedundancyRow, RegionsRow, ScrubStatus, SettingsRow, SplitsRow, TimelineRow,
};
use serde::{Deserialize, Serialize};

/// The cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterStatus {
    /// The version in force.
    pub version: u32,
    /// In order of id.
    pub nodes: Vec<NodeRow>,
    /// The group that keeps the cluster's record.
    pub meta: MetaRow,
    /// How many failures the cluster survives now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redundancy: Option<RedundancyRow>,
    /// The condition of files, cold history and backups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scrub: Option<ScrubStatus>,
    /// The results of recent email, if the cluster has used a mail server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mail: Option<super::MailStatus>,
    /// What is to be moved.
    pub moves: MovesRow,
    /// Whether shards split automatically, and the split in progress.
    #[serde(default)]
    pub splits: SplitsRow,
    /// Shards whose replicas were found to hold different rows at the same applied index.
    #[serde(default)]
    pub differing: Vec<u32>,
    /// Replicas that have stopped because their groups have two histories.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub contradictions: Vec<ContradictionRow>,
    /// The current timeline. A node of the previous release omits it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeline: Option<TimelineRow>,
    /// Whether the timeline waits for an operator's confirmation.
    #[serde(default)]
    pub restore_unconfirmed: bool,
    /// Present if the cluster is a standby.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standby: Option<StandbyRow>,
    /// Whether the cluster rejects changes, so that its standby can take over.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub demoted: bool,
    /// The backup location. It is omitted if the responding node makes no backups, and by earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_location: Option<BackupsRow>,
    /// How the nodes' settings differ.
    #[serde(default)]
    pub settings: SettingsRow,
    /// The shorter maximum ages of messages that have not taken effect yet. Absent before version 12.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pending_max_ages: Option<PendingAgesRow>,
    /// The round trip and the leader zones.
    #[serde(default)]
    pub regions: RegionsRow,
    /// In order of id.
    pub shards: Vec<ShardRow>,
}

/// The meta group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MetaRow {
    /// The node that leads it, by the highest term anyone knows.
    pub leader: Option<u64>,
    /// One per node that was not removed; of the learners none decides.
    pub replicas: Vec<ReplicaRow>,
}

/// A node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRow {
    /// From 1.
    pub id: u64,
    /// What fails together with it.
    pub zone: String,
    /// For clients.
    pub client_addr: String,
    /// For other nodes.
    pub peer_addr: String,
    /// For operators.
    pub admin_addr: String,
    /// How it stands.
    pub state: NodeStanding,
    /// Its disk is almost full: it takes no commands, and leads only what nobody else can.
    pub short_of_disk: bool,
    /// Its disk does not answer, or did not until lately: others lead in its stead.
    #[serde(default)]
    pub disk_stalled: bool,
    /// Its clock is off the majority's: it leads nothing.
    #[serde(default)]
    pub clock_off: bool,
    /// The oldest and the newest version that it spoke when it last started.
    pub versions: [u32; 2],
}

/// How a node stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeStanding {
    /// It takes part.
    Active,
    /// It goes: for good by the record, or its process ends.
    Draining,
    /// It is gone for good.
    Removed,
    /// It was given up, and is one of the cluster again once it answers.
    Absent,
    /// It isn't ready yet.
    Starting,
    /// It is not ready, because it lacks a feature that the cluster uses.
    Misconfigured,
    /// It doesn't answer.
    Unreachable,
    /// Something that a later version says.
    #[serde(other)]
    Unknown,
}

/// A shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardRow {
    /// From 0.
    pub id: u32,
    /// First and last slot.
    pub slots: [u16; 2],
    /// The approximate size of its largest replica on disk; null if no replica reports one.
    #[serde(default)]
    pub bytes: Option<u64>,
    /// The node that leads it, by the highest term anyone knows.
    pub leader: Option<u64>,
    /// The voters in order of preference, followed by the learner in a cluster of two nodes.
    pub replicas: Vec<ReplicaRow>,
}

/// A replica.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaRow {
    /// Where.
    pub node: u64,
    /// What it is in its group.
    pub role: Role,
    /// Index of the last entry applied; null while the node doesn't answer.
    pub applied: Option<u64>,
    /// All that was applied up to there, chained: 16 hexadecimal digits. Replicas with the same index and digest hold the same
    /// rows; with another digest they may do so, too, and `differing` says whether they do. Null with `applied`.
    pub digest: Option<String>,
}

/// All that one node has of a shard, as one number. Replicas that have applied the same index and differ here don't hold the same.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaRows {
    /// From 0.
    pub shard: u32,
    /// Index of the last entry whose effects the rows have.
    pub applied: u64,
    /// How many there are.
    pub rows: u64,
    /// A hash chained over them in order: 16 hexadecimal digits.
    pub digest: String,
}

/// What a replica is in its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// It decides the order.
    Leader,
    /// It votes.
    Follower,
    /// It would lead.
    Candidate,
    /// It follows and does not vote.
    Learner,
    /// It takes no part, though its node answers.
    Stopped,
    /// Its node doesn't answer, or has no such replica.
    #[serde(other)]
    Unknown,
}

impl NodeStanding {
    /// The word for it in JSON.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Draining => "draining",
            Self::Removed => "removed",
            Self::Absent => "absent",
            Self::Starting => "starting",
            Self::Misconfigured => "misconfigured",
            Self::Unreachable => "unreachable",
            Self::Unknown => "unknown",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn a_status_reads_back_as_it_was_written() {
        let replica = |node, role, applied| json!({"node": node, "role": role, "applied": applied, "digest": null});
        let status = json!({
            "version": 5,
            "nodes": [{"id": 1, "zone": "a", "client_addr": "h:1", "peer_addr": "h:2", "admin_addr": "h:3",
                "state": "starting", "short_of_disk": true, "disk_stalled": true, "clock_off": false,
                "versions": [5, 6]}],
            "meta": {"leader": null, "replicas": [replica(1, "learner", Some(7))]},
            "moves": {"paused": true, "in_flight": 1, "to_move": 2, "unknown": 0, "waits_for": [], "shards": [], "not_spread": []},
            "splits": {"auto_split": true, "current": {"shard": 0, "child": 1, "at": 8_192, "state": "preparing",
                "percent": 40, "waits_for": [1]}},
            "differing": [0],
            "restore_unconfirmed": true,
            "regions": {"round_trip_ms": 150, "leader_zones": ["a"]},
            "settings": {"missing": [{"node": 1, "sections": ["mail"]}], "not_compared": [2],
                "differences": [{"setting": "[mail]", "values": [{"value": null, "nodes": [1]}]}]},
            "shards": [{"id": 0, "slots": [0, 16_383], "bytes": 9, "leader": 1, "replicas": [replica(1, "unknown", None)]}],
        });
        let read: ClusterStatus = serde_json::from_value(status.clone()).unwrap();
        assert_eq!(serde_json::to_value(&read).unwrap(), status);
        assert_eq!((read.nodes[0].state, read.shards[0].replicas[0].role), (NodeStanding::Starting, Role::Unknown));
    }

    #[test]
    fn words_are_as_they_are_written_and_later_ones_harm_nothing() {
        use NodeStanding::{Absent, Active, Draining, Misconfigured, Removed, Starting, Unknown, Unreachable};
        for state in [Active, Draining, Removed, Absent, Starting, Misconfigured, Unreachable, Unknown] {
            assert_eq!(serde_json::to_value(state).unwrap(), Value::from(state.as_str()));
        }
        assert_eq!(serde_json::from_value::<NodeStanding>(json!("sleeping")).unwrap(), Unknown);
        assert_eq!(serde_json::from_value::<Role>(json!("witness")).unwrap(), Role::Unknown);
    }
}
