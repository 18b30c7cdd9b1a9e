//! Reading of one ciphertext: decryption, and the checks of its payload.
//!
//! Owns: choosing the kind of decryption, and rejecting a payload that does not belong to the message that carried it.
//! Must not know: how the result is stored or shown.
//! Invariants: a payload counts only in its own thread, from its own sender and under its own number, and only once.

use super::decrypt::{Decrypted, Place, decrypt, decrypt_for_backup};
use super::group_inbox;
use super::key_store::{KeyStore, News};
use super::keys::pins::fingerprint;
use super::members::is_outsider;
use super::payload::{Control, Opened, Payload, open};
use super::rows::{EDITS, EditRow, NUMBERS, NumberRow, RecordKind, message_key, number_key};
use super::trust::Author;
use super::waiting::{must_wait, wait};
use crate::files::{MessageFile, within_bounds};
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, MessageId};
use messenger_proto::private_data::BACKUP_DEVICE;

/// The result of reading a ciphertext.
pub(super) struct Read {
    pub(super) kind: RecordKind,
    pub(super) text: String,
    pub(super) news: Vec<News>,
    pub(super) control: Option<Control>,
    /// The device that encrypted it, if it was decrypted.
    pub(super) author: Option<Author>,
    pub(super) reply_to: Option<MessageId>,
    pub(super) files: Vec<MessageFile>,
    /// It is an edit that was applied before, or is older than one that was. The stored message must not change.
    pub(super) is_outdated: bool,
}

impl Read {
    pub(super) fn unreadable(why: &str, news: Vec<News>) -> Self {
        Self { news, ..Self::of(RecordKind::Unreadable, why) }
    }

    pub(super) fn of(kind: RecordKind, text: impl Into<String>) -> Self {
        let text = text.into();
        Self {
            kind,
            text,
            news: Vec::new(),
            control: None,
            author: None,
            reply_to: None,
            files: Vec::new(),
            is_outdated: false,
        }
    }
}

impl KeyStore {
    pub(super) fn read(
        &self,
        tx: &mut Tx<'_>,
        ciphertext: &Bytes,
        place: &Place<'_>,
        in_replay: bool,
    ) -> Result<Read, StoreError> {
        if is_outsider(tx, place.thread, place.sender)? {
            return Ok(Read::unreadable("the sender is not part of this direct conversation", Vec::new()));
        }
        let opened = open(ciphertext);
        let Decrypted { plaintext, mut author, recipient, mut news } = match &opened {
            Opened::Plain => {
                let text = std::str::from_utf8(ciphertext)
                    .map_or_else(|_| format!("({} bytes of binary data)", ciphertext.len()), str::to_owned);
                return Ok(Read::of(RecordKind::Plain, text));
            }
            Opened::ForOthers if !place.edited => {
                return Ok(Read { control: Some(Control::default()), ..Read::of(RecordKind::Absent, "") });
            }
            Opened::ForOthers | Opened::Broken => return Ok(Read::unreadable("the envelope is malformed", Vec::new())),
            Opened::Olm(message) if in_replay && must_wait(tx, message, place)? => {
                return wait(tx, ciphertext, message, place);
            }
            Opened::Olm(message) => {
                let outcome = if place.backup.is_empty() {
                    decrypt(self, tx, message, place, in_replay)
                } else {
                    decrypt_for_backup(message, place)
                };
                match outcome? {
                    Ok(decrypted) => decrypted,
                    Err(why) => return Ok(Read::unreadable(why, Vec::new())),
                }
            }
            Opened::Group(message) => match group_inbox::decrypt(tx, ciphertext, message, place)? {
                Ok(decrypted) => decrypted,
                Err(read) => return Ok(read),
            },
        };
        let payload = match Payload::open(&plaintext) {
            Ok(payload) => payload,
            Err(why) => return Ok(Read::unreadable(&why.to_string(), news)),
        };
        if let Some(why) = self.objection(tx, &payload, (&author, recipient.as_ref()), place)? {
            return Ok(Read::unreadable(why, news));
        }
        if payload.edits.is_some() && !record_edit(tx, &author, place, payload.client_seq)? {
            return Ok(Read { is_outdated: true, ..Read::unreadable("the edit is a replay of an earlier one", news) });
        }
        // Neither an edit nor a group message can be a control message.
        let control = payload.control.filter(|_| payload.edits.is_none() && recipient.is_some());
        if let Some(control) = control.as_ref().filter(|_| !place.backup.is_empty()) {
            // The same message may have an envelope for this device, so its number stays unused.
            group_inbox::store_key(tx, place.thread, &author, &control.group_key)?;
            return Ok(Read::of(RecordKind::Absent, ""));
        }
        if control.is_none() {
            news.extend(self.review_author(tx, &mut author)?);
        }
        let key = number_key(payload.thread, &payload.sender, &payload.sender_device, payload.client_seq);
        tx.put(NUMBERS, &key, &NumberRow { id: place.id, is_copy: false })?;
        let (reply_to, files) = (payload.reply_to, within_bounds(payload.files));
        Ok(Read {
            news,
            control,
            author: Some(author),
            reply_to,
            files,
            ..Read::of(RecordKind::Encrypted, payload.text)
        })
    }

