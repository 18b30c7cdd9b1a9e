//! Webhook deliveries, as a queue.
//!
//! Owns: passing each webhook's due deliveries to the courier in batches, recording the outcomes, and sweeping.
//! Must not know: HTTP, the retry schedule.
//! Invariants: a delivery has one attempt in flight, and a webhook never waits for another's endpoint. A batch is read only after
//! it is admitted and a majority has confirmed the leader, and a delivery stays queued until its outcome is in the log.
//!
//! A delivery is not a separate job, because every job costs a read of the leader's quorum and a command.

mod attempts;
pub(super) mod cost;
mod order;

use super::courier::Courier;
use super::queue::{Look, PAUSE_FAILED, Queue};
use crate::background::{Background, WorkKind, measured};
use crate::blocking;
use crate::clock::HybridClock;
use crate::group::outcome::Proposed;
use crate::group::proposer::Proposer;
use crate::group::reads::{ReadGate, Readable};
use crate::store::GroupReader;
use attempts::{Attempt, Attempts};
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use messenger_machine::cold::{ColdReads, ColdTables};
use messenger_machine::tables::{TableError, Tables};
use messenger_machine::webhooks::{self, Work};
use messenger_proto::cold::ColdBlock;
use messenger_proto::delivery::{Attempted, BATCH_MAX, DeliveryId, DeliveryStatus, SettleDeliveries, SweepDeliveries};
use messenger_proto::ids::Millis;
use messenger_proto::request::CommandHeader;
use messenger_proto::webhook::WebhookId;
use order::Chains;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

/// The longest interval between two batches, in which a quiet shard collects events so that one command records many outcomes.
const BATCH_EVERY: Duration = Duration::from_millis(250);
/// The shortest interval between two batches that are not full.
const BATCH_EVERY_MIN: Duration = Duration::from_millis(20);
/// The batch size that a busy shard aims for. Sends wait while a batch's outcomes are applied, so a batch should be small.
const BATCH_TARGET: u32 = 32;
/// The smallest batch size, which applies while batches wait for their budget. Sends compete with all attempts of a batch at once.
const LIMITED_BATCH: usize = 8;
/// The growth of that size with each batch that does not wait.
const BATCH_GROWTH: usize = 4;
/// Fewer events than this are no measure of their rate.
const RATE_SAMPLE_MIN: u32 = 4;
/// While work is under way, changes to the queues cause one look in this many milliseconds instead of one per log entry.
const LOOK_EVERY_MS: u64 = 50;
/// The interval between those looks while sends are delayed.
const LIMITED_LOOK_EVERY_MS: u64 = 250;
/// The longest wait before the webhook is read again, since it may have been changed.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// The delivery queues of a group.
pub(super) struct Deliveries<'a> {
    pub(super) courier: &'a dyn Courier,
    pub(super) background: &'a Background,
    pub(super) runtime: &'a Handle,
    pub(super) reader: &'a GroupReader,
    pub(super) proposer: &'a Proposer,
    pub(super) gate: &'a ReadGate,
    pub(super) clock: &'a HybridClock,
    /// See [`super::Jobs::divided`].
    pub(super) slots_end: &'a watch::Sender<u32>,
    /// When the queues were last read, and how much work was under way afterward.
    pub(super) looked: Mutex<(Millis, usize)>,
    /// The number of consecutive batches that have not waited for their budget.
    pub(super) prompt_batches: AtomicUsize,
}

impl Queue for Deliveries<'_> {
    type Item = Work;

    fn look(&self, now: Millis, under_way: &[Work]) -> Result<Look<Work>, TableError> {
        let mut looked = self.looked.lock().unwrap_or_else(PoisonError::into_inner);
        let is_limited = !under_way.is_empty() && self.background.is_limited();
        let again = Millis(looked.0.0.saturating_add(if is_limited { LIMITED_LOOK_EVERY_MS } else { LOOK_EVERY_MS }));
        if !under_way.is_empty() && under_way.len() == looked.1 && (looked.0..again).contains(&now) {
            return Ok(Look { due: Vec::new(), next: Some(again) });
        }
        let mut work = webhooks::next_work(&self.reader.view())?;
        work.retain(|(work, _)| !under_way.contains(work));
        let next = work.iter().map(|(_, due)| *due).filter(|due| *due > now).min();
        let due: Vec<Work> = work.into_iter().filter(|(_, due)| *due <= now).map(|(work, _)| work).collect();
        *looked = (now, under_way.len() + due.len());
        Ok(Look { due, next })
    }

    fn work(&self, work: Work) -> BoxFuture<'_, Duration> {
        async move {
            let resume_at = match work {
                Work::Send(webhook) => self.send(webhook).await,
                Work::Sweep(webhook) => {
                    let began = Instant::now();
                    // If it fails, the next look finds the same work.
                    let _ = self.proposer.propose_own(&CommandHeader::INTERNAL.with(SweepDeliveries { webhook })).await;
                    began + PAUSE_FAILED
                }
            };
            // The returned pause would also delay the other webhooks.
            sleep_until(resume_at).await;
            Duration::ZERO
        }
        .boxed()
    }
}

