//! The check of a cluster's backups in small steps, for a scrubber that cannot afford to read everything at once.
//!
//! Owns: the findings of a step, and the comparison of a shard's backups with listings of the location.
//! Must not know: the budget, or where the position between steps is stored.
//! Invariants: a listing only raises a suspicion, which a read confirms. Damage is reported only if a backup that needs the object
//! still exists afterward.

use super::super::chunks::ChunkName;
use super::super::files::segments::{self, block_in_row, by_segment};
use super::super::files::{self, BackupFile, Copies, LocalFiles, Spares};
use super::super::key::Generation;
use super::super::log;
use super::super::manifest::{ChunkEntry, Manifest, Origin, ShardEntry};
use super::super::store::{BackupStore, BackupStoreError, HISTORY};
use super::contents::Index;
use super::copies::{Checker, Finding, Requirement};
use messenger_machine::rows::asset::AssetKey;
use messenger_machine::rows::cold_block::ColdBlockKey;
use messenger_machine::rows::key::Key;
use messenger_proto::cold::SegmentId;
use messenger_proto::ids::BackupId;
use object_store::ObjectMeta;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

/// The result of an [`Inspection`].
#[derive(Debug, Default)]
pub struct Findings {
    /// The number of objects that were repaired.
    pub repaired: u64,
    /// The description of each damaged or missing object, with its path if a listing would not find the damage again.
    pub damage: BTreeMap<String, Option<String>>,
    /// Whether the newest backup or the log that follows it is damaged.
    pub is_newest_damaged: bool,
    /// The size of the objects that were listed.
    pub listed_bytes: u64,
}

/// One step over the backups of a cluster. It repairs what it can.
pub struct Inspection<'a> {
    pub(super) store: &'a BackupStore,
    pub(super) checker: Checker<'a>,
    pub(super) origin: Origin,
    /// Newest first.
    pub(super) backups: Vec<Manifest>,
    pub(super) index: Index,
    pub(super) found: Findings,
    unreadable: Vec<(BackupId, String)>,
}

/// The listings for one shard in one generation.
struct Listed {
    chunks: BTreeMap<ChunkName, u64>,
    files: Copies,
    /// By folder; each is listed when it is first needed.
    segments: BTreeMap<u32, BTreeMap<SegmentId, ObjectMeta>>,
    /// The chunks whose rows were compared.
    compared: BTreeSet<(ChunkName, bool)>,
}

impl<'a> Inspection<'a> {
    /// Reads the manifests. `media` is a source for repairs.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location is unavailable.
    pub async fn begin(
        store: &'a BackupStore,
        media: Option<&'a LocalFiles>,
        origin: Origin,
    ) -> Result<Self, BackupStoreError> {
        let mut catalog = store.catalog().await?;
        catalog.unreadable.retain(|(id, _)| !catalog.locked.contains(id));
        Ok(Self {
            store,
            checker: Checker { spares: Spares::new(store), media, repairs: true },
            origin,
            backups: catalog.backups.into_iter().rev().filter(|backup| backup.origin() == origin).collect(),
            index: Index::default(),
            found: Findings::default(),
            unreadable: catalog.unreadable,
        })
    }

    /// The largest number of shards in a backup.
    #[must_use]
    pub fn shards(&self) -> u32 {
        self.backups.iter().map(|backup| backup.shards.len() as u32).max().unwrap_or(0)
    }

    /// Ends the step.
    #[must_use]
    pub fn finish(self) -> Findings {
        self.found
    }

    /// Records the findings about objects that `backup` needs.
    pub(super) async fn record(
        &mut self,
        backup: BackupId,
        path: Option<&str>,
        findings: Vec<Finding>,
    ) -> Result<(), BackupStoreError> {
        self.found.repaired += findings.iter().filter(|finding| **finding == Finding::Repaired).count() as u64;
        let damage: Vec<String> = findings
            .into_iter()
            .filter_map(|it| if let Finding::Damaged(line, _) = it { Some(line) } else { None })
            .collect();
        if !damage.is_empty() && self.store.backups().await?.contains(&backup) {
            self.found.is_newest_damaged |= self.backups.first().is_some_and(|newest| newest.backup_id == backup);
            self.found.damage.extend(damage.into_iter().map(|line| (line, path.map(str::to_owned))));
        }
        Ok(())
    }

    /// Reports unreadable manifests, and measures the objects that belong to no shard.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location is unavailable.
    pub async fn list_shared(&mut self) -> Result<(), BackupStoreError> {
        for (id, why) in std::mem::take(&mut self.unreadable) {
            self.found.is_newest_damaged |= self.backups.first().is_some_and(|newest| id > newest.backup_id);
            self.found.damage.insert(why, None);
        }
        for folder in [HISTORY.to_owned(), log::file_folder(self.origin), log::segment_folder(self.origin)] {
            self.found.listed_bytes += self.store.list(&folder).await?.iter().map(|it| it.size).sum::<u64>();
        }
        Ok(())
    }

