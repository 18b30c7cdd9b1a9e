//! The protection of a shard on a new timeline until an operator confirms it.
//!
//! A new timeline lacks the legal holds and cancellations that followed its branch point. The shard therefore treats every thread as
//! held, so it [preserves](crate::moderation::preserved) what is edited, deleted or expires, and it runs no job that erases or sends.
//!
//! Owns: which work is postponed, and the end of the wait.
//! Must not know: how the cluster record changes, or file storage.
//! Invariants: a postponed job keeps its place and its attempts, so it runs as soon as the wait ends. Both halves of a split inherit
//! the wait. Every restore starts a new wait, whatever the state of the cluster that was backed up.

use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::shard::{ShardKey, ShardRow};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::threads::dormant_index;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::job::JobKind;
use messenger_proto::meta::ClusterState;
use messenger_proto::restore::ResumeDeletions;
use messenger_proto::timeline::HistoryStamp;
use messenger_proto::{
    api_key, app, asset, channel, credentials, deactivation, export, group_sync, guests, ldap, task, webhook,
};

/// The jobs that operators need in order to inspect the data and to repeat revocations. A new kind waits unless it is listed here.
const NOT_POSTPONED: [JobKind; 20] = [
    api_key::END_API_KEY,
    app::END_APP_GRANTS,
    asset::PROCESS_ASSET,
    asset::RELEASED_ASSETS,
    channel::JOIN_DEFAULT_CHANNELS,
    credentials::END_ISSUED_KEYS,
    deactivation::END_WEBHOOKS,
    export::EXPORT,
    group_sync::END_GROUP_ROLE,
    group_sync::SYNC_USER_GROUPS,
    guests::ADMIT_GUEST,
    guests::EXPIRE_GUEST,
    ldap::LDAP_SYNC,
    messenger_proto::provider_sessions::EXPIRE_SESSIONS,
    messenger_proto::scrub::SCRUB,
    task::COMPLIANCE_EXPORT,
    task::TENANT_EXPORT,
    task::THREAD_EXPORT,
    task::USER_BATCH,
    webhook::WEBHOOK_SYNC,
];

/// Whether the jobs of a kind run on an unconfirmed timeline.
#[must_use]
pub fn runs_unconfirmed(kind: &JobKind) -> bool {
    NOT_POSTPONED.contains(kind)
}

fn awaits_load_confirmation(shard: &ShardRow) -> bool {
    shard.load.as_ref().is_some_and(|load| load.unconfirmed)
}

/// Whether the shard waits for the confirmation.
pub(crate) fn is_waiting(shard: &ShardRow) -> bool {
    awaits_load_confirmation(shard) || shard.history.is_some_and(HistoryStamp::is_unconfirmed)
}

/// Whether the shard needs a [`ResumeDeletions`] to agree with the cluster record. Until then, its jobs must not run.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub fn is_outdated(tables: &dyn Tables, record: &ClusterState) -> Result<bool, TableError> {
    let Some(shard) = rows::get_shared(tables, &ShardKey)? else { return Ok(false) };
    let stored = shard.history.unwrap_or_default();
    let is_confirmed = record.restored.is_some() && !record.is_unconfirmed();
    Ok(stored.merge(record.history_stamp().unwrap_or_default()) != stored
        || shard.summaries_from.is_some()
        || (is_confirmed && awaits_load_confirmation(&shard)))
}

/// Whether the jobs of a kind must not run yet.
pub(crate) fn postpones(tables: &dyn Tables, kind: &JobKind) -> Result<bool, TableError> {
    Ok(!runs_unconfirmed(kind) && rows::get_shared(tables, &ShardKey)?.is_some_and(|shard| is_waiting(&shard)))
}

/// Rejects an erasure while the shard waits. The job of a shard that resumed earlier then retries, instead of skipping this one.
pub(crate) fn require_confirmed(step: &Step<'_>) -> Result<(), Stop> {
    if is_waiting(&step.shard) {
        return refuse(ErrorCode::Unavailable, "the shard erases nothing until its timeline is confirmed");
    }
    Ok(())
}

impl Rule for ResumeDeletions {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let history = step.shard.history;
        let resumes = awaits_load_confirmation(&step.shard) && !history.is_some_and(HistoryStamp::is_unconfirmed);
        if let Some(load) = step.shard.load.as_mut().filter(|_| resumes) {
            load.unconfirmed = false;
        }
        if resumes || history.is_some() {
            dormant_index::sweep_summaries(step)?;
            let shard = step.shard.clone();
            step.put(&ShardKey, &shard);
        }
        Ok(Outcome::done(None))
    }
}
