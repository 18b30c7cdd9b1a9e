//! Reads of the delivery queues, for the shard's leader and for the API.
//!
//! Owns: which queue has work and when, the next batch, the delivery log, and the statistics.
//! Must not know: how a batch is sent.
//! Invariants: the cost of a read depends on the number of webhooks and on its limit, not on the backlog.

use super::feed::{self, Feed};
use super::outcomes::expiry;
use super::queue::Queue;
use super::{delivered, parcels, recovery, responses};
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rows::shard::ShardKey;
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables, Writes};
use crate::integrations::rows::delivery_queue::{DeliveryQueueKey, DeliveryQueueRow};
use crate::integrations::rows::feed::FeedKey;
use crate::integrations::rows::webhook::WebhookKey;
use crate::integrations::rows::webhook_filters::WebhookFiltersKey;
use messenger_proto::delivery::{
    BATCH_MAX, Deliveries, DeliveriesQuery, Delivery, DeliveryId, DeliveryStatus, DueParcelsQuery, Parcel, ParcelQuery,
    Parcels, QueueStats, Queues, QueuesQuery,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_proto::webhook::{Webhook, WebhookId};
use messenger_proto::weight::{of_message, of_thread};
use std::cmp::Reverse;

/// A batch ends once its resources exceed this many bytes.
const BATCH_BYTES: usize = 256 * 1024;
/// Deliveries are swept this long after the oldest expires, so that one command removes many.
const SWEEP_DELAY_MS: u64 = 60_000;

/// What the shard's leader does for a webhook.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// Attempts a batch of deliveries.
    Send(WebhookId),
    /// Removes deliveries that are too old, or whose webhook was deleted, and continues counting them after a split. Also moves
    /// stalled deliveries out of the feed, trims it, and continues a replay or immediate retries.
    Sweep(WebhookId),
}

fn queues(tables: &dyn Tables) -> Result<Vec<(DeliveryQueueKey, DeliveryQueueRow)>, TableError> {
    rows::collect(tables, &KeyWriter::of::<DeliveryQueueKey>().range(), Direction::Forward, usize::MAX)
}

/// All work, each with the time when it is due. There is none while the shard is being restored.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn next_work(tables: &dyn Tables) -> Result<Vec<(Work, Millis)>, TableError> {
    let (mut work, queues) = (Vec::new(), queues(tables)?);
    let feed = if queues.is_empty() { Feed::default() } else { Feed::load(tables)? };
    for (index, (DeliveryQueueKey { webhook }, queue)) in queues.into_iter().enumerate() {
        let in_feed = feed.oldest(webhook);
        let send = if queue.pending.count > 0 || in_feed.is_some() { Some(Millis(0)) } else { queue.next_retry };
        work.extend(send.filter(|_| queue.sends).map(|due| (Work::Send(webhook), due)));
        let expiries = DeliveryStatus::ALL
            .iter()
            .filter_map(|status| Some(expiry(*status, queue.lane(*status).oldest()?)))
            .chain(queue.batched.as_ref().map(|lane| expiry(DeliveryStatus::Delivered, lane.from)))
            .chain(queue.open_batch.as_ref().map(|open| expiry(DeliveryStatus::Delivered, open.from)))
            .chain(in_feed.map(|oldest| Millis(oldest.0.saturating_add(feed::KEPT_MS))));
        let sweep = expiries.min().map(|first| Millis(first.0.saturating_add(SWEEP_DELAY_MS)));
        let is_counting = DeliveryStatus::ALL.iter().any(|status| queue.lane(*status).uncounted.is_some());
        // The sweep of any webhook trims the feed.
        let trims = index == 0 && feed.needs_trim();
        let recovers = recovery::is_due(&queue, feed.count(webhook));
        let is_due = queue.removed || is_counting || trims || recovers || feed.has_closed_cursor(webhook);
        work.extend(if is_due { Some(Millis(0)) } else { sweep }.map(|due| (Work::Sweep(webhook), due)));
    }
    if !work.is_empty() && rows::get(tables, &ShardKey)?.and_then(|shard| shard.load).is_some_and(|load| !load.whole) {
        work.clear();
    }
    Ok(work)
}

/// Whether the writes may change the result of [`next_work`].
#[must_use]
pub fn changes_queues(writes: &Writes) -> bool {
    [DeliveryQueueKey::TAG, FeedKey::TAG].into_iter().any(|tag| writes.range([tag]..[tag + 1]).next().is_some())
}

/// A webhook, as this shard knows it.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub fn webhook(tables: &dyn Tables, id: WebhookId) -> Result<Option<Webhook>, TableError> {
    rows::get(tables, &WebhookKey { webhook: id })
}

/// The number of a webhook's deliveries that have not been attempted.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub fn pending(tables: &dyn Tables, id: WebhookId) -> Result<usize, TableError> {
    let in_rows = Queue::open(tables, id)?.map_or(0, |queue| queue.row.pending.count);
    Ok(in_rows.saturating_add(Feed::load(tables)?.count(id)) as usize)
}

/// Whether a webhook's pending and retrying deliveries fill half of its backlog limit. After a split, their number is unknown for a
/// while, and this returns true.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn is_half_full(tables: &dyn Tables, webhook: &Webhook) -> Result<bool, TableError> {
    let (feed, in_rows) =
        (Feed::load(tables)?, Queue::open(tables, webhook.id)?.map_or(0, |queue| queue.row.waiting()));
    Ok(feed.has_closed_cursor(webhook.id) || in_rows.saturating_add(feed.count(webhook.id)) >= webhook.backlog_max / 2)
}

