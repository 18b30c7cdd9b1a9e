//! The feed: a shard's recent webhook events in order, and each webhook's cursor into them.
//!
//! An event is stored once, with a bitmap of the cursors that receive it. Its pending deliveries are derived from it, and
//! recording their outcomes moves the cursor. It is deleted from the [`pages`] when all cursors have passed it.
//!
//! Owns: positions, the ids of derived deliveries, moving cursors, and deleting the events behind them.
//! Must not know: which webhooks may receive an event; what happens to a delivery after it leaves the feed.
//! Invariants: a delivery is in the feed or has a row, never both. A cursor exists only while it may have deliveries. A command
//! scans a bounded number of events. A cursor accepts no event after a gap of [`GAP_MAX`] events, so the cost of a read depends on
//! its limit and not on the traffic of other webhooks.

use super::pages;
use super::queue::{REMOVED_MAX, new_delivery};
use crate::engine::rows;
use crate::engine::step::Step;
use crate::engine::tables::{Direction, Overlay, TableError, Tables};
use crate::integrations::rows::feed::{FeedCursor, FeedKey, FeedPages, FeedRow, FeedSlots};
use crate::integrations::rows::feed_event::FeedEventRow;
use messenger_proto::delivery::{Delivery, DeliveryId, EventId, WebhookEvent};
use messenger_proto::ids::{MessageId, Millis};
use messenger_proto::slot::Slot;
use messenger_proto::split::Extent;
use messenger_proto::webhook::{PayloadVersion, WebhookId};
use std::ops::ControlFlow;

// Applying a log depends on these constants, so changing one requires a new version.

/// A delivery that has waited this long is moved to a row, so that a stalled webhook does not retain the events of the others.
pub(super) const KEPT_MS: u64 = 10 * 60 * 1_000;
/// The number of consecutive events for other cursors after which a cursor's new deliveries get rows.
const GAP_MAX: u32 = 64;
/// The maximum number of events that one move of a cursor scans. It covers a full batch of 128 deliveries with the longest gaps.
const SCAN_MAX: usize = 129 * GAP_MAX as usize;
/// The bits of an id below its counter.
const ENTROPY_BITS: u32 = 48;

/// The position of an event or of its deliveries. Ids are not in order within a millisecond, because the slot precedes the counter.
pub(super) fn position(id: u128) -> MessageId {
    MessageId::new(MessageId(id).created_at(), Slot::from_low_bits(0), (id >> ENTROPY_BITS) as u32, 0)
}

fn after(position: MessageId) -> MessageId {
    MessageId(position.0.saturating_add(1))
}

/// The id of an event's delivery. It has the event's time, slot and counter, and ends with the version.
pub(super) fn delivery_id(event: EventId, webhook: WebhookId, version: PayloadVersion) -> DeliveryId {
    let mixed = event.0 ^ (webhook.0 << 8 & ((1 << ENTROPY_BITS) - 1));
    // These numbers are stored, so they must not depend on the order of the variants.
    let version = match version {
        PayloadVersion::First => 1,
        PayloadVersion::Preview => 2,
    };
    DeliveryId(mixed & !0xff | version)
}

/// The index and the mask of a cursor's bit in a bitmap.
fn bit_of(cursor: &FeedCursor) -> (usize, u8) {
    (cursor.bit as usize / 8, 1 << (cursor.bit % 8))
}

/// The cursor's delivery of an event, if it has one.
fn delivery_of(cursor: &FeedCursor, row: FeedEventRow) -> Option<Delivery> {
    let (index, mask) = bit_of(cursor);
    let id = delivery_id(row.event.id, cursor.webhook, cursor.version);
    let is_owned = cursor.slots.is_none_or(|slots| (slots.from..slots.to).contains(&u32::from(id.slot().get())));
    (is_owned && row.recipients.get(index)? & mask != 0).then(|| new_delivery(id, row.event, cursor.version))
}

/// Visits the events of a range, each with the cursor's delivery, until `visit` breaks.
fn scan(
    tables: &dyn Tables,
    pages: Option<&FeedPages>,
    cursor: &FeedCursor,
    (end, direction): (MessageId, Direction),
    mut visit: impl FnMut(MessageId, Option<Delivery>) -> ControlFlow<()>,
) -> Result<(), TableError> {
    let events = cursor.first..end.min(after(cursor.last));
    pages::scan(tables, pages, (events, direction), &mut |position, row| visit(position, delivery_of(cursor, row)))
}

/// The feed of a shard. Changes are stored by [`Feed::save`].
#[derive(Default)]
pub(super) struct Feed {
    row: FeedRow,
    /// The bitmap of the event that is being appended.
    recipients: Vec<u8>,
    is_changed: bool,
}

