//! Backup of a user's messages on the cluster, which only its recovery key opens.
//!
//! Owns: creating, updating, restoring and deleting the backup, and the recovery key on this device.
//! Must not know: when those happen, or how the key is shown.
//! Invariants: the cluster sees sizes and ids, but no text or key. A deleted message is also deleted from the backup.
//!
//! When Ben restores, `knowledge` first brings back which keys he trusts, and `copies` the messages that his devices saved. Then
//! `device` replaces the backup device, and `collecting` decrypts what the previous one received while he had no other.

mod collecting;
mod copies;
mod device;
pub(super) mod knowledge;

pub(super) use collecting::{LookupRow, look_up_later};

use super::client::{E2e, E2eError, unless_rejected};
use super::key_store::KeyStore;
use super::rows::{BACKUP, BACKUP_DUE, BackupRow, DueRow, HISTORY, ONLY, Record, message_key, message_of};
use super::thread_kinds::is_readable;
use crate::call::Caller;
use crate::e2e::keys::account_key::Prefer;
use crate::e2e::keys::recovery_key::RecoveryKey;
use crate::endpoints::{self, DataChange};
use crate::error::ClientError;
use crate::store::{StoreError, Table, Tx};
use messenger_proto::wire::Wire;
use std::collections::BTreeSet;

/// The entry by which a recovery key is recognised.
pub(super) const HEAD: &str = "backup";
const HEAD_VALUE: &[u8] = b"1";
/// The entry that holds the account key. A request for [`HEAD`] returns it too.
pub(super) const ACCOUNT_KEY_ENTRY: &str = "backup-account-key";
/// How the names of messages begin.
const MESSAGES: &str = "message.";
/// The prefix of the entries that hold the recovery key, encrypted for a passkey. The TypeScript SDK writes them.
const PASSKEYS: &str = "recovery-passkey.";
/// Bytes that are sent at a time, but for one message.
const BATCH_BYTES: usize = 256 * 1024;
/// Older messages that are marked in one write when a backup begins.
const MARKED_AT_ONCE: usize = 2_000;

/// Writes a message, and notes that the backup lacks what it says now.
pub(super) fn put_record(tx: &mut Tx<'_>, record: &Record) -> Result<(), StoreError> {
    let key = message_key(record.thread, record.id);
    tx.put(HISTORY, &key, record)?;
    mark(tx, &key)
}

/// Deletes a message from the history and the backup.
pub(super) fn delete_record(tx: &mut Tx<'_>, key: &[u8]) -> Result<(), StoreError> {
    tx.delete(HISTORY, key)?;
    mark(tx, key)
}

fn mark(tx: &mut Tx<'_>, key: &[u8]) -> Result<(), StoreError> {
    if tx.get::<BackupRow>(BACKUP, ONLY)?.is_none() {
        return Ok(());
    }
    // The server has the history of a readable thread.
    if let Some((thread, _)) = message_of(key)
        && is_readable(tx, thread)?
    {
        return Ok(());
    }
    tx.put(BACKUP_DUE, key, &DueRow { change: rand::random() })
}

/// Whether a page of entries has the head of a backup that this key opens.
pub(super) fn opens_head(key: RecoveryKey, page: &endpoints::DataPage) -> bool {
    let head = page.entries.iter().find(|entry| entry.name == HEAD);
    head.is_some_and(|head| key.open(HEAD, &head.value).as_deref() == Some(HEAD_VALUE))
}

impl KeyStore {
    fn backup_row(&self) -> Result<Option<BackupRow>, StoreError> {
        self.store.read(|view| view.get(BACKUP, ONLY))
    }

