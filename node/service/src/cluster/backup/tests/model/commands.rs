//! The operator's commands. They make the same calls as `messenger`, without HTTP in between.

use super::bucket::{Bucket, Items, items_in};
use super::cluster::{Cluster, deadline, empty_disks, open_media};
use super::shards::Log;
use crate::cluster::backup::log::{History, ShardLog};
use crate::cluster::backup::manifest::{Manifest, format_of, tests::manifest};
use crate::cluster::backup::recovery::{Plan, SurvivingFiles, tests::survivors};
use crate::cluster::backup::*;
use crate::cluster::cold;
use crate::files::stored_files;
use bytes::Bytes;
use futures_util::TryStreamExt;
use messenger_base::{api::time::Rfc3339, operator_api::BackupSplit};
use messenger_fixtures::plain;
use messenger_proto::asset::AssetId;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{BackupId, LogIndex, Millis};
use messenger_proto::restore::{LoadRows, Whole};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub(super) type Outcome<T = ()> = Result<T, BackupStoreError>;

fn failed(refusal: Refusal) -> BackupStoreError {
    BackupStoreError::Unusable(refusal.detail)
}

/// The items in a stored object.
pub(super) fn items_of(object: &Bytes) -> Items {
    items_in(object)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    Backup(BackupId),
    Time(Millis),
    Latest,
}

/// A new cluster, and what its restore reported.
pub(super) struct Restored {
    pub(super) cluster: Cluster,
    pub(super) manifest: Manifest,
    pub(super) has_warned: bool,
    pub(super) lost_messages: u64,
    pub(super) lost_files: u64,
}

impl FileSource for Cluster {
    type Error = BackupStoreError;

    async fn read(&self, file: AssetId, part: u64) -> Outcome<Option<Bytes>> {
        self.media.export_part(file, part).await.map_err(failed)
    }
}

impl FileStorage for Cluster {
    async fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> Outcome {
        self.media.import_part(file, part, bytes).await.map_err(failed)
    }

    async fn missing(&self, files: &[BackupFile]) -> Outcome<BTreeMap<AssetId, u64>> {
        let (router, mut missing) = ((self.shards.disks()[0].applied() > 0).then_some(&*self.router), BTreeMap::new());
        for file in files {
            let part = stored_files::missing_part(router, &self.media, file.id, &file.parts, file.size).await;
            missing.extend(part.map_err(failed)?.map(|part| (file.id, part)));
        }
        Ok(missing)
    }
}

impl Cluster {
    pub(super) fn now(&self) -> Millis {
        self.shards.process.advance(1)
    }

    pub(super) async fn ship(&self, store: &BackupStore) -> Outcome {
        let logs: Vec<Log> = (0..self.shards.count()).map(|shard| Log(self.shards.clone(), shard)).collect();
        let logs: Vec<&dyn ShardLog> = logs.iter().map(|log| log as &dyn ShardLog).collect();
        self.shipper.ship(store, &self.shards.record(), &logs, Duration::ZERO).await?;
        self.shipper.copy_files(store, self.origin()).await
    }

    pub(super) async fn back_up(&self, store: &BackupStore, files: bool) -> Outcome<Manifest> {
        let ((record, disks), now, mut shards) = (self.disks(), self.now(), Vec::new());
        let backup = fresh_id(now);
        let making = Making::begin(store, backup).await?;
        for (id, shard) in (0..).zip(disks) {
            let made = making.rows(id, LogIndex(shard.applied()), Arc::new(shard.rows)).await;
            let mut entry = made.map_err(|error| BackupStoreError::Unusable(error.to_string()))?.entry;
            making.segments(&mut entry, self).await?;
            if files {
                entry.files = Some(making.files(&entry, self).await?.entry);
            }
            shards.push(entry);
        }
        let splits: Vec<_> =
            record.splits.iter().map(|split| BackupSplit { parent: split.parent.0, at: split.at }).collect();
        let manifest = Manifest {
            format: format_of(&shards, &splits),
            made_at: Rfc3339(now),
            finished_at: Some(Rfc3339(self.now())),
            cluster_id: record.cluster,
            incarnation: record.incarnation,
            store_format: record.version.0,
            splits,
            ..manifest(backup.0, shards)
        };
        making.finish(&manifest).await.map(|()| manifest)
    }

