//! Other devices, as this device knows them.
//!
//! Owns: comparing device lists with the known devices, and starting sessions.
//! Must not know: the network, or which keys are trusted.
//! Invariants: every change of a device's keys is [reviewed](KeyStore::review) in the write that stores it.

use super::backup::knowledge;
use super::key_store::{KeyStore, News, account, now};
use super::keys::pins::fingerprint;
use super::rows::{PEERS, PeerRow, SessionRow, USERS, UserRow, peer_key, peer_of, peers_of};
use super::sessions;
use super::timeline::may_reuse_prekeys;
use crate::devices::{Bundle, Device, DeviceRef, ListedDevice};

use crate::e2e::keys::attestation;
use crate::e2e::keys::identity::{BadBundle, Identity, believe};
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, UserId};
use vodozemac::olm::Account;

/// How long the sessions of a removed or replaced device can decrypt its late messages.
const ENDED_KEPT_MS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// The number of earlier identities that are kept for a device id.
const FORMER_MAX: usize = 3;

/// What a device list or a bundle revealed.
#[derive(Debug, Default)]
pub(super) struct Findings {
    pub(super) news: Vec<News>,
    /// Devices that caused a warning and have been signed since.
    pub(super) signed: Vec<DeviceRef>,
}

/// A device as a bundle or a first message presents it.
pub(super) struct Presented<'a> {
    pub(super) whose: &'a DeviceRef,
    pub(super) identity: &'a Identity,
    pub(super) registration: u64,
    /// Used only if the identity is new. For a known device, the user's device list is more recent.
    pub(super) attestation: &'a Bytes,
}

pub(super) fn user_row(tx: &Tx<'_>, user: &UserId) -> Result<UserRow, StoreError> {
    Ok(tx.get(USERS, user.as_str().as_bytes())?.unwrap_or_default())
}

pub(super) fn put_user(tx: &mut Tx<'_>, user: &UserId, row: &UserRow) -> Result<(), StoreError> {
    let known = user_row(tx, user)?;
    if known == *row {
        return Ok(());
    }
    if (UserRow { devices_version: row.devices_version, ..known }) != *row {
        knowledge::mark_contact(tx, user)?;
    }
    tx.put(USERS, user.as_str().as_bytes(), row)
}

impl PeerRow {
    /// Whether this device can encrypt for the given registration of the peer.
    pub(super) fn has_session(&self, registration: u64) -> bool {
        self.registration == registration && !self.sessions.is_empty() && !self.gone
    }

    /// Deletes the sessions that were kept for late messages, once they are old. Returns whether there were any.
    pub(super) fn forget_ended_sessions(&mut self) -> bool {
        let has_any = !self.former.is_empty() || (self.gone && !self.sessions.is_empty());
        let is_due = has_any && now().0.saturating_sub(self.ended_at.0) > ENDED_KEPT_MS;
        if is_due {
            self.former.clear();
            self.sessions.retain(|_| !self.gone);
        }
        is_due
    }

    /// Applies an attestation, and returns whether the device's account key changed. A device never becomes unsigned again,
    /// because the cluster could otherwise cause that by omitting the attestation.
    fn restate(&mut self, whose: &DeviceRef, attestation: &Bytes) -> bool {
        let identity = Identity::from_slice(&self.identity).filter(|_| !attestation.is_empty());
        let statement =
            identity.and_then(|identity| attestation::verify(whose, &identity, attestation)).unwrap_or_default();
        (self.attestation, self.features) = (attestation.clone(), statement.features);
        let has_changed = !statement.account_key.is_empty() && statement.account_key != self.account_key;
        if has_changed {
            self.account_key = statement.account_key;
        }
        has_changed
    }
}

impl KeyStore {
    /// Whether this device has seen keys of another of the user's devices.
    #[cfg(feature = "os")]
    pub(crate) fn knows_own_device(&self, device: &DeviceId) -> Result<bool, StoreError> {
        Ok(self.peers(&self.user)?.iter().any(|(id, _)| id == device))
    }