    /// Returns why a payload must be rejected, if it must. A group message has no single recipient, and the identity of its sender
    /// was checked when its key arrived.
    fn objection(
        &self,
        tx: &Tx<'_>,
        payload: &Payload,
        (Author { whose, identity, .. }, recipient): (&Author, Option<&Bytes>),
        place: &Place<'_>,
    ) -> Result<Option<&'static str>, StoreError> {
        let device = if place.backup.is_empty() { self.device.as_str() } else { BACKUP_DEVICE };
        let is_repeatable = payload.control.is_some() && !place.backup.is_empty();
        let edit_fits = place.edited && payload.edits == Some(place.id);
        let message_fits = place.original
            && payload.edits.is_none()
            && payload.client_seq == place.number
            && whose.device_id == *place.device;
        let number = number_key(payload.thread, &payload.sender, &payload.sender_device, payload.client_seq);
        let before: Option<NumberRow> = tx.get(NUMBERS, &number)?;
        Ok(if payload.thread != place.thread {
            Some("the message was encrypted for another conversation")
        } else if payload.sender != *place.sender || payload.sender_device != whose.device_id {
            Some("the sender does not match")
        } else if recipient.is_some() && *identity != payload.sender_identity {
            Some("the sender's identity does not match the session")
        } else if recipient.is_some_and(|own| {
            payload.recipient != self.user
                || payload.recipient_device.as_str() != device
                || payload.recipient_identity != *own
        }) {
            Some("the message was encrypted for another device")
        } else if before.is_some_and(|row| row.id != place.id || !(edit_fits || is_repeatable)) {
            Some("the message is a replay of an earlier one")
        } else if edit_fits || message_fits {
            None
        } else {
            Some("the payload belongs to another message")
        })
    }
}

/// Records the number of an edit. Returns `false` unless it is higher than that of the author's previous edit of the message.
fn record_edit(tx: &mut Tx<'_>, author: &Author, place: &Place<'_>, number: ClientSeq) -> Result<bool, StoreError> {
    // Earlier releases counted by device id, but a device that has lost its store may continue with lower numbers.
    let released = [&message_key(place.thread, place.id), author.whose.device_id.as_str().as_bytes()].concat();
    let key = [&released[..], &[0], &fingerprint(&author.identity, &[])].concat();
    for key in [&released, &key] {
        if tx.get::<EditRow>(EDITS, key)?.is_some_and(|last| number <= last.number) {
            return Ok(false);
        }
    }
    tx.put(EDITS, &key, &EditRow { number }).map(|()| true)
}
