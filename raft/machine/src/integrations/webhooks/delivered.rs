//! The successful deliveries in the delivery log, which are stored in batches since version 10.
//!
//! Owns: storing, reading, expiring and dividing those batches.
//! Must not know: how a delivery succeeded.
//! Invariants: a command writes one row for all of its successes. A batch is deleted as a whole, once the later batches have
//! [`DELIVERED_KEPT`] deliveries, so a webhook has few enough batches to read them all.

use super::outcomes::expiry;
use super::queue::Queue;
use super::responses;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyRange};
use crate::engine::step::Step;
use crate::engine::tables::{Direction, Overlay, TableError, Tables};
use crate::integrations::rows::delivered_batch::{DeliveredBatchKey, DeliveredBatchRow};
use crate::integrations::rows::delivery_queue::{DeliveryQueueRow, Lane};
use bytes::Bytes;
use messenger_proto::delivery::{DELIVERED_KEPT, Delivery, DeliveryId, DeliveryStatus};
use messenger_proto::ids::{MessageId, Millis};
use messenger_proto::split::Extent;
use messenger_proto::webhook::WebhookId;
use std::cmp::Reverse;
use std::ops::ControlFlow;

fn range(webhook: WebhookId, lane: &Lane) -> KeyRange {
    let key = |id| DeliveredBatchKey { webhook, newest: DeliveryId(id) }.encode();
    KeyRange { from: key(MessageId::floor(lane.from).0), to: key(u128::MAX) }
}

fn batches(
    tables: &dyn Tables,
    webhook: WebhookId,
    queue: &DeliveryQueueRow,
) -> Result<Vec<(DeliveredBatchKey, DeliveredBatchRow)>, TableError> {
    let Some(lane) = &queue.batched else { return Ok(Vec::new()) };
    rows::collect(tables, &range(webhook, lane), Direction::Forward, usize::MAX)
}

fn count(queue: &mut DeliveryQueueRow, key: &DeliveredBatchKey, batch: &DeliveredBatchRow) {
    let lane = queue.batched.get_or_insert(Lane { from: key.newest.queued_at(), ..Lane::default() });
    lane.from = lane.from.min(key.newest.queued_at());
    lane.count = lane.count.saturating_add(batch.deliveries.len() as u32);
}

/// Stores successful deliveries as one batch.
pub(super) fn add(step: &mut Step<'_>, queue: &mut Queue, deliveries: Vec<Delivery>) {
    let Some(newest) = deliveries.iter().map(|delivery| delivery.id).max() else { return };
    let (key, batch) = (DeliveredBatchKey { webhook: queue.webhook, newest }, DeliveredBatchRow { deliveries });
    count(&mut queue.row, &key, &batch);
    step.put(&key, &batch);
}

/// Deletes the batches that have expired or are not among the latest, or all batches of a deleted webhook.
pub(super) fn trim(step: &mut Step<'_>, queue: &mut Queue) -> Result<(), TableError> {
    let (now, is_removed) = (step.now, queue.row.removed);
    let is_over = |newest| is_removed || expiry(DeliveryStatus::Delivered, newest) <= now;
    let Some(mut lane) = queue.row.batched.take_if(|lane| lane.count > DELIVERED_KEPT || is_over(lane.from)) else {
        return Ok(());
    };
    let mut old = Vec::new();
    rows::scan::<DeliveredBatchKey>(&step.rows, &range(queue.webhook, &lane), Direction::Forward, |key, value| {
        let batch = rows::decode::<DeliveredBatchKey>(Bytes::copy_from_slice(value))?;
        let later = lane.count.saturating_sub(batch.deliveries.len() as u32);
        lane.from = key.newest.queued_at();
        if later < DELIVERED_KEPT && !is_over(lane.from) {
            return Ok(ControlFlow::Break(()));
        }
        lane.count = later;
        old.push((key, batch));
        Ok(ControlFlow::Continue(()))
    })?;
    for (key, batch) in old {
        step.delete(&key);
        for delivery in &batch.deliveries {
            responses::delete(step, queue.webhook, delivery);
        }
    }
    queue.row.batched = (lane.count > 0).then_some(lane);
    Ok(())
}

/// The latest successful deliveries, newest first, including those that an earlier version stored in separate rows.
pub(super) fn latest(tables: &dyn Tables, queue: &Queue, now: Millis) -> Result<Vec<Delivery>, TableError> {
    let (status, kept) = (DeliveryStatus::Delivered, DELIVERED_KEPT as usize);
    let mut found = queue.list(tables, (status, None), Direction::Backward, kept)?;
    let batched = batches(tables, queue.webhook, &queue.row)?.into_iter().flat_map(|(_, batch)| batch.deliveries);
    found.extend(batched.filter(|delivery| now < expiry(status, delivery.id.queued_at())));
    found.sort_by_key(|delivery| Reverse(delivery.id));
    found.truncate(kept);
    Ok(found)
}

/// A successful delivery that is stored in a batch.
pub(super) fn find(
    tables: &dyn Tables,
    queue: &Queue,
    id: DeliveryId,
    now: Millis,
) -> Result<Option<Delivery>, TableError> {
    let mut found = None;
    if queue.row.batched.is_some() && now < expiry(DeliveryStatus::Delivered, id.queued_at()) {
        let later = range(queue.webhook, &Lane { from: id.queued_at(), ..Lane::default() });
        rows::scan::<DeliveredBatchKey>(tables, &later, Direction::Forward, |_, value| {
            let batch = rows::decode::<DeliveredBatchKey>(Bytes::copy_from_slice(value))?;
            found = batch.deliveries.into_iter().find(|delivery| delivery.id == id);
            Ok(if found.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })?;
    }
    Ok(found)
}

/// Removes the deliveries of the other half of a split.
pub(super) fn after_split(
    rows: &mut Overlay<'_>,
    webhook: WebhookId,
    queue: &mut DeliveryQueueRow,
    extent: &Extent,
) -> Result<(), TableError> {
    let all = batches(rows, webhook, queue)?;
    queue.batched = None;
    for (key, mut batch) in all {
        batch.deliveries.retain(|delivery| extent.contains(delivery.id.slot()));
        if batch.deliveries.is_empty() {
            rows.delete(key.encode());
        } else {
            count(queue, &key, &batch);
            rows::put(rows, &key, &batch);
        }
    }
    Ok(())
}
