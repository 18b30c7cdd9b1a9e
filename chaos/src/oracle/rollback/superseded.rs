//! Invariant of fencing: after a restore onto the same file storage, the old cluster does not run.
//!
//! Owns: this check.
//! Must not know: how the storage records the restore.

use crate::history::Record;
use crate::history::rollback::Boot;

/// The invariant's name.
pub const PROMISE: &str = "a node of a cluster that a restore has superseded exits with status 9";

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let violation = |(node, boot): &(u16, Boot)| match boot {
        Boot::Exited(Some(9)) => None,
        Boot::Exited(Some(status)) => Some(format!("old node {node} exited with status {status}")),
        Boot::Exited(None) => Some(format!("old node {node} was ended by a signal")),
        Boot::Waiting => Some(format!("old node {node} kept running")),
        Boot::Ready { .. } => Some(format!("old node {node} became ready")),
    };
    record.rollbacks.superseded.iter().filter_map(violation).collect()
}
