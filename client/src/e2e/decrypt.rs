//! Decryption of one envelope.
//!
//! Owns: with which device's session it is read, and taking up a session that another device began.
//! Must not know: what a message says, and what is kept of it.
//! Invariants: a device is known by its keys, and not by what the cluster says of a message.

use super::key_store::{KeyStore, News, account, own_identity};
use super::keys::attestation;
use super::payload::Payload;
use super::peers::Presented;
use super::rows::{ACCOUNT, AccountRow, ONLY, PEERS, PeerRow, Record, peer_key, peer_of, peers_of};
use super::sessions;
use super::trust::Author;
use crate::devices::DeviceRef;
use crate::e2e::keys::identity::Identity;
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, ThreadId, UserId};
use vodozemac::olm::{OlmMessage, PreKeyMessage};

/// Where an envelope stands: what its payload must say.
pub(super) struct Place<'a> {
    pub(super) thread: ThreadId,
    pub(super) id: MessageId,
    pub(super) sender: &'a UserId,
    pub(super) device: &'a DeviceId,
    pub(super) number: ClientSeq,
    /// It may be an edit: it is one, or the message was edited since it was sent.
    pub(super) edited: bool,
    /// It may be the message itself.
    pub(super) original: bool,
    /// The secrets of the backup device if the message was fetched for it, and otherwise empty.
    pub(super) backup: &'a [AccountRow],
}

impl<'a> Place<'a> {
    /// The context of a stored message.
    pub(super) fn of(record: &'a Record, edited: bool, original: bool) -> Self {
        let Record { thread, id, sender, sender_device: device, number, .. } = record;
        Self { thread: *thread, id: *id, sender, device, number: *number, edited, original, backup: &[] }
    }
}

const NO_KEY: &str = "this device has no key for the message";

/// A plaintext whose payload has not been checked yet.
pub(super) struct Decrypted {
    pub(super) plaintext: Vec<u8>,
    pub(super) author: Author,
    /// The identity that it was encrypted for; `None` for a group message.
    pub(super) recipient: Option<Bytes>,
    pub(super) news: Vec<News>,
}

/// The result of a decryption, or the reason why it failed.
type Outcome = Result<Result<Decrypted, &'static str>, StoreError>;

/// Returns the payload of a session's first message, and its sender if that matches the session and the message.
fn introduction(
    first: &PreKeyMessage,
    plaintext: &[u8],
    place: &Place<'_>,
) -> Result<(Payload, DeviceRef, Identity), &'static str> {
    let payload = Payload::open(plaintext).map_err(|_| "the payload is invalid")?;
    let identity = Identity::from_slice(&payload.sender_identity).filter(|id| id.agreement() == first.identity_key());
    let identity = identity.ok_or("the sender's identity does not match the session")?;
    let whose = DeviceRef { user_id: place.sender.clone(), device_id: payload.sender_device.clone() };
    if payload.sender != whose.user_id || !(place.edited || whose.device_id == *place.device) {
        return Err("the sending device does not match");
    }
    Ok((payload, whose, identity))
}

/// Decrypts an envelope of the backup device. No session is stored.
pub(super) fn decrypt_for_backup(message: &OlmMessage, place: &Place<'_>) -> Outcome {
    let OlmMessage::PreKey(first) = message else { return Ok(Err(NO_KEY)) };
    let Some(secret) = place.backup.iter().find(|it| it.fallback.key[..] == first.one_time_key().as_bytes()[..]) else {
        return Ok(Err(NO_KEY));
    };
    let Some((_, plaintext)) = sessions::accept(&mut sessions::restore_account(&secret.pickle)?, first)? else {
        return Ok(Err(NO_KEY));
    };
    Ok(introduction(first, &plaintext, place).map(|(payload, whose, identity)| {
        let account_key = attestation::verify(&whose, &identity, &payload.attestation).unwrap_or_default().account_key;
        let author = Author { whose, identity: payload.sender_identity, account_key };
        Decrypted { plaintext, author, recipient: Some(secret.identity.clone()), news: Vec::new() }
    }))
}

/// Decrypts an envelope of this device, with an existing session or by accepting a new one.
pub(super) fn decrypt(
    key_store: &KeyStore,
    tx: &mut Tx<'_>,
    message: &OlmMessage,
    place: &Place<'_>,
    in_replay: bool,
) -> Outcome {
    let recipient = Some(Bytes::copy_from_slice(own_identity(tx)?.as_bytes()));
    let mut known = tx.with_prefix::<PeerRow>(PEERS, &peers_of(place.sender))?;
    // An edit may come from another of the sender's devices; the one that is named is tried first.
    let named = peer_key(place.sender, place.device);
    known.sort_by_key(|(key, _)| *key != named);
    for (key, peer) in &mut known {
        let Some(whose) = peer_of(key).filter(|_| *key == named || place.edited) else { continue };
        for age in 0..=peer.former.len() {
            let keys = if age == 0 { &mut *peer } else { &mut peer.former[age - 1] };
            if let Some(plaintext) = sessions::decrypt(&mut keys.sessions, message, in_replay)? {
                let author = Author::of(whose, keys);
                keys.asked = 0;
                tx.put(PEERS, key, peer)?;
                return Ok(Ok(Decrypted { plaintext, author, recipient, news: Vec::new() }));
            }
            if let OlmMessage::PreKey(first) = message
                && sessions::knows(&keys.sessions, first)
            {
                return Ok(Err("the message was already decrypted once"));
            }
        }
    }
    if let OlmMessage::PreKey(first) = message {
        let (mut row, mut own) = account(tx)?;
        if let Some((mut session, plaintext)) = sessions::accept(&mut own, first)? {
            if in_replay {
                session.before = Some(session.pickle.clone());
                // Earlier messages of the session are decrypted with the keys that began it.
                session.begun_with = (first.message().chain_index() > 0).then(|| row.pickle.clone());
            }
            let (payload, whose, identity) = match introduction(first, &plaintext, place) {
                Ok(introduced) => introduced,
                Err(why) => return Ok(Err(why)),
            };
            let (registration, attestation) = (payload.sender_registration, &payload.attestation);
            let news = key_store.meet(
                tx,
                &Presented { whose: &whose, identity: &identity, registration, attestation },
                session,
                false,
            )?;
            row.pickle = sessions::keep_account(&own)?;
            tx.put(ACCOUNT, ONLY, &row)?;
            let peer = tx.get(PEERS, &peer_key(&whose.user_id, &whose.device_id))?.unwrap_or_default();
            return Ok(Ok(Decrypted { plaintext, author: Author::of(whose, &peer), recipient, news }));
        }
    }
    // The session is lost on one side: the next message to that device begins a new one.
    if let Some((key, peer)) = known.iter_mut().find(|(key, _)| *key == named) {
        peer.renew = true;
        tx.put(PEERS, key, peer)?;
    }
    Ok(Err(NO_KEY))
}