    /// Compares a user's current devices with the stored ones, and records removals. Returns [`News`] about the removed
    /// devices, and the ids of the devices for which a prekey bundle must be fetched.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn compare(&self, user: &UserId, devices: &[Device]) -> Result<(Vec<News>, Vec<DeviceId>), StoreError> {
        self.store.write(|tx| {
            let mut news = Vec::new();
            let needed = self.compare_in(tx, user, devices, false, &mut news)?;
            Ok((news, needed))
        })
    }

    /// The same within a write. With `is_thread_list`, the devices are those that a message is about to be encrypted for, and
    /// a session that has gone unanswered for long also needs a bundle.
    pub(super) fn compare_in(
        &self,
        tx: &mut Tx<'_>,
        user: &UserId,
        devices: &[Device],
        is_thread_list: bool,
        news: &mut Vec<News>,
    ) -> Result<Vec<DeviceId>, StoreError> {
        let mut needed: Vec<DeviceId> = devices.iter().map(|device| device.device_id.clone()).collect();
        needed.retain(|device| *user != self.user || *device != self.device);
        for (key, mut peer) in tx.with_prefix::<PeerRow>(PEERS, &peers_of(user))? {
            let Some(whose) = peer_of(&key) else { continue };
            if let Some(device) = devices.iter().find(|device| device.device_id == whose.device_id) {
                let is_worn = is_thread_list && sessions::is_worn(&peer.sessions);
                if peer.has_session(device.registration_id) && !peer.renew && !is_worn {
                    needed.retain(|needed| *needed != whose.device_id);
                }
            } else if !peer.gone || (peer.has_returned && is_thread_list) {
                news.extend((!peer.gone && !whose.device_id.is_backup()).then_some(News::Gone(whose)));
                (peer.gone, peer.has_returned) = (true, peer.has_returned && !is_thread_list);
                peer.ended_at = now();
                retire_device(tx, user, &peer)?;
                tx.put(PEERS, &key, &peer)?;
            }
        }
        Ok(needed)
    }

    /// Returns a user's devices that have not replied for so long that a new session must replace the current one.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn unanswering(&self, user: &UserId) -> Result<Vec<DeviceId>, StoreError> {
        let worn = self.peers(user)?.into_iter().filter(|(_, peer)| !peer.gone && sessions::is_worn(&peer.sessions));
        Ok(worn.map(|(device, _)| device).collect())
    }

    /// Every device of a user that this device has known, including those that are gone.
    pub(super) fn peers(&self, user: &UserId) -> Result<Vec<(DeviceId, PeerRow)>, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<PeerRow>(PEERS, &peers_of(user)))?;
        Ok(rows.into_iter().filter_map(|(key, peer)| Some((peer_of(&key)?.device_id, peer))).collect())
    }

    /// Records that all current devices of a user are known, so that any further device is reported as new.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn met(&self, user: &UserId) -> Result<(), StoreError> {
        self.store.write(|tx| met(tx, user, None))
    }

    /// Starts a session with a device, if its bundle is valid.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn learn(&self, user: &UserId, bundle: &Bundle) -> Result<Vec<News>, StoreError> {
        self.store.write(|tx| {
            let (_, own) = account(tx)?;
            self.begin_session(tx, &own, user, bundle, &[])
        })
    }

    /// Starts a session with a device from a bundle. `listed` provides the device's attestation.
    pub(super) fn begin_session(
        &self,
        tx: &mut Tx<'_>,
        own: &Account,
        user: &UserId,
        bundle: &Bundle,
        listed: &[ListedDevice],
    ) -> Result<Vec<News>, StoreError> {
        let whose = DeviceRef { user_id: user.clone(), device_id: bundle.device_id.clone() };
        // The signed prekey can start any number of sessions.
        let one_time_prekey = if may_reuse_prekeys(tx)? { None } else { bundle.one_time_prekey.clone() };
        let believed = match believe(user, &Bundle { one_time_prekey, ..bundle.clone() }) {
            Ok(believed) => believed,
            Err(why) => return Ok(vec![News::NotBelieved(whose, why)]),
        };
        let Some(session) = sessions::begin(own, &believed)? else {
            return Ok(vec![News::NotBelieved(whose, BadBundle::Form)]);
        };
        let listed = listed.iter().find(|listed| listed.device_id == bundle.device_id);
        let attestation = &listed.and_then(|listed| listed.attestation.clone()).unwrap_or_default();
        let (identity, registration) = (&believed.identity, bundle.registration_id);
        self.meet(tx, &Presented { whose: &whose, identity, registration, attestation }, session, true)
    }

    /// Stores a new session with a device that presents these keys, and returns the warnings that this causes.
    pub(super) fn meet(
        &self,
        tx: &mut Tx<'_>,
        device: &Presented<'_>,
        session: SessionRow,
        is_from_bundle: bool,
    ) -> Result<Vec<News>, StoreError> {
        let Presented { whose, identity, registration, attestation } = *device;
        let (key, identity) = (peer_key(&whose.user_id, &whose.device_id), Bytes::copy_from_slice(identity.as_bytes()));
        let (mut peer, is_new) = match tx.get::<PeerRow>(PEERS, &key)? {
            // The cluster may have hidden the device while safety numbers were compared, so it is judged like a new one.
            Some(known) if known.identity == identity && known.gone => {
                (PeerRow { gone: false, is_approved: false, has_returned: true, ..known }, Some(true))
            }
            Some(known) if known.identity == identity => (known, None),
            known => {
                let is_new = known.is_none();
                let mut peer = PeerRow { identity, ..PeerRow::default() };
                if let Some(mut known) = known {
                    retire_device(tx, &whose.user_id, &known)?;
                    let mut former = std::mem::take(&mut known.former);
                    if let Some(at) = former.iter().position(|earlier| earlier.identity == peer.identity) {
                        peer.sessions = former.remove(at).sessions;
                    }
                    former.insert(0, known);
                    former.truncate(FORMER_MAX);
                    (peer.former, peer.ended_at) = (former, now());
                }
                peer.restate(whose, attestation);
                (peer, Some(is_new))
            }
        };
        // The registration also changes if the cluster was restored and the device has published its keys again.
        peer.registration = registration;
        if is_from_bundle {
            peer.renew = false;
        } else {
            peer.asked = 0;
        }
        sessions::add(&mut peer.sessions, session);
        tx.put(PEERS, &key, &peer)?;
        let Some(is_new) = is_new else { return Ok(Vec::new()) };
        let news = self.review(tx, &whose.user_id, &[(whose.device_id.clone(), is_new)])?.news;
        if !is_from_bundle {
            // An account key vouches for the user's other devices, so they need not be listed first. The message's attestation
            // may be outdated, so the next send fetches the current ones.
            let row = user_row(tx, &whose.user_id)?;
            put_user(
                tx,
                &whose.user_id,
                &UserRow { met: row.met || !peer.account_key.is_empty(), devices_version: 0, ..row },
            )?;
        }
        Ok(news)
    }

    /// Applies the attestations in a user's device list to the devices that are already known.
    pub(super) fn restate(
        &self,
        tx: &mut Tx<'_>,
        user: &UserId,
        listed: &[ListedDevice],
        found: &mut Findings,
    ) -> Result<(), StoreError> {
        let mut changed = Vec::new();
        for device in listed {
            let whose = DeviceRef { user_id: user.clone(), device_id: device.device_id.clone() };
            let (key, attestation) =
                (peer_key(user, &device.device_id), device.attestation.clone().unwrap_or_default());
            let differs = |peer: &PeerRow| {
                peer.attestation != attestation && device.identity_key.as_ref().is_none_or(|key| *key == peer.identity)
            };
            let Some(mut peer) = tx.get(PEERS, &key)?.filter(differs) else { continue };
            if peer.restate(&whose, &attestation) {
                changed.push((whose.device_id, false));
            }
            tx.put(PEERS, &key, &peer)?;
        }
        let mut reviewed = self.review(tx, user, &changed)?;
        found.news.append(&mut reviewed.news);
        found.signed.append(&mut reviewed.signed);
        Ok(())
    }

    /// Returns the identities of a user's current devices that are known, including this device's own.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn identities(&self, user: &UserId) -> Result<Vec<(DeviceId, Identity)>, StoreError> {
        let current = self.peers(user)?.into_iter().filter(|(_, peer)| !peer.gone);
        let mut found: Vec<_> =
            current.filter_map(|(device, peer)| Some((device, Identity::from_slice(&peer.identity)?))).collect();
        if *user == self.user {
            found.push((self.device.clone(), self.identity()?));
        }
        Ok(found)
    }
}

