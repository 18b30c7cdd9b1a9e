//! The operator's commands. They make the same calls as `messenger`, without HTTP in between.

use super::bucket::{Bucket, Items, items_in};
use super::cluster::{Cluster, deadline, empty_disks, open_media};
use super::shards::Log;
use crate::log::{History, ShardLog};
use crate::manifest::tests::manifest;
use crate::manifest::{Manifest, format_of};
use crate::recovery::tests::survivors;
use crate::recovery::{Plan, SurvivingFiles};
use crate::scrub::check::{Checker, PassContext};
use crate::scrub::findings::Checked;
use crate::*;
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use futures_util::TryStreamExt;
use messenger_base::{
    api::time::Rfc3339,
    operator_api::{BackupSplit, Hidden},
};
use messenger_fixtures::plain;
use messenger_machine::cold::salvage::blocks_in;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{BackupId, LogIndex, Millis, ShardId};
use messenger_proto::request::CommandHeader;
use messenger_proto::restore::{LoadRows, ResumeDeletions, Rows, Whole, chain};
use messenger_proto::timeline::{Timeline, TimelineCause, TimelineId};
use messenger_proto::wire::Wire;
use messenger_storage::media::Pace;
use messenger_storage::{cold, stored_files};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub(super) type Outcome<T = ()> = Result<T, BackupStoreError>;

/// The items in a stored object.
pub(super) fn items_of(object: &Bytes) -> Items {
    if !object.windows(3).take(6).any(|word| word == b"MSG" || word == b"OLD") {
        return items_in(object);
    }
    blocks_in(object).iter().flat_map(|block| &block.rows).fold(0, |items, row| items | items_in(&row.value))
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
        self.media.export_part(file, part).await.map_err(Into::into)
    }
}

impl FileSink for Cluster {
    async fn write(&self, file: AssetId, part: u64, bytes: Bytes) -> Outcome {
        self.media.import_part(file, part, bytes).await.map_err(Into::into)
    }
}

impl FileStorage for Cluster {
    async fn missing(&self, files: &[BackupFile]) -> Outcome<BTreeMap<AssetId, u64>> {
        let (router, mut missing) = ((self.shards.disks()[0].applied() > 0).then_some(&*self.router), BTreeMap::new());
        for file in files {
            let part = stored_files::missing_part(router, &self.media, file.id, &file.parts, file.size).await;
            missing.extend(part?.map(|part| (file.id, part)));
        }
        Ok(missing)
    }
}

impl Cluster {
    pub(super) fn now(&self) -> Millis {
        self.shards.process.advance(1)
    }

    fn begin_timeline(&self) {
        let (id, cause, began_at) = (TimelineId(rand::random()), TimelineCause::Rollback, self.now());
        self.shards.record.send_modify(|record| {
            let (parent, record) = (Some(record.timeline().id), Arc::make_mut(record));
            let timeline = Timeline { id, parent, cause, began_at, branched_at: Millis(0) };
            record.history.get_or_insert_default().timelines.push(timeline);
            record.restore_unconfirmed = true;
        });
    }

    pub(super) async fn ship(&self, store: &BackupStore) -> Outcome {
        self.ship_with(store, Duration::ZERO).await
    }

