//! The delay before a shorter maximum age takes effect.
//!
//! Owns: pending maximum ages, and the jobs that activate them.
//! Must not know: where the delay is configured, or how messages are erased.
//! Invariants: a pending age erases nothing, and the active one applies meanwhile. Every later change replaces or cancels it. It has
//! a separate retention job, so it also takes effect in a held thread, whose regular job has stopped.

use super::rows::cluster_retention::ClusterRetentionKey;
use super::rows::thread_retention::ThreadRetentionKey;
use crate::engine::rows::job::JobKey;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::Lookup;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::engine::{jobs, rows};
use crate::threads::rows::head::HeadKey;
use crate::threads::{group_admin, thread_policy};
use bytes::Bytes;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, Millis, ShardId, ThreadId, UserId};
use messenger_proto::job::{JobKind, JobSubject, NewJob, WebhooksSubject};
use messenger_proto::retention::{
    CLUSTER_RETENTION, ClusterRetentionQuery, MaxAgeSetting, PENDING_AGES_MAX, PENDING_RETENTION, PendingAge,
    PendingAges, PendingMaxAge, RetentionRun, SetClusterMaxAge, SetThreadMaxAge, SweepCursor, THREAD_RETENTION,
    ThreadRetentionQuery,
};
use messenger_proto::thread_policy::MaxAge;
use messenger_proto::wire::Wire;

/// Cancels the job of the pending age, and returns the new pending age if the change must wait.
pub(crate) fn replace_pending(
    step: &mut Step<'_>,
    setting: &MaxAgeSetting,
    (max_age, delay_s): (MaxAge, Option<u32>),
    (kind, subject): (JobKind, JobSubject),
    command: CommandId,
) -> Result<Option<PendingMaxAge>, Stop> {
    if let Some(pending) = &setting.pending {
        jobs::cancel(step, kind.clone(), pending.effective_at, pending.job)?;
        if kind == PENDING_RETENTION {
            // The age may have been set before that kind existed.
            jobs::cancel(step, THREAD_RETENTION, pending.effective_at, pending.job)?;
        }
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
    let kind = if step.has(Feature::AgeDelay) { PENDING_RETENTION } else { THREAD_RETENTION };
    let pending = replace_pending(step, &setting, (op.max_age, op.delay_s), (kind, op.thread.into()), command)?;
    row.pending = pending.map(|pending| PendingMaxAge { by: Some(op.actor.clone()), ..pending });
    if row.pending != setting.pending {
        step.put(&key, &row);
    }
    Ok(row.pending.is_some())
}

/// Replaces the cluster's pending age. Returns false if the caller must apply the change now.
pub(super) fn defer_in_cluster(step: &mut Step<'_>, op: &SetClusterMaxAge, command: CommandId) -> Result<bool, Stop> {
    let mut row = step.get(&ClusterRetentionKey)?.unwrap_or_default();
    let setting = MaxAgeSetting { seconds: row.max_age_s, pending: row.pending.take(), is_locked: false };
    let job = (CLUSTER_RETENTION, JobSubject::Webhooks(WebhooksSubject {}));
    row.pending = replace_pending(step, &setting, (op.max_age, op.delay_s), job, command)?;
    if row.pending != setting.pending {
        step.put(&ClusterRetentionKey, &row);
    }
    Ok(row.pending.is_some())
}

/// Whether a pending age takes effect. Its job has no successor, so it activates the age even if a new leader's clock is behind.
pub(crate) fn is_due(pending: &PendingMaxAge, now: Millis, run: Option<Millis>) -> bool {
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

/// Removes the pending age and the lock of an erased thread, so that neither applies when its id is used again.
pub(crate) fn clear_thread(step: &mut Step<'_>, thread: ThreadId) -> Result<(), Stop> {
    let key = ThreadRetentionKey { thread };
    let Some(mut row) = step.get(&key)? else { return Ok(()) };
    if let Some(pending) = row.pending.take() {
        jobs::cancel(step, PENDING_RETENTION, pending.effective_at, pending.job)?;
    }
    row.is_imposed = false;
    step.put(&key, &row);
    Ok(())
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
    let row = rows::get(tables, &ThreadRetentionKey { thread })?.unwrap_or_default();
    let is_locked = row.is_imposed && (seconds.is_some() || row.pending.is_some());
    Ok(MaxAgeSetting { seconds, pending: row.pending, is_locked })
}

/// The pending maximum ages that a shard stores.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn pending_ages(tables: &dyn Tables, shard: ShardId) -> Result<PendingAges, TableError> {
    let range = KeyWriter::of::<JobKey>().part(&PENDING_RETENTION).range();
    let jobs = rows::collect::<JobKey>(tables, &range, Direction::Forward, PENDING_AGES_MAX + 1)?;
    let age = |thread: Option<ThreadId>, pending: PendingMaxAge| PendingAge {
        effective_at: pending.effective_at,
        thread,
        seconds: pending.seconds,
    };
    let of_cluster = rows::get(tables, &ClusterRetentionKey)?.and_then(|row| row.pending);
    let mut ages = Vec::from_iter(of_cluster.map(|pending| age(None, pending)));
    for (_, job) in &jobs {
        let JobSubject::Thread(subject) = &job.subject else { continue };
        // A restore keeps the job of the age that it cancels.
        let pending = rows::get(tables, &ThreadRetentionKey { thread: subject.thread })?.and_then(|row| row.pending);
        ages.extend(pending.map(|pending| age(Some(subject.thread), pending)));
    }
    Ok(PendingAges { shards: vec![shard], ages, has_more: jobs.len() > PENDING_AGES_MAX })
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
        Ok(MaxAgeSetting { seconds: row.max_age_s, pending: row.pending, is_locked: false })
    }
}
