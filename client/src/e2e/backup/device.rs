//! The backup device, which receives a user's messages while no other device does.
//!
//! Owns: its keys, the entries that hold them, and publishing, replacing and deleting it.
//! Must not know: which messages it has received.
//! Invariants: its secret is in the backup before its public keys are published, and is never stored on a device. It has no
//! one-time keys and never replies, so each of its envelopes can be decrypted from the secret alone, in any order.

use super::{HEAD, opens_head, unless_rejected};
use crate::call::{Call, Caller};
use crate::devices::{DeviceRef, ListedDevice};
use crate::e2e::client::{E2e, E2eError};
use crate::e2e::key_store::{fresh_registration, new_account, public_keys};
use crate::e2e::keys::attestation::{attest, verify};
use crate::e2e::keys::identity::Identity;
use crate::e2e::keys::recovery_key::RecoveryKey;
use crate::e2e::rows::AccountRow;
use crate::e2e::sessions::restore_account;
use crate::endpoints::{self, DataChange};
use crate::store::StoreError;
use messenger_proto::ids::DeviceId;
use messenger_proto::private_data::BACKUP_DEVICE;
use messenger_proto::wire::Wire;

/// The prefix of the entries with the secrets. Each has its own entry, so that concurrent restores cannot overwrite one.
pub(super) const SECRETS: &str = "recovery-device.";

fn name_of(secret: &AccountRow) -> String {
    format!("{SECRETS}{}", secret.registration)
}

impl<C: Caller> E2e<C> {
    fn backup_device(&self) -> Result<DeviceRef, StoreError> {
        let device_id = DeviceId::new(BACKUP_DEVICE).map_err(|_| StoreError::Damaged("a device id is invalid"))?;
        Ok(DeviceRef { device_id, ..self.key_store.whose() })
    }

    pub(super) async fn listed_backup_device(&self) -> Result<Option<ListedDevice>, E2eError> {
        let devices = endpoints::devices(&self.caller, self.key_store.user()).await?;
        Ok(devices.into_iter().find(|device| device.device_id.is_backup()))
    }

    /// The secrets of the current backup device, and of earlier ones whose messages may not be in the backup yet.
    pub(super) async fn device_secrets(&self, key: RecoveryKey) -> Result<Vec<AccountRow>, E2eError> {
        let page = endpoints::data(&self.caller, SECRETS, None).await?;
        Ok(page.entries.iter().filter_map(|it| AccountRow::decode_from(key.open(&it.name, &it.value)?).ok()).collect())
    }

    /// Saves and publishes a backup device. Returns `false` if the cluster rejects it, as one before version 11 does.
    /// The backup then works without it.
    async fn publish_backup_device(&self, key: RecoveryKey, secret: &AccountRow) -> Result<bool, E2eError> {
        let account_key = self.key_store.signing_key()?;
        let (whose, account, name) = (self.backup_device()?, restore_account(&secret.pickle)?, name_of(secret));
        let change = DataChange { value: Some(key.seal(&name, &secret.to_wire())), name };
        if unless_rejected(endpoints::change_data(&self.caller, vec![change], false).await)?.is_none() {
            return Ok(false);
        }
        // The cluster rejects a registration that was deleted or restored, so none is used twice.
        let keys = public_keys(&whose, &AccountRow { registration: fresh_registration(), ..secret.clone() }, &account);
        let attestation = attest(&account, &whose, account_key.as_ref());
        let published = endpoints::publish_keys(&self.caller, &whose.device_id, &keys, Some(&attestation)).await;
        if unless_rejected(published)?.is_none() {
            return Ok(false);
        }
        self.forget(&whose.user_id);
        self.key_store.update_backup(&mut |row| row.device = secret.identity.clone())?;
        Ok(true)
    }

