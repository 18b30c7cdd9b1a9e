//! Status changes of queued deliveries.
//!
//! Owns: recording attempts, removing old deliveries, and queuing a delivery on request.
//! Must not know: the retry schedule, which the outcomes carry.
//! Invariants: an outcome applies once, and only to the attempt that it names. A delivery that waits is removed only by an
//! attempt, by becoming a dead letter, by its replacement, or with its webhook.

use super::events::blank;
use super::feed::{self, Feed};
use super::queue::{Queue, REMOVED_MAX};
use super::{delivered, recount, recovery, responses};
use crate::engine::apply::Outcome;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::TableError;
use crate::integrations::rows::webhook::WebhookKey;
use messenger_proto::command::{Command, ReplyBody};
use messenger_proto::delivery::{
    ATTEMPTS_MAX, Attempt, Attempted, BATCH_MAX, DEAD_KEPT_MS, DELIVERED_KEPT_MS, DeadReason, Delivery, DeliveryId,
    DeliveryStatus, ERROR_MAX, EventId, MISSED_KEPT_MS, PERIOD_MS, PERIODS_KEPT, Period, QueueHistory, QueueTestEvent,
    Queued, RESPONSE_MAX, Redeliver, SettleDeliveries, SweepDeliveries, WAITING_MS, WebhookEvent,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_proto::webhook::{EventType, Webhook, WebhookId, registry_slot};
use std::collections::{BTreeMap, BTreeSet};

const WAITING: [DeliveryStatus; 2] = [DeliveryStatus::Pending, DeliveryStatus::Retrying];

/// When a delivery that was queued at `queued_at` is too old for a status.
pub(super) fn expiry(status: DeliveryStatus, queued_at: Millis) -> Millis {
    Millis(queued_at.0.saturating_add(match status {
        DeliveryStatus::Pending | DeliveryStatus::Retrying => WAITING_MS,
        DeliveryStatus::Delivered => DELIVERED_KEPT_MS,
        DeliveryStatus::Dead => DEAD_KEPT_MS,
        DeliveryStatus::Missed => MISSED_KEPT_MS,
    }))
}

impl Rule for SettleDeliveries {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        if self.outcomes.len() > BATCH_MAX {
            return refuse(ErrorCode::InvalidRequest, "there are too many outcomes");
        }
        let Some(mut queue) = Queue::open(&step.rows, self.webhook)? else { return Ok(Outcome::done(None)) };
        let first_attempts = self.outcomes.iter().filter(|outcome| outcome.earlier == 0);
        let first_attempts: BTreeSet<DeliveryId> = first_attempts.map(|outcome| outcome.id).collect();
        let mut feed = Feed::load(&step.rows)?;
        let passed = feed.advance(&step.rows, self.webhook, |id| first_attempts.contains(&id))?;
        let mut passed: BTreeMap<_, _> = passed.into_iter().map(|delivery| (delivery.id, delivery)).collect();
        // A batch without a failure does not need the webhook's row.
        let webhook =
            if self.outcomes.iter().any(has_failed) { step.get(&WebhookKey { webhook: self.webhook })? } else { None };
        let mut successes = Vec::new();
        for outcome in &self.outcomes {
            let found = match (outcome.earlier == 0).then(|| passed.remove(&outcome.id)).flatten() {
                None => take(step, (&mut queue, &mut feed), outcome)?,
                found => found,
            };
            let Some(mut delivery) = found else { continue };
            if has_failed(outcome) && webhook.as_ref().is_some_and(|it| it.url_revision != outcome.url_revision) {
                // The URL changed during the request, possibly after the sweep that made the other retries due.
                let retried = Attempted { retry_at: Some(step.now), dead: None, ..outcome.clone() };
                record(step, &mut queue, &mut delivery, &retried)?;
            } else {
                record(step, &mut queue, &mut delivery, outcome)?;
            }
            if delivery.status == DeliveryStatus::Delivered {
                successes.push(delivery);
            } else {
                queue.insert(step, &delivery);
            }
        }
        delivered::add(step, &mut queue, successes)?;
        queue.trim(step)?;
        feed.save(step)?;
        queue.save(step)?;
        Ok(Outcome::done(None))
    }
}