/// Up to `limit` deliveries that are due. While some are pending, retries fill up to half of the batch, so that neither kind
/// waits for the other. Pending deliveries are in the order in which they were queued.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn due_parcels(
    tables: &dyn Tables,
    webhook: &Webhook,
    limit: usize,
    now: Millis,
) -> Result<Vec<Parcel>, TableError> {
    let Some(queue) = Queue::open(tables, webhook.id)?.filter(|_| webhook.disabled.is_none()) else {
        return Ok(Vec::new());
    };
    let (mut due, limit) = (Vec::new(), limit.min(BATCH_MAX));
    let mut pending = queue.oldest(tables, DeliveryStatus::Pending, limit)?;
    pending.extend(Feed::load(tables)?.first(tables, webhook.id, limit)?);
    pending.sort_by_key(|delivery| (feed::position(delivery.id.0), delivery.id));
    if queue.row.next_retry.is_some_and(|first| first <= now) {
        let room = limit - pending.len().min(limit / 2);
        for key in queue.retries(tables, room)?.into_iter().take_while(|key| key.due <= now) {
            due.extend(queue.find(tables, key.id, &[DeliveryStatus::Retrying])?);
        }
    }
    // The first delivery is the circuit breaker's trial, which a retry that always fails must not be while another is pending.
    pending.truncate(limit - due.len());
    for (index, pending) in pending.into_iter().enumerate() {
        due.insert((2 * index).min(due.len()), pending);
    }
    let (mut batch, mut bytes) = (Vec::new(), 0);
    let mut stalled = Vec::new();
    for delivery in due {
        // A delivery whose message is unavailable stays queued. A Slack app receives the events of a thread in order.
        let thread = delivery.event.thread;
        if webhook.slack.is_some() && stalled.contains(&thread) {
            continue;
        }
        let Some(parcel) = crate::cold::optional(tables, parcels::of(tables, webhook, delivery, now))? else {
            stalled.push(thread);
            continue;
        };
        bytes += parcel.message.as_ref().map_or(0, of_message) + parcel.thread.as_ref().map_or(0, of_thread);
        batch.push(parcel);
        if bytes > BATCH_BYTES {
            break;
        }
    }
    Ok(batch)
}

impl Lookup for DueParcelsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<Parcels, Stop> {
        let Some(webhook) = webhook(tables, self.webhook)? else { return Ok(Parcels { parcels: Vec::new() }) };
        Ok(Parcels { parcels: due_parcels(tables, &webhook, self.limit as usize, now)? })
    }
}

/// A delivery, wherever it is stored.
fn find(tables: &dyn Tables, queue: &Queue, id: DeliveryId, now: Millis) -> Result<Option<Delivery>, TableError> {
    if let Some(delivery) = queue.find(tables, id, DeliveryStatus::ALL)? {
        return Ok(Some(delivery));
    }
    match Feed::load(tables)?.find(tables, queue.webhook, id)? {
        None => delivered::find(tables, queue, id, now),
        found => Ok(found),
    }
}

impl Lookup for ParcelQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<Box<Parcel>, Stop> {
        if let (Some(webhook), Some(queue)) = (webhook(tables, self.webhook)?, Queue::open(tables, self.webhook)?)
            && let Some(delivery) = find(tables, &queue, self.id, now)?
        {
            let delivery = responses::attach(tables, webhook.id, delivery, now)?;
            return Ok(Box::new(parcels::of(tables, &webhook, delivery, now)?));
        }
        refuse(ErrorCode::NotFound, "there is no such delivery")
    }
}

impl Lookup for DeliveriesQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<Deliveries, Stop> {
        let (mut found, limit) = (Vec::new(), (self.limit as usize).min(BATCH_MAX));
        if let Some(queue) = Queue::open(tables, self.webhook)?.filter(|queue| !queue.row.removed) {
            let is_listed =
                |status: DeliveryStatus| self.status.map_or(status != DeliveryStatus::Missed, |only| only == status);
            for status in DeliveryStatus::ALL.iter().copied().filter(|status| is_listed(*status)) {
                let before = self.before.unwrap_or(DeliveryId(u128::MAX));
                if status == DeliveryStatus::Delivered {
                    found.extend(delivered::latest(tables, &queue, now)?.into_iter().filter(|it| it.id < before));
                } else {
                    found.extend(queue.list(tables, (status, self.before), Direction::Backward, limit)?);
                }
                if status == DeliveryStatus::Pending {
                    found.extend(Feed::load(tables)?.last(tables, self.webhook, before, limit)?);
                }
            }
        }
        found.sort_by_key(|delivery| Reverse(delivery.id));
        let page = found.into_iter().take(limit).map(|delivery| responses::attach(tables, self.webhook, delivery, now));
        Ok(Deliveries { deliveries: page.collect::<Result<_, _>>()? })
    }
}

impl Lookup for QueuesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<Queues, Stop> {
        let feed = Feed::load(tables)?;
        let live = queues(tables)?.into_iter().filter(|(_, queue)| !queue.removed);
        let queues = live.map(|(DeliveryQueueKey { webhook }, queue)| QueueStats {
            webhook,
            waiting: queue.waiting().saturating_add(feed.count(webhook)),
            dead: queue.dead.count,
            oldest: [queue.pending.oldest(), queue.retrying.oldest(), feed.oldest(webhook)].into_iter().flatten().min(),
            recovery: recovery::stats(&queue),
            history: queue.history,
        });
        Ok(Queues {
            version: rows::get(tables, &WebhookFiltersKey)?.unwrap_or_default().version,
            queues: queues.collect(),
        })
    }
}
