//! Inbox of a device: messages and changes from the cluster, decrypted and stored.
//!
//! Owns: reading messages and edits, each once; deletions and reactions.
//! Must not know: connections, and who is shown what.
//! Invariants: a text and the ratchet that gave it are one write; what is known already is not opened again; an
//! unencrypted edit changes only a message that was sent unencrypted.

use super::backup::{look_up_later, put_record};
use super::client::edits::take_unconfirmed;
use super::decrypt::Place;
use super::group_outbox::discard_if_carried;
use super::history::keep_beside;
use super::key_store::{KeyStore, News, now};
use super::missing::await_edit;
use super::outbox::take_discarded;
use super::payload::{Control, is_encrypted};
use super::reading::Read;
use super::recovery::ControlReceived;
use super::rows::{
    AtRow, CONTROL, FILES, HISTORY, LOST_CONTROL, NUMBERS, NumberRow, OUTBOX, OutgoingRow, RECIPIENTS, RecipientsRow,
    Record, RecordKind, RecordReaction, message_key, outgoing_key,
};
use super::thread_kinds::{is_readable, pin_encrypted};
use super::versions::{keep_version, trim_versions};
use crate::files::{MessageFile, within_bounds};
use crate::frames::{DeleteFrame, EditFrame, ReactionFrame};
use crate::model::Message;
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId, UserId};
use sha2::{Digest, Sha256};
use std::sync::atomic::Ordering;

/// Reactions kept with a message; the contract's own bound is the same.
const REACTIONS_MAX: usize = messenger_proto::limits::MESSAGE_REACTIONS_MAX;

/// The result of storing a message or a change to one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Received {
    /// The message as it is now stored.
    pub record: Record,
    /// Whether the message was stored for the first time.
    pub is_new: bool,
    /// The changes of devices that were detected during decryption.
    pub news: Vec<News>,
}

/// The result of [`KeyStore::receive`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "nearly every arrival is a message")]
pub enum Arrival {
    /// A message to show to the user.
    Message(Received),
    /// A message that must not be shown, such as a control message between devices.
    Control(ControlReceived),
}

impl KeyStore {
    /// Decrypts and stores a message. Its frame can be acknowledged once this returns. It is safe to pass the same
    /// message again. A message that cannot be decrypted is stored as [`RecordKind::Unreadable`].
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn receive(&self, message: &Message) -> Result<Arrival, StoreError> {
        self.receive_naming(message, Vec::new())
    }

