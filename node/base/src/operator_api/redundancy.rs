//! JSON of the cluster's failure tolerance and number of replicas.
//!
//! Owns: the `redundancy` part of the status, its one-line summary, and the response of `POST /admin/replicas`.
//! Must not know: how the tolerance is computed.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The cluster's current redundancy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedundancyRow {
    /// Null while a shard or the meta group has no leader or no reachable majority.
    pub survives: Option<SurvivedFailures>,
    /// The intended number of replicas.
    pub replicas: ReplicaCount,
    /// The number of shards that are not known to have `replicas.possible` voters.
    pub pending_shards: usize,
    /// The second node of a cluster of two.
    pub learner: Option<LearnerRow>,
}

/// How many further failures leave every shard and the meta group available.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SurvivedFailures {
    /// Failures of any nodes.
    pub nodes: usize,
    /// Failures of any zones, instead of nodes.
    pub zones: usize,
}

/// The number of voting replicas per shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaCount {
    /// The number that the operator requested.
    pub requested: u32,
    /// The number that the active nodes and their zones allow.
    pub possible: u32,
    /// What to do if `possible` is below `requested`, or if several nodes each hold the only copy of some shards.
    pub advice: Option<String>,
}

/// A node that copies every shard without voting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LearnerRow {
    /// Its id.
    pub node: u64,
    /// The number of shards of which it is not known to be a learner that has caught up.
    pub shards_behind: usize,
}

impl fmt::Display for RedundancyRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counted = |count: usize, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        match self.survives {
            None => f.write_str("a shard or the meta group has no leader or no reachable majority")?,
            Some(SurvivedFailures { nodes: 0, .. }) => f.write_str("the cluster survives no node or zone failure")?,
            Some(SurvivedFailures { nodes, zones: 0 }) => {
                write!(f, "the cluster survives {}, but no zone failure", counted(nodes, "node failure"))?;
            }
            Some(SurvivedFailures { nodes, zones }) => {
                write!(
                    f,
                    "the cluster survives {} or {}",
                    counted(nodes, "node failure"),
                    counted(zones, "zone failure")
                )?;
            }
        }
        match self.learner {
            None => Ok(()),
            Some(LearnerRow { node, shards_behind: 0 }) => {
                write!(f, "; node {node} is a learner with a copy of every shard")
            }
            Some(LearnerRow { node, shards_behind }) => {
                write!(f, "; node {node} is not an up-to-date learner of {}", counted(shards_behind, "shard"))
            }
        }
    }
}