    /// Checks that the chunks, files and segments of a shard exist, and have the right size. The files and segments are known
    /// only from rows, which are read for the newest backup, and for older ones as long as they are `affordable`.
    ///
    /// # Errors
    /// [`BackupStoreError`] if a store is unavailable.
    pub async fn list_shard(
        &mut self,
        shard: u32,
        affordable: &(dyn Fn(u64) -> bool + Sync),
    ) -> Result<(), BackupStoreError> {
        let mut listings: BTreeMap<Generation, Listed> = BTreeMap::new();
        for (age, (backup, entry)) in self.entries(shard).into_iter().enumerate() {
            let (store, mut findings) = (&self.store.of(entry.generation), Vec::new());
            let listed = match listings.entry(entry.generation) {
                Entry::Occupied(listed) => listed.into_mut(),
                Entry::Vacant(slot) => {
                    let (chunks, files) = (store.chunks(shard).await?, files::copies(store, shard).await?);
                    self.found.listed_bytes += chunks.values().chain(files.values()).sum::<u64>();
                    slot.insert(Listed { chunks, files, segments: BTreeMap::new(), compared: BTreeSet::new() })
                }
            };
            let chunks = note_damage(store.listed(&entry).await, &mut findings)?.unwrap_or_default();
            for chunk in &chunks {
                if !store.has_size(listed.chunks.get(&chunk.name), chunk.bytes) {
                    note_damage(store.check_chunk(shard, chunk).await, &mut findings)?;
                }
            }
            let mut rows = files::of_family(&chunks, ColdBlockKey::TAG);
            rows.extend(entry.files.iter().flat_map(|_| files::of_family(&chunks, AssetKey::TAG)));
            rows.retain(|chunk| listed.compared.insert((chunk.name, entry.files.is_some())));
            if age == 0 || affordable(rows.iter().map(|chunk| chunk.bytes).sum()) {
                findings.extend(Box::pin(self.compare_rows(&entry, &rows, listed)).await?);
            }
            self.record(backup, None, findings).await?;
        }
        Ok(())
    }

    /// A shard's entry in each backup, newest first.
    pub(super) fn entries(&self, shard: u32) -> Vec<(BackupId, ShardEntry)> {
        let entry = |backup: &Manifest| Some((backup.backup_id, backup.shards.get(shard as usize)?.clone()));
        self.backups.iter().filter_map(entry).collect()
    }

    async fn compare_rows(
        &self,
        entry: &ShardEntry,
        chunks: &[ChunkEntry],
        listed: &mut Listed,
    ) -> Result<Vec<Finding>, BackupStoreError> {
        let store = &self.store.of(entry.generation);
        let (omitted, mut findings) = (files::omitted(store, entry).await?, Vec::new());
        let (mut blocks, mut absent) = (Vec::new(), Vec::new());
        for chunk in chunks {
            let rows = note_damage(store.references(entry.shard, chunk).await, &mut findings)?;
            for row in rows.unwrap_or_default() {
                blocks.extend(block_in_row(&row.key, &row.value));
                let file = BackupFile::in_row(row).filter(|file| entry.files.is_some() && file.sha256.is_some());
                let file = file.filter(|file| !omitted.contains(&file.id) && !file.is_in(store, &listed.files));
                absent.extend(file.map(|file| (file, Requirement::Own)));
            }
        }
        findings.extend(self.checker.files(store, &files::folder(entry.generation, entry.shard), &absent).await?);
        let mut needed = by_segment(blocks);
        for folder in needed.iter().map(|(segment, _)| segment.folder()).collect::<BTreeSet<u32>>() {
            if let Entry::Vacant(slot) = listed.segments.entry(folder) {
                slot.insert(segments::copies(store, folder).await?);
            }
        }
        needed.retain(|(segment, blocks)| {
            let copy = listed.segments.get(&segment.folder()).and_then(|copies| copies.get(segment));
            copy.is_none_or(|copy| blocks.iter().any(|it| it.block.location.range().end > copy.size))
        });
        findings.extend(self.checker.segments(store, None, &needed, Requirement::Own).await?);
        Ok(findings)
    }
}

/// Converts damage to a finding, and keeps the errors of an outage.
pub(super) fn note_damage<T>(
    result: Result<T, BackupStoreError>,
    findings: &mut Vec<Finding>,
) -> Result<Option<T>, BackupStoreError> {
    match result {
        Err(BackupStoreError::Damaged(line)) => {
            findings.push(Finding::Damaged(line, None));
            Ok(None)
        }
        result => result.map(Some),
    }
}
