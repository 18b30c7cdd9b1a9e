//! Frames for thread events.
//!
//! Owns: which event becomes which frame.
//! Must not know: who is told; what a frame's members are called.

use super::members;
use bytes::Bytes;
use messenger_base::api::card::{CardPicturesView, CardView};
use messenger_base::api::frames::{
    DelFrame, DeliveredFrame, EditFrame, Head, ImportedView, MeFrame, ReactionFrame, ReactionOp, ReadFrame,
    ThreadFrame, ThreadOp,
};
use messenger_base::api::frames::{LinkPreviewsFrame, MembersFrame, MetadataFrame, PollFrame};
use messenger_base::api::view::{
    ContentView, KindView, LinkPreviewsView, MetadataView, ParticipantView, PollView, SettingsView, ThreadView, Told,
};
use messenger_proto::event::{Created, Deleted, Edited, ParticipantAdded, ParticipantRemoved, Reacted, Receipt};
use messenger_proto::import::HistoryImported;
use messenger_proto::inbox::SettingsChanged;
use messenger_proto::link_previews::PreviewsChanged;
use messenger_proto::message_update::MetadataChanged;
use messenger_proto::model::ReceiptKind;
use messenger_proto::pins::Pinned;
use messenger_proto::polls::PollChanged;
use messenger_proto::thread_update::Updated;

pub(super) fn created(head: Head, created: &Created) -> Bytes {
    let frame = ThreadFrame::new(ThreadOp::Created, head, &created.thread.created_by);
    members(&ThreadFrame { thread: Some(ThreadView::of(&created.thread)), ..frame })
}

pub(super) fn joined(head: Head, added: &ParticipantAdded) -> Bytes {
    let frame = ThreadFrame::new(ThreadOp::ParticipantAdded, head, &added.by);
    let participant = Some(ParticipantView::of(&added.participant));
    let (thread, member_count) = (added.thread.as_deref().map(ThreadView::of), added.count.map(|count| count.members));
    members(&ThreadFrame { participant, thread, member_count, ..frame })
}

pub(super) fn left(head: Head, removed: &ParticipantRemoved) -> Bytes {
    let frame = ThreadFrame::new(ThreadOp::ParticipantRemoved, head, &removed.by);
    let (promoted, member_count) = (Some(removed.promoted.as_ref()), removed.count.map(|count| count.members));
    let thread_deleted = removed.is_deletion;
    members(&ThreadFrame { user_id: Some(&removed.user), promoted, member_count, thread_deleted, ..frame })
}

pub(super) fn member_count(head: Head, member_count: u32) -> Bytes {
    members(&MembersFrame { head, member_count })
}

/// Members that did not change are left out; null is one that was taken away.
pub(super) fn updated(head: Head, updated: &Updated) -> Bytes {
    let mut frame = ThreadFrame::new(ThreadOp::Updated, head, &updated.by);
    frame.channel = updated.channel.as_ref().map(messenger_base::api::view::ChannelSettingsView::of);
    frame.policy = messenger_base::api::view::PolicyUpdateView::of(updated.policy.as_ref());
    if let Some(messenger_proto::thread_policy::PolicyUpdate::Role(member)) = &updated.policy {
        frame.participant = Some(ParticipantView::of(member));
    }
    let title = updated.title.as_ref().map(|title| title.to.as_deref());
    let description = updated.description.as_ref().map(|description| description.to.as_deref());
    let picture = updated.picture.as_ref().map(|picture| picture.to.as_deref());
    members(&ThreadFrame { title, description, picture, ..frame })
}

/// It is an `updated` frame, so that clients that do not know imports can ignore it.
pub(super) fn imported(head: Head, HistoryImported { by, span, is_restored }: &HistoryImported) -> Bytes {
    let imported =
        Some(ImportedView { after_id: span.after, last_id: span.last, restored: is_restored.then_some(true) });
    members(&ThreadFrame { imported, ..ThreadFrame::new(ThreadOp::Updated, head, by) })
}

/// What an edited message says now is left out of what devices with envelopes share.
pub(super) fn edited(head: &Head, edited: &Edited, sealed: bool) -> Bytes {
    let (ciphertext, content) =
        if sealed { (Told::Apart, None) } else { ContentView::split(edited.ciphertext.as_deref(), edited.readable) };
    let envelope_type = edited.kind.as_ref().filter(|_| !sealed).map(KindView);
    let card = edited.card.as_deref().map(CardView);
    let Head { thread_id, seq, at } = *head;
    let stream = edited.stream.map(messenger_base::api::view::StreamView::of);
    // This equals the `edited_at` of the closed message, which clients that do not know streams would otherwise ignore as older.
    let edited_at = if stream.is_some() { messenger_base::api::time::Rfc3339(edited.of.id.created_at()) } else { at };
    members(&EditFrame {
        id: edited.of.id,
        thread_id,
        seq,
        ciphertext,
        content,
        envelope_type,
        card,
        edited_at,
        stream,
    })
}

pub(super) fn deleted(head: Head, deleted: &Deleted) -> Bytes {
    members(&DelFrame { id: deleted.of.id, head, reason: deleted.reason })
}

pub(super) fn reacted(head: Head, reacted: &Reacted) -> Bytes {
    let op = if reacted.present { ReactionOp::Added } else { ReactionOp::Removed };
    members(&ReactionFrame { id: reacted.of.id, head, emoji: &reacted.emoji, by: &reacted.by, op })
}

/// An event without a poll exists only in storage, and is not delivered.
pub(super) fn poll(head: Head, PollChanged { of, poll }: &PollChanged) -> Bytes {
    let frame = |poll| members(&PollFrame { id: of.id, head, poll: PollView::of(poll).for_all() });
    poll.as_deref().map_or_else(Bytes::new, frame)
}

pub(super) fn previews(head: Head, PreviewsChanged { of, current }: &PreviewsChanged) -> Bytes {
    let previews = current.as_ref().map_or(&[][..], |current| &current.previews);
    let card_pictures = current.as_ref().and_then(|current| CardPicturesView::of(&current.card_pictures));
    members(&LinkPreviewsFrame { id: of.id, head, link_previews: LinkPreviewsView(previews), card_pictures })
}

/// An event without metadata exists only in storage, and is not delivered.
pub(super) fn metadata(head: Head, MetadataChanged { of, current }: &MetadataChanged) -> Bytes {
    let frame = |metadata| members(&MetadataFrame { id: of.id, head, metadata: MetadataView(metadata) });
    current.as_ref().map_or_else(Bytes::new, frame)
}

pub(super) fn pinned(head: Head, pinned: &Pinned) -> Bytes {
    let op = if pinned.present { ThreadOp::Pinned } else { ThreadOp::Unpinned };
    members(&ThreadFrame { message_id: Some(pinned.of.id), ..ThreadFrame::new(op, head, &pinned.by) })
}

pub(super) fn settings(head: &Head, changed: &SettingsChanged) -> Bytes {
    let Head { thread_id, at, .. } = *head;
    members(&MeFrame { thread_id, at, settings: SettingsView::of(&changed.settings) })
}

pub(super) fn receipt(head: &Head, receipt: &Receipt) -> Bytes {
    let (by, up_to) = (&receipt.by, receipt.up_to);
    let Head { thread_id, at, .. } = *head;
    match receipt.kind {
        ReceiptKind::Delivered => members(&DeliveredFrame { thread_id, id: up_to, by, at }),
        ReceiptKind::Read => members(&ReadFrame { thread_id, up_to, by, at }),
    }
}
