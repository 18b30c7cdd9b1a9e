//! Storing a recovery as a backup.
//!
//! Owns: the manifest of a recovered backup.
//! Must not know: how the sources were chosen.
//! Invariants: the backup has a different incarnation than the old cluster, because it can contain entries that were never committed.
//! That cluster therefore never builds on it or prunes it.

use super::super::make::{MakeError, Making};
use super::super::manifest::{Manifest, ShardEntry, format_of};
use super::super::store::BackupStore;
use super::super::{begun_at, fresh_id};
use super::{Plan, RecoveryError, SurvivingFiles};
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::{IncarnationId, Millis};
use std::sync::Arc;

impl Plan {
    /// Writes the backup, with cold history and optionally with files. `progress` is called after each shard.
    ///
    /// # Errors
    /// [`RecoveryError`]; the next attempt reuses what was written.
    pub async fn write(
        &self,
        store: &BackupStore,
        files: &SurvivingFiles,
        copies_files: bool,
        now: Millis,
        progress: impl Fn(),
    ) -> Result<Manifest, RecoveryError> {
        // A restore selects the newest backup, and this host's clock may be behind.
        let newest = store.backups().await?.last().map_or(0, |backup| begun_at(*backup).0);
        let backup_id = fresh_id(Millis(now.0.max(newest + 1)));
        let making = Making::begin(store, backup_id).await?;
        let shards = match self.write_shards(&making, files, copies_files, progress).await {
            Ok(shards) => shards,
            Err(error) => {
                making.give_up().await;
                return Err(error);
            }
        };
        let manifest = Manifest {
            format: format_of(&shards, &self.layout.splits),
            backup_id,
            made_at: Rfc3339(self.complete_until),
            finished_at: None,
            replayed: false,
            recovered: true,
            public_key_only: false,
            version: env!("CARGO_PKG_VERSION").into(),
            cluster_id: self.cluster,
            incarnation: Some(IncarnationId(self.cluster.0)),
            timeline: self.timeline,
            secret: self.layout.secret.clone(),
            store_format: self.version,
            shards,
            splits: self.layout.splits.clone(),
        };
        making.finish(&manifest).await?;
        Ok(manifest)
    }

    async fn write_shards(
        &self,
        making: &Making,
        files: &SurvivingFiles,
        copies_files: bool,
        progress: impl Fn(),
    ) -> Result<Vec<ShardEntry>, RecoveryError> {
        let mut entries = Vec::new();
        for (id, shard) in (0_u32..).zip(&self.shards) {
            let mut entry = match making.rows(id, shard.index, Arc::new(shard.rows.clone())).await {
                Ok(made) => made.entry,
                Err(MakeError::Store(error)) => return Err(error.into()),
                Err(error) => return Err(RecoveryError::Unreadable(format!("shard {id}: {error}"))),
            };
            making.segments(&mut entry, files).await?;
            if copies_files {
                entry.files = Some(making.files(&entry, files).await?.entry);
            }
            entries.push(entry);
            progress();
        }
        Ok(entries)
    }
}
