//! Pruning of old backups.
//!
//! Owns: which backups are deleted, and with them the objects that no other backup needs.
//! Must not know: when pruning is due.
//! Invariants: a cluster's backups and log are deleted only if a later backup, of that cluster or of the one that was restored in
//! its place, is known to be complete. Manifests are deleted first, so an interruption leaves no backup that lacks objects. Nothing
//! that an unreadable backup may reference is deleted. A compromised node can write any manifest, so a manifest never shortens the
//! retention period of another, and one that was stored before its own date displaces none. If any backup was made with only a public
//! key, a backup displaces none until it has been stored for the whole retention period, by the location's own clock.

use super::files::{self, segments};
use super::lease::{Job, Lease};
use super::log::{self, LOG, STORE_SKEW_MS};
use super::make::names;
use super::manifest::{Manifest, Origin, ShardEntry};
use super::store::{BACKUPS, BackupStore, BackupStoreError, CHUNKS, HISTORY, modified, unless_damaged};
use super::verify::has_all_messages;
use futures_util::future::try_join_all;
use messenger_proto::ids::{BackupId, Millis};
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

/// The number of objects that are deleted concurrently.
const CONCURRENCY: usize = 8;

/// A cluster that has stored nothing for this long has stopped. The longest interval of a schedule is 31 days.
const STOPPED_AFTER_MS: u64 = 32 * 24 * 3_600_000;

/// The retention period of a location that is written with a public key, unless the policy has one.
pub const PROTECTED_DAYS: u64 = 14;

/// What to keep.
#[derive(Debug, Clone, Copy, Default)]
pub struct PrunePolicy {
    /// The number of each cluster's newest backups; at least one is kept.
    pub keep: usize,
    /// Also keep the backups from this time on.
    pub since: Option<Millis>,
    /// Keep the backups of all other clusters, except those that this one has replaced.
    pub only: Option<Origin>,
    /// Let recent backups displace older ones even if they were made with a public key, although a node can forge those.
    pub trusts_recent: bool,
    /// Only report what would be deleted.
    pub is_dry_run: bool,
}

/// What was deleted.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Pruned {
    /// The backups, oldest first.
    pub backups: Vec<BackupId>,
    /// The number of chunks.
    pub chunks: u64,
    /// Their bytes.
    pub bytes: u64,
    /// The number of segments and parts of files.
    pub file_parts: u64,
    /// Their bytes.
    pub file_bytes: u64,
    /// The bytes of shipped log, with its files.
    pub log_bytes: u64,
    /// The number of backups that were kept only because later ones could be forged.
    pub protected: usize,
    /// The other reasons for keeping more than the policy requires.
    pub warnings: Vec<String>,
}

/// Deletes the backups that the policy does not keep, and the log that precedes the remaining ones.
///
/// # Errors
/// [`BackupStoreError`]; calling it again resumes.
pub async fn prune(store: &BackupStore, policy: PrunePolicy, id: BackupId) -> Result<Pruned, BackupStoreError> {
    store.require_secret_keys()?;
    if !policy.is_dry_run && !store.may_delete().await? {
        return Err(BackupStoreError::Unusable(format!("these credentials cannot delete objects in {store}")));
    }
    let lease = if policy.is_dry_run { None } else { Some(Lease::begin(store, Job::Prune, id).await?) };
    let mut pruner = Pruner {
        store,
        policy,
        lease,
        postdated: BTreeSet::new(),
        on_probation: BTreeSet::new(),
        pruned: Pruned::default(),
    };
    let result = Box::pin(pruner.run(super::begun_at(id))).await;
    if let Some(lease) = pruner.lease {
        if let Err(error) = store.expire_deletions(super::begun_at(id)).await {
            tracing::debug!(%error, "failed to delete old records of deleted backups");
        }
        lease.end().await;
        if let Err(error) = Box::pin(delete_superseded(store)).await {
            pruner.pruned.warnings.push(format!("failed to delete superseded records: {error}"));
        }
    }
    result.map(|()| pruner.pruned)
}

