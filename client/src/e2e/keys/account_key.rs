//! The account key, which signs all of a user's devices.
//!
//! Owns: creating the key, passing it between devices through the backup, and which of the user's own devices are trusted.
//! Must not know: how other users' account keys are judged.
//! Invariants: the secret leaves a device only encrypted with the recovery key. A device trusts another device of its user only
//! if its own account key signed that device, or the user approved it.

use super::attestation::{attest, verify};
use super::identity::Identity;
use super::recovery_key::RecoveryKey;
use crate::call::Caller;
use crate::devices::{DeviceRef, ListedDevice};
use crate::e2e::backup::{ACCOUNT_KEY_ENTRY, HEAD, opens_head};
use crate::e2e::client::{E2e, E2eError, unless_rejected};
use crate::e2e::key_store::{KeyStore, account, now};
use crate::e2e::rows::{ACCOUNT_KEY, ONLY, PEERS, PeerRow, peer_key};
use crate::endpoints::{self, DataChange};
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, Millis};
use messenger_proto::wire::Wire;
use vodozemac::Ed25519SecretKey;

messenger_proto::wire_struct! {
    /// An account key, in the store and in the backup.
    struct AccountKeyRow {
        1 => secret: Bytes,
        2 => public: Bytes,
        3 => created_at: Millis,
        /// The user created it to replace another key, which must not come back.
        4 => is_reset: bool,
        /// The secret of the key that it replaced, which transfers the user's rights in signed groups to this one.
        5 => replaced: Bytes,
        /// The secrets of all keys that it supersedes, newest first. Release 0.4.0 knows only `replaced`.
        6 => earlier: Vec<Bytes>,
        /// The identities of the devices that were linked when it was created.
        7 => linked: Vec<Bytes>,
    }
}

/// The number of superseded keys that are kept.
const EARLIER_MAX: usize = 64;

impl AccountKeyRow {
    fn superseded(&self) -> impl Iterator<Item = &Bytes> {
        std::iter::once(&self.replaced).chain(&self.earlier)
    }

    fn supersedes(&self, other: &Self) -> bool {
        self.superseded().any(|secret| *secret == other.secret)
    }

    /// Takes over the secrets of another key, with which a signed group may still know this user.
    fn succeeding(mut self, other: Option<&Self>) -> Self {
        for secret in other.into_iter().flat_map(|other| std::iter::once(&other.secret).chain(other.superseded())) {
            if !secret.is_empty()
                && *secret != self.secret
                && !self.earlier.contains(secret)
                && self.earlier.len() < EARLIER_MAX
            {
                self.earlier.push(secret.clone());
            }
        }
        self
    }
}

fn secret_key(secret: &Bytes) -> Option<Ed25519SecretKey> {
    secret[..].try_into().ok().map(Ed25519SecretKey::from_slice)
}

/// Which key a device keeps if the backup holds another one than the device.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Prefer {
    /// The user is linking this device or has typed the recovery key. A newer key from a reset is still kept.
    Backup,
    /// The cluster must not be able to bring back a key that was replaced.
    Newer,
}

/// The public account key of this device; empty if it has none.
pub(crate) fn own_account_key(tx: &Tx<'_>) -> Result<Bytes, StoreError> {
    Ok(tx.get::<AccountKeyRow>(ACCOUNT_KEY, ONLY)?.map(|row| row.public).unwrap_or_default())
}

/// Whether a device of this device's own user was linked or approved. `own_key` is from [`own_account_key`].
pub(in crate::e2e) fn is_trusted(peer: &PeerRow, own_key: &Bytes) -> bool {
    peer.is_approved || (!own_key.is_empty() && peer.account_key == *own_key)
}

impl KeyStore {
    fn account_key_row(&self) -> Result<Option<AccountKeyRow>, StoreError> {
        self.store.read(|view| view.get(ACCOUNT_KEY, ONLY))
    }

    /// The public account key; empty if this device has none.
    pub(crate) fn account_key(&self) -> Result<Bytes, StoreError> {
        Ok(self.account_key_row()?.map(|row| row.public).unwrap_or_default())
    }

