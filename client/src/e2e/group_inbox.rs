//! The group keys that this device decrypts with, and messages that arrived before their key.
//!
//! Owns: storing keys, decrypting group messages, and fetching key messages that this device missed.
//! Must not know: who is given a key, or how a message is shown.
//! Invariants: a key belongs to the thread and the device that delivered it over a pairwise session, so no member can present a
//! message as another's. A key and the messages that it makes readable are stored in one write.

use super::backup::put_record;
use super::client::{E2e, E2eError};
use super::decrypt::{Decrypted, Place};
use super::group_outbox::KEY_MESSAGES_MAX;
use super::history::keep_beside;
use super::inbox::{Arrival, hash_of};
use super::key_store::{KeyStore, now};
use super::missing::unread_record;
use super::payload::GroupMessage;
use super::reading::Read;
use super::rows::{
    AtRow, CONTROL, GROUP_KEYS, HISTORY, KEYLESS, Record, RecordKind, message_key, message_of, peers_of,
};
use super::trust::Author;
use crate::call::Caller;
use crate::devices::DeviceRef;
use crate::endpoints;
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, MessageId, Millis, ThreadId, UserId};
use std::collections::BTreeSet;
use vodozemac::megolm::{ExportedSessionKey, InboundGroupSession, MegolmMessage, SessionConfig};

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// A key is deleted when its sender delivers another one at least this much later. A sender uses a key for up to seven days.
const KEY_KEPT_MS: u64 = 30 * DAY_MS;
/// How long a message waits for its key.
const KEYLESS_KEPT_MS: u64 = 7 * DAY_MS;
/// The number of key messages that one call fetches.
const FETCHED_MAX: usize = 256;
/// The length of a Megolm session id.
const KEY_ID_LENGTH: usize = 43;

messenger_proto::wire_struct! {
    /// See [`GROUP_KEYS`].
    struct GroupKeyRow {
        1 => exported: Bytes,
        2 => device: DeviceId,
        3 => received_at: Millis,
        /// The device's identity when it delivered the key.
        4 => identity: Bytes,
        5 => account_key: Bytes,
    }
}

messenger_proto::wire_struct! {
    /// See [`KEYLESS`].
    struct KeylessRow {
        1 => ciphertext: Bytes,
        /// As in [`Place`].
        2 => edited: bool,
        3 => original: bool,
        /// The key messages that this device had not seen.
        4 => key_messages: Vec<MessageId>,
        5 => since: Millis,
    }
}

fn key_of(thread: ThreadId, sender: &UserId, key_id: &str) -> Vec<u8> {
    [&thread.0[..], &peers_of(sender), key_id.as_bytes()].concat()
}

fn import(exported: &[u8]) -> Option<InboundGroupSession> {
    ExportedSessionKey::from_bytes(exported)
        .ok()
        .map(|key| InboundGroupSession::import(&key, SessionConfig::version_1()))
}

/// Stores a key that a device delivered in a thread, and returns the key of its row; `None` if it is malformed or already known.
pub(super) fn store_key(
    tx: &mut Tx<'_>,
    thread: ThreadId,
    Author { whose: from, identity, account_key }: &Author,
    exported: &Bytes,
) -> Result<Option<Vec<u8>>, StoreError> {
    let Some(session) = import(exported) else { return Ok(None) };
    let key = key_of(thread, &from.user_id, &session.session_id());
    if let Some(row) = tx.get::<GroupKeyRow>(GROUP_KEYS, &key)? {
        let is_earlier =
            import(&row.exported).is_none_or(|known| session.first_known_index() < known.first_known_index());
        if !is_earlier || row.device != from.device_id {
            return Ok(None);
        }
    }
    tx.put(
        GROUP_KEYS,
        &key,
        &GroupKeyRow {
            exported: exported.clone(),
            device: from.device_id.clone(),
            received_at: now(),
            identity: identity.clone(),
            account_key: account_key.clone(),
        },
    )?;
    Ok(Some(key))
}

/// Deletes the old keys of a sender who has delivered a new one.
pub(super) fn forget_old_keys(tx: &mut Tx<'_>, thread: ThreadId, sender: &UserId) -> Result<(), StoreError> {
    for (key, row) in tx.with_prefix::<GroupKeyRow>(GROUP_KEYS, &key_of(thread, sender, ""))? {
        if now().0.saturating_sub(row.received_at.0) > KEY_KEPT_MS {
            tx.delete(GROUP_KEYS, &key)?;
        }
    }
    Ok(())
}

