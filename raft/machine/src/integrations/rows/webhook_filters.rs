//! Row that says which events each webhook receives. It is small, because every event reads it.
//!
//! Layout: `b1`.
//! Owns: the row's key and value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{Millis, TenantId, UserId};
use messenger_proto::webhook::{EventType, PayloadVersion, Webhook, WebhookId};

row_key! {
    #[derive(Copy)]
    pub struct WebhookFiltersKey[0xb1] => WebhookFiltersRow;
}

messenger_proto::wire_struct! {
    /// The filters of the webhooks that are enabled, or whose missed events are kept.
    #[derive(Default)]
    pub struct WebhookFiltersRow {
        /// The version of the registry.
        1 => version: u64,
        2 => filters: Vec<Filter>,
    }
}

messenger_proto::wire_struct! {
    /// What one webhook receives.
    pub struct Filter {
        1 => webhook: WebhookId,
        2 => owner: Option<UserId>,
        3 => all_threads: bool,
        /// One bit for each event type, by its position in [`EventType::ALL`].
        4 => events: u64,
        5 => versions: Vec<PayloadVersion>,
        /// Set if the webhook is disabled, so that its events are stored as missed.
        60 => kept_since: Option<Millis>,
        2640 [Tenants] => all_tenants: bool,
    }
}

impl Filter {
    /// The filter of a webhook, unless its events are discarded.
    #[must_use]
    pub fn of(webhook: &Webhook) -> Option<Self> {
        let kept_since = match &webhook.disabled {
            Some(disabled) => Some(disabled.kept_since?),
            None => None,
        };
        let next = webhook.next_version.filter(|next| *next != webhook.version);
        Some(Self {
            webhook: webhook.id,
            owner: webhook.owner.clone(),
            all_threads: webhook.all_threads,
            events: webhook.events.iter().fold(0, |events, kind| events | bit(*kind)),
            versions: [webhook.version].into_iter().chain(next).collect(),
            kept_since,
            all_tenants: webhook.all_tenants,
        })
    }

    /// Whether the webhook subscribes to an event type.
    #[must_use]
    pub fn wants(&self, kind: EventType) -> bool {
        self.events & bit(kind) != 0
    }

    /// Whether the webhook may receive the events of a tenant. `None` stands for the events outside tenants.
    #[must_use]
    pub fn covers(&self, tenant: Option<&TenantId>) -> bool {
        self.all_tenants || self.owner.as_ref().map_or(tenant.is_none(), |owner| owner.is_in(tenant))
    }
}

fn bit(kind: EventType) -> u64 {
    1 << kind as u32
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        assert_eq!(WebhookFiltersKey.encode(), [0xb1]);
        assert_eq!(
            [EventType::MessageCreated, EventType::CommandInvoked, EventType::Test].map(bit),
            [1, 1 << 13, 1 << 20]
        );
    }
}