    /// Returns the recovery key, or `None` if this device does not maintain a backup.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn recovery_key(&self) -> Result<Option<RecoveryKey>, StoreError> {
        Ok(self.backup_row()?.filter(|row| row.begun).and_then(|row| RecoveryKey::from_bytes(&row.key)))
    }

    /// The key of a backup that is about to begin: the same one again if that broke off.
    pub(super) fn next_recovery_key(&self) -> Result<RecoveryKey, StoreError> {
        if let Some(key) = self.backup_row()?.and_then(|row| RecoveryKey::from_bytes(&row.key)) {
            return Ok(key);
        }
        let key = RecoveryKey::random();
        self.keep_recovery_key(key, false).map(|()| key)
    }

    /// From now on it is noted which messages change, and nothing is sent yet.
    fn keep_recovery_key(&self, key: RecoveryKey, restoring: bool) -> Result<(), StoreError> {
        self.store
            .write(|tx| tx.put(BACKUP, ONLY, &BackupRow { key: key.to_bytes(), restoring, ..BackupRow::default() }))
    }

    /// The messages of the backup that this opens are to come here.
    pub(super) fn keep_for_restore(&self, key: RecoveryKey) -> Result<(), StoreError> {
        if self.recovery_key()? == Some(key) { Ok(()) } else { self.keep_recovery_key(key, true) }
    }

    /// Marks everything for upload, except the messages in `copied`.
    pub(super) fn mark_all(&self, copied: &BTreeSet<Vec<u8>>) -> Result<(), StoreError> {
        let mut keys = Vec::new();
        self.store.read(|view| view.keys(HISTORY, |key| keys.push(key.to_vec())))?;
        keys.retain(|key| !copied.contains(key));
        for some in keys.chunks(MARKED_AT_ONCE) {
            self.store.write(|tx| some.iter().try_for_each(|key| mark(tx, key)))?;
        }
        self.mark_own_entry()?;
        self.store.write(knowledge::mark_all)
    }

    /// Starts adding to the backup. If this is interrupted, the backup has not begun.
    fn begin(&self, copied: &BTreeSet<Vec<u8>>, is_collecting: bool) -> Result<(), StoreError> {
        self.mark_all(copied)?;
        self.update_backup(&mut |row| (row.begun, row.restoring, row.is_collecting) = (true, false, is_collecting))
    }

    fn update_backup(&self, change: &mut dyn FnMut(&mut BackupRow)) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let Some(mut row) = tx.get(BACKUP, ONLY)? else { return Ok(()) };
            change(&mut row);
            tx.put(BACKUP, ONLY, &row)
        })
    }

    /// Messages go to no backup any more.
    fn forget_recovery_key(&self) -> Result<(), StoreError> {
        self.store.write(|tx| tx.delete(BACKUP, ONLY))
    }

    /// Deletes rows of pending work, except those that have changed since they were read.
    fn settle<T: Wire + PartialEq>(&self, table: Table, rows: &[(Vec<u8>, T)]) -> Result<(), StoreError> {
        if rows.is_empty() {
            return Ok(());
        }
        self.store.write(|tx| {
            for (key, row) in rows {
                if tx.get::<T>(table, key)?.as_ref() == Some(row) {
                    tx.delete(table, key)?;
                }
            }
            Ok(())
        })
    }
}

/// The state of the user's backup, from this device's point of view.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BackupState {
    /// The user has no backup.
    None,
    /// This device has the recovery key and adds its messages to the backup.
    Own(RecoveryKey),
    /// This device has the recovery key, but has not finished restoring; see [`E2e::resume_restore`].
    Restoring,
    /// Another device created the backup, and this device lacks its recovery key. It may have replaced this device's
    /// backup.
    Other,
}

