//! A tenant's maximum age of messages.
//!
//! Owns: the setting, when its job runs, and the list of threads that a pass visits.
//! Must not know: how a message is erased; see [`crate::moderation::retention`].
//! Invariants: an active age has exactly one current job, and a pending age has one more. Without either, the tenant has no row, and
//! a job that is still running adds no successor.

use super::rows::tenant_retention::{TenantRetentionKey, TenantRetentionRow};
use super::rows::tenant_thread::TenantThreadKey;
use crate::engine::apply::Outcome;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::engine::{jobs, rows};
use crate::moderation::retention::{check_max_age, interval_ms, next_run};
use crate::moderation::retention_delay::{is_due, replace_pending};
use bytes::Bytes;
use messenger_proto::command::Command;
use messenger_proto::ids::{CommandId, Millis, TenantId, ThreadId};
use messenger_proto::job::{JobSubject, NewJob};
use messenger_proto::retention::{MaxAgeSetting, RetentionRun, SweepCursor};
use messenger_proto::tenant_settings::{
    ContinueTenantRetention, SetTenantMaxAge, TENANT_RETENTION, TenantRetentionQuery,
};
use messenger_proto::wire::Wire;
use std::ops::Bound;

fn store(step: &mut Step<'_>, key: &TenantRetentionKey, row: &TenantRetentionRow) {
    if row.max_age_s.is_some() || row.pending.is_some() {
        step.put(key, row);
    } else {
        step.delete(key);
    }
}

fn schedule(
    step: &mut Step<'_>,
    (tenant, row): (&TenantId, &mut TenantRetentionRow),
    (due, from): (Millis, SweepCursor),
    command: CommandId,
) -> Result<(), Stop> {
    row.run = next_run(row.run, due);
    let payload = RetentionRun { due: row.run, from }.to_wire().into();
    let job = NewJob { kind: TENANT_RETENTION, subject: tenant.settings_subject().into(), due: row.run, payload };
    row.job = Some(jobs::schedule(step, job, command)?);
    Ok(())
}

/// Replaces the active age and its job.
fn activate(
    step: &mut Step<'_>,
    (tenant, row): (&TenantId, &mut TenantRetentionRow),
    seconds: Option<u32>,
    command: CommandId,
) -> Result<(), Stop> {
    if let Some(job) = row.job.take() {
        jobs::cancel(step, TENANT_RETENTION, row.run, job)?;
    }
    row.max_age_s = seconds;
    if seconds.is_some() {
        let now = step.now;
        schedule(step, (tenant, row), (now, SweepCursor::default()), command)?;
    }
    Ok(())
}

impl Rule for SetTenantMaxAge {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        check_max_age(self.max_age)?;
        let key = TenantRetentionKey { tenant: self.tenant.clone() };
        let mut row = step.get(&key)?.unwrap_or_default();
        let setting = MaxAgeSetting { seconds: row.max_age_s, pending: row.pending.take(), is_locked: false };
        let job = (TENANT_RETENTION, JobSubject::from(self.tenant.settings_subject()));
        row.pending = replace_pending(step, &setting, (self.max_age, self.delay_s), job, command.id)?;
        if row.pending.is_none() {
            activate(step, (&self.tenant, &mut row), self.max_age.seconds, command.id)?;
        }
        store(step, &key, &row);
        Ok(Outcome::done(None))
    }
}

impl Rule for ContinueTenantRetention {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (key, now) = (TenantRetentionKey { tenant: self.tenant.clone() }, step.now);
        let mut row = step.get(&key)?.unwrap_or_default();
        if let Some(pending) = row.pending.take_if(|pending| is_due(pending, now, Some(self.run))) {
            activate(step, (&self.tenant, &mut row), Some(pending.seconds), command.id)?;
            store(step, &key, &row);
        } else if let Some(max_age_s) = row.max_age_s.filter(|_| row.run == self.run) {
            let wait = if self.from.is_some() { 0 } else { interval_ms(max_age_s) };
            let next = (Millis(now.0.saturating_add(wait)), self.from.unwrap_or_default());
            schedule(step, (&self.tenant, &mut row), next, command.id)?;
            store(step, &key, &row);
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for TenantRetentionQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MaxAgeSetting, Stop> {
        let row = rows::get(tables, &TenantRetentionKey { tenant: self.tenant.clone() })?.unwrap_or_default();
        Ok(MaxAgeSetting { seconds: row.max_age_s, pending: row.pending, is_locked: false })
    }
}

/// Deletes a tenant's row and jobs, if this shard has them.
pub(super) fn erase(step: &mut Step<'_>, tenant: &TenantId) -> Result<(), Stop> {
    let key = TenantRetentionKey { tenant: tenant.clone() };
    let Some(row) = step.get(&key)? else { return Ok(()) };
    step.delete(&key);
    let pending = row.pending.map(|pending| (pending.effective_at, pending.job));
    for (due, job) in row.job.map(|job| (row.run, job)).into_iter().chain(pending) {
        jobs::cancel(step, TENANT_RETENTION, due, job)?;
    }
    Ok(())
}

/// Restores a tenant's row without its pending age, for the reason in [`crate::moderation::retention_delay::restore_row`].
pub(crate) fn restore_row(step: &mut Step<'_>, key: &[u8], value: Bytes) -> Result<(), Stop> {
    let row = TenantRetentionRow { pending: None, ..rows::decode::<TenantRetentionKey>(value)? };
    if row.max_age_s.is_some() {
        step.put(&TenantRetentionKey::decode(key)?, &row);
    }
    Ok(())
}

/// Up to `limit` of a tenant's threads in this shard, in order of slot and id.
pub(crate) fn threads(
    tables: &dyn Tables,
    tenant: &TenantId,
    from: Bound<ThreadId>,
    limit: usize,
) -> Result<Vec<ThreadId>, TableError> {
    let mut range = KeyWriter::of::<TenantThreadKey>().part(tenant).range();
    match from {
        Bound::Included(thread) => range.from = TenantThreadKey::new(tenant, thread).encode(),
        Bound::Excluded(thread) => range = range.after(&TenantThreadKey::new(tenant, thread)),
        Bound::Unbounded => {}
    }
    let found = rows::collect::<TenantThreadKey>(tables, &range, Direction::Forward, limit)?;
    Ok(found.into_iter().map(|(key, _)| key.thread).collect())
}
