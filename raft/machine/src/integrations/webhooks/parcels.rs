//! The resources in a payload.
//!
//! Owns: reading the current message, thread, profile or report of an event.
//! Must not know: the JSON of a payload.
//! Invariants: the text and the reactions of a deleted or expired message are never returned, nor is any content of a deleted
//! thread. A member's webhook receives only what that member can currently see.

use crate::cold;
use crate::engine::rows;
use crate::engine::rows::key::Key;
use crate::engine::tables::{TableError, Tables};
use crate::messages::disappear;
use crate::messages::rows::event::EventKey;
use crate::messages::rows::message::MessageKey;
use crate::moderation::reports;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::view::{self, View};
use crate::users::profiles;
use messenger_proto::delivery::{Delivery, Parcel, WebhookEvent};
use messenger_proto::emoji::Emoji;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::model::{Message, Thread};
use messenger_proto::moderation::KeptReport;
use messenger_proto::webhook::{EventType, Webhook};

/// Whether a message is neither deleted nor expired.
pub(super) fn is_present(tables: &dyn Tables, key: MessageKey, now: Millis) -> Result<bool, TableError> {
    let Some(row) = tables.get_outline(key.encode_inline().as_bytes())? else { return Ok(false) };
    // A message that will expire is not offloaded.
    if cold::is_outline(&row) {
        return Ok(!rows::message::meta_of(&row)?.deleted);
    }
    let message = rows::decode::<MessageKey>(row)?;
    Ok(!message.meta.deleted && !disappear::is_over(message.expires_at, now))
}

/// Whether an event belongs to a thread that is now deleted.
pub(super) fn is_thread_deleted(tables: &dyn Tables, event: &WebhookEvent) -> Result<bool, TableError> {
    let Some(thread) = event.thread else { return Ok(false) };
    Ok(rows::get_shared(tables, &HeadKey { thread })?.is_some_and(|head| head.deletion.is_some()))
}

/// A delivery with its resource, if the webhook's payloads include it.
pub(super) fn of(
    tables: &dyn Tables,
    webhook: &Webhook,
    mut delivery: Delivery,
    now: Millis,
) -> Result<Parcel, TableError> {
    delivery.event.emoji = emoji(tables, &delivery.event, now)?;
    let mut parcel = Parcel { delivery, message: None, thread: None, profile: None, report: None };
    let event = &parcel.delivery.event;
    let is_receipt = matches!(event.kind, EventType::ReceiptDelivered | EventType::ReceiptRead);
    if is_receipt || !(webhook.fat || event.kind == EventType::CommandInvoked) || is_thread_deleted(tables, event)? {
        return Ok(parcel);
    }
    let viewer = webhook.owner.as_ref().filter(|_| !webhook.all_threads);
    match (event.thread, &event.message, event.report, &event.user) {
        (Some(thread), Some(subject), ..) => {
            parcel.message = message(tables, MessageKey { thread, seq: subject.seq }, viewer)?;
            parcel.message.iter_mut().for_each(|message| disappear::conceal(message, now));
        }
        (Some(id), None, ..) => parcel.thread = thread(tables, id, viewer)?,
        (None, _, Some(id), Some(reporter)) => {
            parcel.report = reports::stored(tables, reporter, id)?.map(|report| KeptReport { id, report });
        }
        (None, _, None, Some(user)) => {
            parcel.profile = profiles::of(tables, user)?;
            parcel.profile.iter_mut().for_each(|profile| profile.expire_status(now));
        }
        (None, _, _, None) => {}
    }
    Ok(parcel)
}

/// The emoji of a reaction event, unless its message or thread is deleted, or its message has expired.
fn emoji(tables: &dyn Tables, event: &WebhookEvent, now: Millis) -> Result<Option<Emoji>, TableError> {
    let is_reaction = matches!(event.kind, EventType::ReactionAdded | EventType::ReactionRemoved);
    let (true, Some(thread), Some(subject)) = (is_reaction, event.thread, &event.message) else { return Ok(None) };
    if !is_present(tables, MessageKey { thread, seq: subject.seq }, now)? || is_thread_deleted(tables, event)? {
        return Ok(None);
    }
    let Some(seq) = event.reaction else { return Ok(event.emoji.clone()) };
    Ok(match rows::get(tables, &EventKey { thread, seq })?.map(|row| row.body) {
        Some(ThreadEventBody::Reacted(reacted)) => Some(reacted.emoji),
        _ => None,
    })
}

fn message(tables: &dyn Tables, key: MessageKey, viewer: Option<&UserId>) -> Result<Option<Message>, TableError> {
    let Some(row) = rows::get(tables, &key)? else { return Ok(None) };
    let Some(viewer) = viewer else {
        return crate::messages::reply_counts::corrected(tables, row.into_message(key), None).map(Some);
    };
    match View::find(tables, key.thread, viewer)? {
        Some(view) if view.sees(key.seq)? => view.message(None, key, row).map(Some),
        _ => Ok(None),
    }
}

fn thread(tables: &dyn Tables, id: ThreadId, viewer: Option<&UserId>) -> Result<Option<Thread>, TableError> {
    if let Some(viewer) = viewer {
        return View::find(tables, id, viewer)?.map(|view| view.thread()).transpose();
    }
    let Some(head) = rows::get(tables, &HeadKey { thread: id })? else { return Ok(None) };
    view::whole(tables, id, &head, rows::expect(tables, &ThreadKey { thread: id })?, head.last.as_ref()).map(Some)
}
