//! JSON of the console's overview.
//!
//! Owns: the JSON of `GET /v1/cluster/overview`.
//! Must not know: where it comes from, how it is drawn.

use super::ClusterStatus;
use crate::api::time::Rfc3339;
use serde::{Deserialize, Serialize};

/// How the cluster is and what it is doing.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Overview {
    /// When that was.
    pub at: Rfc3339,
    /// The node that asked the others.
    pub answered_by: u64,
    /// What is wrong, the worst first.
    pub troubles: Vec<Trouble>,
    /// What goes on.
    pub live: Live,
    /// The same by node, of those that answered.
    pub nodes: Vec<NodeLive>,
    /// Where the most is said, the busiest first.
    pub threads: Vec<ThreadRow>,
    /// Nodes, shards and moves.
    pub cluster: ClusterStatus,
}

/// Something that is wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trouble {
    /// How much.
    pub level: Level,
    /// What, in a sentence.
    pub what: String,
    /// What follows from it, or what to do.
    pub advice: String,
}

/// How much is wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    /// Somebody suffers, or will with the next thing that breaks.
    Bad,
    /// It will get worse by itself.
    Warn,
    /// Nothing, but good to know.
    Note,
}

/// What goes on, over the last seconds.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Live {
    /// Over how many seconds; 0 on the first look, of which nothing is known yet.
    pub over_s: f64,
    /// Messages taken.
    pub sends_per_s: f64,
    /// Half of them were taken within so many milliseconds; null if there were none.
    pub p50_ms: Option<f64>,
    /// And 99 of 100.
    pub p99_ms: Option<f64>,
    /// Requests answered.
    pub requests_per_s: f64,
    /// Those that failed for a reason of the cluster's own.
    pub failed_per_s: f64,
    /// Devices that are connected.
    pub devices: u64,
    /// Bytes of photos and files that were sent or fetched.
    #[serde(default)]
    pub file_bytes_per_s: f64,
    /// Failures of the store where they are kept.
    #[serde(default)]
    pub file_errors_per_s: f64,
}

/// What goes on at a node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NodeLive {
    /// Which.
    pub id: u64,
    /// Messages taken through it.
    pub sends_per_s: f64,
    /// Left on its disk.
    pub disk_free_bytes: Option<u64>,
}

/// A busy thread.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ThreadRow {
    /// Which.
    pub thread_id: String,
    /// Its shard.
    pub shard: u32,
    /// Messages, at least.
    pub per_minute: f64,
}