impl<C: Caller> E2e<C> {
    /// Fetches the state of the user's backup.
    ///
    /// # Errors
    /// Returns [`E2eError`] if the request or the store fails.
    pub async fn backup_state(&self) -> Result<BackupState, E2eError> {
        let page = endpoints::data(&self.caller, HEAD, None).await?;
        let Some(head) = page.entries.iter().find(|entry| entry.name == HEAD) else { return Ok(BackupState::None) };
        let row = self.key_store.backup_row()?;
        let own = row.and_then(|row| RecoveryKey::from_bytes(&row.key).map(|key| (key, row.begun)));
        Ok(match own.filter(|(key, _)| key.open(HEAD, &head.value).as_deref() == Some(HEAD_VALUE)) {
            Some((key, true)) => BackupState::Own(key),
            Some(_) => BackupState::Restoring,
            None => BackupState::Other,
        })
    }

    /// Creates a backup and returns its recovery key, which the user must keep. If this device already maintains a
    /// backup, it returns the existing key. Call [`E2e::back_up`] to upload messages.
    ///
    /// # Errors
    /// Returns [`E2eError::BackupExists`] if another device created a backup, which must be restored or deleted first.
    /// Returns another [`E2eError`] if a request or the store fails.
    pub async fn begin_backup(&self) -> Result<RecoveryKey, E2eError> {
        let key = self.own_backup().await?;
        self.exchange_account_key(key, Prefer::Newer).await?;
        self.publish_attestation().await?;
        Box::pin(self.maintain_backup_device(key)).await?;
        Ok(key)
    }

    async fn own_backup(&self) -> Result<RecoveryKey, E2eError> {
        if self.key_store.backup_row()?.is_some_and(|row| row.begun || row.restoring) {
            match self.backup_state().await? {
                BackupState::Own(key) => return Ok(key),
                BackupState::Restoring => {
                    self.resume_restore().await?;
                }
                // Another device ended it, perhaps since others know its key: that one is not given again.
                BackupState::None | BackupState::Other => self.key_store.forget_recovery_key()?,
            }
            if let Some(key) = self.key_store.recovery_key()? {
                return Ok(key);
            }
        }
        // It is kept before the cluster hears of it, so that there is no backup which nobody can open.
        let key = self.key_store.next_recovery_key()?;
        let head = DataChange { name: HEAD.into(), value: Some(key.seal(HEAD, HEAD_VALUE)) };
        match endpoints::change_data(&self.caller, vec![head], true).await {
            Ok(()) => {}
            Err(ClientError::Refused(problem)) if problem.code == "conflict" => {
                // An earlier try may have arrived.
                if !self.opens(key).await? {
                    self.key_store.forget_recovery_key()?;
                    return Err(E2eError::BackupExists);
                }
            }
            Err(error) => return Err(error.into()),
        }
        self.key_store.begin(&BTreeSet::new(), false)?;
        Ok(key)
    }

    /// Uploads one batch of changes to the backup. Call it again while it returns `true`. It does nothing if this
    /// device maintains no backup.
    ///
    /// # Errors
    /// Returns [`E2eError::BackupExists`] if another device has deleted or replaced the backup. After any other error,
    /// the next call uploads the batch again.
    pub async fn back_up(&self) -> Result<bool, E2eError> {
        let Some(key) = self.key_store.recovery_key()? else { return Ok(false) };
        let due = self.key_store.due(key)?;
        if due.changes.is_empty() {
            return Box::pin(self.back_up_knowledge(key)).await;
        }
        self.require_backup(key).await?;
        if let Err(error) = endpoints::change_data(&self.caller, due.changes, false).await {
            if !error.retryable() {
                // These entries are small, and may still fit in a full backup.
                Box::pin(self.back_up_knowledge(key)).await?;
            }
            return Err(error.into());
        }
        self.key_store.settle(BACKUP_DUE, &due.rows)?;
        Ok(true)
    }

    /// Forgets the recovery key and fails if its backup was deleted or replaced.
    async fn require_backup(&self, key: RecoveryKey) -> Result<(), E2eError> {
        if self.opens(key).await? {
            return Ok(());
        }
        Box::pin(self.delete_orphaned_backup_device()).await?;
        self.key_store.forget_recovery_key()?;
        Err(E2eError::BackupExists)
    }

