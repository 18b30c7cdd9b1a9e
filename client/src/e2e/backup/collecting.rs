//! Collection of the messages that the backup device has received.
//!
//! Owns: reading all of them during a restore, and single ones that this device could not decrypt.
//! Must not know: how the backup device is published.
//! Invariants: a secret is deleted only after its device was replaced and all its messages are in the backup. Collecting
//! acknowledges nothing, and leaves this device's own sessions and control messages untouched.

use super::copies::{Copied, has_version, name_of};
use super::{mark, unless_rejected};
use crate::call::Caller;
use crate::devices::DeviceRef;
use crate::e2e::client::{E2e, E2eError};
use crate::e2e::decrypt::Place;
use crate::e2e::group_outbox::KEY_MESSAGES_MAX;
use crate::e2e::inbox::{Arrival, record_of};
use crate::e2e::key_store::{KeyStore, News};
use crate::e2e::keys::recovery_key::RecoveryKey;
use crate::e2e::payload::{Opened, is_encrypted, open};
use crate::e2e::reading::Read;
use crate::e2e::recovery::ControlReceived;
use crate::e2e::rows::{
    AccountRow, BACKUP, BackupRow, COLLECTED, HISTORY, LOOKUPS, ONLY, Record, RecordKind, message_key, message_of,
};
use crate::endpoints;
use crate::error::ClientError;
use crate::model::Message;
use crate::store::{StoreError, Tx};
use messenger_proto::ids::{MessageId, ThreadId};

/// The number of messages that one call looks up.
const LOOKUPS_MAX: usize = 64;

messenger_proto::wire_struct! {
    /// See [`LOOKUPS`].
    pub(in crate::e2e) struct LookupRow {
        /// The version that is wanted; empty for the original.
        1 => edited_at: String,
    }
}

messenger_proto::wire_struct! {
    /// See [`COLLECTED`].
    struct CollectedRow {
        1 => id: MessageId,
        /// Identifies the restore by the secret that it published, so that an interrupted one skips the thread.
        2 => replacement: u64,
    }
}

/// Queues a lookup of a message's version in the backup. Returns `false` if there is no backup device.
pub(in crate::e2e) fn look_up_later(tx: &mut Tx<'_>, key: &[u8], edited_at: &str) -> Result<bool, StoreError> {
    if tx.get::<BackupRow>(BACKUP, ONLY)?.is_none_or(|row| row.device.is_empty()) {
        return Ok(false);
    }
    tx.put(LOOKUPS, key, &LookupRow { edited_at: edited_at.to_owned() }).map(|()| true)
}

impl KeyStore {
    /// Applies a message as the backup device received it. Returns whether that provided a text that was missing.
    fn collect(
        &self,
        tx: &mut Tx<'_>,
        secrets: &[AccountRow],
        message: &Message,
        news: &mut Vec<News>,
    ) -> Result<bool, StoreError> {
        let (record, key) =
            (record_of(message, Read::of(RecordKind::Encrypted, "")), message_key(message.thread_id, message.id));
        match tx.get::<Record>(HISTORY, &key)? {
            Some(known) if message.deleted && !known.is_gone() => {
                return self.put_gone(tx, known, RecordKind::Deleted).map(|_| false);
            }
            Some(known) if has_version(&known, &record.edited_at) => return Ok(false),
            _ => {}
        }
        let Some(ciphertext) = message.ciphertext.as_ref().filter(|bytes| is_encrypted(bytes)) else {
            return Ok(false);
        };
        let place = Place { backup: secrets, ..Place::of(&record, message.edited_at.is_some(), true) };
        let mut read = self.read(tx, ciphertext, &place, false)?;
        news.append(&mut read.news);
        if read.kind != RecordKind::Encrypted || message.content_type == messenger_proto::envelope::CONTROL {
            return Ok(false);
        }
        let copy = Copied {
            record: Record { text: read.text, ..record },
            reply_to: read.reply_to,
            files: read.files,
            edits: Vec::new(),
        };
        let is_stored = self.store_copy(tx, copy)?;
        mark(tx, &key).map(|()| is_stored)
    }
}

impl<C: Caller> E2e<C> {
    fn collect_page(&self, secrets: &[AccountRow], messages: &[Message]) -> Result<usize, StoreError> {
        let (mut count, mut news) = (0, Vec::new());
        self.key_store.store.write(|tx| {
            for message in messages {
                count += usize::from(self.key_store.collect(tx, secrets, message, &mut news)?);
            }
            Ok::<_, StoreError>(())
        })?;
        self.tell(news);
        Ok(count)
    }

    /// Reads a thread in the order of its changes, so that each group key precedes the messages and edits that use it.
    async fn collect_thread(
        &self,
        secrets: &[AccountRow],
        thread: ThreadId,
        count: &mut usize,
    ) -> Result<(), E2eError> {
        let replacement = secrets.last().map_or(0, |secret| secret.registration);
        let collected: Option<CollectedRow> = self.key_store.store.read(|view| view.get(COLLECTED, &thread.0))?;
        if collected.is_some_and(|row| row.replacement == replacement) {
            return Ok(());
        }
        let (mut newest, mut cursor) = (MessageId(0), None);
        loop {
            let page = endpoints::backup_messages(&self.caller, thread, cursor.as_deref()).await?;
            *count += self.collect_page(secrets, &page.messages)?;
            newest = page.messages.iter().fold(newest, |newest, message| newest.max(message.id));
            cursor = page.next_cursor;
            if cursor.is_none() {
                return Ok(self
                    .key_store
                    .store
                    .write(|tx| tx.put(COLLECTED, &thread.0, &CollectedRow { id: newest, replacement }))?);
            }
        }
    }