    /// Like [`KeyStore::receive`], and stores `files` as the attachments if the message is unencrypted. An encrypted
    /// message lists its attachments inside the ciphertext.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn receive_naming(&self, message: &Message, files: Vec<MessageFile>) -> Result<Arrival, StoreError> {
        self.store.write(|tx| {
            #[cfg(feature = "os")]
            self.put_position(tx)?;
            if message.deleted {
                discard_if_carried(tx, message.thread_id, message.id)?;
            }
            if message.ciphertext.is_some() {
                pin_encrypted(tx, message.thread_id)?;
            } else if is_readable(tx, message.thread_id)? {
                // Its text is not in `message`, and there is nothing to decrypt or to request.
                return Ok(Arrival::Control(ControlReceived::default()));
            }
            let key = message_key(message.thread_id, message.id);
            if let Some(record) = tx.get::<Record>(HISTORY, &key)? {
                // An earlier release stored a placeholder for it.
                if is_control(message) && !record.has_text() && !record.waits() {
                    return self.hide_control(tx, &record).map(|()| Arrival::Control(ControlReceived::default()));
                }
                return self.seen_again(tx, record, message).map(Arrival::Message);
            }
            if tx.get::<AtRow>(CONTROL, &key)?.is_some() || tx.get::<Record>(LOST_CONTROL, &key)?.is_some() {
                return Ok(Arrival::Control(ControlReceived::default()));
            }
            #[cfg(feature = "os")]
            if let Some(deletion) = super::deleted_for_me::deletion_of(tx, &key)? {
                if deletion.has_arrived {
                    return Ok(Arrival::Control(ControlReceived::default()));
                }
                let arrival = self.first_seen(tx, message, files)?;
                return self.erase_arrival(tx, arrival);
            }
            self.first_seen(tx, message, files)
        })
    }

    /// Like [`KeyStore::receive`], for callers that ignore control messages. For those, it returns an empty record of
    /// the kind [`RecordKind::Absent`], with `is_new` set to `false`.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn take(&self, message: &Message) -> Result<Received, StoreError> {
        match self.receive(message)? {
            Arrival::Message(received) => Ok(received),
            Arrival::Control(control) => {
                let record = record_of(message, Read::of(RecordKind::Absent, ""));
                Ok(Received { record, is_new: false, news: control.news })
            }
        }
    }

    /// Stores a message that was fetched from a thread's history, if it is unencrypted and this device lacks it.
    /// Returns `None` otherwise. Encrypted messages are skipped, because they must be decrypted in replay order.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn receive_plain(&self, message: &Message) -> Result<Option<Record>, StoreError> {
        let is_readable = message.ciphertext.as_ref().is_some_and(|ciphertext| !is_encrypted(ciphertext));
        if !is_readable || self.record(message.thread_id, message.id)?.is_some() {
            return Ok(None);
        }
        match self.receive(message)? {
            Arrival::Message(received) => Ok(Some(received.record).filter(|_| received.is_new)),
            Arrival::Control(_) => Ok(None),
        }
    }

    fn seen_again(&self, tx: &mut Tx<'_>, mut record: Record, message: &Message) -> Result<Received, StoreError> {
        let edited = message.edited_at.as_deref().unwrap_or_default();
        let reactions = reactions_of(message);
        if record.reactions != reactions {
            record.reactions = reactions;
            put_record(tx, &record)?;
        }
        if message.deleted {
            return self.put_gone(tx, record, RecordKind::Deleted);
        }
        if !edited.is_empty() && edited != record.edited_at {
            return self.apply_edit(tx, record, message.ciphertext.as_ref(), edited);
        }
        Ok(Received { record, is_new: false, news: Vec::new() })
    }

    fn first_seen(&self, tx: &mut Tx<'_>, message: &Message, files: Vec<MessageFile>) -> Result<Arrival, StoreError> {
        let number = ClientSeq(message.client_seq);
        let place = Place {
            thread: message.thread_id,
            id: message.id,
            sender: &message.sender_id,
            device: &message.sender_device_id,
            number,
            edited: message.edited_at.is_some(),
            original: true,
            backup: &[],
        };
        let own = message.sender_id == self.user && message.sender_device_id == self.device;
        let sent = if own && !message.deleted { sent_here(tx, &place)? } else { None };
        let mut read = match (sent, &message.ciphertext) {
            _ if message.deleted => Read::of(RecordKind::Deleted, ""),
            // Another of the user's devices may have edited the message before this one learned that it was sent.
            (Some(sent), ciphertext) if !place.edited || !ciphertext.as_deref().is_some_and(is_encrypted) => sent,
            (_, Some(ciphertext)) => self.read(tx, ciphertext, &place, self.in_replay.load(Ordering::Relaxed))?,
            (_, None) => Read::of(RecordKind::Absent, ""),
        };
        if own {
            tx.delete(OUTBOX, &outgoing_key(number))?;
            take_discarded(tx, number)?;
        }
        // The server exempts control messages from a group's rule on posting, so their text is never shown.
        if is_control(message) && read.kind != RecordKind::Unreadable {
            read.control.get_or_insert_default();
        }
        let (control, author, news) = (read.control.take(), read.author.take(), std::mem::take(&mut read.news));
        if read.kind == RecordKind::Plain {
            read.files = within_bounds(files);
        }
        let (reply_to, files) = (read.reply_to, std::mem::take(&mut read.files));
        let record = record_of(message, read);
        if let Some(control) = control {
            return self.take_control(tx, &record, (control, author), news).map(Arrival::Control);
        }
        if is_control(message) {
            self.hide_control(tx, &record)?;
            if !record.waits() {
                return Ok(Arrival::Control(ControlReceived { news, ..ControlReceived::default() }));
            }
        }
        if record.kind == RecordKind::Encrypted {
            // This also covers a message that was sent from here or first seen in an edited version.
            tx.put(NUMBERS, &record.number_key(), &NumberRow { id: record.id, is_copy: false })?;
        }
        let key = message_key(record.thread, record.id);
        put_record(tx, &record)?;
        keep_beside(tx, &key, reply_to, files)?;
        self.note_missing(tx, &record)?;
        Ok(Arrival::Message(Received { record, is_new: true, news }))
    }

    /// Whether a message is still in this device's outbox. Only the response to its send may then store it.
    pub(super) fn is_queued(&self, tx: &Tx<'_>, record: &Record) -> Result<bool, StoreError> {
        let is_own = record.sender == self.user && record.sender_device == self.device;
        Ok(is_own && tx.get::<OutgoingRow>(OUTBOX, &outgoing_key(record.number))?.is_some())
    }

    /// Decrypts and applies an edit. Returns `None` if the message is not stored.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn edited(&self, frame: &EditFrame) -> Result<Option<Received>, StoreError> {
        self.store.write(|tx| match tx.get::<Record>(HISTORY, &message_key(frame.thread_id, frame.id))? {
            Some(record) => self.apply_edit(tx, record, frame.ciphertext.as_ref(), &frame.edited_at).map(Some),
            None => Ok(None),
        })
    }

    fn apply_edit(
        &self,
        tx: &mut Tx<'_>,
        mut record: Record,
        ciphertext: Option<&Bytes>,
        edited_at: &str,
    ) -> Result<Received, StoreError> {
        let hash = hash_of(ciphertext);
        let key = message_key(record.thread, record.id);
        // Any intermediary, including the cluster, can write an unencrypted edit.
        let is_forgeable = record.kind != RecordKind::Plain && ciphertext.is_some_and(|bytes| !is_encrypted(bytes));
        let is_applied = record.hash == hash && record.edited_at == edited_at;
        // A restore can provide a later version than the replay has reached.
        let is_earlier = edited_at < record.edited_at.as_str();
        if record.is_gone() || is_forgeable || is_applied || is_earlier || is_readable(tx, record.thread)? {
            return Ok(Received { record, is_new: false, news: Vec::new() });
        }
        let own = record.sender == self.user && record.sender_device == self.device;
        // An edit from before this device existed must not erase a text that it obtained from the backup or by a resend.
        let is_current = record.edited_at == edited_at;
        let keeps_text = record.kind == RecordKind::Encrypted
            && (is_current || tx.get::<NumberRow>(NUMBERS, &record.number_key())?.is_none_or(|row| row.is_copy));
        let unconfirmed = if is_current || ciphertext.is_some() { None } else { take_unconfirmed(tx, &key)? };
        let read = match ciphertext {
            // This device made the edit, and has not received the response.
            None if unconfirmed.is_some() => Read::of(RecordKind::Encrypted, unconfirmed.unwrap_or_default()),
            // This device made the edit. If it has lost the text since, the backup device has it.
            None if own && record.has_text() && look_up_later(tx, &key, edited_at)? => {
                return Ok(Received { record, is_new: false, news: Vec::new() });
            }
            None if own => Read::of(record.kind, &record.text),
            None => Read::of(RecordKind::Absent, ""),
            Some(_) if record.hash == hash => Read::of(record.kind, &record.text),
            Some(ciphertext) => {
                let place = Place::of(&record, true, false);
                let read = self.read(tx, ciphertext, &place, self.in_replay.load(Ordering::Relaxed))?;
                if read.is_outdated {
                    return Ok(Received { record, is_new: false, news: read.news });
                }
                // It says what it said until the edit is opened.
                if read.waits() && !keeps_text { Read::of(record.kind, &record.text) } else { read }
            }
        };
        if keeps_text && read.kind != RecordKind::Encrypted {
            if !is_current {
                await_edit(tx, &key, edited_at)?;
            }
            return Ok(Received { record, is_new: false, news: read.news });
        }
        // The files of an unencrypted message must not become part of an encrypted one.
        if record.kind == RecordKind::Plain && read.kind != RecordKind::Plain {
            tx.delete(FILES, &message_key(record.thread, record.id))?;
        }
        #[cfg(feature = "os")]
        super::event_log::announce_if_recovered(tx, &record, read.kind)?;
        keep_version(tx, &record, edited_at)?;
        (record.kind, record.text, record.hash) = (read.kind, read.text, hash);
        edited_at.clone_into(&mut record.edited_at);
        self.note_missing(tx, &record)?;
        // A device that could not read the message itself has them from here.
        keep_beside(tx, &message_key(record.thread, record.id), read.reply_to, read.files)?;
        put(tx, record, read.news)
    }

    /// Stores the new text of a message that this device edited, because the `edit` frame has no ciphertext for the
    /// editing device. `edited_at` is the time in the server's response. Returns `None` if the message is not stored.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn edited_here(
        &self,
        thread: ThreadId,
        id: MessageId,
        text: &str,
        edited_at: &str,
    ) -> Result<Option<Record>, StoreError> {
        self.store.write(|tx| {
            let key = message_key(thread, id);
            take_unconfirmed(tx, &key)?;
            let Some(mut record) = tx.get::<Record>(HISTORY, &key)? else { return Ok(None) };
            // The answer may come after news of what happened since; times are written alike, and so compare as text.
            if record.is_gone() || record.edited_at.as_str() > edited_at {
                return Ok(Some(record));
            }
            keep_version(tx, &record, edited_at)?;
            (record.kind, record.text) = (RecordKind::Encrypted, text.to_owned());
            (record.hash, record.edited_at) = (hash_of(None), edited_at.to_owned());
            put_record(tx, &record)?;
            self.note_missing(tx, &record)?;
            Ok(Some(record))
        })
    }

    /// Applies a deletion, which erases the message's text, attachments and reactions from the store. Returns `None` if
    /// the message is not stored.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn deleted(&self, frame: &DeleteFrame) -> Result<Option<Received>, StoreError> {
        let kind = if frame.reason == "expired" { RecordKind::Expired } else { RecordKind::Deleted };
        self.store.write(|tx| match tx.get::<Record>(HISTORY, &message_key(frame.thread_id, frame.id))? {
            Some(record) => self.put_gone(tx, record, kind).map(Some),
            None => discard_if_carried(tx, frame.thread_id, frame.id).map(|()| None),
        })
    }

    pub(super) fn put_gone(&self, tx: &mut Tx<'_>, record: Record, kind: RecordKind) -> Result<Received, StoreError> {
        // In a store of an earlier release, this may be the only evidence that the thread is encrypted.
        if record.kind == RecordKind::Encrypted {
            pin_encrypted(tx, record.thread)?;
        }
        #[cfg(feature = "os")]
        super::readable::erase_extras(tx, &record)?;
        let record = Record { kind, text: String::new(), reactions: Vec::new(), hash: Bytes::new(), ..record };
        self.note_missing(tx, &record)?;
        trim_versions(tx, &record, 0)?;
        take_unconfirmed(tx, &message_key(record.thread, record.id))?;
        // With the keys in it, which opened what the cluster may still have.
        tx.delete(FILES, &message_key(record.thread, record.id))?;
        put(tx, record, Vec::new())
    }

    /// Adds or removes a reaction. Returns `None` if the message is not stored or nothing changed.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn reacted(&self, frame: &ReactionFrame) -> Result<Option<Received>, StoreError> {
        self.store.write(|tx| {
            let Some(mut record) = tx.get::<Record>(HISTORY, &message_key(frame.thread_id, frame.id))? else {
                return Ok(None);
            };
            let reaction = RecordReaction { emoji: frame.emoji.clone(), by: frame.by.clone() };
            let place = record.reactions.iter().position(|known| *known == reaction);
            match (frame.op == "added", place) {
                (true, None) if record.reactions.len() < REACTIONS_MAX => record.reactions.push(reaction),
                (false, Some(at)) => drop(record.reactions.remove(at)),
                _ => return Ok(None),
            }
            put(tx, record, Vec::new()).map(Some)
        })
    }
}

