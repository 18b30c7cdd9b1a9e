//! JSON of audit records.
//!
//! Owns: the responses of `GET /admin/audit` and `GET /admin/audit/batch`.
//! Must not know: what is in a record; it is told as it was written.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// Records of all nodes, in order of time.
#[derive(Debug, Serialize, Deserialize)]
pub struct AuditRecords {
    /// Each as its node wrote it.
    pub records: Vec<Box<RawValue>>,
    /// Where the next page begins, if there is more.
    pub next_cursor: Option<String>,
    /// Nodes whose records are not among them.
    pub unanswered: Vec<u64>,
    /// The ends of the logs, to be noted elsewhere.
    pub ends: Vec<AuditEnd>,
}

/// Consecutive records of one log of one node.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct AuditBatch {
    /// One JSON object per line.
    pub lines: String,
    /// Whether the log has more than fitted.
    pub has_more: bool,
}

/// Where one of a node's logs ended.
#[derive(Debug, Serialize, Deserialize)]
pub struct AuditEnd {
    /// The node.
    pub node: u64,
    /// `writes` or `refused`.
    pub log: String,
    /// The number of its last record.
    pub n: u64,
    /// The chain up to it: 64 hexadecimal digits.
    pub chain: String,
}
