//! Deliveries: the events that a shard has queued for a webhook, and their outcomes.
//!
//! Owns: an event, a delivery and its attempts, their limits, and the commands and queries about them.
//! Must not know: HTTP, the retry schedule, or the JSON of a payload.
//! Invariants: an event holds ids and never text. A delivery is stored in the shard where its event happened, and its id names
//! that slot.

use crate::emoji::Emoji;
use crate::event::Subject;
use crate::ids::{InvalidId, MessageId, Millis, ReportId, Seq, TenantId, ThreadId, UserId, ulid_id};
use crate::model::{DeletionReason, Message, Thread};
use crate::moderation::KeptReport;
use crate::profile::Profile;
use crate::slot::Slot;
use crate::webhook::{EventType, PayloadVersion, WebhookId};
use crate::wire::{Field, Wire, WireError};
use bytes::Bytes;
use prost::encoding::WireType;
use std::fmt;
use std::str::FromStr;

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// A delivery that still waits after four days becomes a dead letter, even if it has attempts left.
pub const WAITING_MS: u64 = 4 * DAY_MS;
/// A dead letter is deleted this long after it was queued, which is at least 30 days after its last attempt.
pub const DEAD_KEPT_MS: u64 = WAITING_MS + 30 * DAY_MS;
/// A missed event is deleted this long after it occurred.
pub const MISSED_KEPT_MS: u64 = 30 * DAY_MS;
/// A successful delivery is deleted this long after it was queued.
pub const DELIVERED_KEPT_MS: u64 = 7 * DAY_MS;
/// The number of successful deliveries that a shard keeps for each webhook.
pub const DELIVERED_KEPT: u32 = 200;
/// A delivery with this many failed attempts becomes a dead letter, whatever the schedule.
pub const ATTEMPTS_MAX: usize = 32;
/// The number of bytes that are kept of a response body.
pub const RESPONSE_MAX: usize = 1_024;
/// The number of bytes that are kept of an attempt's error.
pub const ERROR_MAX: usize = 200;
/// The maximum number of deliveries in a batch or a page.
pub const BATCH_MAX: usize = 128;
/// The length of a [`Period`]: five minutes.
pub const PERIOD_MS: u64 = 5 * 60 * 1_000;
/// The number of periods that a shard keeps.
pub const PERIODS_KEPT: usize = 13;

/// An event's ULID. It is the same for every webhook and in every attempt.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct EventId(pub u128);

ulid_id!(EventId, "event id");

/// A delivery's ULID, laid out as a [`MessageId`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct DeliveryId(pub u128);

ulid_id!(DeliveryId, "delivery id");

impl DeliveryId {
    /// When the delivery was queued.
    #[must_use]
    pub fn queued_at(self) -> Millis {
        MessageId(self.0).created_at()
    }

    /// The slot of the event's thread or user.
    #[must_use]
    pub fn slot(self) -> Slot {
        MessageId(self.0).slot()
    }
}

crate::wire_struct! {
    /// Something that happened.
    pub struct WebhookEvent {
        1 => id: EventId,
        2 => kind: EventType,
        3 => at: Millis,
        /// Increases within a thread, or, for an event without a thread, within a user. It has gaps. A `command.invoked` event
        /// has the number of its `message.created` event, and a test event has 0.
        4 => sequence: u64,
        5 => thread: Option<ThreadId>,
        /// For a receipt, the newest message that it covers.
        6 => message: Option<Subject>,
        /// The member who was added or removed, the user of a user event, or the reporter.
        7 => user: Option<UserId>,
        /// The user who caused a thread's event, if it is known.
        8 => actor: Option<UserId>,
        /// Set in a [`Parcel`] while the reaction's message exists. Only deliveries from before version 9 store it.
        9 => emoji: Option<Emoji>,
        10 => report: Option<ReportId>,
        11 => reason: Option<DeletionReason>,
        /// The thread's event from which a reaction's emoji is read.
        40 => reaction: Option<Seq>,
        /// Set in an event that only Slack apps receive.
        870 => channel: Option<ChannelNotice>,
        /// The tenant of the thread or the user. For a test event, that of the webhook.
        2640 [Tenants] => tenant: Option<TenantId>,
    }
}

crate::wire_struct! {
    /// A change of a channel or a readable group.
    #[derive(Copy)]
    pub struct ChannelNotice { 1 => transition: ChannelTransition, 2 => is_public: bool }
}