/// Deletes the progress objects and run records that nodes have not deleted themselves. It needs no lease.
async fn delete_superseded(store: &BackupStore) -> Result<(), BackupStoreError> {
    let runs = store.timeline_records().superseded_runs().await;
    store.delete_all(runs.map_err(|source| BackupStoreError::Failed { what: store.to_string(), source })?).await?;
    store.delete_all(log::superseded_progress(store).await?).await
}

/// Whether the cluster with this newest backup has stopped, and a restored cluster has taken its place for longer than the policy
/// keeps backups. Its backups would otherwise keep deleted messages forever.
async fn is_replaced(
    store: &BackupStore,
    newest: &Manifest,
    expired: &[Manifest],
    now: Millis,
) -> Result<bool, BackupStoreError> {
    // A restored cluster keeps the secret, and starts a new timeline.
    let is_successor =
        |it: &&Manifest| it.origin() != newest.origin() && it.secret == newest.secret && it.timeline.is_some();
    let Some(replaced_at) = expired.iter().filter(is_successor).map(|it| it.made_at.0).max() else { return Ok(false) };
    let limit = replaced_at.min(Millis(now.0.saturating_sub(STOPPED_AFTER_MS)));
    Ok(newest.made_at.0 < limit
        && log::stored_objects(store, newest.origin()).await?.last().is_none_or(|(time, _)| *time < limit))
}

struct Pruner<'a> {
    store: &'a BackupStore,
    policy: PrunePolicy,
    /// A dry run has none.
    lease: Option<Lease>,
    /// The backups whose manifests were stored before their own dates.
    postdated: BTreeSet<BackupId>,
    /// The backups that were stored within the retention period of a location that is written with a public key. They are kept,
    /// and displace no other.
    on_probation: BTreeSet<BackupId>,
    pruned: Pruned,
}

