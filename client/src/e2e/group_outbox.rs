//! The group key that this device encrypts a thread's messages with (a Megolm session).
//!
//! Owns: creating and replacing the key, the messages that distribute it, and encrypting with it.
//! Must not know: the network, or how recipients are discovered.
//! Invariants: a device is recorded as a possible holder before its copy of the key leaves this device, even if the cluster then
//! rejects the message. The key encrypts only while every possible holder is still a recipient, and only after the cluster has
//! accepted a copy for every recipient. A copy decrypts no earlier message.

use super::directory::Roster;
use super::group_inbox::{forget_old_keys, store_key};
use super::key_store::{KeyStore, now};
use super::outbox::{SealError, next_number};
use super::payload::{Control, GroupMessage, Payload, for_others};
use super::rows::{KEY_HOLDERS, OWN_KEYS, PeerRow, peer_key};
use super::trust::Author;
use crate::devices::{Device, DeviceRef, Envelope};
use crate::group_endpoints::Shared;
use crate::model::Readers;
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, MessageId, Millis, ThreadId, UserId};
use messenger_proto::retention::KEY_MESSAGE_GRACE_MS;
use std::collections::BTreeSet;
use vodozemac::megolm::{GroupSession, InboundGroupSession, SessionConfig};

/// The key is replaced after this many messages.
const MESSAGES_MAX: u32 = 100;
/// The key is replaced after seven days, in milliseconds.
const AGE_MAX_MS: u64 = 7 * 24 * 60 * 60 * 1_000;
const _: () = assert!(AGE_MAX_MS < KEY_MESSAGE_GRACE_MS, "a maximum age must not erase a key that is in use");
/// The number of key messages that a group message names.
pub(super) const KEY_MESSAGES_MAX: usize = 16;
/// The number of envelopes in a key message, so that it fits in a request.
const ENVELOPES_MAX: usize = if cfg!(test) { 3 } else { 500 };

messenger_proto::wire_struct! {
    /// See [`OWN_KEYS`].
    pub(super) struct OwnKeyRow {
        1 => pickle: Bytes,
        2 => created_at: Millis,
        3 => key_messages: Vec<MessageId>,
    }
}

messenger_proto::wire_struct! {
    /// See [`KEY_HOLDERS`]. It is a separate row because it is large and rarely changes.
    #[derive(Default)]
    struct HoldersRow {
        1 => key_id: String,
        /// Everything that [`audience`] has returned for this key.
        2 => audience: Vec<Bytes>,
        /// The devices whose copy the cluster has accepted.
        3 => served: Vec<Bytes>,
    }
}

/// A control message that gives the group key to some devices.
pub(super) struct KeyMessage {
    pub(super) number: ClientSeq,
    pub(super) content: Shared,
    key_id: String,
    devices: Vec<Bytes>,
}

fn holder((user, device): &(UserId, Device)) -> Vec<u8> {
    [&peer_key(user, &device.device_id), &[0][..], &device.registration_id.to_be_bytes()].concat()
}

/// An entry for each member and each device. The key is replaced when an entry disappears. A member's entry includes whether this
/// user blocks them, so that a block has the same effect.
fn audience(roster: &Roster) -> BTreeSet<Vec<u8>> {
    let member = |user: &UserId| [user.as_str().as_bytes(), &[1 + u8::from(roster.blocked.contains(user))]].concat();
    roster.members.iter().map(member).chain(roster.devices.iter().map(holder)).collect()
}

/// The current key of a thread.
struct OwnKey {
    session: GroupSession,
    row: OwnKeyRow,
    holders: HoldersRow,
}

impl OwnKey {
    /// Returns the stored key, if it may still encrypt for these recipients.
    fn load(tx: &Tx<'_>, thread: ThreadId, audience: &BTreeSet<Vec<u8>>) -> Result<Option<Self>, StoreError> {
        let Some(row) = tx.get::<OwnKeyRow>(OWN_KEYS, &thread.0)? else { return Ok(None) };
        let holders: HoldersRow = tx.get(KEY_HOLDERS, &thread.0)?.unwrap_or_default();
        let pickle =
            crate::json::from_slice(&row.pickle).map_err(|_| StoreError::Damaged("a group key cannot be read"))?;
        let session = GroupSession::from_pickle(pickle);
        let is_usable = session.message_index() < MESSAGES_MAX
            && now().0.abs_diff(row.created_at.0) < AGE_MAX_MS
            && holders.audience.iter().all(|entry| audience.contains(&entry[..]));
        Ok(is_usable.then_some(Self { session, row, holders }))
    }

    fn save(&mut self, tx: &mut Tx<'_>, thread: ThreadId) -> Result<(), StoreError> {
        self.row.pickle = serde_json::to_vec(&self.session.pickle()).map_err(StoreError::database)?.into();
        tx.put(OWN_KEYS, &thread.0, &self.row)
    }

    /// The key for the next message and all later ones.
    fn export(&self) -> Bytes {
        let inbound = InboundGroupSession::new(&self.session.session_key(), SessionConfig::version_1());
        inbound.export_at_first_known_index().to_bytes().into()
    }

    /// The recipients that still need a copy.
    fn unserved(&self, roster: &Roster) -> Vec<(UserId, Device)> {
        let served: BTreeSet<Vec<u8>> = self.holders.served.iter().map(|entry| entry.to_vec()).collect();
        roster.devices.iter().filter(|device| !served.contains(&holder(device))).cloned().collect()
    }
}