fn has_failed(outcome: &Attempted) -> bool {
    outcome.retry_at.is_some() || outcome.dead.is_some()
}

/// Removes the waiting delivery that an outcome names, if it has a row or has overtaken an earlier delivery in the feed.
fn take(
    step: &mut Step<'_>,
    (queue, feed): (&mut Queue, &mut Feed),
    outcome: &Attempted,
) -> Result<Option<Delivery>, TableError> {
    match queue.find(&step.rows, outcome.id, &WAITING)? {
        Some(delivery) if delivery.attempts.len() == outcome.earlier as usize => {
            queue.take(step, &delivery);
            Ok(Some(delivery))
        }
        None if outcome.earlier == 0 => feed.extract(step, queue.webhook, outcome.id),
        _ => Ok(None),
    }
}

/// Adds an attempt to a delivery, which the caller then stores, and to the statistics.
fn record(
    step: &mut Step<'_>,
    queue: &mut Queue,
    delivery: &mut Delivery,
    outcome: &Attempted,
) -> Result<(), TableError> {
    let error = outcome.attempt.error.as_deref().map(|error| cut(error, ERROR_MAX));
    delivery.attempts.push(Attempt { error, ..outcome.attempt.clone() });
    (delivery.status, delivery.due, delivery.dead) = match (outcome.dead, outcome.retry_at) {
        (Some(reason), _) => (DeliveryStatus::Dead, None, Some(reason)),
        (None, Some(_)) if delivery.attempts.len() >= ATTEMPTS_MAX => {
            (DeliveryStatus::Dead, None, Some(DeadReason::Exhausted))
        }
        (None, Some(due)) => (DeliveryStatus::Retrying, Some(due), None),
        (None, None) => (DeliveryStatus::Delivered, None, None),
    };
    let response = outcome.response.as_deref().map(|body| cut(body, RESPONSE_MAX));
    responses::set(step, queue.webhook, delivery, response)?;
    let is_declined = outcome.attempt.is_declined() && has_failed(outcome) && !step.is_version_10();
    count(&mut queue.row.history, delivery, is_declined, step.now);
    Ok(())
}

fn cut(text: &str, most: usize) -> String {
    text[..text.floor_char_boundary(most)].to_owned()
}

/// Adds a delivery's last attempt to the statistics.
fn count(history: &mut QueueHistory, delivery: &Delivery, is_declined: bool, now: Millis) {
    let succeeded = delivery.status == DeliveryStatus::Delivered;
    if succeeded {
        history.last_success_at = Some(now);
    } else if delivery.dead == Some(DeadReason::Rejected) {
        history.last_rejected_at = Some(now);
    }
    let from = Millis(now.0 - now.0 % PERIOD_MS);
    let empty = Period { from, attempts: 0, failures: 0, declined: None };
    let mut period = history.periods.pop_if(|last| last.from == from).unwrap_or(empty);
    period.attempts = period.attempts.saturating_add(1);
    period.failures = period.failures.saturating_add(u32::from(!succeeded));
    if is_declined {
        period.declined = Some(period.declined.unwrap_or(0).saturating_add(1));
    }
    history.periods.push(period);
    if history.periods.len() > PERIODS_KEPT {
        history.periods.remove(0);
    }
}

