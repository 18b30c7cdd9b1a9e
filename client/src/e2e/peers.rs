//! Other devices, as this device knows them.
//!
//! Owns: comparing device lists with the known devices, starting sessions, and deciding which change causes a warning.
//! Must not know: the network, or how a warning is shown.
//! Invariants: the devices and account keys of a user are trusted on first use. After that, a device causes a warning unless a
//! known account key has signed it.

use super::key_store::{KeyStore, News, account};
use super::rows::{PEERS, PeerRow, USERS, UserRow, peer_key, peer_of, peers_of};
use super::sessions;
use crate::devices::{Bundle, Device, DeviceRef, ListedDevice};
use crate::e2e::keys::account_key::own_account_key;
use crate::e2e::keys::attestation;
use crate::e2e::keys::identity::{BadBundle, Identity, believe};
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, UserId};
use vodozemac::olm::Account;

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
    tx.put(USERS, user.as_str().as_bytes(), row)
}

impl PeerRow {
    /// Whether this device can encrypt for the given registration of the peer.
    pub(super) fn has_session(&self, registration: u64) -> bool {
        self.registration == registration && !self.sessions.is_empty() && !self.gone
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

    /// Compares a user's devices with the known ones. Returns those that are gone, and those that need a bundle.
    ///
    /// # Errors
    /// [`StoreError`].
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
                news.extend((!peer.gone).then_some(News::Gone(whose)));
                (peer.gone, peer.has_returned) = (true, peer.has_returned && !is_thread_list);
                peer.sessions.clear();
                tx.put(PEERS, &key, &peer)?;
            }
        }
        Ok(needed)
    }

    /// Returns a user's devices that have not replied for so long that a new session must replace the current one.
    ///
    /// # Errors
    /// [`StoreError`].
    pub fn unanswering(&self, user: &UserId) -> Result<Vec<DeviceId>, StoreError> {
        let worn = self.peers(user)?.into_iter().filter(|(_, peer)| !peer.gone && sessions::is_worn(&peer.sessions));
        Ok(worn.map(|(device, _)| device).collect())
    }

    /// Every device of a user that this device has known, including those that are gone.
    pub(super) fn peers(&self, user: &UserId) -> Result<Vec<(DeviceId, PeerRow)>, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<PeerRow>(PEERS, &peers_of(user)))?;
        Ok(rows.into_iter().filter_map(|(key, peer)| Some((peer_of(&key)?.device_id, peer))).collect())
    }

    /// Records that all devices of a user are known, so that a further one is reported.
    ///
    /// # Errors
    /// [`StoreError`].
    pub fn met(&self, user: &UserId) -> Result<(), StoreError> {
        self.store.write(|tx| met(tx, user, None))
    }

    /// Starts a session with a device, if its bundle is valid.
    ///
    /// # Errors
    /// [`StoreError`].
    pub fn learn(&self, user: &UserId, bundle: &Bundle) -> Result<Vec<News>, StoreError> {
        self.store.write(|tx| {
            let (_, own) = account(tx)?;
            Ok(self.begin_session(tx, &own, user, bundle, &[])?.into_iter().collect())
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
    ) -> Result<Option<News>, StoreError> {
        let whose = DeviceRef { user_id: user.clone(), device_id: bundle.device_id.clone() };
        let believed = match believe(user, bundle) {
            Ok(believed) => believed,
            Err(why) => return Ok(Some(News::NotBelieved(whose, why))),
        };
        let Some(session) = sessions::begin(own, &believed)? else {
            return Ok(Some(News::NotBelieved(whose, BadBundle::Form)));
        };
        let key = peer_key(user, &bundle.device_id);
        let listed = listed.iter().find(|listed| listed.device_id == bundle.device_id);
        let attestation = &listed.and_then(|listed| listed.attestation.clone()).unwrap_or_default();
        let (identity, registration) = (&believed.identity, bundle.registration_id);
        let (mut peer, news) = self.meet(tx, &Presented { whose: &whose, identity, registration, attestation })?;
        peer.renew = false;
        sessions::add(&mut peer.sessions, session);
        tx.put(PEERS, &key, &peer)?;
        Ok(news)
    }

    /// Returns the row of a device that presents these keys, and the warning that this causes.
    pub(super) fn meet(&self, tx: &mut Tx<'_>, device: &Presented<'_>) -> Result<(PeerRow, Option<News>), StoreError> {
        let Presented { whose, identity, registration, attestation } = *device;
        let known: Option<PeerRow> = tx.get(PEERS, &peer_key(&whose.user_id, &whose.device_id))?;
        let news = match known {
            // The cluster may have hidden the device while safety numbers were compared, so it is judged like a new one.
            Some(known) if known.identity == identity.as_bytes() && known.gone => {
                let is_suspect = !self.is_known_key(tx, &whose.user_id, &known.account_key)?;
                let peer =
                    PeerRow { gone: false, registration, is_suspect, is_approved: false, has_returned: true, ..known };
                return Ok((peer, is_suspect.then(|| News::NewDevice(whose.clone()))));
            }
            // The registration differs if the cluster was restored and the device has published its keys again.
            Some(known) if known.identity == identity.as_bytes() => {
                return Ok((PeerRow { registration, ..known }, None));
            }
            Some(_) => Some(News::NewKeys(whose.clone())),
            None => user_row(tx, &whose.user_id)?.met.then(|| News::NewDevice(whose.clone())),
        };
        let identity = Bytes::copy_from_slice(identity.as_bytes());
        let mut peer = PeerRow { identity, registration, ..PeerRow::default() };
        peer.restate(whose, attestation);
        peer.is_suspect = !self.accept_account_key(tx, &whose.user_id, &peer, news.is_some())? && news.is_some();
        let news = news.filter(|_| peer.is_suspect);
        Ok((peer, news))
    }

    /// Whether an account key vouches for a user's devices. For this device's own user, only the key that it holds does.
    pub(super) fn is_known_key(&self, tx: &Tx<'_>, user: &UserId, key: &Bytes) -> Result<bool, StoreError> {
        let own = if *user == self.user { own_account_key(tx)? } else { Bytes::new() };
        Ok(if own.is_empty() { user_row(tx, user)?.account_keys.contains(key) } else { own == key })
    }

    /// Returns whether a device's account key was already known, and remembers it otherwise. A key that causes a warning is not
    /// remembered for this device's own user, who can link the device instead.
    fn accept_account_key(
        &self,
        tx: &mut Tx<'_>,
        user: &UserId,
        peer: &PeerRow,
        warns: bool,
    ) -> Result<bool, StoreError> {
        if peer.account_key.is_empty() {
            return Ok(false);
        }
        if self.is_known_key(tx, user, &peer.account_key)? {
            return Ok(true);
        }
        let mut row = user_row(tx, user)?;
        let is_remembered = *user != self.user || !warns;
        if is_remembered && !row.account_keys.contains(&peer.account_key) {
            // The safety number that was shown covered the device that introduces the user's first account key.
            if !warns && row.compared.contains(&peer.identity) {
                row.compared.push(peer.account_key.clone());
            }
            row.account_keys.push(peer.account_key.clone());
            put_user(tx, user, &row)?;
        }
        Ok(false)
    }

    /// Returns a warning if a device writes with a group key although its keys were replaced, or although it is gone and no known
    /// account key signed it. Such a message is usually just late, so it is still read.
    pub(super) fn former_device(
        &self,
        tx: &Tx<'_>,
        whose: &DeviceRef,
        identity: &Bytes,
    ) -> Result<Option<News>, StoreError> {
        Ok(match tx.get::<PeerRow>(PEERS, &peer_key(&whose.user_id, &whose.device_id))? {
            Some(peer) if peer.identity != identity => Some(News::NewKeys(whose.clone())),
            Some(peer) if peer.gone && !self.is_known_key(tx, &whose.user_id, &peer.account_key)? => {
                Some(News::NewDevice(whose.clone()))
            }
            _ => None,
        })
    }

    /// Applies the attestations in a user's device list to the devices that are already known.
    pub(super) fn restate(
        &self,
        tx: &mut Tx<'_>,
        user: &UserId,
        listed: &[ListedDevice],
        found: &mut Findings,
    ) -> Result<(), StoreError> {
        for device in listed {
            let whose = DeviceRef { user_id: user.clone(), device_id: device.device_id.clone() };
            let (key, attestation) =
                (peer_key(user, &device.device_id), device.attestation.clone().unwrap_or_default());
            let differs = |peer: &PeerRow| {
                peer.attestation != attestation && device.identity_key.as_ref().is_none_or(|key| *key == peer.identity)
            };
            let Some(mut peer) = tx.get(PEERS, &key)?.filter(differs) else { continue };
            if peer.restate(&whose, &attestation) {
                // A trusted device may introduce its user's first account key.
                let warns = peer.is_suspect || !user_row(tx, user)?.account_keys.is_empty();
                let is_known = self.accept_account_key(tx, user, &peer, warns)?;
                if is_known && peer.is_suspect {
                    self.release_requests(tx, &whose, &peer)?;
                    found.signed.push(whose);
                } else if !is_known && warns {
                    found.news.push(News::NewKeys(whose));
                }
                peer.is_suspect = !is_known && warns;
            }
            tx.put(PEERS, &key, &peer)?;
        }
        Ok(())
    }

    /// Returns the identities of a user's current devices that are known, including this device's own.
    ///
    /// # Errors
    /// [`StoreError`].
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
    if row.account_keys.len() > 1 {
        let peers = tx.with_prefix::<PeerRow>(PEERS, &peers_of(user))?;
        let is_used = |key: &Bytes| peers.iter().any(|(_, peer)| !peer.gone && peer.account_key == *key);
        if row.account_keys.iter().any(is_used) {
            row.account_keys.retain(is_used);
        }
    }
    (row.met, row.devices_version) = (true, devices_version.unwrap_or(row.devices_version));
    put_user(tx, user, &row)
}
