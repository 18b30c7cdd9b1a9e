//! Backup of a user's messages on the cluster, which only its recovery key opens.
//!
//! Owns: what is kept of each message, which messages are yet to be kept, and reading them back on another device.
//! Must not know: when either is done, and how the key is shown.
//! Invariants: the cluster sees sizes and message ids, and no text; what was deleted is deleted there, too; a message that this
//! device has is never replaced by a copy.

use super::client::{E2e, E2eError};
use super::history::{beside, files_of, keep_beside};
use super::key_store::KeyStore;
use super::rows::{
    BACKUP, BACKUP_DUE, BackupRow, DueRow, FILES, HISTORY, MISSING, ONLY, REPLIES, Record, RecordKind, ReplyRow,
    message_key, message_of,
};
use super::thread_kinds::{is_readable, pin_encrypted};
use crate::call::Caller;
use crate::e2e::keys::account_key::Prefer;
use crate::e2e::keys::recovery_key::RecoveryKey;
use crate::endpoints::{self, DataChange};
use crate::error::ClientError;
use crate::files::MessageFile;
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::MessageId;
use messenger_proto::private_data::{DATA_CHANGES_MAX, DATA_VALUE_MAX};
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

messenger_proto::wire_struct! {
    /// What is kept of a message.
    struct Copied { 1 => record: Record, 2 => reply_to: Option<MessageId>, 3 => files: Vec<MessageFile> }
}

/// A message that is to be kept, or is gone.
struct Due {
    key: Vec<u8>,
    row: DueRow,
    change: DataChange,
}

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

fn name_of(key: &[u8]) -> Option<String> {
    message_of(key).map(|(thread, id)| format!("{MESSAGES}{thread}.{id}"))
}

impl KeyStore {
    fn backup_row(&self) -> Result<Option<BackupRow>, StoreError> {
        self.store.read(|view| view.get(BACKUP, ONLY))
    }

