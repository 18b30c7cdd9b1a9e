//! Verification of a backup location, for `messenger backup verify`, pruning and the scrubber.
//!
//! Owns: what "intact" means: every listed backup and time has all of its rows, log entries, blocks and files.
//! Must not know: how the result is reported.
//! Invariants: every needed object is read and compared with its checksum. An object that several backups share is read once.

mod copies;

use super::catalog::Catalog;
use super::chunks::ChunkName;
use super::files::segments::{self, block_in_row, by_segment};
use super::files::{self, BackupFile, LocalFiles, Spares};
use super::log::{self, History, Uploads};
use super::manifest::{Manifest, Origin, ShardEntry};
use super::read::parts;
use super::store::{BackupStore, BackupStoreError, unless_damaged};
use copies::{Checker, Duty, Finding};
use futures_util::TryStreamExt;
use futures_util::future::{join_all, try_join_all};
use messenger_machine::assets;
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::cold::BlockLocation;
use messenger_proto::ids::BackupId;
use messenger_proto::restore::{Row, Whole, chain};
use std::collections::{BTreeSet, HashSet};

/// The number of objects that are read concurrently.
const CONCURRENCY: usize = 8;
/// How often a verification starts again because backups were pruned meanwhile.
const RESTARTS: usize = 2;

/// The backups to verify, each with the log that follows it.
#[derive(Debug, Clone, Copy)]
pub enum Scope {
    /// All in the location.
    All,
    /// Those of one cluster.
    Cluster(Origin),
    /// One.
    Backup(BackupId),
}

/// What a verification found.
#[derive(Debug, Default)]
pub struct Verified {
    /// The readable backups in the scope, oldest first.
    pub backups: Vec<Manifest>,
    /// One line for each damaged or missing manifest or chunk.
    pub faults: Vec<String>,
    /// One line for each damaged or missing part of the log.
    pub log_faults: Vec<String>,
    /// One line for each damaged or missing copy of a file or a segment.
    pub damaged_files: Vec<String>,
    /// The files that were never copied, for example because file storage had lost them.
    pub omitted_files: BTreeSet<AssetId>,
    /// The number of new files and segments that nodes have yet to copy.
    pub pending_files: u64,
    /// Whether the newest backup or the log that follows it is damaged.
    pub is_newest_damaged: bool,
    /// Whether any backup is followed by a log.
    pub has_log: bool,
    /// The number of files that the newest backup references.
    pub files: u64,
    /// Their bytes.
    pub file_bytes: u64,
    /// One line for each of them that the given file storage lacks.
    pub missing_files: Vec<String>,
    /// The number of objects that were repaired.
    pub repaired: u64,
}

impl Verified {
    /// All damage in the location.
    pub fn damage(&self) -> impl Iterator<Item = &String> {
        self.faults.iter().chain(&self.damaged_files).chain(&self.log_faults)
    }

    /// Whether every listed backup and time restores whole.
    #[must_use]
    pub fn is_intact(&self) -> bool {
        self.damage().next().is_none() && self.omitted_files.is_empty() && self.pending_files == 0
    }

    fn record(&mut self, findings: Vec<Finding>) {
        for finding in findings {
            match finding {
                Finding::Intact => {}
                Finding::Repaired => self.repaired += 1,
                Finding::Pending => self.pending_files += 1,
                Finding::Omitted(file) => drop(self.omitted_files.insert(file)),
                Finding::Damaged(line) => self.damaged_files.push(line),
            }
        }
    }
}

/// A request to verify a location.
pub struct Verification<'a> {
    /// The backups.
    pub scope: Scope,
    /// File storage: a source for repairs, or else a store that must have the newest backup's files.
    pub media: Option<&'a LocalFiles>,
    /// Whether damaged copies are replaced. Otherwise nothing is written.
    pub repairs: bool,
}

