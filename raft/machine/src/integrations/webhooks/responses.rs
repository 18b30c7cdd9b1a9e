//! The response bodies in the delivery log.
//!
//! Owns: where a delivery's last response is stored.
//! Must not know: the status of a delivery.
//! Invariants: an endpoint may echo its request, so the response to an event about a message is stored beside that message and
//! is deleted with it. The response to an event about a user is not stored. Any other is stored in its delivery. No response
//! about a deleted thread is returned.

use super::parcels::{is_present, is_thread_deleted};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::of_message::of_message;
use crate::engine::step::Step;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::integrations::rows::delivery_response::{DeliveryResponseKey, DeliveryResponseRow};
use crate::integrations::rows::webhook_filters::WebhookFiltersKey;
use crate::messages::rows::message::MessageKey;
use messenger_proto::delivery::Delivery;
use messenger_proto::ids::Millis;
use messenger_proto::webhook::WebhookId;

/// The maximum number of stored responses of one webhook about one message, which bounds the cost of deleting the message.
const RESPONSES_MAX: usize = 16;

fn key_of(webhook: WebhookId, delivery: &Delivery) -> Option<DeliveryResponseKey> {
    let (thread, seq) = (delivery.event.thread?, delivery.event.message.as_ref()?.seq);
    Some(DeliveryResponseKey { thread, seq, webhook, id: delivery.id })
}

fn has_text(tables: &dyn Tables, key: &DeliveryResponseKey, now: Millis) -> Result<bool, TableError> {
    is_present(tables, MessageKey { thread: key.thread, seq: key.seq }, now)
}

fn has_capacity(tables: &dyn Tables, key: &DeliveryResponseKey) -> Result<bool, TableError> {
    let range = KeyWriter::of::<DeliveryResponseKey>().thread(key.thread).seq(key.seq).part(&key.webhook).range();
    Ok(rows::collect::<DeliveryResponseKey>(tables, &range, Direction::Forward, RESPONSES_MAX)?.len() < RESPONSES_MAX)
}

/// Replaces the response of a delivery, which the caller then stores.
pub(super) fn set(
    step: &mut Step<'_>,
    webhook: WebhookId,
    delivery: &mut Delivery,
    body: Option<String>,
) -> Result<(), TableError> {
    let body = body.filter(|body| !body.is_empty() && !delivery.event.kind.is_cluster_wide());
    let Some(key) = key_of(webhook, delivery) else {
        delivery.response = body;
        return Ok(());
    };
    delete(step, webhook, delivery);
    delivery.response = None;
    if let Some(body) = body
        && has_text(&step.rows, &key, step.now)?
        && has_capacity(&step.rows, &key)?
    {
        step.put(&key, &DeliveryResponseRow { body });
        // An empty string in the stored delivery refers to that row.
        delivery.response = Some(String::new());
    }
    Ok(())
}

/// Deletes the response that is stored beside a delivery's message.
pub(super) fn delete(step: &mut Step<'_>, webhook: WebhookId, delivery: &Delivery) {
    if let Some(key) = key_of(webhook, delivery).filter(|_| delivery.response.is_some()) {
        step.delete(&key);
    }
}

/// A stored delivery with its response.
pub(super) fn attach(
    tables: &dyn Tables,
    webhook: WebhookId,
    mut delivery: Delivery,
    now: Millis,
) -> Result<Delivery, TableError> {
    if delivery.response.is_some() && is_thread_deleted(tables, &delivery.event)? {
        delivery.response = None;
    }
    if let Some(key) = key_of(webhook, &delivery)
        && delivery.response.take().is_some()
        && has_text(tables, &key, now)?
    {
        delivery.response = rows::get(tables, &key)?.map(|row| row.body);
    }
    Ok(delivery)
}

/// Deletes every response to an event about a message.
pub(crate) fn forget(step: &mut Step<'_>, message: MessageKey) -> Result<(), TableError> {
    // A disabled webhook keeps its log, so this depends on whether there has ever been a webhook.
    if !step.shard.has_webhooks && step.get(&WebhookFiltersKey)?.is_none() {
        return Ok(());
    }
    let range = of_message::<DeliveryResponseKey>(message);
    for (key, _) in rows::collect::<DeliveryResponseKey>(&step.rows, &range, Direction::Forward, usize::MAX)? {
        step.delete(&key);
    }
    Ok(())
}