    /// Returns whether this device has its user's account key. If not, other users see it as unsigned.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn has_account_key(&self) -> Result<bool, StoreError> {
        Ok(self.account_key_row()?.is_some())
    }

    /// The secret account key.
    pub(crate) fn signing_key(&self) -> Result<Option<Ed25519SecretKey>, StoreError> {
        Ok(self.account_key_row()?.and_then(|row| secret_key(&row.secret)))
    }

    /// The secret of an account key that the current one supersedes.
    pub(crate) fn superseded_key(&self, public: &[u8]) -> Result<Option<Ed25519SecretKey>, StoreError> {
        let row = self.account_key_row()?.filter(|row| !public.is_empty() && row.public != public);
        Ok(row
            .and_then(|row| row.superseded().filter_map(secret_key).find(|key| key.public_key().as_bytes() == public)))
    }

    /// The identities of this device and of the user's others that are signed by its account key, or were when that was created.
    fn linked_identities(&self) -> Result<Vec<Bytes>, StoreError> {
        let Some(row) = self.account_key_row()? else { return Ok(Vec::new()) };
        let mut linked = vec![Bytes::copy_from_slice(self.identity()?.as_bytes())];
        for (_, peer) in self.peers(&self.user)? {
            let was_linked = row.linked.contains(&peer.identity) && self.superseded_key(&peer.account_key)?.is_some();
            if !peer.gone && !peer.has_returned && (peer.account_key == row.public || was_linked) {
                linked.push(peer.identity);
            }
        }
        Ok(linked)
    }

    fn create_account_key(&self, is_reset: bool) -> Result<(), StoreError> {
        // A new key must count as newer than the one it replaces, whatever the clock of the device that created that one.
        let created_at =
            self.account_key_row()?.map_or(now(), |old| now().max(Millis(old.created_at.0.saturating_add(1))));
        let replaced = self.account_key_row()?.map(|old| old.secret).unwrap_or_default();
        let linked = self.linked_identities()?;
        let key = Ed25519SecretKey::new();
        let secret = Bytes::copy_from_slice(&key.to_bytes()[..]);
        let row = AccountKeyRow {
            secret,
            public: Bytes::copy_from_slice(key.public_key().as_bytes()),
            created_at,
            is_reset,
            replaced,
            earlier: Vec::new(),
            linked,
        }
        .succeeding(self.account_key_row()?.as_ref());
        self.store.write(|tx| tx.put(ACCOUNT_KEY, ONLY, &row))
    }

    /// The attestation that this device should have published.
    pub(crate) fn attestation(&self) -> Result<Bytes, StoreError> {
        let key = self.signing_key()?;
        self.store.write(|tx| Ok(attest(&account(tx)?.1, &self.whose(), key.as_ref())))
    }

    /// Records that the user recognizes one of their own devices, which can then request past messages. It applies to the
    /// device's current keys only.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn approve_device(&self, device: &DeviceId) -> Result<(), StoreError> {
        self.store.write(|tx| approve(tx, &peer_key(&self.user, device)))
    }
}

pub(crate) fn approve(tx: &mut Tx<'_>, key: &[u8]) -> Result<(), StoreError> {
    match tx.get::<PeerRow>(PEERS, key)? {
        Some(peer) => tx.put(PEERS, key, &PeerRow { is_approved: true, ..peer }),
        None => Ok(()),
    }
}

