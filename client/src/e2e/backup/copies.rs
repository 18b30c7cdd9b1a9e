//! Copies of messages in the backup.
//!
//! Owns: what a copy contains, which copies are due, and storing a copy on another device.
//! Must not know: the network.
//! Invariants: a copy replaces only a placeholder or an earlier version, and never a deleted message.

use super::{BATCH_BYTES, MESSAGES, mark};
use crate::e2e::history::{beside, files_of, keep_beside};
use crate::e2e::key_store::KeyStore;
use crate::e2e::keys::recovery_key::RecoveryKey;
use crate::e2e::missing::await_edit;
use crate::e2e::rows::{
    BACKUP_DUE, DueRow, EDITS, EditRow, FILES, HISTORY, MISSING, MissingRow, NUMBERS, NumberRow, REPLIES, Record,
    ReplyRow, message_key, message_of,
};
use crate::e2e::thread_kinds::pin_encrypted;
use crate::e2e::versions::keep_version;
use crate::endpoints::{DataChange, DataEntry};
use crate::files::MessageFile;
use crate::store::{StoreError, Tx, View};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId};
use messenger_proto::private_data::{DATA_CHANGES_MAX, DATA_VALUE_MAX};
use messenger_proto::wire::Wire;
use std::collections::BTreeSet;

messenger_proto::wire_struct! {
    /// The content of a message's entry.
    pub(super) struct Copied {
        1 => record: Record,
        2 => reply_to: Option<MessageId>,
        3 => files: Vec<MessageFile>,
        /// Lets a restored device reject the replay of an earlier edit.
        4 => edits: Vec<CopiedEdit>,
    }
}

messenger_proto::wire_struct! {
    /// A row of [`EDITS`], with the end of its key.
    pub(super) struct CopiedEdit { 1 => editor: Bytes, 2 => number: ClientSeq }
}

/// One upload, and the rows of [`BACKUP_DUE`] that it settles.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) changes: Vec<DataChange>,
    pub(super) rows: Vec<(Vec<u8>, DueRow)>,
}

pub(super) fn name_of(thread: ThreadId, id: MessageId) -> String {
    format!("{MESSAGES}{thread}.{id}")
}

/// Whether the version with this time of edit would add nothing to a record. Times in RFC 3339 sort as text.
pub(super) fn has_version(record: &Record, edited_at: &str) -> bool {
    record.is_gone() || (record.has_text() && record.edited_at.as_str() >= edited_at)
}

/// Encrypts the copy of a message. If it is too large, only its content is kept.
fn sealed(view: &View<'_>, recovery_key: RecoveryKey, record: Record) -> Result<Bytes, StoreError> {
    let (key, name) = (message_key(record.thread, record.id), name_of(record.thread, record.id));
    let edits = view.with_prefix::<EditRow>(EDITS, &key)?.into_iter();
    let edits =
        edits.map(|(full, row)| CopiedEdit { editor: full[key.len()..].to_vec().into(), number: row.number }).collect();
    let reply_to = view.get::<ReplyRow>(REPLIES, &key)?.map(|row| row.to);
    let mut copy = Copied { record, reply_to, files: files_of(view.get(FILES, &key)?), edits };
    let sealed = recovery_key.seal(&name, &copy.to_wire());
    if sealed.len() <= DATA_VALUE_MAX {
        return Ok(sealed);
    }
    copy.record.reactions.clear();
    copy.edits.clear();
    Ok(recovery_key.seal(&name, &copy.to_wire()))
}

