//! Recovery of unreadable messages: requests a resend, and answers the requests of others.
//!
//! Owns: the requests of this device, what others ask of it, and who is sent a message again.
//! Must not know: connections, and how anything looks.
//! Invariants: a message is sent again only to a device of a user it was for, only to the keys that requested it, and only with
//! the user's consent ([`super::consent`]). A missing message is accepted only from the device that wrote it, and only if it was
//! requested. The size, frequency and duration of requests are bounded.
//!
//! Requests and responses are control messages in the thread, which are not shown.

use super::backup::{delete_record, put_record};
use super::group_inbox::{forget_old_keys, store_key};
use super::group_outbox::serve_again;
use super::history::{beside, keep_beside};
use super::key_store::{KeyStore, News, now};
use super::missing::{ASKED_AGAIN_AFTER, GIVEN_UP_AFTER, is_within, pause_before_asking, unread_record};
use super::outbox::next_number;
use super::payload::{Control, Resend, TEXT_MAX};
use super::rows::{
    AtRow, CONTROL, ControlRow, HISTORY, LOST_CONTROL, MISSING, MissingRow, NUMBERS, NumberRow, OUTBOX, OutgoingRow,
    PEERS, PeerRow, RECIPIENTS, REQUESTS, RecipientsRow, Record, RecordKind, RequestRow, THREADS, ThreadRow,
    message_key, message_of, outgoing_key, peer_key, request_key, requester_of, requests_of,
};
use super::trust::Author;
use super::versions::keep_version;
use crate::devices::DeviceRef;
use crate::endpoints::Members;
use crate::files::{length, within_bounds};
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, MessageId, Millis, ThreadId, UserId};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Messages that a device is asked for at a time.
const ASKED_MAX: usize = 100;
/// Requests of one device that are kept while they wait for the person.
const REQUESTS_MAX: usize = 1_000;
/// The request time of a message that was requested and is due to be requested again.
const LONG_AGO: Millis = Millis(1);
/// Own messages are sent again for so long.
const RESENT_WITHIN: Duration = Duration::from_hours(30 * 24);
/// A message is sent again this often, or once for each of its recipients if they are more.
const RESENT_MAX: usize = 16;
/// What programs show that know nothing of such messages.
const ASKS: &str = "(this device could not read a message, and asks for it again)";
const ANSWERS: &str = "(a message is sent again to a device that could not read it)";

/// The result of processing a control message, which is not shown to the user.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ControlReceived {
    /// The number of messages that the sender could not decrypt and asks this device to resend.
    pub requested: usize,
    /// Whether the resend waits for the user's consent, because the requesting device's keys are not verified. See
    /// [`KeyStore::agree_to_resend_to`].
    pub is_held: bool,
    /// The messages that became readable, each as its previous and its new record.
    pub restored: Vec<(Record, Record)>,
    /// The changes of devices that were detected during decryption.
    pub news: Vec<News>,
}

/// What each device is to be told, by thread.
type Planned = BTreeMap<ThreadId, BTreeMap<DeviceRef, ControlRow>>;

fn planned<'p>(planned: &'p mut Planned, thread: ThreadId, whose: &DeviceRef) -> &'p mut ControlRow {
    planned.entry(thread).or_default().entry(whose.clone()).or_insert_with(|| ControlRow {
        user: whose.user_id.clone(),
        device: whose.device_id.clone(),
        identity: Bytes::new(),
        content: Control::default(),
    })
}

impl KeyStore {
    /// Queues what this device asks for and what it sends again, and answers all of that which is not sent yet.
    ///
    /// # Errors
    /// [`StoreError`].
    pub(super) fn queue_control(&self) -> Result<Vec<(ThreadId, ClientSeq)>, StoreError> {
        self.store.write(|tx| {
            let mut all = Planned::new();
            plan_requests(tx, &mut all)?;
            self.plan_resends(tx, &mut all)?;
            for (thread, devices) in all {
                let control: Vec<_> = devices.into_values().collect();
                let asks = control.iter().any(|row| !row.content.retries.is_empty());
                let row = OutgoingRow { control, ..OutgoingRow::new(thread, if asks { ASKS } else { ANSWERS }) };
                let number = next_number(tx)?;
                tx.put(OUTBOX, &outgoing_key(number), &row)?;
            }
            let waiting = tx.with_prefix::<OutgoingRow>(OUTBOX, b"")?.into_iter();
            let control = waiting.filter(|(_, row)| !row.control.is_empty());
            let number = |key: &[u8]| key.try_into().map(u64::from_be_bytes).ok().map(ClientSeq);
            Ok(control.filter_map(|(key, row)| Some((row.thread, number(&key)?))).collect())
        })
    }