    /// The last phase of a restore: replaces the backup device, and moves its messages to this device and into the backup. Returns
    /// their number. If the server cannot provide a thread, the others are still read before its error is returned, and
    /// [`E2e::resume_restore`] tries again.
    pub(super) async fn collect_all(&self, key: RecoveryKey, mut secrets: Vec<AccountRow>) -> Result<usize, E2eError> {
        let mut count = 0;
        if secrets.is_empty() {
            self.maintain_backup_device(key).await?;
        } else if self.replace_backup_device(key, &mut secrets).await? || self.listed_backup_device().await?.is_some() {
            let mut failure = None;
            for thread in endpoints::encrypted_threads(&self.caller).await? {
                match self.collect_thread(&secrets, thread, &mut count).await {
                    // The user has just left the thread.
                    Err(E2eError::Client(ClientError::Refused(problem))) if matches!(problem.status, 403 | 404) => {}
                    Err(E2eError::Client(ClientError::Refused(problem))) if !matches!(problem.status, 401 | 429) => {
                        failure = Some(problem);
                    }
                    collected => collected?,
                }
            }
            if let Some(problem) = failure {
                return Err(ClientError::Refused(problem).into());
            }
            // If the backup is full, the secrets stay for the next restore.
            while let Some(has_more) = unless_rejected(self.back_up().await)? {
                if !has_more {
                    self.delete_replaced_secrets(&secrets).await?;
                    break;
                }
            }
        }
        self.key_store.update_backup(&mut |row| (row.is_collecting, row.replacement) = Default::default())?;
        Ok(count)
    }

    /// Looks for a message among the backup's copies, and then among the backup device's messages.
    async fn look_up(
        &self,
        key: RecoveryKey,
        secrets: &[AccountRow],
        (thread, id): (ThreadId, MessageId),
        wanted: &str,
    ) -> Result<(), E2eError> {
        let page = endpoints::data(&self.caller, &name_of(thread, id), None).await?;
        self.key_store.restore(key, &page.entries, &mut std::collections::BTreeSet::new())?;
        let is_found =
            || Ok::<_, StoreError>(self.key_store.record(thread, id)?.is_none_or(|it| has_version(&it, wanted)));
        if is_found()? || secrets.is_empty() {
            return Ok(());
        }
        let message = endpoints::backup_message(&self.caller, id).await?;
        self.collect_page(secrets, std::slice::from_ref(&message))?;
        let Some(Opened::Group(group)) = message.ciphertext.as_deref().map(open) else { return Ok(()) };
        for id in group.key_messages.into_iter().take(KEY_MESSAGES_MAX) {
            if !is_found()?
                && let Some(with_key) = unless_rejected(endpoints::backup_message(&self.caller, id).await)?
            {
                self.collect_page(secrets, &[with_key, message.clone()])?;
            }
        }
        Ok(())
    }

    /// Looks up the messages that this device could not decrypt, each once, and appends those that it found.
    pub(in crate::e2e) async fn look_up_missing(
        &self,
        arrivals: &mut Vec<(DeviceRef, Arrival)>,
    ) -> Result<(), E2eError> {
        let (store, recovery_key, mut secrets) = (&self.key_store.store, self.key_store.recovery_key()?, None);
        let (mut settled, mut requests) = (Vec::new(), 0);
        for (key, row) in store.read(|view| view.with_prefix::<LookupRow>(LOOKUPS, b""))? {
            let Some((thread, id)) = message_of(&key) else { continue };
            let collected: Option<CollectedRow> = store.read(|view| view.get(COLLECTED, &thread.0))?;
            let was_tried = row.edited_at.is_empty() && collected.is_some_and(|newest| id <= newest.id);
            let before = self.key_store.record(thread, id)?.filter(|it| !was_tried && !has_version(it, &row.edited_at));
            if let (Some(before), Some(recovery_key)) = (before, recovery_key) {
                requests += 1;
                if requests > LOOKUPS_MAX {
                    break;
                }
                if secrets.is_none() {
                    secrets = unless_rejected(self.device_secrets(recovery_key).await)?;
                }
                let result = self
                    .look_up(recovery_key, secrets.as_deref().unwrap_or_default(), (thread, id), &row.edited_at)
                    .await;
                if let Some(after) =
                    self.key_store.record(thread, id)?.filter(|after| after.has_text() && *after != before)
                {
                    #[cfg(feature = "os")]
                    store.write(|tx| crate::e2e::event_log::announce_if_recovered(tx, &before, after.kind))?;
                    let from = DeviceRef { user_id: after.sender.clone(), device_id: after.sender_device.clone() };
                    arrivals.push((
                        from,
                        Arrival::Control(ControlReceived {
                            restored: vec![(before, after)],
                            ..ControlReceived::default()
                        }),
                    ));
                }
                unless_rejected(result)?;
            }
            settled.push((key, row));
        }
        Ok(self.key_store.settle(LOOKUPS, &settled)?)
    }
}
