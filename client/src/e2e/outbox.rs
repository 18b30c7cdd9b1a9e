//! Outbox of a device: messages that wait to be encrypted and sent.
//!
//! Owns: messages that wait, their numbers, and sealing them: with one envelope per device, or with a group key.
//! Must not know: connections, and which devices there are.
//! Invariants: a message that was taken is there until it is committed or refused for good, over restarts too; it is
//! sent again byte by byte under one key, and under another key once its envelopes are others; a ciphertext is on disk
//! with the ratchet that made it before anyone sees it.

use super::directory::Roster;
use super::envelopes::{Recipient, control_for};
use super::group_outbox;
use super::history::beside;
use super::key_store::{KeyStore, now};
use super::payload::{Payload, TEXT_MAX, VERSION, for_others};
use super::rows::{ACCOUNT, AccountRow, ONLY, OUTBOX, OutgoingRow, message_key, outgoing_key};
use super::thread_kinds::pin_encrypted;
use crate::devices::{Device, Envelope};
use crate::files::{Files, MessageFile, length};
use crate::group_endpoints::Shared;
use crate::model::{Content, Draft, Readers};
use crate::store::{StoreError, Table, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, MessageId, Millis, ThreadId, UserId};
use std::collections::BTreeSet;

/// By number: messages that were discarded after they were encrypted. The server may have accepted one, and this device receives no
/// envelope for it.
const DISCARDED: Table = Table::new("discarded");
/// A discarded message is deleted by the first replay that ends more than this long after the discard.
const DISCARDED_KEPT_MS: u64 = 60 * 60 * 1_000;

messenger_proto::wire_struct! {
    /// See [`DISCARDED`].
    struct DiscardedRow { 1 => at: Millis, 2 => message: OutgoingRow }
}

/// A message in the outbox.
#[derive(Debug, Clone)]
pub struct Outgoing {
    /// The message's sequence number on this device. Messages that were queued later have higher numbers.
    pub number: ClientSeq,
    /// The thread to send it to.
    pub thread: ThreadId,
    /// The text.
    pub text: String,
    /// The encrypted message, if it has been encrypted with an envelope for every device.
    pub draft: Option<Draft>,
}

/// Why a message could not be queued or encrypted.
#[derive(Debug, thiserror::Error)]
pub enum SealError {
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The message is too long, or too long to encrypt separately for this number of devices.
    #[error("{}", too_long(*.0))]
    TooLong(usize),
    /// There is no session with a device, so its prekey bundle must be fetched first. The values are the user id and
    /// the device id.
    #[error("the keys of {0}'s device {1} are missing")]
    NoSession(String, String),
    /// The message is no longer in the outbox.
    #[error("the message was already sent")]
    NotWaiting,
}

fn too_long(devices: usize) -> String {
    if devices <= 1 {
        return format!("the message is too long: the limit is {TEXT_MAX} bytes");
    }
    format!("the message is too long to encrypt separately for {devices} devices")
}

/// Whom a message is encrypted for, and how.
#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    /// An envelope for each device. `members` includes users without a device, whose first device may request the message.
    Devices { members: &'a [UserId], devices: &'a [(UserId, Device)], allow_mismatch: bool },
    /// One ciphertext for the thread's device list. A control message adds an envelope for each device that it addresses.
    List(&'a Roster),
}

impl OutgoingRow {
    /// A message that is not encrypted yet.
    pub(super) fn new(thread: ThreadId, text: &str) -> Self {
        Self {
            thread,
            text: text.to_owned(),
            key: String::new(),
            envelopes: Vec::new(),
            allow_mismatch: false,
            members: Vec::new(),
            control: Vec::new(),
            typed: false,
            reply_to: None,
            files: Vec::new(),
            shared: Bytes::new(),
            device_list: String::new(),
        }
    }

    fn unseal(&mut self) {
        (self.key, self.envelopes, self.shared) = (String::new(), Vec::new(), Bytes::new());
    }

    /// The content of a message that was sealed for a device list.
    pub(super) fn shared(&self) -> Option<Shared> {
        (!self.shared.is_empty()).then(|| Shared {
            ciphertext: self.shared.clone(),
            envelopes: self.envelopes.iter().map(Envelope::from).collect(),
            version: self.device_list.clone(),
            readers: self.readers(),
        })
    }

    pub(super) fn readers(&self) -> Readers {
        if self.typed { Readers::Devices } else { Readers::People }
    }
}

