//! Webhooks: the endpoints that receive events, and the registry that lists them.
//!
//! Owns: a webhook's settings, the event types, and the commands and queries of the registry.
//! Must not know: HTTP, signatures, or how an event is queued (see [`crate::delivery`]).
//! Invariants: the shard that owns [`registry_slot`] holds the registry. Every other shard holds a copy, which is replaced
//! only by one with a higher version.

use crate::ids::{DeviceId, InvalidId, Millis, TenantId, UserId, ulid_id};
use crate::job::JobKind;
use crate::model::TextChange;
use crate::slot::Slot;
use crate::weight::{BASE, of_text};
use crate::wire::{Field, WireError};
use bytes::Bytes;
use prost::encoding::WireType;
use std::fmt;
use std::str::FromStr;

/// The maximum number of webhooks in a cluster.
pub const WEBHOOKS_MAX: usize = 100;
/// The maximum number of webhooks of one owner, not counting those that receive all threads.
pub const OWNER_WEBHOOKS_MAX: usize = 5;
/// The maximum number of webhooks in one tenant.
pub const TENANT_WEBHOOKS_MAX: usize = 5;
/// The maximum number of webhooks in all tenants together. The rest of the registry remains available outside tenants.
pub const ALL_TENANTS_WEBHOOKS_MAX: usize = 50;
/// The maximum length of a URL, in bytes.
pub const URL_MAX: usize = 2_048;
/// The maximum length of a description, in bytes.
pub const DESCRIPTION_MAX: usize = 256;
/// The maximum length of a secret, in bytes.
pub const SECRET_MAX: usize = 64;
/// How long the previous secret also signs after a rotation: 24 hours.
pub const ROTATION_MS: u64 = 24 * 60 * 60 * 1_000;

/// The job that copies the registry to all shards. Every change of the registry adds one.
pub const WEBHOOK_SYNC: JobKind = JobKind::of("webhook_sync");
/// The job that checks all webhooks. Creating a webhook adds one, and each run adds the next with [`ScheduleWebhookCheck`].
pub const WEBHOOK_CHECK: JobKind = JobKind::of("webhook_check");

/// The slot of the registry.
#[must_use]
pub fn registry_slot() -> Slot {
    Slot::of(b"webhooks")
}

/// A webhook's id: 128 bits that its creator chooses, written like a ULID.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct WebhookId(pub u128);

ulid_id!(WebhookId, "webhook id");

crate::wire_code! {
    /// The type of an event. Stored filters refer to the order of the variants, so add new ones at the end.
    pub enum EventType {
        1 => MessageCreated = "message.created",
        2 => MessageUpdated = "message.updated",
        3 => MessageDeleted = "message.deleted",
        4 => MessagePinned = "message.pinned",
        5 => MessageUnpinned = "message.unpinned",
        6 => ReactionAdded = "reaction.added",
        7 => ReactionRemoved = "reaction.removed",
        8 => ThreadCreated = "thread.created",
        9 => ThreadUpdated = "thread.updated",
        10 => MemberAdded = "member.added",
        11 => MemberRemoved = "member.removed",
        12 => ReceiptDelivered = "receipt.delivered",
        13 => ReceiptRead = "receipt.read",
        /// Only the webhooks of the bot that registered the command receive it.
        14 => CommandInvoked = "command.invoked",
        15 => UserCreated = "user.created",
        16 => UserUpdated = "user.updated",
        17 => UserSuspended = "user.suspended",
        18 => UserUnsuspended = "user.unsuspended",
        19 => UserDeleted = "user.deleted",
        20 => ReportCreated = "report.created",
        /// Sent on request, whatever the webhook subscribes to.
        21 => Test = "webhook.test",
        /// A member's role changed.
        35 => MemberUpdated = "member.updated",
        36 => MemberBanned = "member.banned",
        37 => MemberUnbanned = "member.unbanned",
        /// A user requested to join with an invite link.
        38 => MemberRequested = "member.requested",
        /// A user clicked a button or submitted a form of the webhook's owner. It is sent once, and never queued.
        810 => InteractionCreated = "interaction.created",
        2640 [ThreadDeletion] => ThreadDeleted = "thread.deleted",
        2641 [ThreadDeletion] => ThreadRestored = "thread.restored",
    }
}