    fn plan_resends(&self, tx: &mut Tx<'_>, all: &mut Planned) -> Result<(), StoreError> {
        // Together they are no longer than one message may be.
        let asked = |rows: &BTreeMap<DeviceRef, ControlRow>| {
            rows.values().map(|row| row.content.retries.len() * 2 * size_of::<MessageId>()).sum::<usize>()
        };
        let mut lengths: BTreeMap<ThreadId, usize> = all.iter().map(|(thread, rows)| (*thread, asked(rows))).collect();
        for (key, request) in tx.with_prefix::<RequestRow>(REQUESTS, b"")? {
            let (Some(whose), Some((thread, id))) = (requester_of(&key), message_of(&key)) else { continue };
            let peer: Option<PeerRow> = tx.get(PEERS, &peer_key(&whose.user_id, &whose.device_id))?;
            let is_valid = |peer: &PeerRow| {
                peer.identity == request.identity && !peer.gone && is_within(request.at, RESENT_WITHIN)
            };
            let Some(peer) = peer.filter(is_valid) else {
                tx.delete(REQUESTS, &key)?;
                continue;
            };
            // The response for a control message has no content, so it needs no consent. If it were held, two devices that each
            // miss a control message of the other would trigger each other's `ask_again` forever.
            let is_control = tx.get::<AtRow>(CONTROL, &message_key(thread, id))?.is_some();
            if !is_control && (request.held || !self.is_agreed(tx, &whose.user_id, &peer)?) {
                continue;
            }
            let resend = self.resend(tx, &whose.user_id, thread, id)?;
            let said = resend.text.len() + length(&resend.files);
            let length = lengths.entry(thread).or_default();
            if *length > 0 && *length + said > TEXT_MAX {
                continue;
            }
            *length += said + size_of::<Resend>();
            let row = planned(all, thread, &whose);
            row.identity = request.identity;
            row.content.resends.push(resend);
            let sent = message_key(thread, id);
            if let Some(row) = tx.get::<RecipientsRow>(RECIPIENTS, &sent)? {
                tx.put(RECIPIENTS, &sent, &RecipientsRow { resent: row.resent + 1, ..row })?;
            }
            tx.delete(REQUESTS, &key)?;
        }
        Ok(())
    }

    /// What a user is answered who asks for a message.
    fn resend(&self, tx: &Tx<'_>, user: &UserId, thread: ThreadId, id: MessageId) -> Result<Resend, StoreError> {
        let key = message_key(thread, id);
        let lost = Resend { id, text: String::new(), lost: true, control: false, reply_to: None, files: Vec::new() };
        if tx.get::<AtRow>(CONTROL, &key)?.is_some() {
            return Ok(Resend { control: true, ..lost });
        }
        let own = |record: &Record| record.sender == self.user && record.sender_device == self.device;
        let record: Option<Record> = tx.get(HISTORY, &key)?;
        let Some(record) = record.filter(|record| own(record) && record.kind == RecordKind::Encrypted) else {
            return Ok(lost);
        };
        match tx.get::<RecipientsRow>(RECIPIENTS, &key)? {
            Some(row) => {
                let may = row.users.contains(user)
                    && (row.resent as usize) < RESENT_MAX.max(row.users.len())
                    && is_within(row.sent_at, RESENT_WITHIN);
                if !may {
                    return Ok(lost);
                }
            }
            // It was sent by a version that did not note for whom. Who is in a conversation of two never changes.
            None if is_within(id.created_at(), RESENT_WITHIN) && is_pair(tx, thread, user)? => {}
            None => return Ok(lost),
        }
        let (reply_to, files) = beside(tx, &key)?;
        Ok(Resend { text: record.text, lost: false, reply_to, files, ..lost })
    }
}