crate::wire_code! {
    /// See [`ChannelNotice`].
    pub enum ChannelTransition {
        1 => Created = "created",
        2 => Renamed = "renamed",
        3 => Archived = "archived",
        4 => Unarchived = "unarchived",
        /// The app's bot left or was removed.
        5 => Left = "left",
    }
}

crate::wire_code! {
    /// The state of a delivery.
    pub enum DeliveryStatus {
        /// It has not been attempted.
        1 => Pending = "pending",
        /// It has failed and will be attempted again.
        2 => Retrying = "retrying",
        3 => Delivered = "delivered",
        4 => Dead = "dead",
        /// Its event occurred while the webhook was disabled. It is attempted only if it is replayed.
        60 => Missed = "missed",
    }
}

crate::wire_code! {
    /// Why a delivery is a dead letter.
    pub enum DeadReason {
        /// The endpoint returned a status that is not retried.
        1 => Rejected = "rejected",
        /// The last attempt failed.
        2 => Exhausted = "exhausted",
        /// It waited for [`WAITING_MS`].
        3 => Expired = "expired",
    }
}

crate::wire_struct! {
    /// One event for one webhook, in one payload version.
    pub struct Delivery {
        1 => id: DeliveryId,
        2 => event: WebhookEvent,
        3 => version: PayloadVersion,
        4 => status: DeliveryStatus,
        /// Oldest first.
        5 => attempts: Vec<Attempt>,
        /// When the next attempt is due, while the status is `retrying`.
        6 => due: Option<Millis>,
        7 => dead: Option<DeadReason>,
        /// The start of the last response's body. An endpoint may echo a message, so this is deleted with the message.
        8 => response: Option<String>,
    }
}

crate::wire_struct! {
    /// One request to an endpoint.
    pub struct Attempt {
        1 => at: Millis,
        2 => duration_ms: u32,
        /// The HTTP status, if there was a response.
        3 => status: Option<u32>,
        /// Why there was no response. It must not quote the request or the response.
        4 => error: Option<String>,
    }
}

impl Attempt {
    /// Whether a working endpoint declined this request, which is no sign of an outage. That is any 4xx status except 408, 410
    /// and 429, which concern the endpoint as a whole. Applying a log depends on this, so a change requires a new version.
    #[must_use]
    pub fn is_declined(&self) -> bool {
        self.status.is_some_and(|status| (400..500).contains(&status) && ![408, 410, 429].contains(&status))
    }
}

crate::wire_struct! {
    /// A delivery with the resource of its event, as the webhook may see it now. A resource is missing if it was deleted, or
    /// if the webhook's owner has left the thread.
    pub struct Parcel {
        1 => delivery: Delivery,
        2 => message: Option<Message>,
        3 => thread: Option<Thread>,
        4 => profile: Option<Profile>,
        5 => report: Option<KeptReport>,
    }
}

/// Boxed as an answer, because it is much larger than the other answers.
impl Wire for Box<Parcel> {
    fn encode_to(&self, buf: &mut Vec<u8>) {
        Parcel::encode_to(self, buf);
    }

    fn decode_from(buf: Bytes) -> Result<Self, WireError> {
        Parcel::decode_from(buf).map(Self::new)
    }
}

crate::wire_struct! {
    /// The outcome of an attempt. With neither `retry_at` nor `dead`, it succeeded.
    pub struct Attempted {
        1 => id: DeliveryId,
        /// The number of earlier attempts. The outcome is ignored unless the delivery still has that many.
        2 => earlier: u32,
        3 => attempt: Attempt,
        4 => response: Option<String>,
        5 => retry_at: Option<Millis>,
        6 => dead: Option<DeadReason>,
        /// The [`crate::webhook::Webhook::url_revision`] of the request. A failure at an earlier URL is retried immediately.
        60 => url_revision: Option<u32>,
    }
}

crate::wire_struct! {
    /// Records the outcomes of up to [`BATCH_MAX`] attempts.
    pub struct SettleDeliveries { 1 => webhook: WebhookId, 2 => outcomes: Vec<Attempted> }
}

crate::wire_struct! {
    /// Removes some of a webhook's deliveries that are too old, or some of those of a deleted webhook. Also continues
    /// a replay, and makes retries due after a change of the URL.
    pub struct SweepDeliveries { 1 => webhook: WebhookId }
}