impl EventType {
    /// Whether only a webhook that receives all threads can receive it.
    #[must_use]
    pub fn is_cluster_wide(self) -> bool {
        (Self::UserCreated..=Self::ReportCreated).contains(&self)
    }
}

crate::wire_code! {
    /// The shape of a payload.
    pub enum PayloadVersion {
        1 => First = "2026-12-26",
        /// The shape that the next version will have.
        2 => Preview = "preview",
    }
}

crate::wire_code! {
    /// Why a webhook is disabled.
    pub enum DisabledReason {
        /// Its owner or an admin disabled it.
        1 => Requested = "requested",
        /// Its deliveries kept failing.
        2 => Failing = "failing",
        /// Its owner or API key may no longer receive its events.
        3 => Unauthorized = "unauthorized",
        /// Its endpoint returned 410.
        60 => Gone = "gone",
    }
}

crate::wire_struct! {
    /// An endpoint that receives events.
    pub struct Webhook {
        1 => id: WebhookId,
        /// `None` if the operator created it. The webhook belongs to the owner's tenant.
        2 => owner: Option<UserId>,
        /// The device id of the API key that created it.
        3 => key: Option<DeviceId>,
        /// Whether it receives the events of all threads and users of its tenant, or only those of its owner's threads.
        4 => all_threads: bool,
        /// `None` for a listener, which fetches its deliveries.
        5 => url: Option<String>,
        6 => description: Option<String>,
        7 => events: Vec<EventType>,
        8 => version: PayloadVersion,
        /// A second version in which every event is also delivered.
        9 => next_version: Option<PayloadVersion>,
        /// Whether a payload includes the resource, and not only its id.
        10 => fat: bool,
        11 => secret: Bytes,
        12 => previous_secret: Option<PreviousSecret>,
        /// While it is disabled, no deliveries are attempted. See [`Disabled::kept_since`] for its events.
        13 => disabled: Option<Disabled>,
        /// The shard sets it.
        14 => created_at: Millis,
        /// When a listener ends.
        15 => expires_at: Option<Millis>,
        /// The maximum number of waiting deliveries in each shard, of dead letters, and of missed events.
        16 => backlog_max: u32,
        17 => notices: Notices,
        /// The owner's [`crate::accounts::password_mark`], if the webhook depends on a password instead of an API key.
        18 => password_mark: Option<u64>,
        /// The session that entered that password.
        40 => issuer: Option<Box<crate::credentials::Issuer>>,
        /// Set if it delivers to a Slack app.
        840 => slack: Option<Box<crate::slack_app::SlackApp>>,
        /// The number of times that [`ChangeWebhook`] has changed the URL.
        60 => url_revision: Option<u32>,
        /// The latest [`ReplayEvents`]. A shard starts it when its copy of the registry first contains it.
        61 => replay: Option<RequestedReplay>,
        /// Whether it also receives the events of every tenant. Its owner is then a backend outside tenants.
        2640 [Tenants] => all_tenants: bool,
        /// The user under whom `key` is stored, if the owner is a backend.
        2641 [Tenants] => key_owner: Option<UserId>,
    }
}

impl Webhook {
    /// The tenant that it belongs to.
    #[must_use]
    pub fn tenant(&self) -> Option<TenantId> {
        self.owner.as_ref().and_then(UserId::tenant)
    }

    /// The user whose API key or password it depends on.
    #[must_use]
    pub fn credential_owner(&self) -> Option<&UserId> {
        self.key_owner.as_ref().or(self.owner.as_ref())
    }

    /// About how many bytes it takes.
    #[must_use]
    pub fn weight(&self) -> usize {
        let app = self.slack.as_ref().map_or(0, |app| BASE + app.manifest.len());
        2 * BASE + of_text(self.url.as_ref()) + of_text(self.description.as_ref()) + app
    }
}

crate::wire_struct! {
    /// The secret before the last rotation, and until when it also signs.
    pub struct PreviousSecret { 1 => secret: Bytes, 2 => until: Millis }
}

