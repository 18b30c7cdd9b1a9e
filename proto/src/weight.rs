//! Memory size estimates of requests and events.
//!
//! Owns: the numbers by which admission, rings and queues are bounded: what a client chooses the size of is counted, the rest
//! is a constant.
//! Must not know: limits.

use crate::command::{CreateThread, EditMessage, OutboxDelivered, SendMessage};
use crate::envelope::{Envelope, Envelopes};
use crate::event::{Event, ThreadEventBody};
use crate::keys::{Prekey, PublishedKeys};
use crate::member_snapshot::{Access, MemberSnapshot};
use crate::model::{Message, TextChange, Thread};
use crate::profile::{Name, NameChange, Profile, UpdateProfile};
use bytes::Bytes;

/// Structs, ids and names that any value has.
pub const BASE: usize = 256;
/// One name or id in a list.
pub const ITEM: usize = 64;

/// Bytes of an event.
#[must_use]
pub fn of_event(event: &Event) -> usize {
    BASE + match event {
        Event::Thread(event) => {
            event.hidden_from.len() * ITEM
                + of_envelopes(&event.envelopes)
                + match &event.body {
                    ThreadEventBody::Message(message) => of_message(message),
                    ThreadEventBody::Created(created) => of_thread(&created.thread),
                    ThreadEventBody::Updated(updated) => {
                        let changes = [&updated.title, &updated.description, &updated.picture];
                        let metadata = match &updated.policy {
                            Some(crate::thread_policy::PolicyUpdate::Metadata(metadata)) => metadata.size(),
                            _ => 0,
                        };
                        metadata + changes.into_iter().map(|change| of_change(change.as_ref())).sum::<usize>()
                    }
                    ThreadEventBody::Receipt(receipt) => {
                        receipt.senders.as_ref().map_or(0, |senders| senders.len() * ITEM)
                    }
                    ThreadEventBody::Edited(edited) => {
                        edited.ciphertext.as_ref().map_or(0, Bytes::len) + of_text(edited.card.as_ref())
                    }
                    ThreadEventBody::ParticipantAdded(added) => added.thread.as_deref().map_or(0, of_thread),
                    ThreadEventBody::Poll(changed) => changed.poll.as_deref().map_or(0, crate::polls::Poll::weight),
                    ThreadEventBody::Previews(changed) => {
                        changed.current.as_ref().map_or(0, crate::link_previews::CurrentPreviews::weight)
                    }
                    ThreadEventBody::Metadata(changed) => crate::metadata::size_of(changed.current.as_ref()),
                    ThreadEventBody::Shown(shown) => shown.to.len() * ITEM,
                    ThreadEventBody::ParticipantRemoved(_)
                    | ThreadEventBody::Deleted(_)
                    | ThreadEventBody::Reacted(_)
                    | ThreadEventBody::Pinned(_)
                    | ThreadEventBody::Resent(_)
                    | ThreadEventBody::Imported(_)
                    | ThreadEventBody::Settings(_) => 0,
                }
        }
        Event::Profile(event) => of_profile(&event.profile) + (event.away.len() + event.hidden_from.len()) * ITEM,
        Event::Asset(kept) => of_text(kept.asset.about.name.as_ref()),
        Event::ChannelRead(_)
        | Event::Imported(_)
        | Event::ReplyThread(_)
        | Event::Changed(_)
        | Event::User(_)
        | Event::Device(_)
        | Event::PrekeysLow(_)
        | Event::MemberDevices(_)
        | Event::Suspension(_) => 0,
    }
}

/// Bytes of a message beyond [`BASE`].
#[must_use]
pub fn of_message(message: &Message) -> usize {
    let reactions: usize = message.reactions.iter().map(|reaction| (1 + reaction.by.len()) * ITEM).sum();
    let extras = message.extras.as_ref().map_or(0, |extras| extras.weight());
    message.ciphertext.as_ref().map_or(0, Bytes::len) + of_texts(&message.attachments) + reactions + extras
}

/// Bytes of a thread beyond [`BASE`].
#[must_use]
pub fn of_thread(thread: &Thread) -> usize {
    let texts = [&thread.title, &thread.description, &thread.picture];
    let metadata = crate::metadata::size_of(thread.policy.as_ref().and_then(|policy| policy.metadata.as_ref()));
    metadata + thread.participants.len() * ITEM + texts.into_iter().map(|text| of_text(text.as_ref())).sum::<usize>()
}

/// Bytes of envelopes.
#[must_use]
pub fn of_envelopes(envelopes: &[Envelope]) -> usize {
    envelopes.iter().map(|envelope| 2 * ITEM + envelope.ciphertext.len()).sum()
}