impl KeyStore {
    /// Processes a control message.
    pub(super) fn take_control(
        &self,
        tx: &mut Tx<'_>,
        message: &Record,
        (control, author): (Control, Option<Author>),
        news: Vec<News>,
    ) -> Result<ControlReceived, StoreError> {
        tx.put(CONTROL, &message_key(message.thread, message.id), &AtRow { at: now() })?;
        let mut received = ControlReceived { news, ..ControlReceived::default() };
        let thread = message.thread;
        let Some(mut author) = author else { return Ok(received) };
        if !control.resends.is_empty() {
            received.news.extend(self.review_author(tx, &mut author)?);
        }
        let from = &author.whose;
        let peer: PeerRow = tx.get(PEERS, &peer_key(&from.user_id, &from.device_id))?.unwrap_or_default();
        if let Some(key) = store_key(tx, thread, &author, &control.group_key)? {
            forget_old_keys(tx, thread, &from.user_id)?;
            received.restored = self.read_keyless(tx, &key)?;
        }
        if !control.retries.is_empty() && peer.identity == author.identity && !peer.gone {
            serve_again(tx, thread, from)?;
            let known = tx.with_prefix::<RequestRow>(REQUESTS, &requests_of(from))?.len();
            let is_agreed = self.is_agreed(tx, &from.user_id, &peer)?;
            // The request of an own device is released as soon as that device is linked.
            let request =
                RequestRow { at: now(), identity: peer.identity, held: !is_agreed && from.user_id != self.user };
            for id in control.retries.into_iter().take(ASKED_MAX.min(REQUESTS_MAX.saturating_sub(known))) {
                if tx.get::<AtRow>(CONTROL, &message_key(thread, id))?.is_some() {
                    // The other device could not read a control message, which may have been a request of this one.
                    ask_again(tx, thread, from)?;
                } else {
                    received.requested += 1;
                }
                tx.put(REQUESTS, &request_key(from, thread, id), &request)?;
            }
            received.is_held = received.requested > 0 && !is_agreed;
        } else if !control.retries.is_empty() && !peer.gone {
            // The request is from replaced keys, but a late first message of older keys may have displaced the current ones. It
            // is treated as unreadable: requesting it checks the device's keys, and makes the device repeat its requests.
            self.hide_control(tx, &Record { kind: RecordKind::Unreadable, text: String::new(), ..message.clone() })?;
        }
        received.restored.extend(take_resends(tx, thread, from, control.resends)?);
        Ok(received)
    }
}

/// Stores the messages that a device sent again. Returns those that became readable, before and after.
fn take_resends(
    tx: &mut Tx<'_>,
    thread: ThreadId,
    from: &DeviceRef,
    resends: Vec<Resend>,
) -> Result<Vec<(Record, Record)>, StoreError> {
    let mut restored = Vec::new();
    for resend in resends {
        let key = message_key(thread, resend.id);
        let Some(asked) = tx.get::<MissingRow>(MISSING, &key)?.filter(|row| row.asked_at > Millis(0)) else { continue };
        let before = unread_record(tx, &key)?;
        let by_it = |record: &Record| record.sender == from.user_id && record.sender_device == from.device_id;
        let Some(before) = before.filter(by_it) else { continue };
        tx.delete(MISSING, &key)?;
        if resend.control || tx.get::<Record>(LOST_CONTROL, &key)?.is_some() {
            tx.delete(LOST_CONTROL, &key)?;
            delete_record(tx, &key)?;
            tx.put(CONTROL, &key, &AtRow { at: now() })?;
        } else if !resend.lost {
            let edited_at = asked.edited_at.max(before.edited_at.clone());
            keep_version(tx, &before, &edited_at)?;
            let after = Record { kind: RecordKind::Encrypted, text: resend.text, edited_at, ..before.clone() };
            tx.put(NUMBERS, &after.number_key(), &NumberRow { id: after.id, is_copy: true })?;
            put_record(tx, &after)?;
            keep_beside(tx, &key, resend.reply_to, within_bounds(resend.files))?;
            #[cfg(feature = "os")]
            super::event_log::announce_again(tx, thread, resend.id)?;
            restored.push((before, after));
        }
    }
    Ok(restored)
}

