//! A replica's applied log entries, for continuous backups.
//!
//! Owns: reading the entries, and releasing them once they are shipped.
//! Must not know: where they are shipped.
//! Invariants: only applied entries are returned, so all replicas return the same bytes for an index.

use super::Replica;
use crate::store::StoreError;
use bytes::Bytes;
use messenger_proto::ids::LogIndex;

impl Replica {
    /// The index before the first entry that this replica's log still has.
    #[must_use]
    pub fn log_start(&self) -> LogIndex {
        self.0.store.log_start(self.0.group)
    }

    /// The encoded command batches of the entries that follow `after`, up to `last` or about `limit` bytes. An entry without
    /// commands is empty. Returns nothing if the first entry has been purged.
    ///
    /// # Errors
    /// [`StoreError`] if the log cannot be read.
    pub async fn applied_batches(
        &self,
        after: LogIndex,
        last: LogIndex,
        limit: usize,
    ) -> Result<Vec<Bytes>, StoreError> {
        self.0.store.batches(self.0.group, after, last.min(self.applied_index()), limit).await
    }

    /// Allows the log to be purged up to `index`.
    pub fn mark_shipped(&self, index: LogIndex) {
        self.0.store.mark_shipped(self.0.group, index);
    }
}
