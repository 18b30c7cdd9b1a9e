//! JSON of realtime frames.
//!
//! Owns: which frame tells what, and the form in which an event is shared. What a frame's members are called stands in
//! [`messenger_base::api::frames`].
//! Must not know: who is told what, sockets.
//! Invariants: a frame's members are written once, here; `frame_seq`, what only a message's sender sees and what only one
//! device has are put in when it is sent.

mod answers;
mod ephemeral;
mod events;
mod streams;

pub use self::answers::{authenticated, error, sent, subscribed};
pub use self::ephemeral::{presence, typing};
pub use self::streams::{appended, chunk};

use super::event::{EventKind, OwnRead, SharedEvent};
use super::session::{Frame, FrameBody};
use bytes::Bytes;
use messenger_base::api::frames::{
    AssetFrame, CaughtUpFrame, ChangedFrame, DeviceFrame, GapFrame, Head, HelloFrame, MsgFrame, PingFrame,
    PrekeysLowFrame, ReadFrame, ReloadFrame, ReplyThreadFrame, RevisionsView, UserFrame,
};
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::{AssetView, KindView, MessageView, ProfileView, ReplyThreadView, Text, Told};
use messenger_base::auth::Identity;
use messenger_proto::asset::KeptAsset;
use messenger_proto::channel_reads::ChannelRead;
use messenger_proto::envelope::{Envelope, EnvelopeKind};
use messenger_proto::event::{ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{ConnectionId, DeviceId, Millis, Rev, ThreadId, UserId};
use messenger_proto::model::{Message, ReceiptKind};
use messenger_proto::profile::ProfileEvent;
use messenger_proto::query::Gap;
use messenger_proto::replies::ReplyThread;
use messenger_service::devices::history::{HistoryToken, Reload};
use serde::Serialize;
use std::cell::Cell;
use std::io::Write;

/// A device's envelope as the members of a frame; the rest is in [`sealed`].
#[must_use]
pub fn opened(envelope: &Envelope) -> Bytes {
    content(Some(&envelope.ciphertext), envelope.kind.as_ref())
}

/// What a device without an envelope receives of an event with envelopes: the shared ciphertext, or null.
#[must_use]
pub fn without_envelope(event: &ThreadEvent) -> Bytes {
    match &event.body {
        ThreadEventBody::Message(message) => {
            content(message.ciphertext.as_deref(), message.enveloped.as_ref().and_then(|shared| shared.kind.as_ref()))
        }
        ThreadEventBody::Edited(edited) => content(edited.ciphertext.as_deref(), edited.kind.as_ref()),
        _ => content(None, None),
    }
}

fn content(ciphertext: Option<&[u8]>, kind: Option<&EnvelopeKind>) -> Bytes {
    #[derive(Serialize)]
    struct Content<'a> {
        ciphertext: Told<'a>,
        #[serde(skip_serializing_if = "Option::is_none")]
        envelope_type: Option<KindView<'a>>,
    }
    members(&Content { ciphertext: Told::here(ciphertext), envelope_type: kind.map(KindView) })
}

/// The form of an event that all sessions share; reads in threads of more than `large` members are marked as deferred.
#[must_use]
pub fn shared(event: &ThreadEvent, large: u32) -> SharedEvent {
    form(event, large, false)
}

/// The form of an event with envelopes that all sessions share; [`opened`] makes it whole.
#[must_use]
pub fn sealed(event: &ThreadEvent) -> SharedEvent {
    form(event, u32::MAX, true)
}

