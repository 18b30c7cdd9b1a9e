//! Retention of the log entries that a continuous backup has not stored yet.
//!
//! Owns: how far each shard's log is shipped, which purges wait for that, and the reading of applied entries.
//! Must not know: where entries are shipped, or by which node.
//! Invariants: every replica retains the entries, because any of them may lead next. Retention is bounded by bytes for the whole
//! node, and never delays a write. After a restart, all entries count as unshipped until the backup reports otherwise.

use super::Store;
use super::error::StoreError;
use crate::types::{GroupId, META_GROUP};
use bytes::Bytes;
use messenger_proto::ids::LogIndex;
use openraft::EntryPayload;
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::Instant;

/// How far one group's log is shipped.
#[derive(Debug, Default)]
pub(crate) struct Shipped {
    /// The backup needs no entry of this log up to here.
    pub(super) index: u64,
    /// When an erasure or a removal began to wait for `index` to advance.
    awaited_since: Option<Instant>,
}

impl Store {
    /// Whether a group retains its entries until they are shipped.
    pub(crate) fn ships(&self, group: GroupId) -> bool {
        self.0.engine.options.unshipped_bytes > 0 && group != META_GROUP
    }

    /// Allows a group's log to be purged up to `index`.
    pub(crate) fn mark_shipped(&self, group: GroupId, index: LogIndex) {
        let Some(group) = self.in_use(group) else { return };
        let mut log = group.log();
        if log.shipped.index != index.0 {
            log.shipped = Shipped { index: index.0, awaited_since: None };
        }
    }

    /// Whether deleting a group's entries up to `upto` must wait. The wait ends when nothing has been shipped for `patience`.
    pub(crate) fn awaits_shipping(&self, group: GroupId, upto: LogIndex, patience: Duration) -> bool {
        let Some(group) = self.in_use(group).filter(|_| self.ships(group)) else { return false };
        let mut log = group.log();
        log.shipped.index.max(log.purged.map_or(0, |id| id.index)) < upto.0
            && log.shipped.awaited_since.get_or_insert_with(Instant::now).elapsed() < patience
    }

    /// The purges that are due: those of [`Store::surplus`], limited to shipped entries. The consensus library cannot observe that
    /// limit, so a group that ships its log is also purged by count here, down to `keep_entries`.
    pub(crate) fn due_purges(&self, keep_bytes: u64, keep_entries: u64) -> Vec<(GroupId, LogIndex)> {
        let limit = self.0.engine.options.unshipped_bytes;
        if limit == 0 {
            return self.surplus(keep_bytes);
        }
        let groups: Vec<_> = self.0.groups.lock().unwrap_or_else(PoisonError::into_inner).values().cloned().collect();
        let shards = groups.iter().filter(|group| self.ships(group.id));
        let allowance = allowance(shards.map(|group| group.log().unshipped_bytes()).collect(), limit);
        let mut due = Vec::new();
        for group in groups {
            let applied = group.machine().applied.log_id.map_or(0, |id| id.index);
            let log = group.log();
            let (mut upto, purged) = (log.surplus(keep_bytes), log.purged.map(|id| id.index));
            if self.ships(group.id) {
                if applied.saturating_sub(purged.unwrap_or(0)) > 2 * keep_entries {
                    upto = upto.max(Some(applied - keep_entries));
                }
                if log.unshipped_bytes() <= allowance {
                    upto = upto.min(Some(log.shipped.index));
                }
            }
            due.extend(upto.filter(|_| upto > purged).map(|upto| (group.id, LogIndex(upto))));
        }
        due
    }

    /// The index before the first entry of a group's log.
    pub(crate) fn log_start(&self, group: GroupId) -> LogIndex {
        LogIndex(self.in_use(group).and_then(|group| group.log().purged).map_or(0, |id| id.index))
    }

    /// See [`crate::group::replica::Replica::applied_batches`].
    pub(crate) async fn batches(
        &self,
        group: GroupId,
        after: LogIndex,
        last: LogIndex,
        limit: usize,
    ) -> Result<Vec<Bytes>, StoreError> {
        let entries = self.log(group)?.read(after.0 + 1..last.0 + 1, limit).await?;
        if entries.first().is_none_or(|first| first.log_id.index != after.0 + 1) {
            return Ok(Vec::new());
        }
        let batches = entries.into_iter().map(|entry| match entry.payload {
            EntryPayload::Normal(batch) => batch.0,
            EntryPayload::Blank | EntryPayload::Membership(_) => Bytes::new(),
        });
        Ok(batches.collect())
    }
}

/// The size up to which logs can be retained so that they fit into `limit` together. The largest logs are released first.
fn allowance(mut sizes: Vec<u64>, limit: u64) -> u64 {
    sizes.sort_unstable();
    let mut total = 0;
    let first_excess = sizes.into_iter().find(|size| {
        total += size;
        total > limit
    });
    first_excess.map_or(u64::MAX, |size| size - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_largest_logs_are_released_at_the_limit() {
        assert_eq!(allowance(vec![90, 0, 10], 100), u64::MAX);
        assert_eq!(allowance(vec![90, 1, 10], 100), 89);
        assert_eq!(allowance(vec![60, 60, 10], 100), 59);
    }
}