    /// The recovery key, if this device has it.
    ///
    /// # Errors
    /// [`StoreError`].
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
        self.store.write(|tx| tx.put(BACKUP, ONLY, &BackupRow { key: key.to_bytes(), begun: false, restoring }))
    }

    /// The messages of the backup that this opens are to come here.
    pub(super) fn keep_for_restore(&self, key: RecoveryKey) -> Result<(), StoreError> {
        if self.recovery_key()? == Some(key) { Ok(()) } else { self.keep_recovery_key(key, true) }
    }

    /// All messages that are here go to the backup, but for those that came from it. If it breaks off, the backup has not begun.
    fn begin(&self, copied: &BTreeSet<Vec<u8>>) -> Result<(), StoreError> {
        let mut keys = Vec::new();
        self.store.read(|view| view.keys(HISTORY, |key| keys.push(key.to_vec())))?;
        keys.retain(|key| !copied.contains(key));
        for some in keys.chunks(MARKED_AT_ONCE) {
            self.store.write(|tx| some.iter().try_for_each(|key| mark(tx, key)))?;
        }
        self.store.write(|tx| match tx.get::<BackupRow>(BACKUP, ONLY)? {
            Some(row) => tx.put(BACKUP, ONLY, &BackupRow { begun: true, restoring: false, ..row }),
            None => Ok(()),
        })
    }

    /// Messages go to no backup any more.
    fn forget_recovery_key(&self) -> Result<(), StoreError> {
        self.store.write(|tx| tx.delete(BACKUP, ONLY))
    }

    /// What the backup lacks, as much as is sent at a time; nothing is left if it is empty.
    fn due(&self, recovery_key: RecoveryKey) -> Result<Vec<Due>, StoreError> {
        loop {
            let (mut due, mut unreadable, mut bytes) = (Vec::new(), Vec::new(), 0);
            self.store.read(|view| {
                for (key, row) in view.last_with_prefix::<DueRow>(BACKUP_DUE, b"", DATA_CHANGES_MAX)? {
                    let record: Option<Record> = view.get(HISTORY, &key)?;
                    // Another device may have been able to read it.
                    let is_unreadable =
                        |record: &Record| matches!(record.kind, RecordKind::Unreadable | RecordKind::Absent);
                    let Some(name) = name_of(&key).filter(|_| !record.as_ref().is_some_and(is_unreadable)) else {
                        unreadable.push((key, row));
                        continue;
                    };
                    let says = |record: &Record| matches!(record.kind, RecordKind::Encrypted | RecordKind::Plain);
                    let value = match record.filter(says) {
                        Some(record) => {
                            let reply_to = view.get::<ReplyRow>(REPLIES, &key)?.map(|row| row.to);
                            let files = files_of(view.get(FILES, &key)?);
                            Some(sealed(recovery_key, &name, Copied { record, reply_to, files }))
                        }
                        None => None,
                    };
                    bytes += value.as_ref().map_or(0, Bytes::len);
                    if bytes > BATCH_BYTES && !due.is_empty() {
                        break;
                    }
                    due.push(Due { key, row, change: DataChange { name, value } });
                }
                Ok(())
            })?;
            if !unreadable.is_empty() {
                self.settle(unreadable.iter().map(|(key, row)| (key, row)))?;
            }
            if !due.is_empty() || unreadable.is_empty() {
                return Ok(due);
            }
        }
    }

    /// These are due no more, but for what changed meanwhile.
    fn settle<'a>(&self, due: impl Iterator<Item = (&'a Vec<u8>, &'a DueRow)>) -> Result<(), StoreError> {
        self.store.write(|tx| {
            for (key, row) in due {
                if tx.get::<DueRow>(BACKUP_DUE, key)?.as_ref() == Some(row) {
                    tx.delete(BACKUP_DUE, key)?;
                }
            }
            Ok(())
        })
    }

    /// Takes messages of the backup that this device lacks, and notes which ones are as they are there; how many were lacking.
    fn restore(
        &self,
        recovery_key: RecoveryKey,
        entries: &[endpoints::DataEntry],
        copied: &mut BTreeSet<Vec<u8>>,
    ) -> Result<usize, StoreError> {
        self.store.write(|tx| {
            let mut restored = 0;
            for entry in entries {
                let opened = recovery_key.open(&entry.name, &entry.value);
                let Some(Copied { record, reply_to, files }) =
                    opened.and_then(|copied| Copied::decode_from(copied).ok())
                else {
                    continue;
                };
                let key = message_key(record.thread, record.id);
                let lacks = |known: &Record| matches!(known.kind, RecordKind::Unreadable | RecordKind::Absent);
                if name_of(&key).as_ref() != Some(&entry.name) {
                    continue;
                }
                #[cfg(feature = "os")]
                if super::deleted_for_me::deletion_of(tx, &key)?.is_some() {
                    mark(tx, &key)?;
                    continue;
                }
                if let Some(known) = tx.get::<Record>(HISTORY, &key)?.filter(|known| !lacks(known)) {
                    if known == record && beside(tx, &key)? == (reply_to, files) {
                        copied.insert(key);
                    }
                    continue;
                }
                pin_encrypted(tx, record.thread)?;
                tx.put(HISTORY, &key, &record)?;
                keep_beside(tx, &key, reply_to, files)?;
                tx.delete(MISSING, &key)?;
                tx.delete(BACKUP_DUE, &key)?;
                copied.insert(key);
                restored += 1;
            }
            Ok(restored)
        })
    }
}

/// The backup there is, as far as this device can tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BackupState {
    /// There is none.
    None,
    /// This device adds to it.
    Own(RecoveryKey),
    /// This device has its key, and not yet all of its messages ([`E2e::resume_restore`]).
    Restoring,
    /// Its key is elsewhere: another device began it, perhaps in place of this one's.
    Other,
}

