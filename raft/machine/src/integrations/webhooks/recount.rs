//! Recounting the delivery queues after a split.
//!
//! Owns: the counters of a queue that has lost some of its deliveries to the other half.
//! Must not know: why a delivery changes its status.
//! Invariants: a backlog can be too long to count while the shard pauses, so a lane counts its deliveries in order of id, and
//! `uncounted` is where it continues. Until it has finished, a stored lane counts at least [`BATCH_MAX`] deliveries, so every read
//! of a batch or a page is complete, and the leader sweeps the queue, which counts more.

use super::{delivered, feed};
use crate::cluster::split::{self, Half};
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::tables::{Direction, Overlay, TableError, Tables};
use crate::integrations::rows::delivery::DeliveryKey;
use crate::integrations::rows::delivery_due::DeliveryDueKey;
use crate::integrations::rows::delivery_queue::{DeliveryQueueKey, Lane};
use messenger_proto::delivery::{BATCH_MAX, DeliveryId, DeliveryStatus, QueueHistory};
use messenger_proto::webhook::WebhookId;
use std::ops::ControlFlow;

/// The number of deliveries in a lane that one sweep counts. Logs depend on it, so another number needs another version.
pub(super) const SWEEP_COUNTS: usize = 4_096;

/// Starts counting every queue of one half. The parent keeps the statistics, so that their sum over all shards does not change.
pub(crate) fn after_split(rows: &mut Overlay<'_>, half: Half) -> Result<(), TableError> {
    let extent = split::extent(rows)?.ok_or_else(|| TableError("a shard has no extent after a split".into()))?;
    feed::after_split(rows, &extent)?;
    let all = KeyWriter::of::<DeliveryQueueKey>().range();
    for (key, mut queue) in rows::collect::<DeliveryQueueKey>(rows, &all, Direction::Forward, usize::MAX)? {
        for status in queue.statuses() {
            let lane = queue.lane_mut(status);
            *lane = Lane { uncounted: Some(DeliveryId(0)), ..Lane::default() };
            count_more(rows, (key.webhook, status), lane, BATCH_MAX)?;
        }
        let retries = KeyWriter::of::<DeliveryDueKey>().part(&key.webhook).range();
        let first = rows::collect::<DeliveryDueKey>(rows, &retries, Direction::Forward, 1)?;
        queue.next_retry = first.first().map(|(retry, _)| retry.due);
        delivered::after_split(rows, key.webhook, &mut queue, &extent)?;
        if half == Half::Upper {
            queue.history = QueueHistory::default();
        }
        rows::put(rows, &key, &queue);
    }
    Ok(())
}

/// Counts up to `limit` more deliveries of a lane, if it has uncounted ones.
pub(super) fn count_more(
    tables: &dyn Tables,
    (webhook, status): (WebhookId, DeliveryStatus),
    lane: &mut Lane,
    mut limit: usize,
) -> Result<(), TableError> {
    let Some(first) = lane.uncounted.take() else { return Ok(()) };
    let key = |id| DeliveryKey { webhook, status, id }.encode();
    let rest = KeyRange { from: key(first), to: key(DeliveryId(u128::MAX)) };
    rows::scan::<DeliveryKey>(tables, &rest, Direction::Forward, |key, _| {
        if limit == 0 {
            lane.uncounted = Some(key.id);
            return Ok(ControlFlow::Break(()));
        }
        limit -= 1;
        lane.add(key.id);
        Ok(ControlFlow::Continue(()))
    })
}
