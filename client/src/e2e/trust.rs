//! Warnings about other users' devices, and the user's decisions about them.
//!
//! Owns: comparing the known devices with the [pinned keys](super::keys::pins), and holding messages for verified contacts.
//! Must not know: the network, or how a warning is shown.
//! Invariants: a device that is not trusted has a stored warning from the write that makes it a recipient.

use super::client::E2eError;
use super::key_store::{KeyStore, News, now};
use super::keys::account_key::own_account_key;
use super::keys::pins::WarningRow;
use super::peers::{Findings, put_user, user_row};
use super::rows::{PEERS, PeerRow, USERS, UserRow, peer_key, peer_of, peers_of};
use crate::devices::DeviceRef;
use crate::error::{ClientError, Problem};
use crate::store::{StoreError, Tx};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, UserId};
use serde::Serialize;
use std::sync::atomic::Ordering;

/// The error code of a message that is held for a verified contact.
pub(super) const KEYS_CHANGED: &str = "keys_changed";

/// A warning about another user's device. It lasts until the user accepts it, or until a trusted account key signs the device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct KeyWarning {
    /// Identifies the keys that caused the warning, for [`KeyStore::accept_keys`].
    pub id: String,
    /// The device's owner.
    #[serde(with = "crate::text::shown")]
    pub user_id: UserId,
    /// The device, which may have been removed since.
    #[serde(with = "crate::text::shown")]
    pub device_id: DeviceId,
    /// `new_device`, or `new_keys` for a known device whose keys or account key changed.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// When it was raised, in milliseconds since 1970.
    pub at: u64,
    /// Whether messages to this user wait until it is accepted; see [`KeyStore::hold_for_verified`].
    pub holds_messages: bool,
}

/// The device that encrypted a message, with its keys at that time.
pub(super) struct Author {
    pub(super) whose: DeviceRef,
    pub(super) identity: Bytes,
    pub(super) account_key: Bytes,
}

impl Author {
    pub(super) fn of(whose: DeviceRef, peer: &PeerRow) -> Self {
        Self { whose, identity: peer.identity.clone(), account_key: peer.account_key.clone() }
    }

    fn warning(&self, is_new_device: bool) -> (WarningRow, News) {
        let (device, identity, account_key) =
            (self.whose.device_id.clone(), self.identity.clone(), self.account_key.clone());
        let news = if is_new_device { News::NewDevice } else { News::NewKeys };
        (WarningRow { device, identity, account_key, is_new_device, at: now(), accepted: 0 }, news(self.whose.clone()))
    }
}

fn id_of(warning: &WarningRow) -> String {
    URL_SAFE_NO_PAD.encode(warning.fingerprint())
}

fn still_presents(peer: &PeerRow, warning: &WarningRow) -> bool {
    !peer.gone && peer.identity == warning.identity && peer.account_key == warning.account_key
}

impl KeyStore {
    /// For this device's own user, only the account key that it holds counts.
    fn trusts(&self, tx: &Tx<'_>, row: &UserRow, device: &Author) -> Result<bool, StoreError> {
        let own = if device.whose.user_id == self.user { own_account_key(tx)? } else { Bytes::new() };
        Ok(if own.is_empty() { row.trusts(&device.identity, &device.account_key) } else { own == device.account_key })
    }

