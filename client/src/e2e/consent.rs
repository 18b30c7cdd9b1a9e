//! The user's consent to resend past messages to a device.
//!
//! Owns: which keys a displayed safety number covered, and which requests are held until the user agrees.
//! Must not know: which messages are requested, or how they are sent.
//! Invariants: a device of the user's own account receives past messages only if it was linked or approved. Displaying a safety
//! number never approves one.

use super::key_store::KeyStore;
use super::peers::{put_user, user_row};
use super::rows::{PEERS, PeerRow, REQUESTS, RequestRow, UserRow, peer_key, requester_of, requests_of};
use crate::devices::DeviceRef;
use crate::e2e::keys::account_key::{approve, is_trusted, own_account_key};
use crate::store::{StoreError, Tx};
use messenger_proto::ids::UserId;
use std::collections::BTreeSet;

impl KeyStore {
    /// Whether a device may receive past messages without asking the user.
    pub(super) fn is_agreed(&self, tx: &Tx<'_>, user: &UserId, peer: &PeerRow) -> Result<bool, StoreError> {
        if *user == self.user {
            return Ok(is_trusted(peer, &own_account_key(tx)?));
        }
        let row = user_row(tx, user)?;
        let compared = &row.compared;
        let is_covered = compared.contains(&peer.account_key) && row.is_pinned(&peer.account_key);
        Ok(compared.is_empty() || compared.contains(&peer.identity) || is_covered)
    }

    /// The users whose devices have held requests.
    #[cfg(feature = "os")]
    pub(crate) fn held_users(&self) -> Result<Vec<UserId>, StoreError> {
        let requests = self.store.read(|view| view.with_prefix::<RequestRow>(REQUESTS, b""))?;
        let held = requests.iter().filter(|(_, request)| request.held).filter_map(|(key, _)| requester_of(key));
        let mut users: Vec<UserId> = held.map(|whose| whose.user_id).collect();
        users.dedup();
        Ok(users)
    }

    /// Releases the held requests of a device that has been signed, if the displayed safety number covered its account key.
    pub(super) fn release_requests(
        &self,
        tx: &mut Tx<'_>,
        whose: &DeviceRef,
        peer: &PeerRow,
    ) -> Result<(), StoreError> {
        if self.is_agreed(tx, &whose.user_id, peer)? {
            for (key, request) in tx.with_prefix::<RequestRow>(REQUESTS, &requests_of(whose))? {
                tx.put(REQUESTS, &key, &RequestRow { held: false, ..request })?;
            }
        }
        Ok(())
    }

    /// Records that a user's safety number was shown. From then on, devices that it did not cover receive past messages only if
    /// the user agrees.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn compared(&self, user: &UserId) -> Result<(), StoreError> {
        let current = self.peers(user)?.into_iter().filter(|(_, peer)| !peer.gone);
        let compared: Vec<_> =
            current.flat_map(|(_, peer)| [peer.identity, peer.account_key]).filter(|key| !key.is_empty()).collect();
        self.store.write(|tx| {
            let mut row = UserRow { compared, ..user_row(tx, user)? };
            // A key that the number did not cover may have been planted at the first contact.
            row.retire_others(&row.compared.clone());
            put_user(tx, user, &row)
        })
    }

    /// Agrees to all resend requests that await the user's consent, and returns the devices that made them.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn agree_to_resend(&self) -> Result<BTreeSet<DeviceRef>, StoreError> {
        self.agree_to_resend_to(None)
    }

    /// Like [`KeyStore::agree_to_resend`], but only for the devices of `user`, unless that is `None`.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn agree_to_resend_to(&self, user: Option<&UserId>) -> Result<BTreeSet<DeviceRef>, StoreError> {
        self.store.write(|tx| {
            let mut held = BTreeSet::new();
            for (key, request) in tx.with_prefix::<RequestRow>(REQUESTS, b"")? {
                let Some(whose) = requester_of(&key).filter(|whose| user.is_none_or(|user| *user == whose.user_id))
                else {
                    continue;
                };
                let peer_key = peer_key(&whose.user_id, &whose.device_id);
                let peer = tx.get::<PeerRow>(PEERS, &peer_key)?.filter(|peer| peer.identity == request.identity);
                let Some(peer) = peer else { continue };
                let is_agreed = self.is_agreed(tx, &whose.user_id, &peer)?;
                if !is_agreed && whose.user_id == self.user {
                    approve(tx, &peer_key)?;
                } else if !is_agreed {
                    let mut row = user_row(tx, &whose.user_id)?;
                    row.compared.push(peer.identity);
                    put_user(tx, &whose.user_id, &row)?;
                }
                if request.held || !is_agreed {
                    tx.put(REQUESTS, &key, &RequestRow { held: false, ..request })?;
                    held.insert(whose);
                }
            }
            Ok(held)
        })
    }
}