impl Rule for SweepDeliveries {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let Some(mut queue) = Queue::open(&step.rows, self.webhook)? else { return Ok(Outcome::done(None)) };
        let (now, removed) = (step.now, queue.row.removed);
        let mut feed = Feed::load(&step.rows)?;
        let is_closed = feed.has_closed_cursor(self.webhook);
        let is_stalled = |id: DeliveryId| is_closed || id.queued_at().0.saturating_add(feed::KEPT_MS) <= now.0;
        for delivery in feed.advance(&step.rows, self.webhook, is_stalled)? {
            queue.insert(step, &delivery);
        }
        let in_feed = feed.count(self.webhook);
        feed.save(step)?;
        for status in queue.row.statuses() {
            recount::count_more(&step.rows, (self.webhook, status), queue.row.lane_mut(status), recount::SWEEP_COUNTS)?;
            let is_over = |queued_at| removed || expiry(status, queued_at) <= now;
            if !queue.row.lane(status).oldest().is_some_and(is_over) {
                continue;
            }
            let oldest = queue.oldest(&step.rows, status, REMOVED_MAX)?;
            for delivery in oldest.into_iter().take_while(|delivery| is_over(delivery.id.queued_at())) {
                if WAITING.contains(&status) && !removed {
                    queue.take(step, &delivery);
                    let (status, dead) = (DeliveryStatus::Dead, Some(DeadReason::Expired));
                    queue.insert(step, &Delivery { status, due: None, dead, ..delivery });
                } else {
                    queue.delete(step, &delivery);
                }
                if status == DeliveryStatus::Missed {
                    // `last_dropped_at` stays unchanged, because it causes an alert about a full backlog.
                    queue.row.history.dropped = queue.row.history.dropped.saturating_add(1);
                }
            }
        }
        if !removed {
            recovery::proceed(step, &mut queue, in_feed, command.id)?;
        }
        delivered::close(&mut step.rows, self.webhook, &mut queue.row, Vec::new())?;
        queue.trim(step)?;
        queue.save(step)?;
        Ok(Outcome::done(None))
    }
}

/// An enabled webhook whose queue has capacity.
fn accepting(step: &Step<'_>, id: WebhookId) -> Result<(Webhook, Queue), Stop> {
    let (Some(webhook), Some(queue)) = (step.get(&WebhookKey { webhook: id })?, Queue::open(&step.rows, id)?) else {
        return refuse(ErrorCode::NotFound, "there is no such webhook");
    };
    if webhook.disabled.is_some() {
        return refuse(ErrorCode::Conflict, "the webhook is disabled; enable it first");
    }
    if queue.is_full(&Feed::load(&step.rows)?) {
        return refuse(ErrorCode::Conflict, "the webhook's backlog is full; retry when it has caught up");
    }
    Ok((webhook, queue))
}

fn queued(id: DeliveryId, event: EventId) -> Outcome {
    let mut outcome = Outcome::done(None);
    outcome.reply.body = ReplyBody::Queued(Queued { id, event });
    outcome
}

impl Rule for Redeliver {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (_, mut queue) = accepting(step, self.webhook)?;
        let mut feed = Feed::load(&step.rows)?;
        let old = if let Some(old) = queue.find(&step.rows, self.id, DeliveryStatus::ALL)? {
            if old.status != DeliveryStatus::Delivered {
                queue.delete(step, &old);
            }
            old
        } else if let Some(old) = feed.extract(step, self.webhook, self.id)? {
            feed.save(step)?;
            old
        } else if let Some(old) = delivered::find(&step.rows, &queue, self.id, step.now)? {
            old
        } else {
            return refuse(ErrorCode::NotFound, "there is no such delivery; it may have been resent or have expired");
        };
        let (id, event) = (DeliveryId(step.next_message_id(self.id.slot(), command.id)?.0), old.event.id);
        queue.push(step, id, old.event, old.version);
        queue.save(step)?;
        Ok(queued(id, event))
    }
}

impl Rule for QueueTestEvent {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (webhook, mut queue) = accepting(step, self.webhook)?;
        let first = step.next_message_id(registry_slot(), command.id)?.0;
        let event =
            WebhookEvent { id: EventId(first), tenant: webhook.tenant(), ..blank(EventType::Test, step.now, 0) };
        queue.push(step, DeliveryId(first), event.clone(), webhook.version);
        if let Some(version) = webhook.next_version {
            let id = DeliveryId(step.next_message_id(registry_slot(), command.id)?.0);
            queue.push(step, id, event, version);
        }
        queue.save(step)?;
        Ok(queued(DeliveryId(first), EventId(first)))
    }
}