impl Feed {
    pub(super) fn load(tables: &dyn Tables) -> Result<Self, TableError> {
        Ok(Self { row: rows::get(tables, &FeedKey)?.unwrap_or_default(), ..Self::default() })
    }

    fn cursors(&self, webhook: WebhookId) -> impl Iterator<Item = &FeedCursor> {
        self.row.cursors.iter().filter(move |cursor| cursor.webhook == webhook)
    }

    /// The number of a webhook's deliveries. It is too low while the webhook has a closed cursor.
    pub(super) fn count(&self, webhook: WebhookId) -> u32 {
        self.cursors(webhook).map(|cursor| cursor.count).sum()
    }

    /// When a webhook's oldest delivery was queued, if it has a cursor.
    pub(super) fn oldest(&self, webhook: WebhookId) -> Option<Millis> {
        self.cursors(webhook).map(|cursor| cursor.first.created_at()).min()
    }

    pub(super) fn has_closed_cursor(&self, webhook: WebhookId) -> bool {
        self.cursors(webhook).any(|cursor| cursor.is_closed)
    }

    /// The position of the first event that a cursor may need.
    fn needed_from(&self) -> Option<MessageId> {
        self.row.cursors.iter().map(|cursor| cursor.first).min()
    }

    /// Whether events that all cursors have passed remain to be deleted.
    pub(super) fn needs_trim(&self) -> bool {
        self.row.floor != self.needed_from()
    }

    /// Makes a webhook a recipient of the event that [`Self::append`] stores next. Returns false if the delivery needs a row instead.
    pub(super) fn add_recipient(&mut self, event: EventId, webhook: WebhookId, version: PayloadVersion) -> bool {
        let (cursors, last) = (&mut self.row.cursors, position(event.0));
        let index = cursors.iter().position(|it| (it.webhook, it.version) == (webhook, version)).unwrap_or_else(|| {
            let mut bit = 0;
            while cursors.iter().any(|cursor| cursor.bit == bit) {
                bit += 1;
            }
            cursors.push(FeedCursor {
                webhook,
                version,
                bit,
                first: last,
                last,
                count: 0,
                gap: 0,
                is_closed: false,
                slots: None,
            });
            cursors.len() - 1
        });
        let cursor = &mut cursors[index];
        if cursor.is_closed || cursor.gap >= GAP_MAX {
            return false;
        }
        (cursor.last, cursor.count, cursor.gap) = (last, cursor.count.saturating_add(1), 0);
        let (index, mask) = bit_of(cursor);
        self.recipients.resize(self.recipients.len().max(index + 1), 0);
        self.recipients[index] |= mask;
        true
    }

    /// Stores an event and the cursors, unless the event has no recipient.
    pub(super) fn append(mut self, step: &mut Step<'_>, event: WebhookEvent) {
        if self.recipients.is_empty() {
            return;
        }
        let position = position(event.id.0);
        for cursor in self.row.cursors.iter_mut().filter(|cursor| cursor.last != position) {
            cursor.gap = cursor.gap.saturating_add(1);
        }
        pages::append(step, &mut self.row, position, &FeedEventRow { event, recipients: self.recipients.into() });
        step.put(&FeedKey, &self.row);
    }