    pub(super) async fn ship_with(&self, store: &BackupStore, patience: Duration) -> Outcome {
        let logs: Vec<Log> = (0..self.shards.count()).map(|shard| Log(self.shards.clone(), shard)).collect();
        let logs: Vec<&dyn ShardLog> = logs.iter().map(|log| log as &dyn ShardLog).collect();
        if self.shipper.ship(store, &self.shards.record(), &logs, patience).await?.found_rollback {
            self.begin_timeline();
            self.shipper.ship(store, &self.shards.record(), &logs, patience).await?;
        }
        self.shipper.copy_files(store).await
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
            timeline: record.timelines().last().map(|timeline| timeline.id),
            format: format_of(&shards, &splits),
            made_at: Rfc3339(now),
            finished_at: Some(Rfc3339(self.now())),
            cluster_id: record.cluster,
            incarnation: record.incarnation,
            store_format: record.version.0,
            secret: Hidden(STANDARD.encode(&record.secret)),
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

    pub(super) async fn prune(&self, store: &BackupStore, keep: u8, is_scheduled: bool) -> Outcome {
        let policy = PrunePolicy {
            keep: keep.into(),
            only: is_scheduled.then(|| self.origin()),
            trusts_recent: true,
            ..PrunePolicy::default()
        };
        prune(store, policy, fresh_id(self.now())).await.map(drop)
    }

    pub(super) async fn is_intact(store: &BackupStore) -> Outcome<bool> {
        Ok(Verification { scope: Scope::All, media: None, repairs: false }.run(store).await?.is_intact())
    }

    pub(super) async fn restore_files(&self, store: &BackupStore) -> Outcome {
        if store.newest_of(self.origin()).await?.is_none() {
            return Ok(());
        }
        let (mut restorer, mut cursor) = (Restorer::new(store, self, true), cold::SegmentCursor::default());
        while let Some(found) = cold::next_segment(&self.router, &self.media, &Pace::default(), cursor).await? {
            restorer.blocks(&by_segment(found.damage.into_iter().flat_map(|(blocks, _)| blocks))).await?;
            cursor = found.next;
        }
        let mut next = Some(stored_files::FileCursor::default());
        while let Some(cursor) = next {
            let (files, following) = stored_files::referenced(&self.router, cursor).await?;
            let files: Vec<_> = files.into_iter().filter_map(|file| BackupFile::of(file.id, *file.asset)).collect();
            restorer.referenced(&files).await?;
            next = following;
        }
        Ok(())
    }

    /// Returns the results of a pass's steps.
    pub(super) async fn scrub(&self, store: &BackupStore) -> Outcome<Vec<Checked>> {
        self.scrub_with(store, &mut PassContext::default()).await
    }

    /// The same with a budget. The context keeps the position for the next pass, and its pace counts the reads of the whole pass.
    pub(super) async fn scrub_with(&self, store: &BackupStore, context: &mut PassContext) -> Outcome<Vec<Checked>> {
        let (router, media, backups) = (Arc::clone(&self.router), Some(self.media.clone()), Some(store.clone()));
        let (checker, mut steps, mut next) =
            (Checker { router, media, backups, origin: self.origin() }, Vec::new(), Some(Vec::new()));
        while let Some(cursor) = next {
            let mut step = checker.step(&cursor, context).await?;
            next = step.next.take();
            if let Some(position) = step.position.take() {
                context.position = position;
            }
            steps.push(step);
        }
        Ok(steps)
    }

    pub(super) async fn confirm_restore(&self) {
        self.shards.record.send_modify(|record| Arc::make_mut(record).restore_unconfirmed = false);
        for shard in 0..self.router.shard_count() {
            self.router.run_on(ShardId(shard), CommandHeader::INTERNAL, ResumeDeletions {}, deadline()).await.unwrap();
        }
    }

    /// Returns the backup, and the number of messages that the plan reported as lost.
    pub(super) async fn recover(&self, store: &BackupStore, with_media: bool) -> Outcome<(Manifest, u64)> {
        let (record, disks) = self.disks();
        let survivors = survivors(record, disks.into_iter().map(|shard| (shard.applied(), shard.rows)).collect());
        let mut plan = Plan::new(&survivors, None, self.now()).unwrap();
        let files = SurvivingFiles { media: with_media.then(|| open_media(&self.bucket)), ..SurvivingFiles::default() };
        plan.check_history(&files).await.map_err(|error| BackupStoreError::Unusable(error.to_string()))?;
        let written = plan.write(store, &files, with_media, self.now(), || {}).await;
        Ok((
            written.map_err(|error| BackupStoreError::Unusable(error.to_string()))?,
            plan.shards.iter().map(|shard| shard.lost_messages).sum(),
        ))
    }

    /// Restores this cluster into a new one whose file storage is `bucket`.
    pub(super) async fn restore(&self, store: &BackupStore, target: Target, bucket: &Bucket) -> Outcome<Restored> {
        let own = store.newest(|it| it.cluster_id == self.origin().cluster).await?.map(|it| it.backup_id);
        let Selection { selected, warnings, .. } = select(store, target, own).await?;
        let (ref store, manifest) = match selected {
            Selected::Backup(manifest) => (store.clone(), manifest),
            Selected::Log(plan) => log::replay(store, &plan.save().load(store).await?, || {}).await?,
        };
        let mut disks = empty_disks(manifest.shards.len());
        disks.0.splits = BackupSplit::restored(manifest.shards.len() as u32, &manifest.splits);
        (disks.0.restored, disks.0.restore_unconfirmed) = (Some(manifest.backup_id), true);
        let cluster = Self::start(&self.shards.process, disks, bucket, 1);
        cluster.media.mark().await;
        let [mut segments, mut files] = [(); 2].map(|()| Restorer::new(store, &cluster, false));
        segments.segments_of(&manifest).await?;
        files.files_of(&manifest, |_| {}).await?;
        let (lost_messages, lost_files) = (segments.restored.lost_messages, files.restored.damaged.len() as u64);
        for entry in &manifest.shards {
            let parts: Vec<Part> = parts(store, entry, 0).await?.try_collect().await?;
            let rows: Bytes = parts.into_iter().map(|part| part.rows).collect::<Vec<_>>().concat().into();
            let decoded = Rows::decode_from(rows.clone()).unwrap().rows;
            let digest = decoded.iter().fold(0, |digest, row| chain(digest, &row.key, &row.value));
            let whole = Some(Whole { rows: entry.rows, digest: entry.digest.unwrap_or(digest) });
            let load = LoadRows {
                backup: manifest.backup_id,
                made_at: manifest.made_at.0,
                after: 0,
                rows,
                whole,
                settled: false,
            };
            cluster.shards.apply(entry.shard as usize, plain(load.into()))?;
        }
        cold::resume_after_restore(&cluster.router, &cluster.media, deadline()).await?;
        Ok(Restored { cluster, manifest, has_warned: !warnings.is_empty(), lost_messages, lost_files })
    }
}
