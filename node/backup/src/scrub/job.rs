//! The job that runs a slice of a pass.
//!
//! Owns: the length of a slice, checkpoints, and when the backup location is skipped.
//! Must not know: which node runs the job, the delay before a retry, what a step checks, or what a cursor means.
//! Invariants: a job holds only the id of its pass, and ends within a [`TICK`] after that pass is replaced. The cursor and the totals
//! are stored together, so a repeated step is counted once.

use super::check::{Checker, PassContext};
use super::findings::{Checked, Target};
use super::{Scrubber, TICK, budget, inventory, open_backups, progress};
use crate::BackupStore;
use bytes::Bytes;
use messenger_base::metric_names::{SCRUB_BYTES, SCRUB_FAILURES, SCRUB_REPAIRED};
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_proto::scrub::ScrubState;
use messenger_raft::group::jobs::kinds::{Failure, Task};
use messenger_storage::media::Pace;
use metrics::counter;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// A job starts no further step after this time.
const SLICE_FOR: Duration = Duration::from_mins(1);
/// The deadline of a checkpoint. It is long, because repeating the step could take hours.
const CHECKPOINT_WITHIN: Duration = Duration::from_mins(1);
/// How long a pass waits for the comparison with the expected backups.
const COMPARE_WITHIN: Duration = Duration::from_secs(30);
/// The findings that a pass remembers in order to count each once.
const REPORTED_MAX: usize = 100_000;
/// The number of consecutive failures after which a step is also tried without the backup location.
const BACKUP_ATTEMPTS: u32 = 5;

/// What the jobs of a pass share on one node. Another node builds it again.
pub(super) struct PassCache {
    pass: Bytes,
    context: PassContext,
    /// Whether the previous step succeeded only without the backup location.
    skips_backups: bool,
}

impl Scrubber {
    /// Continues the pass that a job names. If the pass has more steps afterward, [`Self::follow`] enqueues the next job.
    ///
    /// # Errors
    /// The error of a shard or a store.
    pub async fn run_job(&self, job: Task) -> Result<(), Failure> {
        // A step can take hours, and the pass that replaces this one must not wait for it.
        let replaced = async {
            sleep(TICK).await;
            while self.load_local().await.is_some_and(|(state, _)| progress::pass_id(&state) == job.payload) {
                sleep(TICK).await;
            }
        };
        tokio::select! {
            result = Box::pin(self.run_slice(&job)) => result.map_err(|refusal| {
                counter!(SCRUB_FAILURES).increment(1);
                tracing::warn!(%refusal, "scrub step failed");
                Failure::new(refusal)
            }),
            () = replaced => Ok(()),
        }
    }

    async fn run_slice(&self, job: &Task) -> Result<(), Refusal> {
        let (mut state, inventory) = self.load_all().await?;
        let is_running = |state: &ScrubState| progress::running(state, self.every_s()).is_some();
        if progress::pass_id(&state) != job.payload || !is_running(&state) || !self.is_active() {
            return Ok(());
        }
        let mut cache = self.cache.lock().await;
        if cache.as_ref().is_none_or(|cache| cache.pass != job.payload) {
            *cache = None;
            // The steps report a location that cannot be read.
            let _ = timeout(COMPARE_WITHIN, Box::pin(self.compare_backups(true, &mut BTreeSet::new()))).await;
        }
        let cache = cache.get_or_insert_with(|| {
            let known = inventory.damaged.iter().filter_map(|object| Target::parse(&object.name)).collect();
            let context = PassContext { known, ..PassContext::default() };
            PassCache { pass: job.payload.clone(), context, skips_backups: false }
        });
        let (backups, until) = (self.open().await, Instant::now() + SLICE_FOR);
        loop {
            Box::pin(self.advance(&mut state, cache, backups.clone(), job.failures)).await?;
            if !is_running(&state) {
                tracing::info!(pass = state.passes, error = state.error, "scrub pass finished");
                return Ok(());
            }
            // A retried job ends after its first success, so a job's failures are consecutive failures of one step.
            if job.failures > 0 || Instant::now() >= until {
                return Ok(());
            }
        }
    }

