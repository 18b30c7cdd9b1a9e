//! Decryption of one envelope.
//!
//! Owns: with which device's session it is read, and taking up a session that another device began.
//! Must not know: what a message says, and what is kept of it.
//! Invariants: a device is known by its keys, and not by what the cluster says of a message.

use super::key_store::{KeyStore, News, account};
use super::payload::Payload;
use super::peers::{Presented, put_user, user_row};
use super::rows::{ACCOUNT, ONLY, PEERS, PeerRow, Record, UserRow, peer_key, peer_of, peers_of};
use super::sessions;
use crate::devices::DeviceRef;
use crate::e2e::keys::identity::Identity;
use crate::store::{StoreError, Tx};
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, ThreadId, UserId};
use vodozemac::olm::OlmMessage;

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
}

impl<'a> Place<'a> {
    /// The context of a stored message.
    pub(super) fn of(record: &'a Record, edited: bool, original: bool) -> Self {
        let Record { thread, id, sender, sender_device: device, number, .. } = record;
        Self { thread: *thread, id: *id, sender, device, number: *number, edited, original }
    }
}

/// The plaintext, which device wrote it, and what is new about that; or why it cannot be read.
#[allow(clippy::type_complexity, reason = "one place makes it and one takes it apart")]
pub(super) fn decrypt(
    key_store: &KeyStore,
    tx: &mut Tx<'_>,
    message: &OlmMessage,
    place: &Place<'_>,
    in_replay: bool,
) -> Result<Result<(Vec<u8>, DeviceRef, Vec<News>), &'static str>, StoreError> {
    let mut known = tx.with_prefix::<PeerRow>(PEERS, &peers_of(place.sender))?;
    // An edit may come from another of the sender's devices; the one that is named is tried first.
    let named = peer_key(place.sender, place.device);
    known.sort_by_key(|(key, _)| *key != named);
    for (key, peer) in &mut known {
        let Some(whose) = peer_of(key).filter(|_| *key == named || place.edited) else { continue };
        if let Some(plaintext) = sessions::decrypt(&mut peer.sessions, message, in_replay)? {
            peer.asked = 0;
            tx.put(PEERS, key, peer)?;
            return Ok(Ok((plaintext, whose, Vec::new())));
        }
        if let OlmMessage::PreKey(first) = message
            && sessions::knows(&peer.sessions, first)
        {
            return Ok(Err("the message was already decrypted once"));
        }
    }
    if let OlmMessage::PreKey(first) = message {
        let (mut row, mut own) = account(tx)?;
        if let Some((mut session, plaintext)) = sessions::accept(&mut own, first)? {
            if in_replay {
                session.before = Some(session.pickle.clone());
                // What stands before this message is read with the keys that began the session.
                session.begun_with = (first.message().chain_index() > 0).then(|| row.pickle.clone());
            }
            // Whose it is stands inside; what is not even a payload begins nothing.
            let Ok(payload) = Payload::open(&plaintext) else { return Ok(Err("the payload is invalid")) };
            let identity = Identity::from_slice(&payload.sender_identity);
            let Some(identity) = identity.filter(|id| id.agreement() == first.identity_key()) else {
                return Ok(Err("the sender's identity does not match the session"));
            };
            let whose = DeviceRef { user_id: place.sender.clone(), device_id: payload.sender_device.clone() };
            if payload.sender != whose.user_id || !(place.edited || whose.device_id == *place.device) {
                return Ok(Err("the sending device does not match"));
            }
            let (registration, attestation) = (payload.sender_registration, &payload.attestation);
            let presented = Presented { whose: &whose, identity: &identity, registration, attestation };
            let (mut peer, news) = key_store.meet(tx, &presented)?;
            // The account key vouches for the user's other devices, so they need not be listed first.
            if !peer.account_key.is_empty() {
                let row = UserRow { met: true, ..user_row(tx, &whose.user_id)? };
                put_user(tx, &whose.user_id, &row)?;
            }
            sessions::add(&mut peer.sessions, session);
            peer.asked = 0;
            tx.put(PEERS, &peer_key(&whose.user_id, &whose.device_id), &peer)?;
            row.pickle = sessions::keep_account(&own)?;
            tx.put(ACCOUNT, ONLY, &row)?;
            return Ok(Ok((plaintext, whose, news.into_iter().collect())));
        }
    }
    // The session is lost on one side: the next message to that device begins a new one.
    if let Some((key, peer)) = known.iter_mut().find(|(key, _)| *key == named) {
        peer.renew = true;
        tx.put(PEERS, key, peer)?;
    }
    Ok(Err("this device has no key for the message"))
}
