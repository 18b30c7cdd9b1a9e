//! The protection of a restored shard until the operator confirms the restore.
//!
//! A restore loses the legal holds that were placed after the restored time, so the shard treats every thread as held: it applies no
//! maximum age, and [preserves](crate::moderation::preserved) what is edited, deleted or expires.
//!
//! Owns: which work is postponed, and the end of the wait.
//! Must not know: the cluster record, or file storage.
//! Invariants: a postponed job keeps its place and its attempts, so it runs as soon as the wait ends. Both halves of a split inherit
//! the wait. Every restore starts a new wait, whatever the state of the cluster that was backed up.

use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::shard::{ShardKey, ShardRow};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use messenger_proto::asset::ASSET;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::job::JobKind;
use messenger_proto::preserved::ERASE_PRESERVED;
use messenger_proto::restore::ResumeDeletions;
use messenger_proto::retention::{CLUSTER_RETENTION, THREAD_RETENTION};

/// Whether the shard waits for the confirmation.
pub(crate) fn is_waiting(shard: &ShardRow) -> bool {
    shard.load.as_ref().is_some_and(|load| load.unconfirmed)
}

/// Whether the jobs of a kind must not run yet.
pub(crate) fn postpones(tables: &dyn Tables, kind: &JobKind) -> Result<bool, TableError> {
    let deletes = [THREAD_RETENTION, CLUSTER_RETENTION, ERASE_PRESERVED, ASSET].contains(kind);
    Ok(deletes && rows::get(tables, &ShardKey)?.as_ref().is_some_and(is_waiting))
}

/// Rejects an erasure while the shard waits. The job of a shard that resumed earlier then retries, instead of skipping this one.
pub(crate) fn require_confirmed(step: &Step<'_>) -> Result<(), Stop> {
    if is_waiting(&step.shard) {
        return refuse(ErrorCode::Unavailable, "the shard erases nothing until its restore is confirmed");
    }
    Ok(())
}

impl Rule for ResumeDeletions {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        if let Some(load) = step.shard.load.as_mut().filter(|load| load.unconfirmed) {
            load.unconfirmed = false;
            let shard = step.shard.clone();
            step.put(&ShardKey, &shard);
        }
        Ok(Outcome::done(None))
    }
}
