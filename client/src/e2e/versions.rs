//! Earlier texts of edited messages in encrypted threads.
//!
//! Owns: which texts are kept. The server stores every version's ciphertext, but a ratchet decrypts each only once.
//! Must not know: how an edit arrives.
//! Invariants: a message has up to [`EARLIER_MAX`] earlier texts, and they are deleted in the same write as its current text.

use super::key_store::KeyStore;
use super::rows::{Record, RecordKind, VERSIONS, message_key};
use crate::store::{StoreError, Tx};
use messenger_proto::ids::{MessageId, ThreadId};

/// With the current text, as many versions as the server keeps.
const EARLIER_MAX: usize = 49;

/// Keeps the text that an edit at `edited_at` is about to replace.
pub(super) fn keep_version(tx: &mut Tx<'_>, record: &Record, edited_at: &str) -> Result<(), StoreError> {
    if record.kind != RecordKind::Encrypted || record.edited_at == edited_at {
        return Ok(());
    }
    // Times in RFC 3339 sort as text, and the original has none.
    let key = [&message_key(record.thread, record.id), record.edited_at.as_bytes()].concat();
    tx.put(VERSIONS, &key, record)?;
    trim_versions(tx, record, EARLIER_MAX)
}

/// Deletes all but the newest `keep` earlier texts of a message.
pub(super) fn trim_versions(tx: &mut Tx<'_>, record: &Record, keep: usize) -> Result<(), StoreError> {
    let versions = tx.with_prefix::<Record>(VERSIONS, &message_key(record.thread, record.id))?;
    for (key, _) in &versions[..versions.len().saturating_sub(keep)] {
        tx.delete(VERSIONS, key)?;
    }
    Ok(())
}

impl KeyStore {
    /// Returns the earlier texts of an encrypted message that this device has decrypted, oldest first and without the current one.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn versions(&self, thread: ThreadId, id: MessageId) -> Result<Vec<Record>, StoreError> {
        let key = message_key(thread, id);
        let rows = self.store.read(|view| view.last_with_prefix::<Record>(VERSIONS, &key, EARLIER_MAX))?;
        Ok(rows.into_iter().rev().map(|(_, record)| record).collect())
    }
}