fn form(event: &ThreadEvent, large: u32, sealed: bool) -> SharedEvent {
    let ThreadEvent { thread, rev, seq, at, ref body, ref hidden_from, .. } = *event;
    let hidden_from = hidden_from.clone();
    let head = Head { thread_id: thread, seq, at: Rfc3339(at) };
    let (mut for_sender, quiet_count) = (Bytes::new(), body.quiet_count());
    let of_thread = |hidden_from| EventKind::Thread { removed: None, hidden_from, archived: None };
    let (kind, body) = match body {
        _ if quiet_count.is_some() => {
            let left =
                if let ThreadEventBody::ParticipantRemoved(it) = body { vec![it.user.clone()] } else { Vec::new() };
            (
                EventKind::Members { after: Rev(rev.0.saturating_sub(1)), left },
                events::member_count(head, quiet_count.unwrap_or_default()),
            )
        }
        ThreadEventBody::Message(message) => {
            let (body, counts) = message_members(message, sealed);
            for_sender = counts;
            (EventKind::Message { sender: message.sender.clone(), hidden_from }, body)
        }
        ThreadEventBody::Created(created) => (of_thread(hidden_from), events::created(head, created)),
        ThreadEventBody::ParticipantAdded(added) => (of_thread(hidden_from), events::joined(head, added)),
        ThreadEventBody::ParticipantRemoved(removed) => {
            let kind = EventKind::Thread { removed: Some(removed.user.clone()), hidden_from, archived: None };
            (kind, events::left(head, removed))
        }
        ThreadEventBody::Updated(updated) => {
            let archived = updated.channel.map(|settings| settings.archived);
            (EventKind::Thread { removed: None, hidden_from, archived }, events::updated(head, updated))
        }
        ThreadEventBody::Imported(imported) => (of_thread(hidden_from), events::imported(head, imported)),
        ThreadEventBody::Shown(shown) => (EventKind::Shown { to: shown.to.clone() }, Bytes::new()),
        ThreadEventBody::Edited(edited) => (EventKind::Change { hidden_from }, events::edited(&head, edited, sealed)),
        ThreadEventBody::Deleted(deleted) => (EventKind::Change { hidden_from }, events::deleted(head, deleted)),
        ThreadEventBody::Reacted(reacted) => (EventKind::Change { hidden_from }, events::reacted(head, reacted)),
        ThreadEventBody::Pinned(pinned) => (EventKind::Change { hidden_from }, events::pinned(head, pinned)),
        ThreadEventBody::Poll(changed) => (EventKind::Change { hidden_from }, events::poll(head, changed)),
        ThreadEventBody::Previews(changed) => (EventKind::Change { hidden_from }, events::previews(head, changed)),
        ThreadEventBody::Metadata(changed) => (EventKind::Change { hidden_from }, events::metadata(head, changed)),
        ThreadEventBody::Resent(resent) if resent.to.is_empty() => (EventKind::Shown { to: Vec::new() }, Bytes::new()),
        ThreadEventBody::Resent(_) => {
            // Whoever reads storage makes the message of it for whom it concerns, and leaves it out for all others.
            tracing::error!(%thread, "read an event that must not be delivered to clients");
            (EventKind::Change { hidden_from }, Bytes::new())
        }
        ThreadEventBody::Settings(changed) => {
            let body = events::settings(&head, changed);
            (
                EventKind::Settings {
                    of: changed.user.clone(),
                    device: changed.device.clone(),
                    state: changed.settings.state,
                },
                body,
            )
        }
        ThreadEventBody::Receipt(receipt) => {
            let by = receipt.by.clone();
            let kind = match receipt.kind {
                ReceiptKind::Delivered => EventKind::Delivered { by, senders: receipt.senders.clone() },
                ReceiptKind::Read if receipt.private => EventKind::PrivateRead { by, device: receipt.device.clone() },
                ReceiptKind::Read => {
                    EventKind::Read { by, device: receipt.device.clone(), deferred: receipt.members > large }
                }
            };
            (kind, events::receipt(&head, receipt))
        }
    };
    SharedEvent { thread, rev, seq, at, kind, body, for_sender, for_device: Bytes::new(), span: None }
}

fn message_members(message: &Message, sealed: bool) -> (Bytes, Bytes) {
    let view = if sealed { MessageView::unopened } else { MessageView::of };
    let body = members(&MsgFrame { message: view(message).for_all() });
    let counts = message.receipts.as_ref().map(|counts| {
        let receipts = Counts { of: counts.of, delivered: counts.delivered, read: counts.read };
        members(&ForSender { receipts })
    });
    (body, counts.unwrap_or_default())
}

/// The members of a `msg` frame that only the sender receives.
#[derive(Serialize)]
struct ForSender {
    receipts: Counts,
}

#[derive(Serialize)]
struct Counts {
    of: u32,
    delivered: u32,
    read: u32,
}

/// The capacity that a thread's [`SCRATCH`] keeps.
const SCRATCH_BYTES: usize = 16 * 1024;