/// Whom to ask for what is missing.
fn plan_requests(tx: &mut Tx<'_>, all: &mut Planned) -> Result<(), StoreError> {
    let mut asked: BTreeMap<DeviceRef, Option<PeerRow>> = BTreeMap::new();
    // The newest first: they are the ones that the person waits for.
    for (key, row) in tx.with_prefix::<MissingRow>(MISSING, b"")?.into_iter().rev() {
        let Some(record) = unread_record(tx, &key)?.filter(|_| is_within(row.since, GIVEN_UP_AFTER)) else {
            tx.delete(LOST_CONTROL, &key)?;
            tx.delete(MISSING, &key)?;
            continue;
        };
        if row.perhaps_read || is_within(row.asked_at, ASKED_AGAIN_AFTER) {
            continue;
        }
        let whose = DeviceRef { user_id: record.sender, device_id: record.sender_device };
        let peer_key = peer_key(&whose.user_id, &whose.device_id);
        if let Entry::Vacant(entry) = asked.entry(whose.clone()) {
            entry.insert(tx.get(PEERS, &peer_key)?);
        }
        let peer = asked.get(&whose).and_then(Option::as_ref);
        if peer.is_some_and(|peer| peer.gone || !pause_before_asking(peer).is_zero()) {
            continue;
        }
        let control = &mut planned(all, record.thread, &whose).content;
        if control.retries.len() < ASKED_MAX {
            control.retries.push(record.id);
            tx.put(MISSING, &key, &MissingRow { asked_at: now(), ..row })?;
        }
    }
    for whose in all.values().flat_map(BTreeMap::keys).cloned().collect::<BTreeSet<_>>() {
        if let Some(Some(peer)) = asked.remove(&whose) {
            let peer = PeerRow { asked: peer.asked.saturating_add(1), asked_at: now(), ..peer };
            tx.put(PEERS, &peer_key(&whose.user_id, &whose.device_id), &peer)?;
        }
    }
    Ok(())
}

/// Has everything that a device wrote in a thread asked for anew.
fn ask_again(tx: &mut Tx<'_>, thread: ThreadId, whom: &DeviceRef) -> Result<(), StoreError> {
    for (key, row) in tx.with_prefix::<MissingRow>(MISSING, &thread.0)? {
        if unread_record(tx, &key)?.is_some_and(|r| r.sender == whom.user_id && r.sender_device == whom.device_id) {
            // A requested message must not return to 0 ("never requested"): `take_resends` would discard the response to the
            // earlier request, which may be in the same control message.
            tx.put(MISSING, &key, &MissingRow { asked_at: row.asked_at.min(LONG_AGO), ..row })?;
        }
    }
    Ok(())
}

/// Makes every resend request due again, because the request or its response may have been lost.
pub(super) fn repeat_requests(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    for (key, row) in tx.with_prefix::<MissingRow>(MISSING, b"")? {
        tx.put(MISSING, &key, &MissingRow { asked_at: row.asked_at.min(LONG_AGO), ..row })?;
    }
    for (key, peer) in tx.with_prefix::<PeerRow>(PEERS, b"")? {
        if peer.asked > 0 {
            tx.put(PEERS, &key, &PeerRow { asked: 0, ..peer })?;
        }
    }
    Ok(())
}

/// Whether this device knows a thread as a conversation of two, with this user.
fn is_pair(tx: &Tx<'_>, thread: ThreadId, user: &UserId) -> Result<bool, StoreError> {
    let known = tx.with_prefix::<ThreadRow>(THREADS, b"")?;
    let known = known.iter().filter_map(|(_, row)| crate::json::from_slice::<Members>(&row.json).ok());
    let mut pairs = known.filter(|known| known.id == thread && known.kind == "1_TO_1");
    Ok(pairs.any(|known| known.users().contains(user)))
}
