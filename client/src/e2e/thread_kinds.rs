//! Pinned kinds of threads: encrypted or server-readable.
//!
//! Owns: what this device has seen of each thread's kind.
//! Must not know: how a message is sent, and what the server currently reports.
//! Invariants: a thread that was seen as encrypted stays encrypted, across restarts and whatever the server reports later. Stores
//! of earlier releases have no pins, so their history counts as evidence.

use super::key_store::{KeyStore, now};
use super::rows::{AtRow, ENCRYPTED_THREADS, READABLE_THREADS, Record, RecordKind};
#[cfg(feature = "os")]
use crate::readable::Encryption;
use crate::store::{StoreError, Table, Tx};
use messenger_proto::ids::ThreadId;

/// Browsers keep readable threads outside this store, and the checks for them would enlarge the WebAssembly module.
const STORES_READABLE: bool = cfg!(feature = "os");
/// The number of a thread's newest messages that are searched for evidence.
const EVIDENCE_MAX: usize = 1_000;

/// Whether a thread is pinned as readable.
pub(super) fn is_readable(tx: &Tx<'_>, thread: ThreadId) -> Result<bool, StoreError> {
    Ok(STORES_READABLE && tx.get::<AtRow>(READABLE_THREADS, &thread.0)?.is_some())
}

/// Pins a thread as encrypted, permanently.
pub(super) fn pin_encrypted(tx: &mut Tx<'_>, thread: ThreadId) -> Result<(), StoreError> {
    if tx.get::<AtRow>(ENCRYPTED_THREADS, &thread.0)?.is_some() {
        return Ok(());
    }
    if STORES_READABLE {
        tx.delete(READABLE_THREADS, &thread.0)?;
    }
    tx.put(ENCRYPTED_THREADS, &thread.0, &AtRow { at: now() })
}

impl KeyStore {
    /// Records that a thread is encrypted, permanently.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn pin_encrypted(&self, thread: ThreadId) -> Result<(), StoreError> {
        self.store.write(|tx| pin_encrypted(tx, thread))
    }

    /// Whether this device has seen a thread as encrypted: it was pinned as such, or a message in it was queued for encryption,
    /// received as ciphertext or restored from a backup. A program must not send or show plain text in such a thread.
    /// A signed group is always encrypted.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn was_encrypted(&self, thread: ThreadId) -> Result<bool, StoreError> {
        if thread.is_signed_group() {
            return Ok(true);
        }
        if STORES_READABLE && self.has_pin(READABLE_THREADS, thread)? {
            return Ok(false);
        }
        Ok(self.has_pin(ENCRYPTED_THREADS, thread)? || self.was_used_without_pin(thread)?)
    }

    pub(super) fn has_pin(&self, table: Table, thread: ThreadId) -> Result<bool, StoreError> {
        Ok(self.store.read(|view| view.get::<AtRow>(table, &thread.0))?.is_some())
    }

    /// Records the kind that the server reports for a thread, and returns the kind that the program must use: a thread that was
    /// seen as encrypted stays encrypted. The store accepts and sends plain text only in a thread that is pinned as readable.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    #[cfg(feature = "os")]
    pub fn pin_encryption(&self, thread: ThreadId, reported: Encryption) -> Result<Encryption, StoreError> {
        if self.has_pin(ENCRYPTED_THREADS, thread)? {
            return Ok(Encryption::E2e);
        }
        let is_readable = reported == Encryption::Server && !self.was_encrypted(thread)?;
        self.store.write(|tx| {
            // Another task may have pinned the thread since the reads above.
            if is_readable && tx.get::<AtRow>(ENCRYPTED_THREADS, &thread.0)?.is_none() {
                return tx.put(READABLE_THREADS, &thread.0, &AtRow { at: now() }).map(|()| reported);
            }
            pin_encrypted(tx, thread).map(|()| Encryption::E2e)
        })
    }

    /// Whether the store has other evidence that a thread is encrypted.
    fn was_used_without_pin(&self, thread: ThreadId) -> Result<bool, StoreError> {
        // An earlier release stores a readable message as absent, or as deleted, so those prove nothing.
        let is_evidence =
            |record: &Record| matches!(record.kind, RecordKind::Encrypted | RecordKind::Unreadable | RecordKind::Plain);
        let was_used = self.is_pinned(thread)?
            || self.history(thread, EVIDENCE_MAX)?.iter().any(is_evidence)
            || self.waiting()?.iter().any(|queued| queued.thread == thread);
        // Browsers do not remember threads.
        #[cfg(feature = "os")]
        let was_used = was_used || self.is_remembered(thread)?;
        Ok(was_used)
    }

    #[cfg(feature = "os")]
    fn is_remembered(&self, thread: ThreadId) -> Result<bool, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<super::rows::ThreadRow>(super::rows::THREADS, b""))?;
        let parse = |json| crate::json::from_slice::<crate::endpoints::Members>(json);
        Ok(rows.iter().any(|(_, row)| parse(&row.json).is_ok_and(|known| known.id == thread)))
    }
}
