//! One webhook's deliveries in a shard that have a row each, and its counters.
//!
//! Owns: adding and removing a delivery together with its index row, its response and the counters.
//! Must not know: why a delivery changes its status.
//! Invariants: after [`Queue::save`], each lane has its exact count and the time of its oldest delivery, and `next_retry` is the
//! time of the first retry. The lanes stay within their limits. After a split, counts are low until [`recount`] has finished.

use super::feed::Feed;
use super::{delivered, recount, responses};
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::{self, Nothing};
use crate::engine::step::Step;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::integrations::rows::delivery::DeliveryKey;
use crate::integrations::rows::delivery_due::DeliveryDueKey;
use crate::integrations::rows::delivery_queue::{DeliveryQueueKey, DeliveryQueueRow};
use messenger_proto::delivery::{BATCH_MAX, DELIVERED_KEPT, Delivery, DeliveryId, DeliveryStatus, WebhookEvent};
use messenger_proto::ids::{MessageId, Millis};
use messenger_proto::webhook::{PayloadVersion, WebhookId};
use std::collections::BTreeSet;

/// The maximum number of deliveries that one command removes from a lane.
pub(super) const REMOVED_MAX: usize = 512;

/// A delivery that has not been attempted.
pub(super) fn new_delivery(id: DeliveryId, event: WebhookEvent, version: PayloadVersion) -> Delivery {
    let (status, attempts) = (DeliveryStatus::Pending, Vec::new());
    Delivery { id, event, version, status, attempts, due: None, dead: None, response: None }
}

/// A queue that a command is changing.
pub(super) struct Queue {
    pub(super) webhook: WebhookId,
    pub(super) row: DeliveryQueueRow,
    /// The lanes whose oldest delivery may have been removed.
    shortened: BTreeSet<DeliveryStatus>,
}

impl Queue {
    /// The queue of a webhook, if the shard knows the webhook.
    pub(super) fn open(tables: &dyn Tables, webhook: WebhookId) -> Result<Option<Self>, TableError> {
        let row = rows::get(tables, &DeliveryQueueKey { webhook })?;
        Ok(row.map(|row| Self { webhook, row, shortened: BTreeSet::new() }))
    }

    /// Whether no further delivery may wait.
    pub(super) fn is_full(&self, feed: &Feed) -> bool {
        self.row.waiting().saturating_add(feed.count(self.webhook)) >= self.row.backlog_max
    }

    /// Up to `limit` deliveries of a status whose ids are below `before`.
    pub(super) fn list(
        &self,
        tables: &dyn Tables,
        (status, before): (DeliveryStatus, Option<DeliveryId>),
        direction: Direction,
        limit: usize,
    ) -> Result<Vec<Delivery>, TableError> {
        let lane = self.row.lane(status);
        let first = DeliveryId(MessageId::floor(lane.from).0);
        let end = before.unwrap_or(DeliveryId(u128::MAX));
        if end <= first {
            return Ok(Vec::new());
        }
        let key = |id| DeliveryKey { webhook: self.webhook, status, id }.encode();
        let range = KeyRange { from: key(first), to: key(end) };
        let found = rows::collect::<DeliveryKey>(tables, &range, direction, limit.min(lane.count as usize))?;
        Ok(found.into_iter().map(|(_, delivery)| delivery).collect())
    }

    /// The oldest deliveries of a status.
    pub(super) fn oldest(
        &self,
        tables: &dyn Tables,
        status: DeliveryStatus,
        limit: usize,
    ) -> Result<Vec<Delivery>, TableError> {
        self.list(tables, (status, None), Direction::Forward, limit)
    }

    /// The first retries, in order of time.
    pub(super) fn retries(&self, tables: &dyn Tables, limit: usize) -> Result<Vec<DeliveryDueKey>, TableError> {
        let Some(from) = self.row.next_retry else { return Ok(Vec::new()) };
        let mut prefix = KeyWriter::of::<DeliveryDueKey>();
        let to = prefix.part(&self.webhook).range().to;
        let range = KeyRange { from: prefix.part(&from).range().from, to };
        let limit = limit.min(self.row.retrying.count as usize);
        let found = rows::collect::<DeliveryDueKey>(tables, &range, Direction::Forward, limit)?;
        Ok(found.into_iter().map(|(key, _)| key).collect())
    }

