//! Envelopes: a payload that is encrypted separately for each device.
//!
//! Owns: the part of a payload that differs between recipients, and the limit on the envelopes' total size.
//! Must not know: the network, or how recipients are discovered.
//! Invariants: nothing is encrypted for a device whose messages are held.

use super::key_store::KeyStore;
use super::outbox::SealError;
use super::payload::{Control, Payload, envelope};
use super::rows::{ACCOUNT, AccountRow, ControlRow, EnvelopeRow, ONLY, PEERS, PeerRow, peer_key};
use super::sessions;
use crate::devices::Device;
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::UserId;

/// The maximum size of a message's envelopes in a request, which leaves space for a shared ciphertext within 1 MiB.
const ENVELOPES_MAX: usize = 936 * 1024;
/// The size of an envelope's JSON without its ids and ciphertext.
const ENVELOPE_JSON: usize = 96;

/// A device's part of a control message; empty if that part is for other keys than the device has now.
pub(super) fn control_for(rows: &[ControlRow], to: &Recipient<'_>) -> Control {
    let is_for = |row: &&ControlRow| {
        row.user == *to.user
            && row.device == to.device.device_id
            && (row.identity.is_empty() || row.identity == *to.identity)
    };
    rows.iter().find(is_for).map_or_else(Control::default, |row| row.content.clone())
}

/// The device that an envelope is for.
pub(super) struct Recipient<'a> {
    user: &'a UserId,
    device: &'a Device,
    identity: &'a Bytes,
}

impl KeyStore {
    /// Encrypts a payload for each of these devices except this one. An envelope in `kept` is reused if it is for the same keys.
    pub(super) fn envelopes(
        &self,
        tx: &mut Tx<'_>,
        devices: &[(UserId, Device)],
        kept: &[EnvelopeRow],
        payload_for: &dyn Fn(&Recipient<'_>) -> Payload,
    ) -> Result<Vec<EnvelopeRow>, SealError> {
        let own: AccountRow = tx.get(ACCOUNT, ONLY)?.ok_or(StoreError::Damaged("the keys are missing"))?;
        let (mut made, mut size) = (Vec::with_capacity(devices.len()), 0);
        for (user, device) in devices {
            if *user == self.user && device.device_id == self.device {
                continue;
            }
            let key = peer_key(user, &device.device_id);
            let missing = || SealError::NoSession(user.to_string(), device.device_id.to_string());
            let peer = tx.get::<PeerRow>(PEERS, &key)?.filter(|peer| peer.has_session(device.registration_id));
            let mut peer = peer.ok_or_else(missing)?;
            // The warning may be newer than the check of the recipients, which the caller then repeats.
            if peer.is_suspect && self.holds(&super::peers::user_row(tx, user)?) {
                return Err(missing());
            }
            let same = |row: &&EnvelopeRow| {
                row.user == *user && row.device == device.device_id && row.registration == device.registration_id
            };
            let ciphertext = if let Some(row) = kept.iter().find(same) {
                row.ciphertext.clone()
            } else {
                let plaintext = |is_unanswered: bool| {
                    let payload = Payload {
                        recipient: user.clone(),
                        recipient_device: device.device_id.clone(),
                        sender_identity: own.identity.clone(),
                        sender_registration: own.registration,
                        recipient_identity: peer.identity.clone(),
                        attestation: if is_unanswered { own.attestation.clone() } else { Bytes::new() },
                        ..payload_for(&Recipient { user, device, identity: &peer.identity })
                    };
                    payload.seal().map_err(|_| SealError::TooLong(1))
                };
                let message = sessions::encrypt(&mut peer.sessions, plaintext)?.ok_or_else(missing)?;
                tx.put(PEERS, &key, &peer)?;
                envelope(&message)
            };
            size += ENVELOPE_JSON + key.len() + ciphertext.len().div_ceil(3) * 4;
            if size > ENVELOPES_MAX {
                return Err(SealError::TooLong(devices.len()));
            }
            let (user, device, registration) = (user.clone(), device.device_id.clone(), device.registration_id);
            made.push(EnvelopeRow { user, device, registration, ciphertext });
        }
        Ok(made)
    }
}
