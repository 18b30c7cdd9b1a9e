//! Invariant of bootstrapping: a cluster is created once.
//!
//! Owns: this check.
//! Must not know: how a node finds out that its cluster existed.

use crate::history::Record;
use crate::history::rollback::Boot;

/// The invariant's name.
pub const PROMISE: &str = "an emptied disk never becomes a ready, empty cluster";

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let empty = record.rollbacks.emptied.iter().filter(|(_, boot)| *boot == Boot::Ready { is_empty: true });
    empty.map(|(node, _)| format!("node {node} became ready without the cluster's threads")).collect()
}