    /// Raises and ends the warnings about a user's devices. Every change of those devices or of the pins is followed by this.
    /// `changed` lists the devices that have just presented other keys, each with whether it is new.
    pub(super) fn review(
        &self,
        tx: &mut Tx<'_>,
        user: &UserId,
        changed: &[(DeviceId, bool)],
    ) -> Result<Findings, StoreError> {
        let (mut row, mut found) = (user_row(tx, user)?, Findings::default());
        let peers = tx.with_prefix::<PeerRow>(PEERS, &peers_of(user))?;
        for (_, peer) in peers.iter().filter(|(_, peer)| !peer.gone) {
            row.observe(&peer.identity, &peer.account_key);
        }
        for warning in row.warnings.clone() {
            let is_signed =
                peers.iter().any(|(_, peer)| peer.identity == warning.identity && row.is_pinned(&peer.account_key));
            if is_signed || row.is_pinned(&warning.account_key) {
                row.dismiss(&warning, false);
            }
        }
        for (key, mut peer) in peers {
            let Some(device) = peer_of(&key).filter(|_| !peer.gone).map(|whose| Author::of(whose, &peer)) else {
                continue;
            };
            let is_new = changed.iter().find(|(id, _)| *id == device.whose.device_id).map(|(_, is_new)| *is_new);
            // The user's own devices are listed by `unverified_devices`, and are reported here only when they change.
            let is_reported = *user != self.user || peer.is_suspect || (row.met && is_new.is_some());
            let is_suspect = is_reported && !self.trusts(tx, &row, &device)?;
            if is_suspect {
                let (warning, news) = device.warning(is_new.unwrap_or(peer.account_key.is_empty()));
                // A new account key also signs the backup device, which is not a second event.
                let is_repeated = warning.device.is_backup()
                    && !peer.account_key.is_empty()
                    && row.warnings.iter().any(|other| other.account_key == peer.account_key);
                found.news.extend((!is_repeated && (is_new.is_some() || !peer.is_suspect)).then_some(news));
                if *user != self.user {
                    row.warn(warning);
                }
            } else if peer.is_suspect {
                self.release_requests(tx, &device.whose, &peer)?;
                if row.warnings.iter().all(|warning| warning.device != device.whose.device_id) {
                    found.signed.push(device.whose);
                }
            }
            if std::mem::replace(&mut peer.is_suspect, is_suspect) != is_suspect {
                tx.put(PEERS, &key, &peer)?;
            }
        }
        put_user(tx, user, &row)?;
        Ok(found)
    }

    /// Warns of an untrusted author who is not among the current devices. Such a message is usually just late, so it is still read.
    pub(super) fn review_author(&self, tx: &mut Tx<'_>, author: &mut Author) -> Result<Option<News>, StoreError> {
        let user = author.whose.user_id.clone();
        let peer: Option<PeerRow> = tx.get(PEERS, &peer_key(&user, &author.whose.device_id))?;
        let is_same = |peer: &&PeerRow| peer.identity == author.identity;
        let same = peer.as_ref().filter(is_same);
        // This device's own group keys have no identity.
        if author.identity.is_empty() || same.is_some_and(|peer| !peer.gone) {
            return Ok(None);
        }
        let is_new_device = peer.is_none() || same.is_some();
        if let Some(known) = same.or_else(|| peer.as_ref()?.former.iter().find(is_same))
            && !known.account_key.is_empty()
        {
            author.account_key = known.account_key.clone();
        }
        let mut row = user_row(tx, &user)?;
        row.observe(&author.identity, &author.account_key);
        row.met |= !author.account_key.is_empty();
        let (warning, news) = author.warning(is_new_device);
        let is_suspect = !self.trusts(tx, &row, author)? && !row.was_dismissed(&warning);
        if is_suspect && user != self.user {
            row.warn(warning);
        }
        put_user(tx, &user, &row)?;
        Ok(is_suspect.then_some(news))
    }

