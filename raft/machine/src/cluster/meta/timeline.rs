//! Timelines and runs in the cluster record.
//!
//! Owns: when each begins.
//! Must not know: how a rollback is detected.
//! Invariants: start times only increase, even if the clock does not. A new timeline is unconfirmed.

use super::{done, record, save};
use crate::engine::step::{Step, Stop};
use messenger_proto::command::Reply;
use messenger_proto::feature::Feature;
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;
use messenger_proto::timeline::{BeginTimeline, TIMELINES_MAX, Timeline};

fn later_than(now: Millis, earlier: Millis) -> Millis {
    now.max(Millis(earlier.0.saturating_add(1)))
}

pub(super) fn begin_run(state: &mut ClusterState, now: Millis) {
    let history = state.history.get_or_insert_default();
    history.run = later_than(now, history.run);
}

/// Makes a timeline the current one.
pub(super) fn push(state: &mut ClusterState, op: &BeginTimeline, now: Millis) {
    let current = state.timeline();
    let (parent, began_at) = (op.parent.or(Some(current.id)), later_than(now, op.after.max(current.began_at)));
    let timelines = &mut state.history.get_or_insert_default().timelines;
    timelines.push(Timeline { id: op.id, parent, cause: op.cause, began_at, branched_at: op.branched_at });
    if timelines.len() > TIMELINES_MAX {
        timelines.remove(0);
    }
}

pub(super) fn begin(step: &mut Step<'_>, op: &BeginTimeline) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    state.version.require(Feature::Timelines)?;
    if state.timeline().began_at > op.after {
        return Ok(Reply { replayed: true, ..done() });
    }
    push(&mut state, op, step.now);
    state.restore_unconfirmed = true;
    save(step, state)
}