    /// The backups and the periods that `backup list` shows for this cluster.
    pub(super) async fn list(&self, store: &BackupStore) -> Outcome<(Vec<BackupId>, Vec<log::Window>)> {
        let mut backups = Vec::new();
        for backup in store.backups().await? {
            if store.manifest(backup).await.is_ok_and(|it| it.cluster_id == self.origin().cluster && !it.replayed) {
                backups.push(backup);
            }
        }
        let histories = History::read_all(store).await?;
        Ok((backups, histories.iter().filter(|it| it.origin() == self.origin()).flat_map(History::windows).collect()))
    }

    pub(super) async fn prune(&self, store: &BackupStore, keep: u8, _is_scheduled: bool) -> Outcome {
        prune(store, keep.into(), fresh_id(self.now())).await.map(drop)
    }

    pub(super) async fn is_intact(store: &BackupStore) -> Outcome<bool> {
        let Some(newest) = store.backups().await?.pop() else { return Ok(false) };
        let manifest = store.manifest(newest).await?;
        let found = verify(store, &manifest, None, || {}).await?;
        Ok(found.faults.is_empty()
            && found.damaged_files.is_empty()
            && found.omitted_files.is_empty()
            && log::verify(store, &manifest).await?.is_empty())
    }

    pub(super) async fn restore_files(&self, store: &BackupStore) -> Outcome {
        let Some(manifest) = store.newest_of(self.origin()).await? else { return Ok(()) };
        restore_segments(store, &manifest, self, true).await?;
        restore_files(store, &manifest, self, |_| {}).await.map(drop)
    }

    pub(super) async fn confirm_restore(&self) {}

    /// Returns the backup, and the number of messages that the plan reported as lost.
    pub(super) async fn recover(&self, store: &BackupStore, with_media: bool) -> Outcome<(Manifest, u64)> {
        let (record, disks) = self.disks();
        let survivors = survivors(record, disks.into_iter().map(|shard| (shard.applied(), shard.rows)).collect());
        let plan = Plan::new(&survivors, None, self.now()).unwrap();
        let files = SurvivingFiles { media: with_media.then(|| open_media(&self.bucket)), ..SurvivingFiles::default() };
        let written = plan.write(store, &files, with_media, self.now(), || {}).await;
        Ok((written.map_err(|error| BackupStoreError::Unusable(error.to_string()))?, 0))
    }

    /// Restores this cluster into a new one whose file storage is `bucket`.
    pub(super) async fn restore(&self, store: &BackupStore, target: Target, bucket: &Bucket) -> Outcome<Restored> {
        let history = History::read_all(store).await?.into_iter().find(|it| it.origin() == self.origin());
        let plan = history.and_then(|it| if let Target::Time(time) = target { it.at(time) } else { Some(it.latest()) });
        let (manifest, has_warned) = match (target, plan) {
            (Target::Backup(backup), _) => (store.manifest(backup).await?, false),
            (_, Some(plan)) => (log::replay(store, &plan, || {}).await?, plan.has_gap()),
            _ => return Err(BackupStoreError::Unusable("no backup found".into())),
        };
        let mut disks = empty_disks(manifest.shards.len());
        disks.0.splits = BackupSplit::restored(manifest.shards.len() as u32, &manifest.splits);
        let cluster = Self::start(&self.shards.process, disks, bucket, 1);
        cluster.media.mark().await;
        // The command counts segments, not messages.
        let lost_messages =
            128 * restore_segments(store, &manifest, &cluster, false).await?.unwrap_or_default().damaged.len() as u64;
        let lost_files = restore_files(store, &manifest, &cluster, |_| {}).await?.damaged.len() as u64
            + manifest.files().map_or(0, |it| it.missing);
        for entry in &manifest.shards {
            let parts: Vec<Part> = parts(store, entry, 0).await?.try_collect().await?;
            let rows = parts.into_iter().map(|part| part.rows).collect::<Vec<_>>().concat().into();
            let whole = Some(Whole { rows: entry.rows, digest: entry.digest.unwrap() });
            let load = LoadRows {
                backup: manifest.backup_id,
                made_at: manifest.made_at.0,
                after: 0,
                rows,
                whole,
                settled: false,
            };
            cluster.shards.apply(entry.shard as usize, plain(load.into())).map_err(failed)?;
        }
        cold::resume_after_restore(&cluster.router, &cluster.media, deadline()).await.map_err(failed)?;
        Ok(Restored { cluster, manifest, has_warned, lost_messages, lost_files })
    }
}