/// A message with as much beside its text as fits.
fn sealed(recovery_key: RecoveryKey, name: &str, mut copied: Copied) -> Bytes {
    let sealed = recovery_key.seal(name, &copied.to_wire());
    if sealed.len() <= DATA_VALUE_MAX {
        return sealed;
    }
    copied.record.reactions.clear();
    recovery_key.seal(name, &copied.to_wire())
}

impl<C: Caller> E2e<C> {
    /// What has become of the backup.
    ///
    /// # Errors
    /// [`E2eError::Client`].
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

    /// Begins a backup; the key that opens it, which the person is to write down. On a device that has one, it is the same.
    ///
    /// # Errors
    /// [`E2eError::BackupExists`] where another device began one: that is restored first, or ended.
    pub async fn begin_backup(&self) -> Result<RecoveryKey, E2eError> {
        let key = self.own_backup().await?;
        self.exchange_account_key(key, Prefer::Newer).await?;
        self.publish_attestation().await?;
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
        self.key_store.begin(&BTreeSet::new())?;
        Ok(key)
    }

    /// Sends some of what the backup lacks; whether there may be more. Without a backup there is nothing to do.
    ///
    /// # Errors
    /// [`E2eError`]; what was not sent goes with the next call. [`E2eError::BackupExists`] when another one has taken its place.
    pub async fn back_up(&self) -> Result<bool, E2eError> {
        let Some(key) = self.key_store.recovery_key()? else { return Ok(false) };
        let due = self.key_store.due(key)?;
        if due.is_empty() {
            return Ok(false);
        }
        if !self.opens(key).await? {
            self.key_store.forget_recovery_key()?;
            return Err(E2eError::BackupExists);
        }
        endpoints::change_data(&self.caller, due.iter().map(|due| due.change.clone()).collect(), false).await?;
        self.key_store.settle(due.iter().map(|due| (&due.key, &due.row)))?;
        Ok(true)
    }

    /// Whether the cluster has a backup that this key opens.
    async fn opens(&self, key: RecoveryKey) -> Result<bool, E2eError> {
        Ok(opens_head(key, &endpoints::data(&self.caller, HEAD, None).await?))
    }

    /// Reads the messages of the backup that this device lacks, and goes on with it from now on; how many there were. `told` hears
    /// of each part. What breaks off goes on with [`E2e::resume_restore`], or with the same key.
    ///
    /// # Errors
    /// [`E2eError::WrongRecoveryKey`], also where there is no backup; what came before another error is kept.
    pub async fn restore_backup(&self, key: RecoveryKey, mut told: impl FnMut(usize)) -> Result<usize, E2eError> {
        if !self.opens(key).await? {
            return Err(E2eError::WrongRecoveryKey);
        }
        self.key_store.keep_for_restore(key)?;
        self.exchange_account_key(key, Prefer::Backup).await?;
        self.publish_attestation().await?;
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
        self.key_store.begin(&copied)?;
        Ok(restored)
    }

    /// Goes on with a restore that broke off, also after a restart; how many more messages came. `None` where none did.
    ///
    /// # Errors
    /// [`E2eError`]; one that passes leaves the rest to the next call.
    pub async fn resume_restore(&self) -> Result<Option<usize>, E2eError> {
        let Some(row) = self.key_store.backup_row()?.filter(|row| !row.begun) else { return Ok(None) };
        let Some(key) = RecoveryKey::from_bytes(&row.key) else { return Ok(None) };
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

    /// Deletes the backup and its passkey entries from the cluster, regardless of which device created them.
    ///
    /// # Errors
    /// [`E2eError`]; what was not deleted goes with the next call.
    pub async fn end_backup(&self) -> Result<(), E2eError> {
        self.key_store.forget_recovery_key()?;
        let gone = |name: String| DataChange { name, value: None };
        endpoints::change_data(&self.caller, vec![gone(HEAD.into()), gone(ACCOUNT_KEY_ENTRY.into())], false).await?;
        for prefix in [PASSKEYS, MESSAGES] {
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
