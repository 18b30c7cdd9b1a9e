//! Publishing a device's keys.
//!
//! Owns: what is done where the cluster does not take them, or has none of them any more.
//! Must not know: what is inside a key store, and when to publish.
//! Invariants: a publication ends after two tries.

use crate::call::Caller;
use crate::devices::PublishKeys;
use crate::e2e::client::{E2e, E2eError};
use crate::e2e::rows::{ACCOUNT, AccountRow, ONLY};
use crate::endpoints;
use crate::endpoints::StoredKeys;
use crate::error::ClientError;
use bytes::Bytes;

impl<C: Caller> E2e<C> {
    /// Publishes this device's keys and replenishes its one-time prekeys. If the cluster rejects the registration as
    /// outdated, it creates a new one and retries once.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn publish(&self) -> Result<(), E2eError> {
        // An account key is created only once the cluster stores attestations. Otherwise each device would create its own.
        if self.publish_keys().await? { self.update_account_key().await } else { Ok(()) }
    }

    /// Publishes the keys again if the cluster stores an attestation that is outdated.
    pub(crate) async fn publish_attestation(&self) -> Result<(), E2eError> {
        let stored = self.key_store.account_row()?.attestation;
        if !stored.is_empty() && stored != self.key_store.attestation()? {
            self.publish_keys().await?;
        }
        Ok(())
    }

    /// Sends a publication, and returns the attestation that the cluster stored with it, which may be empty.
    async fn put_keys(&self, keys: &PublishKeys, attestation: Bytes) -> Result<Bytes, ClientError> {
        let device = self.key_store.device();
        let stored = endpoints::publish_keys(&self.caller, device, keys, Some(&attestation)).await?;
        Ok(if stored.has_attestation == Some(true) { attestation } else { Bytes::new() })
    }

    /// Returns whether the cluster stored the attestation.
    async fn publish_keys(&self) -> Result<bool, E2eError> {
        let device = self.key_store.device().clone();
        let (in_store, is_known) = match endpoints::key_counts(&self.caller, &device).await {
            // A new registration starts without one-time prekeys.
            Ok(counts) => (if self.key_store.is_published()? { counts.one_time } else { 0 }, true),
            Err(ClientError::Refused(problem)) if problem.code == "not_found" => {
                // A cluster that was restored from before it knew this device may have handed out what it has forgotten.
                if self.key_store.is_published()? {
                    self.key_store.renew_keys()?;
                }
                (0, false)
            }
            Err(error) => return Err(error.into()),
        };
        for _ in 0..2 {
            let keys = self.key_store.publication(in_store)?;
            match self.put_keys(&keys, self.key_store.attestation()?).await {
                Ok(attestation) => {
                    self.key_store.published(&keys)?;
                    let (row, is_stored) = (self.key_store.account_row()?, !attestation.is_empty());
                    if row.attestation != attestation {
                        self.key_store.store.write(|tx| match tx.get::<AccountRow>(ACCOUNT, ONLY)? {
                            Some(row) => tx.put(ACCOUNT, ONLY, &AccountRow { attestation, ..row }),
                            None => Ok(()),
                        })?;
                    }
                    return Ok(is_stored);
                }
                // It has the device, which was not deleted, and yet not its registration: it was restored.
                Err(ClientError::Refused(problem)) if is_known && problem.code == "stale_registration" => {
                    // The restore also took back the latest uploads to the backup.
                    self.key_store.mark_all(&std::collections::BTreeSet::new())?;
                    self.key_store.register_anew()?;
                }
                Err(ClientError::Refused(problem))
                    if matches!(problem.code.as_str(), "stale_registration" | "key_conflict") =>
                {
                    self.key_store.renew_keys()?;
                }
                Err(error) => return Err(error.into()),
            }
        }
        Err(E2eError::Changing)
    }

    /// Publishes this device's keys if the cluster no longer has them, for example after the device was deleted or the
    /// cluster was restored. Returns whether they were missing. It also publishes the device's attestation if the
    /// cluster was upgraded or the account key changed, and new prekeys after [`E2e::history_changed`].
    ///
    /// With a backup, it also adopts the account key, verifications and warnings of the user's other devices. Call it after each
    /// reconnect, each `device` frame for this user, and each `changed` frame for `trust`.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn publish_if_gone(&self) -> Result<bool, E2eError> {
        match endpoints::key_counts(&self.caller, self.key_store.device()).await {
            Ok(_) if !self.key_store.is_published()? => self.publish().await.map(|()| false),
            Ok(StoredKeys { has_attestation: None, .. }) => Ok(false),
            Ok(StoredKeys { has_attestation: Some(true), .. })
                if !self.key_store.account_row()?.attestation.is_empty() =>
            {
                self.update_account_key().await.map(|()| false)
            }
            Ok(_) => self.publish().await.map(|()| false),
            Err(ClientError::Refused(problem)) if problem.code == "not_found" => self.publish().await.map(|()| true),
            Err(error) => Err(error.into()),
        }
    }
}
