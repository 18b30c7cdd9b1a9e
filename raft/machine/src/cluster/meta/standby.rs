//! A standby's progress and promotion, and a primary's demotion, in the cluster record.
//!
//! Owns: which of these changes are allowed.
//! Must not know: how the log is read, or whether the primary is running.
//! Invariants: the times of rounds only increase, and no round begins after the promotion has. Repeating a command changes nothing.

use super::{done, record, save, splits, timeline};
use crate::engine::step::{Step, Stop, refuse};
use messenger_proto::command::Reply;
use messenger_proto::error::ErrorCode;
use messenger_proto::meta::{BeginSplit, ClusterState};
use messenger_proto::standby::{BeginPromotion, EndPromotion, SetDemoted, StandbyProgress, StandbyState};
use messenger_proto::timeline::{BeginTimeline, TimelineCause};

fn replayed() -> Reply {
    Reply { replayed: true, ..done() }
}

fn following(state: &mut ClusterState) -> Result<&mut StandbyState, Stop> {
    match state.history.as_mut().and_then(|history| history.standby.as_mut()) {
        Some(standby) if !standby.is_promoted => Ok(standby),
        _ => refuse(ErrorCode::Conflict, "the cluster is not following a primary"),
    }
}

fn is_promoted(state: &ClusterState) -> bool {
    state.standby_state().is_some_and(|standby| standby.is_promoted)
}

pub(super) fn report(step: &mut Step<'_>, op: &StandbyProgress) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    let known = &mut following(&mut state)?.progress;
    if op.target < known.target || op.cut < known.cut {
        return refuse(ErrorCode::Conflict, "a later round has begun");
    }
    if known == op {
        return Ok(replayed());
    }
    known.clone_from(op);
    save(step, state)
}

/// Repeats a split of the primary. No other split is allowed, so the child gets the id that it has there.
pub(super) fn split(step: &mut Step<'_>, op: &BeginSplit) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    following(&mut state)?;
    splits::start(step, state, op)
}

pub(super) fn begin_promotion(step: &mut Step<'_>, op: &BeginPromotion) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if is_promoted(&state) {
        return Ok(replayed());
    }
    let standby = following(&mut state)?;
    if !standby.is_consistent() && !op.allows_inconsistency {
        return refuse(ErrorCode::Conflict, "the standby is in the middle of a round");
    }
    standby.is_promoted = true;
    let begin = BeginTimeline {
        id: op.timeline,
        parent: Some(standby.timeline),
        cause: TimelineCause::Promotion,
        branched_at: standby.complete_until(),
        after: standby.progress.target,
    };
    timeline::push(&mut state, &begin, step.now);
    save(step, state)
}

pub(super) fn end_promotion(step: &mut Step<'_>, op: &EndPromotion) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if !is_promoted(&state) {
        return refuse(ErrorCode::Conflict, "no promotion has begun");
    }
    let Some(restore) = state.restore.take() else { return Ok(replayed()) };
    (state.restored, state.restore_unconfirmed) = (restore.backup, !op.confirms);
    state.auto_split |= op.auto_split;
    if !op.signing_secrets.is_empty() {
        state.signing_secrets.clone_from(&op.signing_secrets);
    }
    save(step, state)
}

pub(super) fn set_demoted(step: &mut Step<'_>, op: &SetDemoted) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if state.is_demoted() == op.is_demoted {
        return Ok(replayed());
    }
    state.history.get_or_insert_default().is_demoted = op.is_demoted;
    save(step, state)
}