pub(super) fn read(number: ClientSeq, row: OutgoingRow) -> Outgoing {
    let draft = (!row.key.is_empty() && row.shared.is_empty()).then(|| Draft {
        key: row.key.clone(),
        allow_mismatch: row.allow_mismatch,
        ..Draft::of_envelopes(number, row.envelopes.iter().map(Envelope::from).collect())
    });
    Outgoing { number, thread: row.thread, text: row.text, draft }
}

/// Numbers must differ within thread and device, also when the store was lost: the clock gives them, in microseconds.
pub(super) fn next_number(tx: &mut Tx<'_>) -> Result<ClientSeq, StoreError> {
    let mut row = tx.get::<AccountRow>(ACCOUNT, ONLY)?.ok_or(StoreError::Damaged("the keys are missing"))?;
    let clock = now().0.saturating_mul(1_000).min(ClientSeq::MAX);
    row.last_number = ClientSeq(clock.max(row.last_number.0 + 1));
    tx.put(ACCOUNT, ONLY, &row)?;
    Ok(row.last_number)
}

/// Queues a message for encryption, and pins its thread as encrypted.
pub(super) fn enqueue(
    tx: &mut Tx<'_>,
    thread: ThreadId,
    text: &str,
    reply_to: Option<MessageId>,
    files: &Files,
) -> Result<ClientSeq, SealError> {
    if text.len() + length(files) > TEXT_MAX {
        return Err(SealError::TooLong(1));
    }
    pin_encrypted(tx, thread)?;
    let number = next_number(tx)?;
    let row = OutgoingRow { reply_to, files: files.to_vec(), ..OutgoingRow::new(thread, text) };
    tx.put(OUTBOX, &outgoing_key(number), &row)?;
    Ok(number)
}

/// Discards the ciphertexts of all queued messages. A message keeps its number, so the cluster recognizes one that it has committed.
pub(super) fn unseal_all(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    for (key, mut row) in tx.with_prefix::<OutgoingRow>(OUTBOX, b"")? {
        if !row.key.is_empty() {
            row.unseal();
            tx.put(OUTBOX, &key, &row)?;
        }
    }
    Ok(())
}

/// Removes a message from the outbox, and keeps it in [`DISCARDED`] if it may have been sent.
pub(super) fn discard(tx: &mut Tx<'_>, number: ClientSeq) -> Result<(), StoreError> {
    let key = outgoing_key(number);
    // Unlike the ciphertext, `members` is still set after a change of history.
    let may_be_sent = |row: &OutgoingRow| row.control.is_empty() && !(row.key.is_empty() && row.members.is_empty());
    if let Some(message) = tx.get::<OutgoingRow>(OUTBOX, &key)?.filter(may_be_sent) {
        tx.put(DISCARDED, &key, &DiscardedRow { at: now(), message })?;
    }
    tx.delete(OUTBOX, &key)
}

/// Removes and returns a discarded message.
pub(super) fn take_discarded(tx: &mut Tx<'_>, number: ClientSeq) -> Result<Option<OutgoingRow>, StoreError> {
    let key = outgoing_key(number);
    let Some(row) = tx.get::<DiscardedRow>(DISCARDED, &key)? else { return Ok(None) };
    tx.delete(DISCARDED, &key).map(|()| Some(row.message))
}

/// Deletes the discarded messages that the server has not accepted. Call it at the end of a replay.
pub(super) fn forget_old_discarded(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    for (key, row) in tx.with_prefix::<DiscardedRow>(DISCARDED, b"")? {
        if now().0.saturating_sub(row.at.0) > DISCARDED_KEPT_MS {
            tx.delete(DISCARDED, &key)?;
        }
    }
    Ok(())
}

impl KeyStore {
    /// Adds a message to the outbox and returns its number. Send it with [`E2e::deliver`](super::E2e::deliver).
    ///
    /// # Errors
    /// Returns [`SealError::TooLong`] if the text exceeds [`TEXT_MAX`], or [`SealError::Store`] if the store fails.
    pub fn queue(&self, thread: ThreadId, text: &str) -> Result<ClientSeq, SealError> {
        self.queue_reply(thread, text, None)
    }

    /// Like [`KeyStore::queue`], for a reply. The id in `reply_to` is encrypted with the text.
    ///
    /// # Errors
    /// The same as for [`KeyStore::queue`].
    pub fn queue_reply(
        &self,
        thread: ThreadId,
        text: &str,
        reply_to: Option<MessageId>,
    ) -> Result<ClientSeq, SealError> {
        self.queue_files(thread, text, reply_to, &Files::default())
    }