    /// Returns the warnings about other users' devices. They survive restarts, and are included in the backup.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn key_warnings(&self) -> Result<Vec<KeyWarning>, StoreError> {
        self.store.read(|view| {
            let mut found = Vec::new();
            for (key, row) in view.with_prefix::<UserRow>(USERS, b"")? {
                let Some(user) = user_of(&key) else { continue };
                for warning in &row.warnings {
                    let peer: Option<PeerRow> = view.get(PEERS, &peer_key(&user, &warning.device))?;
                    found.push(KeyWarning {
                        id: id_of(warning),
                        user_id: user.clone(),
                        device_id: warning.device.clone(),
                        kind: if warning.is_new_device { "new_device" } else { "new_keys" },
                        at: warning.at.0,
                        holds_messages: self.holds(&row) && peer.is_some_and(|peer| still_presents(&peer, warning)),
                    });
                }
            }
            Ok(found)
        })
    }

    /// Dismisses warnings by their [ids](KeyWarning::id), and trusts the keys that their devices still have. Pass only the warnings
    /// that the user has seen. Unknown ids are ignored.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn accept_keys(&self, user: &UserId, ids: &[String]) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let mut row = user_row(tx, user)?;
            for warning in row.warnings.clone().iter().filter(|warning| ids.contains(&id_of(warning))) {
                let peer: Option<PeerRow> = tx.get(PEERS, &peer_key(user, &warning.device))?;
                row.dismiss(warning, peer.is_some_and(|peer| still_presents(&peer, warning)));
            }
            put_user(tx, user, &row)?;
            self.review(tx, user, &[]).map(drop)
        })
    }

    /// Records the safety number that the user has verified with a contact, or clears it. If it is the current number, the keys
    /// that it covers are accepted.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn set_verified(&self, user: &UserId, number: Option<&str>) -> Result<(), StoreError> {
        let (peers, mut covered) = (self.peers(user)?, self.user_row(user)?.warnings);
        covered.retain(|warning| peers.iter().any(|(_, peer)| still_presents(peer, warning)));
        if !covered.is_empty() && number == Some(&self.number_with(user)?) {
            self.accept_keys(user, &covered.iter().map(id_of).collect::<Vec<_>>())?;
        }
        self.store.write(|tx| {
            let row = user_row(tx, user)?;
            // A safety number has 71 characters.
            let verified = number.unwrap_or_default().chars().take(128).collect();
            put_user(tx, user, &UserRow { verified, verified_version: row.verified_version.saturating_add(1), ..row })
        })
    }

    /// Returns the number from [`KeyStore::set_verified`]. It differs from the current one if keys have changed since.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn verified_number(&self, user: &UserId) -> Result<Option<String>, StoreError> {
        Ok(Some(self.user_row(user)?.verified).filter(|number| !number.is_empty()))
    }

    /// Sets whether messages wait while a verified recipient has a device with a warning. Sends and edits then fail with the
    /// retryable code `keys_changed` until [`KeyStore::accept_keys`]. It is off whenever the store is opened.
    pub fn hold_for_verified(&self, holds: bool) {
        self.holds_for_verified.store(holds, Ordering::Relaxed);
    }

    pub(super) fn holds(&self, contact: &UserRow) -> bool {
        self.holds_for_verified.load(Ordering::Relaxed) && !contact.verified.is_empty()
    }

    /// Fails with [`KEYS_CHANGED`] if messages to one of these users are held.
    pub(super) fn check_holds(&self, users: &[UserId]) -> Result<(), E2eError> {
        for user in users.iter().filter(|user| self.holds_for_verified.load(Ordering::Relaxed) && **user != self.user) {
            if self.holds(&self.user_row(user)?)
                && self.peers(user)?.iter().any(|(_, peer)| peer.is_suspect && !peer.gone)
            {
                let title = "The keys of a verified contact have changed; nothing is sent until you accept them";
                return Err(ClientError::Refused(Box::new(Problem::local(409, KEYS_CHANGED, title))).into());
            }
        }
        Ok(())
    }

    pub(super) fn user_row(&self, user: &UserId) -> Result<UserRow, StoreError> {
        Ok(self.store.read(|view| view.get(USERS, user.as_str().as_bytes()))?.unwrap_or_default())
    }
}

/// The user that a key of [`USERS`] names.
pub(super) fn user_of(key: &[u8]) -> Option<UserId> {
    UserId::new(std::str::from_utf8(key).ok()?).ok()
}