impl Pruner<'_> {
    /// The backups of each cluster, newest first.
    async fn clusters(&mut self, now: Millis) -> Result<BTreeMap<Origin, Vec<Manifest>>, BackupStoreError> {
        let catalog = self.store.catalog().await?;
        if let Some((id, why)) = catalog.unreadable.first() {
            return Err(if catalog.locked.contains(id) {
                BackupStoreError::MissingKey(format!(
                    "{why}; nothing is pruned until you add it, or delete that backup"
                ))
            } else {
                BackupStoreError::Damaged(format!(
                    "{why}; nothing is pruned until you repair or delete that manifest (`messenger backup delete`)"
                ))
            });
        }
        let stored: BTreeMap<Place, Millis> =
            self.store.list(BACKUPS).await?.iter().map(|it| (it.location.clone(), modified(it))).collect();
        // A node can forge manifests without this flag, but cannot delete those that have it.
        let is_protected = !self.policy.trusts_recent && catalog.backups.iter().any(|backup| backup.public_key_only);
        let since = self.policy.since.unwrap_or(Millis(now.0.saturating_sub(PROTECTED_DAYS * 24 * 3_600_000)));
        let mut clusters: BTreeMap<Origin, Vec<Manifest>> = BTreeMap::new();
        for backup in catalog.backups.into_iter().rev() {
            let (id, claimed) = (backup.backup_id, backup.made_at.0.max(super::begun_at(backup.backup_id)));
            let stored_at = stored.get(&BackupStore::manifest_place(id));
            if is_protected && stored_at.is_none_or(|time| *time >= since) {
                self.on_probation.insert(id);
            }
            if stored_at.is_none_or(|time| claimed.0 > time.0 + STORE_SKEW_MS) {
                self.postdated.insert(id);
                self.pruned.warnings.push(format!(
                    "backup {id} was stored before its own date, so it is forged or a clock is wrong; it replaces no other"
                ));
            }
            clusters.entry(backup.origin()).or_default().push(backup);
        }
        Ok(clusters)
    }

    async fn run(&mut self, now: Millis) -> Result<(), BackupStoreError> {
        let (store, mut clusters) = (self.store, self.clusters(now).await?);
        let (mut expired, mut log_starts) = (Vec::new(), BTreeMap::new());
        for (&origin, backups) in &mut clusters {
            let oldest = if self.policy.only.is_none_or(|only| only == origin) {
                self.oldest_kept(backups).await?
            } else {
                None
            };
            let start = oldest.and_then(|oldest| backups[..=oldest].iter().map(|backup| backup.made_at.0).min());
            log_starts.insert(origin, start.unwrap_or(Millis(0)));
            if let Some(oldest) = oldest {
                expired.extend(backups.drain(oldest + 1..));
            }
        }
        let successors: Vec<Manifest> =
            expired.iter().filter(|backup| !self.postdated.contains(&backup.backup_id)).cloned().collect();
        let (mut kept, mut pruned_logs) = (Vec::new(), vec![self.policy.only]);
        for (origin, backups) in clusters {
            let newest = backups.iter().max_by_key(|backup| backup.made_at.0).unwrap_or(&backups[0]);
            if is_replaced(store, newest, &successors, now).await? {
                log_starts.remove(&origin);
                pruned_logs.extend(self.policy.only.map(|_| Some(origin)));
                self.pruned.backups.extend(backups.iter().map(|backup| backup.backup_id));
            } else {
                kept.extend(backups.into_iter().flat_map(|backup| backup.shards));
            }
        }
        self.pruned.backups.extend(expired.iter().map(|backup| backup.backup_id));
        kept.extend(self.renamed_shards().await?);
        self.pruned.backups.sort_unstable();
        let (mut log, mut log_files) = (Vec::new(), Vec::new());
        for only in pruned_logs {
            let (segments, files) = log::obsolete(store, &log_starts, only).await?;
            log.extend(segments);
            log_files.extend(files);
        }
        // This can move a file to a remaining backup, which must precede the deletion of the manifest that leads to it.
        let unused = unless_damaged(self.unused_files(&kept, log_files).await)?;
        if let Some(lease) = &self.lease {
            for backup in &self.pruned.backups {
                lease.check()?;
                store.delete_backup(*backup).await?;
            }
            store.sweep().map_err(|error| BackupStoreError::Unusable(format!("{store}: {error}")))?;
        }
        self.delete(&log).await?;
        let Some(unused) = unused else {
            let why = "unused objects were kept, because a remaining backup is damaged and may reference them";
            self.pruned.warnings.push(format!("{why}; see `messenger backup verify`"));
            return Ok(());
        };
        self.delete_chunks(&kept).await?;
        self.delete(&unused).await
    }

    /// The shards of backups whose manifests were renamed. Their objects are kept, so that restoring the name restores the backup.
    async fn renamed_shards(&mut self) -> Result<Vec<ShardEntry>, BackupStoreError> {
        let mut shards = Vec::new();
        for (place, manifest) in self.store.renamed_manifests().await? {
            let mut is_whole = true;
            for entry in &manifest.shards {
                let needed = unless_damaged(names(self.store, entry).await)?;
                let stored = self.store.of(entry.generation).chunks(entry.shard).await?;
                is_whole &= needed.is_some_and(|needed| needed.iter().all(|name| stored.contains_key(name)));
            }
            if is_whole {
                let id = manifest.backup_id;
                self.pruned.warnings.push(format!(
                    "{place} is the manifest of backup {id}, whose objects were kept; rename it to {id}.json, or delete it"
                ));
                shards.extend(manifest.shards);
            }
        }
        Ok(shards)
    }

    /// The position of the oldest backup to keep, among those of one cluster, newest first; `None` to keep all.
    async fn oldest_kept(&mut self, backups: &[Manifest]) -> Result<Option<usize>, BackupStoreError> {
        let PrunePolicy { keep, since, .. } = self.policy;
        // Restores by 0.4.0 stored their results, which must not displace the backups that the log starts from.
        let counts = |backup: &Manifest| !backup.replayed && !self.postdated.contains(&backup.backup_id);
        let counted: Vec<usize> = (0..backups.len()).filter(|index| counts(&backups[*index])).collect();
        let recent = counted.iter().rfind(|index| since.is_some_and(|since| backups[**index].made_at.0 >= since));
        let Some(&by_policy) = counted.iter().take(keep.max(1)).next_back().max(recent) else { return Ok(None) };
        let is_on_probation = |backup: &Manifest| self.on_probation.contains(&backup.backup_id);
        let trusted: Vec<usize> = counted.into_iter().filter(|index| !is_on_probation(&backups[*index])).collect();
        let Some(&newest_trusted) = trusted.first() else {
            self.pruned.protected += backups.len() - 1 - by_policy;
            return Ok(None);
        };
        let protected = backups.iter().rposition(is_on_probation).unwrap_or(0).max(newest_trusted);
        self.pruned.protected += protected.saturating_sub(by_policy);
        let by_policy = by_policy.max(protected);
        for index in trusted {
            let backup = &backups[index];
            if has_all_messages(self.store, backup, backups[index + 1..].last()).await? {
                if index > by_policy {
                    self.pruned.warnings.push(format!("backup {} and all later ones were kept, because the later ones lack messages; see `messenger backup verify`", backup.backup_id));
                }
                return Ok(Some(index.max(by_policy)));
            }
        }
        self.pruned.warnings.push(format!(
            "all backups of cluster {} were kept, because each that could replace others lacks messages; see `messenger backup verify`",
            backups[0].cluster_id
        ));
        Ok(None)
    }

    /// The copies of files and segments that the `kept` shards do not need.
    async fn unused_files(
        &self,
        kept: &[ShardEntry],
        of_log: Vec<ObjectMeta>,
    ) -> Result<Vec<ObjectMeta>, BackupStoreError> {
        let mut copies: BTreeMap<Place, ObjectMeta> = BTreeMap::new();
        for folder in self.store.own_subfolders(HISTORY).await? {
            // File storage in the same location has its segments in deeper folders.
            let listed =
                self.store.list(folder.as_ref()).await?.into_iter().filter(|it| it.location.parts().count() == 3);
            copies.extend(listed.map(|object| (object.location.clone(), object)));
        }
        for entry in kept {
            if !copies.is_empty() {
                for (segment, _) in segments::referenced(self.store, entry).await? {
                    copies.remove(&segments::place(entry.generation, segment));
                }
            }
        }
        let mut unused = files::unused(self.store, kept, of_log, self.policy.is_dry_run).await?;
        unused.extend(copies.into_values());
        Ok(unused)
    }

    async fn delete_chunks(&mut self, kept: &[ShardEntry]) -> Result<(), BackupStoreError> {
        let stores: Vec<BackupStore> = self.store.generations().into_iter().map(|it| self.store.of(it)).collect();
        for folder in self.store.subfolders(CHUNKS).await? {
            let Some(shard) = folder.filename().and_then(|name| name.parse::<u32>().ok()) else { continue };
            let (mut unused, mut needed) = (self.store.list(folder.as_ref()).await?, BTreeSet::new());
            for entry in kept {
                if entry.shard == shard {
                    needed.extend(names(self.store, entry).await?.into_iter().map(|name| (entry.generation, name)));
                }
            }
            // The chunks of a key that the key file lacks have no recognizable name, and remain.
            unused.retain(|object| {
                let chunk =
                    stores.iter().find_map(|store| Some((store.generation(), store.chunk_at(&object.location)?)));
                chunk.is_some_and(|chunk| !needed.contains(&chunk))
            });
            self.pruned.chunks += unused.len() as u64;
            self.pruned.bytes += unused.iter().map(|object| object.size).sum::<u64>();
            if let Some(lease) = &self.lease {
                lease.check()?;
                self.store.delete_all(unused.into_iter().map(|object| object.location).collect()).await?;
            }
        }
        Ok(())
    }

    async fn delete(&mut self, objects: &[ObjectMeta]) -> Result<(), BackupStoreError> {
        for object in objects {
            if object.location.as_ref().starts_with(LOG) {
                self.pruned.log_bytes += object.size;
            } else {
                self.pruned.file_parts += 1;
                self.pruned.file_bytes += object.size;
            }
        }
        let Some(lease) = &self.lease else { return Ok(()) };
        for batch in objects.chunks(CONCURRENCY) {
            lease.check()?;
            let deletions: Vec<_> = batch.iter().map(|object| self.store.delete(&object.location)).collect();
            try_join_all(deletions).await?;
        }
        Ok(())
    }
}
