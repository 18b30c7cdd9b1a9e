//! The loop that starts passes and enqueues their jobs.
//!
//! Owns: that loop, and the scrubber's gauges.
//! Must not know: what a job does.
//! Invariants: every running pass gets a job, so a crash before the job is enqueued loses nothing. Between passes, the
//! loop reads only this node's replica. Only the leader's gauges are not 0.

use super::{REQUEST_WITHIN, Scrubber, Stored, TICK, progress};
use messenger_base::metric_names::{
    BACKUP_MISSING, SCRUB_BUDGET, SCRUB_BUDGET_USED, SCRUB_BYTES, SCRUB_DAMAGED, SCRUB_FAILURES, SCRUB_LAST_COMPLETE,
    SCRUB_OVERDUE, SCRUB_REPAIRED,
};
use messenger_base::operator_api::ScrubStatus;
use messenger_proto::error::Refusal;
use messenger_proto::job::{JobSubject, NewJob, SUBJECT_JOBS_MAX, WebhooksSubject};
use messenger_proto::request::CommandHeader;
use messenger_proto::scrub::SCRUB;
use metrics::{counter, gauge};
use std::time::Duration;
use tokio::time::{Instant, sleep};

impl Scrubber {
    /// Schedules passes and watches the backups whenever this node leads, and examines failed reads, until the future is dropped.
    pub async fn follow(&self) {
        tokio::join!(Box::pin(self.watch_passes()), Box::pin(self.watch_backups()), Box::pin(self.watch_reads()));
    }

    async fn watch_passes(&self) {
        for name in [SCRUB_BYTES, SCRUB_REPAIRED, SCRUB_FAILURES] {
            counter!(name).increment(0);
        }
        let mut active_since = Instant::now();
        loop {
            if !self.is_active() || self.every_s() == 0 {
                active_since = Instant::now();
            }
            let stored = if self.leads() && self.is_active() { self.load_local().await } else { None };
            publish(&self.describe(stored.as_ref()));
            if stored.as_ref().is_none_or(|(state, _)| progress::running(state, self.every_s()).is_none()) {
                // The listing of file storage is large. A job that is still ending holds the lock until a later round.
                drop(self.cache.try_lock().map(|mut cache| cache.take()));
            }
            if let Some(stored) = stored
                && let Err(refusal) = self.schedule(stored, active_since.elapsed()).await
            {
                tracing::debug!(%refusal, "failed to schedule a scrub pass; retrying");
            }
            sleep(TICK).await;
        }
    }

    /// Starts a pass if one is due, and enqueues a job if the running pass has none.
    async fn schedule(&self, (mut state, inventory): Stored, active_for: Duration) -> Result<(), Refusal> {
        let (every_s, now) = (self.every_s(), (self.clock)());
        if progress::is_due(&state, every_s, active_for, now)
            || progress::is_repair_due(&state, &inventory, every_s, now)
        {
            progress::begin(&mut state, false, now);
            state = self.save(&state, REQUEST_WITHIN).await?;
        }
        if progress::running(&state, every_s).is_none() {
            return Ok(());
        }
        // The job of a replaced pass does not count, because it may be waiting for a retry.
        let payload = progress::pass_id(&state);
        let jobs = self.read_local(|tables| messenger_machine::first_jobs(tables, &SCRUB, SUBJECT_JOBS_MAX as usize));
        if jobs.await.is_some_and(|jobs| jobs.iter().all(|(_, job)| job.payload != payload)) {
            let job = NewJob { kind: SCRUB, subject: JobSubject::Webhooks(WebhooksSubject {}), due: now, payload };
            self.router.run(CommandHeader::INTERNAL, job, Instant::now() + REQUEST_WITHIN).await?;
        }
        Ok(())
    }
}

fn publish(status: &ScrubStatus) {
    let value = |number: u64| u32::try_from(number).unwrap_or(u32::MAX);
    gauge!(SCRUB_DAMAGED, "kind" => "file").set(value(status.damaged_files));
    gauge!(SCRUB_DAMAGED, "kind" => "segment").set(value(status.damaged_segments));
    gauge!(SCRUB_DAMAGED, "kind" => "backup").set(value(status.damaged_backups));
    gauge!(SCRUB_LAST_COMPLETE).set(status.last_complete_at.map_or(0, |time| value(time.0.0 / 1_000)));
    gauge!(SCRUB_OVERDUE).set(u8::from(status.overdue));
    let (backups, budget) = (status.backups.clone().unwrap_or_default(), status.budget.unwrap_or_default());
    gauge!(BACKUP_MISSING, "kind" => "backup").set(value(backups.missing.len() as u64));
    gauge!(BACKUP_MISSING, "kind" => "log").set(value(backups.missing_log.len() as u64));
    gauge!(SCRUB_BUDGET).set(bytes(budget.monthly_bytes));
    gauge!(SCRUB_BUDGET_USED).set(bytes(budget.used_bytes));
}

#[allow(clippy::cast_precision_loss, reason = "a gauge need not be exact")]
fn bytes(count: u64) -> f64 {
    count as f64
}
