//! Jobs that wait, and dead ones.
//!
//! Owns: what `GET /admin/jobs` and `GET /admin/jobs/dead` answer.
//! Must not know: how jobs are kept, run or shown.

use crate::api::time::Rfc3339;
use serde::{Deserialize, Serialize};

/// How many jobs there are, of all shards together.
#[derive(Debug, Serialize, Deserialize)]
pub struct Jobs {
    /// In order of name; none of a kind without jobs.
    pub kinds: Vec<JobKindRow>,
    /// Shards whose jobs are not among them.
    pub unanswered_shards: Vec<u64>,
}

/// How many there are of one kind; of each shard at most 1,000 of those that wait are counted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobKindRow {
    /// The kind.
    pub kind: String,
    /// They wait for their time, or run.
    pub waiting: u64,
    /// Those of them whose time has come.
    pub due: u64,
    /// They failed for good, and wait for an operator.
    pub dead: u64,
    /// When the first of those that wait was or is due.
    pub next_at: Option<Rfc3339>,
}

/// Dead jobs of all shards, by kind and then the oldest first. Who shows them as they came reads rows as raw JSON.
#[derive(Debug, Serialize, Deserialize)]
pub struct DeadJobs<Row = DeadJobRow> {
    /// The page.
    pub jobs: Vec<Row>,
    /// Where the next page begins, if there is more.
    pub next_cursor: Option<String>,
    /// Shards whose jobs are not among them.
    pub unanswered_shards: Vec<u64>,
}

/// A job that failed for good.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadJobRow {
    /// Its id.
    pub job_id: String,
    /// Its kind.
    pub kind: String,
    /// When it was added.
    pub added_at: Option<Rfc3339>,
    /// Whose work it was, if a thread's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread_id: Option<String>,
    /// Whose work it was, if a user's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_id: Option<String>,
    /// How often it was run.
    pub failures: u32,
    /// Why the last run failed.
    pub error: Option<String>,
}

/// What a job was asked to do: run again, or be forgotten.
#[derive(Debug, Serialize, Deserialize)]
pub struct JobChanged {
    /// Which.
    pub job_id: String,
}

/// Jobs that were added to try the queue.
#[derive(Debug, Serialize, Deserialize)]
pub struct JobsAdded {
    /// How many, one a shard.
    pub added: usize,
    /// Shards that took none.
    pub unanswered_shards: Vec<u64>,
}