impl Verification<'_> {
    /// Reads everything in the scope.
    ///
    /// # Errors
    /// [`BackupStoreError`] if a store is unavailable, which implies nothing about the backups.
    pub async fn run(&self, store: &BackupStore) -> Result<Verified, BackupStoreError> {
        let mut found = Box::pin(self.attempt(store)).await?;
        for _ in 0..RESTARTS {
            let remaining = store.backups().await?;
            if found.is_intact() || found.backups.iter().all(|backup| remaining.contains(&backup.backup_id)) {
                break;
            }
            found = Box::pin(self.attempt(store)).await?;
        }
        Ok(found)
    }

    async fn attempt(&self, store: &BackupStore) -> Result<Verified, BackupStoreError> {
        let Catalog { mut backups, unreadable } = match self.scope {
            Scope::Backup(id) => Catalog { backups: vec![store.manifest(id).await?], unreadable: Vec::new() },
            _ => store.catalog().await?,
        };
        backups.retain(|backup| !matches!(self.scope, Scope::Cluster(origin) if origin != backup.origin()));
        let histories = History::of_backups(store, &backups).await?;
        let checker = Checker { spares: Spares::new(store), media: self.media, repairs: self.repairs };
        let mut walk =
            Walk { store, checker, found: Verified::default(), uploads: Uploads::new(), seen: Seen::default() };
        let newest = backups.last().map(|backup| backup.backup_id);
        for shard in 0..backups.iter().map(|backup| backup.shards.len()).max().unwrap_or(0) {
            walk.seen = Seen::default();
            for backup in backups.iter().rev() {
                let Some(entry) = backup.shards.get(shard) else { continue };
                let (is_newest, before) = (newest == Some(backup.backup_id), walk.found.damage().count());
                let ships_files = histories.iter().any(|history| history.ships_files_after(backup));
                walk.shard(entry, ships_files, is_newest).await?;
                walk.found.is_newest_damaged |= is_newest && walk.found.damage().count() > before;
            }
        }
        for history in &histories {
            walk.log(history, newest).await?;
        }
        let mut found = Verified { backups, ..walk.found };
        found.is_newest_damaged |= unreadable.iter().any(|(id, _)| Some(*id) > newest);
        found.faults.extend(unreadable.into_iter().map(|(_, why)| why));
        for lines in [&mut found.faults, &mut found.damaged_files, &mut found.log_faults] {
            lines.sort_unstable();
            lines.dedup();
        }
        Ok(found)
    }
}

/// What has been checked for the current shard.
#[derive(Default)]
struct Seen {
    /// Each with the duty that its files were checked for.
    chunks: HashSet<(ChunkName, Option<Duty>)>,
    files: HashSet<(AssetId, Option<u64>, Duty)>,
    blocks: HashSet<BlockLocation>,
}

struct Walk<'a> {
    store: &'a BackupStore,
    checker: Checker<'a>,
    found: Verified,
    uploads: Uploads,
    seen: Seen,
}