crate::wire_struct! {
    /// Queues a delivery's event again as a new delivery, which replaces the old one unless that succeeded. Fails with
    /// `not_found`, or with `conflict` if the webhook is disabled or its backlog is full.
    pub struct Redeliver { 1 => webhook: WebhookId, 2 => id: DeliveryId }
}

crate::wire_struct! {
    /// Queues a test event in the registry's shard. Fails as [`Redeliver`] does.
    pub struct QueueTestEvent { 1 => webhook: WebhookId }
}

crate::wire_struct! {
    /// The delivery that a command queued. A replayed command does not return it.
    pub struct Queued { 1 => id: DeliveryId, 2 => event: EventId }
}

crate::wire_struct! {
    /// Lists a shard's deliveries for a webhook, newest first.
    pub struct DeliveriesQuery {
        1 => webhook: WebhookId,
        /// `None` for all except missed ones.
        2 => status: Option<DeliveryStatus>,
        /// Exclusive.
        3 => before: Option<DeliveryId>,
        /// Up to [`BATCH_MAX`].
        4 => limit: u32,
    }
}

crate::wire_struct! {
    /// See [`DeliveriesQuery`].
    pub struct Deliveries { 1 => deliveries: Vec<Delivery> }
}

crate::wire_struct! {
    /// Reads one delivery as a [`Parcel`]. Fails with `not_found`.
    pub struct ParcelQuery { 1 => webhook: WebhookId, 2 => id: DeliveryId }
}

crate::wire_struct! {
    /// Reads a shard's due deliveries for a listener.
    pub struct DueParcelsQuery {
        1 => webhook: WebhookId,
        /// Up to [`BATCH_MAX`].
        2 => limit: u32,
    }
}

crate::wire_struct! {
    /// See [`DueParcelsQuery`].
    pub struct Parcels { 1 => parcels: Vec<Parcel> }
}

crate::wire_struct! {
    /// Reads a shard's statistics for all webhooks.
    pub struct QueuesQuery {}
}

crate::wire_struct! {
    /// See [`QueuesQuery`].
    pub struct Queues {
        /// The version of the shard's copy of the registry.
        1 => version: u64,
        2 => queues: Vec<QueueStats>,
    }
}

crate::wire_struct! {
    /// A shard's statistics for one webhook.
    pub struct QueueStats {
        1 => webhook: WebhookId,
        /// Deliveries that are pending or retrying.
        2 => waiting: u32,
        3 => dead: u32,
        /// When the oldest waiting delivery was queued.
        4 => oldest: Option<Millis>,
        5 => history: QueueHistory,
        60 => recovery: Option<RecoveryStats>,
    }
}

crate::wire_struct! {
    /// A webhook's missed events, and the state of its replay.
    #[derive(Copy, Default)]
    pub struct RecoveryStats {
        1 => missed: u32,
        /// When the oldest missed event occurred.
        2 => oldest_missed: Option<Millis>,
        /// Whether a replay has deliveries left to queue.
        3 => is_replaying: bool,
    }
}

impl RecoveryStats {
    /// Adds the statistics of another shard.
    pub fn include(&mut self, other: Self) {
        self.missed = self.missed.saturating_add(other.missed);
        self.oldest_missed = self.oldest_missed.into_iter().chain(other.oldest_missed).min();
        self.is_replaying |= other.is_replaying;
    }
}

crate::wire_struct! {
    /// What has happened in a shard's queue for one webhook.
    #[derive(Default)]
    pub struct QueueHistory {
        /// The number of events and dead letters that were dropped at a limit, and of missed events that expired.
        1 => dropped: u64,
        /// When a limit last caused a drop.
        2 => last_dropped_at: Option<Millis>,
        3 => last_rejected_at: Option<Millis>,
        4 => last_success_at: Option<Millis>,
        /// The last [`PERIODS_KEPT`] periods that had attempts, oldest first. They are cleared when the webhook is enabled
        /// again or its URL changes.
        5 => periods: Vec<Period>,
    }
}

crate::wire_struct! {
    /// The attempts that were recorded in [`PERIOD_MS`] from `from`.
    pub struct Period {
        1 => from: Millis,
        2 => attempts: u32,
        3 => failures: u32,
        /// The number of failures for which [`Attempt::is_declined`] holds, if there are any.
        60 => declined: Option<u32>,
    }
}
