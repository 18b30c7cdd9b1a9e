//! The setting for cold history, and the scheduling of its jobs.
//!
//! Owns: the interval between passes.
//! Must not know: what a pass does.
//! Invariants: a job that runs twice has one successor. A shard never returns to an earlier setting.

use crate::engine::apply::Outcome;
use crate::engine::rows::cold_policy::{ColdPolicyKey, ColdPolicyRow};
use crate::engine::rows::cold_shard::ColdShardKey;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::Tables;
use crate::engine::{jobs, rows};
use bytes::Bytes;
use messenger_proto::cold::{
    COLD_CLEANUP, COLD_OFFLOAD, COLD_SCHEDULE, ColdPolicy, ColdPolicyQuery, ContinueColdPass, ContinueColdSchedule,
    SetColdPolicy, StartColdPasses,
};
use messenger_proto::command::Command;
use messenger_proto::feature::Feature;
use messenger_proto::ids::Millis;
use messenger_proto::job::{JobSubject, NewJob, WebhooksSubject};

const MINUTE_MS: u64 = 60_000;

/// The time between two passes. While blocks are being recalled, it grows with the time that this has taken.
fn interval_ms(policy: ColdPolicy, now: Millis) -> u64 {
    match policy.after_s {
        Some(seconds) => (u64::from(seconds) * 1_000 / 4).clamp(1_000, 60 * MINUTE_MS),
        None => (now.0.saturating_sub(policy.changed_at.0) / 8).clamp(1_000, 10 * MINUTE_MS),
    }
}

fn schedule(step: &mut Step<'_>, policy: ColdPolicy, wait_ms: u64, command: &Command) -> Result<Outcome, Stop> {
    let (subject, due) = (JobSubject::Webhooks(WebhooksSubject {}), Millis(step.now.0.saturating_add(wait_ms)));
    let job = jobs::schedule(step, NewJob { kind: COLD_SCHEDULE, subject, due, payload: Bytes::new() }, command.id)?;
    step.put(&ColdPolicyKey, &ColdPolicyRow { policy, job });
    Ok(Outcome::done(None))
}

impl Rule for SetColdPolicy {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        step.require(Feature::ColdHistory)?;
        let previous = step.get(&ColdPolicyKey)?.map_or(0, |row| row.policy.changed_at.0);
        let changed_at = step.now.max(Millis(previous.saturating_add(1)));
        schedule(step, ColdPolicy { after_s: self.after_s, changed_at }, 0, command)
    }
}

impl Rule for ContinueColdSchedule {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let Some(row) = step.get(&ColdPolicyKey)?.filter(|row| row.job == self.job) else {
            return Ok(Outcome::done(None));
        };
        let wait_ms = interval_ms(row.policy, step.now);
        schedule(step, row.policy, wait_ms, command)
    }
}

impl Lookup for ColdPolicyQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ColdPolicy, Stop> {
        Ok(rows::get(tables, &ColdPolicyKey)?.map(|row| row.policy).unwrap_or_default())
    }
}

impl Rule for StartColdPasses {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        step.require(Feature::ColdHistory)?;
        if step.get(&ColdShardKey)?.is_none_or(|known| known.changed_at < self.policy.changed_at) {
            step.put(&ColdShardKey, &self.policy);
        }
        for kind in [COLD_OFFLOAD, COLD_CLEANUP] {
            let job = NewJob { kind, subject: self.thread.into(), due: step.now, payload: Bytes::new() };
            if jobs::waiting(&step.rows, &job.subject, &job.kind)? == 0 {
                jobs::add(step, job, command.id)?;
            }
        }
        Ok(Outcome::done(None))
    }
}

impl Rule for ContinueColdPass {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let job = NewJob {
            kind: self.kind.clone(),
            subject: self.thread.into(),
            due: step.now,
            payload: self.payload.clone(),
        };
        // The count includes the job that sent this command.
        if jobs::waiting(&step.rows, &job.subject, &job.kind)? <= 1 {
            jobs::add(step, job, command.id)?;
        }
        Ok(Outcome::done(None))
    }
}