    async fn open(&self) -> Result<Option<BackupStore>, Refusal> {
        let Some(config) = self.backup.clone() else { return Ok(None) };
        open_backups(config).await.map(Some)
    }

    /// Runs a step that has failed `failures` times, and stores its result or its error.
    async fn advance(
        &self,
        state: &mut ScrubState,
        cache: &mut PassCache,
        backups: Result<Option<BackupStore>, Refusal>,
        failures: u32,
    ) -> Result<(), Refusal> {
        let PassCache { context, skips_backups, .. } = cache;
        let cursor = state.pass.as_ref().map(|pass| pass.cursor.clone()).unwrap_or_default();
        self.prepare(context, state);
        let (mut result, mut backup_error) = (self.step(&cursor, context, backups).await, None);
        // The pass can then finish, so that the next one checks file storage on schedule.
        if result.is_err() && self.backup.is_some() && (*skips_backups || failures >= BACKUP_ATTEMPTS - 1) {
            backup_error = result.err().map(|refusal| refusal.detail);
            result = self.step(&cursor, context, Ok(None)).await;
        }
        self.count(state, context.pace.bytes());
        let checked = match result {
            Ok(checked) => checked,
            Err(refusal) => {
                state.error = Some(progress::one_line(&refusal.detail));
                return self.save(state, CHECKPOINT_WITHIN).await.and(Err(refusal));
            }
        };
        *skips_backups = backup_error.is_some();
        self.record(&checked).await?;
        if let Some(used) = &mut state.budget {
            budget::advance(used, &checked, backup_error.is_none(), (self.clock)());
        }
        let names = checked.objects.iter().map(|(target, _)| target.to_string());
        let capacity = REPORTED_MAX.saturating_sub(context.reported.len());
        let reported: Vec<String> = names.chain(checked.problems.iter().cloned()).take(capacity).collect();
        progress::advance(state, checked, backup_error.as_deref(), (self.clock)());
        *state = self.save(state, CHECKPOINT_WITHIN).await?;
        // If the checkpoint fails, the repeated step must count these findings again.
        context.reported.extend(reported);
        Ok(())
    }

    /// Sets the limits of the next step.
    fn prepare(&self, context: &mut PassContext, state: &ScrubState) {
        let used = state.budget.clone().unwrap_or_default();
        context.pace = Pace::new(self.config.bytes_per_second);
        context.allowance =
            self.router.has(Feature::ScrubBudget).then(|| budget::allowance(&used, &self.config, (self.clock)()));
        context.position = used.position.to_vec();
    }

    /// Counts the reads of a step, whether or not it succeeded.
    fn count(&self, state: &mut ScrubState, bytes: u64) {
        counter!(SCRUB_BYTES).increment(bytes);
        if let Some(pass) = &mut state.pass {
            pass.bytes += bytes;
        }
        if self.router.has(Feature::ScrubBudget) {
            budget::charge(state.budget.get_or_insert_default(), bytes, (self.clock)());
        }
    }

    /// Logs and stores the damage that a step has found or resolved.
    async fn record(&self, checked: &Checked) -> Result<(), Refusal> {
        counter!(SCRUB_REPAIRED).increment(checked.repaired);
        if checked.repaired > 0 {
            tracing::warn!(objects = checked.repaired, "scrub repaired stored data");
        }
        for problem in &checked.problems {
            tracing::error!(problem, "scrub found damage");
        }
        if checked.objects.is_empty() && checked.read_again.is_empty() {
            return Ok(());
        }
        self.change_inventory(&|stored| inventory::remember(stored, checked)).await
    }

    async fn step(
        &self,
        cursor: &[u8],
        context: &PassContext,
        backups: Result<Option<BackupStore>, Refusal>,
    ) -> Result<Checked, Refusal> {
        let (router, media, origin) = (Arc::clone(&self.router), self.media.clone(), self.origin());
        Box::pin(Checker { router, media, backups: backups?, origin }.step(cursor, context)).await
    }
}