crate::wire_struct! {
    /// Why and since when a webhook is disabled.
    pub struct Disabled {
        1 => reason: DisabledReason,
        2 => at: Millis,
        /// Since when its events are kept as missed deliveries. Those of a Slack app are not kept.
        60 => kept_since: Option<Millis>,
    }
}

crate::wire_struct! {
    /// The settings of a [`ReplayEvents`], as the registry stores them.
    #[derive(Copy)]
    pub struct RequestedReplay {
        /// Increases with every request.
        1 => requested_at: Millis,
        2 => since: Millis,
        3 => dead_letters: bool,
    }
}

crate::wire_struct! {
    /// What the check job has found and reported to the owner.
    #[derive(Default)]
    pub struct Notices {
        /// Since when nearly all deliveries fail.
        1 => failing_since: Option<Millis>,
        /// When rejected deliveries were last reported.
        2 => rejected_at: Option<Millis>,
        /// When dropped events were last reported.
        3 => overflow_at: Option<Millis>,
    }
}

crate::wire_struct! {
    /// All webhooks, in order of id.
    pub struct Registry {
        /// 0 if there has never been a webhook.
        1 => version: u64,
        2 => webhooks: Vec<Webhook>,
    }
}

crate::wire_struct! {
    /// Adds a webhook, unless its id exists. Fails with `conflict` at a limit.
    pub struct CreateWebhook { 1 => webhook: Box<Webhook> }
}

crate::wire_struct! {
    /// Changes the fields that are present. Fails with `not_found`.
    #[derive(Default)]
    pub struct ChangeWebhook {
        1 => id: WebhookId,
        2 => url: Option<String>,
        3 => description: Option<TextChange>,
        /// Empty leaves them unchanged.
        4 => events: Vec<EventType>,
        5 => version: Option<PayloadVersion>,
        6 => next_version: Option<VersionChange>,
        7 => fat: Option<bool>,
        /// Rotates the secret.
        8 => secret: Option<Bytes>,
        9 => disable: Option<DisabledReason>,
        /// Enables the webhook and clears its notices.
        10 => enable: bool,
        11 => expires_at: Option<Millis>,
        12 => backlog_max: Option<u32>,
        13 => notices: Option<Notices>,
        /// The API key that the webhook now depends on.
        14 => key: Option<KeyChange>,
        2350 [KeyTakeover] => owner: Option<WebhookOwnerChange>,
    }
}

crate::wire_struct! {
    /// The admin who takes a webhook over, or none for an operator.
    pub struct WebhookOwnerChange { 1 => to: Option<UserId> }
}

crate::wire_struct! {
    /// A new second version, or none.
    pub struct VersionChange { 1 => to: Option<PayloadVersion> }
}

crate::wire_struct! {
    /// A new API key, or none and a [`Webhook::password_mark`] with its [`Webhook::issuer`].
    pub struct KeyChange {
        1 => to: Option<DeviceId>,
        2 => password_mark: Option<u64>,
        40 => issuer: Option<Box<crate::credentials::Issuer>>,
    }
}

crate::wire_struct! {
    /// Makes every shard queue a webhook's missed events, and replaces a replay in progress. Fails with `not_found`, or with
    /// `conflict` if the webhook is disabled.
    pub struct ReplayEvents {
        1 => webhook: WebhookId,
        /// Deliveries that were queued earlier are not replayed.
        2 => since: Millis,
        /// Also replays the dead letters.
        3 => dead_letters: bool,
    }
}

crate::wire_struct! {
    /// Deletes a webhook, if it exists. Each shard then deletes its deliveries.
    pub struct DeleteWebhook { 1 => id: WebhookId }
}

crate::wire_struct! {
    /// Replaces a shard's copy of the registry, unless that copy is as new.
    pub struct CopyWebhooks { 1 => registry: Registry }
}

crate::wire_struct! {
    /// Adds the next [`WEBHOOK_CHECK`] job, unless there are no webhooks or one already waits beside the one that runs.
    pub struct ScheduleWebhookCheck {
        1 => due: Millis,
        /// A version that some shard's copy has although the registry does not, as after a restore. The registry moves
        /// beyond it and is copied again.
        2 => foreign_version: Option<u64>,
    }
}

crate::wire_struct! {
    /// Reads the [`Registry`].
    pub struct WebhooksQuery {}
}
