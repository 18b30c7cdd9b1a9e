//! The attempts that one shard has in flight to one webhook.
//!
//! Owns: the threads on which attempts run, and how long a batch waits for its slowest attempt.
//! Must not know: rows, or when the next batch is due.
//! Invariants: an attempt keeps running between two calls, and is canceled when [`Attempts`] is dropped. No thread is started
//! before the first attempt.

use super::cost;
use crate::blocking;
use crate::group::jobs::courier::DEADLINE;
use futures_util::future::BoxFuture;
use messenger_erased::boxed;
use messenger_proto::delivery::{Attempted, DeliveryId};
use std::collections::BTreeSet;
use std::sync::OnceLock;
use std::time::Duration;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::task::AbortOnDropHandle;

/// After this time, a batch's finished attempts are recorded without the others.
const SLOW_AFTER: Duration = Duration::from_millis(250);
/// When all cores are busy, a delivery thread gets a third of another thread's share; see `setpriority(2)`.
#[cfg(target_os = "linux")]
const NICE: i32 = 5;

/// One delivery and the future that attempts it, which returns nothing if no attempt was made.
pub(super) type Attempt = (DeliveryId, BoxFuture<'static, Vec<Attempted>>);

/// The runtime for attempts. Its threads are separate from those that serve clients, so no request waits behind a batch.
fn runtime(fallback: &Handle) -> &Handle {
    static RUNTIME: OnceLock<Option<Runtime>> = OnceLock::new();
    if blocking::is_here() {
        return fallback;
    }
    let start = || {
        let threads = blocking::webhook_threads();
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(threads).thread_name("webhooks").on_thread_start(start_thread).enable_all();
        builder.on_thread_park(cost::report_thread).on_thread_stop(cost::report_thread);
        builder.build().inspect_err(|error| tracing::warn!(%error, "cannot start the webhook threads")).ok()
    };
    RUNTIME.get_or_init(start).as_ref().map_or(fallback, Runtime::handle)
}

fn start_thread() {
    cost::register_thread();
    // On other systems this call applies to the whole process.
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(None, NICE) {
        tracing::debug!(%error, "cannot lower the priority of a webhook thread");
    }
}

/// Attempts whose outcomes have not been returned yet.
#[derive(Default)]
pub(super) struct Attempts {
    ids: BTreeSet<DeliveryId>,
    tasks: JoinSet<(DeliveryId, Vec<Attempted>)>,
}

impl Attempts {
    /// The deliveries that are being attempted.
    pub(super) fn ids(&self) -> &BTreeSet<DeliveryId> {
        &self.ids
    }

    /// Starts a batch, and returns the outcomes that are known when it has finished or is slow. An empty batch waits for the
    /// earlier attempts instead. Returns `None` if an attempt panicked or the runtime has stopped.
    pub(super) async fn run(self, fallback: &Handle, batch: Vec<Attempt>) -> Option<(Self, Vec<Attempted>)> {
        // The caller runs on a consensus thread, which this wakes once per batch instead of once per attempt.
        AbortOnDropHandle::new(runtime(fallback).spawn(self.run_here(batch))).await.ok()?
    }

    async fn run_here(mut self, batch: Vec<Attempt>) -> Option<(Self, Vec<Attempted>)> {
        let mut awaited = if batch.is_empty() { self.ids.clone() } else { BTreeSet::new() };
        for (position, (id, attempt)) in batch.into_iter().enumerate() {
            awaited.insert(id);
            self.ids.insert(id);
            self.tasks.spawn(boxed(async move {
                let outcome = timeout(DEADLINE, attempt).await.unwrap_or_default();
                // A busy thread does not park.
                cost::report_thread();
                (id, outcome)
            }));
            if position == 0 {
                // The first delivery is the trial of a half-open circuit breaker, and the runtime prefers the task spawned last.
                tokio::task::yield_now().await;
            }
        }
        let (slow_at, mut outcomes) = (Instant::now() + SLOW_AFTER, Vec::new());
        while !awaited.is_empty()
            && let Ok(Some(finished)) = timeout_at(slow_at, self.tasks.join_next()).await
        {
            let (id, outcome) = finished.ok()?;
            awaited.remove(&id);
            self.ids.remove(&id);
            outcomes.extend(outcome);
        }
        Some((self, outcomes))
    }
}

#[cfg(test)]
mod tests {
    use super::cost::tests::{WORK, work};
    use super::*;
    use futures_util::FutureExt;
    use messenger_proto::ids::Millis;
    use tokio::time::sleep;

    fn taking(id: u128, duration_ms: u32) -> Attempt {
        let id = DeliveryId(id);
        let attempt = messenger_proto::delivery::Attempt { at: Millis(0), duration_ms, status: Some(204), error: None };
        let outcome =
            Attempted { id, earlier: 0, attempt, response: None, retry_at: None, dead: None, url_revision: None };
        (id, sleep(Duration::from_millis(duration_ms.into())).map(|()| vec![outcome]).boxed())
    }

    #[tokio::test]
    async fn an_attempt_costs_the_work_of_the_tasks_that_it_spawns_and_not_its_wait() {
        let attempt = async {
            tokio::spawn(async { work() }).await.unwrap();
            sleep(5 * WORK).await;
            Vec::new()
        };
        let (mut attempts, mut batch) = (Attempts::default(), vec![(DeliveryId(1), attempt.boxed())]);
        while !batch.is_empty() || !attempts.ids().is_empty() {
            attempts = attempts.run(&Handle::current(), std::mem::take(&mut batch)).await.unwrap().0;
        }
        let time = cost::take_threads_time();
        assert!((WORK..5 * WORK).contains(&time), "{time:?}");
        assert!(cost::take_threads_time() < WORK, "the time is charged once");
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_attempt_delays_only_its_own_batch_and_is_returned_later() {
        let mut attempts = Attempts::default();
        for (batch, finished, took_ms, left) in
            [(&[(1, 400), (2, 10)][..], &[2][..], 250, 1), (&[(3, 10)], &[3], 10, 1), (&[], &[1], 140, 0)]
        {
            let (began, batch) = (Instant::now(), batch.iter().map(|(id, ms)| taking(*id, *ms)).collect());
            let outcomes;
            (attempts, outcomes) = attempts.run_here(batch).await.unwrap();
            assert_eq!(outcomes.iter().map(|outcome| outcome.id.0).collect::<Vec<_>>(), finished);
            assert_eq!((began.elapsed().as_millis(), attempts.ids().len()), (took_ms, left));
        }
    }
}