impl KeyStore {
    /// Returns the next upload. It has no changes if the backup has every message.
    pub(super) fn due(&self, recovery_key: RecoveryKey) -> Result<Batch, StoreError> {
        loop {
            let (mut batch, mut bytes) = (Batch::default(), 0);
            self.store.read(|view| {
                for (key, row) in view.last_with_prefix::<DueRow>(BACKUP_DUE, b"", DATA_CHANGES_MAX)? {
                    let record = view.get::<Record>(HISTORY, &key)?.filter(|record| !record.is_gone());
                    // Another device may have saved a version that this one could not read.
                    let is_latest = record.as_ref().is_none_or(Record::has_text)
                        && view.get::<MissingRow>(MISSING, &key)?.is_none();
                    if let Some((thread, id)) = message_of(&key).filter(|_| is_latest) {
                        let value = record.map(|record| sealed(view, recovery_key, record)).transpose()?;
                        bytes += value.as_ref().map_or(0, Bytes::len);
                        if bytes > BATCH_BYTES && !batch.changes.is_empty() {
                            break;
                        }
                        batch.changes.push(DataChange { name: name_of(thread, id), value });
                    }
                    batch.rows.push((key, row));
                }
                Ok(())
            })?;
            if !batch.changes.is_empty() || batch.rows.is_empty() {
                return Ok(batch);
            }
            self.settle(BACKUP_DUE, &batch.rows)?;
        }
    }

    /// Stores the copies that this device lacks, and returns their number. Adds the keys of messages that need no upload to `copied`.
    pub(super) fn restore(
        &self,
        recovery_key: RecoveryKey,
        entries: &[DataEntry],
        copied: &mut BTreeSet<Vec<u8>>,
    ) -> Result<usize, StoreError> {
        self.store.write(|tx| {
            let mut restored = 0;
            for entry in entries {
                let copy = recovery_key.open(&entry.name, &entry.value).and_then(|copy| Copied::decode_from(copy).ok());
                let Some(copy) = copy.filter(|copy| name_of(copy.record.thread, copy.record.id) == entry.name) else {
                    continue;
                };
                let key = message_key(copy.record.thread, copy.record.id);
                restored += usize::from(self.store_copy(tx, copy.clone())?);
                // Each device has its own ciphertext, and so its own hash.
                let known =
                    tx.get::<Record>(HISTORY, &key)?.map(|known| Record { hash: copy.record.hash.clone(), ..known });
                if known == Some(copy.record) && beside(tx, &key)? == (copy.reply_to, copy.files) {
                    tx.delete(BACKUP_DUE, &key)?;
                    copied.insert(key);
                } else {
                    mark(tx, &key)?;
                }
            }
            Ok(restored)
        })
    }

    /// Stores a message that this device did not receive itself, unless it has that version. Returns whether it did.
    pub(super) fn store_copy(
        &self,
        tx: &mut Tx<'_>,
        Copied { record, reply_to, files, edits }: Copied,
    ) -> Result<bool, StoreError> {
        let key = message_key(record.thread, record.id);
        #[cfg(feature = "os")]
        if crate::e2e::deleted_for_me::is_deleted(tx, &record)? {
            return Ok(false);
        }
        let mut latest = tx.get::<MissingRow>(MISSING, &key)?.map(|row| row.edited_at).unwrap_or_default();
        if let Some(known) = tx.get::<Record>(HISTORY, &key)? {
            if has_version(&known, &record.edited_at) {
                return Ok(false);
            }
            keep_version(tx, &known, &record.edited_at)?;
            tx.delete(FILES, &key)?;
            latest = latest.max(known.edited_at);
        } else if self.is_queued(tx, &record)? {
            return Ok(false);
        }
        pin_encrypted(tx, record.thread)?;
        tx.put(HISTORY, &key, &record)?;
        tx.put(NUMBERS, &record.number_key(), &NumberRow { id: record.id, is_copy: true })?;
        for CopiedEdit { editor, number } in edits {
            tx.put(EDITS, &[&key, &editor[..]].concat(), &EditRow { number })?;
        }
        keep_beside(tx, &key, reply_to, files)?;
        tx.delete(MISSING, &key)?;
        if latest > record.edited_at {
            await_edit(tx, &key, &latest)?;
        }
        Ok(true)
    }
}
