//! The requested number of replicas in the cluster record.
//!
//! Owns: which numbers are accepted, and when.
//! Must not know: how many replicas the nodes allow, or where they are placed.
//! Invariants: repeating the command changes nothing.

use super::{done, record, save};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use messenger_proto::command::Reply;
use messenger_proto::error::ErrorCode;
use messenger_proto::meta::SetReplicas;
use messenger_proto::redundancy::REPLICA_COUNTS;

/// Records the number. The planner then adds or removes replicas.
pub(super) fn set(step: &mut Step<'_>, op: &SetReplicas) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if !REPLICA_COUNTS.contains(&op.count) {
        return refuse_field("count", "must be 1, 3, 5, 7 or 9");
    }
    if state.restore.is_some() && state.standby().is_none() {
        return refuse(ErrorCode::Conflict, "the number of replicas cannot change until the restore is complete");
    }
    if state.requested_replicas() == op.count {
        return Ok(Reply { replayed: true, ..done() });
    }
    state.wished = op.count;
    // A shard whose move was cancelled would otherwise keep the old number.
    for placed in &mut state.shards {
        placed.held = false;
    }
    save(step, state)
}