impl Walk<'_> {
    /// Records damage as a fault.
    fn readable<T>(&mut self, result: Result<T, BackupStoreError>) -> Result<Option<T>, BackupStoreError> {
        if let Err(BackupStoreError::Damaged(what)) = &result {
            self.found.faults.push(what.clone());
        }
        unless_damaged(result)
    }

    async fn shard(&mut self, entry: &ShardEntry, ships_files: bool, is_newest: bool) -> Result<(), BackupStoreError> {
        let (store, shard) = (self.store, entry.shard);
        let Some(mut chunks) = self.readable(store.listed(entry).await)? else { return Ok(()) };
        // A restore to a point in time includes files even if it starts from a backup without them.
        let duty = entry.files.map(|_| Duty::Own).or(ships_files.then_some(Duty::Optional));
        let (mut unread, omitted) = (chunks.len(), files::omitted(store, entry).await?);
        chunks.retain(|chunk| self.seen.chunks.insert((chunk.name, duty)));
        let (mut whole, mut blocks) = (Whole { rows: 0, digest: 0 }, Vec::new());
        for batch in chunks.chunks(CONCURRENCY) {
            let reads: Vec<_> = batch.iter().map(|chunk| files::rows_in(store, shard, chunk)).collect();
            for rows in join_all(reads).await {
                let Some(rows) = self.readable(rows)? else { continue };
                unread -= 1;
                whole.rows += rows.len() as u64;
                whole.digest = rows.iter().fold(whole.digest, |digest, row| chain(digest, &row.key, &row.value));
                blocks.extend(rows.iter().filter_map(|row| block_in_row(&row.key, &row.value)));
                if is_newest {
                    self.count_files(&rows).await?;
                }
                let needed = self.unchecked_files(rows, duty, &omitted);
                self.found.record(self.checker.files(&files::folder(shard), &needed).await?);
            }
        }
        if unread == 0 && !entry.is_of(&whole) {
            self.found.faults.push(format!("shard {shard}: its rows do not match the rows that were backed up"));
        }
        blocks.retain(|it| self.seen.blocks.insert(it.block.location));
        self.found.record(self.checker.segments(None, &by_segment(blocks), Duty::Own).await?);
        Ok(())
    }

    fn unchecked_files(
        &mut self,
        rows: Vec<Row>,
        duty: Option<Duty>,
        omitted: &BTreeSet<AssetId>,
    ) -> Vec<(BackupFile, Duty)> {
        let mut needed = Vec::new();
        for file in rows.into_iter().filter_map(BackupFile::in_row) {
            if file.sha256.is_none() {
                self.uploads.insert(file.id, file);
            } else if let Some(duty) = if omitted.contains(&file.id) { Some(Duty::Optional) } else { duty }
                && self.seen.files.insert((file.id, file.parts.first().copied(), duty))
            {
                needed.push((file, duty));
            }
        }
        needed
    }

    /// Counts the files of some rows, and looks for them in file storage.
    async fn count_files(&mut self, rows: &[Row]) -> Result<(), BackupStoreError> {
        let files: Vec<_> = rows.iter().filter_map(|row| assets::in_row(&row.key, &row.value)).collect();
        self.found.files += files.len() as u64;
        self.found.file_bytes += files.iter().map(|file| file.asset.size).sum::<u64>();
        let Some(LocalFiles(media, _)) = self.checker.media.filter(|_| !self.checker.repairs) else { return Ok(()) };
        for batch in files.chunks(CONCURRENCY) {
            let lookups: Vec<_> = batch.iter().map(|file| media.has(file)).collect();
            let present = try_join_all(lookups).await?;
            for (KeptAsset { id, asset }, _) in batch.iter().zip(present).filter(|(_, has)| !has) {
                self.found
                    .missing_files
                    .push(format!("{id} ({} bytes, owned by {}) is missing", asset.size, asset.owner));
            }
        }
        Ok(())
    }

    async fn log(&mut self, history: &History, newest: Option<BackupId>) -> Result<(), BackupStoreError> {
        let audit = log::audit(self.store, history, &self.uploads, self.checker.repairs).await?;
        let (folder, has_newest) =
            (log::file_folder(history.origin()), newest == Some(history.latest().base().backup_id));
        self.found.has_log |= !history.windows().is_empty();
        self.found.is_newest_damaged |= has_newest && audit.is_latest_damaged;
        self.found.repaired += audit.repaired;
        self.found.log_faults.extend(audit.faults);
        for (group, needs) in audit.needs {
            let duty = match group.state {
                log::CopyState::Shipped => Duty::Any,
                log::CopyState::Pending => Duty::Pending,
                log::CopyState::NotShipped => Duty::Optional,
            };
            let (files, before): (Vec<_>, _) =
                (needs.files.into_iter().map(|file| (file, duty)).collect(), self.found.damaged_files.len());
            self.found.record(self.checker.files(&folder, &files).await?);
            self.found.record(self.checker.segments(Some(&folder), &by_segment(needs.blocks), duty).await?);
            self.found.is_newest_damaged |= has_newest && group.is_latest && self.found.damaged_files.len() > before;
        }
        Ok(())
    }
}

/// Reads all rows of a backup.
///
/// # Errors
/// [`BackupStoreError::Damaged`] for the first damaged or missing chunk, or the location's error.
pub(super) async fn check_rows(store: &BackupStore, backup: &Manifest) -> Result<(), BackupStoreError> {
    for entry in &backup.shards {
        parts(store, entry, 0).await?.try_for_each(|_| std::future::ready(Ok(()))).await?;
    }
    Ok(())
}

/// Whether a backup's rows and its own copies of segments are intact.
pub(super) async fn has_all_messages(store: &BackupStore, backup: &Manifest) -> Result<bool, BackupStoreError> {
    if unless_damaged(check_rows(store, backup).await)?.is_none() {
        return Ok(false);
    }
    let checker = Checker { spares: Spares::new(store), media: None, repairs: false };
    for entry in &backup.shards {
        let findings = checker.segments(None, &segments::referenced(store, entry).await?, Duty::Own).await?;
        if findings.iter().any(|finding| *finding != Finding::Intact) {
            return Ok(false);
        }
    }
    Ok(true)
}