    /// A delivery, if it has one of the statuses.
    pub(super) fn find(
        &self,
        tables: &dyn Tables,
        id: DeliveryId,
        statuses: &[DeliveryStatus],
    ) -> Result<Option<Delivery>, TableError> {
        for &status in statuses {
            if let Some(delivery) = rows::get(tables, &DeliveryKey { webhook: self.webhook, status, id })? {
                return Ok(Some(delivery));
            }
        }
        Ok(None)
    }

    /// Adds a pending delivery.
    pub(super) fn push(&mut self, step: &mut Step<'_>, id: DeliveryId, event: WebhookEvent, version: PayloadVersion) {
        self.insert(step, &new_delivery(id, event, version));
    }

    /// Adds a delivery to the lane of its status.
    pub(super) fn insert(&mut self, step: &mut Step<'_>, delivery: &Delivery) {
        let (webhook, id, status) = (self.webhook, delivery.id, delivery.status);
        step.put(&DeliveryKey { webhook, status, id }, delivery);
        self.row.lane_mut(status).add(id);
        if let Some(due) = delivery.due {
            step.put(&DeliveryDueKey { webhook, due, id }, &Nothing {});
            self.row.next_retry = Some(earliest(self.row.next_retry, due));
        }
    }

    /// Removes a delivery from its lane, to insert it into another.
    pub(super) fn take(&mut self, step: &mut Step<'_>, delivery: &Delivery) {
        let (webhook, id, status) = (self.webhook, delivery.id, delivery.status);
        step.delete(&DeliveryKey { webhook, status, id });
        if let Some(due) = delivery.due {
            step.delete(&DeliveryDueKey { webhook, due, id });
        }
        self.row.lane_mut(status).remove(id);
        self.shortened.insert(status);
    }

    /// Deletes a delivery.
    pub(super) fn delete(&mut self, step: &mut Step<'_>, delivery: &Delivery) {
        self.take(step, delivery);
        responses::delete(step, self.webhook, delivery);
    }

    /// Counts an event or a dead letter for which there was no capacity.
    pub(super) fn count_dropped(&mut self, now: Millis) {
        self.row.history.dropped = self.row.history.dropped.saturating_add(1);
        self.row.history.last_dropped_at = Some(now);
    }

    /// Deletes the oldest delivered and dead deliveries that are beyond their limits.
    pub(super) fn trim(&mut self, step: &mut Step<'_>) -> Result<(), TableError> {
        for (status, most) in
            [(DeliveryStatus::Delivered, DELIVERED_KEPT), (DeliveryStatus::Dead, self.row.backlog_max)]
        {
            let excess = self.row.lane(status).count.saturating_sub(most) as usize;
            for delivery in self.oldest(&step.rows, status, excess.min(REMOVED_MAX))? {
                self.delete(step, &delivery);
                if status == DeliveryStatus::Dead {
                    self.count_dropped(step.now);
                }
            }
        }
        delivered::trim(step, self)
    }

    /// Stores the counters. The queue of a deleted webhook is deleted once it is empty and its sweeps have trimmed the feed, so
    /// save the feed first.
    pub(super) fn save(mut self, step: &mut Step<'_>) -> Result<(), TableError> {
        for status in std::mem::take(&mut self.shortened) {
            let lane = self.row.lane_mut(status);
            let missing = BATCH_MAX.saturating_sub(lane.count as usize);
            recount::count_more(&step.rows, (self.webhook, status), lane, missing)?;
            let oldest = self.oldest(&step.rows, status, 1)?;
            self.row.lane_mut(status).from = oldest.first().map_or(Millis(0), |delivery| delivery.id.queued_at());
            if status == DeliveryStatus::Retrying {
                self.row.next_retry = self.retries(&step.rows, 1)?.first().map(|key| key.due);
            }
        }
        let key = DeliveryQueueKey { webhook: self.webhook };
        let is_empty = DeliveryStatus::ALL.iter().all(|status| self.row.lane(*status).count == 0);
        let has_batches = self.row.batched.is_some() || self.row.open_batch.is_some();
        if self.row.removed && is_empty && !has_batches && !Feed::load(&step.rows)?.needs_trim() {
            step.delete(&key);
        } else {
            step.put(&key, &self.row);
        }
        Ok(())
    }
}

fn earliest(known: Option<Millis>, new: Millis) -> Millis {
    known.map_or(new, |known| known.min(new))
}