/// Records that all devices of a user are known, and forgets account keys that were replaced. The last keys are kept while no
/// device is signed, because a recovery key can bring them back.
pub(super) fn met(tx: &mut Tx<'_>, user: &UserId, devices_version: Option<u64>) -> Result<(), StoreError> {
    let mut row = user_row(tx, user)?;
    let peers = tx.with_prefix::<PeerRow>(PEERS, &peers_of(user))?.into_iter();
    let current: Vec<_> = peers
        .filter(|(_, peer)| !peer.gone && !peer.account_key.is_empty())
        .map(|(_, peer)| peer.account_key)
        .collect();
    if !current.is_empty() {
        row.retire_others(&current);
    }
    (row.met, row.devices_version) = (true, devices_version.unwrap_or(row.devices_version));
    put_user(tx, user, &row)
}

/// Ends the trust in an unsigned device, so that it causes a warning if it returns.
fn retire_device(tx: &mut Tx<'_>, user: &UserId, peer: &PeerRow) -> Result<(), StoreError> {
    let mut row = user_row(tx, user)?;
    if peer.account_key.is_empty() && !peer.is_suspect {
        row.retire(&fingerprint(&peer.identity, &[]));
    }
    // Whatever takes its place is not a first contact.
    row.met = true;
    put_user(tx, user, &row)
}
