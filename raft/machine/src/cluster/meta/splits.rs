//! Shard splits in the cluster record.
//!
//! Owns: which split may begin, how the record lists its child, and the switch for automatic splits.
//! Must not know: when a shard should split, or how far the parent's log has got.
//! Invariants: only the oldest split finishes and only the newest is cleared, so shard ids have no gaps; the record always has a
//! valid slot table; no replica ever initializes a child's group, because it inherits its members from the parent; repeating a
//! command changes nothing.

use super::{done, record, save};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use messenger_proto::command::Reply;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::ShardId;
use messenger_proto::meta::{BeginSplit, ChangeAutoSplit, ClusterState, EndSplit, SHARDS_MAX, ShardPlacement};
use messenger_proto::split::Split;

fn replayed() -> Reply {
    Reply { replayed: true, ..done() }
}

/// Starts a split, unless the same one is in progress or complete.
pub(super) fn begin(step: &mut Step<'_>, op: &BeginSplit) -> Result<Reply, Stop> {
    let state = record(step)?;
    if state.restore.is_some() && state.split_at(op.parent, op.at).is_none() {
        return refuse(ErrorCode::Conflict, "shards cannot split until the restore is complete");
    }
    start(step, state, op)
}

/// The same, whether or not a restore is in progress.
pub(super) fn start(step: &mut Step<'_>, mut state: ClusterState, op: &BeginSplit) -> Result<Reply, Stop> {
    let BeginSplit { parent, at, automatic } = *op;
    if state.split_at(parent, at).is_some() {
        return Ok(replayed());
    }
    if automatic && !state.auto_split {
        return refuse(ErrorCode::Conflict, "automatic splitting is off");
    }
    let slots = state.slot_table().map(|table| table.slots_of(parent)).unwrap_or_default();
    let (first, end) = (u32::from(slots.start), u32::from(slots.end));
    match slots.len() {
        0 => return refuse(ErrorCode::Conflict, &format!("there is no shard {parent}")),
        1 => return refuse(ErrorCode::Conflict, &format!("shard {parent} has only one slot, so it cannot split")),
        _ if at <= first || at >= end => {
            return refuse_field("at", &format!("must be a slot from {} to {} for shard {parent}", first + 1, end - 1));
        }
        _ => {}
    }
    if let Some(other) = state.split_blocking(parent) {
        let detail = format!("shard {} is splitting; wait for that split to finish, or cancel it", other.parent);
        return refuse(ErrorCode::Conflict, &detail);
    }
    let Some(child) = u32::try_from(state.shards_after_splits()).ok().filter(|shards| *shards < SHARDS_MAX) else {
        return refuse(ErrorCode::Conflict, &format!("the cluster has reached its limit of {SHARDS_MAX} shards"));
    };
    let split = Split { number: state.epoch.saturating_add(1), parent, child: ShardId(child), at };
    match state.splitting {
        None => state.splitting = Some(split),
        Some(_) => state.concurrent_splits.push(split),
    }
    save(step, state)
}

/// Lists the child of a split that the parent's log has committed.
pub(super) fn finish(step: &mut Step<'_>, op: &EndSplit) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if state.splits.contains(&op.split) {
        return Ok(replayed());
    }
    let split = state.splitting.take().filter(|split| *split == op.split);
    let Some(parent) = split.and_then(|split| state.shards.get(split.parent.0 as usize)) else {
        return refuse(ErrorCode::Conflict, "the split is not in progress");
    };
    let replicas = parent.replicas.clone();
    let child = ShardPlacement { shard: op.split.child, replicas, first_members: Vec::new(), moved: true, held: false };
    state.shards.push(child);
    state.splits.push(op.split);
    state.splitting = (!state.concurrent_splits.is_empty()).then(|| state.concurrent_splits.remove(0));
    save(step, state)
}

/// Removes a split that the parent's log has aborted.
pub(super) fn clear(step: &mut Step<'_>, op: &EndSplit) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if state.splits.contains(&op.split) {
        return refuse(ErrorCode::Conflict, "the split is already complete");
    }
    if !state.splits_in_progress().any(|split| split == op.split) {
        return Ok(replayed());
    }
    if state.concurrent_splits.pop().or_else(|| state.splitting.take()) != Some(op.split) {
        return refuse(ErrorCode::Conflict, "a later split must be cancelled first");
    }
    save(step, state)
}

/// Switches automatic splitting on or off. A split in progress continues.
pub(super) fn switch(step: &mut Step<'_>, op: &ChangeAutoSplit) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if state.auto_split == op.enabled {
        return Ok(replayed());
    }
    state.auto_split = op.enabled;
    save(step, state)
}