impl KeyStore {
    fn new_key(&self, tx: &mut Tx<'_>, thread: ThreadId) -> Result<OwnKey, StoreError> {
        let session = GroupSession::new(SessionConfig::version_1());
        let holders = HoldersRow { key_id: session.session_id(), ..HoldersRow::default() };
        let row = OwnKeyRow { pickle: Bytes::new(), created_at: now(), key_messages: Vec::new() };
        let mut key = OwnKey { session, row, holders };
        key.save(tx, thread)?;
        // The cluster returns this device's own edits in their encrypted form.
        store_key(tx, thread, &Author::of(self.whose(), &PeerRow::default()), &key.export())?;
        forget_old_keys(tx, thread, &self.user)?;
        Ok(key)
    }

    /// Replaces the thread's key if necessary, and returns the next message that must be sent before the key can be used.
    pub(super) fn next_key_message(&self, thread: ThreadId, roster: &Roster) -> Result<Option<KeyMessage>, SealError> {
        self.store.write(|tx| {
            let audience = audience(roster);
            let mut key = match OwnKey::load(tx, thread, &audience)? {
                Some(key) => key,
                None => self.new_key(tx, thread)?,
            };
            // The stored audience is a subset of the current one.
            if key.holders.audience.len() < audience.len() {
                key.holders.audience = audience.into_iter().map(Bytes::from).collect();
                tx.put(KEY_HOLDERS, &thread.0, &key.holders)?;
            }
            let mut devices = key.unserved(roster);
            devices.truncate(ENVELOPES_MAX);
            if devices.is_empty() {
                return Ok(None);
            }
            let number = next_number(tx)?;
            let control = Some(Control { group_key: key.export(), ..Control::default() });
            let payload = Payload { control, ..self.payload(thread, number, "") };
            let envelopes = self.envelopes(tx, &devices, &[], &|_| payload.clone())?;
            let content = Shared {
                ciphertext: for_others(),
                envelopes: envelopes.iter().map(Envelope::from).collect(),
                version: roster.version.clone(),
                readers: Readers::Devices,
            };
            let devices = devices.iter().map(|device| holder(device).into()).collect();
            Ok(Some(KeyMessage { number, content, key_id: key.holders.key_id, devices }))
        })
    }

    /// Records that the cluster accepted a key message. If the process dies before this, the key is sent again.
    pub(super) fn key_sent(&self, thread: ThreadId, message: KeyMessage, id: MessageId) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let holders = tx.get::<HoldersRow>(KEY_HOLDERS, &thread.0)?.filter(|row| row.key_id == message.key_id);
            let (Some(mut holders), Some(mut row)) = (holders, tx.get::<OwnKeyRow>(OWN_KEYS, &thread.0)?) else {
                return Ok(());
            };
            // The server can report the loss of this message only if the position includes it.
            #[cfg(feature = "os")]
            self.put_position(tx)?;
            holders.served.extend(message.devices);
            // The first messages served most of the devices.
            row.key_messages.truncate(KEY_MESSAGES_MAX - 1);
            row.key_messages.push(id);
            tx.put(KEY_HOLDERS, &thread.0, &holders)?;
            tx.put(OWN_KEYS, &thread.0, &row)
        })
    }
}

/// Encrypts a payload with its thread's key.
///
/// # Errors
/// [`SealError::NoSession`] if a concurrent send has replaced the key or used it up, so that it must be distributed again.
pub(super) fn encrypt(tx: &mut Tx<'_>, roster: &Roster, payload: &Payload) -> Result<Bytes, SealError> {
    let key = OwnKey::load(tx, payload.thread, &audience(roster))?.filter(|key| key.unserved(roster).is_empty());
    let mut key =
        key.ok_or_else(|| SealError::NoSession(payload.sender.to_string(), payload.sender_device.to_string()))?;
    let body = key.session.encrypt(payload.seal().map_err(|_| SealError::TooLong(1))?).to_bytes().into();
    key.save(tx, payload.thread)?;
    Ok(GroupMessage { key_id: key.holders.key_id, key_messages: key.row.key_messages, body }.ciphertext())
}

/// Discards the keys of all threads, so that each thread's next message creates and distributes a new one.
pub(super) fn discard_keys(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    for (thread, _) in tx.with_prefix::<OwnKeyRow>(OWN_KEYS, b"")? {
        tx.delete(OWN_KEYS, &thread)?;
        tx.delete(KEY_HOLDERS, &thread)?;
    }
    Ok(())
}

/// Discards a thread's key if a deleted message carried it, because a device that was offline can no longer obtain the key.
pub(super) fn discard_if_carried(tx: &mut Tx<'_>, thread: ThreadId, deleted: MessageId) -> Result<(), StoreError> {
    if tx.get::<OwnKeyRow>(OWN_KEYS, &thread.0)?.is_some_and(|row| row.key_messages.contains(&deleted)) {
        tx.delete(OWN_KEYS, &thread.0)?;
        tx.delete(KEY_HOLDERS, &thread.0)?;
    }
    Ok(())
}

/// Sends the thread's key to a device again with the next message, because the device could not read something.
pub(super) fn serve_again(tx: &mut Tx<'_>, thread: ThreadId, whose: &DeviceRef) -> Result<(), StoreError> {
    let Some(mut holders) = tx.get::<HoldersRow>(KEY_HOLDERS, &thread.0)? else { return Ok(()) };
    let prefix = [&peer_key(&whose.user_id, &whose.device_id), &[0][..]].concat();
    holders.served.retain(|entry| !entry.starts_with(&prefix));
    tx.put(KEY_HOLDERS, &thread.0, &holders)
}
