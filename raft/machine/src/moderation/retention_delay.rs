//! The delay before a shorter maximum age takes effect.
//!
//! Owns: pending maximum ages, and the jobs that activate them.
//! Must not know: where the delay is configured, or how messages are erased.
//! Invariants: a pending age erases nothing, and the active one applies meanwhile. Every later change replaces or cancels it. It has
//! a separate retention job, so it also takes effect in a held thread, whose regular job has stopped.

use super::rows::cluster_retention::ClusterRetentionKey;
use super::rows::thread_retention::ThreadRetentionKey;
use crate::engine::rows::key::Key;
use crate::engine::rule::Lookup;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::Tables;
use crate::engine::{jobs, rows};
use crate::threads::rows::head::HeadKey;
use crate::threads::{group_admin, thread_policy};
use bytes::Bytes;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, ThreadId, UserId};
use messenger_proto::job::{JobKind, JobSubject, NewJob, WebhooksSubject};
use messenger_proto::retention::{
    CLUSTER_RETENTION, ClusterRetentionQuery, MaxAgeSetting, PendingMaxAge, RetentionRun, SetClusterMaxAge,
    SetThreadMaxAge, SweepCursor, THREAD_RETENTION, ThreadRetentionQuery,
};
use messenger_proto::thread_policy::MaxAge;
use messenger_proto::wire::Wire;

/// Cancels the job of the pending age, and returns the new pending age if the change must wait.
fn replace_pending(
    step: &mut Step<'_>,
    setting: &MaxAgeSetting,
    (max_age, delay_s): (MaxAge, Option<u32>),
    (kind, subject): (JobKind, JobSubject),
    command: CommandId,
) -> Result<Option<PendingMaxAge>, Stop> {
    if let Some(pending) = &setting.pending {
        jobs::cancel(step, kind.clone(), pending.effective_at, pending.job)?;
    }
    let Some((seconds, delay_s)) = max_age.seconds.zip(delay_s) else { return Ok(None) };
    let Some(due) = setting.delayed_until(seconds, delay_s, step.now) else { return Ok(None) };
    let payload = RetentionRun { due, from: SweepCursor::default() }.to_wire().into();
    let job = jobs::schedule(step, NewJob { kind, subject, due, payload }, command)?;
    Ok(Some(PendingMaxAge { seconds, effective_at: due, job, by: None }))
}

/// Replaces a thread's pending age. Returns false if the caller must apply the change now.
pub(super) fn defer_in_thread(step: &mut Step<'_>, op: &SetThreadMaxAge, command: CommandId) -> Result<bool, Stop> {
    let (key, setting) = (ThreadRetentionKey { thread: op.thread }, of_thread(&step.rows, op.thread)?);
    let mut row = step.get(&key)?.unwrap_or_default();
    let pending =
        replace_pending(step, &setting, (op.max_age, op.delay_s), (THREAD_RETENTION, op.thread.into()), command)?;
    row.pending = pending.map(|pending| PendingMaxAge { by: Some(op.actor.clone()), ..pending });
    if row.pending != setting.pending {
        step.put(&key, &row);
    }
    Ok(row.pending.is_some())
}

/// Replaces the cluster's pending age. Returns false if the caller must apply the change now.
pub(super) fn defer_in_cluster(step: &mut Step<'_>, op: &SetClusterMaxAge, command: CommandId) -> Result<bool, Stop> {
    let mut row = step.get(&ClusterRetentionKey)?.unwrap_or_default();
    let setting = MaxAgeSetting { seconds: row.max_age_s, pending: row.pending.take() };
    let job = (CLUSTER_RETENTION, JobSubject::Webhooks(WebhooksSubject {}));
    row.pending = replace_pending(step, &setting, (op.max_age, op.delay_s), job, command)?;
    if row.pending != setting.pending {
        step.put(&ClusterRetentionKey, &row);
    }
    Ok(row.pending.is_some())
}

/// Whether a pending age takes effect. Its job has no successor, so it activates the age even if a new leader's clock is behind.
pub(super) fn is_due(pending: &PendingMaxAge, now: Millis, run: Option<Millis>) -> bool {
    pending.effective_at <= now || run == Some(pending.effective_at)
}

/// Removes a thread's pending age if it is due, and returns it with the user who set it.
pub(super) fn take_due_in_thread(
    step: &mut Step<'_>,
    thread: ThreadId,
    run: Option<Millis>,
) -> Result<Option<(UserId, MaxAge)>, Stop> {
    let key = ThreadRetentionKey { thread };
    let mut row = step.get(&key)?.unwrap_or_default();
    let Some(pending) = row.pending.take_if(|pending| is_due(pending, step.now, run)) else { return Ok(None) };
    step.put(&key, &row);
    let max_age = MaxAge { seconds: Some(pending.seconds) };
    Ok(pending.by.map(|by| (by, max_age)))
}

/// Restores a retention row without its pending age. That change may have been cancelled after the backup, or be the reason for
/// the restore, and it would take effect before an admin could sign in.
pub(crate) fn restore_row(step: &mut Step<'_>, key: &[u8], value: Bytes) -> Result<(), Stop> {
    if key.first() == Some(&ClusterRetentionKey::TAG) {
        let mut row = rows::decode::<ClusterRetentionKey>(value)?;
        row.pending = None;
        step.put(&ClusterRetentionKey, &row);
    } else {
        let mut row = rows::decode::<ThreadRetentionKey>(value)?;
        row.pending = None;
        step.put(&ThreadRetentionKey::decode(key)?, &row);
    }
    Ok(())
}

pub(crate) fn of_thread(tables: &dyn Tables, thread: ThreadId) -> Result<MaxAgeSetting, Stop> {
    let Some(head) = rows::get(tables, &HeadKey { thread })? else {
        return refuse(ErrorCode::NotFound, "there is no such thread");
    };
    let seconds = thread_policy::of(tables, thread, &head)?.and_then(|policy| policy.max_age_s);
    Ok(MaxAgeSetting {
        seconds,
        pending: rows::get(tables, &ThreadRetentionKey { thread })?.and_then(|row| row.pending),
    })
}

impl Lookup for ThreadRetentionQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MaxAgeSetting, Stop> {
        if let Some(admin) = &self.admin {
            group_admin::require_admin_viewer(tables, self.thread, admin)?;
        }
        of_thread(tables, self.thread)
    }
}

impl Lookup for ClusterRetentionQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MaxAgeSetting, Stop> {
        let row = rows::get(tables, &ClusterRetentionKey)?.unwrap_or_default();
        Ok(MaxAgeSetting { seconds: row.max_age_s, pending: row.pending })
    }
}