    /// The oldest deliveries of each of a webhook's cursors, up to `limit` each.
    pub(super) fn first(
        &self,
        tables: &dyn Tables,
        webhook: WebhookId,
        limit: usize,
    ) -> Result<Vec<Delivery>, TableError> {
        let mut found = Vec::new();
        for cursor in self.cursors(webhook).filter(|_| limit > 0) {
            let end = found.len() + limit;
            scan(tables, self.row.pages.as_ref(), cursor, (after(cursor.last), Direction::Forward), |_, delivery| {
                found.extend(delivery);
                if found.len() < end { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        Ok(found)
    }

    /// A webhook's deliveries with ids below `before`, in unspecified order. They include the `limit` highest.
    pub(super) fn last(
        &self,
        tables: &dyn Tables,
        webhook: WebhookId,
        before: DeliveryId,
        limit: usize,
    ) -> Result<Vec<Delivery>, TableError> {
        let (mut found, end) = (Vec::new(), after(position(before.0 | ((1 << 80) - 1))));
        for cursor in self.cursors(webhook) {
            let (full, mut previous) = (found.len() + limit, None);
            scan(tables, self.row.pages.as_ref(), cursor, (end, Direction::Backward), |position, delivery| {
                // Any event of a millisecond can have its highest id.
                let time = Some(position.created_at());
                if found.len() >= full && time != previous {
                    return ControlFlow::Break(());
                }
                previous = time;
                found.extend(delivery.filter(|delivery| delivery.id < before));
                ControlFlow::Continue(())
            })?;
        }
        Ok(found)
    }

    /// A delivery, with the index of its cursor and the row of its event.
    fn locate(
        &self,
        tables: &dyn Tables,
        webhook: WebhookId,
        id: DeliveryId,
    ) -> Result<Option<(Delivery, usize, FeedEventRow)>, TableError> {
        let position = position(id.0);
        for (index, cursor) in self.row.cursors.iter().enumerate() {
            if cursor.webhook == webhook
                && (cursor.first..=cursor.last).contains(&position)
                && let Some(row) = pages::get(tables, &self.row, position)?
                && let Some(delivery) = delivery_of(cursor, row.clone()).filter(|delivery| delivery.id == id)
            {
                return Ok(Some((delivery, index, row)));
            }
        }
        Ok(None)
    }

    pub(super) fn find(
        &self,
        tables: &dyn Tables,
        webhook: WebhookId,
        id: DeliveryId,
    ) -> Result<Option<Delivery>, TableError> {
        Ok(self.locate(tables, webhook, id)?.map(|(delivery, ..)| delivery))
    }

    /// Removes and returns a webhook's oldest deliveries while `is_taken` accepts them, up to [`REMOVED_MAX`] for each cursor.
    pub(super) fn advance(
        &mut self,
        tables: &dyn Tables,
        webhook: WebhookId,
        is_taken: impl Fn(DeliveryId) -> bool,
    ) -> Result<Vec<Delivery>, TableError> {
        let mut taken = Vec::new();
        for cursor in self.row.cursors.iter_mut().filter(|cursor| cursor.webhook == webhook) {
            let (start, mut scanned, mut next) = (taken.len(), 0, after(cursor.last));
            scan(tables, self.row.pages.as_ref(), cursor, (next, Direction::Forward), |position, delivery| {
                scanned += 1;
                let is_over = scanned > SCAN_MAX || taken.len() - start == REMOVED_MAX;
                if is_over || delivery.as_ref().is_some_and(|delivery| !is_taken(delivery.id)) {
                    next = position;
                    return ControlFlow::Break(());
                }
                taken.extend(delivery);
                ControlFlow::Continue(())
            })?;
            self.is_changed |= cursor.first != next;
            (cursor.first, cursor.count) = (next, cursor.count.saturating_sub((taken.len() - start) as u32));
        }
        self.drop_empty_cursors();
        Ok(taken)
    }

    /// Removes and returns a delivery at any position, by rewriting its event.
    pub(super) fn extract(
        &mut self,
        step: &mut Step<'_>,
        webhook: WebhookId,
        id: DeliveryId,
    ) -> Result<Option<Delivery>, TableError> {
        let Some((delivery, index, row)) = self.locate(&step.rows, webhook, id)? else { return Ok(None) };
        let (mut recipients, (byte, mask)) = (row.recipients.to_vec(), bit_of(&self.row.cursors[index]));
        recipients[byte] &= !mask;
        pages::replace(step, &mut self.row, position(id.0), &FeedEventRow { recipients: recipients.into(), ..row })?;
        let cursor = &mut self.row.cursors[index];
        (cursor.count, self.is_changed) = (cursor.count.saturating_sub(1), true);
        if cursor.first == position(id.0) {
            self.advance(&step.rows, webhook, |_| false)?;
        }
        self.drop_empty_cursors();
        Ok(Some(delivery))
    }

    fn drop_empty_cursors(&mut self) {
        self.row.cursors.retain(|cursor| cursor.first <= cursor.last && (cursor.is_closed || cursor.count > 0));
    }

    /// Discards the deliveries of a deleted webhook.
    pub(super) fn discard(&mut self, webhook: WebhookId) {
        self.is_changed |= self.oldest(webhook).is_some();
        self.row.cursors.retain(|cursor| cursor.webhook != webhook);
    }

    /// Deletes a bounded number of events that all cursors have passed, and stores the cursors.
    pub(super) fn save(mut self, step: &mut Step<'_>) -> Result<(), TableError> {
        if self.row.floor.is_some() && self.needs_trim() {
            let needed = self.needed_from();
            pages::trim(step, &mut self.row, needed)?;
            self.is_changed = true;
        }
        match self.row.floor {
            _ if !self.is_changed => {}
            Some(_) => step.put(&FeedKey, &self.row),
            None => step.delete(&FeedKey),
        }
        Ok(())
    }
}

/// Closes all cursors in one half of a split. Each has lost an unknown number of events to the other half.
pub(super) fn after_split(rows: &mut Overlay<'_>, extent: &Extent) -> Result<(), TableError> {
    if let Some(mut feed) = rows::get(rows, &FeedKey)? {
        let slots = feed.pages.is_some().then_some(FeedSlots { from: extent.from, to: extent.to });
        for cursor in &mut feed.cursors {
            (cursor.count, cursor.is_closed, cursor.slots) = (0, true, slots);
        }
        rows::put(rows, &FeedKey, &feed);
    }
    Ok(())
}