    /// Like [`KeyStore::queue_reply`], with files that have already been uploaded. The text is their caption, and may
    /// be empty.
    ///
    /// # Errors
    /// The same as for [`KeyStore::queue`]. The metadata of the files counts toward the length limit.
    pub fn queue_files(
        &self,
        thread: ThreadId,
        text: &str,
        reply_to: Option<MessageId>,
        files: &Files,
    ) -> Result<ClientSeq, SealError> {
        self.store.write(|tx| enqueue(tx, thread, text, reply_to, files))
    }

    /// Returns the queued messages of all encrypted threads, oldest first. Control messages are excluded.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn waiting(&self) -> Result<Vec<Outgoing>, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<OutgoingRow>(OUTBOX, b""))?;
        let number = |key: &[u8]| key.try_into().map(u64::from_be_bytes).ok().map(ClientSeq);
        let written = rows.into_iter().filter(|(_, row)| row.control.is_empty());
        Ok(written.filter_map(|(key, row)| Some(read(number(&key)?, row))).collect())
    }

    /// Returns the id of the message that a queued message replies to, if any.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn outgoing_reply_to(&self, number: ClientSeq) -> Result<Option<MessageId>, StoreError> {
        let row: Option<OutgoingRow> = self.store.read(|view| view.get(OUTBOX, &outgoing_key(number)))?;
        Ok(row.and_then(|row| row.reply_to))
    }

    /// Returns the attachments of a queued message.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn outgoing_files(&self, number: ClientSeq) -> Result<Vec<MessageFile>, StoreError> {
        let row: Option<OutgoingRow> = self.store.read(|view| view.get(OUTBOX, &outgoing_key(number)))?;
        Ok(row.map_or_else(Vec::new, |row| row.files))
    }

    /// Returns a queued message, or `None` if it is not in the outbox.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn outgoing(&self, number: ClientSeq) -> Result<Option<Outgoing>, StoreError> {
        let row: Option<OutgoingRow> = self.store.read(|view| view.get(OUTBOX, &outgoing_key(number)))?;
        Ok(row.map(|row| read(number, row)))
    }

    pub(super) fn outgoing_row(&self, number: ClientSeq) -> Result<Option<OutgoingRow>, StoreError> {
        self.store.read(|view| view.get(OUTBOX, &outgoing_key(number)))
    }

    /// Moves a queued message to another thread. The cluster must have rejected any ciphertext of it.
    pub(super) fn redirect(&self, number: ClientSeq, thread: ThreadId) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let Some(mut row) = tx.get::<OutgoingRow>(OUTBOX, &outgoing_key(number))? else { return Ok(()) };
            row.unseal();
            tx.put(OUTBOX, &outgoing_key(number), &OutgoingRow { thread, ..row })
        })
    }

    /// Removes a message from the outbox. If a send was already attempted, the message may still be delivered, and
    /// is then stored with its text.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn give_up(&self, number: ClientSeq) -> Result<(), StoreError> {
        self.store.write(|tx| discard(tx, number))
    }

    /// Encrypts a queued message with an envelope for each of `devices` except this one. `allow_mismatch` sets
    /// [`Draft::allow_mismatch`].
    ///
    /// Call it again for the same message only after the cluster has rejected the previous draft, because each draft
    /// has a new idempotency key. Envelopes for devices whose keys have not changed are reused.
    ///
    /// # Errors
    /// Returns [`SealError`] if the message is not queued or is too long, a session is missing, or the store fails.
    pub fn seal(
        &self,
        number: ClientSeq,
        devices: &[(UserId, Device)],
        allow_mismatch: bool,
    ) -> Result<Draft, SealError> {
        let members: BTreeSet<UserId> = devices.iter().map(|(user, _)| user.clone()).collect();
        let members = &members.into_iter().collect::<Vec<_>>();
        let row = self.seal_for(number, Target::Devices { members, devices, allow_mismatch })?;
        read(number, row).draft.ok_or(SealError::NotWaiting)
    }

    /// Seals a message and returns its row.
    pub(super) fn seal_for(&self, number: ClientSeq, target: Target<'_>) -> Result<OutgoingRow, SealError> {
        match self.seal_once(number, target, false) {
            // If the envelopes are too large, the files' previews are left out.
            Err(SealError::TooLong(_)) if self.outgoing_files(number)?.iter().any(|file| !file.preview.is_empty()) => {
                self.seal_once(number, target, true)
            }
            sealed => sealed,
        }
    }

    fn seal_once(
        &self,
        number: ClientSeq,
        target: Target<'_>,
        without_previews: bool,
    ) -> Result<OutgoingRow, SealError> {
        self.store.write(|tx| {
            let mut row: OutgoingRow = tx.get(OUTBOX, &outgoing_key(number))?.ok_or(SealError::NotWaiting)?;
            if without_previews {
                row.files.iter_mut().for_each(|file| file.preview.clear());
            }
            let payload = Payload {
                reply_to: row.reply_to,
                files: row.files.clone(),
                ..self.payload(row.thread, number, &row.text)
            };
            row.typed = !row.control.is_empty();
            let devices = match target {
                Target::Devices { members, devices, allow_mismatch } => {
                    (row.members, row.allow_mismatch, row.shared) = (members.to_vec(), allow_mismatch, Bytes::new());
                    devices.to_vec()
                }
                Target::List(roster) => {
                    row.shared = if row.typed { for_others() } else { group_outbox::encrypt(tx, roster, &payload)? };
                    // A blocker may still be sent the message again after the block has ended.
                    row.members = [&roster.members[..], &roster.blockers].concat();
                    row.device_list.clone_from(&roster.version);
                    let is_addressed = |(user, device): &&(UserId, Device)| {
                        row.control.iter().any(|part| part.user == *user && part.device == device.device_id)
                    };
                    roster.devices.iter().filter(is_addressed).cloned().collect()
                }
            };
            let control = |to: &Recipient<'_>| row.typed.then(|| control_for(&row.control, to));
            let envelopes = self
                .envelopes(tx, &devices, &row.envelopes, &|to| Payload { control: control(to), ..payload.clone() })?;
            (row.envelopes, row.key) = (envelopes, crate::fresh_key());
            tx.put(OUTBOX, &outgoing_key(number), &row)?;
            Ok(row)
        })
    }

    /// Encrypts the new text of one of the user's messages, with an envelope for each device.
    ///
    /// # Errors
    /// Returns [`SealError`] if the text is too long, a session is missing, or the store fails.
    pub fn seal_edit(
        &self,
        thread: ThreadId,
        message: MessageId,
        text: &str,
        devices: &[(UserId, Device)],
    ) -> Result<Content, SealError> {
        self.store.write(|tx| {
            let payload = self.edit_payload(tx, thread, message, text)?;
            let rows = self.envelopes(tx, devices, &[], &|_| payload.clone())?;
            Ok(Content::Envelopes(rows.iter().map(Envelope::from).collect()))
        })
    }

    /// The same with the thread's group key.
    pub(super) fn seal_group_edit(
        &self,
        thread: ThreadId,
        message: MessageId,
        text: &str,
        roster: &Roster,
    ) -> Result<Shared, SealError> {
        self.store.write(|tx| {
            let payload = self.edit_payload(tx, thread, message, text)?;
            let ciphertext = group_outbox::encrypt(tx, roster, &payload)?;
            Ok(Shared { ciphertext, envelopes: Vec::new(), version: roster.version.clone(), readers: Readers::People })
        })
    }

    fn edit_payload(
        &self,
        tx: &mut Tx<'_>,
        thread: ThreadId,
        message: MessageId,
        text: &str,
    ) -> Result<Payload, StoreError> {
        // These are included for devices that could not read the original.
        let (reply_to, files) = beside(tx, &message_key(thread, message))?;
        Ok(Payload { edits: Some(message), reply_to, files, ..self.payload(thread, next_number(tx)?, text) })
    }

    /// A payload as a group message has it: without identities, and with its sender in place of a recipient.
    pub(super) fn payload(&self, thread: ThreadId, client_seq: ClientSeq, text: &str) -> Payload {
        Payload {
            version: VERSION,
            thread,
            sender: self.user.clone(),
            sender_device: self.device.clone(),
            recipient: self.user.clone(),
            recipient_device: self.device.clone(),
            client_seq,
            edits: None,
            text: text.to_owned(),
            sender_identity: Bytes::new(),
            sender_registration: 0,
            recipient_identity: Bytes::new(),
            control: None,
            reply_to: None,
            files: Vec::new(),
            attestation: Bytes::new(),
        }
    }
}