/// Decrypts a group message, or returns the state to record for it.
pub(super) fn decrypt(
    tx: &mut Tx<'_>,
    ciphertext: &Bytes,
    message: &GroupMessage,
    place: &Place<'_>,
) -> Result<Result<Decrypted, Read>, StoreError> {
    let body = MegolmMessage::from_bytes(&message.body).ok().filter(|_| message.key_id.len() == KEY_ID_LENGTH);
    let Some(body) = body else { return Ok(Err(Read::unreadable("the message is malformed", Vec::new()))) };
    let key = key_of(place.thread, place.sender, &message.key_id);
    if let Some(row) = tx.get::<GroupKeyRow>(GROUP_KEYS, &key)?
        && let Some(mut session) = import(&row.exported).filter(|key| key.first_known_index() <= body.message_index())
    {
        return Ok(match session.decrypt(&body) {
            // An edit may come from another of the sender's devices.
            Ok(_) if !place.edited && row.device != *place.device => {
                Err(Read::unreadable("the sending device does not match", Vec::new()))
            }
            Ok(read) => {
                let whose = DeviceRef { user_id: place.sender.clone(), device_id: row.device };
                let author = Author { whose, identity: row.identity, account_key: row.account_key };
                Ok(Decrypted { plaintext: read.plaintext, author, recipient: None, news: Vec::new() })
            }
            Err(_) => Err(Read::unreadable("the message's signature is invalid", Vec::new())),
        });
    }
    let (mut unseen, mut is_lost) = (Vec::new(), false);
    for id in message.key_messages.iter().take(KEY_MESSAGES_MAX) {
        let seen = message_key(place.thread, *id);
        if tx.get::<AtRow>(CONTROL, &seen)?.is_none() {
            // A key message that was read is not in the history.
            let record = unread_record(tx, &seen)?;
            is_lost |= record.is_some();
            unseen.extend(record.is_none_or(|record| record.waits()).then_some(*id));
        }
    }
    if !unseen.is_empty() && place.backup.is_empty() {
        let (ciphertext, edited, original) = (ciphertext.clone(), place.edited, place.original);
        let row = KeylessRow { ciphertext, edited, original, key_messages: unseen, since: now() };
        tx.put(KEYLESS, &[key, message_key(place.thread, place.id)].concat(), &row)?;
    }
    // Unless a key message was unreadable, the message was most likely sent before this device existed.
    Ok(Err(if is_lost {
        Read::unreadable("this device has no key for the message", Vec::new())
    } else {
        Read::of(RecordKind::Absent, "")
    }))
}

/// Stops waiting for keys that have not arrived in time. The messages can still be sent again by their senders.
pub(super) fn forget_old_keyless(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    for (key, row) in tx.with_prefix::<KeylessRow>(KEYLESS, b"")? {
        if now().0.saturating_sub(row.since.0) > KEYLESS_KEPT_MS {
            tx.delete(KEYLESS, &key)?;
        }
    }
    Ok(())
}

impl KeyStore {
    /// Reads the waiting messages whose rows start with `prefix` again. Returns those that became readable, before and after.
    pub(super) fn read_keyless(&self, tx: &mut Tx<'_>, prefix: &[u8]) -> Result<Vec<(Record, Record)>, StoreError> {
        let mut restored = Vec::new();
        for (key, row) in tx.with_prefix::<KeylessRow>(KEYLESS, prefix)? {
            tx.delete(KEYLESS, &key)?;
            let Some((thread, id)) = message_of(&key) else { continue };
            // The message may have been edited, deleted or sent again in the meantime.
            let is_waiting = |record: &Record| {
                matches!(record.kind, RecordKind::Unreadable | RecordKind::Absent)
                    && record.hash == hash_of(Some(&row.ciphertext))
            };
            let Some(before) = tx.get(HISTORY, &message_key(thread, id))?.filter(is_waiting) else { continue };
            let read = self.read(tx, &row.ciphertext, &Place::of(&before, row.edited, row.original), false)?;
            if read.is_outdated {
                continue;
            }
            let after = Record { kind: read.kind, text: read.text, ..before.clone() };
            put_record(tx, &after)?;
            keep_beside(tx, &message_key(thread, id), read.reply_to, read.files)?;
            self.note_missing(tx, &after)?;
            if after.kind == RecordKind::Encrypted {
                #[cfg(feature = "os")]
                super::event_log::announce_again(tx, thread, id)?;
                restored.push((before, after));
            }
        }
        Ok(restored)
    }
}

impl<C: Caller> E2e<C> {
    /// Fetches the key messages that stored messages are waiting for, as after a `gap`. Returns the sender of each and the
    /// result; messages that became readable are in [`ControlReceived::restored`](super::ControlReceived::restored). Call it before
    /// [`E2e::recover`]. It also looks for unreadable messages in the backup.
    ///
    /// # Errors
    /// [`E2eError`], if nothing was fetched. The next call fetches the rest.
    pub async fn fetch_keys(&self) -> Result<Vec<(DeviceRef, Arrival)>, E2eError> {
        let mut arrivals = self.fetch_key_messages().await?;
        match Box::pin(self.look_up_missing(&mut arrivals)).await {
            Err(error) if arrivals.is_empty() => Err(error),
            _ => Ok(arrivals),
        }
    }

    async fn fetch_key_messages(&self) -> Result<Vec<(DeviceRef, Arrival)>, E2eError> {
        let store = &self.key_store.store;
        let (mut arrivals, mut tried) = (Vec::new(), BTreeSet::new());
        for (key, row) in store.read(|view| view.with_prefix::<KeylessRow>(KEYLESS, b""))? {
            let Some((thread, _)) = message_of(&key) else { continue };
            for id in row.key_messages {
                let is_waiting = store.read(|view| view.get::<KeylessRow>(KEYLESS, &key))?.is_some();
                if !is_waiting || !tried.insert(message_key(thread, id)) {
                    continue;
                }
                if tried.len() > FETCHED_MAX {
                    return Ok(arrivals);
                }
                match endpoints::message(&self.caller, id).await {
                    Ok(message) if message.id == id && message.thread_id == thread => {
                        let arrival = self.key_store.receive(&message)?;
                        let from = DeviceRef { user_id: message.sender_id, device_id: message.sender_device_id };
                        arrivals.push((from, arrival));
                    }
                    Err(error) if error.retryable() && arrivals.is_empty() => return Err(error.into()),
                    Err(error) if error.retryable() => return Ok(arrivals),
                    // It was sent before this user joined, or while this user blocked its sender.
                    _ => {}
                }
            }
            // No key message is left to try, so only the sender can help. Reading again records whether a key was lost.
            store.write(|tx| self.key_store.read_keyless(tx, &key).and_then(|_| tx.delete(KEYLESS, &key)))?;
        }
        Ok(arrivals)
    }
}