    /// Whether the cluster has a backup that this key opens.
    async fn opens(&self, key: RecoveryKey) -> Result<bool, E2eError> {
        Ok(opens_head(key, &endpoints::data(&self.caller, HEAD, None).await?))
    }

    /// Restores the messages that this device lacks, and returns their number. This device then maintains the backup.
    /// `told` receives the running total after each page.
    ///
    /// To continue an interrupted restore, call [`E2e::resume_restore`], or this method with the same key.
    ///
    /// # Errors
    /// Returns [`E2eError::WrongRecoveryKey`] if the key does not match or there is no backup. After any other error,
    /// the messages that were already restored are kept. If the server cannot provide a thread, the other threads are restored, and
    /// that thread's error is returned.
    pub async fn restore_backup(&self, key: RecoveryKey, mut told: impl FnMut(usize)) -> Result<usize, E2eError> {
        if !self.opens(key).await? {
            return Err(E2eError::WrongRecoveryKey);
        }
        self.key_store.keep_for_restore(key)?;
        self.exchange_account_key(key, Prefer::Backup).await?;
        self.publish_attestation().await?;
        Box::pin(self.merge_knowledge(key, knowledge::PREFIX, true)).await?;
        // A concurrent restore deletes a secret only after uploading its messages, so the secrets are read before the copies.
        let secrets = self.device_secrets(key).await?;
        let (mut restored, mut copied, mut cursor) = (0, BTreeSet::new(), None);
        loop {
            let page = endpoints::data(&self.caller, MESSAGES, cursor.as_deref()).await?;
            restored += self.key_store.restore(key, &page.entries, &mut copied)?;
            told(restored);
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        self.key_store.begin(&copied, true)?;
        Ok(restored + Box::pin(self.collect_all(key, secrets)).await?)
    }

    /// Continues an interrupted restore, even after a restart. Returns the number of additional messages, or `None` if
    /// there is no restore to continue.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails. After a temporary error, the next call continues.
    pub async fn resume_restore(&self) -> Result<Option<usize>, E2eError> {
        let Some(row) = self.key_store.backup_row()?.filter(|row| !row.begun || row.is_collecting) else {
            return Ok(None);
        };
        let Some(key) = RecoveryKey::from_bytes(&row.key) else { return Ok(None) };
        if row.begun {
            if !self.opens(key).await? {
                return Ok(None);
            }
            return Box::pin(self.collect_all(key, self.device_secrets(key).await?)).await.map(Some);
        }
        // A device that was killed with the key in its hands still asks for it.
        self.clear_steps(self.key_store.device()).await?;
        match self.restore_backup(key, drop).await {
            Err(E2eError::WrongRecoveryKey) => {
                // One that is about to begin is not there yet.
                if row.restoring {
                    self.key_store.forget_recovery_key()?;
                }
                Ok(None)
            }
            restored => restored.map(Some),
        }
    }

    /// Deletes the backup, its device and its passkey entries from the cluster, regardless of which device created them.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails. The next call deletes the rest.
    pub async fn end_backup(&self) -> Result<(), E2eError> {
        self.key_store.forget_recovery_key()?;
        let gone = |name: String| DataChange { name, value: None };
        endpoints::change_data(&self.caller, vec![gone(HEAD.into()), gone(ACCOUNT_KEY_ENTRY.into())], false).await?;
        if !endpoints::data(&self.caller, device::SECRETS, None).await?.entries.is_empty() {
            self.delete_backup_device().await?;
        }
        for prefix in [PASSKEYS, device::SECRETS, knowledge::PREFIX, MESSAGES] {
            loop {
                let page = endpoints::data(&self.caller, prefix, None).await?;
                if page.entries.is_empty() {
                    break;
                }
                let changes = page.entries.into_iter().map(|entry| gone(entry.name)).collect();
                endpoints::change_data(&self.caller, changes, false).await?;
            }
        }
        Ok(())
    }
}