/// The interval in which [`BATCH_TARGET`] events occur, if `count` have occurred in `elapsed`.
fn batch_interval(count: usize, elapsed: Duration) -> Duration {
    match u32::try_from(count) {
        Ok(count @ RATE_SAMPLE_MIN..) => {
            (elapsed.saturating_mul(BATCH_TARGET) / count).clamp(BATCH_EVERY_MIN, BATCH_EVERY)
        }
        _ => BATCH_EVERY,
    }
}

/// The number of deliveries to read, including those in flight. Waiting for admission builds a backlog, which would otherwise be
/// sent in full batches while sends are delayed. New events and retries each get half of a read, and all deliveries in flight can be
/// in the same half. A slow endpoint leaves the budget unused, and needs larger batches because they run one after another.
fn read_limit(background: &Background, in_flight: usize, prompt_batches: usize) -> usize {
    let least = prompt_batches.saturating_mul(BATCH_GROWTH).clamp(LIMITED_BATCH, BATCH_TARGET as usize);
    (background.batch_size(BATCH_MAX).max(least) + 2 * in_flight).min(BATCH_MAX)
}

impl Deliveries<'_> {
    /// Sends batches until no attempt is in flight, and returns when the next batch may begin.
    async fn send(&self, id: WebhookId) -> Instant {
        let (mut attempts, mut chains) = (Attempts::default(), Chains::default());
        loop {
            let began = Instant::now();
            let (next, preparing) = measured(self.next_batch(id, attempts.ids(), &mut chains)).await;
            let (batch, interval) = next.unwrap_or_else(|error| {
                self.reader.fail("reading webhook deliveries", &error.to_string());
                (Vec::new(), PAUSE_FAILED)
            });
            if batch.is_empty() && attempts.ids().is_empty() {
                return began + interval.max(BATCH_EVERY_MIN);
            }
            let finished = attempts.run(self.runtime, batch).await;
            self.background.charge(WorkKind::Webhooks, preparing + cost::take_threads_time());
            let Some((unfinished, outcomes)) = finished else {
                tracing::warn!(webhook = %id, "a batch of webhook deliveries did not finish and will be attempted again");
                return Instant::now() + PAUSE_FAILED;
            };
            let resume_at = began + if outcomes.is_empty() { BATCH_EVERY } else { interval };
            self.settle(id, &outcomes).await;
            if unfinished.ids().is_empty() {
                return resume_at;
            }
            attempts = unfinished;
            sleep_until(resume_at).await;
        }
    }

    /// The due deliveries that are not in flight, and how long after the start of this batch the next may begin.
    async fn next_batch(
        &self,
        id: WebhookId,
        in_flight: &BTreeSet<DeliveryId>,
        chains: &mut Chains,
    ) -> Result<(Vec<Attempt>, Duration), TableError> {
        let none = |interval| Ok((Vec::new(), interval));
        // The deliveries in flight are still the first of the queue, so a read would mostly return them.
        if in_flight.len() >= BATCH_MAX / 2 {
            return none(Duration::ZERO);
        }
        let Some(webhook) = webhooks::webhook(&self.reader.view(), id)? else { return none(PAUSE_FAILED) };
        let wait = self.courier.wait(&webhook);
        if !wait.is_zero() {
            return none(wait.min(WAIT_MAX));
        }
        let mut limit = BATCH_MAX;
        // Admission control must not cause a queue to overflow and drop events.
        if !webhooks::is_half_full(&self.reader.view(), &webhook)? {
            if self.background.is_exhausted(WorkKind::Webhooks) {
                self.prompt_batches.store(0, Ordering::Relaxed);
            }
            self.background.admit(WorkKind::Webhooks).await;
            // A Slack app's events are ordered by thread, so a short read could find only events that must wait.
            if webhook.slack.is_none() {
                limit =
                    read_limit(self.background, in_flight.len(), self.prompt_batches.fetch_add(1, Ordering::Relaxed));
            }
        }
        if self.gate.pass().await != Readable::Yes {
            return none(PAUSE_FAILED);
        }
        let (reader, blocks, now) = (self.reader.clone(), self.proposer.blocks.clone(), self.clock.agreed());
        let read = move || {
            let view = reader.view();
            let Some(webhook) = webhooks::webhook(&view, id)? else { return Ok(None) };
            let source = |block: &ColdBlock| blocks.get(block).or_else(|| blocks.fetch_blocking(block));
            let reads = ColdReads::new(&source);
            let tables = ColdTables::open(&view, &reads)?;
            let parcels = webhooks::due_parcels(&tables, &webhook, limit, now)?;
            Ok::<_, TableError>(Some((
                Arc::new(webhook),
                parcels,
                webhooks::pending(&view, id)?,
                tables.awaits_blocks(),
            )))
        };
        // A backlog is read from disk, which must not delay consensus.
        let Ok((read, reading)) = blocking::run(move || cost::timed(read)).await else { return none(PAUSE_FAILED) };
        self.background.charge(WorkKind::Webhooks, reading);
        let Some((webhook, parcels, waiting, lacks_blocks)) = read? else {
            return none(PAUSE_FAILED);
        };
        if parcels.is_empty() && lacks_blocks {
            return none(PAUSE_FAILED);
        }
        let has_more = parcels.len() == limit || parcels.len() < waiting;
        let idle = || parcels.iter().map(|parcel| &parcel.delivery).filter(|it| !in_flight.contains(&it.id));
        let new = || idle().filter(|it| it.status == DeliveryStatus::Pending);
        let elapsed_ms = new().next().map_or(0, |oldest| now.0.saturating_sub(oldest.id.queued_at().0));
        let (due, interval) = (idle().count(), batch_interval(new().count(), Duration::from_millis(elapsed_ms)));
        let batch: Vec<Attempt> = if webhook.slack.is_some() {
            chains.extend(parcels, in_flight, |parcel, turn| {
                self.courier.deliver_in_turn(Arc::clone(&webhook), parcel, turn)
            })
        } else {
            let idle = parcels.into_iter().filter(|parcel| !in_flight.contains(&parcel.delivery.id));
            idle.map(|it| (it.delivery.id, self.courier.deliver(Arc::clone(&webhook), vec![it]))).collect()
        };
        let interval = if has_more || batch.len() < due { Duration::ZERO } else { interval };
        Ok((batch, interval))
    }

    async fn settle(&self, webhook: WebhookId, outcomes: &[Attempted]) {
        for outcomes in outcomes.chunks(BATCH_MAX) {
            let mut outcomes = outcomes.to_vec();
            loop {
                // After a split, the child attempts its deliveries again. One of them would cause the whole command to be rejected.
                let end = *self.slots_end.borrow();
                outcomes.retain(|outcome| u32::from(outcome.id.slot().get()) < end);
                let command = CommandHeader::INTERNAL.with(SettleDeliveries { webhook, outcomes: outcomes.clone() });
                match self.proposer.propose_own(&command).await {
                    Ok(Proposed::Applied(Err(refusal)))
                        if refusal.is_wrong_shard() && *self.slots_end.borrow() < end => {}
                    Ok(Proposed::Applied(_)) => break,
                    _ => sleep(PAUSE_FAILED).await,
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn batches_are_small_only_while_sends_are_delayed() {
        let (background, second) = (Background::default(), Duration::from_secs(1));
        background.set_minimum_share(10);
        let limits = || [0, 40].map(|in_flight| read_limit(&background, in_flight, 0));
        assert_eq!(limits(), [128, 128]);
        background.record_sends([(second, 1)].into_iter(), Duration::ZERO);
        sleep(second).await;
        assert_eq!(limits(), [12, 92]);
        assert!((0..BATCH_MAX / 2).all(|in_flight| read_limit(&background, in_flight, 0) / 2 > in_flight));
        assert_eq!([4, 100].map(|prompt_batches| read_limit(&background, 0, prompt_batches)), [16, 32]);
        sleep(2 * second).await;
        assert_eq!(limits(), [128, 128]);
    }

    #[test]
    fn a_busy_shard_sends_small_batches_often_and_a_quiet_one_waits() {
        let interval = |count, elapsed_ms| batch_interval(count, Duration::from_millis(elapsed_ms)).as_millis();
        assert_eq!([interval(0, 0), interval(1, 0), interval(10, 250)], [250; 3]);
        assert_eq!([interval(100, 250), interval(32, 80), interval(100, 5)], [80, 80, 20]);
    }
}