impl<C: Caller> E2e<C> {
    /// Fetches the user's own devices, and returns those that receive the user's messages but were neither linked nor approved.
    /// A device without the account key cannot recognize linked devices, and returns only those that appeared after its first
    /// check. After a reset of the account key, a linked device still counts as such if it has the current recovery key.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn unverified_devices(&self) -> Result<Vec<DeviceId>, E2eError> {
        let mut found = self.untrusted_devices().await?;
        // Another account key can be the result of a reset, which the devices pass to each other through the backup.
        if let Some(key) = self.key_store.recovery_key()?
            && found.iter().any(|(_, peer)| !peer.account_key.is_empty())
        {
            unless_rejected(Box::pin(self.update_account_key()).await)?;
            let holders = unless_rejected(self.recovery_key_holders(key).await)?.unwrap_or_default();
            found = self.untrusted_devices().await?;
            // Such a device obtains the current key when it next connects.
            let linked = self.key_store.linked_identities()?;
            found.retain(|(_, peer)| !(linked.contains(&peer.identity) && holders.contains(&peer.identity)));
        }
        Ok(found.into_iter().map(|(device, _)| device).collect())
    }

    async fn untrusted_devices(&self) -> Result<Vec<(DeviceId, PeerRow)>, E2eError> {
        let me = self.key_store.user();
        self.find_out(me).await?;
        let (own_key, mut peers) = (self.key_store.account_key()?, self.key_store.peers(me)?);
        peers.retain(|(_, peer)| {
            (!peer.gone || peer.has_returned) && !is_trusted(peer, &own_key) && (peer.is_suspect || !own_key.is_empty())
        });
        Ok(peers)
    }

    /// Replaces the account key. Other users are warned, and the user's other devices must be linked again unless they have this
    /// device's recovery key.
    ///
    /// # Errors
    /// [`E2eError`]. The new key is stored first, and the next call to [`E2e::publish_if_gone`] completes the change.
    pub async fn reset_account_key(&self) -> Result<(), E2eError> {
        if self.key_store.recovery_key()?.is_some() {
            // If this fails, a device that was linked recently is unverified until it obtains the new key.
            drop(Box::pin(self.find_out(self.key_store.user())).await);
        }
        self.key_store.create_account_key(true)?;
        self.update_account_key().await
    }

    /// Obtains the account key from the backup, or creates it if nothing else holds one, and publishes this device's signature.
    pub(crate) async fn update_account_key(&self) -> Result<(), E2eError> {
        let mut recovery_key = self.key_store.recovery_key()?;
        // The second round saves a key that the first has created.
        for _ in 0..2 {
            // A rejected write, as with a full data quota, must not keep the attestation from being published.
            if let Some(key) = recovery_key
                && unless_rejected(self.exchange_account_key(key, Prefer::Newer).await)? == Some(false)
            {
                recovery_key = None;
            }
            if self.key_store.has_account_key()? || self.is_key_elsewhere().await? {
                break;
            }
            self.key_store.create_account_key(false)?;
        }
        self.publish_attestation().await?;
        match recovery_key {
            Some(key) => {
                Box::pin(self.maintain_backup_device(key)).await?;
                unless_rejected(Box::pin(self.refresh_knowledge(key)).await).map(drop)
            }
            None => Box::pin(self.delete_orphaned_backup_device()).await,
        }
    }

    /// Whether another device or the backup holds an account key.
    async fn is_key_elsewhere(&self) -> Result<bool, E2eError> {
        let me = self.key_store.whose();
        let is_signed = |device: &ListedDevice| {
            let whose = DeviceRef { device_id: device.device_id.clone(), ..me.clone() };
            let identity = Identity::from_slice(device.identity_key.as_ref()?)?;
            Some(
                whose != me
                    && !whose.device_id.is_backup()
                    && !verify(&whose, &identity, device.attestation.as_ref()?)?.account_key.is_empty(),
            )
        };
        if endpoints::devices(&self.caller, &me.user_id).await?.iter().any(|device| is_signed(device) == Some(true)) {
            return Ok(true);
        }
        match endpoints::data(&self.caller, HEAD, None).await {
            Ok(page) => {
                Ok([HEAD, ACCOUNT_KEY_ENTRY].iter().all(|name| page.entries.iter().any(|entry| entry.name == *name)))
            }
            // An API key or an app cannot read a user's data, and so has no backup.
            Err(error) if error.problem().is_some_and(|problem| problem.status == 403) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Makes this device and the backup hold the same account key, if either has one. Returns whether the recovery key opens
    /// the backup.
    pub(crate) async fn exchange_account_key(&self, key: RecoveryKey, prefer: Prefer) -> Result<bool, E2eError> {
        let page = endpoints::data(&self.caller, HEAD, None).await?;
        if !opens_head(key, &page) {
            return Ok(false);
        }
        let entry = page.entries.iter().find(|entry| entry.name == ACCOUNT_KEY_ENTRY);
        let saved = entry.and_then(|entry| AccountKeyRow::decode_from(key.open(ACCOUNT_KEY_ENTRY, &entry.value)?).ok());
        let own = self.key_store.account_key_row()?;
        let is_better = |saved: &AccountKeyRow| {
            own.as_ref().is_none_or(|own| match (saved.supersedes(own), own.supersedes(saved)) {
                (true, false) => true,
                (false, true) => false,
                // Clocks decide only between keys that were created independently.
                _ => own.created_at <= saved.created_at || (prefer == Prefer::Backup && !own.is_reset),
            })
        };
        let (winner, loser) = if saved.as_ref().is_some_and(is_better) { (&saved, &own) } else { (&own, &saved) };
        let Some(kept) = winner.clone().map(|winner| winner.succeeding(loser.as_ref())) else { return Ok(true) };
        if own.as_ref() != Some(&kept) {
            self.key_store.store.write(|tx| tx.put(ACCOUNT_KEY, ONLY, &kept))?;
        }
        if saved.as_ref() != Some(&kept) {
            let value = Some(key.seal(ACCOUNT_KEY_ENTRY, &kept.to_wire()));
            endpoints::change_data(&self.caller, vec![DataChange { name: ACCOUNT_KEY_ENTRY.into(), value }], false)
                .await?;
        }
        Ok(true)
    }
}
