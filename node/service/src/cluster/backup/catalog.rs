//! The manifests in a backup location.
//!
//! Owns: their names, and listing, reading and writing them.
//! Must not know: the objects that they reference.

use super::manifest::{self, Manifest, Origin};
use super::store::{BACKUPS, BackupStore, BackupStoreError};
use futures_util::future::join_all;
use messenger_proto::ids::BackupId;
use object_store::ObjectMeta;
use object_store::path::Path as Place;

/// The manifests of a location, oldest first.
#[derive(Debug, Default)]
pub struct Catalog {
    /// The readable ones.
    pub backups: Vec<Manifest>,
    /// The others, each with the reason.
    pub unreadable: Vec<(BackupId, String)>,
}

impl BackupStore {
    fn manifest_place(backup: BackupId) -> Place {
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

    /// Fails if any object may be a renamed manifest, whose references would be unknown.
    pub(super) async fn only_backups(&self) -> Result<(), BackupStoreError> {
        let known = |name: &str| name.strip_suffix(".json").is_some_and(|id| id.parse::<BackupId>().is_ok());
        let found = self.list(BACKUPS).await?;
        // The name of an interrupted write contains `#`.
        let strange =
            found.iter().filter_map(|meta| meta.location.filename()).find(|it| !known(it) && !it.contains('#'));
        let Some(strange) = strange else { return Ok(()) };
        let why = "is not a valid backup name: restore the original name, or move the file elsewhere";
        Err(BackupStoreError::Unusable(format!("{BACKUPS}/{strange} in {self} {why}")))
    }

    /// Reads a manifest.
    ///
    /// # Errors
    /// [`BackupStoreError`].
    pub async fn manifest(&self, backup: BackupId) -> Result<Manifest, BackupStoreError> {
        let file = self.get(&Self::manifest_place(backup)).await?;
        manifest::open(&file).map_err(|why| BackupStoreError::Damaged(format!("backup {backup} in {self}: {why}")))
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
                Ok(_) | Err(BackupStoreError::Damaged(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    pub(super) async fn put_manifest(&self, manifest: &Manifest) -> Result<(), BackupStoreError> {
        let file = manifest::seal(manifest).map_err(|error| BackupStoreError::Unusable(error.to_string()))?;
        self.put(&Self::manifest_place(manifest.backup_id), file.into()).await
    }

    pub(super) async fn delete_manifest(&self, backup: BackupId) -> Result<(), BackupStoreError> {
        self.delete(&Self::manifest_place(backup)).await
    }
}
