//! The manifests in a backup location.
//!
//! Owns: their names, and listing, reading and writing them.
//! Must not know: the objects that they reference.

use super::encryption::{Decoded, Wanted};
use super::manifest::{self, Manifest, Origin};
use super::store::{BACKUPS, BackupStore, BackupStoreError, unless_damaged};
use futures_util::future::join_all;
use messenger_base::operator_api::Hidden;
use messenger_proto::ids::BackupId;
use object_store::ObjectMeta;
use object_store::path::Path as Place;

/// A larger object with a foreign name is not read to see whether it is a manifest.
const MANIFEST_BYTES_MAX: u64 = 16 << 20;

/// The manifests of a location, oldest first.
#[derive(Debug, Default)]
pub struct Catalog {
    /// The readable ones.
    pub backups: Vec<Manifest>,
    /// The others, each with the reason.
    pub unreadable: Vec<(BackupId, String)>,
    /// Those of the others that are not known to be damaged, because the key file lacks their key.
    pub locked: Vec<BackupId>,
}

fn open(file: &Decoded) -> Result<Manifest, String> {
    let mut manifest = manifest::open(&file.bytes)?;
    for shard in &mut manifest.shards {
        shard.generation = file.generation;
    }
    Ok(manifest)
}

impl BackupStore {
    pub(super) fn manifest_place(backup: BackupId) -> Place {
        Place::from(format!("{BACKUPS}/{backup}.json"))
    }

    /// All backups, the oldest first.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn backups(&self) -> Result<Vec<BackupId>, BackupStoreError> {
        let found = self.list(BACKUPS).await?;
        let id = |meta: &ObjectMeta| meta.location.filename()?.strip_suffix(".json")?.parse().ok();
        let mut backups: Vec<BackupId> = found.iter().filter_map(id).collect();
        backups.sort_unstable();
        Ok(backups)
    }

    /// The intact manifests that have a foreign name, and that neither exist under their own nor were deleted on purpose.
    pub(super) async fn renamed_manifests(&self) -> Result<Vec<(Place, Manifest)>, BackupStoreError> {
        let (existing, mut renamed) = (self.backups().await?, Vec::new());
        for ObjectMeta { location, size, .. } in self.list_level(BACKUPS).await?.0 {
            if size > MANIFEST_BYTES_MAX || existing.iter().any(|id| Self::manifest_place(*id) == location) {
                continue;
            }
            // An outage must not make a backup's data look unreferenced.
            let file = self.read(&location, Wanted::Either).await;
            let file = if location.as_ref().contains(".json") { unless_damaged(file)? } else { file.ok() };
            if let Some(file) = file
                && let Ok(manifest) = open(&file)
                && !existing.contains(&manifest.backup_id)
                && !self.deleted_backups().await?.contains(&manifest.backup_id)
            {
                self.check_key_of(&manifest)?;
                renamed.push((location, manifest));
            }
        }
        Ok(renamed)
    }

    /// Reads a manifest.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn manifest(&self, backup: BackupId) -> Result<Manifest, BackupStoreError> {
        let file = self.read(&Self::manifest_place(backup), Wanted::Either).await?;
        let damaged = |why: &str| BackupStoreError::Damaged(format!("backup {backup} in {self}: {why}"));
        let manifest = open(&file).map_err(|why| damaged(&why))?;
        // Pruning would otherwise delete the backup that a forged manifest names.
        if manifest.backup_id != backup {
            return Err(damaged("it is the manifest of another backup"));
        }
        self.check_key_of(&manifest).map(|()| manifest)
    }

    /// During a key change, a manifest's summary can be readable although its objects cannot be named.
    fn check_key_of(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        let generation = manifest.generation();
        if generation.key().is_none() || self.generations().contains(&generation) {
            return Ok(());
        }
        Err(self.encryption.missing_key(&format!("backup {}", manifest.backup_id), generation.key()))
    }

    /// The newest readable backup of a cluster, except for those that a restore built from the log.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location is unavailable.
    pub async fn newest_of(&self, cluster: Origin) -> Result<Option<Manifest>, BackupStoreError> {
        self.newest(|backup| backup.origin() == cluster).await
    }

    /// Reads all manifests.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location is unavailable.
    pub async fn catalog(&self) -> Result<Catalog, BackupStoreError> {
        let mut catalog = Catalog::default();
        for batch in self.backups().await?.chunks(8) {
            let reads: Vec<_> = batch.iter().map(|id| self.manifest(*id)).collect();
            for (read, id) in join_all(reads).await.into_iter().zip(batch) {
                match read {
                    Err(BackupStoreError::Damaged(why)) => {
                        // It may have been pruned since the listing.
                        if self.exists(&Self::manifest_place(*id)).await.unwrap_or(true) {
                            catalog.unreadable.push((*id, why));
                        }
                    }
                    Err(BackupStoreError::MissingKey(why)) => {
                        catalog.unreadable.push((*id, why));
                        catalog.locked.push(*id);
                    }
                    read => catalog.backups.push(read?),
                }
            }
        }
        Ok(catalog)
    }

    /// As [`Self::newest_of`], with any condition.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location is unavailable.
    pub async fn newest(&self, matches: impl Fn(&Manifest) -> bool) -> Result<Option<Manifest>, BackupStoreError> {
        for backup in self.backups().await?.into_iter().rev() {
            match self.manifest(backup).await {
                Ok(manifest) if matches(&manifest) && !manifest.replayed => return Ok(Some(manifest)),
                Ok(_) | Err(BackupStoreError::Damaged(_) | BackupStoreError::MissingKey(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    pub(super) async fn put_manifest(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        let seal = |it: &Manifest| manifest::seal(it).map_err(|error| BackupStoreError::Unusable(error.to_string()));
        let stored = Manifest { public_key_only: !self.reads_content(), ..manifest.clone() };
        let file = seal(&stored)?;
        let summary = seal(&Manifest { secret: Hidden(String::new()), ..stored })?;
        self.put_summarized(&Self::manifest_place(manifest.backup_id), file.into(), summary.into()).await
    }

    pub(super) async fn delete_manifest(&self, backup: BackupId) -> Result<(), BackupStoreError> {
        self.delete(&Self::manifest_place(backup)).await
    }
}