    /// Ensures that the cluster lists a backup device whose secret is in the backup, and which the current account key has signed.
    pub(in crate::e2e) async fn maintain_backup_device(&self, key: RecoveryKey) -> Result<(), E2eError> {
        if self.key_store.account_row()?.attestation.is_empty() {
            return Ok(());
        }
        let (listed, whose) = (self.listed_backup_device().await?, self.backup_device()?);
        let identity = listed.as_ref().and_then(|device| device.identity_key.clone()).unwrap_or_default();
        let statement =
            listed.and_then(|device| verify(&whose, &Identity::from_slice(&identity)?, &device.attestation?));
        let is_signed = statement.map(|statement| statement.account_key) == Some(self.key_store.account_key()?);
        if is_signed && self.key_store.backup_row()?.is_some_and(|row| row.device == identity) {
            return Ok(());
        }
        let secrets = self.device_secrets(key).await?;
        let secret = match secrets.iter().find(|secret| secret.identity == identity) {
            Some(_) if is_signed => {
                return Ok(self.key_store.update_backup(&mut |row| row.device = identity.clone())?);
            }
            known => known.or(secrets.first()).cloned().map_or_else(new_account, Ok)?,
        };
        self.publish_backup_device(key, &secret).await.map(drop)
    }

    /// Publishes a new backup device, and makes it the last of `secrets`. A restore that is repeated reuses its replacement.
    pub(super) async fn replace_backup_device(
        &self,
        key: RecoveryKey,
        secrets: &mut Vec<AccountRow>,
    ) -> Result<bool, E2eError> {
        let chosen = self.key_store.backup_row()?.map(|row| row.replacement).unwrap_or_default();
        let earlier = secrets.iter().position(|secret| secret.identity == chosen);
        let secret = earlier.map_or_else(new_account, |at| Ok(secrets.remove(at)))?;
        self.key_store.update_backup(&mut |row| row.replacement = secret.identity.clone())?;
        secrets.push(secret.clone());
        // Publishing it again would make every contact replace their group keys with each attempt.
        if earlier.is_some() && self.listed_backup_device().await?.and_then(|it| it.identity_key) == Some(chosen) {
            self.key_store.update_backup(&mut |row| row.device = secret.identity.clone())?;
            return Ok(true);
        }
        self.publish_backup_device(key, &secret).await
    }

    /// Deletes the secrets that the last one has replaced, unless another device has published one meanwhile.
    pub(super) async fn delete_replaced_secrets(&self, secrets: &[AccountRow]) -> Result<(), E2eError> {
        let listed = self.listed_backup_device().await?.and_then(|device| device.identity_key);
        if let Some((current, replaced @ [_, ..])) = secrets.split_last()
            && listed.as_ref() == Some(&current.identity)
        {
            let changes = replaced.iter().map(|secret| DataChange { name: name_of(secret), value: None }).collect();
            endpoints::change_data(&self.caller, changes, false).await?;
        }
        Ok(())
    }

    pub(super) async fn delete_backup_device(&self) -> Result<(), E2eError> {
        let call = Call::new(http::Method::DELETE, format!("/v1/users/me/devices/{BACKUP_DEVICE}"));
        unless_rejected(self.caller.call(call).await)?;
        self.forget(self.key_store.user());
        Ok(())
    }

    /// Deletes a backup device that has outlived its backup, which happens if an earlier release deletes or replaces the backup.
    pub(in crate::e2e) async fn delete_orphaned_backup_device(&self) -> Result<(), E2eError> {
        let former = self.key_store.backup_row()?.filter(|row| row.begun).map(|row| row.device).unwrap_or_default();
        let peers = self.key_store.peers(self.key_store.user())?;
        if former.is_empty() && !peers.iter().any(|(device, peer)| device.is_backup() && !peer.gone) {
            return Ok(());
        }
        let Some(listed) = self.listed_backup_device().await? else { return Ok(()) };
        let Some(page) = unless_rejected(endpoints::data(&self.caller, HEAD, None).await)? else { return Ok(()) };
        let is_own = self.key_store.recovery_key()?.is_some_and(|key| opens_head(key, &page));
        if (listed.identity_key == Some(former) && !is_own) || page.entries.iter().all(|entry| entry.name != HEAD) {
            self.delete_backup_device().await?;
        }
        Ok(())
    }
}
