//! The comparison of a location with the backups that a cluster expects there.
//!
//! The cluster remembers each of its backups, and how much log follows it. Pruning needs no access to the cluster: it writes
//! `deleted/ID` before it deletes a manifest. A backup that disappears without such a record is missing.
//!
//! Owns: the objects under `deleted/`, and the changes to the list of expected backups.
//! Must not know: where that list is stored, or when it is compared.
//! Invariants: the log is listed before the manifests, and those before the records. Pruning changes them in the opposite order, so
//! a concurrent pruning is never reported as a loss.

use super::manifest::Origin;
use super::store::{BackupStore, BackupStoreError, if_readable, modified};
use super::{begun_at, lease, log};
use bytes::Bytes;
use messenger_proto::ids::{BackupId, Millis};
use messenger_proto::scrub::ExpectedBackup;
use object_store::path::Path as Place;
use std::collections::BTreeSet;

const DELETED: &str = "deleted";
/// How long a record is kept for a cluster that is stopped, or that returns to an earlier state.
const RECORD_KEPT_MS: u64 = 366 * 24 * 3_600_000;
/// The number of newest backups that a cluster remembers.
pub const EXPECTED_MAX: usize = 1_000;

impl BackupStore {
    /// Deletes a backup's manifest on purpose. The next pruning deletes the objects that only this backup needs.
    ///
    /// # Errors
    /// The location's error; the call can be repeated.
    pub async fn delete_backup(&self, backup: BackupId) -> Result<(), BackupStoreError> {
        let record = Place::from(format!("{DELETED}/{backup}"));
        let recorded = self.put(&record, Bytes::from_static(b"\n")).await;
        self.delete_manifest(backup).await?;
        // A full disk can have space only now, and must not prevent pruning.
        if recorded.is_err()
            && let Err(error) = self.put(&record, Bytes::from_static(b"\n")).await
        {
            tracing::warn!(%error, %backup, "failed to record the deletion of a backup; its cluster reports it as missing");
        }
        Ok(())
    }

    pub(super) async fn deleted_backups(&self) -> Result<BTreeSet<BackupId>, BackupStoreError> {
        Ok(self.list(DELETED).await?.iter().filter_map(|record| record.location.filename()?.parse().ok()).collect())
    }

    pub(super) async fn expire_deletions(&self, now: Millis) -> Result<(), BackupStoreError> {
        for record in self.list(DELETED).await? {
            if modified(&record).0.saturating_add(RECORD_KEPT_MS) < now.0 {
                self.delete(&record.location).await?;
            }
        }
        Ok(())
    }
}

/// One comparison.
pub struct Comparison<'a> {
    /// The location.
    pub store: &'a BackupStore,
    /// The cluster.
    pub origin: Origin,
    /// The cluster's time.
    pub now: Millis,
    /// Whether the log is listed too. Without it, an unchanged location costs one request.
    pub lists_log: bool,
}

impl Comparison<'_> {
    /// Returns the new list, oldest first. `ignored` collects the manifests that need not be read again.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location cannot be read, which implies nothing about the backups.
    pub async fn run(
        &self,
        mut expected: Vec<ExpectedBackup>,
        ignored: &mut BTreeSet<BackupId>,
    ) -> Result<Vec<ExpectedBackup>, BackupStoreError> {
        let log = if self.lists_log { Some(log::stored_objects(self.store, self.origin).await?) } else { None };
        let mut unknown: BTreeSet<BackupId> = self.store.backups().await?.into_iter().collect();
        for backup in &mut expected {
            backup.is_missing = !unknown.remove(&backup.backup_id());
        }
        if expected.iter().any(|backup| backup.is_missing) {
            let deleted = self.store.deleted_backups().await?;
            expected.retain(|backup| !(backup.is_missing && deleted.contains(&backup.backup_id())));
        }
        unknown.retain(|id| !ignored.contains(id));
        if !unknown.is_empty() {
            for id in lease::backups_in_progress(self.store, self.now).await? {
                unknown.remove(&id);
            }
        }
        for id in unknown.into_iter().rev() {
            let has_capacity = expected.len() < EXPECTED_MAX || expected.iter().any(|it| it.backup_id() < id);
            if has_capacity && if_readable(self.store.manifest(id).await)?.is_some_and(|it| it.origin() == self.origin)
            {
                expected.push(ExpectedBackup { id: id.0.to_be_bytes(), ..ExpectedBackup::default() });
            } else {
                ignored.insert(id);
            }
        }
        expected.sort_unstable_by_key(|backup| backup.id);
        expected.drain(..expected.len().saturating_sub(EXPECTED_MAX));
        if let Some(log) = log {
            count_log(&mut expected, &log);
        }
        Ok(expected)
    }
}

/// Compares the log that follows each backup with what was there before. `log` has the time and size of each object, in order.
fn count_log(expected: &mut [ExpectedBackup], log: &[(Millis, u64)]) {
    let ends: Vec<u64> = expected.iter().skip(1).map(|next| begun_at(next.backup_id()).0).chain([u64::MAX]).collect();
    for (backup, end) in expected.iter_mut().zip(ends).filter(|(backup, _)| !backup.is_missing) {
        let following = &log[log.partition_point(|(time, _)| *time < begun_at(backup.backup_id()))..];
        let until = |end: u64| &following[..following.partition_point(|(time, _)| time.0 < end)];
        let totals = |objects: &[(Millis, u64)]| (objects.len() as u64, objects.iter().map(|it| it.1).sum::<u64>());
        let (objects, bytes) = totals(until(backup.log_until));
        backup.lacks_log = objects < backup.log_objects || bytes < backup.log_bytes;
        if !backup.lacks_log {
            backup.log_until = until(end).last().map_or(0, |(time, _)| time.0 + 1);
            (backup.log_objects, backup.log_bytes) = totals(until(end));
        }
    }
}