thread_local! {
    /// Frames are serialized here and then copied, so that each costs one allocation of its exact size.
    static SCRATCH: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// An object's members, without its braces.
fn members(value: &impl Serialize) -> Bytes {
    let mut text = SCRATCH.take();
    let members = match serde_json::to_writer(&mut text, value) {
        Ok(()) => Bytes::copy_from_slice(&text[1..text.len() - 1]),
        Err(error) => {
            // Attachments are checked when they are sent, and nothing else can fail.
            tracing::error!(%error, "a frame could not be encoded");
            Bytes::from_static(br#""t":"error","code":"internal""#)
        }
    };
    text.clear();
    text.shrink_to(SCRATCH_BYTES);
    SCRATCH.set(text);
    members
}

/// A frame's text. It has no spare capacity, so it becomes [`Bytes`] without another allocation.
#[must_use]
pub fn text(frame: &Frame) -> String {
    let encoded;
    let parts: [&[u8]; 3] = match &frame.body {
        FrameBody::Event { event, own: true } => [&event.body, &event.for_sender, &event.for_device],
        FrameBody::Event { event, own: false } => [&event.body, &[], &event.for_device],
        FrameBody::Plain(members) => [members, &[], &[]],
        FrameBody::Gap { thread, gap } => {
            encoded = gap_members(*thread, gap);
            [&encoded, &[], &[]]
        }
        FrameBody::CaughtUp => {
            encoded = caught_up(None);
            [&encoded, &[], &[]]
        }
    };
    let parts = || parts.into_iter().filter(|part| !part.is_empty());
    let digits = frame.seq.0.checked_ilog10().map_or(1, |log| log as usize + 1);
    let length = r#"{"frame_seq":}"#.len() + digits + parts().map(|part| 1 + part.len()).sum::<usize>();
    let mut text = Vec::with_capacity(length);
    // Writing to memory does not fail.
    let _ = write!(text, r#"{{"frame_seq":{}"#, frame.seq.0);
    for part in parts() {
        text.push(b',');
        text.extend_from_slice(part);
    }
    text.push(b'}');
    debug_assert_eq!(text.len(), length);
    // Every part came from a JSON text.
    String::from_utf8(text).unwrap_or_default()
}

fn gap_members(thread: ThreadId, gap: &Gap) -> Bytes {
    let Gap { after_seq, after_id, before_id, .. } = *gap;
    members(&GapFrame { thread_id: thread, after_seq: after_seq.0, after_id, before_id })
}

/// The first frame of a connection.
#[must_use]
pub fn hello(
    identity: &Identity,
    connection: ConnectionId,
    now: Millis,
    ping_interval_s: u64,
    (history, reloads): (Option<HistoryToken>, bool),
    is_watched: bool,
) -> Bytes {
    members(&HelloFrame {
        connection_id: Text(connection),
        user_id: &identity.user,
        device_id: &identity.device,
        server_time: Rfc3339(now),
        ping_interval_s,
        history: history.map(|token| token.to_string()),
        reload: reloads.then_some(true),
        watched: is_watched.then_some(true),
    })
}

/// The frame for a device from another history.
#[must_use]
pub fn reload(history: HistoryToken, reload: Reload) -> Bytes {
    members(&ReloadFrame { history: history.to_string(), branched_at: reload.branched_at.map(Rfc3339) })
}

/// The frame that ends the replay.
#[must_use]
pub fn caught_up(revisions: Option<RevisionsView>) -> Bytes {
    members(&CaughtUpFrame { revisions })
}

/// A read in a channel, for the reader's other devices.
#[must_use]
pub fn own_read(read: &ChannelRead) -> OwnRead {
    let body = members(&ReadFrame { thread_id: read.thread, up_to: read.up_to, by: &read.user, at: Rfc3339(read.at) });
    OwnRead { thread: read.thread, device: read.device.clone(), up_to: read.up_to, body }
}

/// The user's own state in a reply thread changed.
#[must_use]
pub fn reply_thread(state: &ReplyThread) -> Bytes {
    members(&ReplyThreadFrame { state: ReplyThreadView::of(state) })
}

/// A user's devices changed.
#[must_use]
pub fn device(user: &UserId) -> Bytes {
    members(&DeviceFrame { user_id: user })
}

/// A user says something else of itself; what of it a viewer is told.
#[must_use]
pub fn user(event: &ProfileEvent, viewer: &UserId) -> Bytes {
    let away = event.away.binary_search(viewer).is_ok();
    members(&UserFrame { profile: ProfileView::of(&event.user, &event.profile, !away) })
}

/// The cluster looked into a file of the user's.
#[must_use]
pub fn asset(kept: &KeptAsset) -> Bytes {
    members(&AssetFrame { asset: AssetView::of(kept) })
}

/// The device itself has few one-time keys left of some kind.
#[must_use]
pub fn prekeys_low(device: &DeviceId, remaining: u32) -> Bytes {
    members(&PrekeysLowFrame { device_id: device, remaining })
}

/// One of the user's collections changed.
#[must_use]
pub fn changed(what: messenger_proto::changed::Collection) -> Bytes {
    members(&ChangedFrame { what })
}

/// Asks for a pong.
#[must_use]
pub fn ping() -> Bytes {
    members(&PingFrame {})
}
