//! Stored messages that the server no longer has because its history changed.
//!
//! Owns: the marker of such messages.
//! Must not know: how a loss is detected.
//! Invariants: marking a message does not change its record.

use crate::e2e::key_store::{KeyStore, now};
use crate::e2e::rows::{AtRow, HISTORY, Record, message_key, message_of};
use crate::store::{StoreError, Table};
use messenger_proto::ids::{MessageId, ThreadId};

/// By thread and message: when the loss was detected.
const LOST: Table = Table::new("lost");

impl KeyStore {
    /// Whether a stored message is marked as lost, because the server's history went back to before it.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn is_lost(&self, thread: ThreadId, id: MessageId) -> Result<bool, StoreError> {
        Ok(self.store.read(|view| view.get::<AtRow>(LOST, &message_key(thread, id)))?.is_some())
    }

    /// Sets or clears the markers of messages.
    pub(crate) fn set_lost(&self, thread: ThreadId, changes: &[(MessageId, bool)]) -> Result<(), StoreError> {
        self.store.write(|tx| {
            changes.iter().try_for_each(|&(id, is_lost)| {
                let key = message_key(thread, id);
                if is_lost { tx.put(LOST, &key, &AtRow { at: now() }) } else { tx.delete(LOST, &key) }
            })
        })
    }

    /// Returns the ids of a thread's lost messages, oldest first.
    pub(crate) fn lost_in(&self, thread: ThreadId) -> Result<Vec<MessageId>, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<AtRow>(LOST, &thread.0))?;
        Ok(rows.iter().filter_map(|(key, _)| message_of(key).map(|(_, id)| id)).collect())
    }

    /// Returns `id` unless it is lost, and otherwise the last stored message before it that is not.
    pub(in crate::e2e) fn last_not_lost(
        &self,
        thread: ThreadId,
        mut id: Option<MessageId>,
    ) -> Result<Option<MessageId>, StoreError> {
        self.store.read(|view| {
            while let Some(key) = id.map(|id| message_key(thread, id))
                && view.get::<AtRow>(LOST, &key)?.is_some()
            {
                id = view.last_before::<Record>(HISTORY, &thread.0, &key)?.map(|(_, record)| record.id);
            }
            Ok(id)
        })
    }
}
