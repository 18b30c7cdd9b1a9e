//! JSON of shard splits.
//!
//! Owns: the state of one split, the list of splits, and their summary in the cluster status.
//! Must not know: how a split is executed or shown.

use messenger_proto::split::Split;
use serde::{Deserialize, Serialize};

/// One split.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SplitRow {
    /// The shard that is split. It keeps its slots below `at`.
    pub shard: u32,
    /// The new shard.
    pub child: u32,
    /// The new shard's first slot.
    pub at: u32,
    /// How far the split is.
    pub state: SplitState,
    /// The approximate percentage of rows that the slowest replica has copied.
    pub percent: u32,
    /// The nodes that are still copying, or that are down and needed for a majority.
    pub waits_for: Vec<u64>,
}

impl SplitRow {
    /// A split without any reports from its replicas.
    #[must_use]
    pub fn new(split: Split, state: SplitState) -> Self {
        let percent = if matches!(state, SplitState::Finishing | SplitState::Done) { 100 } else { 0 };
        Self { shard: split.parent.0, child: split.child.0, at: split.at, state, percent, waits_for: Vec::new() }
    }
}

/// How far a split is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SplitState {
    /// The replicas are copying their rows. The split can be cancelled.
    Preparing,
    /// The shard is divided, and the cluster metadata is about to list the new shard.
    Finishing,
    /// The new shard serves its slots.
    Done,
    /// An operator cancelled the split.
    Cancelled,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// The splits in the cluster status.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SplitsRow {
    /// Whether shards split automatically.
    pub auto_split: bool,
    /// The oldest split in progress.
    pub current: Option<SplitRow>,
    /// The other splits in progress, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub concurrent: Vec<SplitRow>,
}

/// The response of `GET /admin/splits`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Splits {
    /// Whether shards split automatically.
    pub auto_split: bool,
    /// The oldest split in progress.
    pub current: Option<SplitRow>,
    /// The other splits in progress, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub concurrent: Vec<SplitRow>,
    /// The completed splits, oldest first.
    pub completed: Vec<SplitRow>,
    /// The first and last slot of each shard, in order of shard id.
    pub slots: Vec<[u16; 2]>,
}

/// The response of `POST /admin/splits/auto/on` and `POST /admin/splits/auto/off`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutoSplitChanged {
    /// Whether shards split automatically.
    pub auto_split: bool,
}