/// Bytes of a text that may be missing.
#[must_use]
pub fn of_text(text: Option<&String>) -> usize {
    text.map_or(0, String::len)
}

/// Bytes of a text that is replaced, or not.
#[must_use]
pub fn of_change(change: Option<&TextChange>) -> usize {
    of_text(change.and_then(|change| change.to.as_ref()))
}

/// Bytes of several texts.
#[must_use]
pub fn of_texts(texts: &[String]) -> usize {
    texts.iter().map(String::len).sum()
}

/// Bytes of a message to be stored.
pub(crate) fn of_sent(op: &SendMessage) -> usize {
    let extras = op.extras.as_ref().map_or(0, |extras| extras.weight());
    op.ciphertext.len() + of_texts(&op.attachments) + of_sealed(op.envelopes.as_ref()) + extras
}

/// The size in bytes of an edit.
pub(crate) fn of_edit(op: &EditMessage) -> usize {
    let texts = [&op.reason, &op.card, &op.slack_source];
    op.ciphertext.len()
        + of_sealed(op.envelopes.as_ref())
        + texts.into_iter().map(|text| of_text(text.as_ref())).sum::<usize>()
}

/// Bytes of a thread to be made.
pub(crate) fn of_new_thread(op: &CreateThread) -> usize {
    (op.others.len() + op.requests.len()) * ITEM
        + crate::membership_log::weight(op.membership.as_deref())
        + of_text(op.title.as_ref())
        + of_text(op.description.as_ref())
        + crate::metadata::size_of(op.metadata.as_ref())
        + op.access.as_ref().map_or(0, |known| of_access(&known.access))
}

/// Bytes of what the outbox has delivered.
pub(crate) fn of_delivered(op: &OutboxDelivered) -> usize {
    let members = op.members.iter().map(|new| ITEM + BASE + of_member_snapshot(&new.snapshot));
    op.rows.len() * (ITEM + BASE) + members.sum::<usize>()
}

/// Bytes of envelopes that may be missing.
pub(crate) fn of_sealed(envelopes: Option<&Envelopes>) -> usize {
    envelopes.map_or(0, |envelopes| of_envelopes(&envelopes.list))
}

/// Bytes of a member snapshot.
pub(crate) fn of_member_snapshot(snapshot: &MemberSnapshot) -> usize {
    (snapshot.devices.len() + snapshot.blocks.len()) * ITEM
        + snapshot.access.as_ref().map_or(0, of_access)
        + snapshot.profile.as_deref().map_or(0, of_profile)
        + snapshot.filter.as_ref().map_or(0, |filter| crate::message_filter::weight(&filter.keywords))
}

fn of_access(access: &Access) -> usize {
    let revoked = access.standing.as_ref().map_or(0, |standing| standing.revoked.len());
    (access.deleted.len() + access.suspended_devices.len() + revoked) * ITEM
}

/// Bytes of a profile.
pub(crate) fn of_profile(profile: &Profile) -> usize {
    profile.names().map(of_name).sum::<usize>()
        + of_text(profile.picture.as_ref())
        + of_text(profile.status_message.as_ref())
        + crate::metadata::size_of(profile.metadata.as_ref())
}

/// Bytes of what changes of one.
pub(crate) fn of_profile_change(op: &UpdateProfile) -> usize {
    let named =
        |change: &Option<NameChange>| change.as_ref().and_then(|change| change.to.as_deref()).map_or(0, of_name);
    named(&op.display_name)
        + named(&op.first_name)
        + named(&op.last_name)
        + of_change(op.picture.as_ref())
        + of_change(op.status_message.as_ref())
        + crate::metadata::size_of(op.metadata.as_ref())
        + crate::precondition::weight(op.if_match.as_ref())
}

/// The size in bytes of upgraded names.
pub(crate) fn of_upgraded_names(op: &crate::name_upgrade::UpgradeNames) -> usize {
    op.users.iter().map(|user| ITEM + user.names.iter().map(of_name).sum::<usize>()).sum()
}

fn of_name(name: &Name) -> usize {
    name.text.len() + name.words.iter().chain(&name.parts).map(|word| word.as_str().len()).sum::<usize>()
}

/// Bytes of a device's keys.
pub(crate) fn of_keys(publish: &PublishedKeys) -> usize {
    let lists = publish.one_time.iter().chain(&publish.pq_one_time);
    let single = publish.last_resort.iter().chain(&publish.pq_last_resort).chain([&publish.signed_prekey]);
    let key = |key: &Prekey| ITEM + key.public_key.len() + key.signature.as_ref().map_or(0, Bytes::len);
    publish.identity_key.len()
        + publish.attestation.as_ref().map_or(0, Bytes::len)
        + lists.chain(single).map(key).sum::<usize>()
}