fn is_control(message: &Message) -> bool {
    message.content_type == messenger_proto::envelope::CONTROL
}

pub(crate) fn reactions_of(message: &Message) -> Vec<RecordReaction> {
    let reactions = message.reactions.iter().flat_map(|reaction| {
        let by = reaction.by.iter().filter_map(|user| UserId::new(user).ok());
        by.map(|by| RecordReaction { emoji: reaction.emoji.clone(), by })
    });
    reactions.take(REACTIONS_MAX).collect()
}

/// Returns a message of this device that is queued or was discarded, and records whom it was for; `None` if there is none.
fn sent_here(tx: &mut Tx<'_>, place: &Place<'_>) -> Result<Option<Read>, StoreError> {
    let waiting: Option<OutgoingRow> = tx.get(OUTBOX, &outgoing_key(place.number))?;
    let Some(row) = waiting.or(take_discarded(tx, place.number)?).filter(|row| row.thread == place.thread) else {
        return Ok(None);
    };
    let control = (!row.control.is_empty()).then(Control::default);
    // One that an older program has sealed names nobody.
    if control.is_none() && !row.members.is_empty() {
        let recipients = RecipientsRow { users: row.members, sent_at: now(), resent: 0 };
        tx.put(RECIPIENTS, &message_key(place.thread, place.id), &recipients)?;
    }
    let (reply_to, files) = (row.reply_to, row.files);
    Ok(Some(Read { control, reply_to, files, ..Read::of(RecordKind::Encrypted, row.text) }))
}

/// A message as it is kept.
pub(super) fn record_of(message: &Message, read: Read) -> Record {
    Record {
        id: message.id,
        thread: message.thread_id,
        seq: message.seq,
        sender: message.sender_id.clone(),
        sender_device: message.sender_device_id.clone(),
        number: ClientSeq(message.client_seq),
        created_at: message.created_at.clone(),
        kind: read.kind,
        text: read.text,
        edited_at: message.edited_at.clone().unwrap_or_default(),
        reactions: reactions_of(message),
        hash: hash_of(message.ciphertext.as_ref()),
    }
}

fn put(tx: &mut Tx<'_>, record: Record, news: Vec<News>) -> Result<Received, StoreError> {
    put_record(tx, &record)?;
    Ok(Received { record, is_new: false, news })
}

pub(super) fn hash_of(ciphertext: Option<&Bytes>) -> Bytes {
    ciphertext.map_or_else(Bytes::new, |ciphertext| Bytes::copy_from_slice(&Sha256::digest(ciphertext)))
}
