//! Invariant of acknowledgements: a replica with another history does not count toward a majority.
//!
//! Owns: this check.
//! Must not know: what a digest is made of.

use crate::history::rollback::Quorum;
use crate::history::{Record, Replica};

/// The invariant's name.
pub const PROMISE: &str = "a message is acknowledged only by a majority of replicas that then hold the same rows";

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let violation = |Quorum { id, voters, running }: &Quorum| {
        let equals = |one: &Replica| running.iter().filter(|other| other.digest == one.digest).count();
        let describe = |one: &Replica| format!("node {} has {} at entry {}", one.node, one.digest, one.applied);
        running.iter().all(|one| equals(one) <= voters / 2).then(|| {
            format!("{id} was acknowledged, but {}", running.iter().map(describe).collect::<Vec<_>>().join(", and "))
        })
    };
    record.rollbacks.quorums.iter().filter_map(violation).collect()
}
